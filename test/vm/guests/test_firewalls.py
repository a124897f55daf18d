"""Published ports obey real firewalls: host1 has ufw, and host2 has firewalld.
Each test continues with what those before it have left."""
import atexit
import functools
import socket

import net
from cluster import run
from firewalls import VISITOR, VISITOR6, is_closed, is_open
from guest import Guests
from node import Gone, check, wait_for

MESH, HOST_MODE = 8080, 8082
PORTS = MESH, HOST_MODE


def ip6_of(g):
    return f"fd00:9::{g.number}"


@functools.cache
def cluster():
    c = Guests("host1", "host2").__enter__()
    atexit.register(c.end)
    host1, host2 = c.guests
    host1.sh("ufw allow 22/tcp; ufw --force enable")
    host2.sh("systemctl enable --now firewalld")
    c.me.type("swarm init --answer-timeout 30s --node-grace 10m --open-firewall "
              "--install me@host1")
    c.me.type("swarm node add --open-firewall me@host2")
    c.swarm("service", "create", "-q", "--name", "who", "--mode", "global", *(
        f"-ppublished={port},target=80,protocol={protocol},mode={mode}"
        for port, mode in zip(PORTS, ("ingress", "host")) for protocol in ("tcp", "udp")),
        "swarm/whoami")
    run("ip", "addr", "add", VISITOR + "/32", "dev", "lo")
    run("ip", "addr", "add", VISITOR6 + "/128", "dev", "lo", "nodad")
    run("ip", "addr", "add", "fd00:9::fe/64", "dev", "swarm-test", "nodad")
    for g in c.guests:
        g.sh(f"ip addr add {ip6_of(g)}/64 dev eth0 nodad; "
             f"ip route add {VISITOR6} via fd00:9::fe; "
             "sysctl -qw net.ipv4.conf.eth0.rp_filter=1")
    return c


def udp_arrives(g, port):
    """whoami has no UDP, so its kernel answers "port unreachable". ufw answers
    nothing, and firewalld "prohibited"."""
    with net.socket_in(None, socket.SOCK_DGRAM, source=VISITOR, seconds=3) as s:
        s.connect((g.ip, port))
        s.send(b"x")
        try:
            s.recv(1)
        except OSError as e:
            return isinstance(e, ConnectionRefusedError)
    return False


def are_closed(g):
    for port in PORTS:
        is_open(g.ip, port, net.CLIENT)
        is_closed(g.ip, port, seconds=3)
        is_closed(ip6_of(g), port, VISITOR6, seconds=3)
        check(not udp_arrives(g, port), f"UDP reaches {g}:{port}")


def are_open(g):
    for port in PORTS:
        is_open(g.ip, port, seconds=10)
        is_open(ip6_of(g), port, VISITOR6, seconds=10)
        check(udp_arrives(g, port), f"UDP does not reach {g}:{port}")


def test_ufw():
    """Its rules by port, by source and with a limit apply, also if it denies
    outgoing traffic."""
    g = cluster().guests[0]
    are_closed(g)
    g.sh("ufw allow 8080,8082/tcp; ufw allow 8080,8082/udp")
    are_open(g)
    g.sh("ufw default deny outgoing")
    is_open(g.ip, HOST_MODE, seconds=10)
    g.sh(f"ufw default allow outgoing; ufw prepend deny from {VISITOR} to any port 8080")
    is_closed(g.ip, MESH, seconds=3)
    g.sh("ufw prepend limit 8082/tcp")
    for _ in range(5):
        net.get(None, g.ip, HOST_MODE, VISITOR)
    is_closed(g.ip, HOST_MODE, seconds=3)


def test_firewalld():
    """The zone of the device decides, also after a reload."""
    g = cluster().guests[1]
    are_closed(g)
    g.sh("firewall-cmd --permanent --zone=public --add-port=8080-8082/tcp "
         "--add-port=8080-8082/udp; firewall-cmd --reload")
    are_open(g)
    g.sh("firewall-cmd --zone=work --change-interface=eth0")
    is_closed(g.ip, MESH, seconds=3)
    g.sh("firewall-cmd --zone=public --change-interface=eth0")
    is_open(g.ip, MESH, seconds=10)


def test_a_deployment_names_the_hosts_that_close_its_port():
    """So far, only firewalld admits port 8081."""
    c = cluster()
    with open(c.home + "/compose.yaml", "w") as f:
        f.write("services: {web: {image: swarm/whoami, ports: ['8081:80']}}")

    def is_reported(text):
        def deploy():
            said = c.swarm("compose", "-p", "shop", "up", "-d")
            if text not in said:
                raise Gone(said)
            return True
        wait_for(text, deploy)
    is_reported("The firewall of host1 closes port 8081/tcp")
    c.guests[0].sh("ufw allow 8081/tcp")
    c.guests[1].sh("firewall-cmd --remove-port=8081/tcp")
    is_reported("The firewall of host2 closes port 8081/tcp")


def test_a_closed_port_is_no_problem():
    c = cluster()

    def is_well():
        said = c.me.type("sleep 3; swarm problems || :")
        if said != "No problems.\n":
            raise Gone(said)
        return True
    wait_for("there is no problem", is_well)
