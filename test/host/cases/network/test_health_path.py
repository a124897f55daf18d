"""A proxy's health path, and the hosts' probes of each other's public addresses."""
import time

import routes
from acme import A, Zone
from cluster import Cluster
from node import check, check_in, long, real_timeouts, wait_for
from remedies import listed

HOST = "shop.example.com"
URL = f"http://{HOST}/"
HEALTH = URL + ".well-known/swarm/health"


def health(*hosts):
    return [routes.get(h, HEALTH).status for h in hosts]


def stays_healthy(seconds, *hosts):
    until = time.time() + seconds
    while time.time() < until:
        routes.equal(health(*hosts), [200] * len(hosts))
        time.sleep(0.5)


def shop(c, workers, on=0, newer=True):
    c.build(1, workers)
    m = routes.prepare(c, newer)
    routes.app(m, "web", f"{HOST}:8000,tls=off",
               flags=("--constraint", f"node.hostname=={c.hosts[on].name}"))
    routes.wait_ready(m)
    return m


def drop(host, *rules):
    host.inside("nft", "add table inet wall; flush table inet wall; add chain inet wall in "
                "{ type filter hook input priority 0; }" +
                "".join(f"; add rule inet wall in {rule} drop" for rule in rules))


def stopped_daemons(newer):
    with Cluster() as c:
        m, w = shop(c, 1, newer=newer), c.hosts[1]
        w.kill()
        stays_healthy(10, m, w)  # a restart
        wait_for("the proxy without a daemon fails", lambda: health(m, w) == [200, 503], 30)
        routes.wait_status(w, URL)
        m.kill()
        wait_for("no proxy is more current", lambda: health(w) == [200], 15)
        stays_healthy(25, m, w)
        m.start()
        wait_for("the cluster goes on", lambda: health(m, w) == [200, 503], 30)
        w.start()
        routes.wait_status(w, HEALTH)


@long
@real_timeouts
def test_a_proxy_without_a_daemon_fails_its_check_only_while_the_cluster_works():
    stopped_daemons(newer=True)


@long
@real_timeouts
def test_the_same_with_the_oldest_haproxy():
    stopped_daemons(newer=False)


@long
@real_timeouts
def test_a_host_that_lost_only_its_session_fails_its_check_but_its_site_is_up():
    with Cluster() as c:
        m, w = shop(c, 1, on=1), c.hosts[1]
        m.swarm("service", "update", "-d", "--reschedule-after", "10m", "web")
        drop(w, "tcp sport 2377", "tcp dport 2377")
        wait_for("the leader tells it", lambda: health(m, w) == [200, 503], 90)
        routes.wait_status(m, URL)
        wait_for("the site is up", lambda: f"Sites up: {HOST}" in m.swarm("status", ok=None), 30)
        m.kill()
        wait_for("a lost quorum fails no check", lambda: health(w) == [200], 30)


@long
@real_timeouts
def test_an_address_is_dead_only_if_it_fails_while_others_answer():
    with Cluster() as c, Zone() as zone:
        m, w = shop(c, 2), c.hosts[2]
        zone.records[HOST, A] = [h.ip for h in c.hosts]
        others = "ip saddr { %s } tcp dport { 80, 443 }" % ", ".join(h.ip for h in c.hosts)
        for h in c.hosts:
            drop(h, others)
        wait_for("the records are known", lambda: "point directly to hosts"
                 in m.swarm("doctor", ok=None), 90)
        time.sleep(25)  # three probes fail
        check(listed(m, "dns-record-dead") == [], "a false alarm")
        for h in c.hosts[:2]:
            drop(h)
        # The hosts notice at different times that the other two answer again.
        cause = f"{HOST}: the A record {w.ip} points to {w.name}, which does not answer"
        wait_for("the problem", lambda: [p["Cause"].startswith(cause)
                                         for p in listed(m, "dns-record-dead")] == [True], 60)
        check_in("Sites down for some visitors", m.swarm("status", ok=None))
        routes.equal(health(*c.hosts), [200] * 3)
        drop(w)
        wait_for("it answers again", lambda: not listed(m, "dns-record-dead"), 30)
        check(not any(h.ip in routes.log(m) for h in c.hosts[1:]), routes.log(m))
