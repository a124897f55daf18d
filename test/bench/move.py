"""move.py - how long a PostgreSQL of 2 GB does not answer
while "swarm volume move" takes it to another host under pgbench; and while it is
stopped, copied by rsync through pipes, synced and started. from_docker compares
"swarm stack deploy --from-docker" with the same three steps under Docker.
"""
import shutil
import socket
import statistics
import subprocess
import sys
import time

import data
import hosts
import images
from cluster import Cluster
from hosts import say
from node import HERE, Meanwhile, wait_for

sys.path.append(HERE + "/cases/data")
import beside  # noqa: E402

ROUNDS = hosts.rounds(3)
SCALE = hosts.size("75", "1")  # with the write-ahead log, 2 GB
PROJECT = """services:
  db: {image: postgres, restart: always, ports: ["5432:5432"], volumes: ["data:/data"]}
volumes: {data: {}}
"""
LOGIN = b"\0\3\0\0user\0postgres\0\0"


def answers(ip):
    """Returns whether the database accepts a login."""
    try:
        with socket.create_connection((ip, 5432), 0.1) as s:
            s.sendall((len(LOGIN) + 4).to_bytes(4, "big") + LOGIN)
            return s.recv(1) == b"R"
    except OSError:
        return False


class Outage(Meanwhile):
    """Measures the longest time without an answer, while pgbench writes."""

    def __init__(self, ip):
        super().__init__()
        self.ip, self.longest = ip, 0

    def run(self):
        load = subprocess.Popen(
            ["pgbench", "-h", self.ip, "-U", "postgres", "-n", "-R", "100", "-T",
             "3600", "postgres"], stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        last = time.monotonic()
        while not self.done.wait(0.02):
            if answers(self.ip):
                now = time.monotonic()
                self.longest, last = max(self.longest, now - last), now
        load.kill()
        load.wait()


def outage(m, action):
    with Outage(m.ip) as o:
        time.sleep(5)
        action()
        wait_for("it answers", lambda: answers(m.ip))
        time.sleep(0.5)
    return o.longest


def by_hand(c):
    """It starts where it was, which takes as long as elsewhere."""
    m, home = c.hosts[0], data.home(c, "pg")
    m.swarm("service", "scale", "-d", "pg=0")
    wait_for("it has stopped", lambda: not home.swarm("ps", "-q"))
    images.sh("rsync", "-aHAX", data.path(home, "pg"), c.dir + "/copy")
    images.sh("sync", "-f", c.dir)
    m.swarm("service", "scale", "-d", "pg=1")


def moved(c):
    m = c.hosts[0]
    m.swarm("volume", "move", "pg",
            next(h.name for h in c.hosts[1:] if h is not data.home(c, "pg")))


def fill(m):
    wait_for("it answers", lambda: answers(m.ip))
    images.output("pgbench", "-h", m.ip, "-U", "postgres", "-i", "-s", SCALE,
                  "postgres")
    images.sh("psql", "-h", m.ip, "-U", "postgres", "-c", "checkpoint")


def compare(name, ours, theirs):
    say(f"{name}: no answer for", f"{statistics.median(ours):.2f} s")
    say(f"{name}: no answer, time / stop, rsync, start",
        f"{statistics.median(x / y for x, y in zip(ours, theirs)):.2f}",
        "at most 0.33")


def database():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        m.create("--name", "pg", "--no-resolve-image", "--constraint",
                 "node.role==worker", "-p", "5432:5432", "--mount",
                 "source=pg,target=/data", "postgres")
        fill(m)
        ours, theirs = [], []
        for _ in range(ROUNDS):
            ours.append(outage(m, lambda: moved(c)))
            m.swarm("volume", "rm", "--former", "pg")
            theirs.append(outage(m, lambda: by_hand(c)))
            shutil.rmtree(c.dir + "/copy")
        say("move: size of the database", m.swarm(
            "volume", "ls", "--format", "{{.Size}} {{.Node}}").split()[0])
    compare("move", ours, theirs)


def from_docker():
    with beside.Beside(managers=1) as c:
        m = c.hosts[0]
        beside.with_docker(m, PROJECT)
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        beside.sh(m, "swarm image save postgres | docker load && swarm image rm postgres "
                  "&& docker compose up -d")
        fill(m)
        ours, theirs = [], []
        for i in range(ROUNDS):
            theirs.append(outage(m, lambda: beside.sh(
                m, "docker stop shop-db-1 && rsync -aHAX /var/lib/docker/volumes/shop_data/"
                "_data /srv/copy && sync -f /srv && docker start shop-db-1")))
            beside.sh(m, "rm -r /srv/copy; sync")
            ours.append(outage(m, lambda: beside.sh(m, "swarm stack deploy --from-docker")))
            if i + 1 < ROUNDS:
                beside.sh(m, "swarm stack rm --to-docker shop && swarm volume rm --former "
                          "shop_data && rm -r /var/lib/docker/volumes/*/_data.*; sync")
                wait_for("it answers", lambda: answers(m.ip))
    compare("from Docker", ours, theirs)
