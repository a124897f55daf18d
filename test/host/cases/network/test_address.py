"""Floating addresses. The test's own namespace is the router and the client.
test/bench/address.py has the times."""
import contextlib
import http.client
import http.server
import os
import signal
import socket
import threading
import time

import images
import net
import releases
import routes
from cluster import BRIDGE, NET, Cluster, DiskCluster, run
from node import check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from test_backup import back_up

IP, IP6 = NET + "50", "fd00:9::50"


def holders(c, ip=IP, on_lo=False):
    return [h for h in c.hosts if h.holder and any(
        (line.split()[1] == "lo") == on_lo for line in
        h.inside("ip", "-o", "addr", "show", "to", ip).splitlines())]


def holder(c, but=None, ip=IP, seconds=None):
    def one():
        found = holders(c, ip)
        return len(found) == 1 and found[0] is not but and found[0]
    return wait_for("one host has the address", one, seconds)


def listed(m, column, text):
    wait_for(f"{column} is {text}", lambda: text in m.swarm(
        "address", "ls", "--format", "{{.%s}}" % column))


def has_problem(m, kind, text=""):
    return any(p["Kind"] == kind and text in p["Cause"]
               for p in m.ask("GET", "/swarm/problems").json())


def create(c, *args, to=None):
    m = c.hosts[0]
    m.swarm("address", "create", "web", *args)
    listed(m, "Candidates", f"{len(c.hosts)}/")
    if to:
        m.swarm("address", "move", "web", to.name)
    return m


def is_announced(h, *ips):
    """The client's cache follows without any traffic of the client."""
    for ip in ips:
        wait_for(f"{ip} is at {h}", lambda ip=ip: f":00:{h.number:02x} " in
                 run("ip", "neigh", "show", ip), 20)


def stays(c, h, seconds, ip=IP):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check(holders(c, ip) == [h], f"{h} no longer has it alone")


def answers(*ips):
    for ip in ips:
        wait_for(f"{ip} answers", lambda ip=ip: net.reaches(None, ip, 8080))


def add_ipv6(c):
    run("ip", "addr", "add", "fd00:9::fe/64", "dev", BRIDGE, "nodad")
    for h in c.hosts:
        h.inside("ip", "addr", "add", f"fd00:9::{h.number}/64", "dev", "eth0",
                 "nodad")


def cut_off(h):
    """The host keeps its carrier. Its port must not answer for the router."""
    run("ip", "link", "set", f"sw-{h}", "arp", "off", "nomaster")


@real_timeouts
def test_it_floats():
    """It carries published ports, moves on request and in a drain, stays
    through a restart, and survives the only manager of two hosts."""
    with DiskCluster(1, 1) as c:
        add_ipv6(c)
        w = c.hosts[1]
        m = create(c, IP, IP6, to=w)
        m.swarm("service", "create", "-d", "--name", "who", "--constraint",
                "node.role==worker", "-p", f"{IP}:8080:80", "-p",
                f"[{IP6}]:8080:80", "swarm/whoami")
        answers(IP, IP6)
        check(not net.reaches(None, w.ip, 8080), "open at the host's address")
        m.swarm("address", "move", "web", m.name)
        is_announced(m, IP, IP6)
        answers(IP, IP6)
        m.swarm("node", "drain", m.name)
        check(holders(c) == [w], "the drain has left it")
        check_in("is drained", m.swarm("address", "move", "web", m.name,
                                       ok=False))
        m.swarm("node", "activate", m.name)
        listed(m, "Candidates", "2/2")
        m.swarm("address", "move", "web", m.name)
        m.kill()
        stays(c, m, 0.7)
        m.start()
        stays(c, m, 0.5)
        m.power_off()
        is_announced(holder(c), IP, IP6)
        answers(IP, IP6)
        m.boot()
        listed(m, "Holder", w.name)
        m.swarm("address", "rm", "web")
        wait_for("it is gone", lambda: not holders(c) + holders(c, IP6))


