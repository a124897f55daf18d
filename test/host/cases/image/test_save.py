"""Images that leave a node: saved, tagged and shown with their history, by
swarm's commands and by Docker's."""
import io
import json
import os
import pty
import re
import subprocess
import tarfile
import tempfile

import archives
import images
from archives import folder, link, member, tar
from dockerd import Dockerd
from node import (SANITIZED, SWARM, Node, Unix, check, check_in,
                  processes, wait_for)


def blobs(data):
    """Returns {digest: content} of an archive's blobs, and its other files."""
    found, rest = {}, {}
    with tarfile.open(fileobj=io.BytesIO(data)) as t:
        for m in t:
            name = m.name.rpartition("/")[2]
            if not m.isfile():
                continue
            text = t.extractfile(m).read()
            if m.name.startswith("blobs/sha256/"):
                check(archives.sha(text) == name, f"{m.name} has another name")
                check(name not in found, f"{name} is in the archive twice")
                found[name] = text
            else:
                rest[m.name] = text
    return found, rest


def saved(n, *names, by=None):
    """Returns an archive that "swarm image save" wrote, or "docker save"."""
    path = os.path.join(n.dir, "saved.tar")
    (by or n.swarm)("save", "-o", path, *names)
    with open(path, "rb") as f:
        data = f.read()
    os.remove(path)
    return data


def gnu_tar(where, *options):
    """Returns a layer that GNU tar wrote from a directory."""
    return subprocess.run(["tar", "-C", where, *options, "-cf", "-", "."],
                          check=True, capture_output=True).stdout


def strange_layers():
    """Returns layers of all tar formats, with what makes their headers
    differ."""
    long = "d" * 90 + "/" + "n" * 150
    members = [folder("a"), member("a/b", b"x" * 70000, mtime=1.5),
               member(long, b"y" * 1000), link("l", "a/" + "t" * 150),
               link("h", "a/b", hard=True), member("u", b"1" * 600,
                                                   uid=3000000, uname="me"),
               member("a/b", b"z" * 700), member("null", type=tarfile.CHRTYPE)]
    found = [tar(members, kind) for kind in (tarfile.PAX_FORMAT,
                                             tarfile.GNU_FORMAT)]
    with tempfile.TemporaryDirectory() as where:
        with open(where + "/sparse", "wb") as f:
            f.seek(5000000)
            f.write(os.urandom(5000))
            f.truncate(9000000)
        with open(where + "/" + "n" * 200, "wb") as f:
            f.write(os.urandom(100000))
        os.link(where + "/sparse", where + "/hard")
        for options in (("--format=gnu", "-S"), ("--format=posix", "-S"),
                        ("--format=pax", "-S", "--sparse-version=0.0"),
                        ("--format=v7", "--exclude=n*"),
                        ("--format=ustar", "--exclude=n*", "-b", "1")):
            found.append(gnu_tar(where, *options))
    return found


def test_a_saved_image_is_what_was_loaded():
    """Layers come back byte for byte, whoever wrote them, and the archive of an
    image is always the same."""
    with Node() as n:
        layers = [archives.shell(), *strange_layers()]
        n.swarm("image", "load", stdin=archives.new_save(["odd:1"], layers))
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        data = saved(n, "odd:1")
        found, rest = blobs(data)
        for i, layer in enumerate(layers):
            check(found.get(archives.sha(layer)) == layer, f"layer {i} differs")
        listed = json.loads(rest["manifest.json"])
        check(listed[0]["RepoTags"] == ["odd:1"], listed)
        check(saved(n, "odd:1") == data, "the second archive differs")
        piped = subprocess.run([SWARM, "-H", "unix://" + n.sock, "image",
                                "save", "odd:1"], capture_output=True,
                               check=True).stdout
        check(piped == data, "another archive goes to stdout")
        check(saved(n, "odd:1", by=n.docker) == data,
              "docker save gets another archive")
        n.swarm("image", "tag", "odd:1", "odd:2")
        both = saved(n, "odd", "busybox")
        listed = json.loads(blobs(both)[1]["manifest.json"])
        check([i["RepoTags"] for i in listed] ==
              [["odd:1", "odd:2"], ["busybox:latest"]], listed)
        with Node() as other:
            out = other.swarm("image", "load", stdin=both)
            for name in ("odd:1", "odd:2", "busybox:latest"):
                check_in("Loaded image: " + name, out)
            check(saved(other, "odd", "busybox") == both,
                  "another host writes another archive")


