"""Automatic failover while single links are broken."""
import os
import time

from cluster import Cluster
from data import home, load, path, standby
from node import check, long, real_timeouts, wait_for
from test_short_lease import PROMISE_S, wanted_tasks
from test_standby import keeps_writing, ticker, ticks, writes


@long
@real_timeouts
def test_a_primary_that_can_only_send_fails_over():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby")
        standby(c, "db", armed=True)
        standby(c, "wal", armed=True)
        one.drop_from(m, two)
        wait_for("it takes over", lambda: os.path.exists(path(two, "db", "n")), 60)
        last = ticks(one)
        wait_for("the new task writes", lambda: writes(two))
        check(ticks(one) == last, "the old task is frozen")


@long
@real_timeouts
def test_a_broken_link_to_a_leader_with_the_standby_causes_no_failover():
    with Cluster(managers=3) as c:
        leader = c.leader()
        primary, third = [h for h in c.hosts if h is not leader]
        load(c)
        ticker(c, primary, "on-loss=standby", flags=["--constraint", f"node.hostname!={third.name}"])
        check(standby(c, "db", armed=True) is leader, "the leader has the standby")
        time.sleep(PROMISE_S)  # until the lease is short
        tasks = wanted_tasks(third)
        c.cut([leader], [primary])
        wait_for("the third manager leads", lambda: third.node(third)["ManagerStatus"].get("Leader"))
        keeps_writing(primary, PROMISE_S + 5)
        check(wanted_tasks(third) == tasks and home(c, "db", third) is primary, "the same task")
        check(all(n["Status"]["State"] == "ready" for n in third.nodes().values()), "no node is down")


@long
@real_timeouts
def test_one_of_two_managers_keeps_writing_without_the_other():
    with Cluster(managers=2) as c:
        one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby", flags=[])
        check(standby(c, "db") is two, "the other manager has the standby")
        time.sleep(5)  # in which it would be armed
        two.power_off()
        keeps_writing(one, PROMISE_S)
