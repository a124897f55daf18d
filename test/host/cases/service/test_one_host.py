"""Compose files that rely on a single host, and the labels that stand for the
keys which Docker's client drops."""
import json
import os
import subprocess

import images
from cluster import Cluster
from data import IMAGE, home, load, put, says
from node import Node, check, check_in, long, real_timeouts, wait_for
from project import Project, own_disks

BOX = f"""
    image: {IMAGE}
    entrypoint: [sh, -c]
    stop_grace_period: 0s"""
IDLE = BOX + "\n    command: [sleep 1000]"


def nodes(m, *services):
    return {t["NodeID"] for s in services for t in m.live("shop_" + s)}


@long
def test_services_that_meet_on_their_host_stay_together():
    text = f"""services:
  exporter:{IDLE}
    network_mode: host
  monitor:{IDLE}
    extra_hosts: ["host.docker.internal:host-gateway"]
    volumes: [/run/shop:/s]
  reader:{IDLE}
    volumes: ["/run/shop:/s:ro"]
    deploy: {{placement: {{constraints: [node.role == worker]}}}}
x-swarm-meaning: compose
"""
    names = "exporter", "monitor", "reader"
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        check_in("shop_monitor runs on the same node as",
                 Project("shop", {"compose.yml": text}, m).deploy())
        first = nodes(m, *names)
        check(len(first) == 1, f"one node: {first}")
        m.swarm("service", "update", "-q", "--force", "shop_monitor")
        check(nodes(m, *names) == first, "an update moves nothing")
        m.swarm("node", "update", "--availability", "drain", *first)
        wait_for("all have moved to one node", lambda: all(
            nodes(m, s) and nodes(m, s) != first for s in names) and
            len(nodes(m, *names)) == 1, 60)


@long
def test_a_deployment_names_the_services_that_share_a_volume():
    text = f"""services:
  app:{IDLE}
    volumes: ["files:/d"]
  cron:{IDLE}
    volumes: ["files:/d"]
  db:{IDLE}
    volumes: ["rows:/d"]
volumes: {{files: , rows: }}
"""
    with Cluster(managers=1, workers=1) as c:
        own_disks(c)
        load(c)
        said = Project("shop", {"compose.yml": text}, c.hosts[0]).deploy()
        check_in("by volume shop_files, which it shares with shop_cron", said)
        check("shop_db is pinned" not in said, said)


@long
def test_a_task_is_reached_before_it_is_healthy_and_has_its_own_name():
    text = f"""services:
  db:{BOX}
    command: ["busybox nc -ll -p 27017 -e busybox touch /ready"]
    healthcheck: {{test: "test -e /ready", interval: 1s, retries: 60}}
  setup:{BOX}
    command: ["until busybox nc -w 2 db 27017; do sleep 1; done"]
"""
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        Project("shop", {"compose.yml": text}, m).deploy("--timeout", "60s")
        task, = m.live("shop_db")
        own = task["NetworksAttachments"][0]["Addresses"][0].split("/")[0]
        check_in(own, m.swarm("exec", "shop_db", "busybox", "nslookup",
                              "-type=a", "db."))


STACK = """version: "3.8"
services:
  web:
    image: swarm/whoami
    ports: ["8080:80"]
    deploy:
      replicas: 0
      labels:
        swarm.meaning: compose
%s
secrets:
  users: {file: users}
"""
LABELS = """
        swarm.allow.8080: 10.0.0.0/8, 192.168.1.1
        swarm.certs: mail.example.test
        swarm.routes: |
          - www.example.test:80
          - {host: admin.example.test, port: 80, auth: {users: users}}
"""


@long
def test_labels_pass_through_the_client_of_docker():
    with Node() as n:
        n.swarm("init", "--acme-url", "off")
        path = os.path.join(n.dir, "stack.yml")
        with open(os.path.join(n.dir, "users"), "w") as f:
            f.write("ann:$2y$05$" + "a" * 53 + "\n")

        def deploy(labels):
            with open(path, "w") as f:
                f.write(STACK % labels)
            done = subprocess.run(
                ["docker", "-H", n.host, "stack", "deploy", "--resolve-image",
                 "never", "-c", path, "shop"], text=True, check=False,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)
            return done.returncode, done.stdout

        def endpoint():
            spec = json.loads(n.swarm("service", "inspect", "shop_web"))[0]
            spec = spec["Spec"]["EndpointSpec"]
            return (spec["Ports"][0].get("Allow"),
                    [(r["Host"], r.get("Users")) for r in
                     spec.get("Routes", [])])

        want = (["10.0.0.0/8", "192.168.1.1"],
                [("www.example.test", None),
                 ("admin.example.test", "shop_users")])
        for _ in "created", "updated":
            status, said = deploy(LABELS)
            check(status == 0 and endpoint() == want, f"{said} {endpoint()}")
        n.swarm("stack", "deploy", "-d", "--resolve-image", "never", "-c", path,
                "shop")
        check(endpoint() == want, "our client reads them alike")
        status, said = deploy(LABELS.replace("auth:", "auht:"))
        check(status != 0 and endpoint() == want, "a mistake opens nothing")
        check_in("auht", said)
        deploy("        swarm.routes: new.example.test:80")
        check(endpoint() == (None, [("new.example.test", None)]), endpoint())
        deploy("")
        check(endpoint() == (None, []), "the routes go with their label")


def compose(c, **services):
    """Returns the project shop on the first host, with these services."""
    box = {"image": IMAGE, "entrypoint": ["sh", "-c"], "command": ["sleep 1000"],
           "stop_grace_period": "0s", "restart": "always"}
    return Project("shop", {"compose.yaml": json.dumps({"services": {
        name: {**box, **keys} for name, keys in services.items()}})}, c.hosts[0])


