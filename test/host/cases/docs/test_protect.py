"""Real applications live through the tutorial, protect.md, while an author uploads
files. SHOW=1 prints the output of each command, from which the page quotes."""
import contextlib
import json
import os
import re
import time

import acme
import backups
import beside
import guide
import routes
import sites
from customers import TIMEOUT_S
from machine import Machines
from node import REPO, SOAK, Gone, check, long, real_timeouts, soak, soak_only, wait_for
from odd_registry import Odd

PAGE = "man/guide/protect.md"
NAME = "blog.example.com"
NEED_THE_USER = {"health-checks", "memory-limits", "replicas", "heartbeat", "visitors"}


def seconds(span):
    return int(span[:-1]) * {"s": 1, "m": 60, "h": 3600}[span[-1]]


def plain(text):
    """Drops what differs between runs: numbers, and names that come in any order."""
    return re.sub(r"[ ,\d]|\b(db|web|blog_data|blog_html)\b", "", text)


class Hosts(Machines, beside.DockerHosts):
    debians = True  # as the machines install it


class Tutorial(guide.LaptopReader):
    site = None
    said = ""  # by the commands of the last block
    since = 0  # requests may fail from this time on
    may_lose = (0, 0)  # uploads between these times

    def __init__(self, cluster, kind, servers):
        super().__init__(cluster)
        self.kind, self.members = kind, []
        self.zone, self.ca, self.chat, _ = map(servers.enter_context, (
            acme.Zone(), acme.Pebble(cluster.dir), Odd(address=acme.HERE), backups.S3(cluster)))
        self.chat.first = lambda request: request.send(200)

    def do(self, command, status=0):
        said = self.host.type(command, status)
        self.said += said
        if "SHOW" in os.environ:
            print(f"{time.strftime('%T')} $ {command}\n{said}")
        return True

    def check_quotes(self, text):
        """Each line must be in the output. "..." stands for any text."""
        said = plain(self.said)
        for line in text.splitlines():
            check(re.search(".*".join(re.escape(plain(part)) for part in line.split("...")), said),
                  f"{line!r} is not in:\n{self.said}")

    def block(self, language, text):
        if language == "sh":
            self.said = ""
        elif "save" not in self.next and self.kind is sites.WordPress:
            self.check_quotes(text)
        text = re.sub(r"FROM wordpress:\S+", "FROM localhost/web:1", text)
        text = re.sub(r"image: mariadb:\S+", "image: localhost/db:1", text)
        super().block(language, self.kind.files.get(self.next.get("save"), text))

    # ---- in the place of the internet ----

    def machines(self, names):
        super().machines(names)
        for host in self.c.hosts:
            host.sh(f"echo nameserver {acme.HERE} >/etc/resolv.conf")
        self.host.install("runc").sh("groupadd docker && usermod -aG docker me")
        beside.make_private(self.host)
        beside.start_dockerd(self.host)
        beside.load_layout(self.host, self.kind.web_image(self.c.dir), "localhost/web:1")
        self.write("s3.env", backups.CREDENTIALS.encode())
        self.write("url.txt", self.chat.url.encode() + b"/")
        self.replaced = {"s3:https://s3.example.com/blog": backups.S3.url,
                         "blog_data": self.kind.db_volume,
                         "--restore": f"--backup-image {backups.IMAGE} --restore"}

    def offline(self, _):
        """Loads the images that hosts would pull, and names the test's CA."""
        self.members = self.c.hosts[:3]
        first, db = routes.prepare(self.c), self.kind.db_image(self.c.dir)
        backups.load(self.c, first, backups.newer("restic"))
        first.swarm("image", "load", "-i", db)
        first.swarm("image", "tag", os.path.basename(db), "localhost/db:1")
        first.swarm("config", "create", "ca", self.ca.ca)
        first.swarm("update", "--acme-url", acme.URL, "--acme-ca", "ca",
                    "--backup-image", backups.IMAGE)
        self.zone.records[NAME, acme.A] = [h.ip for h in self.members]

    # ---- what must hold ----

    def note_key(self, name):
        self.write(name, re.search(r"SWMREC\S+", self.said)[0].encode())

    def installed(self, _):
        first = self.members[0]
        routes.wait_ready(first)
        self.site = self.kind([h.ip for h in self.members], "https://" + NAME,
                              self.ca.root(), self.host)
        self.site.check()

    def checklist(self, _):
        """The first backup and its drill need no command."""
        first = self.members[0]
        wait_for("a drill", lambda: any(
            "GoodAt" in d for d in first.ask("GET", "/drills").json()), TIMEOUT_S)
        said = self.host.type("swarm doctor --production", 1)
        lacks = set(re.findall(r"production/([\w-]+)", said))
        check(lacks and lacks <= NEED_THE_USER, said)
        self.sound(None)

    def sound(self, _):
        self.failover_s()
        self.until("swarm status")

    def back(self, _):
        """Each living host serves the site, which lacks only what it may lose."""
        dead = next((h.ip for h in self.members if not h.holder), None)
        self.site.excuse(self.since, but=dead)
        away_s = time.time() - self.since
        lost = self.site.lost() and self.site.write_off(*self.may_lose)
        lost_s = max([0] + [self.since - o.ended_at for o in lost])
        print(f"# back after {away_s:.0f} s, without {len(lost)} uploads of {lost_s:.0f} s "
              f"(allowed: {self.may_lose[1] - self.may_lose[0]:.0f} s); "
              f"{self.site.check()} are kept")

    def summary(self, field, pattern):
        """Waits until each line of this field has the pattern. Returns the largest
        of their spans, in seconds."""
        def spans():
            lines = json.loads(next(h for h in self.members if h.holder).swarm(
                "status", "-p", "blog", "--format", "json"))[field]
            found = [re.search(pattern, line) for line in lines]
            if not all(found):
                raise Gone(lines)
            return [seconds(m[1]) for m in found]
        return max(wait_for("the summary has a figure", spans, TIMEOUT_S))

    def failover_s(self):
        return self.summary("IfHostDies", r"automatically; may lose (\w+)")

    # ---- failures ----

    def deploying(self, _):
        self.since = time.time()

    def rewinding(self, _):
        self.may_lose = (self.since, time.time())

    def database(self, name):
        """Moves the stack's volumes to this host, if the database is not there."""
        if not re.search(f"{self.kind.db_volume} +{name} ", self.host.type("swarm volume ls")):
            self.since = time.time()
            self.host.type(f"swarm stack gather --on {name} blog")
            self.may_lose = (0, 0)
            self.back(None)

    def cut_power(self, hosts, reported_s):
        self.since = time.time()
        for host in hosts:
            host.unplug()
        self.may_lose = (self.since - reported_s, time.time())
        for host in hosts:
            host.power_off()

    def dies(self, name):
        """Its A record stays."""
        self.cut_power([self.named(name)], self.failover_s())
        self.back(None)

    def boot(self, name):
        """The alert must come first: none is sent for a loss that was acknowledged."""
        wait_for("an alert", lambda: any(
            b"data-failed-over" in request.body for request in self.chat.asked), TIMEOUT_S)
        super().boot(name)
        self.site.wait_open(None)

    def turns(self, names):
        """Only make soak has the time to lose the other hosts, too."""
        for name in names.split() if SOAK else ():
            self.dies(name)
            self.boot(name)

    def fire(self, _):
        self.cut_power(self.members, self.summary("IfAllHostsAreLost", r"backup \((\w+) old\)"))
        self.members = self.c.hosts[3:6]
        self.site.ips = [h.ip for h in self.members]
        self.zone.records[NAME, acme.A] = self.members[0].ip
        # With internet, the restore would pull restic's image.
        self.host.type("swarm init --install new1")
        backups.load(self.c, self.members[0])
        self.host.type("swarm -H ssh://new1 leave --force")


def follow(kind):
    kind.require()
    with open(f"{REPO}/{PAGE}") as page, Hosts() as c, contextlib.ExitStack() as servers:
        Tutorial(c, kind, servers).follow(PAGE, page.read())


@long
@soak
@real_timeouts
def test_wordpress():
    """With MariaDB in named volumes. The site outlives each host, and all of them.
    It loses no more confirmed uploads than the summary has said."""
    follow(sites.WordPress)


@soak_only
@real_timeouts
def test_gitea():
    """The same with PostgreSQL, and with all data in folders of the project."""
    follow(sites.Gitea)
