"""moody.py - a site on port 8000 for agreement.py. The file /control/all, or else
/control/HOST, holds its mood: a status, "hang" or "exit". So a fault needs no request."""
import contextlib
import http.server
import os
import pathlib
import threading
import time


def mood():
    for name in "all", os.environ["HOST"]:
        with contextlib.suppress(FileNotFoundError):
            return pathlib.Path("/control", name).read_text()
    return os.environ["STATUS"]


class Site(http.server.BaseHTTPRequestHandler):
    def answer(self, status):
        self.send_response(status)
        self.send_header("Content-Length", 4)
        self.end_headers()
        self.wfile.write(b"shop")

    def do_OPTIONS(self):
        self.answer(200)

    def do_GET(self):
        if self.path != "/":  # like a framework, it needs no database for that
            return self.answer(404)
        while (now := mood()) in ("hang", "exit"):
            time.sleep(1)
        return self.answer(int(now))

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):  # without a look-up in DNS
        self.socket.bind(self.server_address)


threading.Thread(target=Server(("", 8000), Site).serve_forever, daemon=True).start()
while mood() != "exit":
    time.sleep(0.5)
