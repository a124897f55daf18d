"""size.py - many stacks, containers and hosts. All hosts share this machine, and have
default settings.

stacks  the power of a host with ten protected stacks is cut
loop    the daemon's longest silence, while 200 containers start or /metrics is read
many    30 hosts, or HOSTS, with 20 protected stacks and a global service: commands, a dead
        host and an upgrade

Each stack has two volumes: a site's uploads, and the rows of an imitated database."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import resource
import statistics
import subprocess
import time

import data
import hosts
import rollouts
import routes
from cost import process_ms
from hosts import say
from node import SWARM, Meanwhile, wait_for
from protected.calm import PROMISE_S, ShopCluster, ShopHost, running

ENOUGH_S = 180
CROWDED = hosts.size(10, 2)
WRITES = "while :; do echo row >>/data/rows; sleep 0.5; done"


def service(script, **keys):
    return {"image": data.IMAGE, "entrypoint": ["sh", "-c", script], "stop_signal": "SIGKILL",
            "restart": "always", **keys}


def shop(name, db):
    web = service(f"[ -e /data/f ] || echo {name} >/data/f; exec busybox httpd -f -p 8000 -h /data",
                  volumes=["uploads:/data"], depends_on=["db"], **{"x-routes": [name + ".localhost:8000"]})
    return {"x-protect": "failover", "volumes": {"rows": {}, "uploads": {}},
            "services": {"db": service(db, volumes=["rows:/data"]), "web": web}}


def compose(c, name, *words, file=None):
    """Returns the processor time of the client in ms, if no other one ends meanwhile."""
    folder = f"{c.dir}/projects/{name}"
    if file:
        os.makedirs(folder)
        with open(folder + "/compose.yaml", "w") as f:
            json.dump(file, f)
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    done = subprocess.run([SWARM, "-H", c.hosts[0].host, "compose", *words], cwd=folder, check=False,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=ENOUGH_S)
    if done.returncode != 0:
        raise hosts.Failed(f"compose {words[0]} of {name}: {done.stdout}{done.stderr}")
    return (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) * 1000


def side_by_side(fn, items):
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        return list(pool.map(fn, items))


def prepare(c):
    routes.prepare(c, newer=False).swarm("update", "--acme-url", "off")
    data.load(c)


def deploy(c, names, db="exec sleep 1d"):
    side_by_side(lambda x: compose(c, x, "up", "-d", file=shop(x, db)), names)


def await_armed(c, count):
    wait_for("all standbys are armed", lambda: time.sleep(1) or c.hosts[0].swarm(
        "volume", "ls", "--format", "{{.Standby}}").count("armed") == 2 * count, ENOUGH_S)


class Visitor(Meanwhile):
    """Notes when each request began, and when it was answered, if it was."""

    def __init__(self, stack, door):
        super().__init__()
        self.stack, self.door, self.visits = stack, door, []

    def run(self):
        while not self.done.wait(0.2):
            began, ended = time.monotonic(), None
            with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(
                    routes.Client(self.door, f"https://{self.stack}.localhost/f", seconds=1)) as client:
                if client.ask().body.strip() == self.stack.encode():
                    ended = time.monotonic()
            self.visits.append((began, ended))

    def answered_after(self, at):
        return next((ended for began, ended in self.visits if began > at and ended), None)


def cut_power(c, victim, names):
    """Returns the seconds until all these stacks answer."""
    with contextlib.ExitStack() as stack:
        visitors = [stack.enter_context(Visitor(x, c.hosts[0])) for x in names]
        wait_for("all sites answer", lambda: all(v.answered_after(0) for v in visitors), ENOUGH_S)
        began = time.monotonic()
        victim.unplug()
        unplugged = time.monotonic()
        victim.power_off()
        wait_for("all sites answer again", lambda: all(v.answered_after(unplugged) for v in visitors), ENOUGH_S)
    return max(v.answered_after(unplugged) for v in visitors) - began


def announced_s(c, name):
    said = json.loads(c.hosts[0].swarm("status", "-p", name, "--format", "json", ok=None))["IfHostDies"]
    return int(re.search(r"automatically; may lose (\d+)s", said[0])[1])


def stacks():
    names = [f"s{i}" for i in range(CROWDED)]
    with ShopCluster(3) as c:
        prepare(c)
        victim = c.hosts[2]
        data.only_on(c, victim, lambda: (deploy(c, names[:1], WRITES), deploy(c, names[1:])))
        await_armed(c, CROWDED)
        time.sleep(PROMISE_S)
        for name, what, goal in (names[0], "being written", "at most 8"), (names[1], "at rest", ""):
            say(f"the announced loss of a stack that is {what}",
                f"{statistics.median(time.sleep(0.3) or announced_s(c, name) for _ in range(9))} s", goal)
        say("ten stacks: until all answer", f"{cut_power(c, victim, names):.1f} s", "at most 10")


# ---- loop

class Pings(Meanwhile):
    """The event loop answers each one between two steps. The time includes the wait for a
    processor, so the loop's own processor time during a ping is noted, too."""

    def __init__(self, m):
        super().__init__()
        self.m, self.wall_ms, self.loop_ms = m, 0, 0

    def busy_ms(self):
        with open(f"/proc/{self.m.pid}/task/{self.m.pid}/schedstat") as f:
            return int(f.read().split()[0]) / 1e6

    def run(self):
        with contextlib.closing(hosts.Unix(self.m.sock)) as client:
            while not self.done.wait(0.002):
                began, busy = time.monotonic(), self.busy_ms()
                client.request("GET", "/_ping")
                client.getresponse().read()
                self.wall_ms = max(self.wall_ms, (time.monotonic() - began) * 1000)
                self.loop_ms = max(self.loop_ms, self.busy_ms() - busy)

    def report(self, what):
        say(f"{what}: the longest step", f"{self.loop_ms:.0f} ms", "at most 50")
        say(f"{what}: the longest wait for an answer", f"{self.wall_ms:.0f} ms")


