"""Write tracking: syncs of large volumes on ext4 read only what was written."""
import contextlib
import glob
import os
import random
import re
import subprocess
import time

import backups
import images
from cluster import DiskCluster, in_trace_instances
from data import IMAGE, copies, home, load, only_on, path, says, standby, standbys, with_standby
from node import (SWARM, Meanwhile, check, check_in, long, real_timeouts, repetitions, seed, soak,
                  wait_for)
from remedies import follow, follows
from test_databases import BALANCED, TIMEOUT_S, Checkpoints, Postgres, client
from test_large_volumes import BIG_MB, MB, Scribbler
from test_power import Maria

CUTS = repetitions("CUTS", 10, 30)
EACH_SECOND = "standby.every=1s"


def method(m, volume):
    return (standbys(m, volume) or [{}])[0].get("Method")


def wait_tracked(c, volume):
    """Returns after a sync that has relied on the tracker."""
    wait_for(f"{volume} is tracked", lambda: method(c.hosts[0], volume) == "tracked", TIMEOUT_S)
    standby(c, volume, time.time())


def tracker(host):
    return host.inside("pgrep", "-f", "^swarm volume-tracker", ok=False).strip()


def instance(host):
    return re.search(r"swarm-tracker-\w+",
                     host.inside("ls", "-l", f"/proc/{tracker(host)}/fd/"))[0]


def start(c, *options):
    """The manager gets the volume db, and the worker its standby."""
    m = c.hosts[0]
    load(c)
    only_on(c, m, lambda: m.create(
        "--name", "db", *options, "--no-resolve-image", "--stop-grace-period", "0s", "--mount",
        "target=/d,source=" + with_standby("db", EACH_SECOND), "--entrypoint", "sleep", IMAGE, "1d"))
    standby(c, "db")
    return path(m, "db", "big")


def write_block(m, number, **kw):
    m.swarm("exec", "db", "sh", "-c",
            f"dd if=/dev/urandom of=/d/big bs=8k count=1 seek={number} conv=notrunc", **kw)


class Writer(Meanwhile):
    """Writes from within the task, so that each pause stops it."""

    def __init__(self, m):
        super().__init__()
        self.m = m
        Scribbler(path(m, "db", "big"))

    def run(self):
        while not self.done.wait(0.3):
            write_block(self.m, random.randrange(BIG_MB * 128), ok=None)  # the daemon may be down


def is_same(x, y):
    """filecmp would trust the times, which a missed write does not change."""
    return subprocess.call(["cmp", "-s", x, y]) == 0


def is_copied(c, big):
    standby(c, "db", time.time())
    return is_same(big, copies(c.hosts[1], "standby")[0] + "/big")


def read_bytes(m):
    """Those of the daemon include those of its senders."""
    pid = m.inside("pgrep", "-of", " daemon --root ").strip()
    return int(re.search(r"rchar: (\d+)", m.inside("cat", f"/proc/{pid}/io"))[1])


@long
@real_timeouts
def test_the_tracker_runs_only_while_it_is_needed_and_outlives_the_daemon():
    with DiskCluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        big = start(c)
        m.swarm("exec", "db", "sh", "-c", "dd if=/dev/urandom of=/d/small bs=1M count=8")
        standby(c, "db", time.time())
        check(method(m, "db") == "reread" and not tracker(m), standbys(m, "db"))
        with Writer(m):
            wait_tracked(c, "db")
            check_in('"Method": "tracked"', m.swarm("volume", "inspect", "db"))
            check_in('db uses the sync method "tracked", because',
                     m.swarm("doctor", "--all", ok=None))
            first = tracker(m), instance(m)
            m.kill()
            m.start()
            c.wait_ready()
            for _ in range(3):
                standby(c, "db", time.time())
            check(read_bytes(m) < BIG_MB * MB / 2, f"it has read {read_bytes(m)} bytes")
            check(tracker(m) == first[0], "the tracker was replaced")

            m.inside("kill", "-9", first[0])
            wait_for("another tracker runs", lambda: tracker(m) not in ("", first[0]))
            wait_tracked(c, "db")
            second = instance(m)
        check(is_copied(c, big), "the standby differs")

        with Writer(m):
            m.swarm("update", "--write-tracking", "off")
            says(m, "write tracking is turned off", "volume", "inspect", "db")
        wait_for("the tracker has exited", lambda: not tracker(m))
        check(not {first[1], second} & set(in_trace_instances("ls").split()), "an instance is left")
        check(is_copied(c, big), "the standby differs")


