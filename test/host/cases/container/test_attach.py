"""Clients that attach to a container at the moment when it ends or starts."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import time

import images
from node import DEADLINE, SWARM, Node, check, check_in, processes, wait_for

SLOW_RUNTIME = """#!/bin/sh
case " $* " in *" delete "*) sleep 1 ;; esac
exec %s "$@"
"""


@contextlib.contextmanager
def ended(slow=False):
    """Yields a node whose container "once" has just ended. If slow is set, its
    supervisor is still cleaning up."""
    n = Node()
    if slow:
        path = os.path.join(n.dir, "runc")
        with open(path, "w") as f:
            f.write(SLOW_RUNTIME % shutil.which("runc"))
        os.chmod(path, 0o755)
        n.args += ["--runtime", path]
    with n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        check(n.docker("run", "--name", "once", "busybox", "sh", "-c",
                       "echo hello") == "hello\n", "the first run")
        yield n


@contextlib.contextmanager
def attached(n, name, query=""):
    """Yields the header of the answer, and a file with the rest."""
    with socket.socket(socket.AF_UNIX) as s:
        s.settimeout(DEADLINE)
        s.connect(n.sock)
        s.sendall(f"POST /containers/{name}/attach?stream=1&stdout=1{query} "
                  "HTTP/1.1\r\nHost: swarm\r\nConnection: Upgrade\r\n"
                  "Upgrade: tcp\r\n\r\n".encode())
        with s.makefile("rb") as f:
            yield b"".join(iter(f.readline, b"\r\n")).decode(), f


def helpers(n):
    """Returns the PIDs of this daemon's processes for attached clients."""
    def parent(pid):
        try:
            with open(f"/proc/{pid}/stat") as f:
                return int(f.read().rsplit(")", 1)[1].split()[1])
        except OSError:
            return 0
    return [p for p in processes("swarm\0exec-session")
            if parent(p) == n.process.pid]


@contextlib.contextmanager
def stopped_helper(n):
    """Attaches a client, and stops its process like a very busy host."""
    wait_for("earlier clients are gone", lambda: not helpers(n))
    with attached(n, "once") as (head, rest):
        check_in(" 101 ", head)
        (pid,) = helpers(n)
        os.kill(pid, signal.SIGSTOP)
        try:
            yield pid, rest
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


def test_while_the_last_supervisor_cleans_up():
    with ended(slow=True) as n:
        for _ in range(2):
            check(n.docker("start", "-a", "once") == "hello\n", "its output")


def test_a_start_waits_for_the_client():
    with ended() as n, stopped_helper(n) as (pid, rest):
        with subprocess.Popen([SWARM, "-H", n.host, "start", "once"],
                              stdout=subprocess.DEVNULL) as start:
            time.sleep(2)
            os.kill(pid, signal.SIGCONT)
        check(start.returncode == 0, "it starts")
        check(rest.read() == b"\1\0\0\0\0\0\0\6hello\n", "its output")


def test_a_start_does_not_wait_for_ever():
    with ended() as n, stopped_helper(n):
        n.docker("start", "once")
        n.docker("wait", "once")
        check(n.docker("logs", "once") == "hello\n" * 2, "it ran again")


def test_no_wait_for_a_start_that_will_not_come():
    with ended() as n:
        with attached(n, "once", "&thisRun=1") as (head, rest):
            check_in(" 409 ", head)
            check_in(b"the container is not running", rest.read())
        n.create("--name", "job", "--restart-condition", "none", "busybox",
                 "sh", "-c", ":", wait=False)
        task = wait_for("its end", lambda: [
            t for t in n.tasks("job") if t["Status"]["State"] == "complete"])[0]
        with attached(n, task["Status"]["ContainerStatus"]["ContainerID"]) as (
                head, _):
            check_in(" 409 ", head)
        with attached(n, "once") as (head, _):
            check_in(" 101 ", head)
        wait_for("its process ends with the client", lambda: not helpers(n), 30)
