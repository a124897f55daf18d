"""A task with a route is ready when the proxies reach it, and its requests end
when it is lost."""
import concurrent.futures
import time

import routes
from cluster import Cluster
from node import Background, check, check_in, in_time, long, real_timeouts, timed, wait_for

URL = "https://shop.localhost/"
QUICK = ("--update-monitor", "1s")


def running(m):
    return {t["ID"] for t in m.tasks("web") if t["Status"]["State"] == "running"}


def test_no_good_task_is_given_up_for_one_that_does_not_answer():
    """It does not listen yet, or listens and still loads its code."""
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000", count=2, flags=(
            "--replicas", "2", "--update-order", "start-first", *QUICK))
        routes.wait_ready(m)
        good = running(m)
        for change in "DELAY=1000", "LOAD=1000":
            with Background(m, "service", "update", "--env-rm", "DELAY",
                            "--env-add", change, "web") as update:
                update.says("the proxy gets no response from port 8000")
                check(running(m) == good, "a good task was stopped")
                check(routes.get(m, URL).status == 200, "the site is down")


@long
def test_a_task_of_another_protocol_is_not_ready():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000")
        routes.wait_ready(m)
        for protocol in "https", "h2c":
            with Background(m, "service", "create", "--name", protocol, "--route",
                            f"{protocol}.test:80,protocol={protocol}",
                            "swarm/whoami") as create:
                create.says("the proxy gets no response from port 80")


@long
def test_a_slow_start_takes_as_long_as_it_takes():
    """It is longer than the wait of the proxies, and than that for health."""
    with Cluster(1, 1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--update-order", "start-first", *QUICK))
        routes.wait_ready(m)
        good = running(m)
        with routes.Load(c.hosts, URL) as load, Background(
                m, "service", "update", "--env-add", "DELAY=70", "web") as update:
            check(update.process.wait(200) == 0, update.text())
            load.check("the update")
        check(not running(m) & good, "the old task runs")


SHOP = """
services:
  %s:
    image: localhost/host:1
    entrypoint: [/usr/bin/python3, /routed.py]
    environment: [NAME=web]
    init: true
    volumes: [/usr:/usr:ro]
    healthcheck: {test: [CMD, /usr/bin/true], interval: 1s}
    deploy: {update_config: {monitor: 1s}}
    x-routes: ["%s"]
"""


@long
def test_a_deployment_to_a_wrong_port_fails_and_the_site_comes_back():
    def deploy(service, route, ok):
        return m.swarm("stack", "deploy", "--resolve-image", "never", "-c", "-",
                       "shop", stdin=(SHOP % (service, route)).encode(), ok=ok)

    with Cluster(1) as c:
        m = routes.prepare(c)
        deploy("web", "shop.localhost:8000", True)
        check(routes.get(m, URL).status == 200, "it has ended before the site is up")
        for service, route in (("web", "shop.localhost:8080"),
                               ("new", "new.localhost:8080")):
            check_in("has not reached port 8080", deploy(service, route, False))
        routes.wait_status(m, URL)


@long
def test_a_websocket_does_not_hold_up_the_only_task():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--stop-grace-period", "5m", *QUICK))
        routes.wait_ready(m)
        socket = routes.WebSocket(m, URL)
        socket.check()
        with routes.Load(c.hosts, URL) as load:
            m.swarm("service", "update", "-q", "--force", "web")
            load.check("the update")


@long
@timed
def test_requests_end_with_their_host_but_not_with_its_daemon():
    """The task is not replaced, as if it waited for its data."""
    with Cluster(1, 1) as c:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "shop.localhost:8000", flags=(
            "--constraint", "node.role==worker", "--reschedule-after", "1h"))
        routes.wait_ready(m)
        socket = routes.WebSocket(m, URL)
        w.kill()
        wait_for("the node is down", lambda: "host-down" in m.swarm(
            "problems", ok=None))
        end = time.monotonic() + 5
        while time.monotonic() < end:
            socket.check()
        w.start()
        c.wait_ready()
        w.power_off()
        began = time.monotonic()
        try:
            check(socket.client.sock.recv(1) == b"", "the task has answered")
        except ConnectionError:
            pass
        took = time.monotonic() - began
        print(f"# the WebSocket ended after {took:.1f} s")
        check(took < 60 and in_time(took, 5), f"{took:.1f} s")


@long
@real_timeouts
def test_a_request_to_a_lost_host_gets_an_answer():
    """A browser would repeat one whose connection is closed."""
    with Cluster(1, 1) as c, concurrent.futures.ThreadPoolExecutor(1) as pool:
        m, w = routes.prepare(c), c.hosts[1]
        routes.app(m, "web", "shop.localhost:8000",
                   flags=("--constraint", "node.role==worker"))
        routes.wait_ready(m)
        order = pool.submit(routes.get, m, URL + "sleep/1000", body=b"x")
        wait_for("the task has it", lambda: ".240:" in m.inside(
            "ss", "-Htn", "state", "established"))
        w.power_off()
        check(order.result(60).status == 502, order.result().status)


@long
def test_the_first_route_of_a_cluster_may_start_slowly():
    with Cluster(1) as c:
        m = routes.prepare(c)
        m.swarm("service", "create", "--name", "web", "-e", "NAME=web", "-e", "DELAY=25",
                *routes.WITH_USR, "--route=slow.localhost:8000", "--entrypoint",
                "/usr/bin/python3", routes.HOST_IMAGE, "/routed.py")
        check(routes.get(m, "https://slow.localhost/").status == 200, "it does not answer")