@long
@real_timeouts
def test_it_needs_no_manager():
    """Also after a boot of all candidates, and at their shutdown."""
    with DiskCluster(1, 2) as c:
        m, a, b = c.hosts
        create(c, IP, to=a)
        stays(c, a, 6)  # nodes store their networks and peers after 5 s
        for h in c.hosts:
            h.power_off()
        a.boot()
        check(holder(c) is a, "the first host has it")
        b.boot()
        wait_for("it may expire", lambda: "dynamic" in a.inside("ip", "addr"))
        os.kill(a.pid, signal.SIGPWR)
        holder(c, but=a, seconds=5)
        m.boot()
        listed(m, "Holder", b.name)
        b.swarm("leave")
        check(holder(c, but=b, seconds=5) is m, "it has left with the node")


def survives_faults(c, ip):
    a = c.hosts[1]
    m = create(c, ip, to=a)
    a.pause()
    stays(c, a, 5, ip)
    a.resume()
    a.stop()
    a.start()
    stays(c, a, 1, ip)
    a.inside("ip", "addr", "flush", "to", ip)
    check(holder(c, ip=ip, seconds=2) is a, "it is restored")
    cut_off(c.hosts[2])
    stays(c, a, 2, ip)
    run("ip", "link", "set", "sw-h3", "master", BRIDGE)
    for seconds in (1, 8):
        cut_off(a)
        wait_for("another takes it", lambda: len(holders(c, ip)) == 2)
        time.sleep(seconds)
        run("ip", "link", "set", f"sw-{a}", "master", BRIDGE)
        a = holder(c, but=a, ip=ip, seconds=1)
        stays(c, a, 1, ip)
        listed(m, "Holder", a.name)
    run("ip", "link", "set", f"sw-{a}", "down")
    holder(c, but=a, ip=ip, seconds=5)


@long
@real_timeouts
def test_stalls_and_splits():
    with Cluster(1, 2) as c:
        survives_faults(c, IP)


@long
@real_timeouts
def test_stalls_and_splits_by_ipv6():
    with net.cluster_by_ipv6(3) as (c, router):
        for h in c.hosts:
            h.inside("ip", "route", "replace", "default", "via", router)
        survives_faults(c, IP6)


@long
@real_timeouts
def test_a_daemon_that_stays_away():
    """Blocked heartbeats move nothing. Without its daemon, a host loses the
    address; and it learns of a removal when the daemon is back."""
    with Cluster(1, 1) as c:
        w = c.hosts[1]
        m = create(c, IP, to=w)
        c.cut([m], [w])
        stays(c, w, 4)
        w.kill()
        m.swarm("address", "rm", "web")
        c.heal()
        w.start()
        wait_for("it is gone", lambda: not holders(c))
        create(c, IP, to=w)
        w.kill()
        holder(c, but=w, seconds=40)
        wait_for("the risk", lambda: has_problem(m, "address-at-risk", "h2"))


@long
@follows("address-conflict")
def test_it_says_why_it_does_not_work():
    with Cluster(1) as c:
        m = c.hosts[0]
        m.inside("ip", "addr", "add", NET + "60/32", "dev", "eth0")
        m.inside("sysctl", "net.ipv6.conf.eth0.disable_ipv6=1")
        for why, *args in (
                ("no interface whose subnets", "10.77.0.1"),
                ("no interface whose subnets", NET + "255"),
                ("has no interface eth7", IP, "--interface", "eth7"),
                ("has no ARP", IP, "--interface", "lo"),
                ("IPv6 is disabled", IP6, "--interface", "eth0"),
                ("no node matches", IP, "--constraint", "node.role==worker"),
                ("already has the IP", NET + "60")):
            m.swarm("address", "create", "-d", "web", *args)
            listed(m, "Reason", why)
            wait_for(why, lambda why=why: has_problem(m, "address-down", why))
            m.swarm("address", "rm", "web")
        stays(c, m, 0.5, NET + "60")
        run("ip", "addr", "add", IP + "/32", "dev", BRIDGE)
        check_in("02:09:00:00:00:fe",
                 m.swarm("address", "create", "web", IP, ok=False))
        check(has_problem(m, "address-conflict") and not holders(c), "taken")
        with by_hand(m, "address-conflict", "remove the address"):
            run("ip", "addr", "del", IP + "/32", "dev", BRIDGE)
        listed(m, "Holder", m.name)
        check(not has_problem(m, "address-conflict"), "the problem stays")


