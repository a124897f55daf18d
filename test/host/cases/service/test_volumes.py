"""Volumes and mounts, on a real kernel."""
import contextlib
import os
import signal
import socket

import images
from node import Node, Unix, check, processes, wait_for

DOCKER = "/run/docker.sock"


@contextlib.contextmanager
def own_run():
    """Covers /run, so that the host has no Docker."""
    images.sh("mount", "-t", "tmpfs", "none", "/run")
    try:
        yield
    finally:
        images.sh("umount", "-l", "/run")


def inside(node, service, path):
    """Returns the path as the host reaches it in the running task."""
    pid = node.live(service)[0]["Status"]["ContainerStatus"]["PID"]
    return f"/proc/{pid}/root{path}"


def ping(path):
    http = Unix(path)
    http.request("GET", "/_ping")
    got = http.getresponse().read()
    http.close()
    return got


def test_dockers_socket_is_ours_on_a_host_without_docker():
    """The container's connections survive the daemon: they wait for the next
    one."""
    with own_run(), Node() as n:
        n.init()
        n.create("--name", "m", "--mount", "type=bind,source=/var" + DOCKER +
                 ",target=/var" + DOCKER, "swarm/whoami")
        path = inside(n, "m", "/var" + DOCKER)
        check(ping(path) == b"OK", "the API answers")
        n.kill()
        waits = Unix(path)
        waits.request("GET", "/_ping")
        n.start()
        check(waits.getresponse().read() == b"OK", "the next daemon answers")
        waits.close()
        n.stop()
        n.start()
        check(ping(path) == b"OK", "after an orderly restart, too")
        n.swarm("service", "rm", "m")
        wait_for("its files are gone", lambda: not os.listdir(
            os.path.join(n.run, "tasks")))


def test_dockers_socket_is_dockers_where_it_exists():
    with own_run(), Node() as n, socket.socket(socket.AF_UNIX) as docker:
        n.init()
        docker.bind(DOCKER)
        n.create("--name", "m", "--mount", "type=bind,source=" + DOCKER +
                 ",target=/d.sock", "swarm/whoami")
        check(os.path.samefile(inside(n, "m", "/d.sock"), DOCKER),
              "the container has the host's socket")


def mounted(node):
    """Returns the mounts below the daemon's volumes."""
    with open("/proc/self/mounts") as f:
        return [l.split()[1] for l in f if node.root + "/volumes" in l]


def volume(*options, name="vol", target="/v"):
    """Returns the flags of a mount. A field with a comma needs quotes."""
    fields = [f"source={name}", f"target={target}", *options]
    return ["--mount", ",".join(f'"{f}"' if "," in f else f for f in fields)]


BOX = ["--stop-grace-period", "1s", "busybox", "sh", "-c"]


