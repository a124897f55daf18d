"""swarm doctor names each fault that the test causes, with its reason, and no
others. Uses the hosts of cluster.py."""
import contextlib
import json
import os
import subprocess
import sys

import net
from cluster import BRIDGE, NET, Cluster, run
from node import DEADLINE, check, check_in, long, real_timeouts, wait_for

FORWARDING = "/proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv4/conf/swarm-*/forwarding"
CHECKS = ("clock", "subnet", "tcp", "gossip", "images", "vxlan", "mtu")


def doctor(m, *args, ok=False):
    """Returns the lines without progress messages, and the summary. Repeats
    the command if it was aborted, which happens when a delayed manager loses
    its leadership."""
    def ask():
        out = m.swarm("doctor", "--format", "json", *args, ok=None)
        return out if '"Summary"' in out else None
    out = wait_for("a whole answer", ask, 3 * DEADLINE)
    lines = [json.loads(line) for line in out.splitlines()]
    summary = lines[-1]["Summary"]
    check(ok is None or (summary["Problems"] == 0) == ok, out)
    return lines[:-1], summary


def problems(lines):
    return [(x["Check"], x["Text"]) for x in lines if x["Level"] == "problem"]


def expect(lines, *want):
    """Checks that exactly these problems (check, text) were found."""
    got = problems(lines)
    for kind, text in want:
        found = [p for p in got if p[0] == kind and text in p[1]]
        check(found, f"no problem of {kind!r} says {text!r}:\n{got}")
        got = [p for p in got if p not in found]
    check(not got, f"problems that there are not: {got}")


def nft(h, rules):
    h.inside("nft", rules)


def drop(h, rule):
    nft(h, "add table ip broken; add chain ip broken in { type filter hook "
        f"prerouting priority -400; }}; add rule ip broken in {rule} drop")


def repair(h):
    nft(h, "add table ip broken; delete table ip broken")


@contextlib.contextmanager
def held(h, port, tcp=False):
    """Another program on the host uses this port."""
    kind, then = ("STREAM", "s.listen(); ") if tcp else ("DGRAM", "")
    code = (f"import socket, sys; s = socket.socket(type=socket.SOCK_{kind}); "
            f"s.bind(('', {port})); {then}print('up', flush=True); "
            "sys.stdin.read()")
    with subprocess.Popen(
            ["nsenter", "-t", str(h.inner), "-n", "-m", "-u", "-i", "-p",
             sys.executable, "-c", code], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE) as p:
        check(p.stdout.readline() == b"up\n", f"port {port} is not free")
        yield
        p.stdin.close()


@long
@real_timeouts
def test_each_cause_is_named_and_nothing_else():
    """No problem is found on healthy hosts. Then a firewall, a route, a small
    MTU and a conflict are each caused on one side and found."""
    with Cluster(managers=2, workers=1) as c:
        h1, h2, h3 = c.hosts
        for m in (h1, h2):
            lines, summary = doctor(m, ok=True)
            expect(lines)
            check(summary == {"Nodes": 3, "Examined": 3, "Problems": 0,
                              "Lacking": 4}, summary)
            for kind in CHECKS:
                check([x for x in lines if x["Level"] == "ok" and
                       x["Check"] == kind], f"{kind}: {lines}")
        text = h1.swarm("doctor")
        check("\nok " not in text and "\nok " in h1.swarm("doctor", "--all"), text)
        check_in("3 of 3 hosts checked, 0 problems; 4", text)
        check(h1.swarm("doctor", "--quiet") == "", "quiet without problems")

        drop(h2, f"ip saddr {h1.ip} udp dport 4789")
        drop(h3, f"ip saddr {h1.ip} udp dport 7946")
        drop(h2, f"ip saddr {h3.ip} tcp dport 2377 tcp flags & (syn | ack) "
             "== syn")
        drop(h1, f"ip saddr {h2.ip} tcp dport 7946")
        nft(h2, "add table ip filter; add chain ip filter FORWARD { type "
            "filter hook forward priority 0; policy drop; }")
        # The daemon would restore a setting that it can write.
        h3.inside("sh", "-c", f"echo 0 >/run/off; for f in {FORWARDING}; do "
                  "mount --bind -o ro /run/off $f; done")
        lines, summary = doctor(h1)
        expect(lines,
               ("vxlan", "no VXLAN packet of h1 reaches h2"),
               ("gossip", "h1 gets no gossip responses from h3"),
               ("gossip", "h3 gets no gossip responses from h1"),
               ("images", "h2 cannot connect to TCP port 7946 of h1"),
               ("tcp", "h3 gets no answer from the managers' port of h2"),
               ("firewall", "the chain FORWARD of the table ip filter has"),
               ("forwarding", "h3 does not forward packets"))
        check(summary["Problems"] == 7, summary)
        quiet = h1.swarm("doctor", "--quiet", ok=False)
        check(all(line.startswith(("problem", " " * 9))
                  for line in quiet.splitlines()), quiet)
        check_in("net.ipv4.ip_forward=1", quiet)

        # A rule for the tasks' bridge shows that the administrator has
        # considered it.
        bridge = h2.inside("ip", "-o", "link", "show", "type", "bridge")
        nft(h2, "add rule ip filter FORWARD iifname "
            f"{bridge.split(':')[1].strip()} accept")
        for h in c.hosts:
            repair(h)
        h3.inside("sh", "-c", "umount " + FORWARDING)
        wait_for("the hosts' own checks have seen the repair",
                 lambda: h1.swarm("problems", "--quiet", ok=None) == "")
        lines, _ = doctor(h1, ok=True)
        expect(lines)
        left = h1.inside("ip", "-o", "link")
        check("probe" not in left, left)

        # A port that another program uses is reported. The running daemon
        # starts to use it as soon as it is free.
        h3.stop()
        with held(h3, 7946):
            h3.start()
            wait_for("the error is reported", lambda: h3.info()["Error"])
            check_in("UDP port 7946", h3.info()["Error"])
            check_in("(pid ", h3.info()["Error"])
            got = problems(doctor(h3, ok=None)[0])
            check([t for k, t in got if k == "ports" and
                   "UDP port 7946 of h3" in t and "(pid " in t], got)
        wait_for("the port is taken", lambda: not h3.info()["Error"])


