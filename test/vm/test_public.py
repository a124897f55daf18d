"""The README's commands on hosts with only public addresses, at a provider that
carries only TCP and UDP: nothing that tasks, the routing mesh or the proxies
send is readable between the hosts."""
import contextlib
import ctypes
import fcntl
import shutil
import socket
import struct
import tempfile
import time

import net
import routes
import wire
from cluster import run
from net import Server, Stream
from node import Meanwhile, check, check_in, wait_for
from provider import block
from test_encrypted import HOUR, WORD, Asker, each_of, guards, reject_some, spis
from test_rented import rented

ONLY_TCP_AND_UDP = "ether type ip ip protocol != { tcp, udp, icmp }"
ENCRYPTED = "Traffic between all hosts is encrypted."
# Emulated hosts are slow.
INIT = "swarm init --answer-timeout 30s --node-grace 10m --install me@a"
NETWORK = "shop_default"
COMPOSE = """name: shop
services:
  web:
    image: swarm/whoami
    ports: [{target: 80, published: 8080, x-allow: [0.0.0.0/0]}]
    deploy: {mode: global}
    x-routes: [{host: shop.test, port: 80, tls: "off"}]
"""
# The texts by which a frame of each kind of traffic is recognized.
KINDS = {"network": WORD, "mesh": b"/by-mesh", "proxy": b"/by-proxy", "answer": b"RemoteAddr"}
# What may pass while traffic is encrypted: TLS, the hosts' checks of each other's
# published ports, gossip, and ESP in UDP.
PORTS = {socket.IPPROTO_TCP: {2377, 7946, 80, 443, 8080}, socket.IPPROTO_UDP: {7946, 4790}}


def copy_frames(h):
    """Turns scatter-gather off on the link to a host, which then gets a copy of each
    frame, as from a cable. Otherwise it decrypts pages that the capture still shares."""
    set_sg, siocethtool = ctypes.create_string_buffer(struct.pack("II", 0x19, 0)), 0x8946
    with socket.socket() as s:
        fcntl.ioctl(s, siocethtool, struct.pack(
            "16sP16x", f"sw-{h.name}".encode(), ctypes.addressof(set_sg)))


class Tap(wire.Wire):
    """Sorts the frames from one host to another. exposed has an example of each kind
    that is readable, or uses a port that is not for encrypted traffic."""

    def __init__(self, source, target):
        addresses = [int.from_bytes(socket.inet_aton(h.ip), "big") for h in (source, target)]
        super().__init__(wire.program((wire.LDH, 12), (wire.JEQ, 0x800),
                                      (wire.LD, 26), (wire.JEQ, addresses[0]),
                                      (wire.LD, 30), (wire.JEQ, addresses[1])))
        self.exposed = {}

    def hear(self, said, peer):
        ports, is_later_fragment = struct.unpack("!HH", said[34:38]), said[20] & 0x1f or said[21]
        self.count += ports[1] == 4790
        kinds = [kind for kind, text in KINDS.items() if text in said]
        if said[23] != socket.IPPROTO_ICMP and not is_later_fragment and \
                not PORTS.get(said[23], set()) & set(ports):
            kinds.append("port")
        for kind in kinds:
            self.exposed.setdefault(kind, said[:160].hex())


class Visitor(Meanwhile):
    """Calls a host's published port and its proxy, and notes which tasks answer."""

    def __init__(self, host):
        super().__init__()
        self.host, self.seen = host, set()

    def run(self):
        while not self.done.wait(0.3):
            for kind, port in ("mesh", 8080), ("proxy", 80):
                with contextlib.suppress(OSError), \
                        socket.create_connection((self.host.ip, port), 3) as s:
                    s.sendall(b"GET %s HTTP/1.0\r\nHost: shop.test\r\n\r\n" % KINDS[kind])
                    who = net.Reply(s.makefile().read()).who
                    if who:
                        self.seen.add((kind, who))

    def check_works(self, after):
        self.seen.clear()
        wait_for(f"the mesh and the proxy reach both tasks after {after}",
                 lambda: len(self.seen) == 4)


