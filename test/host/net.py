"""net.py - sends and receives packets in the namespaces of hosts, tasks and
networks.

A socket stays in the namespace where it was created. So all clients and
servers here belong to the test's process, and containers need no programs for
them. A server in a task's namespace must be stopped before the task ends:
otherwise it keeps the namespace alive."""
import contextlib
import ctypes
import functools
import os
import random
import re
import socket
import struct
import threading
import time

from cluster import NET, SLOW, Cluster, run
from node import Failed, Gone, Meanwhile, check, wait_for

LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNET = 0x40000000
CLIENT = NET + "254"  # address of this namespace, as the hosts see it
SCTP = 132
# prefixes that a client's address must not have
MIXED = ("10.0.", "10.56.", "10.207.", "172.", "127.")
TICK = 0.01


# ---- namespaces ----

@contextlib.contextmanager
def within(ns):
    """Moves this thread into a namespace, given by its file. None: stays here.
    """
    if ns is None:
        yield
        return
    own = os.open("/proc/thread-self/ns/net", os.O_RDONLY | os.O_CLOEXEC)
    try:
        enter(ns)
        yield
    finally:
        check(LIBC.setns(own, CLONE_NEWNET) == 0, "the way back")
        os.close(own)


def enter(ns):
    fd = os.open(ns, os.O_RDONLY | os.O_CLOEXEC)
    try:
        if LIBC.setns(fd, CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"setns {ns}")
    finally:
        os.close(fd)


def socket_in(ns, kind=socket.SOCK_STREAM, proto=0, source=None, seconds=2,
              family=socket.AF_INET):
    with within(ns):
        s = socket.socket(family, kind, proto)
    s.settimeout(seconds * SLOW)
    if source:
        s.bind((source, 0))
    return s


@contextlib.contextmanager
def ipv6(c, but=None):
    """Adds IPv6 addresses to this namespace and all hosts except one, and
    removes them at the end."""
    links = [("fd00:9::fe", "swarm-test", run)] + [
        (f"fd00:9::{h.number}", "eth0", h.inside) for h in c.hosts
        if h is not but]
    for what in ("add", "del"):
        for ip, device, do in links:
            do("ip", "addr", what, ip + "/64", "dev", device,
               *(["nodad"] if what == "add" else []))
        if what == "add":
            yield links[0][0], {h.name: f"fd00:9::{h.number}" for h in c.hosts}


@contextlib.contextmanager
def cluster_by_ipv6(count):
    """Creates a cluster of count hosts that have only IPv6 addresses. The
    first one is a manager. The others get no option but the address to join.
    Returns the cluster and this namespace's address."""
    with Cluster() as c:
        for _ in range(count):
            c.host()
        with ipv6(c) as (client, ips):
            for h in c.hosts:
                h.inside("ip", "-4", "addr", "flush", "dev", "eth0")
                h.ip = ips[h.name]
            m = c.hosts[0]
            m.swarm("init")
            for h in c.hosts[1:]:
                h.swarm("join", "--token", m.token("worker"), f"[{m.ip}]:2377")
            for h in c.hosts:
                h.know()
            c.wait_ready()
            yield c, client


def ns_of(host):
    return f"/proc/{host.inner}/ns/net"


def vni_of(m, network):
    return int(wait_for("the network has its VXLAN ID", lambda: (
        m.ask("GET", "/networks/" + network).json()["Options"] or {}).get(
            "com.docker.network.driver.overlay.vxlanid_list")))


class Spaces(dict):
    def __missing__(self, vni):
        raise Gone(f"there is no network {vni}")


def spaces(host):
    """Returns {vni: file} of the networks' namespaces on a host."""
    where = f"/proc/{host.inner}/root{host.run}/netns"
    try:
        return Spaces({int(n.split("-")[1]): os.path.join(where, n)
                       for n in os.listdir(where) if n.startswith("net-")})
    except FileNotFoundError:
        return Spaces()


def in_ns(ns, *argv, ok=True):
    try:
        return run("nsenter", "--net=" + ns, *argv, ok=ok)
    except Failed:
        if os.path.exists(ns):
            raise
        raise Gone(ns + " is not there") from None


# ---- tasks ----

