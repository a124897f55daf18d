"""Log drivers that send the output away, to receivers of the test."""
import contextlib
import gzip
import json
import os
import re
import socket
import threading
import time

from node import check, check_in, long, wait_for
from test_lifecycle import SLEEP, Box

QUICK = ("--stop-grace-period", "1s")


class Receiver:
    """Collects what arrives at a socket."""

    def __init__(self, kind, address, asleep_s=0):
        self.asleep_s = asleep_s
        self.connection = None
        family = socket.AF_UNIX if isinstance(address, str) else socket.AF_INET
        self.socket = socket.socket(family, kind)
        if family == socket.AF_INET:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(address)
        self.stream = kind == socket.SOCK_STREAM
        self.got = []
        if self.stream:
            self.socket.listen()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        with contextlib.suppress(OSError):
            while True:
                c = self.socket.accept()[0] if self.stream else self.socket
                self.connection = c
                time.sleep(self.asleep_s)
                data = c.recv(65536)
                while data:
                    self.got.append(data)
                    data = c.recv(65536)

    @property
    def port(self):
        return self.socket.getsockname()[1]

    def all(self):
        return b"".join(self.got)

    def __enter__(self):
        return self

    def __exit__(self, *why):
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


def test_output_reaches_each_kind_of_receiver():
    """service logs shows it, too."""
    udp, tcp = socket.SOCK_DGRAM, socket.SOCK_STREAM
    with Box() as n, Receiver(udp, ("127.0.0.1", 0)) as syslog, \
            Receiver(udp, ("127.0.0.1", 0)) as gelf, \
            Receiver(tcp, ("127.0.0.1", 0)) as fluentd:
        rows = {
            "syslog": (syslog, "syslog-address=udp://127.0.0.1:%d"),
            "gelf": (gelf, "gelf-address=udp://127.0.0.1:%d"),
            "fluentd": (fluentd, "fluentd-address=localhost:%d"),
        }
        for name, (to, option) in rows.items():
            n.sh(name, f"echo to {name}; echo bad >&2; {SLEEP}",
                 "--log-driver", name, "--log-opt", option % to.port,
                 "--log-opt", "tag={{.Name}}", *QUICK)
        for name, (to, _) in rows.items():
            wait_for(f"two lines reach {name}", lambda: to.got and (
                len(to.got) > 1 or to.all().count(b"stderr")))
            wait_for("the node has them", lambda: "to " + name in n.logs(name))
        check(syslog.got[0].startswith(b"<30>"), syslog.got)
        check_in(b" syslog.1.", syslog.got[0])
        check(syslog.got[0].endswith(b"]: to syslog\n"), syslog.got)
        check(syslog.got[1].startswith(b"<27>"), syslog.got)
        first = json.loads(gzip.decompress(gelf.got[0]))
        check(first["short_message"] == "to gelf" and first["level"] == 6,
              first)
        check(first["_image_name"].startswith("box:1"), first)
        check_in(b"\xa3log\xaato fluentd", fluentd.all())
        n.swarm("service", "rm", *rows)


def test_a_receiver_may_come_and_go():
    """Lines wait for it, and the container does not."""
    with Box() as n:
        path = os.path.join(n.dir, "log")
        n.sh("web", f"i=0; while [ $i -lt 30 ]; do i=$((i+1)); echo line $i; "
             f"sleep 0.1; done; touch /host/done; {SLEEP}",
             "--log-driver", "syslog", "--log-opt",
             f"syslog-address=unix://{path}", *QUICK)
        wait_for("the container continues",
                 lambda: os.path.exists(os.path.join(n.dir, "done")))
        with Receiver(socket.SOCK_STREAM, path) as r:
            wait_for("the lines come", lambda: b"line 30\n" in r.all())
            for i in range(1, 31):
                check_in(b"line %d\n" % i, r.all())
        n.swarm("service", "rm", "web")


def test_the_last_lines_of_a_container_are_sent():
    """Also if the receiver comes a moment later."""
    with Box() as n:
        path = os.path.join(n.dir, "log")
        n.sh("job", "echo the last words", "--log-driver", "syslog",
             "--log-opt", f"syslog-address=unix://{path}",
             "--restart-condition", "none", *QUICK)
        wait_for("it has ended", lambda: n.states("job") == ["complete"])
        time.sleep(0.2)
        with Receiver(socket.SOCK_STREAM, path) as r:
            wait_for("the line comes", lambda: b"last words" in r.all())


def syslog_to(address, *options):
    options += ("syslog-address=" + address,)
    return ("--log-driver", "syslog", "--restart-condition", "none", *QUICK,
            *("--log-opt=" + o for o in options))