class World(contextlib.ExitStack):
    """The second host joins while the first one serves visitors."""

    def __init__(self, laptop, a, b):
        super().__init__()
        self.type, self.a, self.b, self.c = laptop.type, a, b, a.cluster
        self.taps = []

    def build(self):
        for h in self.a, self.b:
            copy_frames(h)
            shutil.copy(shutil.which("runc"), f"/proc/{h.inner}/root/usr/bin")  # apt is slow
        block(ONLY_TCP_AND_UDP)
        self.callback(self.stop_taps)
        self.again()
        self.type(INIT)
        self.a.know()
        routes.prepare(self.c, newer=False)
        with open(self.c.home + "/compose.yaml", "w") as f:
            f.write(COMPOSE)
        self.type("swarm compose up -d")
        check(holders(self.a) == 0, "one host needs no encryption")
        self.visitor = self.enter_context(Visitor(self.a))
        self.joined = self.type("swarm node add me@b")
        self.b.know()
        self.near, self.far = sorted(net.tasks(self.c, "shop_web", 2), key=lambda t: t.host.name)
        self.enter_context(Server(self.far.ns, 9000, udp=True))
        self.enter_context(Server(self.far.ns, 9001))
        self.asker = self.enter_context(Asker(self.near.ns, self.far.ips[NETWORK], 9000, 10))

    def stop_taps(self):
        for tap in self.taps:
            tap.__exit__()

    def again(self):
        """Starts a new capture."""
        self.stop_taps()
        self.taps = [Tap(self.a, self.b).__enter__(), Tap(self.b, self.a).__enter__()]

    def exposed(self):
        return {**self.taps[0].exposed, **self.taps[1].exposed}

    def check_works(self, after):
        self.asker.check_works(after)
        self.visitor.check_works(after)

    def is_secret(self, after):
        """Checks that all traffic passes, and that none has been readable so far."""
        self.check_works(after)
        check(not self.exposed(), f"plain text after {after}: {self.exposed()}")
        check(all(tap.count and not tap.missed() for tap in self.taps), "a bad capture")

    def setting(self):
        return self.a.ask("GET", "/swarm").json()["Spec"]["Labels"].get("swarm.encryption")

    def inherit_plain_text(self):
        """Leaves the cluster as an upgrade finds it: public, and without the setting."""
        self.a.swarm("update", "--encryption", "off")
        wait_for("the port is closed", lambda: not holders(self.a) and not holders(self.b))
        swarm = self.a.ask("GET", "/swarm").json()
        swarm["Spec"]["Labels"]["swarm.encryption"] = ""
        self.a.ask("POST", f"/swarm/update?version={swarm['Version']['Index']}", swarm["Spec"])


def holders(h):
    return len(h.inside("pgrep", "-f", "^swarm esp-port", ok=False).split())


# ---- scenarios: each one continues with what the one before it has left ----

def the_join_is_encrypted(w):
    check_in(ENCRYPTED, w.joined)
    w.is_secret("the join")
    check(net.ping(w.near.ns, w.far.ips[NETWORK], 10, 1416 - 28), "a full packet")
    check_in("encrypted by IPsec", w.a.swarm("doctor", "--all", ok=None))


def a_firewall_rejects_decrypted_packets(w):
    """Its ICMP errors must not quote them."""
    reject_some(w.b)
    w.is_secret("the firewall's rejections")


def a_daemon_restarts(w):
    w.a.stop()
    w.is_secret("the daemon's end")
    w.a.start()
    w.c.wait_ready()
    check(holders(w.a) == 1, "one process holds the port")
    w.is_secret("the daemon's start")


def the_kernel_loses_its_state(w):
    for flush in "nft flush ruleset", "ip xfrm policy flush", "ip xfrm state flush":
        w.b.sh(flush)
        wait_for("the rules are back", lambda: guards(w.b) == (1, 1, 2))
        w.is_secret(flush)


def keys_rotate(w):
    before = spis(w.a) | spis(w.b)
    time.clock_settime(time.CLOCK_REALTIME, time.time() + 12.1 * HOUR)
    wait_for("both send with another key",
             lambda: all(spis(h) and not spis(h) & before for h in (w.a, w.b)))
    w.is_secret("a rotation")


