"""Services in the network of another one: network_mode: service:NAME."""
import concurrent.futures
import os
import time

import data
import net
from cluster import NET, Cluster, DiskCluster
from node import check, check_in, long, real_timeouts, wait_for

COMPOSE = """
services:
  vpn:
    image: swarm/whoami
    ports: ["8080:8000"]
    deploy: {{replicas: {n}, restart_policy: {{delay: 100ms}},
             update_config: {{monitor: 100ms}}}}
  app:
    image: swarm/whoami
    command: --port 8000
    network_mode: service:vpn
    deploy: {{replicas: {n}, restart_policy: {{condition: none}},
             update_config: {{monitor: 100ms}}}}
"""


def deploy(c, text):
    path = os.path.join(c.dir, "f.yml")
    with open(path, "w") as f:
        f.write(text)
    return c.hosts[0].swarm("stack", "deploy", "--detach", "-c", path, "f")


def pairs(c, count, unlike=(), owner="f_vpn", follower="f_app"):
    """Waits until each slot has a new pair in one namespace. Returns the pairs
    by slot."""
    old = {t.id for pair in unlike for t in pair}

    def find():
        m = c.leader()
        live = [sorted(m.live(s), key=lambda t: t.get("Slot", t["NodeID"]))
                for s in (owner, follower)]
        if any(len(x) != count for x in live) or any(
                t["ID"] in old or t["Status"]["State"] != "running"
                for x in live for t in x):
            return None
        return [(net.Task(c, x), net.Task(c, y)) for x, y in zip(*live)]
    found = wait_for(f"{count} new pairs", find)
    for x, y in found:
        check(x.host is y.host and os.readlink(x.ns) == os.readlink(y.ns),
              f"slot {x.json.get('Slot')} shares one namespace")
        check(x.json.get("Slot") == y.json.get("Slot"), "the same slots")
    return found


def kill(t):
    t.host.kill_container(t.json["Status"]["ContainerStatus"]["PID"])


def test_followers():
    """Each slot of a follower has the namespace of its owner's slot. It is
    replaced with the owner, whatever its restart policy says."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        deploy(c, COMPOSE.format(n=2))
        now = pairs(c, 2)
        wait_for("the owner's port leads to the follower",
                 lambda: net.reaches(None, m.ip, 8080))
        check_in(now[0][0].ips["f_default"], m.ask(
            "GET", "/containers/f-app-1/json").body.decode())
        with open(f"/proc/{now[0][0].pid}/root/etc/resolv.conf", "w") as f:
            f.write("nameserver 127.0.0.1\n")
        with open(f"/proc/{now[0][1].pid}/root/etc/resolv.conf") as f:
            check_in("nameserver 127.0.0.1\n", f.read())
        kill(now[0][0])
        after = pairs(c, 2, now[:1])
        check(after[1][1].id == now[1][1].id, "the other slot continues")
        m.swarm("service", "update", "--force", "f_vpn")
        now = pairs(c, 2, after)
        m.swarm("node", "drain", c.hosts[1].name)
        now = pairs(c, 2, [p for p in now if p[0].host is not m])
        check({p[0].host for p in now} == {m}, "both have moved")
        m.swarm("service", "rm", "f_vpn")
        data.says(m, "f_vpn, whose network it uses: it does not exist",
                  "service", "ps", "--no-trunc", "f_app")


@long
@real_timeouts
def test_followers_without_a_way_out():
    """A follower has no network from the moment that its owner ends, also while
    no daemon runs. A restart of the daemon replaces nothing."""
    with DiskCluster(1, 0) as c:
        m = c.hosts[0]
        deploy(c, COMPOSE.format(n=1))
        now = pairs(c, 1)
        m.stop()
        m.start()
        check(pairs(c, 1)[0][1].pid == now[0][1].pid, "it continues")
        check(net.ping(now[0][1].ns, NET + "254"), "it has a way out")
        m.stop()
        kill(now[0][0])
        wait_for("it is cut off",
                 lambda: not net.ping(now[0][1].ns, NET + "254"))
        m.start()
        now = pairs(c, 1, now)
        m.power_off()
        m.boot()
        pairs(c, 1, now)


@long
@real_timeouts
def test_followers_without_managers():
    """A host restarts both on its own, in one namespace, also after a reboot."""
    with DiskCluster(1, 1) as c:
        m, h = c.hosts
        m.swarm("node", "pause", m.name)
        deploy(c, COMPOSE.format(n=1).replace("condition: none", "delay: 100ms"))
        old = pairs(c, 1)[0]
        m.swarm("node", "activate", m.name)

        def serves():
            r = net.reaches(None, h.ip, 8080)
            return r and r.who
        wait_for("it serves", serves)
        h.let_store_networks()
        m.stop()
        kill(old[0])
        wait_for("the follower has stopped",
                 lambda: not os.path.exists(old[1].ns), 60)
        wait_for("it serves again", serves, 60)
        h.power_off()
        h.boot()
        wait_for("it serves after the reboot", serves, 60)
        m.start()
        wait_for("the manager knows", lambda: m.live("f_app"))
        wait_for("it still serves", serves)


@long
def test_followers_with_data():
    """An owner stays with its follower's data, and both move with it."""
    with Cluster(1, 2) as c:
        m = c.hosts[0]
        data.load(c)
        data.keeper(c, "app", on=c.hosts[1])
        data.only_on(c, c.hosts[2], lambda: m.create(
            "--name", "vpn", "--update-monitor", "100ms", "swarm/whoami"))
        m.swarm("service", "update", "--network-add", "service:vpn", "app")

        def together(unlike=()):
            return pairs(c, 1, unlike, "vpn", "app")
        now = together()
        check(now[0][0].host is c.hosts[1], "the owner came to the data")
        m.swarm("service", "update", "--force", "vpn")
        now = together(now)
        check(now[0][0].host is c.hosts[1], "and stays there")
        m.swarm("node", "drain", c.hosts[1].name)
        now = together(now)
        data.log(now[0][0].host, "app", "start stop " * 3 + "start")

        home = now[0][0].host
        data.own_folder(home, "site")
        m.swarm("service", "update", "--mount-add",
                "type=bind,source=/mnt/site,target=/site", "app")
        owner = together()[0][0]
        check_in("cannot move", m.swarm("node", "drain", home.name, ok=False))
        check(together()[0][0].id == owner.id, "the owner stays, too")
        now = together()
        kill(owner)
        check(together(now)[0][0].host is home, "also after a failure")


