"""client.py - a MongoDB replica set with one member, as Rocket.Chat's project has it, and
mongo-express. Two init containers run at each deployment. The member must recognize itself
by the name of its service, and mongo-express exits if the database is not ready in time."""
import json
import re
import threading

from application import Application, basic
from node import Gone, wait_for


class Client(Application):
    service, port, published = "mongo-express", 8081, 8081
    versions = "localhost:5000/mongo:7.0.34", "localhost:5000/mongo:8.0.23"
    setting = "compose.yaml", "ME_CONFIG_MONGODB_URL", \
        "ME_CONFIG_OPTIONS_EDITORTHEME: monokai\n      ME_CONFIG_MONGODB_URL"
    file = "mongodb", "/data/db", "*/storage.bson"
    turn = threading.Lock()

    def ask(self, *request, **more):
        """mongo-express forgets its databases during each request, so a concurrent one fails."""
        with self.turn:
            return super().ask(*request, **more)

    def set_up(self, user):
        self.headers = basic("ann")
        wait_for("it has the database", lambda: b"/db/notes" in self.ask("GET", "/").body)

    def write(self, number):
        """A failure also redirects, so only reading confirms the write."""
        self.ask("POST", "/db/notes/notes", form={"document": f"{{number: {number}}}"}, status=[302])
        if number not in self.read():
            raise Gone("the document was not added")

    def read(self):
        lines = self.ask("GET", "/db/notes/export/notes").body.splitlines()
        return [json.loads(line)["number"] for line in lines]

    def has_setting(self):
        return b"monokai" in self.ask("GET", "/db/notes/notes").body

    def version(self):
        return re.search(r'id="dbVersion">([^<]*)', self.ask("GET", "/").body.decode())[1]
