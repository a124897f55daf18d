"""routed.py - a server for the tests of routes, on ports 8000 and 9000. It
answers with the request as JSON. SIGTERM ends it at once, so a request survives
an update only if the proxies wait for it."""
import base64
import collections
import hashlib
import http.server
import json
import os
import socket
import threading
import time

FAIL_ONCE = {"/fail/1", "/fail/2"}
COUNTS = collections.Counter()  # of requests by path, and of ended streams
PAGE = b"""<body><script>
const say = text => document.body.append(text + " ");
say(performance.getEntriesByType("navigation")[0].nextHopProtocol);
new EventSource("/events").onmessage = e => { say(e.data); e.target.close(); };
const ws = new WebSocket("wss://" + location.host);
ws.onopen = () => ws.send("echo");
ws.onmessage = e => say(e.data);
</script>"""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, body=None, **headers):
        self.send_response(status)
        if body is not None:
            headers["Content_Length"] = len(body)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body or b"")

    def echo(self):
        key = self.headers["Sec-WebSocket-Key"] + \
            "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455, 1.3
        self.answer(101, Connection="Upgrade", Upgrade="websocket",
                    Sec_WebSocket_Accept=base64.b64encode(
                        hashlib.sha1(key.encode()).digest()).decode())
        while head := self.rfile.read(6):
            text = self.rfile.read(head[1] & 127)
            self.wfile.write(bytes([head[0], len(text)] + [
                b ^ head[2 + i % 4] for i, b in enumerate(text)]))

    def verify(self):
        if names := {"old": "abc", "huge": "abcd"}.get(self.headers["Cookie"]):
            self.send_response(200)
            for name in names:
                self.send_header("Set-Cookie", name + "=" + "x" * 4000)
            self.send_header("Content-Length", 0)
            return self.end_headers()
        if self.headers["Cookie"] == "good":
            return self.answer(200, b"", Remote_User="alice", Other="x")
        return self.answer(302, b"log in", Location="/login?to=" + "".join(
            self.headers["X-Forwarded-" + x] for x in ("Method", "Host", "Uri")))

    def read_body(self):
        size, got = int(self.headers.get("Content-Length", 0)), 0
        while self.headers["Transfer-Encoding"]:
            chunk = int(self.rfile.readline(), 16)
            got += len(self.rfile.read(chunk + 2)) - 2
            if chunk == 0:
                return got
        return sum(len(self.rfile.read(min(65536, size - at)))
                   for at in range(0, size, 65536))

    def describe(self):
        got = self.read_body()
        if self.path.startswith("/sleep/"):
            time.sleep(float(self.path[7:]))
        self.answer(200, json.dumps({
            "name": os.environ["NAME"], "task": socket.gethostname(),
            "port": self.server.server_address[1], "size": got,
            "path": self.requestline.split()[1], "peer": self.client_address[1],
            "source": self.client_address[0],
            **{k.lower(): ", ".join(self.headers.get_all(k))
               for k in self.headers}}).encode())

    def do_GET(self):
        last = self.path.split("/")[-1]
        COUNTS[self.path] += 1
        if self.headers["Upgrade"]:
            self.echo()
        elif self.path == "/events":
            self.answer(200, Content_Type="text/event-stream")
            self.wfile.write(b"data: event\n\n")
            try:
                self.rfile.read()
            finally:
                COUNTS["ended"] += 1
        elif "STATUS" in os.environ:
            self.answer(int(os.environ["STATUS"]), b"always")
        elif self.path == "/counts":
            self.answer(200, json.dumps(COUNTS).encode())
        elif "/status/" in self.path:
            self.answer(int(last), b"of the task")
        elif "/text/" in self.path:
            self.answer(200, b"x" * int(last), Content_Type="text/plain")
        elif self.path.startswith("/crash/"):
            self.read_body()
            self.close_connection = True
        elif self.path == "/cacheable":
            self.answer(200, b"", Cache_Control="Public, max-age=60, s-maxage=600",
                        CDN_Cache_Control="max-age=600")
        elif self.path == "/page":
            self.answer(200, PAGE, Content_Type="text/html")
        elif self.path == "/verify":
            self.verify()
        elif self.path in FAIL_ONCE:
            FAIL_ONCE.remove(self.path)
            self.close_connection = True
        else:
            self.describe()

    do_POST = do_PUT = do_DELETE = do_OPTIONS = do_GET


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):  # without a look-up in DNS
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)


time.sleep(float(os.environ.get("DELAY", 0)))
servers = [Server(("", port), Handler) for port in (8000, 9000)]
time.sleep(float(os.environ.get("LOAD", 0)))
for server in servers:
    threading.Thread(target=server.serve_forever).start()
