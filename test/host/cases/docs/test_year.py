"""A shop lives through the story in year.md, while customers order.

WITHOUT='upgrade|reboot' leaves out the chapters whose headings match. The fire
needs the pipeline and the dead host, and the migration needs the pipeline."""
import datetime
import json
import os
import re
import shutil
import time

import backups
import beside
import guide
import images
import rollouts
import routes
from customers import TIMEOUT_S, Customers
from machine import HOME, Machines, deb
from node import REPO, check, check_in, real_timeouts, soak_only, wait_for

PAGE = "test/host/cases/docs/year.md"
NAME = "shop.localhost"
NIGHT_S = 120  # the page replaces its schedule of backups
DOCKERFILE = """FROM localhost/python:1
COPY shop.py /
ENTRYPOINT ["python3", "/shop.py", "{}"]
"""
# The runner has the pipeline's key, and neither yours nor the program.
RUNNER = f"""set -e
install -o me -m 600 "$1/ci" {HOME}/.ssh/id_ed25519
echo "$2" | install -o me -m 600 /dev/stdin {HOME}/.ssh/known_hosts
echo "$3" >/etc/hosts
"""


def say(text):
    print(f"# {time.strftime('%T')}: {text}")


class Site(Machines, beside.DockerHosts):
    debians = True  # as the machines install it


