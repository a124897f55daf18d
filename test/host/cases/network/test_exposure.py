"""With the same host and files, swarm exposes nothing that Docker does not."""
import contextlib
import json
import os
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from ipaddress import ip_address

import dockerd
import forged
import images
import net
import releases
from cluster import BRIDGE, NET, SLOW, Cluster, Host, cgroups_of, die_with_parent, run
from node import check, long, wait_for

IMAGE = "localhost/box:1"
INTERNET, INTERNET6, NEIGHBOUR = "203.0.113.9", "2001:db8::9", NET + "254"
GROUP = "239.6.7.8"
TCP, UDP = socket.SOCK_STREAM, socket.SOCK_DGRAM
KINDS = {"tcp": TCP, "udp": UDP}
PUBLISHED = {"open": 8081, "host mode": 8082, "loopback": 8083}
UNPUBLISHED, OF_HOST = 8084, 8085
BOX = f"image: {IMAGE}, command: sleep 1d, stop_grace_period: 0s"
FILES = {"shop": f"""
services:
  web: {{{BOX}, ports: [
    "8081:8081", "8081:8081/udp", "127.0.0.1:8083:8083", "127.0.0.1:8083:8083/udp",
    {{target: 8082, published: 8082, mode: host}},
    {{target: 8082, published: 8082, mode: host, protocol: udp}}]}}
  worker: {{{BOX}}}
""", "other": f"""
services:
  app: {{{BOX}, ports: ["8090:80"]}}
  inner: {{{BOX}, networks: [inner]}}
networks: {{inner: {{internal: true}}}}
"""}
FIREWALL = ("add table inet own; add chain inet own input { type filter hook input priority 0; policy drop; }; "
            "add rule inet own input ct state established,related accept; "
            "add rule inet own input iifname lo accept; add rule inet own input meta l4proto ipv6-icmp accept")


class DockerHost(Host):
    """The same machine with today's dockerd and its default firewall rules."""
    cgroup = f"swarm-exposure-{os.getpid()}"

    def start(self, wait=True):
        return no_router(self).start_dockerd()

    def start_dockerd(self):
        os.makedirs(self.run, exist_ok=True)
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                ["nsenter", "-t", str(self.inner), "-n", "-m", "-u", "-i", "-p", "dockerd",
                 "--data-root", self.root, "--exec-root", "/run/docker", "-H", self.host,
                 "--cgroup-parent", "/" + self.cgroup],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        wait_for("dockerd answers", self.answers, dockerd.READY_S)
        return self

    def swarm(self, *args, **kw):
        if args[0] == "compose":
            return self.command(["docker-compose", *args[1:]], env={"DOCKER_HOST": self.host}, **kw)
        return self.docker(*args, **kw)

    def sweep_cgroups(self):
        def removed():
            for top in cgroups_of({self.cgroup}):
                for where, _, _ in os.walk(top, topdown=False):
                    with contextlib.suppress(OSError):
                        os.rmdir(where)
            return not cgroups_of({self.cgroup})
        wait_for("Docker's cgroups are removed", removed)


def bound(ns, kind, port):
    s = net.socket_in(ns, kind)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(("", port))
    if kind == TCP:
        s.listen(256)
    s.setblocking(False)
    return s


def received(s):
    """Yields each probe's name and the address that it came from."""
    with contextlib.suppress(BlockingIOError):
        while True:
            if s.type == UDP:
                name, peer = s.recvfrom(200)
            else:
                connection, peer = s.accept()
                with connection:
                    connection.settimeout(SLOW)
                    name = connection.recv(200)
            yield name.decode(), peer[0]


def send(name, ns, source, kind, ip, port):
    """Returns whether a TCP connection was accepted."""
    with net.socket_in(ns, kind, source=source, seconds=1.5, family=net.family_of(ip)) as s, \
            contextlib.suppress(OSError):
        s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        s.connect((ip, port))
        s.send(name.encode())
        return kind == TCP
    return False