def test_init_names_who_has_the_port_of_the_networks():
    """Another program uses UDP port 4789 when `swarm init` is run. The
    networks work as soon as the port is free."""
    with Cluster(managers=1, workers=0) as c:
        h = c.hosts[0]
        h.swarm("leave", "--force")
        with held(h, 4789):
            h.swarm("init", "--advertise-addr", h.ip)
            trouble = h.info()["Error"]
            check_in("UDP port 4789", trouble)
            check_in("(pid ", trouble)
            h.swarm("service", "create", "--detach", "--name", "web",
                    "--publish", "80", "swarm/whoami")
            wait_for("the task says why it waits",
                     lambda: "is using the UDP port of the overlay networks" in
                     h.swarm("service", "ps", "--no-trunc", "web"))
        h.wait_running("web")
        wait_for("the warning is gone", lambda: not h.info()["Error"])


@long
@real_timeouts
def test_mtu_and_subnet_problems():
    """Finds a small MTU on the way that is not signalled, a route with
    fragmentation, and a network's subnet that contains a host's address."""
    with Cluster(managers=1, workers=2) as c:
        h1, h2, h3 = c.hosts
        # The bridge port towards h3 has a smaller MTU than both ends, and the
        # bridge does not fragment packets.
        nf = "/proc/sys/net/bridge/bridge-nf-call-iptables"
        if os.path.exists(nf):
            with open(nf, "w") as f:
                f.write("0")
        run("ip", "link", "set", "sw-h3", "mtu", "1400")
        # Packets from h1 to h2 pass a router, whose route has an even smaller
        # MTU.
        for key in ("ip_forward=1", "conf.all.send_redirects=0",
                    f"conf.{BRIDGE}.send_redirects=0"):
            run("sysctl", "-qw", f"net.ipv4.{key}")
        run("ip", "route", "add", f"{h2.ip}/32", "dev", BRIDGE, "mtu", "lock",
            "1300")
        h1.inside("ip", "route", "add", f"{h2.ip}/32", "via", f"{NET}254")
        lines, _ = doctor(h1)
        lost = "get lost if they are larger than 1400 bytes (their device " \
            "takes 1500): connections hang"
        expect(lines,
               ("mtu", f"packets of h3 to h1 {lost}"),
               ("mtu", f"packets of h3 to h2 {lost}"),
               ("mtu", f" to h3 {lost}"),
               ("mtu", "packets of h1 to h2 are fragmented if they are larger than"
                " 1300 bytes"))
        lines, summary = doctor(h1, "--node", "h2")
        check(summary["Problems"] == 3, (summary, lines))
        check(not [x for x in lines if x["Hostname"] == "h1" and
                   x["Check"] == "host"], "only h2 itself is looked at")
        run("ip", "link", "set", "sw-h3", "mtu", "1500")
        h1.inside("ip", "route", "del", f"{h2.ip}/32")
        run("ip", "route", "del", f"{h2.ip}/32", "dev", BRIDGE)
        # The lost packets may have stalled the session of h3.
        wait_for("the cluster has recovered", lambda: not problems(doctor(h1, ok=None)[0]))

        h1.swarm("network", "create", "--driver", "overlay", "--subnet",
                 "10.77.1.0/24", "clash")
        h3.inside("ip", "addr", "add", "10.77.0.1/16", "dev", "eth0")

        def clashes():
            lines, _ = doctor(h1, ok=None)
            return problems(lines)
        got = wait_for("the managers know of the new address", clashes)
        check(len(got) == 1, got)
        check_in("10.77.1.0/24 of the network clash overlaps 10.77.0.0/16, which an interface or a route of"
                 " h3 uses", got[0][1])

        # A worker examines only itself and says so.
        lines, summary = doctor(h2, ok=True)
        check(summary["Examined"] == 1, summary)
        check_in("this node is a worker", lines[-1]["Text"])
        # A node that is down is not waited for.
        h3.power_off()
        wait_for("h3 is down",
                 lambda: h1.node(h3)["Status"]["State"] == "down")
        lines, summary = doctor(h1)
        check(summary["Examined"] == 2, summary)
        check(("host-down", "h3: it is not responding to the managers")
              in problems(lines), lines)
        check_in("h3 is down: it was not checked", str(lines))


