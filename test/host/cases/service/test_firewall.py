"""Published ports obey the host's firewall. test/vm repeats a part of this with
IPVS, and with ufw and firewalld."""
import firewalls
import net
from cluster import Cluster, run
from firewalls import (CONTAINER, ECHO, MESH, OPEN_PORTS, VISITOR, VISITOR6, flags,
                       is_closed, is_open, obeys)
from node import check, long, real_timeouts, wait_for


def test_nftables_decides_for_public_sources():
    """By TCP and UDP, in the mesh, in host mode, for a container, and by IPv6."""
    with Cluster(1, 1) as c:
        m, h = c.hosts
        firewalls.nftables_decides(c)
        m.swarm("run", "-d", *(f"-p{port}:80" for port in CONTAINER), "swarm/whoami")
        ip = wait_for("the container answers", lambda: next(
            (x.ip for x in c.hosts if firewalls.visit(x.ip, CONTAINER[1])), None))
        is_open(ip, CONTAINER[0], net.CLIENT)
        is_closed(ip, CONTAINER[0])
        with net.ipv6(c) as (client, ips):
            run("ip", "addr", "replace", VISITOR6 + "/128", "dev", "lo", "nodad")
            h.inside("ip", "route", "add", VISITOR6, "via", client)
            is_open(ips[h.name], MESH[1], VISITOR6)
            is_closed(ips[h.name], MESH[0], VISITOR6)


def iptables_decides(program):
    with Cluster(1) as c:
        m = c.hosts[0]
        firewalls.connect_visitor(m)
        m.create("--name", "who", *flags(MESH), "-p", "8087:80", "swarm/whoami")
        for rule in (
                "-m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT", "-i lo -j ACCEPT",
                *(f"-p {p} -m multiport --dports {OPEN_PORTS} -j ACCEPT"
                  for p in ("tcp", "udp")),
                # as "ufw limit" does
                "-p tcp --dport 8087 -m recent --set",
                "-p tcp --dport 8087 -m recent --update --seconds 600 --hitcount 4 -j REJECT",
                "-p tcp --dport 8087 -j ACCEPT",
                "-i eth0 -p tcp -j REJECT --reject-with tcp-reset", "-i eth0 -j REJECT"):
            m.inside(program, "-A", "INPUT", *rule.split())
        obeys(m.ip, MESH, net.tasks(c, "who", 1)[0])
        for _ in range(3):
            net.get(None, m.ip, 8087, VISITOR)
        is_closed(m.ip, 8087)
        m.inside(program, "-I", "FORWARD", *"-i eth0 -m conntrack --ctstate NEW -j DROP".split())
        is_closed(m.ip, MESH[1])


@long
def test_iptables_rejects_and_limits():
    """Each connection counts once against a limit. Forward rules apply as well."""
    for program in "iptables-nft", "iptables-legacy":
        iptables_decides(program)


@long
@real_timeouts
def test_a_reload_and_a_restart_change_nothing():
    """The ports work without the daemon, and a connection survives."""
    with Cluster(1) as c:
        m = c.hosts[0]
        firewalls.connect_visitor(m)
        m.create("--name", "who", *flags(MESH), "-p", f"8083:{ECHO}", "swarm/whoami")
        task = net.tasks(c, "who", 1)[0]
        m.inside("nft", firewalls.NFT)
        is_open(m.ip, MESH[1])
        with net.Server(task.ns, ECHO), net.socket_in(None, source=VISITOR, seconds=30) as s:
            def still_works():
                obeys(m.ip, MESH, task)
                s.sendall(b"x")
                check(s.recv(9) == b"x", "the connection has ended")
            s.connect((m.ip, 8083))
            m.stop()
            still_works()
            m.start()
            c.wait_ready()
            still_works()
            m.inside("tc", "qdisc", "del", "dev", "lo", "clsact")
            m.inside("nft", "flush ruleset\n" + firewalls.NFT)
            still_works()
        m.swarm("leave", "--force")
        wait_for("lo is as it was", lambda: "clsact" not in m.inside("tc", "qdisc"))
