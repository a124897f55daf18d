"""storm.py - a shop with PostgreSQL and all its protections. A team works on it
through ssh while hosts fail, a writer adds rows, and a visitor calls its site.
test_storm.py judges what they have seen. storm_photos.py extends the shop."""
import collections
import contextlib
import glob
import http.client
import itertools
import json
import random
import re
import subprocess
import time
from datetime import datetime

import backups
import data
import images
import routes
from cluster import NET, DiskCluster, DiskHost
from node import SWARM, Meanwhile, check, check_no_crash, deploy_words, wait_for
from team import Team, TeamHost, tar
from test_databases import client

ADDRESS, SITE = NET + "50", "shop.localhost"
MAX_LOSS_S = 60
COMMAND_S = 240
ORPHAN_S = 60
PSQL = "psql -h /tmp -U postgres -c"
# lost has the times at which each row was sent and confirmed.
Loss = collections.namedtuple("Loss", "lost seen_at")
Rollback = collections.namedtuple("Rollback", "to began ended")


def project(s, web, db, is_bad=False, is_preview=False):
    update = {"monitor": "2s", "failure_action": "rollback"}
    serve = "echo ok >/tmp/index.html; exec busybox httpd -f -p 8000 -h /tmp"
    services = {
        "web": {"image": data.IMAGE, "init": True, "environment": {"VERSION": str(web)},
                "entrypoint": ["sh", "-c", "exit 3" if is_bad else serve],
                "deploy": {"replicas": 2, "update_config": {**update, "order": "start-first"}}},
        "db": {"image": "localhost/postgres:1", "volumes": ["data:/data"],
               "environment": {"VERSION": str(db)}, "restart": "always",
               "healthcheck": {"test": f"{PSQL} 'select 1'", "interval": "10s",
                               "start_period": "2m", "start_interval": "1s"},
               "deploy": {"update_config": update, "labels": {
                   "swarm.point.on-deploy": "true",
                   "swarm.drill.check": f"{PSQL} 'select count(*) from t'"}}}}
    if not is_preview:
        services["web"]["x-routes"] = [SITE + ":8000"]
        services["db"]["ports"] = ["5432:5432"]
    if s.is_protected:
        del services["db"]["deploy"]["labels"]["swarm.point.on-deploy"]
        volumes = ["data"] if is_preview else s.volumes
        return tar({"compose.yaml": json.dumps({
            "x-protect": "failover",
            "services": services if is_preview else services | s.more_services(),
            "volumes": {name: {"labels": {"swarm.max-loss": f"{MAX_LOSS_S}s"}}
                        for name in volumes}})})
    labels = {"swarm.standby": "1", "swarm.standby.every": "15s", "swarm.on-loss": "standby",
              "swarm.max-loss": f"{MAX_LOSS_S}s", "swarm.backup": "*/4 * * * *"}
    return tar({"compose.yaml": json.dumps(
        {"services": services, "volumes": {"data": {"labels": labels}}})})


def sql(text):
    """Returns the numbers of the answer, or None."""
    said = client([max(glob.glob("/usr/lib/postgresql/*/bin/psql")), "-h", ADDRESS,
                   "-U", "postgres", "-qAtc", text], 5)
    return None if said is None else [int(word) for word in said.split()]


class StormHost(TeamHost, DiskHost):
    """It has sshd, and a power cut loses its page cache."""


