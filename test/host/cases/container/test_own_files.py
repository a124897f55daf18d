"""With Compose's rules, a container keeps its own files until its service changes."""
from cluster import Cluster
from node import check, check_in, long, real_timeouts, wait_for
from test_up import service, sh, shop, write

# It notes each start in the writable layer, and crashes on request.
APP = ["sh", "-c", "echo -n x >>/starts; until rm /crash 2>/dev/null; do sleep 0.1; done; exit 3"]


def expect_starts(p, count):
    wait_for(f"start {count} with the files of the earlier ones",
             lambda: p.host.swarm("exec", "shop_web", "cat", "/starts", ok=None).strip() == "x" * count)


def test_a_crash_a_restart_and_a_stop_keep_the_files():
    with Cluster(managers=1, workers=1) as c:
        p = shop(c)
        write(p, web=service(entrypoint=APP))
        p.swarm("up")
        address = sh(p, "web", "grep -v : /etc/hosts")
        check_in("0" * 31 + "1", sh(p, "web", "cat /proc/net/if_inet6 || echo " + "0" * 31 + "1"))
        p.swarm("exec", "web", "sh", "-c", ": >/crash", ok=None)
        expect_starts(p, 2)
        check_in(address.split()[2], sh(p, "web", "cat /etc/hosts"))
        check_in("non-zero exit (3)", p.swarm("service", "ps", "--no-trunc", "web"))
        p.swarm("stack", "restart")
        expect_starts(p, 3)
        p.swarm("stack", "stop")
        p.swarm("stack", "start")
        expect_starts(p, 4)
        write(p, web=service(entrypoint=APP, environment=["A=1"]))
        p.swarm("up")
        check(sh(p, "web", "cat /starts") == "x", "a changed service has the old container")


@long
@real_timeouts
def test_a_reboot_keeps_the_files():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, web=service(entrypoint=APP))
        p.swarm("up")
        for count in 2, 3:
            c.hosts[0].power_off()
            c.hosts[0].boot()
            expect_starts(p, count)


def test_a_program_that_is_still_starting_gets_its_stop_signal():
    """The kernel drops a signal for which PID 1 has no handler yet."""
    slow = "sleep 5; trap 'echo stopped >/d/end; exit' TERM; while :; do sleep 0.1; done"
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, web={**service("./data:/d", entrypoint=["sh", "-c", slow]),
                      "init": False, "stop_grace_period": "40s"})
        p.swarm("up", "-d")
        p.host.wait_running("shop_web", 1)
        p.swarm("stack", "restart")
        check(sh(p, "web", "cat /d/end") == "stopped", "it was not killed")
