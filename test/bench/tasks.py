"""tasks.py - one node: how fast it starts tasks, and what it costs when idle.

Compares the time from "service create" of 1, 10 and 50 replicas to running
tasks with raw runc (create and start of the same bundle, all in parallel,
as swarm does it) and with today's dockerd. Also measures the
memory of the daemon and of a shim, the time from the daemon's start to its
first answer, "service ls" with 500 services, and an idle daemon's writes
and wake-ups.
"""
import contextlib
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from statistics import median

import dockerd
import hosts
from docker_mesh import IMAGE, image
from hosts import SWARM, Unix, say

ROUNDS = hosts.rounds(5)
COUNTS = (1, 10, 50)
INIT = {"ListenAddr": "127.0.0.1:2377", "AdvertiseAddr": "127.0.0.1"}


class Engine:
    """A daemon with Docker's API: swarm or dockerd."""

    def __init__(self, name, argv, sock):
        self.name, self.sock = name, sock
        log = tempfile.TemporaryFile()
        began = time.monotonic()
        self.process = subprocess.Popen(argv, stdout=log, stderr=log,
                                        stdin=subprocess.DEVNULL)
        self.http = None
        while True:
            try:
                self.ask("GET", "/_ping")
                break
            except OSError:
                if self.process.poll() is not None or \
                        time.monotonic() - began > 60:
                    log.seek(0)
                    raise SystemExit(f"bench: {name} did not start:\n"
                                     + log.read().decode()[-3000:])
                time.sleep(0.0005)
        self.start_ms = (time.monotonic() - began) * 1000

    def ask(self, method, path, body=None):
        for attempt in (1, 2):
            try:
                if self.http is None:
                    self.http = Unix(self.sock)
                headers = {"Content-Type": "application/json"} if body else {}
                self.http.request(method, path,
                                  json.dumps(body) if body else None, headers)
                answer = self.http.getresponse()
                data = answer.read()
                break
            except (http.client.HTTPException, OSError):
                self.http = None
                if attempt == 2:
                    raise
        if answer.status >= 300:
            raise SystemExit(f"bench: {self.name}: {method} {path}: "
                             f"{answer.status} {data.decode()}")
        try:
            return json.loads(data)
        except ValueError:
            return data

    def create(self, count, name):
        """Seconds from the request to count running tasks. It asks for one
        task at a time: their list would take processor time from them."""
        spec = {"Name": name, "TaskTemplate": {"ContainerSpec": {
            "Image": IMAGE}}, "Mode": {"Replicated": {"Replicas": count}}}
        query = '/tasks?filters={"service":{"%s":true}}' % name
        began = time.monotonic()
        self.ask("POST", "/services/create", spec)
        while len(tasks := self.ask("GET", query)) < count:
            time.sleep(0.002)
        for path in ["/tasks/" + task["ID"] for task in tasks]:
            while (status := self.ask("GET", path)["Status"])["State"] != "running":
                if time.monotonic() - began > 300:
                    raise SystemExit(f"bench: {self.name}: {name} never ran: "
                                     f"{status}")
                time.sleep(max(0.002, (time.monotonic() - began) / 100))
        return time.monotonic() - began

    def remove(self, name):
        query = '/tasks?filters={"service":{"%s":true}}' % name
        ids = [t["ID"] for t in self.ask("GET", query)]
        self.ask("DELETE", "/services/" + name)
        while any(t["ID"] in ids for t in self.ask("GET", "/tasks")):
            time.sleep(0.02)

    def __enter__(self):
        return self

    def __exit__(self, *why):
        try:
            self.ask("POST", "/swarm/leave?force=true")
        except SystemExit as e:
            print(e, file=sys.stderr)
        self.process.terminate()
        self.process.wait(60)


def pss_kib(pid, key="Pss:"):
    with open(f"/proc/{pid}/smaps_rollup") as f:
        for line in f:
            if line.startswith(key):
                return int(line.split()[1])
    return 0


