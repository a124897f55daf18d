"""What users of Compose are used to doing, done with swarm up."""
import glob
import json
import re
import tarfile
import time

import archives
import backups
import registry
from cluster import Cluster
from data import IMAGE, home, load_declaring, standby
from node import check, check_in, long, wait_for
from project import Project
from team import Team, image, tar
from team import service as team_service
from test_up import service, sh, shop, write


def step(script, **keys):
    return {"image": IMAGE, "entrypoint": ["sh", "-c", script], "stop_grace_period": "0s", **keys}


@long
def test_a_renamed_folder_is_told_where_its_data_is():
    with Cluster(managers=1) as c:
        p, renamed, blog = shop(c), Project("mine", {}, c.hosts[0]), Project("blog", {}, c.hosts[0])
        for project in p, renamed:
            write(project, db=service("./data:/d"))
        write(blog, db=service("./data:/d"), web=service())
        p.swarm("up")
        plan = blog.swarm("up", "--dry-run", ok=False)
        check("blog_web" in plan and "renamed" not in plan, plan)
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
        check_in("keeps its existing files", p.swarm("up"))
        p.swarm("down")
        said = p.swarm("up")
        check_in("keeps its existing files", said)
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
        check_in("is now a file", p.swarm("up", ok=False))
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
        mount("empty")
        mount(re.search(r'external volume "(\S+)"', p.swarm("up", ok=False))[1], external=True)
        p.swarm("up")
        mount("named")
        for command in re.search('first run "swarm (.*?)"', p.swarm("up", ok=False))[1].split(" && swarm "):
            p.swarm(*command.split())
        p.swarm("up")
        p.swarm("stack", "start")
        check(sh(p, "db", "cat /d/rows") == "row", "the data has not come along")


@long
def test_steps_without_a_word_about_restarts():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, schema=step("sleep 1000"))
        p.swarm("up")
        write(p, schema=step("true"), migrate=step("sleep 7; exit 3", profiles=["tools"]))
        p.swarm("up")
        check_in("status 3", p.swarm("up", "migrate", ok=False))
        write(p, schema=step("true"), migrate=step("true"))
        for _ in range(2):
            p.swarm("up")


@long
def test_a_migration_runs_when_it_is_needed_and_only_then():
    with Cluster(managers=1) as c:
        p = shop(c)
        for folder, script, words, runs in [("a", "false", "", 1), ("a", "true", "", 2), ("a", "true", "", 2),
                                            ("a", "true", "migrate", 3), ("b", "true", "--yes", 4)]:
            write(p, db=service(f"./{folder}:/d"), migrate=step("echo ran; " + script, depends_on=["db"]))
            p.swarm("up", *words.split(), ok=script == "true")
            check(c.hosts[0].logs("shop_migrate").count("ran") == runs, (folder, script, words))
        write(p, migrate=step("true"))
        check_in("shop_db is no longer in the compose file, but was kept", p.swarm("up"))
        check_in("shop_db would also be removed", p.swarm("down", ok=False))
        p.swarm("down", "-p", "shop")
        check_in("volume rm", p.swarm("stack", "rm", "--volumes", "shop", ok=False))


@long
def test_a_deployers_preview_has_the_level_that_up_has_given():
    project = {"x-swarm-meaning": "compose", "services": {
        "db": team_service(volumes=["./data:/d"]),
        "migrate": {"image": team_service()["image"], "entrypoint": ["true"], "depends_on": ["db"]}}}
    with Team() as c:
        m = c.hosts[0]
        m.swarm("up", "-p", "shop", "--archive", "-", stdin=tar({"compose.yaml": json.dumps(project)}))
        c.user("bob", "deployer", "--stack", "shop").swarm("down", "-p", "shop", status=1)
        m.swarm("exec", "shop_db", "touch", "/d/row")
        c.user("ci", "deployer", "--preview", "shop").deploy(project, "--data-from shop shop-preview-1")
        m.swarm("exec", "shop-preview-1_db", "test", "-e", "/d/row")


@long
def test_a_restart_waits_for_a_dependency_that_must_be_healthy():
    db = step("rm -f /d/ready; sleep 3; : >/d/ready; sleep 1000", volumes=["./d:/d"], healthcheck={
        "test": "test -e /d/ready", "interval": "1s", "start_period": "1m"})
    app = step("sleep 1; ls /d/ready; sleep 1000", volumes=["./d:/d:ro"],
               depends_on={"db": {"condition": "service_healthy"}})
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=db, app=app)
        p.swarm("up")
        p.swarm("stack", "restart")
        said = c.hosts[0].logs("shop_app")
        check(said.split() == ["/d/ready"] * 2, said)


