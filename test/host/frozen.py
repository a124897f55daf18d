"""frozen.py - clusters that an old release has left on disk, for tests of old data.

A test names a function that creates its data. That function ran once with the old
release, and released/cases has the state directories that it left. To run it again, build
the release (see released/build) and set FREEZE=1 for the test."""
import contextlib
import fcntl
import filecmp
import io
import json
import os
import pathlib
import platform
import shutil
import tarfile

import registry
import releases
from cluster import Cluster, Host, run
from node import PATIENCE, REPO, Skipped, check

ARCHIVES = REPO + "/test/host/released/cases"
TAR = "tar", "--xattrs", "--xattrs-include=*", "--numeric-owner"
FIRST_WITH_ANSWER_TIMEOUT = "0.4.0"


class OldHost(Host):
    """Its daemon and its client are of the old release."""

    def __init__(self, old_cluster, number, args=()):
        super().__init__(old_cluster, number, args)
        self.program = self.client = releases.program(old_cluster.version)

    def init(self, *flags):
        if self.cluster.version >= FIRST_WITH_ANSWER_TIMEOUT:
            flags = "--answer-timeout", PATIENCE, *flags
        self.swarm("init", "--advertise-addr", "eth0", "--cert-expiry", "131400h", *flags)
        return self.know()


class OldCluster(Cluster):
    host_type = OldHost

    def __init__(self, version, managers, workers):
        super().__init__(managers, workers)
        self.version = version


def require_amd64():
    if platform.machine() != "x86_64":
        raise Skipped("amd64", "the stored images are for that processor")


@contextlib.contextmanager
def exclusive(archive):
    """Two copies of an archive have the same task IDs, so they would share cgroups."""
    with open(archive, "rb") as f:
        fcntl.flock(f, fcntl.LOCK_EX)
        yield


def tiny_layer(c):
    """Returns a layer with /tiny and /page. It has no busybox, so its digest stays valid."""
    layer = io.BytesIO()
    run("gcc", "-Os", "-s", "-static", "-nostdlib", "-fno-stack-protector", "-o", c.dir + "/tiny",
        REPO + "/test/host/released/stores/tiny.c")
    with tarfile.open(fileobj=layer, mode="w") as tar:
        tar.add(c.dir + "/tiny", "tiny")
        registry.add(tar, "page", b"the page")
    return layer.getvalue()


def busyboxes(c):
    return [path for h in c.hosts for path in pathlib.Path(h.root).glob("images/**/bin/busybox")]


def freeze(archive, c, make):
    """The archive has no binaries. It lacks the layer of swarm/whoami, which a daemon creates
    again, and its copies of busybox are empty."""
    notes = make(c)
    for h in reversed(c.hosts):
        h.stop()
    for h in c.hosts:
        h.power_off()
    pathlib.Path(c.dir, "notes.json").write_text(json.dumps(notes))
    for path in busyboxes(c):
        check(filecmp.cmp(path, shutil.which("busybox"), shallow=False), f"{path} is not busybox")
        path.write_bytes(b"")
    run(*TAR, "-C", c.dir, "--sparse", "--sort=name", "--exclude=*/images/layers/whoami-*",
        "-cJf", archive, "notes.json", *(h.name + "/root" for h in c.hosts))


@contextlib.contextmanager
def cluster(version, make, managers=1, workers=0):
    """Boots the hosts with the program under test, as if the upgrade came with a reboot.
    Yields the cluster, and the value that make(cluster) has returned.

    The layers get this machine's busybox, so their digests may be wrong. A test must not
    export them, or rely on their copies to other hosts."""
    archive = f"{ARCHIVES}/{version}_{make.__name__}.tar.xz"
    require_amd64()
    if "FREEZE" in os.environ:
        with OldCluster(version, managers, workers) as old:
            freeze(archive, old, make)
    with exclusive(archive), Cluster() as c:
        for _ in range(managers + workers):
            c.host(boot=False)
        run(*TAR, "-C", c.dir, "--warning=no-timestamp", "-xJf", archive)
        for path in busyboxes(c):
            shutil.copyfile(shutil.which("busybox"), path)
        for h in c.hosts:
            h.boot()
        for h in c.hosts:
            h.know()
        c.wait_ready()
        for h in c.hosts:
            releases.wait_known(c, h)
        yield c, json.loads(pathlib.Path(c.dir, "notes.json").read_text())
