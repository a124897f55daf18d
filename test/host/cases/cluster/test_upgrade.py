"""Clusters of the last release are upgraded while they are in use."""
import os
import re

import archives
import data
import frozen
import net
import releases
from cluster import Cluster
from node import SWARM, Meanwhile, check, check_in, long, real_timeouts, wait_for
from releases import LAST, NOW

STACK = f"""
version: "3.8"
services:
  app:
    image: swarm/whoami
    environment: {{A: b}}
    deploy: {{replicas: 2, labels: {{c: d}}}}
  box:
    image: {data.IMAGE}
    command: [sleep, "1000"]
    stop_signal: SIGKILL
    deploy: {{mode: global}}
"""
STEADY = ("s_app", "s_box", "loaded", "db")


class Writer(Meanwhile):
    """Creates services through a manager. Each request is sent once."""

    def __init__(self, m, prefix):
        super().__init__()
        self.m, self.prefix, self.answers = m, prefix, {}

    def run(self):
        while not self.done.wait(0.1):
            name = f"{self.prefix}-{len(self.answers)}"
            self.answers[name] = self.m.ask("POST", "/services/create", {
                "Name": name, "Mode": {"Replicated": {"Replicas": 0}},
                "TaskTemplate": {"ContainerSpec": {"Image": "swarm/whoami"}}})

    def check(self):
        for name, a in self.answers.items():
            check(a.status == 201, (name, a.status, a.body))
            check(self.m.ask("DELETE", f"/services/{name}").status == 200,
                  f"{name} was lost")


def lead(c, h):
    """Makes h the leader, until one of a later release takes over. A leader
    that stops hands over to the only follower that is left."""
    leader = c.leader()
    if leader is not h:
        others = [m for m in c.hosts[:3] if m not in (h, leader)] + [leader]
        for m in others:
            m.stop()
        for m in others:
            m.start()
    if any(m.program == SWARM for m in c.hosts[:3]):
        wait_for("the latest release leads",
                 lambda: c.leader().program == SWARM)
    c.wait_ready()


def deploy(c, m):
    path = os.path.join(c.dir, "stack.yml")
    data.put(path, STACK.encode())
    m.docker("stack", "deploy", "--detach", "-c", path, "s")


def steady(m):
    """Returns the specs and tasks of the services that never change."""
    return {name: (m.ask("GET", f"/services/{name}").json()["Spec"],
                   sorted(t["ID"] for t in m.tasks(name)))
            for name in STEADY}


def contains(whole, part):
    """Later releases may show more fields."""
    if isinstance(part, dict):
        return all(k in whole and contains(whole[k], v)
                   for k, v in part.items())
    if isinstance(part, (list, tuple)):
        return len(whole) == len(part) and all(map(contains, whole, part))
    return whole == part