def test_dockerd_loads_a_saved_image_into_containerds_store():
    with Node() as n, Dockerd() as d:
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        docker = ["docker", "-H", "unix://" + d.sock]
        n.command([*docker, "load"], stdin=saved(n, "busybox"))
        show = ("image", "inspect", "--format", "{{.RootFS.Layers}} {{.Config.Cmd}}", "busybox")
        check(n.command([*docker, *show]) == n.docker(*show), "it is another image")


def test_dockerd_loads_a_saved_image():
    with Node() as n, Dockerd(classic=True) as d:
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        data = saved(n, "busybox")
        docker = ["docker", "-H", "unix://" + d.sock]
        out = subprocess.run([*docker, "load"], input=data, check=True,
                             capture_output=True).stdout.decode()
        check_in("Loaded image: busybox:latest", out)
        show = ("image", "inspect", "--format",
                "{{.Id}} {{.RootFS.Layers}} {{.Config.Cmd}}", "busybox")
        theirs = subprocess.run([*docker, *show], check=True,
                                capture_output=True).stdout.decode()
        check(theirs == n.docker(*show), (theirs, n.docker(*show)))
        for flags in ((), ("--no-trunc",), ("-q",), ("--human=false",)):
            show = ("history", *flags, "busybox")
            # the table has the image's age, which may change meanwhile
            wait_for(f"{show} prints the same", lambda: len({
                n.docker(*show), n.swarm("image", *show),
                subprocess.run([*docker, *show], check=True,
                               capture_output=True).stdout.decode()}) == 1)


def test_what_cannot_be_saved():
    """Says why; a changed layer never looks complete."""
    with Node() as n:
        layer = tar([member("f", os.urandom(3000000))])
        n.swarm("image", "load", stdin=archives.new_save(["x:1"], [layer]))
        check_in("No such image: nope", n.swarm("image", "save", "nope",
                                                ok=False))
        check_in("built into this program",
                 n.swarm("image", "save", "swarm/whoami", ok=False))
        where = os.path.join(n.root, "images")
        digest = archives.sha(layer)
        with open(os.path.join(where, "layers", digest, "f"), "r+b") as f:
            f.seek(1000)
            f.write(b"changed")
        here, there = pty.openpty()
        done = subprocess.run([SWARM, "-H", "unix://" + n.sock, "save", "x:1"],
                              stdout=there, stderr=subprocess.PIPE, check=False)
        os.close(here)
        os.close(there)
        check_in(b"standard output is a terminal", done.stderr)
        path = os.path.join(n.dir, "x.tar")
        n.swarm("image", "save", "-o", path, "x:1", ok=False)
        check(not os.path.exists(path), "an incomplete archive looks complete")
        check([f for f in os.listdir(n.dir) if f.startswith("x.tar")] == [],
              "a part is left")
        n.docker("save", "-o", path, "x:1", ok=False)
        os.remove(os.path.join(where, "streams", digest))
        check_in("pull or load the image again",
                 n.swarm("image", "save", "-o", path, "x:1", ok=False))
        n.swarm("image", "load", stdin=archives.new_save(["x:1"], [layer]))
        check_in("changed", n.log())


def memory(n):
    """Returns the KiB that the daemon uses, without the pages of its program."""
    with open(f"/proc/{n.process.pid}/status") as f:
        return int(re.search(r"RssAnon:\s*(\d+)", f.read())[1])


def test_a_client_that_does_not_read():
    """It costs the daemon no memory, and the save ends with it."""
    with Node() as n:
        layer = tar([member("f", os.urandom(30000000))])
        n.swarm("image", "load", stdin=archives.new_save(["x:1"], [layer]))
        before = memory(n)
        http = Unix(n.sock)
        http.request("GET", "/images/x:1/get")
        answer = http.getresponse()
        check(answer.status == 200, answer.status)
        answer.read(100000)

        def senders():
            return set(processes("image-sender")) & set(processes(n.dir))
        check(len(senders()) == 1, "no process saves the image")
        more = memory(n) - before
        check(SANITIZED or more < 2000, f"{more} KiB more")
        answer.close()
        http.close()
        wait_for("the process ends", lambda: not senders())
