"""maintenance.py - reboots of the three hosts of a Django shop, while a visitor
places an order every 100 ms. The comparison is a power cut of the shop's host.

The shop has nginx, gunicorn with an uploads volume, and PostgreSQL, and fails
over automatically. The visitor tries the next host after 250 ms, as with several
DNS records. The wait is the sum of all gaps of more than a second between good
answers."""
import contextlib
import http.client
import itertools
import os
import random
import socket
import threading
import time

import data
import hosts
import images
import routes
from hosts import say
from node import SWARM, Meanwhile, wait_for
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


def deploy(c):
    m = routes.prepare(c)
    for name, layout in (("python", images.layout(c.dir, "python", fill_python,
                                                  ["--config.env", "PATH=/usr/bin:/bin"])),
                         ("nginx", images.nginx(c.dir)), ("postgres", images.postgres(c.dir))):
        m.swarm("image", "load", "-i", layout)
        m.swarm("image", "tag", name, f"localhost/{name}:1")
    os.mkdir(c.dir + "/shop")
    for name, text in FILES.items():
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
