"""Routes by HTTPS, from a stack file, and with other programs at both ends."""
import contextlib
import http.client
import json
import socket
import ssl
import subprocess

import browser
from cluster import NET, Cluster, run
from node import check, check_in, long, real_timeouts, wait_for
from routes import (HOST_IMAGE, WITH_USR, Client, WebSocket, app, get, prepare,
                    seen, wait_ready, wait_status)

STACK = """
services:
  web:
    image: swarm/whoami
    deploy: {update_config: {monitor: 100ms}}
    x-routes:
      - Shop.test:80
      - {host: admin.test, port: 80, auth: {users: users}}
secrets:
  users: {file: users}
"""
NGINX = """daemon off; master_process off; user root; pid /tmp/pid; events {}
http { access_log off; server {
    listen 443 ssl; listen 444 ssl proxy_protocol;
    ssl_certificate /own/cert; ssl_certificate_key /own/key;
    return 200 "$ssl_server_name $proxy_protocol_addr"; } }
"""


def write(path, text):
    with open(path, "w") as f:
        f.write(text)


def make_cert(c, name, *flags):
    run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=" + name, "-addext",
        "subjectAltName=DNS:" + name, "-keyout", c.dir + "/key", "-out",
        c.dir + "/cert", *flags)
    return run("cat", c.dir + "/cert")


def test_a_stack_is_served_on_all_hosts():
    with Cluster(1, 1) as c:
        m = prepare(c)
        write(c.dir + "/stack.yml", STACK)
        write(c.dir + "/users", "ann:" + run("openssl", "passwd", "-5", "x"))
        write(c.dir + "/again.yml",
              m.swarm("stack", "config", "-c", c.dir + "/stack.yml"))
        check_in("shop_web: https://shop.test\n", m.swarm(
            "stack", "deploy", "-c", c.dir + "/stack.yml", "shop"))
        m.swarm("stack", "diff", "-c", c.dir + "/again.yml", "shop")
        wait_ready(m)
        for h in c.hosts:
            wait_status(h, "https://shop.test")
            client = Client(h.ip, "https://shop.test", m.swarm("cert", "root"))
            check_in(f"x-real-ip: {NET}254", client.ask().body.decode().lower())
            check(client.sock.version() == "TLSv1.3", client.sock.version())
        check(client.ask({"Host": "admin.test"}).status == 401, "SNI decides")
        check_in("https://shop.test/a?b",
                 get(m, "http://shop.test/a?b").headers["Location"])
        try:
            check(not get(m, "https://other.test"), "an unknown name is served")
        except ssl.SSLError:
            pass
        m.swarm("stack", "rm", "shop")


def shown(host, name):
    """Returns the certificate that a client gets for a name, or for none."""
    with Client(host, "https://x").tls.wrap_socket(
            socket.create_connection((host.ip, 443), 30), server_hostname=name) as sock:
        return ssl.DER_cert_to_PEM_cert(sock.getpeercert(True))


def comes_true(what, fn):
    def attempt():
        with contextlib.suppress(OSError, http.client.HTTPException):
            return fn()
    wait_for(what, attempt)


def test_a_trusted_load_balancer_needs_no_sni():
    with Cluster(1) as c:
        m = prepare(c)
        m.swarm("update", "--trusted-proxy", NET + "254")
        app(m, "web", "shop.test:8000")
        wait_status(m, "https://shop.test")
        check(get(m, "https://" + m.ip, {"Host": "shop.test"}).status == 200, "no answer")
        check(shown(m, None) != shown(m, "shop.test"), "a site is given away")


def test_a_site_gets_its_certificate_back_from_a_wildcard():
    with Cluster(1) as c:
        m = prepare(c)
        app(m, "web", "shop.a.test:8000", "git.a.test:8000")
        wait_status(m, "https://git.a.test")
        own, origin = shown(m, "git.a.test"), make_cert(c, "*.a.test")
        check_in("also used for all routes of *.a.test", m.swarm(
            "cert", "add", "--cert", c.dir + "/cert", "--key", c.dir + "/key",
            "shop.a.test", stderr=True))
        comes_true("it is displaced", lambda: shown(m, "git.a.test") != own)
        m.swarm("cert", "add", "git.a.test")
        root = m.swarm("cert", "root")
        comes_true("it is back", lambda: get(m, "https://git.a.test", root=root))
        check(shown(m, "shop.a.test").split() == origin.split(), "another one")