class Task:
    """A running task: its host, its namespace and its addresses."""

    def __init__(self, c, t):
        self.id, self.json = t["ID"], t
        self.host = next(h for h in c.hosts if h.id == t["NodeID"])
        self.pid = self.host.outer_pid(
            t["Status"]["ContainerStatus"]["PID"])
        check(self.pid, f"task {self.id} has no process")
        self.ns = f"/proc/{self.pid}/ns/net"
        self.ips = {a["Network"]["Spec"]["Name"]: a["Addresses"][0]
                    .split("/")[0] for a in t.get("NetworksAttachments") or []}
        self.name = t["Status"]["ContainerStatus"]["ContainerID"][:12]

    def run(self, *argv, ok=True):
        return in_ns(self.ns, *argv, ok=ok)


def tasks(c, service, count=None):
    """Returns the tasks of a service when they run."""
    m = c.leader()
    if count is not None or not m.live(service):
        m.wait_running(service, count)
    return [Task(c, t) for t in m.live(service)]


def vip(m, service, network):
    s = m.ask("GET", "/services/" + service).json()
    id_ = m.ask("GET", "/networks/" + network).json()["Id"]
    return next(v["Addr"].split("/")[0] for v in s["Endpoint"]["VirtualIPs"]
                if v["NetworkID"] == id_)


# ---- requests ----

class Reply:
    """The response of whoami."""

    def __init__(self, text):
        self.text = text
        self.who = self.of("Hostname")
        self.seen = self.of("RemoteAddr").rsplit(":", 1)[0].strip("[]")
        self.ips = re.findall(r"^IP: (.*?)\r?$", text, re.M)

    def of(self, key):
        m = re.search(rf"^{key}: (.*?)\r?$", self.text, re.M)
        return m.group(1) if m else ""


def family_of(ip):
    return socket.AF_INET6 if ":" in ip else socket.AF_INET


def get(ns, ip, port=80, source=None, seconds=10):
    """Sends a request to whoami. Raises OSError if there is no answer."""
    with socket_in(ns, source=source, seconds=seconds,
                   family=family_of(ip)) as s:
        s.connect((ip, port))
        s.sendall(b"GET / HTTP/1.0\r\n\r\n")
        text = b""
        while True:
            part = s.recv(65536)
            if not part:
                break
            text += part
    r = Reply(text.decode())
    if "200 OK" not in r.text or not r.who:
        raise OSError(f"not an answer: {r.text!r}")
    return r


def reaches(ns, ip, port=80, source=None, seconds=0.5):
    try:
        return get(ns, ip, port, source, seconds)
    except OSError:
        return None


def ask_udp(ns, ip, port, say=b"x", source=None, seconds=10):
    with socket_in(ns, socket.SOCK_DGRAM, source=source, seconds=seconds,
                   family=family_of(ip)) as s:
        s.connect((ip, port))
        s.send(say)
        return s.recv(65536)


def reaches_udp(ns, ip, port, seconds=0.5):
    try:
        return ask_udp(ns, ip, port, seconds=seconds)
    except OSError:
        return None


def mss_heard(ns, port, call):
    """Returns the MSS option of the first packet of a connection to this port,
    which call() opens."""
    with within(ns):
        s = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM,
                          socket.htons(0x0800))
    with s:
        s.settimeout(SLOW)
        call()
        while True:
            p = s.recv(2000)
            tcp = p[(p[0] & 15) * 4:]
            if p[9] == socket.IPPROTO_TCP and tcp[13] & 0x12 == 2 and \
                    tcp[2:4] == struct.pack("!H", port):
                check(tcp[20:22] == b"\2\4", f"no MSS: {tcp}")
                return struct.unpack("!H", tcp[22:24])[0]


def ping(ns, ip, seconds=0.5, size=8):
    """Returns true if an ICMP echo request is answered. Sets don't-fragment.
    """
    with socket_in(ns, socket.SOCK_RAW, socket.IPPROTO_ICMP,
                   seconds=seconds) as s:
        s.setsockopt(socket.IPPROTO_IP, 10, 2)  # IP_MTU_DISCOVER, DO
        head = struct.pack("!BBHHH", 8, 0, 0, os.getpid() & 0xffff, 1)
        data = bytes(size)
        total = sum(struct.unpack(f"!{(8 + size) // 2}H", head + data))
        total = (total >> 16) + (total & 0xffff)
        total = ~(total + (total >> 16)) & 0xffff
        try:
            s.sendto(head[:2] + struct.pack("!H", total) + head[4:] + data,
                     (ip, 0))
            while True:
                got, peer = s.recvfrom(65536)
                if peer[0] == ip and got[20] == 0 and got[24:26] == head[4:6]:
                    return True
        except OSError:
            return False


