"""client.py - Synapse, a Matrix server, with PostgreSQL. It generates its configuration,
which the user edits before the first start. It exits until its database is up, and migrates
before it listens. Debian has only one version of Synapse, so the upgrade is of PostgreSQL."""
import json
import urllib.parse

from application import PASSWORD, Application
from node import check

API = "/_matrix/client/v3"
SETTINGS = """
database:
  name: psycopg2
  args: {user: synapse, password: changeme, dbname: synapse, host: db}
trusted_key_servers: []
rc_message: {per_second: 100, burst_count: 100}
max_upload_size: 50M
"""


class Client(Application):
    service, port, published = "synapse", 8008, 8008
    versions = "localhost:5000/postgres:17.5", "localhost:5000/postgres:17.10"
    setting = "files/homeserver.yaml", "max_upload_size: 50M", "max_upload_size: 7M"
    file = "synapse", "/data", "*.signing.key"

    def first_steps(self, user):
        user.type("swarm compose run --rm -e SYNAPSE_SERVER_NAME=app.test "
                  "-e SYNAPSE_REPORT_STATS=no synapse generate")
        user.type("swarm compose fetch ./files")
        user.save("files/homeserver.yaml", user.read("files/homeserver.yaml") + SETTINGS)
        user.up()

    def set_up(self, user):
        self.user = user
        user.type("swarm compose exec -T synapse python3 -m synapse._scripts.register_new_matrix_user "
                  f"-c /data/homeserver.yaml -u ann -p {PASSWORD} --no-admin http://127.0.0.1:8008")
        self.headers["Authorization"] = "Bearer " + self.ask("POST", API + "/login", {
            "type": "m.login.password", "user": "ann", "password": PASSWORD}).json()["access_token"]
        room = self.ask("POST", API + "/createRoom", {"name": "Notes"}).json()["room_id"]
        self.room = f"{API}/rooms/{urllib.parse.quote(room)}"
        check("homeserver.db" not in user.type("swarm compose exec -T synapse ls /data"),
              "it runs on SQLite, as in the generated configuration")

    def change_setting(self, user):
        super().change_setting(user)
        user.type("swarm compose restart synapse")

    def write(self, number):
        self.ask("PUT", f"{self.room}/send/m.room.message/{number}",
                 {"msgtype": "m.text", "body": str(number)})

    def read(self):
        page = {"dir": "f", "limit": 500, "filter": json.dumps({"types": ["m.room.message"]})}
        while True:
            got = self.get(f"{self.room}/messages?{urllib.parse.urlencode(page)}")
            yield from (int(event["content"]["body"]) for event in got["chunk"])
            if len(got["chunk"]) < page["limit"]:
                return
            page["from"] = got["end"]

    def has_setting(self):
        return self.get("/_matrix/client/v1/media/config")["m.upload.size"] == 7 << 20

    def version(self):
        return self.user.type("swarm compose exec -T db postgres --version")
