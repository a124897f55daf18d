"""networks.py - the cost of the networks, alternating with devices and rules
made by hand on the same hosts: throughput between two tasks, new
connections through a VIP and through the routing mesh, and large tables."""
import json
import os
import socket
import statistics
import subprocess
import tempfile

import hosts
from hosts import Daemon, Failed, Net, command, say, wait_for

WIRE, BALANCE = hosts.tool("wire"), hosts.tool("balance")
SECONDS = hosts.size(10, 1)
PORT = 9000
CLIENTS = 16
RUNS = hosts.rounds(15)


def sh(script, *inside):
    """Runs a shell script; inside is a command that enters a namespace."""
    done = subprocess.run([*inside, "sh", "-ec", script], capture_output=True,
                          check=False, timeout=120)
    if done.returncode != 0:
        raise Failed(done.stderr.decode())


class Space:
    """A network namespace and the process that holds it."""

    def __init__(self):
        self.holder = subprocess.Popen(
            [*hosts.LEASH, "unshare", "-n", "sh", "-c",
             "ip link set lo up && echo up && exec sleep infinity"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        if self.holder.stdout.readline() != b"up\n":
            raise Failed("a namespace could not be made")
        self.pid = self.holder.pid
        self.path = f"/proc/{self.pid}/ns/net"
        self.sh("for f in /proc/sys/net/ipv4/conf/*/rp_filter; do "
                "echo 0 >$f; done; echo 1 >/proc/sys/net/ipv4/ip_forward")

    def sh(self, script):
        sh(script, "nsenter", "-t", str(self.pid), "-n")

    def close(self):
        self.holder.kill()
        self.holder.wait()


class Spaces:
    """Namespaces and a server that end with the with statement."""

    def __init__(self):
        self.all, self.server = [], None

    def __enter__(self):
        return self

    def new(self):
        self.all.append(Space())
        return self.all[-1]

    def serve(self, *ways):
        self.server = subprocess.Popen(
            [*hosts.LEASH, WIRE, "serve", *ways], stdout=subprocess.PIPE)
        if self.server.stdout.readline() != b"ready\n":
            raise Failed("no server")

    def __exit__(self, *why):
        if self.server:
            self.server.kill()
            self.server.wait()
        for s in self.all:
            s.close()


def way(pid, address, port=PORT):
    return f"/proc/{pid}/ns/net,{address},{port}"


def wire(what, *args):
    """Runs the wire program. Returns a result for each path."""
    done = subprocess.run([WIRE, what, *map(str, args)], capture_output=True,
                          timeout=SECONDS * 4 + 60, check=False)
    if done.returncode != 0:
        raise Failed(done.stderr.decode())
    return [json.loads(line) for line in done.stdout.splitlines()]


def answered(ip, port):
    """Returns true if ten calls from here are answered."""
    try:
        for _ in range(10):
            with socket.create_connection((ip, port), 2) as c:
                c.settimeout(2)
                c.sendall(b"c")
                if c.recv(1) != b"c":
                    return False
    except OSError:
        return False
    return True


def compare_calls(what, names, ways, seconds):
    """Measures each path: many clients for the rate, one for the latency. The
    first path is the one made by hand."""
    many = wire("calls", seconds, CLIENTS, *ways)
    one = wire("calls", seconds, 1, *ways)
    hand, hand_one = many[0], one[0]
    say(f"{what}, by hand: connections a second", f"{hand['rate']:.0f}")
    say(f"{what}, by hand: p50, p99 of one",
        f"{hand_one['p50_us']:.0f}, {hand_one['p99_us']:.0f} us")
    for name, x, y in list(zip(names, many, one))[1:]:
        say(f"{what}, {name}: connections a second", f"{x['rate']:.0f}")
        say(f"{what}, {name} / by hand: connections a second",
            f"{x['ratio']:.3f}", "at least 0.95")
        say(f"{what}, {name} / by hand: p50",
            f"{y['p50_us'] / hand_one['p50_us']:.3f}", "at most 1.05")
        say(f"{what}, {name} / by hand: p99",
            f"{y['p99_us'] / hand_one['p99_us']:.3f}", "at most 1.05")


# ---- a cluster, and the same by hand ------------------------------------

PUBLISHED = 8080


class Task:
    """A task of swarm: its process, its node, its address in each network."""

    def __init__(self, t):
        self.node = t["NodeID"]
        self.pid = t["Status"]["ContainerStatus"]["PID"]
        self.address = {
            a["Network"]["Spec"]["Name"]: a["Addresses"][0].split("/")[0]
            for a in t.get("NetworksAttachments") or () if a.get("Addresses")}


def tasks_of(daemon, service, count, seconds=60):
    def look():
        query = '/tasks?filters={"service":{"%s":true}}' % service
        running = [t for t in daemon.ask("GET", query)
                   if t["Status"]["State"] == "running"]
        return len(running) == count and [Task(t) for t in running]
    return wait_for(f"{count} tasks of {service}", look, seconds)


def cluster(net, members=None, program=hosts.SWARM):
    """Makes a cluster of a manager and workers, each with a published task on
    the overlay network "wide". Returns the daemons and their tasks."""
    daemons = [Daemon(net, h, program=program).start()
               for h in members or net.hosts]
    daemons[0].init()
    for d in daemons[1:]:
        d.join(daemons[0], "Worker")
    daemons[0].ask("POST", "/networks/create",
                   {"Name": "wide", "Driver": "overlay"})
    daemons[0].ask("POST", "/services/create", {
        "Name": "echo", "Mode": {"Global": {}},
        "TaskTemplate": {
            "ContainerSpec": {"Image": "swarm/whoami:latest"},
            "Networks": [{"Target": "wide"}]},
        "EndpointSpec": {"Ports": [{
            "PublishedPort": PUBLISHED, "TargetPort": PORT}]}})
    found = {t.node: t for t in tasks_of(daemons[0], "echo", len(daemons))}
    return daemons, [found[d.id] for d in daemons]


class HandMade:
    """What a node has for a network, made with ip and nft on each host: a
    namespace with a bridge, a VXLAN device and a link to the host, and a
    task in it: a new one, or one of these, which is on other networks too."""

    VNI, BASE = 99, "10.3.0."

    def __init__(self, s, net, mtu, tasks=None):
        self.net, self.mtu = net, mtu
        self.middle = [s.new() for _ in net.hosts]
        self.own_tasks = tasks is None
        self.plug = "eth0" if self.own_tasks else "by-hand"
        self.tasks = tasks or [s.new() for _ in net.hosts]
        for i in range(len(net.hosts)):
            self.make_host(i)
        for i in range(len(net.hosts)):
            self.make_task(i)

    def balancer(self, i):
        return self.BASE + str(i + 2)

    def task(self, i):
        return self.BASE + str(i + 10)

    @staticmethod
    def mac(ip):
        return "02:42:" + ":".join(f"{int(n):02x}" for n in ip.split("."))

    def known(self, i, device):
        """Commands that add the neighbours for host i or its task."""
        other = [ip for k in range(len(self.tasks))
                 for ip in (self.balancer(k), self.task(k))]
        return "".join(f"ip neigh replace {ip} lladdr {self.mac(ip)} dev "
                       f"{device} 2>/dev/null || :; " for ip in other)

    def make_host(self, i):
        h, m = self.net.hosts[i], self.middle[i]
        sh(f"ip link add vx99 type vxlan id {self.VNI} dstport 4789 "
           f"nolearning local {h.ip} dev eth0 2>/dev/null; "
           f"ip link set vx99 netns {m.pid}; "
           f"ip link add hand type veth peer name leg netns {m.pid}; "
           "ip addr add 172.31.0.1/24 dev hand; ip link set hand up",
           *h.inside([]))
        m.sh("ip link add br0 type bridge; "
             f"ip link set br0 address {self.mac(self.balancer(i))} "
             f"mtu {self.mtu} up; "
             f"ip link set vx99 master br0 mtu {self.mtu} up; "
             f"ip addr add {self.balancer(i)}/24 dev br0; "
             "ip addr add 172.31.0.2/24 dev leg; ip link set leg up; "
             "ip route add default via 172.31.0.1; " + self.known(i, "br0"))
        for k, other in enumerate(self.net.hosts):
            if k != i:
                m.sh("".join(
                    f"bridge fdb append {self.mac(ip)} dev vx99 dst "
                    f"{other.ip}; " for ip in (self.balancer(k),
                                               self.task(k))))

    def make_task(self, i):
        t, m = self.tasks[i], self.middle[i]
        m.sh(f"ip link add plug type veth peer name {self.plug} netns {t.pid}; "
             f"ip link set plug master br0 mtu {self.mtu} up")
        sh(f"ip link set {self.plug} address {self.mac(self.task(i))} "
           f"mtu {self.mtu}; ip addr add {self.task(i)}/24 dev {self.plug}; "
           f"ip link set {self.plug} up; "
           f"{self.known(i, self.plug)}", "nsenter", "-t", str(t.pid), "-n")
        if self.own_tasks:
            t.sh(f"ip route add default via {self.balancer(i)}")

    def publish(self):
        """Publishes a port that keeps the client's address, with a table each
        in the host, its network and the task. Connection marks lead the
        answers back."""
        to = [f"{self.task(i)} . {PORT}" for i in range(len(self.tasks))]
        for i, h in enumerate(self.net.hosts):
            sh("nft 'table ip hand { chain pre { type nat hook prerouting "
               "priority dstnat; fib daddr type local tcp dport "
               f"{PUBLISHED + 1} dnat to 172.31.0.2:{PUBLISHED}; }}; }}'",
               *h.inside([]))
            self.middle[i].sh(
                f"nft '{by_hand('172.31.0.2', PUBLISHED, to)}'")
            marks = ", ".join(
                f"{self.mac(self.balancer(k))} : {k + 2}"
                for k in range(len(self.tasks)))
            self.tasks[i].sh(
                "nft 'table ip hand { chain pre { type filter hook prerouting "
                "priority mangle; ct state new ct mark set ether saddr map { "
                f"{marks} }}; }}; chain out {{ type route hook output "
                "priority mangle; ct direction reply ct mark != 0 meta mark "
                "set ct mark; }; }'; " + "".join(
                    f"ip rule add fwmark {k + 2} lookup {100 + k}; ip route "
                    f"add default via {self.balancer(k)} dev eth0 table "
                    f"{100 + k}; " for k in range(len(self.tasks))))


def device_of(pid, address):
    for link in json.loads(command("nsenter", "-t", str(pid), "-n", "ip",
                                   "-j", "addr")):
        if any(a.get("local") == address for a in link["addr_info"]):
            return link["ifname"], link["mtu"]
    raise Failed(f"no {address} in the task")


def throughput():
    """From a task on one host to a task on the other, through our overlay
    network and through a VXLAN device made by hand."""
    with Net(2) as net, Spaces() as s:
        _, ours = cluster(net)
        to = ours[1].address["wide"]
        _, mtu = device_of(ours[1].pid, to)
        hand = HandMade(s, net, mtu, ours)
        s.serve(way(ours[1].pid, "0.0.0.0"))
        ways = [way(ours[0].pid, at) for at in (hand.task(1), to)]
        # New connections for each run, because a connection may be fast or
        # slow for all its life; and both orders equally often.
        got = []
        for _ in range(RUNS):
            got.append(wire("bytes", SECONDS / RUNS, *ways))
            got.append(wire("bytes", SECONDS / RUNS, *ways[::-1])[::-1])
        rate = statistics.median(us["rate"] for _, us in got)
        say("overlay, ours", f"{rate * 8 / 1e9:.1f} Gbit/s")
        say("overlay, ours / by hand",
            f"{statistics.median(us['rate'] / h['rate'] for h, us in got):.3f}",
            "at least 0.97")


def mesh():
    """From outside the cluster to the published port of a host, with a task on
    each host: swarm, and tables made by hand on the same hosts."""
    with Net(2) as net, Spaces() as s:
        _, ours = cluster(net)
        _, mtu = device_of(ours[0].pid, ours[0].address["ingress"])
        hand = HandMade(s, net, mtu)
        hand.publish()
        s.serve(*[way(t.pid, "0.0.0.0") for t in (*ours, *hand.tasks)])
        ip = net.hosts[0].ip
        for port in (PUBLISHED, PUBLISHED + 1):
            wait_for(f"port {port} answers", lambda: answered(ip, port))
        compare_calls("mesh", ("by hand", "ours"), [
            way(os.getpid(), ip, PUBLISHED + 1),
            way(os.getpid(), ip, PUBLISHED)], 2 * SECONDS)


VISITOR = "198.51.100.7"
FIREWALL = f"""table inet wall {{ chain input {{ type filter hook input priority 0;
    ct state established,related accept; tcp dport {PUBLISHED} accept;
    ip saddr {VISITOR} drop; }}; }}"""


def public_mesh():
    """The same from a public address, which the host's firewall has to admit:
    this program and the last release, each in a cluster of its own."""
    import releases  # needs the path that run sets
    with Net(4) as net, Spaces() as s:
        pairs = net.hosts[:2], net.hosts[2:]
        command("ip", "addr", "add", VISITOR + "/32", "dev", "lo")
        tasks = []
        for pair, program in zip(pairs, (releases.program(releases.LAST), hosts.SWARM)):
            tasks += cluster(net, pair, program)[1]
            command("ip", "route", "add", pair[0].ip, "dev", net.bridge, "src", VISITOR)
            sh(f"ip route add {VISITOR} via {hosts.NET}254; nft '{FIREWALL}'",
               *pair[0].inside([]))
        s.serve(*[way(t.pid, "0.0.0.0") for t in tasks])
        for entry, _ in pairs:
            wait_for(f"{entry.ip} answers", lambda h=entry: answered(h.ip, PUBLISHED))
        if "dup to" not in command(*pairs[1][0].inside(["nft", "list", "ruleset"])):
            raise Failed("the port bypasses the firewall")
        last, ours = wire("calls", 4 * SECONDS, CLIENTS, *(
            way(os.getpid(), entry.ip, PUBLISHED) for entry, _ in pairs))
        say("public mesh, last release: connections a second", f"{last['rate']:.0f}")
        say("public mesh, ours: connections a second", f"{ours['rate']:.0f}")
        say("public mesh, ours / last release", f"{ours['ratio']:.3f}", "at least 0.9")


# ---- a VIP, and the number of services ----------------------------------

COUNTS = (1, 100, 1000, 5000)
VIPS = "10.96.0.0"


def vip(nth):
    return f"10.96.{nth // 256}.{nth % 256}"


def by_hand(at, port, backends):
    """A table that distributes connections to an address over the backends."""
    to = ", ".join(f"{i} : {b}" for i, b in enumerate(backends))
    return (f"table ip hand {{ chain pre {{ type nat hook prerouting priority "
            f"dstnat; ip daddr {at} tcp dport {port} dnat to numgen inc mod "
            f"{len(backends)} map {{ {to} }}; }}; }}")


def router(s, nth, client, backends):
    """A namespace that connects the client with the backends, on its own
    links."""
    r = s.new()
    client.sh(f"ip link add r{nth} type veth peer name eth0 netns {r.pid}; "
              f"ip addr add 10.1.{nth}.2/24 dev r{nth}; "
              f"ip link set r{nth} up")
    r.sh(f"ip addr add 10.1.{nth}.1/24 dev eth0; ip link set eth0 up")
    for i, b in enumerate(backends):
        b.sh(f"ip link add r{nth} type veth peer name b{i} netns {r.pid}; "
             f"ip addr add 10.2.{nth}.{4 * i + 2}/30 dev r{nth}; "
             f"ip link set r{nth} up; "
             f"ip route add 10.1.{nth}.0/24 via 10.2.{nth}.{4 * i + 1}")
        r.sh(f"ip addr add 10.2.{nth}.{4 * i + 1}/30 dev b{i}; "
             f"ip link set b{i} up")
    return r


def at_router(client, nth):
    """A client namespace for each router, because all have the same VIPs."""
    client.sh(f"ip route add {VIPS}/12 via 10.1.{nth}.1")


def services():
    """Fills a node's table with 1 to 5,000 services through net/overlay/lb.h,
    because real services would take too long. Each table has its own router
    and client; the two backends are the same."""
    with Spaces() as s:
        backends = [s.new(), s.new()]
        names, ways = [], []
        for nth, count in enumerate((0, *COUNTS)):
            client = s.new()
            r = router(s, nth, client, backends)
            at_router(client, nth)
            to = [f"10.2.{nth}.{4 * i + 2}" for i in range(len(backends))]
            if count == 0:
                table = by_hand(vip(0), PORT, to)
                r.sh(f"nft '{table}'")
                names.append("by hand")
            else:
                command(BALANCE, "fill", "nftables", r.path, str(count), *to)
                names.append(f"{count} services")
            ways.append(way(client.pid, vip(count // 2)))
        s.serve(*[way(b.pid, "0.0.0.0") for b in backends])
        compare_calls("VIP", names, ways, SECONDS)


# ---- the work of a new node ---------------------------------------------

def programming():
    """Gives an empty node 1,000 services with 5 backends each, without a
    cluster. Then one backend drains and returns, repeatedly."""
    all_, changes, kib = [], [], []
    for _ in range(hosts.rounds(5)):
        with tempfile.TemporaryDirectory(prefix="swarm-bench-") as d:
            out = command("unshare", "-n", "-m", "sh", "-ec",
                          'ip link set lo up; mount -t tmpfs none "$1"; '
                          'exec "$0" want nftables "$1" 1000 5 50',
                          BALANCE, d)
        got = json.loads(out)
        all_.append(got["all"])
        changes += got["changes"]
        kib.append(got["kib"])
    for what, took, goal in (
            ("1,000 services of 5 backends, a fresh node", all_, ""),
            ("... one change of them", changes, "at most 1")):
        say(f"{what}: in the kernel after",
            f"{statistics.median(v + k for v, k, _ in took) * 1e3:.2f} ms",
            goal)
        say(f"{what}: in DNS after another",
            f"{statistics.median(n for _, _, n in took) * 1e3:.2f} ms")
    say("... memory of the view and the overlay for them",
        f"{statistics.median(kib) / 1024:.1f} MB")
