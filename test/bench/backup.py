"""backup.py - the time of "swarm volume backup" for 2 GiB of
new data, against restic's own for the same files and the same directory as
target.

swarm also has restic read a sample back and apply the retention. The goal is
against those three commands; the time of the first alone is printed, too.
"""
import os
import shutil
import statistics
import time

import backups
import data
import hosts
import images
from cluster import Cluster
from hosts import say

ROUNDS = hosts.rounds(1)
FILES, FILE_BYTES = hosts.size(128, 2), 16 << 20


def seconds(action, *args):
    began = time.monotonic()
    action(*args)
    return time.monotonic() - began


def measure(c, mode):
    """Yields swarm's time, that of restic's backup, and of its other work."""
    m, own = c.hosts[0], c.dir + "/own"
    restic = ["env", "RESTIC_PASSWORD=x", backups.newer("restic"), "-q", "-r",
              own + "/repo", "--cache-dir", own + "/cache"]
    store = [*restic, "backup", data.path(m, "db")]
    m.swarm("update", "--backup-mode", mode)
    images.sh(*restic, "init")
    images.sh(*store)
    for _ in range(ROUNDS):
        for i in range(FILES):  # they compress to a half
            data.put(data.path(m, "db", str(i)), os.urandom(FILE_BYTES // 2).hex().encode())
        images.sh("sync", "-f", c.dir)
        time.sleep(3)  # the copier distrusts a file that has just changed
        yield (seconds(m.swarm, "volume", "backup", "db"),
               seconds(images.sh, *store),
               seconds(images.sh, *restic, "check", "--no-lock", "--with-cache",
                       "--read-data-subset=16M") +
               seconds(images.sh, *restic, "forget", "--prune", "--keep-last=1"))
    shutil.rmtree(own)


def volume():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        backups.to_directory(c, backups.newer("restic"))
        m.swarm("update", "--backup-volumes", "@yearly", "--backup-keep", "last=1")
        data.load(c)
        data.keeper(c, "db")
        m.swarm("volume", "backup", "db")
        backups.settle(m)
        for mode in "pause", "live":
            rows = list(measure(c, mode))
            say(f"backup, {mode}: 2 GiB", f"{statistics.median(r[0] for r in rows):.1f} s")
            say(f"backup, {mode}: time / restic backup alone",
                f"{statistics.median(x / y for x, y, _ in rows):.2f}")
            say(f"backup, {mode}: time / restic's three commands",
                f"{statistics.median(x / (y + z) for x, y, z in rows):.2f}", "at most 1.1")
