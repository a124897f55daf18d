"""Disk problems of a daemon: full, read-only, damaged, or data of another
program."""
import errno
import hashlib
import os
import random
import signal
import socket
import stat
import subprocess

import archives
import registry
from mock_registry import Mock
from node import SWARM, Failed, Node, check, check_in, long, wait_for


class Small:
    """A node whose ROOT is a small tmpfs that the test can fill."""

    def __init__(self, size="64m"):
        self.n = Node()
        os.makedirs(self.n.root)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size},mode=711",
                        "none", self.n.root], check=True)
        self.ballast = os.path.join(self.n.root, "ballast")

    def __enter__(self):
        try:
            self.n.start()
        except BaseException:
            self.n.stop()
            self.n.sweep()
            raise
        return self

    def __exit__(self, *why):
        self.free()
        return self.n.__exit__(*why)

    def fill(self, keep_pages=0):
        """Never takes the kept pages, not even for a moment: the daemon may
        measure the disk at any time."""
        with open(self.ballast, "wb", buffering=0) as f:
            while (pages := os.statvfs(self.n.root).f_bavail - keep_pages) > 0:
                try:
                    f.write(bytes(min(pages, 16) * 4096))
                except OSError as e:  # the daemon took the last pages
                    check(e.errno == errno.ENOSPC, e)
                    return

    def free(self):
        if os.path.exists(self.ballast):
            os.unlink(self.ballast)


def names(n):
    return {s["Spec"]["Name"] for s in n.ask("GET", "/services").json()}


def create_until_refused(n, known, limit=4000):
    """Creates services until one is rejected, and returns that response. The
    daemon may take a moment to notice that the disk is full.
    """
    for i in range(limit):
        a = n.ask("POST", "/services/create", {
            "Name": f"s{len(known)}x{i}", "Labels": {"pad": "x" * 3000},
            "TaskTemplate": {"ContainerSpec": {"Image": "swarm/whoami"}},
            "Mode": {"Replicated": {"Replicas": 0}}})
        if a.status != 201:
            return a
        known.add(f"s{len(known)}x{i}")
    raise Failed("the disk never was full")


def runs(n, name, *flags):
    """Creates a service with a small image. The built-in one is large in a
    sanitized program."""
    n.swarm("image", "load", stdin=archives.old_save(
        [(["box:1"], [archives.shell()])]))
    n.create("--name", name, "--stop-grace-period", "1s", *flags, "box:1",
             "sleep", "1000")


def test_a_full_disk_is_reported_and_nothing_acknowledged_is_lost():
    """The disk becomes full during requests. The daemon reports it, loses no
    acknowledged write, and continues on its own when there is space."""
    with Small() as small:
        n = small.n
        n.init()
        known = set()
        pid = n.process.pid
        for keep in (0, 1, 5, 30):
            small.fill(keep)
            a = create_until_refused(n, known)
            check(a.status == 503, (a.status, a.body))
            check_in("is full", a.json()["message"])
            check_in("is full, so this node gets no new tasks", n.log())
            again = n.swarm("service", "create", "--detach", "--name", "no",
                            "swarm/whoami", ok=False)
            check_in("until there is space", again)
            check(known <= names(n), "reading continues, and all is there")
            small.free()
            wait_for("it can be changed again", lambda: n.ask(
                "POST", "/services/create", {
                    "Name": f"ok{keep}", "TaskTemplate": {"ContainerSpec": {
                        "Image": "swarm/whoami"}},
                    "Mode": {"Replicated": {"Replicas": 0}}}).status == 201)
            known.add(f"ok{keep}")
            check_in("has space again", n.log())
        check(n.process.pid == pid and n.process.poll() is None, "one daemon")
        n.kill()
        n.start()
        check(known <= names(n), f"lost {known - names(n)}")


