"""image_speed.py - how long swarm and today's dockerd need to pull and to load
the same images. The images are made of this machine's own files. Each daemon is
asked in turn over its API, by the same client, and the disk is synced before,
so that nobody pays for what the other has written."""
import base64
import contextlib
import gzip
import hashlib
import io
import json
import os
import socket
import statistics
import tarfile
import tempfile
import threading
import time

import dockerd
import hosts
import mock_registry
import node
import registry
import results
from hosts import Failed, say

MB = hosts.size(1000000, 50000)
# name: the sizes of the layers, in MB, before they are compressed
IMAGES = {
    "20 MB": [14, 5, 1],
    "200 MB": [80, 60, 40, 15, 5],
    "40 layers": [2] * 40,
}
SOURCES = ("/usr/bin", "/usr/lib", "/usr/share")
OCI = "application/vnd.oci.image."
AUTH = base64.urlsafe_b64encode(json.dumps({
    "username": mock_registry.USER,
    "password": mock_registry.PASSWORD}).encode()).decode()


def uses_sha_instructions():
    with open("/proc/cpuinfo") as f:
        has = {"sha_ni", "sha2"} & set(f.read().split())
    return has and not os.environ.get("NETTLE_FAT_OVERRIDE")


def files():
    """Yields the names of this machine's files, always in the same order."""
    for top in SOURCES:
        for where, folders, names in os.walk(top):
            folders.sort()
            for name in sorted(names):
                path = os.path.join(where, name)
                if os.path.isfile(path) and not os.path.islink(path):
                    yield path


def layer(source, size):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        while out.tell() < size:
            path = next(source)
            if os.path.getsize(path) < size:
                tar.add(path)
    return out.getvalue()


def compressed(data):
    """Returns the path of data in gzip. It is kept for the other parts."""
    path = results.FOLDER / f"{hashlib.sha256(data).hexdigest()}.gz"
    if not path.exists():
        new = path.with_suffix(".new")
        new.write_bytes(gzip.compress(data, 6, mtime=0))
        new.rename(path)
    return path


class Image:
    """An image as blobs of a registry, and as an archive of docker save."""

    def __init__(self, name, sizes, source):
        self.name = name.lower().replace(" ", "-")
        self.layers = [layer(source, s * MB) for s in sizes]
        self.blobs = [compressed(l).read_bytes() for l in self.layers]
        self.config = json.dumps({
            "architecture": "amd64", "os": "linux", "config": {},
            "rootfs": {"type": "layers", "diff_ids": [
                registry.digest(l) for l in self.layers]}}).encode()
        rows = [mock_registry.descriptor(b, OCI + "layer.v1.tar+gzip")
                for b in self.blobs]
        self.manifest = json.dumps({
            "schemaVersion": 2, "mediaType": mock_registry.MANIFEST,
            "config": mock_registry.descriptor(
                self.config, OCI + "config.v1+json"),
            "layers": rows}).encode()

    def push(self, to):
        for blob in [self.config, *self.blobs]:
            to.push_blob(self.name, blob)
        status, _ = to.ask("PUT", f"/v2/{self.name}/manifests/latest",
                           self.manifest,
                           **{"Content-Type": mock_registry.MANIFEST})
        if status != 201:
            raise Failed(f"the registry answers with {status}")

    def save(self, path):
        names = [hashlib.sha256(l).hexdigest() + "/layer.tar"
                 for l in self.layers]
        config = hashlib.sha256(self.config).hexdigest() + ".json"
        with tarfile.open(path, "w") as tar:
            for name, data in zip(names, self.layers):
                registry.add(tar, name, data)
            registry.add(tar, config, self.config)
            registry.add(tar, "manifest.json", json.dumps([{
                "Config": config, "RepoTags": [self.name + ":latest"],
                "Layers": names}]).encode())


class Memory(threading.Thread):
    """Samples what the processes that load an image have in memory."""

    def __init__(self, n):
        super().__init__(daemon=True)
        self.n, self.done, self.peak = n, threading.Event(), 0

    def run(self):
        while not self.done.wait(0.01):
            total = 0
            for pid in node.processes(self.n.root):
                if pid != self.n.process.pid:
                    with contextlib.suppress(OSError):
                        total += pss(pid)
            self.peak = max(self.peak, total)


