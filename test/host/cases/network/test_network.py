"""Networks without faults: published ports, VIPs, names and isolation."""
import collections
import concurrent.futures
import contextlib
import errno
import os
import signal
import socket

import forged
import net
from cluster import NET, Cluster, run
from net import (CLIENT, Server, ask_udp, get, overlay, ping, reaches,
                 reaches_udp, resolve)
from node import check, long, processes, wait_for


def turns(ask, count):
    """Counts the answers of each task."""
    return collections.Counter(ask().who for _ in range(count))


def is_fair(counts, backends):
    """Round robin, if there are no other clients."""
    return len(counts) == backends and \
        max(counts.values()) - min(counts.values()) <= 1


def shared(what, ask, count, backends):
    """Waits until the backends take turns. A task counts as running before it
    listens, and before every host knows it."""
    def fair():
        try:
            return is_fair(turns(ask, count), backends)
        except OSError:
            return False
    wait_for(what, fair)


def seen_as(address, reply):
    check(reply.seen == address, f"called by {address}, seen:\n{reply.text}")
    return reply


# ---- the routing mesh ----

def mesh(c):
    """Every host answers on a published port, also to itself, on loopback, and
    without a task of the service. The task sees the client's address in each
    case."""
    m = c.hosts[0]
    m.create("--name", "who", "--replicas", "2", "-p", "8080:80", "-p",
             "9000:9000/udp", "swarm/whoami")
    who = net.tasks(c, "who", 2)
    check(len({t.host for t in who}) == 2, "one task each on two hosts")
    run("ip", "addr", "add", NET + "201/24", "dev", "swarm-test")
    for h in c.hosts:
        for source in (CLIENT, NET + "201"):
            shared(f"{h.name} leads to both", lambda h=h, s=source: seen_as(
                s, get(None, h.ip, 8080, source=s)), 10, 2)
        own = net.ns_of(h)
        shared(f"{h.name} at its loopback leads to both",
               lambda n=own: get(n, "127.0.0.1", 8080), 10, 2)
    for h in c.hosts:
        own = net.ns_of(h)
        for other in c.hosts:
            seen_as(h.ip, get(own, other.ip, 8080))
    with Server(who[0].ns, 9000, udp=True), Server(who[1].ns, 9000, udp=True):
        for h in c.hosts:
            for _ in range(4):
                said = ask_udp(None, h.ip, 9000, b"hello")
                check(said == f"{CLIENT} hello".encode(), said)
            ask_udp(net.ns_of(h), "127.0.0.1", 9000)
    m.swarm("service", "rm", "who")


def first_calls(c):
    """A client that connects to one host after the other reaches a different
    task on each, starting with the first connection. The allow list keeps out
    the cluster's own checks of the port, which would take their turns too."""
    m = c.hosts[0]
    m.create("--name", "who", "--replicas", "3", "-p",
             f"published=8080,target=80,allow={CLIENT}", "swarm/whoami")
    net.tasks(c, "who", 3)
    net.is_settled(c)
    who = [get(None, h.ip, 8080).who for h in c.hosts]
    check(len(set(who)) == 3, f"three answer: {who}")


def shows_client(client, ip, port):
    """Waits until all tasks show the client's address. They may show a host's
    own address until their node knows that host."""
    wait_for(f"{ip} answers, and shows {client}", lambda: all(
        r and r.seen == client for r in [reaches(None, ip, port)
                                         for _ in range(4)]))


