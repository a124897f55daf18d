"""Routes with the real HAProxy: what a request may do, and what a task sees."""
import resource
import socket
import time

from cluster import BRIDGE, NET, Cluster, port_open, run
from node import check, check_in, long, wait_for
from routes import (HOST_IMAGE, WITH_USR, Client, WebSocket, app, equal, gate_of,
                    get, log, login, prepare, proxy_of, seen, users, wait_ready,
                    wait_status)

CLIENT = NET + "254"
ODD = "a\"b' #%[src] ${HOME} \\n } if"


def check_matching(m):
    for path, port, sees in (
            ("/api/", 9000, "/"), ("/api/x?a=%41", 9000, "/x?a=%41"),
            ("/apiary", 8000, "/apiary"), ("//api//x", 9000, "/x"),
            ("/x/../api/./y", 9000, "/y"), ("/%61pi/x", 9000, "/x"),
            ("/api/a;b", 9000, "/a;b"),
            ("/a//b", 8000, "/a//b"), ("/api/a//b", 9000, "/a//b"),
            ("/../api/", 9000, "/"), ("/a%2Fb%20?q=%", 8000, "/a%2Fb%20?q=%"),
            ("/.well-known/acme-challenge/x", 8000,
             "/.well-known/acme-challenge/x")):
        got = seen(m, "https://a.test" + path)
        equal((got["port"], got["path"]), (port, sees))
    for path in ("/%2e%2E/api", "/x/..%2fapi", "/x/..;/api", "/%%32e%%32e/",
                 "/users%2Fx", "/%2fusers", "/users;a/x", "/users\\x",
                 "/;a%2fb/users", "/Users"):
        equal((path, get(m, "https://a.test" + path).status), (path, 400))
    equal(get(m, "https://a.test/api?x").headers["Location"], "/api/?x")
    equal(seen(m, "https://a.test/api", body=b"x")["path"], "/")
    equal(seen(m, "https://x.any.test//a//B")["path"], "//a//B")
    equal(seen(m, "http://A.Test.:81/")["host"], "A.Test.:81")
    equal(seen(m, "https://x.any.test/")["port"], 9000)
    for host in ("b.test", "any.test", "x.y.any.test", "a.test/api", "a.testx",
                 "x.test, a.test", "ask:web:8000"):
        check(get(m, "https://a.test", {"Host": host}).status in (400, 404), host)
    equal(get(m, "https://www.test/x?y").headers["Location"], "https://a.test/x?y")


def check_client(m):
    got = seen(m, "https://a.test", {name: "forged" for name in (
        "Forwarded", "X-Forwarded-For", "X_Forwarded_For", "X-Forwarded_Ssl",
        "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "X_Real_IP",
        "Remote-User", "Remote_User", "Client-IP", "Proxy")})
    check("forged" not in str(got), got)
    equal((got["x-forwarded-for"], got["x-forwarded-proto"]), (CLIENT, "https"))
    equal(seen(m, "http://a.test")["x-forwarded-proto"], "http")
    check("upgrade" not in seen(m, "https://a.test", {
        "Connection": "Upgrade", "Upgrade": "h2c"}), "h2c is passed on")
    run("ip", "addr", "add", "fd09::fe/64", "dev", BRIDGE, "nodad")
    m.inside("ip", "addr", "add", "fd09::1/64", "dev", "eth0", "nodad")
    equal(seen("fd09::1", "https://a.test")["x-real-ip"], "fd09::fe")
    for ip, path, status in ((m.ip, "four", 200), (m.ip, "six", 403),
                             ("fd09::1", "four", 403), ("fd09::1", "six", 200)):
        equal(get(ip, "https://a.test/" + path,
                  {"X-Forwarded-For": "fd09::7" if path == "six" else CLIENT}).status,
              status)


