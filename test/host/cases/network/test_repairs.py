"""Faults that the cluster repairs automatically. Each repair is an event."""
import json
import time

import data
import net
import routes
from cluster import Cluster, port_open
from node import check, check_in, long, real_timeouts, wait_for
from test_checks import problem, wall
from test_compose_names import deploy
from test_held import Visitor, visit

URL = "https://shop.localhost/"
SLOW_SITE = f"""
x-swarm-meaning: compose
services:
  web:
    image: {data.IMAGE}
    entrypoint: [sh, -c, "sleep 2; httpd -h /etc; sleep 9999"]
    init: true
    ports: ["8099:80"]
    deploy: {{replicas: 2}}
"""


def events(h, kind, action):
    """Returns the attributes of each."""
    said = h.swarm("events", "--since", "1h", "--until", "0s", "--format", "json",
                   "-f", "type=" + kind, "-f", "event=" + action)
    return [json.loads(line)["Actor"]["Attributes"] for line in said.splitlines()]


def repairs(h):
    return [e["repair"] for e in events(h, "node", "repair")]


def test_kernel_settings_are_restored():
    with Cluster(1) as c:
        m = c.hosts[0]
        m.create("--name", "who", "-p", "8080:80", "swarm/whoami")
        bridge = m.inside("ip", "-o", "link", "show", "type", "bridge").split(":")[1].strip()
        m.inside("sysctl", "-w", "net.ipv4.ip_forward=1")  # so that 0 is a change
        check(repairs(m) == [], repairs(m))
        for count, name in enumerate(["ip_forward", f"conf/{bridge}/forwarding",
                                      f"conf/{bridge}/route_localnet"], 1):
            m.inside("sh", "-c", "echo 0 >/proc/sys/net/ipv4/" + name)
            wait_for(name + " is restored", lambda n=count: repairs(m) == n * ["sysctl"], 45)
            wait_for("the port answers", lambda: net.reaches(None, m.ip, 8080) and
                     net.reaches(net.ns_of(m), "127.0.0.1", 8080))
        m.inside("nft", "flush ruleset")
        wait_for("the rules are restored", lambda: "network" in repairs(m))
        # Administrators save the rules, and load them at the next boot.
        m.inside("sh", "-ec", "for what in 'ruleset arp' 'ruleset bridge' 'table swarm_forwarding'; do "
                 "nft list $what; done >/run/saved; unshare -n nft -f /run/saved")


def accepts(h):
    return {port_open(h.ip, port) for port in (80, 443, 8080)}


@long
@real_timeouts
def test_an_isolated_host_refuses_visitors():
    with Cluster(1, 2) as c:
        m, other, bad = c.hosts
        routes.prepare(c)
        m.swarm("update", "--answer-timeout", "5s")
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--constraint", "node.role==manager", "-p", "8080:8000"))
        routes.wait_ready(m)
        undo = wall("input", "udp dport 4789 drop")(bad)
        wait_for("it refuses", lambda: repairs(bad) == ["refuse-visitors"], 90)
        check(accepts(bad) == {False} and accepts(other) == {True}, "only that host refuses")
        wait_for("the problem says so",
                 lambda: "h3 refuses visitors" in problem(m, "overlay-broken")["Cause"])
        said = m.swarm("problems", ok=None)
        check("port-blocked" not in said and "visitors-lost" not in said, said)
        undo()
        wait_for("it accepts", lambda: repairs(bad) == ["refuse-visitors", "accept-visitors"])
        routes.wait_status(bad, URL)

        c.cut([bad], [m, other])
        wait_for("without a leader, it refuses", lambda: len(repairs(bad)) == 3, 90)
        check(accepts(bad) == {False}, "it refuses")
        bad.kill()
        wait_for("the refusal ends with the daemon", lambda: port_open(bad.ip, 443))


@long
def test_the_only_host_of_a_service_keeps_its_visitors():
    """The other hosts could not serve them."""
    with Cluster(1, 2) as c:
        m, _, bad = c.hosts
        m.swarm("update", "--answer-timeout", "5s")
        for name, port, h in ("here", 8080, bad), ("there", 8081, m):
            m.create("--name", name, "-p", f"{port}:80", "--constraint",
                     f"node.hostname=={h}", "swarm/whoami")
        wall("input", "udp dport 4789 drop")(bad)
        wait_for("the host is known to be isolated", lambda: any(
            p["Name"] == bad.name for p in m.ask("GET", "/swarm/problems").json()), 90)
        time.sleep(30)  # until all hosts have noticed it
        check(repairs(bad) == [] and net.reaches(None, bad.ip, 8080, seconds=10), repairs(bad))


@long
@real_timeouts
def test_replicas_are_spread_when_a_host_returns():
    """Their program has no health check, and listens only after a while."""
    with Cluster(1, 1) as c:
        m, w = c.hosts
        data.load(c)
        m.swarm("update", "--answer-timeout", "5s")
        deploy(c, SLOW_SITE)

        def hosts():
            return sorted(t.get("NodeID") for t in m.live("s_web")
                          if t["Status"]["State"] == "running")
        w.power_off()
        wait_for("both run on the manager", lambda: hosts() == [m.id, m.id])
        wait_for("both answer", lambda: not any(visit(None, (m.ip, 8099)) for _ in range(4)))
        with Visitor(visit, None, (m.ip, 8099)) as v:
            w.boot()
            wait_for("they are spread", lambda: hosts() == sorted([m.id, w.id]), 90)
            c.wait_converged()
            time.sleep(3)
        check(v.results and not any(v.results), set(v.results))
        check_in("all replicas were on node h1", events(m, "task", "move")[-1]["reason"])
