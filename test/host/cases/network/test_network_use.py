"""Networks that change, conflict and fill up; hosts that join, leave and move;
ports used by other programs."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import time

import net
from cluster import NET, Cluster, run
from net import (CLIENT, Server, Stream, overlay, ping, reaches, resolve)
from node import Failed, check, check_in, long, real_timeouts, wait_for


def answered(c, port, hosts=None):
    """Checks that every host answers on this port and the task sees the
    client's address."""
    for h in hosts or c.hosts:
        wait_for(f"{h.name} answers on {port}", lambda h=h: (
            lambda r: r and r.seen == CLIENT)(reaches(None, h.ip, port)))


# ---- changes of the underlay ----

def mtu_of(ns, device):
    with net.within(ns):
        for index, name in socket.if_nameindex():
            if name == device:
                break
        out = run("cat", f"/sys/class/net/{device}/mtu", ok=False)
    return out.strip(), index


def moves(frm, to, size=300000):
    """Sends a large amount of data from one task to another and back."""
    with Server(to.ns, 9000), net.socket_in(frm.ns, seconds=5) as s:
        s.connect((to.ips["web"], 9000))
        data = os.urandom(size)
        back = b""
        for at in range(0, size, 50000):
            s.sendall(data[at:at + 50000])
            while len(back) < min(size, at + 50000):
                back += s.recv(65536)
        check(back == data, "what came back")


def pair(c):
    """Returns tasks on different hosts, on one network and with a published
    port."""
    m = c.hosts[0]
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "-p", "8080:80", "--mode",
             "global", "swarm/whoami", wait=False)
    return net.tasks(c, "who", len(c.hosts))


def narrow_underlay(c):
    """With an MTU of 1400 between the hosts, the network gets 1350 and large
    packets pass. With 1500 it gets 1450. Clients of published ports, whose own
    link has a larger MTU, use the smaller one."""
    ts = pair(c)
    for size, want in ((1400, 1350), (1500, 1450)):
        for h in c.hosts:
            h.inside("ip", "link", "set", "eth0", "mtu", str(size))
            run("ip", "link", "set", f"sw-{h.name}", "mtu", str(size))
        for t in ts:
            wait_for(f"the task's MTU is {want}", lambda t=t: f"mtu {want} "
                     in t.run("ip", "-o", "link", "show", "eth0", ok=False))
        for a, b in zip(ts, ts[1:] + ts[:1]):
            wait_for("the largest packet goes", lambda a=a, b=b: ping(
                a.ns, b.ips["web"], size=want - 28))
            check(not ping(a.ns, b.ips["web"], size=want - 26), "and no more")
            moves(a, b)
        answered(c, 8080)
        mss = net.mss_heard(ts[0].ns, 80, lambda: [
            reaches(None, c.hosts[1].ip, 8080) for _ in ts * 2])
        check(mss == want - 40, f"MSS {mss} on a network of {want}")


def data_path_port(c):
    """The data path port can be changed without interrupting open connections.
    """
    ts = pair(c)
    answered(c, 8080)
    with Server(ts[1].ns, 9000), \
            Stream("a stream", ts[0].ns, ts[1].ips["web"], 9000) as s:
        s.fine("nothing")
        c.leader().swarm("update", "--data-path-port", "5789")
        for h in c.hosts:
            for ns in net.spaces(h).values():
                wait_for(f"{h.name} uses it", lambda ns=ns: "dstport 5789" in
                         net.in_ns(ns, "ip", "-d", "link", "show", "vx0",
                                   ok=False))
        s.fine("it was changed")
    answered(c, 8080)
    c.leader().swarm("update", "--data-path-port", "4789")
    answered(c, 8080)


@long
def renumbered(c):
    """When a host gets another address, its tasks can be reached there."""
    h = c.hosts[2]
    ts = pair(c)
    answered(c, 8080)
    old = h.ip
    for ip in (NET + "77", old):
        h.renumber(ip)
        c.wait_ready()
        vni = net.vni_of(c.leader(), "web")
        for x in c.hosts:
            if x is not h:
                wait_for(f"{x.name} sends to {ip}", lambda x=x: ip in
                         net.peers_of(net.spaces(x)[vni])[0].values())
        answered(c, 8080)
        here = next(t for t in ts if t.host is h)
        for t in ts:
            wait_for("both ways", lambda t=t: reaches(
                t.ns, here.ips["web"]) and reaches(here.ns, t.ips["web"]))


# ---- hosts that join and leave ----

