"""The commands that look at all containers of a stack or a service."""
import json
import os
import pathlib

from cluster import Cluster
from data import IMAGE, load, says
from node import Background, check, check_in, long, wait_for

# Prints the next number whenever it is this service's turn.
TURNS = """for i in {0}; do until test -e /t/$$i; do sleep 0.05; done
echo line $$i; sleep 0.2; : >/t/$$((i + 1)); done; exec sleep 1000"""


def deploy(c, numbers):
    path = os.path.join(c.dir, "stack.yml")
    with open(path, "w") as f:
        json.dump({"version": "3.8", "services": {name: {
            "image": IMAGE, "command": ["sh", "-c", TURNS.format(own)],
            "stop_grace_period": "0s",
            "tty": name == "b", "volumes": [f"{c.dir}/turns:/t"],
            "deploy": {"labels": {"swarm.untie": "all"}, "placement": {
                "constraints": [f"node.hostname==h{1 + i % 2}"]}},
        } for i, (name, own) in enumerate(numbers.items())}}, f)
    c.hosts[0].swarm("stack", "deploy", "-d", "-c", path, "s")


def test_a_stacks_lines_come_in_the_order_of_time():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load(c)
        os.mkdir(c.dir + "/turns")
        open(c.dir + "/turns/1", "w").close()
        numbers = {"a": "1 4", "b": "2 5", "long-name": "3 6"}
        deploy(c, numbers)

        def lines(*args):
            out = m.swarm("stack", "logs", *args)
            return "".join(l.split()[-1] for l in out.splitlines())

        out = says(m, "line 6", "stack", "logs", "s")
        check(lines("s") == "123456", out)
        check(len({l.index("|") for l in out.splitlines()}) == 1, out)
        check(lines("s", "a", "s_b") == "1245", "two services")
        check(lines("--tail", "1", "s") == "456", "the last of each")
        third = m.swarm("stack", "logs", "-t", "s").splitlines()[2].split()[0]
        check(lines("-f", "--until", third, "s") == "123", "until")
        check(m.swarm("service", "logs", "-f", "--until", third, "s_a").count("\n")
              == 1, "until, of a service")
        check_in("has no service c", m.swarm("stack", "logs", "s", "c", ok=False))

        with Background(m, "stack", "logs", "-f", "--tail", "0", "s") as follower:
            deploy(c, {**numbers, "late": "7"})
            follower.says("line 7")
        m.swarm("stack", "rm", "--detach=false", "s")
        wait_for("the ended tasks are deleted", lambda: not m.tasks())
        pathlib.Path(c.dir, "turns/8").unlink(missing_ok=True)  # from the service "late"
        deploy(c, {"a": "7", "b": "8"})
        says(m, "line 7", "stack", "logs", "s")
        out = says(m, "line 8", "stack", "logs", "s")
        check(lines("s") == "124578", ("with the removed tasks", out))


@long
def test_stats_port_and_prune():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        m.create("--name", "web", "--replicas", "2", "-p", "8080:80",
                 "swarm/whoami")
        names = m.swarm("stats", "--no-stream", "--format", "{{.Name}}", "web")
        check(sorted(n[:5] for n in names.split()) == ["web.1", "web.2"], names)
        check(m.swarm("port", "web") == "80/tcp -> 0.0.0.0:8080\n", "the mesh")
        m.swarm("run", "-d", "--on", m.name, "--name", "one", "-p",
                "127.0.0.1:8081:80", "swarm/whoami")
        check(m.swarm("port", "one", "80") == "127.0.0.1:8081\n", "its own")
        check_in("does not publish", m.swarm("port", "one", "80/udp", ok=False))
        m.swarm("stop", "one")
        m.swarm("network", "create", "idle")
        m.swarm("system", "prune", stdin=b"n\n")
        check_in("one", m.swarm("ps", "-a"))
        check_in("idle", m.swarm("system", "prune", "-af", "--volumes"))
        check("one" not in m.swarm("ps", "-a").split(), "it is gone")
        check(len(m.live("web")) == 2, "the service is untouched")