def question(name, kind=1):
    return struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + b"".join(
        bytes([len(w)]) + w.encode() for w in name.split(".")) + \
        struct.pack("!BHH", 0, kind, 1)


def resolve(ns, name, kind=1, seconds=1):
    """Returns the addresses that 127.0.0.11 has for the name. Returns None if
    there is no such name, or no answer."""
    query = question(name, kind)
    try:
        said = ask_udp(ns, "127.0.0.11", 53, query, seconds=seconds)
    except (socket.timeout, ConnectionRefusedError):
        return None
    _, flags, _, count, _, _ = struct.unpack("!6H", said[:12])
    if flags & 15:
        return None
    at, found = len(query), []
    for _ in range(count):
        while said[at] and said[at] < 192:
            at += said[at] + 1
        at += 2 if said[at] >= 192 else 1
        what, _, _, size = struct.unpack("!HHIH", said[at:at + 10])
        at += 10 + size
        if what == kind == 1:
            found.append(socket.inet_ntoa(said[at - 4:at]))
    return sorted(found)


class Ear:
    """Passes received data to hear() in the background, within a with
    statement."""

    def __init__(self, s):
        self.s = s
        self.s.settimeout(0.2)
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.loop, daemon=True)

    def loop(self):
        while not self.done.is_set():
            try:
                said, peer = self.s.recvfrom(65536)
            except socket.timeout:
                continue
            self.hear(said, peer)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *why):
        self.done.set()
        self.thread.join()
        self.s.close()


class Names(Ear):
    """A DNS server that knows some names and returns NXDOMAIN for others."""

    def __init__(self, ns, at, port, names):
        super().__init__(socket_in(ns, socket.SOCK_DGRAM))
        self.names = names
        self.s.bind((at, port))

    def hear(self, said, peer):
        end = said.index(0, 12)
        at, words = 12, []
        while at < end:
            words.append(said[at + 1:at + 1 + said[at]].decode())
            at += 1 + said[at]
        ip = self.names.get(".".join(words))
        head = said[:2] + struct.pack(
            "!5H", 0x8180 if ip else 0x8183, 1, 1 if ip else 0, 0, 0)
        answer = struct.pack("!HHHIH", 0xc00c, 1, 1, 1, 4) + \
            socket.inet_aton(ip) if ip else b""
        self.s.sendto(head + said[12:end + 5] + answer, peer)


# ---- servers in a task's namespace ----

class Server:
    """A TCP or UDP server that echoes its input. For UDP, the answer starts
    with the address of the previous client."""

    def __init__(self, ns, port, udp=False, proto=0, at="0.0.0.0"):
        self.udp = udp
        self.s = socket_in(ns, socket.SOCK_DGRAM if udp
                           else socket.SOCK_STREAM, proto,
                           family=family_of(at))
        self.s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.s.bind((at, port))
        self.s.settimeout(0.2)
        self.open, self.done = [], threading.Event()
        if not udp:
            self.s.listen(64)
        self.thread = threading.Thread(target=self.loop, daemon=True)
        self.thread.start()

    def loop(self):
        while not self.done.is_set():
            try:
                self.one()
            except socket.timeout:
                pass
            except OSError:
                if not self.udp:
                    return

    def one(self):
        if self.udp:
            said, peer = self.s.recvfrom(65536)
            self.s.sendto(f"{peer[0]} ".encode() + said, peer)
            return
        s, _ = self.s.accept()
        self.open.append(s)
        threading.Thread(target=self.echo, args=(s,), daemon=True).start()

    def echo(self, s):
        s.settimeout(None)
        try:
            while True:
                part = s.recv(65536)
                if not part:
                    break
                s.sendall(part)
        except OSError:
            pass
        s.close()

    def __enter__(self):
        return self

    def __exit__(self, *why):
        self.done.set()
        self.thread.join()
        self.s.close()
        for s in self.open:
            try:
                s.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


