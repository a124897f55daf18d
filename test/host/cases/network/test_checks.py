"""The checks that each node repeats. The test's own namespace is the world
outside. test_silence.py puts many more faults into it."""
import json
import os
import signal
import time

import net
import routes
from cluster import NET, Cluster
from node import Failed, check, check_in, in_time, long, real_timeouts, timed, wait_for
from remedies import by_hand, follows
from test_address import IP, create, holder, listed

URL = "https://shop.localhost/"
WALL = "add table inet wall; add chain inet wall {0} {{ type filter hook {0} " \
    "priority 0; }}; add rule inet wall {0} {1}"


def problem(m, kind):
    return wait_for(f"the problem {kind}", lambda: next(
        (p for p in m.ask("GET", "/swarm/problems").json()
         if isinstance(p, dict) and p["Kind"] == kind), None))


def wait_well(m):
    wait_for("no problems", lambda: m.ask("GET", "/swarm/problems").json() == [])


def promises(m):
    """Returns {(kind, name): promise}."""
    rows = m.swarm("problems", "--all", "--format", "json", ok=None).splitlines()
    return {(p["Kind"], p["Name"]): p for p in map(json.loads, rows)}


def apply_remedy(h, p):
    h.inside("sh", "-c", p["Remedy"].split(": ", 1)[1].split("; ")[0])


def test_each_promise_is_listed_with_its_evidence():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000")
        want = [("host", "h1"), ("proxy", "h1"), ("routes", "web")]
        wait_for("they are proved", lambda: all(
            promises(m).get(key, {}).get("State") == "proved" for key in want))
        said = m.swarm("problems", "--all")
        check_in("its routes respond", said)
        check(said.endswith("\nNo problems.\n"), said)
        check(m.swarm("problems", "-aq", "-f", "kind=host") == f"host/{m.id}\n",
              "the key")
        check("swarm.invalid" not in routes.log(m), "its own requests are logged")


@long
@real_timeouts
def test_a_blocked_port_stays_a_problem_until_it_answers():
    """Neither a restart of the daemon nor a new leader forgets it."""
    with Cluster(3) as c:
        m, (blocked, other) = c.leader(), c.followers()
        m.create("--name", "who", "-p", "8080:80", "swarm/whoami")
        blocked.inside("nft", WALL.format("forward", "iifname eth0 drop"))
        p = problem(m, "port-blocked")
        check_in(f"the firewall of {blocked} drops connections to TCP port 8080",
                 p["Cause"])
        check(promises(m)["ports", blocked.name]["State"] == "broken", "promise")
        wait_for("it is stored", lambda: "Since" in problem(m, "port-blocked"))
        for h in blocked, m:
            h.kill()
            h.start()
            c.wait_ready()
            check("port-blocked" in other.swarm("problems", ok=False), "forgotten")
        apply_remedy(blocked, p)
        check(net.reaches(None, blocked.ip, 8080), "the remedy does not work")
        wait_well(other)


@long
@real_timeouts
def test_a_firewall_that_admits_only_some_callers_is_no_problem():
    def proved_at():
        """Just after its start, a daemon may know of no port to check."""
        return promises(m).get(("ports", w.name), {}).get("ProvedAt", "")
    with Cluster(1, 1) as c:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "shop.localhost:8000")
        routes.wait_ready(m)
        w.inside("nft", WALL.format(
            "input", f"tcp dport 443 ip saddr != {NET}254 drop"))
        check_in("one connection", problem(m, "port-blocked")["Remedy"])
        routes.wait_status(w, URL)
        wait_well(m)
        w.stop()
        w.start()
        began = wait_for("a check", proved_at)
        for _ in range(3):
            began = wait_for("another check", lambda began=began: (
                at := proved_at())[:18] > began[:18] and at)
            check("port-blocked" not in m.swarm("problems", ok=None), "again")


def stop_haproxy(h):
    pid = h.outer_pid(int(h.inside("pgrep", "-u", "99")))
    os.kill(pid, signal.SIGSTOP)
    return lambda: os.kill(pid, signal.SIGCONT)


