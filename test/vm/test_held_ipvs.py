"""Held connections on IPVS."""
import test_held
from cluster import Cluster
from node import check_in


def test_connections_wait_for_the_new_task():
    """An emulated host is slow, so it gets a long time to answer."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        m.swarm("update", "--answer-timeout", "30s", "--node-grace", "10m")
        check_in("ipvs", m.swarm("info").lower())
        test_held.held(c)