def messages(receiver):
    return [line.split(b"]: ", 1)[1] for line in receiver.all().split(b"\n")[:-1]]


@long
def test_a_slow_receiver_gets_every_line_whole():
    """More than all buffers hold; the container ends right after it."""
    with Box() as n, Receiver(socket.SOCK_STREAM, ("127.0.0.1", 0), 7) as r:
        want = [b"%0100d" % i for i in range(100000)]
        want += [b"x" * 3000000, b"the end"]
        with open(os.path.join(n.dir, "lines"), "wb") as f:
            f.write(b"\n".join(want))
        n.sh("job", "cat /host/lines", *syslog_to(f"tcp://127.0.0.1:{r.port}"))
        wait_for("all has come", lambda: b"the end\n" in b"".join(r.got[-2:]))
        check(messages(r) == want, f"{len(messages(r))} lines")


@long
def test_lines_that_cannot_wait_are_counted():
    """If the receiver is away, or with mode=non-blocking."""
    with Box() as n:
        with open(os.path.join(n.dir, "lines"), "w") as f:
            f.writelines("%0999d\n" % i for i in range(10000))

        def start(name, *options):
            n.sh(name, f"cat /host/lines; touch /host/{name}.done; {SLEEP}",
                 *syslog_to(f"unix://{n.dir}/{name}", *options))
            wait_for("the container continues",
                     lambda: os.path.exists(f"{n.dir}/{name}.done"))

        def total(r):
            return sum(1 if len(m) == 999 else int(re.match(rb"swarm: (\d+) ", m)[1])
                       for m in messages(r))

        start("away")
        with Receiver(socket.SOCK_STREAM, n.dir + "/away") as r:
            wait_for("each line came or was counted", lambda: total(r) == 10000)
        with Receiver(socket.SOCK_STREAM, n.dir + "/slow", 5) as r:
            start("slow", "mode=non-blocking")
            wait_for("each line came or was counted", lambda: total(r) == 10000)
            check_in(b"were lost", r.all())


@long
def test_no_line_is_lost_when_the_receiver_closes_the_connection():
    with Box() as n, Receiver(socket.SOCK_STREAM, ("127.0.0.1", 0)) as r:
        n.sh("web", "echo one; until test -e /host/go; do sleep 0.1; done; echo two",
             *syslog_to(f"tcp://127.0.0.1:{r.port}"))
        wait_for("the first line", lambda: messages(r) == [b"one"])
        r.connection.shutdown(socket.SHUT_RDWR)
        open(n.dir + "/go", "w").close()
        wait_for("the second line", lambda: messages(r) == [b"one", b"two"])


@long
def test_a_long_line_is_one_message_by_udp():
    with Box() as n, Receiver(socket.SOCK_DGRAM, ("127.0.0.1", 0)) as r:
        line = os.urandom(20000).hex()
        n.sh("job", f"echo; echo {line}", "--log-driver", "gelf", "--log-opt",
             f"gelf-address=udp://127.0.0.1:{r.port}", "--restart-condition", "none")
        wait_for("all pieces", lambda: r.got and len(r.got) == r.got[0][11])
        message = json.loads(gzip.decompress(b"".join(p[12:] for p in r.got)))
        check(message["short_message"] == line, "another text")


def test_mistakes_are_refused_when_the_service_is_created():
    with Box() as n:
        for flags, want in (
                (("--log-driver", "gelf"), "needs the option gelf-address"),
                (("--log-driver", "syslog", "--log-opt", "tag={{.Nome}}"),
                 "invalid log option tag"),
                (("--log-driver", "awslogs"), "awslogs is not supported"),
                (("--log-driver", "syslog", "--log-opt", "max-size=1m"),
                 "unknown log opt 'max-size' for syslog log driver")):
            said = n.swarm("service", "create", *flags, "box:1", ok=False,
                           stderr=True)
            check_in(want, str(said))


def test_the_cluster_has_a_default_driver():
    with Box() as n, Receiver(socket.SOCK_DGRAM, ("127.0.0.1", 0)) as syslog:
        check_in("nosuch", n.swarm("update", "--log-driver", "nosuch", ok=False))
        n.swarm("update", "--log-driver", "syslog", "--log-opt",
                f"syslog-address=udp://127.0.0.1:{syslog.port}")
        n.swarm("update", "--log-driver", "syslog", "--log-opt", "tag=mine")
        n.sh("a", f"echo hello; {SLEEP}", *QUICK)
        wait_for("the line arrives", lambda: re.search(b"mine.*hello", syslog.all()))
        n.swarm("update", "--log-driver", "json-file")
        check("syslog" not in n.swarm("cluster", "inspect"), "an option stays")
