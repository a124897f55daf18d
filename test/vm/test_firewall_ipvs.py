"""Published ports obey the host's firewall, on IPVS and on a kernel with modules."""
import contextlib
import pathlib

import firewalls
import net
from cluster import Cluster, run
from node import check_in, wait_for
from test_checks import problem

MODPROBE = pathlib.Path("/proc/sys/kernel/modprobe")


def test_nftables_decides_for_public_sources():
    """By TCP and UDP, in the mesh and in host mode."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        m.swarm("update", "--answer-timeout", "30s", "--node-grace", "10m")
        check_in("ipvs", m.swarm("info").lower())
        firewalls.nftables_decides(c)


@contextlib.contextmanager
def without(module):
    """The earlier test has loaded all other modules."""
    loader = MODPROBE.read_text()
    MODPROBE.write_text("/bin/false")
    try:
        wait_for(f"{module} is unloaded", lambda: run("rmmod", module, ok=False) is not None
                 and not pathlib.Path("/sys/module", module).exists())
        yield
    finally:
        MODPROBE.write_text(loader)


def test_a_missing_module_closes_the_port_and_is_a_problem():
    """Private sources and ports with an allow list are still served."""
    for module, cause in ("act_mirred", "action mirred"), ("nft_dup_ipv4", '"dup"'):
        with without(module), Cluster(1) as c:
            m = c.hosts[0]
            firewalls.connect_visitor(m)
            m.create("--name", "who", "-p", "8080:80", "-p",
                     "published=8081,target=80,allow=0.0.0.0/0", "swarm/whoami")
            firewalls.is_open(m.ip, 8080, net.CLIENT)
            firewalls.is_open(m.ip, 8081)
            firewalls.is_closed(m.ip, 8080)
            check_in(cause, problem(m, "host-unfit")["Cause"])
        run("modprobe", module)
