"""Visitors reach a host that is alive: DNS records, and load balancers."""
import contextlib
import json
import os
import subprocess
import time
from ipaddress import ip_address, ip_network

import frozen
import routes
from acme import HERE, A, Zone
from cluster import BRIDGE, NET, Cluster, run
from node import SWARM, Meanwhile, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows, listed
from rollouts import OwnCluster, wait_end

HOST = "shop.example.com"
URL = f"http://{HOST}/"
ROUTE = f"{HOST}:8000,tls=off"


@long
@real_timeouts
@follows("dns-record-dead")
def test_a_record_of_a_dead_or_removed_host_is_a_problem():
    with Cluster() as c, Zone() as zone:
        c.build(1, 1)
        m, w = routes.prepare(c), c.hosts[1]
        zone.records[HOST, A] = w.ip
        routes.app(m, "web", ROUTE, flags=("--constraint", "node.role==manager"))
        routes.wait_ready(m)
        wait_for("the checklist knows the record", lambda: "point directly to hosts"
                 in m.swarm("doctor", ok=None), 60)
        check(listed(m, "dns-record-dead") == [], "a false alarm")
        said = m.swarm("node", "rm", w.name, ok=False)
        check(0 <= said.find(f"record {w.ip} of {HOST}") < said.find("is not down"), said)
        w.power_off()
        wait_for("the problem", lambda: listed(m, "dns-record-dead"), 60)
        status = m.swarm("status", ok=None)
        check(w.ip in status and "Sites up" not in status, status)
        first = m.ask("DELETE", f"/nodes/{w.id}?warn=true")
        check(first.status == 202 and w.ip in first.json()["Warnings"][0] and m.node(w), first.body)
        said = m.swarm("node", "rm", w.name, stderr=True)
        check(said.count(f"record {w.ip} of {HOST}") == 1 and not m.node(w), said)
        with by_hand(m, "dns-record-dead", f"delete the records of {w.ip}") as problem:
            check_in("was removed", problem["Cause"])
            zone.records[HOST, A] = m.ip


@long
@real_timeouts
def test_split_dns_raises_no_false_alarm():
    """The hosts' resolver has other records than the zone's server. One name is public,
    and its internal record is outdated. The other has an internal gateway."""
    public, inner = NET + "253", "wiki.example.com"
    with Cluster() as c, Zone() as resolver:
        run("ip", "addr", "add", public + "/24", "dev", BRIDGE)
        c.build(1, 1)
        m, w = routes.prepare(c), c.hosts[1]
        resolver.records.update({("ns.example.com", A): public, (HOST, A): w.ip, (inner, A): HERE})
        with Zone(public) as zone:
            zone.records[HOST, A] = m.ip
            routes.app(m, "web", ROUTE, f"{inner}:8000,tls=off",
                       flags=("--constraint", "node.role==manager"))
            wait_for("the checklist knows the public record", lambda: f"name {HOST} has"
                     in m.swarm("doctor", ok=None), 60)
            w.power_off()
            wait_for("the host is down", lambda: m.node(w)["Status"]["State"] == "down", 60)
            for step in "down", "removed":
                time.sleep(12)  # a dead record is looked up every 10 s
                check(listed(m, "dns-record-dead") == [], f"a false alarm when the host is {step}")
                if step == "down":
                    check("record" not in m.swarm("node", "rm", w.name, stderr=True), "a warning")
            check_in("No problems", m.swarm("status"))


@contextlib.contextmanager
def balancer(c):
    """It neither retries nor is it a trusted proxy, so only its checks reveal it."""
    with open(f"{c.dir}/balancer.cfg", "w") as f:
        f.write("defaults\n mode http\n retries 0\n timeout connect 2s\n"
                " timeout client 5m\n timeout server 5m\n"
                f"listen shop\n bind {HERE}:80\n option httpchk GET /.well-known/swarm/health\n")
        f.writelines(f" server {h.name} {h.ip}:80 check inter 1s\n" for h in c.hosts)
    with subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", f.name]) as haproxy:
        try:
            routes.wait_status(HERE, URL)
            time.sleep(13)  # the proxies read their counters every 10 s
            yield
        finally:
            haproxy.terminate()


class Visitors(Meanwhile):
    def __init__(self, url):
        super().__init__()
        self.url, self.answers = url, []

    def run(self):
        while not self.done.wait(0.05):
            try:
                self.answers.append(routes.get(HERE, self.url, body=b"x").status)
            except OSError as e:
                self.answers.append(e)


@contextlib.contextmanager
def no_request_fails(what, path=""):
    with Visitors(URL + path) as visitors:
        yield
        time.sleep(2)
    lost = [a for a in visitors.answers if a != 200]
    check(visitors.answers and not lost, f"{what}: {lost} of {len(visitors.answers)}")


