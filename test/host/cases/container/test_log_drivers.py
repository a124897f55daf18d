"""Log drivers that send the output away, to receivers of the test."""
import contextlib
import gzip
import json
import os
import socket
import threading
import time

from node import check, check_in, wait_for
from test_lifecycle import SLEEP, Box

QUICK = ("--stop-grace-period", "1s")


class Receiver:
    """Collects what arrives at a socket."""

    def __init__(self, kind, address):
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
        wait_for("the container goes on",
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


def test_mistakes_are_refused_when_the_service_is_created():
    with Box() as n:
        for flags, want in (
                (("--log-driver", "gelf"), "needs --log-opt gelf-address"),
                (("--log-driver", "awslogs"), "awslogs is not supported"),
                (("--log-driver", "syslog", "--log-opt", "max-size=1m"),
                 "unknown log opt 'max-size' for syslog log driver")):
            said = n.swarm("service", "create", *flags, "box:1", ok=False,
                           stderr=True)
            check_in(want, str(said))
