"""The volumes of the released versions."""
import os

import releases
from cluster import Cluster
from data import home, keeper, load, log, path, put, says
from node import SWARM, check, check_in, long, real_timeouts


def upgrade(c, host):
    host.stop()
    host.program = SWARM
    host.start()
    c.wait_ready()


def adopts_from(version, order):
    """Two hosts have the name. The one in use wins, and no task is replaced."""
    with Cluster() as c:
        for _ in range(3):
            h = c.host(boot=False)
            h.program = releases.program(version)
            h.boot()
        m, stale, used = c.hosts
        m.init()
        for h in (stale, used):
            h.join(m)
        c.wait_ready()
        for h in c.hosts:
            load(c, h)
        for h in (m, stale):
            m.swarm("node", "update", "--availability", "pause", h.name)
        keeper(c, "db")
        log(used, "db", "start")
        os.makedirs(path(stale, "db"))
        put(path(stale, "db", "old"), b"")
        for h in (m, stale):
            m.swarm("node", "update", "--availability", "active", h.name)
        for i in order[:-1]:
            upgrade(c, c.hosts[i])
        if order[0] == 0:
            check_in("needs a newer version of swarm",
                     m.swarm("volume", "move", "db", m.name, "--on", used.name, ok=False))
        upgrade(c, c.hosts[order[-1]])
        says(m, "used by db", "volume", "ls")
        says(m, "unused", "volume", "ls")
        check(len(m.tasks("db")) == 1, "its task was replaced")
        m.swarm("service", "rm", "db")
        keeper(c, "db")
        check(home(c, "db") is used, "it finds the volume that was in use")
        m.swarm("node", "drain", used.name)
        log(m, "db", "start stop start stop start")
        check(os.listdir(path(stale, "db")) == ["old"], "the other one stays")


@long
@real_timeouts
def test_the_volumes_of_0_1():
    adopts_from("0.1.0", (0, 1, 2))


@long
@real_timeouts
def test_the_volumes_of_0_2():
    adopts_from("0.2.0", (0, 1, 2))


@long
@real_timeouts
def test_the_volumes_of_0_2_if_the_manager_comes_last():
    adopts_from("0.2.0", (2, 1, 0))
