"""The doctor's checklist for production, on a cluster that lacks all of it."""
import json
import re
import shlex

import backups
from cluster import NET, Cluster
from node import check, check_in, long, wait_for
from shop import Shop, service
from test_notify import receiver


def unmet_items(m):
    """Returns the remedy of each item that the cluster lacks."""
    def ask():
        out = m.swarm("doctor", "--format", "json", ok=None)
        return '"Summary"' in out and [json.loads(x) for x in out.splitlines()]
    return {x["Check"].split("/")[1]: x["Advice"]
            for x in wait_for("a whole answer", ask)[:-1]
            if x["Check"].startswith("production/")}


def follow(m, remedy, **words):
    """Runs each command of a remedy, with words for its placeholders."""
    commands = re.findall(r"swarm ([^;,]*)", remedy)
    check(commands, remedy)
    for command in commands:
        m.swarm(*(words.get(word, word) for word in shlex.split(command)))


@long
def test_the_commands_of_the_doctor_mend_each_item():
    with Cluster(managers=2, workers=1) as c, backups.S3(c) as s3, \
            receiver(address=NET + "254") as monitor:
        s, m, worker = Shop(c, is_protected=False), c.hosts[0], c.hosts[2]
        s.deploy({"db": service(0, "rows:/d"),
                  "web": service(1, ports=["8080:80"])}, volumes={"rows": {}})
        s.sh("shop_db", "echo row >/d/f")
        todo = unmet_items(m)
        check(len(todo) == 10, todo)
        check("all is well" not in m.swarm("doctor"), "all is not well")
        strict = c.hosts[1].swarm("doctor", "--production", "-q", ok=False)
        check(strict.count("note     production/") == 10, strict)
        check_in("run this on a manager", worker.swarm("doctor", "--production", ok=False))
        check(b"production" not in m.ask("GET", "/swarm/doctor").body,
              "an earlier client gets the checklist")

        s.deploy({"db": service(0, "rows:/d"), "web": service(1, ports=["8080:80"])},
                 volumes={"rows": {"labels": {"swarm.standby": "1"}}})
        follow(m, todo["managers"])
        follow(m, todo["replicas"])
        follow(m, todo["health-checks"].replace(
            "COMMAND", "true --health-interval 1s"))
        for name in ("shop_db", "shop_web"):
            follow(m, todo["memory-limits"], SIZE="200m", SERVICE=name)
        follow(m, todo["restore-points"])
        s3.use(c)
        todo = unmet_items(m)
        check(list(todo) == ["backups", "drills", "alerts", "heartbeat"], todo)
        follow(m, todo["backups"])
        follow(m, todo["drills"])
        with open(c.dir + "/url", "w") as f:
            f.write(f"http://{monitor.host}/")
        for item in ("alerts", "heartbeat"):
            follow(m, todo[item], FORMAT="json", FILE=c.dir + "/url", NAME=item)
        wait_for("all is well", lambda: "3 of 3 hosts checked, all is well" in
                 m.swarm("doctor", "--production", ok=None), 120)
        m.swarm("doctor", "--production")
