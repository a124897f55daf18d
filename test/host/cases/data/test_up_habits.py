"""What users of Compose are used to doing, done with swarm up."""
import json
import re

from cluster import Cluster
from data import IMAGE
from node import check, check_in, long
from project import Project
from team import image
from test_up import service, sh, shop, write


@long
def test_a_renamed_folder_is_told_where_its_data_is():
    with Cluster(managers=1) as c:
        p, renamed, blog = shop(c), Project("mine", {}, c.hosts[0]), Project("blog", {}, c.hosts[0])
        for project in p, renamed:
            write(project, db=service("./data:/d"))
        write(blog, db=service("./data:/d"), web=service())
        p.swarm("up")
        check("renamed" not in blog.swarm("up", "--dry-run", ok=False), "another project is named")
        check_in("name: shop", renamed.swarm("up", "--dry-run", ok=False))
        p.swarm("down")
        check_in("name: shop", renamed.swarm("up"))


@long
def test_modules_of_an_earlier_image_are_named():
    with Cluster(managers=1) as c:
        p, app = shop(c, {"src/main": "1"}), service("./src:/app", "/app/modules")
        write(p, app=app)
        p.swarm("up")
        check(re.fullmatch(r"/app/.swarm-seeded-\w{16}", sh(p, "app", "echo /app/.swarm*")),
              "a visitor can guess the name of the list of files")
        sh(p, "app", ": >/app/modules/old")
        c.hosts[0].swarm("image", "load", stdin=image(IMAGE, "2"))
        said = p.swarm("up")
        check_in("keeps its earlier files", said)
        app["deploy"]["labels"] = re.findall(r"swarm.ephemeral=\S+", said)
        write(p, app=app)
        p.swarm("up", "--yes")
        p.swarm("stack", "restart", "app")
        check(not sh(p, "app", "ls /app/modules"), "the advice is wrong")


@long
def test_a_file_that_was_missing_replaces_its_folder():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service("./db.sqlite:/db.sqlite"))
        p.swarm("up")
        p.put("db.sqlite", "rows")
        check_in("is a file now", p.swarm("up", ok=False))
        p.swarm("up", "--accept", "data:shop_db")
        check(sh(p, "db", "cat /db.sqlite") == "rows", "it is still a folder")
        check_in("No changes", p.swarm("up", "--dry-run"))


@long
def test_the_advice_for_an_unnamed_volume_works():
    def mount(name, **keys):
        p.put("compose.yml", json.dumps({"services": {"db": service(name + ":/d")},
                                         "volumes": {name: keys}}))
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service("/d"))
        p.swarm("up")
        sh(p, "db", "echo row >/d/rows")
        p.swarm("down")
        mount(re.search(r"in volume (\S+) .* external", p.swarm("up", ok=False))[1], external=True)
        p.swarm("up")
        mount("named")
        for command in re.search('first run "swarm (.*?)"', p.swarm("up", ok=False))[1].split(" && swarm "):
            p.swarm(*command.split())
        p.swarm("up")
        p.swarm("stack", "start")
        check(sh(p, "db", "cat /d/rows") == "row", "the data has not come along")


@long
def test_steps_without_a_word_about_restarts():
    def step(script, **keys):
        return {"image": IMAGE, "entrypoint": ["sh", "-c", script], "stop_grace_period": "0s", **keys}
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, schema=step("sleep 1000"))
        p.swarm("up")
        write(p, schema=step("true"), migrate=step("sleep 7; exit 3", profiles=["tools"]))
        check_in("--accept work:shop_schema", p.swarm("up", ok=False))
        p.swarm("up", "--yes")
        check_in("status 3", p.swarm("up", "migrate", ok=False))
        write(p, schema=step("true"), migrate=step("true"))
        for _ in range(2):
            p.swarm("up")
