"""swarm node reboot, and swarm join --witness."""
import os
import time

import backups
import data
import routes
from cluster import NET
from node import Background, Meanwhile, check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows
from rollouts import OwnCluster, wait_end, write

URL = "https://shop.test"


def next_off(c):
    """Cuts the power of the host that asks for it."""
    asking = wait_for("a host reboots", lambda: [
        h for h in c.hosts if os.path.exists(h.run + "/off")], 90)
    check(len(asking) == 1, f"{asking} reboot together")
    asking[0].power_off()
    return asking[0]


def shop(c, *flags):
    m = routes.prepare(c)
    routes.app(m, "web", "shop.test:8000", flags=("--replicas", "2", *flags))
    routes.wait_ready(m)
    m.swarm("address", "create", "web", NET + "50")
    wait_for("the shop answers", lambda: answer() == 200, 40)
    return m


def answer():
    begin = time.time()
    try:
        return routes.get(NET + "50", URL, body=b"x").status
    except OSError as e:
        return f"{e!r} from second {begin % 60:.2f} to {time.time() % 60:.2f}"


class Visitors(Meanwhile):
    """Each request has a connection of its own."""

    def __init__(self):
        super().__init__()
        self.answers = []

    def run(self):
        while not self.done.wait(0.02):
            self.answers.append(answer())


def reboot_all(c, m):
    """Returns the hosts in their order."""
    order, places = [], sorted(t["NodeID"] for t in m.live("web"))
    with Visitors() as visitors, routes.Load([NET + "50"], URL) as kept, \
            routes.Load([NET + "50"], URL + "/sleep/3") as slow:
        m.swarm("node", "reboot", "--all", "--detach")
        for _ in c.hosts:
            order.append(next_off(c).boot())
        wait_end(m, "reboot")
    lost = [a for a in visitors.answers if a != 200]
    check(visitors.answers and not lost, f"of {len(visitors.answers)}: {lost}")
    check(not kept.failures + slow.failures, (kept.failures, slow.failures))
    check(set(order) == set(c.hosts), order)
    check(sorted(t["NodeID"] for t in m.live("web")) == places, "tasks moved")
    return order


def with_witness(c):
    m, witness = c.hosts[0], c.host()
    check_in("managers' token", witness.join(m, args=("--witness",), ok=False))
    check_in("as a witness", witness.join(m, "manager", args=("--witness",)))
    c.wait_ready()
    return witness


@long
@real_timeouts
def test_five_hosts_lose_no_request():
    with OwnCluster(3, 2) as c:
        m, leader = shop(c), c.leader()
        m.swarm("service", "create", "--mode", "global", "swarm/whoami")
        m.create("--name", "db", "--mount", "src=data,dst=/d", "swarm/whoami")
        home = m.live("db")[0]["NodeID"]
        order = reboot_all(c, m)
        check(order[:2] == c.hosts[3:] and order[4] is leader, order)
        check(m.live("db")[0]["NodeID"] == home, "the volume has moved")
        check("Drain" not in m.swarm("node", "ls"), "a host stays drained")


@long
@real_timeouts
def test_two_servers_without_room_for_a_third_task():
    with OwnCluster(2) as c:
        witness = with_witness(c)
        c.hosts[0].create("--mount", "src=data,dst=/d", "swarm/whoami")
        reboot_all(c, shop(c, "--replicas-max-per-node", "1",
                           "--update-order", "start-first"))
        check(not witness.supervisors(), "the witness runs something")


@long
@real_timeouts
def test_both_replicas_on_one_host():
    with OwnCluster(2) as c:
        with_witness(c)
        c.hosts[0].swarm("node", "pause", "h1")
        m = shop(c)
        m.swarm("node", "activate", "h1")
        reboot_all(c, m)


@long
@real_timeouts
def test_data_without_a_standby_waits_for_a_slow_boot():
    """The standby's host reboots first, so the other volume switches only once."""
    with OwnCluster(1, 2) as c:
        m, home, other = c.hosts
        workers = ("--constraint", "node.role==worker")
        data.load(c)
        data.keeper(c, "db", *workers, on=home,
                    volume=data.with_standby("db", "on-loss=standby"))
        data.keeper(c, "soon", *workers, "--reschedule-after", "5s", on=home)
        data.standby(c, "db", armed=True)
        m.swarm("node", "reboot", "--detach", "h2", "h3")
        for away, seconds, runs, tasks in ((other, 25, home, 2), (home, 70, other, 1)):
            check(next_off(c) is away, "the order")
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                check(len(runs.supervisors()) == tasks, "db is down, or a task has left its data")
                time.sleep(1)
            check("Paused" not in runs.swarm("ps"), "the task pauses without its standby")
            away.boot()
        wait_end(m, "reboot")
        data.log(other, "db", "start stop start")
        data.log(home, "soon", "start stop start")
        check(data.standby(c, "db", armed=True) is home, "the former primary is not the standby")


