"""Files copied from and to containers, by our client and by Docker's."""
import io
import itertools
import os
import shutil
import subprocess
import tarfile

import dockerd
import images
from cluster import Cluster
from node import SWARM, Node, check, check_in, long, wait_for
from test_exec import container

CLIENTS = (SWARM, "docker")


def run(n, client, *args, where=None, **kw):
    """Returns the exit code, stdout and stderr."""
    done = subprocess.run([client, "-H", "unix://" + n.sock, *args],
                          capture_output=True, check=False, timeout=60,
                          cwd=where or n.dir, **kw)
    return done.returncode, done.stdout, done.stderr.decode()


def sh(n, c, text):
    code, out, err = run(n, SWARM, "exec", c, "sh", "-c", text)
    check(code == 0, err)
    return out.decode()


def names(data):
    with tarfile.open(fileobj=io.BytesIO(data)) as tar:
        return sorted(tar.getnames())


def both_ways(n, client, c):
    code, out, err = run(n, client, "cp", c + ":/etc/passwd", "-")
    check(code == 0 and names(out) == ["passwd"], err)
    code, _, err = run(n, client, "cp", c + ":/etc", "there")
    check(code == 0, err)
    check(os.path.isfile(n.dir + "/there/passwd"), "a new directory")
    code, _, err = run(n, client, "cp", "there", c + ":/tmp")
    check(code == 0, err)
    check_in("root:", sh(n, c, "cat /tmp/there/passwd"))
    code, _, err = run(n, client, "cp", "-", c + ":/tmp", input=out)
    check((code, err) == (0, err), err)
    check_in("there", sh(n, c, "ls /tmp"))
    sh(n, c, "rm -r /tmp/there")
    subprocess.run(["rm", "-r", n.dir + "/there"], check=True)


def odd_files(n, c):
    """Long names, holes, hard links, capabilities, and a FIFO survive."""
    top = n.dir + "/odd"
    long = "/".join(["ä" * 60] * 4)
    os.makedirs(f"{top}/{long}")
    with open(f"{top}/{long}/f", "w") as f:
        f.truncate(3000000)
        f.write("x")
    os.link(f"{top}/{long}/f", top + "/h")
    os.symlink("/" + "y" * 300, top + "/l")
    os.mkfifo(top + "/p")
    os.setxattr(top + "/h", "security.capability",
                bytes.fromhex("0100000200040000000000000000000000000000"))
    before = subprocess.run(["tar", "-C", top, "--sort=name", "-c", "."],
                            capture_output=True, check=True).stdout
    check(run(n, SWARM, "cp", "-a", "odd", c + ":/tmp")[0] == 0, "in")
    shutil.rmtree(top)
    check(run(n, SWARM, "cp", "-a", c + ":/tmp/odd", ".")[0] == 0, "out")
    after = subprocess.run(["tar", "-C", top, "--sort=name", "-c", "."],
                           capture_output=True, check=True).stdout
    check(names(before) == names(after), "the names")
    check(os.stat(top + "/h").st_nlink == 2, "the hard link")
    check(os.getxattr(top + "/h", "security.capability")[:4] ==
          bytes.fromhex("01000002"), "the capability")


def test_both_directions():
    with Node() as n:
        n.init()
        c = container(n)
        for client in CLIENTS:
            both_ways(n, client, c)
        odd_files(n, c)


def refused(n, *args):
    code, _, err = run(n, SWARM, "cp", *args)
    check(code == 1, args)
    return err


