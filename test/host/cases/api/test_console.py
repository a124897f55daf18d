"""The views and actions of the page, in a real browser. With SHOTS=FOLDER, the
tests leave screenshots there."""
import glob
import http.server
import json
import os
import re
import threading
import time

import backups
import data
import images
import releases
import routes
from browser import Browser
from cluster import Cluster, DiskCluster, run
from node import REPO, Node, check, check_in, long, real_timeouts, wait_for
from shop import Shop, service
from test_ui import EVIL, Ui, click, start, text

SHIFT = 8
IMAGE = "localhost/app:1"
SHOP = """
x-app: &app {image: "localhost/app:1", init: true, stop_grace_period: 1s}
services:
  web: {image: swarm/whoami, deploy: {replicas: 4}}
  api:
    <<: *app
    command: [sh, -c, 'while :; do echo "GET /cart/$$RANDOM 200"; sleep 2; done']
    deploy: {replicas: 3}
  db:
    <<: *app
    command: sleep 1000
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname!=h3]}}
volumes: {data: {labels: {swarm.standby: "1"}}}
"""


def shot(b, name):
    if "SHOTS" in os.environ:
        b.shot(os.path.join(os.environ["SHOTS"], name + ".png"))


def shows(b, selector, *words):
    try:
        wait_for(f"{words} in {selector}",
                 lambda: all(w in text(b, selector) for w in words), 60)
    except Exception:
        print(text(b, "body"), b.complaints())
        raise


def visit(b, address, *words):
    b.run(f"""location.hash === '#/{address}' || new Promise((opened) => {{
        addEventListener('hashchange', () => opened(), {{ once: true }});
        location.hash = '#/{address}';
    }})""")
    shows(b, "#page", *words)
    shot(b, address.replace("/", "-"))


def act(b, button, command, result="Done", within="#page"):
    """Returns the command's output."""
    ask(b, button, command, within)
    return confirm(b, result)


def ask(b, button, command, within="#page"):
    """Opens a dialog. Returns the changes that it shows."""
    click(b, button, within + " .act", button.replace(" ", "") + "…")
    wait_for("the changes", lambda: "Loading" not in text(b, "#action-result"))
    said = re.sub(r"--expect \w+", "--expect PLAN", text(b, "#action-command"))
    check(said == command, text(b, "#action"))
    shot(b, "ask-" + "-".join(command.split()[1:3]))
    return text(b, "#action-changes")


def confirm(b, result="Done"):
    click(b, "the confirmation", "#confirm")
    shows(b, "#action-result", result)
    output = text(b, "#action-output")
    click(b, "the end", "#cancel")
    return output


def press(b, words, modifiers=0):
    """Goes to a link or a button with Tab, and presses Enter."""
    for _ in range(40):
        b.key("Tab", 9, modifiers)
        if b.run("document.activeElement.innerText") == words:
            return b.key("Enter", 13)
    return check(False, f"Tab does not reach {words}")


def spec_of(n, name):
    return n.ask("GET", "/services/" + name).json()["Spec"]


def test_a_service_by_keyboard():
    size = sum(map(os.path.getsize, glob.glob(REPO + "/net/ui/page/*")))
    check(size < 200000, size)
    with Node() as n:
        start(n)
        with Ui(n.host, "--no-open") as ui, Browser() as b:
            b.open(ui.address)
            b.see("the task", "document.querySelectorAll('.task').length")
            b.key("3")
            shows(b, "#page", "box")
            press(b, "box")
            shows(b, "#page", "box.1", "Processor", "Memory")
            shows(b, "#page-log", EVIL, "box.1@")
            check(text(b, "#page-log time").count(":") == 2, "a time")
            press(b, "Restart …")
            b.key("Enter", 13)
            b.see("Enter cancels", "!$('action').open")
            press(b, "Scale …", SHIFT)  # Tab would leave the page
            b.type("2\n")
            shows(b, "#action", "swarm service scale box=2", "Done")
            b.key("Escape", 27)
            check(not spec_of(n, "box")["TaskTemplate"].get("ForceUpdate"),
                  "no restart")
            shows(b, "#page-log", "box.2@")
            b.run("document.querySelector('#page-log input').focus()")
            b.type("BOX.2")
            shows(b, "#page-log", "1 of 2 lines")
            check("box.1" not in text(b, "#page-log"), "the search")
            # A busy browser reports a dialog's end only during the next one.
            b.run("""for (const button of ['cancel', 'confirm']) {
                propose(ACTIONS.scale, serviceNamed('box').data);
                $(button).click();
            }""")
            shows(b, "#action-result", "Done")
            check(b.complaints() == [], b.complaints())


