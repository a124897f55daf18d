"""agreement.py - compares "swarm status" with what a visitor gets, under faults.

Three managers with public addresses serve a shop over HTTPS, and keep its records
at BIND. A visitor from another network requests the shop at each address that
BIND lists. A minute after a fault, and a minute after its repair, both must agree:

    The visitor's requests   What swarm may say
    all succeed              running; degraded only if a replica is missing
    some fail                degraded, and the exit status is 1
    all fail                 down, and the exit status is 1

A resolver keeps a deleted record for its TTL. So while such an address fails, swarm
may also say what is true of that resolver's visitors.

FAULTS=REGEX selects faults by their names."""
import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import time

import dns_providers
import routes
from cluster import BRIDGE, DiskCluster, run
from node import REPO, SWARM, check, check_no_crash, wait_for
from provider import go_public

NAME, VISITOR = "shop.example.com", "198.51.100.7"
LIMIT_S = 60  # then they must agree
STABLE_S = 9  # for so long
POLL_S, PATIENCE_S, TTL_S, RECOVERY_S = 3, 5, 60, 180
REQUESTS = 4  # at each address, so that a visit meets both replicas

# Who visits after the fault, until the comparison.
STEADY, ONE, NOBODY = "steady visitors", "one visitor", "no visitors"
WORKS, PARTLY, FAILS = "works", "works partly", "fails"


@dataclasses.dataclass
class Fault:
    """inject is a generator: it does the damage, yields, and undoes the damage. harms
    says whether visitors suffer unless the cluster intervenes."""
    inject: object
    visitors: str
    harms: bool
    has_quorum: bool = True


@dataclasses.dataclass
class Word:
    """What swarm says. Without a leader, there is no application."""
    code: int
    text: str
    application: dict

    @property
    def state(self):
        return self.application.get("State", "unknown")

    def says(self, pattern):
        return re.search(pattern + "[^\n]*", self.text) is not None

    def fits(self, experience):
        says_up = self.says(f"Sites up: {NAME}")
        says_trouble = self.says(f"Sites (down|with errors)[a-z ]*: {NAME}")
        if experience == WORKS:
            misses_replica = "missing replicas" in self.application.get("Health", "")
            return not says_trouble and (
                self.state == "running" or self.state == "degraded" and misses_replica)
        if self.code != 1 or says_up:
            return False
        if experience == PARTLY:
            return self.state == "degraded" and not self.says(f"Sites down: {NAME}")
        return self.state == "down"


def experience_of(outcomes):
    """outcomes has a list for each address."""
    successes = [x == 200 for some in outcomes for x in some]
    return FAILS if not any(successes) else WORKS if all(successes) else PARTLY


