"""delay.py - a link to a host that delays each packet, also where the kernel
lacks netem. TCP at both ends sees the whole round trip."""
import collections
import fcntl
import os
import select
import struct
import time

from cluster import run
from node import Meanwhile

NEAR, FAR = "10.10.0.1", "10.10.0.2"
MTU = 9000  # keeps the number of packets within what Python can pass on
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000


def device(name):
    fd = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(fd, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN | IFF_NO_PI))
    return fd


class Link(Meanwhile):
    """Within a with statement, the host has the address FAR."""

    def __init__(self, host, round_trip):
        super().__init__()
        self.delay, self.ends = round_trip / 2, [device("near"), device("far")]
        run("ip", "link", "set", "far", "netns", str(host.inner))
        for do, name, own, peer in ((run, "near", NEAR, FAR),
                                    (host.inside, "far", FAR, NEAR)):
            do("ip", "addr", "add", own, "peer", peer, "dev", name)
            do("ip", "link", "set", name, "mtu", str(MTU), "txqueuelen", "10000", "up")

    def run(self):
        queue = collections.deque()
        while not self.done.is_set():
            wait = max(queue[0][0] - time.monotonic(), 0) if queue else 0.1
            for fd in select.select(self.ends, [], [], wait)[0]:
                queue.append((time.monotonic() + self.delay, sum(self.ends) - fd,
                              os.read(fd, MTU)))
            while queue and queue[0][0] <= time.monotonic():
                os.write(*queue.popleft()[1:])
        for fd in self.ends:
            os.close(fd)