def mesh_by_ipv6(c):
    """Tasks that listen on IPv6 see the IPv6 address of a client, on every
    host. Other tasks get an IPv4 connection from the host's address, and so do
    all tasks if the client only has its host's loopback address. The relay
    process is restarted if it is killed."""
    m = c.hosts[0]
    m.create("--name", "who", "--replicas", "2", "-p", "8088:80", "-p",
             "9003:9000/udp", "-p", "9004:9001/udp", "-p", "9005:9002",
             "swarm/whoami")
    tasks = net.tasks(c, "who", 2)
    with contextlib.ExitStack() as stack:
        client, ips = stack.enter_context(net.ipv6(c))
        for t in tasks:
            stack.enter_context(Server(t.ns, 9000, udp=True, at="::"))
            stack.enter_context(Server(t.ns, 9001, udp=True))
            stack.enter_context(Server(t.ns, 9002))
        for h in c.hosts:
            ip, own = ips[h.name], net.ns_of(h)
            shows_client(client, ip, 8088)
            shared(f"{h.name} leads to both", lambda ip=ip: seen_as(
                client, get(None, ip, 8088)), 6, 2)
            seen_as(ip, get(own, ip, 8088))
            host = get(own, "::1", 8088).seen
            check(f" {host}/" in h.inside("ip", "-4", "addr"), host)
            for port, seen in ((9003, client), (9004, host)):
                said = ask_udp(None, ip, port, b"hello")
                check(said == f"{seen} hello".encode(), f"{port}: {said}")
            with net.socket_in(None, family=socket.AF_INET6) as s:
                s.connect((ip, 9005))
                s.sendall(b"by IPv4")
                check(s.recv(100) == b"by IPv4", "a task without IPv6")
        with net.socket_in(tasks[0].ns, family=socket.AF_INET6) as s:
            code = s.connect_ex((client, 80))
            check(code == errno.ECONNREFUSED, "a task that calls by IPv6 "
                  f"itself is told at once: {errno.errorcode.get(code)}")
        killed = processes(f"{m.run}/relay")
        check(killed, "there is one")
        for pid in killed:
            os.kill(pid, signal.SIGKILL)
        shows_client(client, ips[m.name], 8088)
    check("::1/128" in tasks[0].run("ip", "-6", "addr", "show", "lo"),
          "the loopback device has no ::1")
    m.swarm("service", "rm", "who")


def host_ports_by_ipv6(c):
    """The same holds for ports published with mode=host, also together with
    ports on the routing mesh."""
    m, h = c.hosts[0], c.hosts[1]
    for more in ([], ["-p", "8090:80"]):
        m.create("--name", "who", "--constraint", "node.hostname==h2", "-p",
                 "published=8089,target=80,mode=host", "-p",
                 "published=9006,target=9000,protocol=udp,mode=host", "-p",
                 "published=9007,target=9001,protocol=udp,mode=host", *more,
                 "swarm/whoami")
        t = net.tasks(c, "who", 1)[0]
        with net.ipv6(c) as (client, ips), \
                Server(t.ns, 9000, udp=True, at="::"), \
                Server(t.ns, 9001, udp=True):
            shows_client(client, ips["h2"], 8089)
            said = ask_udp(None, ips["h2"], 9006, b"hello")
            check(said == f"{client} hello".encode(), f"{more}: {said}")
            said = ask_udp(None, ips["h2"], 9007, b"hello").decode()
            check(f" {said.split()[0]}/" in h.inside("ip", "-4", "addr"), said)
        check("::1/128" in t.run("ip", "-6", "addr", "show", "lo"),
              "the loopback device has no ::1")
        m.swarm("service", "rm", "who")
        wait_for("it is gone", lambda: not reaches(None, h.ip, 8089))


def mesh_by_tasks(c):
    """Tasks can reach published ports on their own host and on others, served
    by themselves or by other tasks. The server sees the client's host if that
    is not its own."""
    m = c.hosts[0]
    m.create("--name", "who", "--mode", "global", "-p", "8081:80",
             "swarm/whoami", wait=False)
    for t in net.tasks(c, "who", 3):
        for h in c.hosts:
            shared(f"{t.host.name} at {h.name} gets to all",
                   lambda t=t, h=h: get(t.ns, h.ip, 8081), 6, 3)
            if h is not t.host:
                seen_as(t.host.ip, get(t.ns, h.ip, 8081))
    m.swarm("service", "rm", "who")


def published_ports(c):
    """Without a number, a published port is 30000 or higher. Ports can be
    added and removed while the service runs. Two services cannot have the same
    one."""
    m = c.hosts[0]
    m.create("--name", "who", "-p", "80", "swarm/whoami")

    def ports():
        return {p["PublishedPort"] for p in m.ask(
            "GET", "/services/who").json()["Endpoint"]["Ports"]}
    first = ports()
    check(30000 <= min(first) <= 32767, first)

    def answers(port):
        return all(reaches(None, h.ip, port) for h in c.hosts)
    wait_for("all answer", lambda: answers(min(first)))
    m.swarm("service", "update", "--detach", "--publish-add", "8082:80", "who")
    wait_for("all answer at the new one", lambda: answers(8082))
    wait_for("and at the old one", lambda: answers(min(first)))
    said = m.swarm("service", "create", "--detach", "--name", "x", "-p",
                   "8082:80", "swarm/whoami", ok=False)
    check("8082" in said and "who" in said, said)
    m.swarm("service", "update", "--detach", "--publish-rm", "80", "who")
    wait_for("none answers", lambda: not any(
        reaches(None, h.ip, p) for h in c.hosts for p in first | {8082}))
    m.swarm("service", "rm", "who")