def test_a_killed_daemon_starts_on_a_full_disk():
    """A daemon that was killed starts on the full disk. Its containers
    continue, it reports the reason at once, and works again when there is
    space."""
    with Small() as small:
        n = small.n
        n.init()
        runs(n, "w")
        task = n.wait_running("w")[0]["Status"]["ContainerStatus"]["PID"]
        known = {"w"}
        small.fill()
        create_until_refused(n, known)
        n.kill()
        small.fill()
        n.start()
        os.kill(task, 0)
        check_in("is full", create_until_refused(n, known).json()["message"])
        check(n.process.poll() is None, "it stays up")
        small.free()
        wait_for("it heals", lambda: n.ask("GET", "/services").status == 200)
        check(known <= names(n), f"lost {known - names(n)}")
        check(n.live("w")[0]["Status"]["ContainerStatus"]["PID"] == task,
              "the container is the same")


def test_a_full_disk_can_be_left_and_stopped():
    with Small() as small:
        n = small.n
        n.init()
        runs(n, "w", "--replicas", "2", "--restart-delay", "0s")
        task = n.tasks("w")[0]["Status"]["ContainerStatus"]["PID"]
        small.fill()
        create_until_refused(n, set())
        check(n.stop() == 0, "it stops on SIGTERM")
        n.start()
        wait_for("it is full again", lambda: "is full" in n.swarm(
            "service", "update", "--detach", "--label-add",
            "x=" + "y" * 20000, "w", ok=None))
        # The task's end cannot be stored. Then the node leaves.
        os.kill(task, signal.SIGKILL)
        n.swarm("leave", "--force")
        check_in("inactive", n.swarm("info"))
        wait_for(f"nothing is left: {n.counts()}", lambda: (
            lambda c: not c["processes"] and not c["files"] and
            not c["veths"])(n.counts()))


def refused(n, *words, args=None):
    """Checks that the daemon does not start: it prints an error message with
    these words and exits with 1, not by a signal."""
    done = subprocess.run(
        [SWARM, "daemon", *(args or ["--root", n.root, "--run", n.run])],
        capture_output=True, timeout=30, check=False)
    text = done.stderr.decode(errors="replace")
    check(done.returncode == 1, f"exit {done.returncode}: {text}")
    for word in words:
        check_in(word, text)
    check(len(text.strip().splitlines()) == 1, f"one sentence: {text!r}")
    return text


def test_a_read_only_root_is_refused():
    with Small() as small:
        n = small.n
        n.init()
        n.stop()
        subprocess.run(["mount", "-o", "remount,ro", n.root], check=True)
        refused(n, n.root, "read-only")
        subprocess.run(["mount", "-o", "remount,rw", n.root], check=True)
        n.start()
        check(names(n) == set(), "it is there")


def test_a_new_root_on_a_full_disk_is_refused():
    with Small() as small:
        n = small.n
        n.stop()
        for name in os.listdir(n.root):
            subprocess.run(["rm", "-rf", os.path.join(n.root, name)],
                           check=True)
        small.fill()
        text = refused(n)
        check("full" in text or "No space" in text, text)
        small.free()
        n.start()


def digest(path):
    with open(path, "rb") as f:
        return hashlib.sha256(f.read()).hexdigest()


