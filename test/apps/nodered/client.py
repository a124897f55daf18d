"""client.py - Node-RED with Mosquitto. It writes its default settings into ./data as user
1000, where the user edits them later. Mosquitto has anonymous volumes. A write passes
through the broker into a file, by the flow in flows.json."""
import json
import os
import time

from application import Application
from node import Gone, wait_for

RECONNECT_S = 20  # Node-RED tries to reach a lost broker every 15 seconds


class Client(Application):
    service, port, published = "node-red", 1880, 1880
    versions = "localhost:5000/node-red:4.1.8", "localhost:5000/node-red:5.0.7"
    setting = "data/settings.js", "module.exports = {", "module.exports = {tlsConfigDisableLocalFiles: true,"
    file = "node-red", "/data", "/data/flows.json"

    def first_steps(self, user):
        user.type("mkdir data && sudo -S chown 1000:1000 data")
        user.up()

    def set_up(self, user):
        with open(os.path.dirname(__file__) + "/flows.json") as f:
            self.ask("POST", "/flows", json.load(f))
        wait_for("the flow runs", lambda: self.ask("GET", "/notes"))

    def change_setting(self, user):
        user.type("sudo -S chown me data && swarm compose fetch ./data")
        super().change_setting(user)
        user.type("swarm compose restart node-red")

    def write(self, number):
        """The number is published again while Node-RED is not connected to the broker."""
        for _ in range(RECONNECT_S * 2):
            self.ask("POST", "/notes", str(number), {"Content-Type": "text/plain"})
            time.sleep(0.5)
            if number in self.read():
                return
        raise Gone("the number has not passed through the broker")

    def read(self):
        return [int(word) for word in self.ask("GET", "/notes").body.split() if word.isdigit()]

    def has_setting(self):
        return self.get("/settings").get("tlsConfigDisableLocalFiles", False)

    def version(self):
        return self.get("/settings")["version"]