@long
@real_timeouts
def test_host_clean_ends_the_tracker():
    with DiskCluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        start(c)
        with Writer(m):
            wait_tracked(c, "db")
        name = instance(m)
        m.inside(SWARM, "host-down", "--run", m.run)
        m.inside(SWARM, "host-clean", "--run", m.run)
        wait_for("the tracker has exited", lambda: not tracker(m))
        check(name not in in_trace_instances("ls"), "its instance is left")
        m.power_off()


def miss_a_write(c):
    """Changes a filter, which the tracker does not notice."""
    m = c.hosts[0]
    big = path(m, "db", "big")
    check(is_copied(c, big), "the standby differs")
    in_trace_instances(f"echo 'len == 0' >{instance(m)}/events/ext4/ext4_da_write_end/filter")
    write_block(m, 77)
    check(not is_copied(c, big), "the write was not missed")
    return big


@long
@follows("write-missed")
def test_a_move_finds_a_missed_write_and_takes_it_along():
    with DiskCluster(managers=1, workers=1) as c:
        m, w = c.hosts
        start(c)
        with Writer(m):
            wait_tracked(c, "db")
        big = miss_a_write(c)
        subprocess.run(["cp", big, c.dir + "/wanted"], check=True)
        m.swarm("volume", "move", "db", w.name)
        check(is_same(c.dir + "/wanted", path(w, "db", "big")), "it is lost")
        check_in("db/big", says(m, "write-missed", "problems"))
        follow(m, "write-missed", "--write-tracking")


@long
def test_a_backup_finds_a_missed_write_and_the_standby_is_repaired():
    """With a schedule, the next backup updates the snapshot of the last one."""
    with DiskCluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        backups.to_directory(c)
        m.swarm("update", "--backup-volumes", "@yearly")
        start(c)
        with Writer(m):
            wait_tracked(c, "db")
            m.swarm("volume", "backup", "db")
        big = miss_a_write(c)
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "restore", "--as", "restored", "--to", m.name, "db")
        check(is_same(big, path(m, "restored", "big")), "the backup differs")
        says(m, "write-missed", "problems")
        wait_for("the standby is repaired", lambda: is_copied(c, big))
        check(method(m, "db") == "reread", standbys(m, "db"))
        backups.settle(m)


@long
def test_a_refreshed_restore_point_finds_a_missed_write():
    with DiskCluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        big = start(c, "--label", "com.docker.stack.namespace=shop",
                    "--label", "swarm.point=@every 4s", "--label", "swarm.point.keep=2")

        def wait_for_points(count):
            seen, before = set(), set(copies(m, "point"))
            wait_for("new restore points", lambda: seen.update(copies(m, "point")) or
                     len(seen - before) >= count, TIMEOUT_S)
        with Writer(m):
            wait_tracked(c, "db")
            wait_for_points(5)
        in_trace_instances(f"echo 'len == 0' >{instance(m)}/events/ext4/ext4_da_write_end/filter")
        write_block(m, 77)
        says(m, "write-missed", "problems")
        wait_for("the points have the write", lambda: all(
            is_same(big, point + "/big") for point in copies(m, "point")), TIMEOUT_S)


START_POSTGRES = """cd /data; PATH=$PATH:$(echo /usr/lib/postgresql/*/bin)
[ -d db ] || { initdb -D db --locale=C --data-checksums && echo host all all all trust >>db/pg_hba.conf; }
exec postgres -D db -h 0.0.0.0 -k /tmp -c recovery_init_sync_method=syncfs"""
MARIA_ROWS = 80000


class Updates(Meanwhile):
    def __init__(self, pg, maria):
        super().__init__()
        self.pg, self.maria = pg, maria

    def run(self):
        while not self.done.wait(0.1):
            client(["pgbench", "-h", self.pg.ip, "-U", "postgres", "-n", "-c", "2", "-R", "100",
                    "-T", "1", "postgres"], 5)
            self.maria.sql("update wide set k = rand() * 1e6, text = repeat(md5(rand()), 30) where "
                           f"id in ({','.join(str(random.randrange(MARIA_ROWS)) for _ in range(200))})")


