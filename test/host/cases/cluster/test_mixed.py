"""A cluster during an upgrade: some hosts still run the last release."""
import os
import shutil

import data
import net
import registry
import releases
from cluster import NET, Cluster
from net import overlay, reaches, resolve
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from releases import LAST, NOW
from rollouts import OwnCluster


def all_meet(c, count):
    """Checks that each host's task can resolve and reach all tasks of the
    service."""
    ips = sorted(t.ips["web"] for t in net.tasks(c, "many", count))
    vip = net.vip(c.hosts[0], "many", "web")
    for t in net.tasks(c, "who", len(c.hosts)):
        wait_for(f"{t.host.name} knows those {count}",
                 lambda t=t: resolve(t.ns, "tasks.many") == ips)
        for ip in (vip, *ips):
            wait_for(f"{t.host.name} gets to {ip}",
                     lambda t=t, ip=ip: reaches(t.ns, ip))


def check_works(c):
    """Creates tasks and networks, checks that they work, and removes them."""
    m = c.hosts[0]
    for _ in range(2):
        overlay(m, "web")
        m.create("--name", "who", "--network", "web", "--mode", "global",
                 "-p", "8080:80", "swarm/whoami", wait=False)
        m.create("--name", "many", "--network", "web", "--replicas", "4",
                 "swarm/whoami")
        all_meet(c, 4)
        m.swarm("service", "scale", "--detach", "many=2")
        all_meet(c, 2)
        for h in c.hosts:
            wait_for(f"{h.name} leads to a task",
                     lambda h=h: reaches(None, h.ip, 8080))
        m.swarm("service", "rm", "who", "many")
        wait_for("the network can go",
                 lambda: m.ask("DELETE", "/networks/web").status == 204)
        for h in c.hosts:
            wait_for(f"nothing is left on {h.name}",
                     lambda h=h: not h.supervisors())


def images(c):
    """An image that was loaded on a host of this version runs on all hosts."""
    image, m, last = registry.Image(), c.hosts[0], c.hosts[-1]
    path = os.path.join(c.dir, "image.tar")
    image.save(path)
    last.swarm("image", "load", "-i", path)
    for h in c.hosts:
        m.create("--name", h.name, "--constraint", f"node.id=={h.id}",
                 "--stop-grace-period", "1s", image.ref)
        m.swarm("service", "rm", h.name)
    wait_for("no task is left", lambda: not m.tasks())


def try_with(manager, *workers):
    with Cluster() as c:
        releases.cluster(c, [manager], workers)
        images(c)
        check_works(c)


@long
@real_timeouts
def test_an_upgrade_from_the_last_release():
    """Three managers and a worker are upgraded in turn. The cluster accepts
    changes at each step, and no container is restarted."""
    with Cluster() as c:
        m = releases.cluster(c, [LAST] * 3, [LAST])
        m.create("--name", "stays", "--mode", "global", "-p", "8081:80",
                 "swarm/whoami", wait=False)
        m.wait_running("stays", 4)
        before = [h.supervisors() for h in c.hosts]
        for h in c.hosts:
            h.stop()
            h.program = SWARM
            h.start()
            c.wait_ready()
            c.write(m, "after-" + h.name)
            wait_for(f"{h.name} leads to a task",
                     lambda h=h: reaches(None, h.ip, 8081))
        check([h.supervisors() for h in c.hosts] == before, "tasks were replaced")
        m.swarm("service", "rm", "stays")
        check_works(c)


@long
def test_a_worker_of_the_last_release():
    try_with(NOW, LAST, NOW)


@long
def test_a_manager_of_the_last_release():
    """With workers of both versions."""
    try_with(LAST, LAST, NOW)


def topics_with(old):
    """Orders and reports of each topic pass between a leader and a worker.
    The host with the number old has the last release."""
    with OwnCluster() as c:
        m, w = c.host(boot=False), c.host(boot=False)
        shutil.copy(releases.program(LAST), c.hosts[old].program)
        m.boot().init()
        w.boot().join(m)
        c.wait_ready()
        m.swarm("registry", "add", "--insecure", "localhost:1")
        wait_for("the trust arrives",
                 lambda: b"localhost:1" in w.ask("GET", "/info").body)
        m.swarm("address", "create", "web", NET + "50")
        wait_for("both are candidates", lambda: "2/2" in m.swarm("address", "ls"))
        m.swarm("address", "move", "web", w.name)
        check_in(NET + "50", w.inside("ip", "addr", "show", "eth0"))
        data.load(c)
        data.keeper(c, "db", on=w)
        data.log(w, "db", "start")
        m.swarm("volume", "move", "db", m.name)
        data.log(m, "db", "start stop start")
        check_in("completed on 2 of 2", m.swarm("upgrade", "--accept-changes", SWARM))
        c.wait_running(SWARM)


@long
def test_topics_with_a_leader_of_the_last_release():
    topics_with(0)


@long
def test_topics_with_a_worker_of_the_last_release():
    topics_with(1)
