"""cost.py - the leader's cost follows a change, not the cluster's size or age.

stacks  20 stacks and 50 volumes, then 200 and 500. All have backups, drills and
        restore points; each twentieth stack has a task and a standby.
year    3,000 deployments, each with a new image, secret and config
rest    ten stacks with x-protect on three hosts, whose data nobody writes to;
        the argument is another level than true
writes  what ten such stacks with automatic failover write to each host's own ext4,
        including its journal. Ten minutes include each recurring job.

Times are processor times. A receiver has the leader look for problems."""
import collections
import ctypes
import glob
import http.server
import json
import os
import statistics
import struct
import tarfile
import threading
import time

import archives
import backups
import data
import hosts
import registry
import routes
from cluster import NET, Cluster, DiskCluster, cgroups_of, run
from hosts import say
from node import check, wait_for
from tasks import pss_kib

LIBC = ctypes.CDLL(None)
LISTS = ("problems", "problems --all", "service ls", "stack ls", "volume ls",
         "volume risks", "route ls", "cert ls", "network ls", "audit",
         "backup target show")
SETTLE_S, IDLE_S = hosts.size((40, 60), (1, 1))
IN_ACCESS, IN_MODIFY = 1, 2


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(204)
        self.end_headers()


def prepare(c):
    m = routes.prepare(c, newer=False)
    m.swarm("update", "--acme-url", "off", "--node-grace", "20s",
            "--answer-timeout", "10s")
    backups.to_directory(c)
    data.load(c)
    server = http.server.HTTPServer((NET + "254", 8099), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    m.swarm("notify", "add", "--after", "2m", "--url-file", "-", "ops",
            stdin=f"http://{NET}254:8099/".encode())
    return m


def service(script, image=data.IMAGE, deployment=(), **keys):
    return {"image": image, "entrypoint": ["sh", "-c", script],
            "stop_grace_period": "0s", **keys,
            "deploy": {"update_config": {"monitor": "1ms"}, **dict(deployment)}}


def site(name, **keys):
    return service("exec busybox httpd -f -p 8000",
                   **{"x-routes": [name + ".localhost:8000"]}, **keys)


def deploy(m, name, file, *flags):
    m.deploy(name, *flags, stdin=json.dumps({"x-swarm-meaning": "compose", **file}).encode())


def process_ms(pid):
    clock = ctypes.c_int()
    check(LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) == 0, "it has ended")
    return time.clock_gettime(clock.value) * 1000


def daemon_ms(m, count, action, *args):
    """Returns the mean of so many calls."""
    before = process_ms(m.pid)
    for _ in range(count):
        action(*args)
    return (process_ms(m.pid) - before) / count


# ---- stacks

def deploy_numbered(m, i, *flags):
    count = int(i % 20 == 0)
    web = site(f"s{i}", volumes=["data:/data"],
               environment={"VERSION": str(time.time())},
               deployment={"replicas": count,
                           "labels": {"swarm.point.on-deploy": "true"}})
    deploy(m, f"s{i}", {"services": {"web": web}, "volumes": {
        "data": {"labels": {"swarm.standby": str(count)}}}}, *flags)


