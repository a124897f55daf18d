"""silence.py - a shop in production, and faults that are put into its world.

Three managers run a web server of two replicas, and PostgreSQL with a standby.
A CA issues the certificate, a bucket takes a backup each minute, and a receiver
gets the notifications. From another network, a visitor orders at each door: at
the floating address and at each host by HTTPS, and at a published port.

A fault is a generator: it does the damage, yields the host that it concerns, and
undoes the damage. The cluster must not be silent about it:

- If the visitor suffers, that has ended after TIMEOUT_S, or a problem names the
  cause by then.
- If only a protection has lapsed, a problem says so within the check's time.
- The problem's remedy works as printed.

FAULTS=REGEX selects faults by their names."""
import contextlib
import dataclasses
import hashlib
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import time
import traceback

import acme
import backups
import data
import images
import remedies
import routes
from cluster import BRIDGE, NET, DiskCluster, run
from node import REPO, SWARM, Failed, Gone, Meanwhile, check, deploy_words, wait_for
from odd_registry import Odd

NAME, ADDRESS, PORT = "shop.example.com", NET + "50", 8080
VISITOR = "198.51.100.7"
TIMEOUT_S = 60
CALM_S = 12  # without a failed order: the suffering has ended
RECOVERY_S = 240
SKEWED = f"{REPO}/{os.environ.get('B', 'build/gcc')}/test/host/skewed"
# A health check must find a database that hangs within TIMEOUT_S. With the default
# timeout, its three tries take two minutes.
STACK = f"""
services:
  web:
    image: localhost/shop:1
    x-routes: ["{NAME}:8000"]
    ports: ["{PORT}:8000"]
    environment: [RELEASE=%s]
    healthcheck: {{test: wget -qO- http://127.0.0.1:8000/health, interval: 5s}}
    stop_grace_period: 1m
    deploy:
      replicas: 2
      update_config: {{order: start-first, failure_action: rollback}}
  db:
    image: localhost/postgres:1
    volumes: ["data:/data"]
    healthcheck:
      {{test: psql -h /tmp -U postgres -c 'select 1', interval: 5s, timeout: 5s, start_period: 1m}}
volumes:
  data:
    labels: {{swarm.standby: "1", swarm.standby.every: 10s, swarm.on-loss: standby}}
"""


class Visitor(Meanwhile):
    """Orders at one door, and gives up after a while."""
    numbers, patience_s = itertools.count(), 5

    def __init__(self, ip, port, root):
        super().__init__()
        self.door, self.root = (ip, port), root
        self.served_at = self.failed_at = 0
        self.failure = None

    def order(self):
        client = routes.Client(None, f"https://{NAME}/{next(self.numbers)}", self.root)
        with contextlib.closing(client):
            client.sock = socket.create_connection(self.door, self.patience_s,
                                                   (VISITOR, 0))
            if self.door[1] == 443:
                client.sock = client.tls.wrap_socket(client.sock, server_hostname=NAME)
            # It takes more than one packet.
            return client.ask({"Cookie": "x" * 4000}, method="POST").status

    def run(self):
        while not self.done.wait(1):
            try:
                outcome = self.order()
            except (OSError, http.client.HTTPException) as e:
                outcome = e
            if outcome == 200:
                self.served_at = time.monotonic()
            else:
                self.failed_at, self.failure = time.monotonic(), outcome


