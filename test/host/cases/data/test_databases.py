"""Real databases under load lose no committed row; with their host, only the
last ones."""
import contextlib
import os
import random
import shutil
import socket
import subprocess
import time

import images
from cluster import Cluster, DiskCluster, run
from data import home, path, standby, with_standby
from node import (Background, Failed, Meanwhile, check, in_time, long, real_timeouts, repetitions,
                  seed, soak, timed, wait_for)

ROUNDS = repetitions("ROUNDS", 10, 50)
CUTS = repetitions("CUTS", 3, 30)
TIMEOUT_S = 120
INTERVAL_S, ROUND_S = 10, 3
BALANCED = """select (select sum(abalance) from pgbench_accounts) = all (values
 ((select sum(bbalance) from pgbench_branches)),
 ((select coalesce(sum(delta), 0) from pgbench_history)))"""


class Database(Meanwhile):
    """Inserts numbers, and remembers when each commit was confirmed."""
    name, gap_s = "", 0.02

    def __init__(self, ip):
        super().__init__()
        self.ip, self.committed = ip, {}

    def sql(self, text):
        """Returns the output, or None after a failure."""
        raise NotImplementedError

    def insist(self, text):
        return wait_for(f"{self.name} answers {text}", lambda: self.sql(
            text + "; select 'ok'") or time.sleep(self.gap_s), TIMEOUT_S).split()[:-1]

    def run(self):
        number = 0
        while not self.done.wait(self.gap_s):
            number += 1
            if self.sql(f"insert into t values ({number}); select 'ok'"):
                self.committed[str(number)] = time.monotonic()

    def verify(self):
        count = len(self.committed)
        wait_for(f"{self.name} takes rows again",
                 lambda: len(self.committed) > count, TIMEOUT_S)
        want = set(self.committed)
        lost = want - set(self.insist("select n from t"))
        check(not lost, f"{self.name} has lost {sorted(lost)}")


def client(argv, seconds):
    try:
        done = subprocess.run(argv, capture_output=True, text=True, check=False,
                              timeout=seconds,
                              env={**os.environ, "PGCONNECT_TIMEOUT": "2"})
    except subprocess.TimeoutExpired:
        return None
    return done.stdout if done.returncode == 0 else None


class Postgres(Database):
    name = "pg"

    def sql(self, text):
        return client(["psql", "-h", self.ip, "-U", "postgres", "-qAtc", text],
                      5)

    def verify(self):
        super().verify()
        check(self.insist(BALANCED) == ["t"], "pgbench's sums differ")


class Pgbench(Meanwhile):
    def __init__(self, ip):
        super().__init__()
        self.argv = ["pgbench", "-h", ip, "-U", "postgres", "postgres"]
        run(*self.argv, "-i", "-s", "2")

    def run(self):
        while not self.done.wait(0.1):
            client([*self.argv, "-n", "-c", "2", "-R", "200", "-T", "2"], 5)


class Sqlite(Database):
    name = "lite"

    def sql(self, text):
        try:
            with socket.create_connection((self.ip, 7000), 3) as s:
                s.sendall(f".timeout 2000\n{text};\n.quit\n".encode())
                said = s.makefile().read()
        except OSError:
            return None
        return said if said.endswith("ok\n") else None

    def verify(self):
        super().verify()
        check(self.insist("pragma integrity_check") == ["ok"], "it is damaged")


def deploy(c):
    m = c.hosts[0]
    lite = images.layout(
        c.dir, "lite", images.fill_package([], ["/usr/bin/sqlite3"]),
        ["--config.env", "PATH=/usr/bin:/bin"])
    for image in (images.postgres(c.dir), lite):
        m.swarm("image", "load", "-i", image)
    flags = ["--constraint", "node.role==worker", "--restart-delay", "100ms",
             "--update-monitor", "100ms", "--no-resolve-image"]
    m.create("--name", "pg", *flags, "-p", "5432:5432", "--update-order",
             "start-first", "--mount", "source=pg,target=/data", "postgres")
    m.create("--name", "lite", *flags, "-p", "7000:7000", "--init", "--mount",
             "source=lite,target=/data", "lite", "nc", "-ll", "-p", "7000",
             "-e", "sqlite3", "-bail", "/data/db")


class Round:
    """One change, and at a random moment of it one fault."""

    def __init__(self, c, dice):
        self.c, self.m, self.dice = c, c.hosts[0], dice
        self.name = dice.choice(["pg", "pg", "lite"])
        self.task = self.m.wait_running(self.name, 1)[0]
        self.home = next(h for h in c.hosts if h.id == self.task["NodeID"])
        self.other = dice.choice([h for h in c.hosts[1:] if h is not self.home])

    def change(self):
        return self.dice.choice([
            ["volume", "move", self.name, self.other.name],
            ["volume", "move", self.name, self.other.name],
            ["node", "drain", self.home.name],
            ["service", "update", "--force", self.name]])

    def cut_power(self, host):
        host.power_off()
        time.sleep(self.dice.choice([0, 0, 3]))
        host.boot()

    def kill_daemon(self, host):
        host.kill()
        host.start()

    def kill_database(self, _):
        self.m.swarm("kill", self.name, ok=None)

    def nothing(self, _):
        pass

    def play(self):
        words = self.change()
        fault = self.dice.choice([self.cut_power, self.cut_power, self.nothing,
                                  self.kill_daemon, self.kill_database])
        host = self.dice.choice([self.home, self.home, self.other, self.other,
                                 self.m])
        after = self.dice.uniform(0, 2.5)
        print(f"# {' '.join(words)}; after {after:.2f} s {fault.__name__} "
              f"{host}", flush=True)
        with Background(self.m, *words) as command:
            time.sleep(after)
            fault(host)
            try:
                wait_for("the command ends", command.has_ended, TIMEOUT_S)
                check(fault != self.nothing or command.process.wait() == 0,
                      "it has failed without a fault")
            except Failed as e:
                raise Failed(f"{e}\n{command.text()}") from None
        self.c.wait_ready()
        self.m.swarm("node", "activate", self.home.name)


