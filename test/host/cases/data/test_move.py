"""swarm volume move."""
import os
import stat

from cluster import Cluster, DiskCluster
from data import describe, home, keeper, load, log, path, put, says, slow
from node import Background, check, check_in, long, real_timeouts, wait_for

MB = 1 << 20


def fill(top):
    """Creates one of each kind of file."""
    os.makedirs(top + "/dir/empty")
    put(top + "/dir/file", os.urandom(3 * MB))
    os.chown(top + "/dir/file", 70, 71)
    os.chmod(top + "/dir/file", 0o4750)
    os.setxattr(top + "/dir/file", "user.note", b"\0\1")
    os.link(top + "/dir/file", top + "/hard")
    os.symlink("/etc/shadow", top + "/soft")
    os.mkfifo(top + "/pipe")
    os.mknod(top + "/null", stat.S_IFCHR | 0o666, os.makedev(1, 3))
    put(os.fsencode(top) + b"/\xff\n name", b"")
    with open(top + "/holes", "wb") as f:
        f.seek(64 * MB)
        f.write(b"end")
    os.utime(top + "/dir", ns=(1, 1234567890123456789))
    os.chown(top, 72, 73)


def test_a_volume_moves_whole_and_back():
    """The way back begins with the copy that the first move has left."""
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        keeper(c, "db", volume="db,volume-label=a=b", on=one)
        log(one, "db", "start")
        os.mkdir(path(one, "db", "t"))
        fill(path(one, "db", "t"))
        was = describe(path(one, "db", "t"))
        check_in(f"volume db: moved from {one.name} to {two.name}",
                 m.swarm("volume", "move", "db", two.name))
        check(home(c, "db") is two, "the task follows")
        log(two, "db", "start stop start")
        check(describe(path(two, "db", "t")) == was, "all has arrived")
        check(os.stat(path(two, "db", "t/holes")).st_blocks < 2048, "holes")
        check(two.swarm("volume", "inspect", "-f", "{{.Labels.a}}", "db")
              == "b\n", "its labels")
        wait_for("the old copy is out of reach",
                 lambda: one.swarm("volume", "ls", "-q") == "")
        says(m, "MB", "volume", "ls")
        check_in("superseded", m.swarm("volume", "ls", "--all"))
        wait_for("df counts the old copy", lambda: one.ask(
            "GET", "/system/df").json()["UnlistedVolumes"]["Size"] > 3 * MB)
        check_in("already", m.swarm("volume", "move", "db", two.name))

        os.remove(path(two, "db", "t/hard"))
        with open(path(two, "db", "t/dir/file"), "r+b") as f:
            f.write(b"changed")
        was = describe(path(two, "db", "t"))
        m.swarm("volume", "move", "db", one.name)
        log(one, "db", "start stop start stop start")
        check(describe(path(one, "db", "t")) == was, "the changes are there")

        m.swarm("volume", "create", "db")
        says(m, "unused", "volume", "ls")
        check_in("another volume",
                 m.swarm("volume", "move", "db", m.name, ok=False))


def heavy(c, on):
    """Makes a service whose move takes long, until slow() ends."""
    load(c)
    keeper(c, "db", on=on)
    log(on, "db", "start")
    put(path(on, "db", "big"), os.urandom(30 * MB))
    slow(on, "8mbit")


def is_clean(host):
    return not [name for _, _, files in os.walk(host.root + "/volumes")
                for name in files if name == "big"]


@real_timeouts
def test_a_move_that_fails_leaves_the_task_running():
    with DiskCluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        heavy(c, one)
        with Background(m, "volume", "move", "db", two.name) as move:
            move.says("pass 1: ")
            check_in(f"moving to {two.name}", m.swarm("volume", "ls"))
            m.swarm("volume", "move", "--cancel", "db")
            move.says("a user cancelled it")
        wait_for("the part is deleted", lambda: is_clean(two))
        with Background(m, "volume", "move", "db", two.name) as move:
            move.says("pass 1: ")
            two.power_off()
            move.says(f"the data is still on {one.name}")
            check(move.process.wait() == 1, "its exit status")
        two.boot()
        wait_for("the part is deleted", lambda: is_clean(two))
        check(len(m.tasks("db")) == 1 and home(c, "db") is one, "untouched")
        slow(one, None)
        c.wait_ready()
        m.swarm("volume", "move", "db", two.name)
        log(two, "db", "start stop start")