@long
def test_another_site_cannot_act():
    """The test's own site, at another port, even knows the token."""
    with Node() as n, http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), http.server.BaseHTTPRequestHandler) as site:
        start(n)
        threading.Thread(target=site.serve_forever, daemon=True).start()
        with Ui(n.host, "--no-open") as ui, Browser() as b:
            url = json.dumps(ui.address + "command?service+scale+box=0")
            for method, why in ("post", "Another web site"), ("get", "needs a POST"):
                b.open(f"http://127.0.0.1:{site.server_port}/")
                b.see("the site", "document.title === 'Error response'")
                b.run(f"""fetch({url}, {{method: '{method}', mode: 'no-cors',
                    referrerPolicy: 'no-referrer'}}).catch(() => 0)""")
                b.run(f"""document.body.appendChild(Object.assign(
                    document.createElement('form'),
                    {{method: '{method}', action: {url}}})).submit()""")
                b.see("the refusal", f"document.body?.innerText.includes('{why}')")
        site.shutdown()
        check(spec_of(n, "box")["Mode"]["Replicated"]["Replicas"] == 1, "unchanged")


@long
def test_a_view_outlasts_a_flood_a_restart_and_its_service():
    with Node() as n, Ui(n.host, "--no-open") as ui, Browser() as b:
        start(n)
        b.open(ui.address + "#/services/box")
        b.see("the log", "document.querySelectorAll('#page-log time').length")
        n.stop()
        act(b, "Restart", "swarm service update --force box", "failed")
        n.start()
        act(b, "Restart", "swarm service update --force box")
        n.swarm("service", "update", "--detach", "--update-failure-action",
                "continue", "--restart-delay", "1h", "--replicas", "2",
                "--update-delay", "1h", "--args", "sh -c 'exit 4'", "box")
        shows(b, "#wrong", "box is failing to update", "exit (4)")
        n.swarm("service", "rm", "box")
        shows(b, "#page", "There is no service")
        b.run("location.reload()")
        b.see("the log of its removed tasks",
              f"document.querySelector('#page-log')?.innerText.includes({json.dumps(EVIL)})")
        n.create("--name", "box", "--tty", "--init", "busybox", "sh", "-c",
                 r"sleep 3; busybox seq 200000; busybox printf '%099999d\n' 1; "
                 r"busybox printf '\377\033[31mred\n'; "
                 "while sleep 1; do echo tick; done")
        shows(b, "#page-log", "3000 lines", " 200000", "0 …", "\ufffdred")
        pre = "document.querySelector('#page-log pre')"
        b.run(pre + ".scrollTop = 0")
        ticks = text(b, "#page-log").count("tick")
        wait_for("more", lambda: text(b, "#page-log").count("tick") > ticks)
        check(b.run(pre + ".scrollTop") == 0, "the reader keeps the place")
        check(b.complaints() == [], b.complaints())


@long
def test_a_stack_goes_back_as_it_was_shown():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = Shop(c, is_protected=False)
        s.version(1, "-m", EVIL)
        s.write("first")
        b.open(ui.address + "#/stacks/shop")
        act(b, "Create restore point", "swarm stack point create shop")
        s.write("second")
        s.version(2)
        shows(b, "#page", EVIL, "succeeded")
        check(not b.run("$('page').querySelectorAll('img').length"), "it stays text")
        b.see("both entries", "document.querySelectorAll('[data-title=Revision]').length == 2")
        check_in("entrypoint[2]: changed", ask(b, "Changes", "swarm stack history shop 2"))
        click(b, "the end", "#cancel")
        for version, within, button, command in (
                (3, "#page", "Roll back", "swarm stack rollback --expect PLAN shop"),
                (4, "#page td", "Roll back", "swarm stack rollback --expect PLAN --to 2 shop"),
                (5, "#page", "Roll back with data",
                 "swarm stack rollback --expect PLAN --with-data --to 1.1 shop")):
            shows(b, "[data-title=Revision]", str(version - 1))
            check_in("entrypoint[2]: changed", ask(b, button, command, within))
            s.version(version)
            check_in("has changed since", confirm(b, "failed"))
            s.expect("second", version)
        act(b, "Roll back", "swarm stack rollback --expect PLAN shop")
        s.expect("second", 4)
        check_in("discarding the last", ask(b, "Roll back with data", command))
        confirm(b)
        s.expect("first", 1)
        visit(b, "services/shop_web", "running")
        command = "swarm service rollback --expect PLAN shop_web"
        check_in("entrypoint[2]: changed", ask(b, "Roll back", command))
        s.version(6)
        check_in("has changed since", confirm(b, "failed"))
        act(b, "Roll back", command)
        s.expect("first", 1)
        check(b.complaints() == [], b.complaints())


