"""Existing processes that are connected to networks, such as containers of
other runtimes or a shell in a network namespace."""
import os
import signal

import net
from cluster import Cluster
from net import Server, Stream, overlay, reaches, resolve
from node import check, real_timeouts, wait_for


class Process:
    """A sleeping process on a host, in its own network namespace."""

    def __init__(self, host):
        self.host = host
        self.id = host.inside("sh", "-c", "unshare -n setsid sleep 10000 "
                              ">/dev/null 2>&1 & echo $!").strip()
        wait_for("it is in its namespace", self.find)
        self.pid = self.find()
        self.ns = f"/proc/{self.pid}/ns/net"

    def find(self):
        pid = self.host.outer_pid(self.id)
        if pid and os.stat(f"/proc/{pid}/ns/net").st_ino != \
                os.stat(net.ns_of(self.host)).st_ino:
            return pid
        return None

    def devices(self):
        out = net.in_ns(self.ns, "ip", "-o", "link")
        return [l.split()[1].split("@")[0].rstrip(":")
                for l in out.splitlines()]

    def address(self, network):
        """Returns its address on a network, according to its host."""
        m = self.host.cluster.leader()
        for t in m.ask("GET", '/tasks?filters={"runtime":["attachment"]}'
                       ).json():
            at = t["NetworksAttachments"][0]
            if t["NodeID"] == self.host.id and \
                    at["Network"]["Spec"]["Name"] == network and \
                    t["Spec"]["NetworkAttachmentSpec"]["ContainerID"] == \
                    self.id:
                return at["Addresses"][0].split("/")[0]
        return None

    def end(self):
        os.kill(self.pid, signal.SIGKILL)


def beside(p):
    """Starts another process in the same namespace and returns its ID."""
    id_ = p.host.inside("sh", "-c", f"nsenter -t {p.id} -n setsid sleep "
                        "10000 >/dev/null 2>&1 & echo $!").strip()

    def there():
        pid = p.host.outer_pid(id_)
        return pid and os.stat(f"/proc/{pid}/ns/net").st_ino == \
            os.stat(p.ns).st_ino
    wait_for("it is beside it", there)
    return id_


def calls(p, name):
    """Returns the response of a service by name, or None if there is none yet.
    """
    ips = resolve(p.ns, name)
    return reaches(p.ns, ips[0]) if ips else None


def connect(p, network, *flags, ok=True):
    return p.host.swarm("network", "connect", *flags, network, p.id, ok=ok)


def is_as_before(p):
    check(p.devices() == ["lo"], f"devices {p.devices()}")
    check("table" not in net.in_ns(p.ns, "nft", "list", "ruleset"), "rules")


def on_each_host(c):
    """A process on any node, manager or worker, reaches services by name and
    can be reached by its alias, until it is disconnected."""
    m = c.hosts[0]
    m.swarm("network", "create", "--attachable", "open")
    m.create("--name", "who", "--network", "open", "--replicas", "2",
             "swarm/whoami", wait=False)
    who = net.tasks(c, "who", 2)[0]
    for h in c.hosts:
        p = Process(h)
        connect(p, "open", "--alias", f"on-{h.name}")
        vip = net.vip(m, "who", "open")
        check(resolve(p.ns, "who", seconds=5) == [vip], "its VIP")
        for ip in (vip, who.ips["open"]):
            wait_for(f"{ip} answers", lambda p=p, ip=ip: reaches(p.ns, ip))
        wait_for("its alias is known", lambda p=p, h=h: resolve(
            who.ns, f"on-{h.name}") == [p.address("open")])
        with Server(p.ns, 9000), Stream("to it", who.ns, p.address("open"),
                                        9000) as s:
            s.fine("a stream to a process")
        p.host.swarm("network", "disconnect", "open", p.id)
        is_as_before(p)
        wait_for("its alias is gone", lambda h=h: not resolve(
            who.ns, f"on-{h.name}", seconds=0.2))
        p.end()
    m.swarm("service", "rm", "who")


def survives(c):
    """When the daemon is killed, stopped and restarted, open connections lose
    no data, and the process can still be disconnected."""
    h = c.hosts[1]
    p, q = Process(h), Process(c.hosts[2])
    connect(p, "open")
    connect(q, "open")
    with Server(q.ns, 9000), Stream("a stream", p.ns, q.address("open"),
                                    9000) as s:
        s.fine("nothing")
        h.kill()
        s.fine("kill -9")
        h.start()
        s.fine("a start")
        h.stop()
        h.start()
        s.fine("a restart")
        c.wait_ready()
        check(p.address("open"), "it is still known")
    h.swarm("network", "disconnect", "open", p.id)
    is_as_before(p)
    p.end()
    q.end()


