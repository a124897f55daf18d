"""A release before the last one is refused, and the ways forward work."""
import fcntl
import os
import shutil
import subprocess

import data
import net
import releases
from cluster import Cluster
from node import DEADLINE, REPO, SWARM, check, check_in, long, real_timeouts, wait_for
from releases import LAST, NOW
from rollouts import OwnCluster, wait_end
from test_modes import replicas_survive

TOO_OLD = "0.6.0"


def old_program():
    """No other test runs that release, so the first of these builds it."""
    with open(REPO + "/test/host/released/build") as script:
        fcntl.flock(script, fcntl.LOCK_EX)
        subprocess.run([script.name, TOO_OLD], check=True)
    return releases.program(TOO_OLD)


def start_old(c, managers=1):
    """Starts a cluster of the old release with one worker, a published service on each host,
    and a volume on the worker."""
    for _ in range(managers + 1):
        h = c.host(boot=False)
        shutil.copy(old_program(), h.program)
        h.client = h.program
        h.boot()
    m = c.hosts[0].init()
    for i, h in enumerate(c.hosts[1:], 1):
        h.join(m, "manager" if i < managers else "worker")
    c.wait_ready()
    data.load(c)
    data.keeper(c, "db", on=c.hosts[-1])
    m.create("--name", "web", "--mode", "global", "-p", "8080:80", "swarm/whoami", wait=False)
    m.wait_running("web", len(c.hosts))
    return m


def check_works(c, containers):
    """The containers still run and answer, and each host starts and stops a new task."""
    m = c.hosts[0]
    c.wait_ready()
    for h in c.hosts:
        wait_for(f"{h} leads to a task", lambda h=h: net.reaches(None, h.ip, 8080))
    m.swarm("exec", "db", "true")
    m.create("--name", "new", "--mode", "global", "--stop-signal", "KILL", data.IMAGE,
             "sleep", "1000", wait=False)
    m.wait_running("new", len(c.hosts))
    m.swarm("service", "rm", "new")
    wait_for("exactly the former containers run", lambda: c.containers() == containers)
    data.log(c.hosts[-1], "db", "start")


def names_the_way(said):
    check_in(f"has swarm {TOO_OLD}", said)
    check_in(f"first upgrade to {LAST}", said)


def upgrade(c, program):
    m = c.hosts[0]
    m.swarm("upgrade", "-d", "--accept-changes", program)
    c.wait_running(program)
    wait_end(m)


def go_through_the_last_release(c):
    m = c.hosts[0]
    upgrade(c, releases.program(LAST))
    said = m.command([SWARM, "-H", m.host, "upgrade", SWARM], ok=False)
    check_in(f"unfinished upgrade from swarm {TOO_OLD}", said)
    check_in("swarm upgrade finish", said)
    m.swarm("upgrade", "finish", "--accept-changes")
    upgrade(c, SWARM)
    m.swarm("upgrade", "finish", "--accept-changes")


@long
@real_timeouts
def test_an_upgrade_is_refused_with_either_client_and_works_through_the_last_release():
    with OwnCluster() as c:
        m = start_old(c)
        containers = c.containers()
        names_the_way(m.command([SWARM, "-H", m.host, "upgrade", "--accept-changes", SWARM], ok=False))
        check_in("no record of any upgrade", m.swarm("upgrade", "status", ok=False))
        names_the_way(m.swarm("upgrade", "--accept-changes", SWARM, ok=False))
        for h in c.hosts:
            check(h.has(old_program()) and h.log().count("listens on") == 1, f"{h} has changed")
        check_works(c, containers)
        go_through_the_last_release(c)
        check_works(c, containers)


def exits(h, program):
    """Runs a daemon that must refuse to start, and returns what it said."""
    return h.inside("timeout", "-s", "KILL", str(DEADLINE), program, "daemon", "--root", h.root,
                    "--run", h.run, ok=False)


@long
@real_timeouts
def test_a_manager_does_not_start_during_an_unfinished_old_upgrade():
    """It writes nothing, so that the rollback to the old release still works."""
    with OwnCluster() as c:
        m = start_old(c)
        containers = c.containers()
        upgrade(c, releases.program(LAST))
        m.stop()
        before = data.describe(m.root)
        check_in(f"unfinished upgrade from swarm {TOO_OLD}", exits(m, SWARM))
        after = data.describe(m.root)
        changed = [name for name in after if after[name][7:] != before.get(name, [])[7:]]
        check(changed in ([], ["state/lock"]), changed)  # the lock has a PID
        m.start()
        c.wait_ready()
        m.swarm("upgrade", "rollback", "-d")
        c.wait_running(old_program())
        wait_end(m)
        check_works(c, containers)


def install(h, program):
    shutil.copy(program, h.program + ".new")
    os.replace(h.program + ".new", h.program)


def restart_all(c):
    for h in reversed(c.hosts):
        h.stop()
    for h in c.hosts:
        install(h, SWARM)
    for h in c.hosts:
        h.start()
    c.wait_running(SWARM)


@long
@real_timeouts
def test_the_way_of_stopping_all_daemons():
    with OwnCluster() as c:
        m = start_old(c, managers=3)
        containers = c.containers()
        restart_all(c)
        check_works(c, containers)
        data.says(m, "No problems", "problems")
        m.stop()
        check_in(f"needs-swarm-{LAST}", exits(m, old_program()))
        m.start()
        check_works(c, containers)


@long
def test_the_anonymous_volumes_of_running_replicas_are_adopted():
    """The old release gave each task of a protected stack in stack mode its own."""
    with OwnCluster() as c:
        start_old(c)
        replicas_survive(c, lambda: restart_all(c))


@long
@real_timeouts
def test_a_host_that_was_left_out_is_refused_until_it_is_upgraded():
    with OwnCluster() as c:
        m, w = start_old(c), c.hosts[1]
        m.stop()
        install(m, SWARM)
        m.start()
        names_the_way(data.says(m, f"{w} has swarm {TOO_OLD}", "problems"))
        check_in(f"{w} has swarm {TOO_OLD}", m.log())
        w.stop()
        install(w, SWARM)
        w.start()
        c.wait_running(SWARM)
        m.wait_running("web", 2)
        m.swarm("exec", "db", "true")
        data.says(m, "No problems", "problems")


@long
def test_an_old_host_cannot_join():
    with Cluster() as c:
        m = releases.cluster(c, [NOW])
        old = c.host(boot=False)
        old.program = old.client = old_program()
        old.boot()
        for role in "worker", "manager":
            names_the_way(old.join(m, role, ok=False))
            check(len(m.nodes()) == 1, "its node stays")
        check(old.state() == "inactive", old.state())