class Year(guide.LaptopReader):
    laptop = customers = python = program = containers = outage = None
    since = 0  # requests may fail from this time on
    promised_at = dead_at = 0  # of the last proved copy, and of the loss of its source

    def machines(self, names):
        super().machines(names)
        self.laptop = self.host

    def swarm(self, words):
        return self.laptop.type("swarm " + words)

    def members(self):
        return [h for h in self.c.hosts if h.ip in self.customers.ips and h.holder]

    def records(self, names):
        hosts = [self.named(name) for name in names.split()]
        routes.wait_ready(hosts[0])
        self.customers.ips = [h.ip for h in hosts]

    def count(self, version):
        """The shop has this version and each confirmed order."""
        say(f"all {self.customers.check()} orders")
        routes.equal(self.customers.read()[0], version)

    # ---- Docker, and the pipeline ----

    def give_docker(self, host):
        host.install("runc").sh("groupadd docker && usermod -aG docker me")
        beside.make_private(host)
        beside.start_dockerd(host)
        self.python = self.python or images.python(self.c.dir)
        beside.load_layout(host, self.python, "localhost/python:1")

    def write_version(self, version):
        shutil.copy(REPO + "/test/host/apps/shop.py", self.home)
        self.write("Dockerfile", DOCKERFILE.format(version).encode())
        self.write(".dockerignore", b"*\n!shop.py\n")

    def docker(self, name):
        host = self.named(name)
        self.give_docker(host)
        beside.load_layout(host, images.postgres(self.c.dir), "localhost/postgres:1")
        self.write_version(1)
        host.type("docker build -t localhost/shop:1 . && TAG=1 docker-compose -p shop up -d")
        self.customers = Customers([host.ip], f"http://{NAME}:8000")
        self.customers.excuse(0)
        self.count("1")
        self.since = time.time()

    def taken_over(self, _):
        failed = self.customers.excuse(self.since)
        say(f"{len(failed)} requests have failed in the takeover")
        routes.equal(self.c.hosts[0].type("docker ps -q"), "")
        self.count("1")

    def offline(self, _):
        """Provides the system's images and the bucket."""
        routes.prepare(self.c)
        backups.load(self.c, self.c.hosts[0], backups.newer("restic"))
        self.swarm(f"update --acme-url off --backup-image {backups.IMAGE}")
        self.write("s3.env", backups.CREDENTIALS.encode())
        self.replaced["s3:https://s3.example.com/shop"] = backups.S3.url
        self.replaced["--restore"] = f"--backup-image {backups.IMAGE} --restore"
        self.since = time.time()

    def open(self, _):
        """The old port is closed, and the customers change to the route."""
        with open(self.home + "/root.crt") as f:
            self.customers.root = f.read()
        self.customers.url = "https://" + NAME
        self.records("host1 host2 host3")
        self.customers.excuse(self.since)
        for host in self.members()[1:]:  # with internet, they would pull it
            backups.load(self.c, host)

    def pipeline(self, name):
        self.on(name)
        self.give_docker(self.host)
        self.host.sh(RUNNER, self.home, self.laptop.type("cat ~/.ssh/known_hosts"),
                     self.laptop.type("cat /etc/hosts"))
        self.do("git config --global safe.directory \"$PWD\" && git init -q && "
                "git config user.name me && git config user.email me@localhost")

    def push(self, version):
        self.write_version(version)
        self.do("git add compose*.yaml deploy.sh Dockerfile shop.py && "
                f"git commit -qm 'version {version}'")

    def recorded(self, results):
        rows = [json.loads(line) for line in
                self.swarm("audit --user ci --format json").splitlines()]
        routes.equal([(r["Source"], r["Object"], r["Result"])
                      for r in rows if r["Action"] == "stack deploy"],
                     [("ssh " + self.named("runner").ip, "shop", result)
                      for result in results.split()])

    # ---- the migration ----

    def closing(self, _):
        self.since = time.time()

    def damaged(self, _):
        check(self.customers.compare(lambda: set(map(int, self.swarm(
            "stack exec -q --stack shop db psql -h 127.0.0.1 -Atc 'select n from orders'"
        ).split()))), "the migration has done no harm")

    def maintained(self, _):
        routes.equal({o.status for o in self.customers.excuse(self.since)}, {503})

    # ---- the dead host ----

    def proved_at(self, kind, name):
        """Returns the time that "swarm problems --all" has for a promise, or 0."""
        rows = self.members()[-1].ask("GET", "/swarm/promises").json()
        return max((datetime.datetime.fromisoformat(p["ProvedAt"]).timestamp()
                    for p in rows if p["Kind"] == kind and name in p["Name"]
                    and "ProvedAt" in p), default=0)

    def label_s(self, key):
        with open(self.home + "/compose.override.yaml") as f:
            return int(re.search(key + r": (\d+)s", f.read())[1])

    def move_data(self, name):
        if not re.search(f"shop_data +{name} ", self.swarm("volume ls")):
            self.swarm("volume move shop_data " + name)

    def cut_power(self, hosts, kind, interval_s):
        """Does so late in an interval, when the copy of this kind lacks most."""
        now = time.time()
        self.promised_at = wait_for(f"a new {kind}", lambda: (
            at := self.proved_at(kind, "shop_data")) > now and at or time.sleep(0.5),
            interval_s + TIMEOUT_S)
        wait_for("the interval is nearly over",
                 lambda: time.time() > self.promised_at + 0.8 * interval_s, interval_s)
        self.since = time.time()
        for host in hosts:
            host.unplug()
        self.dead_at = time.time()
        for host in hosts:
            host.power_off()

    def dies(self, name):
        """The host has the database, and is the first of the context. Its A record
        stays."""
        host = self.named(name)
        self.move_data(name)
        wait_for("the standby is armed", lambda: "armed" in self.swarm("volume ls")
                 or time.sleep(1), TIMEOUT_S)
        self.cut_power([host], "standby", self.label_s("swarm.standby.every"))
        self.outage = self.customers.excuse(self.since, but=host.ip)

    def failed_over(self, _):
        """The loss is within the last proof, the problem's figure and the label."""
        said = self.laptop.type("swarm problems", 1)
        check_in("it failed over to a standby", said)
        said_s = int(re.search(r"up\s+to\s+(\d+)s\s+of\s+writes", said)[1])
        check(said_s <= self.label_s("swarm.max-loss"), said)
        lost = self.customers.write_off(max(self.promised_at, self.since - said_s), self.dead_at)
        first = min(o.ended_at for o in self.customers.confirmed().values()
                    if o.sent_at > self.dead_at)
        say(f"the dead host has cost {len(lost)} orders of "
            f"{self.since - min(o.ended_at for o in lost):.1f} s (reported: {said_s} s), "
            f"{len(self.outage)} failed requests, and {first - self.since:.0f} s without orders")

    # ---- upkeep ----

    def running(self):
        return sorted(self.swarm("stack ps -q -f desired-state=running shop").split())

    def release(self, _):
        self.program, self.containers = rollouts.other_build(self.c), self.running()
        deb(self.home, self.program)

    def upgraded(self, _):
        check(self.running() == self.containers, "containers have restarted")
        for host in self.members():
            host.sh('cmp /proc/$(cat /run/systemd/pid)/exe "$1"', self.program)

    def crowd(self, _):
        """The worst case: a web server shares its host with the database."""
        self.move_data(self.swarm("service ps -f desired-state=running "
                                  "--format {{.Node}} shop_web").split()[-1])

    def rebooted(self, _):
        check([h.boots for h in self.members()] == [2] * 3, "not one reboot each")

    # ---- the drill and the fire ----

    def night(self, _):
        wait_for("a backup", lambda: self.proved_at("backup", "shop_data")
                 or time.sleep(1), NIGHT_S + TIMEOUT_S)
        self.since = time.time()

    def drilled(self, _):
        check(self.proved_at("drill", "shop") > self.since, "the drill has proved nothing")
        wait_for("its copy is gone", lambda: "drill" not in self.swarm(
            "stack ls") + self.swarm("volume ls") or time.sleep(1))

    def fire(self, _):
        self.swarm("backup create")  # as the cluster does twice a day
        self.cut_power(self.members(), "backup", NIGHT_S)
        # With internet, the restore would pull restic's image.
        self.swarm("init --install new1")
        backups.load(self.c, self.named("new1"))
        self.swarm("-H ssh://new1 leave --force")

    def restored(self, _):
        """The loss is within the last proof and the schedule's interval."""
        self.customers.excuse(self.since)
        lost = self.customers.write_off(max(self.promised_at, self.since - NIGHT_S), self.dead_at)
        say(f"the fire has cost {len(lost)} orders of "
            f"{self.since - min(o.ended_at for o in lost):.1f} s (a night: {NIGHT_S} s)")


def chapters():
    """Returns the page. Empty lines take the place of what WITHOUT names."""
    with open(f"{REPO}/{PAGE}") as page:
        return re.sub(f"(?ms)^## [^\n]*({os.environ.get('WITHOUT') or '(?!)'}).*?(?=^## |\\Z)",
                      lambda m: "\n" * m[0].count("\n"), page.read())


@soak_only
@real_timeouts
def test_a_year():
    """Only a dead host and a fire lose confirmed orders, and no more than the page
    and the cluster promise. No request fails while the shop is open."""
    with Site() as c, backups.S3(c):
        Year(c).follow(PAGE, chapters())
