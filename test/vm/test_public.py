"""Hosts with only public addresses, at a provider that carries no ESP: nothing
that tasks, the routing mesh or the proxies send is readable between them."""
import contextlib
import ctypes
import fcntl
import socket
import struct

import net
import wire
from cluster import Cluster
from net import Server
from node import check, check_in, wait_for
from provider import block, go_public
from test_encrypted import WORD, Asker

NO_ESP = "ip protocol esp"


def copy_frames(h):
    """Turns scatter-gather off on the link to a host, which then gets a copy of each
    frame. Otherwise it could decrypt pages that the capture still shares."""
    set_sg, siocethtool = ctypes.create_string_buffer(struct.pack("II", 0x19, 0)), 0x8946
    with socket.socket() as s:
        fcntl.ioctl(s, siocethtool, struct.pack(
            "16sP16x", f"sw-{h.name}".encode(), ctypes.addressof(set_sg)))


def between(hosts):
    """Matches the frames whose source and destination are both hosts."""
    first = int.from_bytes(bytes(map(int, hosts[0].ip.split("."))), "big") >> 2
    check(all(h.number < 4 for h in hosts), "the filter needs the addresses 1 to 3")
    return wire.program((wire.LDH, 12), (wire.JEQ, 0x800), *(
        step for at in (26, 30)
        for step in ((wire.LD, at), (wire.RSH, 2), (wire.JEQ, first))))


@contextlib.contextmanager
def traffic(c):
    """Yields requests between two hosts' tasks on a service's network."""
    near, far = sorted(net.tasks(c, "web", 2), key=lambda t: t.host.name)
    with Server(far.ns, 9000, udp=True), Asker(near.ns, far.ips["app"], 9000) as asker:
        yield asker, near, far


def readable(c, asker):
    """Returns how many frames with requests of tasks or visitors can be read."""
    def both_answer():
        with contextlib.suppress(OSError):
            seen.add(net.get(None, c.hosts[0].ip, 8080).who)
        return len(seen) == 2
    seen = set()
    with wire.Wire(between(c.hosts), [WORD]) as words, \
            wire.Wire(between(c.hosts), [b"HTTP/1."]) as visits:
        wait_for("the mesh reaches both hosts", both_answer)
        for _ in range(5):
            asker.goes_on("the capture began")
    print("# readable frames:", words.frames[:2], visits.frames[:2], flush=True)
    return words.count, visits.count


def holders(h):
    return len(h.inside("pgrep", "-f", "^swarm esp-port", ok=False).split())


def test_traffic_between_public_addresses_is_encrypted():
    with Cluster() as c:
        m, w = c.host(), c.host()
        go_public(c.hosts)
        for h in c.hosts:
            copy_frames(h)
        block(NO_ESP)
        m.init("--encryption", "auto", "--node-grace", "1m")
        net.overlay(m, "app")
        m.create("--name", "web", "--network", "app", "--mode", "global",
                 "-p", "8080:80", "swarm/whoami", wait=False)
        net.tasks(c, "web", 1)
        check(holders(m) == 0, "one host needs no encryption")
        with wire.Wire(wire.clear_vxlan(net.vni_of(m, "ingress"))) as clear:
            w.join(m)
            c.wait_ready()
            net.tasks(c, "web", 2)
        check(clear.count == 0, f"plain packets while it joined: {clear.frames}")
        with traffic(c) as (asker, near, far):
            check(readable(c, asker) == (0, 0), "plain text")
            check(net.ping(near.ns, far.ips["app"], 10, 1416 - 28), "a full packet")
            m.kill()
            asker.goes_on("the daemon's end")
            m.start()
            c.wait_ready()
            check(holders(m) == 1, "one process holds the port")
            check(readable(c, asker) == (0, 0), "plain text after a restart")

            check_in("not encrypted", m.swarm("update", "--encryption", "off", stderr=True))
            wait_for("the port is closed", lambda: not holders(m) and not holders(w))
            check(all(readable(c, asker)), "the capture sees nothing")

            block("udp dport 4790")
            said = m.swarm("update", "--encryption", "on", ok=False)
            check_in("UDP 4790", said)
            check_in("Nothing was changed", said)
            block(NO_ESP)
            check_in("is encrypted", m.swarm("update", "--encryption", "on"))
            check(readable(c, asker) == (0, 0), "plain text after the switch")
