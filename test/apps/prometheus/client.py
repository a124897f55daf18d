"""client.py - Prometheus with the node exporter, which mounts the host's root. Prometheus
runs as nobody, maps its files into memory, and reloads its configuration on SIGHUP."""
import struct
import time

from application import Application
from node import wait_for


def field(number, data):
    """Encodes a field of Protocol Buffers with less than 128 bytes."""
    return bytes([number << 3 | 2, len(data)]) + data


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


class Client(Application):
    service, port, published = "prometheus", 9090, 9090
    versions = "localhost:5000/prometheus:2.42", "localhost:5000/prometheus:2.53"
    setting = "prometheus/prometheus.yml", "15s", "17s"
    file = "prometheus", "/prometheus", "*/wal/00000000"

    def query(self, expression):
        return self.get("/api/v1/query?query=" + expression)["data"]["result"]

    def set_up(self, user):
        wait_for("the exporter is scraped", lambda: self.query("node_boot_time_seconds"))

    def change_setting(self, user):
        super().change_setting(user)
        user.type("swarm compose kill -s SIGHUP prometheus")
        wait_for("it reloads", self.has_setting)

    def write(self, number):
        """Uses the remote-write protocol, with a single literal of Snappy."""
        labels = (b"__name__", b"note"), (b"number", b"%d" % number)
        sample = b"\x09" + struct.pack("<d", 1) + b"\x10" + varint(int(time.time() * 1000))
        data = field(1, b"".join(field(1, field(1, key) + field(2, value))
                                 for key, value in labels) + field(2, sample))
        self.ask("POST", "/api/v1/write", bytes([len(data), 60 << 2, len(data) - 1]) + data)

    def read(self):
        return [int(row["metric"]["number"]) for row in self.query("last_over_time(note[1d])")]

    def has_setting(self):
        return "scrape_interval: 17s" in self.get("/api/v1/status/config")["data"]["yaml"]

    def version(self):
        return self.get("/api/v1/status/buildinfo")["data"]["version"]
