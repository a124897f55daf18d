"""rollouts.py - hosts with a program of their own, and releases for them."""
import filecmp
import http.client
import os
import re
import shutil

from cluster import Cluster, Host, run
from node import SWARM, Gone, check, wait_for

FAKE = """#include <stdio.h>
#include <unistd.h>
int main(int argc, char **argv) {
    if (argv[1][0] == '-') { %s; return puts("Swarm version 9.0.0") < 0; }
    %s;
}"""


def build_of(program):
    return re.search(r"Build ID: (\w+)", run("readelf", "-n", program))[1]


def write(path, data):
    with open(path, "wb") as f:
        f.write(data)
    os.chmod(path, 0o755)
    return path


def other_build(c):
    """Returns $SWARM_NEXT, or the program with another build ID."""
    with open(SWARM, "rb") as f:
        data, build = f.read(), bytes.fromhex(build_of(SWARM))
    return os.environ.get("SWARM_NEXT") or write(
        c.dir + "/next", data.replace(build, build[::-1]))


def other_processor(c):
    with open(SWARM, "rb") as f:
        data = bytearray(f.read())
    data[18] = 62 + 183 - data[18]  # e_machine: amd64 or arm64
    return write(c.dir + "/foreign", data)


def fake(c, as_daemon, for_version=""):
    """Returns a program that runs these statements of C."""
    write(c.dir + "/fake.c", (FAKE % (for_version, as_daemon)).encode())
    run("cc", "-o", c.dir + "/fake", c.dir + "/fake.c")
    return c.dir + "/fake"


class OwnHost(Host):
    """Its daemon has no supervisor. Its reboot command only leaves a file."""

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, args)
        os.mkdir(self.dir + "/bin")
        self.program = shutil.copy(SWARM, self.dir + "/bin/swarm")
        self.args += ["--reboot-command", write(
            self.dir + "/reboot", f"#!/bin/sh\n>{self.run}/off\n".encode())]

    def is_up(self):
        return self.holder is not None and self.state() is not None

    def has(self, program):
        return filecmp.cmp(self.program, program, shallow=False)


class OwnCluster(Cluster):
    host_type = OwnHost

    def wait_running(self, program, hosts=None):
        """Waits until the hosts run this program, and have it installed."""
        build, hosts = build_of(program)[:8], hosts or self.hosts
        self.wait_ready(hosts, seconds=60)
        for h in hosts:
            wait_for(f"{h} has {program}", lambda h=h: h.has(program) and
                     self.leader().node(h)["Description"]["Engine"]["Labels"][
                         "swarm.build"] == build, 60)

    def containers(self):
        return [h.supervisors() for h in self.hosts]


def status(m, kind="upgrade"):
    try:
        a = m.ask("GET", "/rollouts/" + kind)
    except (OSError, http.client.HTTPException) as e:
        raise Gone(str(e)) from None
    if a.status != 200:
        raise Gone(a.body)
    return a.json()


def step_of(m, h, kind="upgrade"):
    return next(x["Step"] for x in status(m, kind)["Hosts"]
                if x["NodeID"] == h.id)


def wait_end(m, kind="upgrade", state="done"):
    r = wait_for(f"the {kind} ends", lambda: (
        r := status(m, kind))["State"] != "running" and r, 120)
    check(r["State"] == state, r)
    return r
