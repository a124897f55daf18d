"""backup.py - the time of "swarm volume backup" for 2 GiB of
new data, against restic's own for the same files and the same directory as
target.

swarm also has restic read a sample back and apply the retention. The goal is
against those three commands; the time of the first alone is printed, too.

The part one-file fetches a small file from the backup of a volume of 10 GB, or
of $VOLUME_MB, against restic's dump with the same repository and a warm cache.
"""
import json
import os
import shutil
import statistics
import subprocess
import threading
import time
from collections.abc import Callable

import backups
import data
import hosts
import images
from cluster import Cluster
from hosts import say
from node import check

ROUNDS = hosts.rounds(1)
FILES, FILE_BYTES = hosts.size(128, 2), 16 << 20
VOLUME_MB = int(os.environ.get("VOLUME_MB", hosts.size(10_000, 50)))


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


def used_bytes(root: str) -> int:
    """Leaves out the live volume. Files may vanish meanwhile, so the status does not count."""
    said = subprocess.run(["du", "-sxB1", "--exclude", root + "/volumes/shop_rows", root],
                          capture_output=True, check=False)
    return int(said.stdout.split()[0])


def most_added_bytes(root: str, action: Callable[[], object]) -> int:
    used = [used_bytes(root)]
    thread = threading.Thread(target=action)
    thread.start()
    while thread.is_alive():
        used.append(used_bytes(root))
    return max(used) - used[0]


def one_file() -> None:
    with Cluster(managers=1) as c:
        m, out = c.hosts[0], c.dir + "/fetched"
        target = backups.to_directory(c, backups.newer("restic"))
        m.swarm("update", "--backup-volumes", "off", "--backup-mode", "live")
        data.load(c)
        data.deploy(m, json.dumps({"volumes": {"rows": {}}, "services": {"db": {
            "image": data.IMAGE, "entrypoint": ["sleep", "1000000"], "volumes": ["rows:/d"]}}}))
        data.put(data.path(m, "shop_rows", "f"), b"wanted\n")
        for i in range(VOLUME_MB):
            data.put(data.path(m, "shop_rows", str(i)), os.urandom(1_000_000))
        m.swarm("backup", "create", timeout=3600)
        backups.settle(m)
        images.sh("sync", "-f", c.dir)
        plain = backups.plain(c, target, "volume-shop_rows")
        dump = [*plain[:2], backups.newer("restic"), "--cache-dir", c.dir + "/cache", *plain[-2:],
                "dump", "--no-lock", "--target", out, "latest", "/data/f"]

        def fetch() -> None:
            m.swarm("backup", "restore", "-o", out, "shop_db:/d/f")

        def timed(action: Callable[..., object], *args: str) -> float:
            took = seconds(action, *args)
            with open(out) as f:
                check(f.read() == "wanted\n", "it has fetched other contents")
            os.remove(out)
            time.sleep(1)  # the node removes the job's container
            return took

        rows = [(timed(fetch), timed(images.sh, *dump)) for _ in range(1 + hosts.rounds(7))][1:]
        say("one file: size of the volume", f"{VOLUME_MB} MB")
        say("one file: time", f"{statistics.median(x for x, _ in rows):.2f} s")
        say("one file: time / restic dump", f"{statistics.median(x / y for x, y in rows):.2f}", "at most 1.5")
        say("one file: disk space / size of the volume",
            f"{most_added_bytes(m.root, fetch) / (VOLUME_MB * 1e6):.3f}", "at most 0.01")
