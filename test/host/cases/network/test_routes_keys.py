"""Pages, compression, limits, redirects and logs of routes."""
import gzip
import json

from cluster import NET, Cluster
from data import put
from node import Background, check, check_in, long, wait_for
from routes import (HOST_IMAGE, Client, app, equal, get, prepare, seen, wait_ready,
                    wait_status)

CLIENT = NET + "254"
PAGE = "<h1>Gleich zurück</h1>\n# \"'%[src] ${HOME} \\ ".ljust(16383, "x").encode()
BROWSER = {"Accept": "text/html,*/*"}


def deploy(c, *routes, replicas=1):
    put(c.dir + "/page", PAGE)
    put(c.dir + "/s.yml", json.dumps({
        "configs": {"page": {"file": "page"}},
        "services": {"web": {
            "image": HOST_IMAGE, "entrypoint": ["/usr/bin/python3", "/routed.py"],
            "init": True, "environment": ["NAME=web"], "volumes": ["/usr:/usr:ro"],
            "deploy": {"replicas": replicas, "update_config": {"monitor": "100ms"}},
            "x-routes": [{"tls": "off", **r} for r in routes]}}}).encode())
    c.hosts[0].swarm("stack", "deploy", "-d", "-c", c.dir + "/s.yml", "s")


def check_compression(m):
    zipped = {"Accept-Encoding": "gzip"}
    a = get(m, "http://a.test/text/100000", zipped)
    equal((gzip.decompress(a.body), a.headers["Vary"]),
          (b"x" * 100000, "Accept-Encoding"))
    equal(len(get(m, "http://a.test/text/100000").body), 100000)
    events = Client(m.ip, "http://a.test")
    events.request("GET", "/events", headers=zipped)
    equal(events.getresponse().readline(), b"data: event\n")


def check_error_pages(m):
    for path, headers, status, body in (
            ("status/404", BROWSER, 404, PAGE), ("status/404", {}, 404, b"of the task"),
            ("status/500", BROWSER, 500, b"of the task"), ("crash/x", {}, 502, PAGE),
            ("denied", {}, 403, PAGE)):
        a = get(m, "http://a.test/" + path, headers)
        equal((path, a.status, a.body), (path, status, body))
    check_in("in use", m.swarm("config", "rm", "s_page", ok=False))
    check_in("reads its page from s_page: a page must be", m.swarm(
        "config", "update", "s_page", "-", stdin=PAGE + b"x", ok=False))
    check_in("not UTF-8", m.swarm("config", "update", "s_page", "-", stdin=b"\xfc", ok=False))
    m.swarm("config", "update", "s_page", "-", stdin=b"new")
    wait_for("the new page", lambda: get(m, "http://a.test/denied").body == b"new")


def check_limits(m):
    def statuses(host, client, count):
        return [get(m, "http://" + host, {"X-Forwarded-For": client}).status
                for _ in range(count)]
    m.swarm("update", "--trusted-proxy", CLIENT)
    wait_status(m, "http://a.test/denied", 200, {"X-Forwarded-For": "192.0.2.1"})
    for client, status in (("198.51.100.63", 200), ("198.51.100.64", 403),
                           ("198.51.100.127", 403), ("198.51.100.128", 200),
                           ("2001:db8:8000::1", 403), ("2001:db8::1", 200),
                           ("::ffff:198.51.100.64", 403), ("unknown", 403)):
        equal((client, statuses("a.test/denied", client, 1)), (client, [status]))
    for host in "m.test", "h.test":
        equal(statuses(host, "192.0.2.1", 5), [200] * 3 + [429] * 2)
        equal(statuses(host, "192.0.2.2", 1), [200])
    equal(statuses("m.test", "fd07::1", 3) + statuses("m.test", "fd07::2", 1),
          [200] * 3 + [429])
    equal(get(m, "http://m.test", {"X-Forwarded-For": "fd07::1"})
          .headers["Retry-After"], "60")
    for status in 429, 200, 429, 200:
        wait_status(m, "http://s.test", status)


def check_redirects(m):
    for url, status, location in (
            ("a.test/old", 308, "http://a.test/new"),
            ("a.test/old/x?y=/", 308, "http://a.test/new/x?y=/"),
            ("a.test/blog?y", 302, "https://blog.test/?y"),
            ("a.test/blog/x", 302, "https://blog.test/x"),
            ("a.test/top//b.test", 308, "http://a.test//b.test")):
        a = get(m, "http://" + url)
        equal((url, a.status, a.headers["Location"]), (url, status, location))
    check_in("redirects to itself", m.swarm(
        "service", "update", "-d", "--route-add=a.test/x,redirect=/x/y", "s_web",
        ok=False))


def check_keys(newer):
    with Cluster(1) as c:
        m = prepare(c, newer)
        pages = {"error_pages": {403: "page", 404: "page", 502: "page"}}
        deploy(c, {"host": "a.test", "port": 8000, "compress": True, **pages},
               {"host": "a.test", "path": "/denied", "port": 8000, **pages,
                "deny": [CLIENT, "198.51.100.64/26", "2001:db8:8000::/33"]},
               {"host": "a.test", "path": "/old", "redirect": "/new"},
               {"host": "a.test", "path": "/top", "redirect": "/"},
               {"host": "a.test", "path": "/blog", "redirect": "https://blog.test/",
                "redirect_status": 302},
               *({"host": unit + ".test", "port": 8000, "rate_limit": "3/" + unit}
                 for unit in "smh"))
        wait_status(m, "http://a.test")
        wait_status(m, "http://a.test/status/404", 404)
        for part in check_compression, check_error_pages, check_limits, check_redirects:
            part(m)