def ends(c):
    """When a process ends, nothing of its connection is left, even if its
    daemon was not running."""
    m, _, h = c.hosts
    m.swarm("network", "create", "--attachable", "brief")
    for away in (False, True):
        p, q = Process(h), Process(h)
        beside_q = beside(q)
        ns = f"/proc/{h.outer_pid(beside_q)}/ns/net"
        connect(p, "brief")
        said = m.swarm("network", "rm", "brief", ok=False)
        check(f"is in use by process {p.id} of node {h.name}" in said, said)
        connect(q, "brief")
        if away:
            h.kill()
        p.end()
        q.end()
        if away:
            h.start()
        wait_for("they are forgotten", lambda p=p, q=q: not p.address(
            "brief") and not q.address("brief"))
        wait_for("who is left in a namespace is as before", lambda ns=ns:
                 "swarm" not in net.in_ns(ns, "ip", "link") +
                 net.in_ns(ns, "nft", "list", "ruleset"))
        h.inside("kill", beside_q)
    wait_for("its host is not on it any more", lambda: m.ask(
        "GET", "/networks/brief").json()["Peers"] == [])
    m.swarm("network", "rm", "brief")


def on_two_networks(c):
    """A process on two networks can resolve the names of both. After it is
    disconnected from one, those of the other still work."""
    m, h, _ = c.hosts
    m.swarm("network", "create", "--attachable", "--internal", "second")
    for network in ("open", "second"):
        m.create("--name", "in-" + network, "--network", network,
                 "swarm/whoami")
    p = Process(h)
    for network in ("open", "second"):
        connect(p, network)
    for network in ("open", "second"):
        wait_for(network, lambda name="in-" + network: calls(p, name))
    h.swarm("network", "disconnect", "open", p.id)
    wait_for("the other one is answered", lambda: resolve(
        p.ns, "in-second") and not resolve(p.ns, "in-open"))
    wait_for("and reached", lambda: calls(p, "in-second"))
    h.swarm("network", "disconnect", "second", p.id)
    is_as_before(p)
    p.end()
    m.swarm("service", "rm", "in-open", "in-second")


def beside_docker(c):
    """An existing DNS server at 127.0.0.11, as in Docker's containers, still
    answers for all other names, also after the process is disconnected."""
    m, h, _ = c.hosts
    m.create("--name", "who", "--network", "open", "swarm/whoami")
    p = Process(h)
    net.in_ns(p.ns, "ip", "link", "set", "lo", "up")
    net.in_ns(p.ns, "nft", "add table ip nat; add chain ip nat OUTPUT { type "
              "nat hook output priority -100; }; add rule ip nat OUTPUT ip "
              "daddr 127.0.0.11 udp dport 53 dnat to 127.0.0.11:5300")
    with net.Names(p.ns, "127.0.0.11", 5300, {"other": "192.0.2.7"}):
        check(resolve(p.ns, "other", seconds=5) == ["192.0.2.7"], "before")
        connect(p, "open")
        check(resolve(p.ns, "who", seconds=5) ==
              [net.vip(m, "who", "open")], "a service")
        check(resolve(p.ns, "other", seconds=5) == ["192.0.2.7"], "meanwhile")
        h.swarm("network", "disconnect", "open", p.id)
        check(resolve(p.ns, "other", seconds=5) == ["192.0.2.7"], "afterwards")
        check(not resolve(p.ns, "who"), "no service")
    p.end()
    m.swarm("service", "rm", "who")


def misuse(c):
    """Invalid connections are rejected with the reason and change nothing."""
    m, h, _ = c.hosts
    overlay(m, "closed")
    m.create("--name", "who", "--constraint", f"node.hostname=={h.name}",
             "swarm/whoami")
    who = net.tasks(c, "who", 1)[0]
    p = Process(h)
    child = beside(p)
    connect(p, "open")
    pid = str(who.json["Status"]["ContainerStatus"]["PID"])
    for network, process, why in (
            ("closed", p.id, "network closed not manually attachable"),
            ("host", p.id, "network host not manually attachable"),
            ("nowhere", p.id, "network nowhere not found"),
            ("open", p.id, "already exists in network open"),
            ("open", child, f"shares its network with process {p.id}"),
            ("open", "1", "process 1 uses the network of the host"),
            ("open", "99999999", "no process 99999999"),
            ("open", "nobody", "No such container: nobody"),
            ("open", pid, "is in the network of a service's container"),
            ("open", f"who.1.{who.id}", "is a container of service who")):
        said = h.swarm("network", "connect", network, process, ok=False)
        check(why in said, said)
    said = h.swarm("network", "disconnect", "closed", p.id, ok=False)
    check("is not connected to network closed" in said, said)
    h.swarm("network", "disconnect", "--force", "closed", p.id)
    check(reaches(p.ns, p.address("open")) is None, "nobody listens")
    wait_for("only one is connected", lambda: len(m.ask(
        "GET", '/tasks?filters={"runtime":["attachment"]}').json()) == 1)
    p.end()
    h.inside("kill", child)
    m.swarm("service", "rm", "who")


def leaves(c):
    """When a host leaves the swarm, its processes are disconnected."""
    h = c.hosts[2]
    p = Process(h)
    connect(p, "open")
    h.swarm("leave")
    wait_for("it is off", lambda: p.devices() == ["lo"])
    is_as_before(p)
    said = connect(p, "open", ok=False)
    check("This node is not a swarm manager" in said, said)
    p.end()


SCENARIOS = [on_each_host, survives, ends, on_two_networks, beside_docker,
             misuse, leaves]


@real_timeouts
def test_processes():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=1, workers=2) as c:
        net.each_of(c, SCENARIOS)
