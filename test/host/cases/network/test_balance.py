"""--balance of published ports. test/vm/test_schedulers.py has it on IPVS."""
import contextlib

import net
from cluster import BRIDGE, NET, Cluster, run
from node import check, check_in, long, real_timeouts, wait_for

CLIENTS = [NET + str(100 + i) for i in range(40)]
CLIENTS6 = [f"fd00:9::1:{i}" for i in range(40)]


def who(ip, clients, port=8080):
    """Returns the task that each client reaches; nothing after a failure."""
    try:
        return [net.get(None, ip, port, x, 1).who for x in clients]
    except OSError:
        return []


def agree(x, y):
    """IPVS's table depends a little on the order in which tasks came."""
    return len(x) == len(y) and sum(a != b for a, b in zip(x, y)) <= 2


def sticks(ips, clients, count, port=8080):
    """Waits until the clients keep to this many tasks, by all these hosts."""
    def look():
        first = who(ips[0], clients, port)
        return len(set(first)) == count and all(
            agree(first, who(ip, clients, port)) and
            len(set(who(ip, clients[:1] * 3, port))) == 1
            for ip in ips) and first
    return wait_for("each client keeps its task", look)


def leads_to(h, *hosts):
    wait_for(f"{h} leads to {hosts}", lambda: {
        x.split("-")[0] for x in who(h.ip, CLIENTS[:1] * 8)} ==
        {x.name for x in hosts})


def create(c, ports):
    run("sh", "-c", f'printf "addr add %s dev {BRIDGE} nodad\\n" "$@" | '
        "ip -batch -", "sh", *CLIENTS, *CLIENTS6)
    c.hosts[0].swarm(
        "service", "create", "-d", "--name", "who", "--replicas", "3",
        "--hostname", "{{.Node.Hostname}}-{{.Task.ID}}", "--update-monitor",
        "100ms", "-p", ports, "--balance", "source-hash", "--reschedule-after",
        "10m", "swarm/whoami")


def update(c, *flags):
    c.hosts[0].swarm("service", "update", "-d", *flags, "who")


def chooses(c):
    a, b = c.hosts
    create(c, "8080:80")
    three = sticks([a.ip, b.ip], CLIENTS, 3)
    with net.ipv6(c) as (_, ips):
        sticks(list(ips.values()), CLIENTS6, 3)
    update(c, "--replicas", "2")
    two = sticks([a.ip, b.ip], CLIENTS, 2)
    check(agree(two, [x if x in two else y for x, y in zip(three, two)]),
          "the clients of other tasks have moved")
    update(c, "--balance", "round-robin")
    leads_to(a, a, b)
    update(c, "--balance", "local")
    leads_to(a, a)
    leads_to(b, b)
    update(c, "--balance", "source-hash")
    check(set(two) == set(sticks([a.ip], CLIENTS, 2)), "tasks were replaced")
    update(c, "--balance", "local")
    a.swarm("node", "drain", a.name)
    leads_to(a, b)
    check_in("want round-robin", a.swarm("service", "update", "--balance", "x",
                                         "who", ok=False))


@contextlib.contextmanager
def without_loss(h, what):
    with net.Caller(None, h.ip, 8080, a_second=20, timeout=20) as caller:
        yield
    check(caller.good and not caller.bad, f"{what} lost: {caller.bad[:3]}")


def loses_nothing(c):
    """IPVS has no scheduler for a moment while it changes to another one."""
    a, b = c.hosts
    create(c, "8080-8111:80")
    before = sticks([a.ip, b.ip], CLIENTS, 3, 8111)
    with without_loss(b, "source-hash"):
        b.stop()
        b.start()
        check(agree(before, sticks([b.ip], CLIENTS, 3, 8111)), "a restart")
        a.swarm("service", "scale", "who=2")
    update(c, "--balance", "local")
    for h in c.hosts:
        sticks([h.ip], CLIENTS, 1, 8111)
    with without_loss(a, "local"), without_loss(b, "local"):
        a.swarm("service", "scale", "who=1")
    update(c, "--balance", "source-hash")
    for count in "03":
        a.swarm("service", "scale", "who=" + count)
    for ns in net.spaces(b).values():
        net.in_ns(ns, "nft", "delete", "table", "lb")
    sticks([a.ip, b.ip], CLIENTS, 3, 8111)


def test_it_chooses():
    with Cluster(1, 1) as c:
        chooses(c)


@long
@real_timeouts
def test_it_loses_nothing():
    """With the most ports: a restart, tasks that end, changes, and damage."""
    with Cluster(1, 1) as c:
        loses_nothing(c)