def deploy_databases(c):
    m = c.hosts[0]
    for image in images.postgres(c.dir), images.mariadb(c.dir):
        for h in c.hosts[1:]:
            h.swarm("image", "load", "-i", image)
    for name, port, *command in (("pg", 5432, "--entrypoint", "sh", "postgres", "-c", START_POSTGRES),
                                 ("maria", 3306, "mariadb")):
        m.create("--name", name, "--constraint", "node.role==worker", "--no-resolve-image", "-p",
                 f"{port}:{port}", "--restart-delay", "100ms", "--mount", "target=/data,source=" +
                 with_standby(name, EACH_SECOND, "on-loss=standby", "lease=5s"), *command)


def fill_databases(pg, maria):
    pg.insist("create extension if not exists amcheck")
    images.output("pgbench", "-h", pg.ip, "-U", "postgres", "-i", "-F", "10", "-s", "1", "postgres")
    maria.insist("create table if not exists wide (id int primary key, k int, text text, key (k))")
    for first in range(0, MARIA_ROWS, 2000):
        maria.insist("insert ignore into wide select seq, seq, repeat(md5(seq), 30) "
                     f"from (with recursive a(x) as (select 0 union all select x + 1 from a where x < 999) "
                     f"select {first} + x as seq from a union all select {first} + 1000 + x from a) s")


def check_databases(pg, maria):
    program = glob.glob("/usr/lib/postgresql/*/bin/pg_amcheck")[0]
    pg.insist("select 1")
    subprocess.run([program, "-h", pg.ip, "-U", "postgres", "--heapallindexed", "postgres"], check=True)
    check(pg.insist("select coalesce(sum(checksum_failures), 0) from pg_stat_database") == ["0"],
          "a checksum is wrong")
    check(pg.insist(BALANCED) == ["t"], "pgbench's sums differ")
    maria.insist("select 1")
    said = client(["mariadb", "--no-defaults", "-h", maria.ip, "-NBe",
                   "check table wide extended; select count(*) from wide", "test"], TIMEOUT_S)
    check(said is not None and said.split()[-3:] == ["status", "OK", str(MARIA_ROWS)], said)


@contextlib.contextmanager
def state_printed_on_failure(m):
    try:
        yield
    except BaseException:
        for command in "volume ls", "problems":
            print(f"---- swarm {command}\n{m.swarm(*command.split(), ok=None)}", flush=True)
        raise


@long
@soak
@real_timeouts
def test_databases_are_sound_after_each_power_cut():
    """Each cut makes both databases start on a standby that tracked syncs have written."""
    dice = random.Random(seed())
    with DiskCluster(managers=1, workers=2) as c, state_printed_on_failure(c.hosts[0]):
        m = c.hosts[0]
        pg, maria = Postgres(m.ip), Maria(m.ip)

        def prepare():
            deploy_databases(c)
            fill_databases(pg, maria)
        only_on(c, c.hosts[1], prepare)
        with Updates(pg, maria), Checkpoints(pg):
            for cut in range(CUTS):
                for name in "pg", "maria":
                    wait_tracked(c, name)
                time.sleep(dice.uniform(2, 5))
                for name in "pg", "maria":  # with this lease, a stall of 1.7 s disarms it
                    standby(c, name, armed=True)
                victim = home(c, "pg")
                victim.power_off()
                check_databases(pg, maria)
                victim.boot()
                c.wait_ready()
                for name in "pg", "maria":
                    check(home(c, name) is not victim, f"{name} has not failed over")
                    wait_for("the previous copy is deleted", lambda: m.swarm(
                        "volume", "rm", "--former", name, "--on", victim.name, ok=None) and
                        not any(glob.glob(f"{x}/{'db' if name == 'pg' else 'test'}")
                                for x in copies(victim, "former")))
                print(f"# cut {cut + 1}: both are sound", flush=True)
        data = path(home(c, "pg"), "pg", "db")
        m.swarm("service", "update", "--stop-signal", "SIGINT", "pg")
        m.swarm("service", "scale", "pg=0")
        wait_for("it has stopped", lambda: not os.path.exists(data + "/postmaster.pid"))
        images.output(glob.glob("/usr/lib/postgresql/*/bin/pg_checksums")[0], "--check", "-D", data)
