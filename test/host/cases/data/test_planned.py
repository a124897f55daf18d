"""A stack moves as a whole: for a drain, a shutdown and a full disk."""
import json
import os
import time

import routes
from cluster import Cluster
from data import IMAGE, KEEPS, copies, home, keeper, load, log, only_on, path, put, standby, \
    with_standby
from node import SWARM, Meanwhile, check, check_in, long, real_timeouts, wait_for
from test_standby import MB, sent


def keeping(volume, **keys):
    return {"image": IMAGE, "entrypoint": ["sh", "-c", KEEPS], "restart": "always",
            "volumes": [f"{volume}:/d"], **keys}


def deploy(c, **services):
    with open(c.dir + "/compose.yaml", "w") as f:
        json.dump({"x-protect": "failover", "volumes": {"rows": {}, "files": {}}, "services": {
            "db": keeping("rows"), "web": keeping("files", depends_on=["db"]), **services}}, f)
    return c.hosts[0].swarm("up", "-f", f.name, "-p", "shop", stderr=True)


def events(m):
    return m.swarm("events", "--since", "1h", "--until", "0s", "--filter", "type=volume")


@long
def test_a_stack_starts_on_one_host_and_can_be_gathered():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        load(c)
        deploy(c, cache={"image": IMAGE, "command": "sleep 1d", "init": True, "restart": "always"})
        first = home(c, "shop_db")
        check(home(c, "shop_web") is first is home(c, "shop_cache"), "it is spread")
        other = standby(c, "shop_rows", armed=True)
        m.swarm("volume", "move", "shop_rows", other.name)
        check_in("swarm stack gather shop", m.swarm("status", "-p", "shop", ok=None))
        check_in("are on one host", m.swarm("stack", "gather", "--on", first.name, "shop"))
        check(home(c, "shop_db") is first, "it has not returned")
        check("gather" not in m.swarm("status", "-p", "shop", ok=None), "it is still suggested")
        m.swarm("stack", "gather", "shop")
        check_in("no such stack", m.swarm("stack", "gather", "other", ok=False))


@long
@real_timeouts
def test_half_of_a_stack_is_not_switched_back_unasked():
    with Cluster(managers=1, workers=2) as c:
        m, first = c.hosts[0], c.hosts[2]
        load(c)
        only_on(c, first, lambda: deploy(c))
        for volume in "shop_rows", "shop_files":
            second = standby(c, volume, time.time(), armed=True)
        first.power_off()
        wait_for("the failover", lambda: "shop_db" in second.swarm("ps"), 90)
        first.boot()
        wait_for("its return", lambda: "host-down" not in m.swarm("problems", ok=None), 60)
        m.swarm("volume", "rm", "--former", "shop_files", "--on", first.name)
        promote = ("volume", "promote", "shop_rows", "--on", first.name)
        wait_for("the refusal", lambda: "--accept data:shop_web" in m.swarm(*promote, ok=False))
        check(home(c, "shop_db") is second, "it was switched")
        check_in("would disagree", m.swarm(*promote, "--accept", "data:shop_web", stderr=True))
        wait_for("the switch", lambda: "shop_db" in first.swarm("ps"), 60)


@long
@real_timeouts
def test_a_stack_that_has_failed_over_stops_while_its_old_host_is_down():
    with Cluster(managers=1, workers=2) as c:
        m, first = c.hosts[0], c.hosts[2]
        load(c)
        only_on(c, first, lambda: deploy(c))
        for volume in "shop_rows", "shop_files":
            second = standby(c, volume, time.time(), armed=True)
        first.power_off()
        wait_for("the failover", lambda: "shop_web" in second.swarm("ps"), 90)
        log(second, "shop_files", "start start")
        m.swarm("stack", "stop", "--stack", "shop")
        m.swarm("compose", "-p", "shop", "down")
        deploy(c)
        m.swarm("compose", "-p", "shop", "down")