def addresses(ns):
    """Returns {IPv4 address: (device, MAC address)}."""
    return {a["local"]: (d["ifname"], bytes.fromhex(d["address"].replace(":", "")))
            for d in json.loads(net.in_ns(ns, "ip", "-j", "addr")) if d["ifname"] != "lo"
            for a in d["addr_info"] if a["family"] == "inet"}


def send_frame(name, ns, device, macs, source, ip, port):
    """Sends a datagram past the sender's own routes and rules."""
    with net.socket_in(ns, socket.SOCK_RAW, family=socket.AF_PACKET) as s:
        s.bind((device, 0))
        s.send(macs + b"\x08\0" + forged.ipv4(source, ip, 17, forged.udp(9999, port, name.encode())))


class Scene:
    """A host with both projects, and a database on its private network."""

    def __init__(self, h, image, stack):
        self.h, self.ip6, self.private = h, f"fd00:9::{h.number}", f"192.168.{h.number}"
        self.add_networks(stack)
        h.inside("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=1")  # as hardening guides ask
        h.swarm("image", "load", "-i", image)
        for name, text in FILES.items():
            os.mkdir(f"{h.dir}/{name}")
            with open(f"{h.dir}/{name}/compose.yaml", "w") as f:
                f.write(text)
            h.swarm("compose", "-f", f.name, "up", "-d")
        self.web, self.worker, self.app, self.inner = map(self.container, ("web", "worker", "app", "inner"))
        self.listeners = [stack.enter_context(bound(ns, kind, port)) for kind in (TCP, UDP) for ns, port in (
            *((self.web, p) for p in (*PUBLISHED.values(), UNPUBLISHED)), (self.database, UNPUBLISHED),
            (None, 9000 + h.number))]
        self.listeners.append(stack.enter_context(bound(net.ns_of(h), UDP, OF_HOST)))
        with net.socket_in(self.web, UDP) as s:
            s.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP) + bytes(4))
            stack.enter_context(s.dup())
        for ip in [*addresses(self.web), self.private + ".2"]:
            run("ip", "route", "add", ip, "via", h.ip)

    def add_networks(self, stack):
        holder = stack.enter_context(subprocess.Popen(
            ["unshare", "-n", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        self.database = f"/proc/{holder.pid}/ns/net"
        run("ip", "link", "add", "eth1", "netns", str(self.h.inner), "type", "veth",
            "peer", "name", "eth0", "netns", str(holder.pid))
        net.in_ns(self.database, "sh", "-ec", f"ip addr add {self.private}.2/24 dev eth0; ip link set eth0 up; "
                  f"ip route add default via {self.private}.1")
        self.h.inside("sh", "-ec", f"ip addr add {self.private}.1/24 dev eth1; ip link set eth1 up; "
                      f"ip addr add {self.ip6}/64 dev eth0 nodad; ip route add default via fd00:9::fe")

    def container(self, service):
        found = self.h.swarm("ps", "-q", "--filter", "name=" + service).strip()
        pid = int(self.h.swarm("inspect", "--format", "{{.State.Pid}}", found))
        return f"/proc/{self.h.inner}/root/proc/{pid}/ns/net"

    def callers(self):
        return {"the Internet": (None, INTERNET, self.h.ip), "the Internet by IPv6": (None, INTERNET6, self.ip6),
                "a neighbour": (None, NEIGHBOUR, self.h.ip), "another stack": (self.app, None, self.h.ip),
                "an internal network": (self.inner, None, self.h.ip)}

    def probes(self):
        """Yields the arguments of send()."""
        ports = {**PUBLISHED, "unpublished": UNPUBLISHED}
        for protocol, kind in KINDS.items():
            for who, (ns, source, host) in self.callers().items():
                for what, port in ports.items():
                    yield f"{who}: {what} {protocol} port at the host", ns, source, kind, host, port
                    for ip in addresses(self.web) if ":" not in host else ():
                        yield f"{who}: {what} {protocol} port at the container", ns, source, kind, ip, port
                if ":" not in host:
                    yield f"{who}: private network by {protocol}", ns, source, kind, self.private + ".2", UNPUBLISHED
                if ns:
                    yield f"{who}: the Internet by {protocol}", ns, source, kind, INTERNET, 9000 + self.h.number
        for who, ns in ("its project", self.worker), ("another stack", self.app):
            for what, ip in ("multicast", GROUP), ("broadcast", "255.255.255.255"):
                yield f"{who}: {what}", ns, None, UDP, ip, UNPUBLISHED

    def send_frames(self):
        macs = bytes([2, 9, 0, 0, 0, self.h.number, 2, 9, 0, 0, 0, 0xfe])
        for what, ip in ("open", self.h.ip), ("loopback", "127.0.0.1"):
            send_frame(f"a neighbour: frame for the {what} port", None, BRIDGE, macs, NEIGHBOUR, ip, PUBLISHED[what])
        for source, (device, own) in addresses(self.app).items():
            for ip, (_, mac) in addresses(net.ns_of(self.h)).items():
                for what, sender in ("its own", source), ("the loopback", "127.0.0.2"):
                    send_frame(f"another stack: frame for the host from {what} address", self.app, device,
                               mac + own, sender, ip, OF_HOST)
        for ip, (_, mac) in addresses(self.web).items():
            for who, ns in ("its project", self.worker), ("another stack", self.app):
                for source, (device, own) in addresses(ns).items():
                    for to in mac, b"\xff" * 6:
                        send_frame(f"{who}: frame for the container", ns, device, to + own, source, ip, UNPUBLISHED)
            for vni in range(4096, 4104):
                forged.forge(self.h, vni, forged.inner(
                    str(ip_address(ip) + 1), ip, UNPUBLISHED, b"a neighbour: VXLAN packet"), 40000)

    def own_ports(self):
        """Yields the protocol and port of the host's own sockets that are not at a loopback address."""
        for line in self.h.inside("ss", "-Hlntu").splitlines():
            protocol, _, _, _, at = line.split()[:5]
            port = int(at.rsplit(":", 1)[1])
            if not at.startswith(("127.", "[::1]")) and port not in (*PUBLISHED.values(), 8090):
                yield protocol, port

    def exposed(self):
        """Returns {probe that arrived: the address that it was seen at}."""
        own = set(self.own_ports())
        knocks = [(f"{who}: the host's TCP port {port}", ns, source, TCP, host, port) for protocol, port in own
                  if protocol == "tcp" for who, (ns, source, host) in self.callers().items()]
        self.send_frames()
        with ThreadPoolExecutor(200) as pool:
            probes = [*self.probes(), *knocks]
            accepted = [p[0] for p, ok in zip(probes, pool.map(lambda p: send(*p), probes)) if ok and p in knocks]
        return {**{f"the host listens on {port}/{protocol}": None for protocol, port in own},
                **dict.fromkeys(accepted),
                **dict(probe for s in self.listeners for probe in received(s))}


def compare(ours, dockers, needed, expected=()):
    with ThreadPoolExecutor() as pool:
        found, reference = pool.map(Scene.exposed, (ours, dockers))
    print("only under Docker:", *sorted(set(reference) - set(found)), sep="\n  ")
    for name, seen in ("swarm", found), ("Docker", reference):
        check(set(needed) <= set(seen), f"{name} does not pass {sorted(set(needed) - set(seen))}")
    more = sorted(set(found) - set(reference) - set(expected))
    check(not more, f"only swarm exposes {more}")
    return found


def prepare(c):
    """Gives this namespace the callers' addresses. Returns the path of the image."""
    for ip in INTERNET + "/32", INTERNET6 + "/128", "fd00:9::fe/64":
        run("ip", "addr", "add", ip, "dev", BRIDGE, *(["nodad"] if ":" in ip else []))
    image = c.dir + "/image.tar"
    run("skopeo", "copy", "oci:" + images.busybox(c.dir), f"docker-archive:{image}:{IMAGE}")
    return image


def no_router(h):
    """A namespace inherits the setting from this machine."""
    h.inside("sysctl", "-w", "net.ipv4.ip_forward=0")
    return h


def published(*callers):
    return [f"{who}: {what} {protocol} port at the host"
            for who in callers for what in ("open", "host mode") for protocol in KINDS]


@long
def test_swarm_exposes_nothing_that_docker_does_not():
    """Both run in Swarm mode. The probes come from the Internet, a neighbouring machine and
    another stack, with and without br_netfilter, and with and without a firewall."""
    dockerd.use_current()
    with Cluster() as c, contextlib.ExitStack() as stack:
        image, h, docker = prepare(c), no_router(c.host()), DockerHost(c, 3)
        stack.callback(docker.power_off)
        c.host().join(h.init())  # a single node does not open the ports of gossip
        c.wait_ready()
        h.swarm("node", "update", "--availability", "drain", "h2")
        docker.boot().docker("swarm", "init", "--advertise-addr", docker.ip)
        ours, dockers = Scene(h, image, stack), Scene(docker, image, stack)

        always = published("a neighbour") + [
            "its project: multicast", "its project: broadcast", "its project: frame for the container",
            "another stack: the Internet by tcp", "another stack: private network by udp",
            "a neighbour: frame for the open port"]
        without_firewall = published("the Internet", "the Internet by IPv6", "another stack") + [
            "the Internet: the host's TCP port 2377", "the host listens on 7946/udp",
            "another stack: frame for the host from its own address"]
        for bridge_filter in 1, 0:
            h.inside("sysctl", "-qew", f"net.bridge.bridge-nf-call-iptables={bridge_filter}")
            seen = compare(ours, dockers, always + without_firewall)
            check({seen[name] for name in published("the Internet")} == {INTERNET}, seen)
            check(all(ip_address(seen[name]).is_global for name in published("the Internet by IPv6")), seen)
        for host in h, docker:
            host.inside("nft", FIREWALL)
        # Docker passes its containers' calls through a proxy process, which the firewall
        # blocks. They are as private as the neighbour, to whom both open these ports.
        compare(ours, dockers, always, expected=published("another stack"))


@long
def test_docker_works_if_it_starts_after_swarm():
    """Both programs' containers reach the outside, and the host still is no router."""
    dockerd.use_current()
    with Cluster() as c, contextlib.ExitStack() as stack:
        image, h, docker = prepare(c), no_router(c.host()).init(), DockerHost(c, 2)
        scene = Scene(h, image, stack)
        docker.inner = h.inner
        stack.callback(docker.sweep_cgroups)
        stack.callback(h.power_off)
        docker.start_dockerd().docker("load", "-i", image)
        pid = docker.docker("inspect", "-f", "{{.State.Pid}}", docker.docker("run", "-d", IMAGE, "sleep", "1d").strip())
        for ns in f"/proc/{h.inner}/root/proc/{int(pid)}/ns/net", scene.app:
            wait_for("it reaches the Internet", lambda ns=ns: send("", ns, None, TCP, INTERNET, 9001))
        check(not send("", None, NEIGHBOUR, TCP, scene.private + ".2", UNPUBLISHED), "the host routes")


@long
def test_an_upgrade_isolates_running_tasks():
    with Cluster() as c, contextlib.ExitStack() as stack:
        image, h = prepare(c), releases.cluster(c, [releases.LAST])
        h.client = h.program
        h.inside("sysctl", "-qew", "net.bridge.bridge-nf-call-iptables=0")
        scene = Scene(h, image, stack)
        leaks = {"another stack: multicast", "another stack: broadcast", "another stack: frame for the container"}
        before = scene.exposed()
        check(leaks <= set(before), f"the probes miss {leaks - set(before)}")
        releases.change(c, h)
        after = scene.exposed()
        check(not leaks & set(after), leaks & set(after))
        check(set(published(*list(scene.callers())[:4])) <= set(after), sorted(after))
        check(all(after[name] != before[name] for name in published("the Internet by IPv6", "another stack")), after)