@long
@real_timeouts
def test_its_interface_changes():
    """It follows a restart of the network, a new MAC address and a move to a
    bridge, and never becomes the host's own address or a source."""
    with Cluster(1) as c:
        add_ipv6(c)
        m = create(c, IP, IP6)
        # The node would follow eth0 to IPv6, if that were left for a moment.
        for device, change in (
                ("eth0", "ip link set eth0 down; ip addr flush eth0"),
                ("br0", f"ip -6 addr flush eth0; ip addr del {m.ip}/24 dev eth0;"
                 "ip link add br0 type bridge; ip link set eth0 master br0")):
            m.inside("sh", "-ec", f"{change}; ip link set {device} up; "
                     f"ip addr add {m.ip}/24 dev {device}; "
                     f"ip addr add fd00:9::1/64 dev {device} nodad")
            wait_for(f"it is on {device}", lambda device=device: [
                line.split()[1] for line in m.inside("ip", "-o", "addr")
                .splitlines() if "50/" in line] == [device] * 2)
            check_in("src fd00:9::1 ", m.inside("ip", "route", "get",
                                                "fd00:9::51"))
            check(m.info()["NodeAddr"] == m.ip, m.info()["NodeAddr"])
        wait_for("it answers", lambda: net.ping(None, IP))
        m.inside("ip", "link", "set", "br0", "address", "02:09:00:00:07:77")
        wait_for("the client follows",
                 lambda: ":07:77" in run("ip", "neigh", "show", IP), 2)
        check_in("--balance local", m.swarm(
            "service", "create", "-p", f"target=80,mode=host,host_ip={IP}",
            "swarm/whoami", ok=False))
        m.kill()
        m.inside(m.program, "host-clean", "--run", m.run)
        check(not holders(c), "it outlives the program")


@long
@real_timeouts
def test_it_follows_the_proxies():
    """The first route and a restart of the daemon move nothing."""
    with Cluster(1, 1) as c:
        w = c.hosts[1]
        routes.prepare(c)
        m = create(c, IP, to=w)
        m.create("--name", "who", "--route", "who.test:80", "swarm/whoami")
        routes.wait_ready(m)
        routes.wait_status(IP, "https://who.test/")
        w.stop()
        w.start()
        stays(c, w, 3)
        listed(m, "Candidates", "2/2")
        w.kill_container(w.ask("GET", f"/containers/{routes.proxy_of(w)}/json")
                         .json()["State"]["Pid"])
        holder(c, but=w, seconds=5)
        listed(m, "Candidates", "2/2")
        m.swarm("update", "--proxy-constraint", "node.role==worker")
        holder(c, but=m)
        listed(m, "Reason", "--proxy-constraint")
        m.swarm("service", "rm", "who")
        listed(m, "Candidates", "2/2")


@long
@real_timeouts
def test_connections_outlast_handovers():
    """Also over several hosts and back, with empty caches of neighbours, and
    behind firewalls that drop what belongs to no connection."""
    url = "https://a.test"
    with Cluster(1, 2) as c:
        add_ipv6(c)
        m, a, b = routes.prepare(c), *c.hosts[1:]
        routes.app(m, "web", "a.test:8000", flags=(
            "-p", "8080:8000", "--constraint", "node.role==manager"))
        routes.wait_ready(m)
        create(c, IP, IP6, to=a)
        for h in c.hosts:
            h.inside("sysctl", "net.ipv4.conf.eth0.rp_filter=1")
            h.inside("nft", "table inet wall { chain in { type filter hook input "
                     "priority 0; iif eth0 ct state invalid drop; }; }")
        tunnels, ports = [], []
        with routes.Load([IP, IP6], url) as fast, \
                routes.Load([IP, IP6], url + "/sleep/2") as slow:
            for to in b, m, a, b:
                for ip in IP, IP6:
                    tunnels.append(routes.WebSocket(ip, url))
                    ports.append(http.client.HTTPConnection(ip, 8080, 10))
                    ports[-1].connect()
                m.swarm("address", "move", "web", to.name)
                time.sleep(1)
                for inside in run, *(h.inside for h in c.hosts):
                    inside("ip", "neigh", "flush", "all")
                for tunnel, port in zip(tunnels, ports):
                    tunnel.check()
                    port.request("POST", "/", bytes(1 << 20))
                    check_in('"size": 1048576', port.getresponse().read().decode())
                is_announced(to, IP, IP6)
                fast.check(f"a move to {to}")
            for connection in ports + [t.client for t in tunnels]:
                connection.close()
            m.swarm("node", "drain", b.name)
            b.power_off()
            fast.check("a drain")
            wait_for("no host lingers", lambda: not holders(c, on_lo=True) +
                     holders(c, IP6, on_lo=True))
        check(not slow.failures, slow.failures)


