"""sites.py - WordPress and Gitea for the tutorial: their images, and an author who
uploads a file each second. An upload is a row in the database and a file in the
web server's volume, and it counts as kept only if the site has both."""
import contextlib
import glob
import itertools
import json
import os
import re
import shutil
import urllib.parse

import images
import routes
from customers import Customers
from node import HERE, REPO, Skipped, check

DEPS = REPO + "/build/deps"  # see etc/deps.sh
PASSWORD = "ann-s3cret"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def image(where, name, fill, *config):
    """Its entry point is apps/start/NAME.sh."""
    def with_start(rootfs):
        fill(rootfs)
        shutil.copy(f"{HERE}/apps/start/{name}.sh", rootfs + "/bin/start")
    return images.layout(where, name, with_start, [
        "--config.entrypoint=/bin/start", "--config.env=PATH=/usr/bin:/bin", *config])


class Site(Customers):
    """A subclass has program, db_volume, health, web_image(), db_image(),
    install(), upload() and uploads()."""
    at_once, pause_s = 1, 1
    files = {}  # take the place of the tutorial's

    @classmethod
    def require(cls):
        if not os.path.exists(cls.program):
            raise Skipped("apps", f'it needs the {cls.__name__} that "etc/deps.sh apps" fetches')

    def __init__(self, ips, url, root, laptop):
        self.login = {}
        with contextlib.closing(routes.Client(ips[0], url, root)) as client:
            self.install(client, laptop)
        super().__init__(ips, url)
        self.root = root

    def call(self, client, path, body=None, headers=()):
        client.path = path
        return client.ask(self.login | dict(headers), body)

    def expect(self, status, *request):
        answer = self.call(*request)
        check(answer.status == status, f"{request[1]}: {answer.status} {answer.body[-900:]}")
        return answer

    def send(self, client, method):
        if method == "GET":
            return self.call(client, self.health)
        answer = self.upload(client, client.path[1:])
        answer.status = 200 if answer.status == 201 else f"status {answer.status}"
        return answer

    def read(self):
        with contextlib.closing(routes.Client(None, self.url, self.root)) as client:
            self.connect(client, self.ips)
            return None, {int(number) for number, url in self.uploads(client) if self.call(
                client, urllib.parse.urlsplit(url).path).body == number.encode()}


class WordPress(Site):
    program, db_volume = DEPS + "/wordpress", "blog_data"
    health, media = "/", "/?rest_route=/wp/v2/media"

    @classmethod
    def web_image(cls, where):
        modules = images.output("php", "-r", "echo PHP_EXTENSION_DIR;")

        def fill(rootfs):
            images.fill_package([], ["/usr/bin/curl", *(f"{modules}/{m}.so" for m in (
                "opcache", "mysqlnd", "mysqli", "ctype"))])(rootfs)
            shutil.copy("/usr/bin/php", rootfs + "/bin")
            images.libraries("/usr/bin/php", rootfs)
            images.copy("/usr/share/zoneinfo/UTC", rootfs)
            shutil.copytree(cls.program, rootfs + "/usr/src/wordpress", symlinks=True,
                            ignore=shutil.ignore_patterns("wp-config.php", "*.js"))
            # The health check requests this file, which Debian's package omits.
            with open(rootfs + "/usr/src/wordpress/license.txt", "w") as f:
                f.write("GPL\n")
            os.makedirs(rootfs + "/usr/local/etc/php")
        return image(where, "wordpress", fill, "--config.volume=/var/www/html",
                     "--config.env=PHPRC=/usr/local/etc/php")

    @staticmethod
    def db_image(where):
        def fill(rootfs):
            images.fill_package([], ["/usr/sbin/mariadbd"])(rootfs)
            shutil.copy(glob.glob("/usr/share/m*/m*_system_tables.sql")[0],
                        rootfs + "/tables.sql")
            with open(rootfs + "/bin/healthcheck.sh", "w") as f:
                f.write("#!/bin/sh\nbusybox netstat -ltn | grep -q :3306\n")
            os.chmod(f.name, 0o755)
        return image(where, "mariadb", fill, "--config.volume=/var/lib/mysql")

    def install(self, client, _):
        self.expect(200, client, "/wp-admin/install.php?step=2",
                    "weblog_title=Blog&user_name=ann&admin_email=ann@blog.test&"
                    f"admin_password={PASSWORD}&admin_password2={PASSWORD}", FORM)
        answer = self.expect(302, client, "/wp-login.php", f"log=ann&pwd={PASSWORD}", FORM)
        self.login["Cookie"] = "; ".join(
            c.split(";")[0] for c in answer.headers.get_all("Set-Cookie"))
        self.login["X-WP-Nonce"] = self.expect(
            200, client, "/wp-admin/admin-ajax.php?action=rest-nonce").body

    def upload(self, client, number):
        return self.call(client, self.media, number, {
            "Content-Type": "text/plain",
            "Content-Disposition": f"attachment; filename={number}.txt"})

    def uploads(self, client):
        for page in itertools.count(1):
            answer = self.expect(200, client, f"{self.media}&_fields=source_url&"
                                 f"orderby=id&order=asc&per_page=100&page={page}")
            for url in (row["source_url"] for row in answer.json()):
                if found := re.search(r"(\d+)\.txt$", url):
                    yield found[1], url
            if page >= int(answer.headers["X-WP-TotalPages"]):
                return


