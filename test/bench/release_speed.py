"""release_speed.py - everyday releases of a Django shop, by "swarm up" and by
today's Docker Compose, while a visitor sends a request every 100 ms.

The shop has nginx, gunicorn with an uploads volume, a worker, a migration and
PostgreSQL. Its file has no health check for the web service and no update
settings. Each side has one host, and they take turns. Ours is protected, so its
time includes a restore point, and its visitor comes through a route.

A release begins with the command. Its wait is the longest time between two good
answers. Compose does not undo a bad release, so those are only ours. The last
one has no visitors: its outage is measured at a port that bypasses the route."""
import contextlib
import glob
import http.client
import shutil
import statistics
import sys
import threading
import time

import hosts
import images
import routes
from hosts import say
from node import HERE, Meanwhile, wait_for

sys.path.append(HERE + "/cases/data")
import beside  # noqa: E402

ROUNDS = hosts.rounds(3)
UNVISITED_S, SIDE_PORT = 25, 8080
HOST, ENOUGH_S = "shop.test", 120
MODULES = "django asgiref sqlparse pytz gunicorn psycopg2 pkg_resources packaging"
COMPOSE = """name: shop
x-protect: true
x-app: &app
  build: .
  image: localhost/shop
  env_file: .env
services:
  migrate:
    <<: *app
    command: python3 shop.py migrate
    depends_on: {db: {condition: service_healthy}}
  web:
    <<: *app
    command: python3 -m gunicorn shop:application --bind 0.0.0.0:8000 --workers 2
    restart: unless-stopped
    volumes: ["media:/media"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    <<: *app
    command: python3 shop.py worker
    restart: unless-stopped
    volumes: ["media:/media"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  nginx:
    image: localhost/nginx:1
    restart: unless-stopped
    entrypoint: [/usr/sbin/nginx, -c, /shop.conf]
    volumes: ["./nginx.conf:/shop.conf:ro", "media:/media:ro"]
    depends_on: [web]
    %s
  db:
    image: localhost/postgres:1
    restart: unless-stopped
    volumes: ["data:/data"]
    healthcheck: {test: "psql -h localhost -U postgres -c 'select 1'", interval: 10s}
volumes: {media: {}, data: {}}
"""
# Compose may give the new container another address, so nginx asks again.
NGINX = """daemon off; pid /tmp/pid; error_log stderr; events {}
http { access_log off; resolver 127.0.0.11 valid=1s ipv6=off;
  server { listen 80; set $web web; location / { proxy_pass http://$web:8000; } } }
"""
SHOP = """import os, signal, sys
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse
from django.urls import path
settings.configure(ROOT_URLCONF=__name__, SECRET_KEY="x", ALLOWED_HOSTS=["*"], TIME_ZONE="UTC",
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db",
                           "NAME": "postgres", "USER": "postgres"}})
application = get_wsgi_application()
def home(request):
    connection.cursor().execute("select count(*) from orders")
    return HttpResponse("%s " + os.environ["GREETING"])
urlpatterns = [path("", home)]
if sys.argv[1:] == ["migrate"]:
    connection.cursor().execute("create table if not exists orders (n int)")
elif sys.argv[1:] == ["worker"]:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    signal.pause()
"""
BAD = {"crash": ("urlpatterns =", "assert __name__ == '__main__'\nurlpatterns =", 10, 80),
       "500": ("from orders", "from odrers", 5, 80),
       "500 without visitors": ("from orders", "from ordres", 5, SIDE_PORT)}


def fill_python(rootfs):
    stdlib = images.output("/usr/bin/python3", "-c",
                           "import os; print(os.path.dirname(os.__file__))").strip()
    trees = [stdlib] + [path for name in MODULES.split() for path in
                        glob.glob("/usr/lib/python3/dist-packages/" + name)]
    for tree in trees:
        shutil.copytree(tree, rootfs + tree, ignore_dangling_symlinks=True,
                        ignore=shutil.ignore_patterns("test", "config-*", "contrib", "*.po"))
        for library in glob.glob(tree + "/**/*.so", recursive=True):
            if "/config-" not in library:
                images.libraries(library, rootfs)
    for name in "UTC", "Etc/UTC", "tzdata.zi", "zone.tab", "zone1970.tab", "iso3166.tab":
        images.copy("/usr/share/zoneinfo/" + name, rootfs)
    images.fill_package([], ["/usr/bin/python3"])(rootfs)