@long
def test_a_destructive_rollback_is_not_offered():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = Shop(c)
        for mounts in (), ("rows:/d",):  # "up" protects the stack
            s.m.swarm("up", "-p", "shop", "-f", s.file({"db": service(0, *mounts)}))
        s.sh("shop_db", "echo row >/d/f")
        b.open(ui.address + "#/stacks/shop")
        b.see("both revisions", "document.querySelectorAll('[data-title=Revision]').length == 2")
        ask(b, "Roll back", "swarm stack rollback --dry-run shop")
        shows(b, "#action-result", "destructive")
        check(b.run("$('confirm').disabled"), "it can be confirmed")


@long
@real_timeouts
def test_a_standby_is_promoted():
    with Cluster(managers=1, workers=1) as c, Browser() as b:
        m, home = c.hosts
        s = Shop(c)
        m.swarm("node", "pause", m.name)
        s.deploy({"db": service(0, "rows:/d")}, volumes={"rows": {"labels": {
            "swarm.standby": "1", "swarm.standby.every": "2s"}}})
        m.swarm("node", "activate", m.name)
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address + "#/stacks/shop")
            shows(b, "#page", "s old")
            check("Promote" not in text(b, "#page"), "its host is up")
            check(not b.run("document.querySelector('[data-title=Standbys] .bad')"), "it is red")
            home.power_off()
            shows(b, "#wrong", "Promote")
            shows(b, "#page", "Promote")
            shot(b, "promote")
            said = ask(b, "Promote", "swarm volume promote --accept data:shop_rows shop_rows")
            check_in("is missing the last", said)
            check_in("may still accept writes", said)
            check(not m.swarm("ps", "-q").strip(), "the dry run has started it")
            confirm(b)
            check_in("shop_db", m.swarm("ps"))
            check(b.complaints() == [], b.complaints())


def load(c):
    m = c.hosts[0]
    m.swarm("image", "load", "-i", images.busybox(c.dir))
    m.swarm("image", "tag", "busybox", IMAGE)
    return m


def open_shop(c):
    m = load(c)
    routes.prepare(c)
    backups.to_directory(c)
    with open(c.dir + "/shop.yml", "w") as f:
        f.write(SHOP)
    m.swarm("stack", "deploy", "-c", f.name, "shop")
    m.swarm("service", "update", "--route-add", "shop.localhost:80", "shop_web")
    m.swarm("service", "create", "--detach", "--name", "report", "--schedule",
            "0 3 1 1 *", IMAGE, "sh", "-c", "echo sent")
    m.swarm("service", "create", "--name", "migrate", "--mode", "replicated-job",
            "--tty", IMAGE, "sh", "-c", "echo migrated")
    routes.wait_ready(m)
    return m


def routed(b, m):
    act(b, "Begin maintenance", "swarm route maintenance on shop.localhost")
    check(routes.get(m, "https://shop.localhost").status == 503, "it is closed")
    shows(b, "[data-title=State]", "maintenance")
    act(b, "End maintenance", "swarm route maintenance off shop.localhost")
    check(routes.get(m, "https://shop.localhost").status == 200, "it is open")
    visit(b, "services/shop_web", "https://shop.localhost")
    check(b.run("document.querySelector('dd a[target]').href") ==
          "https://shop.localhost/", "the URL is a link")