@long
def test_a_drained_host_gets_only_the_changes_back():
    with Cluster(managers=1, workers=2) as c:
        m, first = c.hosts[0], c.hosts[2]
        load(c)
        only_on(c, first, lambda: deploy(c))
        put(path(first, "shop_rows", "big"), os.urandom(40 * MB))
        second = standby(c, "shop_rows", time.time(), armed=True)
        m.swarm("node", "drain", first.name)
        check(home(c, "shop_db") is second is home(c, "shop_web"), "the stack was parted")
        standby(c, "shop_rows", time.time(), armed=True)
        before = sent(second)
        m.swarm("node", "activate", "--bring-back", first.name)
        for volume in "shop_rows", "shop_files":
            log(first, volume, "start stop start stop start")
        check(sent(second) - before < 10 * MB, "it has sent everything again")


class Visitors(Meanwhile):
    def __init__(self, host):
        super().__init__()
        self.host, self.answers = host, []

    def run(self):
        while not self.done.wait(0.05):
            self.answers.append(routes.get(self.host, "http://shop.test/etc/hostname").status)


@long
def test_a_slow_site_starts_elsewhere_before_a_drain_stops_it():
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c)
        routes.prepare(c)
        only_on(c, host, lambda: deploy(c, site={
            "image": IMAGE, "entrypoint": ["sh", "-c", "sleep 4; exec busybox httpd -f -h /"],
            "init": True, "restart": "always",
            "x-routes": [{"host": "shop.test", "port": 80, "tls": "off"}],
            "healthcheck": {"test": "busybox wget -qO- http://127.0.0.1/etc/hostname"}}))
        routes.wait_ready(m)
        old = m.live("shop_site")[0]["ID"]
        with Visitors(m) as visitors:
            m.swarm("node", "drain", host.name)
        check(set(visitors.answers) == {200}, visitors.answers)
        ended = m.ask("GET", f"/tasks/{old}").json()["Status"]["Timestamp"]
        check(m.live("shop_site")[0]["Status"]["Timestamp"] < ended, "it has stopped first")


@long
@real_timeouts
def test_a_shutdown_moves_what_would_fail_over_and_leaves_the_rest():
    with Cluster(managers=1, workers=2) as c:
        m, first = c.hosts[0], c.hosts[2]
        load(c)
        only_on(c, first, lambda: (deploy(c), m.create("--name", "plain", "swarm/whoami")))
        keeper(c, "manual", on=first, volume=with_standby("manual"))
        put(path(first, "shop_rows", "big"), os.urandom(40 * MB))
        second = standby(c, "shop_rows", time.time(), armed=True)
        standby(c, "manual")
        before = sent(second)
        first.inside(SWARM, "host-down", "--run", first.run)
        for name in "shop_db", "shop_web", "plain":
            check([t["NodeID"] for t in m.live(name)] not in ([], [first.id]), f"{name} is down")
        first.power_off()
        for volume in "shop_rows", "shop_files":
            log(second, volume, "start stop start")
        check_in("reason=shutdown", events(m))

        first.boot()
        log(first, "manual", "start stop start")
        check(standby(c, "shop_rows", time.time(), armed=True) is first, "a third host has a copy")
        check(sent(second) - before < 10 * MB, "it has sent everything again")
        check("Maintenance" not in m.node(first) and not copies(first, "former"), m.node(first))
        wait_for("no problem is left", lambda: "No problems" in m.swarm("problems", ok=None))


@long
def test_a_full_disk_moves_a_database():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        small = c.host(size="100m")
        small.join(m)
        c.wait_ready()
        load(c)
        only_on(c, small, lambda: deploy(c))
        other = standby(c, "shop_rows", armed=True)

        def has_left():
            small.inside("sh", "-c", 'cat /dev/zero >>"$0"', small.root + "/filler", ok=False)
            return any(t["NodeID"] == other.id for t in m.live("shop_db"))
        wait_for("it leaves the full disk", has_left, 90)
        check(home(c, "shop_web") is other, "the stack was parted")
        check_in("reason=disk-full", events(m))