def loop():
    count = hosts.size(200, 10)
    with ShopCluster(1) as c:
        m = c.hosts[0]
        data.load(c)
        with Pings(m) as pings:
            compose(c, "many", "up", "-d", file={"services": {
                f"worker{i}": service("exec sleep 1d", deploy={"replicas": 10}) for i in range(count // 10)}})
        pings.report("200 containers start")
        with Pings(m) as pings:
            for _ in range(hosts.rounds(10)):
                hosts.command("curl", "-sSf", "--unix-socket", m.sock, "http://localhost/metrics")
        pings.report("/metrics is read")


# ---- many

class ManyHost(rollouts.OwnHost, ShopHost):
    pass


class ManyCluster(rollouts.OwnCluster):
    host_type = ManyHost

    def report(self):
        """The logs of all hosts would bury the error."""
        print(self.hosts[0].swarm("problems", ok=None)[-4000:], self.hosts[0].log()[-4000:])


def daemon_ms(m):
    """Includes the processes that it has started for other nodes, once they have ended."""
    with open(f"/proc/{m.pid}/stat") as f:
        ticks = sum(map(int, f.read().rsplit(")")[-1].split()[13:15]))
    return process_ms(m.pid) + ticks * 1000 / os.sysconf("SC_CLK_TCK")


def command_ms(c, *words):
    """Of the client and the daemon, without what the daemon does anyway."""
    m, count = c.hosts[0], hosts.rounds(10)
    began, before = time.monotonic(), daemon_ms(m)
    client = sum(compose(c, "agent", *words) for _ in range(count))
    during = daemon_ms(m)
    time.sleep(time.monotonic() - began)
    return (client + during - before - (daemon_ms(m) - during)) / count


def grow(c, count):
    m = c.hosts[0]
    token = m.token("worker")
    side_by_side(lambda h: h.join(m, token=token), [c.host() for _ in range(count - len(c.hosts))])
    c.wait_ready(by=[m], seconds=ENOUGH_S)


def upgrade(c, stack):
    m, program, before = c.hosts[0], rollouts.other_build(c), running(c)
    began = time.monotonic()
    with Visitor(stack, c.hosts[1]) as v:
        m.command([program, "-H", m.host, "upgrade", "--accept-changes", program], timeout=10 * ENOUGH_S)
    say("size: an upgrade", f"{time.monotonic() - began:.0f} s")
    say("size: hosts that it has left out", sum(not h.has(program) for h in c.hosts), "at most 0")
    say("size: tasks that it has replaced", len(before - running(c)), "at most 0")
    say("size: visits that have failed meanwhile", sum(not ended for _, ended in v.visits), "at most 0")


def many():
    """The stacks start on the first hosts, because each deployment costs every host some time."""
    count, names = int(os.environ.get("HOSTS", hosts.size(30, 6))), [f"s{i}" for i in range(2 * CROWDED)]
    with ManyCluster(3, 3) as c:
        prepare(c)
        victim, began = c.hosts[3], time.monotonic()
        data.only_on(c, victim, lambda: deploy(c, names[:CROWDED]))
        c.hosts[0].swarm("node", "pause", victim.name)
        deploy(c, names[CROWDED:])
        c.hosts[0].swarm("node", "activate", victim.name)
        grow(c, count)
        compose(c, "agent", "up", "-d", file={"services": {
            "agent": service("exec sleep 1d", deploy={"mode": "global"})}})
        await_armed(c, len(names))
        print(f"# ready after {time.monotonic() - began:.0f} s, at a load of {os.getloadavg()[0]:.0f}", flush=True)
        say("size: hosts", count)
        say("size: compose ps", f"{command_ms(c, 'ps'):.0f} ms", "at most 50")
        say("size: an unchanged up", f"{command_ms(c, 'up', '-d'):.0f} ms", "at most 50")
        time.sleep(PROMISE_S)
        others = running(c) - set(victim.supervisors())
        say("size: ten stacks answer after a power cut", f"{cut_power(c, victim, names[:CROWDED]):.1f} s")
        say("size: tasks that other hosts have lost", len(others - running(c)), "at most 0")
        victim.boot()
        c.wait_ready(by=c.hosts[:1], seconds=ENOUGH_S)
        await_armed(c, len(names))
        upgrade(c, names[-1])