def protected(b):
    """After a backup."""
    visit(b, "stacks/shop", "restore test", "used by shop_db", "https://shop.localhost")
    act(b, "Test restore", "swarm backup drill shop")
    act(b, "Create restore point", "swarm stack point create shop")
    shows(b, "#page", "Last passed", "Origin")
    b.resize(1280, 1400)
    shot(b, "protected")
    b.resize(1280, 900)


def stopped(b):
    act(b, "Stop", "swarm stack stop --stack shop")
    b.see("all is stopped", """[...$('page').querySelectorAll('[data-title=State]')]
        .every((e) => e.innerText === 'stopped')""")
    shows(b, "#verdict", "No problems")
    check(not b.run("$('page').querySelectorAll('.bad, .warn').length"), text(b, "#page"))
    shot(b, "stopped")
    act(b, "Start", "swarm stack start --stack shop")
    shows(b, "#page", "4/4", "3/3", "ready")


def healthy(b, m):
    shows(b, "#verdict", "No problems")
    shot(b, "healthy")
    visit(b, "stacks", "api, db, web")
    visit(b, "stacks/shop", "shop_web.4")
    stopped(b)
    visit(b, "hosts", "h3", "leader")
    visit(b, "routes", "https://shop.localhost", "ready", "Expires")
    routed(b, m)
    visit(b, "checks", "its routes respond", "proved")
    visit(b, "services/migrate", "migrate.", "complete")
    shows(b, "#page-log", "migrated")
    visit(b, "services/report", "No runs yet")
    act(b, "Run", "swarm service run report")
    visit(b, "jobs", "No schedule", "succeeded")
    visit(b, "volumes/shop_data", "used by shop_db", " old")
    host = text(b, "[data-title=Host]")
    act(b, "Back up", f"swarm volume backup --on {host} shop_data")
    ask(b, "List backups", f"swarm volume backups --format json --on {host} shop_data")
    shows(b, "#action-list", "ago")
    click(b, "the end", "#cancel")
    visit(b, "volumes", "Volumes", "shop_data", "ago")
    act(b, "Back up the cluster", "swarm backup create")
    protected(b)
    visit(b, "hosts/h3", "Drain", " free")
    act(b, "Drain", "swarm node drain h3")
    shows(b, "#page", "drained")
    wait_for("only jobs are listed", lambda: "shop_" not in text(b, "#page"))
    act(b, "Activate", "swarm node activate h3")
    visit(b, "services/shop_db", "shop_db.1", "Mounts")
    check("Roll back" not in text(b, "#page"), "it has no earlier version")
    visit(b, "services/shop_api", "shop_api.3", "peak")
    act(b, "Restart", "swarm service update --force shop_api")
    visit(b, "events", "service create", "active → drain")
    b.run("location.hash = '#/services/%3Cb%3E%'")
    shows(b, "#page", "<b>%", "There is no service")


def on_a_phone(b):
    b.resize(390, 800)
    b.paint(dark=True)
    for address, word in (("services/shop_api", "Processor"), ("routes", "https"),
                          ("volumes", "shop_data"), ("stacks/shop", "passed"),
                          ("hosts", "Memory"), ("", "")):
        b.run(f"location.hash = '#/{address}'")
        shows(b, "#page", word)
        check(b.run("document.documentElement.scrollWidth") <= 390, address)
        shot(b, "phone-" + (address.split("/")[0] or "broken"))


@long
@real_timeouts
def test_a_shop_that_works_and_breaks():
    with Cluster(managers=1, workers=2) as c, Browser(1280, 900) as b:
        m = open_shop(c)
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address)
            b.see("the hosts", "document.querySelectorAll('.host').length")
            healthy(b, m)
            c.hosts[2].power_off()
            shows(b, "#wrong", "h3")
            m.swarm("service", "update", "--detach", "--update-failure-action",
                    "pause", "--args", "sh -c 'echo no DB_URL >&2; exit 1'",
                    "shop_api")
            b.run("location.hash = '#/services/shop_api'")
            shows(b, "#wrong", "failed to update", "non-zero exit (1)")
            shows(b, "#page-log", "no DB_URL")
            shows(b, "#page", "Without h3")
            shot(b, "broken-service")
            b.run("location.hash = ''")
            shows(b, "#wrong", "h3 is down", "Next step: start h3")
            click(b, "the details", "#problems .link")
            shows(b, "#wrong", "swarm node rm h3")
            shot(b, "broken")
            visit(b, "checks", "Last passed", "broken")
            on_a_phone(b)
            act(b, "Roll back", "swarm service rollback --expect PLAN shop_api",
                within="#wrong")
            b.see("the repair", "!$('wrong').innerText.includes('shop_api')")
            check(b.complaints() == [], b.complaints())


