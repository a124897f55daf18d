"""standby.py - the standby of a PostgreSQL.

cost              a round after 500 transactions, both sides with TLS, beside
                  rsync through pipes and restic to a directory
ext4, xfs, btrfs  the pause of the task in a cluster, under pgbench
sizes             that pause on ext4, for larger tables
"""
import contextlib
import os
import resource
import statistics
import subprocess
import time

import data
import hosts
import images
from cluster import Cluster
from hosts import say
from node import wait_for

COPIER = hosts.tool("copier")
ROUNDS = hosts.rounds(3)
# pgbench's scales: tables of 0.3 and 5 GB
SMALL, LARGE = hosts.size(("22", "330"), ("1", "1"))
SETTLE_S = 3.1  # until the sender trusts a file's time


def client(m, program, *words):
    return [program, "-h", m.ip, "-U", "postgres", *words]


def deploy(c, volume, scale):
    """The other hosts take a standby only when the tables are filled."""
    m = c.hosts[0]
    m.swarm("image", "load", "-i", images.postgres(c.dir))

    def fill():
        m.create("--name", "pg", "--no-resolve-image", "-p", "5432:5432",
                 "--mount", f"target=/data,source={volume}", "postgres")
        wait_for("it answers",
                 lambda: subprocess.call(client(m, "pg_isready", "-q")) == 0)
        images.output(*client(m, "pgbench", "-i", "-s", scale, "postgres"))
        checkpoint(m)
    data.only_on(c, m, fill)
    return m


def checkpoint(m):
    images.sh(*client(m, "psql", "-c", "checkpoint"))


def processor_s(*argv):
    """Returns its output, too."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    out = subprocess.check_output(argv)
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before, out


def files_in(top):
    return [os.path.join(where, name) for where, _, names in os.walk(top)
            for name in names]


def copy_thrice(source):
    """Returns our seconds and bytes, rsync's seconds, and restic's bytes."""
    ours, out = processor_s(COPIER, "standby", source, "standby")
    rsync, _ = processor_s("rsync", "-aHAX", "--delete", "--inplace",
                           "--no-whole-file", source + "/", "rsync/")
    before = sum(map(os.path.getsize, files_in("restic")))
    images.sh("restic", "backup", "-q", source)
    return (ours - float(out.split()[5]), int(out.split()[2]), rsync,
            sum(map(os.path.getsize, files_in("restic"))) - before)


def cost():
    with Cluster(managers=1) as c, contextlib.chdir(c.dir):
        m = deploy(c, "pg", SMALL)
        os.mkdir("standby")
        os.environ.update(RESTIC_REPOSITORY="restic", RESTIC_PASSWORD="bench",
                          RESTIC_CACHE_DIR="cache")
        images.sh("restic", "init", "-q")
        time.sleep(SETTLE_S)
        runs = []
        for _ in range(1 + ROUNDS):
            images.output(*client(m, "pgbench", "-n", "-t", "500", "postgres"))
            checkpoint(m)
            m.swarm("pause", "pg")
            runs.append(copy_thrice(data.path(m, "pg")))
            images.sh("diff", "-r", data.path(m, "pg"), "standby/_data")
            m.swarm("unpause", "pg")
    ours_s, ours, rsync_s, restic = map(statistics.median, zip(*runs[1:]))
    say("standby: a round", f"{ours_s:.2f} s, {ours / 1e6:.1f} MB")
    say("standby: a round, processor time / rsync", f"{ours_s / rsync_s:.2f}",
        "at most 0.25")
    say("standby: a round, bytes / restic", f"{ours / restic:.2f}",
        "at most 0.5")


def read_changed(m):
    """Returns the seconds for the files that a pause would have to read."""
    m.swarm("pause", "pg")
    top = f"/proc/{m.inner}/root" + data.path(m, "pg")
    since, part = time.time() - SETTLE_S, bytearray(128 << 10)
    changed = [name for name in files_in(top)
               if os.stat(name).st_ctime > since]
    began = time.monotonic()
    for name in changed:
        with open(name, "rb", buffering=0) as f:
            while f.readinto(part):
                pass
    took = time.monotonic() - began
    m.swarm("unpause", "pg")
    return took


def next_pause_s(m):
    """Checkpoints keep all tables changing."""
    def state():
        checkpoint(m)
        time.sleep(1)
        return (data.standbys(m, "pg") or [{}])[0]
    before = state().get("AsOf")
    wait_for("a round ends", lambda: state().get("AsOf") != before, 600)
    return state()["Pause"] / 1e9


def pauses(c, scale, beside=lambda m: 1):
    m = deploy(c, data.with_standby("pg"), scale)
    with subprocess.Popen(client(m, "pgbench", "-n", "-R", "50", "-T", "3600",
                                 "postgres"), stdout=subprocess.DEVNULL) as load:
        try:
            next_pause_s(m)
            return [(next_pause_s(m), beside(m)) for _ in range(ROUNDS)]
        finally:
            load.kill()


def on_own_disk(kind, scale, *beside):
    """The first host has its volumes there."""
    with Cluster(managers=1, workers=1) as c:
        m, disk = c.hosts[0], c.dir + "/disk"
        images.sh("truncate", "-s", "12G", disk)
        images.output(f"mkfs.{kind}", "-q", disk)
        m.inside("sh", "-c", 'mount -o loop "$0" "$1" && losetup '
                 '--direct-io=on $(findmnt -no SOURCE "$1")', disk,
                 m.root + "/volumes")
        m.swarm("update", "--write-tracking", "off")  # large_database.py measures it
        return pauses(c, scale, *beside)


def reading():
    runs = on_own_disk("ext4", SMALL, read_changed)
    say("standby: pause on ext4, 0.3 GB",
        f"{statistics.median(x for x, _ in runs):.3f} s")
    say("standby: pause on ext4, time / one read of the changed files",
        f"{statistics.median(x / y for x, y in runs):.2f}", "at most 1.5")


def sizes():
    for size, scale in ("1 GB", "67"), ("3 GB", "200"):
        runs = [x for x, _ in on_own_disk("ext4", hosts.size(scale, "1"))]
        say(f"standby: pause on ext4, {size}", f"{statistics.median(runs):.2f} s")
        say(f"standby: pause on ext4, {size}, the longest", f"{max(runs):.2f} s")


def cloning(kind):
    runs = [x for x, _ in on_own_disk(kind, LARGE)]
    say(f"standby: pause on {kind}, 5 GB", f"{statistics.median(runs):.2f} s",
        "at most 0.5")
    say(f"standby: pause on {kind}, 5 GB, the longest", f"{max(runs):.2f} s")
