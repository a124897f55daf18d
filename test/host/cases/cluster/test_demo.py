"""The demo: its steps, its failures, and that it leaves nothing behind."""
import contextlib
import glob
import os
import re
import signal
import subprocess
import tempfile

from node import (CGROUP, REPO, SANITIZED, SWARM, Failed, check, check_in, long, real_timeouts,
                  wait_for)

DEMO = os.path.join(REPO, "etc", "demo.sh")
SECONDS = 400 if SANITIZED else 200


class Demo:
    """Runs the demo once and checks at the end that nothing is left."""

    def __init__(self):
        self.dir = tempfile.mkdtemp(prefix="swarm-demo-test-")
        self.out_path = self.dir + ".out"
        self.tasks = set()
        env = {**os.environ, "TMPDIR": self.dir, "SWARM": SWARM,
               "DEMO_SLOW": "5" if SANITIZED else "2"}
        with open(self.out_path, "w") as out:
            self.process = subprocess.Popen(
                [DEMO], stdout=out, stderr=out, stdin=subprocess.DEVNULL,
                env=env, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        if kind is not None:
            print(self.out()[-4000:])
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(SECONDS)
        left = self.left()
        subprocess.run(["rm", "-rf", self.dir, self.out_path], check=False)
        if kind is None:
            check(not left, f"left behind: {left[:5]}")

    def out(self):
        with open(self.out_path) as f:
            return f.read()

    def look(self):
        """Records the existing tasks. Returns the exit code when the demo has
        ended."""
        for path in glob.glob(self.dir + "/*/*/run/tasks/*"):
            self.tasks.add(os.path.basename(path))
        return self.process.poll()

    def ends(self):
        wait_for("the demo ends", lambda: self.look() is not None, SECONDS)
        return self.process.returncode

    def says(self, words):
        def look():
            if self.look() is not None:
                raise Failed("the demo ended before it said " + words)
            return words in self.out()
        wait_for(f"the demo says {words}", look, SECONDS)

    def left(self):
        """Finds the remains: processes with its directory in their
        environment, and cgroups with the names of its tasks."""
        found = os.listdir(self.dir)
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                with open(f"/proc/{pid}/environ", "rb") as f:
                    if self.dir.encode() in f.read():
                        found.append("process " + pid)
        with open("/proc/mounts") as f:
            found += [l for l in f if self.dir in l]
        for where, _, _ in os.walk(CGROUP):
            if os.path.basename(where) in self.tasks:
                found.append(where)
        return found

    def host_pids(self, *hosts):
        """Returns the PIDs of the hosts' first processes in this namespace."""
        pids = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                with open(f"/proc/{pid}/cmdline", "rb") as f:
                    words = f.read().decode().split("\0")
                if words[0] == "sh" and words[1].startswith(self.dir) and \
                        words[2] in hosts:
                    pids.append(int(pid))
        return pids


@real_timeouts
def test_the_demo_shows_what_it_says_and_leaves_nothing():
    with Demo() as d:
        check(d.ends() == 0, "the demo failed")
        out = d.out()
        for words in ("https://guestbook.test/ answers", "a standby on another host has the entry",
                      "The entry has survived"):
            check_in(words, out)
        check_in("\nWritten before the power cut\n", out.split("the site answers again")[1])
        check(len(d.tasks) >= 5, f"tasks seen: {d.tasks}")
        check("\033" not in out, "colours are in a file")


@long
def test_the_demo_ends_whole_on_a_signal_at_any_time():
    for number, words in ((signal.SIGINT, "swarm join --token"),
                          (signal.SIGTERM, "swarm compose up"),
                          (signal.SIGINT, "The power of manager")):
        with Demo() as d:
            d.says(words)
            # To the whole process group, like a terminal.
            os.killpg(d.process.pid, number)
            check(d.ends() == 128 + number, f"exit {d.process.returncode}")


@long
@real_timeouts
def test_the_demo_fails_when_the_cluster_does():
    """The demo reports a failure: all hosts are gone where it expects only one
    to be."""
    with Demo() as d:
        d.says("is cut.")
        lost = re.search("The power of (manager.) ", d.out()).group(1)
        for pid in d.host_pids(*{"manager1", "manager2", "manager3"} - {lost}):
            os.kill(pid, signal.SIGKILL)
        check(d.ends() == 1, f"exit {d.process.returncode}")
        check_in("timed out while waiting until the site answers again", d.out())


def test_the_demo_names_a_missing_privilege():
    for how, words in (("--reuid=65534", ["need root", "sudo make demo"]),
                       ("--bounding-set=-sys_admin", ["CAP_SYS_ADMIN", "--privileged"]),
                       ("--bounding-set=-net_admin", ["CAP_NET_ADMIN", "--privileged"])):
        with open(DEMO) as script:
            done = subprocess.run(["setpriv", how, "sh", "-s", "check"], stdin=script, cwd="/",
                                  capture_output=True, text=True, check=False)
        check(done.returncode == 1, f"{how}: exit {done.returncode}")
        for word in words:
            check_in(word, done.stderr)


def play(script):
    """Returns the play, which has ended with 0 and left nothing."""
    with tempfile.TemporaryDirectory(prefix="swarm-demo-test-") as d:
        done = subprocess.run(
            [DEMO, "play"], env={**os.environ, "TMPDIR": d, "SWARM": SWARM},
            capture_output=True, text=True, timeout=SECONDS, check=False,
            input=script)
        check(done.returncode == 0, done.stdout + done.stderr)
        check(not os.listdir(d), "something is left")
        return done


def test_hosts_to_play_with():
    """In play mode, commands without a host do nothing, the directory is kept
    between commands, and a restarted host is back in its swarm, with an /etc
    that is its own."""
    done = play("swarm init; echo it gives $?\ncd /usr/share\n"
                "on worker1 pwd\non worker1 swarm init >/dev/null\n"
                "on worker1 touch /etc/of-worker1\noff worker1\n"
                "boot worker1\nn=0\n"
                "until on worker1 swarm node ls 2>/dev/null; do\n"
                "n=$((n + 1)); [ $n -lt 600 ] || exit 9; sleep 0.1; done\n"
                "on worker1 test -e /etc/of-worker1 || exit 7\n"
                "on worker2 test ! -e /etc/of-worker1 || exit 8\n")
    check_in("on manager1 swarm init", done.stderr)
    check_in("it gives 1\n/usr/share\n", done.stdout)
    check_in("Ready", done.stdout)
    check(not os.path.exists("/etc/of-worker1"), "the play changed /etc")


def test_a_play_ends_with_frozen_tasks():
    """One loses its power, the other is there at the end."""
    play("set -e\nfor h in worker1 worker2; do on $h sh -ec '"
         "swarm init; swarm run -d --name web swarm/whoami; swarm pause web' "
         "</dev/null; done\noff worker1\n")


def test_a_host_to_play_with_is_cleaned_although_its_run_is_a_mount():
    """So "pool create" works there, which restarts everything."""
    done = play("on worker1 sh -ec 'swarm init >/dev/null; swarm host-down; "
                "swarm host-clean; echo left: $(ls -A /run/swarm).' </dev/null\n")
    check_in("left: .", done.stdout)
