"""The pool: volumes move into it and out, and snapshots replace copies."""
import glob
import os
import random
import subprocess
import threading
import time

import archives
import pool
import registry
from cluster import Cluster, DiskCluster
from data import describe, keeper, load, only_on, put, says, standby, with_standby
from machine import Machines, deb
from node import SWARM, check, check_in, long, real_timeouts, seed, soak, wait_for
from shop import Shop

NAMES = "one", "two", "three"
VARIED = "mkdir /d/x; ln /d/f /d/x/g; ln -s f /d/h; chown 7:8 /d/x /d"


def hidden(host):
    """Returns the names that the pool hides. The test sees no mount there."""
    return sorted(os.listdir(host.root + "/volumes"))


def wait_running(host):
    """Just after a start, the managers still list the tasks of before."""
    for name in ("shop_db", "shop_web"):
        says(host, "runs", "exec", name, "echo", "runs")


@real_timeouts
def test_volumes_move_into_the_pool_and_out_with_their_points():
    with DiskCluster(1) as c:
        s = Shop(c)
        m = s.m
        s.version(1)
        s.write("morning")
        s.sh("shop_db", VARIED)
        s.point()
        before = describe(pool.path(m, "shop_rows"))
        check_in("is a daemon for", pool.command(m, "create", "--size", "1g", ok=False))
        check_in("no daemon has run", m.inside(
            SWARM, "pool", "create", "--size", "1g", "--root", m.dir, ok=False))
        check_in("has no pool", pool.command(m, "rm", ok=False))
        pool.create(m)
        check(hidden(m) == ["~pool"], hidden(m))
        check(describe(pool.path(m, "shop_rows")) == before, "the files differ")
        wait_running(m)
        s.write("noon")
        s.point()
        check_in("~point.", m.inside("btrfs", "subvolume", "list", "-r", m.root + "/volumes"))
        m.swarm("volume", "clone", "shop_rows", "clone")
        put(pool.path(m, "clone", "f"), b"it is writable")
        s.write("evening")
        m.power_off()
        m.boot()
        wait_running(m)
        s.expect("evening")
        s.back("--to", "1.2")
        s.expect("noon")
        check_in("shop_rows/_data", pool.subvolumes(m))
        shown = m.inside("btrfs", "subvolume", "show", f"{m.root}/volumes/shop_rows/_data")
        check("Parent UUID: - " not in " ".join(shown.split()), "it is no snapshot")
        pool.down(m)
        pool.command(m, "rm")
        m.start()
        check("~pool" not in " ".join(hidden(m)), hidden(m))
        wait_running(m)
        s.expect("noon")
        s.back("--to", "1.1")
        check(describe(pool.path(m, "shop_rows")) == before, "the files differ")
        says(m, "No problems", "problems")


def test_a_standby_follows_by_snapshots_and_a_full_pool_grows():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        pool.create(m, "512m")
        load(c)
        keeper(c, "db", volume=with_standby("db", "standby.every=1s"), on=m)
        standby(c, "db")
        put(pool.path(m, "db", "row"), b"new")
        standby(c, "db", time.time())
        copy = glob.glob(w.root + "/volumes/~standby.*/_data")[0]
        check(describe(copy) == describe(pool.path(m, "db")), "the standby differs")
        check_in("/snapshot.", " ".join(pool.subvolumes(m)))
        check_in("No space", m.swarm("exec", "db", "sh", "-c", "cat /dev/zero >/d/big",
                                     ok=False))
        says(m, "swarm pool grow", "problems")
        check_in("cannot shrink", pool.command(m, "grow", "--size", "1g") +
                 pool.command(m, "grow", "--size", "600m", ok=False))
        check(pool.facts(m)["Size"] == 1 << 30, pool.facts(m))
        m.swarm("exec", "db", "sh", "-c", "rm /d/big; echo newer >/d/row")
        standby(c, "db", time.time())
        check(describe(copy) == describe(pool.path(m, "db")), "the standby differs")
        says(m, "No problems", "problems")


@long
def test_each_way_to_a_new_volume_makes_a_subvolume():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        image, tar = "localhost/filled:1", c.dir + "/a.tar"
        pool.create(m)
        archives.write(tar, archives.old_save(
            [([image], [registry.layer([("etc/rows", b"first")])])]))
        m.swarm("image", "load", "-i", tar)
        only_on(c, m, lambda: m.create(
            "--name", "a", "--no-resolve-image", "--mount", "source=filled,target=/etc",
            "--entrypoint", "sleep", image, "1d"))
        check_in("first", m.swarm("exec", "a", "cat", "/etc/rows"))
        check(".swarm-arriving" not in os.listdir(pool.path(m, "filled")), "litter")
        m.swarm("volume", "create", "made")
        m.swarm("volume", "import", "imported", "-",
                stdin=registry.layer([("rows", b"second")]))
        m.swarm("volume", "clone", "filled", "cloned")
        load(c)
        keeper(c, "moved", on=w)
        m.swarm("volume", "move", "moved", m.name)
        names = ["cloned", "filled", "imported", "made", "moved"]
        wait_for("only they are left", lambda: sorted(pool.subvolumes(m)) == [
            name + "/_data" for name in names])
        m.swarm("volume", "move", "moved", w.name)
        m.swarm("volume", "rm", "--purge", "imported")
        wait_for("it is gone", lambda: "imported" not in " ".join(pool.subvolumes(m)))