@long
def test_a_drain_waits_a_minute_for_a_connection_that_stays():
    with Cluster(1, 1) as c:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "a.test:8000", flags=("--constraint", "node.role==manager"))
        routes.wait_ready(m)
        create(c, IP, to=w)
        tunnel = routes.WebSocket(IP, "https://a.test")
        check_in("open connections have up to 60 s to finish",
                 m.swarm("node", "drain", w.name, stderr=True))
        tunnel.check()
        m.swarm("problems")
        m.swarm("address", "rm", "web")
        wait_for("nothing is left", lambda: not holders(c, on_lo=True) and not any(
            "swarm_address" in h.inside("nft", "list", "tables") for h in c.hosts))


@long
@real_timeouts
def test_a_host_that_lingers_fails():
    """Its clients get a reset, and it leaves no address behind."""
    with DiskCluster(1, 1) as c:
        m, w = c.hosts
        m.create("-p", "8080:80", "--constraint", "node.role==manager",
                 "swarm/whoami")
        create(c, IP)
        for end, begin in (w.stop, w.start), (w.kill, w.start), (w.power_off, w.boot):
            wait_for("it moves", lambda: m.swarm(
                "address", "move", "web", w.name, ok=None) and holders(c) == [w])
            answers(IP)
            with socket.create_connection((IP, 8080), 30) as client:
                m.swarm("address", "move", "web", m.name)
                check(holders(c, on_lo=True) == [w], "it does not linger")
                end()
                begin()
                wait_for("it is gone", lambda: not holders(c, on_lo=True), 10)
                with contextlib.suppress(ConnectionError):
                    client.sendall(b"GET / HTTP/1.0\r\n\r\n")
                    client.recv(1)
            check(holders(c) == [m], "the address has moved")


@long
@real_timeouts
def test_the_cluster_changes_around_it():
    """Roles, labels, a full disk, an earlier release, and a restore."""
    with Cluster(1) as c:
        w = c.host(size="48m")
        w.join(c.hosts[0])
        m = create(c, IP, "--constraint", "node.labels.inner!=true", to=w)
        for verb in ("promote", "demote"):
            m.swarm("node", verb, w.name)
            stays(c, w, 3)
        run("cp", "/dev/zero", w.root + "/full", ok=False)
        m.swarm("node", "update", "--label-add", "inner=true", w.name)
        holder(c, but=w)
        m.swarm("node", "update", "--label-rm", "inner", w.name)
        listed(m, "Candidates", "2/2")
        m.swarm("address", "move", "web", w.name)
        old = c.host(boot=False)
        old.program = releases.program(releases.LAST)
        old.boot().join(m)
        listed(m, "Candidates", "3/3")
        m.swarm("node", "rm", "--force", w.name)
        holder(c, but=w)
        flags = back_up(c, m)
        for h in m, old:
            h.power_off()
        new = c.host()
        new.init(*flags)
        check(not holders(c), "it is taken during the hold")
        new.swarm("update", "--resume")
        check(holder(c) is new, "it is not restored")


@long
@real_timeouts
def test_many_addresses():
    with Cluster(1, 2) as c:
        m = c.hosts[0]
        for i in range(32):
            m.swarm("address", "create", "-d", f"a{i}", NET + str(100 + i))

        def all_are_held():
            return sum(h.inside("ip", "addr").count("metric 7946")
                       for h in c.hosts if h.holder) == 32
        wait_for("all are held", all_are_held)
        holder(c, ip=NET + "100").power_off()
        wait_for("all have moved", all_are_held, 2)


