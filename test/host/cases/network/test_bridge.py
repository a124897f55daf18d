"""Networks of one host, which Docker's clients create by default, and changing
the networks of a container that exists."""
import json

import images
from cluster import Cluster
from node import check, check_in

PLAIN = ("--format", "{{.Name}} {{.Driver}} {{.Scope}}")


def get(n, container, host):
    """Returns what the host answers to a request from the container."""
    return n.docker("exec", container, "busybox", "wget", "-qO-",
                    f"http://{host}/", ok=None)


def devices(n, container):
    return set(n.docker("exec", container, "ls", "/sys/class/net").split())


def addresses(n, container):
    found = json.loads(n.docker("inspect", container))[0]
    return {name: x["IPAddress"] for name, x in
            found["NetworkSettings"]["Networks"].items()}


def test_containers_of_one_host():
    with Cluster(managers=1) as c:
        n = c.hosts[0]
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("network", "create", "--label", "a=b", "shop")
        check_in("shop bridge local", n.docker("network", "ls", *PLAIN))
        check_in("network with name shop already exists",
                 n.docker("network", "create", "shop", ok=False))
        n.docker("run", "-d", "--name", "web", "--network", "shop",
                 "swarm/whoami")
        n.docker("run", "-d", "--name", "box", "--network", "shop", "busybox",
                 "sleep", "1000")
        check_in("GET / HTTP/1.1", get(n, "box", "web"))
        check_in("in use by container",
                 n.docker("network", "rm", "shop", ok=False))
        check_in("network shop cannot be used with services",
                 n.docker("service", "create", "--network", "shop",
                          "swarm/whoami", ok=False))
        n.docker("rm", "-f", "web", "box")
        check_in("shop", n.docker("network", "prune", "-f"))


def test_networks_of_a_container_that_runs():
    with Cluster(managers=1) as c:
        n = c.hosts[0]
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("network", "create", "one")
        n.docker("network", "create", "-d", "overlay", "--attachable", "two")
        n.docker("run", "-d", "--name", "web", "--network", "two",
                 "swarm/whoami")
        n.docker("run", "-d", "--name", "box", "busybox", "sleep", "1000")
        pid = n.docker("inspect", "-f", "{{.State.Pid}}", "box")
        check(devices(n, "box") == {"lo", "eth0"}, devices(n, "box"))
        n.docker("network", "connect", "two", "box")
        check_in("GET / HTTP/1.1", get(n, "box", "web"))
        check_in("already exists in network two",
                 n.docker("network", "connect", "two", "box", ok=False))
        n.docker("network", "connect", "--alias", "shop", "one", "web")
        n.docker("network", "connect", "one", "box")
        n.docker("network", "disconnect", "two", "box")
        check_in("GET / HTTP/1.1", get(n, "box", "shop"))
        check(list(addresses(n, "box")) == ["one"], addresses(n, "box"))
        check(devices(n, "box") == {"lo", "eth0", "eth2"}, devices(n, "box"))
        check(n.docker("inspect", "-f", "{{.State.Pid}}", "box") == pid,
              "it was restarted")
        # It has them after a restart, too.
        n.docker("restart", "-t", "0", "box")
        check_in("GET / HTTP/1.1", get(n, "box", "web"))
        check_in("not connected to network two",
                 n.docker("network", "disconnect", "two", "box", ok=False))
        n.docker("create", "--name", "later", "busybox", "sleep", "1000")
        n.docker("network", "connect", "one", "later")
        n.docker("start", "later")
        check_in("GET / HTTP/1.1", get(n, "later", "web"))


def routes(n, container):
    """Returns the number of default routes."""
    table = n.docker("exec", container, "cat", "/proc/net/route")
    return sum(l.split()[1] == "00000000" for l in table.splitlines())


def test_a_container_keeps_its_way_out():
    """An internal network takes it from nobody who had it."""
    with Cluster(managers=1) as c:
        n = c.hosts[0]
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("network", "create", "--internal", "inner")
        n.docker("network", "create", "outer")
        n.docker("run", "-d", "--name", "one", "busybox", "sleep", "1000")
        n.docker("network", "connect", "inner", "one")
        n.docker("restart", "-t", "0", "one")
        check(routes(n, "one") == 1, "after a restart")
        n.docker("create", "--name", "two", "--network", "inner", "busybox",
                 "sleep", "1000")
        n.docker("network", "connect", "outer", "two")
        n.docker("start", "two")
        check(routes(n, "two") == 1, "connected before the start")
        n.docker("run", "-d", "--name", "my-endpoint", "--network", "inner",
                 "busybox", "sleep", "1000")
        check(routes(n, "my-endpoint") == 0, "only the internal network")
        n.docker("network", "disconnect", "inner", "my-endpoint")
        check("inner" not in addresses(n, "my-endpoint"), "it is no balancer")
        n.docker("run", "-d", "--name", "hosts", "--network", "host", "busybox",
                 "sleep", "1000")
        check("egress0" not in devices(n, "hosts"), "it has the host's")
        check_in("cannot be connected to others",
                 n.docker("network", "connect", "outer", "hosts", ok=False))


def test_each_host_has_its_own():
    """A worker creates networks, too, and their names are its own."""
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        for n in (m, w):
            n.swarm("image", "load", "-i", images.busybox(n.dir))
            n.docker("network", "create", "shop")
            n.docker("run", "-d", "--name", "web", "--network", "shop",
                     "--hostname", n.name, "swarm/whoami")
            n.docker("run", "-d", "--name", "box", "--network", "shop",
                     "busybox", "sleep", "1000")
            check_in("Hostname: " + n.name, get(n, "box", "web"))
        ids = {n.docker("network", "inspect", "-f", "{{.Id}}", "shop").strip()
               for n in (m, w)}
        check(len(ids) == 2, ids)
        for n in (m, w):  # not even by their IDs
            others = ids - {n.docker("network", "inspect", "-f", "{{.Id}}",
                                     "shop").strip()}
            check_in("not found", n.docker("run", "--network",
                                           others.pop(), "busybox",
                                           ok=False))
        check(w.docker("network", "ls", *PLAIN).count("shop") == 1, "its own")
        check_in("create swarm networks on a manager",
                 w.docker("network", "create", "-d", "overlay", "x", ok=False))
        w.docker("rm", "-f", "web", "box")
        w.docker("network", "rm", "shop")
        check_in("GET / HTTP/1.1", get(m, "box", "web"))
