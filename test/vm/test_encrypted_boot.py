"""Encrypted hosts that boot while the cluster has no leader. In each cluster, the
only manager loses power, and each of two workers runs one published service."""
import re

import net
import releases
from cluster import Cluster
from node import check, wait_for

SPI = re.compile(r"proto esp spi (0x\w+)")


def associations(h):
    """Returns the SPIs of a host. Superseded associations stay listed for two days."""
    return set(SPI.findall(h.inside("ip", "xfrm", "state")))


def port_of(h):
    return 8080 + h.number


def check_connected(a, b, after):
    for via, to in (a, b), (b, a):
        wait_for(f"{via} reaches the task on {to} after {after}",
                 lambda via=via, to=to: net.reaches(None, via.ip, port_of(to), seconds=2))


def lose_the_leader(c, versions):
    for version in None, *versions:
        releases.boot(c, version)
    m, a, b = c.hosts
    m.init("--encryption", "on", "--node-grace", "10m")
    for h in a, b:
        h.join(m)
    c.wait_ready()
    for h in a, b:
        m.create("--name", f"on-{h}", "--constraint", f"node.hostname=={h}",
                 "--publish", f"{port_of(h)}:80", "swarm/whoami")
    check_connected(a, b, "the start")
    check(associations(a) & associations(b), "the traffic is not encrypted")
    for h in a, b:
        h.let_store_networks()
    m.power_off()
    return m, a, b


def reboot(*hosts):
    for h in hosts:
        h.power_off()
    for h in hosts:
        h.boot()


def test_boots_without_a_leader():
    """The hosts reach each other, and never create an association a second time."""
    with Cluster() as c:
        m, a, b = lose_the_leader(c, [None, None])
        for what, action, affected in (
                ("a boot of one host", lambda: reboot(a), [a]),
                ("a flush", lambda: b.inside("ip", "xfrm", "state", "flush"), [b]),
                ("a boot of both hosts", lambda: reboot(a, b), [a, b])):
            used = associations(a) | associations(b)
            action()
            check_connected(a, b, what)
            for h in affected:
                check(associations(h) and not associations(h) & used, f"{h} after {what}")
        shared = associations(a) & associations(b)
        m.boot()
        c.wait_ready()
        check_connected(a, b, "the leader's return")
        wait_for("the manager reaches a task",
                 lambda: net.reaches(None, m.ip, port_of(a), seconds=2))
        check(associations(a) & associations(b) == shared, "the leader has changed the pair")


def test_boots_in_a_cluster_with_the_last_release():
    """A host of the last release is reached after a boot of all hosts without a leader.
    With a leader, no association is created a second time."""
    with Cluster() as c:
        m, new, old = lose_the_leader(c, [None, releases.LAST])
        reboot(new, old)
        check_connected(new, old, "a boot of both hosts")
        m.boot()
        c.wait_ready()
        wait_for("the manager reaches both tasks", lambda: all(
            net.reaches(None, m.ip, port_of(h), seconds=2) for h in (new, old)))
        check_connected(new, old, "the leader's return")
        used = associations(new) | associations(old)
        reboot(new)
        check_connected(new, old, "a boot with a leader")
        check(not associations(new) & used, "an association was created again")
