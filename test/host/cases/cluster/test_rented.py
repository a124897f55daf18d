"""Rented servers: firewalls, private networks, and what is open to the Internet."""
import contextlib
import os

import net
import releases
from cluster import NET, Cluster, run
from machine import Machines
from node import Skipped, check, check_in, long, real_timeouts, wait_for
from provider import block, go_public, public
from remedies import by_hand, follow, follows, listed
from test_hosts import INIT, Terminal, check_reason, machines
from test_network_refused import has_esp

ORACLE = """*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A FORWARD -j REJECT --reject-with icmp-host-prohibited
COMMIT
"""


@contextlib.contextmanager
def rented(names, private=""):
    """Yields the laptop and hosts with public addresses, one for each letter."""
    with Machines() as c:
        hosts = [c.named(name) for name in names]
        laptop = c.laptop()
        go_public([*hosts, laptop], [h for h in hosts if h.name in private])
        laptop.sh('printf "%s\\n" "$@" >/etc/hosts', "127.0.0.1 localhost",
                  *(f"{h.ip} {h.name}" for h in hosts))
        yield laptop, *hosts


def data_path(laptop):
    """Returns the addresses between which overlay traffic flows."""
    return sorted(laptop.type("swarm network inspect ingress -f "
                              "'{{range .Peers}}{{.IP}} {{end}}'").split())


@long
@real_timeouts
def test_plain_iptables_is_opened_for_good():
    with Machines() as c:
        a = c.named("a")
        laptop = c.laptop()
        a.sh('mkdir -p /etc/iptables; printf %s "$1" | tee /etc/iptables/rules.v4 |'
             " iptables-restore", ORACLE)
        check_in("repeat this command with --open-firewall", laptop.type(INIT + "a"))
        for _ in range(2):
            check_in("opened the firewall", laptop.type(INIT + "a --open-firewall"))
        rules = a.sh("iptables -S")
        check(rules.count("swarm0") == 2, rules)
        a.sh("iptables -F; iptables-restore </etc/iptables/rules.v4")
        check(a.sh("iptables -S") == rules, a.sh("cat /etc/iptables/rules.v4"))
        laptop.type("swarm service create -q -p 8080:80 swarm/whoami")
        wait_for("the port answers", lambda: net.reaches(None, a.ip, 8080))
        a.sh("iptables -F")
        check_in("changed nothing", laptop.type(INIT + "a --open-firewall"))


@long
@real_timeouts
def test_ready_means_that_each_pair_has_passed():
    with rented("ab") as (laptop, a, b):
        laptop.type(INIT + "a")
        if not has_esp():
            check_reason(laptop.type("swarm node add b", 1), "b", "its kernel has no IPsec")
            laptop.type("swarm update --encryption off")
        for blocked, why in (("tcp dport 2377", "cannot connect"),
                             ("udp dport { 4789, 4790 }", "failed the network test")):
            block(blocked)
            said = laptop.type("swarm node add b", 1)
            check_reason(said, "b", why)
            check("ready (" not in said, said)
            for part in "TCP 2377", "UDP 7946", "UDP 4789", a.ip, b.ip:
                check_in(part, said)
        block()
        said = laptop.type("swarm node add b")
        check_in("b  ready (nothing changed)", said)
        check(("is encrypted" in said) == has_esp(), said)


@long
@real_timeouts
def test_hosts_that_work_together_are_not_refused():
    """The hosts differ in their MTU, a witness is reachable only by TCP, and several
    commands run at the same time."""
    with machines(*"abcw") as (laptop, a, b, c, witness):
        for h, mtu in (b, "1442"), (c, "9000"):
            h.inside("ip", "link", "set", "eth0", "mtu", mtu)
        laptop.type(INIT + "a")
        laptop.type("swarm node add b c")
        said = laptop.type("cat >password; echo b c b c b c | "
                           "xargs -n 1 -P 6 sh -c 'swarm node add $0 <password'")
        check(said.count("ready (") == 6 and "warning" not in said, said)
        block(f"ip daddr {witness.ip} udp dport 4789")
        said = laptop.type("swarm node add --witness w")
        check_in("warning: no VXLAN packet of", said)
        check_in("w  ready", said)
        check(len(a.nodes()) == 4, a.nodes())


@long
@real_timeouts
def test_a_shared_private_network_is_used_until_a_host_is_outside():
    with rented("abc", private="ab") as (laptop, a, b, c):
        laptop.type(INIT + "a")
        said = laptop.type("swarm node add b")
        check_in(f"uses the private address {NET}2", said)
        if not has_esp():
            check_in("--encryption off", laptop.type("swarm node add c", 1))
            laptop.type("swarm update --encryption off")
        a.stop()
        a.start()
        wait_for("the daemon is back", a.answers)
        block("ip daddr 203.0.113.0/24 udp dport { 4789, 4790 }")
        check_in("to their private network", laptop.type("swarm node add c", 1))
        check(data_path(laptop)[:2] == [NET + "1", NET + "2"], data_path(laptop))
        block(None)
        check_in("moves to their public addresses", laptop.type("swarm node add c"))
        check(data_path(laptop) == [public(h) for h in (a, b, c)], data_path(laptop))


@long
@real_timeouts
def test_a_private_network_that_not_all_share_is_not_used():
    with rented("abc", private="ab") as (laptop, *hosts):
        laptop.type(INIT + "a" + ("" if has_esp() else " --encryption off"))
        laptop.type("swarm node add b c")
        check(data_path(laptop) == [public(h) for h in hosts], data_path(laptop))