@long
@real_timeouts
def test_a_move_goes_on_over_restarts_and_a_change_of_leader():
    with Cluster(managers=3, workers=2) as c:
        one, two = c.hosts[3:]
        heavy(c, one)
        leader, m = c.leader(), c.followers()[0]
        was = describe(path(one, "db"))["big"]
        with Background(m, "volume", "move", "db", two.name) as move:
            move.says("pass 1: ")
            for h in (one, two):
                h.stop()
                h.start()
            leader.power_off()
            c.leader()
            slow(one, None)
            wait_for("it ends", move.has_ended)
            if move.process.wait() != 0:  # a restart took too long
                check_in(f"the data is still on {one.name}", move.text())
                m.swarm("volume", "move", "db", two.name)
        check(home(c, "db", m) is two, "the task follows")
        check(describe(path(two, "db"))["big"] == was, "the data")


@real_timeouts
def test_the_source_gives_the_image_when_the_host_that_loaded_it_is_gone():
    with Cluster(managers=3, workers=1) as c:
        loader, m, _, one = c.hosts
        load(c)
        keeper(c, "db", on=one)
        loader.power_off()
        c.leader()
        m.swarm("volume", "move", "db", m.name)
        check(home(c, "db", m) is m, "the task follows")


@long
@real_timeouts
def test_a_host_without_room_is_refused():
    with Cluster(managers=1, workers=1) as c:
        m, one = c.hosts
        small = c.host(size="80m")
        small.join(m)
        c.wait_ready()
        load(c)
        keeper(c, "db", on=one)
        log(one, "db", "start")
        put(path(one, "db", "big"), os.urandom(100 * MB))
        check_in("make room there", m.swarm("volume", "move", "db", small.name,
                                            ok=False))
        wait_for("nothing stays", lambda: is_clean(small))
        one.stop()  # it measures at once then; otherwise rarely, if it is busy
        one.start()
        says(m, "105MB", "volume", "ls")
        check(len(m.tasks("db")) == 1, "the task was not touched")
        m.swarm("node", "drain", one.name)
        check(home(c, "db") is m, "a drain takes the host with room")


@long
@real_timeouts
def test_a_source_that_dies_leaves_no_lock():
    """And a task that is slow to stop is waited for."""
    with DiskCluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        heavy(c, one)
        with Background(m, "volume", "move", "db", two.name) as move:
            move.says("pass 1: ")
            one.power_off()
            move.says(f"node {one.name} went down")
        one.boot()
        c.wait_ready()
        log(one, "db", "start start")
        m.swarm("service", "update", "-q", "--stop-signal", "CONT",
                "--stop-grace-period", "20s", "db")
        m.swarm("volume", "move", "db", two.name)
        log(two, "db", "start start stop start start")


@long
def test_a_volume_leaves_a_disk_that_it_has_filled():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        small = c.host(size="100m")
        small.join(m)
        c.wait_ready()
        load(c)
        keeper(c, "db", on=small)
        log(small, "db", "start")

        def is_full():
            small.inside("sh", "-c", 'cat /dev/zero >>"$0"',
                         path(small, "db", "big"), ok=False)
            return "is full" in m.swarm("problems", ok=None)
        wait_for("it is full", is_full)
        is_full()  # the reserve, too
        size = os.path.getsize(path(small, "db", "big"))
        m.swarm("node", "drain", small.name)
        check(os.path.getsize(path(m, "db", "big")) == size, "all has arrived")
        m.swarm("volume", "rm", "--former", "db")
        wait_for("it has room", lambda: is_clean(small))


@long
@real_timeouts
def test_the_old_copy_stays_if_the_new_home_is_removed():
    with Cluster(managers=1, workers=1) as c:
        m, two = c.hosts
        m.swarm("volume", "create", "db")
        put(path(m, "db", "rows"), b"orders")
        wait_for("it moves", lambda: "moved" in m.swarm(
            "volume", "move", "db", two.name, ok=None))
        two.power_off()
        m.swarm("node", "rm", "-f", two.name)
        says(m, "former copy", "volume", "ls")
        m.swarm("volume", "promote", "db", "--on", m.name)
        wait_for("it is back", lambda: os.path.exists(path(m, "db", "rows")))
