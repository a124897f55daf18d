"""Encrypted networks on a kernel with ESP: hosts only send ESP packets to each
other, whatever happens to the hosts, their rules and their keys."""
import os
import re
import socket
import time

import forged
import net
import test_network_refused
import wire
from cluster import SLOW, Cluster
from net import Server, Stream, overlay
from node import Failed, Meanwhile, Node, check, check_in, wait_for

WORD = b"not-for-the-wire"
HOUR = 3600
SOON = 2 * SLOW  # time limit for repairs


class Asker(Meanwhile):
    """Sends UDP requests that contain WORD at a fixed rate and counts missing
    answers."""

    def __init__(self, ns, ip, port, a_second=20):
        super().__init__()
        self.s = net.socket_in(ns, socket.SOCK_DGRAM)
        self.s.connect((ip, port))
        self.s.setblocking(False)
        self.pause, self.sent, self.heard = 1 / a_second, 0, set()

    def run(self):
        while not self.done.wait(self.pause):
            try:
                self.s.send(WORD + b" %d" % self.sent)
                self.sent += 1
            except OSError:
                pass
            self.hear()

    def hear(self):
        try:
            while True:
                self.heard.add(int(self.s.recv(1000).split()[-1]))
        except (OSError, ValueError):
            pass

    def __exit__(self, *why):
        super().__exit__(*why)
        self.s.close()

    def lost(self):
        """Returns the unanswered requests, except those of the last second."""
        top = self.sent - int(1 / self.pause) * SLOW
        return [n for n in range(top) if n not in self.heard]

    def check_works(self, after, seconds=None):
        begin = self.sent
        wait_for(f"it is answered after {after}", lambda: any(
            n >= begin for n in set(self.heard)), seconds)


class World:
    """Two services on an encrypted network. Their tasks on the second and
    third host send requests to each other."""

    def __init__(self, c):
        m = c.hosts[0]
        self.c, self.m = c, m
        overlay(m, "sec", flags=["--opt", "encrypted"])
        self.vni = net.vni_of(m, "sec")
        self.by, self.mtu = (wire.IPV6, 1404) if ":" in m.ip else \
            (wire.IPV4, 1424)
        self.secret = None
        self.listen()
        m.create("--name", "far", "--network", "sec", "--mode", "global",
                 "swarm/whoami", wait=False)
        self.tasks = {t.host.name: t for t in net.tasks(c, "far", 3)}
        self.ears = [Server(t.ns, 9000, udp=True) for t in self.tasks.values()]
        self.ears += [Server(t.ns, 9001) for t in self.tasks.values()]

    def ip(self, name):
        return self.tasks[name].ips["sec"]

    def ask(self, frm, to, **kw):
        return Asker(self.tasks[frm].ns, self.ip(to), 9000, **kw)

    def stream(self, frm, to):
        return Stream(f"{frm} to {to}", self.tasks[frm].ns, self.ip(to), 9001,
                      rate=50000)

    def listen(self):
        self.secret = wire.Secret(self.vni, [WORD], self.by)
        self.secret.__enter__()

    def again(self):
        """Checks the capture so far and starts a new one."""
        self.secret.__exit__()
        self.listen()

    def end(self):
        for s in self.ears:
            s.__exit__()
        self.secret.__exit__()
        self.m.swarm("service", "rm", "far")


def guards(h):
    """Counts the rules and blocking policies that protect the network on a
    host."""
    rules = h.inside("nft", "list", "ruleset")
    return (rules.count("table inet swarm_esp {"),
            rules.count("table inet swarm_esp_live {"),
            h.inside("ip", "xfrm", "policy").count("action block"))


def spis(h):
    """Returns the SPIs that a host sends with, from the policies that do not
    block."""
    return {l.split("spi ")[1].split()[0] for l in
            h.inside("ip", "xfrm", "policy").split("\n") if "spi " in l}


def reject_some(h):
    """Lets the host's firewall reject VXLAN packets, after their decryption."""
    h.inside("nft", "add table inet wall; add chain inet wall in { type filter "
             "hook input priority 0; }; "
             "add rule inet wall in udp dport 4789 counter reject")
    try:
        wait_for("packets are rejected", lambda: re.search(
            r"packets \d\d", h.inside("nft", "list table inet wall")))
    finally:
        h.inside("nft", "delete table inet wall")


# ---- scenarios: each one restores the initial state ----

def starts_closed(w):
    """The first packet is already encrypted. Large packets pass, so the MTU is
    right."""
    with w.ask("h2", "h3") as a, w.ask("h1", "h2") as b:
        a.check_works("the start")
        b.check_works("the start")
        for t in w.tasks.values():
            check(f"mtu {w.mtu}" in t.run("ip", "link", "show", "eth0"),
                  "its MTU")
        for name in ("h1", "h3"):
            check(net.ping(w.tasks["h2"].ns, w.ip(name), 2 * SLOW,
                           w.mtu - 28), f"a full packet to {name}")
        with w.stream("h2", "h3") as s:
            s.fine("the start")
    w.secret.some("at the start")
    for h in w.c.hosts:
        check(guards(h) == (1, 1, 2), f"{h.name}: {guards(h)}")