@long
def test_down_lets_an_application_save_to_its_database():
    app = step("trap 'sleep 1; busybox wget -qO /d/saved db; exit' TERM; sleep 1000 & wait",
               volumes=["./d:/d"], depends_on=["db"], stop_grace_period="20s")
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=step("echo yes >/index.html; busybox httpd -f -h /"), app=app)
        for word in "up", "down", "up":
            p.swarm(word)
        check(sh(p, "app", "cat /d/saved") == "yes", "the database has gone first")


@long
def test_what_does_not_work_as_in_compose_says_what_does():
    with Cluster(managers=1) as c:
        p = shop(c, {"key": "hush", "conf": "plain"})
        for owner in {}, {"uid": "7"}:
            app = service("./conf:/conf:ro", user="7:7", secrets=[{"source": "key", "mode": 0o440, **owner}])
            p.put("compose.yml", json.dumps({"services": {"app": app}, "secrets": {"key": {"file": "key"}}}))
            said = p.swarm("up", "--dry-run", ok=False)
            check(("cannot read its secret" in said) == (not owner), said)
        check_in("deploy it first", p.swarm("stack", "run", "app", ok=False))
        check_in("its own name", p.swarm("stack", "run", "--use-aliases", "app", ok=False))
        check_in("swarm compose up", p.swarm("up", "--wait-timeout", "9", ok=False))


def recover(p, said, folder):
    """Types the command that a change has printed."""
    check_in("swarm service recover", said)
    words = re.search(r"swarm (service recover .*) DIRECTORY", said)[1].split()
    p.swarm(*words, folder)
    return p.get(folder + "/app/uploads/a").strip()


@long
def test_files_outside_of_volumes_stop_nothing_and_can_be_recovered():
    """The uploads differ in size. Otherwise the second would look like a recreated cache."""
    def upload(text, size):
        sh(p, "web", f"mkdir -p /app/uploads; echo {text} >/app/uploads/a; rm /bin/ls; "
           f"head -c {size} /dev/urandom >/app/uploads/b")
        wait_for("it is measured", lambda: "in 2 files (/app/uploads)" in p.swarm("status"), 120)
    with Cluster(managers=1, workers=1) as c:
        p, (manager, worker) = shop(c), c.hosts
        manager.swarm("node", "pause", manager.name)
        write(p, web=service())
        p.swarm("up")
        upload("first", 200000)
        p.swarm("problems")
        write(p, web=service(environment=["A=1"]))
        first = p.swarm("up")
        check(recover(p, first, "from-history") == "first", "an ended task")
        upload("second", 900000)
        second = p.swarm("down")
        wait_for("both are kept", lambda: len(glob.glob(worker.root + "/layers/*")) == 2)
        check((recover(p, first, "1"), recover(p, second, "2")) == ("first", "second"), "removed tasks")
        check(p.swarm("service", "recover", "shop_web").count(worker.name) == 2, "the list")
        check_in("--task", p.swarm("service", "recover", "shop_web", "3", ok=False))
        check_in("no such files", p.swarm("service", "recover", "shop", "3", ok=False))
        task = re.search(r"--task \S+", first)[0].split()
        check_in("not an empty", p.swarm("service", "recover", *task, "shop_web", "2", ok=False))


@long
def test_a_restart_replaces_a_container_that_keeps_crashing_and_keeps_its_files():
    start = "test ! -e /pid || exit 0; echo -n notes >/pid; until test -e /crash; do sleep 0.1; done; exit 1"
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c)
        write(p, False, web=service(entrypoint=["sh", "-c", start]))
        p.swarm("compose", "up", "-d")
        sh(p, "web", "(sleep 0.3; : >/crash) >/dev/null 2>&1 &")
        wait_for("it keeps crashing", lambda: m.swarm("service", "ps", "shop_web").count("Complete") >= 2)
        check_in("swarm service recover shop_web", p.swarm("compose", "restart"))
        sh(p, "web", "test ! -e /crash")
        p.swarm("compose", "down")
        wait_for("the layer is kept", lambda: glob.glob(m.root + "/layers/*"))
        p.swarm("service", "recover", "shop_web", "old")
        check(p.get("old/pid") == "notes" and p.get("old/crash") == "", "the old container's files")


