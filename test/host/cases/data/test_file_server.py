"""Folders on a file system that hosts share."""
import ctypes
import errno
import os
import select
import struct
import tempfile

from cluster import Cluster, run
from data import home, says
from node import Meanwhile, Skipped, check, long

GETATTR, INIT = 3, 26
UNANSWERED = (2, 36, 42)  # FORGET, INTERRUPT, BATCH_FORGET


class FileServer(Meanwhile):
    """An empty directory whose type is that of sshfs."""

    def __init__(self):
        super().__init__()
        if not os.path.exists("/dev/fuse"):
            raise Skipped("fuse", "this machine has no /dev/fuse")
        self.fd, self.hangs = os.open("/dev/fuse", os.O_RDWR), False
        self.path = tempfile.mkdtemp(prefix="swarm-shared-")
        options = f"fd={self.fd},rootmode=40000,user_id=0,group_id=0"
        check(ctypes.CDLL(None).mount(b"server", self.path.encode(),
                                      b"fuse.sshfs", 0, options.encode()) == 0,
              "it is mounted")

    def answer(self, request):
        kind, number = struct.unpack_from("=4xIQ", request)
        body = {INIT: struct.pack("II56x", 7, 31),
                GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2)}.get(kind)
        if kind not in UNANSWERED:
            os.write(self.fd, struct.pack(
                "IiQ", 16 + len(body or b""), 0 if body else -errno.ENOSYS,
                number) + (body or b""))

    def run(self):
        while not self.done.wait(0.001):
            if select.select([self.fd], [], [], 0.05)[0] and not self.hangs:
                self.answer(os.read(self.fd, 1 << 21))
        os.close(self.fd)
        run("umount", "-l", self.path)
        os.rmdir(self.path)


@long
def test_it_holds_no_service_and_stops_no_other_when_it_hangs():
    with FileServer() as server, Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        mount = ["--mount", f"type=bind,source={server.path},target=/s"]
        for name, replicas in (("one", "1"), ("three", "3")):
            m.create("--name", name, "--replicas", replicas, *mount,
                     "swarm/whoami")
        check(len({t["NodeID"] for t in m.live("three")}) == 3, "they spread")
        first = home(c, "one")
        m.swarm("node", "drain", first.name)
        check(home(c, "one") is not first, "it has left")
        check("is held" not in m.swarm("service", "ps", "one", stderr=True),
              "nothing holds it")
        server.hangs = True
        m.create("--name", "other", "--mount", "source=data,target=/d",
                 "--mount", f"type=bind,source={c.dir},target=/c,ro",
                 "swarm/whoami")
        says(m, "used by other", "volume", "ls")
        server.hangs = False
