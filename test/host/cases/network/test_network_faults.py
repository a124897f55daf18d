"""Networks while their kernel configuration is damaged, daemons end and hosts
die."""
import concurrent.futures
import contextlib
import os
import shutil
import socket
import time

import net
from cluster import SLOW, Cluster
from net import CLIENT, Caller, Server, Stream, overlay, reaches, resolve
from node import EMULATED, SWARM, Failed, check, in_time, long, real_timeouts, timed, wait_for

REPAIRED = 2 * SLOW  # seconds
IPVS = "[ ! -e /proc/net/ip_vs ] || ipvsadm -C"


# ---- damage by other programs ----

def damage(where, script):
    """where is "web" or "ingress" (the network's namespace), "host" or "task".
    """
    return where, script


DAMAGE = [
    damage("web", "ip link del br0"),
    damage("web", "ip link del vx0"),
    damage("web",
          "ip -o link | grep -o 'sw[0-9a-z]\\{11\\}' | "
          "while read l; do ip link del $l; done"),
    damage("web", "nft flush ruleset"),
    damage("web", IPVS),
    damage("web", "ip addr flush dev br0"),
    damage("web", "ip neigh flush dev vx0 nud permanent"),
    damage("web", "bridge fdb show dev vx0 | grep dst | while read m _; do "
          "bridge fdb del $m dev vx0; done"),
    damage("web", "ip link set vx0 down"),
    damage("web", "ip link set vx0 nomaster"),
    damage("web", "ip link set br0 down"),
    damage("web", "ip link set br0 mtu 1300; ip link set vx0 mtu 1300"),
    damage("web", "ip link set br0 address 02:42:00:00:00:01"),
    damage("ingress", "ip link del br0"),
    damage("ingress", "ip link del leg0"),
    damage("ingress", "ip addr flush dev leg0"),
    damage("ingress", "ip route del default"),
    damage("ingress", "ip link set leg0 down"),
    damage("ingress", "nft flush ruleset"),
    damage("ingress", IPVS),
    damage("host", "nft flush ruleset"),
    damage("host", "ip -o link | grep -o ' swarm-[0-9a-z]*' | "
          "while read l; do ip link del $l; done"),
    damage("host", "ip -o link | grep -o ' swarm-[0-9a-z]*' | "
          "while read l; do ip link set $l down; ip addr flush dev $l; done"),
    damage("host", "ip -o link | grep -o ' sl-[0-9a-z]*' | "
          "while read l; do ip link del $l; done"),
    damage("task", "ip link del eth0"),
    damage("task", "nft flush ruleset"),
]

# in an emulator reading takes seconds: only test the load balancers
if EMULATED:
    DAMAGE = [(at, how) for at, how in DAMAGE if at == "ingress" or how == IPVS]


def repaired(what, before, state):
    """Returns the seconds until the start of the last check that found damage.
    """
    began, damaged, said = time.monotonic(), 0, ""
    while damaged < 10 * SLOW:
        look = time.monotonic() - began
        said = net.differs(before, state())
        if not said:
            return damaged
        damaged = look
    raise Failed(f"{what}, it is not as it was: {said}")


