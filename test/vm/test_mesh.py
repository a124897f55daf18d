"""The routing mesh and virtual addresses on IPVS. The only file here that make
test runs; test_networks.py has all scenarios."""
import net
import test_network as fine
from cluster import Cluster
from node import check_in


def test_mesh_by_ipvs():
    """Published ports and virtual addresses lead to all tasks."""
    with Cluster(managers=1, workers=2) as c:
        check_in("ipvs", c.hosts[0].swarm("info").lower())
        net.each_of(c, [fine.mesh, fine.vips])
