"""growth.py - the processor time of the command and of the manager for ten times
the work: services in a stack, runs of a job, and rejected tasks.

Each measurement has a new daemon with one node, in a network namespace of its
own. The manager's time is that of the daemon's threads, which includes its part
as the worker; the containers and their supervisors are left out."""
import ctypes
import os
import resource
import statistics
import subprocess
import time

import hosts
import node
from hosts import say
from stack_speed import INIT, OWN_NETWORK

ROUNDS = hosts.rounds(1)
IMAGE = "swarm/whoami"


def daemon_s(n):
    """The clock of the process also counts the threads that have ended."""
    clock = ctypes.c_int()
    node.check(ctypes.CDLL(None).clock_getcpuclockid(
        n.process.pid, ctypes.byref(clock)) == 0, "the daemon has ended")
    return time.clock_gettime(clock.value)


def children_s():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def services(n, count):
    path = os.path.join(n.dir, "stack.yml")
    with open(path, "w") as f:
        f.write("networks: {default: {ipam: {config: [subnet: 10.9.0.0/20]}}}\n"
                "services:\n" + "".join(
            f"  web{i}: {{image: {IMAGE}, stop_grace_period: 0s}}\n"
            for i in range(count)))
    return ["stack", "deploy", "-q", "-c", path, "bench"], 0


def runs(_, count):
    return ["service", "create", "-q", "--name", "job", "--mode",
            "replicated-job", "--replicas", str(count), "--max-concurrent", "4",
            "--network", "none", "--entrypoint", "/swarm", IMAGE, "--help"], 0


def rejected(_, count):
    """The node finds that a template of each task fails."""
    return ["service", "create", "-q", "--name", "bad", "--replicas", str(count),
            "--restart-condition", "none", "--network", "none", "--env",
            'A={{if eq .Node.ID "nodeid"}}{{else}}{{.Missing}}{{end}}', IMAGE], 1


def is_quiet(n):
    """Returns whether no task is on its way."""
    return not n.ask("GET", '/tasks?filters={"desired-state":["running"]}').json()


def once(work, count):
    """Returns the seconds of the command and of the manager."""
    n = node.Node()
    n.wrap = OWN_NETWORK
    with n:
        n.swarm(*INIT[1:])
        words, code = work(n, count)
        began = children_s(), daemon_s(n)
        done = subprocess.run([node.SWARM, "-H", n.host, *words], check=False,
                              capture_output=True, text=True)
        command = children_s() - began[0]
        node.check(done.returncode == code, done.stderr)
        if code != 0:  # the command ends at the first failure
            wait_until_idle(n)
            node.check(is_quiet(n), "all tasks were rejected")
        return command, daemon_s(n) - began[1]


def wait_until_idle(n):
    """Asks the kernel, because a request would cost the manager time."""
    while True:
        before = daemon_s(n)
        time.sleep(1)
        if daemon_s(n) - before < 0.003:
            return


def compare(name, work, count, limit=11):
    small, large = ([statistics.median(x) for x in
                     zip(*(once(work, size) for _ in range(ROUNDS)))]
                    for size in (count, 10 * count))
    for i, who in enumerate(("command", "manager")):
        say(f"few {name}: {who}", f"{small[i]:.3f} s")
        say(f"many {name}: {who}", f"{large[i]:.3f} s")
        say(f"ten times the {name}: {who}", f"{large[i] / small[i]:.1f} times",
            f"at most {limit}")


def measure():
    compare("services", services, hosts.size(20, 1))
    compare("runs", runs, hosts.size(60, 2))
    compare("rejected tasks", rejected, hosts.size(1000, 10), 12)