def check_guards(m):
    for headers, status in (({}, 401), (login("no"), 401), (login("one"), 200),
                            (login("no"), 401), (login("one"), 200)):
        equal(get(m, "https://a.test/users", headers).status, status)
    equal([get("fd09::1", "https://a.test/users", login(i)).status
           for i in range(11)][-2:], [401, 429])
    kept = Client(m.ip, "https://a.test/asks")
    equal([kept.ask({"Cookie": "x" * 20000}, method=method).status
           for method in ("HEAD", "GET")], [302, 302])
    a = get(m, "https://a.test/asks?x", body=b"x")
    equal((a.status, a.headers["Location"], a.body),
          (302, "/login?to=POSTa.test/asks?x", b"log in"))
    got = seen(m, "https://a.test/asks", {"Cookie": "good", "Remote-User": "x"},
               b"body")
    equal((got["remote-user"], got.get("other"), got["size"]), ("alice", None, 4))
    WebSocket(m, "https://a.test/asks", {"Cookie": "good"}).check()
    for body, status in ((None, 200), (b"x" * 1024, 200), (b"x" * 1025, 413)):
        equal(get(m, "https://a.test/small", body=body).status, status)
        equal(get(m, "https://a.test/small", body=iter([body or b""])).status, status)
    a = get(m, "https://a.test/headers")
    equal((a.headers["X-Odd"], a.headers["Server"], a.json()["x-in"]),
          (ODD, None, "1"))


def check_streams(m):
    events = Client(m.ip, "https://a.test")
    events.request("GET", "/events")
    equal(events.getresponse().readline(), b"data: event\n")
    equal(seen(m, "https://a.test", body=bytes(20 << 20))["size"], 20 << 20)
    # The task closes the connection: only a GET is sent again.
    equal(get(m, "https://a.test/fail/1").status, 200)
    equal(get(m, "https://a.test/fail/2", body=b"x").status, 502)


def check_changes(m):
    check_in("in use", m.swarm("secret", "rm", "users", ok=False))
    m.swarm("secret", "update", "users", "-", stdin=users("two").encode())
    wait_status(m, "https://a.test/users", 200, login("two"))
    equal(get(m, "https://a.test/users", login("one")).status, 401)
    check_in("a.test/users reads its users from users: line 1", m.swarm(
        "secret", "update", "users", "-", stdin=b"ann:plain\n  user x", ok=False))
    m.swarm("update", "--trusted-proxy", CLIENT, "--trusted-proxy", "192.0.2.1",
            "--proxy-log", "all", "--proxy-metrics", "9101")
    check_in(f"trusted-proxy: {CLIENT},192.0.2.1\n", m.swarm("info"))
    wait_status(m, "https://a.test/six", 200, {"X-Forwarded-For": "fd09::8, fd09::7"})
    kept = Client(m.ip, "https://a.test/six")
    equal([kept.ask(h).status for h in ({"X-Forwarded-For": "fd09::7"}, {})],
          [200, 403])
    wait_for("the log has it", lambda: 'a.test GET "/six" 200' in log(m))
    check_in('requests_total{proxy="web.8000.', run(
        "curl", "-s", "--noproxy", "*", f"http://{m.ip}:9101/metrics"))
    m.swarm("update", "--proxy-protocol", "on")

    def proxied():
        with socket.create_connection((m.ip, 80)) as s:
            s.sendall(b"PROXY TCP6 fd09::8 fd09::1 1 80\r\n"
                      b"GET /six HTTP/1.0\r\nHost: a.test\r\n\r\n")
            return b'"x-real-ip": "fd09::8"' in s.makefile("rb").read()
    wait_for("the PROXY protocol names the client", proxied)


def check_rules(newer):
    with Cluster(1) as c:
        m = prepare(c, newer)
        m.swarm("secret", "create", "users", "-", stdin=users("one").encode())
        app(m, "web", *(
            "a.test:8000,tls=off", "a.test/api:9000,strip", "*.any.test:9000",
            "www.test,redirect=a.test", f"a.test/four:8000,allow={NET}0/24",
            "a.test/six:8000,allow=fd09::/64,tls=off",
            "a.test/users:8000,users=users",
            "a.test/asks:8000,forward=http://web:9000/verify,"
            "forward-header=Remote-User", "a.test/small:8000,max-body=1k",
            'a.test/headers:8000,header=Server:,request-header=X-In:1,'
            '"header=X-Odd:' + ODD.replace('"', '""') + '"'))
        wait_ready(m)
        for host in ("a", "www", "x.any"):
            wait_status(m, f"https://{host}.test/%", 400)
        for part in (check_matching, check_client, check_guards, check_streams,
                     check_changes):
            part(m)


def test_the_rules_hold():
    check_rules(newer=True)


@long
def test_the_rules_hold_with_the_oldest_haproxy():
    check_rules(newer=False)