def test_a_volume_with_options_is_mounted_while_tasks_use_it():
    """Two tasks share a tmpfs. It is unmounted with the last of them, also if
    its supervisor was killed while no daemon ran."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        check(n.swarm("volume", "create", "-o", "type=tmpfs", "-o",
                      "device=tmpfs", "-o", "o=size=1m,uid=7", "vol") == "vol\n",
              "its name is printed")
        n.create("--name", "a", *volume(), *BOX, "touch /v/x; sleep 1000")
        wait_for("it writes", lambda: os.path.exists(inside(n, "a", "/v/x")))
        check(len(mounted(n)) == 1, mounted(n))
        check(os.stat(mounted(n)[0]).st_uid == 7, "its options hold")
        n.create("--name", "b", *volume("volume-opt=type=tmpfs",
                                        "volume-opt=device=tmpfs",
                                        "volume-opt=o=size=1m,uid=7"),
                 *BOX, "sleep 1000")
        check(os.path.exists(inside(n, "b", "/v/x")), "they share it")
        n.swarm("service", "rm", "a")
        wait_for("one is gone",
                 lambda: len(os.listdir(os.path.join(n.run, "tasks"))) == 1)
        check(os.path.exists(inside(n, "b", "/v/x")), "the other one keeps it")
        check(len(mounted(n)) == 1, mounted(n))
        n.kill()
        for pid in processes(n.dir):
            os.kill(pid, signal.SIGKILL)
        n.start()
        n.swarm("service", "rm", "b")
        wait_for("it is unmounted", lambda: not mounted(n))
        wait_for("it can be removed", lambda: n.swarm(
            "volume", "rm", "vol", ok=None) == "vol\n")


def test_a_volume_can_be_a_directory_of_the_host():
    """With the option ro it is read-only. The task's reason names what cannot
    be mounted."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        where = os.path.join(n.dir, "data")
        os.makedirs(where)
        with open(where + "/here", "w") as f:
            f.write("x")
        options = ["volume-opt=type=none", "volume-opt=device=" + where,
                   "volume-opt=o=bind,ro"]
        n.create("--name", "a", *volume(*options), *BOX,
                 "ls /v; touch /v/y || echo refused; sleep 1000")
        wait_for("it was tried", lambda: "here\nrefused\n" in n.logs("a"))
        n.create("--name", "b", *volume("volume-opt=type=nofs",
                                        "volume-opt=device=nothing",
                                        name="none"),
                 *BOX, "sleep 1000", wait=False)
        wait_for("the reason is there", lambda: (
            'volume none: cannot mount nothing: this kernel does not support the file system "'
            'nofs"') in n.swarm("service", "ps", "--no-trunc", "b"))
        said = n.swarm("service", "create", "--name", "c",
                       *volume("volume-opt=type=tmpfs",
                               "volume-opt=device=tmpfs"),
                       *BOX, "sleep 1000", ok=False)
        check("with different options, which cannot be changed" in said, said)
        n.swarm("service", "rm", "a", "b")
        wait_for("all is unmounted", lambda: not mounted(n))
        check(os.path.exists(where + "/here"), "the host's file stays")


def test_a_part_of_a_volume_can_be_mounted():
    """It must exist, and no link leads out of the volume."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.create("--name", "a", *volume(), *BOX,
                 "mkdir -p /v/sub/deep; echo hi >/v/sub/deep/file; "
                 "ln -s /sub/deep /v/link; ln -s /../../../etc /v/out; "
                 "echo done; sleep 1000")
        wait_for("it has written", lambda: "done" in n.logs("a"))
        for part, at, want in (("sub/deep", "/p", "/p/file"),
                               ("link", "/p", "/p/file"),
                               ("sub/deep/file", "/p", "/p")):
            n.create("--name", "b", *volume("volume-subpath=" + part,
                                            target=at), *BOX, "sleep 1000")
            with open(inside(n, "b", want)) as f:
                check(f.read() == "hi\n", part)
            n.swarm("service", "rm", "b")
        for part in ("none", "out"):
            n.create("--name", part, *volume("volume-subpath=" + part), *BOX,
                     "sleep 1000", wait=False)
            wait_for("the reason is there", lambda: (
                f"volume vol: cannot access its path {part}: No such file or "
                "directory") in n.swarm("service", "ps", "--no-trunc", part))


def test_prune_removes_only_what_nobody_uses():
    """Without -a only volumes without a name, and never one with options."""
    with Node() as n:
        n.init()
        anonymous = n.swarm("volume", "create").strip()
        n.swarm("volume", "create", "--label", "keep=1", "one")
        n.swarm("volume", "create", "two")
        n.swarm("volume", "create", "-o", "type=tmpfs", "-o", "device=tmpfs",
                "other")
        n.create("--name", "a", *volume(name="used"), "swarm/whoami")
        with open(f"{n.root}/volumes/two/_data/file", "w") as f:
            f.write("12345")
        out = n.swarm("volume", "prune", "-f")
        check(out == f"Deleted Volumes:\n{anonymous}\n\n"
              "Total reclaimed space: 0B\n", out)
        out = n.swarm("volume", "prune", "-af", "--filter", "label!=keep")
        check(out == "Deleted Volumes:\ntwo\n\nTotal reclaimed space: 5B\n",
              out)
        check(n.swarm("volume", "ls", "-q") == "one\nother\nused\n", "the rest")
