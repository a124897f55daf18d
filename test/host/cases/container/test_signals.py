"""Signals for a client that is attached to a container."""
import contextlib
import select
import signal
import subprocess
import termios
import time

import images
from node import DEADLINE, SWARM, Node, check, check_in, wait_for
from test_exec import Terminal

TRAPS = ("trap 'echo one' USR1; trap 'echo two' USR2; trap 'exit 9' INT; "
         "echo up; while :; do sleep 0.05; done")


def send(p, number):
    """Sends a signal and waits until it was delivered. The kernel would merge
    it with the next one of its kind."""
    def is_delivered():
        with open(f"/proc/{p.pid}/status") as f:
            return "ShdPnd:\t0000000000000000" in f.read()
    p.send_signal(number)
    wait_for("the signal is delivered", lambda: p.poll() is not None or
             is_delivered())


@contextlib.contextmanager
def box():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        yield n


@contextlib.contextmanager
def running(n, script):
    """Yields the process of swarm run."""
    with subprocess.Popen(
            [SWARM, "-H", n.host, "run", "--name", "box", "busybox", "sh", "-c",
             script], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as p:
        try:
            yield p
        finally:
            p.kill()


def test_none_is_lost_while_the_daemon_is_slow():
    """The second signal comes while the request for the first one waits."""
    with box() as n, running(n, TRAPS) as p:
        check(p.stdout.readline() == b"up\n", "it runs")
        n.process.send_signal(signal.SIGSTOP)
        try:
            send(p, signal.SIGUSR1)
            time.sleep(0.2)
            send(p, signal.SIGUSR2)
        finally:
            n.process.send_signal(signal.SIGCONT)
        wait_for("both arrive", lambda: sorted(
            n.swarm("logs", "box").split()) == ["one", "two", "up"])
        send(p, signal.SIGINT)
        check(p.wait(DEADLINE) == 9, "its exit code")


def test_the_third_interrupt_leaves_the_container():
    """Until its exec, the shell would end by SIGINT, even as process 1."""
    with box() as n, running(n, "trap '' INT; echo up; exec sleep 1000") as p:
        check(p.stdout.readline() == b"up\n", "it runs")
        for _ in range(3):
            send(p, signal.SIGINT)
        check_in(b"ignored the signal", p.communicate(timeout=DEADLINE)[1])
        wait_for("it is listed", lambda: "Up " in n.swarm("ps", "--filter", "name=box"))


def test_one_does_not_cut_output_that_waits_for_its_reader():
    with box() as n, running(n, "head -c 3000000 /dev/zero") as p:
        wait_for("it writes", lambda: select.select([p.stdout], [], [], 0)[0])
        for _ in range(2):  # the first may only shorten a write
            time.sleep(0.3)
            send(p, signal.SIGUSR1)
        out, err = p.communicate(timeout=DEADLINE)
        check((len(out), err, p.returncode) == (3000000, b"", 0),
              (len(out), err, p.returncode))


def test_at_a_terminal_one_ends_the_client():
    """The terminal is as before then, and the container continues."""
    with box() as n:
        for verb, *args in (("run", "--name", "box", "busybox", "sh"),
                            ("exec", "box", "sh")):
            t = Terminal(n, SWARM, *args, verb=verb)
            try:
                t.shows("# ")
                t.process.terminate()
                check(t.process.wait(20) == -signal.SIGTERM, verb)
                check(termios.tcgetattr(t.fd)[3] & termios.ECHO,
                      f"{verb} leaves the terminal raw")
            finally:
                t.process.kill()
                t.ends()
