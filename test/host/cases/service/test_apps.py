"""Applications of real programs, in files that were written for Compose
(test/host/apps). Each runs, is updated, broken, rolled back and drained."""
import contextlib
import http.server
import os
import pathlib
import subprocess
import threading

import images
from cluster import NET, Cluster, port_open, run
from data import home
from node import Failed, check, check_in, long, wait_for
from project import Project, own_disks

APPS = pathlib.Path(__file__).parents[2] / "apps"
TIMEOUT_S = 120


@contextlib.contextmanager
def application(name, hosts, *programs):
    """Gives a cluster that has the images, and the project on its first host."""
    managers = min(hosts, 3)
    with Cluster(managers=managers, workers=hosts - managers) as c:
        m = c.hosts[0]
        own_disks(c)
        for program in programs:
            layout = getattr(images, program)(c.dir)
            m.swarm("image", "load", "-i", layout)
            m.swarm("image", "tag", program, "localhost/" + program)
        files = {str(f.relative_to(APPS / name)): f.read_text()
                 for f in (APPS / name).rglob("*") if f.is_file()}
        try:
            yield c, Project(name, files, m)
        except Failed:
            print(m.swarm("stack", "logs", "--tail", "15", name, ok=None))
            raise


def get(url):
    return run("curl", "-s", "-m", "5", url, ok=False)


def becomes(want, fn):
    last = [None]

    def is_there():
        last[0] = fn()
        return last[0] == want
    try:
        wait_for(f"the answer is {want!r}", is_there, TIMEOUT_S)
    finally:
        if last[0] != want:
            print("it is", last[0])


def drain_each(c, works, held=None):
    """Drains the hosts in turn. Only the first has something that cannot move,
    if held names it."""
    m = c.hosts[0]
    for h in c.hosts if len(c.hosts) > 1 else []:
        stays = h is m and held is not None
        said = m.swarm("node", "drain", h.name, ok=not stays)
        if stays:
            check_in(held, said)
        works()
        m.swarm("node", "activate", h.name)


def restart_alone(c, works):
    """A single host has nowhere to drain to: all stops, and comes back."""
    m = c.hosts[0]
    if len(c.hosts) == 1:
        m.swarm("node", "drain", "--keep-volumes", m.name, ok=None)
        wait_for("all has stopped", lambda: not m.supervisors(), TIMEOUT_S)
        m.swarm("node", "activate", m.name)
        works()


def is_well(m, *but):
    becomes(list(but), lambda: [(p["Kind"], p["Name"])
                                for p in m.ask("GET", "/swarm/problems").json()])


# ---- a PHP site behind nginx ----

def site(hosts):
    with application("site", hosts, "nginx", "php", "postgres", "redis") as (
            c, p):
        m, url = c.hosts[0], f"http://{c.hosts[-1].ip}:8080/"

        def shows(text, query=""):
            becomes(text, lambda: get(url + "index.php" + query))

        p.put(".env", "VERSION=1\n")
        p.deploy()
        shows("version 1: ann", "?name=ann")
        check(get(url + "uploads/ann") == p.get("uploads/ann") == "signed",
              "nginx serves what PHP has written beside the compose file")
        check(not any(port_open(h.ip, 5432) for h in c.hosts) and m.inside(
            "psql", "-h", "127.0.0.1", "-U", "postgres", "-Atc",
            "table entries") == "ann\n", "the database is for loopback only")

        database = m.live("site_db")[0]["ID"]
        p.put(".env", "VERSION=2\n")
        p.deploy()
        shows("version 2: ann bob", "?name=bob")
        p.put(".env", "VERSION=3\nPHP_FLAGS=--misspelt\n")
        check_in("site_app", p.deploy(ok=False))
        p.stack("rollback", "site")
        shows("version 2: ann bob")
        check(m.live("site_db")[0]["ID"] == database, "it was not touched")

        drain_each(c, lambda: shows("version 2: ann bob"), "/mnt/site/")
        restart_alone(c, lambda: shows("version 2: ann bob"))
        check(get(url + "uploads/bob") == "signed", "the uploads are there")
        is_well(m, *[("standby-missing", "/mnt/site/uploads")] * (hosts > 1))


@long
def test_a_site_on_one_host():
    site(1)


@long
def test_a_site_on_five_hosts():
    site(5)


