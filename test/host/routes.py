"""routes.py - images with HAProxy, services behind it, and their clients."""
import base64
import contextlib
import http.client
import io
import json
import os
import socket
import ssl
import tarfile
import tempfile

import archives
import images
from cluster import run
from node import REPO, Answer, Meanwhile, Skipped, check, wait_for

IMAGE = "localhost/haproxy:1"
HOST_IMAGE = "localhost/host:1"  # runs this host's programs, from its /usr
NEWER = os.path.join(REPO, "build/deps/haproxy13")  # see etc/deps.sh
WITH_USR = ("--mount", "type=bind,src=/usr,dst=/usr,ro")


def equal(got, want):
    check(got == want, f"got {got!r}, want {want!r}")


def users(password):
    return "ann:" + run("openssl", "passwd", "-6", password)


def login(password):
    return {"Authorization": "Basic " + base64.b64encode(
        f"ann:{password}".encode()).decode()}


def load(c, name, fill):
    layer, archive = io.BytesIO(), c.dir + "/image.tar"
    with tempfile.TemporaryDirectory() as top:
        os.chmod(top, 0o755)
        for link in ("lib", "lib64"):
            os.makedirs(f"{top}/usr/{link}")
            os.symlink("usr/" + link, f"{top}/{link}")
        os.symlink("usr/sbin", top + "/bin")
        fill(top)
        with tarfile.open(fileobj=layer, mode="w") as tar:
            tar.add(top, ".")
    archives.write(archive, archives.old_save([([name], [layer.getvalue()])]))
    c.hosts[0].swarm("image", "load", "-i", archive)


def fill_newer(top):
    if not os.path.isdir(NEWER):
        raise Skipped("programs", 'it needs the HAProxy that "make deps-test" unpacks')
    images.sh("cp", "-a", NEWER + "/usr", top)


def prepare(c, newer=True):
    """The proxies are of the default image's branch, 3.0. Without newer, they are this
    host's: Debian 12 has 2.6, the oldest that the manual promises."""
    load(c, IMAGE, fill_newer if newer else images.fill_package([], ["/usr/sbin/haproxy"]))
    load(c, HOST_IMAGE, lambda top: images.sh(
        "cp", REPO + "/test/host/apps/routed.py", top))
    c.hosts[0].swarm("update", "--proxy-image", IMAGE)
    return c.hosts[0]


def app(m, name, *routes, flags=(), count=None):
    """Creates a service of apps/routed.py."""
    m.create("--name", name, "--env", "NAME=" + name, "--init", *WITH_USR,
             *flags, *(f"--route={r}" for r in routes), "--entrypoint",
             "/usr/bin/python3", HOST_IMAGE, "/routed.py", count=count)


def wait_ready(m):
    def ready():
        rows = m.ask("GET", "/routes").json()
        return rows and all(r["State"] == "ready" for r in rows)
    try:
        wait_for("all routes are ready", ready, 40)
    finally:
        if not ready():
            print(m.swarm("route", "ls"), log(m))


def proxy_of(host):
    return host.swarm("ps", "--system", "-q").strip()


def gate_of(host):
    """Returns ADDRESS:PORT by which the proxy reaches the only task of a.test."""
    url = host.swarm("route", "ls", "-q", "-f", "host=a.test").split()[0]
    with contextlib.closing(Client(host, url)) as client:
        client.request("POST", "/", b"x" * 50000, {"Content-Length": 100000})
        return wait_for("the proxy passes the upload on", lambda: next(
            (w for w in host.inside("ss", "-Htan").split() if ".240:" in w), None), 20)


def log(host):
    return host.swarm("logs", proxy_of(host), stderr=True)


class Client(http.client.HTTPConnection):
    """Connects to a host or an address, and asks for the host of the URL."""

    def __init__(self, ip, url, root=None, seconds=90):
        self.scheme, _, rest = url.partition("://")
        name, _, path = rest.partition("/")
        super().__init__(name, timeout=seconds)
        self.ip, self.path = getattr(ip, "ip", ip), "/" + path
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if root:
            self.tls.load_verify_locations(cadata=root)
        else:
            self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE

    def connect(self):
        secure = self.scheme == "https"
        sock = socket.create_connection((self.ip, 443 if secure else 80), self.timeout)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.sock = self.tls.wrap_socket(
            sock, server_hostname=self.host) if secure else sock

    def resumes_at(self, ip):
        with self.tls.wrap_socket(
                socket.create_connection((ip, 443)), server_hostname=self.host,
                session=self.sock.session) as sock:
            return sock.session_reused

    def ask(self, headers=None, body=None, method=None):
        self.request(method or ("GET" if body is None else "POST"), self.path,
                     body, headers or {})
        r = self.getresponse()
        return Answer(r.status, r.headers, r.read())


def get(host, url, headers=None, body=None, root=None):
    client = Client(host, url, root)
    try:
        return client.ask(headers, body)
    finally:
        client.close()


def wait_status(host, url, status=200, headers=None):
    last = [None]

    def answer():
        try:
            last[0] = get(host, url, headers).status
        except (OSError, http.client.HTTPException) as e:
            last[0] = e
        return last[0] == status
    try:
        wait_for(f"{url} answers {status} on {host}", answer, 60)
    finally:
        if last[0] != status:
            print(f"# {url}: {last[0]!r}", log(host))


def seen(host, url, headers=None, body=None):
    """Returns the request as apps/routed.py has seen it."""
    a = get(host, url, headers, body)
    check(a.status == 200, f"{url}: {a.status} {a.body[:200]}")
    return json.loads(a.body)


def curl(host, *args):
    """Returns what curl prints, also if it fails."""
    return run("sh", "-c", 'curl "$@" || :', "-", "-sk", "--noproxy", "*",
               "--connect-to", f"::{host.ip}:", *args)


def raw(host, request):
    """Sends bytes to port 80. Returns the status and the body."""
    with socket.create_connection((host.ip, 80), 30) as s:
        s.sendall(request)
        r = http.client.HTTPResponse(s)
        r.begin()
        return r.status, r.read()


class WebSocket:
    def __init__(self, host, url, headers=None):
        self.client = Client(host, url)
        a = self.client.ask({"Connection": "Upgrade", "Upgrade": "websocket",
                             "Sec-WebSocket-Key": "A" * 22 + "==",
                             "Sec-WebSocket-Version": "13", **(headers or {})})
        check(a.status == 101, f"{url}: {a.status}")

    def check(self):
        self.client.sock.sendall(b"\x81\x81\0\0\0\0x")
        check(self.client.sock.recv(3) == b"\x81\x01x", "the WebSocket ended")


class Load(Meanwhile):
    """Sends POSTs, which nothing may repeat, on kept connections to the hosts.
    Each must succeed."""

    def __init__(self, hosts, url, headers=None):
        super().__init__()
        self.headers = headers
        self.clients = [Client(h, url) for h in hosts]
        self.failures, self.count = [], 0

    def run(self):
        while not self.done.wait(0.005):
            for client in self.clients:
                try:
                    outcome = client.ask(self.headers, b"x").status
                except (OSError, http.client.HTTPException) as e:
                    outcome = e
                    client.close()
                self.count += 1
                if outcome != 200:
                    self.failures.append((client.ip, outcome))

    def check(self, what):
        count = self.count
        wait_for("requests continue", lambda: self.count > count + 6, 40)
        check(not self.failures, f"{what}: {self.failures[:5]}")
