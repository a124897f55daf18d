"""The files of a container without a service, and the only copy of a loaded
image, are deleted only when a user asks for that."""
import os
import shutil
import subprocess

import frozen
import images
import registry
from cluster import Cluster, DiskCluster
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from test_share import load

KEPT = "(in no cluster)"


def start(n, name, *flags):
    """Runs a container that writes its name to a file, a volume and its log."""
    n.swarm("run", "-d", "--init", "--name", name, "-v", f"{name}:/data", *flags,
            "busybox", "sh", "-c",
            f"echo {name} >/file; cat /file >/data/file; cat /file; sleep 1000")
    wait_for("it has written", lambda: n.swarm("logs", name) == name + "\n")


def has_files(n, name):
    for path in ("/file", "/data/file"):
        to = os.path.join(n.dir, "copy")
        n.swarm("cp", f"{name}:{path}", to)
        with open(to) as f:
            check(f.read() == name + "\n", path)
        os.unlink(to)
    check_in("A /file", n.swarm("diff", name))
    check(n.swarm("logs", name) == name + "\n", "its log")


def listed(n):
    return dict(line.split(" ", 1) for line in n.swarm(
        "ps", "-a", "--format", "{{.Names}} {{.Status}}").splitlines())


def is_kept(n, name):
    wait_for(f"{name} is kept", lambda: KEPT in listed(n).get(name, ""))
    check_in("Exited", listed(n)[name])
    has_files(n, name)
    check_in("kept only for its files", n.swarm("start", name, ok=False))


def no_files(n):
    wait_for("no container has files", lambda:
             not os.listdir(os.path.join(n.root, "containers")))


def reboot(h):
    h.inside("sync", "-f", h.root)  # the containers do not sync their files
    h.power_off()
    h.boot()


@real_timeouts
def test_files_outlast_a_reboot_and_the_cluster():
    with DiskCluster(managers=1) as c:
        m = c.hosts[0]
        m.swarm("image", "load", "-i", images.busybox(m.dir))
        start(m, "notes", "-e", "WORD=hidden")
        reboot(m)
        wait_for("it has ended", lambda: "Exited" in listed(m).get("notes", ""))
        has_files(m, "notes")
        start(m, "brief", "--rm")
        check_in("files of 1 standalone container", m.swarm("leave", "--force", stderr=True))
        is_kept(m, "notes")
        check("hidden" not in m.inside("sh", "-c", f"cat {m.root}/containers/*/record"),
              "its environment is on the disk")
        reboot(m)
        is_kept(m, "notes")
        m.swarm("image", "prune", "-a", "-f")
        m.swarm("volume", "prune", "-a", "-f")
        m.init()
        is_kept(m, "notes")
        m.swarm("rm", "notes")
        no_files(m)


@long
def test_a_removed_node_keeps_files_and_images():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        w.swarm("image", "load", "-i", images.busybox(w.dir))
        start(m, "notes", "--on", w.name)
        m.create("--name", "nightly", "--replicas", "0", "busybox")
        why = m.swarm("node", "rm", w.name, ok=False)
        check_in("once the node is removed: notes", why)
        check_in("only copy of the uploaded image of nightly", why)
        check_in("notes", m.swarm("node", "rm", "--force", w.name, stderr=True))
        is_kept(w, "notes")
        w.swarm("leave")
        w.join(m)
        is_kept(w, "notes")
        w.swarm("container", "prune", "-f")
        no_files(w)


@long
@real_timeouts
def test_a_restore_on_another_host_keeps_later_containers():
    with DiskCluster(workers=3) as c:
        m, w, new = c.hosts
        m.swarm("init", "--advertise-addr", m.ip)
        w.join(m.know())
        w.swarm("image", "load", "-i", images.busybox(w.dir))
        start(m, "before", "--on", w.name)
        new.stop()
        m.stop()
        shutil.copytree(os.path.join(m.root, "state"),
                        os.path.join(new.root, "state"), dirs_exist_ok=True)
        m.start()
        c.wait_ready()
        start(m, "after", "--on", w.name)
        m.power_off()
        new.start()
        check_in("--advertise-addr",
                 new.swarm("init", "--force-new-cluster", ok=False))
        check_in(f" {new.ip}:2377", new.swarm("init", "--force-new-cluster",
                                              "--advertise-addr", new.ip))
        w.swarm("join", "--rejoin", new.ip)
        is_kept(w, "after")
        check_in("Up", listed(w)["before"])
        w.kill()
        w.start()
        is_kept(w, "after")
        w.swarm("rm", "-f", "before", "after")
        no_files(w)


@long
@real_timeouts
def test_a_locked_manager_that_leaves_keeps_files():
    with Cluster(managers=1, init=["--autolock"]) as c:
        m = c.hosts[0]
        m.swarm("image", "load", "-i", images.busybox(m.dir))
        start(m, "notes")
        m.stop()
        m.start()
        m.swarm("leave", "--force")
        is_kept(m, "notes")
        m.init().create("--name", "web", "swarm/whoami")


def container(c):
    m = c.hosts[0]
    m.swarm("image", "load", "-i", images.busybox(m.dir))
    start(m, "notes")


@long
@real_timeouts
def test_a_container_of_0_2_is_kept():
    with frozen.cluster("0.2.0", container) as (c, _):
        m = c.hosts[0]
        m.swarm("leave", "--force")
        reboot(m)
        is_kept(m, "notes")


def tasks(m):
    return m.ask("GET", "/swarm/overview").json()["Tasks"]


@long
@real_timeouts
def test_an_interrupted_run_leaves_no_container():
    """Its host gets the container only after the command has died."""
    with Cluster(managers=1, workers=1, init=["--node-grace", "1m"]) as c:
        m, w = c.hosts
        m.swarm("create", "--on", w.name, "--name", "later", "swarm/whoami")
        w.pause()
        runs = [subprocess.Popen([SWARM, "-H", m.host, "run", "--on", w.name,
                                  *flags, "swarm/whoami"], stderr=subprocess.DEVNULL)
                for flags in ([], ["--rm"], ["-d"])]
        try:
            wait_for("the tasks exist", lambda: len(tasks(m)) == 4)
        finally:
            for p in runs:
                p.kill()
                p.wait()
            w.resume()
        wait_for("they are created", lambda: len(listed(w)) == 4)
        wait_for("they are gone", lambda: listed(w) == {"later": "Created"}, 150)
        wait_for("and their tasks", lambda: len(tasks(m)) == 1)


def ids(n):
    return {i["Id"] for i in n.ask("GET", "/images/json").json()}


def test_prune_spares_the_loaded_image_of_a_service():
    """On a worker, too, which has to ask the leader."""
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        image, before = registry.Image(), ids(w)
        load(w, image, c.dir)
        m.create("--name", "nightly", "--replicas", "0", image.ref)
        w.swarm("image", "prune", "-a", "-f")
        check(ids(w) != before, "the image is gone")
        m.swarm("service", "rm", "nightly")
        w.swarm("image", "prune", "-a", "-f")
        check(ids(w) == before, "the image stays")


@long
@real_timeouts
def test_prune_without_a_leader_spares_loaded_images():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        load(w, registry.Image(), c.dir)
        before = ids(w)
        m.power_off()
        check_in("uploaded images were kept",
                 w.swarm("image", "prune", "-a", "-f", stderr=True))
        check(ids(w) == before, "the image is gone")
