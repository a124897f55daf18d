"""mock_registry.py - a registry that does what a test says: asks for tokens or
passwords, redirects, cuts connections, or sends wrong data. And Debian's
docker-registry, with the same images."""
import base64
import crypt
import hashlib
import http.client
import http.server
import json
import os
import shutil
import socket
import ssl
import subprocess
import threading
import urllib.parse

import registry
from node import Skipped, wait_for

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"
INDEX = "application/vnd.oci.image.index.v1+json"
USER, PASSWORD = "ann", "secret:word"
BASIC = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()


def descriptor(data, kind, **more):
    return {"mediaType": kind, "digest": registry.digest(data),
            "size": len(data), **more}


def index(manifests):
    return json.dumps({"schemaVersion": 2, "mediaType": INDEX,
                       "manifests": manifests}).encode()


class Cut(ConnectionError):
    """The connection ends here."""


class Writer:
    """Counts what a mock sends, and cuts the connection where it says."""

    def __init__(self, mock, file):
        self.mock, self.file = mock, file

    def write(self, data):
        m = self.mock
        room = len(data) if m.cut_at is None else m.cut_at - m.sent
        m.sent += len(data)
        self.file.write(data[:max(room, 0)])
        if room < len(data):
            if not m.for_good:
                m.cut_at = None
            raise Cut
        return len(data)

    def __getattr__(self, name):
        return getattr(self.file, name)


