"""Power cuts that lose the page cache take nothing that was called done."""
import glob
import json
import os
import random
import time

import archives
import backups
import images
import registry
from cluster import DiskCluster
from data import IMAGE, copies, home, load, only_on, path, says, standby, with_standby
from node import Background, check, check_in, long, real_timeouts, repetitions, seed, soak, wait_for
from test_databases import TIMEOUT_S, Database, Postgres, client

CUTS = repetitions("CUTS", 10, 50)  # five in the life of each database
# initdb cannot continue after a cut, so a database gets its name when it is whole.
START_POSTGRES = """cd /data; PATH=$PATH:$(echo /usr/lib/postgresql/*/bin)
[ -d db ] || { rm -rf new && initdb -N -D new --locale=C --wal-segsize=1 &&
  echo host all all all trust >>new/pg_hba.conf && sync -f . && mv new db &&
  sync .; }
exec postgres -D db -h 0.0.0.0 -k /tmp -c recovery_init_sync_method=syncfs"""


def cut(host):
    host.power_off()
    host.boot()


def test_an_image_and_new_volumes_outlive_a_cut():
    with DiskCluster(managers=1) as c:
        m, image, tar = c.hosts[0], "localhost/filled:1", c.dir + "/a.tar"

        def content(volume):
            with open(path(m, volume, "rows")) as f:
                return f.read()
        archives.write(tar, archives.old_save(
            [([image], [registry.layer([("etc/rows", b"first")])])]))
        m.swarm("image", "load", "-i", tar)
        with open(m.root + "/unsynced", "w") as f:
            f.write("x")
        cut(m)
        check(not os.path.exists(f.name) or os.path.getsize(f.name) == 0,
              "the cut loses the page cache")
        m.create("--name", "db", "--no-resolve-image", "--mount",
                 "source=filled,target=/etc", "--entrypoint", "sleep", image, "1d")
        cut(m)
        check(content("filled") == "first", "the image's files are whole")
        m.swarm("volume", "create", "--label", "swarm.standby=1", "labelled")
        cut(m)
        says(m, "swarm.standby", "volume", "inspect", "labelled")
        m.swarm("volume", "import", "imported", "-",
                stdin=registry.layer([("rows", b"second")]))
        cut(m)
        check(content("imported") == "second", "the import is whole")


def test_removed_volumes_stay_removed_after_a_cut():
    def left():
        return glob.glob(m.root + "/volumes/[!~]*") + glob.glob(m.root + "/volumes/~former*")
    with DiskCluster(managers=1) as c:
        m = c.hosts[0]
        for removal in ("rm", "--purge", "rows"), ("prune", "--purge", "-af"):
            m.swarm("volume", "create", "rows")
            m.swarm("volume", *removal)
            cut(m)
            check(not left(), removal)
        load(c)
        m.swarm("run", "--rm", "-v", "/d", "--entrypoint", "true", IMAGE)
        wait_for("the anonymous volume is gone", lambda: not left())
        m.swarm("volume", "ls")  # the daemon answers only after its sync
        cut(m)
        check(not left(), left())
        stack = json.dumps({"version": "3.8", "volumes": {"d": {}}, "services": {"db": {
            "image": IMAGE, "entrypoint": ["sleep", "1d"], "volumes": ["d:/d"],
            "stop_grace_period": "0s", "deploy": {"update_config": {"monitor": "100ms"}}}}})
        for words in ["s"], ["--data-from", "s", "preview"]:
            m.swarm("stack", "deploy", "--resolve-image", "never", "-c", "-", *words,
                    stdin=stack.encode())
        m.swarm("stack", "rm", "--volumes", "--detach=false", "preview")
        wait_for("its copy is gone", lambda: "preview_d" not in m.swarm("volume", "ls", "--all"))
        cut(m)
        check(len(left()) == 1, left())


@long
@real_timeouts
def test_a_move_finds_a_write_whose_time_a_cut_has_lost():
    """fdatasync stores a file's blocks, but not its times."""
    writes = ("[ -e /d/row ] || echo old >/d/row; sync /d/row; "
              "trap 'echo new 1<>/d/row' TERM; while :; do sleep 0.1; done")
    with DiskCluster(managers=1, workers=2) as c:
        m, first, second = c.hosts

        def row(host):
            with open(path(host, "db", "row")) as f:
                return f.read().strip()
        # A move fails if its source counts as down. Neither the silence of the
        # boot nor the closed ports before the daemon starts may cause that.
        m.swarm("update", "--answer-timeout", "30s")
        for h in m, second:
            h.inside("nft", "add table ip patient; add chain ip patient in { type filter hook "
                     "input priority 0; }; add rule ip patient in icmp type "
                     "destination-unreachable drop")
        load(c)
        only_on(c, first, lambda: m.create(
            "--name", "db", "--no-resolve-image", "--mount", "source=db,target=/d",
            "--stop-grace-period", "1m", "--entrypoint", "sh", IMAGE, "-c", writes))
        wait_for("the file has settled", lambda: time.time() > 4 + os.stat(
            path(first, "db", "row")).st_ctime)
        with Background(m, "volume", "move", "db", second.name) as it:
            wait_for("the task writes", lambda: row(first) == "new")
            with open(path(first, "db", "row")) as f:
                os.fdatasync(f)
            cut(first)
            wait_for("the move ends", it.has_ended, TIMEOUT_S)
            check(it.process.returncode == 0, it.text())
        check(row(second) == "new", row(second))


