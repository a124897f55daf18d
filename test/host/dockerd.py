"""dockerd.py - runs a real dockerd in a scratch directory. It has the methods
of node.Node that the comparison needs. It is today's, which etc/deps.sh unpacks,
unless a test asks for Debian's."""
import contextlib
import glob
import os
import shutil
import signal
import subprocess
import tempfile

from node import CGROUP, REPO, Failed, Skipped, processes, wait_for

READY_S = 60
CURRENT = REPO + "/build/deps/current/bin"
CONTAINERD_STORE = "--feature=containerd-snapshotter=true"  # the default of Docker 29


def use_current():
    """From here on, this test finds today's dockerd, client, Compose and runc."""
    if not os.path.exists(CURRENT + "/docker"):
        raise Skipped("conda", "today's Docker is not unpacked")
    if not os.path.exists(CURRENT + "/dockerd"):
        raise Skipped("newest-docker", "today's dockerd does not run on this machine")
    os.environ["PATH"] = CURRENT + ":" + os.environ["PATH"]


def use_debians():
    if not all(shutil.which(name) for name in ("dockerd", "containerd")):
        raise Skipped("programs", "dockerd is not installed")


def hide_containerd():
    """Otherwise dockerd would keep its images in the machine's containerd."""
    if os.path.exists("/run/containerd/containerd.sock"):
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run/containerd"], check=True)


def add_plugins(config):
    """Gives the client with this DOCKER_CONFIG today's buildx and Compose."""
    if not os.path.exists(config + "/cli-plugins"):
        os.makedirs(config + "/cli-plugins")
        for name in "docker-buildx", "docker-compose":
            os.symlink(f"{CURRENT}/{name}", f"{config}/cli-plugins/{name}")


class Dockerd:
    """A dockerd. Use it as a context manager. With classic, it keeps its images
    itself, as swarm does, and not in containerd's store."""

    def __init__(self, debians=False, classic=False):
        (use_debians if debians else use_current)()
        self.flags = [] if debians else ["--ip6tables=false"]
        if not debians and not classic:
            self.flags.append(CONTAINERD_STORE)
            hide_containerd()
        self.dir = tempfile.mkdtemp(prefix="swarm-dd-")
        self.sock = os.path.join(self.dir, "docker.sock")
        self.log_path = os.path.join(self.dir, "daemon.log")
        self.process = None
        self.cgroups_before = self.cgroups()

    def __enter__(self):
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                ["dockerd", "--data-root", self.dir + "/dd",
                 "--exec-root", self.dir + "/dx", "-p", self.dir + "/pid",
                 "-H", "unix://" + self.sock, "--iptables=false", *self.flags],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        try:
            wait_for("dockerd answers", self.answers, READY_S)
        except Failed:
            self.__exit__(Failed, None, None)
            raise
        return self

    def answers(self):
        if self.process.poll() is not None:
            raise Failed("dockerd ended:\n" + self.log()[-3000:])
        done = subprocess.run(["docker", "-H", "unix://" + self.sock,
                               "version"], capture_output=True, check=False)
        return done.returncode == 0

    def log(self):
        with open(self.log_path, errors="replace") as f:
            return f.read()

    def __exit__(self, kind, value, trace):
        if kind is not None:
            print(self.log()[-4000:])
        if self.process.poll() is None:
            subprocess.run(["docker", "-H", "unix://" + self.sock, "swarm",
                            "leave", "--force"], capture_output=True,
                           timeout=60, check=False)
            self.process.terminate()
            try:
                self.process.wait(60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
        self.sweep()

    def sweep(self):
        """Removes the remains: ends processes by PID, unmounts, deletes files.
        """
        for pid in processes(self.dir):
            try:
                os.kill(pid, signal.SIGKILL)
            except OSError:
                pass
        for line in reversed(open("/proc/mounts").read().splitlines()):
            where = line.split()[1].replace("\\040", " ")
            if where.startswith(self.dir):
                subprocess.run(["umount", "-l", where], check=False)
        for link in ("docker0", "docker_gwbridge"):
            if os.path.exists("/sys/class/net/" + link):
                subprocess.run(["ip", "link", "del", link], check=False)
        wait_for("its cgroups go", self.cgroups_go)
        shutil.rmtree(self.dir, ignore_errors=True)

    def cgroups_go(self):
        """Removes the cgroups. Processes that were killed may take a moment to
        end."""
        for top in self.cgroups() - self.cgroups_before:
            for where, _, _ in os.walk(top, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(where)
        return self.cgroups() <= self.cgroups_before

    @staticmethod
    def cgroups():
        """Returns the directories that dockerd creates above those of its
        containers."""
        return {d for d in glob.glob(CGROUP + "/docker") +
                glob.glob(CGROUP + "/*/docker") if os.path.isdir(d)}