def look(b, name):
    """No word is broken at 1440 pixels, and nothing is too wide at 390."""
    for width in 390, 1440:
        b.resize(width, 1100)
        for address, word, more in ("stacks/shop", "succeeded", "used by shop_db"), ("", "", "(rev 1)"):
            visit(b, address, word)
            shows(b, "main", more, "https://shop.localhost")
            check(b.run("document.documentElement.scrollWidth") <= width, (width, address))
            check(b.run("""[...document.querySelectorAll('[data-title=Result] span')]
                .every((e) => e.getClientRects().length == 1)"""), "a word is broken")
            shot(b, f"{name}-{width}-{address.split('/')[0] or 'overview'}")


@long
@real_timeouts
def test_a_failover_says_first_that_the_site_works():
    with Cluster(managers=1, workers=2) as c, Browser() as b:
        m = load(c)
        routes.prepare(c)
        m.swarm("update", "--answer-timeout", "5s")
        app = {"image": IMAGE, "init": True, "restart": "always"}
        m.swarm("stack", "deploy", "-m", "Show the cart on every page of the shop. " * 5, "-c", "-",
                "shop", stdin=json.dumps({"x-protect": "failover", "services": {
                    "web": {"image": "swarm/whoami", "x-routes": ["shop.localhost:80"],
                            "restart": "always", "deploy": {"replicas": 2}},
                    "db": {**app, "volumes": ["data:/data", "media:/media"], "command": [
                        "sh", "-c", "while sleep 1; do echo row >>/data/t; echo f >>/media/f; done"],
                        "deploy": {"placement": {"constraints": ["node.role==worker"]}}}},
                    "volumes": {"data": {}, "media": {}}}).encode())
        data.standby(c, "shop_data", time.time(), armed=True)
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address)
            shows(b, "#verdict", "No problems")
            look(b, "healthy")
            visit(b, "services", "shop_db")
            check(re.search(r"app:1 \(\w{7}\)", text(b, "#page")), "the image has no version")
            lost = data.home(c, "shop_db")
            lost.power_off()
            wait_for("the banner", lambda: "Writes lost" in text(b, "#wrong"), 120)
            shows(b, "#wrong", "Sites up", "Acknowledge")
            outcome = (r"Sites up: shop.localhost. Writes lost \(up to \w+\): shop.\n"
                       rf"(?s:.*)Next step: start {lost} again, or replace it")
            status = m.swarm("status", "-p", "shop", ok=False)
            print(status)
            check(re.match(outcome, status) and re.match(outcome, text(b, "#problems")), text(b, "#wrong"))
            check(text(b, "#problems code") == f"swarm problems --acknowledge {lost}" and
                  b.run("document.querySelectorAll('#problems code').length") == 1, text(b, "#wrong"))
            look(b, "dead-host")
            check(not b.run("document.querySelectorAll('[data-title=Status] .bad').length"), "it is red")
            lost.boot()
            shows(b, "#wrong", "Sites up", "): shop.", "Next step: check your data")
            click(b, "the button", "#wrong .act", "Acknowledge…")
            confirm(b)
            shows(b, "#verdict", "No problems")
            check(b.complaints() == [], b.complaints())


@long
def test_usage_is_recorded_while_nobody_looks():
    """On a worker, and it outlasts the task."""
    with Cluster(managers=1, workers=1) as c:
        m = load(c)
        m.create("--name", "busy", "--constraint", "node.role==worker", "--init",
                 "--limit-cpu", "0.1", IMAGE, "sh", "-c",
                 "(sleep 70; echo over) & while :; do :; done")
        wait_for("a minute", lambda: "over" in m.swarm("logs", "busy"), 100)
        m.swarm("service", "scale", "busy=0")
        wait_for("no task", lambda: "busy" not in c.hosts[1].swarm("ps"))
        usage = json.loads(m.swarm("service", "usage", "--format", "json", "busy"))
        check(any(usage["MemoryBytes"]) and not usage["Missing"], usage)
        check(max(v or 0 for v in usage["MilliCPUs"]) < 150, usage)
        check_in("█", m.swarm("service", "usage", "busy"))
        check_in("not found", m.swarm("service", "usage", "none", ok=False))


