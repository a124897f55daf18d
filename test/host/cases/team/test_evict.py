"""A deployer's program cannot take the end of a disk that others need."""
import time

from node import check, check_in, long, wait_for
from team import IMAGE, Team, service

FILL = "cat /dev/zero >/big; sleep 1000"
HIDDEN = "exec 3>/big; rm /big; cat /dev/zero >&3; sleep 1000"
WAITS = {"services": {"web": service(f"until test -e /go; do sleep 0.2; done; {FILL}")}}


def small_host(c):
    m = c.host(size="200m")
    m.init()
    c.load(IMAGE)
    c.deploy(WAITS)
    return m, c.user("ci", "deployer", "--stack", "shop")


@long
def test_a_task_that_fills_a_shared_disk_goes():
    with Team(managers=0) as c:
        m, ci = small_host(c)
        c.deploy({"services": {"web": service()}}, "bank")
        ci.ssh("exec shop_web touch /go")
        wait_for("it is evicted", lambda: "evicted: " in ci.ssh("service ps --no-trunc shop_web"))
        wait_for("there is room", lambda: "disk" not in m.swarm("problems", ok=None))
        c.deploy({"services": {"web": service("sleep 999")}}, "bank")
        m.wait_running("shop_web", 1)
        ci.ssh(f"stack run --rm -T --stack shop --entrypoint sh web -c '{HIDDEN}'", None)
        wait_for("there is room again", lambda: "disk" not in m.swarm("problems", ok=None))
        check(len(m.tasks("shop_web")) == 2, "a small task was evicted")


@long
def test_a_task_stays_if_its_stack_is_alone_or_an_admins():
    with Team(managers=0) as c:
        m, _ = small_host(c)
        for stack in "shop", "bank":
            c.deploy(WAITS, stack)
            m.swarm("exec", "shop_web", "sh", "-c", "busybox head -c 30000000 /dev/zero >/cache")
            m.swarm("exec", stack + "_web", "touch", "/go")
            wait_for("the disk is full", lambda: "disk-full" in m.swarm("problems", ok=None))
            time.sleep(4)
            check_in("big", m.swarm("exec", stack + "_web", "sh", "-c", "ls /big && : >/big"))
            wait_for("there is room", lambda: "disk" not in m.swarm("problems", ok=None))
        check(len(m.tasks("shop_web")) == 1, "a task at rest was evicted")
