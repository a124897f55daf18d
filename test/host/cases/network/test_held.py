"""What visitors see while a service with Compose's rules is deployed."""
import concurrent.futures
import contextlib
import json
import select
import socket
import time

import data
import net
import routes
from cluster import Cluster, run
from node import Meanwhile, check, check_in, long, wait_for
from test_compose_names import deploy

# Version 2 of web listens only when the test says so.
SHOP = """
x-swarm-meaning: compose
services:
  front:
    image: {image}
    entrypoint: [sleep, "9999"]
    init: true
    deploy: {{placement: {{constraints: [node.role == manager]}}}}
  web:
    image: {image}
    entrypoint: [sh, -c]
    command:
      - trap 'sleep 1; exit' TERM;
        until [ {version} = 1 ] || [ -e /tmp/go ]; do sleep 0.1; done;
        httpd -h /etc; sleep 9999 & wait
    ports: ["8099:80"]
    deploy: {{placement: {{constraints: [node.role == worker]}}}}
"""
REQUEST = b"GET /hosts HTTP/1.0\r\n\r\n"


def answers(s):
    s.sendall(REQUEST)
    return b" 200 " in s.recv(64)


def visit(ns, address, seconds=60):
    """Returns None, or why the request failed."""
    try:
        with net.socket_in(ns, seconds=seconds) as s:
            s.connect(address)
            return None if answers(s) else "no answer"
    except OSError as e:
        return repr(e)


class Visitor(Meanwhile):
    def __init__(self, fn, *how):
        super().__init__()
        self.fn, self.how, self.results = fn, how, []

    def run(self):
        while not self.done.wait(0.05):
            self.results.append(self.fn(*self.how))


@contextlib.contextmanager
def one_syn(ns, address):
    """Yields a socket that is connecting. Its retransmissions are dropped."""
    def nft(text):
        return net.in_ns(ns, "nft", text) if ns else run("nft", text)
    with net.socket_in(ns) as s:
        s.setblocking(False)
        s.connect_ex(address)
        nft("table ip mute { chain out { type filter hook output priority 0; "
            f"tcp sport {s.getsockname()[1]} tcp flags == syn drop; }}; }}")
        try:
            yield s
        finally:
            nft("delete table ip mute")


def outcome(s, seconds):
    """Returns the errno of a connection attempt, or None if it still waits."""
    if not select.select([], [s], [], seconds)[1]:
        return None
    s.settimeout(60)
    return s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)


def open_shop(c):
    """Returns the ways to web: by its name, and by its published port."""
    data.load(c)
    deploy(c, SHOP.format(image=data.IMAGE, version=1), "--detach")
    front = net.tasks(c, "s_front", 1)[0]
    net.tasks(c, "s_web", 1)
    ways = [(front.ns, (net.vip(c.hosts[0], "s_web", "s_default"), 80)),
            (None, (c.hosts[0].ip, 8099))]
    wait_for("web answers", lambda: not any(visit(*w, 2) for w in ways))
    return ways


def replace_web(c):
    """Returns the new task, which does not listen yet."""
    m = c.hosts[0]
    old = net.tasks(c, "s_web", 1)[0].id
    deploy(c, SHOP.format(image=data.IMAGE, version=2), "--detach")
    return net.Task(c, wait_for("the new task runs", lambda: next(
        (t for t in m.live("s_web")
         if t["ID"] != old and t["Status"]["State"] == "running"), None)))


def held(c):
    ways = open_shop(c)
    with contextlib.ExitStack() as stack:
        visitors = [stack.enter_context(Visitor(visit, *w)) for w in ways]
        new = replace_web(c)
        waiting = [stack.enter_context(one_syn(*w)) for w in ways]
        check([outcome(s, 0.3) for s in waiting] == [None, None], "both wait")
        with open(f"/proc/{new.pid}/root/tmp/go", "w"):
            pass
        for s in waiting:
            check(outcome(s, 30) == 0 and answers(s), "its SYN was replayed")
    for v in visitors:
        check(v.results and not any(v.results), v.results)
    c.hosts[0].swarm("stack", "rm", "s")


def test_connections_wait_for_the_new_task():
    """Also while its program does not listen, and without the client's
    retransmissions."""
    with Cluster(1, 1) as c:
        held(c)


@long
def test_the_wait_has_an_end():
    """Then a task that never listens refuses, and nothing of the hold stays."""
    with Cluster(1, 1) as c:
        ways = open_shop(c)
        replace_web(c)
        began = time.monotonic()
        for w in ways:
            check_in("ConnectionRefused", visit(*w))
        check(time.monotonic() - began > 15, "the first one has waited")
        wait_for("the tables are removed", lambda: not any(
            "swarm_holds" in net.in_ns(ns, "nft", "list", "tables")
            for h in c.hosts for ns in net.spaces(h).values()))


