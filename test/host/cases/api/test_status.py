"""swarm status, the console's overview and alerts speak of applications. With
SHOTS=FOLDER, the tests leave screenshots there."""
import json
import re
import time

import data
import routes
from acme import HERE
from browser import Browser
from cluster import Cluster
from node import Node, check, check_in, long, real_timeouts, wait_for
from test_console import IMAGE, load, shot, shows
from test_notify import add, receiver
from test_ui import Ui, text

STACKS = "blog chat crm files forum git mail photos shop wiki".split()


def project(name):
    return {"x-protect": "failover", "volumes": {"data": {}, "media": {}}, "services": {
        "web": {"image": "swarm/whoami", "x-routes": [f"{name}.localhost:80"], "restart": "always"},
        "init": {"image": IMAGE, "command": ["sh", "-c", ":"], "restart": "on-failure"},
        "db": {"image": IMAGE, "init": True, "restart": "always", "stop_grace_period": "1s",
               "volumes": ["data:/data", "media:/media"],
               "command": ["sh", "-c", "while sleep 2; do echo row >>/data/t; done"]}}}


def deploy(m, name, spec):
    m.deploy(name, stdin=json.dumps(spec).encode())


def rows(m):
    return {row["Name"]: row for row in map(
        json.loads, m.swarm("status", "--format", "json").splitlines())}


def test_a_row_follows_its_application():
    with Node() as n:
        n.init()
        deploy(n, "shop", {"services": {"web": {"image": "swarm/whoami", "ports": ["80"]}}})
        n.create("--name", "alone", "swarm/whoami")
        header, row, _, verdict = n.swarm("status").splitlines()
        check(header.split() == "NAME SERVICES STATE URL VERSION HOST STANDBY BACKUP PROBLEM".split(), header)
        check(row.split()[:6] == "shop 1 running whoami:latest (rev 1)".split(), row)
        check(verdict == "No problems.", verdict)
        said = n.swarm("status", "shop")
        check(said == n.swarm("status", "-p", "shop") and re.search(r"\nState +running\n", said), said)
        n.swarm("stack", "stop", "--stack", "shop")
        check(n.swarm("status", "shop", "--format", "{{.Application.State}}") == "stopped\n", rows(n))
        check_in("is not deployed", n.swarm("status", "blog", ok=False))
        check_in("not both", n.swarm("status", "shop", "-p", "blog", ok=False))


def look(b, name):
    for width, height in (390, 1500), (1440, 900):
        b.resize(width, height)
        check(b.run("document.documentElement.scrollWidth") <= width, width)
        check(b.run("""[...document.querySelectorAll('#hosts .meter')].every((e) =>
            e.children[0].offsetTop === e.children[1].offsetTop)"""), "a meter wraps")
        shot(b, f"{name}-{width}")
    check(b.run("$('applications').getBoundingClientRect().bottom") <= 900, "it needs scrolling")
    check(b.run("$('applications').querySelectorAll('tbody tr').length") == len(STACKS), text(b, "main"))
    check("_data" not in text(b, "main") and "_media" not in text(b, "main"), text(b, "main"))


def until(m, what, test):
    """Returns the first status that passes the test."""
    def ask():
        said = m.swarm("status", ok=None)
        return test(said) and said
    try:
        said = wait_for(what, ask, 180)
    finally:
        print(m.swarm("status", ok=None), m.swarm("problems", ok=None), sep="\n")
    return said


def crowd(c, host):
    """Deploys all stacks on one host."""
    m = c.hosts[0]
    others = [h.name for h in c.hosts if h is not host]
    for name in others:
        m.swarm("node", "pause", name)
    for name in STACKS:
        deploy(m, name, project(name))
    for name in others:
        m.swarm("node", "activate", name)
    for name in STACKS:
        data.standby(c, name + "_data", time.time() - 60, armed=True)


@long
@real_timeouts
def test_ten_stacks_and_a_dead_host_fit_on_one_screen():
    with Cluster(managers=1, workers=2) as c, Browser(1440, 900) as b:
        m, lost = load(c), c.hosts[1]
        routes.prepare(c)
        m.swarm("update", "--answer-timeout", "5s")
        crowd(c, lost)
        said = until(m, "all is well", lambda s: "No problems" in s and "gather" in s)
        check_in(f"{lost.name} has the data of 10 of 10 stacks", said)
        for command in re.search("moves: (.*)", said)[1].split(" && "):
            m.swarm(*command.split()[1:])
        hit = [name for name, row in rows(m).items() if row["Host"] == lost.name]
        check(len(hit) == 7, rows(m))
        for name in STACKS:
            data.standby(c, name + "_data", time.time() - 60, armed=True)
        until(m, "all is well again", lambda s: "No problems" in s)
        check_in("finished: init", m.swarm("status", "shop"))
        with Ui(m.host, "--no-open") as ui, receiver(address=HERE) as r:
            add(m, "ops", f"http://{r.host}/", "--after", "60s")
            b.open(ui.address)
            shows(b, "#verdict", "No problems")
            shows(b, "#applications", "https://wiki.localhost", "s old")
            look(b, "ten-healthy")

            lost.power_off()
            outcome = rf"All 10 sites are up. Writes lost \(up to \w+\): {', '.join(hit)}.\n"
            said = until(m, "the failover", lambda s: re.match(outcome, s))
            check(len(said.splitlines()) <= 24 and said.count("Next step") == 1, said)
            check([name for name, row in rows(m).items() if row["Problem"] == "data-failed-over"] == hit, said)
            check(m.swarm("problems", ok=False).count("it failed over") == 1, "it is repeated")
            shows(b, "#wrong", "All 10 sites are up", "Acknowledge")
            look(b, "ten-dead-host")
            wait_for("the alert", lambda: r.asked, 120)
            time.sleep(30)  # the losses have now lasted as long as the outage had
            alerts = [json.loads(q.body) for q in r.asked]
            print(*(alert["Text"] for alert in alerts), sep="\n")
            check(len(alerts) == 1 and alerts[0]["Text"].count("PROBLEM") == 1, "one incident")
            check(sum(p["Kind"] == "data-failed-over" for p in alerts[0]["Problems"]) == 2 * len(hit), alerts)

            lost.boot()
            said = until(m, "its return", lambda s: "host-down" not in s and re.match(outcome, s))
            check(said.count("Writes lost") == 1, said)
            m.swarm(*re.search("swarm (problems --acknowledge .*)", said)[1].split())
            until(m, "no problem is left", lambda s: "No problems" in s)
            shows(b, "#verdict", "No problems")
            check(b.complaints() == [], b.complaints())