def clear_is_seen(w):
    """Proves that the capture works: it sees the packets of an unencrypted
    network."""
    overlay(w.m, "open")
    vni = net.vni_of(w.m, "open")
    w.m.create("--name", "near", "--network", "open", "--mode", "global",
               "swarm/whoami", wait=False)
    tasks = {t.host.name: t for t in net.tasks(w.c, "near", 3)}
    with wire.Wire(wire.clear_vxlan(vni)) as clear, \
            Server(tasks["h2"].ns, 9000, udp=True):
        wait_for("it is answered", lambda: net.reaches_udp(
            tasks["h3"].ns, tasks["h2"].ips["open"], 9000))
        wait_for("it is seen", lambda: clear.count >= 4)
        check(forged.is_heard(vni, tasks["h2"], tasks["h3"].ips["open"],
                              "open", net.ns_of(tasks["h3"].host)),
              "what a node forges would be heard")
    w.m.swarm("service", "rm", "near")
    w.secret.kept("beside a network that is not encrypted")


def forged_is_dropped(w):
    """Unencrypted packets from outside the cluster and from a node are
    dropped. The port whose packets the node's own kernel encrypts is not used
    for the latter."""
    t, peer = w.tasks["h2"], w.tasks["h3"]
    for ns, ports in ((None, (forged.ESP_PORT, 40000)),
                      (net.ns_of(peer.host), (5789, 40000))):
        check(not forged.is_heard(w.vni, t, peer.ips["sec"], "sec", ns, ports),
              f"what is forged is heard, from {ns}")


def forged_are_dropped(w):
    """Unencrypted VXLAN packets are never accepted, not even shortly after all
    rules were flushed."""
    w.secret.kept("before")
    w.secret.__exit__()  # the capture would contain the forged packets
    h = w.tasks["h2"].host
    forged_is_dropped(w)
    for _ in range(3):
        h.inside("nft", "flush", "ruleset")
        forged_is_dropped(w)
        wait_for("the rules are back", lambda: guards(h) == (1, 1, 2), SOON)
    w.listen()


def rejections_quote_nothing(w):
    """An ICMP error would contain the beginning of the decrypted packet."""
    with w.ask("h2", "h3") as a:
        a.check_works("nothing")
        reject_some(w.c.hosts[2])
        a.check_works("the rejections")
    w.secret.some("while a firewall rejects packets")


def keys_rotate(w):
    """During three key rotations over several hours no packet is lost. At the
    end all keys are new."""
    began = time.time(), time.monotonic()
    before = spis(w.c.hosts[1])
    check(len(before) == 2, f"one for each peer: {before}")
    seen = before
    with w.ask("h2", "h3", a_second=50) as a, w.ask("h3", "h2") as b, \
            w.stream("h3", "h2") as s:
        a.check_works("nothing")
        for n in range(1, 4):
            time.clock_settime(time.CLOCK_REALTIME, began[0] +
                               time.monotonic() - began[1] + n * 12.1 * HOUR)
            wait_for("all send with another key", lambda: all(
                spis(h) and not spis(h) & seen for h in w.c.hosts))
            seen = set().union(*(spis(h) for h in w.c.hosts))
            a.check_works(f"rotation {n}")
            s.fine(f"rotation {n}")
        b.check_works("all rotations")
        wait_for("no packet is lost", lambda: not a.lost() and not b.lost())
    time.clock_settime(time.CLOCK_REALTIME, began[0] + time.monotonic() -
                       began[1])
    check(not spis(w.c.hosts[1]) & before, "one is the same")
    w.secret.some("while keys rotate")


def rules_are_flushed(w):
    """A reloaded firewall flushes the rules, once or repeatedly."""
    h = w.c.hosts[1]
    with w.ask("h2", "h3") as a, w.stream("h2", "h3") as s:
        a.check_works("nothing")
        for _ in range(5):
            h.inside("nft", "flush", "ruleset")
            wait_for("they are back", lambda: guards(h) == (1, 1, 2), SOON)
        a.check_works("a flush")
        s.fine("a flush")
        check(not a.lost(), f"lost {a.lost()} of {a.sent}")
    w.secret.some("while rules are flushed")


def ipsec_is_flushed(w):
    """If associations, policies or both are flushed, nothing is sent
    unencrypted. Traffic soon continues with new associations, since peers
    reject repeated sequence numbers."""
    for h in (w.c.hosts[1], w.c.hosts[2]):
        for what in (["policy"], ["state"], ["state", "policy"]):
            was = spis(h)
            with w.ask("h2", "h3") as a, w.ask("h3", "h2") as b, \
                    w.stream("h2", "h3") as s:
                a.check_works("nothing")
                for x in what:
                    h.inside("ip", "xfrm", x, "flush")
                began = time.monotonic()
                a.check_works(f"flush of {what}")
                b.check_works(f"flush of {what}")
                print(f"#     {h.name} {what}: "
                      f"{time.monotonic() - began:.1f} s", flush=True)
                s.fine(f"flush of {what}")
            check("state" not in what or not was & spis(h), "the same again")
            w.secret.some(f"after a flush of {what}")


