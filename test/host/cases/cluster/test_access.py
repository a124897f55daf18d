"""Who reaches a published port: the leader's question, a public host that joins
later, and what an upgrade keeps."""
import json

import firewalls
import net
import releases
from cluster import Cluster, run
from node import SWARM, Unix, check, check_in, long, real_timeouts, wait_for
from provider import public
from releases import LAST
from remedies import follow, follows
from rollouts import OwnCluster

WEB = {"image": "swarm/whoami", "restart": "always", "stop_grace_period": "0s"}


def add_public_address(h):
    """The cluster keeps using the host's private address."""
    firewalls.connect_visitor(h)
    run("ip", "route", "replace", public(h), "via", h.ip, "src", firewalls.VISITOR)
    h.inside("ip", "addr", "add", public(h), "dev", "lo")


def close_to_the_internet(h):
    h.inside("nft", "add table inet own; add chain inet own input { type filter hook input priority 0; }; "
             "add rule inet own input ip saddr != 10.0.0.0/8 iifname eth0 ct state new drop")


def project(**services):
    return json.dumps({"x-protect": False, "services": services}).encode()


def up(m, text, *flags, program=SWARM, **kw):
    return m.command([program, "-H", m.host, "compose", "-p", "shop", "-f", "-", "up", "-d", *flags],
                     stdin=text, stderr=True, **kw)


def open_ports(m):
    return m.ask("GET", "/stacks/shop/risks").json()["OpenToTheInternet"][0]


def wait_open(h, port):
    wait_for(f"the Internet reaches port {port} of {h.name}", lambda: net.reaches(None, public(h), port))


def is_closed(h, port):
    wait_for(f"the private network reaches port {port} of {h.name}", lambda: net.reaches(None, h.ip, port))
    return not net.reaches(None, public(h), port)


@follows("port-unconfirmed")
def test_a_public_host_that_joins_later_opens_no_unconfirmed_port():
    with Cluster(managers=1) as c:
        m, first = c.hosts[0], project(db={**WEB, "ports": ["5432:80"]})
        check("Internet" not in up(m, first), "a private cluster mentions the Internet")
        w = c.host()
        add_public_address(w)
        w.stop()
        w.start()  # it has the address from the start
        w.join(m)
        c.wait_ready()
        check(is_closed(w, 5432), "the port is open on the new host")
        up(m, first)
        check(open_ports(m) == "no ports", "the summary")

        second = project(db={**WEB, "ports": ["5432:80"]}, cache={**WEB, "ports": ["6379:80"]})
        check_in("--accept port:shop_cache:6379/tcp", up(m, second, ok=False))
        check_in("--accept port:shop_db:5433/tcp",
                 m.swarm("service", "update", "-d", "--publish-add", "5433:80", "shop_db", ok=False))
        up(m, second, "--accept", "port:shop_cache:6379/tcp")
        check(open_ports(m) == "6379/tcp (cache)", "the summary")
        wait_open(w, 6379)

        tasks = [t["ID"] for t in m.live("shop_db")]
        follow(m, "port-unconfirmed", "--accept")
        wait_open(w, 5432)
        check(tasks == [t["ID"] for t in m.live("shop_db")], "a task was replaced")
        check_in("No problems", m.swarm("problems"))

        add_public_address(m)
        m.swarm("compose", "-p", "shop", "-f", "-", "run", "-d", "--accept", "port", "-p", "6390:80", "db",
                stdin=second)
        wait_for("the summary has the task", lambda: "6390/tcp (a one-off task of db)" in open_ports(m))


@follows("port-unconfirmed")
def test_a_host_that_gains_a_public_address_opens_no_unconfirmed_port():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        up(m, project(db={**WEB, "ports": ["5432:80"]}))
        add_public_address(m)
        wait_for("the port is closed at the new address", lambda: is_closed(m, 5432))
        follow(m, "port-unconfirmed", "--accept")
        wait_open(m, 5432)


def may_write(m, service):
    pid = m.outer_pid(m.live(service)[0]["Status"]["ContainerStatus"]["PID"])
    http = Unix(f"/proc/{pid}/root/api")
    http.request("GET", "/swarm")
    status = http.getresponse().status
    http.close()
    return status == 200


@long
@real_timeouts
def test_an_upgrade_keeps_ports_and_sockets_until_the_user_ends_that():
    def check_kept(when):
        for h in c.hosts:
            for port in (8080, 8081):
                check(net.reaches(None, public(h), port, seconds=5), f"{when}: port {port} of {h.name} is closed")
        check(may_write(m, "shop_panel"), f"{when}: the socket only reads")

    def restart_panel():
        m.swarm("service", "update", "-q", "--force", "--update-monitor", "100ms", "shop_panel")

    panel = {**WEB, "volumes": ["/var/run/docker.sock:/api:ro"]}
    services = {"web": {**WEB, "ports": ["8080:80"]}, "panel": panel}
    with OwnCluster() as c:
        m = releases.installed(c, LAST)
        for h in c.hosts:
            add_public_address(h)
            close_to_the_internet(h)
        up(m, project(**services), program=m.program)
        m.command([m.program, "-H", m.host, "service", "create", "-q", "--name", "each", "--mode", "global",
                   "--update-monitor", "100ms", "-p", "published=8081,target=80,mode=host", "swarm/whoami"])
        check_kept("before the upgrade")
        containers = c.containers()

        with net.Caller(None, public(c.hosts[1]), 8080, a_second=20, timeout=5) as visitor:
            said = m.swarm("upgrade", "--accept-changes", SWARM)
            c.wait_running(SWARM)
        check(visitor.good and not visitor.bad, f"visitors were refused: {visitor.bad}")
        for part in ("--firewall-bypass", "--socket-writers", "stack shop", "service each"):
            check_in(part, said)
        check_kept("after the upgrade")
        m.swarm("upgrade", "finish", "--accept-changes")
        up(m, project(**services))
        check(open_ports(m) == "8080/tcp (web, by --firewall-bypass)", "the summary")
        check(c.containers() == containers, "a task was replaced")
        info = m.swarm("info")
        for part in ("shop_web:8080/tcp", "each:8081/tcp", "socket-writers: shop_panel"):
            check_in(part, info)

        restart_panel()
        m.stop()
        c.hosts[1].stop()
        c.hosts[1].start()  # without a leader
        check(net.reaches(None, public(c.hosts[1]), 8081, seconds=5), "the host has forgotten the exception")
        m.start()
        c.wait_ready()
        check_kept("after a restart")

        services |= {"new": {**panel, "ports": ["8082:80"]}}
        check_in("closes port 8082/tcp", up(m, project(**services), "--accept", "port"))
        check(is_closed(m, 8082), "a new port bypasses the firewall")
        check(not may_write(m, "shop_new"), "a new service writes")

        m.swarm("update", "--firewall-bypass", "each:8081/tcp", "--socket-writers", "")
        for h in c.hosts:
            wait_for("the firewall applies", lambda h=h: is_closed(h, 8080))
            wait_open(h, 8081)
        restart_panel()
        check(not may_write(m, "shop_panel"), "the socket still writes")
