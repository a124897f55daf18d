"""With Compose's rules, a replica keeps its host name, and so the data that is
stored under it."""
import json
import shutil
import subprocess
import time

import data
import frozen
import images
import releases
from cluster import Cluster
from node import SWARM, Skipped, check, long, real_timeouts, wait_for

START_S = 300  # Erlang starts slowly on a busy machine


def test_the_name_lasts_and_works_like_a_container_id():
    def name(service="shop_db"):
        return wait_for("the task runs", lambda: m.swarm(
            "exec", service, "busybox", "hostname", ok=None).strip().split("\n")[0]
            if m.live(service) else None)
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        data.load(c)
        data.load_declaring(c, "/unused")
        text = data.compose_file('volumes: ["data:/d"]', "init: true")
        data.deploy(m, text)
        first = name()
        m.swarm("service", "update", "--env-add", "A=1", "shop_db")
        check(name() == first, "an update changes the name")
        shown = json.loads(m.swarm("container", "inspect", first))[0]
        check(shown["Config"]["Hostname"] == first and shown["State"]["Running"], shown)
        m.swarm("exec", "shop_db", "busybox", "nslookup", "-type=a", first + ".")
        for stack, flags in ("copy", ["--data-from", "shop"]), ("other", []):
            m.swarm("stack", "deploy", "-q", *flags, "-c", "-", stack, stdin=text.encode())
        check(name("copy_db") == first, "a preview has another name than its data")
        check(name("other_db") != first, "two stacks have the same name")
        m.swarm("stack", "rm", "--detach=false", "shop")
        data.deploy(m, text)
        check(name() == first, "a removal changes the name")


def broker(*keys):
    return json.dumps({"x-swarm-meaning": "compose", "volumes": {"mq": {}}, **dict(keys),
                       "services": {"mq": {
                           "image": "rabbitmq", "restart": "always", "ports": ["5672:5672"],
                           "volumes": ["mq:/var/lib/rabbitmq"]}}})


def load(c):
    if not shutil.which("amqp-publish") or not shutil.which("rabbitmq-server"):
        raise Skipped("apps", "RabbitMQ is not installed: etc/deps.sh apps does that")
    c.hosts[0].swarm("image", "load", "-i", images.rabbitmq(c.dir))


def amqp(host, program, *words):
    """Returns the output once the broker answers. The status 2 means an empty queue."""
    def attempt():
        try:
            done = subprocess.run([program, "--url", f"amqp://guest:guest@{host.ip}", *words],
                                  capture_output=True, text=True, timeout=10, check=False)
        except subprocess.TimeoutExpired:
            return None
        check("NOT_FOUND" not in done.stderr, "the broker has lost its queue")
        return done if done.returncode in (0, 2) else time.sleep(0.5)
    return wait_for("RabbitMQ answers", attempt, START_S).stdout


def publish(c, host, *messages):
    """Returns when the messages are in the volume's files."""
    amqp(host, "amqp-declare-queue", "--durable", "--queue", "jobs")
    for text in messages:
        amqp(host, "amqp-publish", "--persistent", "--routing-key", "jobs", "--body", text)
    folder = data.path(data.home(c, "shop_mq"), "shop_mq")
    wait_for("the broker has written them", lambda: subprocess.run(
        ["grep", "-rqF", messages[-1], folder], check=False).returncode == 0)


def has(host, message):
    """A message that was fetched just before a failover may come again."""
    for _ in range(5):
        if amqp(host, "amqp-get", "--queue", "jobs") == message:
            return
    check(False, f"the broker has lost the message {message}")


@long
@real_timeouts
def test_rabbitmq_keeps_a_message_through_a_restart_an_update_and_a_failover():
    with Cluster(managers=3) as c:
        m = c.hosts[0]
        load(c)
        data.deploy(m, broker(("x-protect", "failover")), "--detach")
        publish(c, m, "for-the-restart", "for-the-update", "for-the-failover")
        m.swarm("stack", "restart", "--stack", "shop")
        has(m, "for-the-restart")
        m.swarm("service", "update", "--env-add", "A=1", "shop_mq")
        has(m, "for-the-update")
        survivor = data.standby(c, "shop_mq", time.time(), armed=True)
        data.home(c, "shop_mq").power_off()
        has(survivor, "for-the-failover")


@long
@real_timeouts
def test_rabbitmq_keeps_a_message_through_an_upgrade_and_a_restart():
    with Cluster() as c:
        m = releases.cluster(c, [releases.LAST])
        load(c)
        m.command([m.program, "-H", m.host, "stack", "deploy", "-q", "-c", "-", "shop"],
                  stdin=broker().encode())
        publish(c, m, "for-the-restart", "for-the-boot")
        task = m.live("shop_mq")[0]["ID"]
        releases.change(c, m)
        check(m.program == SWARM and m.live("shop_mq")[0]["ID"] == task, "it was replaced")
        m.swarm("stack", "restart", "--stack", "shop")
        has(m, "for-the-restart")
        m.swarm("service", "scale", "shop_mq=0")
        wait_for("its tasks are gone", lambda: not m.tasks("shop_mq"))
        m.swarm("service", "scale", "shop_mq=1")
        has(m, "for-the-boot")


def host_name(m):
    return m.swarm("exec", "shop_db", "busybox", "hostname")


def replica(c):
    m = c.hosts[0]
    data.load_declaring(c, "/unused")
    m.swarm("stack", "deploy", "-q", "-c", "-", "shop", stdin=data.compose_file("init: true").encode())
    return m.live("shop_db")[0]["ID"], host_name(m)


@real_timeouts
def test_a_replica_of_0_5_keeps_its_name_if_the_upgrade_comes_with_a_reboot():
    with frozen.cluster("0.5.0", replica) as (c, (task, before)):
        m = c.hosts[0]
        wait_for("it runs again", lambda: [t for t in m.live("shop_db") if t["ID"] != task])
        m.wait_running("shop_db")
        check(host_name(m) == before, "the reboot changed the name")
        m.swarm("stack", "restart", "--stack", "shop")
        check(host_name(m) == before, "a restart changed the name")
        m.swarm("service", "scale", "shop_db=0")
        wait_for("its tasks are gone", lambda: not m.tasks("shop_db"))
        m.swarm("service", "scale", "shop_db=1")
        check(host_name(m) == before, "scaling changed the name")
