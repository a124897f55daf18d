"""calm.py - the shop of maintenance.py on three managers, with a visitor and a stateless
service, while its hosts are in trouble but alive. Nothing may fail over, be replaced, or
be frozen for more than a second.

load        40 processes that compute, in the scheduling group of the daemons
disk        four processes that write and sync large files on the hosts' file system
restarts    daemons that are stopped or killed, one at a time or all at once
partitions  one host at a time is cut off for 3 s

CALM_S is the duration in seconds, by default 600. Each part has its own cluster, so
several runs of test/bench/run can measure different parts at the same time."""
import contextlib
import glob
import itertools
import multiprocessing
import os
import signal
import subprocess
import time

import data
import hosts
from cluster import Cluster, Host, run
from hosts import say
from maintenance import ENOUGH_S, Visitor, deploy

DURATION_S = int(os.environ.get("CALM_S", hosts.size(600, 20)))
PROMISE_S = 19  # the longest, which a daemon gives when it starts
# After trouble, leases are long for a minute. Each burst begins with short ones.
PAUSES_S = 10, 10, 10, 10, 60 + PROMISE_S
LOOK_S = 0.02


class ShopHost(Host):
    """Its run directory is in memory, as on a real host."""

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, args)
        os.mkdir(self.run)
        run("mount", "-t", "tmpfs", "none", self.run)
        cluster.mounts.append(self.run)


class ShopCluster(Cluster):
    host_type = ShopHost


def roles(c):
    primary = data.home(c, "shop_db")
    standby = data.standby(c, "shop_data", time.time(), armed=True)
    return {"primary": primary, "standby": standby,
            "other": next(h for h in c.hosts if h not in (primary, standby))}


def settle(c):
    roles(c)
    time.sleep(PROMISE_S)


class Freezes:
    """Watches the files by which shims freeze their containers, for an expired lease or
    for a sync. A container that is merely slow has neither. The watcher is a real-time
    process, so that it keeps up under load."""

    def __init__(self, c):
        self.patterns = [h.run + "/tasks/*/halt.*" for h in c.hosts]
        self.longest = {}
        self.pipe, theirs = multiprocessing.Pipe()
        self.process = multiprocessing.Process(target=self.watch, args=(theirs,), daemon=True)

    def watch(self, pipe):
        with contextlib.suppress(PermissionError):
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        longest = {"lease": 0.0, "copy": 0.0}
        while not pipe.poll(LOOK_S):
            for name in itertools.chain(*map(glob.glob, self.patterns)):
                why, now = name.rsplit(".", 1)[1], time.time()
                with contextlib.suppress(FileNotFoundError, KeyError):
                    longest[why] = max(longest[why], now - os.stat(name).st_mtime + LOOK_S)
        pipe.send(longest)

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, *_):
        self.pipe.send(None)
        self.longest = self.pipe.recv()
        self.process.join()


@contextlib.contextmanager
def loops(commands):
    all_ = [subprocess.Popen([*hosts.LEASH, "sh", "-c", f"while :; do {x}; done"], process_group=0)
            for x in commands]
    try:
        yield
    finally:
        for p in all_:
            os.killpg(p.pid, signal.SIGKILL)
            p.wait()


def restart(c, host, number):
    kind = number % 4
    victims = c.hosts if kind == 3 else [host]
    for h in victims:
        if kind == 0:
            h.stop()
        else:
            h.kill()
    time.sleep(8 if kind == 1 else 0.5)
    for h in victims:
        h.start(wait=False)


def partition(c, host, _):
    c.cut([host], [h for h in c.hosts if h is not host])
    time.sleep(3)
    c.heal()


def repeat(c, victims, action):
    """Returns the number of actions."""
    end, count = time.monotonic() + DURATION_S, 0
    for host, pause in zip(itertools.cycle(victims), itertools.cycle(PAUSES_S)):
        if time.monotonic() >= end:
            break
        action(c, host, count)
        count += 1
        time.sleep(max(0, min(pause, end - time.monotonic())))
    return count


def disk_use(c):
    """Returns the megabytes that the hosts' disk has written, and its busy seconds."""
    device = os.stat(c.dir).st_dev
    with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat") as f:
        fields = f.read().split()
    return int(fields[6]) * 512 / 1e6, int(fields[9]) / 1e3


def disturb(c, kinds):
    """Returns a description of the trouble."""
    actions = {"restarts": restart, "partitions": partition}
    if kinds[0] in actions:
        return f"{repeat(c, list(roles(c).values()), actions[kinds[0]])} {kinds[0]}"
    # With a normal priority, the load would keep the writers from saturating the disk.
    writers = [f"nice -n -15 dd if=/dev/zero of={c.dir}/fill{i} bs=16M count=32 conv=fsync status=none {how}"
               for i, how in enumerate(["", "oflag=direct"] * 2)]
    before = disk_use(c)
    with loops([":"] * 40 * ("load" in kinds) + writers * ("disk" in kinds)):
        time.sleep(DURATION_S)
        rate, busy = ((x - y) / DURATION_S for x, y in zip(disk_use(c), before))
        return f"load {os.getloadavg()[0]:.0f}, disk {busy:.0%} busy at {rate:.0f} MB/s"


def running(c):
    return {t["ID"] for t in c.leader().ask("GET", "/tasks").json()
            if t["DesiredState"] == t["Status"]["State"] == "running"}


def measure(*kinds):
    what = " and ".join(kinds)
    with ShopCluster(3) as c:
        deploy(c)
        c.hosts[0].create("--name", "stateless", "--replicas", "3", "swarm/whoami")
        settle(c)
        tasks = running(c)
        with Freezes(c) as freezes, Visitor(c) as v:
            v.await_steady()
            trouble = disturb(c, kinds)
            time.sleep(PROMISE_S)  # for a failover that has begun
        c.wait_ready(seconds=ENOUGH_S)
        good = sorted(at for at, _, is_good in v.answers if is_good)
        print(f"# {what}: {DURATION_S} s, {trouble}")
        say(f"{what}: failovers", sum(
            len(glob.glob(f"{h.root}/volumes/~former.*")) for h in c.hosts), "at most 0")
        say(f"{what}: replaced tasks", len(tasks - running(c)), "at most 0")
        say(f"{what}: longest freeze without a lease", f"{freezes.longest['lease']:.2f} s", "at most 1")
        say(f"{what}: longest freeze for a sync", f"{freezes.longest['copy']:.2f} s", "at most 1")
        say(f"{what}: longest time without an answer", f"{max(b - a for a, b in zip(good, good[1:])):.1f} s")