ROUTED = "10.77.0.7"
HOOK = f"""#!/bin/sh
wget -qO- --header "Authorization: $(cat /run/secrets/hook)" \\
    --post-data "$1 $SWARM_NODE_ADDR $SWARM_LABEL_SERVER_ID" \\
    http://{NET}254:8099/
"""


class Provider(http.server.BaseHTTPRequestHandler):
    """Routes an address to a host."""

    def do_POST(self):
        ip, to, label = self.rfile.read(
            int(self.headers["Content-Length"])).decode().split()
        good = self.headers["Authorization"] == "good-token" and \
            label == "{{.x}}"
        if good:
            run("ip", "route", "replace", ip, "via", to)
        self.send_response(200 if good else 403)
        self.end_headers()


def load_hook(c):
    def fill(rootfs):
        with open(rootfs + "/hook", "w") as f:
            f.write(HOOK)
        os.chmod(rootfs + "/hook", 0o755)
    image = images.layout(c.dir, "hook", fill, [
        "--config.entrypoint", "/hook", "--config.user", "1000"])
    for h in c.hosts:
        h.swarm("image", "load", "-i", image)
        h.swarm("image", "tag", "hook", "localhost/hook")
        h.swarm("node", "update", "--label-add", "server-id={{.x}}", h.name)


def set_token(m, verb, token):
    path = os.path.join(m.dir, "token")
    with open(path, "w") as f:
        f.write(token)
    m.swarm("secret", verb, "token", path)


@long
@follows("address-hook-failed")
@real_timeouts
def test_a_providers_address():
    """A hook moves it, also when the leader dies with it."""
    with Cluster(3) as c, http.server.HTTPServer((NET + "254", 8099),
                                                 Provider) as provider:
        threading.Thread(target=provider.serve_forever, daemon=True).start()
        m, other = c.leader(), c.followers()[0]
        load_hook(c)
        set_token(m, "create", "wrong-token")
        m.swarm("service", "create", "-d", "--mode", "global", "-p",
                f"{ROUTED}:8080:80", "swarm/whoami")
        check_in("403 Forbidden", m.swarm(
            "address", "create", "web", ROUTED, "--hook-image",
            "localhost/hook", "--hook-secret", "token", ok=False))
        check(has_problem(m, "address-hook-failed"), "no problem")
        check_in("in use by the hook", m.swarm("secret", "rm", "token",
                                               ok=False))
        for h in c.hosts:
            h.swarm("image", "prune", "-af")
            check_in("localhost/hook", h.swarm("image", "ls"))
        with by_hand(m, "address-hook-failed", "fix its image or secret"):
            set_token(m, "update", "good-token")
        listed(m, "Holder", "h")
        m.swarm("address", "move", "web", m.name)
        check_in(m.ip, run("ip", "route", "show", ROUTED))
        answers(ROUTED)
        m.power_off()
        answers(ROUTED)
        other.swarm("address", "rm", "web")
        wait_for("it is gone", lambda: not holders(c, ROUTED, on_lo=True))
        provider.shutdown()


@long
@real_timeouts
def test_a_holder_that_is_cut_off_from_its_tasks_gives_way():
    with Cluster(1, 2) as c:
        m, cut, other = c.hosts
        m.create("--name", "web", "-p", "8080:80", "--constraint", "node.role==manager",
                 "swarm/whoami")
        create(c, IP, to=cut)
        c.cut([cut], [m, other])
        stays(c, holder(c, but=cut), 12)
        answers(IP)


@long
@follows("address-down", "address-at-risk")
@real_timeouts
def test_a_holder_without_its_daemon_is_not_said_to_lack_it():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        create(c, IP, to=w)
        w.kill()
        with by_hand(m, "address-down", "bring a candidate back") as problem:
            check_in("the node that holds it is not known", problem["Cause"])
            w.start()
        w.power_off()
        with by_hand(m, "address-at-risk", "bring another candidate back"):
            w.boot()