class Visitor(Meanwhile):
    """Each request has its own connection, and waits for no other."""

    def __init__(self, ip, port):
        super().__init__()
        self.ip, self.port, self.answers, self.threads = ip, port, [], []

    def visit(self):
        text = None
        with contextlib.suppress(OSError, http.client.HTTPException), \
                contextlib.closing(http.client.HTTPConnection(self.ip, self.port, 35)) as h:
            h.request("GET", "/", headers={"Host": HOST})
            answer = h.getresponse()
            text = answer.read().decode() if answer.status == 200 else None
        self.answers.append((time.monotonic(), text))

    def run(self):
        while not self.done.wait(0.1):
            self.threads.append(threading.Thread(target=self.visit, daemon=True))
            self.threads[-1].start()
        for thread in self.threads:
            thread.join()

    def await_steady(self, text):
        wait_for(f"the shop answers {text}", lambda: [
            said for _, said in self.answers[-30:]] == [text] * 30, ENOUGH_S)


class Side:
    def __init__(self, name, host, up, build, entrance):
        self.name, self.host, self.up, self.build = name, host, up, build
        self.version = self.greeting = 0
        self.results = {}
        beside.write(host, COMPOSE % entrance)
        beside.write(host, NGINX, "nginx.conf")
        beside.write(host, "FROM localhost/python:1\nCOPY shop.py /\n", "Dockerfile")
        self.edit()
        beside.sh(host, build)

    def text(self):
        return f"{self.version} {self.greeting}"

    def edit(self, version=0, greeting=0):
        self.version, self.greeting = self.version + version, self.greeting + greeting
        beside.write(self.host, SHOP % self.version, "shop.py")
        beside.write(self.host, f"GREETING={self.greeting}\n", ".env")

    def release(self, what, command, change, status=0, port=80):
        """Notes the failed requests, the wait, and the time until text()."""
        with Visitor(self.host.ip, port) as v:
            v.await_steady(self.text())
            change()
            began = time.monotonic()
            said = beside.sh(self.host, command, status)
            v.await_steady(self.text())
        print(f"# {self.name}, {what}:", *said.splitlines()[-12:], sep="\n#   ", flush=True)
        answers = [(at, text) for at, text in v.answers if at > began]
        good = [began] + [at for at, text in answers if text]
        self.results.setdefault(what, []).append((
            sum(text is None for _, text in answers),
            max(b - a for a, b in zip(good, good[1:])),
            next(at for at, text in answers if text == self.text()) - began))

    def figures(self, what):
        """Returns the most failed requests, and the medians of both times."""
        failed, waits, times = zip(*self.results[what])
        return max(failed), statistics.median(waits), statistics.median(times)


def sides(c):
    ours, theirs = routes.prepare(c), c.host()
    theirs.stop()
    layouts = {"python": images.layout(c.dir, "python", fill_python,
                                       ["--config.env", "PATH=/usr/bin:/bin"]),
               "nginx": images.nginx(c.dir), "postgres": images.postgres(c.dir)}
    for name in "nginx", "postgres":
        ours.swarm("image", "load", "-i", layouts[name])
        ours.swarm("image", "tag", name, f"localhost/{name}:1")
    for host, names in (ours, ["python"]), (theirs, layouts):
        beside.set_up(host)
        beside.start_dockerd(host)
        for name in names:
            beside.load_layout(host, layouts[name], f"localhost/{name}:1")
    # Like ours, Compose builds the image that three services share only once.
    return (Side("ours", ours, "swarm compose up -d", "swarm compose up -d --build",
                 f'x-routes: [{{host: {HOST}, port: 80, tls: "off"}}]\n'
                 f'    ports: ["{SIDE_PORT}:80"]'),
            Side("Compose", theirs, "docker compose up -d",
                 "docker compose build web && docker compose up -d", 'ports: ["80:80"]'))


def report(what, side):
    failed, wait, took = side.figures(what)
    say(f"{what}: failed requests, {side.name}", failed,
        "at most 0" if side.name == "ours" else "")
    say(f"{what}: longest wait, {side.name}", f"{wait:.1f} s")
    say(f"{what}: until it answers, {side.name}", f"{took:.1f} s")
    return took


def measure():
    with beside.Beside(managers=1) as c:
        both = sides(c)
        ours = both[0]
        for _ in range(ROUNDS):
            for s in both:
                s.release("new variable", s.up, lambda: s.edit(greeting=1))
                s.release("new code", s.build, lambda: s.edit(version=1))
        for what, goal in ("new code", "at most 0.6"), ("new variable", ""):
            mine, compose = (report(what, s) for s in both)
            say(f"{what}: until it answers, ours / Compose", f"{mine / compose:.2f}", goal)
        ours.release("rollback", "swarm rollback", lambda: ours.edit(version=-1))
        report("rollback", ours)
        for name, (good, bad, limit, port) in BAD.items():
            time.sleep(UNVISITED_S * (port == SIDE_PORT))
            ours.release(name, ours.build, lambda: beside.write(
                ours.host, SHOP.replace(good, bad) % "bad", "shop.py"), status=1, port=port)
            say(f"bad release, {name}: the old one answers after",
                f"{ours.figures(name)[1]:.1f} s", f"at most {limit}")