@long
def test_a_run_waits_for_a_dependency_that_starts():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service(healthcheck={"test": "sleep 6", "interval": "1s"}),
              web=service(depends_on={"db": {"condition": "service_healthy"}}))
        p.swarm("up", "--detach")
        run = ("stack", "run", "-T", "--entrypoint", "true", "web")
        check_in("Waiting", p.swarm(*run))
        check(c.hosts[0].live("shop_db"), "it has not waited")
        p.swarm("stack", "stop", "db")
        check("Waiting" not in p.swarm(*run), "it waits needlessly")


@long
def test_ended_tasks_do_not_keep_a_volume_that_can_be_undeleted():
    with Cluster(managers=1, workers=1) as c:
        p = shop(c)
        write(p, db=service("./data:/d"))
        p.swarm("up")
        sh(p, "db", "echo row >/d/rows")
        volume = p.swarm("volume", "risks", "-q").split()[0]
        standby(c, volume)
        p.swarm("stack", "stop")
        p.swarm("volume", "rm", volume, ok=False)
        p.swarm("stack", "start")
        write(p, db=service())
        p.swarm("up", "--yes")
        check_in("in use", p.swarm("volume", "rm", "--purge", volume, ok=False))
        wait_for("it is removed", lambda: "undelete" in p.swarm("volume", "rm", volume, ok=None), 15)


@long
def test_down_and_up_keep_unnamed_volumes_and_shared_addresses():
    with Cluster(managers=1, workers=1) as c:
        p, m = shop(c), c.hosts[0]
        m.swarm("network", "create", "-d", "overlay", "edge")
        p.put("compose.yml", json.dumps({"networks": {"edge": {"external": True}}, "services": {
            name: {**service("/d"), "networks": ["edge"]} for name in ("db", "web")}}))
        addresses = set()
        for count in range(1, 4):
            p.swarm("up")
            check(sh(p, "db", "echo -n x >>/d/f; cat /d/f") == "x" * count, "it will start empty")
            addresses.add(m.swarm("service", "inspect", "-f", "{{.Endpoint.VirtualIPs}}", "shop_web"))
            p.swarm("down")
            m.swarm("service", "create", "-d", "--network", "edge", "--entrypoint", "sleep 1d", IMAGE)
        check(len(addresses) == 1, addresses)


@long
def test_an_image_that_drops_its_volume_does_not_start_empty():
    with Cluster(managers=1) as c:
        p, db = shop(c), {**service(), "image": "localhost/db:1"}
        load_declaring(c, "/old")
        write(p, db=db)
        p.swarm("up")
        sh(p, "db", "echo row >/old/rows")
        load_declaring(c, "/new")
        check_in("without its data at /old", p.swarm("up", ok=False))
        check(sh(p, "db", "cat /old/rows") == "row", "the old version is gone")
        p.swarm("stack", "rollback", "shop")
        p.swarm("service", "rollback", "shop_db")  # the refused version is not the previous one
        p.swarm("down")
        check_in("without its data at /old", p.swarm("up", ok=False))
        p.swarm("service", "update", "--force", "shop_db", ok=False)
        p.swarm("service", "rollback", "shop_db", ok=False)
        write(p, db={**db, "volumes": ["/old"]})
        p.swarm("up")
        check(sh(p, "db", "cat /old/rows") == "row", "the advice is wrong")
        p.swarm("service", "rollback", "shop_db", ok=False)
        p.swarm("up")
        write(p, db={**db, "volumes": ["/old", "/more"]})
        p.swarm("up")
        p.swarm("stack", "rollback", "shop")
        db["deploy"]["labels"] = ["swarm.ephemeral=/old"]
        write(p, db=db)
        p.swarm("up", "--yes", "--accept", "data:shop_db")


