"""Resets of a lost task's connections on IPVS."""
import test_resets
from cluster import Cluster
from node import check_in


def test_a_lost_task_is_reset_but_a_partition_resets_nothing():
    """An emulated host is slow, so it gets a long time to answer."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        m.swarm("update", "--answer-timeout", "10s")
        check_in("ipvs", m.swarm("info").lower())
        test_resets.resets(c)