def daemons_end(w):
    """While the daemon is stopped, killed and restarted, traffic continues. It
    stays encrypted if all rules or all policies are flushed meanwhile. Uses
    the only manager, so that its slow start does not make it count as down."""
    h = w.c.hosts[0]
    with w.ask("h1", "h3") as a, w.stream("h1", "h3") as s:
        a.check_works("nothing")
        for end in (h.stop, h.kill):
            end()
            check(guards(h)[0::2] == (1, 2), guards(h))
            a.check_works("the daemon's end")
            h.start()
            wait_for("all is there", lambda: guards(h) == (1, 1, 2))
            s.fine("the daemon's start")
        check(not a.lost(), f"lost {a.lost()} of {a.sent}")
    for flush in (["nft", "flush", "ruleset"], ["ip", "xfrm", "policy",
                                                "flush"],
                  ["ip", "xfrm", "state", "flush"]):
        with w.ask("h1", "h3") as a, w.ask("h3", "h1") as b:
            a.check_works("nothing")
            wait_for("all is there", lambda: guards(h) == (1, 1, 2))
            h.kill()
            h.inside(*flush)
            count = a.sent
            wait_for("something is to be sent", lambda: a.sent > count + 10)
            w.secret.kept(f"without a daemon after {flush}")
            h.start()
            a.check_works(f"its start after {flush}")
            b.check_works(f"its start after {flush}")
    w.secret.some("while the daemon is away")


def peer_is_lost(w):
    """A host has a power failure and returns. Nothing is sent to it
    unencrypted, and its packets are accepted although its sequence numbers
    start again."""
    h = w.c.hosts[2]
    with w.ask("h2", "h3") as a:
        a.check_works("nothing")
        for e in w.ears:  # they would keep the namespaces of its tasks
            e.__exit__()
        h.power_off()
        wait_for("it is down", lambda: [
            n for n in w.m.nodes().values() if n["ID"] == h.id and
            n["Status"]["State"] == "down"])
        w.secret.kept("while a peer is away")
    h.boot()
    w.c.wait_ready()
    w.tasks = {t.host.name: t for t in net.tasks(w.c, "far", 3)}
    w.ears = [Server(t.ns, 9000, udp=True) for t in w.tasks.values()]
    w.ears += [Server(t.ns, 9001) for t in w.tasks.values()]
    with w.ask("h2", "h3") as a, w.ask("h3", "h1") as b:
        a.check_works("its return")
        b.check_works("its return")
    w.secret.some("after a peer returned")


def nothing_is_left(w):
    """After the last task, no rule, policy, association or epoch is left."""
    w.end()
    for h in w.c.hosts:
        wait_for(f"nothing is left on {h.name}", lambda h=h: guards(h) ==
                 (0, 0, 0) and not h.inside("ip", "xfrm", "state").strip()
                 and not h.inside("ip", "xfrm", "policy").strip())


def check_doctor(*texts):
    with Node() as n:
        n.init()
        overlay(n, "sec", flags=["--opt", "encrypted"])
        said = " ".join(n.swarm("doctor", ok=False).split())
        for text in texts:
            check_in(text, said)


def test_a_kernel_without_esp_refuses():
    """If the kernel lacks IPsec or ESP, the network is not created, and the
    task reports the reason. The doctor names the file that blocks the module,
    also while the module is still loaded."""
    never = "/etc/modprobe.d/never.conf"
    for modules in (["esp4", "xfrm_user"], ["esp4"]):
        with open(never, "w") as f:
            for m in modules:
                f.write(f"install {m} /bin/false\n")
        check(not test_network_refused.has_esp(), "ESP is there already")
        test_network_refused.refused()
    check_doctor(f"The file {never} blocks")
    os.rename(never, never + ".off")
    check(test_network_refused.has_esp(), "there is no ESP")
    os.rename(never + ".off", never)
    check_doctor(f"{never} on", "blocks the kernel module esp4", "after the next reboot")
    os.unlink(never)


SCENARIOS = [starts_closed, clear_is_seen, forged_are_dropped,
             rejections_quote_nothing, keys_rotate, rules_are_flushed,
             ipsec_is_flushed, daemons_end, peer_is_lost, nothing_is_left]


def each_of(w, scenarios):
    """Runs all scenarios, even if one fails."""
    failed = []
    for fn in scenarios:
        began = time.monotonic()
        try:
            fn(w)
        except (Failed, OSError) as e:
            failed.append(f"{fn.__name__}: {e}")
            print(f"#   not ok {failed[-1]}", flush=True)
            w.again()
        print(f"#   {fn.__name__} {time.monotonic() - began:.1f} s", flush=True)
    check(not failed, "\n".join(failed))


def test_encrypted():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=1, workers=2) as c:
        each_of(World(c), SCENARIOS)


def test_encrypted_by_ipv6():
    """The same with hosts that only have IPv6 addresses."""
    with net.cluster_by_ipv6(3) as (c, _):
        each_of(World(c), [starts_closed, forged_are_dropped,
                           rejections_quote_nothing, rules_are_flushed,
                           nothing_is_left])
