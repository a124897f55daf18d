"""One address holds 1,000 slow connections to a port, and its real users are
served all the same."""
import contextlib
import os
import resource
import subprocess

import mock_registry
import net
from cluster import BRIDGE, NET, Cluster, run
from node import DEADLINE, SWARM, check, check_in, long, wait_for

STRANGER = NET + "201"
TLS = b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"
HTTP = b"GET /metrics HTTP/1.1\r\nX-Slow: "


@contextlib.contextmanager
def slow(ns, source, to, begin):
    """Yields the connections, each with the beginning of a request."""
    with contextlib.ExitStack() as stack:
        held = [stack.enter_context(net.socket_in(ns, source=source, seconds=10))
                for _ in range(1000)]
        for s in held:
            s.connect(to)
            with contextlib.suppress(OSError):
                s.send(begin)
            s.setblocking(False)
        yield held


def trickles(s):
    """Sends another byte. Returns false if the connection has ended."""
    try:
        s.send(b"a")
        return s.recv(4096) != b""
    except OSError as e:
        return isinstance(e, BlockingIOError)


def answers(ns, to, path):
    try:
        with net.socket_in(ns) as s:
            s.connect(to)
            s.sendall(f"GET {path} HTTP/1.0\r\nHost: x\r\n\r\n".encode())
            return b" 200 " in s.recv(100)
    except OSError:
        return False


def all_end(held):
    wait_for("the deadline ends the slow callers",
             lambda: sum(trickles(s) for s in held) == 0, 25 + DEADLINE)


@long
def test_slow_callers_keep_no_user_out():
    resource.setrlimit(resource.RLIMIT_NOFILE,
                       [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    with Cluster() as c, contextlib.ExitStack() as stack:
        run("ip", "addr", "add", STRANGER + "/24", "dev", BRIDGE)
        ca, (cert, key) = mock_registry.certificates(c.dir, NET + "1")
        tls = ["--tlsverify", f"--tlscacert={ca}", f"--tlscert={cert}",
               f"--tlskey={key}"]
        m = c.host(args=["-H", "tcp://:2376", *tls, "--metrics-addr", ":9323"])
        w = c.host(args=["-H", "tcp://127.0.0.1:2375"])
        m.init()
        with net.within(net.ns_of(m)):
            page = stack.enter_context(subprocess.Popen(
                [SWARM, "-H", "unix://" + m.sock, "ui", "--public"],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        stack.callback(page.terminate)
        check_in(b"port 8080", page.stdout.readline())
        held = []

        def hold(to, begin, ns=None, source=STRANGER):
            held.extend(stack.enter_context(slow(ns, source, to, begin)))

        hold((m.ip, 2377), TLS)
        w.join(m)
        m.create("--name", "who", "--constraint", "node.hostname==h2",
                 "swarm/whoami")
        task = net.tasks(c, "who", 1)[0]
        hold((w.ip, 7946), TLS)
        m.swarm("cp", task.id + ":/etc/hostname", os.path.join(c.dir, "name"))
        hold((m.ip, 2376), TLS)
        check_in("Leader", w.inside(SWARM, "-H", f"tcp://{m.ip}:2376", *tls,
                                    "node", "ls"))
        for port, path in (9323, "/metrics"), (8080, "/"):
            hold((m.ip, port), HTTP)
            check(answers(net.ns_of(w), (m.ip, port), path), port)
        # On the loopback device, the users have the address of the slow ones.
        plain = ("127.0.0.1", 2375)
        hold(plain, HTTP, net.ns_of(w), None)
        wait_for("the API answers",
                 lambda: answers(net.ns_of(w), plain, "/_ping"))
        all_end(held)
        for h, port in ((m, "for nodes"), (m, "of the API"), (m, "for metrics"),
                        (w, "for images"), (w, "of the API")):
            lines = h.log().count("is refused at the port " + port)
            check(1 <= lines <= 3, f"{lines} lines about the port {port}")
