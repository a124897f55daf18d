"""No request of a route is lost while tasks, routes and hosts change."""
import concurrent.futures
import os
import time

import releases
from cluster import Cluster, DiskCluster, port_open, run
from node import check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows
from routes import (Client, Load, WebSocket, app, fill_newer, get, load,
                    prepare, proxy_of, seen, wait_ready, wait_status)

URL = "https://a.test"
QUICK = ("--update-monitor", "100ms")


def workers(host):
    return host.inside("pgrep", "-u", "99", "haproxy").split()


def update(m, *flags):
    m.swarm("service", "update", "-q", *flags)


def wait_everywhere(c, url, status=200):
    for h in c.hosts:
        wait_status(h, url, status)


@long
def test_a_new_port_of_a_route_replaces_no_container():
    def tasks():
        return m.swarm("service", "ps", "-q", "web").split()

    with Cluster(1, 1) as c:
        m, w = prepare(c), c.hosts[1]
        m.swarm("network", "create", "inner")
        app(m, "first", "b.test:8000", flags=QUICK)
        time.sleep(16)  # A task that is as old as the proxies gets minutes to open its ports.
        app(m, "web", flags=(*QUICK, "--network", "inner", "--constraint", "node.role==worker"))
        before = tasks()
        update(m, "--route-add", "a.test:8000", "web")
        wait_everywhere(c, URL)
        with Load(c.hosts, URL) as visitors:
            check_in("a route does not work", m.swarm(
                "service", "update", "-q", "--route-add", "closed.test:80", "web", ok=False))
            visitors.check("a second port")
        w.stop()
        w.start()
        wait_everywhere(c, URL)
        check(tasks() == before, "the task was replaced")


@real_timeouts
def test_no_request_is_lost():
    with Cluster(1, 1) as c:
        m, w = prepare(c), c.hosts[1]
        app(m, "web", "a.test:8000", flags=(*QUICK, "--replicas", "2"))
        app(m, "chat", "chat.test:8000",
            flags=("--constraint", "node.role==manager"))
        wait_everywhere(c, URL)
        wait_everywhere(c, "https://chat.test")
        tunnel, idle, first = (WebSocket(w, "https://chat.test"),
                               Client(w.ip, URL), workers(w))
        idle.ask()
        with Load(c.hosts, URL) as fast, Load([w], URL + "/sleep/0.7") as slow:
            def after(what):
                fast.check(what)
                check(not slow.failures, f"{what}: {slow.failures}")
                tunnel.check()
            update(m, "--force", "web")
            after("an update")
            update(m, "--route-add", "b.test:8000", "web")
            wait_everywhere(c, "https://b.test")
            update(m, "--route-rm", "b.test", "web")
            wait_everywhere(c, "http://b.test", 404)
            m.swarm("service", "rollback", "-q", "web")
            wait_everywhere(c, "https://b.test")
            after("another route")
            check(workers(w) == first, "one of these needed a reload")

            def served(host):
                client = Client(w.ip, "https://" + host)
                client.connect()
                return client.sock.getpeercert(True)

            def renew(host):
                old = served(host)
                m.swarm("cert", "renew", host)
                wait_for("the new one is served", lambda: served(host) != old)
                after("a renewal")
            renew("a.test")
            for i in range(5):
                update(m, "--route-add", f"a.test:8000,header=X-N:{i}", "web")
                after("a reload")
            for host in "a.test", "chat.test":  # one is HAProxy's default now
                renew(host)
            update(m, "--route-add", "a.test:9000", "--update-order",
                   "start-first", "web")
            after("another port")
            check(idle.ask(body=b"x").json()["port"] == 9000, "an old HAProxy worker")
            for h in c.hosts:
                h.stop()
                after("no daemon")
                h.start()
                c.wait_ready()
            m.swarm("node", "drain", w.id)
            wait_for("the node is empty", lambda: not w.swarm("ps", "-q"))
            after("a drain")


@long
@real_timeouts
def test_an_update_outlasts_its_leader():
    with Cluster(3) as c:
        m = prepare(c)
        app(m, "web", "a.test:8000", flags=(*QUICK, "--replicas", "3"))
        wait_everywhere(c, URL)
        leader, other = c.leader(), c.followers()[0]
        with Load(c.hosts, URL + "/sleep/0.2") as requests:
            update(m, "-d", "--force", "web")
            leader.kill()
            leader.start()
            wait_for("the update ends", lambda: other.ask("GET", "/services/web")
                     .json().get("UpdateStatus", {}).get("State") == "completed", 120)
            requests.check("a change of the leader")


@long
def test_requests_wait_for_the_only_task():
    with Cluster(1) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        m = prepare(c)
        app(m, "web", "a.test:8000", flags=(
            *QUICK, "--env", "DELAY=3", "--stop-grace-period", "5m"))
        wait_status(m, URL)
        with Load([m], URL) as requests:
            update(m, "--force", "web")
            requests.check("an update")
            update(m, "--force", "web")
            update(m, "--route-add", "a.test:8000,sticky", "web")
            requests.check("a reload while requests wait")
        last = pool.submit(seen, m, URL + "/sleep/3")
        time.sleep(1)
        m.swarm("service", "rm", "web")
        last.result()
        wait_for("the proxy is gone", lambda: not port_open(m.ip, 443) and
                 not m.swarm("ps", "--system", "-aq"))
        app(m, "web", "a.test:8000")
        wait_status(m, URL)


