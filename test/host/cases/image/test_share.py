"""Nodes get images from each other, and one at a time from the registry."""
import os
import random
import signal

import registry
from cluster import NET, Cluster
from mock_registry import Mock, certificates
from node import Gone, check, check_in, long, real_timeouts, wait_for
from test_doctor import doctor, held, problems
from test_pull import trust

SERVE = "image-server"


class Big(registry.Image):
    """An image with random data, which does not compress."""

    def __init__(self, tag="1", size=4000000):
        noise = ("data", random.Random(tag).randbytes(size))
        super().__init__(tag, files=[noise])


def reachable(where):
    """A registry that all hosts of a cluster can reach, and that counts the
    bytes that it sends. Make it before the hosts."""
    address = NET + "254"
    ca, pair = certificates(where, address)
    r = Mock(address=address, port=5443, tls=pair)
    trust(ca, r.host)
    return r


def load(host, image, where):
    path = os.path.join(where, "image.tar")
    image.save(path)
    host.swarm("image", "load", "-i", path)


def create(m, name, *flags):
    m.swarm("service", "create", "--detach", "--name", name,
            "--stop-grace-period", "1s", *flags)


def test_an_image_loaded_on_one_host_runs_on_another():
    """Without any registry: by its tag, and by the digest that pins it."""
    image = registry.Image()
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(w, image, c.dir)
        create(m, "a", "--constraint", f"node.id=={m.id}", image.ref)
        m.wait_running("a")
        check_in(image.ref, m.swarm("image", "ls", "--format",
                                    "{{.Repository}}:{{.Tag}}"))
        w.swarm("rmi", image.ref)
        create(m, "b", "--constraint", f"node.id=={w.id}", image.ref)
        m.wait_running("b")
        # A backup saves it by that name, on any host that has it.
        w.swarm("image", "save", "-o", c.dir + "/saved.tar", image.ref)
        check_in(image.ref, w.swarm("image", "load", "-i", c.dir + "/saved.tar"))


def gone(c, name, ref, keep=()):
    """Removes a service, and its image from all hosts but those of keep."""
    c.hosts[0].swarm("service", "rm", name)
    wait_for("no task is left", lambda: not c.hosts[0].tasks())
    for h in c.hosts:
        if h not in keep:
            wait_for(f"{ref} can go from {h.name}", lambda h=h: h.ask(
                "DELETE", f"/images/{ref}?force=1").status == 404)


def corrupt(host):
    """Changes a byte of the image's data on the host's disk."""
    layers = os.path.join(host.root, "images", "layers")
    for name in os.listdir(layers):
        path = os.path.join(layers, name, "data")
        if os.path.exists(path):
            with open(path, "r+b") as f:
                f.seek(1000)
                f.write(b"?")


@long
def test_run_takes_an_image_that_was_loaded_again():
    """The other host has the former one under that tag."""
    with Cluster(1, 1) as c:
        m, w = c.hosts
        for edition in b"first", b"second":
            image = registry.Image(files=[("edition", edition)])
            load(m, image, c.dir)
            box = m.swarm("create", "--on", w.name, image.ref).strip()
            check_in(edition.decode(), w.swarm("cp", box[:12] + ":/edition", "-"))


@long
@real_timeouts
def test_many_hosts_share_one_copy():
    """All hosts start an image at once, and the registry sends it about once.
    Then it goes down: hosts that lost the image get it from one that has it."""
    image = Big()
    with Cluster() as c, reachable(c.dir) as r:
        digest = r.add("1", image)
        c.build(1, 6)
        m, ref = c.hosts[0], f"{r.host}/box:1"
        create(m, "a", "--mode", "global", ref)
        m.wait_running("a", 7)
        size = len(image.blob) + len(image.config)
        check(r.sent <= 1.3 * size, f"{r.sent / size} copies: {r.asked}")
        gone(c, "a", ref, keep=[c.hosts[3]])
        r.answers = {path: (500, {}, b"") for path, _ in r.asked}
        for name, which in ("b", ref), ("c", f"{r.host}/box@{digest}"):
            create(m, name, "--mode", "global", "--no-resolve-image", which)
            m.wait_running(name, 7)
            gone(c, name, ref, keep=[c.hosts[3]])


@long
@real_timeouts
def test_a_host_that_lies_is_not_believed():
    """Its files differ from what the digests say. The pull continues with another
    host, or with the registry."""
    image = Big()
    with Cluster() as c, reachable(c.dir) as r:
        r.add("1", image)
        c.build(1, 3)
        m, liar, other, last = c.hosts
        ref = f"{r.host}/box:1"
        liar.swarm("pull", ref)
        corrupt(liar)
        r.sent = 0
        create(m, "a", "--constraint", f"node.id=={other.id}", ref)
        m.wait_running("a")
        check(r.sent >= len(image.blob), "it came from the registry")
        r.sent = 0
        create(m, "b", "--constraint", f"node.id=={last.id}", ref)
        m.wait_running("b")
        check(r.sent < 10000, "it came from the other host")


def servers(host):
    """Returns {PID: bytes read} of the processes that give its images."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                if f"image-server\0{host.root}".encode() not in f.read():
                    continue
            with open(f"/proc/{pid}/io") as f:
                found[int(pid)] = int(f.read().split()[1])
        except OSError:
            continue
    return found


@long
def test_a_source_that_dies_is_replaced():
    """Another host continues where it stopped, so little is sent twice."""
    image = Big(size=60000000)
    with Cluster(1, 2) as c:
        m, a, b = c.hosts
        for h in a, b:
            load(h, image, c.dir)
        create(m, "a", "--constraint", f"node.id=={m.id}", image.ref)

        def kill():
            for h in a, b:
                for pid, done in servers(h).items():
                    if done > 5000000:
                        os.kill(pid, signal.SIGKILL)
                        return h
            if m.live("a"):
                raise Gone("it was too fast")
            return None
        wait_for("one gives the image", kill)
        m.wait_running("a")


def test_the_holder_of_the_port_is_named():
    """Another program uses TCP port 7946 when a host joins. Swarm takes the
    port as soon as it is free, and images are given from then on."""
    image = registry.Image()
    with Cluster(1) as c:
        m, w = c.hosts[0], c.host()
        load(w, image, c.dir)
        with held(w, 7946, tcp=True):
            w.join(m)
            wait_for("the error is reported", lambda: w.info()["Error"])
            check_in("TCP port 7946", w.info()["Error"])
            check_in("(pid ", w.info()["Error"])
            got = problems(doctor(w, ok=None)[0])
            check([t for k, t in got if k == "ports" and
                   "TCP port 7946 of h2" in t], got)
        wait_for("the warning is gone", lambda: not w.info()["Error"])
        create(m, "a", "--constraint", f"node.id=={m.id}", image.ref)
        m.wait_running("a")
        lines, _ = doctor(m, ok=True)
        check(not problems(lines), lines)
