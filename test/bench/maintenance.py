"""maintenance.py - reboots of the three hosts of a Django shop, while a visitor
places an order every 100 ms. The comparison is a power cut of the shop's host.

The shop has nginx, gunicorn with an uploads volume, and PostgreSQL, and fails
over automatically. The visitor tries the next host after 250 ms, as with several
DNS records. The wait is the sum of all gaps of more than a second between good
answers.

The part "visitors" adds visitors who behave like most real clients: they ask
Unbound, try only the first address, and give up after 10 s. The cluster keeps the
records in BIND, with Lexicon. Unbound is made to fetch them again twice a second
until they change, so it serves the old ones for a whole TTL, which is the worst
case. The host that loses its power has the shop, the floating address and the
leader. The reboots run on a second cluster at the same time."""
import contextlib
import http.client
import itertools
import os
import random
import socket
import subprocess
import threading
import time
from collections.abc import Iterator

import data
import dns_providers
import hosts
import images
import routes
from acme import HERE
from cluster import NET
from hosts import say
from node import SWARM, Meanwhile, check, wait_for
from release_speed import fill_python
from rollouts import OwnCluster, wait_end

HOST, ENOUGH_S, BOOT_S = "shop.test", 180, 1 if hosts.QUICK else 30
FILES = {"compose.yaml": """name: shop
x-protect: failover
services:
  web:
    image: localhost/python:1
    command: python3 -m gunicorn shop:application --chdir /app --bind 0.0.0.0:8000 --workers 2
    restart: unless-stopped
    volumes: ["./shop.py:/app/shop.py:ro", "media:/media"]
    depends_on: {db: {condition: service_healthy}}
  nginx:
    image: localhost/nginx:1
    restart: unless-stopped
    entrypoint: [/usr/sbin/nginx, -c, /shop.conf]
    volumes: ["./nginx.conf:/shop.conf:ro", "media:/media:ro"]
    depends_on: [web]
    x-routes: [{host: shop.test, port: 80, tls: "off"}]
  db:
    image: localhost/postgres:1
    restart: unless-stopped
    stop_signal: SIGINT
    volumes: ["data:/data"]
    healthcheck: {test: "psql -h localhost -U postgres -c 'select 1'", interval: 10s}
volumes: {media: {}, data: {}}
""", "nginx.conf": """daemon off; pid /tmp/pid; error_log stderr; events {}
http { access_log off; server { listen 80; location / { proxy_pass http://web:8000; } } }
""", "shop.py": """import os
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path
settings.configure(ROOT_URLCONF=__name__, SECRET_KEY="x", ALLOWED_HOSTS=["*"], TIME_ZONE="UTC",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db",
                           "NAME": "postgres", "USER": "postgres", "CONN_MAX_AGE": 60}})
application = get_wsgi_application()
def order(request, n):
    open(f"/media/{n}", "w").close()
    connection.cursor().execute("insert into orders values (%s)", [n])
    return HttpResponse()
def inventory(request):
    rows = connection.cursor()
    rows.execute("create table if not exists orders (n int); select n from orders")
    return HttpResponse(" ".join(str(n) for n, in rows if os.path.exists(f"/media/{n}")))
urlpatterns = [path("order/<int:n>", order), path("inventory", inventory)]
"""}


def ask(c, path):
    """Returns None unless the status is 200."""
    for h in random.sample(c.hosts, len(c.hosts)):
        with contextlib.suppress(OSError):
            sock = socket.create_connection((h.ip, 80), 0.25)
            break
    else:
        return None
    with contextlib.suppress(OSError, http.client.HTTPException), \
            contextlib.closing(http.client.HTTPConnection(HOST)) as client:
        sock.settimeout(35)
        client.sock = sock
        client.request("GET", path)
        answer = client.getresponse()
        return answer.read().decode() if answer.status == 200 else None
    return None


class Visitor(Meanwhile):
    """Each order has its own connection, and waits for no other."""
    numbers = itertools.count()

    def __init__(self, c):
        super().__init__()
        self.c, self.answers, self.threads = c, [], []

    def visit(self, number):
        is_good = ask(self.c, f"/order/{number}") is not None
        self.answers.append((time.monotonic(), number, is_good))

    def run(self):
        while not self.done.wait(0.1):
            self.threads.append(threading.Thread(
                target=self.visit, args=(next(self.numbers),), daemon=True))
            self.threads[-1].start()
        for thread in self.threads:
            thread.join()

    def await_steady(self):
        had = len(self.answers)
        wait_for("the shop answers", lambda: [
            is_good for _, _, is_good in self.answers[had:][-30:]] == [True] * 30, ENOUGH_S)