@long
@real_timeouts
def test_the_pool_works_on_a_full_disk_and_takes_none_that_is_in_use():
    with DiskCluster(1) as c:
        m = c.hosts[0]
        load(c)
        keeper(c, "db")
        put(pool.path(m, "db", "big"), bytes(600 << 20))
        pool.down(m)
        check_in("smaller --size", pool.command(m, "create", "--size", "8g", ok=False))
        check_in("cannot copy db", pool.command(m, "create", "--size", "512m", ok=False))
        m.inside("sh", "-c", 'cd "$0"; setsid sleep 1d <log >/dev/null 2>&1 & '
                 "echo $! >/run/user", m.root + "/volumes/db/_data")
        check_in("(sleep) uses files", pool.command(m, "create", "--size", "1g", ok=False))
        m.inside("sh", "-c", "kill $(cat /run/user)")
        check(hidden(m) == ["db"], hidden(m))
        m.inside("chattr", "+i", m.root + "/volumes/db/_data/big")
        pool.command(m, "create", "--size", "1g")
        check(hidden(m) == ["~pool"], hidden(m))
        m.start()
        m.wait_running("db", 1)
        m.inside("fstrim", m.root + "/volumes", ok=False)
        m.inside("sh", "-c", f"fallocate -l 9g {m.root}/ballast; cat /dev/zero "
                 f">{m.root}/rest", ok=False)
        m.inside("dd", "if=/dev/urandom", f"of={m.root}/volumes/db/_data/more", "bs=1M",
                 "count=100", "conv=fsync")
        before = describe(pool.path(m, "db"))
        pool.down(m)
        refusal = pool.command(m, "rm", ok=False)
        # The daemon's end may free a block, so that the copy gets to its own check.
        check("No space" in refusal or "make room there" in refusal, refusal)
        m.power_off()
        m.boot()
        check(describe(pool.path(m, "db"))["more"] == before["more"], "it differs")


@long
@soak
@real_timeouts
def test_a_power_cut_during_a_move_leaves_all_volumes_in_one_place():
    chance = random.Random(seed())
    with DiskCluster(1) as c:
        m, limits_s, places = c.hosts[0], [1.0, 0.3], set()
        for name in NAMES:
            m.swarm("volume", "create", name)
        for turn in range(int(os.environ.get("CUTS", "30"))):
            for name in NAMES:
                put(pool.path(m, name, f"row{turn}"), chance.randbytes(200000))
            before = [describe(pool.path(m, name)) for name in NAMES]
            had = "~pool" in hidden(m)
            subprocess.run(["sync", "-f", pool.path(m, "one")], check=True)
            m.stop()
            mover = threading.Thread(
                target=pool.command, kwargs={"ok": False},
                args=(m, "rm") if had else (m, "create", "--size", "512m"))
            mover.start()
            mover.join(limits_s[had] * chance.uniform(0.7, 1.1))
            m.power_off()
            mover.join()
            m.boot()
            moved = had != ("~pool" in hidden(m))
            limits_s[had] *= 0.7 if moved else 1.3
            places.add((had, moved))
            check([describe(pool.path(m, name)) for name in NAMES] == before, turn)
        check(len(places) == 4, places)
        says(m, "No problems", "problems")


@long
@real_timeouts
def test_one_command_stops_the_host_and_starts_it_again():
    with Machines() as c:
        h = c.named("one").install(deb(c.dir))
        h.sh("swarm init --advertise-addr eth0 && swarm service create -q --name web "
             "--restart-condition on-failure --mount source=site,target=/d swarm/whoami"
             " && echo kept >/var/lib/swarm/volumes/site/_data/f")
        check_in("as root", h.type("swarm pool create --size 1g", status=1))
        check_in("Nothing was changed", h.sh("swarm pool create --size 1g", ok=False))
        for words, kind in (("create --size 1g", "btrfs"), ("rm", "ext")):
            check_in("Finishing site", h.sh(f"echo y | swarm pool {words}"))
            wait_for("it runs again", lambda: "Up" in h.sh("swarm ps"))
            check_in("kept " + kind, " ".join(h.sh(
                "cd /var/lib/swarm/volumes/site/_data; cat f; stat -fc %T .").split()))
            wait_for("all is well", lambda: "No problems" in h.sh("swarm problems", ok=False))
        h.sh("systemctl stop swarm; swarm host-down; swarm host-clean")
