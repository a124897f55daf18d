"""The default address ranges keep out of the way."""
from cluster import NET, Cluster
from node import check, long, real_timeouts, wait_for


def subnet_of(m, name):
    return wait_for(f"{name} has a subnet", lambda: m.swarm(
        "network", "inspect", "--format",
        "{{range .IPAM.Config}}{{.Subnet}}{{end}}", name).strip())


@long
def test_default_subnets_leave_the_common_ones_free():
    with Cluster(1) as c:
        m = c.hosts[0]
        m.swarm("network", "create", "first")
        for i, subnet in enumerate(("10.0.0.0/16", "10.1.0.0/16", "10.5.0.0/16",
                                    "10.10.0.0/16", "10.100.0.0/16",
                                    "172.20.0.0/16", "192.168.0.0/16")):
            m.swarm("network", "create", "--subnet", subnet, f"n{i}")


@long
@real_timeouts
def test_default_subnets_avoid_a_vpn_that_takes_all_of_ten():
    with Cluster() as c:
        m = c.host()
        m.inside("ip", "route", "add", "10.0.0.0/8", "via", NET + "254",
                 "table", "52")
        m.stop()
        m.start().init()
        m.swarm("network", "create", "first")
        for name in "ingress", "first":
            check(subnet_of(m, name).startswith("172.27."), subnet_of(m, name))
