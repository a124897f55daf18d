"""client.py - Ghost with MySQL. Its project brings Caddy on ports 80 and 443, which the
route replaces. Ghost has no health check, and answers 503 while it starts and migrates."""
import base64
import hmac
import itertools
import json
import re
import time

from application import PASSWORD, Application
from node import check, wait_for

API = "/ghost/api/admin"


def encoded(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


class Client(Application):
    service, port, published = "ghost", 2368, 80
    versions = "localhost:5000/ghost:6.20.0", "localhost:5000/ghost:6.22.0"
    setting = ".env", "privacy__", "clientExtensions__note=changed\nprivacy__"
    file = "ghost", "/var/lib/ghost/content", "*/routes.yaml"
    listens_early_s = 60

    def first_steps(self, user):
        user.type("cp env.example .env")
        user.up()

    def set_up(self, user):
        wait_for("Ghost answers", lambda: time.sleep(1) or self.get(API + "/site/"), 400)
        self.headers["Origin"] = "http://app.test"
        self.ask("POST", API + "/authentication/setup/", {"setup": [
            {"name": "Ann", "email": "ann@example.com", "password": PASSWORD, "blogTitle": "Blog"}]})
        self.keep_cookies(self.ask("POST", API + "/session/", {
            "username": "ann@example.com", "password": PASSWORD}))
        keys = self.ask("POST", API + "/integrations/?include=api_keys", {
            "integrations": [{"name": "test"}]}).json()["integrations"][0]["api_keys"]
        self.key = next(key for key in keys if key["type"] == "admin")
        self.headers = {}

    def before_route(self, user):
        """The refusal must lead the user to the route."""
        check("x-routes" in user.up(ok=False), "the refusal does not mention x-routes")
        user.edit("compose.yaml", re.search(r"  caddy:\n(    .*\n)+", user.read("compose.yaml"))[0], "")
        user.edit("compose.yaml", "volumes:\n  caddy_data:\n  caddy_config:\n", "")
        user.edit("compose.yaml", "url: http:", "url: https:")
        user.up("--remove-orphans", "--accept data:ghost_caddy")

    def call(self, method, path, body=None):
        now = int(time.time())
        token = b".".join(encoded(json.dumps(part).encode()) for part in (
            {"alg": "HS256", "typ": "JWT", "kid": self.key["id"]},
            {"iat": now, "exp": now + 300, "aud": "/admin/"}))
        secret = bytes.fromhex(self.key["secret"].rpartition(":")[2])
        token += b"." + encoded(hmac.digest(secret, token, "sha256"))
        return self.ask(method, API + path, body, {"Authorization": b"Ghost " + token}).json()

    def write(self, number):
        self.call("POST", "/tags/", {"tags": [{"name": str(number)}]})

    def read(self):
        for page in itertools.count(1):
            got = self.call("GET", f"/tags/?limit=100&order=id+asc&page={page}")
            yield from (int(tag["name"]) for tag in got["tags"] if tag["name"].isdigit())
            if not got["meta"]["pagination"]["next"]:
                return

    def has_setting(self):
        return "note" in self.call("GET", "/config/")["config"]["clientExtensions"]

    def version(self):
        return self.call("GET", "/config/")["config"]["version"]