class Stream(Meanwhile):
    """A single TCP connection that echoes some 100 KB/s within a with
    statement and checks the data. It never reconnects."""

    def __init__(self, name, ns, ip, port, source=None, rate=300000):
        super().__init__()
        self.name = name
        self.s = socket_in(ns, source=source, seconds=20, family=family_of(ip))
        self.s.connect((ip, port))
        self.step = int(rate * TICK)
        self.data = random.Random(1).randbytes(1 << 20)
        self.sent = self.back = 0
        self.worst, self.failure = 0.0, None

    def part(self, at, size):
        at %= len(self.data)
        return (self.data[at:at + size] + self.data)[:size]

    def turn(self):
        out = self.part(self.sent, self.step)
        began = time.monotonic()
        self.s.sendall(out)
        self.sent += len(out)
        while self.back < self.sent:
            got = self.s.recv(min(65536, self.sent - self.back))
            check(got, "the connection ended")
            check(got == self.part(self.back, len(got)),
                  f"other bytes after {self.back}")
            self.back += len(got)
        self.worst = max(self.worst, time.monotonic() - began)

    def run(self):
        try:
            while not self.done.is_set():
                self.turn()
                time.sleep(TICK)
        except (OSError, Failed) as e:
            self.failure = f"{type(e).__name__} {e}"

    def fine(self, after):
        """Checks that the connection has not failed and data still flows."""
        so_far = self.back
        wait_for(f"{self.name} continues after {after}", lambda: self.failure or
                 self.back > so_far + 2 * self.step)
        check(self.failure is None,
              f"{self.name} after {after}, {self.back} bytes: {self.failure}")

    def __exit__(self, *why):
        super().__exit__(*why)
        self.s.close()


class Caller(Meanwhile):
    """Sends short requests at a fixed rate, each on a new connection, and
    records which ones failed and when."""

    def __init__(self, ns, ip, port, a_second=100, timeout=0.2):
        super().__init__()
        self.ns, self.ip, self.port = ns, ip, port
        self.pause, self.timeout = 1 / a_second, timeout
        self.good, self.bad = [], []  # times of the requests

    def run(self):
        if self.ns:
            enter(self.ns)
        with contextlib.ExitStack() as stack:
            self.calls(stack)

    def calls(self, stack):
        """Uses a thread per request, so that a slow one does not delay the
        next."""
        at = time.monotonic()
        while not self.done.is_set():
            t = threading.Thread(target=self.call, daemon=True)
            t.start()
            stack.callback(t.join)
            at += self.pause
            time.sleep(max(0, at - time.monotonic()))

    def call(self):
        began = time.monotonic()
        try:
            get(None, self.ip, self.port, seconds=self.timeout)
            self.good.append(began)
        except OSError as e:
            self.bad.append((began, str(e)))

    def gap(self):
        """Returns the time from the first to the last failure; 0 if there was
        none."""
        if not self.bad:
            return 0
        return max(b for b, _ in self.bad) - min(b for b, _ in self.bad)


# ---- the kernel's configuration ----

def lines(text):
    return [" ".join(l.split()) for l in text.split("\n") if l.strip()]


def space_state(ns):
    """Returns the configuration of a network's namespace as a set. Leaves out
    what may change: the order, device numbers, and the slots of backends."""
    said = in_ns(ns, "sh", "-c", """
        ip -o link | sed 's/^[0-9]*: \\([^:@]*\\).* \\(mtu [0-9]*\\) .*/\\1 \\2/'
        ip -br link | sed 's/@[^ ]*//; s/ [0-9a-f][0-9a-f]:.*//'
        ip -4 -br addr | sed 's/@[^ ]*//'; ip route; ip rule
        bridge fdb show dev vx0 | grep 'dst.*permanent$'
        ip neigh show nud permanent
        cat /proc/net/ip_vs 2>/dev/null |
            sed -n 's/ *[0-9]* *[0-9]* *$//; /^ *->/p; /^[TUS][CD]/p'
        nft -s list ruleset | tr -d '\\t' |
            sed 's/^elements = {//; /^chain \\(vip\\|port\\)-/d; /numgen/d'
        exit 0""")
    found = set()
    for l in lines(re.sub(r",\n", ", ", said)):
        # the kernel determines the order
        if l.startswith("br0 ") and "/" in l:
            found |= {"br0 " + a for a in l.split()[2:]}
            continue
        # ignore which backend has which slot
        l = re.sub(r" \. 0x[0-9a-f]+ : ", " : ", l)
        found |= {w.strip(" }") for w in l.split(",") if w.strip(" }")}
    return found