@long
def test_followers_placement():
    """An owner goes where its follower may run. Scaling keeps the slots
    together. Global services pair up on each host."""
    with Cluster(1, 1) as c:
        m, h = c.hosts
        deploy(c, COMPOSE.format(n=3).replace(
            "condition: none}",
            f"condition: none}}, placement: {{constraints: "
            f"[node.hostname=={h.name}]}}"))
        check({p[0].host for p in pairs(c, 3)} == {h}, "all on that host")
        m.swarm("service", "scale", "f_vpn=1", "f_app=1")
        pairs(c, 1)
        m.create("--name", "g", "--mode", "global", "swarm/whoami", wait=False)
        m.create("--name", "gf", "--mode", "global", "--network", "service:g",
                 "swarm/whoami", "--port", "8000", wait=False)
        now = pairs(c, 2, (), "g", "gf")
        m.docker("service", "update", "--env-add", "A=1", "gf")
        pairs(c, 2, [[p[1] for p in now]], "g", "gf")
        check_in("make both global", m.swarm(
            "service", "create", "--network", "service:g", "swarm/whoami",
            ok=False))


SERVED = """
services:
  vpn:
    image: swarm/whoami
    ports: ["8080:8000"]
    healthcheck: {test: [CMD, /swarm, whoami, --health, --port, "8000"],
                  interval: 200ms, start_period: 30s, start_interval: 200ms}
    deploy: {replicas: 2, update_config: {monitor: 100ms}}
  app:
    image: swarm/whoami
    command: --port 8000
    network_mode: service:vpn
    deploy: {replicas: 2}
"""


@long
@real_timeouts
def test_followers_lose_no_request():
    """If the owner's health check calls the follower, updates of the owner lose
    no request. A new leader replaces nothing."""
    with Cluster(3, 0) as c:
        m = c.hosts[0]
        deploy(c, SERVED)
        now = pairs(c, 2)
        wait_for("it serves", lambda: net.reaches(None, m.ip, 8080))
        for order in ("stop-first", "start-first"):
            update = concurrent.futures.ThreadPoolExecutor(1).submit(
                m.swarm, "service", "update", "--force", "--update-order",
                order, "f_vpn")
            while not update.done():
                net.get(None, m.ip, 8080)
                time.sleep(0.02)
            update.result()
            now = pairs(c, 2, now)
        c.leader().stop()
        check([p[1].id for p in pairs(c, 2)] == [p[1].id for p in now],
              "the followers continue")
