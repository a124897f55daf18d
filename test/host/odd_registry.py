"""odd_registry.py - a registry for pulls and pushes, whose answers a function
may replace; and images of any shape for it."""
import gzip
import http.server
import io
import json
import ssl
import tarfile
import threading
import urllib.parse

import registry
from mock_registry import INDEX, LAYER, MANIFEST, descriptor

CONFIG = "application/vnd.oci.image.config.v1+json"


def tar_of(data):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.USTAR_FORMAT) as t:
        registry.add(t, "file", data)
    return out.getvalue()


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *args):
        pass

    def send(self, status, body=b"", **headers):
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
        self.send_response(status)
        for name, value in {**headers, "Content_Length": len(body)}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
        return True

    def refuse(self, status, why, **headers):
        return self.send(status, {"errors": [{"message": why}]}, **headers)

    def read(self):
        if not self.headers["Transfer-Encoding"]:
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        data = b""
        while piece := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            data += piece
        return data

    def usual(self):
        odd = self.server.odd
        name = self.url.path.rsplit("/", 1)[1]
        if self.url.path == "/v2/":
            self.send(200)
        elif self.command in ("POST", "PATCH"):
            odd.upload = self.body
            self.send(202, Location=odd.location)
        elif self.command == "PUT":
            data = self.body or odd.upload
            odd.files[name] = odd.files[registry.digest(data)] = data
            self.send(201)
        elif name in odd.files:
            self.send(200, odd.files[name],
                      Content_Type="application/octet-stream",
                      Docker_Content_Digest=registry.digest(odd.files[name]))
        else:
            self.refuse(404, "manifest unknown")

    def do_GET(self):
        self.url = urllib.parse.urlsplit(self.path)
        self.body, self.auth = self.read(), self.headers["Authorization"]
        self.server.odd.asked.append(self)
        if not self.server.odd.first(self):
            self.usual()

    do_HEAD = do_POST = do_PATCH = do_PUT = do_GET


class Odd:
    """first(request) sees each request, and returns True if it has answered."""

    def __init__(self, port=5000, address="127.0.0.1", name=None, tls=None):
        self.host = f"{name or address}:{port}"
        self.url = f"http{'s' if tls else ''}://{self.host}"
        self.ref = f"{self.host}/box:1"
        self.files, self.asked, self.upload = {}, [], b""
        self.first = lambda request: False
        self.location = "/v2/box/blobs/uploads/1"
        self.server = http.server.ThreadingHTTPServer((address, port), Request)
        self.server.odd = self
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(
                self.server.socket, server_side=True,
                do_handshake_on_connect=False)

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.05,),
                         daemon=True).start()
        return self

    def __exit__(self, *unused):
        self.server.shutdown()
        self.server.server_close()

    def put(self, data, kind, **more):
        """Returns the descriptor. The last manifest or index has the tag 1."""
        if not isinstance(data, bytes):
            data = json.dumps(data).encode()
        self.files[registry.digest(data)] = data
        if kind in (MANIFEST, INDEX):
            self.files["1"] = data
        return descriptor(data, kind, **more)

    def image(self, layers, kind=CONFIG, pack=gzip.compress, **config):
        config = {"architecture": "amd64", "os": "linux", **config, "rootfs": {
            "type": "layers", "diff_ids": [registry.digest(l) for l in layers]}}
        return self.put({
            "schemaVersion": 2, "mediaType": MANIFEST,
            "config": self.put(config, kind),
            "layers": [self.put(pack(l), LAYER) for l in layers]}, MANIFEST)

    def index(self, *entries):
        """An entry is a descriptor and its architecture, or None."""
        return self.put({"schemaVersion": 2, "mediaType": INDEX, "manifests": [
            {**d, "platform": {"os": "linux", "architecture": arch}} if arch
            else d for d, arch in entries]}, INDEX)

    def bearer(self, r, token="T", scope="repository:box:pull", realm=None):
        """Answers a request for a token, or one that lacks it."""
        if r.url.path == "/token":
            return r.send(200, {"token": token})
        return r.auth != f"Bearer {token}" and r.send(401, WWW_Authenticate=(
            f'Bearer realm="{realm or self.url + "/token"}",scope="{scope}"'))
