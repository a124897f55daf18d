"""large_database.py - a PostgreSQL of 10 GB in 1 GB of memory, on ext4, with
x-protect: failover, under pgbench with 4 clients.

Each host has its own ext4, on a loop device with direct I/O. The tables have a
fill factor of 10, so that they are created quickly. Before each run of pgbench,
they are dropped from the page cache. The runs without a standby come before and
after those with one, on the same database.

The bytes read are those that the primary host's daemon and senders have read
from any file. The bytes written are those that PostgreSQL has passed to write().
"""
import contextlib
import glob
import json
import re
import statistics
import subprocess
import time

import data
import hosts
import images
from cluster import DiskCluster, in_trace_instances
from disk import Disk
from hosts import Failed, say
from node import wait_for
from pool_speed import answers, as_of, drop_from_cache, postgres, state, timed
from standby import checkpoint, client

SCALE = hosts.size(73, 4)
WINDOW_S = hosts.size(20, 4)
TIMEOUT_S = 1800


@contextlib.contextmanager
def two_hosts():
    with DiskCluster(managers=0) as c:
        for _ in range(2):
            h = c.host(boot=False)
            h.disk = Disk(h.dir + "/disk", h.root, "100G")
            c.mounts.append(h.root)
            images.sh("losetup", "--direct-io=on", images.output(
                "findmnt", "-no", "SOURCE", h.root).strip())
            h.boot()
        c.hosts[1].join(c.hosts[0].init())
        yield c


def deploy(m, version=0, standbys=1, points=False):
    """Only the service web changes with the version."""
    db = postgres()
    db["deploy"] = {**db["deploy"], "resources": {"limits": {"memory": "1G"}},
                    "labels": {"swarm.point.on-deploy": json.dumps(points)}}
    web = {"image": data.IMAGE, "entrypoint": ["sleep", f"{version + 1}d"],
           "stop_grace_period": "0s", "deploy": postgres()["deploy"]}
    with open(m.dir + "/stack.json", "w") as f:
        json.dump({"version": "3.8", "x-protect": "failover", "services": {"db": db, "web": web},
                   "volumes": {"d": {"labels": {} if standbys else {"swarm.standby": "0"}}}}, f)
    m.deploy("s", file=f.name, timeout=TIMEOUT_S)
    wait_for("it answers", lambda: answers(m), TIMEOUT_S)


def fill(m):
    subprocess.run(client(m, "pgbench", "-i", "-I", "dtGvp", "-F", "10", "-s", str(SCALE),
                          "postgres"), check=True, capture_output=True)
    for line in ("alter system set checkpoint_timeout='30s'", "select pg_reload_conf()"):
        images.output(*client(m, "psql", "-c", line))
    checkpoint(m)


def counter(m, pattern, field):
    """A process's counters include those of its children that have ended."""
    text = m.inside("sh", "-c", 'for p in $(pgrep -f "$0"); do cat /proc/$p/io; done; :', pattern)
    return sum(map(int, re.findall(rf"^{field}: (\d+)", text, re.M)))


def traffic(m):
    return counter(m, " [d]aemon --root ", "rchar"), counter(m, "[p]ostgres", "wchar")


def pgbench(m, seconds):
    return subprocess.Popen(client(m, "pgbench", "-n", "-c", "4", "-T", str(seconds), "postgres"),
                            stdout=subprocess.PIPE, text=True)


class Runs:
    """The standby's state is polled in all runs, so that they have the same load."""

    def __init__(self, m):
        self.m, self.rates, self.pauses, self.ages = m, [], [], []

    def add(self, seconds=WINDOW_S):
        drop_from_cache(glob.glob(data.path(self.m, "s_d", "base/*/*")))
        with pgbench(self.m, seconds) as load:
            last = as_of(state(self.m))
            while load.poll() is None:
                time.sleep(0.2)
                now = state(self.m)
                self.ages.append(time.time() - last)
                if as_of(now) != last:
                    self.pauses.append(now.get("Pause", 0) / 1e6)
                last = as_of(now)
            self.rates.append(float(re.search(r"tps = ([\d.]+)", load.stdout.read())[1]))
        print(f"# {self.rates[-1]:.0f} transactions a second", flush=True)


