"""A real PostgreSQL names the files in a volume of uploads, under load."""
import os
import random
import socket
import time

import backups
import images
from cluster import Cluster, DiskCluster
from data import home, path, standby
from node import Meanwhile, check, check_in, long, real_timeouts, repetitions, seed, soak, wait_for
from shop import QUICK, Shop, service
from test_databases import TIMEOUT_S, Postgres

ROUNDS = repetitions("ROUNDS", 3, 20)
UPLOADS = "busybox nc -ll -p 7000 -e sh -c 'read n; : >/d/$$n; sync /d/$$n /d; echo ok' & :"
STARTED = "pg_postmaster_start_time()::text"


class Customers(Meanwhile):
    """They upload a file, and insert its row if the database has not restarted."""

    def __init__(self, pg):
        super().__init__()
        self.pg, self.orders = pg, 0

    def upload(self, number):
        try:
            with socket.create_connection((self.pg.ip, 7000), 2) as s:
                s.sendall(f"{number}\n".encode())
                return s.recv(3) == b"ok\n"
        except OSError:
            return False

    def run(self):
        number = 0
        while not self.done.wait(0.05):
            number += 1
            since = self.pg.sql(f"select {STARTED}")
            if since and self.upload(number) and self.pg.sql(
                    f"insert into t select {number} where {STARTED} = '{since.strip()}' "
                    "returning n"):
                self.orders += 1

    def await_orders(self):
        had = self.orders
        wait_for("customers order", lambda: self.orders > had + 3, TIMEOUT_S)


class Store(Shop):
    def __init__(self, c, labels=None, where=None):
        super().__init__(c)
        self.m.swarm("image", "load", "-i", images.postgres(c.dir))
        self.labels, self.pg = labels or {}, Postgres(self.m.ip)
        self.place = {"placement": {"constraints": [where]}} if where else {}

    def release(self, migration, **kw):
        db = {"image": "postgres", "volumes": ["rows:/data"], "ports": ["5432:5432"],
              "healthcheck": {"test": "psql -h 127.0.0.1 -U postgres -c 'select 1'",
                              "interval": "500ms", "start_period": "2m"},
              "stop_signal": "SIGINT",
              "deploy": {"update_config": QUICK, **self.place, "labels": {
                  "swarm.point.on-deploy": "true",
                  "swarm.drill.check": "psql -h /tmp -U postgres -c 'table t'"}}}
        return self.deploy({
            "db": db,
            "web": service(1, "files:/d", start=UPLOADS, ports=["7000:7000"], deploy=self.place),
            "migrate": {"image": "postgres",
                        "entrypoint": ["psql", "-h", "db", "-U", "postgres", "-c", migration],
                        "depends_on": {"db": {"condition": "service_healthy"}},
                        "deploy": {"mode": "replicated-job"}}},
            volumes={name: {"labels": self.labels} for name in ("rows", "files")}, **kw)

    def open(self):
        self.release("create table if not exists t (n int primary key)")
        return Customers(self.pg)

    def verify(self, customers):
        customers.await_orders()
        rows = set(self.pg.insist("select n from t"))
        files = set(os.listdir(path(home(self.c, "shop_web"), "shop_files")))
        check(rows and rows <= files, f"no files for the rows {sorted(rows - files)}")
        return rows


@long
def test_one_command_undoes_a_migration_that_drops_a_table():
    with Cluster(1) as c:
        s = Store(c)
        with s.open() as customers:
            before = s.verify(customers)
            s.release("drop table t")
            check(s.pg.sql("table t") is None, "the table is still there")
            s.back()
            check(before <= s.verify(customers), "rows from before are missing")


@long
@soak
def test_each_row_has_its_file_after_each_restore():
    """Each fifth one is from the target."""
    with Cluster(1) as c:
        s = Store(c, {"swarm.backup": "@yearly"})
        backups.to_directory(c)
        with s.open() as customers:
            for i in range(ROUNDS):
                before = s.verify(customers)
                point = s.point() if i % 5 else s.m.swarm("volume", "backup", "shop_rows")
                customers.await_orders()
                if i % 5:
                    s.back("--to", point)
                    s.m.swarm("stack", "point", "rm", "shop", *s.points())
                else:
                    s.m.swarm("volume", "restore", "--together", "shop_files")
                check(before <= s.verify(customers), "rows from before are missing")


@long
@soak
@real_timeouts
def test_each_row_has_its_file_after_each_failover():
    dice = random.Random(seed())
    with DiskCluster(1, 2) as c:
        s = Store(c, {"swarm.standby": "1", "swarm.standby.every": "10s",
                      "swarm.on-loss": "standby"}, "node.role==worker")
        c.hosts[0].swarm("node", "pause", c.hosts[2].name)
        with s.open() as customers:
            c.hosts[0].swarm("node", "activate", c.hosts[2].name)
            for _ in range(ROUNDS):
                s.verify(customers)
                for name in ("shop_rows", "shop_files"):
                    standby(c, name, time.time() - 5, armed=True)
                time.sleep(dice.uniform(0, 10))
                victim = home(c, "shop_db")
                victim.power_off()
                s.verify(customers)
                victim.boot()
                c.wait_ready()
                for name in ("shop_rows", "shop_files"):
                    s.m.swarm("volume", "rm", "--former", name, "--on", victim.name)


@long
def test_a_drill_finds_a_database_that_does_not_start():
    with Cluster(1) as c:
        s = Store(c, {"swarm.backup": "@yearly"})
        backups.to_directory(c)
        with s.open() as customers:
            customers.await_orders()
            s.m.swarm("volume", "backup", "shop_rows")
            s.m.swarm("backup", "drill", "shop")
            os.remove(path(s.m, "shop_rows", "global", "pg_control"))
            s.m.swarm("volume", "backup", "shop_rows")
            check_in("drill-shop_db", s.m.swarm("backup", "drill", "shop", ok=False))
            check_in("restore test failed", s.m.swarm("problems", ok=False))