@long
def test_a_route_says_why_it_does_not_work():
    with Cluster(1) as c:
        m = prepare(c)

        def says(text):
            wait_for(text, lambda: text in m.swarm("route", "ls"))
        m.create("--name", "old", "--network", "host", "swarm/whoami")
        wait_for("port 80 is taken", lambda: port_open(m.ip, 80))
        app(m, "web", "a.test:8000,tls=off", "b.test:81,tls=off",
            "a.test/x:8000,tls=off,forward=http://auth:8000/verify")
        says("the proxy on h1: port 80 is in use by")
        check_in("proxy-failing", m.swarm("problems", ok=False))
        m.swarm("service", "rm", "old")
        says("no task accepts connections at 0.0.0.0:81")
        says("forward auth needs a running service auth")
        equal(get(m, "http://a.test/x", {"Cookie": "good"}).status, 503)
        app(m, "auth", "auth.test:8000,tls=off")
        wait_status(m, "http://a.test/x", 200, {"Cookie": "good"})
        m.swarm("service", "scale", "-d", "auth=0")
        wait_status(m, "http://a.test/x", 503, {"Cookie": "good"})
        says("no task is ready")
        for flag, why in (("--route=A.test/:1", "service web already has this route"),
                          ("--publish=443:80", "replace that port with a route (x-routes"),
                          ("--route=c.test:1,users=none", "none not found"),
                          ("--route=c.test/a b:1", "invalid path")):
            check_in(why, m.swarm("service", "create", "-d", flag,
                                  "swarm/whoami", ok=False))
        m.docker("service", "update", "-d", "--label-add", "a=b", "web")
        says("http://b.test")
        m.swarm("update", "--proxy-image", HOST_IMAGE)
        wait_for("the image is refused", lambda: "not found" in m.swarm(
            "system-image", "ls"))
        m.swarm("update", "--proxy-constraint", "node.labels.edge==true")
        says("no ready node matches")
        wait_for("the proxy ends", lambda: not proxy_of(m))


@long
def test_no_task_gets_past_the_proxy():
    with Cluster(1) as c:
        m = prepare(c)
        app(m, "web", "a.test:8000,tls=off")
        wait_status(m, "http://a.test")
        ip, port = gate_of(m).split(":")
        equal(m.inside("curl", "-s", "--noproxy", "*", f"{ip[:-1]}1:{port}",
                       ok=False), "")
        check_in('"web"', m.inside("curl", "-s", "--noproxy", "*", f"{ip}:{port}"))
        m.inside("sysctl", "-qew", "net.bridge.bridge-nf-call-iptables=0")
        check_in("timed out", m.swarm(
            "run", "--rm", "--cap-add", "NET_ADMIN", *WITH_USR, "--entrypoint",
            "/usr/bin/dash", HOST_IMAGE, "-c", f"/usr/bin/ip route add {ip} dev eth0 && "
            f"/usr/bin/curl -sS -m 1 {ip}:{port}", ok=False))


@long
def test_an_address_has_a_limit_of_connections():
    resource.setrlimit(resource.RLIMIT_NOFILE,
                       [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    with Cluster(1) as c:
        m = prepare(c)
        m.create("--name", "web", "--route=a.test,redirect=b.test", "swarm/whoami")
        wait_ready(m)
        kept = []
        try:
            while len(kept) < 2100:
                kept.append(Client(m.ip, "http://a.test"))
                kept[-1].ask()
        except ConnectionError:
            pass
        equal(len(kept), 2001)
        check_in(" 308 ", m.inside("curl", "-si", "--noproxy", "*", "-H",
                                   "Host: a.test", "127.0.0.1"))


@long
def test_timeouts_measure_silence():
    with Cluster(1) as c:
        m = prepare(c)
        app(m, "web", "a.test:8000,tls=off", "b.test:8000,tls=off,timeout=1s")
        wait_ready(m)
        equal(get(m, "http://b.test/sleep/3").status, 504)
        tunnel, kept = WebSocket(m, "http://b.test"), Client(m.ip, "http://a.test")
        peer = kept.ask().json()["peer"]
        time.sleep(4.5)
        check(kept.ask().json()["peer"] != peer, "an idle connection stays")
        head = socket.create_connection((m.ip, 80), 1)
        head.sendall(b"GET / HTTP/1.1\r\n")
        slowly = (time.sleep(5) or b"x" for _ in range(13))
        equal(seen(m, "http://a.test", {"Content-Length": 13}, slowly)["size"], 13)
        check_in(" 408 ", head.recv(100).decode())
        equal(kept.ask().status, 200)
        tunnel.check()
