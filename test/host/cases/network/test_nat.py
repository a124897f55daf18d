"""Hosts behind NAT. The test's namespace is their router, and all hosts know
each other by outer addresses only."""
import json

import net
from cluster import NET, Cluster, run
from node import DEADLINE, check, check_in, long, wait_for

OUTER = "10.8.0."


def outer(h):
    return OUTER + str(h.number)


def forward(h):
    run("nft", f"add rule ip router in ip daddr {outer(h)} dnat to {h.ip}")


def route(c):
    """Gives each host an outer address, to which nothing is forwarded yet."""
    run("sysctl", "-w", "net.ipv4.ip_forward=1")
    run("sysctl", "-w", "net.bridge.bridge-nf-call-iptables=0", ok=False)
    run("nft", "add table ip router; add chain ip router in { type nat hook "
        "prerouting priority -100; }; add chain ip router out { type nat hook "
        "postrouting priority 100; }")
    for h in c.hosts:
        run("nft", f"add rule ip router out ip saddr {h.ip} ip daddr "
            f"{NET}0/24 snat to {outer(h)}")


def answering(h):
    return {net.get(None, h.ip, 8080, seconds=2).who for _ in range(9)}


def doctor(m):
    lines = m.swarm("doctor", "--format", "json", ok=None).splitlines()
    return {(x["Level"], x["Check"]) for x in map(json.loads, (
        line for line in lines if '"Level"' in line))}


def reaches_all(h, count):
    def works():
        try:
            return len(answering(h)) == count
        except OSError:
            return False
    wait_for(f"{h.name} reaches {count} tasks", works)


@long
def test_one_to_one_nat_works_and_a_dead_path_is_avoided():
    with Cluster() as c:
        m, w, hidden = c.host(), c.host(), c.host()
        route(c)
        forward(m)
        forward(w)
        w.inside("ip", "link", "set", "eth0", "mtu", "1460")
        m.swarm("init", "--advertise-addr", outer(m))
        join = ("join", "--token", m.know().token("worker"), outer(m))
        said = w.swarm(*join, "--advertise-addr", outer(w), stderr=True)
        check("warning" not in said, said)
        w.know()
        m.create("--name", "who", "--mode", "global", "-p", "8080:80",
                 "swarm/whoami", count=2)
        for h in m, w:
            reaches_all(h, 2)
        for t in net.tasks(c, "who", 2):
            wait_for("the MTU is that of the smaller device",
                     lambda t=t: "mtu 1410" in t.run("ip", "link"))
        w.inside("ip", "link", "set", "eth0", "mtu", "1500")
        found = doctor(m)
        check({("ok", "vxlan"), ("note", "nat")} <= found, found)

        check_in("This host is behind NAT", hidden.swarm(*join, stderr=True))
        hidden.know()
        net.tasks(c, "who", 3)
        for h in m, w:
            wait_for("the dead path is known", lambda h=h: h.info()["Error"])
            reaches_all(h, 2)
        reaches_all(hidden, 1)
        found = doctor(m)
        check(("problem", "vxlan") in found and ("ok", "vxlan") not in found,
              found)

        forward(hidden)
        for h in c.hosts:
            wait_for("the error is gone", lambda h=h: not h.info()["Error"],
                     2 * DEADLINE)
            reaches_all(h, 3)