def grow(m, had, count):
    for i in range(had * 5 // 2, count * 5 // 2):
        name = f"s{i}_data" if i < 200 and i % 20 else f"v{i}"
        m.swarm("volume", "create", name)
        data.put(data.path(m, name, "rows"), b"rows")
    for i in range(had, count):
        deploy_numbered(m, i, "-d")
    time.sleep(SETTLE_S)
    backups.settle(m)


def costs(m):
    """Yields the name, the milliseconds and the limit of each figure."""
    count = hosts.size(10, 1)
    yield "a second at rest", daemon_ms(m, IDLE_S, time.sleep, 1), 3
    for words in LISTS:
        yield words, daemon_ms(
            m, count, lambda w: m.swarm(*w, ok=None), words.split()), 10
    yield "a deployment without a task", daemon_ms(m, count, deploy_numbered, m, 1), 2
    yield "a deployment", daemon_ms(m, count, deploy_numbered, m, 0), 2


def stacks():
    count = hosts.size(20, 2)
    with Cluster(managers=1, workers=1) as c:
        m = prepare(c)
        m.swarm("update", "--backup-volumes", "@yearly", "--backup-drill", "@yearly")
        grow(m, 0, count)
        few = list(costs(m))
        grow(m, count, 10 * count)
        for (name, small, limit), (_, large, _) in zip(few, costs(m)):
            say(f"few stacks: {name}", f"{small:.1f} ms")
            say(f"many stacks: {name}", f"{large:.1f} ms")
            say(f"ten times the stacks: {name}", f"{large / small:.1f} times",
                f"at most {limit}")


# ---- year

def shop(m, name, n):
    here = {"placement": {"constraints": ["node.id == " + m.id]}}
    token = archives.write(m.cluster.dir + "/token", b"token %d" % n)
    return {"services": {
        "api": service("true", f"localhost/app:{n}", {"replicas": 0},
                       secrets=["token"], configs=["conf"]),
        "web": site(name, image=f"localhost/app:{n - n % 10}", deployment=here),
        "db": service("echo rows >>/data/rows; exec sleep 1d", volumes=["data:/data"]),
        "report": {"image": data.IMAGE, "entrypoint": ["echo", "sent"], "deploy": {
            "mode": "replicated-job", "labels": {"swarm.schedule": "@yearly"}, **here}}},
        "secrets": {"token": {"file": token}},
        "configs": {"conf": {"content": f"version {n}"}},
        "volumes": {"data": {"labels": {"swarm.standby": "1", "swarm.backup": "@daily"}}}}


def release(m, n, base):
    top = archives.tar([(tarfile.TarInfo(f"version-{n}"), b"")])
    m.swarm("image", "load", "-q",
            stdin=archives.old_save([([f"localhost/app:{n}"], [base, top])]))
    deploy(m, "shop", shop(m, "shop", n), *["--snapshot"] * (n % 9 == 8))


def other_work(m, n):
    if n % 10 == 1:
        m.swarm("stack", "run", "-T", "-q", "--entrypoint", "true", "--stack",
                "shop", "db", stdin=b"")
        m.swarm("service", "run", "shop_report")
    if n % 100 == 2:
        deploy(m, f"pr{n}", shop(m, f"pr{n}", n), "--data-from", "shop")
        m.swarm("stack", "rm", "--volumes", "--detach=false", f"pr{n}")


def year():
    third, base, rows = hosts.size(1000, 3), registry.layer(), []
    last_ms = collections.deque(maxlen=200)
    with Cluster(managers=1, workers=1) as c:
        m = prepare(c)
        data.only_on(c, m, lambda: release(m, 0, base))
        for n in range(1, 3 * third + 1):
            last_ms.append(daemon_ms(m, 1, release, m, n, base))
            other_work(m, n)
            if n % third != 0:
                continue
            backups.settle(m)
            time.sleep(6)
            data_mb = pss_kib(m.pid, "Pss_Anon:") / 1024
            rows.append((pss_kib(m.pid) / 1024, int(hosts.command(
                "du", "-skx", m.root, check=False).split()[0]) / 1024,
                statistics.mean(last_ms)))
            when = f"after {len(rows)},000 deployments"
            say(f"{when}: memory", f"{rows[-1][0]:.1f} MB", "at most 6")
            say(f"{when}: memory without the program's file", f"{data_mb:.1f} MB")
            say(f"{when}: disk", f"{rows[-1][1]:.0f} MB")
            say(f"{when}: a deployment", f"{rows[-1][2]:.1f} ms")
    for name, first, last in zip(("memory", "disk", "a deployment"), rows[0], rows[2]):
        say(f"three times the age: {name}", f"{last / first:.2f} times", "at most 1.1")


# ---- rest

def watch(paths, mask):
    """Returns a function that counts the events since its last call."""
    fd = LIBC.inotify_init1(os.O_NONBLOCK)
    for path in paths:
        check(LIBC.inotify_add_watch(fd, path.encode(), mask) >= 0, path)

    def count():
        try:
            return len(os.read(fd, 1 << 20)) // struct.calcsize("iIII")
        except BlockingIOError:
            return 0
    return count


def deploy_resting(c, m, level):
    """Returns the names of the stacks."""
    names = [f"s{i}" for i in range(hosts.size(10, 1))]
    db = service("[ -e /data/rows ] || busybox seq 1000000 >/data/rows; "
                 "exec sleep 1d 3<>/data/rows", volumes=["data:/data"])
    for name in names:
        deploy(m, name, {"x-protect": level, "volumes": {"data": {}},
                         "services": {"db": db, "web": site(name)}})
    for name in names:
        data.standby(c, name + "_data")
    return names


def rest(level=True):
    with Cluster(managers=3) as c:
        m = prepare(c)
        names = deploy_resting(c, m, level)
        wait_for("each stack has had its first drill", lambda: hosts.QUICK or m.swarm(
            "backup", "drills").count("passed") == len(names), 900)
        time.sleep(SETTLE_S)
        files = [data.path(data.home(c, x + "_db"), x + "_data", "rows") for x in names]
        groups = cgroups_of([t["ID"] for x in names for t in m.tasks(x + "_db")])
        reads = watch(files, IN_ACCESS)
        freezes = watch([path for g in groups for x in ("cgroup.freeze", "freezer.state")
                         for path in glob.glob(f"{g}/{x}")], IN_MODIFY)
        before = [h.cpu_ms() for h in c.hosts]
        time.sleep(2 * IDLE_S)
        most_ms = max(h.cpu_ms() - ms for h, ms in zip(c.hosts, before))
        say("at rest: the busiest host", f"{most_ms / (2 * IDLE_S) / 10:.2f} % of a core",
            "at most 0.3")
        say("at rest: reads of the data", reads(), "at most 0")
        say("at rest: freezes", freezes(), "at most 0")
        data.put(files[0], b"new rows")
        wait_for("a read is seen after a write", reads, 90)
        wait_for("a freeze is seen after a write", freezes, 90)


def written_bytes(h):
    device = os.stat(h.root).st_dev
    with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat") as f:
        return int(f.read().split()[6]) * 512


def writes():
    seconds, step_s = int(os.environ.get("CALM_S", hosts.size(600, 10))), 10
    with DiskCluster(managers=3) as c:
        m = routes.prepare(c, newer=False)
        m.swarm("update", "--acme-url", "off")
        data.load(c)
        deploy_resting(c, m, "failover")
        time.sleep(SETTLE_S)
        for h in c.hosts:
            run("sync", "-f", h.root)
        samples = [[written_bytes(h) for h in c.hosts]]
        for _ in range(seconds // step_s):
            time.sleep(step_s)
            samples.append([written_bytes(h) for h in c.hosts])
    busiest = max(zip(*samples), key=lambda x: x[-1] - x[0])
    print(f"# kB in each {step_s} s:", *((y - x) // 1000 for x, y in zip(busiest, busiest[1:])))
    say("at rest: writes of the busiest host",
        f"{(busiest[-1] - busiest[0]) / seconds * 86400 / 1e6:.0f} MB a day", "at most 50")
