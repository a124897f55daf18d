"""How often a request reaches a task, and when."""
import socket

from cluster import Cluster, run
from node import check, long, wait_for
from routes import (Client, Load, app, curl, equal, get, prepare, seen,
                    wait_ready, wait_status)

URL = "https://a.test"
VERSIONS = "--http1.1", "--http2"


def counts(m):
    return seen(m, URL + "/counts")


def check_crashes(m):
    """curl repeats a request if a connection that it has used before closes."""
    for version in VERSIONS:
        for method, most in ("POST", 1), ("PUT", 1), ("DELETE", 1), ("GET", 4):
            path = f"/crash/{method}{version}"
            run("h2load", "-n", "32", "-c", "8", "--connect-to", m.ip,
                URL + "/sleep/0.02")  # leaves idle connections to the task
            said = curl(m, version, "-X", method, "-w", "%{http_code} ", *(
                word for url in (URL, URL, URL + path)
                for word in (url, "-o", "/dev/null")))
            equal((path, said), (path, "200 200 502 "))
            check(1 <= counts(m)[path] <= most, f"{path}: {counts(m)[path]}")


def check_streams(m):
    for version in VERSIONS:
        ended = counts(m).get("ended", 0)
        curl(m, version, "-m", "1", URL + "/events")
        wait_for("the task learns of it", lambda: counts(m).get("ended") == ended + 1)


def check_slow_bodies(m):
    slow = Client(m.ip, URL)
    slow.request("POST", "/slow", b"x" * 10000, {"Content-Length": 20000})
    for _ in range(20):
        check("/slow" not in counts(m), "the task waits for the client")
    slow.sock.sendall(b"x" * 10000)
    equal(slow.getresponse().status, 200)


def check_clients_that_leave(m):
    def is_held():
        return curl(m, "-m", "1", "-o", "/dev/null", "-w", "%{http_code}", URL) == "000"
    m.swarm("service", "update", "-d", "--env-add", "DELAY=12", "web")
    wait_for("requests are held", is_held)
    for version in VERSIONS:
        for more in [], ["-H", "Content-Length:"]:
            equal(curl(m, version, "-m", "0.5", "-d", "x", *more,
                       f"{URL}/order{version}{len(more)}"), "")
    with socket.create_connection((m.ip, 80)) as s:
        s.sendall(b"POST /order- HTTP/1.1\r\nHost: b.test\r\nContent-Length: 1\r\n\r\nx")
    equal(get(m, URL + "/order", body=b"x").status, 200)
    seen(m, URL + "/sleep/0.5")  # the others would be sent within 25 ms
    equal([path for path in counts(m) if "order" in path], ["/order"])


def check_typed_requests(m):
    """Like nc, the client closes its side after the request."""
    for version in (b"1.0", b"1.1") * 5:
        with socket.create_connection((m.ip, 80)) as s:
            s.sendall(b"GET / HTTP/%s\r\nHost: b.test\r\n\r\n" % version)
            s.shutdown(socket.SHUT_WR)
            equal(s.recv(12)[-3:], b"200")


def check_once(newer):
    with Cluster(1) as c:
        m = prepare(c, newer)
        app(m, "web", "a.test:8000,max-body=1m", "b.test:8000,tls=off")
        wait_status(m, URL)
        for part in (check_crashes, check_streams, check_slow_bodies,
                     check_typed_requests, check_clients_that_leave):
            part(m)


@long
def test_a_request_runs_once():
    check_once(newer=True)


@long
def test_a_request_runs_once_with_the_oldest_haproxy():
    check_once(newer=False)


@long
def test_requests_wait_for_the_only_task_of_forward_auth():
    with Cluster(1) as c:
        m = prepare(c)
        app(m, "sso", "sso.test:8000", flags=("--update-monitor", "100ms"))
        app(m, "web", "a.test:8000,forward=http://sso:8000/verify")
        wait_ready(m)
        wait_status(m, URL, 302)
        with Load([m], URL, {"Cookie": "good"}) as requests:
            m.swarm("service", "update", "-q", "--env-add", "DELAY=3", "sso")
            requests.check("an update")
            m.swarm("service", "update", "-d", "--force", "sso")
            m.swarm("service", "update", "-d", "--route-add=b.test:8000,sticky", "web")
            wait_status(m, "https://b.test")
            wait_ready(m)
            requests.check("a reload while requests wait")