def shop(c, workers):
    c.build(1, workers)
    m = routes.prepare(c)
    routes.app(m, "web", ROUTE, flags=("--constraint", "node.role==manager"))
    routes.wait_ready(m)
    return m


@long
def test_a_reboot_and_a_shutdown_fail_no_request_behind_a_load_balancer():
    with OwnCluster() as c:
        m = shop(c, 2)
        first, drained = c.hosts[1:]
        m.swarm("node", "drain", drained.name)
        with balancer(c):
            with no_request_fails("a reboot"), routes.Load([first], URL + "sleep/25") as slow:
                m.swarm("node", "reboot", "--detach", first.name)
                wait_for("its check fails", lambda: routes.get(
                    first, URL + ".well-known/swarm/health").status == 503, 30)
                slow.done.set()
                wait_for("it reboots", lambda: os.path.exists(first.run + "/off"), 90)
                first.power_off()
            check(slow.count and not slow.failures, slow.failures)
            first.boot()
            wait_end(m, "reboot")
            routes.wait_status(first, URL + ".well-known/swarm/health")
            for host in first, drained:
                with no_request_fails(f"a shutdown of {host.name}"):
                    host.inside(SWARM, "host-down", "--run", host.run)
                    host.power_off()


@long
def test_a_removal_fails_no_request_behind_a_load_balancer():
    with Cluster() as c:
        m = shop(c, 2)
        with balancer(c):
            with no_request_fails("node rm"):
                m.swarm("node", "rm", "--force", c.hosts[1].name)
                c.hosts[1].power_off()
            with no_request_fails("leave"):
                c.hosts[2].swarm("leave")
                c.hosts[2].power_off()


def test_the_proxies_call_from_the_range_that_info_prints():
    def peers():
        return {routes.seen(h, URL)["source"].removeprefix("::ffff:") for h in c.hosts}

    with Cluster() as c:
        m = shop(c, 1)
        subnet = m.swarm("network", "inspect", "-f", "{{(index .IPAM.Config 0).Subnet}}",
                         "ingress").strip()
        check_in(f"Proxy Source: {subnet}", m.swarm("info"))
        seen = peers()
        check(all(ip_address(p) in ip_network(subnet) for p in seen), (seen, subnet))
        m.swarm("update", "--proxy-source", "host")
        wait_for("the hosts' addresses", lambda: all(
            p.endswith(".1") and ip_address(p) not in ip_network(subnet) for p in peers()))


def proxies(c):
    return [routes.seen(h, URL)["source"] for h in c.hosts]


def routed_service(c):
    """Returns the addresses from which the proxies call. Their image is too large to keep."""
    m = routes.prepare(c)
    routes.app(m, "web", ROUTE, flags=("--constraint", "node.role==manager", "-p", "8080:8000",
                                       "-p", "mode=host,published=9090,target=9000"))
    routes.wait_ready(m)
    trusted = proxies(c)
    image = m.swarm("image", "inspect", "-f", "{{.Id}}", routes.IMAGE).strip()
    m.swarm("update", "--proxy-image", "localhost/absent:1", "--proxy-constraint", "node.labels.none==x")
    for h in c.hosts:
        wait_for(f"{h} lacks the image", lambda h=h: h.swarm("image", "rm", "-f", image, ok=None) and
                 image not in h.swarm("image", "ls", "-aq", "--no-trunc"))
    return trusted


@long
def test_an_upgrade_keeps_the_proxies_address_and_takes_it_from_visitors():
    def source_at(address, port, call=run):
        return json.loads(call("curl", "-gsS", "--noproxy", "*", "--retry", "5", "--retry-all-errors",
                               f"http://{address}:{port}/"))["source"]

    with frozen.cluster("0.6.0", routed_service, workers=1) as (c, trusted):
        m, w = routes.prepare(c), c.hosts[1]
        m.swarm("update", "--proxy-constraint", "node.labels.none!=x")
        run("ip", "addr", "add", "2001:db8::fe/64", "dev", BRIDGE, "nodad")
        m.inside("ip", "addr", "add", "2001:db8::1/64", "dev", "eth0", "nodad")
        for h in c.hosts:
            routes.wait_status(h, URL)
        check_in("Proxy Source: host", m.swarm("info"))
        check(proxies(c) == trusted, (proxies(c), trusted))
        for port in 8080, 9090:
            wait_for(f"a visitor of port {port} has another address",
                     lambda port=port: source_at("[2001:db8::1]", port) not in trusted)
            for own in "[::1]", "[2001:db8::1]":  # a web server on the host itself
                check(source_at(own, port, m.inside) == trusted[0], (own, port))

        w.stop()
        w.power_off()
        w.boot()
        routes.wait_status(w, URL)
        check(proxies(c) == trusted, (proxies(c), trusted))
        m.inside("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=1")
        m.inside("ip", "neigh", "flush", "all")
        check(source_at("[2001:db8::1]", 8080) not in trusted, "with arp_ignore")
