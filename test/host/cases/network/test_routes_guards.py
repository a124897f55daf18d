"""A guard holds for each spelling of a path, each chain of proxies and each
header. All of this runs with both releases of HAProxy."""
import itertools
import json
import posixpath
import re
import unicodedata
from urllib.parse import quote, unquote, urlsplit

from cluster import BRIDGE, NET, Cluster, run
from data import put
from node import check, check_in, long, wait_for
from routes import (HOST_IMAGE, WITH_USR, Client, app, equal, get, login,
                    prepare, raw, seen, users, wait_ready, wait_status)

CLIENT = NET + "254"
GUARDED = "kiss"  # each letter has a twin beyond ASCII
NAMES = [GUARDED, "Kiss", "KISS", "%6biss", "%4Biss", "%254biss", "%25256biss",
         *map(quote, ("\u212aiss", "k\u0131ss", "K\u0130SS", "ki\u017fs", "kiß",
                      "ki\u1e9e", "\uff4b\uff49\uff53\uff53")),
         quote(quote("\u212aiss")), "\u212aiss", "ki%09ss"]
BEFORE = ["/", "//", "/./", "/x/../", "/x//../../", "/../", "/%2e/", "/x/%2e%2e/",
          "/x/..%2f", "/x/.%252e/", "/x/..;/", "/x/..%3b/", "/x/..%20/", "/;/",
          "/;x/", "/.;/", "/%3bx/", "/;%2f", "/%3b%252fx%2f", "/%2f", "/%252f",
          "/\\", "/%5c", "/x\\..\\", "//x/", "/\\x/", "/%2fx/", "/%09/x/",
          "/%20", "/%ef%bc%8f",
          "/x/%ef%bc%8e%ef%bc%8e/", "/kiss/open/../../", "/kiss/open/..%2f..%2f"]
AFTER = ["", "/", "/x", "//x", ";", ";x/y", "%3bx", "%2fx", "%252Fx", "\\x", "%5Cx",
         ".", "./x", "%20", "%00", "%00x", "%3fx", "%23x", "#x", "%0a", "%c2%a0",
         "/open/../x", "/open/..;/x", "/open%2f..%2fx", "/Open/x", "//open/x",
         "/open;x", "/open/%2e%2e/x"]
# The steps by which programs get from a request to their own route.
STEPS = {
    "decode": unquote,
    "parameters": lambda p: re.sub(";[^/]*", "", p),
    "backslashes": lambda p: p.replace("\\", "/"),
    "merge": lambda p: re.sub("//+", "/", p),
    "dots": posixpath.normpath,
    "lower": str.lower,
    "upper": lambda p: p.upper().lower().replace("\u0307", ""),
    "fold": str.casefold,
    "compatible": lambda p: unicodedata.normalize("NFKC", p),
    "URL": lambda p: urlsplit(p).path or "/",
    "C": lambda p: p.split("\0")[0],
    "trim": lambda p: "/".join(s.strip() for s in p.split("/")),
    "Windows": lambda p: re.sub(r"(?<=[^./])[. ]+(?=/|$)", "", p),
}
READINGS = {
    "as sent": "",
    "Express": "lower",
    "Node's URL": "backslashes URL dots",
    "nginx": "decode merge dots",
    "Go": "decode dots",
    "Tomcat": "parameters decode merge dots",
    "Spring": "decode parameters trim merge upper",
    "IIS": "decode backslashes merge dots Windows upper",
    "files of macOS": "decode C merge dots fold",
    "two servers in a row": "decode merge dots URL decode parameters merge dots",
    "all": "decode decode decode compatible backslashes parameters C URL trim "
           "merge dots Windows upper",
}
FORGED = """Forwarded Forwarded-For X-Forwarded X-Forwarded-Prefix X-Forwarded-User
X-Forwarded-Port X-Real-IP CF-Connecting-IP CF-Connecting-IPv6 True-Client-IP
Client-IP X-Client-IP X-Cluster-Client-IP Fastly-Client-IP Fly-Client-IP
Proxy-Client-IP WL-Proxy-Client-IP X-Azure-ClientIP CloudFront-Viewer-Address
X-Envoy-External-Address X-Envoy-Original-Path X-Host X-Original-Forwarded-For
X-Original-Host X-Original-Method X-Original-URI X-Original-URL X-Originating-IP
X-Remote-Addr X-Remote-IP X-Rewrite-URL Proxy""".split()


