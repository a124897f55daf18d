"""The short default lease, and hosts that are busy rather than dead."""
import os
import time

from cluster import Cluster
from data import home, load, path, standby
from node import check, in_time, long, real_timeouts, timed, wait_for
from test_standby import keeps_writing, ticker, ticks, writes

PROMISE_S = 19  # the longest, which a daemon gives when it starts


def protect(c, on, *labels):
    """Returns the standby's host, once the lease is short."""
    load(c)
    ticker(c, on, "on-loss=standby", *labels, flags=[])
    c.hosts[0].create("--name", "web", "--replicas", "3", "swarm/whoami")
    standby(c, "db", armed=True)
    time.sleep(PROMISE_S)
    return standby(c, "db", armed=True)


def wanted_tasks(m):
    return {t["ID"] for t in m.ask("GET", "/tasks").json() if t["DesiredState"] == "running"}


def never_frozen(host, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for task in os.listdir(host.run + "/tasks"):
            check(not os.path.exists(f"{host.run}/tasks/{task}/halt.lease"), "the lease has expired")
        time.sleep(0.02)


@long
@timed
def test_a_leader_that_is_cut_off_freezes_and_fails_over_within_8_seconds():
    """Its daemon is stopped, too, and its supervisor asks in vain for an extension."""
    with Cluster(managers=3) as c:
        old = c.leader()
        new = protect(c, old)
        began = time.monotonic()
        old.unplug()
        old.pause()
        wait_for("it takes over", lambda: os.path.exists(path(new, "db", "n")))
        last = ticks(old)
        wait_for("the new task writes", lambda: writes(new))
        took = time.monotonic() - began
        print(f"# it writes again after {took:.1f} s")
        check(took < PROMISE_S - 4 and in_time(took, 8), f"it took {took:.1f} s")
        check(ticks(old) == last, "the old task was frozen in time")
        old.resume()


@long
@timed
def test_a_stalled_daemon_costs_no_task_and_no_freeze():
    with Cluster(managers=1, workers=2) as c:
        m, one, _ = c.hosts
        protect(c, one)
        tasks = wanted_tasks(m)
        one.pause()
        never_frozen(one, 11)
        one.resume()
        keeps_writing(one, 5)
        check(wanted_tasks(m) == tasks and home(c, "db") is one, "the same tasks")
        check("is down" not in m.log(), "no node was marked down")


@long
@timed
def test_a_partition_of_3_seconds_costs_no_task_and_no_freeze():
    with Cluster(managers=3) as c:
        m = c.leader()
        protect(c, m)
        tasks = wanted_tasks(m)
        c.cut([m], [h for h in c.hosts if h is not m])
        never_frozen(m, 3)
        c.heal()
        never_frozen(m, 10)
        c.wait_ready()
        check(wanted_tasks(c.leader()) == tasks, "the same tasks")


@long
@timed
def test_the_death_of_a_standby_that_leads_freezes_nothing():
    with Cluster(managers=3, workers=1) as c:
        leader, worker = c.leader(), c.hosts[3]
        others = [h for h in c.hosts[:3] if h is not leader]
        load(c)
        ticker(c, worker, "on-loss=standby", flags=[
            word for h in others for word in ("--constraint", f"node.hostname!={h.name}")])
        check(standby(c, "db", armed=True) is leader, "the leader has the standby")
        time.sleep(PROMISE_S)
        leader.power_off()
        never_frozen(worker, PROMISE_S)
        check(writes(worker), "the task continues")


def check_lease_is_long(c, on, *labels):
    protect(c, on, *labels)
    on.unplug()
    never_frozen(on, 10)
    wait_for("it is frozen in the end", lambda: not writes(on))


@long
@real_timeouts
def test_an_explicit_lease_is_not_shortened():
    with Cluster(managers=1, workers=2) as c:
        check_lease_is_long(c, c.hosts[1], "lease=15s")