@long
def test_host_gateway_ties_a_new_service_to_its_host():
    caller = {"extra_hosts": ["host.docker.internal:host-gateway"]}
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        compose(c, old={}).swarm("compose", "up", "-d")
        p = compose(c, web=caller, worker=caller, old=caller)
        said = p.swarm("compose", "up", "-d")
        check_in(f"shop_web runs only on {m.name}", said)
        check_in("shop_old may run on any host", said)
        check(nodes(m, "web", "worker") == {m.id}, said)
        running = m.live("shop_web")[0]["ID"]
        p.swarm("compose", "up", "-d")
        check(m.live("shop_web")[0]["ID"] == running, "the task was replaced")
        p.swarm("compose", "up", "-d", "--force-recreate")
        check(nodes(m, "web", "worker") == {m.id}, "the tie is gone")
        elsewhere = {"deploy": {"placement": {"constraints": ["node.role==worker"]}}}
        compose(c, web={**caller, **elsewhere}).swarm("compose", "up", "-d")
        check(m.id not in nodes(m, "web"), "the file's constraint is ignored")


@long
def test_a_service_that_is_not_named_may_have_a_mistake():
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = compose(c, web={}, optional={"volumes": ["scratch"]})
        p.swarm("compose", "up", "-d", ok=False)
        p.swarm("compose", "up", "-d", "optional", ok=False)
        check_in("optional", p.swarm("compose", "up", "-d", "web"))
        check(p.swarm("compose", "ps", "--services").split() == ["web"], "only web runs")


@long
def test_the_host_network_follows_the_hosts_name_server():
    with Cluster(managers=1) as c:
        m, conf = c.hosts[0], c.dir + "/resolv.conf"
        own_disks(c)
        load(c)
        put(conf, b"nameserver 127.0.0.101\nsearch first.test\n")
        m.inside("mount", "--bind", conf, "/etc/resolv.conf")
        host = {"network_mode": "host"}
        compose(c, agent=host, vpn=host).swarm("compose", "up", "-d")
        m.swarm("exec", "shop_vpn", "sh", "-c", "echo nameserver 127.0.0.7 >/etc/resolv.conf")
        for last in b"2", b"3":
            text = b"nameserver 127.0.0.%s\n" % last
            put(conf, text)
            wait_for("the container follows", lambda text=text: m.swarm(
                "exec", "shop_agent", "cat", "/etc/resolv.conf").strip() == text.decode().strip())
        check_in("127.0.0.7", m.swarm("exec", "shop_vpn", "cat", "/etc/resolv.conf"))


NAMES = "store", "alias", "named", "host", "shop-store-1"
SITE = "server {\n listen 80;\n proxy_connect_timeout 2s;\n%s}\n" % "".join(
    f" location /{name} {{ proxy_pass http://{name}/version; }}\n" for name in NAMES)


@long
@real_timeouts
def test_names_and_order_survive_an_update_a_move_and_a_failover():
    """nginx resolves its upstreams only at its start, and app calls the store only once."""
    def describe(version):
        p = compose(c, store={
            "command": [f"echo {version} >/d/version; sleep 3; exec busybox httpd -f -h /d"],
            "healthcheck": {"test": "busybox wget -qO- http://127.0.0.1/version"},
            "volumes": ["/d"], "hostname": "host", "container_name": "named",
            "networks": {"default": {"aliases": ["alias"]}},
        }, app={
            "command": ["busybox wget -qO- http://tasks.store/version; echo $$? >/first; sleep 1000"],
            "volumes": ["/d"], "depends_on": {"store": {"condition": "service_healthy"}},
        }, nginx={
            "image": "localhost/nginx", "entrypoint": ["nginx"], "command": ["-g", "daemon off;"],
            "depends_on": ["store"], "configs": [
                {"source": "site", "target": "/etc/nginx/sites-enabled/default"}],
            "deploy": {"placement": {"constraints": ["node.role==manager"]}}})
        p.put("compose.override.yaml", json.dumps({
            "x-protect": "failover", "configs": {"site": {"content": SITE}}}))
        return p

    def answers(version):
        def get(name):
            return m.swarm("exec", "shop_nginx", "wget", "-qO-",
                           "http://127.0.0.1/" + name, ok=None).strip()
        wait_for("nginx reaches the store", lambda: get("store") == version, 60)
        check([get(name) for name in NAMES * 2] == [version] * 2 * len(NAMES), "a name is dead")
        check(m.live("shop_nginx")[0]["ID"] == nginx, "nginx was restarted")

    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        m.swarm("image", "load", "-i", images.nginx(c.dir))
        m.swarm("image", "tag", "nginx", "localhost/nginx")
        m.swarm("node", "pause", m.name)
        describe("v1").swarm("compose", "up", "-d", "app")
        m.swarm("node", "activate", m.name)
        describe("v1").swarm("compose", "up", "-d")
        m.swarm("node", "pause", m.name)
        nginx = m.live("shop_nginx")[0]["ID"]
        describe("v2").swarm("compose", "up", "-d")
        answers("v2")
        was = home(c, "shop_store")
        m.swarm("node", "drain", was.name)
        answers("v2")
        m.swarm("node", "activate", was.name)
        wait_for("both volumes are armed",
                 lambda: m.swarm("volume", "ls").count("armed") == 2, 90)
        was = home(c, "shop_store")
        check(home(c, "shop_app") is was, "both are on one host")
        was.power_off()
        wait_for("app fails over", lambda: nodes(m, "app") - {was.id}, 120)
        answers("v2")
        says(m, "0", "exec", "shop_app", "cat", "/first")