@long
def test_each_key_has_its_effect():
    check_keys(newer=True)


@long
def test_each_key_has_its_effect_with_the_oldest_haproxy():
    check_keys(newer=False)


def states(m):
    return sorted(m.swarm("route", "ls", "--format", "{{.State}}").split())


@long
def test_a_maintenance_outlasts_deployments():
    routes = [{"host": "a.test", "port": 8000}, {"host": "b.test", "port": 8000},
              {"host": "a.test", "path": "/api", "port": 9000}]
    for newer in False, True:
        with Cluster(1, 1) as c:
            m = prepare(c, newer)

            def switch(*words, ok=True):
                return m.swarm("route", "maintenance", *words, ok=ok)

            def answers(*statuses):
                for h in c.hosts:
                    for url, status in zip(("a.test", "a.test/api", "b.test"), statuses):
                        wait_status(h, "http://" + url, status)
            deploy(c, *routes)
            answers(200, 200, 200)
            for words, why in ((["on", "c.test"], "no route c.test"),
                               (["on", "a.test/x"], "no route a.test/x"),
                               (["off", "c.test"], "no route c.test"),
                               (["on", "--page=none", "a.test"], "none not found"),
                               (["on", "--allow=x", "a.test"], "want an address")):
                check_in(why, switch(*words, ok=False))
            switch("on", "a.test/api")
            equal([get(h, "http://a.test/api").status for h in c.hosts], [503, 503])
            answers(200, 503, 200)
            a = get(m, "http://a.test/api", body=b"x")
            equal((a.status, a.headers["Retry-After"]), (503, "300"))
            check_in(b"maintenance", a.body)
            equal(get(m, "http://a.test/API").status, 400)
            switch("off", "a.test/api")
            switch("on", "--allow", CLIENT, "a.test")
            wait_for("it is on", lambda: " 503 " in m.inside(
                "curl", "-si", "--noproxy", "*", "-HHost:a.test", m.ip))
            answers(200, 200, 200)
            m.swarm("config", "create", "own", "-", stdin=PAGE)
            switch("on", "--page=own", "--retry-after=1h", "A.test")
            check_in("as part of a.test", switch("off", "a.test/api", ok=False))
            check_in("maintenance off a.test", m.swarm("config", "rm", "own", ok=False))
            m.swarm("stack", "rm", "s")
            equal(states(m), ["maintenance"])
            for replicas in 0, 1:
                deploy(c, *routes, replicas=replicas)
                answers(503, 503, 200 if replicas else 503)
                a = get(c.hosts[1], "http://a.test")
                equal((a.body, a.headers["Retry-After"]), (PAGE, "3600"))
            wait_for("the states", lambda: states(m) == [
                "maintenance", "maintenance", "ready"])
            for _ in range(2):
                switch("off", "a.test")
            answers(200, 200, 200)


@long
def test_the_log_of_a_site_comes_from_all_hosts():
    with Cluster(1, 1) as c:
        m = prepare(c)
        app(m, "web", "a.test:8000", "b.test:8000", "*.any.test:8000")
        wait_ready(m)

        def lines(*words):
            return [(f[1], f[5], f[6]) for f in map(str.split, m.swarm(
                "route", "logs", *words).splitlines())]
        for h in c.hosts:
            wait_status(h, "https://b.test")
            wait_status(h, "https://a.test/status/500", 500)
            seen(h, "https://a.test/fine")
        wait_for("both failures", lambda: lines("a.test") == [
            (h, '"/status/500"', "500") for h in ("h1", "h2")])
        check_in("--proxy-log all", m.swarm("route", "logs", "a.test", stderr=True))
        check_in("no route has", m.swarm("route", "logs", "c.test", ok=False))
        m.swarm("update", "--proxy-log", "all")
        for h, name in zip(c.hosts, ("h1", "h2")):
            wait_for("all is logged", lambda h=h, name=name: seen(h, "https://b.test")
                     and any(x[0] == name for x in lines("b.test")))
        for i, h in enumerate(c.hosts * 2):
            kept = Client(h.ip, f"https://a.test/shop/{i}")
            kept.ask(body=b"x")
            kept.ask({"Host": "b.test"}, b"x")
            wait_for("its line", lambda i=i: len(lines("a.test/shop")) == i + 1)
        equal(lines("-n", "2", "a.test"),
              [("h1", '"/shop/2"', "200"), ("h2", '"/shop/3"', "200")])
        equal(lines("--since", "0s", "a.test"), [])
        with Background(m, "route", "logs", "-f", "-n1", "a.test") as follower:
            follower.says("/shop/3")
            seen(c.hosts[1], "https://b.test/other")
            seen(m, "https://a.test/last")
            equal(len(follower.says("/last").splitlines()), 2)
        wait_status(m, "https://x.any.test")
        wait_for("a wildcard's", lambda: lines("*.any.test") and lines("x.any.test"))
        check(not lines("y.any.test"), "another host's requests are shown")