def one_source_port(c):
    """A client can use one source port towards several hosts: the connections
    are kept apart, though all lead to the same task. UDP answers come from the
    address that was asked."""
    m = c.hosts[0]
    m.create("--name", "who", "-p", "8087:80", "-p", "9002:9000/udp",
             "swarm/whoami")
    t = net.tasks(c, "who", 1)[0]
    for h in c.hosts:
        wait_for(f"{h.name} answers", lambda h=h: reaches(None, h.ip, 8087))
    with contextlib.ExitStack() as stack:
        open_ = []
        for h in c.hosts:
            s = stack.enter_context(net.socket_in(None))
            s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            s.bind((CLIENT, 5555))
            s.connect((h.ip, 8087))
            open_.append(s)
        for s in open_ * 2:
            s.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            text = s.recv(65536).decode()
            check(f"RemoteAddr: {CLIENT}:" in text, text)
        stack.enter_context(Server(t.ns, 9000, udp=True))
        s = stack.enter_context(net.socket_in(None, socket.SOCK_DGRAM))
        s.bind((CLIENT, 5555))
        for h in c.hosts * 2:
            s.sendto(b"hello", (h.ip, 9002))
            check(s.recvfrom(100) == (f"{CLIENT} hello".encode(),
                                      (h.ip, 9002)), "the answer")
    m.swarm("service", "rm", "who")


# ---- VIPs ----

