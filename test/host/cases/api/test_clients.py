"""Programs that use Docker's API, through their normal work: docker-py,
dockerode, Docker Compose, Ansible's modules, and Prometheus' discovery of
services."""
import json
import os
import subprocess
import tempfile

import dockerd
import images
from cluster import Cluster
from node import REPO, Node, Skipped, check, check_in, long

PYTHON = """
import docker
c = docker.from_env()
assert c.containers.run("busybox", "busybox echo hello", remove=True) == b"hello\\n"
box = c.containers.run("busybox", "sleep 1000", name="box", detach=True)
assert box.exec_run("busybox echo inside") == (0, b"inside\\n")
assert box.stats(stream=False)["name"] == "/box"
assert box.top()["Titles"][0] == "UID"
box.restart(timeout=0)
# A start returns just before runc executes the program. SIGTERM ends runc with status 2.
while [row[-1] for row in box.top()["Processes"]] != ["sleep 1000"]:
    pass
box.stop(timeout=0)
assert box.wait()["StatusCode"] == 137
box.remove()
own = c.networks.create("own")
box = c.containers.run("busybox", "sleep 1000", detach=True)
own.connect(box)
own.reload()
assert own.containers == [box]
own.disconnect(box)
box.remove(force=True)
own.remove()
pool = docker.types.IPAMPool(subnet="172.28.0.0/16")
own = c.networks.create("fixed", ipam=docker.types.IPAMConfig(pool_configs=[pool]))
def endpoint(box):
    return c.api.inspect_container(box)["NetworkSettings"]["Networks"]["fixed"]
box = c.api.create_container("busybox", "sleep 1000",
    host_config=c.api.create_host_config(network_mode="fixed"),
    networking_config=c.api.create_networking_config(
        {"fixed": c.api.create_endpoint_config(aliases=["a", "b"], ipv4_address="172.28.0.23")}))
c.api.start(box)
assert {"a", "b"} <= set(endpoint(box)["Aliases"]), endpoint(box)
assert endpoint(box)["IPAMConfig"]["IPv4Address"] == "172.28.0.23", endpoint(box)
for _ in range(30):  # the container's task may reach the node before its network does
    own.disconnect(box["Id"])
    own.connect(box["Id"], aliases=["c"], ipv4_address="172.28.5.24")
    assert "c" in endpoint(box)["Aliases"], endpoint(box)
assert endpoint(box)["IPAMConfig"]["IPv4Address"] == "172.28.5.24", endpoint(box)
c.api.remove_container(box, force=True)
own.remove()
net = c.networks.create("shop", driver="overlay", attachable=True)
s = c.services.create("swarm/whoami", name="web", networks=["shop"],
    endpoint_spec=docker.types.EndpointSpec(ports={8080: 80}))
s.scale(2)
s.reload()
assert s.attrs["Spec"]["Mode"]["Replicated"]["Replicas"] == 2
assert len(c.services.list(filters={"name": "web"})) == 1
secret = c.secrets.create(name="db", data=b"x")
c.secrets.get(secret.id).remove()
c.volumes.create("data")
assert [v.name for v in c.volumes.list()] == ["data"]
c.volumes.prune(filters={"all": ["1"]})
assert c.version()["Version"].startswith("28.")
s.remove()
"""

DOCKERODE = """
const assert = require("assert");
const { PassThrough } = require("stream");
const d = new (require("dockerode"))();
const read = async (s) => (await s.toArray()).join("");
(async () => {
  const out = new PassThrough();
  const echo = ["busybox", "echo", "hello"];
  const [[end, done], said] = await Promise.all([
    d.run("busybox", echo, out), read(out)]);
  assert.equal(end.StatusCode, 0);
  assert.equal(said.trim(), "hello");
  await done.remove();
  const net = await d.createNetwork({ Name: "shop" });
  const box = await d.createContainer({ Image: "busybox", name: "box",
    Cmd: ["sleep", "1000"], HostConfig: { NetworkMode: "shop" } });
  await box.start();
  const e = await box.exec({ Cmd: echo, AttachStdout: true });
  assert.match(await read(await e.start()), /hello/);
  assert.equal((await box.stats({ stream: false })).name, "/box");
  assert((await box.inspect()).NetworkSettings.Networks.shop.IPAddress);
  await box.remove({ force: true });
  await net.remove();
  const s = await d.createService({ Name: "web",
    TaskTemplate: { ContainerSpec: { Image: "swarm/whoami" } },
    Mode: { Replicated: { Replicas: 1 } } });
  const now = await s.inspect();
  await s.update({ ...now.Spec, version: now.Version.Index,
    Mode: { Replicated: { Replicas: 2 } } });
  const tasks = () => d.listTasks({ filters: { service: ["web"] } });
  while ((await tasks()).length < 2);
  await s.remove();
})().catch((e) => { console.error(e); process.exit(1); });
"""

