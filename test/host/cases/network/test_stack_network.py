"""Networks of stacks that are removed, deployed again and changed."""
import os

import net
from cluster import Cluster
from node import check, long, wait_for

LABELS = {"com.docker.stack.namespace": "shop"}
SLOW_STOP = 6  # seconds that a task takes to end


def stack(subnet="10.77.0.0/24"):
    """Returns a stack whose tasks, one on each host, ignore the signal to
    stop."""
    return {
        "Name": "shop",
        "Networks": [{"Name": "shop_net", "Driver": "overlay",
                      "Labels": LABELS,
                      "IPAM": {"Config": [{"Subnet": subnet}]}}],
        "Services": [{"Spec": {
            "Name": "shop_web", "Labels": LABELS, "Mode": {"Global": {}},
            "TaskTemplate": {
                "ContainerSpec": {"Image": "swarm/whoami",
                                  "StopSignal": "SIGCONT",
                                  "StopGracePeriod": SLOW_STOP * 10 ** 9},
                "Networks": [{"Target": "shop_net"}]},
            "EndpointSpec": {"Ports": [{"TargetPort": 80,
                                        "PublishedPort": 8080}]}}}]}


def deploy(m, body, query=""):
    a = m.ask("POST", "/stacks/shop/deploy" + query, body)
    check(a.status == 200, a.body)
    return {c["Name"]: c for c in a.json()["Changes"]}


def are_connected(c, tasks):
    for t in tasks:
        for o in tasks:
            wait_for(f"{t.host.name} reaches {o.host.name}", lambda t=t, o=o:
                     net.reaches(t.ns, o.ips["shop_net"]))
    for h in c.hosts:
        wait_for(f"{h.name} answers on 8080",
                 lambda h=h: net.reaches(None, h.ip, 8080))


def state_of(m, task):
    found = [t for t in m.tasks() if t["ID"] == task.id]
    return found[0]["Status"]["State"] if found else "removed"


def again_at_once(c):
    """A removed stack can be deployed again at once, with the same subnet and
    port, while its tasks still end. Those stay connected until then."""
    m = c.hosts[0]
    deploy(m, stack())
    old = net.tasks(c, "shop_web", 2)
    are_connected(c, old)
    with net.Server(old[1].ns, 9000), net.Stream(
            "the old tasks", old[0].ns, old[1].ips["shop_net"], 9000) as s:
        a = m.ask("DELETE", "/stacks/shop")
        check(a.status == 200, a.body)
        changes = deploy(m, stack())
        check({x["Action"] for x in changes.values()} == {"create"}, changes)
        new = net.tasks(c, "shop_web", 2)
        are_connected(c, new)
        check([state_of(m, t) for t in old] == ["running"] * 2,
              "the old tasks ended too early for this test")
        s.fine("the stack was deployed again")
    wait_for("the old tasks are gone", lambda: all(
        state_of(m, t) == "removed" for t in old))
    are_connected(c, new)
    vni = net.vni_of(m, "shop_net")
    for h in c.hosts:
        wait_for(f"{h.name} has only the new network",
                 lambda h=h: len(net.spaces(h)) == 2 and vni in net.spaces(h))


def other_subnet(c):
    """A network whose subnet changes is replaced, and its services move."""
    m = c.hosts[0]
    changes = deploy(m, stack("10.78.0.0/24"), "?dry-run=true")
    check(changes["shop_web"]["Tasks"] == 2, changes)
    deploy(m, stack("10.78.0.0/24"))
    wait_for("all tasks have moved", lambda: sorted(
        t["NetworksAttachments"][0]["Addresses"][0][:6]
        for t in m.live("shop_web")) == ["10.78."] * 2, 60)
    are_connected(c, net.tasks(c, "shop_web", 2))


COMPOSE = f"""
services:
  web:
    image: swarm/whoami
    networks: [net]
    stop_signal: SIGCONT
    stop_grace_period: {SLOW_STOP}s
    deploy: {{mode: global}}
    ports: ["8080:80"]
networks:
  net:
    ipam: {{config: [{{subnet: 10.79.0.0/24}}]}}
"""


def by_docker(c):
    """The same holds for docker stack rm and docker stack deploy."""
    m = c.hosts[0]
    path = os.path.join(c.dir, "shop.yml")
    with open(path, "w") as f:
        f.write(COMPOSE)
    up = ("stack", "deploy", "--detach", "--resolve-image", "never", "-c",
          path, "shop")
    m.docker("stack", "rm", "shop")
    m.docker(*up)
    old = net.tasks(c, "shop_web", 2)
    m.docker("stack", "rm", "shop")
    m.docker(*up)
    new = net.tasks(c, "shop_web", 2)
    check([state_of(m, t) for t in old] == ["running"] * 2,
          "the old tasks ended too early for this test")
    are_connected(c, new)
    same = m.swarm("stack", "deploy", "--detach", "--resolve-image", "never",
                   "-c", path, "shop")
    check(same == "", f"the same file changes something:\n{same}")


@long
def test_stack_networks():
    """The networks of a stack never conflict with those that it had before."""
    with Cluster(1, 1) as c:
        again_at_once(c)
        other_subnet(c)
        by_docker(c)