def vips(c):
    """Tasks reach others and themselves through a VIP. The server sees the
    client's address on that network, except for a connection to itself."""
    m = c.hosts[0]
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    m.create("--name", "cli", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    who, cli = net.tasks(c, "who", 3), net.tasks(c, "cli", 3)
    vip = net.vip(m, "who", "web")
    for t in cli:
        wait_for(f"{t.host.name} knows all", lambda t=t: resolve(
            t.ns, "tasks.who") == sorted(w.ips["web"] for w in who))
        shared(f"{t.host.name} gets to all", lambda t=t: seen_as(
            t.ips["web"], get(t.ns, vip)), 30, 3)
    for t in who:
        for _ in range(9):
            r = get(t.ns, vip)
            if t.ips["web"] not in r.ips:
                seen_as(t.ips["web"], r)
            else:
                check(r.seen != "127.0.0.1", r.text)
        shared("its turn", lambda t=t: get(t.ns, vip), 9, 3)
    with Server(who[0].ns, 9000, udp=True), \
            Server(who[1].ns, 9000, udp=True), \
            Server(who[2].ns, 9000, udp=True):
        for t in cli:
            for _ in range(3):
                said = ask_udp(t.ns, vip, 9000)
                check(said == f"{t.ips['web']} x".encode(), said)
    vips_of_sctp(who, cli, vip)
    m.swarm("service", "rm", "who", "cli")


def vips_of_sctp(who, cli, vip):
    """If the kernel has SCTP."""
    try:
        servers = [Server(t.ns, 9001, proto=net.SCTP) for t in who]
    except OSError:
        print("skipped network.vips_of_sctp: [sctp] this kernel has no SCTP")
        return
    for t in cli:
        with net.socket_in(t.ns, proto=net.SCTP) as s:
            s.connect((vip, 9001))
            s.sendall(b"by SCTP")
            check(s.recv(100) == b"by SCTP", "an echo")
    for s in servers:
        s.__exit__()


def no_backend(c):
    """A VIP or a published port without a backend refuses connections at once,
    and works as soon as there is a backend."""
    m = c.hosts[0]
    overlay(m, "web")
    m.create("--name", "none", "--network", "web", "--replicas", "0", "-p",
             "8083:80", "swarm/whoami", wait=False)
    m.create("--name", "cli", "--network", "web", "swarm/whoami")
    t = net.tasks(c, "cli")[0]
    vip = net.vip(m, "none", "web")

    def refused(ns, ip, port):
        with net.socket_in(ns, seconds=1) as s:
            return s.connect_ex((ip, port)) == 111
    wait_for("the VIP refuses", lambda: refused(t.ns, vip, 80))
    for h in c.hosts:
        wait_for("the port refuses", lambda h=h: refused(None, h.ip, 8083))
    m.swarm("service", "scale", "--detach", "none=1")
    wait_for("the VIP serves", lambda: reaches(t.ns, vip))
    for h in c.hosts:
        wait_for("the port serves", lambda h=h: reaches(None, h.ip, 8083))
    m.swarm("service", "rm", "none", "cli")


# ---- names ----

def names(c):
    """Resolves VIPs, tasks, aliases and dnsrr services. Tasks outside of the
    network cannot resolve its names."""
    m = c.hosts[0]
    overlay(m, "web", "other")
    m.create("--name", "who", "--network", "name=web,alias=kk", "--replicas",
             "2", "swarm/whoami")
    m.create("--name", "rr", "--network", "web", "--replicas", "2",
             "--endpoint-mode", "dnsrr", "swarm/whoami")
    m.create("--name", "cli", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    m.create("--name", "out", "--network", "other", "swarm/whoami")
    vip = net.vip(m, "who", "web")
    who = sorted(t.ips["web"] for t in net.tasks(c, "who", 2))
    rr = sorted(t.ips["web"] for t in net.tasks(c, "rr", 2))
    out = net.tasks(c, "out", 1)[0]
    for t in net.tasks(c, "cli", 3):
        for name, want in (("who", [vip]), ("kk", [vip]), ("tasks.who", who),
                           ("tasks.kk", who), ("rr", rr), ("tasks.rr", rr)):
            wait_for(f"{name} on {t.host.name} is {want}",
                     lambda t=t, n=name, w=want: resolve(t.ns, n) == w)
        for ip in rr:
            wait_for(f"{ip} answers", lambda t=t, ip=ip: reaches(t.ns, ip))
        for name in ("who", "tasks.who")[:1 if t.host is m else 0]:
            check(not resolve(out.ns, name), f"{name} is known elsewhere")
    m.swarm("service", "scale", "--detach", "rr=1")
    wait_for("a task that goes has no name", lambda: all(
        len(resolve(t.ns, "rr") or []) == 1 for t in net.tasks(c, "cli")))
    m.swarm("service", "rm", "who", "rr", "cli", "out")


# ---- isolation ----

SERVICES = {"a": ["red"], "b": ["green"], "ab": ["red", "green"],
            "d": ["blue"], "i": ["inner"], "di": ["blue", "inner"]}


def probe(frm, to, network):
    """Checks by TCP, UDP and ICMP if a task reaches another one's address. All
    three must agree with the membership."""
    ip, member = to.ips[network], network in frm.ips
    wait = 10 if member else 0.5  # an answer may be delayed
    got = {"TCP": bool(reaches(frm.ns, ip, seconds=wait)),
           "UDP": bool(reaches_udp(frm.ns, ip, 9000, seconds=wait)),
           "ICMP": ping(frm.ns, ip, wait)}
    if set(got.values()) != {member}:
        return f"{frm.service}@{frm.host.name} to {to.service}@" \
               f"{to.host.name} by {network}: {got}, wanted {member}"
    return None


def by_name(frm, service):
    """Checks that a service's name is only known to tasks that share a network
    with it."""
    member = bool(set(SERVICES[service]) & set(SERVICES[frm.service]))
    got = resolve(frm.ns, service, seconds=10 if member else 1)
    if bool(got) != member:
        return f"{frm.service} knows {service} as {got}, wanted {member}"
    return None


def outside(t):
    """Checks that tasks with only internal networks cannot reach anything
    outside."""
    inner = SERVICES[t.service] == ["inner"]
    way = "default" in t.run("ip", "route")
    got = [bool(reaches(t.ns, t.host.ip, 2377)), ping(t.ns, t.host.ip),
           ping(t.ns, CLIENT)]
    if way == inner or any(g == inner for g in got[1:]):
        return f"{t.service}: a way out {way}, host and client {got}"
    return None


def by_egress(frm, to):
    """Two tasks on one host share the egress bridge but cannot reach each
    other through it."""
    out = to.run("ip", "-4", "-o", "addr", "show", "dev", "egress0", ok=False)
    if "inet " not in out or frm is to or frm.host is not to.host:
        return None
    ip = out.split("inet ")[1].split("/")[0]
    got = reaches(frm.ns, ip), ping(frm.ns, ip)
    return f"{frm.service} to {to.service} by egress: {got}" if any(got) \
        else None


def isolation(c):
    """Three overlay networks and an internal one: only members reach each
    other."""
    m = c.hosts[0]
    overlay(m, "red", "green", "blue")
    overlay(m, "inner", flags=["--internal"])
    for name, on in SERVICES.items():
        m.create("--name", name, "--mode", "global", "--constraint",
                 "node.role==worker", *[w for n in on
                                        for w in ("--network", n)],
                 "swarm/whoami", wait=False)
    all_ = []
    for name in SERVICES:
        found = net.tasks(c, name, 2)
        for t in found:
            t.service = name
        all_ += found
    servers = [Server(t.ns, 9000, udp=True) for t in all_]
    net.is_settled(c)
    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        asked = [pool.submit(probe, a, b, n) for a in all_ for b in all_
                 for n in b.ips if a is not b]
        asked += [pool.submit(by_name, t, s) for t in all_ for s in SERVICES]
        asked += [pool.submit(outside, t) for t in all_]
        asked += [pool.submit(by_egress, a, b) for a in all_ for b in all_]
        wrong = [a.result() for a in asked if a.result()]
    for s in servers:
        s.__exit__()
    check(not wrong, "\n".join(wrong))
    m.swarm("service", "rm", *SERVICES)


def only_published(c):
    """Hosts, clients and other tasks reach only published ports, through the
    routing mesh and through the addresses on the ingress network."""
    m = c.hosts[0]
    m.create("--name", "who", "--mode", "global", "-p", "8084:9000",
             "swarm/whoami", wait=False)
    m.create("--name", "spy", "--mode", "global", "-p", "8085:80",
             "swarm/whoami", wait=False)
    who, spy = net.tasks(c, "who", 3), net.tasks(c, "spy", 3)
    servers = [Server(t.ns, 9000) for t in who]
    for h in c.hosts:
        wait_for("it serves", lambda h=h: echoes(None, h.ip, 8084))
    for s in servers:
        s.__exit__()
    asked = [(net.ns_of(h), t) for h in c.hosts for t in who] + \
        [(s.ns, t) for s in spy for t in who]
    for h in c.hosts:
        run("ip", "route", "add", "10.56.0.0/18", "via", h.ip)
        wrong = unpublished([(None, t) for t in who] +
                            (asked if h is m else []))
        run("ip", "route", "del", "10.56.0.0/18")
        check(not wrong, f"port 80 is reached: {wrong}")
    for t in who:
        check(not forged.is_heard_raw(t, "ingress", *spy),
              f"{t.host.name} hears raw frames of another service's tasks")
    for s in spy:
        thief = next(t for t in who if t.host is s.host)
        for _ in range(6):
            forged.claim(thief, s.ips["ingress"], "ingress")
            get(None, s.host.ip, 8085)
    m.swarm("service", "rm", "who", "spy")


def unpublished(asked):
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        got = [(a, pool.submit(reaches, a[0], a[1].ips["ingress"]))
               for a in asked]
        return [f"{ns} to {t.host.name}" for (ns, t), r in got if r.result()]


def echoes(ns, ip, port):
    try:
        with net.socket_in(ns, seconds=1) as s:
            s.connect((ip, port))
            s.sendall(b"echo")
            return s.recv(10) == b"echo"
    except OSError:
        return False


@long
def strangers(c):
    """VXLAN packets of a network are accepted only from its nodes: neither
    from outside the cluster nor from nodes that are not on the network. That
    holds also shortly after all rules were flushed."""
    m = c.hosts[0]
    overlay(m, "closed")
    m.create("--name", "who", "--network", "closed", "--replicas", "2",
             "--constraint", "node.role==worker", "swarm/whoami", wait=False)
    a, b = net.tasks(c, "who", 2)
    vni, frm = net.vni_of(m, "closed"), b.ips["closed"]
    net.is_settled(c)
    check(forged.is_heard_raw(a, "closed", b), "a task of the network is heard")
    for _ in range(2):
        check(forged.is_heard(vni, a, frm, "closed", net.ns_of(b.host)),
              "a node of the network is heard")
        for ns in (None, net.ns_of(m)):
            check(not forged.is_heard(vni, a, frm, "closed", ns),
                  f"a stranger is heard, from {ns}")
        a.host.inside("nft", "flush", "ruleset")
        wait_for("the rules are back", lambda: "swarm_senders" in
                 a.host.inside("nft", "list", "ruleset"))
        net.is_settled(c)  # the other networks' rules come back separately
    m.swarm("service", "rm", "who")
    m.swarm("network", "rm", "closed")


# ---- cleanup ----

def ours(h):
    """Lists our devices and namespaces on a host."""
    found = [l for l in net.host_state(h) if l.startswith(("sw", "sl"))]
    found += [f"net-{vni}" for vni in net.spaces(h)]
    return found


@long
def nothing_left(c):
    """After the last task of a network, its namespace, devices and rules are
    removed. After leaving the swarm, nothing is left at all."""
    m = c.hosts[0]
    ingress = net.vni_of(m, "ingress")
    for h in c.hosts:
        wait_for(f"{h.name} has nothing but the ingress network",
                 lambda h=h: set(net.spaces(h)) <= {ingress})
    m.create("--name", "first", "-p", "8086:80", "swarm/whoami")
    # creates what is kept for later services
    m.swarm("service", "rm", "first")
    wait_for("it is gone", lambda: not m.tasks())
    before = net.is_settled(c)
    fds = [net.descriptors(h) for h in c.hosts]
    overlay(m, "last")
    m.create("--name", "who", "--network", "last", "--mode", "global", "-p",
             "8086:80", "swarm/whoami", wait=False)
    vni = net.vni_of(m, "last")
    for h in c.hosts:
        wait_for("it is there", lambda h=h: vni in net.spaces(h))
        wait_for("it serves", lambda h=h: reaches(None, h.ip, 8086))
    m.swarm("service", "rm", "who")
    for h in c.hosts:
        wait_for(f"{h.name} has it no more",
                 lambda h=h: vni not in net.spaces(h))
    said = "".join(net.differs(a, b)
                   for a, b in zip(before, net.is_settled(c)))
    check(not said, said)
    for h, was in zip(c.hosts, fds):
        wait_for(f"{h.name} holds {was} descriptors as before",
                 lambda h=h, w=was: net.descriptors(h) <= w)
    m.swarm("network", "rm", "last")
    c.hosts[2].swarm("leave")
    c.hosts[1].swarm("leave")
    m.swarm("leave", "--force")
    for h in c.hosts:
        wait_for(f"nothing is left on {h.name}: {ours(h)}",
                 lambda h=h: not ours(h))
        check("table" not in h.inside("nft", "list", "ruleset"), "its rules")


SCENARIOS = [first_calls, mesh, mesh_by_ipv6, host_ports_by_ipv6,
             mesh_by_tasks, published_ports, one_source_port, vips, no_backend,
             names, isolation, only_published, strangers, nothing_left]
globals().update(net.tests_of(SCENARIOS, managers=1, workers=2))


@long
def test_networks():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=1, workers=2) as c:
        net.each_of(c, SCENARIOS)


@long
def test_hosts_of_ipv6_alone():
    """Hosts with only IPv6 addresses form a cluster like others, and accept
    VXLAN packets only from the network's nodes."""
    with net.cluster_by_ipv6(3) as (c, client):
        m = c.hosts[0]
        overlay(m, "web")
        m.create("--name", "web", "--network", "web", "--mode", "global", "-p",
                 "8080:80", "swarm/whoami", wait=False)
        for t in net.tasks(c, "web", 3):
            shared(f"{t.host.name} gets to all", lambda t=t: get(
                t.ns, net.vip(m, "web", "web")), 6, 3)
            shows_client(client, t.host.ip, 8080)
        m.swarm("service", "rm", "web")
        strangers(c)