@long
def test_sessions_are_valid_on_all_hosts():
    with Cluster(1, 1) as c:
        m, w = prepare(c), c.hosts[1]
        app(m, "web", "a.test:8000,sticky", flags=(*QUICK, "--replicas", "2"))
        for h in c.hosts:
            wait_status(h, URL)
            wait_for("both tasks answer", lambda: len(
                {seen(h, URL)["task"] for _ in range(4)}) == 2)
        client = Client(m.ip, URL)
        a = client.ask()
        check_in("; HttpOnly; SameSite=Lax; Secure", a.headers["Set-Cookie"])
        cookie = {"Cookie": a.headers["Set-Cookie"].split(";")[0]}
        for h in c.hosts * 4:
            b = get(h, URL, cookie)
            check(b.json()["task"] == a.json()["task"] and
                  not b.headers["Set-Cookie"], "the cookie is ignored")
        check(client.resumes_at(w.ip), "the ticket is refused")
        update(m, "--force", "web")
        check(get(w, URL, cookie).headers["Set-Cookie"], "no new cookie")


@follows("proxy-crashed")
def test_a_crash_is_a_problem_and_a_stop_is_none():
    def end(how):
        old = proxy_of(m)
        how(old)
        wait_for("another proxy runs", lambda: proxy_of(m) not in ("", old))
        wait_ready(m)

    def crashes():
        return [p for p in m.ask("GET", "/swarm/problems").json() if p["Kind"] == "proxy-crashed"]

    with Cluster(1) as c:
        m = prepare(c)
        app(m, "web", "a.test:8000")
        wait_ready(m)
        for name in "USR1", "TERM":
            end(lambda proxy: m.swarm("kill", "-s", name, proxy))
            check(not crashes(), f"{name} is a crash")
        for name, code in ("-9", "(137)"), ("-ABRT", "(134)"):
            end(lambda _: m.inside("kill", name, *workers(m)))
            problem, = crashes()
            check_in(code, problem["Cause"])
        ended = problem["Remedy"].split("swarm logs ")[1].split(";")[0]
        check_in("exited with code 134", m.swarm("logs", ended, stderr=True))
        follow(m, "proxy-crashed", "--acknowledge")
        end(lambda _: m.inside("kill", "-ABRT", *workers(m)))
        check(crashes(), "a new crash is not listed")
        m.swarm("service", "rm", "web")
        wait_for("the problem has ended", lambda: not crashes())


@long
@real_timeouts
def test_proxies_outlast_crashes_and_boots():
    with DiskCluster(1, 1) as c:
        m, w = prepare(c, newer=False), c.hosts[1]
        app(m, "web", "a.test:8000", flags=("--mode", "global"), count=2)
        wait_everywhere(c, URL)
        old = proxy_of(w)
        w.inside("kill", "-9", *workers(w))
        wait_for("another proxy runs", lambda: proxy_of(w) not in ("", old))
        wait_status(w, URL)

        old = {proxy_of(h) for h in c.hosts} | {""}
        load(c, "localhost/haproxy:2", fill_newer)
        m.swarm("update", "--proxy-image", "localhost/haproxy:2")
        wait_for("both are replaced",
                 lambda: not old & {proxy_of(h) for h in c.hosts}, 60)
        wait_ready(m)

        w.let_store_networks()
        check(not run("grep", "-rlE", "-D", "skip", "--exclude-dir=images",
                      "--exclude-dir=rootfs", "--", "-BEGIN (EC )?PRIVATE KEY-",
                      *(os.path.join(h.dir, d) for h in c.hosts
                        for d in ("root/state", "root/containers", "daemon.log")),
                      ok=False), "a key is on a disk")
        m.power_off()
        for _ in range(10):
            seen(w, URL, body=b"x")
        w.power_off()
        w.boot()
        wait_status(w, URL)
        m.boot()
        wait_everywhere(c, URL)
        check(f"proxy-crashed/{m.id}" not in m.swarm("problems", "-q", ok=None),
              "a boot is a crash")


@long
def test_a_kept_connection_outlasts_its_worker():
    """After a reload it gets the new routes, and in a stop still the old ones."""
    for newer in False, True:
        with Cluster(1) as c:
            m = prepare(c, newer)
            app(m, "web", "shop.test:8000")
            wait_ready(m)
            kept = Client(m.ip, "https://shop.test")
            check(kept.ask().status == 200, "no answer")
            update(m, "--route-add", "shop.test:8000,header=X-New:1", "web")
            wait_for("the reload", lambda: get(m, "https://shop.test").headers["X-New"])
            check(kept.ask().headers["X-New"], "the old route")
            kept.close()
            check(kept.ask().status == 200, "no answer")
            m.swarm("kill", "-s", "USR1", proxy_of(m))
            wait_for("the proxy stops", lambda: not port_open(m.ip, 443))
            check(kept.ask().status == 200, "the last request is lost")


@long
def test_routes_change_on_a_full_disk_and_beside_an_old_host():
    with Cluster(1) as c:
        m, full, old = prepare(c), c.host(size="200m"), c.host(boot=False)
        full.join(m)
        m.create("--name", "web", "--route", "a.test:80", *QUICK, "--constraint",
                 "node.id!=" + full.id, "swarm/whoami")
        wait_status(full, URL)
        run("cp", "/dev/zero", full.root + "/filler", ok=False)
        wait_for("it is full", lambda: "disk-full" in m.swarm("problems", ok=None), 60)
        with Load([m, full], URL) as requests:
            update(m, "--force", "--route-add", "b.test:80,header=X-A:b", "web")
            wait_status(full, "https://b.test")
            requests.check("a full disk")
            old.program = releases.program(releases.LAST)
            old.boot().join(m)
            update(m, "--force", "--replicas", "3", "web")
            requests.check("an old host")
