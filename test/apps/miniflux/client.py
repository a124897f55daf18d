"""client.py - Miniflux, a feed reader. It has no restart policy, publishes port 80, migrates
another service's database at its start, and exits if that database is not ready."""
from application import Application, basic


class Client(Application):
    service, port, published = "miniflux", 8080, 80
    versions = "localhost:5000/miniflux:2.2", "localhost:5000/miniflux:2.3"
    setting = "compose.yaml", "- CREATE_ADMIN=1", \
        "- METRICS_COLLECTOR=1\n      - METRICS_ALLOWED_NETWORKS=0.0.0.0/0\n      - CREATE_ADMIN=1"
    file = "db", "/var/lib/postgresql/data", "*/pg_hba.conf"

    def set_up(self, user):
        self.headers = basic("ann")

    def before_route(self, user):
        user.edit("compose.yaml", '    ports:\n      - "80:8080"\n', "")

    def write(self, number):
        self.ask("POST", "/v1/categories", {"title": str(number)})

    def read(self):
        return [int(c["title"]) for c in self.get("/v1/categories") if c["title"].isdigit()]

    def has_setting(self):
        return b"go_goroutines" in self.ask("GET", "/metrics", status=range(200, 405)).body

    def version(self):
        return self.get("/v1/version")["version"]
