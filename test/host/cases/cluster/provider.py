"""provider.py - the network of a provider of rented servers. Its "public"
addresses are those for documentation, and exist only on the test's bridge."""
from cluster import BRIDGE, run

PUBLIC = "203.0.113."


def public(h):
    return PUBLIC + str(h.number)


def go_public(hosts, keep_private=()):
    """Gives the hosts a public address with the default route. Only those in
    keep_private keep their first address, as a private network."""
    run("ip", "addr", "replace", PUBLIC + "254/24", "dev", BRIDGE)
    for h in hosts:
        if h not in keep_private:
            h.inside("ip", "addr", "del", h.ip + "/24", "dev", "eth0")
        h.ip = public(h)
        h.inside("sh", "-c", f"ip addr add {h.ip}/24 dev eth0 && "
                 f"ip route replace default via {PUBLIC}254")


def block(match=None):
    """Drops what matches between the hosts, instead of what was dropped before."""
    run("nft", "add table bridge provider; flush table bridge provider; add chain "
        "bridge provider wall { type filter hook forward priority 0; }" +
        (f"; add rule bridge provider wall {match} drop" if match else ""))
