"""client.py - Gitea with PostgreSQL. All data is in folders of the project, which belong to
user 1000. It rewrites its own configuration, and publishes a port for SSH. A write is an
attachment: a row in the database and a file."""
import re
import threading

from application import PASSWORD, Application
from node import wait_for

REPOSITORY = "/api/v1/repos/ann/notes"


class Client(Application):
    service, port, published = "server", 3000, 3000
    versions = "localhost:5000/gitea:1.25.4", "localhost:5000/gitea:1.25.5"
    setting = "compose.yaml", "- GITEA__security__", \
        "- GITEA__api__MAX_RESPONSE_ITEMS=77\n      - GITEA__security__"
    file = "server", "/var/lib/gitea", "*/attachments/?/?/*"
    uploading = threading.Lock()  # Gitea answers 500 to one of two concurrent changes of an issue

    def first_steps(self, user):
        user.type("mkdir data config && sudo -S chown 1000:1000 data config")
        user.up()

    def set_up(self, user):
        wait_for("Gitea answers", lambda: self.get("/api/healthz"))
        said = user.type("swarm compose exec -T server gitea -c /etc/gitea/app.ini admin user create "
                         f"--username ann --password {PASSWORD} --email ann@app.test --access-token")
        self.headers["Authorization"] = "token " + re.search("[0-9a-f]{40}", said)[0]
        self.ask("POST", "/api/v1/user/repos", {"name": "notes", "auto_init": True})
        self.ask("POST", REPOSITORY + "/issues", {"title": "Uploads"})

    def write(self, number):
        with self.uploading:
            self.ask("POST", REPOSITORY + "/issues/1/assets",
                     '--cut\r\nContent-Disposition: form-data; name="attachment"; '
                     f'filename="{number}.txt"\r\n\r\n{number}\r\n--cut--\r\n',
                     {"Content-Type": "multipart/form-data; boundary=cut"})

    def read(self):
        self.ask("GET", REPOSITORY + "/raw/README.md")
        return [int(self.ask("GET", "/attachments/" + row["uuid"], headers={
            "Authorization": ""}).body) for row in self.get(REPOSITORY + "/issues/1/assets")]

    def has_setting(self):
        return self.get("/api/v1/settings/api")["max_response_items"] == 77

    def version(self):
        return self.get("/api/v1/version")["version"]
