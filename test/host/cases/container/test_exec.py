"""Commands that a user runs in a container, by our client and by Docker's."""
import contextlib
import ctypes
import os
import pty
import re
import select
import shutil
import signal
import socket
import subprocess
import time

import images
from cluster import Cluster
from node import (SWARM, Node, check, check_in, curl, in_time, long, processes, real_timeouts,
                  timed, wait_for)

CLIENTS = (SWARM, "docker")
PR_SET_CHILD_SUBREAPER = 36
FAILS_LATE = """#!/bin/sh
%s "$@" || exit
case " $* " in *" exec "*) exit 1 ;; esac
"""


def container(n, *flags):
    """Starts a container with a shell in it. Returns its ID."""
    n.swarm("image", "load", "-i", images.busybox(n.dir))
    n.create("--name", "box", *flags, "busybox", "sleep", "1000")
    return n.live("box")[0]["Status"]["ContainerStatus"]["ContainerID"]


def run(n, client, *args, **kw):
    """Returns the exit code, stdout and stderr of exec."""
    done = subprocess.run([client, "-H", n.host, "exec", *args],
                          capture_output=True, check=False, timeout=60, **kw)
    return done.returncode, done.stdout, done.stderr


def streams(n, client, c):
    check(run(n, client, c, "sh", "-c", "echo out; echo err >&2; exit 7") ==
          (7, b"out\n", b"err\n"), "streams")
    data = os.urandom(3 << 20)
    check(run(n, client, "-i", c, "cat", input=data) == (0, data, b""), "data")
    code, out, err = run(n, client, c, "nosuch")
    check(code == 127 and out == b"", (code, out))
    check_in('exec: "nosuch": executable file not found in $PATH',
             err.decode())
    code, out, _ = run(n, client, "-e", "B=2", "-w", "/tmp", "-u", "daemon", c,
                       "sh", "-c", "echo $A$B $PWD $HOME; id -un")
    check((code, out) == (0, b"12 /tmp /usr/sbin\ndaemon\n"), out)
    check(run(n, client, "-d", c, "touch", "/tmp/there")[0] == 0, "detached")
    wait_for("it ran", lambda: run(n, client, c, "ls", "/tmp")[1] ==
             b"there\n")
    run(n, client, c, "rm", "/tmp/there")
    code, out, err = run(n, client, "nosuch", "ls")
    check((code, out) == (1, b""), (code, out, err))
    check_in("No such container: nosuch", err.decode())


def test_output_input_and_exit_code():
    with Node() as n:
        n.init()
        c = container(n, "--env", "A=1")
        for client in CLIENTS:
            streams(n, client, c)
        for name in ("box", "box.1", n.tasks("box")[0]["ID"]):
            got = run(n, SWARM, name, "id", "-un")
            check(got == (0, b"root\n", b""), (name, got))
        n.swarm("service", "scale", "box=2")
        check_in("box has 2 containers: specify one of them",
                 run(n, SWARM, "box", "ls")[2].decode())


class Terminal:
    """A command such as exec -it on a terminal."""

    def __init__(self, n, client, *args, verb="exec"):
        self.fd, theirs = pty.openpty()
        self.process = subprocess.Popen(
            [client, "-H", n.host, verb, "-it", *args],
            stdin=theirs, stdout=theirs, stderr=theirs, start_new_session=True)
        os.close(theirs)
        self.seen = b""

    def types(self, text):
        os.write(self.fd, text.encode())

    def shows(self, text, seconds=20):
        end = time.monotonic() + seconds
        while text.encode() not in self.seen:
            check(time.monotonic() < end, f"{text!r} in {self.seen}")
            if select.select([self.fd], [], [], 0.1)[0]:
                self.seen += os.read(self.fd, 65536)
        self.seen = self.seen.split(text.encode(), 1)[1]

    def ends(self):
        """Returns its exit code."""
        code = self.process.wait(20)
        os.close(self.fd)
        return code