def test_a_host_that_is_in_no_swarm():
    """A host without a swarm is examined alone. Optionally, a manager's port
    is tested, too."""
    with Cluster(managers=1) as c:
        h1, h2 = c.hosts[0], c.host()
        out = h2.swarm("doctor")
        check_in("this node is not part of a swarm", out)
        check_in("1 of 1 hosts checked, all is well", out)
        h2.swarm("doctor", h1.ip)
        h2.swarm("doctor", f"{h1.ip}:2377")
        out = h2.swarm("doctor", f"{h1.ip}:9", ok=False)
        check_in(f"h2 cannot connect to {h1.ip}:9: Connection refused", out)
        out = h2.swarm("doctor", "manager.example", ok=False)
        check_in("not an IP address", out)
        out = h1.swarm("doctor", h2.ip, ok=False)
        check_in("this node is part of a swarm", out)
        out = h1.swarm("doctor", "--node", "nobody", ok=False)
        check_in("node nobody not found", out)


def firewalld(h, forward="", ports=""):
    """Loads what firewalld 1.3 has for packets to and through a host, without
    its empty chains. The arguments are rules that its commands add."""
    reject = "reject with icmpx admin-prohibited"
    known = "ct state { established, related } accept; " \
        'ct status dnat accept; iifname "lo" accept; ct state invalid drop'
    nft(h, f"""
add table inet firewalld
delete table inet firewalld
table inet firewalld {{
	chain filter_IN_public {{
		tcp dport 22 accept
		{ports}
		meta l4proto {{ icmp, ipv6-icmp }} accept
		{reject}
	}}
	chain filter_FWD_trusted {{ accept; }}
	chain filter_FWD_public {{ {reject}; }}
	chain filter_FORWARD_ZONES {{
		{forward}
		goto filter_FWD_public
	}}
	chain filter_INPUT {{
		type filter hook input priority filter + 10; policy accept;
		{known}
		goto filter_IN_public
		{reject}
	}}
	chain filter_FORWARD {{
		type filter hook forward priority filter + 10; policy accept;
		{known}
		jump filter_FORWARD_ZONES
		{reject}
	}}
}}""")


def connects(ns, ip):
    """Returns true if a task reaches the manager's port."""
    with net.socket_in(ns) as s:
        return s.connect_ex((ip, 2377)) == 0


def test_firewalld():
    """With firewalld as it is installed, the doctor prints the commands that
    open it. With the rules that these commands make, the networks work."""
    with Cluster(managers=1, workers=1) as c:
        h1, h2 = c.hosts
        bridge = h2.inside("ip", "-o", "link", "show", "type", "bridge")
        bridge = bridge.split(":")[1].strip()
        firewalld(h2)
        lines, _ = doctor(h1)
        expect(lines,
               ("firewall", "the chain filter_FORWARD of the table inet "
                "firewalld ends with a rule that rejects all"),
               ("vxlan", "no VXLAN packet of h1 reaches h2"),
               ("images", "h1 cannot connect to TCP port 7946 of h2"))
        advice = "".join(x["Advice"] for x in lines)
        check_in("firewall-cmd --permanent --zone=trusted "
                 f"--add-interface={bridge} && firewall-cmd --reload", advice)
        check_in("firewall-cmd --permanent --add-port=4789/udp && "
                 "firewall-cmd --reload", advice)
        check_in("firewall-cmd --permanent --add-port=7946/tcp", advice)
        net.overlay(h1, "web")
        h1.create("--name", "who", "--network", "web", "--mode", "global", "-p",
                  "8080:80", "swarm/whoami", wait=False)
        ns = {t.host.name: t.ns for t in net.tasks(c, "who", 2)}
        check(not connects(ns["h2"], h1.ip), "a task gets through")

        firewalld(h2, f'iifname "{bridge}" goto filter_FWD_trusted',
                  "udp dport 4789 accept; tcp dport 7946 accept")
        expect(doctor(h1, ok=True)[0])
        wait_for("a task gets through", lambda: connects(ns["h2"], h1.ip))
        vip = net.vip(h1, "who", "web")
        for _ in range(4):  # both tasks
            for h in c.hosts:
                check(net.reaches(None, h.ip, 8080), f"{h.name}'s port")
                check(net.reaches(ns[h.name], vip), f"the VIP from {h.name}")


def test_a_disk_that_is_mounted_after_the_start():
    with Cluster(managers=0) as c:
        h = c.host()
        h.inside("mount", "-t", "tmpfs", "none", h.root)
        said = h.swarm("doctor", ok=False)
        h.inside("umount", h.root)
        check_in("after the daemon started", said)
        h.swarm("doctor")