def host_state(host):
    """Returns the configuration of a host's own namespace in the same form."""
    said = host.inside("sh", "-c", "ip -br link | sed 's/@[^ ]*//;"
                       "s/ [0-9a-f][0-9a-f]:.*//'; nft -s list ruleset; "
                       "ip route; exit 0")
    return sorted(l for l in lines(said)
                  if "eth0" not in l and not l.startswith("lo "))


def state_of(host):
    """Returns the configuration of all namespaces: {"": the host's, vni: ...}.
    The device of the checks is left out: it comes with their next run."""
    found = {vni: space_state(ns) for vni, ns in spaces(host).items()}
    found[""] = {line for line in host_state(host) if "cswarm" not in line}
    return found


def differs(a, b):
    """Describes the differences; empty if there are none."""
    said = [f"network {k}: {which} {sorted(x.get(k, set()) - y.get(k, set()))}"
            for k in a.keys() | b.keys()
            for which, x, y in (("less", a, b), ("more", b, a))
            if x.get(k, set()) - y.get(k, set()) or (k in x) != (k in y)]
    return "\n".join(map(str, said))


def is_settled(c):
    """Waits until no host's configuration has changed for a while, longer than
    a busy machine may delay a change."""
    def look():
        return [state_of(h) for h in c.hosts if h.holder]
    last, since = [look()], [time.monotonic()]

    def same():
        now = look()
        if now != last[0]:
            last[0], since[0] = now, time.monotonic()
        return time.monotonic() > since[0] + 3
    wait_for("the networks of all hosts are settled", same)
    return last[0]


def of_vx0(ns, *argv):
    """Runs a command for the VXLAN device. The namespace exists before the
    device."""
    try:
        return in_ns(ns, *argv, "dev", "vx0")
    except Failed as e:
        if "Cannot find device" not in str(e):
            raise
        raise Gone(f"vx0 of {ns} is not there") from None


def peers_of(ns):
    """Returns {IP address: host} of the FDB and {IP address: MAC address}.
    Repeats a listing that changed meanwhile, since lines may occur twice in
    it."""
    fdb = {}
    for l in lines(of_vx0(ns, "bridge", "fdb", "show")):
        m = re.match(r"02:42:(\S+) .*dst (\S+)", l)
        if m:
            ip = ".".join(str(int(x, 16)) for x in m.group(1).split(":"))
            fdb[ip] = m.group(2)
    neigh = dict(re.findall(r"^(\S+) lladdr (\S+)", of_vx0(
        ns, "ip", "neigh", "show"), re.M))
    return fdb, neigh


def overlay(m, *names, flags=()):
    """Creates the networks that do not exist yet."""
    there = m.swarm("network", "ls", "--format", "{{.Name}}").split()
    for name in names:
        if name not in there:
            m.swarm("network", "create", "--driver", "overlay", *flags, name)


def descriptors(host):
    return len(os.listdir(f"/proc/{host.pid}/fd"))


def each_of(c, scenarios):
    """Runs all scenarios in the same cluster and prints their times. NET_ONLY
    in the environment selects some by name."""
    only = os.environ.get("NET_ONLY")
    for fn in scenarios:
        if only and fn.__name__ not in only.split(","):
            continue
        began = time.monotonic()
        try:
            fn(c)
        except Exception as e:
            raise Failed(f"{fn.__name__}: {type(e).__name__} {e}") from e
        print(f"#   {fn.__name__} {time.monotonic() - began:.1f} s",
              flush=True)
        no_services(c)


def tests_of(scenarios, **cluster):
    """Returns {name: test} with a test for each scenario, in its own cluster.
    """
    def test_of(scenario):
        @functools.wraps(scenario)
        def test():
            with Cluster(**cluster) as c:
                scenario(c)
        return test
    return {"test_" + s.__name__: test_of(s) for s in scenarios}


def no_services(c):
    m = c.leader() if any(h.state() == "active" for h in c.hosts) else None
    if m is None:
        return
    for s in m.ask("GET", "/services").json():
        m.swarm("service", "rm", s["Spec"]["Name"])
    wait_for("no task is left", lambda: not m.tasks() and not any(
        h.supervisors() for h in c.hosts if h.holder))
