"""swarm volume export and import."""
import glob
import io
import os
import socket
import struct
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor

import pool
from cluster import Cluster, DiskCluster
from data import IMAGE, describe, home, keeper, load, log, path, put, says
from node import SWARM, Background, check, check_in, long, real_timeouts, wait_for
from project import Project, own_disks
from test_disk import Small
from test_remote_api import sshd
from test_up import service, write
from test_volumes import own_run

MIB = 1 << 20
# Owner, user 70, group, mask and others, as the kernel encodes an ACL.
ACL = struct.pack("<I", 2) + b"".join(
    struct.pack("<HHi", *row) for row in
    [(1, 7, -1), (2, 6, 70), (4, 5, -1), (16, 7, -1), (32, 0, -1)])
# The size of each file, and the offsets of its data.
SPARSE = {"hole": (4 * MIB, []), "tail": (4 * MIB + 3, [4 * MIB]),
          "\xe4" * 100: (5 * MIB + 1, [0, MIB, 3 * MIB])}


def fill(top):
    os.makedirs(top + "/dir")
    put(top + "/dir/plain", b"inherits no ACL")
    os.mkfifo(top + "/dir/fifo")
    put(top + "/file", b"x")
    for name, (size, offsets) in SPARSE.items():
        with open(f"{top}/{name}", "wb") as f:
            for at in offsets:
                os.pwrite(f.fileno(), b"abc", at)
            f.truncate(size)
    os.link(top + "/tail", top + "/link")
    for name, key, value in [
            (".", "user.top", b"t"), ("dir", "system.posix_acl_default", ACL),
            ("file", "system.posix_acl_access", ACL), ("file", "user.none", b""),
            ("file", "user.a=b", b"\0\n"), ("tail", "trusted.x", b"\0y\n")]:
        os.setxattr(f"{top}/{name}", key, value)
    os.chown(top, 72, 73)
    os.chmod(top, 0o750)


def contents(top):
    """An archive has times to the second. Unpacking changes that of the top."""
    rows = describe(top)
    for name, row in rows.items():
        row[3] = row[3] // 10**9 if name != "." else 0
    return rows


def check_copy(top, want):
    check(contents(top) == want, f"{contents(top)}\nis not\n{want}")
    for name in SPARSE:
        check(os.stat(f"{top}/{name}").st_blocks * 512 < MIB, f"holes of {name}")