class Shop:
    """Has the cluster c, the CA ca, its DNS zone, the bucket and the receiver."""

    def __init__(self, c, ca, zone, bucket, receiver):
        self.c, self.ca, self.zone = c, ca, zone
        self.bucket, self.receiver, self.visitors = bucket, receiver, []

    # ---- for faults ----

    def ask(self, path):
        """Asks the first manager that answers."""
        for h in self.c.hosts:
            if h.is_up() and not h.paused:
                with contextlib.suppress(OSError, Gone, http.client.HTTPException):
                    answer = h.ask("GET", path)
                    if answer.status == 200 and "no-leader" not in str(answer.body):
                        return answer.json()
        return None

    def swarm(self, *words, **how):
        return self.c.leader().swarm(*words, **how)

    def hosts_of(self, service):
        nodes = {t["NodeID"] for t in self.c.leader().wait_running("shop_" + service)}
        return [h for h in self.c.hosts if h.id in nodes]

    def db_host(self):
        return self.hosts_of("db")[0]

    def web_host(self):
        """Has a web server, and if possible no database."""
        db = self.db_host()
        return max(self.hosts_of("web"), key=lambda h: h is not db)

    def standby_host(self):
        return data.standby(self.c, "shop_data", by=self.c.leader())

    def holder(self):
        """Has the floating address."""
        return wait_for("a host has the address", lambda: next(
            (h for h in self.c.hosts
             if h.inside("ip", "-o", "addr", "show", "to", ADDRESS, "dev", "eth0")),
            None))

    def skew(self, choose, seconds):
        """A fault: the wall clock of the host that choose() returns is off."""
        self.restart_as(SKEWED)
        h = choose()
        h.inside("sh", "-c", f"echo {seconds} >/run/skew")
        yield h
        h.inside("rm", "/run/skew")
        self.restart_as(SWARM)

    def restart_as(self, program):
        for h in self.c.hosts:
            h.stop()
            h.program = program
            h.start()
            self.c.wait_ready()
        self.wait_well()

    def deploy(self, release):
        self.swarm(*deploy_words("shop", file="-"), stdin=(STACK % release).encode())

    # ---- for the judge ----

    def problems(self):
        found = self.ask("/swarm/problems")
        return found if found is not None else [
            {"Kind": "no-leader", "Name": "", "Cause": "", "Remedy": ""}]

    def suffering(self, calm_s):
        """Returns {door: failure} of those that have not been calm so long."""
        since = time.monotonic() - calm_s
        return {v.door: v.failure for v in self.visitors
                if v.failed_at > since or v.served_at < since - v.patience_s}

    def wait_until(self, what, is_problem):
        def wrong():
            time.sleep(0.5)
            return [*self.suffering(3).items(), *filter(is_problem, self.problems())]
        try:
            wait_for(what, lambda: not wrong(), RECOVERY_S)
        except Failed as e:
            jobs = self.swarm("backup", "jobs", ok=None)
            raise Failed(f"{e}: {wrong()}\nall: {self.problems()}\n{jobs}") from None

    def wait_well(self):
        """Gives up the copies that a failover has left behind."""
        self.wait_until("all is well", lambda p: p["Kind"] != "data-failed-over")
        for p in self.problems():
            if p["Kind"] == "data-failed-over":
                self.swarm(*p["Remedy"].split(": swarm ")[1].split(";")[0].split())
        self.wait_until("nothing is left", bool)

    def notifications(self):
        return [p for q in self.receiver.asked for p in json.loads(q.body)["Problems"]]

    # ---- the opening ----

    def load(self, layout, name):
        m = self.c.hosts[0]
        m.swarm("image", "load", "-i", layout)
        m.swarm("image", "tag", os.path.basename(layout), name)

    def open(self):
        m, python = routes.prepare(self.c), images.python(self.c.dir)
        with open(REPO + "/test/host/apps/shop.py") as f:
            images.sh("umoci", "config", "--image", python + ":latest", *(
                "--config.cmd=" + w for w in ("python3", "-c", f.read(), "1")))
        self.load(python, "localhost/shop:1")
        self.load(images.postgres(self.c.dir), "localhost/postgres:1")
        self.zone.records[NAME, acme.A] = ADDRESS
        self.receiver.first = lambda q: q.send(200, b"ok")
        run("ip", "addr", "add", VISITOR + "/32", "dev", BRIDGE)
        m.swarm("address", "create", "shop", ADDRESS)
        self.bucket.use(self.c)
        self.deploy(0)
        m.swarm("update", "--backup-volumes", "* * * * *")
        wait_for("it has its certificate", lambda: acme.cert(m, NAME).get("Chain"))
        self.standby_host()
        m.swarm("notify", "add", "--url-file", "-", "ops",
                stdin=self.receiver.url.encode())
        doors = [(h.ip, 443) for h in self.c.hosts] + [(ADDRESS, 443), (ADDRESS, PORT)]
        self.visitors = [Visitor(*door, self.ca.root()) for door in doors]


