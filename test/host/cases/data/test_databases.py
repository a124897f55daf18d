"""Real databases under load lose no committed row, whatever happens."""
import os
import random
import socket
import subprocess
import time

import images
from cluster import run
from data import DiskCluster
from node import (Background, Failed, Meanwhile, check, long, seed, wait_for)

ROUNDS = int(os.environ.get("ROUNDS", "50"))
PATIENCE_S = 120
BALANCED = """select (select sum(abalance) from pgbench_accounts) = all (values
 ((select sum(bbalance) from pgbench_branches)),
 ((select coalesce(sum(delta), 0) from pgbench_history)))"""


class Database(Meanwhile):
    """Inserts numbers, and remembers those whose commit was confirmed."""
    name = ""

    def __init__(self, ip):
        super().__init__()
        self.ip, self.committed = ip, set()

    def sql(self, text):
        """Returns the output, or None after a failure."""
        raise NotImplementedError

    def insist(self, text):
        return wait_for(f"{self.name} answers {text}", lambda: self.sql(
            text + "; select 'ok'"), PATIENCE_S).split()[:-1]

    def run(self):
        number = 0
        while not self.done.wait(0.02):
            number += 1
            if self.sql(f"insert into t values ({number}); select 'ok'"):
                self.committed.add(str(number))

    def verify(self):
        count = len(self.committed)
        wait_for(f"{self.name} takes rows again",
                 lambda: len(self.committed) > count, PATIENCE_S)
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
                wait_for("the command ends", command.has_ended, PATIENCE_S)
                check(fault != self.nothing or command.process.wait() == 0,
                      "it has failed without a fault")
            except Failed as e:
                raise Failed(f"{e}\n{command.text()}") from None
        self.c.wait_ready()
        self.m.swarm("node", "activate", self.home.name)


@long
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