def a_closed_port_fails_the_host(w):
    block("udp dport 4790")
    said = w.type("swarm node add me@b", 1)
    block(ONLY_TCP_AND_UDP)
    check("UDP 4790" in said and "ready (" not in said and ENCRYPTED not in said, said)
    w.is_secret("a closed port")


def plain_text_is_seen(w):
    """Proves that the capture works."""
    w.a.swarm("update", "--encryption", "off")
    wait_for("the port is closed", lambda: not holders(w.a) and not holders(w.b))
    w.check_works("the switch to plain text")
    wait_for("each kind is seen", lambda: set(w.exposed()) == {*KINDS, "port"})


def a_failing_pair_changes_nothing(w):
    before = w.a.ask("GET", "/swarm").json()["Version"]
    block(f"ip daddr {w.b.ip} udp dport 4790")
    said = w.a.swarm("update", "--encryption", "on", ok=False)
    check("UDP 4790" in said and "Nothing was changed" in said, said)
    check(w.a.ask("GET", "/swarm").json()["Version"] == before, "the cluster has changed")
    w.check_works("the refusal")


def a_failed_switch_is_undone(w):
    """The plain probes pass the port, but ESP does not."""
    block("udp dport 4790 @th,64,32 != 0x08000000")
    check_in('reset to "off"', w.a.swarm("update", "--encryption", "on", ok=False))
    check(w.setting() == "off", w.setting())
    wait_for("the port is closed", lambda: not holders(w.a) and not holders(w.b))
    w.check_works("the failed switch")


def the_switch_keeps_tasks_and_connections(w):
    block(ONLY_TCP_AND_UDP)
    with Stream("a to b", w.near.ns, w.far.ips[NETWORK], 9001, rate=20000) as stream:
        stream.fine("its start")
        check_in(ENCRYPTED, w.a.swarm("update", "--encryption", "on"))
        w.again()
        stream.fine("the switch")
        w.is_secret("the switch")
    check({t["ID"] for t in w.a.live("shop_web")} == {w.near.id, w.far.id}, "a new task")


def the_leader_undoes_a_switch_that_fails(w):
    block("udp dport 4790 @th,64,32 != 0x08000000")
    w.inherit_plain_text()
    wait_for("it is undone", lambda: "turned off again" in w.a.swarm("problems", ok=None))
    check(w.setting() is None, w.setting())
    w.check_works("the leader's failed switch")


def the_leader_ends_inherited_plain_text(w):
    block(ONLY_TCP_AND_UDP)
    w.inherit_plain_text()
    wait_for("the leader has switched", lambda: w.setting() == "auto" and
             "encrypt" not in w.a.swarm("problems", ok=None))
    w.again()
    w.is_secret("the leader's switch")
    check({t["ID"] for t in w.a.live("shop_web")} == {w.near.id, w.far.id}, "a new task")


def a_route_to_a_host_network_is_refused(w):
    check_in("unencrypted", w.a.swarm(
        "service", "create", "-d", "--name", "bare", "--replicas", "0", "--network", "host",
        "--route", "bare.test:8000", "swarm/whoami", ok=False))


SCENARIOS = [the_join_is_encrypted, a_firewall_rejects_decrypted_packets, a_daemon_restarts,
             the_kernel_loses_its_state, keys_rotate, a_closed_port_fails_the_host,
             plain_text_is_seen, a_failing_pair_changes_nothing, a_failed_switch_is_undone,
             the_switch_keeps_tasks_and_connections, the_leader_undoes_a_switch_that_fails,
             the_leader_ends_inherited_plain_text, a_route_to_a_host_network_is_refused]


def test_traffic_between_public_addresses_is_encrypted():
    run("mount", "-t", "tmpfs", "none", "/mnt")
    tempfile.tempdir = "/mnt"  # each machine has its own /var
    with rented("ab") as machines, World(*machines) as w:
        w.build()
        each_of(w, SCENARIOS)