def tracker_mb(m):
    """Includes the kernel's trace buffers."""
    pid = m.inside("pgrep", "-f", "^swarm volume-tracker").strip()
    name = re.search(r"swarm-tracker-\w+", m.inside("ls", "-l", f"/proc/{pid}/fd/"))[0]
    own = re.search(r"^Rss: +(\d+)", m.inside("cat", f"/proc/{pid}/smaps_rollup"), re.M)[1]
    return (int(own) + int(in_trace_instances(f"cat {name}/buffer_total_size_kb"))) * 1024 / 1e6


def catch_up(m):
    began = time.monotonic()
    with pgbench(m, TIMEOUT_S) as load:
        try:
            for _ in range(4):
                since = time.time()
                wait_for("a sync ends", lambda: time.sleep(0.5) or as_of(state(m)) > since,
                         TIMEOUT_S)
            if load.poll() is not None:
                raise Failed("pgbench has ended")
        finally:
            load.kill()
    print(f"# the standby has caught up after {time.monotonic() - began:.0f} s", flush=True)
    if state(m).get("Method") != "tracked":
        raise Failed(f"the volume is not tracked: {state(m)}")


def measure_syncs(m):
    runs, before = Runs(m), traffic(m)
    for _ in range(hosts.rounds(3)):
        runs.add()
    read, written = (x - y for x, y in zip(traffic(m), before))
    print(f"# {len(runs.pauses)} syncs have read {read / 1e6:.0f} MB; {written / 1e6:.0f} MB were "
          "written; pauses in ms:", *(f"{x:.0f}" for x in runs.pauses))
    say("large database: the pause", f"{statistics.median(runs.pauses):.0f} ms")
    say("large database: the longest pause", f"{max(runs.pauses):.0f} ms", "at most 50")
    say("large database: the median age", f"{statistics.median(runs.ages):.1f} s")
    say("large database: the greatest age", f"{max(runs.ages):.1f} s", "at most 3")
    say("large database: bytes read / bytes written", f"{read / written:.2f}", "at most 3")
    say("large database: the tracker's memory", f"{tracker_mb(m):.1f} MB", "at most 20")
    return runs.rates


def measure_points(m):
    """Five seconds of pgbench come before each deployment. The first two restore points
    are full copies."""
    def release(version, points):
        pgbench(m, WINDOW_S // 4).communicate()
        return timed(deploy, m, version, 1, points)
    plain = release(1, False)
    times = [release(version, True) for version in range(2, 4 + hosts.rounds(3))]
    print(f"# deployments: {plain:.1f} s, with restore points", *(f"{x:.1f}" for x in times))
    say("large database: a new restore point adds", f"{times[0] - plain:.0f} s")
    say("large database: a refreshed restore point adds",
        f"{statistics.median(times[2:]) - plain:.1f} s", "at most 3")


def measure():
    with two_hosts() as c:
        m, w = c.hosts
        data.load(c)
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        data.only_on(c, m, lambda: deploy(m, standbys=0))
        fill(m)
        plain = Runs(m)
        for _ in range(hosts.rounds(2)):
            plain.add()
        deploy(m)
        catch_up(m)
        rates = measure_syncs(m)
        measure_points(m)
        w.power_off()
        m.swarm("update", "--write-tracking", "off")
        m.inside("sh", "-c", 'kill $(pgrep -f "^swarm volume-tracker") || :')
        deploy(m, standbys=0)
        checkpoint(m)
        for _ in range(hosts.rounds(2)):
            plain.add()
        say("large database: pgbench / without a standby",
            f"{statistics.median(rates) / statistics.median(plain.rates):.2f}", "at least 0.85")