class Shop:
    """asked is the host at which the operator types commands."""

    def __init__(self, c):
        self.c, self.asked = c, c.hosts[0]
        self.control = pathlib.Path(c.dir, "control")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.listed_at = {}  # by address

    # ---- for faults ----

    def deploy(self, replicas=2, status=200, release=0, **how):
        return self.asked.deploy("shop", stdin=json.dumps({"services": {"web": {
            "image": routes.HOST_IMAGE, "init": True, "restart": "on-failure",
            "entrypoint": ["/usr/bin/python3", "/control/moody.py"],
            "environment": {"HOST": "{{.Node.Hostname}}", "STATUS": str(status),
                            "RELEASE": str(release)},
            "volumes": ["/usr:/usr:ro", f"{self.control}:/control:ro"],
            "x-routes": [{"host": NAME, "port": 8000, "tls": "internal"}],
            "deploy": {"replicas": replicas}}}}).encode(), **how)

    def set_mood(self, mood, where="all"):
        """See apps/moody.py. None restores the usual mood."""
        path = self.control / str(where)
        if mood is None:
            path.unlink()
        else:
            (self.control / "next").write_text(str(mood))
            (self.control / "next").rename(path)

    def web_hosts(self):
        nodes = {t["NodeID"] for t in self.asked.wait_running("shop_web")}
        return [h for h in self.c.hosts if h.id in nodes]

    def follower(self, has_replica=True):
        """Returns a host that does not lead, if possible with or without a replica."""
        self.asked, busy = self.c.leader(), self.web_hosts()
        return max(self.c.followers(), key=lambda h: (h in busy) == has_replica)

    # ---- the visitor ----

    def records(self):
        found = dns_providers.lookup(NAME)
        self.listed_at.update(dict.fromkeys(found, time.monotonic()))
        return found

    def request(self, address):
        """Returns the status, or the error."""
        try:
            with contextlib.closing(http.client.HTTPConnection(NAME)) as client:
                client.sock = socket.create_connection((address, 443), PATIENCE_S, (VISITOR, 0))
                client.sock = self.tls.wrap_socket(client.sock, server_hostname=NAME)
                client.request("GET", "/", headers={"User-Agent": "visitor"})
                answer = client.getresponse()
                return answer.status if answer.read() == b"shop" else f"{answer.status} (proxy)"
        except (OSError, http.client.HTTPException) as e:
            return type(e).__name__

    def visit(self):
        """Returns the outcomes by address: for the listed ones, and for all that a
        resolver may have."""
        listed = self.records()
        cached = [a for a, at in self.listed_at.items() if at > time.monotonic() - TTL_S]
        with concurrent.futures.ThreadPoolExecutor(REQUESTS * len(self.c.hosts)) as pool:
            pending = {a: pool.map(self.request, [a] * REQUESTS) for a in cached}
            outcomes = {a: list(some) for a, some in pending.items()}
        return {a: outcomes[a] for a in listed}, outcomes

    # ---- the operator ----

    def status(self, *words):
        done = subprocess.run([SWARM, "-H", self.asked.host, "status", *words], text=True,
                              capture_output=True, timeout=120, check=False)
        check_no_crash("swarm status", done.returncode, done.stderr)
        return done

    def word(self):
        """The text and the JSON are two commands, so it repeats them after a change."""
        for _ in range(3):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                data = pool.submit(self.status, "shop", "--format", "json")
                text, data = self.status(), data.result()
            word = Word(text.returncode, text.stdout + text.stderr,
                        json.loads(data.stdout)["Application"] if data.returncode == 0 else {})
            if not word.application or word.says(rf"(?m)^shop +\S+ +{word.state} "):
                return word
        return check(False, f"the text and the JSON differ: {word}")

    def wait_served(self):
        wait_for("visitors are served", lambda: time.sleep(1) or
                 experience_of(self.visit()[0].values()) == WORKS, RECOVERY_S)

    def wait_well(self):
        def is_well():
            time.sleep(1)
            return len(self.records()) == len(self.c.hosts) and self.status().returncode == 0
        try:
            wait_for("each host has a record, and there is no problem", is_well, RECOVERY_S)
        finally:
            if self.status().returncode != 0:
                print(self.word().text)
        self.wait_served()

    def open(self, provider, credentials):
        self.control.mkdir()
        shutil.copy(REPO + "/test/host/apps/moody.py", self.control)
        dns_providers.load_lexicon(self.c)
        routes.prepare(self.c)
        self.deploy()
        self.tls.load_verify_locations(cadata=self.asked.swarm("cert", "root"))
        self.asked.swarm("dns", "set", "--image", dns_providers.IMAGE, "--credentials", "-",
                         "--force", provider, stdin=credentials.encode(), timeout=200)


@contextlib.contextmanager
def shop():
    with DiskCluster() as c:
        c.build(0, 3)
        go_public(c.hosts)
        run("ip", "addr", "add", VISITOR + "/32", "dev", BRIDGE)
        # Not every kernel has ESP.
        first = c.hosts[0].init("--encryption", "off", "--acme-url", "off")
        for h in c.hosts[1:]:
            h.join(first, "manager")
        c.wait_ready()
        with dns_providers.bind(c.dir, [("shop", h.ip) for h in c.hosts]) as (name, variables, _):
            s = Shop(c)
            s.open(name, variables)
            yield s


