"""swarm top: the cluster in a terminal."""
import contextlib
import fcntl
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios

import images
from cluster import Cluster
from node import SWARM, Node, check, check_in, long, wait_for

ENTER, LEAVE = b"\x1b[?1049h\x1b[?25l", b"\x1b[?25h\x1b[?1049l"


class Top:
    """swarm top on a terminal of its own."""

    def __init__(self, n, rows=24, columns=80):
        self.fd, self.theirs = pty.openpty()
        self.resize(rows, columns, tell=False)
        self.before = termios.tcgetattr(self.theirs)
        self.process = subprocess.Popen(
            [SWARM, "-H", "unix://" + n.sock, "top"], stdin=self.theirs,
            stdout=self.theirs, stderr=self.theirs, start_new_session=True)
        self.seen = b""

    def __enter__(self):
        return self

    def __exit__(self, *why):
        self.process.kill()
        self.process.wait()
        os.close(self.fd)
        os.close(self.theirs)

    def resize(self, rows, columns, tell=True):
        self.rows, self.columns = rows, columns
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ,
                    struct.pack("HHHH", rows, columns, 0, 0))
        if tell:
            self.process.send_signal(signal.SIGWINCH)

    @contextlib.contextmanager
    def without_answers(self):
        """Pauses the process that asks the daemon, so only a resize draws."""
        pid = self.process.pid
        with open(f"/proc/{pid}/task/{pid}/children") as f:
            child = int(f.read())
        os.kill(child, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(child, signal.SIGCONT)

    def read(self, seconds=0.1):
        while select.select([self.fd], [], [], seconds)[0]:
            self.seen += os.read(self.fd, 65536)
            seconds = 0.02

    def screen(self):
        """Returns the lines of the last frame, without colours."""
        self.read()
        frame = self.seen.split(b"\x1b[H")[-1].split(ENTER[:4])[0]
        text = re.sub(r"\x1b\[[\d;]*[mK]", "", frame.decode())
        return text.split("\r\n")

    def shows(self, what):
        """Waits until a line matches, and returns the screen."""
        def look():
            lines = self.screen()
            return any(re.search(what, line) for line in lines) and lines
        return wait_for(f"{what}: {self.screen()}", look, 20)

    def types(self, keys):
        os.write(self.fd, keys.encode())

    def ends(self):
        """Waits for the end. Checks that the terminal is as before."""
        code = self.process.wait(20)
        self.read()
        check(self.seen.endswith(LEAVE), self.seen[-80:])
        check(termios.tcgetattr(self.theirs) == self.before, "the terminal")
        return code


def fits(top, lines):
    check(len(lines) == top.rows, (top.rows, lines))
    check(all(len(line) <= top.columns for line in lines), lines)


def test_the_cluster_live():
    """Hosts, services and events, with keys, after a resize, until q."""
    with Cluster(managers=1, workers=1) as c:
        n = c.hosts[0]
        n.create("--name", "web", "--replicas", "2", "swarm/whoami")
        n.create("--name", "api", "swarm/whoami")
        with Top(n) as top:
            fits(top, top.shows(r"^web +2/2"))
            fits(top, top.shows(r"^h2 +worker +ready +\d+\.\d% +\S+ / \S+ +\d"))
            lines = top.shows(r"service create +web")
            check(lines[0].startswith("Hosts: 2, all ready   Services: 2, all "
                                      "complete"), lines)
            names = [l.split()[0] for l in lines if "/whoami" in l]
            check(names == ["api", "web"], lines)
            top.types("r")
            wait_for("reversed", lambda: [l.split()[0] for l in top.screen()
                                          if "/whoami" in l] == ["web", "api"])
            top.types("/WEB\r")
            lines = top.shows('only "WEB"')
            check(not any(l.startswith("api ") for l in lines), lines)
            top.types("\x1b")
            top.shows("^api ")
            with top.without_answers():
                for size in ((12, 60), (5, 30), (2, 5), (1, 1), (50, 200)):
                    top.resize(*size)
                    fits(top, wait_for("it is drawn again", lambda: len(
                        lines := top.screen()) == top.rows and lines, 20))
            n.swarm("service", "scale", "--detach", "web=3")
            top.shows(r"^web +3/3")
            top.types("q")
            check(top.ends() == 0, "exit code")


@long
def test_enter_opens_details():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.create("--name", "api", "swarm/whoami")
        n.create("--name", "bad", "--restart-condition", "none", "busybox", "sh",
                 "-c", r"busybox printf '\377\0the reason\n'; exit 3", wait=False)
        with Top(n) as top:
            top.shows("^too-few-replicas")
            top.types("j\r")
            for line in "^Fix: ", r"^bad\.1 .*Failed", r"^20.*the reason":
                fits(top, top.shows(line))
            top.types("\rk\r")
            top.shows("^-1h .*█ now")
            n.swarm("service", "rm", "api")
            top.shows("not found")
            top.types("\x1b")
            top.shows("^HOST")
            top.types("\t\t\r")
            top.shows("^bad: too-few-replicas")
            top.types("\r\t\r")
            top.shows("^Hostname")
            top.types("q")
            check(top.ends() == 0, "exit code")


def test_the_terminal_is_restored_after_any_end():
    with Node() as n:
        n.init()
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP,
                       signal.SIGSEGV):
            with Top(n) as top:
                top.shows("HOST")
                top.process.send_signal(number)
                check(top.ends() == -number, number)
        with Top(n) as top:
            top.shows("HOST")
            n.stop()
            top.shows("Cannot connect to the swarm daemon")
            top.types("q")
            check(top.ends() == 0, "without a daemon")
        n.start()


def test_one_snapshot_without_a_terminal():
    with Node() as n:
        check_in("This node is not a swarm manager", n.swarm("top", ok=False))
        n.init()
        n.create("--name", "web", "swarm/whoami")
        lines = n.swarm("top").split("\n")
        check(lines[0] == "Hosts: 1, all ready   Services: 1, all complete"
              "   Problems: none", lines)
        check(any(re.match(r"web +1/1 +swarm/whoami", l) for l in lines), lines)
        check("\x1b" not in "".join(lines), lines)
        task = n.live("web")[0]["Status"]["ContainerStatus"]["ContainerID"]
        check_in("whoami", n.swarm("top", task))