class Stopped:
    """A stopped daemon with some data. Restores its files at the end."""

    def __enter__(self):
        self.n = Node()
        try:
            self.n.start()
            self.n.init()
            for i in range(4):
                self.n.create("--name", f"s{i}", "--replicas", "0",
                              "swarm/whoami")
            # More than the store's log holds, so that older entries move to
            # the tables.
            check(self.n.ask("POST", "/services/create", {
                "Name": "s4", "Labels": {"pad": "x" * 300000},
                "TaskTemplate": {"ContainerSpec": {"Image": "swarm/whoami"}},
                "Mode": {"Replicated": {"Replicas": 0}}}).status == 201,
                "a large service")
            self.n.stop()
        except BaseException:
            self.n.stop()
            self.n.sweep()
            raise
        self.state = os.path.join(self.n.root, "state")
        self.data = os.path.join(self.state, "data.mdb")
        self.key = os.path.join(self.state, "key")
        self.tail = os.path.join(self.state, "tail")
        self.whole = {p: open(p, "rb").read()
                      for p in (self.data, self.key, self.tail)}
        return self.n, self

    def put_back(self):
        for path, content in self.whole.items():
            with open(path, "wb") as f:
                f.write(content)
        os.chmod(self.key, 0o600)

    def __exit__(self, *why):
        try:
            self.put_back()
            if why[0] is None:
                self.n.start()
                check(len(names(self.n)) == 5, "with its files it is as before")
        finally:
            self.n.__exit__(*why)


def ends_well(n):
    """Checks that the daemon either works or exits with an error message,
    never by a signal."""
    n.start(wait=False)

    def answered():
        if n.process.poll() is not None:
            return "refused"
        try:
            return n.ask("GET", "/_ping").status == 200 and "up"
        except OSError:
            return None
    how = wait_for("it is up, or refuses", answered)
    if how == "up":
        n.kill()
    else:
        check(n.process.returncode == 1, f"exit {n.process.returncode}: "
              f"{n.log()[-500:]}")
    return how


def test_damaged_bytes_are_refused_or_harmless():
    """Changes bytes at many places of the store. The daemon does not modify a
    file that it rejects."""
    with Stopped() as (n, s):
        rnd = random.Random(int(os.environ.get("SEED", "7")))
        whole = s.whole[s.data]
        refusals = 0
        for i in range(40):
            # Prefer the beginnings and ends of pages, which are always in use.
            at = rnd.randrange(len(whole) // 4096) * 4096 + rnd.choice(
                (rnd.randrange(64), rnd.randrange(4096), 4000))
            bad = bytearray(whole)
            for j in range(rnd.choice((1, 8, 96))):
                bad[(at + j) % len(bad)] ^= rnd.randrange(1, 256)
            with open(s.data, "wb") as f:
                f.write(bad)
            open(n.log_path, "w").close()
            if ends_well(n) == "refused":
                refusals += 1
                check_in("data.mdb", n.log())
                check(open(s.data, "rb").read() == bad,
                      f"the file was changed (at {at})")
            s.put_back()
        check(refusals >= 3, f"only {refusals} refused")


def test_a_truncated_file_is_refused():
    with Stopped() as (n, s):
        whole = s.whole[s.data]
        for size in (1, 100, 4096, 8192, len(whole) // 2, len(whole) - 4096):
            with open(s.data, "wb") as f:
                f.write(whole[:size])
            refused(n, "data.mdb")
            check(os.path.getsize(s.data) == size, "it was changed")


def test_a_foreign_file_is_refused_and_left_alone():
    with Stopped() as (n, s):
        for content in (b"hello\n", bytes(65536), b"\x7fELF" * 4096,
                        b"SQLite format 3\0" + bytes(8192)):
            with open(s.data, "wb") as f:
                f.write(content)
            refused(n, "data.mdb")
            check(open(s.data, "rb").read() == content, "it was changed")
        os.unlink(s.data)
        os.mkdir(s.data)
        refused(n, "data.mdb")
        os.rmdir(s.data)


def test_a_key_that_is_not_right_is_refused():
    with Stopped() as (n, s):
        before = digest(s.data)
        for content in (b"", b"short", bytes(32), bytes(33),
                        s.whole[s.key][:31]):
            with open(s.key, "wb") as f:
                f.write(content)
            refused(n, s.state)
        os.unlink(s.key)
        refused(n, "key is missing", "backup")
        check(digest(s.data) == before, "data.mdb was changed")
        check(not os.path.exists(s.key), "a key was made")


def test_a_newer_format_is_refused_by_its_number():
    with Stopped() as (n, s):
        whole = s.whole[s.data]
        check(b"swarm-store 2" in whole, "the format is there")
        with open(s.data, "wb") as f:
            f.write(whole.replace(b"swarm-store 2", b"swarm-store 9"))
        before = digest(s.data)
        refused(n, "format 9", "another version")
        check(digest(s.data) == before, "it was changed")


def test_invalid_paths():
    """ROOT or RUN is a file or below one, RUN is read-only, or the socket's
    path is too long."""
    with Node() as n:
        n.stop()
        plain = os.path.join(n.dir, "plain")
        open(plain, "w").close()
        refused(n, plain, args=["--root", plain, "--run", n.run])
        refused(n, plain, args=["--root", plain + "/x", "--run", n.run])
        refused(n, plain, args=["--root", n.root, "--run", plain])
        long = os.path.join(n.dir, "x" * 120)
        refused(n, "x" * 120, args=["--root", n.root, "--run", long])
        readonly = os.path.join(n.dir, "ro")
        os.mkdir(readonly)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "ro", "none", readonly],
                       check=True)
        refused(n, readonly, args=["--root", n.root, "--run", readonly])
        refused(n, readonly,
                args=["--root", n.root, "--run", readonly + "/run"])
        subprocess.run(["umount", readonly], check=True)
        refused(n, "nosuch", args=["--root", n.root, "--run", n.run,
                                   "--runtime", "/nosuch/runc"])


