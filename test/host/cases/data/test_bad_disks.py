"""Disks of volumes that fail or rot, and hosts that shut down."""
import contextlib
import os
import re
import time

import backups
from cluster import Cluster, DiskCluster, run
from data import (IMAGE, copies, keeper, load, log, path, put, says, standby,
                  standbys, with_standby)
from disk import Disk
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follow, follows

WORKERS = ["--constraint", "node.role==worker"]


@contextlib.contextmanager
def on_disks(*labels, workers=2):
    """The first worker has the volume. Each has a disk for its volumes."""
    with Cluster(managers=1) as c:
        for _ in range(workers):
            h = c.host(boot=False)
            h.data = Disk(h.dir + "/data", h.root + "/volumes", "300M")
            c.mounts.append(h.data.where)
            h.boot().join(c.hosts[0])
        load(c)
        keeper(c, "db", *WORKERS, volume=with_standby("db", *labels), on=c.hosts[1])
        log(c.hosts[1], "db", "start")
        standby(c, "db", time.time(), armed=bool(labels))
        yield c


@long
@follows("disk-failed")
@real_timeouts
def test_a_standby_takes_over_from_a_dead_disk_but_not_from_a_full_one():
    with on_disks("on-loss=standby") as c:
        m, one, two = c.hosts
        idle = os.stat(m.root + "/volumes").st_mtime_ns
        run("dd", "if=/dev/zero", f"of={one.data.where}/~full", "bs=4k", ok=False)
        time.sleep(12)
        m.swarm("problems", "-f", "kind=disk-failed")
        one.data.die()
        one.kill()  # the next daemon has never read the disk
        one.start()
        check_in(one.data.where, says(m, "disk-failed", "problems"))
        log(two, "db", "start start")
        with by_hand(m, "disk-failed", "and reboot"):
            one.power_off()
            one.data.remount()
            one.boot()
        wait_for("the loser is kept", lambda: copies(one, "former"))
        m.swarm("problems", "-f", "kind=disk-failed")
        check(os.stat(m.root + "/volumes").st_mtime_ns == idle, "an idle host wrote")


@long
def test_a_user_promotes_the_standby_of_a_disk_that_hangs():
    with on_disks() as c:
        m, one, two = c.hosts
        one.data.hang()
        try:
            time.sleep(50)
            m.swarm("problems", "-f", "kind=disk-failed")
            time.sleep(10)
            check_in("swarm volume promote db", says(m, "has not responded", "problems"))
            m.swarm("volume", "promote", "db")
            log(two, "db", "start start")
        finally:
            one.data.resume()
        check(standby(c, "db", time.time()) is one, "its disk is used again")


@long
def test_a_standby_on_a_dead_disk_is_replaced():
    with on_disks("on-loss=standby", workers=3) as c:
        m, first = c.hosts[0], standby(c, "db")
        first.data.die()
        says(m, "disk-failed", "problems")
        check(standby(c, "db", time.time(), armed=True) is not first, "elsewhere")
        log(c.hosts[1], "db", "start")


@long
def test_a_backup_of_a_dead_disk_is_restored_on_another_host():
    with on_disks() as c:
        m, one, two = c.hosts
        backups.to_directory(c)
        m.swarm("volume", "backup", "db")
        one.data.die()
        says(m, "swarm volume restore db", "problems")
        m.swarm("volume", "restore", "db")
        log(two, "db", "start start")


def rot(host, file):
    """The page cache keeps the right bytes."""
    block = re.search(r" 0:.*?: +(\d+)", run("filefrag", "-es", "-b1024", file))[1]
    with open(host.data.file, "r+b") as f:
        f.seek(int(block) * 1024)
        f.write(b"bad!")


def from_disk(file):
    with open(file, "rb") as f:
        os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return f.read()


@long
@follows("data-damaged")
def test_a_move_keeps_the_good_bytes_whichever_side_has_rotted():
    with on_disks() as c:
        m, one, two = c.hosts
        put(path(one, "db", "rows"), b"good")
        standby(c, "db", time.time() + 4)
        check("CheckedAt" in standbys(m, "db")[0], "it has a time of its check")
        rot(two, copies(two, "standby")[0] + "/rows")
        m.swarm("volume", "move", "db", two.name)
        check(from_disk(path(two, "db", "rows")) == b"good", "it was repaired")

        standby(c, "db", time.time() + 4)
        rot(two, path(two, "db", "rows"))
        check(from_disk(path(two, "db", "rows")) == b"bad!", "the home has rotted")
        # With such an interval, one round compares all that is overdue.
        put(copies(one, "standby")[0] + "/../checked", b"1 \n")
        m.swarm("service", "update", "--mount-add", "target=/d,source=db,volume-label="
                "swarm.standby=1,volume-label=swarm.standby.every=200h", "db")
        check_in(f"volume move db {one.name}", says(m, 'trust "rows"', "problems"))
        follow(m, "data-damaged", "move")
        check(from_disk(path(one, "db", "rows")) == b"good", "the standby's is used")
        m.swarm("problems", "-f", "kind=data-damaged")


