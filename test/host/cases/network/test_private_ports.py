"""Published ports with an address, or with a list of callers."""
import os

import net
from cluster import NET, Cluster, run
from net import CLIENT, Server, reaches, reaches_udp
from node import check, check_in, long, real_timeouts, wait_for

STRANGER = NET + "201"

COMPOSE = f"""
services:
  who:
    image: swarm/whoami
    ports:
      - 127.0.0.1:8080:80
      - "[::1]:8080:80"
      - {NET}2:8081:80
      - {{target: 80, published: 8082, x-allow: [{CLIENT}]}}
      - {{target: 80, published: 8083, host_ip: {NET}0/24}}
"""


def opens(ns, ip, port, **more):
    wait_for(f"{ip}:{port} answers", lambda: reaches(ns, ip, port, **more))


def is_closed(ns, ip, port, **more):
    check(not reaches(ns, ip, port, **more), f"{ip}:{port} answers")


def are_private(c):
    for h in c.hosts:
        own = net.ns_of(h)
        for at in ("127.0.0.1", "::1"):
            opens(own, at, 8080)
        is_closed(None, h.ip, 8080)
        opens(None, h.ip, 8082, source=CLIENT)
        opens(own, "127.0.0.1", 8082)
        opens(None, h.ip, 8083)
        is_closed(own, "127.0.0.1", 8083)
    opens(None, c.hosts[1].ip, 8081)
    is_closed(None, c.hosts[0].ip, 8081)
    is_closed(None, c.hosts[1].ip, 8082, source=STRANGER)


def deploy(c):
    path = os.path.join(c.dir, "p.yml")
    with open(path, "w") as f:
        f.write(COMPOSE)
    run("ip", "addr", "add", STRANGER + "/24", "dev", "swarm-test")
    c.hosts[0].swarm("stack", "deploy", "--detach", "-c", path, "p")
    return path


def test_private_ports():
    """A port of a compose file is open at its address and for its callers
    alone, on each host."""
    with Cluster(1, 1) as c:
        path = deploy(c)
        are_private(c)
        m = c.hosts[0]
        check("127.0.0.1:8080->80/tcp" in m.swarm("service", "ls"), "ls")
        config = m.swarm("stack", "config", "-c", path)
        check("127.0.0.1" in config and "x-allow" in config, config)


@long
@real_timeouts
def test_private_ports_stay_private():
    """Neither Docker's client, which does not know the limits, nor a flushed
    firewall or a restart opens a port. A user's update does."""
    with Cluster(1, 1) as c:
        m, h = c.hosts
        deploy(c)
        m.docker("service", "update", "--env-add", "A=1", "p_who")
        are_private(c)
        h.inside("nft", "flush", "ruleset")
        are_private(c)
        h.stop()
        h.start()
        are_private(c)
        m.swarm("service", "update", "--publish-add", "8080:80", "p_who")
        opens(None, h.ip, 8080)
        m.swarm("service", "rollback", "p_who")
        wait_for("it is private again", lambda: not reaches(None, h.ip, 8080))
        are_private(c)


@long
def test_private_host_ports():
    """A task goes to the host that has the address of its port. Two tasks of a
    host have one port at different addresses. The relay obeys the limits."""
    with Cluster(1, 1) as c:
        m, h = c.hosts
        with net.ipv6(c) as (client, ips):
            port = "mode=host,target=80,published="
            m.create("--name", "a", "-p", f"{port}8080,host_ip={h.ip}",
                     "-p", f"{port}8081,allow={client}",
                     "-p", f"{port}8082,allow=2001:db8:ffff::/48",
                     "-p", f"{port}8083,host_ip={ips[h.name]}",
                     "-p", "mode=host,target=9000,published=9000,protocol=udp,"
                     "allow=2001:db8:ffff::/48", "swarm/whoami")
            m.create("--name", "b", "--constraint", f"node.hostname=={h.name}",
                     "-p", f"{port}8080,host_ip=127.0.0.1", "swarm/whoami")
            a = net.tasks(c, "a", 1)[0]
            check(a.host is h, "the host with the address")
            own = net.ns_of(h)
            opens(None, h.ip, 8080)
            opens(own, "127.0.0.1", 8080)
            check(net.get(None, h.ip, 8080).who !=
                  net.get(own, "127.0.0.1", 8080).who, "two tasks")
            is_closed(None, ips[h.name], 8080)
            opens(None, ips[h.name], 8081)
            is_closed(None, h.ip, 8081)
            opens(own, "::1", 8082)
            is_closed(None, ips[h.name], 8082)
            opens(None, ips[h.name], 8083)
            is_closed(own, "::1", 8083)
            is_closed(None, h.ip, 8083)
            with Server(a.ns, 9000, udp=True):
                wait_for("UDP", lambda: reaches_udp(own, "::1", 9000))
                check(not reaches_udp(None, ips[h.name], 9000), "a stranger")


SHARED = f"""
services:
  a: {{image: swarm/whoami, hostname: a, ports: ["{NET}1:8080:80", "[::1]:8081:80"]}}
  b: {{image: swarm/whoami, hostname: b, ports: ["{NET}2:8080:80", "127.0.0.1:8081:80"]}}
"""


@long
@real_timeouts
def test_services_share_a_port_at_different_addresses():
    with Cluster(1, 1) as c, net.ipv6(c) as (_, ips):
        m, h = c.hosts
        own = net.ns_of(h)

        def serve(*rows):
            for ns, ip, port, name in rows:
                opens(ns, ip, port)
                seen = {net.get(ns, ip, port).who for _ in range(6)}
                check(seen == {name}, f"{ip}:{port} leads to {seen}")

        def create(name, port, **more):
            return m.swarm("service", "create", "-q", "--name", name, "--hostname",
                           name, "-p", port, "swarm/whoami", **more)
        m.swarm("stack", "deploy", "-q", "-c", "-", "p", stdin=SHARED.encode())
        create("c", f"[{ips[h.name]}]:8081:80")
        create("d", "mode=host,published=8080,target=80,host_ip=127.0.0.1")
        rows = [(None, h.ip, 8080, "b"), (own, "127.0.0.1", 8081, "b"),
                (None, ips[h.name], 8081, "c"),
                (net.ns_of(net.tasks(c, "d", 1)[0].host), "127.0.0.1", 8080, "d")]
        serve((None, m.ip, 8080, "a"), (own, "::1", 8081, "a"), *rows)
        check_in("already in use", create("e", "8080:80", ok=False))
        m.swarm("service", "rm", "p_a")
        wait_for("a's port is closed", lambda: not reaches(None, m.ip, 8080))
        m.stop()
        m.start()
        c.wait_ready()
        create("e", f"{m.ip}:8080:80")
        serve((None, m.ip, 8080, "e"), *rows)
