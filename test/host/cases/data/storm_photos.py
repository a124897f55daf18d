"""storm_photos.py - the storm's protected shop. It also has uploads that rows refer
to, RabbitMQ, and two workers with long-lived connections (apps/photos.py)."""
import json
import shutil
import time

import data
import images
import storm
from node import REPO, Skipped, check, wait_for
from test_databases import client

SITE = "photos.localhost"
JOB_S = 3
RECOVERY_S = 240
FAILOVER_S = 30  # from the loss of a host
LOCKED = "from pg_locks join pg_stat_activity using (pid) where locktype = 'advisory' and granted"


def app(role, **keys):
    with open(REPO + "/test/host/apps/photos.py") as f:
        return {"image": "localhost/python:1", "init": True, "restart": "always",
                "entrypoint": ["python3", "-c", f.read(), role],
                "environment": {"TASK": "{{.Task.ID}}"}, **keys}


class PhotoShop(storm.Shop):
    is_protected = True
    volumes = ["data", "files", "mq"]
    move_command = "stack gather --on {} shop"

    def layouts(self):
        if not shutil.which("rabbitmq-server"):
            raise Skipped("apps", "RabbitMQ is not installed: etc/deps.sh apps does that")
        return super().layouts() | {"rabbitmq": images.rabbitmq(self.dir),
                                    "python": images.python(self.dir, "amqp vine psycopg2")}

    def more_services(self):
        return {
            "api": app("api", volumes=["files:/files"], **{"x-routes": [SITE + ":8000"]}),
            "worker": app("worker", deploy={"replicas": 2,
                                            "placement": {"max_replicas_per_node": 1}}),
            "mq": {"image": "localhost/rabbitmq:1", "restart": "always", "hostname": "mq",
                   "volumes": ["mq:/var/lib/rabbitmq"],
                   "healthcheck": {"test": "nc 127.0.0.1 5672 -e busybox true", "interval": "10s",
                                   "start_period": "5m", "start_interval": "3s"}}}

    def open(self):
        super().open()
        wait_for("the photos have their table", lambda: storm.sql(
            "create table if not exists photos (n int primary key, state text); select 1"))


def ask(method, path=""):
    return client(["curl", "-skfm5", "--noproxy", "*", "-X", method, "--resolve",
                   f"{SITE}:443:{storm.ADDRESS}", f"https://{SITE}/{path}"], 10)


class Uploader(storm.Witness):
    """Succeeds if its upload passes through the API, the queue and a worker.

    sent has the time of each upload, and torn the rows that were ever without their
    file. spread has the times at which the volumes were on several hosts."""

    def __init__(self, shop):
        super().__init__(shop)
        self.sent, self.spread, self.torn, self.states = [], [], set(), {}

    def take_inventory(self):
        if rows := ask("GET"):
            self.states = {n: state for n, state, _ in json.loads(rows)}
            self.torn |= {n for n, _, has_file in json.loads(rows) if not has_file}

    def look(self):
        volumes = (self.shop.get("/swarm/volumes") or {}).get("Volumes", [])
        if len({v["NodeID"] for v in volumes if v["Name"].startswith("shop_")}) > 1:
            self.spread.append(time.time())
        number = len(self.sent)
        self.sent.append(time.time())
        end = time.monotonic() + JOB_S if ask("POST", number) else 0
        while True:
            self.take_inventory()
            if self.states.get(number) == "done" or time.monotonic() > end:
                return self.states.get(number) == "done"
            time.sleep(0.3)

    def await_job(self, what):
        count = len(self.sent)
        wait_for(what, lambda: any(is_done for _, is_done in self.seen[count:]), RECOVERY_S)


def lock_holder(s):
    """Returns the host of the running worker that has the lock, or None."""
    for t in s.manager().live("shop_worker"):
        if storm.sql(f"select 1 {LOCKED} and application_name = '{t['ID']}'"):
            return next(h for h in s.hosts if h.id == t["NodeID"])
    return None


def lose_the_worker(s, uploader):
    """PostgreSQL and RabbitMQ survive, and must notice that their client is dead."""
    def remote_holder():
        time.sleep(0.5)
        h = lock_holder(s)
        if h is not home:
            return h
        storm.sql(f"select pg_terminate_backend(pid)::int {LOCKED}")
        return None
    uploader.await_job("the first job is done")
    home = data.home(s, "shop_db")
    h = wait_for("a worker on another host has the lock", remote_holder, RECOVERY_S)
    s.manager().swarm("address", "move", "web", home.name)
    s.affected.add(h)
    s.say("power_cut of the worker on", h)
    began = time.time()
    for _ in storm.power_cut(s, h):
        wait_for("the dead worker's lock is released",
                 lambda: lock_holder(s) not in (None, h) or time.sleep(0.5), RECOVERY_S)
        uploader.await_job("another worker does a job")
        print(f"# a job was done {time.time() - began:.0f} s after the loss of the worker")
    s.affected.remove(h)
    s.wait_ready()
    wait_for("its proxy runs again", lambda: any(
        route["Proxies"] == len(s.hosts) for route in s.get("/routes") or []), RECOVERY_S)


def check_photos(s, uploader, operator):
    """Volumes may disagree only if they have failed over from different hosts, as
    during "stack gather", which moves one at a time."""
    def is_excused(n):
        return any(0 < at - uploader.sent[n] < storm.MAX_LOSS_S + FAILOVER_S and
                   any(abs(at - t) < FAILOVER_S for t in uploader.spread)
                   for of_volume in list(operator.reported.values()) for at in list(of_volume))
    uploader.await_job("a job is done after the storm")
    last = len(uploader.seen) - 1
    waiting = {n for n, state in uploader.states.items() if state == "queued" and n < last}
    print(f"# {len(uploader.states)} photos; {len(uploader.torn)} were without their file, and "
          f"{len(waiting)} without their job; spread in {len(uploader.spread)} polls")
    check(all(map(is_excused, uploader.torn)), f"rows had no file: {sorted(uploader.torn)}")
    check(all(map(is_excused, waiting)), f"jobs were lost: {sorted(waiting)}")
    check(lock_holder(s), "no running worker has the lock")
