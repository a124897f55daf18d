"""application.py - what the life of an application needs to know about it, and a
visitor who writes through its API. Each folder of test/apps has a subclass."""
import base64
import collections
import http.client
import importlib.util
import itertools
import json
import os
import random
import socket
import ssl
import time
import urllib.parse

from node import REPO, Answer, Gone, Meanwhile, check

FOLDERS = REPO + "/test/apps"
PASSWORD = "a-l0ng-s3cret-of-ann"
Write = collections.namedtuple("Write", "number sent_at confirmed_at")


def names():
    return sorted(name for name in os.listdir(FOLDERS)
                  if os.path.exists(f"{FOLDERS}/{name}/client.py"))


def load(name):
    spec = importlib.util.spec_from_file_location(name, f"{FOLDERS}/{name}/client.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module.Client(name)


def basic(user, password=PASSWORD):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


class Application:
    """A subclass sets the following, and has these methods:

    write(number)  stores the number, and returns when the application has confirmed it
    read()         returns the stored numbers
    has_setting()  returns whether the application runs with the changed setting
    version()      returns the version that the application reports"""
    service = port = None  # the target of the route
    published = None  # the port at which the maker's project answers
    setting = None  # an edit of the project: (file, old text, new text)
    file = None  # a file that no longer changes: (service, directory, pattern for find -path)
    versions = None  # two images; the project has the first
    listens_early_s = 0  # without a health check: how long it may listen before it works

    def __init__(self, name):
        self.name, self.host, self.headers = name, "app.test", {}
        self.ips, self.tls = [], None

    def first_steps(self, user):
        """Follows the maker's instructions up to the first start."""
        user.up()

    def set_up(self, user):
        """Creates what write() needs, such as an account."""

    def before_route(self, user):
        """Makes the changes that the maker asks for behind a reverse proxy."""

    def change_setting(self, user):
        user.edit(*self.setting)
        user.up()

    def migrate(self, user):
        """Runs what the maker asks for before a new version starts."""

    def use_route(self, root):
        self.tls = ssl.create_default_context(cadata=root)

    def authority(self):
        return self.host if self.tls or self.published == 80 else f"{self.host}:{self.published}"

    def connect(self):
        """Keep-alive packets end the wait for a host that has died."""
        sock = socket.create_connection(
            (random.choice(self.ips), 443 if self.tls else self.published), 10)
        sock.settimeout(90)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in ((socket.TCP_KEEPIDLE, 2), (socket.TCP_KEEPINTVL, 1),
                              (socket.TCP_USER_TIMEOUT, 10000)):
            sock.setsockopt(socket.IPPROTO_TCP, option, value)
        return self.tls.wrap_socket(sock, server_hostname=self.host) if self.tls else sock

    def ask(self, method, path, body=None, headers=(), status=range(200, 300), form=None):
        """Sends a dictionary or a list as JSON. Raises Gone unless the answer has one of
        these statuses."""
        own = {"Host": self.authority()}
        if form is not None:
            body = urllib.parse.urlencode(form)
            own["Content-Type"] = "application/x-www-form-urlencoded"
        elif isinstance(body, (dict, list)):
            body, own["Content-Type"] = json.dumps(body), "application/json"
        client = http.client.HTTPConnection(self.host)
        try:
            client.sock = self.connect()
            client.request(method, path, body, own | self.headers | dict(headers))
            got = client.getresponse()
            answer = Answer(got.status, got.headers, got.read())
        except (OSError, http.client.HTTPException) as e:
            raise Gone(f"{method} {path}: {e!r}") from None
        finally:
            client.close()
        if answer.status not in status:
            raise Gone(f"{method} {path}: {answer.status} {answer.body[-400:]}")
        return answer

    def get(self, path):
        return self.ask("GET", path).json()

    def keep_cookies(self, answer):
        self.headers["Cookie"] = "; ".join(
            cookie.split(";")[0] for cookie in answer.headers.get_all("Set-Cookie"))


class Visitor(Meanwhile):
    """Writes a number each second, and never repeats a write."""
    pause_s = 1

    def __init__(self, app):
        super().__init__()
        self.app, self.numbers = app, itertools.count(1)
        self.confirmed, self.failures, self.written_off = [], [], set()

    def write(self):
        number, sent_at = next(self.numbers), time.time()
        self.app.write(number)
        self.confirmed.append(Write(number, sent_at, time.time()))
        return True

    def run(self):
        while not self.done.wait(self.pause_s):
            try:
                self.write()
            except Gone as e:
                self.failures.append(f"{time.strftime('%T')} {e}")

    def lost(self):
        """Returns the confirmed writes that the application does not have."""
        check(not self.exception, f"the client has crashed: {self.exception!r}")
        confirmed, stored = list(self.confirmed), set(self.app.read())
        check(not stored & self.written_off, "writes that were lost are back")
        return [w for w in confirmed if w.number not in stored | self.written_off]

    def write_off(self, since, until):
        """Accepts the loss of writes that were under way between these times."""
        lost = self.lost()
        wrong = [w for w in lost if w.confirmed_at < since or w.sent_at > until]
        check(not wrong, f"only writes of {since} to {until} may be lost, but not {wrong[:9]}")
        self.written_off |= {w.number for w in lost}
        return lost