def test_sockets_stale_foreign_and_taken():
    with Node() as n:
        n.kill()
        check(stat.S_ISSOCK(os.stat(n.sock).st_mode), "kill -9 leaves it")
        n.start()
        other = ["--root", n.root + "2", "--run", n.run + "2", "-H",
                 "unix://" + n.sock]
        text = refused(n, n.sock, args=other)
        check("another" in text or "listens" in text, text)
        check(n.ask("GET", "/_ping").status == 200, "the first still answers")
        n.stop()
        with open(n.sock, "w") as f:
            f.write("mine")
        refused(n, n.sock)
        check(open(n.sock).read() == "mine", "a file that is not ours is kept")
        os.unlink(n.sock)
        # A socket on which another program listens is not replaced.
        with socket.socket(socket.AF_UNIX) as s:
            s.bind(n.sock)
            s.listen()
            refused(n, n.sock)
        os.unlink(n.sock)
        n.start()


def answers(n):
    """Like n.answers(), for a daemon that the test started itself."""
    try:
        return n.ask("GET", "/_ping").status == 200
    except OSError:
        return False


def test_two_starts_at_once_one_wins():
    with Node() as n:
        n.stop()
        argv = [SWARM, "daemon", "--root", n.root, "--run", n.run]
        racing = [subprocess.Popen(argv, stderr=subprocess.PIPE)
                  for _ in range(4)]
        try:
            wait_for("three have ended", lambda: sum(
                p.poll() is not None for p in racing) == 3)
            losers = [p for p in racing if p.poll() is not None]
            winner = [p for p in racing if p.poll() is None][0]
            for p in losers:
                check(p.returncode == 1, p.returncode)
                check_in(f"pid {winner.pid}", p.stderr.read().decode())
            wait_for("the winner answers", lambda: answers(n))
        finally:
            for p in racing:
                if p.poll() is None:
                    p.send_signal(signal.SIGTERM)
                p.wait(30)
                p.stderr.close()
        n.start()


def test_a_backup_is_restored_on_a_new_host():
    """As in the guide failures.md; the new host's daemon ran already."""
    with Node() as lost, Node() as n:
        archive = os.path.join(n.dir, "backup.tar.gz")
        lost.init()
        lost.create("--name", "web", "--replicas", "0", "swarm/whoami")
        cluster = lost.ask("GET", "/swarm").json()["ID"]
        lost.stop()
        subprocess.run(["tar", "-C", lost.root, "-czf", archive, "state"],
                       check=True)
        n.stop()
        subprocess.run(["tar", "-C", n.root, "-xzf", archive], check=True)
        n.start()
        n.swarm("init", "--force-new-cluster")
        check(n.ask("GET", "/swarm").json()["ID"] == cluster, "same cluster")
        check(names(n) == {"web"}, names(n))
        n.create("--name", "new", "swarm/whoami")