def tables_agree(c):
    """Checks that each host's kernel configuration agrees with the managers'
    objects, and that no address is assigned twice."""
    m = c.leader()

    def look():
        nodes = m.nodes()
        given, where = {}, {}
        for t in m.tasks():
            if t["DesiredState"] != "running":
                continue
            if t["Status"]["State"] != "running":
                return f"task {t['ID']} is {t['Status']}"
            for a in t.get("NetworksAttachments") or []:
                name = a["Network"]["Spec"]["Name"]
                ip = a["Addresses"][0].split("/")[0]
                check(given.setdefault((name, ip), t["ID"]) == t["ID"],
                      f"{ip} on {name} is of two tasks")
                where.setdefault(name, {})[ip] = t["NodeID"]
        for name, ips in where.items():
            vni = net.vni_of(m, name)
            for h in c.hosts:
                mine = {ip for ip, n in ips.items() if n == h.id}
                if not mine:
                    continue
                ns = net.spaces(h).get(vni)
                if ns is None:
                    return f"{h.name} has no {name}"
                fdb, neigh = net.peers_of(ns)
                for ip, n in ips.items():
                    at = fdb.get(ip), neigh.get(ip)
                    want = next((x.ip for x in c.hosts if x.id == n), None)
                    if (n == h.id) == (at != (None, None)) or \
                            n != h.id and (at[0] != want or not at[1]):
                        return f"{h.name} has {ip} of {name} at {at}, " \
                               f"it is at {want}"
                own = {n["ID"] for n in nodes.values()}
                stray = set(fdb) - set(ips)
                if len(stray) > len(own) - 1:
                    return f"{h.name} knows {stray} of {name} too"
        return None
    said = [None]

    def agree():
        said[0] = look()
        return said[0] is None
    try:
        wait_for("tables agree", agree)
    except Failed as e:
        raise Failed(f"{e}: {said[0]}") from None


@long
def restarted_often(c):
    """While tasks restart again and again, the configuration follows, and no
    address is assigned twice."""
    m = c.leader()
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "--replicas", "4", "-p",
             "8080:80", "--restart-delay", "0s", "swarm/whoami")
    for _ in range(5):
        for h in c.hosts:
            for pid in h.supervisors().values():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, 9)
        m.wait_running("who", 4)
        tables_agree(c)
    for _ in range(3):
        m.swarm("service", "update", "--detach", "--force", "who")
    tables_agree(c)
    answered(c, 8080)


@long
def rejoined(c):
    """One host is wiped and joins again, one leaves and is removed, and one
    has a power failure. Afterwards the configuration is right and all hosts
    answer."""
    m, h = c.hosts[0], c.hosts[2]
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "--replicas", "5", "-p",
             "8080:80", "--restart-delay", "0s", "swarm/whoami")
    answered(c, 8080)
    h.power_off()
    h.boot()
    c.wait_ready()
    tables_agree(c)
    answered(c, 8080)
    old = h.id
    h.power_off()
    shutil.rmtree(h.root)
    os.makedirs(h.root, mode=0o711)
    h.boot()
    h.join(m)
    wait_for("it took its former self's place", lambda: old not in m.nodes())
    m.wait_running("who", 5)
    m.swarm("service", "update", "--detach", "--force", "who")
    tables_agree(c)
    answered(c, 8080)


# ---- ports ----

@long
def port_taken(c):
    """If another program uses a published port on one host, that host reports
    it and all others serve the port. When it is free, this host serves it,
    too."""
    m, h = c.hosts[0], c.hosts[1]
    with net.socket_in(net.ns_of(h)) as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(("0.0.0.0", 8088))
        s.listen(1)
        m.create("--name", "who", "-p", "8088:80", "--mode", "global",
                 "swarm/whoami", wait=False)
        net.tasks(c, "who", 3)
        answered(c, 8088, [x for x in c.hosts if x is not h])
        wait_for("it is said", lambda: "8088" in h.log())
        check_in("does not serve a published port: Host port 8088/tcp is "
                 "already in use", m.swarm("doctor", ok=False))
        check(not reaches(None, h.ip, 8088), "it is that program's")
    answered(c, 8088)


# ---- invalid requests ----

def subnet_of(m, name):
    return wait_for(f"{name} has a subnet", lambda: (m.ask(
        "GET", "/networks/" + name).json()["IPAM"]["Config"] or [{}])[0].get(
            "Subnet"))


def misuse(c):
    """Invalid requests are rejected with the reason."""
    m = c.hosts[0]
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "swarm/whoami")
    said = m.swarm("network", "rm", "web", ok=False)
    check_in("in use", said)
    check_in("who", said)
    subnet = subnet_of(m, "web")

    def refused(*args):
        return m.swarm("network", "create", "-d", "overlay", *args, ok=False)
    check_in("web", refused("--subnet", subnet, "x"))
    check_in("already exists", refused("web"))
    for bad in ("10.1.2.3", "10.1.2.0/31", "300.0.0.0/24", "10.1.2.0/99"):
        check("ubnet" in refused("--subnet", bad, "x"), bad)
    check_in("gateway", refused("--subnet", "10.77.0.0/24", "--gateway",
                                "10.78.0.1", "x").lower())
    check_in("nosuch", m.swarm("service", "create", "--detach", "--network",
                               "nosuch", "swarm/whoami", ok=False))
    m.swarm("service", "rm", "who")
    wait_for("it can be removed now", lambda: m.ask(
        "DELETE", "/networks/web").status == 204)


