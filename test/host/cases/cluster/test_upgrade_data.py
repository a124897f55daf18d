"""Data, its standbys and its backups across an upgrade from the last release."""
import os
import time

import backups
import releases
from cluster import Cluster
from data import (compose_file, copies, deploy, home, keeper, load,
                  load_declaring, log, path, put, says, standby, with_standby)
from node import SWARM, check, long, of_stack_deploy, real_timeouts
from releases import LAST
from rollouts import OwnCluster, wait_end


def fill(c):
    """Starts db on the last host, and a stack with data in its image's VOLUME."""
    m = c.hosts[0]
    load(c)
    load_declaring(c, "/d")
    backups.to_directory(c)
    keeper(c, "db", volume=with_standby("db"), on=c.hosts[-1])
    deploy(m, compose_file())
    m.swarm("exec", "shop_db", "sh", "-c", "echo before >/d/rows")


def tasks(m):
    return [m.live(name)[0]["ID"] for name in ("db", "shop_db")]


def is_protected(c, word):
    """Checks that a new file reaches the standby and a backup."""
    m = c.hosts[0]
    put(path(home(c, "db"), "db", "word"), word.encode())
    # The host may also have the standby of the stack's anonymous volume.
    found = [d + "/word" for d in copies(standby(c, "db", time.time()), "standby")]
    with open(max(found, key=os.path.exists)) as f:
        check(f.read() == word, "the standby follows")
    m.swarm("volume", "backup", "db")
    backups.settle(m)
    says(m, "No problems", "problems")


def keeps_the_unnamed_volume(c):
    m = c.hosts[0]
    says(m, "shop_db.1.d-", "volume", "risks", "-f", "service=shop_db")
    m.swarm("exec", "shop_db", "sh", "-c", "echo after >>/d/rows")
    m.swarm("node", "drain", home(c, "shop_db").name)
    says(m, "before\nafter", "exec", "shop_db", "cat", "/d/rows")


def by_hand(order):
    with Cluster() as c:
        m = releases.cluster(c, [LAST], [LAST])
        fill(c)
        running = tasks(m)
        is_protected(c, "old")
        first = m.swarm("volume", "backups", "-q", "db").strip()
        for i in order:
            releases.change(c, c.hosts[i])
            is_protected(c, f"with-{i}")
        check(tasks(m) == running, "tasks were replaced")
        log(c.hosts[1], "db", "start")
        m.swarm("volume", "restore", "--at", first, "--as", "then", "--to",
                m.name, "db")
        with open(path(m, "then", "word")) as f:
            check(f.read() == "old", "the release's backup is restored")
        keeps_the_unnamed_volume(c)


@long
@real_timeouts
@of_stack_deploy
def test_the_manager_of_the_last_release_first():
    by_hand([0, 1])


@long
@real_timeouts
@of_stack_deploy
def test_the_worker_of_the_last_release_first():
    by_hand([1, 0])


def test_from_the_last_release():
    """Its own command upgrades it, and back again. No task is replaced, also
    not by the next deployment, and nothing is asked."""
    last = releases.program(LAST)
    with OwnCluster() as c:
        m = releases.installed(c, LAST)
        load(c)
        load_declaring(c, "/d")
        keeper(c, "db", on=c.hosts[1])
        deploy(m, compose_file())
        m.swarm("exec", "shop_db", "sh", "-c", "echo before >/d/rows")
        running = tasks(m)
        for word, program in ((SWARM, SWARM), ("rollback", last), (SWARM, SWARM)):
            m.command([m.program, "-H", m.host, "upgrade", word, "-d"])
            c.wait_running(program)
            wait_end(m)
        m.swarm("upgrade", "finish")
        deploy(m, compose_file())
        check(tasks(m) == running, "tasks were replaced")
        says(m, "before", "exec", "shop_db", "cat", "/d/rows")
        log(c.hosts[1], "db", "start")
        says(m, "No problems", "problems")


@long
@of_stack_deploy
def test_a_rollback_works_until_the_upgrade_is_finished():
    last = releases.program(LAST)
    with OwnCluster() as c:
        m = releases.installed(c, LAST)
        fill(c)
        running = tasks(m)
        for step, (word, program) in enumerate(
                [(SWARM, SWARM), ("rollback", last), (SWARM, SWARM)]):
            m.command([m.program, "-H", m.host, "upgrade", word, "-d"])
            c.wait_running(program)
            wait_end(m)
            is_protected(c, str(step))
        m.swarm("upgrade", "finish", "--accept-changes")
        is_protected(c, "finished")
        check(tasks(m) == running, "tasks were replaced")
        keeps_the_unnamed_volume(c)