def is_guarded(path, steps):
    for step in steps.split():
        path = STEPS[step](path)
    path += "/"
    return path.startswith("/kiss/") and not path.startswith("/kiss/open/")


def ask_path(m, host, path):
    return raw(m, f"GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())


def check_spellings(m):
    """Each pair of the three parts, on a host and on a wildcard's."""
    paths = {"".join(parts) for lists in (
        (BEFORE, NAMES, ["/x"]), (BEFORE, [GUARDED], AFTER), (["/"], NAMES, AFTER))
        for parts in itertools.product(*lists)}
    for name, steps in READINGS.items():
        check(any(is_guarded(p, steps) for p in paths), name)
    passed = []
    for host, path in itertools.product(("a.test", "a.any.test"), sorted(paths)):
        status, body = ask_path(m, host, path)
        check(status in (200, 400, 403), f"{host}{path}: {status}")
        if status == 200:
            got = json.loads(body)["path"].encode("latin-1").decode()
            passed += [(host, path, got, name) for name, steps in READINGS.items()
                       if is_guarded(got, steps)]
    check(not passed, passed[:10])
    for path in ("/kissing", "/Kissing", "/x/Kiss", "/kiss/open/X%20y", "/a//b",
                 "/%E5%95%86%E5%93%81", "/x/https%3A%2F%2Fa.test%2Fkiss%3Fa=/"):
        status, body = ask_path(m, "a.test", path)
        equal((status, json.loads(body)["path"]), (200, path))
    kept = Client(m.ip, "https://a.test")
    for path, status in ("/", 200), ("/Kiss", 400), ("/kiss", 403), ("/X", 200):
        kept.path = path
        equal((path, kept.ask().status), (path, status))


def check_raw_urls(m):
    m.swarm("update", "--proxy-raw-urls", "on")
    wait_for("the URL is taken", lambda: ask_path(m, "a.test", "/?q=é")[0] == 200)
    for head in ("GET /x#y HTTP/1.1", "GET / HTTP/1.1\r\nA: \0",
                 "GET http://open.test/kiss HTTP/1.1"):
        status = raw(m, f"{head}\r\nHost: a.test\r\n\r\n".encode())[0]
        check(status in (400, 403), f"{head}: {status}")
    # Newer releases of HAProxy drop such a header, and do not refuse the request.
    status, body = raw(m, b"GET / HTTP/1.1\r\nTransfer-Encoding : chunked\r\n"
                       b"Host: a.test\r\n\r\n")
    check(status in (400, 403) or status == 200 and b"chunked" not in body, (status, body))
    check_spellings(m)


def check_headers(m):
    kept = Client(m.ip, "https://open.test")
    for name, sign in itertools.product(FORGED, "-_."):
        got = kept.ask({name.replace("-", sign): "forged"})
        check(got.status == 200 and b"forged" not in got.body, got.body)
    got = kept.ask({"Connection": "X-Real-IP", "X-Ship": "1", "Zip": "2"}).json()
    equal((got.get("connection"), got["x-ship"], got["zip"]), (None, "1", "2"))


def call_from_container(m, to, host):
    return m.swarm("run", "--rm", *WITH_USR, "--entrypoint", "/usr/bin/curl",
                   HOST_IMAGE, "-so/dev/null", "-w%{http_code}", "-HHost:" + host,
                   f"-HX-Forwarded-For:{NET}77", to.ip).strip()


def check_own_addresses(c):
    m = c.hosts[0]
    for h in c.hosts:
        wait_status(h, "http://office.test")
        wait_status(h, "http://both.test")
        equal([call_from_container(m, h, host)
               for host in ("office.test", "both.test")], ["403", "200"])


def check_chains(c):
    m = c.hosts[0]
    m.swarm("update", "--trusted-proxy", f"{NET}128/25,10.8.0.0/24,fd08::/64")
    wait_status(m, "http://office.test", 403)
    for chain, client, status in (
            ("10.1.1.1", "10.1.1.1", 200),
            ("10.1.1.2, 10.1.1.1", "10.1.1.1", 200),
            ("192.0.2.1, 10.1.1.1", "10.1.1.1", 403),
            ("10.1.1.1, 192.0.2.1", "192.0.2.1", 403),
            ("10.1.1.1, 192.0.2.1, 10.8.0.1, fd08::1", "192.0.2.1", 403),
            ("10.1.1.1:5000, [fd08::1]:443", "10.1.1.1", 200),
            ("10.1.1.1, [2001:db8::1]:443", "2001:db8::1", 403),
            ("10.1.1.1, 2002:a08:1::1", "2002:a08:1::1", 403),
            ("10.1.1.1, 2002:a01:101::1, 10.8.0.1", "2002:a01:101::1", 403),
            ("10.1.1.1, unknown", "0.0.0.0", 403),
            ("10.1.1.1, _hidden, 10.8.0.1", "0.0.0.0", 403),
            ("10.1.1.1,", "0.0.0.0", 403), ("10.1.1.1x", "0.0.0.0", 403),
            ("10.8.0.1", "10.8.0.1", 403), (m.ip, m.ip, 403),
            ("10.1.1.1" + ", 10.8.0.1" * 40, "10.8.0.1", 403)):
        headers = {"X-Forwarded-For": chain, "CF-Connecting-IP": "10.1.1.1"}
        for body in None, b"x":
            got = seen(m, "http://open.test", headers, body)
            equal((chain, got["x-forwarded-for"], got["cf-connecting-ip"],
                   get(m, "http://office.test", headers, body).status),
                  (chain, client, client, status))
    equal(raw(m, b"GET / HTTP/1.1\r\nHost: office.test\r\nX-Forwarded-For: 10.1.1.1"
                 b"\r\nX-Forwarded-For: 192.0.2.1, 10.8.0.1\r\n\r\n")[0], 403)
    check_headers(m)
    # A subnet of trusted proxies does not make the cluster's containers such.
    m.swarm("update", "--trusted-proxy", "10.0.0.0/8,172.16.0.0/12")
    for h in c.hosts:
        wait_status(h, "http://office.test", 200, {"X-Forwarded-For": "10.1.1.1"})
        equal(call_from_container(m, h, "office.test"), "403")
    m.swarm("update", "--trusted-proxy", f"{CLIENT},192.0.2.0/24",
            "--proxy-protocol", "on")

    def through_both(source):
        return raw(m, f"PROXY TCP4 {source} {m.ip} 1 80\r\nGET / HTTP/1.1\r\n"
                      "Host: office.test\r\nX-Forwarded-For: 10.1.1.1\r\n\r\n"
                   .encode())[0]
    wait_for("a CDN is believed", lambda: through_both("192.0.2.1") == 200)
    equal(through_both("198.51.100.1"), 403)


def check_clients(newer):
    with Cluster(1, 1) as c:
        m = prepare(c, newer)
        private = "allow=10.0.0.0/8,allow=172.16.0.0/12"
        app(m, "web", *(route + ",tls=off" for route in (
            "open.test:8000", f"office.test:8000,{private}",
            f"both.test:8000,{private},allow=cluster", "*.any.test:8000",
            *(f"{host}{rest}" for host in ("a.test", "a.any.test") for rest in (
                "/kiss:8000,allow=192.0.2.1", "/kiss/open:8000")))),
            "a.test:8000,tls=off", "a.test/secure:8000", "open.test/secure:8000")
        wait_ready(m)
        wait_status(m, "https://open.test")
        wait_status(m, "https://a.test")
        for part in check_spellings, check_headers, check_raw_urls:
            part(m)
        check_own_addresses(c)
        check_chains(c)


@long
def test_no_client_gets_around_a_guard():
    check_clients(newer=True)


@long
def test_no_client_gets_around_a_guard_with_the_oldest_haproxy():
    check_clients(newer=False)


def check_untrusted_balancer(m):
    """This client is on the list, and forwards the requests of others."""
    for name, value, status in (
            ("X-Ship-Ip", "192.0.2.1", 200), ("X-Forwarded-For", "10.1.1.1", 200),
            ("X-Forwarded-For", "10.1.1.1:5000, [fd08::1]:443, ::ffff:10.0.0.9", 200),
            ("X-Forwarded-For", "192.0.2.1", 403), ("X-Forwarded-For", "fd07::1", 403),
            ("X-Forwarded-For", "10.1.1.1, 192.0.2.1", 403),
            ("X-Forwarded-For", "192.0.2.1, 10.1.1.1", 403),
            ("X-Forwarded-For", "unknown", 403), ("X-Forwarded-For", "10.1.1.999", 403),
            ("X-Forwarded-For", "a01:101::", 403), ("X-Forwarded-For", m.ip, 403),
            ("X-Real-IP", "10.1.1.1", 200), ("X-Real-IP", "192.0.2.1", 403),
            ("Forwarded", 'for=10.1.1.1;by=192.0.2.1, For="[FD08::1]:80"', 200),
            ("Forwarded", "for=10.1.1.1, proto=https;FOR=192.0.2.1", 403)):
        for body in None, b"x":
            equal((name, value, get(m, "http://office.test", {name: value}, body).status),
                  (name, value, status))
    equal(raw(m, b"GET / HTTP/1.1\r\nHost: office.test\r\nX-Forwarded-For: 10.1.1.1"
                 b"\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n")[0], 403)
    equal(get(m, "http://other.test", {"X-Forwarded-For": "192.0.2.1"}).status, 403)
    equal(get(m, "http://open.test", {"X-Forwarded-For": "192.0.2.1"}).status, 200)


def check_denied_behind_a_balancer(m):
    wait_status(m, "http://most.test")
    for name, value, status in (
            ("X-Forwarded-For", "198.51.100.1", 200), ("X-Forwarded-For", "unknown", 200),
            ("X-Forwarded-For", "192.0.2.1", 403), ("X-Real-IP", "192.0.2.1", 403),
            ("X-Forwarded-For", "10.1.1.1, 192.0.2.1:80, 10.1.1.2", 403),
            ("Forwarded", 'for="[2001:db8::1]"', 403)):
        equal((name, value, get(m, "http://most.test", {name: value}).status),
              (name, value, status))


def check_shared_caches(m):
    def directives(host, path):
        headers = get(m, f"http://{host}.test/{path}").headers
        return ({x.strip() for line in headers.get_all("Cache-Control", [])
                 for x in line.split(",")}, headers["CDN-Cache-Control"])
    equal(directives("open", "cacheable"),
          ({"Public", "max-age=60", "s-maxage=600"}, "max-age=600"))
    equal(directives("office", "cacheable"), ({"private", "max-age=60"}, None))
    equal(directives("office", ""), ({"private"}, None))


@long
def test_an_allow_list_holds_behind_a_balancer_or_a_cache():
    for newer in False, True:
        with Cluster(1) as c:
            m = prepare(c, newer)
            app(m, "web", "open.test:8000,tls=off", "other.test:8000,tls=off,allow=192.0.2.1",
                "office.test:8000,tls=off,allow=10.0.0.0/8,allow=fd08::/64",
                "most.test:8000,tls=off,deny=192.0.2.0/24,deny=2001:db8::/32")
            wait_status(m, "http://office.test")
            check_untrusted_balancer(m)
            check_denied_behind_a_balancer(m)
            check_shared_caches(m)
            m.swarm("route", "maintenance", "on", "--allow", CLIENT, "open.test")
            wait_status(m, "http://open.test", 503, {"X-Forwarded-For": "192.0.2.1"})
            equal(get(m, "http://open.test").status, 200)


def check_passwords(m):
    def statuses(host, passwords, ip=m.ip):
        return [get(ip, "https://" + host, login(p)).status for p in passwords]
    got = seen(m, "https://a.test", {**login("one"), "X-Forwarded-User": "bob"})
    equal((got.get("authorization"), got["x-forwarded-user"]), (None, "ann"))
    check_in("authorization", seen(m, "https://b.test", login("two")))
    equal(statuses("a.test", ["two"] * 30 + ["one"]), [401] * 30 + [200])
    equal(statuses("a.test", range(20))[-1], 429)
    equal(statuses("a.test", ["one"]) + statuses("b.test", ["two", "x"]),
          [200, 200, 401])
    equal(statuses("a.test", [*range(100, 250), "one"])[-1], 429)
    run("ip", "addr", "add", "fd09::fe/64", "dev", BRIDGE, "nodad")
    m.inside("ip", "addr", "add", "fd09::1/64", "dev", "eth0", "nodad")
    equal(statuses("a.test", ["one"], "fd09::1"), [200])
    a = Client(m.ip, "https://b.test/preflight").ask({
        "Origin": "https://c.test", "Access-Control-Request-Method": "PUT",
        "Access-Control-Request-Headers": "authorization"}, method="OPTIONS")
    equal((a.status, *(a.headers["Access-Control-Allow-" + x] for x in (
        "Origin", "Methods", "Headers", "Credentials"))),
          (204, "https://c.test", "PUT", "authorization", None))
    check("/preflight" not in seen(m, "https://sso.test/counts"), "it has passed")


def check_forward_auth(m):
    a = get(m, "https://c.test/x//y", {"Host": "C.test:8443"})
    equal(a.headers["Location"], "/login?to=GETc.test:8443/x/y")
    equal(get(m, "https://c.test/", {"Cookie": "huge"}).status, 503)
    for size in 1, *[1 << 20] * 20:  # a body may have filled the proxy's buffer
        a = get(m, f"https://c.test/text/{size}", {"Cookie": "old"})
        equal(([len(x) for x in a.headers.get_all("Set-Cookie")],
               a.headers["Cache-Control"], len(a.body)), ([4002] * 3, "private", size))


@long
def test_passwords_and_forward_auth():
    for newer in False, True:
        with Cluster(1) as c:
            m = prepare(c, newer)
            for name in "one", "two":
                m.swarm("secret", "create", name, "-",
                        stdin=users(name).strip().encode() + b" \t\r\n \n")
            app(m, "web", "a.test:8000,users=one", "sso.test:8000",
                "b.test:8000,users=two,keep-password,"
                "header=Access-Control-Allow-Origin:https://c.test",
                "c.test:8000,forward=http://web:8000/verify")
            wait_ready(m)
            for host in "a", "b", "c", "sso":
                wait_status(m, f"https://{host}.test/%", 400)
            check_passwords(m)
            check_forward_auth(m)


def test_no_change_of_a_secret_closes_a_route():
    with Cluster(1) as c:
        m = c.hosts[0]
        m.swarm("update", "--proxy-constraint", "node.labels.none==1")

        def deploy(text, route="", ok=True):
            put(c.dir + "/s.yml", json.dumps({
                "secrets": {"u": {"content": text.replace("$", "$$")}},
                "services": {"a": {
                    "image": "swarm/whoami", "secrets": ["u"],
                    "deploy": {"replicas": 0},
                    "x-routes": [{"host": "a.test", "port": 80,
                                  "auth": {"users": "u"}}] if route else []}}}).encode())
            return m.swarm("stack", "deploy", "-d", "-c", c.dir + "/s.yml", "s", ok=ok)
        deploy("bad")
        deploy(users("x"))
        m.swarm("service", "create", "-d", "--name=b", "--replicas=0",
                "--route=b.test:80,users=s_u", "swarm/whoami")
        for said in (deploy("bad", ok=False),
                     m.swarm("stack", "rollback", "s", ok=False),
                     m.swarm("secret", "update", "s_u", "-", stdin=b"bad", ok=False)):
            check_in("the route b.test reads its users from s_u: line 1", said)
        m.swarm("service", "update", "-d", "--route-rm=b.test", "b")
        deploy(users("x"), route=True)
        deploy("bad")  # the route goes with it
        check_in("line 1", m.swarm("service", "rollback", "-d", "b", ok=False))
