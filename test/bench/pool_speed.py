"""pool_speed.py - volumes in a pool.

rate       pgbench in a pool and on the plain disk, and with a standby
database   a PostgreSQL under 50 transactions a second, whose tables are dropped
           from the page cache each second; then with ten times the tables
files      a program that writes 50 files a second, among very many
lease      the time until a PostgreSQL answers again after the loss of its host

In database and files, each host has a disk of its own, on which each cgroup may
read and write 125 MB/s. A sync's processor time is that of the whole machine
with syncs, minus that without.
"""
import contextlib
import glob
import json
import os
import re
import statistics
import subprocess
import sys
import time
from datetime import datetime

import data
import hosts
import images
from cluster import Cluster, DiskCluster
from disk import Disk
from hosts import Failed, say
from node import CGROUP, HERE, wait_for
from standby import checkpoint, client, processor_s

sys.path.append(HERE + "/cases/data")
import pool  # noqa: E402

BYTES_PER_S = 125_000_000
FIRST_LEASE_S = 20  # a standby's first promise has the default length
WINDOW_S = hosts.size(20, 4)
SCALES = hosts.size((67, 670), (1, 2))  # of pgbench: 1 and 10 GB
FOLDERS = hosts.size((100, 1000), (1, 2))  # with a thousand files each
LOAD = ("while :; do echo $RANDOM >/d/0/$((RANDOM % 1000)); usleep 20000; done")


def deploy(m, service, labels, *flags, name="s"):
    with open(m.dir + "/stack.json", "w") as f:
        json.dump({"version": "3.8", "services": {"db": service},
                   "volumes": {"d": {"labels": labels}}}, f)
    m.deploy(name, *flags, file=f.name)


def postgres(port=5432):
    quick = {"monitor": "100ms"}
    return {"image": "postgres", "volumes": ["d:/data"], "stop_signal": "SIGINT",
            "ports": [f"{port}:5432"],
            "deploy": {"update_config": quick, "rollback_config": quick}}


def answers(m, *words):
    return subprocess.call(client(m, "pg_isready", "-q", "-t", "1", *words)) == 0


def fill_tables(m, scale, *words):
    wait_for("it answers", lambda: answers(m, *words))
    for step in (("pgbench", "-i", "-I", "dtGvp", "-s", str(scale), "postgres"),
                 ("psql", "-c", "checkpoint")):
        subprocess.run(client(m, step[0], *words, *step[1:]), check=True,
                       capture_output=True)


def synced(every):
    return {"swarm.standby": "1", "swarm.standby.every": every}


def state(m):
    return (data.standbys(m, "s_d") or [{}])[0]


def as_of(standby):
    return datetime.fromisoformat(standby.get("AsOf", "2000-01-01")).timestamp()


def catch_up(m):
    for _ in range(3):
        since = time.time()
        wait_for("a sync ends", lambda: as_of(state(m)) > since, 900)


# ---- rate ----