def pss(pid):
    with open(f"/proc/{pid}/smaps_rollup") as f:
        return sum(int(line.split()[1]) for line in f
                   if line.startswith("Pss:"))


def peak(pid):
    with open(f"/proc/{pid}/status") as f:
        return [int(line.split()[1]) for line in f
                if line.startswith("VmHWM")][0]


def ask(daemon, method, path, body=None):
    """Seconds until the whole answer is there."""
    os.sync()
    began = time.monotonic()
    http = node.Unix(daemon.sock, 600)
    headers = {"X-Registry-Auth": AUTH}
    if body:
        headers |= {"Content-Type": "application/x-tar",
                    "Content-Length": str(os.path.getsize(body))}
    http.putrequest(method, path)
    for name, value in headers.items():
        http.putheader(name, value)
    http.endheaders()
    if body:
        http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
        with open(body, "rb") as f:
            http.sock.sendfile(f)
    answer = http.getresponse()
    text = answer.read().decode()
    took = time.monotonic() - began
    http.close()
    if answer.status >= 300 or '"error"' in text:
        raise Failed(f"{method} {path}: {answer.status} {text[-300:]}")
    return took


class Both:
    """A swarm and a dockerd."""

    def __init__(self, rounds):
        self.rounds = hosts.rounds(rounds)

    def __enter__(self):
        self.stack = contextlib.ExitStack()
        try:
            self.swarm = self.stack.enter_context(node.Node())
            self.docker = self.stack.enter_context(dockerd.Dockerd())
        except BaseException:
            self.stack.close()
            raise
        return self

    def __exit__(self, *why):
        return self.stack.__exit__(*why)

    def compare(self, what, ref, method, path, body=None):
        """ref is the image that each round removes again."""
        times = ([], [])
        memory = Memory(self.swarm)
        # The first round fills the caches and does not count. Memory is
        # sampled in that one, because sampling takes processor time.
        memory.start()
        for _ in range(self.rounds + 1):
            for daemon, took in zip((self.swarm, self.docker), times):
                took.append(ask(daemon, method, path, body))
                ask(daemon, "DELETE", f"/images/{ref}?force=1")
            memory.done.set()
            memory.join()
        ours, theirs = (statistics.median(t[1:]) for t in times)
        goal = 0.2 if uses_sha_instructions() else 0.33
        say(f"{what}: ours", f"{ours * 1000:.0f} ms")
        say(f"{what}: ours / dockerd", f"{ours / theirs:.2f}",
            f"at most {goal}")
        say(f"{what}: memory of the loader",
            f"{memory.peak / 1000:.1f} MB", "at most 24")

    def end(self, what):
        say(f"{what}: peak memory of our daemon",
            f"{peak(self.swarm.process.pid) / 1000:.1f} MB", "at most 6")


def images():
    source = files()
    for name, sizes in IMAGES.items():
        yield name, Image(name, sizes, source)


def scratch():
    return tempfile.TemporaryDirectory(prefix="swarm-bench-")


def pull(rounds=5):
    with scratch() as where, mock_registry.Real(where) as r, \
            Both(rounds) as both:
        for name, image in images():
            image.push(r)
            ref = f"{r.host}/{image.name}:latest"
            both.compare("pull " + name, ref, "POST",
                         f"/images/create?fromImage={r.host}/{image.name}"
                         "&tag=latest")
        both.end("pull")


def load(rounds=5):
    with scratch() as where, Both(rounds) as both:
        for name, image in images():
            plain = os.path.join(where, "image.tar")
            image.save(plain)
            with open(plain, "rb") as f:
                packed = compressed(f.read())
            for kind, path in (("", plain), (" in gzip", packed)):
                both.compare(f"load {name}{kind}", image.name + ":latest",
                             "POST", "/images/load?quiet=1", path)
        both.end("load")


def without_sha():
    """Both daemons hash without the processor's SHA instructions. Go uses them
    on arm64, and since its release 1.21 on amd64. An earlier one warns of the
    unknown name."""
    name = "sha2" if os.uname().machine == "aarch64" else "sha"
    os.environ.update(NETTLE_FAT_OVERRIDE="none", GODEBUG=f"cpu.{name}=off")
    pull(3)
    load(3)