@long
@real_timeouts
def test_during_a_move():
    with OwnCluster(1, 2) as c:
        m, home, rows = *c.hosts[:2], os.urandom(8 << 20)
        data.load(c)
        data.keeper(c, "db", on=home)
        data.put(data.path(home, "db", "rows"), rows)
        data.slow(home, "8mbit")
        m.swarm("volume", "move", "--detach", "db", "h3")
        m.swarm("node", "reboot", "--detach", "h2", "h3")
        for _ in range(2):
            next_off(c).boot()
        wait_end(m, "reboot")
        with open(data.path(data.home(c, "db"), "db", "rows"), "rb") as f:
            check(f.read() == rows, "the data have changed")


@long
@real_timeouts
def test_during_a_backup():
    with OwnCluster(1, 1) as c:
        m, home = c.hosts
        data.load(c)
        data.keeper(c, "db", on=home)
        backups.to_directory(c)
        with Background(m, "volume", "backup", "db") as backup:
            wait_for("restic runs", lambda: "swarm-backup" in
                     home.swarm("ps", "--system"))
            m.swarm("node", "reboot", "--detach", "h2")
            next_off(c).boot()
            wait_end(m, "reboot")
            wait_for("the backup ends", backup.has_ended)
        check_in(" ago", m.swarm("volume", "ls", "--format", "{{.Backup}}"))
        data.log(home, "db", "start stop start")


@long
@real_timeouts
def test_a_locked_manager_holds_up_the_next():
    with OwnCluster(3, init=("--autolock",)) as c:
        m = c.leader()
        key = m.swarm("unlock-key", "-q").encode()
        m.swarm("node", "reboot", "-d", *(h.name for h in c.followers()))
        for _ in range(2):
            locked = next_off(c).boot()
            time.sleep(3)
            check_in("swarm unlock", m.swarm("node", "reboot", "--status"))
            check(not any(os.path.exists(h.run + "/off") for h in c.hosts), "it continued")
            locked.swarm("unlock", stdin=key)
        wait_end(m, "reboot")


@long
@follows("rollout-stopped")
@real_timeouts
def test_failures_stop_it():
    with OwnCluster(1, 2) as c:
        m, first, second = c.hosts
        check_in("--force", m.swarm("node", "reboot", "--all", ok=False))
        check_in("no reboot was required",
                 m.swarm("node", "reboot", "--if-required", "h2"))
        m.swarm("node", "pause", "h3")
        write(second.dir + "/reboot", b"#!/bin/sh\necho inhibited; exit 1")
        check_in("inhibited", m.swarm("node", "reboot", "h3", ok=False))
        check(m.node(second)["Spec"]["Availability"] == "pause", "not restored")
        m.swarm("node", "reboot", "-d", "--timeout", "5s", "h2", "h3")
        wait_for("it asks", lambda: os.path.exists(first.run + "/off"))
        first.stop()
        first.start()  # that is no reboot
        check_in("h2: timed out", wait_end(m, "reboot", "stopped")["Error"])
        check_in("rollout-stopped", m.swarm("problems", ok=False))
        check_in("failed", m.swarm("node", "reboot", "--status"))
        follow(m, "rollout-stopped", "--cancel")
        m.swarm("problems")
        first.power_off()
        first.boot()
        c.wait_ready()
        m.swarm("node", "reboot", "-d", "h2")
        m.swarm("node", "rm", "--force", next_off(c).name)
        check_in("it was removed", str(wait_end(m, "reboot")))


@long
@real_timeouts
def test_a_witness_lets_either_server_fail():
    with OwnCluster(2) as c:
        witness = with_witness(c)
        witness.create("--name", "web", "--replicas", "2", "--reschedule-after",
                       "3s", "swarm/whoami")
        check_in("must stay drained",
                 witness.swarm("node", "activate", "h3", ok=False))
        for lost, left in (c.hosts[:2], c.hosts[1::-1]):
            lost.power_off()
            wait_for("one has both", lambda: len(left.supervisors()) == 2, 60)
            wait_for("the server leads", lambda: c.leader() is left)
            check_in("needed for quorum", left.swarm("node", "reboot", "h3", ok=False))
            lost.boot()
            c.wait_ready()