def begin(c, m):
    for h in c.hosts:
        data.load(c, h)
    # Without a health check, a task gets connections before it listens.
    a = m.ask("POST", "/services/create", {
        "Name": "front", "Mode": {"Replicated": {"Replicas": 2}},
        "TaskTemplate": {"ContainerSpec": {"Image": "swarm/whoami", "Healthcheck": {
            "Test": ["CMD", "/swarm", "whoami", "--health"], "Interval": 500000000}}},
        "UpdateConfig": {"Order": "start-first", "Parallelism": 1, "Monitor": 100000000},
        "EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 8080}]}})
    check(a.status == 201, a.body)
    m.wait_running("front", 2)
    m.create("--name", "loaded", "--mode", "global", "--stop-signal", "KILL",
             data.IMAGE, "sleep", "1000", wait=False)
    data.keeper(c, "db", "--constraint", "node.hostname==h2")
    deploy(c, m)
    m.wait_running("s_app")
    deploy(c, m)  # the tasks are now of an earlier version of the spec
    for name in ("loaded", "s_box"):
        m.wait_running(name, len(c.hosts))
    for h in c.hosts:
        wait_for(f"{h.name} leads to a task",
                 lambda h=h: net.reaches(None, h.ip, 8080))


def work(c, m, step):
    """Creates, updates and deploys through m."""
    deploy(c, m)
    m.swarm("stack", "deploy", "-c", os.path.join(c.dir, "stack.yml"), "s")
    m.swarm("service", "update", "-d", "--image", data.IMAGE, "loaded")
    m.create("--name", "passing", "--mode", "global", "--stop-signal", "KILL",
             data.IMAGE, "sleep", "1000", wait=False)
    m.swarm("service", "update", "-q", "--env-add", f"STEP={step}", "front")
    m.wait_running("passing", len(c.hosts))
    m.swarm("service", "rm", "passing")


def upgrade(*steps):
    """A step has the number of a host, its next release, and the number of the
    manager that leads afterwards."""
    with Cluster() as c:
        first = releases.cluster(c, [LAST] * 3, [LAST])
        begin(c, first)
        before = steady(first)
        with net.Caller(None, c.hosts[3].ip, 8080, 20, timeout=10) as caller:
            for i, (number, version, leads) in enumerate(steps):
                h = c.hosts[number]
                other = next(m for m in c.hosts[:3] if m is not h)
                with Writer(other, f"w{i}") as writer:
                    releases.change(c, h, version)
                    lead(c, c.leader())
                writer.check()
                lead(c, c.hosts[leads])
                work(c, h if h in c.hosts[:3] else first, i)
                now = steady(other)
                check(contains(now, before), (i, before, now))
        check(caller.good and not caller.bad, caller.bad)


@long
@real_timeouts
def test_the_leader_first():
    upgrade((0, NOW, 0), (2, NOW, 1), (1, NOW, 2), (3, NOW, 1))


@long
@real_timeouts
def test_the_workers_first():
    upgrade((3, NOW, 0), (2, NOW, 0), (1, NOW, 2), (0, NOW, 0))


@long
@real_timeouts
def test_with_a_step_back():
    upgrade((1, NOW, 1), (3, NOW, 0), (1, LAST, 1), (0, NOW, 0), (2, NOW, 1), (1, NOW, 1))


def load_layer(c, layer):
    path = os.path.join(c.dir, "tiny.tar")
    archives.write(path, archives.old_save([([data.IMAGE], [layer])]))
    c.hosts[0].swarm("image", "load", "-i", path)


def loaded_image(c):
    layer = frozen.tiny_layer(c)
    load_layer(c, layer)
    return layer.hex()


@long
@real_timeouts
def test_an_image_that_the_first_release_loaded():
    with frozen.cluster("0.1.0", loaded_image, workers=1) as (c, layer):
        m = c.hosts[0]
        m.create("--name", "a", "--constraint", "node.role==worker",
                 "--stop-signal", "KILL", "--entrypoint", "/tiny", data.IMAGE, wait=False)
        wait_for("the task names the cause", lambda: "loaded by swarm 0.1.0" in
                 m.swarm("service", "ps", "--no-trunc", "a"))
        saved = os.path.join(c.dir, "saved.tar")
        check_in("load the image again",
                 m.swarm("image", "save", "-o", saved, data.IMAGE, ok=False))
        load_layer(c, bytes.fromhex(layer))
        m.wait_running("a")
        m.swarm("image", "save", "-o", saved, data.IMAGE)


@long
def test_node_ls_tells_builds_apart():
    with Cluster() as c:
        m = releases.cluster(c, [NOW], [LAST])
        check("+" not in m.swarm("node", "ls"), "there is one build of each")
        build = m.swarm("node", "ls", "--format", "{{.Build}}").split()[0]
        other = c.host(boot=False)
        other.program = os.path.join(c.dir, "swarm")
        with open(SWARM, "rb") as f:
            data.put(other.program,
                     f.read().replace(bytes.fromhex(build), b"1234", 1))
        os.chmod(other.program, 0o755)
        other.boot().join(m)
        c.wait_ready()
        shown = re.findall(r"\+(\w+)", m.swarm("node", "ls"))
        check(shown == [build, b"1234".hex()], shown)