def hosts_own_links(c):
    """A subnet that a host already uses is rejected, with the conflict named,
    and is never chosen automatically."""
    m, h = c.hosts[0], c.hosts[2]
    h.inside("sh", "-c", "ip link add own type bridge && ip link set own up &&"
             # reported before the next one
             " ip addr add 10.56.65.1/24 dev own &&"
             " ip route add 10.56.66.0/24 dev own table 52 &&"
             " ip addr add 10.99.5.1/24 dev own")

    def refused():
        a = m.ask("POST", "/networks/create", {
            "Name": "clash", "Driver": "overlay", "IPAM": {
                "Config": [{"Subnet": "10.99.0.0/16"}]}})
        if a.status == 201:
            m.swarm("network", "rm", "clash")
        return a.body.decode() if a.status != 201 else None
    said = wait_for("it is refused", refused)
    check_in("10.99.5.0/24", said)
    check_in(h.name, said)
    for i in range(4):
        overlay(m, f"n{i}")
        subnet = subnet_of(m, f"n{i}")
        check(not subnet.startswith(("10.56.65.", "10.56.66.")), subnet)
    for i in range(4):
        m.swarm("network", "rm", f"n{i}")
    h.inside("ip", "link", "del", "own")


def full(c):
    """A network has five addresses, and the service and the node need one
    each. A task without an address reports that and starts when one is free.
    """
    m = c.hosts[0]
    here = ["--constraint", f"node.hostname=={m.name}"]
    m.swarm("network", "create", "-d", "overlay", "--subnet",
            "10.66.0.0/29", "small")
    m.create("--name", "who", "--network", "small", "--replicas", "6",
             *here, "swarm/whoami", wait=False)

    def why():
        return [t["Status"].get("Err") or t["Status"].get("Message")
                for t in m.tasks("who")
                if t["Status"]["State"] in ("new", "pending")]
    wait_for(f"the reason: {why()}", lambda: any(
        "small" in (w or "") and "address" in w for w in why()))
    check_in("small", m.swarm("service", "ps", "--no-trunc", "who"))
    wait_for("three run", lambda: len(m.live("who")) == 3)
    m.create("--name", "other", "--network", "small", *here, "swarm/whoami",
             wait=False)
    m.swarm("service", "scale", "--detach", "who=1")
    m.wait_running("other", 1)
    m.swarm("service", "rm", "who", "other")
    wait_for("all are gone", lambda: not m.tasks())
    wait_for("it can be removed", lambda: m.ask(
        "DELETE", "/networks/small").status == 204)


def fill(h, vni):
    """Uses up the ports of the network's bridge on this host."""
    script = "".join(f"link add x{i} master br0 type veth peer name y{i}\n"
                     for i in range(1000))
    with net.within(net.spaces(h)[vni]):
        subprocess.run(["ip", "-batch", "-"], input=script, check=True,
                       text=True)


@long
def crowded(c):
    """A host can have more tasks on a network than a bridge has ports. They
    reach others and can be reached by name, VIP and published port, also after
    a restart of the daemon."""
    m, _, h = c.hosts
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "-p", "8080:80", "--mode",
             "global", "swarm/whoami", wait=False)
    who = net.tasks(c, "who", 3)
    vnis = [net.vni_of(m, name) for name in ("web", "ingress")]
    for vni in vnis:
        fill(h, vni)
    h.kill()  # the next daemon reads the change at once
    h.start()
    c.wait_ready()
    m.create("--name", "more", "--network", "web", "-p", "8081:80",
             "--replicas", "2", "--constraint", f"node.hostname=={h.name}",
             "swarm/whoami")
    more = net.tasks(c, "more", 2)
    for vni in vnis:
        with net.within(net.spaces(h)[vni]):
            on = run("ip", "-o", "link", "show", "master", "br1")
        check(on.count(" sw") == 2, on)
    for again in False, True:
        if again:
            h.kill()
            h.start()
            c.wait_ready()
        answered(c, 8080)
        answered(c, 8081)
        for frm, to in [(t, "more") for t in who] + [(t, "who") for t in more]:
            ip = net.vip(m, to, "web")
            wait_for("the name is known", lambda t=frm, to=to, ip=ip: resolve(
                t.ns, to) == [ip])
            for _ in range(6):
                wait_for(f"{to} answers", lambda t=frm, ip=ip: reaches(
                    t.ns, ip))
        for t in who:
            moves(t, more[0])