class Mock:
    """Serves images as NAME:TAG. Change the fields before a pull."""

    def __init__(self, name="box", address="127.0.0.1", port=5000, tls=None):
        self.name, self.address, self.port, self.tls = name, address, port, tls
        self.manifests, self.blobs = {}, {}
        self.asked = []      # (path, headers) of all requests
        self.auth = None     # "Bearer" or "Basic"
        self.realm = None    # of the token server; None: this server
        self.scope = f"repository:{name}:pull"
        self.token = "t0ken"
        self.token_uses = 0  # before it expires; 0: never does
        self.identity = None  # the identity token that a login gets
        self.redirect = None  # where blobs are: "http://host:port"
        self.only_tls13 = False
        self.clients = None  # the CA of the clients that may ask
        self.shown = set()   # the names in their certificates
        self.cut = 0         # bytes of a blob before the connection is cut
        self.sent = 0        # bytes, of all answers
        self.cut_at = None   # value of sent at which a connection is cut
        self.for_good = False  # cut all later ones, too
        self.ranges = True   # whether the rest of a blob can be asked for
        self.answers = {}    # path: (status, headers, body), instead of all
        self.once = {}       # the same, but only for the next request

    @property
    def host(self):
        v6 = ":" in self.address
        return f"[{self.address}]:{self.port}" if v6 else \
            f"{self.address}:{self.port}"

    def add(self, tag, image):
        """Adds a registry.Image. Returns the digest of its manifest."""
        for blob in (image.config, image.blob):
            self.blobs[registry.digest(blob)] = blob
        return self.add_manifest(tag, image.manifest)

    def add_manifest(self, tag, data):
        self.manifests[tag] = self.manifests[registry.digest(data)] = data
        return registry.digest(data)

    def __enter__(self):
        mock = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                super().setup()
                self.wfile = Writer(mock, self.wfile)

            def do_GET(self):
                mock.answer(self)

            def do_POST(self):
                length = int(self.headers["Content-Length"])
                mock.refresh(self, self.rfile.read(length).decode())

            def log_message(self, *args):
                pass

        class Server(http.server.ThreadingHTTPServer):
            address_family = socket.AF_INET6 if ":" in self.address else \
                socket.AF_INET

        self.server = Server((self.address, self.port), Handler)
        if self.tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*self.tls)
            if self.only_tls13:
                context.minimum_version = ssl.TLSVersion.TLSv1_3
            if self.clients:
                context.load_verify_locations(self.clients)
                context.verify_mode = ssl.CERT_REQUIRED
            self.server.socket = context.wrap_socket(
                self.server.socket, server_side=True,
                do_handshake_on_connect=False)
        threading.Thread(target=self.server.serve_forever,
                         daemon=True).start()
        return self

    def __exit__(self, *unused):
        self.server.shutdown()
        self.server.server_close()

    @staticmethod
    def send(h, status, body=b"", **headers):
        h.send_response(status)
        for name, value in headers.items():
            h.send_header(name.replace("_", "-"), value)
        h.send_header("Content-Length", str(len(body)))
        h.end_headers()
        h.wfile.write(body)

    def allowed(self, h):
        """Answers with a challenge unless the request is allowed."""
        given = h.headers.get("Authorization")
        if self.auth is None or given == {
                "Basic": BASIC, "Bearer": f"Bearer {self.token}"}[self.auth]:
            self.token_uses -= 1
            if self.token_uses == 0:
                self.token += "x"
            return True
        realm = self.realm or f"http://{self.host}/token?a=b"
        self.send(h, 401, b"{}", WWW_Authenticate=(
            'Basic realm="r"' if self.auth == "Basic" else
            f'Bearer realm="{realm}",service="my reg",scope="{self.scope}"'))
        return False

    def refresh(self, h, form):
        """Gives a token for an identity token, by OAuth 2."""
        self.asked.append((h.path, dict(h.headers)))
        form = dict(urllib.parse.parse_qsl(form))
        ok = form.get("refresh_token") == self.identity and \
            form.get("grant_type") == "refresh_token" and \
            form.get("service") == "my reg" and form.get("client_id")
        self.send(h, 200 if ok else 401,
                  json.dumps({"access_token": self.token}).encode())

    def answer(self, h):
        path, query = urllib.parse.urlsplit(h.path)[2:4]
        self.asked.append((h.path, dict(h.headers)))
        if self.clients:
            subject = dict(n[0] for n in h.connection.getpeercert()["subject"])
            self.shown.add(subject["commonName"])
        base = f"/v2/{self.name}/"
        if path in self.once:
            status, headers, body = self.once.pop(path)
            self.send(h, status, body, **headers)
        elif path in self.answers or "*" in self.answers:
            status, headers, body = self.answers.get(path) or self.answers["*"]
            self.send(h, status, body, **headers)
        elif path == "/token":
            ok = h.headers.get("Authorization") == BASIC and \
                urllib.parse.parse_qs(query).get("service") == ["my reg"]
            given = {"access_token": self.token}
            if self.identity and "offline_token=true" in query:
                given["refresh_token"] = self.identity
            self.send(h, 200 if ok else 401, json.dumps(given).encode())
        elif path.startswith("/store/"):
            self.blob(h, path[len("/store/"):])
        elif not self.allowed(h):
            pass
        elif path == "/v2/":
            self.send(h, 200, b"{}")
        elif path.startswith(base + "manifests/"):
            data = self.manifests.get(path[len(base + "manifests/"):])
            kind = data and json.loads(data).get("mediaType", MANIFEST)
            self.send(h, 200 if data else 404, data or b"{}",
                      Content_Type=kind or "application/json")
        elif path.startswith(base + "blobs/") and self.redirect:
            self.send(h, 307, Location=f"{self.redirect}/store/" +
                      path[len(base + "blobs/"):])
        else:
            self.blob(h, path[len(base + "blobs/"):])

    def blob(self, h, digest):
        data = self.blobs.get(digest)
        if data is None:
            self.send(h, 404, b"{}")
            return
        begin = 0
        if "Range" in h.headers and self.ranges:
            begin = int(h.headers["Range"].split("=")[1].rstrip("-"))
        rest = data[begin:]
        h.send_response(206 if begin else 200)
        h.send_header("Content-Length", str(len(rest)))
        h.end_headers()
        if self.cut and len(rest) > self.cut:
            h.wfile.write(rest[:self.cut if self.ranges else len(rest) // 2])
            self.ranges = self.ranges or None
            h.close_connection = True
            if self.ranges is None:  # cut once, then send all of it
                self.cut = 0
        else:
            h.wfile.write(rest)


class Proxy:
    """An HTTP proxy for USER that finds all names on its own address."""

    def __init__(self, address="10.99.0.1", port=3128):
        self.host, self.address = f"{address}:{port}", address
        self.port, self.asked = port, []  # (method, target) of all requests

    def __enter__(self):
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_CONNECT(self):
                proxy.answer(self)

            def do_GET(self):
                proxy.answer(self)

            def log_message(self, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(
            (self.address, self.port), Handler)
        threading.Thread(target=self.server.serve_forever,
                         daemon=True).start()
        return self

    def __exit__(self, *unused):
        self.server.shutdown()
        self.server.server_close()

    def answer(self, h):
        self.asked.append((h.command, h.path))
        h.close_connection = True
        if h.headers.get("Proxy-Authorization") != BASIC:
            h.send_error(407)
            return
        url = urllib.parse.urlsplit(h.path if "//" in h.path else
                                    "//" + h.path)
        to = socket.create_connection((self.address, url.port or 80), 30)
        if h.command == "CONNECT":
            h.wfile.write(b"HTTP/1.1 200 Go on\r\n\r\n")
        else:
            lines = [f"GET {url.path} HTTP/1.1"] + [
                f"{k}: {v}" for k, v in h.headers.items()
                if k != "Proxy-Authorization"]
            to.sendall("\r\n".join(lines + ["", ""]).encode())
        back = threading.Thread(target=self.copy, args=(to, h.connection))
        back.start()
        if h.command == "CONNECT":
            self.copy(h.connection, to)
        back.join()

    @staticmethod
    def copy(source, to):
        try:
            while data := source.recv(65536):
                to.sendall(data)
            to.shutdown(socket.SHUT_WR)
        except OSError:
            pass


class Real:
    """Debian's docker-registry: on loopback with a password, or with TLS and
    the tokens of a server."""

    def __init__(self, where, host="127.0.0.1:5001", tls=None, tokens=None):
        self.program = shutil.which("docker-registry")
        if self.program is None:
            raise Skipped("programs", "docker-registry is not installed")
        self.host, self.config = host, f"{where}/config.yml"
        # Go's bcrypt knows this form.
        hashed = crypt.crypt(PASSWORD, crypt.mksalt(crypt.METHOD_BLOWFISH,
                                                    rounds=16))
        with open(f"{where}/htpasswd", "w") as f:
            f.write(f"{USER}:{hashed}\n")
        http_ = {"addr": host}
        if tls:
            http_["tls"] = {"certificate": tls[0], "key": tls[1]}
        with open(self.config, "w") as f:
            f.write(json.dumps({
                "version": 0.1, "log": {"level": "error"},
                "storage": {"filesystem": {"rootdirectory": f"{where}/data"}},
                "auth": {"token": tokens} if tokens else
                        {"htpasswd": {"realm": "r",
                                      "path": f"{where}/htpasswd"}},
                "http": http_}))

    def __enter__(self):
        self.process = subprocess.Popen(
            [self.program, "serve", self.config], stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        wait_for("the registry answers", self.answers)
        return self

    def __exit__(self, *unused):
        self.process.terminate()
        self.process.wait()

    def answers(self):
        try:
            socket.create_connection(self.host.rsplit(":", 1), 5).close()
            return True
        except OSError:
            return False

    def ask(self, method, path, body=None, **headers):
        c = http.client.HTTPConnection(self.host, timeout=30)
        c.request(method, path, body, {"Authorization": BASIC, **headers})
        a = c.getresponse()
        a.read()
        c.close()
        return a.status, a.headers

    def fetch(self, path, method="GET", data=None, **headers):
        """Returns the status, the headers and the body."""
        c = http.client.HTTPConnection(self.host, timeout=30)
        c.request(method, path, data, {"Authorization": BASIC, **headers})
        a = c.getresponse()
        body = a.read()
        c.close()
        return a.status, a.headers, body

    def push_blob(self, name, data):
        where = self.ask("POST", f"/v2/{name}/blobs/uploads/")[1]["Location"]
        url = urllib.parse.urlsplit(where)
        status, _ = self.ask("PUT", f"{url.path}?{url.query}&digest=" +
                             registry.digest(data), data)
        assert status == 201, status

    def push_layout(self, name, layout):
        """Pushes an OCI layout's only image as latest."""
        def blob(digest):
            with open(f"{layout}/blobs/sha256/{digest[7:]}", "rb") as f:
                return f.read()
        with open(f"{layout}/index.json") as f:
            manifest = blob(json.load(f)["manifests"][0]["digest"])
        parts = json.loads(manifest)
        for d in [parts["config"], *parts["layers"]]:
            self.push_blob(name, blob(d["digest"]))
        status, _ = self.ask("PUT", f"/v2/{name}/manifests/latest", manifest,
                             **{"Content-Type": MANIFEST})
        assert status == 201, status
        return "sha256:" + hashlib.sha256(manifest).hexdigest()


def openssl(where, *argv):
    subprocess.run(["openssl", *argv], check=True, capture_output=True,
                   cwd=where)


def client_certificate(where, to, name, *key):
    """Writes a certificate by the CA of certificates() for a new key, which
    openssl makes of these arguments."""
    openssl(where, *key, "-out", f"{to}/client.key")
    openssl(where, "req", "-new", "-key", f"{to}/client.key", "-subj",
            f"/CN={name}", "-out", "client.csr")
    openssl(where, "x509", "-req", "-in", "client.csr", "-CA", "ca.crt",
            "-CAkey", "ca.key", "-CAcreateserial", "-days", "2", "-out",
            f"{to}/client.cert")


def certificates(where, name):
    """Makes a CA and a certificate for name. Returns the CA's path, and those
    of the certificate and its key."""
    openssl(where, "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days",
            "2", "-subj", "/CN=test CA", "-keyout", "ca.key", "-out", "ca.crt")
    openssl(where, "req", "-newkey", "rsa:2048", "-nodes", "-subj",
            f"/CN={name}", "-keyout", "server.key", "-out", "server.csr")
    with open(os.path.join(where, "names"), "w") as f:
        kind = "IP" if name[0].isdigit() else "DNS"
        f.write(f"subjectAltName=DNS:x.test,{kind}:{name}\n")
    openssl(where, "x509", "-req", "-in", "server.csr", "-CA", "ca.crt",
            "-CAkey", "ca.key", "-CAcreateserial", "-days", "2", "-extfile",
            "names", "-out", "server.crt")
    return f"{where}/ca.crt", (f"{where}/server.crt", f"{where}/server.key")