@long
def test_encryption_that_cannot_work_changes_nothing():
    if has_esp():
        raise Skipped("no-esp", "this kernel has ESP")
    with Cluster() as c:
        m, w = c.host(), c.host()
        go_public(c.hosts)
        m.init()
        check_in("swarm update --encryption off", w.join(m, ok=False))
        check(len(m.nodes()) == 1, m.nodes())
        m.swarm("update", "--encryption", "off")
        w.join(m)
        c.wait_ready()
        check_in("has no ESP", m.swarm("update", "--encryption", "on", ok=False))
        check("encrypted" not in m.swarm("status", stderr=True), "the choice is questioned")
        check_in("production/encryption", m.swarm("doctor", "--production", ok=False))
        stack = b"services: {web: {image: swarm/whoami}}\n"
        m.swarm("stack", "deploy", "-c", "-", "shop", stdin=stack)
        before = [t["ID"] for t in m.live("shop_web")]
        check_in("would stop its services", m.swarm(
            "stack", "deploy", "-c", "-", "shop", ok=False, stdin=stack +
            b"networks: {default: {driver_opts: {encrypted: 'true'}}}"))
        check(before == [t["ID"] for t in m.live("shop_web")], "a task was replaced")


@long
@follows("encryption-failed", "route-unencrypted")
def test_a_host_that_becomes_public_sends_no_plain_text():
    if has_esp():
        raise Skipped("no-esp", "this kernel has ESP")

    def create_bare(name, ok=True):
        return m.swarm("service", "create", "-d", "--name", name, "--replicas=0", "--network",
                       "host", "--route", f"{name}.test:8000", "swarm/whoami", ok=ok)

    def plain_packets():
        return int(run("nft", "list", "chain", "bridge", "provider", "wall")
                   .split("packets ")[1].split()[0])

    with Cluster() as c:
        m, w = c.host(), c.host()
        m.init("--proxy-constraint", "node.labels.none==1")
        w.join(m)
        c.wait_ready()
        m.create("-p", "8080:80", "--constraint", "node.role==worker", "swarm/whoami")
        wait_for("the mesh works", lambda: net.reaches(None, m.ip, 8080))
        create_bare("bare")
        w.inside("sh", "-c", "ip link add eth1 up type bridge && "
                 f"ip addr add {public(w)}/32 dev eth1")
        m.inside("ip", "route", "add", public(w), "dev", "eth0")
        block("ip daddr 203.0.113.0/24 udp dport 4789 counter")
        m.swarm("node", "update", "--label-add", f"swarm.data-path-addr={public(w)}", w.name)
        with by_hand(m, "route-unencrypted", "network_mode: host"):
            check_in("unencrypted", create_bare("other", ok=False))
            m.swarm("service", "rm", "bare")
        check_in(w.name, listed(m, "encryption-failed")[0]["Cause"])
        net.reaches(None, m.ip, 8080)
        check(plain_packets() == 0, "plain text was sent to the public address")
        follow(m, "encryption-failed", "--encryption off")
        wait_for("plain text is seen", lambda: (net.reaches(None, m.ip, 8080),
                                                plain_packets())[1])


@long
@follows("traffic-unencrypted")
def test_an_upgrade_keeps_a_site_up_if_its_hosts_cannot_encrypt():
    with Cluster() as c:
        m, w = (releases.boot(c, releases.LAST) for _ in range(2))
        go_public(c.hosts)
        m.init()
        w.join(m)
        c.wait_ready()
        m.create("-p", "8080:80", "--constraint", "node.role==worker", "swarm/whoami")
        block("udp dport 4790")
        for h in w, m:
            releases.change(c, h)
        wait_for("the test has failed", lambda: any(
            "cannot be turned on" in p["Cause"] for p in listed(m, "traffic-unencrypted") or ()))
        check(net.reaches(None, m.ip, 8080), "the site is down")
        follow(m, "traffic-unencrypted", "--encryption off")


@long
@real_timeouts
def test_compose_asks_once_before_it_opens_a_port():
    def write(*ports):
        with open(os.path.join(laptop.cluster.home, "compose.yaml"), "w") as f:
            f.write("name: shop\nx-protect: false\nservices: {db: {image: swarm/whoami, "
                    f"ports: [{', '.join(ports)}]}}}}")

    up = "swarm compose up -d"
    with rented("a") as (laptop, a):
        laptop.type(INIT + "a")
        write("'6379:80'")
        said = laptop.type(up, 1)
        check(not a.swarm("service", "ls", "-q"), "something was deployed")
        check_in("127.0.0.1:6379:80", said)
        check_in("x-allow", said)
        check_in("--accept port:shop_db:6379/tcp", laptop.type("swarm up", 1))
        local, everywhere = "'127.0.0.1:6379:80'", "{target: 80, published: 6379, x-allow: [0.0.0.0/0]}"
        write(local, "'80:80'")
        check_in("Open to the Internet    80/tcp (db)\n", laptop.type(up))
        check(not net.reaches(None, a.ip, 6379), "the port is open")
        write(everywhere)
        check_in("Open to the Internet    6379/tcp (db)\n", laptop.type(up))
        wait_for("the port answers", lambda: net.reaches(None, a.ip, 6379))
        write("'5432:80'")
        t = Terminal(laptop, up)
        t.expect(r"5432/tcp[^$]*\[y/N\] ")
        os.write(t.fd, b"y\n")
        t.expect("Open to the Internet +5432/tcp")
        check(t.process.wait() == 0, t.text)
        laptop.type(up)
        check_in("5432/tcp (db)", laptop.type("swarm status || true"))