def deploy(c, names=()):
    """The shop also gets routes with these names."""
    m = routes.prepare(c)
    for name, layout in (("python", images.layout(c.dir, "python", fill_python,
                                                  ["--config.env", "PATH=/usr/bin:/bin"])),
                         ("nginx", images.nginx(c.dir)), ("postgres", images.postgres(c.dir))):
        m.swarm("image", "load", "-i", layout)
        m.swarm("image", "tag", name, f"localhost/{name}:1")
    os.mkdir(c.dir + "/shop")
    more = "".join(f'{{host: {name}, port: 80, tls: "off"}}, ' for name in names)
    for name, text in FILES.items():
        text = text.replace("x-routes: [", "x-routes: [" + more)
        data.put(f"{c.dir}/shop/{name}", text.encode())
    m.deploy("shop", file=c.dir + "/shop/compose.yaml")
    wait_for("the shop answers", lambda: ask(c, "/inventory") is not None, ENOUGH_S)


def power_cut(h):
    h.power_off()
    time.sleep(BOOT_S)
    h.boot()


def reboot(h):
    h.inside(SWARM, "host-down", "--run", h.run)
    power_cut(h)


def reboot_all(c):
    c.hosts[0].swarm("node", "reboot", "--all", "--detach")
    for _ in c.hosts:
        reboot(wait_for("a host reboots", lambda: next(
            (h for h in c.hosts if os.path.exists(h.run + "/off")), None), ENOUGH_S))
    wait_end(c.hosts[0], "reboot")


def event(c, what, action, goal=None):
    """Returns the wait. action gets the host of the database."""
    c.wait_ready(seconds=ENOUGH_S)
    data.standby(c, "shop_data", time.time(), armed=True)
    with Visitor(c) as v:
        v.await_steady()
        action(data.home(c, "shop_db"))
        v.await_steady()
    good = sorted(at for at, _, is_good in v.answers if is_good)
    wait = sum(b - a for a, b in zip(good, good[1:]) if b - a > 1)
    kept = set(wait_for("the inventory", lambda: ask(c, "/inventory")).split())
    say(f"{what}: wait", f"{wait:.1f} s", goal or "")
    say(f"{what}: failed requests", len(v.answers) - len(good))
    say(f"{what}: lost orders", sum(is_good and str(n) not in kept for _, n, is_good in v.answers),
        "at most 0" if goal else "")
    return wait


def measure():
    with OwnCluster(3) as c:
        deploy(c)
        event(c, "node reboot --all", lambda _: reboot_all(c), "at most 10")
        clean = event(c, "sudo reboot", reboot, "at most 5")
        cut = event(c, "power cut", power_cut)
        say("sudo reboot / power cut", f"{clean / cut:.2f}")


# ---- visitors who use only the first address --------------------------------

RESOLVER, FLOATING, DEADLINE_S = "127.0.0.1", NET + "50", 10
NAMES = {"kept records": "kept.example.com", "floating address": "floating.example.com",
         "load balancer": "balanced.example.com"}
KEPT, PATIENT = NAMES["kept records"], "patient"
UNBOUND = """server:
    interface: {resolver}
    directory: {where}
    chroot: ""
    username: ""
    pidfile: ""
    use-syslog: no
    do-ip6: no
    module-config: iterator
    rrset-roundrobin: yes
stub-zone:
    name: "."
    stub-addr: {server}
stub-zone:
    name: example.com
    stub-addr: {server}
remote-control:
    control-enable: yes
    control-interface: {where}/unbound.sock
"""
# The settings of man/guide/reachable.md.
BALANCER = f"""defaults
    mode http
    timeout connect 2s
    timeout client 5m
    timeout server 5m
    option redispatch 1
listen shop
    bind {HERE}:80
    option httpchk GET /.well-known/swarm/health
"""


def cached() -> list[str]:
    return sorted(dns_providers.answers_of(RESOLVER, KEPT))


class Refresher(Meanwhile):
    """Keeps Unbound's copy of the records new for as long as it is correct."""

    def __init__(self, where: str) -> None:
        super().__init__()
        self.control = where + "/unbound.sock"

    def run(self) -> None:
        while not self.done.wait(0.5):
            if cached() != dns_providers.lookup(KEPT):
                continue
            with socket.socket(socket.AF_UNIX) as s:
                s.connect(self.control)
                s.sendall(f"UBCT1 flush {KEPT}\n".encode())
                check(s.recv(100) == b"ok\n", "Unbound has not dropped the records")
            cached()


def ask_first(name: str, path: str) -> bool:
    end = time.monotonic() + DEADLINE_S
    with contextlib.suppress(OSError, IndexError, http.client.HTTPException), contextlib.closing(
            http.client.HTTPConnection(dns_providers.answers_of(RESOLVER, name)[0],
                                       timeout=DEADLINE_S)) as client:
        client.request("GET", path, headers={"Host": name})
        client.sock.settimeout(max(end - time.monotonic(), 0.001))
        return client.getresponse().status == 200
    return False


class NewVisitor(Visitor):
    """Its answers have the times at which the visits began."""

    def __init__(self, c: OwnCluster, way: str) -> None:
        super().__init__(c)
        self.way, self.served_at = way, []

    def visit(self, number: int) -> None:
        began, path = time.monotonic(), f"/order/{number}"
        is_good = ask(self.c, path) is not None if self.way == PATIENT else \
            ask_first(NAMES[self.way], path)
        self.answers.append((began, number, is_good))
        if is_good:
            self.served_at.append(time.monotonic())

    def failures(self, since: float = 0) -> list[float]:
        return sorted(at - since for at, _, is_good in self.answers if not is_good and at > since)