class Gitea(Site):
    program, db_volume = DEPS + "/gitea/bin/gitea", "blog_postgres.dir"
    repository = "/api/v1/repos/ann/notes"
    health, assets = repository + "/raw/README.md", repository + "/issues/1/assets"
    db_image = staticmethod(images.postgres)
    files = {"Dockerfile": "FROM localhost/web:1\nENV GITEA_WORK_DIR=/data HOME=/data\n",
             "compose.yaml": """\
name: blog
x-protect: failover
services:
  web:
    build: .
    image: localhost/blog
    restart: always
    x-routes: ["blog.example.com:3000"]
    environment:
      GITEA__database__HOST: db
    volumes: [./gitea:/data]
    depends_on: [db]
    healthcheck:
      test: wget -qO- http://127.0.0.1:3000/api/healthz
      interval: 5s
      start_period: 30s
  db:
    image: localhost/db:1
    restart: always
    volumes: [./postgres:/data]
"""}

    @classmethod
    def web_image(cls, where):
        def fill(rootfs):
            images.fill_package([], ["/usr/bin/git", "/usr/bin/env", "/bin/bash"])(rootfs)
            shutil.copy(cls.program, rootfs + "/bin")
            images.libraries(cls.program, rootfs)
            for name in ("git-upload-pack", "git-receive-pack"):
                os.symlink("git", f"{rootfs}/usr/bin/{name}")
            for name in ("basename", "dirname"):  # for its hooks
                os.symlink("busybox", f"{rootfs}/bin/{name}")
        return image(where, "gitea", fill, "--config.user=www-data", "--config.volume=/data")

    def install(self, client, laptop):
        said = laptop.type("swarm exec web gitea admin user create --username ann "
                           f"--password {PASSWORD} --email ann@blog.test --access-token")
        self.login["Authorization"] = "token " + re.search("[0-9a-f]{40}", said)[0]
        for path, body in (("/api/v1/user/repos", {"name": "notes", "auto_init": True}),
                           (self.repository + "/issues", {"title": "Uploads"})):
            self.expect(201, client, path, json.dumps(body), {"Content-Type": "application/json"})

    def upload(self, client, number):
        return self.call(
            client, self.assets, '--cut\r\nContent-Disposition: form-data; name="attachment"; '
            f'filename="{number}.txt"\r\n\r\n{number}\r\n--cut--\r\n',
            {"Content-Type": "multipart/form-data; boundary=cut"})

    def uploads(self, client):
        return [(row["name"].removesuffix(".txt"), row["browser_download_url"])
                for row in self.expect(200, client, self.assets).json()]
