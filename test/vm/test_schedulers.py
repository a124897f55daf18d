"""--balance of published ports, and routes at a floating address, on IPVS."""
import socket

import routes
import test_address as address
import test_balance as balance
from cluster import Cluster
from node import check_in


def on_ipvs(scenario):
    with Cluster(1, 1) as c:
        check_in("ipvs", c.hosts[0].swarm("info").lower())
        scenario(c)


def front_door(c):
    routes.prepare(c).create("--name", "who", "--route", "who.test:80", "-p", "8080:80",
                             "swarm/whoami")
    address.add_ipv6(c)
    m = address.create(c, "-d", address.IP, address.IP6)
    routes.wait_ready(m)
    kept = []
    for h in c.hosts * 2:
        m.swarm("address", "move", "web", h.name)
        while kept:
            with kept.pop() as client:
                client.sendall(b"\r\n")
                check_in(b" 200 ", client.recv(20))
        for ip in (address.IP, address.IP6):
            routes.wait_status(ip, "https://who.test/")
            address.is_announced(h, ip)
            address.answers(ip)
        for ip in (address.IP, address.IP6):
            kept.append(socket.create_connection((ip, 8080), 30))
            kept[-1].sendall(b"GET / HTTP/1.0\r\n")


def test_balance_loses_nothing():
    on_ipvs(balance.loses_nothing)


def test_the_front_door():
    on_ipvs(front_door)


def test_balance_chooses():
    on_ipvs(balance.chooses)