@long
def test_tls_reaches_tasks():
    with Cluster(1) as c:
        m = prepare(c)
        app(m, "web", "a.own.test:8000")
        wait_status(m, "https://a.own.test")
        tunnel = WebSocket(m, "https://a.own.test")
        root = make_cert(c, "*.own.test")
        write(c.dir + "/nginx.conf", NGINX)
        m.create("--name", "own", *WITH_USR, *(
            f"--mount=type={x}" for x in (
                f"bind,src={c.dir},dst=/own,ro", "tmpfs,dst=/tmp",
                "tmpfs,dst=/var/lib/nginx", "bind,src=/etc/passwd,dst=/etc/passwd,ro",
                "bind,src=/etc/group,dst=/etc/group,ro")),
            "--route=*.own.test:444,tls=passthrough,proxy-protocol",
            "--route=no.own.test:443,tls=passthrough,allow=10.8.0.0/16",
            "--route=again.test:443,protocol=https", "--entrypoint", "nginx",
            HOST_IMAGE, "-e", "stderr", "-c", "/own/nginx.conf")
        wait_status(m, "https://b.own.test")
        check_in(f"b.own.test {NET}254",
                 get(m, "https://b.own.test", root=root).body.decode())
        try:
            check(not get(m, "https://no.own.test"), "allow is ignored")
        except OSError:
            pass
        m.swarm("service", "update", "-q", "--force", "--update-monitor=1ms", "own")
        check_in("again.test", get(m, "https://again.test").body.decode())
        check_in(NET + "254", seen(m, "https://a.own.test")["x-real-ip"])
        check(get(m, "https://a.own.test", {"Host": "b.own.test"}).status == 421,
              "a reused connection is not sent away")
        tunnel.check()


@long
@real_timeouts
def test_a_refused_certificate_harms_no_other():
    with Cluster(1) as c:
        m = prepare(c)
        issuer = make_cert(c, "issuer", "-newkey", "rsa:768")
        run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=weak", "-addext",
            "subjectAltName=DNS:weak.test", "-keyout", c.dir + "/own", "-CA",
            c.dir + "/cert", "-CAkey", c.dir + "/key", "-out", c.dir + "/weak")
        write(c.dir + "/weak", run("cat", c.dir + "/weak") + issuer)
        m.swarm("cert", "add", "weak.test", "--cert", c.dir + "/weak", "--key",
                c.dir + "/own")
        app(m, "web", "a.test:8000", "weak.test:8000")
        wait_status(m, "https://a.test")
        wait_for("the refusal is listed", lambda: "HAProxy rejects the cert" in
                 m.swarm("route", "ls", "-f", "host=weak"))
        m.stop()
        m.start()
        m.swarm("service", "update", "-d", "--route-add=b.test:8000,sticky", "web")
        wait_status(m, "https://b.test")
        seen(m, "https://a.test")