class Pg(Postgres):
    gap_s, port = 0.2, 5432
    command = "--entrypoint", "sh", "postgres", "-c", START_POSTGRES

    def verify(self):
        Database.verify(self)  # it has no tables of pgbench


class Maria(Database):
    name, gap_s, port, command = "maria", 0.2, 3306, ("mariadb",)

    def sql(self, text):
        return client(["mariadb", "--no-defaults", "--connect-timeout=2", "-h",
                       self.ip, "-NBe", text, "test"], 5)

    def verify(self):
        super().verify()
        check_in("OK", self.insist("check table t"))


class Life:
    """A new database. Each step has one cut."""

    def __init__(self, c, db, volume, dice):
        self.c, self.m, self.db, self.dice = c, c.hosts[0], db, dice
        self.volume = volume

    def hosts(self):
        """Returns the home, and the other worker."""
        first = home(self.c, self.volume)
        return first, next(h for h in self.c.hosts[1:] if h is not first)

    def cut_within(self, seconds, host):
        time.sleep(self.dice.uniform(0, seconds))
        cut(host)
        self.c.wait_ready()

    def first_start(self):
        self.m.create("--name", self.volume, "--constraint", "node.role==worker",
                      "--restart-delay", "100ms", "--no-resolve-image", "-p",
                      f"{self.db.port}:{self.db.port}", "--mount",
                      f"target=/data,source={with_standby(self.volume)}",
                      *self.db.command, wait=False)
        self.cut_within(1, wait_for("it has a volume", lambda: [
            h for h in self.c.hosts if os.path.exists(path(h, self.volume))])[0])
        self.db.insist("create table if not exists t (n int primary key)")

    def load(self):
        self.cut_within(1, self.hosts()[0])

    def sync(self):
        hosts = self.hosts()
        there = standby(self.c, self.volume)
        row = self.m.ask("GET", f"/swarm/volumes?name={self.volume}").json()
        wait_for("a sync runs", lambda: os.path.exists(
            f"{there.root}/volumes/~standby.{row['Volumes'][0]['ID']}/next"))
        self.cut_within(0.05, self.dice.choice(hosts))

    def move(self):
        hosts = self.hosts()
        with Background(self.m, "volume", "move", self.volume, hosts[1].name) as it:
            self.cut_within(1.5, self.dice.choice(hosts))
            wait_for("the move ends", it.has_ended, TIMEOUT_S)

    def restore(self):
        """No rows are written, so the backup and the old copy both have all."""
        host = self.hosts()[0]
        self.m.swarm("volume", "backup", self.volume)
        with Background(self.m, "volume", "restore", self.volume) as it:
            wait_for("files arrive", lambda: copies(host, "incoming") or it.has_ended())
            check(not it.process.poll(), it.text())
            self.cut_within(3, host)
            wait_for("the restore ends", it.has_ended, 2 * TIMEOUT_S)
        backups.settle(self.m)
        lost = set(self.db.committed) - set(self.db.insist("select n from t"))
        check(not lost, f"the restore has lost {sorted(lost)}")

    def play(self):
        self.first_start()
        with self.db:
            self.db.verify()
            for step in self.load, self.sync, self.move:
                step()
                self.db.verify()
        self.restore()
        host = self.hosts()[0]
        self.m.swarm("service", "rm", self.volume)
        wait_for("its volume is removed", lambda: self.m.swarm(
            "volume", "rm", self.volume, "--on", host.name, ok=None)
            and not os.path.exists(path(host, self.volume)))


@long
@soak
@real_timeouts
def test_cuts_lose_no_confirmed_row():
    dice = random.Random(seed())
    with DiskCluster(managers=1, workers=2) as c:
        backups.to_directory(c)
        for image in images.postgres(c.dir), images.mariadb(c.dir):
            for h in c.hosts[1:]:
                h.swarm("image", "load", "-i", image)
        for i in range(CUTS // 5):
            db = (Maria, Pg)[i % 2](c.hosts[0].ip)
            Life(c, db, f"{db.name}{i}", dice).play()
            print(f"# {db.name}: 5 cuts, {len(db.committed)} rows", flush=True)
