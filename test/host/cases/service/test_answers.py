"""Deployments and drains judge a site by its answers, also without visitors."""
import contextlib
import os
import signal
import time

import routes
from cluster import Cluster
from node import Background, check, check_in, long, wait_for
from test_record import Shop, service

URL = "https://shop.localhost/"
OVERLAP = {"update_config": {"order": "start-first"}}
ROWS = {"volumes": {"rows": {}}}
ANSWER = """while read -r line && [ $${#line} -gt 1 ]; do :; done
echo >>/dev/shm/requests
printf 'HTTP/1.0 %s X\\r\\nContent-Length: 0\\r\\n\\r\\n' $$(cat /dev/shm/status)"""


def site(status, warm_up="", **keys):
    """It answers with the status in a file. warm_up is 'STATUS SECONDS'."""
    first, seconds = warm_up.split() or (status, 0)
    later = f"(sleep {seconds}; echo {status} >/dev/shm/status) &" if warm_up else ""
    return {"web": service(f"echo {first} >/dev/shm/status; {later}"
                           'exec busybox nc -ll -p 80 -e sh -c "$$ANSWER"',
                           environment={"ANSWER": ANSWER},
                           **{"x-routes": ["shop.localhost:80"], "deploy": {}, **keys})}


def with_data(status, warm_up=""):
    return site(status, warm_up, volumes=["rows:/d"])


@contextlib.contextmanager
def shop(managers=1):
    with Cluster(managers) as c:
        routes.prepare(c)
        routes.app(c.hosts[0], "other", "other.localhost:8000")
        yield Shop(c)


def inside(s, script):
    return s.m.swarm("exec", "shop_web", "sh", "-c", script)


def state(s):
    return s.m.swarm("route", "ls", "-f", "host=shop", "--format", "{{.State}}").strip()


@long
def test_a_release_with_only_500_gets_no_visitor_and_is_rolled_back():
    with shop() as s:
        s.up(site(404, deploy=OVERLAP))
        with Background(s.m, *s.words(site(500, deploy=OVERLAP))) as up:
            seen = set()
            while s.history()[-1] != "rollback succeeded":
                seen.add(routes.get(s.m, URL).status)
                time.sleep(0.2)
            check(seen == {404}, seen)
            check(up.process.wait(30) == 1, up.text())
            said = up.text()
        check_in("worked before, but now answers 500", said)
        check_in("swarm compose run", said)
        check_in("failure_action to continue", said)


@long
def test_a_release_with_data_and_only_500_is_rolled_back_without_visitors():
    with shop() as s:
        s.up(with_data(200), **ROWS)
        check_in("Rolled back", s.up(with_data(500), ok=False, **ROWS))
        check(routes.get(s.m, URL).status == 200, "the site is down")


@long
def test_a_warm_up_is_no_broken_release():
    with shop() as s:
        s.up(site(200))
        s.up(site(201, "500 8", deploy=OVERLAP))
        check(routes.get(s.m, URL).status == 201, "the old version answers")
        s.up(with_data(202, "500 8"), **ROWS)
        s.up(with_data(203, "503 12"), **ROWS)
        check_in("answers 404, but answered 203 before", s.up(with_data(404), **ROWS))


@long
def test_a_new_route_with_only_500_fails_and_recovers_without_visitors():
    with shop() as s:
        check_in("answers 500", s.up(site(500), ok=False))
        check_in("route-failing", s.m.swarm("problems", ok=None))
        inside(s, "echo 200 >/dev/shm/status")
        wait_for("the route works", lambda: state(s) == "ready", 20)
        time.sleep(6)
        before = inside(s, "cat /dev/shm/requests")
        time.sleep(12)
        check(inside(s, "cat /dev/shm/requests") == before, "a healthy site is polled")


@long
def test_a_command_in_the_new_version_is_not_interrupted():
    with shop() as s:
        s.up(with_data(200, "500 2"), **ROWS)
        with Background(s.m, *s.words(with_data(500), **ROWS)) as up:
            wait_for("the new version answers", lambda: routes.get(s.m, URL).status == 500)
            inside(s, "sleep 35; echo 201 >/dev/shm/status")
            check(up.process.wait(30) == 0, up.text())
        check(routes.get(s.m, URL).status == 201, "the migrated version is gone")


@long
def test_a_routed_service_that_has_exited_is_down():
    with shop() as s:
        s.up({"web": service("busybox httpd; until [ -e /dev/shm/end ]; do sleep 0.1; done",
                             restart="no", **{"x-routes": ["shop.localhost:80"]})})
        s.m.swarm("exec", "-d", "shop_web", "sh", "-c", ": >/dev/shm/end")
        wait_for("it is a problem", lambda: "exited with 0" in s.m.swarm("problems", ok=None), 30)
        check(state(s) == "down", state(s))


@long
def test_a_suspended_service_outside_a_stack_is_down_without_visitors():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "web", "shop.localhost:8000")
        routes.wait_ready(m)
        pid = m.outer_pid(int(m.inside("pgrep", "-n", "-x", "python3")))
        os.kill(pid, signal.SIGSTOP)
        wait_for("the site is down", lambda: time.sleep(1) or
                 "Sites down: shop.localhost" in m.swarm("status", ok=None), 120)
        os.kill(pid, signal.SIGCONT)
        wait_for("there is no problem", lambda: time.sleep(1) or
                 "No problems" in m.swarm("status", ok=None), 120)


@long
def test_a_drain_fails_if_the_moved_site_does_not_answer():
    with shop(2) as s:
        s.up(site(200, "503 1000", healthcheck={"test": "true", "interval": "1s"}))
        inside(s, "echo 200 >/dev/shm/status")
        wait_for("the route works", lambda: state(s) == "ready", 20)
        host = s.m.swarm("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}",
                         "shop_web").strip()
        check_in("answers 503", s.m.swarm("node", "drain", host, ok=False, stderr=True))