def test_what_is_refused():
    with Node() as n:
        n.init()
        c = container(n, "--read-only", "--mount",
                      "type=volume,source=aa,target=/a", "--mount",
                      "type=volume,source=bb,target=/b,readonly")
        with open(n.dir + "/f", "w") as f:
            f.write("text")
        check_in("container rootfs is marked read-only",
                 refused(n, "f", c + ":/tmp"))
        check_in("mounted volume is marked read-only",
                 refused(n, "f", c + ":/b"))
        check(run(n, SWARM, "cp", "f", "box:/a")[0] == 0, "a volume")
        check(sh(n, c, "cat /a/f") == "text", "a volume")
        check_in("Could not find the file /no/such in container",
                 refused(n, "f", c + ":/no/such/f"))
        check_in("Could not find the file /lost in container box",
                 refused(n, "box:/lost", "."))
        check_in("No such container", refused(n, "nosuch:/a", "."))
        for path in ("", "?path="):
            a = n.ask("PUT", f"/containers/{c}/archive{path}", "")
            check(a.status == 400, f"a missing path: {a.status}")
        check_in("at least one container", refused(n, "f", "g"))
        # An archive cannot write beside the directory that it is for.
        evil = io.BytesIO()
        with tarfile.open(fileobj=evil, mode="w") as tar:
            link = tarfile.TarInfo("out")
            link.type, link.linkname = tarfile.SYMTYPE, "/"
            tar.addfile(link)
            for name in ("out/root/evil", "../evil"):
                tar.addfile(tarfile.TarInfo(name))
        code, _, err = run(n, "docker", "cp", "-", c + ":/a",
                           input=evil.getvalue())
        check(code == 1, err)
        check(not os.path.exists("/root/evil"), "outside of the container")


def test_a_container_that_has_ended():
    with Node() as n:
        n.init()
        c = container(n, "--restart-condition", "none", "--mount",
                      "type=volume,source=aa,target=/a")
        sh(n, c, "echo 1 >/a/one; echo 2 >/two; rm /etc/group; echo >/etc/new")
        before = n.swarm("diff", c).splitlines()
        check(sorted(before) == ["A /a", "A /etc/new", "A /two", "C /etc",
                                 "D /etc/group"], before)
        n.docker("stop", "-t", "0", c)
        for client in CLIENTS:
            _, out, err = run(n, client, "cp", c + ":/a", "-")
            check({"a", "a/one"} <= set(names(out)), err)
            check(run(n, client, "cp", c + ":/two", c[:5])[0] == 0, "a file")
            check(run(n, client, "cp", c[:5], c + ":/a")[0] == 0, "back")
            listed = run(n, client, "diff", c)[1].decode().splitlines()
            check(sorted(listed) == sorted(before), listed)
            _, out, err = run(n, client, "export", c)
            there = names(out)
            check("two" in there and "a" in there, err)
            check("a/one" not in there and "etc/group" not in there, there)
        check(os.path.exists(f"{n.root}/volumes/aa/_data/{c[:5]}"), "volume")


@long
def test_a_container_of_another_host():
    """Any manager passes the request on to the host that has the container."""
    with Cluster(managers=2, workers=1) as c:
        m, worker = c.hosts[0], c.hosts[2]
        worker.swarm("image", "load", "-i", images.busybox(c.dir))
        m.create("--name", "box", "--constraint", "node.role==worker",
                 "--no-resolve-image", "busybox", "sleep", "1000")
        box = wait_for("it runs", lambda: m.live("box"))[0]["Status"][
            "ContainerStatus"]["ContainerID"]
        data = os.urandom(20 << 20)
        for h, client, name in ((c.hosts[0], SWARM, "box.1"),
                                (c.hosts[1], "docker", box)):
            with open(h.dir + "/data", "wb") as f:
                f.write(data)
            code, _, err = run(h, client, "cp", "data", name + ":/tmp")
            check(code == 0, err)
            code, _, err = run(h, client, "cp", name + ":/tmp/data", "back")
            check(code == 0, err)
            with open(h.dir + "/back", "rb") as f:
                check(f.read() == data, "the data")
            code, _, err = run(h, client, "cp", name + ":/tmp/nosuch", "back")
            check_in("Could not find the file /tmp/nosuch", err)
            check_in("A /tmp/data", run(h, client, "diff", name)[1].decode())