@long
def test_a_refusal_by_icmp_is_held():
    """IPVS refuses like this while a service has no backend."""
    with Cluster(1, 1) as c:
        ways = open_shop(c)
        replace_web(c)
        for ns in net.spaces(c.hosts[0]).values():
            net.in_ns(ns, "nft", "table ip as_ipvs { chain in { type filter hook prerouting "
                      "priority -120; tcp flags == syn reject with icmp type port-unreachable; }; }")
        for w in ways:
            check_in("timed out", visit(*w, 1))
        c.hosts[0].swarm("service", "scale", "s_web=0")
        for w in ways:
            wait_for("it is refused", lambda: "ConnectionRefused" in visit(*w, 1))


@long
def test_a_stopped_service_refuses():
    with Cluster(1, 1) as c:
        ways = open_shop(c)
        c.hosts[0].swarm("service", "scale", "s_web=0")
        for w in ways:
            check_in("ConnectionRefused", wait_for("web has stopped", lambda: visit(*w, 10)))


# ---- a version that answers with errors ----

URL = "https://shop.localhost/"
ROUTED = """
x-swarm-meaning: compose
services:
  front:
    image: {box}
    entrypoint: [busybox, nc, -ll, -p, "80", -e, busybox, nc, web, "8000"]
    init: true
    x-routes: ["shop.localhost:80"]
  web:
    image: {image}
    entrypoint: [/usr/bin/python3, /routed.py]
    init: true
    volumes: ["/usr:/usr:ro"]
    environment: [NAME=web, {variable}]
    {more}
"""
CHECKED = """healthcheck: {test: [CMD, /usr/bin/python3, -c,
      "import urllib.request as r; r.urlopen('http://127.0.0.1:8000/')"], interval: 60s}"""


def release(c, variable, ok=True, more=""):
    return deploy(c, ROUTED.format(box=data.IMAGE, image=routes.HOST_IMAGE,
                                   variable=variable, more=more), ok=ok)


def status(m, path):
    with contextlib.suppress(OSError):
        return routes.get(m, URL + path, {"Connection": "close"}).status
    return None


def open_routed(c):
    m = routes.prepare(c)
    data.load(c)
    release(c, "V=1")
    routes.wait_status(m, URL)
    return m


@long
def test_a_version_that_answers_only_errors_fails():
    """The route leads to another service, which has not changed."""
    with Cluster(1, 0) as c:
        m = open_routed(c)
        with Visitor(status, m, "") as v:
            wait_for("visitors are served", lambda: v.results.count(200) > 20)
            check_in("a 5xx status for", release(c, "STATUS=500", ok=False))


@long
def test_errors_need_not_wait_for_the_health_check():
    """The check alone would allow the task three minutes to start."""
    with Cluster(1, 0) as c:
        m = open_routed(c)
        with Visitor(status, m, "") as v:
            wait_for("visitors are served", lambda: v.results.count(200) > 20)
            check_in("returned a 5xx status",
                     release(c, "STATUS=500", ok=False, more=CHECKED))


@long
def test_a_client_of_a_broken_url_fails_no_update():
    """It is the only one by then, so all answers are errors."""
    with Cluster(1, 0) as c:
        m = open_routed(c)
        for _ in range(30):
            check(status(m, "") == 200, "a visitor is served")
        with Visitor(status, m, "status/500") as v:
            release(c, "V=2")
        check(500 in v.results, v.results)


@long
def test_a_new_version_is_not_blamed_for_earlier_errors():
    with Cluster(1, 0) as c:
        m = open_routed(c)
        with Visitor(status, m, "status/500"):
            wait_for("the errors are a problem",
                     lambda: "route-failing" in m.swarm("problems", "-q", ok=None), 90)
        said = release(c, "V=2")
        check("5xx" not in said, said)


@long
def test_requests_that_are_cut_off_are_counted():
    """The deployment succeeds with a warning, which the next one does not repeat."""
    url = "https://web.localhost"
    own_route = 'x-routes: ["web.localhost:8000"]\n    stop_grace_period: 1s\n    '
    with Cluster(1, 0) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        m = routes.prepare(c)
        data.load(c)

        def update(version, order):
            return deploy(c, ROUTED.format(
                box=data.IMAGE, image=routes.HOST_IMAGE, variable=f"V={version}",
                more=own_route + f"deploy: {{update_config: {{order: {order}}}}}"), stderr=True)
        update(0, "stop-first")
        for count, order in (2, "stop-first"), (3, "start-first"):
            routes.wait_status(m, url)
            uploads = [pool.submit(routes.get, m, url + "/sleep/99", body=b"x")
                       for _ in range(count)]
            wait_for("they have arrived", lambda count=count: json.loads(
                routes.get(m, url + "/counts").body).get("/sleep/99") == count)
            said = update(count, order)
            check(all(u.exception() or u.result().status == 502 for u in uploads), uploads)
            check_in(f"{count} requests to s_web failed", " ".join(said.split()))
            check_in("stop_grace_period", said)
        check("stop_grace_period" not in update(9, "stop-first"), "no request was open")
