"""--balance of published ports, on IPVS."""
import test_balance as balance
from cluster import Cluster
from node import check_in


def test_balance_by_ipvs():
    for scenario in (balance.chooses, balance.loses_nothing):
        with Cluster(1, 1) as c:
            check_in("ipvs", c.hosts[0].swarm("info").lower())
            scenario(c)