def attached(c):
    """Networks can be added to and removed from a running service."""
    m = c.hosts[0]
    overlay(m, "web", "other")
    m.create("--name", "who", "--network", "web", "--mode", "global",
             "swarm/whoami", wait=False)
    m.create("--name", "cli", "--network", "other", "swarm/whoami")
    net.tasks(c, "who", 3)
    cli = net.tasks(c, "cli")[0]
    check(not resolve(cli.ns, "who"), "not yet")
    m.swarm("service", "update", "--detach", "--network-add", "other", "who")
    wait_for("it is reached", lambda: resolve(cli.ns, "who") and reaches(
        cli.ns, net.vip(m, "who", "other")))
    m.swarm("service", "update", "--detach", "--network-rm", "other", "who")
    wait_for("no more", lambda: not resolve(cli.ns, "who"))
    m.wait_running("who", 3)
    m.swarm("service", "rm", "who", "cli")


@long
def removed(c):
    """When services and their network are removed, no new connection reaches
    the tasks, but open ones continue until the tasks have stopped."""
    m, a, b = c.hosts
    overlay(m, "short")
    slow = "--stop-signal", "SIGCONT", "--stop-grace-period", "90s"
    m.create("--name", "eco", "--network", "short", "-p", "9000:9000",
             "--constraint", f"node.hostname=={b.name}", *slow, "swarm/whoami")
    m.create("--name", "cli", "--network", "short", "--constraint",
             f"node.hostname=={a.name}", *slow, "swarm/whoami")
    eco, cli = net.tasks(c, "eco")[0], net.tasks(c, "cli")[0]
    vip = net.vip(m, "eco", "short")

    def called(ns, ip):
        """Returns true if a new connection is accepted."""
        try:
            net.socket_in(ns).connect((ip, 9000))
            return True
        except OSError:
            return False
    ways = [(cli.ns, vip), (eco.ns, vip)] + [(None, x.ip) for x in c.hosts]
    with Server(eco.ns, 9000), contextlib.ExitStack() as stack:
        for ns, ip in ways:
            wait_for(f"{ip} takes connections",
                     lambda ns=ns, ip=ip: called(ns, ip))
        streams = [stack.enter_context(Stream(f"{ns} to {ip}", ns, ip, 9000))
                   for ns, ip in ways]
        for what in ("service", "rm", "eco"), ("service", "rm", "cli"), \
                ("network", "rm", "short"):
            m.swarm(*what)
            wait_for("nobody new gets in", lambda: not resolve(
                cli.ns, "eco") and not any(called(ns, ip) for ns, ip in ways))
            began = time.monotonic()
            while time.monotonic() < began + 1:
                for s in streams:
                    s.fine(" ".join(what))
                check(not any(called(ns, ip) for ns, ip in ways), "no new one")
                check(not resolve(cli.ns, "eco"), "it has no name")
    for t in eco, cli:
        os.kill(t.pid, signal.SIGKILL)
    wait_for("all are gone", lambda: not m.tasks())


@long
def alone(c):
    """Without a manager, a restarted worker daemon still answers DNS queries
    and restarts tasks on their network."""
    m, a, b = c.hosts
    overlay(m, "web")
    m.create("--name", "who", "--network", "web", "--mode", "global",
             "--constraint", "node.role==worker", "swarm/whoami", wait=False)
    who = {t.host: t for t in net.tasks(c, "who", 2)}
    wait_for("it is known", lambda: len(
        resolve(who[b].ns, "tasks.who") or []) == 2)
    a.let_store_networks()
    m.kill()
    a.kill()
    a.start()
    wait_for("names are answered", lambda: resolve(who[a].ns, "tasks.who") ==
             resolve(who[b].ns, "tasks.who"))
    os.kill(who[a].pid, signal.SIGKILL)
    wait_for("it is away", lambda: not reaches(who[b].ns, who[a].ips["web"]))
    wait_for("it is back", lambda: reaches(who[b].ns, who[a].ips["web"]))
    m.start()
    c.wait_ready()
    m.wait_running("who", 2)


SCENARIOS = [narrow_underlay, data_path_port, renumbered, restarted_often,
             rejoined, port_taken, misuse, hosts_own_links, full, crowded,
             attached, removed, alone]
globals().update(net.tests_of(SCENARIOS, managers=1, workers=2))


@long
@real_timeouts
def test_networks_in_use():
    """Runs all scenarios in one cluster."""
    with Cluster(managers=1, workers=2) as c:
        net.each_of(c, SCENARIOS)