@long
@real_timeouts
def test_it_outlasts_its_leader_beside_old_and_full_hosts():
    with DiskCluster(managers=3) as c, Browser() as b:
        leader, m = c.leader(), c.followers()[0]
        load(c)
        m.create("--name", "box", "--init", "--constraint", "node.id==" + m.id, IMAGE,
                 "sh", "-c", r"busybox printf '%s\n' '--> &lt; <?xml 한글 (a+'; sleep 999")
        first = m.live("box")[0]["ID"]
        old, full = c.host(boot=False), c.host(size="48m")
        old.program = releases.program(releases.LAST)
        old.boot().join(m)
        full.join(m)
        m.swarm("service", "create", "--name", "all", "--mode", "global", "swarm/whoami")
        run("cp", "/dev/zero", full.root + "/full", ok=False)
        with Ui(m.host, "--no-open") as ui:
            b.open(ui.address + "#/services/box")
            b.see("the log", "document.querySelectorAll('#page-log time').length")
            shows(b, "#page-log", "--> &lt; <?xml 한글 (a+")
            leader.power_off()
            shows(b, "#wrong", leader.name, full.name)
            press(b, "Scale …")
            b.type("2\n")
            shows(b, "#action", "Done")
            b.key("Escape", 27)
            check(first in [t["ID"] for t in m.live("box")], "a task was replaced")
            b.run("document.querySelector('#page-log input').focus()")
            b.type("(a+")
            shows(b, "#page-log", "box.1@", "box.2@", "2 of 2 lines")
            act(b, "Restart", "swarm service update --force box")
            check(m.swarm("ps").count("box.") == 2, m.swarm("ps"))
            for view, *words in (("services/all", "4/4", "Processor"),
                                 ("hosts/" + old.name, releases.LAST), ("volumes", "No volumes"),
                                 ("routes", "No routes"), ("events", "service update")):
                visit(b, view, *words)
            next(h for h in c.hosts[:3] if h not in (leader, m)).power_off()
            shows(b, "#wrong", "no leader")
            leader.boot()
            wait_for("a leader", lambda: "no leader" not in text(b, "#wrong"), 60)


@long
@real_timeouts
def test_a_service_shows_its_settings_and_only_actions_that_fit():
    def buttons():
        return b.run("[...document.querySelectorAll('#page .act')].map((e) => e.innerText.slice(0, -2))")
    with Cluster(1, 1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser(1280, 900) as b:
        Shop(c).deploy({"db": service(
            0, "rows:/d", environment={"PASSWORD": "not-shown"}, secrets=["key"],
            healthcheck={"test": ["CMD", "sh", "-c", ":"], "interval": "1s"},
            deploy={"resources": {"limits": {"memory": "64M", "cpus": "0.5"}},
                    "placement": {"constraints": ["node.role==worker"]}})})
        b.open(ui.address)
        visit(b, "services/shop_db", "PASSWORD", "/d ← shop_rows", "64 MiB of memory, 0.5 CPUs", "1 of 1 healthy")
        check("not-shown" not in text(b, "body") and buttons() == ["Scale", "Restart"], text(b, "body"))
        visit(b, "stacks/shop", "used by shop_db", "succeeded")
        check(buttons() == ["Stop", "Changes", "Create restore point"], buttons())
        c.hosts[1].power_off()
        shows(b, "body", "1 of 2 hosts down")
        wait_for("no point can be made", lambda: buttons() == ["Stop", "Changes"])
        visit(b, "hosts/h2", "down")
        check(buttons() == [], buttons())
        visit(b, "volumes/shop_rows", "h2")
        check(buttons() == [], buttons())
        b.run("go('services', 'shop_db')")
        shows(b, "#page", "PASSWORD", "0 of 1 healthy")
        shows(b, "#problems", "h2 is down")
        check(buttons() == ["Scale"], buttons())
        shot(b, "service-of-a-dead-host")