@long
def test_a_refused_version_stays_refused_without_its_tasks():
    with Cluster(managers=1) as c:
        p = shop(c)
        c.hosts[0].swarm("update", "--task-history-limit", "0")
        load_declaring(c, "/old")
        write(p, db={**service(), "image": "localhost/db:1"})
        p.swarm("up")
        sh(p, "db", "echo row >/old/rows")
        p.swarm("service", "update", "--update-failure-action", "pause", "--image", IMAGE,
                "shop_db", ok=False)
        p.swarm("service", "rollback", "shop_db")
        time.sleep(12)  # until it has no fallback
        check(len(p.swarm("service", "ps", "-q", "shop_db").split()) == 1, "it has a history")
        check_in("without its data at /old", p.swarm("service", "rollback", "shop_db", ok=False))
        p.swarm("up")
        p.swarm("service", "update", "--env-add", "A=1", "shop_db")
        time.sleep(12)
        check_in("without its data at /old", p.swarm("stack", "rollback", "--to", "2", ok=False))
        p.swarm("stack", "rollback", "--to", "1")
        check(sh(p, "db", "cat /old/rows") == "row", "it has started over")


@long
def test_an_unnamed_mount_that_returns_finds_its_volume():
    with Cluster(managers=1, workers=1) as c:
        p = shop(c)
        c.hosts[0].swarm("update", "--task-history-limit", "0")
        write(p, db=service("/d"))
        p.swarm("up")
        sh(p, "db", "echo row >/d/rows")
        was, db = home(c, "shop_db"), service()
        db["deploy"]["labels"] = ["swarm.ephemeral=/d"]
        write(p, db=db)
        p.swarm("up", "--yes")
        crowd = ("--replicas", "3", "--constraint", "node.id==" + was.id)
        p.swarm("service", "create", *crowd, "--entrypoint", "sleep 1d", IMAGE)
        time.sleep(12)  # the earlier version is no fallback any more
        write(p, db=service("/d"))
        check("no longer uses" not in p.swarm("up"), "it advises to remove live data")
        check(sh(p, "db", "cat /d/rows") == "row", "it has started over")


@long
def test_a_restore_ends_when_its_service_runs():
    with Cluster(managers=1) as c:
        p = shop(c, {"rows": "monday"})
        write(p, db=service("./data:/d", healthcheck={"test": "sleep 2", "interval": "1s"}))
        p.swarm("up")
        backups.to_directory(c)
        p.swarm("cp", "rows", "db:/d")
        volume = p.swarm("volume", "ls", "-q").strip()
        p.swarm("volume", "backup", volume)
        sh(p, "db", "rm /d/rows")
        p.swarm("volume", "restore", volume)
        check_in("1/1", p.swarm("service", "ls"))
        check(sh(p, "db", "cat /d/rows") == "monday", "it is not restored")


@long
def test_status_names_replicas_that_share_a_host():
    with Cluster(managers=1, workers=1) as c:
        p, web = shop(c), service()
        web["deploy"]["replicas"] = 2
        write(p, web=web)
        p.swarm("node", "pause", c.hosts[1].name)
        p.swarm("up")
        p.swarm("node", "activate", c.hosts[1].name)
        p.swarm(*re.search("to spread them: swarm (.*)", p.swarm("status"))[1].split())
        check("spread" not in p.swarm("status"), "the advice is wrong")


@long
def test_it_tells_when_a_volume_hides_the_files_of_a_new_image():
    def up(page, built_at, mount="site:/www"):
        info = tarfile.TarInfo("www/a/page")
        info.size, info.mtime = len(page), built_at
        c.hosts[0].swarm("image", "load", "-q", stdin=archives.old_save(
            [(["localhost/site:1"], [registry.layer(), archives.tar([(info, page)])])]))
        p.put("compose.yml", json.dumps({"volumes": {"site": {}}, "services": {
            "web": {**service(mount), "image": "localhost/site:1"}}}))
        return "sees an older /www/a/page" in p.swarm("up")
    with Cluster(managers=1) as c:
        p = shop(c)
        check(not up(b"one", 1000) and not up(b"one", 2000), "the file is the same")
        check(up(b"two", 1000) and up(b"three", 3000), "it is silent")
        check(not up(b"three", 3000, "site:/www:nocopy"), "the advice does not work")
        sh(p, "web", "echo own >/www/a/page")
        check(not up(b"four", 4000), "the service has written it since")


@long
def test_it_tells_the_same_of_a_volume_that_the_image_declares():
    def up(page):
        with open(c.dir + "/layer.tar", "wb") as f:
            f.write(registry.layer([("www/page", page)]))
        p.swarm("image", "import", "-c", "VOLUME /www", f.name, "localhost/site:1")
        return "sees an older /www/page" in p.swarm("up")
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, web={**service(), "image": "localhost/site:1"})
        check(not up(b"one") and up(b"two"), "the warning")