def two_files():
    """Returns an archive whose second entry begins at byte 1024."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        for name in "ab":
            entry = tarfile.TarInfo(name)
            entry.size = 1
            tar.addfile(entry, io.BytesIO(b"x"))
    return out.getvalue()


def test_an_archive_of_a_volume_keeps_holes_and_attributes():
    with Cluster(managers=1, workers=0) as c:
        m, source, archive = c.hosts[0], c.dir + "/source", c.dir + "/v.tar"
        fill(source)
        want = contents(source)
        with socket.socket(socket.AF_UNIX) as left_behind:
            left_behind.bind(source + "/socket")
        m.swarm("volume", "import", "one", source)
        check_copy(path(m, "one"), want)
        m.swarm("volume", "export", "-o", archive, "one")
        check(os.path.getsize(archive) < MIB, "the archive has no zeros")
        m.swarm("volume", "import", "two", archive)
        check_copy(path(m, "two"), want)
        os.mkdir(c.dir + "/gnu")
        subprocess.run(["tar", "-xf", archive, "-C", c.dir + "/gnu", "--xattrs",
                        "--xattrs-include=*"], check=True, capture_output=True)
        got = contents(c.dir + "/gnu")
        for name in SPARSE:
            check(got[name] == want[name], f"GNU tar unpacks {name}")


# Writes the same number to two directories, one after the other.
COUNTS = ("cd /d; for t in a b; do mkdir -p $t; head -c {size} /dev/urandom >$t/table; done; "
          "while :; do n=$((n + 1)); for t in a b; do echo $n >new; busybox mv new $t/number; done; "
          "sleep 0.02; done")


def counter(m, size):
    m.create("--name", "db", "--no-resolve-image", "--mount", "source=db,target=/d",
             "--stop-grace-period", "0s", "--entrypoint", "sh", IMAGE, "-c", COUNTS.format(size=size))
    says(m, "number", "exec", "db", "sh", "-c", "ls /d/b")


def snapshots(m):
    return glob.glob(m.root + "/volumes/~*")


class SlowExport:
    """An export that has begun, and waits for its reader."""

    def __init__(self, m, *flags):
        self.process = subprocess.Popen([SWARM, "-H", m.host, "volume", "export", *flags, "db"],
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.head = self.process.stdout.read(512)

    def finish(self):
        archive = self.head + self.process.stdout.read()
        self.process.stdout.close()
        return self.process.wait(), archive


def number_in(m):
    with open(path(m, "db", "b/number")) as f:
        return int(f.read())


def test_a_volume_in_use_is_exported_as_of_one_instant():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load(c)
        counter(m, 4 * MIB)
        export = SlowExport(m)
        began = number_in(m)
        wait_for("the service keeps writing", lambda: number_in(m) > began + 5)
        status, archive = export.finish()
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            a, b = (int(tar.extractfile(f"./{t}/number").read()) for t in "ab")
        check(status == 0 and a - b in (0, 1) and b <= began, (status, a, b, began))
        wait_for("the snapshot is deleted", lambda: not snapshots(m))

        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda n: m.swarm("volume", "export", "-o", f"{c.dir}/{n}.tar", "db"), range(3)))
        wait_for("concurrent exports leave nothing", lambda: not snapshots(m))

        export = SlowExport(m)
        check(snapshots(m), "there is no snapshot")
        export.process.kill()
        export.finish()
        wait_for("it is deleted after the client's death", lambda: not snapshots(m))

        m.swarm("service", "scale", "db=0")
        wait_for("the task is gone", lambda: not m.tasks("db"))
        export = SlowExport(m)
        check(not snapshots(m), "a volume at rest needs no snapshot")
        put(path(m, "db", "late"), b"x")
        check(export.finish()[0] != 0, "a write during the export was not noticed")


@long
def test_a_snapshot_is_deleted_after_a_restart_and_a_power_cut():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load(c)
        counter(m, 4 * MIB)
        export = SlowExport(m)
        m.kill()
        m.start()
        status, archive = export.finish()
        check(status == 0 and len(archive) > 8 * MIB, "the export has ended with the daemon")
        wait_for("the snapshot is deleted", lambda: not snapshots(m))
        export = SlowExport(m)
        m.power_off()
        export.finish()
        check(snapshots(m), "there is no snapshot")
        m.boot()
        wait_for("the next daemon deletes it", lambda: not snapshots(m))


@long
@real_timeouts
def test_an_export_from_a_pool_reads_a_subvolume_and_deletes_it():
    with DiskCluster(1) as c:
        m = c.hosts[0]
        pool.create(m)
        load(c)
        counter(m, 4 * MIB)
        before = pool.subvolumes(m)
        export = SlowExport(m)
        check(len(pool.subvolumes(m)) == len(before) + 1, pool.subvolumes(m))
        status, archive = export.finish()
        check(status == 0 and len(archive) > 8 * MIB, status)
        wait_for("the snapshot is deleted", lambda: pool.subvolumes(m) == before)


@long
def test_an_export_without_room_for_its_snapshot_is_refused():
    with Small("64m") as s:
        m = s.n
        m.init()
        load(m, m)
        counter(m, 16 * MIB)
        check_in("stop those tasks first", m.swarm("volume", "export", "-o", m.dir + "/a", "db", ok=False))
        wait_for("nothing is left", lambda: not snapshots(m))
        m.swarm("service", "scale", "db=0")
        wait_for("the task is gone", lambda: not m.tasks("db"))
        m.swarm("volume", "export", "-o", m.dir + "/a", "db")


@long
def test_a_project_directory_in_use_is_fetched_as_of_one_instant():
    web = service("./data:/d", entrypoint=["sh", "-c", COUNTS.format(size=4 * MIB).replace("$", "$$")])
    with own_run(), Cluster(managers=1) as c, sshd(c.hosts[0]) as commands:
        m = c.hosts[0]
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        for name, is_protected in ("volume", True), ("directory", False):
            p = Project(name, {"data/keep": "1"}, door="ssh://box")
            p.variables = ["XDG_CONFIG_HOME=/mnt/config"]
            write(p, is_protected, web=web)
            p.swarm("up")
            says(m, "number", "exec", name + "_web", "sh", "-c", "ls /d/b")
            p.swarm("compose", "fetch", "data")
            a, b = (int(p.get(f"data/{t}/number")) for t in "ab")
            check(a - b in (0, 1), (a, b))
            p.swarm("compose", "fetch", "data/b/number")
            check(int(p.get("data/b/number")) > b, "a single file")
        wait_for("the snapshots are deleted", lambda: not snapshots(m))


def test_a_failed_import_changes_nothing():
    with Cluster(managers=1, workers=0) as c:
        m, whole = c.hosts[0], two_files()
        m.swarm("volume", "create", "old")
        there = os.path.dirname(path(m, "old"))
        had = sorted(os.listdir(there))
        for name in ["new", "old"]:
            for length in [0, 600, 1024]:
                m.swarm("volume", "import", name, stdin=whole[:length], ok=False)
        check(os.listdir(m.root + "/volumes") == ["old"], "no new volume")
        check(sorted(os.listdir(there)) == had and not os.listdir(path(m, "old")),
              "the old one is as it was")
        # The leader lifts the seal of an unknown move; a directory stays.
        os.mkdir(there + "/sealed." + "a" * 25)
        check_in("is moving", m.swarm("volume", "import", "old", ok=False,
                                      stdin=whole + bytes(8 * MIB)))


def test_a_service_that_is_created_during_an_import_waits_for_it():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        load(c)
        whole, fifo = two_files(), c.dir + "/fifo"
        os.mkfifo(fifo)
        with Background(m, "volume", "import", "--on", worker.name, "db",
                        fifo) as importing:
            with open(fifo, "wb", buffering=0) as f:
                f.write(whole[:1024])
                says(m, worker.name, "volume", "ls")
                check_in("being copied", worker.swarm("volume", "import", "db",
                                                      stdin=whole, ok=False))
                m.swarm("node", "pause", worker.name)  # a new volume: on m
                keeper(c, "db", wait=False)
                wait_for("the task is placed, or waits", lambda: any(
                    t.get("NodeID") or t["Status"].get("Err")
                    for t in m.tasks("db")))
                m.swarm("node", "activate", worker.name)
                f.write(whole[1024:])
            wait_for("the import has ended", importing.has_ended)
        check(home(c, "db") is worker, "it runs on the imported files")
        log(worker, "db", "start")
        check(os.path.exists(path(worker, "db", "b")), "all of them")
