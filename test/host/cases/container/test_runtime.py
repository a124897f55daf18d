"""Hosts whose container runtime changes, or that lack a controller of cgroups."""
import os
import shutil
import subprocess

import backups
import images
from cluster import Cluster
from node import SWARM, Node, Skipped, check, check_in, long, real_timeouts, wait_for

OWN_USR = """mkdir /run/upper /run/work
mount -t overlay none /usr -o lowerdir=/usr,upperdir=/run/upper,workdir=/run/work
cp "$(command -v runc)" /run/runc.kept
rm -f /usr/*bin/runc /usr/*bin/crun /usr/local/*bin/runc /usr/local/*bin/crun
cp /run/runc.kept /usr/sbin/runc"""
BROKEN = "printf '#!/bin/sh\\nexit 127' | install /dev/stdin "


def checked(n, name, command):
    n.create("--name", name, "--init", "--health-cmd", command,
             "--health-interval", "200ms", "--health-retries", "2",
             "busybox", "sleep", "1000")
    return n.live(name)[0]["ID"]


def has_been_replaced(n, service, task):
    return task not in [t["ID"] for t in n.live(service)]


@long
@real_timeouts
def test_the_runtime_is_replaced_beside_services():
    """Docker's instructions remove runc, and install it at another path."""
    with Cluster(1) as c:
        m = c.hosts[0]

        def sh(script):
            m.inside("sh", "-ec", script)

        def is_listed(text):
            return text in m.swarm("problems", ok=None)
        sh(OWN_USR)
        m.swarm("image", "load", "-i", images.busybox(c.dir))
        task = checked(m, "web", "test ! -e /ill")
        m.stop()
        sh("rm /usr/sbin/runc; " + BROKEN + "/usr/bin/crun")
        m.start()  # and does not take crun for runc's containers
        wait_for("the lack is listed", lambda: is_listed("lost its container"), 90)
        check(is_listed("Install that program"), "no remedy")
        sh(BROKEN + "/usr/bin/runc")
        wait_for("the damage is listed", lambda: is_listed("does not run"), 90)
        sh("rm /usr/bin/runc")
        m.create("--name", "new", "swarm/whoami", wait=False)
        wait_for("it waits", lambda: any(
            t["Status"]["State"] == "preparing" for t in m.tasks("new")))
        sh("cp /run/runc.kept /usr/bin/.runc; mv /usr/bin/.runc /usr/bin/runc")
        m.wait_running("new")
        check(len(m.tasks("new")) == 1, m.tasks("new"))
        check(not has_been_replaced(m, "web", task), m.tasks("web"))
        wait_for("all is well", lambda: is_listed("No problems"), 90)
        m.swarm("exec", "web", "sh", "-c", ": >/ill")
        wait_for("checks count again", lambda: has_been_replaced(m, "web", task))


@long
def test_a_check_whose_program_is_missing_fails():
    """The runtime does not start it either, but this is the task's fault."""
    for runtime in filter(None, map(shutil.which, ("runc", "crun"))):
        with Node(runtime=runtime, cgroup="v1") as n:
            n.init()
            n.swarm("image", "load", "-i", images.busybox(n.dir))
            task = checked(n, "web", "true")
            n.swarm("exec", "web", "busybox", "rm", "/bin/sh", ok=None)
            wait_for("it is replaced", lambda: has_been_replaced(n, "web", task))


@long
def test_without_the_memory_controller():
    """As on Raspberry Pi OS. Each backup has a memory limit, too."""
    if not os.path.ismount("/sys/fs/cgroup/memory"):
        raise Skipped("cgroup-v1", "only cgroups v1 can hide a controller")
    with Cluster(1) as c:
        m = c.hosts[0]
        m.inside("umount", "/sys/fs/cgroup/memory")
        m.create("--name", "web", "--limit-memory", "64m", "swarm/whoami")
        backups.to_directory(c)
        check_in("cgroup_enable=memory", m.swarm("doctor", ok=False))


def each_runtime():
    """Yields a Node for each. crun refuses cgroups of both versions."""
    for runtime in filter(None, map(shutil.which, ("runc", "crun"))):
        yield Node(runtime=runtime, cgroup="v1")


def test_a_command_that_cannot_run_has_the_status_of_a_shell():
    for node in each_runtime():
        check_statuses(node)


def check_statuses(node):
    with node as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.swarm("run", "-d", "--init", "--name", "box", "busybox", "sleep", "1000")
        for verb in ("run", "--rm", "busybox"), ("exec", "box"):
            for command, status in ("nosuch", 127), ("/etc/hostname", 126), ("/etc", 126):
                done = subprocess.run([SWARM, "-H", n.host, *verb, command],
                                      capture_output=True, check=False)
                check(done.returncode == status, done)


@long
def test_a_tmpfs_inside_a_volume_has_its_mode():
    """Also at the second start, which finds its mount point in the volume."""
    for node in each_runtime():
        check_tmpfs(node)


def check_tmpfs(node):
    with node as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        look = ["busybox", "busybox", "stat", "-c", "%a", "/data/a", "/data/b"]
        for _ in range(2):
            seen = n.swarm("run", "--rm", "-v", "data:/data", "--tmpfs", "/data/a",
                           "--tmpfs", "/data/b:mode=770", *look)
            check(seen.split() == ["1777", "770"], seen)
        seen = n.swarm("run", "--rm", "-v", "data:/data", *look)
        check(set(seen.split()) in ({"755"}, {"1755"}), seen)  # crun sets the sticky bit