# ---- workers of a queue, after a migration ----

def queue(hosts):
    with application("queue", hosts, "python", "postgres", "redis") as (c, p):
        m, names = c.hosts[0], iter(range(1000))

        def python(*lines):
            return m.swarm("exec", "queue_worker.1", "python3", "-c",
                           "\n".join(("import redis, rq, tasks", *lines)),
                           ok=None).strip()

        def count(table):
            return python(f"print(tasks.sql('select count(*) from {table}')"
                          "[0][0])")

        def works(version):
            name = str(next(names))
            becomes(f"[({version},)]", lambda: python(
                "rq.Queue(connection=redis.Redis('redis')).enqueue(tasks.sign, "
                f"'{name}')", "print(tasks.sql('select version from entries "
                f"where name = %s', '{name}'))"))
            becomes(str(int(name) + 1), lambda: count("entries"))

        p.deploy()
        works(1)
        p.deploy()
        check(count("migrations") == "2", "as with Docker Compose, each up runs the migration")
        p.put("app/tasks.py", p.get("app/tasks.py").replace("N = 1", "N = 2"))
        p.deploy()
        works(2)

        p.put("app/tasks.py", p.get("app/tasks.py").replace("N = 2", "N = 3"))
        p.put("app/migrate.py", "raise SystemExit('no such column')")
        check_in("queue_migrate", p.deploy(ok=False))
        check_in("no such column", p.stack("logs", "queue"))
        m.swarm("kill", "queue_worker.1", "queue_worker.2")
        works(2)  # the old version still heals
        p.stack("rollback", "queue")
        works(2)

        drain_each(c, lambda: works(2))
        restart_alone(c, lambda: works(2))
        is_well(m)


@long
def test_a_queue_on_one_host():
    queue(1)


@long
def test_a_queue_on_five_hosts():
    queue(5)


# ---- a service behind a VPN ----

class Caller(http.server.BaseHTTPRequestHandler):
    """Answers with the caller's address."""

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.client_address[0].encode())

    def log_message(self, *args):
        pass


@contextlib.contextmanager
def provider(c):
    """The other end of the tunnel. Returns the key."""
    key = os.path.join(c.dir, "key")
    run("/usr/sbin/openvpn", "--genkey", "secret", key)
    with subprocess.Popen(
            ["/usr/sbin/openvpn", "--local", NET + "254", "--dev", "tun",
             "--ifconfig", "10.200.0.1", "10.200.0.2", "--secret", key,
             "--cipher", "AES-256-CBC", "--float"],
            stdout=subprocess.DEVNULL) as tunnel, \
            http.server.ThreadingHTTPServer(("", 8000), Caller) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield pathlib.Path(key).read_text()
        finally:
            server.shutdown()
            tunnel.terminate()


def vpn(hosts):
    with application("vpn", hosts, "nginx", "openvpn") as (c, p), \
            provider(c) as key:
        m = c.hosts[0]

        def works(version):
            becomes(f"10.200.0.2 {version}\n", lambda: m.swarm(
                "exec", "vpn_app.1", "sh", "-c", "echo $(busybox timeout 2 "
                "wget -q -O - http://10.200.0.1:8000/) $VERSION", ok=None))
            for url in ("10.200.0.2", f"{c.hosts[-1].ip}:8081"):
                becomes(True, lambda url=url: "nginx" in get(f"http://{url}/"))
            check(home(c, "vpn_app") is home(c, "vpn_vpn"), "on one host")

        p.put("vpn/key", key)
        p.put(".env", "VERSION=1\n")
        p.deploy()
        works(1)
        m.swarm("kill", "vpn_vpn.1")
        works(1)
        p.put(".env", "VERSION=2\nVERBOSITY=2\n")
        p.deploy()
        works(2)
        p.put(".env", "VERSION=3\nVERBOSITY='2 --misspelt'\n")
        check_in("vpn_vpn", p.deploy(ok=False))
        p.stack("rollback", "vpn")
        works(2)

        drain_each(c, lambda: works(2), "/mnt/vpn/")
        restart_alone(c, lambda: works(2))
        is_well(m)


@long
def test_a_vpn_on_one_host():
    vpn(1)


@long
def test_a_vpn_on_five_hosts():
    vpn(5)