class Shop(Team, DiskCluster):
    host_type = StormHost
    is_protected = False  # by x-protect, in the place of most labels
    volumes = ["data"]
    move_command = "volume move shop_data {}"

    def __init__(self):
        super().__init__(3, 1, init=())
        self.began, self.versions, self.db_version = time.time(), itertools.count(2), 1
        self.affected, self.previews = set(), set()
        self.rollbacks, self.wrong, self.log = [], [], []
        self.done = collections.Counter()
        self.deployer = self.viewer = self.admin = None

    def more_services(self):
        return {}

    def layouts(self):
        return {"postgres": images.postgres(self.dir)}

    def open(self):
        m = routes.prepare(self)
        backups.to_directory(self, backups.newer("restic"))
        layouts = self.layouts()
        for h in self.hosts:
            data.load(self, h)
            backups.load(self, h)
            for name, layout in layouts.items():
                h.swarm("image", "load", "-i", layout)
                h.swarm("image", "tag", name, f"localhost/{name}:1")
        m.swarm("address", "create", "web", ADDRESS)
        m.swarm(*deploy_words("shop", archive="-"), stdin=project(self, 1, 1),
                timeout=COMMAND_S)
        self.admin, self.viewer = self.user("ann", "admin"), self.user("vic", "viewer")
        self.deployer = self.user("ci", "deployer", "--stack", "shop")
        wait_for("the shop has its table", lambda: sql(
            "create table if not exists t (n int primary key); select 1"))
        data.standby(self, "shop_data", time.time(), armed=True)

    def say(self, *words):
        self.log.append(" ".join([f"{time.time() - self.began:6.1f}", *map(str, words)]))

    def manager(self):
        return random.choice([h for h in self.hosts[:3] if h not in self.affected])

    def get(self, path):
        """Returns None if the manager does not know."""
        with contextlib.suppress(OSError, http.client.HTTPException):
            answer = self.manager().ask("GET", path)
            return answer.json() if answer.status == 200 else None
        return None

    def type(self, user, line, stdin=b""):
        """Returns whether the command has succeeded."""
        self.say(user.name, "types", line)
        argv = [user.dir + "/ssh", "-oControlPath=none", "-oServerAliveInterval=5",
                "-oConnectTimeout=10", f"swarm-api@{self.manager().ip}", line]
        done = subprocess.run(["timeout", str(COMMAND_S), *argv], input=stdin, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.say(line, "exits", done.returncode, done.stdout[-400:].decode(errors="replace"))
        check_no_crash(line, done.returncode, done.stdout.decode(errors="replace"))
        return done.returncode == 0


# ---- the witnesses ----

class Witness(Meanwhile):
    """seen has the time and the result of each look."""
    pause_s = 1

    def __init__(self, shop):
        super().__init__()
        self.shop, self.seen = shop, []

    def look(self):
        raise NotImplementedError

    def run(self):
        while not self.done.wait(self.pause_s):
            result = self.look()
            if not self.seen or self.seen[-1][1] != result:
                self.shop.say(type(self).__name__, "sees", result)
            self.seen.append((time.time(), result))

    def since(self, when):
        return [result for at, result in self.seen if at >= when]


class Visitor(Witness):
    def look(self):
        return client(["curl", "-skfm5", "--noproxy", "*", "--resolve",
                       f"{SITE}:443:{ADDRESS}", f"https://{SITE}/"], 10) == "ok\n"


class Writer(Witness):
    """kept has the confirmed rows that were never seen to be missing."""

    def __init__(self, shop):
        super().__init__(shop)
        self.kept, self.losses = {}, []

    def look(self):
        number, sent_at = len(self.seen), time.time()
        rows = sql(f"insert into t values ({number}); select n from t")
        if rows is None:
            return False
        lost = [self.kept.pop(n) for n in sorted(self.kept.keys() - set(rows))]
        if lost:
            self.losses.append(Loss(lost, time.time()))
            self.shop.say(len(lost), "rows are gone")
        self.kept[number] = sent_at, time.time()
        return True


class Operator(Witness):
    """Reads the problems. reported has the seconds of each loss, by volume and time."""

    def __init__(self, shop):
        super().__init__(shop)
        self.reported = collections.defaultdict(dict)

    def look(self):
        problems = self.shop.get("/swarm/problems")
        for p in problems or []:
            if p["Kind"] == "data-failed-over":
                minutes, seconds = re.search(r"up to (?:(\d+)m)?(\d*)", p["Cause"]).groups()
                at = datetime.fromisoformat(p["Since"]).timestamp()
                self.reported[p["Name"]][at] = 60 * int(minutes or 0) + int(seconds or 0)
        return {"no answer"} if problems is None else {p["Kind"] for p in problems}


# ---- the team's work; each returns whether it went as it should ----

def deploy(s, dice, is_bad=False):
    version = next(s.versions)
    if not is_bad and dice.random() < 0.3:
        s.db_version = version
    return s.type(s.deployer, "compose -p shop --project-archive - up -d --wait-timeout 150",
                  project(s, version, s.db_version, is_bad))


def deploy_a_crash(s, dice):
    if deploy(s, dice, is_bad=True):
        s.wrong.append("a version that crashes was deployed with status 0")
    return True


def exceed_rights(s, dice):
    user, line = dice.choice([(s.viewer, "stack rollback --with-data -f shop"),
                              (s.viewer, "stack stop --stack shop"),
                              (s.deployer, "volume abandon shop_data")])
    if s.type(user, line):
        s.wrong.append(f"{user.name} may {line}")
    return True


def roll_back(s, _):
    return s.type(s.deployer, "stack rollback -q --timeout 150s shop")


def roll_back_data(s, _):
    points = [p for p in s.get("/points") or []
              if (p["Stack"], p["Origin"], p["Phase"]) == ("shop", "deploy", "ready")]
    if not points:
        return False
    p = max(points, key=lambda p: (p["Entry"], p["Number"]))
    as_of = datetime.fromisoformat(p["Snapshots"][0]["AsOf"]).timestamp()
    began = time.time()
    is_done = s.type(s.deployer,
                     f"stack rollback --with-data -f --to {p['Entry']}.{p['Number']} shop")
    # It may continue without a client that has lost its manager.
    s.rollbacks.append(Rollback(as_of, began, time.time() + (0 if is_done else ORPHAN_S)))
    return is_done


def remove_preview(s, name):
    if s.type(s.admin, "stack rm --volumes --detach=false " + name):
        s.previews.discard(name)


def preview(s, _):
    name = f"pr{next(s.versions)}"
    s.previews.add(name)
    runs = s.type(s.admin, f"stack deploy -q --timeout 90s --data-from shop --archive - {name}",
                  project(s, 1, 1, is_preview=True))
    remove_preview(s, name)
    return runs


def restart(s, dice):
    return s.type(s.deployer, "stack restart --timeout 90s --stack shop "
                  + dice.choice(["db", "web"]))


def run_once(s, dice):
    return s.type(s.deployer, "stack run --rm -T --stack shop --entrypoint sleep db "
                  + str(dice.randrange(8)))


def back_up(s, _):
    return s.type(s.admin, "backup create --all -q")


def drill(s, _):
    return s.type(s.admin, "backup drill -q shop")


def move(s, dice):
    return s.type(s.admin, s.move_command.format(dice.choice(s.hosts)))


WORK = {deploy: 5, deploy_a_crash: 2, exceed_rights: 1, roll_back: 1, roll_back_data: 2,
        preview: 2, restart: 1, run_once: 2, back_up: 1, drill: 1, move: 2}


class Colleague(Meanwhile):
    def __init__(self, shop, seed):
        super().__init__()
        self.shop, self.dice = shop, random.Random(seed)

    def run(self):
        while not self.done.wait(self.dice.uniform(5, 30)):
            work = self.dice.choices(list(WORK), list(WORK.values()))[0]
            try:
                self.shop.done[work.__name__] += work(self.shop, self.dice)
            except Exception as e:  # pylint: disable=broad-except
                self.shop.wrong.append(f"{work.__name__}: {e!r}")


# ---- faults: each does its damage, yields, and undoes it ----

def power_cut(_, h):
    h.power_off()
    yield
    h.boot()


def shutdown(s, h):
    client(["nsenter", "-at", str(h.inner), SWARM, "host-down"], COMMAND_S)
    yield from power_cut(s, h)


def dead_daemon(_, h):
    h.kill()
    yield
    h.start()


def partition(s, h):
    h.drop_from(*(other for other in s.hosts if other is not h))
    h.inside("nft", "add chain ip cut out { type filter hook postrouting priority 400; }; "
             "add rule ip cut out ip daddr @from drop")
    yield
    h.heal()


def drain(s, h):
    s.type(s.admin, f"node update --availability drain {h}")
    yield
    s.type(s.admin, f"node update --availability active {h}")


FAULTS = {power_cut: 3, dead_daemon: 3, partition: 3, shutdown: 1, drain: 1}


def choose_victim(s, dice):
    """The database's host is hit most often."""
    volumes = (s.get("/swarm/volumes?name=shop_data") or {}).get("Volumes", [])
    homes = [h for h in s.hosts for v in volumes if v["NodeID"] == h.id]
    return dice.choice([h for h in s.hosts + 3 * homes if h not in s.affected])


def strike(s, dice):
    """One fault in five has a second one within it. Hosts die with the thread
    that has booted them, so this runs in the main one."""
    fault = dice.choices(list(FAULTS), list(FAULTS.values()))[0]
    h = choose_victim(s, dice)
    check(h.is_up(), f"the daemon of {h} has ended on its own")
    s.affected.add(h)
    s.say(fault.__name__, "of", h)
    for _ in fault(s, h):
        time.sleep(dice.choice([1, 4, 10, 30, 45, 60]))
        if len(s.affected) == 1 and dice.random() < 0.2:
            strike(s, dice)
    s.say(fault.__name__, "of", h, "ends")
    s.affected.remove(h)
    s.done[fault.__name__] += 1
