"""GET /metrics, as Prometheus reads it, and the files in etc/ that use it."""
import json
import os
import re
import shutil
import subprocess
import urllib.error
import urllib.request

from cluster import Cluster
from node import REPO, Node, Skipped, check, check_in, wait_for

ADDR = "127.0.0.1:9323"
SAMPLE = re.compile(r'^(\w+)(?:\{(.*)\})? ([-+.e\d]+)$')


def read(text):
    """Returns {name: {labels: value}}."""
    found = {}
    for line in text.splitlines():
        if not line.startswith("#"):
            name, labels, value = SAMPLE.match(line).groups()
            found.setdefault(name, {})[labels or ""] = float(value)
    return found


def metrics(n):
    a = n.ask("GET", "/metrics")
    check((a.status, a.headers["Content-Type"]) ==
          (200, "text/plain; version=0.0.4; charset=utf-8"), a.headers)
    return read(a.body.decode())


def promtool(*args, text=""):
    if not shutil.which("promtool"):
        raise Skipped("programs", "promtool is not installed")
    done = subprocess.run(["promtool", *args], input=text.encode(),
                          capture_output=True, check=False, timeout=60)
    said = (done.stdout + done.stderr).decode()
    check(done.returncode == 0, said)
    return said


def test_a_service_and_its_containers():
    with Node(args=["--metrics-addr", ADDR]) as n:
        n.init()
        n.create("--name", "web", "--replicas", "2", "swarm/whoami")
        got = metrics(n)
        for name, want in (("desired", 2), ("running", 2), ("healthy", 2)):
            check(got["swarm_service_tasks_" + name] ==
                  {'service="web"': want}, got)
        check(got["swarm_raft_is_leader"] == {"": 1}, got)
        check(got["swarm_nodes"]['state="ready"'] == 1, got)
        for name in ("memory_bytes", "cpu_seconds_total"):
            values = got["swarm_container_" + name]
            check(len(values) == 2 and min(values.values()) > 0, values)
            check(all('service="web"' in labels for labels in values), values)
        check(got["swarm_disk_free_bytes"][""] > 0, got)
        task = n.live("web")[0]["Status"]["ContainerStatus"]
        n.docker("kill", task["ContainerID"])
        wait_for("the restart is counted", lambda: metrics(n)
                 ["swarm_service_restarts_total"] == {'service="web"': 1})
        with urllib.request.urlopen(f"http://{ADDR}/metrics") as a:
            check(set(read(a.read().decode())) == set(metrics(n)), "the same")
        for path in ("/info", "/_ping", "/services"):
            try:
                urllib.request.urlopen(f"http://{ADDR}{path}")
                check(False, f"{path} is there")
            except urllib.error.HTTPError as e:
                check(e.code == 404, e)


def test_an_address_that_cannot_be_used():
    with Node(args=["--metrics-addr", ADDR]):
        for addr, why in ((ADDR, "Address already in use"),
                          ("here", "want an IP address and a port"),
                          ("127.0.0.1:0", "want an IP address and a port")):
            second = Node(args=["--metrics-addr", addr])
            try:
                second.start(wait=False).process.wait(30)
                check(second.process.returncode == 1, addr)
                check_in(why, second.log())
            finally:
                second.stop()
                second.sweep()


def questions():
    """Returns the expressions of the dashboard."""
    with open(os.path.join(REPO, "etc/grafana.json")) as f:
        return [t["expr"] for p in json.load(f)["panels"]
                for t in p["targets"]]


def test_promtool_accepts_them():
    """And the alerts, and the expressions of the dashboard."""
    with Node() as n:
        n.init()
        n.create("--name", "web", "swarm/whoami")
        text = n.ask("GET", "/metrics").body.decode()
        said = promtool("check", "metrics", text=text)
        check(said == "", said)
        asked = os.path.join(n.dir, "dashboard.yml")
        with open(asked, "w") as f:  # JSON is YAML, too
            json.dump({"groups": [{"name": "x", "rules": [
                {"record": f"x:{i}", "expr": e}
                for i, e in enumerate(questions())]}]}, f)
        for rules in (asked, os.path.join(REPO, "etc/alerts.yml")):
            check_in("SUCCESS", promtool("check", "rules", rules))


def used(text):
    return set(re.findall(r"\bswarm_\w+", text))


def test_sums_over_managers_count_each_service_once():
    """Only the leader reports the cluster. The files in etc/ use no metric that
    does not exist."""
    with Cluster(managers=2, workers=1) as c:
        c.hosts[0].create("--name", "web", "--replicas", "3", "swarm/whoami")
        all_ = [metrics(h) for h in c.hosts]
        check([g.get("swarm_service_tasks_running") for g in all_].count(None)
              == 2, all_)
        check(sum(g["swarm_containers_running"][""] for g in all_) == 3, all_)
        check("swarm_raft_term" not in all_[2], all_[2])
        names = {name for g in all_ for name in g}
    names |= {"swarm_service_update_state"}  # of services that were updated
    names |= {"swarm_problem"}
    with open(os.path.join(REPO, "etc/alerts.yml")) as f:
        for text in (f.read(), " ".join(questions())):
            check(used(text) and used(text) <= names, used(text) - names)
