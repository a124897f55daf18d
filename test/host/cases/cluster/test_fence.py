"""The kernel enforces the lease when none of swarm's processes can."""
import contextlib
import os
import signal
import socket
import time

import releases
from cluster import Cluster
from data import IMAGE, home, load, only_on, path, standby, standbys, with_standby
from disk import Disk
from node import CGROUP, Skipped, check, check_in, long, real_timeouts, wait_for
from test_standby import LEASE_S, WORKERS

# Each service stores and logs the lines that it receives, and confirms them.
SERVICES = {"hosts": (7001, ["--network", "host"]),
            "port": (7002, ["--publish", "mode=host,published=7002,target=7002"])}


def start(c, mount=None):
    """Starts the services on a host in a time namespace, which may have other cgroups mounted.
    Returns it and their standby."""
    m, one, two = c.hosts
    one.power_off()
    one.boot(clock=86400)
    if mount:
        one.stop()
        one.inside("mount", *mount)
        one.start()
    c.wait_ready()
    load(c)

    def create():
        for name, (port, flags) in SERVICES.items():
            m.create("--name", name, "--no-resolve-image", "--restart-delay", "100ms", "--stop-signal", "KILL",
                     "--update-monitor", "100ms", *WORKERS, *flags,
                     "--mount", f"target=/d,source={with_standby(name, 'on-loss=standby')}",
                     "--entrypoint", "busybox", IMAGE, "nc", "-ll", "-p", str(port), "-e",
                     "busybox", "tee", "-a", "/d/orders", "/proc/1/fd/1")
    only_on(c, one, create)
    for name in SERVICES:
        check(standby(c, name, armed=True) is two, "the other worker has the standby")
    return one, two


def connect(host, name):
    return socket.create_connection((host.ip, SERVICES[name][0]), 2)


def confirms(connection, order=b"order\n"):
    try:
        connection.sendall(order)
        return connection.recv(100) == order
    except OSError:
        return False


def serves(host, name):
    with contextlib.suppress(OSError), connect(host, name) as connection:
        return confirms(connection)
    return False


def keep_serving(host, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for name in SERVICES:
            check(serves(host, name), f"{name} is cut off")
        time.sleep(0.2)


def signal_supervisors(host, number):
    for pid in host.supervisors().values():
        os.kill(pid, number)


def check_fenced(old, new, established):
    for name, connection in established.items():
        wait_for(f"{name} fails over", lambda: serves(new, name), 60)
        check(not confirms(connection, b"late\n"), f"{name} confirms on an established connection")
        with open(path(old, name, "orders")) as f:
            check("late" in f.read(), "the old container still runs, so only the kernel has stopped the answer")
        check(not serves(old, name), f"{name} confirms on a new connection")


def is_blocked(pid):
    with open(f"/proc/{pid}/stat") as f:
        return f.read().rpartition(") ")[2].startswith("D")


def check_one_writer(mount=None, number=signal.SIGKILL):
    with Cluster(managers=1, workers=2) as c, contextlib.ExitStack() as stack:
        old, new = start(c, mount)
        established = {name: stack.enter_context(connect(old, name)) for name in SERVICES}
        check(all(map(confirms, established.values())), "the primary confirms orders")
        if number == signal.SIGKILL:
            old.kill()
        else:
            old.pause()
        signal_supervisors(old, number)
        check_fenced(old, new, established)
        old.inside("nft", "flush ruleset")
        check(not serves(old, "hosts"), "a firewall reload has removed the fence")


@long
@real_timeouts
def test_a_primary_without_daemon_and_supervisors_confirms_nothing_after_the_failover():
    check_one_writer()


@long
@real_timeouts
def test_the_same_holds_if_they_are_only_stopped():
    check_one_writer(number=signal.SIGSTOP)


@long
@real_timeouts
def test_the_same_holds_if_they_are_blocked_on_a_disk():
    with Cluster(managers=1) as c, contextlib.ExitStack() as stack:
        m, host = c.hosts[0], c.host(boot=False)
        # The logs are on the disk that hangs, and the volumes on another one.
        root = Disk(host.dir + "/root.img", host.root, "300M")
        volumes = Disk(host.dir + "/volumes.img", host.root + "/volumes", "300M")
        c.mounts += [root.where, volumes.where]
        host.boot().join(m)
        c.host().join(m)
        old, new = start(c)
        established = {name: stack.enter_context(connect(old, name)) for name in SERVICES}
        root.hang()
        stack.callback(root.resume)
        check(all(map(confirms, established.values())), "the primary confirms orders")
        wait_for("the supervisors are blocked", lambda: all(map(is_blocked, old.supervisors().values())))
        c.cut([old], [m, new])
        check_fenced(old, new, established)


@long
@real_timeouts
def test_the_same_holds_with_only_cgroup_v2():
    check_one_writer(["-t", "cgroup2", "none", CGROUP])


@long
@real_timeouts
def test_without_cgroup_v2_the_supervisor_still_freezes_the_task():
    if not os.path.exists(CGROUP + "/freezer"):
        raise Skipped("cgroup-v1", "this machine has no cgroup v1")
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        old, new = start(c, ["-t", "tmpfs", "none", CGROUP + "/unified"])
        check_in("cannot enforce leases", m.swarm("doctor", ok=None))
        keep_serving(old, 3)
        old.kill()
        for name in SERVICES:
            wait_for(f"{name} fails over", lambda: serves(new, name), 60)
            check(not serves(old, name), f"{name} has two writers")


@long
@real_timeouts
def test_an_upgrade_and_its_rollback_fence_no_healthy_primary():
    def fences():
        return sum(os.path.exists(f"{one.run}/tasks/{task}/fence") for task in one.supervisors())
    with Cluster(managers=0) as c:
        m = releases.cluster(c, [releases.LAST], [releases.LAST, releases.LAST])
        one, _ = start(c)
        releases.change(c, one)
        keep_serving(one, LEASE_S + 1)
        check(fences() == 0, "the previous release's supervisors have no fence")
        m.swarm("service", "update", "--force", "hosts")
        wait_for("the new supervisor has a fence", lambda: fences() == 1 and serves(one, "hosts"))
        releases.change(c, one, releases.LAST)
        keep_serving(one, LEASE_S + 1)
        check(fences() == 1 and home(c, "hosts") is one, "the task has stayed")


@long
@real_timeouts
def test_a_healthy_primary_is_never_fenced():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        one, two = start(c)
        time.sleep(LEASE_S + 4)  # until the lease is short
        one.stop()  # the supervisors extend the lease
        keep_serving(one, 6)
        one.start()
        keep_serving(one, 3)
        signal_supervisors(one, signal.SIGSTOP)  # the daemon renews it
        keep_serving(one, LEASE_S + 1)
        two.power_off()  # the daemon lifts it
        keep_serving(one, LEASE_S + 1)
        check(not any(s["Armed"] for name in SERVICES for s in standbys(m, name)), "the standbys are disarmed")
        signal_supervisors(one, signal.SIGCONT)
        one.kill()
        wait_for("the supervisors have caught up", lambda: all(serves(one, name) for name in SERVICES))
        keep_serving(one, 3)