PLAY = """
- hosts: localhost
  gather_facts: false
  connection: local
  tasks:
    - community.docker.docker_network:
        {name: shop, driver: overlay, attachable: true}
    - community.docker.docker_secret: {name: db, data: x}
    - community.docker.docker_swarm_service: &web
        name: web
        image: swarm/whoami
        replicas: 2
        networks: [shop]
        secrets: [{secret_name: db}]
        publish: [{published_port: 8080, target_port: 80}]
    - community.docker.docker_swarm_service: *web
      register: again
    - assert: {that: not again.changed}
    - community.docker.docker_network: {name: own}
    - community.docker.docker_container: &box
        name: box
        image: busybox
        command: sleep 1000
        networks: [{name: own}, {name: shop}]
    - community.docker.docker_container: *box
      register: same
    - assert: {that: not same.changed}
    - community.docker.docker_container_exec:
        {container: box, command: busybox echo inside}
      register: said
    - assert: {that: said.stdout == "inside"}
    - community.docker.docker_container:
        {name: box, state: absent, force_kill: true}
    - community.docker.docker_network: {name: own, state: absent}
    - community.docker.docker_swarm_service: {name: web, state: absent}
    - community.docker.docker_stack: &stack
        name: blog
        resolve_image: never
        compose: [{version: "3.8", services: {web: {image: swarm/whoami}}}]
    - community.docker.docker_stack: *stack
      register: deployed
    - assert: {that: not deployed.changed}
    - community.docker.docker_stack: {name: blog, state: absent}
    - community.docker.docker_swarm_info: {nodes: true}
      register: swarm
    - assert: {that: swarm.nodes | length == 1}
"""

COMPOSE = """
services:
  web:
    image: swarm/whoami
    ports: ["18080:80"]
    depends_on: [db]
  db:
    image: busybox
    command: sleep 1000
    stop_grace_period: 0s
    environment: {A: "1"}
    extra_hosts: ["outside:host-gateway"]
    volumes: ["data:/data", "./conf:/conf:ro"]
volumes: {data: {}}
"""

DISCOVERY = """
scrape_configs:
  - job_name: tasks
    dockerswarm_sd_configs: [{host: "%s", role: tasks}]
"""


def run(n, *argv, stdin=None):
    """Runs a program of Debian's, which finds the daemon as Docker."""
    env = {**os.environ, "DOCKER_HOST": "unix://" + n.sock, "HOME": n.dir,
           "PATH": "/usr/bin:/bin:/usr/sbin:/sbin", "LC_ALL": "C.UTF-8"}
    done = subprocess.run(argv, input=stdin, capture_output=True, check=False,
                          timeout=120, env=env, text=True)
    check(done.returncode == 0, done.stdout + done.stderr)
    return done.stdout


def test_docker_py():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        run(n, "/usr/bin/python3", "-", stdin=PYTHON)


def test_dockerode():
    modules = os.path.join(REPO, "build/deps/npm/node_modules")
    if not os.path.isdir(os.path.join(modules, "dockerode")):
        raise Skipped("programs", "dockerode is not installed: make deps-test")
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        run(n, "env", "NODE_PATH=" + modules, "node", "-", stdin=DOCKERODE)


@long
def test_ansible():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as play:
            play.write(PLAY)
            play.flush()
            run(n, "ansible-playbook", "-i", "localhost,", "-e",
                "ansible_python_interpreter=/usr/bin/python3", play.name)


def check_compose(program):
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        project = os.path.join(n.dir, "shop")
        os.makedirs(os.path.join(project, "conf"))
        with open(os.path.join(project, "compose.yaml"), "w") as f:
            f.write(COMPOSE)

        def compose(*args):
            return run(n, program, "-f", f.name, *args)

        compose("up", "-d")
        check_in("GET / HTTP/1.1", compose(
            "exec", "-T", "db", "busybox", "wget", "-qO-", "http://web/"))
        check_in("GET / HTTP/1.1", compose(
            "exec", "-T", "db", "busybox", "wget", "-qO-",
            "http://outside:18080/"))
        compose("up", "-d", "--scale", "db=2")
        check(len(compose("ps", "-q").split()) == 3, "two of db")
        compose("restart", "web")
        compose("down", "-v")
        check(n.docker("ps", "-aq") == "", "containers")
        check("shop" not in n.docker("network", "ls"), "networks")


@long
def test_docker_compose():
    """A project on one host, with its own network."""
    dockerd.use_current()
    check_compose(dockerd.CURRENT + "/docker-compose")


@long
def test_debians_docker_compose():
    check_compose("docker-compose")


def test_prometheus_finds_the_tasks():
    with Node() as n:
        n.init()
        n.create("--name", "web", "--publish", "8080:80", "swarm/whoami")
        with tempfile.NamedTemporaryFile("w", suffix=".yml") as config:
            config.write(DISCOVERY % ("unix://" + n.sock))
            config.flush()
            found = json.loads(run(n, "promtool", "check",
                                   "service-discovery", "--timeout=3s",
                                   config.name, "tasks"))
        check_in("web", {t["discoveredLabels"].get(
            "__meta_dockerswarm_service_name") for t in found})


DEPLOYED = """
services:
  web: {image: busybox, command: sleep 1000, init: true, depends_on: [db]}
  db:
    image: swarm/whoami
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.role==worker]}}
volumes: {data: {}}
"""


@long
def test_docker_compose_beside_a_stack():
    """It runs a command, but starts no second database, and leaves no volume."""
    dockerd.use_current()
    with Cluster(1, 1) as c:
        m, h = c.hosts
        image = images.busybox(c.dir)
        for at in m, h:
            at.swarm("image", "load", "-i", image)
        path = os.path.join(c.dir, "compose.yaml")
        with open(path, "w") as f:
            f.write(DEPLOYED)
        m.swarm("stack", "deploy", "-q", "-c", path, "shop")

        def compose_run(at, *words, ok=True):
            return at.command(
                ["docker-compose", "-p", "shop", "-f", path, "run", "-T", "--rm",
                 *words, "web", "busybox", "wget", "-qO-", "http://db/"],
                env={"DOCKER_HOST": at.host}, ok=ok)
        for at in m, h:
            check_in("run --no-deps", compose_run(at, ok=False))
        check_in("GET / HTTP/1.1", compose_run(m, "--no-deps"))
        check_in("not manually attachable", compose_run(h, "--no-deps", ok=False))
        check(m.docker("volume", "ls", "-q") == "", "an empty twin")
