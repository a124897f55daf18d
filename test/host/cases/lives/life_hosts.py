"""life_hosts.py - three managers that an operator reaches by ssh, and the events that
happen to them. See test_lives.py."""
import json
import os
import random
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import archives
import backups
import routes
from cluster import DiskCluster, DiskHost, run
from node import REPO, SWARM, Gone, check_exit, wait_for
from remedies import COMMAND
from rollouts import write
from team import Team, TeamHost

IMAGE = "localhost/orders:1"
COMMAND_S = 240
# A shared connection would hang after its host has lost power.
SSH_OPTIONS = "ControlPath none\nConnectTimeout 10\nServerAliveInterval 5\n"


def shop_image():
    with open(REPO + "/test/host/apps/orders.sh", "rb") as f:
        program = f.read()
    layer = archives.tar([archives.folder("www"), archives.folder("www/cgi-bin"),
                          archives.member("bin/shop", program, mode=0o755),
                          archives.member("www/cgi-bin/index.cgi", program, mode=0o755)])
    return archives.old_save([([IMAGE], [archives.shell(), layer])])


class LifeHost(TeamHost, DiskHost):
    """It has sshd and a disk of its own. Its reboot command only leaves a file."""

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, args)
        self.args += ["--reboot-command", write(
            self.dir + "/reboot", f"#!/bin/sh\n>{self.run}/off\n".encode())]

    def shut_down(self):
        self.command(["nsenter", "-at", str(self.inner), SWARM, "host-down"], timeout=COMMAND_S)
        run("sync", "-f", self.root)
        self.power_off()


class Hosts(Team, DiskCluster):
    """members are the hosts of the cluster. away is one that is drained or off, or None."""
    host_type = LifeHost

    def __init__(self):
        super().__init__(3, init=("--answer-timeout", "10s"))
        self.began, self.log, self.members = time.time(), [], []
        self.away = self.operator = self.target = None

    def open(self):
        self.members = list(self.hosts)
        routes.prepare(self).swarm("image", "load", stdin=shop_image())
        self.target = backups.to_directory(self)
        self.operator = self.user("ann", "admin")
        with open(self.operator.dir + "/config", "r+") as f:
            text = f.read()
            f.seek(0)
            f.write(SSH_OPTIONS + text)

    def say(self, *words):
        self.log.append(" ".join([f"{time.time() - self.began:6.1f}", *map(str, words)]))

    def present(self):
        return [h for h in self.members if h is not self.away]

    def type(self, line, folder="/", ok=True, interrupt_s=None):
        """Runs a command on the operator's computer, and returns its output."""
        timer = ["timeout", "--preserve-status", "-sINT", str(interrupt_s)] if interrupt_s else []
        who, at = os.path.basename(folder), random.choice(self.present())
        self.say(f"{who}$ swarm {line} (at {at})", *timer)
        done = subprocess.run(
            [*timer, SWARM, "-H", f"ssh://swarm-api@{at.ip}", *line.split()], cwd=folder,
            env=self.operator.env | {"XDG_CONFIG_HOME": self.operator.dir},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, errors="replace", timeout=COMMAND_S, check=False)
        self.say(f"{who}: exit {done.returncode}", done.stdout[-600:].replace("\n", "\n\t"))
        check_exit(f"{who}$ swarm {line}", done.returncode, ok, done.stdout)
        return done.stdout

    def get(self, path):
        def answer():
            a = random.choice(self.present()).ask("GET", path)
            if a.status != 200:
                raise Gone(a.body)
            return [json.loads(a.body)]
        return wait_for(f"a manager answers {path}", answer)[0]

    def problems(self):
        return self.get("/swarm/problems") or []

    def remove(self, h, *flags):
        wait_for(f"{h} is down", lambda: self.get("/nodes/" + h.id)["Status"]["State"] == "down")
        self.type(" ".join(["node rm", *flags, h.id]))

    def add(self):
        h = self.host()
        h.join(self.present()[0], "manager")
        self.members.append(h)

    # ---- Events. Only the main thread boots hosts, because they end with their thread. ----

    def drain(self, h):
        self.away = h
        self.type(f"node drain {h}")

    def activate(self, h):
        self.type(f"node activate {h}")
        self.away = None

    def reboot(self, h):
        self.away = h
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(self.type, f"node reboot {h}")
            wait_for(f"{h} reboots", lambda: command.done() or os.path.exists(h.run + "/off"),
                     COMMAND_S)
            if not command.done():
                h.shut_down()
                h.boot()
            command.result()
        self.away = None

    def power_cut(self, h):
        self.away = h
        h.power_off()

    def power_on(self, h):
        h.boot()
        self.wait_ready(self.members)
        self.away = None

    def blackout(self, _):
        for h in self.members:
            h.power_off()
        for h in self.members:
            h.boot(wait=False)
        self.wait_ready(self.members)

    def replace(self, h):
        """A drained host leaves first. A dead one may still have copies of volumes."""
        is_alive = h.is_up()
        self.type(f"node demote {h}")
        if is_alive:
            wait_for(f"{h} is a worker", lambda: not h.info()["ControlAvailable"])
            h.swarm("leave")
            h.power_off()
        self.remove(h, *([] if is_alive else ["--force"]))
        self.members.remove(h)
        self.away = None
        self.add()
        self.wait_ready(self.members)

    def restore(self):
        """All hosts are lost, and three new ones get the cluster from its backup."""
        lost = self.members
        for h in lost:
            h.power_off()
        first = self.host()
        self.members = [first]
        backups.load(self, first)
        first.init(*backups.restore_flags(self, self.target))
        while len(self.members) < len(lost):
            self.add()
        self.wait_ready(self.members)
        self.say("resumes:", first.swarm("update", "--resume", timeout=COMMAND_S))
        return lost

    # ---- problems ----

    def follow_remedies(self):
        """Runs the commands that the problems print, until none is left."""
        typed = set()

        def is_clear():
            for p in self.problems():
                line = remedy(p)
                if line and line not in typed:
                    typed.add(line)
                    self.say("problem", p)
                    self.type(line)
                    return False
            time.sleep(1)
            return not self.problems()
        wait_for("the remedies lead to no problems", is_clear, COMMAND_S)


def remedy(problem):
    """Returns the first command of a remedy that changes something but replaces no data."""
    lines = [line.removeprefix("swarm ") for line in COMMAND.findall(problem["Remedy"])]
    return next((line for line in lines if re.match(
        r"problems --acknowledge|volume (rm|move|backup) |stack gather|backup create", line)), None)