def wall(hook, rule):
    def put(h):
        h.inside("nft", WALL.format(hook, rule))
        return lambda: h.inside("nft", "delete table inet wall")
    return put


@long
@timed
def test_a_host_that_cannot_serve_gives_up_the_address():
    with Cluster(1, 1) as c:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--constraint", "node.role==manager"))
        routes.wait_ready(m)
        create(c, IP)
        for name, inject in {
                "a proxy that hangs": stop_haproxy,
                "a firewall": wall("input", "tcp dport 443 drop"),
                "a firewall of the address": wall("input", f"ip daddr {IP} drop"),
                "no way to the tasks": wall("input", 'iifname "swarm*" drop'),
                "no VXLAN": wall("input", "udp dport 4789 drop")}.items():
            listed(m, "Candidates", "2/2")
            m.swarm("address", "move", "web", w.name)
            routes.wait_status(IP, URL)
            undo, began = inject(w), time.monotonic()
            try:
                holder(c, but=w, seconds=30)
            except Failed as e:
                raise Failed(f"{name}: {e}") from e
            took = time.monotonic() - began
            routes.wait_status(IP, URL)
            # The address moves without the leader, which learns of it later.
            listed(m, "Candidates", "1/2")
            undo()
            print(f"# {name}: {took:.1f} s")
            check(in_time(took, 3), f"{name}: {took:.1f} s")


@long
def test_a_proxy_that_hangs_is_replaced():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000")
        routes.wait_ready(m)
        first = routes.proxy_of(m)
        stop_haproxy(m)
        wait_for("it is said to hang",  # a change may have failed before that
                 lambda: "HAProxy hangs" in problem(m, "proxy-failing")["Cause"])
        wait_for("another proxy runs", lambda: routes.proxy_of(m) not in (first, ""))
        routes.wait_status(m, URL)
        wait_for("only its end is a problem", lambda: m.swarm(
            "problems", "-q", ok=None).split() == [f"proxy-crashed/{m.id}"])


@long
@follows("proxy-outdated")
@real_timeouts
def test_a_guard_is_not_called_done_while_a_host_lacks_it():
    with Cluster(1, 1) as c:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--constraint", "node.role==manager"))
        routes.wait_ready(m)
        guard = ("service", "update", "-q", "--route-add",
                 "shop.localhost:8000,allow=192.0.2.1", "web")
        w.stop()
        check_in(f"{w}: its daemon is down", m.swarm(*guard, ok=False))
        check(routes.get(w, URL).status == 200, "the host has no old rules")
        with by_hand(m, "proxy-outdated", "start its daemon"):
            w.start()
        m.swarm(*guard)
        for h in c.hosts:
            check(routes.get(h, URL).status == 403, f"{h} lets it pass")
        w.power_off()
        unguard = "service", "update", "-q", "--route-add", "shop.localhost:8000", "web"
        check_in('would lose its access rule "allow"', m.swarm(*unguard, ok=False))
        m.swarm(*unguard, "--route-rm", "shop.localhost")


def cpu_seconds(h):
    """Of swarm's processes and HAProxy."""
    return h.cpu_ms(*h.inside("pgrep", "-x", "haproxy").split()) / 1000


def raft_index(m):
    return next(line for line in m.ask("GET", "/metrics").body.decode().splitlines()
                if line.startswith("swarm_raft_commit"))


@long
@timed
def test_an_idle_cluster_pays_little_and_writes_nothing():
    with Cluster(3) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--replicas", "6", "-p", "8080:8000"), count=6)
        routes.wait_ready(m)
        create(c, IP)
        wait_for("all is proved", lambda: all(
            p["State"] == "proved" for p in promises(m).values()))
        index, before = raft_index(m), [cpu_seconds(h) for h in c.hosts]
        time.sleep(60)  # the time that is measured
        shares = [(cpu_seconds(h) - was) / 60 for h, was in zip(c.hosts, before)]
        print("# shares of a core:", *(f"{s:.2%}" for s in shares))
        check(raft_index(m) == index, "the managers have written")
        check(in_time(max(shares), 0.01), shares)