@long
def test_grpc_and_http2():
    with Cluster(1) as c:
        m = prepare(c)
        m.create("--name", "etcd", *WITH_USR, "--route=localhost:2379,protocol=h2c",
                 "--entrypoint", "/usr/bin/etcd", HOST_IMAGE,
                 "--listen-client-urls", "http://0.0.0.0:2379",
                 "--advertise-client-urls", "http://127.0.0.1:2379")
        app(m, "web", "a.test:8000", "b.test:8000,max-body=1k",
            flags=("--replicas", "2", "--update-monitor", "100ms"))
        wait_ready(m)
        wait_status(m, "https://b.test")
        write(c.dir + "/root", m.swarm("cert", "root"))
        etcdctl = ("env -i /usr/bin/etcdctl --endpoints https://localhost:443 "
                   f"--command-timeout 30s --cacert {c.dir}/root ")
        check_in("PUT\nkey\nvalue", m.inside(
            "sh", "-c", f"{etcdctl} put key value && "
            f"timeout 3 {etcdctl} watch --rev 1 key", ok=False))
        curl = (f"curl -sk --noproxy '*' --resolve b.test:443:{m.ip} "
                "-w '%{http_version} %{http_code}' https://b.test/x")
        check_in("2 200", run("sh", "-c", curl))
        # In one frame: curl may miss an answer that comes while it still writes.
        for size, status in (1024, 200), (1025, 413):
            check_in(f"2 {status}", run(
                "sh", "-c", f"{curl} -d {'x' * size} -H Content-Length:"))
        run("truncate", "-s", "100M", c.dir + "/large")
        for version in ("--http1.1", "--http2"):
            check_in('"size": 104857600', run(
                "sh", "-c", f"{curl.replace('b.test', 'a.test')} {version} -X POST "
                f"-T {c.dir}/large -H 'Expect: 100-continue'"))
        with subprocess.Popen(  # one connection, until HAProxy sends GOAWAY
                ["sh", "-c", curl.replace("/x", "/sleep/0.00[100-999] -d x")],
                stdout=open(c.dir + "/said", "w")):
            for i in range(4):
                m.swarm("service", "update", "-d",
                        f"--route-add=c{i}.test:8000,timeout={i + 1}s", "web")
                wait_status(m, f"https://c{i}.test")
        count = run("cat", c.dir + "/said").count("}2 200")
        check(count == 900, f"{count} of 900 requests outlast the reloads")
        m.swarm("service", "update", "-d", "--force", "web")
        said = run("h2load", "-D", "8", "-c", "4", "-m", "4", "--connect-to",
                   m.ip, "https://a.test")
        for part in ("protocol: h2", " 0 failed, 0 errored", " 0 4xx, 0 5xx"):
            check_in(part, said)


@long
def test_a_browser_gets_events_and_a_websocket():
    flags = ("--no-proxy-server", "--ignore-certificate-errors",
             f"--host-resolver-rules=MAP a.test {NET}1, MAP * ~NOTFOUND")
    with Cluster(1) as c, browser.Browser(flags=flags) as page:
        m = prepare(c)
        app(m, "web", "a.test:8000,max-body=1m")
        wait_status(m, "https://a.test")
        page.open("http://a.test/page")
        for word in ("h2", "event", "echo"):
            page.see(word, f"document.body?.innerText.includes('{word}')")


@long
def test_testssl_finds_nothing():
    """The certificate names a list of revoked ones, as those of public CAs do.
    testssl misses that in those of the cluster's own CA."""
    with Cluster(1) as c:
        m = prepare(c)
        curve = "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"
        run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=Test CA", *curve,
            "-days", "999", "-keyout", c.dir + "/root.key", "-out", c.dir + "/root.pem")
        make_cert(c, "a.test", *curve, "-days", "90",
                    "-CA", c.dir + "/root.pem", "-CAkey", c.dir + "/root.key",
                    "-addext", "basicConstraints=CA:false",
                    "-addext", "crlDistributionPoints=URI:http://localhost/crl")
        m.swarm("cert", "add", "a.test", "--cert", c.dir + "/cert", "--key", c.dir + "/key")
        m.create("--name", "web", "--route=a.test:80,header=X-Frame-Options:DENY",
                 "swarm/whoami")
        wait_status(m, "https://a.test")
        subprocess.run(
            ["testssl", "--quiet", "--nodns", "none", "--ip", m.ip, "--add-ca",
             c.dir + "/root.pem", "--jsonfile", c.dir + "/found", "--warnings",
             "off", "-p", "-s", "-P", "-S", "-h", "-U", "a.test"],
            check=False, stdin=subprocess.DEVNULL)
        found = json.loads(run("cat", c.dir + "/found"))
        check(len(found) > 50, found)
        grave = [f for f in found
                 if f["severity"] in ("MEDIUM", "HIGH", "CRITICAL", "FATAL")]
        check(not grave, grave)