class Comparison:
    """It begins when a fault has been injected or repaired."""

    def __init__(self, s, visitors, has_quorum=True):
        self.s, self.has_quorum = s, has_quorum
        self.began, self.first_records = time.monotonic(), s.records()
        self.is_quiet = visitors != STEADY
        self.has_noticed = self.has_suffered = False
        self.experience = self.story = None
        if visitors == ONE:
            self.has_suffered = s.request(self.first_records[0]) != 200

    def age(self):
        return time.monotonic() - self.began

    def wait_unseen(self):
        """Sends no request until the minute is over, or the cluster has called the site
        down or changed its records."""
        while self.age() < LIMIT_S:
            state, has_moved = self.s.word().state, self.s.records() != self.first_records
            self.has_noticed |= state != "running" or has_moved
            if state == "down" or has_moved:
                return
            time.sleep(min(POLL_S, max(LIMIT_S - self.age(), 0)))

    def agrees(self):
        """A visit takes seconds, so the word after it counts too. That does not hold
        for the first visit to a quiet site, which may be how swarm finds out."""
        words = [self.s.word()]
        listed, cached = self.s.visit()
        if not self.is_quiet:
            words.append(self.s.word())
        self.is_quiet, self.experience = False, experience_of(listed.values())
        experiences = {self.experience, experience_of(cached.values())}
        self.has_suffered |= experiences != {WORKS}
        self.story = (f"after {self.age():.0f} s, it {self.experience} at {len(listed)} "
                      f"addresses, and swarm says {words[0].state}")
        self.details = f"{cached}\n{words[0].text}"
        if not self.has_quorum and all(w.state == "unknown" and w.code == 1 for w in words):
            return True
        return any(w.fits(x) for w in words for x in experiences)

    def is_final(self):
        """A harmless fault may be misjudged later. If a site works partly, the cluster
        may still change its records, or be right only because a replica is missing."""
        return self.has_suffered and self.experience != PARTLY

    def run(self):
        """Returns whether they agree."""
        if self.is_quiet:
            self.wait_unseen()
        since = None
        while True:
            at, before = self.age(), self.experience
            if not self.agrees():
                since = None
                if at >= LIMIT_S:
                    return False
            elif since is None or self.experience != before:
                since = at
            is_stable = since is not None and self.age() >= since + STABLE_S
            if is_stable and (self.is_final() or at >= LIMIT_S) or at >= LIMIT_S + STABLE_S:
                return True
            time.sleep(POLL_S)


def report(name, x, agrees):
    print(f"# {name}: {x.story}" + ("" if agrees else f": THEY DISAGREE\n{x.details}"), flush=True)
    return agrees


def try_fault(s, f):
    """Returns whether they agree during the fault, and after its repair."""
    name, inject = f.inject.__name__, f.inject(s)
    next(inject)
    try:
        x = Comparison(s, f.visitors, f.has_quorum)
        agrees = report(f"{name}, {f.visitors}", x, x.run())
    finally:
        next(inject, None)
    check(x.has_suffered or x.has_noticed if f.harms else x.experience == WORKS,
          f"{name} should {'' if f.harms else 'not '}harm visitors: {x.details}")
    s.wait_served()
    x = Comparison(s, STEADY)
    x.has_suffered = True
    return report(f"{name}, repaired", x, x.run()) and agrees


def try_faults(faults):
    chosen = [f for f in faults if re.search(os.environ.get("FAULTS", ""), f.inject.__name__)]
    wrong = []
    with shop() if chosen else contextlib.nullcontext() as s:
        for f in chosen:
            s.wait_well()
            if not try_fault(s, f):
                wrong.append(f.inject.__name__)
    check(not wrong, f"swarm and the visitor disagree about {wrong}")