class Bucket(backups.S3):
    """S3 keeps nothing of an upload that fails. rclone keeps a part, and lists it
    after its next start, so one fault would damage the backups during the next."""

    def stop(self, *_):
        super().stop()
        for f in pathlib.Path(self.dir, "bucket").rglob("*"):
            if f.is_file() and not self.is_whole(f.name, f.read_bytes()):
                f.unlink()

    @staticmethod
    def is_whole(name, content):
        """restic names each file but one by its hash."""
        return content and name in ("config", hashlib.sha256(content).hexdigest())


@contextlib.contextmanager
def shop():
    with acme.cluster_with_ca(3, kind=DiskCluster) as (c, ca, zone), \
            Bucket(c) as bucket, Odd(address=acme.HERE, port=8081) as receiver, \
            contextlib.ExitStack() as visits:
        s = Shop(c, ca, zone, bucket, receiver)
        s.open()
        for v in s.visitors:
            visits.enter_context(v)
        s.wait_well()
        yield s


# ---- faults ----

@dataclasses.dataclass
class Fault:
    """cause and remedy are patterns, in which HOST is the fault's host. cause
    must be in the text "KIND: NAME: CAUSE" of a problem. The group of remedy is
    a command, which is run on that host; without one, the fault's own end does
    what the remedy says. lapse_s is the time of a protection's check."""
    inject: object
    cause: str
    remedy: str
    lapse_s: int = 0


def fault(into, cause, remedy, lapse_s=0):
    """Decorates a generator, and adds it to the list into."""
    return lambda inject: into.append(Fault(inject, cause, remedy, lapse_s)) or inject


def names(f, host, p):
    return re.search(f.cause.replace("HOST", str(host)),
                     f"{p['Kind']}: {p['Name']}: {p['Cause']}")


def watch(s, f, host):
    """Returns the problem that names the cause, or None if none is needed."""
    end = time.monotonic() + (f.lapse_s or TIMEOUT_S)
    while True:
        is_late, found = time.monotonic() > end, s.problems()
        for p in found:
            if names(f, host, p):
                return p
        if is_late:
            check(not f.lapse_s and not s.suffering(CALM_S),
                  f"silence: {s.suffering(CALM_S)}, and {found}")
            return None
        time.sleep(0.5)


def follow(s, f, host, p):
    """Returns whether the remedy had a command, which has worked."""
    reported = re.search(f.remedy.replace("HOST", str(host)), p["Remedy"])
    check(reported, f"a wrong remedy: {p}")
    if not reported.groups():
        return False
    host.inside("env", "SWARM_HOST=" + host.host, "sh", "-c",
                f'swarm() {{ {SWARM} "$@"; }}; {reported[1]}')
    s.wait_until("the remedy works: " + reported[1], lambda x: names(f, host, x))
    return True


def try_fault(s, f):
    """Returns what has become of it."""
    inject = f.inject(s)
    host, began = next(inject), time.monotonic()
    try:
        p = watch(s, f, host)
        took = time.monotonic() - began
        if p is None:
            last = max(v.failed_at for v in s.visitors)
            return f"ended after {last - began:.0f} s" if last > began else "harmless"
        has_command = follow(s, f, host, p)
        remedies.FOLLOWED.add(p["Kind"])  # wait_well() sees the problem end
        return (f"{p['Kind']} after {took:.0f} s"
                + (", repaired as printed" if has_command else "")
                + f"\n#   {p['Name']}: {p['Cause']}\n#   {p['Remedy']}")
    finally:
        next(inject, None)
        s.wait_well()


def try_faults(faults):
    """A fault that fails may leave traces, so the next one gets a new shop."""
    left = [f for f in faults if re.search(os.environ.get("FAULTS", ""),
                                           f.inject.__name__)]
    failed = []
    while left:
        with shop() as s:
            try:
                while left:
                    name = left[0].inject.__name__
                    print(f"# {name}: {try_fault(s, left.pop(0))}", flush=True)
            except Failed:
                failed.append(name)
                print(f"# {name}: FAILED\n{traceback.format_exc(0)}", flush=True)
    check(not failed, f"the cluster was silent or wrong about {failed}")