def children(match):
    """PIDs of the processes whose command line has all the words of match."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                words = f.read().decode(errors="replace").split("\0")
        except OSError:
            continue
        if all(any(m in w for w in words) for m in match):
            found.append(int(pid))
    return found


def runc_bundle(run_dir):
    """The bundle of one of our tasks, changed to run on its own."""
    tasks = os.path.join(run_dir, "tasks")
    for task in os.listdir(tasks):
        for where, _, files in os.walk(os.path.join(tasks, task)):
            if "config.json" in files:
                with open(os.path.join(where, "config.json")) as f:
                    return json.load(f)
    raise SystemExit("bench: no bundle found below " + tasks)


def raw_runc(config, scratch, count):
    """Seconds for count containers, create and start, all in parallel. They
    share a root file system, so runc has no overlay to mount, which is in
    its favour."""
    state = os.path.join(scratch, "runc")
    rootfs = os.path.join(scratch, "rootfs")
    if not os.path.exists(rootfs):
        os.makedirs(rootfs)
        shutil.copy(SWARM, os.path.join(rootfs, "swarm"))
    names = [f"bench-{os.getpid()}-{i}" for i in range(count)]
    for name in names:
        own = json.loads(json.dumps(config))
        own["root"] = {"path": rootfs, "readonly": False}
        own["linux"]["cgroupsPath"] = "/swarm-bench/" + name
        for ns in own["linux"]["namespaces"]:
            ns.pop("path", None)
        d = os.path.join(scratch, name)
        os.makedirs(d)
        with open(os.path.join(d, "config.json"), "w") as f:
            json.dump(own, f)
    script = ('runc --root "$0" create --bundle "$1" "$2" >/dev/null 2>&1 '
              '</dev/null && runc --root "$0" start "$2"')
    began = time.monotonic()
    started = [subprocess.Popen(["sh", "-c", script, state,
                                 os.path.join(scratch, name), name])
               for name in names]
    failed = sum(p.wait() != 0 for p in started)
    took = time.monotonic() - began
    for name in names:
        subprocess.run(["runc", "--root", state, "delete", "-f", name],
                       stderr=subprocess.DEVNULL, check=False)
        shutil.rmtree(os.path.join(scratch, name))
    # runc leaves the directory above the containers'.
    subprocess.run(["find", "/sys/fs/cgroup", "-depth", "-type", "d",
                    "-name", "swarm-bench", "-exec", "rmdir", "{}", "+"],
                   stderr=subprocess.DEVNULL, check=False)
    if failed:
        raise SystemExit(f"bench: {failed} raw runc containers failed")
    return took


@contextlib.contextmanager
def our_engine():
    """Yields a manager and its scratch directory."""
    with tempfile.TemporaryDirectory(prefix="swarm-bench-",
                                     ignore_cleanup_errors=True) as scratch, \
            Engine("swarm", [SWARM, "daemon", "--root", scratch + "/root",
                             "--run", scratch + "/run"],
                   scratch + "/run/swarm.sock") as engine:
        engine.ask("POST", "/swarm/init", INIT)
        yield engine, scratch


@contextlib.contextmanager
def docker_engine(scratch):
    """It has its own network, because it makes bridges and rules."""
    dockerd.use_current()
    dockerd.hide_containerd()
    sock = scratch + "/docker.sock"
    with Engine("dockerd", [
            "unshare", "-n", "sh", "-c", 'ip link set lo up; exec "$@"',
            "sh", "dockerd", "--data-root", scratch + "/dd", "--exec-root",
            scratch + "/dx", "-H", "unix://" + sock, "--pidfile",
            scratch + "/docker.pid", dockerd.CONTAINERD_STORE], sock) as engine:
        hosts.command("docker", "-H", "unix://" + sock, "import", "--change",
                      'ENTRYPOINT ["/swarm","whoami"]', image(scratch), IMAGE)
        engine.ask("POST", "/swarm/init", INIT)
        yield engine


def activity(pid, seconds):
    """Wake-ups and written bytes of an idle daemon."""
    def look():
        switches = 0
        for t in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), \
                    open(f"/proc/{pid}/task/{t}/status") as f:
                for line in f:
                    if line.startswith("voluntary_ctxt"):
                        switches += int(line.split()[1])
        with open(f"/proc/{pid}/io") as f:
            wrote = [int(l.split()[1]) for l in f if l.startswith("write_bytes")]
        return switches, wrote[0]
    before = look()
    time.sleep(seconds)
    after = look()
    return (after[0] - before[0]) / seconds, after[1] - before[1]


def compare(ours, docker, config, scratch, count):
    us, raw, dock = [], [], []
    for i in range(ROUNDS if count < 50 else hosts.rounds(3)):
        us.append(ours.create(count, "b"))
        ours.remove("b")
        raw.append(raw_runc(config, scratch, count))
        if count < 50 or i == 0:
            dock.append(docker.create(count, "b"))
            docker.remove("b")
    say(f"create {count}: ours", f"{median(us) * 1000:.0f} ms")
    say(f"create {count}: ours / raw runc", f"{median(us) / median(raw):.2f}",
        "at most 1.15" if count == 50 else "")
    say(f"create {count}: dockerd / ours", f"{median(dock) / median(us):.1f}")


def measure():
    with our_engine() as (ours, scratch), docker_engine(scratch) as docker:
        ours.create(1, "keep")
        config = runc_bundle(scratch + "/run")
        for count in COUNTS:
            compare(ours, docker, config, scratch, count)
        idle(ours, docker, scratch)
        listing(ours)
    restart()
    say("size of the binary", f"{os.path.getsize(SWARM) / 1e6:.1f} MB")


def listing(ours):
    for i in range(500):
        ours.ask("POST", "/services/create", {
            "Name": f"s{i}", "TaskTemplate": {"ContainerSpec": {"Image": IMAGE}},
            "Mode": {"Replicated": {"Replicas": 0}}})
    took = []
    for _ in range(ROUNDS):
        began = time.monotonic()
        subprocess.run([SWARM, "-H", "unix://" + ours.sock, "service", "ls"],
                       check=True, stdout=subprocess.DEVNULL)
        took.append(time.monotonic() - began)
    say("service ls of 500 services", f"{median(took) * 1000:.1f} ms")


def idle(ours, docker, scratch):
    ours.create(49, "many")
    time.sleep(10)  # until the last reports are on the disk
    wakes, wrote = activity(ours.process.pid, 10)
    say("idle with 50 tasks: wake-ups a second", f"{wakes:.1f}", "at most 1")
    say("idle with 50 tasks: bytes written in 10 s", wrote, "at most 0")
    daemon = pss_kib(ours.process.pid) / 1024
    shims = [pss_kib(p) / 1024 for p in children(["shim", scratch + "/run"])]
    say("PSS of the daemon with 50 tasks", f"{daemon:.1f} MB", "at most 4")
    say("PSS of one shim", f"{median(shims):.2f} MB", "at most 0.2")
    ours.remove("many")
    docker.create(10, "many")
    pids = [docker.process.pid, *children(["containerd", "--config", scratch])]
    theirs = sum(map(pss_kib, pids)) / 1024
    shim = [pss_kib(p) / 1024 for p in children(["containerd-shim", scratch])]
    say("dockerd + containerd / our daemon, PSS", f"{theirs / daemon:.0f}")
    say("containerd-shim / our shim, PSS", f"{median(shim) / median(shims):.0f}")
    docker.remove("many")


def restart():
    took = []
    for _ in range(ROUNDS):
        with our_engine() as (engine, _):
            took.append(engine.start_ms)
    say("daemon start to first answer", f"{median(took):.1f} ms", "at most 20")
