"""Compose files that rely on a single host, and the labels that stand for the
keys which Docker's client drops."""
import json
import os
import subprocess

from cluster import Cluster
from data import IMAGE, load
from node import Node, check, check_in, long, wait_for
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