@contextlib.contextmanager
def visited(c: OwnCluster, *ways: str) -> Iterator[dict[str, NewVisitor]]:
    c.wait_ready(seconds=ENOUGH_S)
    data.standby(c, "shop_data", time.time(), armed=True)
    with contextlib.ExitStack() as stack:
        crowd = {way: stack.enter_context(NewVisitor(c, way)) for way in (*ways, PATIENT)}
        for v in crowd.values():
            v.await_steady()
        yield crowd
        time.sleep(5)
        for v in crowd.values():
            v.done.set()
    for way, v in crowd.items():
        check(all(is_good for _, _, is_good in sorted(v.answers)[-30:]), f"{way}: no recovery")


@contextlib.contextmanager
def public_shop(workers: int) -> Iterator[OwnCluster]:
    """The shop runs on the first host, which leads. The workers only have a proxy."""
    with OwnCluster(3, workers) as c, contextlib.ExitStack() as stack:
        m = c.hosts[0]
        provider, variables, _ = stack.enter_context(dns_providers.bind(c.dir, [
            *(("kept", h.ip) for h in c.hosts), ("floating", FLOATING), ("balanced", HERE)]))
        stack.enter_context(dns_providers.running(
            c.dir, "/usr/sbin/unbound", "-d", "-c", dns_providers.write(
                c.dir + "/unbound.conf", UNBOUND.format(resolver=RESOLVER, server=HERE, where=c.dir))))
        for h in c.hosts:
            m.swarm("node", "update", "--label-add", f"swarm.public-address={h.ip}",
                    "--availability", "active" if h is m else "pause", h.name)
        dns_providers.load_lexicon(c)
        deploy(c, NAMES.values())
        for h in c.hosts[1:3]:
            m.swarm("node", "activate", h.name)
        m.swarm("dns", "set", "--image", dns_providers.IMAGE, "--credentials", "-", provider,
                stdin=variables.encode(), timeout=ENOUGH_S)
        check(cached() == [h.ip for h in c.hosts], cached())
        with Refresher(c.dir) as refresher:
            yield c
            check(refresher.is_alive(), "the cache was not at its worst")


def say_failures(what: str, crowd: dict[str, NewVisitor]) -> None:
    for way, v in crowd.items():
        say(f"{what}, {way}: failed", f"{len(v.failures())} of {len(v.answers)}", "at most 0")


def reboots() -> None:
    with public_shop(0) as c:
        with visited(c, "kept records") as crowd:
            began = time.monotonic()
            reboot_all(c)
            say("node reboot --all, with kept records", f"{time.monotonic() - began:.0f} s")
        say_failures("node reboot --all", crowd)


def removal(c: OwnCluster) -> None:
    """Follows man/guide/hosts.md."""
    with visited(c, "kept records") as crowd:
        h = c.hosts[3]
        h.swarm("leave", timeout=ENOUGH_S)
        h.power_off()
        wait_for("it is down", lambda: c.hosts[0].node(h)["Status"]["State"] == "down")
        c.hosts[0].swarm("node", "rm", h.name)
    say_failures("removing a host", crowd)
    c.hosts.remove(h)


def cut_leader(c: OwnCluster) -> None:
    m = c.hosts[0]
    m.swarm("address", "create", "web", FLOATING)
    wait_for("all hosts can take the address", lambda: "3/3" in m.swarm("address", "ls"))
    m.swarm("address", "move", "web", m.name)
    config = BALANCER + "".join(f"    server {h.name} {h.ip}:80 check\n" for h in c.hosts)
    with dns_providers.running(c.dir, "/usr/sbin/haproxy", "-db", "-f", dns_providers.write(
            c.dir + "/balancer.cfg", config)), visited(c, *NAMES) as crowd:
        check(c.leader() is m and data.home(c, "shop_db") is m, "the first host has lost a role")
        cut = time.monotonic()
        m.power_off()
        wait_for("its record is deleted", lambda: m.ip not in dns_providers.lookup(KEPT), ENOUGH_S)
        say("power cut: the record is deleted after", f"{time.monotonic() - cut:.1f} s")
        wait_for("its record has expired", lambda: m.ip not in cached(), ENOUGH_S)
    ended = min(at for v in crowd.values() for at in v.served_at if at > cut + 1)
    say("power cut: the failover ends after", f"{ended - cut:.1f} s")
    for way, v in crowd.items():
        failures = v.failures(cut)
        say(f"power cut, {way}: failed", len(failures))
        say(f"power cut, {way}: the last failure", f"{max(failures, default=0):.1f} s",
            "at most 100" if way == "kept records" else "")
    say("power cut, floating address: failed after the failover",
        len(crowd["floating address"].failures(ended)), "at most 0")


def visitors() -> None:
    with subprocess.Popen([*hosts.LEASH, *hosts.isolated("maintenance", "reboots")]) as other:
        try:
            with public_shop(1) as c:
                removal(c)
                cut_leader(c)
        except BaseException:
            other.terminate()
            raise
    check(other.returncode == 0, "the reboots have failed")
