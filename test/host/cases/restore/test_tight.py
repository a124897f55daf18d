"""A database of 25 GB on a server of 80 GB with ext4, at a hundredth of that size. The disk
has room for the data and for one copy. No setting is changed."""
import contextlib
import glob
import os

import backups
from cluster import Cluster
from data import IMAGE
from disk import Disk
from node import Background, check, check_in, long, wait_for
from shop import QUICK, Shop, service

DATA_BYTES = 250_000_000
RESTIC_S = 900  # it has a low priority on a busy machine
THREATENED = "until a backup or a restore test needs the disk space"


def grow(path, size):
    """The repeated text takes room on the disk, but little in a backup."""
    with open(path, "ab") as f:
        for _ in range(size // 1_000_000):
            f.write(b"rows" * 250_000)


def free_bytes(m):
    fs = os.statvfs(m.root)
    return fs.f_bavail * fs.f_frsize


def is_measured(m):
    return any(v.get("Size", 0) >= DATA_BYTES for v in m.ask("GET", "/swarm/volumes").json()["Volumes"])


@contextlib.contextmanager
def server():
    with Cluster() as c:
        m = c.host(boot=False)
        c.mounts.append(Disk(m.dir + "/disk", m.root, "781250k").where)
        m.boot().init()
        s = Shop(c)
        s.version(1)
        s.write("first")
        s.rows = m.root + "/volumes/shop_rows/_data/rows"
        grow(s.rows, DATA_BYTES)
        wait_for("the database is measured", lambda: is_measured(m), 120)
        yield s


def backup(m, *words, **kw):
    return m.swarm("backup", *words, stderr=True, timeout=RESTIC_S, **kw)


def give_up_undo(s, said):
    """Neither a backup nor a deployment deletes the new point that undoes a restore."""
    undo = said.split("To undo this: swarm ")[1].splitlines()[0].split()[-2]
    command = f"swarm stack point rm shop {undo}"
    check_in(command, backup(s.m, "create", ok=False))
    check_in(command, s.m.swarm("service", "update", "--env-add", "NEW=1", "shop_web", ok=False))
    check(undo in usable(s), s.points("Status"))
    s.m.swarm(*command.split()[1:])


def status(s):
    """Also requires that there is no problem."""
    wait_for("no problem is left", lambda: s.m.ask("GET", "/swarm/problems").json() == [])
    return s.m.swarm("status", "shop")


def wait_for_warning(s):
    """The room of a copy that was just deleted counts as free until the disk is measured again."""
    wait_for("status says that the restore point may give way", lambda: THREATENED in status(s))


def usable(s):
    return [name for name, state in zip(s.points(), s.points("Status")) if state == "ready"]


def holds(s, text, version):
    s.expect(text, version)
    check(os.path.getsize(s.rows) == DATA_BYTES, "the database is incomplete")


@long
def test_it_lives_through_deployments_backups_restore_tests_and_a_restore():
    with server() as s:
        m = s.m
        s.version(2)
        s.version(3)
        check(usable(s) == ["2.1"], s.points("Status"))
        wait_for_warning(s)

        backups.to_directory(s.c)
        backup(m, "create")
        check_in("deleted to make room for a backup", status(s))
        check_in("deleted to make room for a backup", s.back(ok=False))
        s.write("later")
        s.version(4)  # the first restore test may be running
        check(usable(s) == ["3.1"], s.points("Status"))
        wait_for("no restore test runs", lambda: m.ask("GET", "/drills").json()[0]["Phase"] == "ended", RESTIC_S)
        backup(m, "drill", "shop")

        s.version(5)
        first = [name for name in m.swarm("backup", "ls", "-q", "shop").split() if "." not in name][-1]
        said = backup(m, "restore", "--at", first, "shop")
        check_in("Restore point 4.1 will be deleted first", said)
        holds(s, "first", 3)
        said = m.swarm(*said.split("To undo this: swarm ")[1].splitlines()[0].split(), stderr=True)
        check_in("uses up restore point", said)
        holds(s, "later", 5)

        give_up_undo(s, said)
        backup(m, "create")
        s.version(6)
        status(s)
        check(len(usable(s)) == 1, s.points("Status"))


@long
def test_a_broken_release_and_a_rollback_with_data_need_no_third_copy():
    with server() as s:
        stays = {"update_config": QUICK | {"failure_action": "pause", "monitor": "10s"}}
        s.deploy({"db": service(0, "rows:/d"),
                  "web": service(2, "files:/d", start="exit 1", deploy=stays)}, ok=False)
        check_in("1.1 stays", s.version(3))
        s.write("damaged")
        wait_for_warning(s)
        check_in("uses up restore point 1.1", s.back())
        holds(s, "first", 1)
        check_in("swarm stack point rm shop 3.1", s.version(4, ok=False))
        s.m.swarm("stack", "point", "rm", "shop", "3.1")
        check_in("exit", s.version(4, start="exit 1", ok=False))
        s.version(5)
        status(s)

        s.m.swarm("stack", "point", "rm", "shop", *usable(s))
        mine = [s.point()]
        check_in("swarm stack point rm", s.version(6, ok=False))
        check(usable(s) == mine, "the user's restore point was deleted")


@long
def test_a_rejected_rollback_returns_the_snapshots_that_it_has_moved():
    """A rival takes the port of the other version while the rollback waits for web to stop."""
    with server() as s:
        m, folder = s.m, s.c.dir + "/site"
        os.mkdir(folder)

        def deploy(port):
            script = f"trap 'while [ -e /d/slow ]; do sleep 0.2; done; exit' TERM; while :; do sleep 0.2; done # {port}"
            web = service(0, folder + ":/d", ports=[f"{port}:80"], stop_grace_period="10m", entrypoint=["sh", "-c", script])
            s.deploy({"db": service(0, "rows:/d"), "web": web}, "--accept", "data")

        def roll_back(point, taken_port=None):
            s.sh("shop_web", ": >/d/slow")
            with Background(m, "stack", "rollback", "--with-data", "--to", point, "shop") as back:
                back.says("uses up restore point")
                wait_for("db has stopped", lambda: m.live("shop_db") == [])
                if taken_port:
                    m.swarm("service", "create", "--name", "rival", "--replicas", "0", "-p", f"{taken_port}:80", IMAGE)
                os.remove(folder + "/slow")
                wait_for("the rollback has ended", back.has_ended, 120)
                check(back.process.returncode == bool(taken_port), back.text())
                return back.text()

        def succeeds_after_a_rejection(point, port, before, after):
            check_in(str(port), roll_back(point, port))
            m.swarm("service", "rm", "rival")
            s.expect(before)
            check(usable(s) == [point], s.points("Status"))
            roll_back(point)
            holds(s, after, None)

        deploy(8080)
        s.write("first")
        deploy(8081)
        s.write("later")
        succeeds_after_a_rejection("2.1", 8080, "later", "first")
        succeeds_after_a_rejection("3.1", 8081, "first", "later")  # a previous primary copy


@long
def test_a_restore_point_gives_way_to_a_growing_database():
    with server() as s:
        s.version(2)
        grow(s.rows, free_bytes(s.m) - 20_000_000)
        wait_for("the restore point is deleted", lambda: free_bytes(s.m) > DATA_BYTES)
        check_in("deleted to make room for the running applications", s.m.swarm("problems", ok=False))
        s.expect("first", 2)


@long
def test_a_bind_mount_is_restored_without_a_third_copy():
    with Cluster() as c:
        m = c.host(boot=False)
        c.mounts.append(Disk(m.dir + "/disk", m.dir + "/server", "781250k").where)
        m.root = m.dir + "/server/swarm"
        m.boot().init()
        s, folder = Shop(c), m.dir + "/server/rows"
        os.mkdir(folder)
        s.rows = folder + "/rows"
        grow(s.rows, DATA_BYTES)
        for version in 1, 2, 3:
            s.deploy({"db": service(0, folder + ":/d"), "web": service(version, "files:/d")})
        s.write("first")
        backups.to_directory(c)
        backup(m, "create")
        s.write("later")
        said = backup(m, "restore", "shop")
        holds(s, "first", 3)
        said = m.swarm(*said.split("To undo this: swarm ")[1].splitlines()[0].split(), stderr=True)
        holds(s, "later", 3)
        [aside] = glob.glob(folder + ".former-*")

        backup(m, "restore", "shop")
        holds(s, "first", 3)
        check(not os.path.exists(aside), "the older files did not give way")
        said = backup(m, "restore", "shop")
        give_up_undo(s, said)
        backup(m, "create")
        check(glob.glob(folder + ".former-*") == [], "the previous files were kept")
