"""What the proxies count, and the problems that only requests reveal."""
import json
import os
import signal
import socket

import routes
from cluster import Cluster, run
from node import Meanwhile, check, check_in, long, wait_for
from remedies import by_hand, follow, follows
from test_checks import problem, wait_well

URL = "https://shop.localhost/"


def rows(m):
    return {r["URL"]: r for r in m.ask("GET", "/routes").json()}


def call(m, path, seconds):
    """Calls as a visitor who gives up."""
    client = routes.Client(m, URL + path)
    try:
        client.connect()
        client.sock.settimeout(seconds)
        return client.ask().status
    except socket.timeout:
        return None
    finally:
        client.close()


class Visits(Meanwhile):
    def __init__(self, *how):
        super().__init__()
        self.how = how

    def run(self):
        while not self.done.wait(0.2):
            call(*self.how)


@long
def test_each_route_has_its_own_figures_from_all_hosts():
    with Cluster(1, 1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000", "blog.localhost:8000")
        routes.wait_ready(m)
        for h in c.hosts:
            for path in ("sleep/0.3", "sleep/0.3", "sleep/0.3", "status/500"):
                routes.get(h, URL + path)
        m.swarm("update", "--proxy-metrics", "8404")  # it takes a reload
        routes.get(m, "https://blog.localhost/")
        wait_for("all are counted", lambda: [
            (r["Requests"], r["Errors"]) for _, r in sorted(rows(m).items())
        ] == [(1, 0), (8, 2)])
        check(220 <= rows(m)[URL[:-1]]["LatencyMs"] < 2000, rows(m))
        listed = m.swarm("route", "ls", "-f", "host=shop", "--format", "json")
        check(json.loads(listed)["Requests"] == "8", listed)
        check_in('.blog.localhost"}', m.inside("curl", "-s", "127.0.0.1:8404/metrics"))
        # Many backends are counted by another query than a few.
        routes.app(m, "many", *(f"r{n}.localhost:8000" for n in range(10)))
        routes.wait_ready(m)
        routes.get(m, "https://r9.localhost/")
        wait_for("it is counted", lambda: rows(m)["https://r9.localhost"]["Requests"] == 1)
        check(rows(m)[URL[:-1]]["Requests"] == 8, rows(m))


@long
@follows("route-failing")
def test_errors_are_a_problem_until_requests_succeed():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000")
        routes.wait_ready(m)
        for path, cause in (("status/500", "100% of its recent requests"),
                            ("sleep/100", "clients are timing out")):
            with Visits(m, path, 0.5):
                check_in(cause, problem(m, "route-failing")["Cause"])
            check(rows(m)[URL[:-1]]["State"] == "partial", "its other pages work")
            with by_hand(m, "route-failing", "service logs"), Visits(m, "", 5):
                wait_well(m)


@long
@follows("task-unreachable")
def test_a_task_that_hangs_gets_no_requests_until_it_answers():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000", flags=("--replicas", "2"), count=2)
        routes.wait_ready(m)
        pid = m.outer_pid(int(m.inside("pgrep", "-n", "-x", "python3")))
        wait_for("it listens", lambda: ":8000" in run("nsenter", "-n", "-t", str(pid), "ss", "-ltn"))
        os.kill(pid, signal.SIGSTOP)
        with Visits(m, "", 1):
            check_in("does not respond to requests", problem(m, "task-unreachable")["Cause"])
        check(all(call(m, "", 20) == 200 for _ in range(10)), "it gets requests")
        os.kill(pid, signal.SIGCONT)
        wait_well(m)
        os.kill(pid, signal.SIGSTOP)
        with Visits(m, "", 1):
            follow(m, "task-unreachable", "logs", "--force")