@long
@soak
@real_timeouts
def test_no_committed_row_is_lost():
    dice = random.Random(seed())
    with DiskCluster(managers=1, workers=3) as c:
        deploy(c)
        ip = c.hosts[0].ip
        pg, lite = Postgres(ip), Sqlite(ip)
        pg.insist("create table if not exists t (n int primary key)")
        lite.insist("pragma journal_mode=wal; "
                    "create table if not exists t (n int primary key)")
        with pg, lite, Pgbench(ip):
            for _ in range(ROUNDS):
                Round(c, dice).play()
                pg.verify()
                lite.verify()
        print(f"# {len(pg.committed)} and {len(lite.committed)} rows")


def deploy_postgres(c, volume, *flags):
    m = c.hosts[0]
    m.swarm("image", "load", "-i", images.postgres(c.dir))
    m.create("--name", "pg", "--no-resolve-image", "-p", "5432:5432", *flags,
             "--mount", f"target=/data,source={volume}", "postgres")
    pg = Postgres(m.ip)
    pg.insist("create table if not exists t (n int primary key)")
    return pg


class Checkpoints(Meanwhile):
    """They make the database write to all of its files."""

    def __init__(self, pg):
        super().__init__()
        self.pg = pg

    def run(self):
        while not self.done.wait(0.5):
            self.pg.sql("checkpoint")


def fail_over(c, pg):
    """Returns the seconds without an answer, and those that were lost."""
    victim = home(c, "pg")
    cut = time.monotonic()
    victim.power_off()
    before = dict(pg.committed)
    pg.insist("select 1")
    away = time.monotonic() - cut
    lost = set(before) - set(pg.insist("select n from t"))
    since = min((pg.committed.pop(n) for n in lost), default=cut)
    check(all(n in lost for n, at in before.items() if at > since),
          "only the last rows are lost")
    pg.verify()
    check(home(c, "pg") is not victim, "it runs elsewhere")
    victim.boot()
    c.wait_ready()
    c.hosts[0].swarm("volume", "rm", "--former", "pg", "--on", victim.name)
    return away, cut - since


@long
@timed
@soak
def test_a_standby_takes_over_after_each_power_cut():
    dice = random.Random(seed())
    with DiskCluster(managers=1, workers=3) as c:
        pg = deploy_postgres(c, with_standby("pg", "on-loss=standby"),
                             "--constraint", "node.role==worker")
        with pg, Pgbench(pg.ip), Checkpoints(pg):
            standby(c, "pg", time.time())
            for _ in range(CUTS):
                standby(c, "pg", armed=True)
                time.sleep(dice.uniform(0, 1.5 * INTERVAL_S))
                away, lost = fail_over(c, pg)
                print(f"# no answer for {away:.1f} s, lost {lost:.1f} s",
                      flush=True)
                check(in_time(away, 25), "it answers in time")
                check(in_time(lost, INTERVAL_S + ROUND_S), "it has lost little")


def copy_slowly(source, to):
    """In the order of the names, and as slowly as a large volume."""
    for where, _, files in sorted(os.walk(source)):
        there = os.path.join(to, os.path.relpath(where, source))
        os.makedirs(there, exist_ok=True)
        for name in (os.path.join(where, name) for name in files):
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(name, there)
                if os.path.getsize(name) > 1 << 20:
                    time.sleep(1)
        shutil.copymode(where, there)
        owner = os.stat(where)
        for name in [".", *os.listdir(there)]:
            os.chown(os.path.join(there, name), owner.st_uid, owner.st_gid)


def is_sound(m, name):
    m.create("--name", name, "--no-resolve-image", "-p", "5432:5432",
             "--restart-condition", "none", "--mount",
             f"target=/data,source={name}", "postgres", wait=False)
    wait_for("it answers or ends", lambda: client(["pg_isready", "-h", m.ip], 5)
             or any(t["Status"]["State"] == "failed" for t in m.tasks(name)),
             TIMEOUT_S)
    said = client(["psql", "-h", m.ip, "-U", "postgres", "-qAtc", BALANCED],
                  TIMEOUT_S)  # a damaged table makes it fail
    m.swarm("service", "rm", name)
    wait_for("it has stopped", lambda: not m.swarm("ps", "-q"))
    return said == "t\n"


@long
def test_a_copy_without_a_pause_fails_that_check():
    """The control: the same slow copy is sound only with the pause."""
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        pg = deploy_postgres(c, "pg")
        names = [*(f"live{i}" for i in range(8)), "paused"]
        with Pgbench(pg.ip), Checkpoints(pg):
            for name in names:
                m.swarm("volume", "create", name)
                if name == "paused":
                    m.swarm("pause", "pg")
                copy_slowly(path(m, "pg"), path(m, name))
        m.swarm("service", "rm", "pg")
        wait_for("it has stopped", lambda: not m.swarm("ps", "-q"))
        *live, paused = [is_sound(m, name) for name in names]
        print(f"# sound without a pause: {sum(live)} of {len(live)}")
        check(paused and not all(live), "only the pause makes it sound")
