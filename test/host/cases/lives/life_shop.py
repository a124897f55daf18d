"""life_shop.py - a project, a model of what it must serve, and the operator's daily
commands. See test_lives.py."""
import contextlib
import http.client
import itertools
import json
import os
import random
import re
import time
from datetime import datetime

import routes
from life_hosts import IMAGE
from node import Meanwhile, check, wait_for

RUNNING, STOPPED, DOWN = "running", "stopped", "down"
SERVES_S = 20  # after a command has succeeded
RECOVERS_S = 150  # after a failure
CLOCK_S = 1  # messages round times to seconds


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


class Shop(Meanwhile):
    """Its thread is a customer. confirmed has the time at which each order and upload
    was confirmed. versions has the versions that the site may answer with."""

    def __init__(self, c, name, seed):
        super().__init__()
        self.c, self.stack, self.folder = c, name, f"{c.dir}/{name}"
        self.dice = dice = random.Random(seed)
        self.data = dice.choice(["data:/data", "./data:/data", "/data"])
        self.uploads = dice.choice([None, "uploads:/uploads", "./uploads:/uploads"])
        self.replicas = dice.choice([1, 2])
        self.has_check, self.has_job = dice.random() < 0.6, dice.random() < 0.4
        self.version = self.db_version = 1
        self.state, self.versions = DOWN, set()
        self.confirmed = {"order": {}, **({"upload": {}} if self.uploads else {})}
        os.mkdir(self.folder)
        c.say(name, {k: v for k, v in vars(self).items()
                     if k in ("data", "uploads", "replicas", "has_check", "has_job")})

    def type(self, line, **how):
        return self.c.type(line, self.folder, **how)

    def save(self, broken=None, mistake=None):
        def service(version, **more):
            return {"image": IMAGE, "command": ["/bin/shop"], "init": True,
                    "restart": "unless-stopped", "environment": {"VERSION": str(version)}, **more}
        web = service(self.version, deploy={"replicas": self.replicas},
                      volumes=[self.uploads] if self.uploads else [],
                      depends_on={"db": {"condition": "service_started"}})
        web["x-routes"] = ["${COMPOSE_PROJECT_NAME}.localhost:8000"]
        services = {"db": service(self.db_version, volumes=[self.data]), "web": web}
        if self.has_check:
            web["healthcheck"] = {"test": "busybox wget -qO- 127.0.0.1:8000", "interval": "10s"}
        if self.has_job:
            services["migrate"] = service(self.version, restart="no", depends_on=["db"],
                                          command=["sh", "-c", 'sleep 2; test -z "$$CRASH"'])
            web["depends_on"]["migrate"] = {"condition": "service_completed_successfully"}
        if broken:
            services[broken] |= mistake
        named = [m.split(":")[0] for m in (self.data, self.uploads) if m and m[0].isalpha()]
        with open(self.folder + "/compose.yaml", "w") as f:
            json.dump({"x-protect": "failover", "services": services,
                       "volumes": {name: {} for name in named}}, f)

    def volumes(self):
        return [v for v in self.c.get("/swarm/volumes").get("Volumes", [])
                if v["Name"].startswith(self.stack + "_")]

    # ---- the customer ----

    def ask(self, query, stack=None):
        """Returns the numbers of a complete answer, or None."""
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(
                routes.Client(random.choice(self.c.present()),
                              f"https://{stack or self.stack}.localhost/?{query}",
                              seconds=10)) as client:
            words = client.ask().body.split()
            if words[-1:] == [b"ok"]:
                return [int(word) for word in words[:-1]]
        return None

    def run(self):
        for number, what in enumerate(itertools.cycle(self.confirmed)):
            if self.done.wait(1):
                return
            if self.ask(f"{what}={number}") is not None:
                self.confirmed[what][number] = time.time()

    # ---- the model ----

    def forget(self, since):
        """Later writes may be missing from now on."""
        for confirmed in self.confirmed.values():
            for number, at in list(confirmed.items()):
                if at > since - CLOCK_S:
                    del confirmed[number]

    def missing(self, before, stack=None):
        """Returns when each write that the site lacks was confirmed."""
        found = []
        for what, confirmed in self.confirmed.items():
            stored, = wait_for(f"{stack or self.stack} lists its {what}s", lambda what=what: (
                got := self.ask(what + "s", stack)) is not None and [set(got)], SERVES_S)
            found += [at for n, at in list(confirmed.items()) if at < before and n not in stored]
        return sorted(at - self.c.began for at in found)

    def wait_serving(self, within_s):
        def serves():
            time.sleep(0.3)
            return set(self.ask("") or [0]) <= self.versions and self.ask("order=-1") is not None
        wait_for(f"{self.stack} takes orders in version {self.versions}", serves, within_s)

    def verify(self, within_s=SERVES_S):
        if self.state != RUNNING:
            check(self.ask("order=-1") is None, f"{self.stack} takes orders while {self.state}")
            return
        self.wait_serving(within_s)
        lost = self.missing(time.time())
        check(not lost, f"{self.stack} has lost the writes of these seconds: {lost}")

    def wait_protected(self, since):
        """Waits until all volumes can fail over with the writes before since."""
        def is_ready():
            time.sleep(1)
            return all(any(s["Armed"] and not s["Down"] and "AsOf" in s and
                           seconds(s["AsOf"]) > since for s in v.get("Standbys", []))
                       for v in self.volumes())
        wait_for(f"{self.stack} is ready for a failover", is_ready, RECOVERS_S)

    def verify_failover(self, synced_at):
        """Only writes after the last sync may be lost, and a problem must say so."""
        self.wait_serving(RECOVERS_S)
        if self.missing(time.time()):
            wait_for(f"a problem reports the loss in {self.stack}", lambda: any(
                p["Kind"] == "data-failed-over" and p["Name"].startswith(self.stack + "_") and
                seconds(p["Since"]) > synced_at for p in self.c.problems()), SERVES_S)
            self.forget(synced_at)
        self.verify()

    # ---- the operator's commands ----

    def up(self):
        self.save()
        self.type("compose up -d")
        self.state, self.versions = RUNNING, {self.version}

    def bump(self):
        self.version += 1
        self.db_version += self.dice.random() < 0.35

    def release(self):
        self.bump()
        self.up()

    def broken_release(self):
        crash = {"environment": {"CRASH": "1"}}
        self.bump()
        self.save(*self.dice.choice([("web", crash), ("web", {"command": ["/bin/typo"]}),
                                     ("db", crash), *[("migrate", crash)] * self.has_job]))
        self.type("compose up -d", ok=False)

    def interrupted_release(self):
        self.bump()
        self.save()
        self.type("compose up -d", ok=None, interrupt_s=self.dice.choice([1, 2, 3, 5, 8]))
        self.dice.choice([self.up, self.release])()

    def roll_back(self, flags=""):
        before = self.versions
        self.release()
        said = self.type("rollback " + flags)
        self.versions = before
        return said

    def roll_back_data(self):
        times = re.findall(r"state at (\S+Z)", self.roll_back("--with-data -f"))
        check(times, "the rollback does not say which writes it undoes")
        self.forget(min(map(seconds, times)))

    def stop(self):
        self.type(self.dice.choice(["stack stop", "compose stop", "compose stop db",
                                    "compose kill"]))
        self.state = STOPPED

    def start_again(self):
        self.type(self.dice.choice(["stack start", "compose start", "compose restart"]))
        self.state = RUNNING

    def down(self):
        self.type("compose down")
        self.state = DOWN

    def delete_by_mistake(self):
        for line in re.findall(r'"swarm (volume undelete [^"]+)"', self.type("compose down -v")):
            self.type(line)
        self.up()

    def scale(self):
        self.save()
        self.type(f"compose scale web={self.dice.choice([1, 2, 3])}")
        self.versions = {self.version}

    def preview(self):
        name, began = self.stack + "-pr", time.time()
        self.save()
        self.type(f"stack deploy --data-from {self.stack} {name}")
        lost = self.missing(began, name)
        check(not lost, f"{name} lacks the writes of these seconds: {lost}")
        self.type(f"stack rm --volumes --detach=false {name}")

    def move(self):
        v = self.dice.choice(self.volumes())
        to = self.dice.choice([h for h in self.c.members if h.id != v["NodeID"]])
        self.type(f"volume move {v['Name']} {to}")

    def restore_volume(self):
        name, began = self.dice.choice(self.volumes())["Name"], time.time()
        self.type("volume backup " + name)
        self.type("volume restore -f --together " + name)
        self.forget(began)

    def act(self):
        weights = dict(ALWAYS) | (WHILE_STOPPED if self.state == STOPPED else {})
        if self.state == RUNNING:
            weights |= WHILE_RUNNING | ({} if self.c.away else WITH_ALL_HOSTS)
        verb = self.dice.choices(list(weights), list(weights.values()))[0]
        self.c.say(f"==== {self.stack}: {verb.__name__}")
        verb(self)
        self.verify()


ALWAYS = {Shop.up: 1, Shop.release: 3}
WHILE_STOPPED = {Shop.start_again: 4, Shop.down: 1}
WHILE_RUNNING = {Shop.broken_release: 3, Shop.interrupted_release: 2, Shop.roll_back: 2,
                 Shop.stop: 2, Shop.down: 1.5, Shop.scale: 1}
WITH_ALL_HOSTS = {Shop.roll_back_data: 3, Shop.delete_by_mistake: 1, Shop.preview: 2,
                  Shop.move: 3, Shop.restore_volume: 2}
