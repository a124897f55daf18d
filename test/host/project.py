"""project.py - a compose project in a folder that only one host has."""
import os
import subprocess

from node import SWARM, check_exit, deploy_words


def own_disks(c):
    """Gives each host, and the test as another computer, its own /mnt."""
    for h in c.hosts:
        h.inside("mount", "-t", "tmpfs", "none", "/mnt")
    subprocess.run(["mount", "-t", "tmpfs", "none", "/mnt"], check=True)


def on(host, path):
    """Returns where the test finds a path of the host."""
    return f"/proc/{host.inner}/root{path}"


class Project:
    """/mnt/NAME on a host, or without a host on the test's computer. Commands
    go to door."""

    def __init__(self, name, files, host=None, door=None):
        self.folder, self.host = f"/mnt/{name}", host
        self.door, self.program = door or host.host, SWARM
        self.variables = []  # "NAME=VALUE"
        for path, text in files.items():
            self.put(path, text)

    def path(self, below):
        path = os.path.join(self.folder, below)
        return on(self.host, path) if self.host else path

    def put(self, below, text):
        os.makedirs(os.path.dirname(self.path(below)), exist_ok=True)
        with open(self.path(below), "w") as f:
            f.write(text)
        if text.startswith("#!"):
            os.chmod(self.path(below), 0o755)

    def get(self, below):
        with open(self.path(below)) as f:
            return f.read()

    def track(self):
        """Makes git track the files that the project has now."""
        inside = self.host.inside if self.host else lambda *argv: subprocess.run(argv, check=True)
        inside("git", "-C", self.folder, "init", "-q")
        inside("git", "-C", self.folder, "add", ".")

    def stack(self, *args, ok=True):
        return self.swarm("stack", *args, ok=ok)

    def swarm(self, *args, ok=True):
        """Runs swarm in the folder, and returns all that it says."""
        enter = ["nsenter", "-t", str(self.host.inner), "-n", "-m", "-u", "-i",
                 "-p"] if self.host else []
        done = subprocess.run(
            [*enter, "env", "-C", self.folder, *self.variables, self.program, "-H", self.door,
             *args], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL, text=True, errors="replace", timeout=300, check=False)
        check_exit(f"swarm {args}", done.returncode, ok, done.stdout)
        return done.stdout

    def deploy(self, *args, **kw):
        return self.swarm(*deploy_words(None, *args), **kw)