def tps(m, port):
    out = images.output(*client(m, "pgbench", "-p", port, "-n", "-c", "4", "-T",
                                str(WINDOW_S // 2), "postgres"))
    return float(re.search(r"tps = ([\d.]+)", out).group(1))


def rate():
    with Cluster(managers=1, workers=1) as c:
        m, plain = c.hosts
        pool.create(m, "6g")
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        for host, port, name in ((m, 5432, "s"), (plain, 5433, "plain")):
            data.only_on(c, host, lambda: deploy(m, postgres(port), {}, name=name))
            fill_tables(host, hosts.size(22, 1), "-p", str(port))

        def ratio():
            return statistics.median(tps(m, "5432") / tps(plain, "5433")
                                     for _ in range(hosts.rounds(3)))
        say("pool: pgbench / on the plain disk", f"{ratio():.2f}", "at least 0.8")
        deploy(m, postgres(), synced("10s"))
        catch_up(m)
        say("pool: the same with a sync every 10 s", f"{ratio():.2f}")


# ---- syncs ----

@contextlib.contextmanager
def two_hosts(size):
    with DiskCluster(managers=0) as c:
        for _ in range(2):
            h = c.host(boot=False)
            h.disk = Disk(h.dir + "/disk", h.root, "100G")
            c.mounts.append(h.root)
            images.sh("losetup", "--direct-io=on", images.output(
                "findmnt", "-no", "SOURCE", h.root).strip())
            pool.create(h.boot(), size)
        c.hosts[1].join(c.hosts[0].init())
        yield c


def set_limits(c, rate_text):
    for h in c.hosts:
        dev = os.stat(h.root).st_dev
        disk = f"{os.major(dev)}:{os.minor(dev)}"
        lines = {f"blkio.throttle.{way}_bps_device": f"{disk} {rate_text or 0}"
                 for way in ("read", "write")}
        lines["io.max"] = "{0} rbps={1} wbps={1}".format(disk, rate_text or "max")
        for where, _, names in os.walk(CGROUP):
            for name in set(names) & set(lines):
                with contextlib.suppress(OSError), open(f"{where}/{name}", "w") as f:
                    f.write(lines[name])


@contextlib.contextmanager
def slow_disks(c):
    set_limits(c, BYTES_PER_S)
    try:
        began = time.monotonic()
        images.sh("dd", "if=/dev/zero", f"of={c.hosts[0].root}/probe", "bs=1M",
                  "count=120", "oflag=direct", "status=none")
        if time.monotonic() - began < 0.8:
            raise Failed("the cgroups of this machine do not limit its disks")
        yield
    finally:
        set_limits(c, None)


def drop_from_cache(names):
    for name in names:
        with contextlib.suppress(FileNotFoundError), open(name, "rb") as f:
            os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def busy_s():
    with open("/proc/stat") as f:
        ticks = list(map(int, f.readline().split()[1:8]))
    return (sum(ticks) - ticks[3] - ticks[4]) / os.sysconf("SC_CLK_TCK")


def watch(m):
    """Returns the pauses, the greatest age, and the machine's processor time."""
    tables = [name for name in glob.glob(pool.path(m, "s_d", "base/*/*"))
              if os.path.getsize(name) > 1 << 20]
    pauses, age, began = {}, 0, busy_s()
    for turn in range(WINDOW_S * 10):
        now = state(m)
        pauses[as_of(now)] = now.get("Pause", 0) / 1e9
        age = max(age, time.time() - as_of(now))
        if turn % 10 == 0:
            drop_from_cache(tables)
        time.sleep(0.1)
    return list(pauses.values())[1:], age, busy_s() - began


def syncs(c, load):
    """Returns the pauses, the greatest age, and the processor time of a sync."""
    m, w = c.hosts
    with load(m):
        catch_up(m)
        with slow_disks(c):
            catch_up(m)
            pauses, age, busy = watch(m)
            w.pause()
            without = watch(m)[2]
            w.resume()
    return pauses, age, (busy - without) / len(pauses)


def timed(fn, *args):
    began = time.monotonic()
    fn(*args)
    return time.monotonic() - began


def peers(c, load):
    """Returns rsync's processor time for the changes of three seconds, and the time
    of cp -a on the ext4 that holds the pool."""
    m = c.hosts[0]
    rsync = ("rsync", "-aHAX", "--delete", "--inplace", "--no-whole-file",
             pool.path(m, "s_d") + "/", m.root + "/rsync/")
    m.swarm("pause", "s_db")
    subprocess.run(["cp", "-a", rsync[-2] + ".", rsync[-1]], check=True)
    m.swarm("unpause", "s_db")
    with load(m):
        time.sleep(3)
    m.swarm("pause", "s_db")
    rsync_s = processor_s(*rsync)[0]
    m.swarm("unpause", "s_db")
    subprocess.run(["sync", "-f", m.root], check=True)
    with slow_disks(c):
        return rsync_s, timed(subprocess.check_call, [
            "sh", "-c", 'cp -a "$0/rsync" "$0/copy" && sync -f "$0"', m.root])


def report(c, what, small, large, load, service):
    m = c.hosts[0]
    pause = statistics.median(large[0])
    say(f"pool, {what}: the pause", f"{pause:.3f} s", "at most 0.1")
    say(f"pool, {what}: the longest pause", f"{max(large[0]):.3f} s")
    say(f"pool, {what}: the pause / that for a tenth",
        f"{pause / statistics.median(small[0]):.2f}", "at most 2")
    say(f"pool, {what}: the greatest age of the standby", f"{large[1]:.1f} s",
        "at most 2")
    c.hosts[1].power_off()
    rsync_s, copy_s = peers(c, load)
    say(f"pool, {what}: a sync", f"{large[2]:.2f} s")
    say(f"pool, {what}: a sync, processor time / rsync", f"{large[2] / rsync_s:.3f}",
        "at most 0.05")
    say(f"pool, {what}: cp -a", f"{copy_s:.0f} s")
    with slow_disks(c):
        point = m.swarm("stack", "point", "create", "s").strip()
        back_s = timed(m.swarm, "stack", "rollback", "--with-data", "--to", point, "s")
        preview_s = timed(lambda: deploy(m, service, {}, "--data-from", "s", name="p"))
    say(f"pool, {what}: a rollback / cp -a", f"{back_s / copy_s:.3f}", "at most 0.1")
    say(f"pool, {what}: a preview / cp -a", f"{preview_s / copy_s:.3f}", "at most 0.1")


def measure(what, sizes, pool_size, fill, load, service):
    """The standby's host comes up when the data is there."""
    runs = []
    for size in sizes:
        with two_hosts(pool_size) as c:
            m, w = c.hosts
            w.stop()
            data.load(c)
            m.swarm("image", "load", "-i", images.postgres(c.dir))
            m.swarm("node", "pause", w.name)
            deploy(m, service, synced("1s"))
            fill(m, size)
            w.start()
            m.swarm("node", "activate", w.name)
            runs.append(syncs(c, load))
            if len(runs) == 2:
                report(c, what, *runs, load, {**service, "ports": []})


def fill_database(m, scale):
    """Checkpoints keep all tables changing."""
    fill_tables(m, scale)
    for line in ("alter system set checkpoint_timeout='30s'", "select pg_reload_conf()"):
        images.output(*client(m, "psql", "-c", line))


@contextlib.contextmanager
def transactions(m):
    with subprocess.Popen(client(m, "pgbench", "-n", "-R", "50", "-T", "3600", "postgres"),
                          stdout=subprocess.DEVNULL) as it:
        try:
            yield
            if it.poll() is not None:
                raise Failed("pgbench has ended")
        finally:
            it.kill()
    checkpoint(m)


def database():
    measure("10 GB", SCALES, hosts.size("40g", "2g"), fill_database, transactions,
            postgres())


def fill_folders(m, count):
    for folder in range(count):
        where = pool.path(m, "s_d", str(folder))
        os.makedirs(where, exist_ok=True)
        with contextlib.chdir(where):
            for number in range(1000):
                fd = os.open(str(number), os.O_WRONLY | os.O_CREAT)
                os.write(fd, b"%0100d" % number)
                os.close(fd)


def files():
    measure("a million files", FOLDERS, hosts.size("8g", "1g"), fill_folders,
            contextlib.nullcontext,
            {"image": data.IMAGE, "volumes": ["d:/d"], "stop_grace_period": "0s",
             "entrypoint": ["sh", "-c", "mkdir -p /d/0; " + LOAD],
             "deploy": postgres()["deploy"]})


# ---- the lease ----

def take_over():
    with Cluster(managers=1, workers=2) as c:
        m, home = c.hosts[:2]
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        data.only_on(c, home, lambda: deploy(m, postgres(), {
            **synced("2s"), "swarm.lease": "5s",
            "swarm.on-loss": "standby"}))
        fill_tables(m, 1)
        data.standby(c, "s_d", time.time(), armed=True)
        time.sleep(FIRST_LEASE_S)
        began = time.monotonic()
        home.power_off()
        wait_for("it answers again", lambda: answers(m))
        return time.monotonic() - began


def lease():
    say("pool: PostgreSQL answers again, with a lease of 5 s",
        f"{statistics.median(take_over() for _ in range(hosts.rounds(3))):.1f} s",
        "at most 10")
