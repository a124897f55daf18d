"""No request fails while a service behind the routing mesh changes under load.
"""
import re
import subprocess
import time

import net
from cluster import Cluster, run
from net import overlay, reaches
from node import Failed, Stalls, check, long, timed, wait_for


class Wrk:
    """Runs wrk against a host's port within a with statement, with persistent
    connections or a new one per request. Real clients run on other machines:
    this one only gets the processor time that the hosts leave."""

    def __init__(self, ip, port, kept, seconds=300):
        how = [] if kept else ["-H", "Connection: close"]
        self.name = f"{ip}:{port} {'kept' if kept else 'closed'}"
        self.p = subprocess.Popen(
            ["nice", "-n19", "wrk", "-t1", "-c4", f"-d{seconds}s", "--timeout", "10s", *how,
             f"http://{ip}:{port}/"], stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)

    def __enter__(self):
        return self

    def __exit__(self, *why):
        self.p.send_signal(2)
        out = self.p.communicate(timeout=30)[0].decode()
        self.requests = int(re.search(r"(\d+) requests in", out).group(1))
        self.errors = re.findall(r"Socket errors:.*|Non-2xx.*", out)


def under_load(c, what, port=8080):
    """Makes a change while each host gets requests of both kinds. A task that
    stops waits for half a second, until no host leads to it. If the machine
    stalled for longer, the change is repeated."""
    for _ in range(3):
        stalls = Stalls(0.2)
        loads = [Wrk(h.ip, port, kept) for h, kept in zip(
            c.hosts, (True, False, False))]
        time.sleep(0.3)
        try:
            with stalls:
                what()
                time.sleep(0.3)
        finally:
            for w in loads:
                w.__exit__()
        wrong = [f"{w.name}: {w.errors} of {w.requests}" for w in loads
                 if w.errors or w.requests < 100]
        if not wrong:
            return sum(w.requests for w in loads)
        if not stalls.at:
            break
        print(f"#      again: {wrong}")
    raise Failed(str(wrong))


def serve(c, replicas=2, order="stop-first", parallelism=1):
    """Creates a service whose tasks get connections once their health check
    succeeds."""
    m = c.hosts[0]
    overlay(m, "web")
    how = {"Order": order, "Parallelism": parallelism}
    a = m.ask("POST", "/services/create", {
        "Name": "who", "Mode": {"Replicated": {"Replicas": replicas}},
        "TaskTemplate": {
            "ContainerSpec": {"Image": "swarm/whoami", "Healthcheck": {
                "Test": ["CMD", "/swarm", "whoami", "--health"],
                "Interval": 100000000}},
            "Networks": [{"Target": "web"}]},
        "UpdateConfig": how, "RollbackConfig": how,
        "EndpointSpec": {"Ports": [{"TargetPort": 80,
                                    "PublishedPort": 8080}]}})
    check(a.status == 201, a.body)
    for h in c.hosts:
        wait_for(f"{h.name} serves", lambda h=h: reaches(None, h.ip, 8080))
    m.wait_running("who", replicas)
    # allows thousands of new connections per second, each with its own port
    run("sysctl", "-qw", "net.ipv4.tcp_tw_reuse=1",
        "net.ipv4.ip_local_port_range=1024 65000")


def renewed(c, count, *change):
    """Changes the service and waits until all tasks are replaced and the old
    ones are gone."""
    m = c.hosts[0]
    old = {t["ID"] for t in m.live("who")}
    m.swarm("service", *change, "--detach", "who")

    def is_done():
        live = {t["ID"] for t in m.live("who")}
        there = {t for h in c.hosts for t in h.supervisors()}
        return len(live) == count and not live & old and there == live
    wait_for(f"{change} is done", is_done)


def rolling(c, order):
    serve(c, 2, order)
    count = under_load(c, lambda: renewed(c, 2, "update", "--force"))
    print(f"#      {count} requests")


def stop_first(c):
    """A rolling update of two replicas with stop-first."""
    rolling(c, "stop-first")


def start_first(c):
    """A rolling update of two replicas with start-first."""
    rolling(c, "start-first")


def rollback(c):
    """An update and a rollback of four replicas, three at once."""
    serve(c, 4, parallelism=3)

    def change():
        renewed(c, 4, "update", "--env-add", "A=1")
        renewed(c, 4, "rollback")
    print(f"#      {under_load(c, change)} requests")


def scale(c):
    """Scales up and down."""
    m = c.hosts[0]
    serve(c, 2)

    def change():
        for n in (6, 1, 3):
            m.swarm("service", "scale", "--detach", f"who={n}")
            wait_for("it is done", lambda n=n: len(m.live("who")) == n and
                     sum(len(h.supervisors()) for h in c.hosts) == n)
    print(f"#      {under_load(c, change)} requests")


def drain(c):
    """A node is drained and activated again, then the tasks are redistributed.
    """
    m = c.hosts[0]
    serve(c, 3)

    def change():
        m.swarm("node", "update", "--availability", "drain", c.hosts[2].name)
        wait_for("it is empty", lambda: not c.hosts[2].supervisors())
        m.wait_running("who", 3)
        m.swarm("node", "update", "--availability", "active", c.hosts[2].name)
        m.swarm("service", "rebalance", "--detach", "who")
        wait_for("it has one again", lambda: c.hosts[2].supervisors())
        m.wait_running("who", 3)
    print(f"#      {under_load(c, change)} requests")


SCENARIOS = [stop_first, start_first, rollback, scale, drain]


@timed
@long
def test_changes_under_load():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=1, workers=2) as c:
        net.each_of(c, SCENARIOS)