@long
@timed
def repair(c):
    """Any damage is repaired within 2 s, and clients get answers as before."""
    m, _, h = c.hosts
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "-p", "8080:80",
             "--constraint", f"node.hostname=={h.name}", "swarm/whoami")
    m.create("--name", "cli", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    who, cli = net.tasks(c, "who")[0], net.tasks(c, "cli", 3)
    vip = net.vip(m, "who", "web")
    vni = {"web": net.vni_of(m, "web"), "ingress": net.vni_of(m, "ingress")}

    def serves():
        """Checks the published port on each host, and the VIP from each host.
        """
        seen = [reaches(None, x.ip, 8080) for x in c.hosts]
        if not all(r and r.seen == CLIENT for r in seen):
            return False
        if not all(net.ping(t.ns, CLIENT) for t in cli):
            return False
        seen = [(t, reaches(t.ns, vip)) for t in cli]
        return all(r and r.seen == t.ips["web"] for t, r in seen)
    wait_for("all serve", serves)

    def state():
        rules = net.in_ns(who.ns, "nft", "-s", "-t", "list", "ruleset")
        return {**net.state_of(h), "task": set(net.lines(rules))}
    net.is_settled(c)
    before, slowest = state(), 0
    for where, script in DAMAGE:
        for _ in range(3):  # a busy machine may delay any step
            at = {"host": net.ns_of(h), "task": who.ns}.get(where) or \
                net.spaces(h)[vni[where]]
            net.in_ns(at, "sh", "-c", script, ok=False)
            began, what = time.monotonic(), f"in {where}, after \"{script}\""
            took = repaired(what, before, state)
            if not EMULATED:  # in an emulator these requests take seconds
                wait_for(f"{what}, all serve", serves)
            print(f"#      {where}: {script[:40]}: {took:.2f} s, served after "
                  f"{time.monotonic() - began:.2f} s")
            if in_time(took, REPAIRED):
                break
        slowest = max(slowest, took)
    wait_for("all serve again", serves)
    check(in_time(slowest, REPAIRED), f"repaired within {slowest:.1f} s")


# ---- open connections ----

def restarts(hosts):
    """Restarts each host in each way, or in one way where it takes long."""
    ways = "stopped and started", "killed", "replaced"
    if EMULATED:
        return list(zip(hosts, ways))
    return [(h, how) for how in ways for h in hosts]


def restart_by(c, h, how, fresh):
    """Restarts a daemon; how says in which way."""
    if how == "stopped and started":
        h.stop()
        h.start()
        return
    with c.unseen(h):
        h.kill()
        if how == "replaced":
            h.program = fresh
        h.start()


@long
def streams(c):
    """Connections through a VIP and through published ports, by IPv4 and IPv6,
    stay open while daemons and leaders are stopped, killed and replaced."""
    fresh = os.path.join(c.dir, "swarm")
    shutil.copy2(SWARM, fresh)
    m, _, h = c.hosts
    overlay(m, "web")
    m.create("--name", "eco", "--network", "web", "-p", "9000:9000",
             "--constraint", f"node.hostname=={h.name}", "swarm/whoami")
    m.create("--name", "cli", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    eco, cli = net.tasks(c, "eco")[0], net.tasks(c, "cli", 3)
    vip = net.vip(m, "eco", "web")
    with net.ipv6(c) as (_, ips), Server(eco.ns, 9000, at="::"):
        def flows(ns, ip):
            def up():
                try:
                    return Stream(f"{ns} to {ip}", ns, ip, 9000)
                except OSError:
                    return None
            return wait_for(f"{ip} takes a connection", up)
        all_ = [flows(t.ns, vip) for t in cli] + [flows(eco.ns, vip)] + \
            [flows(None, ip) for x in c.hosts for ip in (x.ip, ips[x.name])] + \
            [flows(net.ns_of(x), "127.0.0.1") for x in c.hosts]
        for s in all_:
            s.start()
        for x, how in restarts(c.hosts):
            restart_by(c, x, how, fresh)
            for s in all_:
                s.fine(f"{x.name} was {how}")
            c.wait_ready()
        leader = c.leader()
        others = [x for x in c.managers() if x is not leader]
        leader.stop()  # a killed leader would have to be back within 2 s
        if others:
            c.leader(others)
        leader.start()
        for x in c.hosts:
            x.kill()
        c.start_all()
        c.wait_ready()
        for s in all_:
            s.fine("all were killed")
            s.done.set()
        for s in all_:
            s.join()
        print(f"#      {sum(s.back for s in all_)} bytes, the longest turn "
              f"{max(s.worst for s in all_) * 1000:.0f} ms")


# ---- names ----

def again(ns, name, tries=10):
    """Returns the number of the UDP query that was answered, sent once per
    second. Raises OSError if one was refused."""
    with net.socket_in(ns, socket.SOCK_DGRAM, seconds=1 / SLOW) as s:
        s.connect(("127.0.0.11", 53))
        for i in range(tries):
            s.send(net.question(name))
            try:
                check(s.recv(500), "an answer")
                return i + 1
            except socket.timeout:
                pass
    raise Failed(f"{name} is not answered after {tries} tries")


def names_meanwhile(c):
    """DNS queries while the daemon is away wait, and the next daemon answers
    them, by UDP and TCP. No client has to ask again."""
    m, _, h = c.hosts
    overlay(m, "web")
    m.create("--name", "cli", "--network", "web", "--constraint",
             f"node.hostname=={h.name}", "swarm/whoami")
    ns = net.tasks(c, "cli", 1)[0].ns
    wait_for("the first try is answered", lambda: again(ns, "cli") == 1)
    with concurrent.futures.ThreadPoolExecutor() as pool, \
            net.socket_in(ns, seconds=40) as s:
        with c.unseen(h):
            h.kill()
            asked = pool.submit(resolve, ns, "cli", 1, 40)
            s.connect(("127.0.0.11", 53))
            query = net.question("cli")
            s.sendall(len(query).to_bytes(2, "big") + query)
            time.sleep(0.5)
            check(not asked.done(), "nobody is there")
            h.start()
        check(asked.result(), "no answer by UDP")
        check(s.recv(512), "no answer by TCP")
    c.wait_ready()


@long
@real_timeouts
def test_a_request_for_a_container_waits_for_its_daemon():
    with Cluster(1, 1) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        m, w = c.hosts
        m.create("--name", "who", "--constraint", f"node.hostname=={w.name}",
                 "swarm/whoami")
        task = net.tasks(c, "who", 1)[0]
        w.stop()
        copied = pool.submit(m.swarm, "cp", task.id + ":/etc/hostname", c.dir)
        time.sleep(0.3)
        w.start()
        copied.result()


# ---- a host dies ----

def says(s):
    """Returns true if there is an answer, false if not or after a reset."""
    try:
        s.send(b"x")
        return bool(s.recv(100))
    except OSError:
        return False


def is_reset(s):
    try:
        s.send(b"x")
        s.recv(100)
    except (ConnectionResetError, ConnectionAbortedError, BrokenPipeError):
        return True
    except socket.timeout:
        pass
    return False


def kept(kind, ns, ip, port):
    """Returns a socket whose connection leads to the only task, out of
    several, that has a server."""
    def one():
        s = net.socket_in(ns, kind, seconds=0.5, family=net.family_of(ip))
        with contextlib.suppress(OSError):
            s.connect((ip, port))
        if says(s):
            return s
        s.close()
        return None
    return wait_for(f"{ip}:{port} leads there", one)


@long
@timed
def host_death(c):
    """Failures last for a second at most. Repeated up to three times, since a
    busy machine may delay any step."""
    for _ in range(3):
        gap = host_dies(c)
        if in_time(gap, SLOW):
            return
        net.no_services(c)
    raise Failed(f"failures for {gap:.2f} s")


def host_dies(c):
    """When a host dies, clients of published ports and of the VIP see failures
    for a second at most. Open TCP connections to it are reset, and UDP flows
    move to another task, by IPv4 and IPv6."""
    m = c.leader()
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "--mode", "global", "-p",
             "8080:80", "-p", "9000:9000", "-p", "9001:9001/udp",
             "swarm/whoami", wait=False)
    m.create("--name", "cli", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    who = {t.host: t for t in net.tasks(c, "who", 3)}
    cli = {t.host: t for t in net.tasks(c, "cli", 3)}
    vip = net.vip(m, "who", "web")
    dies = c.followers()[0]
    rest = [h for h in c.hosts if h is not dies]
    for h in rest:
        wait_for("it serves", lambda h=h: reaches(None, h.ip, 8080) and
                 len(resolve(cli[h].ns, "tasks.who") or []) == 3)
    callers = [Caller(None, rest[0].ip, 8080), Caller(cli[rest[1]].ns, vip, 80)]
    for x in callers:
        x.start()

    def calm():
        for x in callers:
            x.bad.clear()
        time.sleep(1)
        return not any(x.bad for x in callers)
    wait_for("all are answered for a second", calm)
    with net.ipv6(c, but=dies) as (_, ips):
        ways = [(None, rest[0].ip), (cli[rest[1]].ns, vip)] + \
            3 * [(None, ips[rest[0].name])]  # some of them are relayed by IPv4
        with Server(who[dies].ns, 9000, at="::"), \
                Server(who[dies].ns, 9001, udp=True, at="::"):
            streams_ = [kept(socket.SOCK_STREAM, *w, 9000) for w in ways]
            flows = [kept(socket.SOCK_DGRAM, *w, 9001) for w in ways]
            dies.power_off()
        time.sleep(3)
        with Server(who[rest[0]].ns, 9001, udp=True, at="::"), \
                Server(who[rest[1]].ns, 9001, udp=True, at="::"):
            for s in streams_:
                wait_for("what was open is reset", lambda s=s: is_reset(s))
                s.close()
            for s in flows:
                wait_for("the flow goes elsewhere", lambda s=s: says(s))
                s.close()
    for x in callers:
        x.__exit__()
        print(f"#      {len(x.good)} answered, {len(x.bad)} not, for "
              f"{x.gap():.2f} s")
        check(len(x.good) > 100, "too few were answered")
    dies.boot()
    c.wait_ready()
    for h in c.hosts:
        wait_for(f"{h.name} serves", lambda h=h: reaches(None, h.ip, 8080))
    return max(x.gap() for x in callers)


SCENARIOS = [repair, streams, names_meanwhile, host_death]
globals().update(net.tests_of(SCENARIOS, managers=3))


@long
@timed
def test_networks_with_faults():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=3) as c:
        net.each_of(c, SCENARIOS)
