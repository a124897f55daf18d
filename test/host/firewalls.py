"""firewalls.py - calls published ports from a public address. The test's own
namespace is the Internet."""
import socket

import net
from cluster import run
from node import check, wait_for

VISITOR = "198.51.100.7"
VISITOR6 = "2001:db8::7"
# For each way to publish: a port that the firewall closes, and one that it opens.
MESH, HOST_MODE, CONTAINER = (8080, 8081), (8082, 8083), (8084, 8085)
OPEN_PORTS = "8081,8083,8085"
ALLOWED = 8086  # closed by the firewall, but it has an allow list
ECHO = 9000


def connect_visitor(*hosts):
    run("ip", "addr", "replace", VISITOR + "/32", "dev", "lo")
    for h in hosts:
        h.inside("ip", "route", "replace", "default", "via", net.CLIENT)
        h.inside("sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1")


def flags(ports, mode="ingress"):
    """Publishes whoami by TCP, and the port ECHO by UDP."""
    return [word for port in ports for spec in (
        f"published={port},target=80", f"published={port},target={ECHO},protocol=udp")
        for word in ("-p", f"{spec},mode={mode}")]


def visit(ip, port, source=VISITOR, seconds=2):
    return net.reaches(None, ip, port, source, seconds)


def visit_udp(ip, port, say=b"x", source=VISITOR, seconds=0.5):
    try:
        return net.ask_udp(None, ip, port, say, source, seconds)
    except OSError:
        return None


def is_open(ip, port, source=VISITOR, seconds=2):
    reply = wait_for(f"{source} reaches {ip}:{port}",
                     lambda: visit(ip, port, source, seconds))
    check(reply.seen == source, f"the task sees {reply.seen}")


def is_closed(ip, port, source=VISITOR, seconds=0.5):
    """Not even the handshake succeeds."""
    with net.socket_in(None, source=source, seconds=seconds,
                       family=net.family_of(ip)) as s:
        check(s.connect_ex((ip, port)) != 0, f"{source} reaches {ip}:{port}")


def obeys(ip, ports, task):
    """Checks a pair of ports by TCP and UDP."""
    closed, opened = ports
    is_open(ip, opened)
    is_open(ip, closed, net.CLIENT)
    is_closed(ip, closed)
    with net.Server(task.ns, ECHO, udp=True):
        for say in b"x", b"x" * 5000:
            check(visit_udp(ip, opened, say, seconds=10) == f"{VISITOR} ".encode() + say,
                  f"the first datagram, of {len(say)} bytes")
        check(visit_udp(ip, closed, source=net.CLIENT, seconds=10), "a private source")
        check(not visit_udp(ip, closed), f"UDP reaches {ip}:{closed}")
        with net.socket_in(None, socket.SOCK_DGRAM, source=VISITOR, seconds=10) as s:
            for n in range(20):
                s.sendto(b"%d" % n, (ip, opened))
            check(len({s.recv(99) for _ in range(20)}) == 20, "a burst has duplicates")


NFT = f"""add table inet wall
add chain inet wall input {{ type filter hook input priority 0; }}
add rule inet wall input ct state established,related accept
add rule inet wall input meta l4proto {{ tcp, udp }} th dport {{ {OPEN_PORTS} }} accept
add rule inet wall input iifname eth0 meta l4proto {{ tcp, udp }} th dport 8080-8089 drop"""


def nftables_decides(c):
    """The tasks run on the first host, and the visitor calls the last one too."""
    m, h = c.hosts[0], c.hosts[-1]
    here = ("--constraint", f"node.hostname=={m.name}", "swarm/whoami")
    connect_visitor(*c.hosts)
    m.create("--name", "who", *flags(MESH), *flags(HOST_MODE, "host"), "-p",
             f"published={ALLOWED},target=80,allow={VISITOR}", *here)
    task = net.tasks(c, "who", 1)[0]
    is_open(h.ip, MESH[0])
    for x in c.hosts:
        x.inside("nft", NFT)
    obeys(h.ip, MESH, task)
    obeys(m.ip, HOST_MODE, task)
    is_open(h.ip, ALLOWED)
    return task