def test_a_start_that_fails_late_keeps_no_container_from_ending():
    """This process gets the orphans, and like some inits it reaps none."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    n = Node()
    path = os.path.join(n.dir, "runc")
    with open(path, "w") as f:
        f.write(FAILS_LATE % shutil.which("runc"))
    os.chmod(path, 0o755)
    n.args += ["--runtime", path]
    with n:
        n.init()
        c = container(n, "--stop-signal", "KILL")
        check(run(n, SWARM, c, "sleep", "1000")[0] != 0, "it fails")
        n.swarm("service", "scale", "-d", "box=0")
        wait_for("the task has ended", lambda: all(
            t["Status"]["State"] != "running" for t in n.tasks("box")))


def terminal(n, client, c):
    t = Terminal(n, client, c, "sh")
    t.shows("# ")
    subprocess.run(["stty", "rows", "33", "cols", "99"], stdin=t.fd,
                   check=True)
    t.process.send_signal(signal.SIGWINCH)
    t.types("until busybox stty size | grep '^33 9[9]$'; do sleep 0.1; done\n")
    t.shows("33 99")
    t.types("sh -c 'echo $((7*7)) runs; exec sleep 100'\n")
    t.shows("49 runs")
    t.types("\x03")  # stops it, not the shell
    t.types("echo $((6*7)) $TERM\n")
    t.shows("42 xterm")
    t.types("exit 5\n")
    check(t.ends() == 5, "the exit code")
    # The user leaves, and the command continues.
    t = Terminal(n, client, c, "sh", "-c", "echo ready; sleep 500")
    t.shows("ready")
    t.types("\x10\x11")
    t.ends()
    check_in("sleep 500", n.docker("exec", c, "busybox", "ps"))
    # The daemon stops, and the command continues.
    t = Terminal(n, client, c, "sh")
    t.shows("# ")
    n.kill()
    t.types("echo $((5*5))\n")
    t.shows("25")
    n.start()
    t.types("exit\n")
    t.ends()


def test_a_terminal():
    with Node() as n:
        n.init()
        c = container(n)
        for client in CLIENTS:
            terminal(n, client, c)


def forwards(n):
    """A port of this computer leads to a server that listens on the loopback
    address of the container only."""
    run(n, SWARM, "box", "busybox", "httpd", "-p", "127.0.0.1:80", "-h",
        "/etc")
    client = subprocess.Popen(
        [SWARM, "-H", n.host, "port-forward", "box", "8123:80",
         "8124:81"], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        check_in(b"Forwarding 127.0.0.1:8123 to port 80", client.stdout.readline())
        for _ in range(3):
            check_in("root:", curl("http://127.0.0.1:8123/passwd"))
        closed = subprocess.run(["curl", "-s", "http://127.0.0.1:8124/"],
                                check=False, timeout=20)
        check(closed.returncode != 0, "nothing is listening there")
    finally:
        client.kill()
        said = client.communicate()[1]
    check_in(b"nothing listens on port 81", said)
    n.create("--name", "web", "--replicas", "3", "swarm/whoami")
    client = subprocess.Popen(
        [SWARM, "-H", n.host, "port-forward", "web", "8123:80"],
        stdout=subprocess.PIPE)
    try:
        check_in(b"Forwarding 127.0.0.1:8123 to port 80", client.stdout.readline())
        check_in("GET / HTTP/1.1", curl("http://127.0.0.1:8123/"))
    finally:
        client.kill()
        client.communicate()


@long
@real_timeouts
def test_a_container_of_another_host():
    """Any manager passes the request on to the host that has the container."""
    with Cluster(managers=2, workers=1) as c:
        m, worker = c.hosts[0], c.hosts[2]
        worker.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", "node.role==worker",
                 "--no-resolve-image", "busybox", "sleep", "1000")
        container_id = wait_for("it runs", lambda: m.live("box"))[0][
            "Status"]["ContainerStatus"]["ContainerID"]
        for h in c.hosts[:2]:
            check(run(h, SWARM, "box.1", "sh", "-c", "echo $((6*7)); exit 3") ==
                  (3, b"42\n", b""), h.name)
            data = os.urandom(3 << 20)
            check(run(h, "docker", "-i", container_id, "cat", input=data) ==
                  (0, data, b""), h.name)
        t = Terminal(m, SWARM, "box", "sh")
        t.shows("# ")
        t.types("hostname; exit 4\n")
        check(t.ends() == 4, "the exit code")
        check_in(container_id, m.docker("inspect", container_id))
        got = run(worker, SWARM, "box", "id")
        check(got[0] == 0, got)
        for h, name, why in (
                (worker, "bo*x.1", "no such container on this node: bo*x.1"),
                (worker, "box.1.x", "no such container on this node"),
                (m, "box.1.x", "box.1.x has no running container")):
            check_in(why, run(h, SWARM, name, "id")[2].decode())
        forwards(m)
        # The power of the host goes while a command runs there.
        client = subprocess.Popen(
            [SWARM, "-H", m.host, "exec", "box", "sh", "-c",
             "echo up; sleep 100"], stdout=subprocess.PIPE,
            stderr=subprocess.PIPE)
        check(client.stdout.readline() == b"up\n", "it runs")
        worker.power_off()
        said = client.communicate(timeout=40)[1].decode()
        check_in("the connection to the container broke", said)
        check_in(f"cannot reach node {worker.name}", said)
        check(client.returncode == 1, client.returncode)


def breaks(m, *words):
    """Runs a command of the client, and kills the process that carries its
    stream to the other host. Returns the exit code and stderr."""
    client = subprocess.Popen(
        [SWARM, "-H", m.host, *words, "sh", "-c", "echo one; sleep 5; echo two"],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        check_in(b"one", client.stdout.readline())
        for pid in processes("\0api-proxy\0"):
            with contextlib.suppress(OSError):  # it has ended
                if m.owns(pid, os.stat(f"/proc/{m.inner}/ns/pid").st_ino):
                    os.kill(pid, signal.SIGKILL)
        out, said = client.communicate(timeout=60)
    finally:
        client.kill()
    check(out == b"", out)
    return client.returncode, said.decode()


def test_a_connection_that_breaks_is_no_success():
    """Both hosts and the command continue, as after a firewall has dropped the
    connection. A script must not take a part of the output for all of it."""
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        worker.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", "node.role==worker",
                 "--no-resolve-image", "busybox", "sleep", "1000")
        for words, want in ((("exec", "box"), 1), (("exec", "-t", "box"), 1),
                            (("run", "--on", worker.name, "busybox"), 255)):
            code, said = breaks(m, *words)
            check(code == want, (words, code, said))
            check_in("the connection to the container broke", said)


def unread_input(n, container_id):
    """A command that ends while input still arrives loses no output."""
    for client in CLIENTS:
        for size in (2, 3000000) * 8:
            with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as yes:
                code, out, said = run(n, client, "-i", container_id,
                                      "busybox", "head", "-c", str(size),
                                      stdin=yes.stdout)
            check((code, len(out), said) == (0, size, b""),
                  (client, code, len(out), said))


def stalls(n, container_id):
    """Both ends may stop reading for longer than a lost host is waited for."""
    size, pause = 40 << 20, 12
    start = f"{SWARM} -H {n.host} exec -i {container_id}"
    jobs = [subprocess.Popen(["sh", "-c", line], stdout=subprocess.PIPE,
                             stdin=subprocess.DEVNULL) for line in (
        f"{start} busybox head -c {size} /dev/zero | (sleep {pause}; wc -c)",
        f"head -c {size} /dev/zero | {start} sh -c 'sleep {pause}; "
        "busybox wc -c'",
        # It has ended long before the last of its output is read.
        f"yes | {start} busybox head -c 2500000 | (sleep {pause}; wc -c)")]
    try:
        got = [int(j.communicate(timeout=90)[0] or 0) for j in jobs]
    finally:
        for j in jobs:
            j.kill()
    check(got == [size, size, 2500000], got)


def too_many(m, container_id):
    """Requests that wait for the container take all connections of its host."""
    with contextlib.ExitStack() as held:
        for count in range(257):
            s = held.enter_context(socket.socket(socket.AF_UNIX))
            s.settimeout(60)
            s.connect(m.sock)
            s.sendall(f"POST /containers/{container_id}/wait HTTP/1.1\r\n"
                      "Host: swarm\r\n\r\n".encode())
            said = s.recv(4096)
            if not said.startswith(b"HTTP/1.1 200"):
                break
        check(count > 200, (count, said))
        check_in(b"at most 256 concurrent", said + s.recv(4096))
    wait_for("there is room again",
             lambda: run(m, SWARM, container_id, "sh", "-c", ":")[0] == 0)


@long
@real_timeouts
def test_streams_between_hosts_lose_nothing():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        worker.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", "node.role==worker",
                 "--no-resolve-image", "busybox", "sleep", "1000")
        box = wait_for("it runs", lambda: m.live("box"))[0][
            "Status"]["ContainerStatus"]["ContainerID"]
        unread_input(worker, box)
        unread_input(m, box)
        stalls(m, box)
        too_many(m, box)
        # The host is lost while data are on their way to it.
        with subprocess.Popen(["yes"], stdout=subprocess.PIPE) as yes:
            client = subprocess.Popen(
                [SWARM, "-H", m.host, "exec", "-i", box, "sh", "-c",
                 "echo reads; cat >/dev/null"], stdin=yes.stdout,
                stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            try:
                client.stdout.readline()
                worker.drop_from(m)
                m.drop_from(worker)  # or its reset would tell
                check_in(b"the connection to the container broke",
                         client.communicate(timeout=60)[1])
            finally:
                client.kill()


@long
@real_timeouts
def test_a_lost_host_is_noticed_while_it_does_not_read():
    """But one that merely does not read is awaited."""
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        worker.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", "node.role==worker",
                 "--no-resolve-image", "busybox", "sleep", "1000")
        with open("/dev/zero") as zeros:
            client = subprocess.Popen(
                [SWARM, "-H", m.host, "exec", "-i", "box", "sleep", "1000"],
                stdin=zeros, stderr=subprocess.PIPE)
        try:
            time.sleep(30)  # the kernel's probes have become rare
            check(client.poll() is None, "the stream has ended")
            worker.drop_from(m)
            m.drop_from(worker)
            check_in(b"the connection to the container broke",
                     client.communicate(timeout=60)[1])
        finally:
            client.kill()


@long
@timed
def test_dockers_client_watches_and_stops_a_container():
    """The service replaces a container that was stopped."""
    with Node() as n:
        n.init()
        c = container(n, "--restart-delay", "100ms", "--limit-memory", "64m")
        shown = n.docker("top", c)
        check_in("sleep 1000", shown)
        check_in("UID", shown)
        used = n.docker("stats", "--no-stream", "--format",
                        "{{.Name}} {{.MemUsage}} {{.PIDs}}", c)
        check(re.match(r"box\.1\.\w+ [\d.]+[KM]iB / 64MiB \d+\n$", used), used)
        check_in("sleep 1000", n.swarm("top", "box.1"))
        used = n.swarm("stats", "--no-stream", "box")
        check_in("MEM USAGE / LIMIT", used)
        check(re.search(r"box\.1\.\w+ +[\d.]+% +[\d.]+[KM]iB / 64MiB +"
                        r"[\d.]+% .* 1\s", used), used)
        waits = subprocess.Popen(["docker", "-H", n.host, "wait",
                                  c], stdout=subprocess.PIPE)
        time.sleep(0.5)
        check(waits.poll() is None, "it waits")
        n.docker("start", c)
        n.docker("kill", "-s", "KILL", c)
        check(waits.communicate(timeout=20)[0] == b"137\n", "the exit code")
        check(n.docker("wait", c) == "137\n", "after the end")
        new = wait_for("another one runs", lambda: [
            t for t in n.live("box") if t["Status"]["ContainerStatus"][
                "ContainerID"] != c])[0]["Status"]["ContainerStatus"][
                    "ContainerID"]
        began = time.monotonic()
        n.docker("stop", "-t", "1", new)
        check(in_time(time.monotonic() - began, 8), "it takes too long")
        check_in("is not running", n.docker("start", new, ok=False))
        check_in("No such container", n.docker("top", "nosuch", ok=False))
        n.docker("container", "prune", "-f")
        check(n.docker("plugin", "ls", "-q") == "", "plugins")
