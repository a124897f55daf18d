"""stack_speed.py - a stack of 20 services and 60 tasks, deployed to swarm and to
today's dockerd, and the time that the clients need to read 1 MB of YAML.

Each daemon has one node, in a network namespace of its own, and the same image
and file. They take turns, so that only one works. A time begins when the client
is started, and ends when all tasks that the file asks for run: 60 after the
first deploy, 3 after an update of one service. Both daemons are asked for their
tasks every 20 ms to see that. No client waits for the tasks: with
--detach=false, Docker's watches the services one after the other, each for five
seconds."""
import contextlib
import itertools
import json
import os
import signal
import statistics
import tempfile
import time

import dockerd
import hosts
import node
from docker_mesh import IMAGE, image
from hosts import command, say

ROUNDS = hosts.rounds(3)
SERVICES, REPLICAS = 20, hosts.size(3, 1)
STACK = "bench"
ENOUGH_S = 300
BIG = 1000000  # bytes
OWN_NETWORK = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"',
               "sh"]
INIT = ["swarm", "init", "--advertise-addr", "127.0.0.1", "--listen-addr",
        "127.0.0.1:2377"]


def compose(changed=""):
    """Returns the stack's file. The variable VERSION tells the tasks of the
    changed service from all others."""
    return "services:\n" + "".join(
        f"  web{i}:\n"
        f"    image: {IMAGE}\n"
        f"    environment: [VERSION={2 if changed == f'web{i}' else 1}]\n"
        f"    deploy:\n      replicas: {REPLICAS}\n"
        for i in range(SERVICES))


def kill(path):
    """Ends the processes of a cgroup, if it exists."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError), \
            open(path) as f:
        for pid in f.read().split():
            os.kill(int(pid), signal.SIGKILL)


class Docker(dockerd.Dockerd):
    """A dockerd whose containers end with it, also if it is busy starting them.
    On its own it needs minutes to end 60 of them."""

    def __exit__(self, kind, value, trace):
        if kind is not None:
            self.process.kill()
            self.process.wait()
        # the log of an interrupted dockerd is of no interest
        super().__exit__(None if kind is SystemExit else kind, value, trace)

    def cgroups_go(self):
        for name in os.listdir(self.dir + "/dd/containers"):
            for top in self.cgroups():
                kill(f"{top}/{name}/cgroup.procs")
        return super().cgroups_go()


class Way:
    """A client, and the daemon that it deploys to."""

    def __init__(self, name, client, daemon):
        self.name, self.daemon = name, daemon
        self.argv = [client, "-H", "unix://" + daemon.sock]
        self.times = {"first": [], "update": []}
        # Docker's client does not wait by default, and older ones lack the flag
        self.detach = ["--detach"] if client == node.SWARM else []

    def tasks(self):
        http = node.Unix(self.daemon.sock)
        with contextlib.closing(http):
            http.request("GET", "/tasks")
            return json.loads(http.getresponse().read())

    def running(self, version):
        env = [f"VERSION={version}"]
        return sum(t["Status"]["State"] == "running" and
                   t["Spec"]["ContainerSpec"].get("Env") == env
                   for t in self.tasks())

    def deploy(self, what, path, version, count):
        """Deploys the file, and notes the time until count tasks run."""
        os.sync()
        began = time.monotonic()
        command(*self.argv, "stack", "deploy", *self.detach, "-c", path, STACK)
        node.wait_for(f"{count} tasks run",
                      lambda: self.running(version) == count, ENOUGH_S)
        self.times[what].append(time.monotonic() - began)

    def remove(self):
        command(*self.argv, "stack", "rm", STACK)
        node.wait_for("the tasks end", lambda: not self.tasks(), ENOUGH_S)
        node.wait_for("the network is removed", lambda: STACK not in command(
            "docker", *self.argv[1:], "network", "ls"), ENOUGH_S)

    def median(self, what):
        return statistics.median(self.times[what])


@contextlib.contextmanager
def ways(scratch):
    ours = node.Node()
    ours.wrap = OWN_NETWORK
    with ours, Docker() as theirs:
        command(node.SWARM, "-H", "unix://" + ours.sock, *INIT[1:])
        command("docker", "-H", "unix://" + theirs.sock, *INIT)
        command("docker", "-H", "unix://" + theirs.sock, "import", "--change",
                'ENTRYPOINT ["/swarm","whoami"]', image(scratch), IMAGE)
        yield (Way("dockerd", "docker", theirs),
               Way("ours, by docker", "docker", ours),
               Way("ours", node.SWARM, ours))


def deploy():
    with tempfile.TemporaryDirectory(prefix="swarm-bench-") as scratch, \
            ways(scratch) as all_:
        files = [os.path.join(scratch, n) for n in ("1.yml", "2.yml")]
        for path, text in zip(files, (compose(), compose("web7"))):
            with open(path, "w") as f:
                f.write(text)
        for _ in range(ROUNDS):
            for way in all_:
                way.deploy("first", files[0], 1, SERVICES * REPLICAS)
                way.deploy("update", files[1], 2, REPLICAS)
                way.remove()
    theirs = all_[0]
    for what, name in (("first", f"deploy {SERVICES} services"),
                       ("update", "update one of them")):
        for way in all_:
            say(f"{name}: {way.name}", f"{way.median(what):.2f} s")
        for way in all_[1:]:
            say(f"{name}: {way.name} / dockerd",
                f"{way.median(what) / theirs.median(what):.2f}", "at most 1")


def big_file():
    """Returns 1 MB of services, with what compose files usually have."""
    text = ("x-log: &log\n  driver: json-file\n"
            "  options: {max-size: 10m, max-file: \"3\"}\nservices:\n")
    for i in itertools.count():
        if len(text) >= BIG:
            return text + "networks:\n  front:\n"
        text += (
            f"  web{i}:\n"
            "    image: registry.example.net/shop/web:${TAG:-1}\n"
            "    command: [\"serve\", \"--port=80\"]\n"
            "    environment:\n"
            "      - MODE=production # not yet\n"
            "      - URL=https://example.net/?a=1&b=2\n"
            "    logging: *log\n"
            "    networks:\n      front:\n"
            f"        aliases: [w{i}]\n"
            "    deploy:\n      replicas: 2\n"
            "      resources:\n        limits:\n          memory: 64M\n")


def read():
    """The whole time of a command, with the start of the program."""
    times = {"docker": [], node.SWARM: []}
    with tempfile.NamedTemporaryFile("w", prefix="swarm-bench-") as f:
        f.write(big_file())
        f.flush()
        for _ in range(ROUNDS + 1):  # the first one fills the caches
            for client, took in times.items():
                began = time.monotonic()
                command(client, "stack", "config", "-c", f.name)
                took.append(time.monotonic() - began)
    theirs, ours = (statistics.median(t[1:]) for t in times.values())
    say("stack config of 1 MB: docker", f"{theirs * 1000:.0f} ms")
    say("stack config of 1 MB: ours", f"{ours * 1000:.0f} ms")
    say("stack config of 1 MB: ours / docker", f"{ours / theirs:.2f}",
        "at most 0.05")
