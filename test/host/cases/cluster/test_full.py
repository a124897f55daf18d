"""A container fills the disk, and takes at once whatever is freed. The commands
that end this must work nevertheless."""
import os
import random
import subprocess

import archives
from cluster import Cluster
from node import Node, Skipped, check, check_in, long, wait_for
from remedies import by_hand, follows

FILL = ("while :; do cat /dev/zero >>/v/big; echo x >>/v/small; "
        "done 2>/dev/null")


def mount(n, kind):
    """Puts the node's ROOT on a small file system."""
    os.makedirs(n.root)
    if kind == "tmpfs":
        n.command(["mount", "-t", "tmpfs", "-o", "size=48m", "none", n.root])
        return
    image = os.path.join(n.dir, "disk")
    with open(image, "wb") as f:
        f.truncate((300 if kind == "xfs" else 100) << 20)
    n.command([f"mkfs.{kind}", "-q", image])
    if subprocess.run(["mount", "-o", "loop", image, n.root],
                      check=False).returncode != 0:
        n.sweep()
        raise Skipped("filesystem", f"cannot mount {kind} from a loop device")


def load(n, name, layers=0):
    own = [archives.tar([archives.member(f"{i}", random.randbytes(9000))])
           for i in range(layers)]
    n.swarm("image", "load", stdin=archives.old_save(
        [([name], [archives.shell(), *own])]))


def service(n, name, *flags, run="sleep 1000", wait=True):
    n.create("--name", name, "--stop-grace-period", "0s", *flags,
             "localhost/box:1", "sh", "-c", run, wait=wait)


def disk_of(n, at=None):
    me = (at or n).ask("GET", "/info").json()["Swarm"]["NodeID"]
    return n.ask("GET", f"/nodes/{me}").json()["Status"].get("Disk")


def make_things(n, count):
    stack = os.path.join(n.dir, "stack.yml")
    with open(stack, "w") as f:
        f.write("services:\n  a: {image: 'localhost/box:1', command: sleep "
                "1000, stop_grace_period: 0s, network_mode: none}\n")
    for i in range(count):
        service(n, f"web{i}")
        n.swarm("stack", "deploy", "--detach", "-c", stack, f"stack{i}")
        n.wait_running(f"stack{i}_a")
        n.swarm("run", "-d", "--name", f"one{i}", "localhost/box:1", "sleep",
                "1000")
        n.swarm("network", "create", f"net{i}")
        n.swarm("config", "create", f"config{i}", "-", stdin=b"x")
        n.swarm("volume", "create", f"volume{i}")
        n.swarm("volume", "create", "--label", f"round={i}", f"spare{i}")
        load(n, f"localhost/unused:{i}", 3)
    load(n, "localhost/layered:1", 100)


def remove_things(n, i):
    n.swarm("service", "scale", "--detach", f"web{i}=0")
    n.swarm("service", "rm", f"web{i}")
    n.swarm("stack", "rm", f"stack{i}")
    n.swarm("kill", f"one{i}")
    n.swarm(*(("container", "prune", "-f") if i else ("rm", f"one{i}")))
    n.swarm(*(("network", "prune", "-f") if i else ("network", "rm", "net0")))
    n.swarm("config", "rm", f"config{i}")
    n.swarm("volume", "rm", f"volume{i}")
    check_in(f"spare{i}", n.swarm("volume", "prune", "-af", "--filter",
                                  f"label=round={i}"))
    n.swarm(*(("image", "prune", "-af") if i else
              ("image", "rm", "localhost/unused:0")))


def a_full_disk_is_not_the_end(kind):
    n = Node()
    mount(n, kind)
    with n:
        n.init()
        load(n, "localhost/box:1")
        make_things(n, 2)
        service(n, "filler", "--mount", "source=fill,target=/v", run=FILL)
        for i in range(2):
            wait_for("it is full", lambda: disk_of(n) == "full" and
                     os.statvfs(n.root).f_bavail < 100)
            check_in("is full: nothing can be added", n.swarm(
                "config", "create", "no", "-", stdin=b"x", ok=False))
            check_in("is full", n.swarm("run", "localhost/box:1", "true",
                                        ok=False))
            remove_things(n, i)
            n.kill()
            n.start()
        wait_for("only the filler is left", lambda: len(os.listdir(
            os.path.join(n.root, "containers"))) == 1)
        wait_for("the layers are gone", lambda: len(os.listdir(
            os.path.join(n.root, "images/layers"))) == 1)
        said = n.swarm("doctor", "-q", ok=False)
        check(said.count("is full") == 1, said)
        check("overlayfs" not in said, said)
        check_in("its disk is full", n.swarm("problems", ok=False))
        check_in("its disk is full", n.swarm("node", "ls", stderr=True))
        with by_hand(n, "disk-full", "swarm df"):
            n.swarm("service", "rm", "filler")
            wait_for("its volume is removed", lambda: n.ask(
                "DELETE", "/volumes/fill").status == 204)
        wait_for("it has space", lambda: disk_of(n) is None)
        service(n, "again")


@long
def test_a_full_tmpfs_is_not_the_end():
    a_full_disk_is_not_the_end("tmpfs")


@follows("disk-full")
def test_a_full_ext4_is_not_the_end():
    a_full_disk_is_not_the_end("ext4")


@long
def test_a_full_xfs_is_not_the_end():
    a_full_disk_is_not_the_end("xfs")


@long
def test_a_full_worker_gets_no_tasks_and_says_so():
    with Cluster() as c:
        boss, worker = c.host(), c.host(size="48m")
        worker.join(boss.init(), "worker")
        c.wait_ready()
        load(boss, "localhost/box:1")
        there = ("--constraint", "node.role==worker")
        service(boss, "filler", *there, "--mount", "target=/v", run=FILL)
        wait_for("it is full", lambda: disk_of(boss, worker) == "full")
        service(boss, "web", "--replicas", "4")
        check(len({t["NodeID"] for t in boss.tasks("web")}) == 1, "one host")
        service(boss, "there", *there, wait=False)
        wait_for("it says why", lambda: f"the disk of {worker.name} is full"
                 in boss.swarm("service", "ps", "--no-trunc", "there"))
        boss.swarm("service", "rm", "filler")
        boss.wait_running("there")