@long
def test_unused_images_leave_a_full_disk():
    """The oldest ones go, but none that a service or its rollback needs, and
    none that was loaded."""
    def loaded(name):
        layer = archives.tar([archives.member("sh", random.randbytes(6 << 20))])
        return archives.old_save([([name], [layer, archives.shell()])])

    with Small("96m") as s, Mock() as m:
        n, box = s.n, f"{m.host}/box:"
        n.init()
        n.swarm("image", "load", stdin=loaded("localhost/mine:1"))
        for tag in ("old", "web1", "web2", "older", "new"):
            m.add(tag, registry.Image(tag, files=[
                ("data", random.randbytes(6 << 20))]))
            n.swarm("pull", box + tag)
        n.create("--name", "web", "--stop-grace-period", "1s", box + "web1")
        n.swarm("service", "update", "-d", "--image", box + "web2", "web")
        day = 86400
        for i, name in enumerate(("localhost/mine:1", box + "older", box + "old",
                                  box + "web1", box + "web2")):
            found = n.ask("GET", f"/images/{name}/json").json()["Id"]
            blob = os.path.join(n.root, "images/blobs/sha256", found[7:])
            os.utime(blob, (day * (i + 1), day * (i + 1)))
        disk = os.statvfs(n.root)
        used = 100 - 100 * disk.f_bavail // disk.f_blocks
        n.swarm("update", "--image-gc", f"high={used}%,low={used - 12}%")
        n.swarm("image", "load", stdin=loaded("localhost/last:1"))

        def left():
            return {t for i in n.ask("GET", "/images/json").json()
                    for t in i["RepoTags"]} - {"swarm/whoami:latest"}
        wait_for("room", lambda: box + "older" not in left(), 15)
        for name in (box + "web1", box + "web2", box + "new", "localhost/mine:1",
                     "localhost/last:1"):
            check_in(name, left())
        check(box + "old" not in left(), "two images made room")
        check_in("% full: removed", n.log())


@long
def test_the_image_of_a_task_leaves_room_on_the_disk():
    with Small("128m") as s, Mock() as m:
        s.n.init()
        m.add("1", registry.Image(files=[("data", b"x" * (20 << 20))]))
        s.fill(keep_pages=24 << 8)
        s.n.swarm("service", "create", "-d", "--name", "big", f"{m.host}/box:1", "sleep", "1000")
        wait_for("the refusal", lambda: "reserves the rest of its disk" in
                 s.n.swarm("service", "ps", "--no-trunc", "big"))
        s.free()
        s.n.wait_running("big", 1)


@long
def test_a_full_disk_ends_a_pull_and_nothing_stays():
    """The pull says why, leaves no half image and no file, and succeeds once
    there is room."""
    image = registry.Image(files=[("data", random.randbytes(20 << 20))])
    with Small("64m") as s, Mock() as m:
        n = s.n
        n.init()
        m.add("1", image)
        before = n.swarm("image", "ls")
        s.fill(keep_pages=2048)  # 8 MB
        said = n.swarm("pull", f"{m.host}/box:1", ok=False)
        check_in("No space left on device", said)
        check(n.swarm("image", "ls") == before, "an image is there")
        wait_for("tmp is empty", lambda: not archives.leftovers(n.root))
        check(not os.path.isdir(os.path.join(n.root, "images/layers")) or
              not os.listdir(os.path.join(n.root, "images/layers")),
              "a layer is there")
        s.free()
        n.swarm("pull", f"{m.host}/box:1")