def tree(top):
    """What is below a directory, with what tells a copy from another."""
    found = []
    for where, dirs, files in os.walk(top):
        for name in dirs + files:
            path = os.path.join(where, name)
            st = os.lstat(path)
            text = ""
            if os.path.islink(path):
                text = os.readlink(path)
            elif os.path.isfile(path):
                with open(path) as f:
                    text = f.read()
            found.append((os.path.relpath(path, top), oct(st.st_mode),
                          st.st_uid, text))
    return sorted(found)


def fill(top, text):
    """Makes the files that are copied, or that are there already."""
    shutil.rmtree(top, ignore_errors=True)
    os.makedirs(top + "/d/s")
    os.makedirs(top + "/e")
    for name in ("f", "d/f", "d/s/g", "old"):
        with open(f"{top}/{name}", "w") as f:
            f.write(text + name)
    os.chown(top + "/d/f", 5, 6)
    os.chmod(top + "/d/f", 0o640)
    for name, target in (("ld", "d"), ("lf", "f"), ("lx", "lost"),
                         ("d/up", "s/g")):
        os.symlink(target, f"{top}/{name}")


SOURCES = ("f", "f/", "d", "d/", "d/.", "ld", "ld/", "lf", "lx", "lost")
TARGETS = ("e", "e/", "e/.", "old", "new", "new/", "no/new", "ld", "lf", "lx",
           "d")


class Side:
    """A client, a daemon and a container of it, whose files are /t."""

    def __init__(self, client, daemon, c):
        self.client, self.daemon, self.c = client, daemon, c
        pid = subprocess.run(
            ["docker", "-H", "unix://" + daemon.sock, "inspect", "-f",
             "{{.State.Pid}}", c], capture_output=True, check=True, text=True)
        self.there = f"/proc/{pid.stdout.strip()}/root/t"
        self.here = daemon.dir + "/t"

    def copies(self, flags, source, target, out):
        """Returns what both sides have then, and whether it worked."""
        fill(self.here, "here ")
        fill(self.there, "there ")
        to, path = (self.c + ":/t/" + target, source) if not out else (
            target, self.c + ":/t/" + source)
        code, _, err = run(self.daemon, self.client, "cp", *flags, path, to,
                           where=self.here)
        return tree(self.here), tree(self.there), code == 0, err


def import_busybox(d):
    """Starts a container of the same files in dockerd."""
    root = d.dir + "/root"
    images.base(root)
    host = "unix://" + d.sock
    tar = subprocess.run(["tar", "-C", root, "-c", "."], capture_output=True,
                         check=True).stdout
    subprocess.run(["docker", "-H", host, "import", "-", "busybox"],
                   input=tar, check=True, stdout=subprocess.DEVNULL)
    return subprocess.run(
        ["docker", "-H", host, "run", "--pull", "never", "--network", "none",
         "-d", "busybox", "/bin/sleep", "1000"], capture_output=True,
        check=True, text=True).stdout.strip()


@long
def test_the_rules_of_dockers_cp():
    """Our client and daemon make the same files of the same paths as Docker's.
    """
    cases = [((), *c) for c in itertools.product(SOURCES, ("e", "new"))]
    cases += [((), *c) for c in itertools.product(("f", "d", "d/."), TARGETS)]
    cases += [(("-L",), *c) for c in itertools.product(("ld", "lf", "lx"),
                                                       ("e", "new"))]
    with Node() as n, dockerd.Dockerd() as d:
        n.init()
        theirs = Side("docker", d, import_busybox(d))
        ours = Side(SWARM, n, container(n))
        for case in itertools.product(cases, (False, True)):
            wanted = theirs.copies(*case[0], case[1])
            got = ours.copies(*case[0], case[1])
            check(got[:3] == wanted[:3], f"{case}: {got} is not {wanted}")