def shut_down(m, host, standby_host):
    """A paused standby is no target for a switchover, so only the last sync is left."""
    m.swarm("node", "pause", standby_host.name)
    host.inside(SWARM, "host-down", "--run", host.run)
    host.power_off()
    m.swarm("node", "activate", standby_host.name)


@long
@real_timeouts
def test_a_shutdown_loses_no_write():
    with DiskCluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        keeper(c, "db", *WORKERS, "--restart-condition", "on-failure", on=one,
               volume=with_standby("db", "on-loss=standby"))
        standby(c, "db", armed=True)
        shut_down(m, one, two)
        log(two, "db", "start stop start")
        m.swarm("problems", "-f", "kind=data-failed-over")

        one.boot()
        standby(c, "db", time.time(), armed=True)
        one.inside("nft", "add table ip cut; add chain ip cut out { type filter hook "
                   f"output priority 0; }}; add rule ip cut out ip daddr {two.ip} "
                   "tcp dport 7946 reject with tcp reset")
        shut_down(m, two, one)
        check_in("did not receive the latest changes", two.log())
        check(not standbys(m, "db")[0]["Armed"], "the standby waits for the host")
        two.boot()
        log(two, "db", "start stop start stop start")

        one.heal()
        standby(c, "db", time.time(), armed=True)
        shut_down(m, two, one)
        log(one, "db", "start stop start stop start stop start")
        wait_for("only the copy without a new standby stays", lambda: [
            f["Node"] for f in m.ask("GET", "/swarm/volumes").json()["Former"]] == [two.name])


@long
@real_timeouts
def test_the_copy_of_a_host_that_has_shut_down_stays_if_its_successor_is_damaged():
    with on_disks("on-loss=standby") as c:
        m, one, two = c.hosts
        put(path(one, "db", "rows"), b"good")
        standby(c, "db", time.time() + 4, armed=True)
        rot(two, copies(two, "standby")[0] + "/rows")
        shut_down(m, one, two)
        log(two, "db", "start stop start")
        check(from_disk(path(two, "db", "rows")) == b"bad!", "the standby has rotted")
        one.boot()
        check_in('"rows"', says(m, "data-damaged", "problems"))
        standby(c, "db", time.time(), armed=True)
        check(from_disk(copies(one, "former")[0] + "/rows") == b"good", "the intact copy stays")
        follow(m, "data-damaged", "rm --former")


@long
@real_timeouts
def test_after_a_shutdown_of_all_hosts_the_service_waits_for_the_host_with_its_last_writes():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        keeper(c, "db", *WORKERS, on=one, volume=with_standby("db", "on-loss=standby"))
        standby(c, "db", armed=True)
        for host in m, two, one:
            host.inside(SWARM, "host-down", "--run", host.run)
            host.power_off()
        m.boot()
        two.boot()
        check_in("swarm volume promote db", says(m, "before a clean shutdown", "problems"))
        time.sleep(25)  # longer than any lease
        check(copies(two, "standby"), "the standby has taken over")
        one.boot()
        log(one, "db", "start stop start")
        standby(c, "db", time.time(), armed=True)
        one.power_off()
        log(two, "db", "start stop start start")


@long
def test_files_of_a_project_do_not_keep_a_volume_from_its_standby():
    """The small file travels. The large one holds its service, not the data."""
    with Cluster(managers=1, workers=1) as c:
        m, other = c.hosts
        load(c)
        os.mkdir(c.dir + "/shop")
        other.inside("mount", "-t", "tmpfs", "none", c.dir + "/shop")
        put(c.dir + "/shop/small", b"select 1")
        put(c.dir + "/shop/large", bytes(600000))
        put(c.dir + "/shop/compose.yml", ("services:\n" + "".join(
            f"  {n}: {{image: '{IMAGE}', entrypoint: [sleep, 1d], init: true, "
            f"volumes: ['{n}:/d', './{n}:/init.sql:ro']}}\n" for n in ("small", "large"))
            + "volumes:\n  large: {labels: {swarm.standby: '1'}}\n"
            "  small: {labels: {swarm.standby: '1', swarm.on-loss: standby}}\n").encode())
        m.deploy("shop", file=c.dir + "/shop/compose.yml")
        standby(c, "shop_small", armed=True)
        standby(c, "shop_large")
