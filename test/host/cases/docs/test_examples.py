"""The projects in etc/examples deploy as their README says, and work. Their images
of Docker Hub are replaced by stand-ins; see hub.py."""
import contextlib
import glob
import os
import re
import shutil
import subprocess

import guide
import hub
import routes
import sites
from cluster import Cluster
from node import REPO, SWARM, Skipped, check, check_in, long, real_timeouts, wait_for
from test_compose import storage_env

SITE = "shop.example.com"  # as in the README
URL = "https://shop.localhost/"


class Example:
    """A copy of a project, on the test's computer."""

    def __init__(self, c, name):
        self.host, self.folder = routes.prepare(c), f"{c.dir}/examples/{name}"
        self.env = os.environ | storage_env(c.dir, "buildah") | {"BUILDAH_ISOLATION": "chroot"}
        shutil.copytree(f"{REPO}/etc/examples/{name}", self.folder)
        for path in glob.glob("[cD]o[mc]*", root_dir=self.folder):
            self.write(path, hub.local(self.read(path)))

    def read(self, path):
        with open(os.path.join(self.folder, path)) as f:
            return f.read()

    def write(self, path, text):
        with open(os.path.join(self.folder, path), "w") as f:
            f.write(text)

    def type(self, command, status=0):
        script = f'swarm() {{ {SWARM} -H {self.host.host} "$@"; }}\n{command}'
        done = subprocess.run(["sh", "-ec", script], cwd=self.folder, env=self.env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=400, check=False)
        check(done.returncode == status, f"{command}: exit {done.returncode}\n{done.stdout}")
        return done.stdout

    def build_on(self, layout):
        base = re.search(r"FROM (\S+)", self.read("Dockerfile"))[1]
        self.type(f"buildah tag $(buildah pull -q oci:{layout}:latest) {base}")

    def give(self, layout, program):
        hub.load(self.host, layout, re.search(f"localhost/({program}:.+)",
                                              self.read("compose.yaml"))[1])

    def follow_readme(self):
        block = re.search(r"```text\n(.*?)```", self.read(REPO + "/etc/examples/README.md"), re.S)
        self.type(block[1].replace(SITE, "shop.localhost"))

    def ask(self, status, body=None):
        answer = routes.get(self.host, URL, sites.FORM, body)
        check(answer.status == status, f"status {answer.status}: {answer.body}")
        return answer


@long
def test_django():
    """The worker confirms an order. A failed migration keeps the old version."""
    if not os.path.exists("/usr/bin/gunicorn"):
        raise Skipped("apps", 'it needs the Django that "etc/deps.sh apps" installs')
    with Cluster(1) as c:
        e = Example(c, "django")
        e.build_on(hub.python(c.dir, "python3-django", "python3-celery", "python3-redis",
                              "python3-psycopg2", "gunicorn"))
        e.give(hub.postgres(c.dir), "postgres")
        e.give(hub.redis(c.dir), "redis")
        e.follow_readme()
        e.ask(201, "item=tea")
        orders = {"orders": [{"id": 1, "item": "tea", "confirmed": True}]}
        wait_for("the order is confirmed", lambda: e.ask(200).json() == orders)

        web = e.type("swarm service ps -q -f desired-state=running shop_web")
        e.write("shop/migrations/0002_broken.py", "raise SystemExit('a broken migration')\n")
        check_in("shop_migrate", e.type("swarm compose up -d --build", 1))
        check(e.type("swarm service ps -q -f desired-state=running shop_web") == web,
              "web was replaced")
        check(e.ask(200).json() == orders, "the orders have changed")


@long
def test_wordpress():
    """An upload survives the replacement of both containers."""
    sites.WordPress.require()
    with Cluster(1) as c:
        e = Example(c, "wordpress")
        e.give(sites.WordPress.web_image(c.dir), "wordpress")
        e.give(sites.WordPress.db_image(c.dir), "mariadb")
        e.follow_readme()
        site = sites.WordPress.__new__(sites.WordPress)  # without its author's thread
        site.login = {}
        with contextlib.closing(routes.Client(e.host, URL)) as client:
            site.install(client, None)
            check(site.upload(client, "7").status == 201, "the upload has failed")
        e.type("swarm compose up -d --force-recreate")
        with contextlib.closing(routes.Client(e.host, URL)) as client:
            (_, url), = site.uploads(client)
        check(routes.get(e.host, url).body == b"7", url)


@long
def test_sqlite():
    """An entry survives the deployment of new code."""
    with Cluster(1) as c:
        e = Example(c, "sqlite")
        e.build_on(hub.python(c.dir))
        e.follow_readme()
        e.ask(201, "hello")
        e.write("app.py", e.read("app.py").replace('text + "\\n"', 'text + "!\\n"'))
        e.type("swarm compose up -d --build")
        check(e.ask(200).body == b"hello!\n", "the entry or the new code is missing")


class WithPostgres(guide.Reader):
    def postgres(self, versions):
        """Each version is this machine's one PostgreSQL."""
        hub.load(self.host, hub.postgres(self.c.dir), *(f"postgres:{v}" for v in versions.split()))

    def block(self, language, text):
        super().block(language, hub.local(text))


@long
@real_timeouts
def test_the_guide_to_changing_a_database():
    with open(REPO + "/man/guide/databases.md") as page, Cluster() as c:
        WithPostgres(c).follow("databases.md", page.read())
