"""The volumes of the releases that had no record of them."""
import os

import frozen
from data import IMAGE, KEEPS, home, keeper, load, log, path, put, says
from node import check, long, real_timeouts


def volumes_of_one_name(c):
    m, stale, used = c.hosts
    for h in c.hosts:
        load(c, h)
    for h in m, stale:
        m.swarm("node", "update", "--availability", "pause", h.name)
    m.create("--name", "db", "--mount", "target=/d,source=db", "--entrypoint", "sh", IMAGE, "-c", KEEPS)
    log(used, "db", "start")
    os.makedirs(path(stale, "db"))
    put(path(stale, "db", "old"), b"")
    for h in m, stale:
        m.swarm("node", "update", "--availability", "active", h.name)


def adopts_from(version):
    """Two hosts have the name. The one that was in use wins."""
    with frozen.cluster(version, volumes_of_one_name, workers=2) as (c, _):
        m, stale, used = c.hosts
        log(used, "db", "start start")
        says(m, "used by db", "volume", "ls")
        says(m, "unused", "volume", "ls")
        m.wait_running("db", 1)
        m.swarm("service", "rm", "db")
        keeper(c, "db")
        check(home(c, "db") is used, "it finds the volume that was in use")
        m.swarm("node", "drain", used.name)
        log(m, "db", "start start stop start stop start")
        check(os.listdir(path(stale, "db")) == ["old"], "the other one stays")


@long
@real_timeouts
def test_the_volumes_of_0_1():
    adopts_from("0.1.0")


@long
@real_timeouts
def test_the_volumes_of_0_2():
    adopts_from("0.2.0")
