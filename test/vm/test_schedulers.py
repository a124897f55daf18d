"""--balance of published ports, and routes at a floating address, on IPVS."""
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
    routes.prepare(c).create("--name", "who", "--route", "who.test:80",
                             "swarm/whoami")
    address.add_ipv6(c)
    m = address.create(c, "-d", address.IP, address.IP6)
    routes.wait_ready(m)
    for h in c.hosts:
        m.swarm("address", "move", "web", h.name)
        for ip in (address.IP, address.IP6):
            routes.wait_status(ip, "https://who.test/")
            address.is_announced(h, ip)


def test_balance_loses_nothing():
    on_ipvs(balance.loses_nothing)


def test_the_front_door():
    on_ipvs(front_door)


def test_balance_chooses():
    on_ipvs(balance.chooses)
