"""The names and addresses that a file for "docker compose" relies on."""
import json
import os

import data
import net
from cluster import Cluster, DiskCluster
from node import Unix, check, check_in, long, real_timeouts, wait_for

COMPOSE = """
x-swarm-meaning: compose
services:
  app:
    image: swarm/whoami
    links: ["db:mysql"]
    networks: [lan]
    deploy: {placement: {constraints: [node.role == manager]}}
  other:
    image: swarm/whoami
    links: ["app:mysql"]
    networks: [lan]
  db:
    image: swarm/whoami
    container_name: shop-database
    networks: {lan: {ipv4_address: 172.20.0.2}}
    deploy: {placement: {constraints: [node.role == worker]}}
networks:
  lan:
    driver: bridge
    ipam: {config: [{subnet: 172.20.0.0/24}, {subnet: "fd00:1::/64"}]}
"""


def deploy(c, text, *flags, **more):
    path = os.path.join(c.dir, "s.yml")
    with open(path, "w") as f:
        f.write(text)
    return c.hosts[0].swarm("stack", "deploy", *flags, "-c", path, "s", **more)


def leads(task, name, address):
    wait_for(f"{name} is {address}",
             lambda: net.resolve(task.ns, name) == [address])


def test_compose_names():
    """container_name, links, the generated name and a fixed address work across
    hosts, on a network that the file calls a bridge."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        deploy(c, COMPOSE, "--detach")
        app, other, _ = (net.tasks(c, "s_" + s, 1)[0]
                         for s in ("app", "other", "db"))
        leads(app, "shop-database", "172.20.0.2")
        leads(app, "mysql", "172.20.0.2")
        leads(other, "mysql", net.vip(m, "s_app", "s_lan"))
        leads(app, "s-db-1", "172.20.0.2")
        wait_for("the address answers",
                 lambda: net.reaches(app.ns, "172.20.0.2"))
        for name in ("shop-database", "s-db-1"):
            m.swarm("exec", name, "/swarm", "whoami", "--health")
            m.swarm("logs", name)


@long
def test_fixed_addresses_change():
    """A service gives up an address that another one now asks for. A refused
    network is the only problem that is named."""
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        deploy(c, COMPOSE)
        taken = net.vip(m, "s_app", "s_lan")
        deploy(c, COMPOSE.replace("172.20.0.2", taken))
        check(net.vip(m, "s_db", "s_lan") == taken, "db has it")
        check(net.vip(m, "s_app", "s_lan") != taken, "app has another")
        check_in("172.21.0.2 is not a usable host address in its subnet", deploy(
            c, COMPOSE.replace("172.20.0.2", "172.21.0.2"), ok=False))
        said = deploy(c, COMPOSE.replace("172.20.0.", "10.207.0."), ok=False)
        check("swarm0" in said and "not found" not in said, said)


@long
def test_health_by_own_name():
    """A health check can call its service by name."""
    with Cluster(1, 0) as c:
        data.load(c)
        deploy(c, f"""
services:
  db:
    image: {data.IMAGE}
    entrypoint: [sh, -c, "trap exit TERM; httpd -h /etc; sleep 999 & wait"]
    healthcheck: {{test: "wget -qO- http://db/hosts", interval: 200ms}}
""")


@long
@real_timeouts
def test_subnet_stays():
    """A host keeps its bridge's subnet across reboots, also one of an earlier
    release, which has no record of it."""
    with DiskCluster(1, 0) as c:
        m = c.hosts[0]
        check_in(" 10.207.0.1/20", m.inside("ip", "-4", "addr"))
        os.remove(os.path.join(m.root, "subnet"))
        for _ in range(2):
            m.power_off()
            m.boot()
            check_in(" 172.20.0.1/20", m.inside("ip", "-4", "addr"))


PROXY = """
services:
  proxy:
    image: swarm/whoami
    restart: always
    volumes: ["/var/run/docker.sock:/docker.sock:ro"]
  web:
    image: swarm/whoami
    labels: {route: web}
    scale: 4
"""


@long
def test_socket_of_a_proxy():
    """The socket of a Compose service shows the containers of all hosts: in the
    list, one by one, and as events."""
    with Cluster(1, 2) as c:
        m = c.hosts[0]
        deploy(c, PROXY)
        proxy = net.tasks(c, "s_proxy", 1)[0]
        check(proxy.host is m, "it runs on the manager")
        web = net.tasks(c, "s_web", 4)
        path = f"/proc/{proxy.pid}/root/docker.sock"

        def get(target):
            conn = Unix(path)
            conn.request("GET", target)
            return conn.getresponse()
        rows = json.load(get('/containers/json?filters={"label":["route"]}'))
        check({r["NetworkSettings"]["Networks"]["s_default"]["IPAddress"]
               for r in rows} == {t.ips["s_default"] for t in web}, rows)
        for r in rows:
            one = json.load(get(f"/containers/{r['Id']}/json"))
            check(one["Config"]["Labels"]["route"] == "web", one)
        check(len(m.ask("GET", "/containers/json").json()) < 5,
              "the host's own socket shows its own")
        events = get('/events?filters={"type":["container"]}')
        far = next(t for t in web if t.host is not m)
        far.host.kill_container(far.json["Status"]["ContainerStatus"]["PID"])
        seen = []
        while "start" not in seen:
            seen.append(json.loads(events.readline())["Action"])
        check(seen[0] == "die", seen)


@long
def test_members_find_each_other_before_they_are_healthy():
    found = ("[ $$(busybox nslookup -type=a tasks.db | grep -c ': 10[.]') = 2 ] && "
             "busybox ping -c1 h1-db1 && busybox ping -c1 h1-db2 && busybox touch /joined")
    with Cluster(1) as c:
        data.load(c)
        data.deploy(c.hosts[0], json.dumps({"x-swarm-meaning": "stack", "services": {"db": {
            "image": data.IMAGE, "entrypoint": "sleep 1000", "init": True,
            "hostname": "{{.Node.Hostname}}-db{{.Task.Slot}}", "deploy": {"replicas": 2},
            "healthcheck": {"test": f"test -e /joined || ({found})", "interval": "1s",
                            "retries": 20}}}}))
        c.hosts[0].swarm("exec", "shop_db.2", "busybox", "test", "-e", "/joined")
