"""swarm up, and the levels of x-protect."""
import json
import os
import re
import time

import backups
from cluster import Cluster
from data import IMAGE, home, load, says
from node import check, check_in, long, of_stack_deploy, real_timeouts, wait_for
from project import Project, own_disks
from team import Team, tar
from team import service as team_service


def service(*volumes, **keys):
    return {"image": IMAGE, "entrypoint": ["sleep", "1000"], "stop_grace_period": "0s",
            "restart": "always", "volumes": list(volumes),
            "deploy": {"update_config": {"monitor": "100ms"}}, **keys}


def write(p, level=None, **services):
    top = {"x-swarm-meaning": "compose"} | ({} if level is None else {"x-protect": level})
    p.put("compose.yml", json.dumps({**top, "services": services}))


def shop(c, files=(), host=None):
    own_disks(c)
    load(c)
    return Project("shop", dict(files), host or c.hosts[0])


def sh(p, name, script):
    return p.swarm("exec", name, "sh", "-c", script).strip()


def mount_types(m, name):
    spec = m.ask("GET", "/services/" + name).json()["Spec"]
    return {x["Type"] for x in spec["TaskTemplate"]["ContainerSpec"]["Mounts"]}


@of_stack_deploy
def test_a_project_on_one_host():
    with Cluster(managers=1) as c:
        p = shop(c)
        p.put("compose.yml", json.dumps({"services": {"db": service("./data:/d", user="7")}}))
        check_in("is not deployed", p.swarm("status", ok=False))
        said = p.swarm("up")
        for text in ("the stack is down until the host returns", "no earlier version", "no backups are configured"):
            check_in(text, said)
        check(not re.search("held|converged|armed|epoch|is interpreted as", said), said)
        sh(p, "db", "echo good >/d/rows")
        check(not os.path.exists(p.path("data")), "the project's folder is unchanged")
        check_in("No problems", p.swarm("status"))
        p.swarm("logs", "db")
        check_in("swarm compose restart db", p.swarm("restart", "db", ok=False))

        write(p, db=service("./data:/d", user="7", environment={"VERSION": "2"}))
        check_in("--with-data", p.swarm("up"))
        sh(p, "db", "echo bad >/d/rows")
        p.swarm("rollback", "--with-data")
        check(sh(p, "db", "cat /d/rows") == "good", "the rows are back")

        check_in("swarm compose down", p.swarm("down", "-v", ok=False))
        p.swarm("down")
        p.deploy()
        check(sh(p, "db", "cat /d/rows") == "good", "any command finds the data")
        check(p.swarm("status", "--format", "{{.Protect}}") == "true\n", "and the level")
        p.swarm("down")
        write(p, db=service("./other:/d"))
        check_in("would start without the data", p.swarm("up", ok=False))
        p.swarm("up", "--yes")


def test_another_project_of_the_same_name_is_left_alone():
    with Cluster(managers=1) as c:
        p = shop(c)
        other = Project("other/shop", {}, c.hosts[0])
        for version in "12":
            write(p, db=service(container_name="a", profiles=["all"], environment={"V": version}))
            p.swarm("up", "--profile", "all")
        for services in ({"wiki": service()}, {"db": service(container_name="b")}):
            write(other, **services)
            for command in ("up", "down", "rollback"):
                check_in("may be a different project", other.swarm(command, ok=False))
        check(sh(p, "db", "echo $V") == "2", "the stack is unchanged")
        check("a different project" not in p.swarm("rollback"), "its own folder")
        for command in ("start", "deploy"):
            check_in("may be a different project", other.stack(command, "-d"))
        check_in("may be a different project", p.stack("rollback", "-d", "--to", "1"))
        other.swarm("down", "-p", "shop")


def test_a_project_from_another_directory_does_not_take_over_a_database():
    with Cluster(managers=1) as c:
        p, other = shop(c), Project("other/shop", {}, c.hosts[0])
        write(p, db=service(), web=service())
        p.swarm("up")
        write(other, db=service(), wiki=service())
        check_in("from another directory", other.swarm("up", ok=False))
        for project, names in (other, ["db"]), (other, ["db", "web", "wiki"]), (p, ["db", "wiki"]):
            write(project, **{name: service() for name in names})
            check("a different project" not in project.swarm("up", "--dry-run", ok=None), names)


@long
@of_stack_deploy
def test_a_folder_becomes_a_volume_with_each_row_and_goes_back():
    counts = ["sh", "-c", "trap exit TERM; while :; do echo x >>/d/log; usleep 20000; done"]
    services = {"db": service("./data:/d", entrypoint=counts, stop_grace_period="5s"),
                "web": service("./data/public:/www:ro")}
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        p = shop(c, {"data/large": "x" * 600000, "data/public/page": "hello"})
        write(p, **services)
        p.deploy()
        p.swarm("up")
        check_in('set "x-protect: true"', p.swarm("status", ok=None))
        write(p, True, **services)
        check_in("shop_web would keep using", p.swarm("up", "db", ok=False))
        check_in("swarm volume promote shop:./data", p.swarm("up"))
        check(mount_types(m, "shop_db") == mount_types(m, "shop_web") == {"volume"}, "volumes")
        original = p.get("data/log")
        point = p.stack("point", "ls", "-q").split()[-1]
        m.swarm("volume", "clone", "--point", point, "/mnt/shop/data", "carried")
        with open(f"{m.root}/volumes/carried/_data/log") as f:
            check(f.read() == original, "the copy is from after the last write")
        check(sh(p, "web", "cat /www/page") == "hello", "a path within it")

        sh(p, "db", "echo new >/d/rows")
        p.swarm("rollback")
        check(mount_types(m, "shop_db") == {"bind"} and p.get("data/rows") == "new\n", "carried back")
        sh(p, "db", "echo newer >/d/rows")
        p.swarm("up")
        m.swarm("volume", "move", "shop_data.dir", worker.name)
        write(p, False, **services)
        p.swarm("up")
        check(home(c, "shop_db") is worker and mount_types(m, "shop_db") == {"bind"}, "a folder")
        check(sh(p, "db", "cat /d/rows") == "newer", "on the host that had the volume")
        check(home(c, "shop_web") is worker, "with the path within it")
        says(m, "No problems", "problems")


@long
@of_stack_deploy
def test_a_carry_that_fails_takes_the_change_back():
    db = service("./data:/d", stop_grace_period="10s",
                 entrypoint=["sh", "-c", "trap '' TERM; while :; do sleep 1; done"])
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c)
        write(p, db=db)
        p.deploy()
        sh(p, "db", "echo kept >/d/rows")
        write(p, True, db=db)
        p.swarm("up", "-d")
        p.swarm("rollback", "--cancel")
        wait_for("the folder is in use", lambda: mount_types(m, "shop_db") == {"bind"})
        m.wait_running("shop_db", 1)
        check(sh(p, "db", "cat /d/rows") == "kept", "its rows")
        check("shop_data.dir" not in m.swarm("volume", "ls"), "no empty volume was made")
        p.swarm("down")
        check_in("deploy once more", p.swarm("up"))
        check(sh(p, "db", "cat /d/rows") == "kept", "a removed stack finds its folder")


@long
@real_timeouts
def test_a_dead_host_loses_no_more_than_the_summary_says():
    stamps = ["sh", "-c", "while :; do date +%s >>/d/log; sleep 1; done"]
    with Cluster(managers=3) as c:
        files = {"conf/a": "one", "app.ini": "one", "site/page": "one"}
        p = shop(c, files)
        write(p, "failover", db=service("./data:/d", "./conf:/conf", "./app.ini:/app.ini",
                                        "./site:/site:ro", entrypoint=stamps))
        p.swarm("up")
        reported = wait_for("a standby", lambda: re.search(
            r"db: fails over automatically; may lose (\d+)s", p.swarm("status", ok=None)))
        dead = home(c, "shop_db")
        m = next(h for h in c.hosts if h is not dead)
        q = Project("shop", {"compose.yml": p.get("compose.yml"), **dict.fromkeys(files, "two")}, m)
        wait_for("more rows than may be lost",
                 lambda: int(sh(q, "db", "wc -l </d/log")) > int(reported[1]), 120)
        died = time.time()  # power_off() returns long after the last write on a busy machine
        dead.power_off()
        c.leader([h for h in c.hosts if h is not dead])
        wait_for("the takeover", lambda: [t for t in m.live("shop_db") if t["NodeID"] != dead.id], 120)
        last = max(t for t in map(int, sh(q, "db", "cat /d/log").split()) if t <= died)
        check(died - last <= int(reported[1]), f"{died - last} s are lost; it said: {reported[0]}")
        q.swarm("up")
        check(sh(q, "db", "cat /conf/a /app.ini /site/page") == "two" * 3, "changes arrive there")
        sh(q, "db", "echo own >/conf/a")
        q.put("conf/a", "three")
        check_in("a service have changed ./conf/a", q.swarm("up", ok=False))
        check_in("./conf is not copied", q.swarm("up", "--accept", "data:files"))
        check(sh(q, "db", "cat /conf/a") == "own", "what a container wrote stays")


@long
def test_a_target_gives_a_backup_and_a_drill():
    with Cluster(managers=1, workers=1) as c:
        m, p = c.hosts[0], shop(c)
        write(p, db=service("./data:/d"))
        p.swarm("up")
        sh(p, "db", "echo saved >/d/rows")
        backups.to_directory(c)
        wait_for("a drill", lambda: any("GoodAt" in d for d in m.ask("GET", "/drills").json()), 240)
        check_in("restores the latest backup", p.swarm("status"))
        lacks = set(re.findall(r"production/([\w-]+)", m.swarm("doctor", "--production", ok=False)))
        check(not lacks & {"backups", "drills", "standbys", "restore-points"}, str(lacks))
        write(p, db=service("./data:/d", "/mnt/media:/media"))
        p.swarm("up")
        check_in("folder /mnt/media is a bind mount", p.swarm("status"))


@long
@real_timeouts
def test_a_restore_point_that_cannot_be_made_stops_the_deployment():
    with Cluster(managers=1, workers=1) as c:
        p, worker = shop(c), c.hosts[1]
        db = service("./data:/d")
        db["deploy"]["placement"] = {"constraints": ["node.role==worker"]}
        write(p, db=db, web=service())
        check_in("there is no standby", p.swarm("up"))
        wait_for("the problem", lambda: "standby-missing" in p.swarm("problems", ok=None), 60)
        worker.power_off()
        says(c.hosts[0], "Down", "node", "ls")
        write(p, db=db, web=service(environment={"VERSION": "2"}))
        check_in("cannot get a restore point", p.swarm("up", "web", ok=False))
        said = p.swarm("up", "web", "--accept", "data:restore-point")
        check("Accepted: data:restore-point\n" in said and "cannot get" not in said, said)
        check_in("data is not restored", said)


@long
def test_a_deployer_ships_and_previews_a_project_with_paths():
    def archive(text):
        return tar({"conf/a": text, "compose.yaml": json.dumps({
            "x-swarm-meaning": "compose",
            "services": {"db": team_service(volumes=["./data:/d", "./conf:/conf"])}})})

    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop", "--preview", "shop")
        m.swarm("up", "--archive", "-", "-p", "shop", stdin=archive("one"))
        m.swarm("exec", "shop_db", "sh", "-c", "printf rows >/d/rows")
        check_in("If this version is bad", ci.ssh("up --archive - -p shop", stdin=archive("two")))
        ci.ssh("stack deploy --archive - --data-from shop shop-preview-1", stdin=archive("three"))
        for name, want in (("shop_db", "rowstwo"), ("shop-preview-1_db", "rowsthree")):
            check(m.swarm("exec", name, "cat", "/d/rows", "/conf/a") == want, name)
        ci.ssh("status -p bank", 1)


@long
def test_a_project_keeps_its_mode_after_down():
    with Cluster(managers=1) as c:
        p = shop(c)
        p.put("compose.yml", json.dumps({"services": {"db": service("data:/d")}, "volumes": {"data": {}}}))
        p.swarm("compose", "up", "-d")
        for top, is_compose in ({}, True), ({"x-swarm-meaning": "stack"}, False):
            p.swarm("compose", "down")
            p.put("compose.yml", json.dumps({**json.loads(p.get("compose.yml")), **top}))
            p.stack("deploy", "shop")
            labels = c.hosts[0].ask("GET", "/services/shop_db").json()["Spec"]["Labels"]
            check(("swarm.meaning" in labels) == is_compose, labels)


@long
def test_a_script_that_fails_runs_once_and_a_server_again():
    def fails(name, first="", **keys):
        return {"image": IMAGE, "volumes": ["./data:/d"], "stop_grace_period": "0s", **keys,
                "entrypoint": ["sh", "-c", f"echo run >>/d/{name}; {first} exit 1"]}

    def runs(name):
        return len(sh(p, "db", f"cat /d/{name}").split())

    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service("./data:/d"), script=fails("script"), retried=fails("retried", restart="on-failure"),
              server=fails("server", "httpd -p 8000; sleep 2;"))
        p.swarm("compose", "up", "-d", ok=False)
        wait_for("the others run again", lambda: min(runs("retried"), runs("server")) >= 3)
        check(runs("script") == 1, "the script has repeated its side effects")
        check_in("shop_script.1 failed, and its restart policy does not", p.swarm("problems", ok=None))


@long
def test_down_with_volumes_deletes_the_directories_of_a_preview_only():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service("./data:/d"))
        p.swarm("compose", "up", "-d")
        for day, downs in ("monday", [["-v"]]), ("tuesday", [[], ["-v"]]), ("friday", []):
            sh(p, "db", f"echo {day} >/d/rows")
            p.stack("deploy", "--data-from", "shop", "trial")
            check(c.hosts[0].swarm("exec", "trial_db", "cat", "/d/rows") == day + "\n", "it is outdated")
            for flags in downs:
                p.swarm("compose", "-p", "trial", "down", *flags)
        for flags in ["down", "-v"], ["down", "-v"], ["up", "-d"]:
            p.swarm("compose", *flags)
        check(sh(p, "db", "cat /d/rows") == "friday", "a real project has lost its directory")


def test_a_preview_says_that_it_gets_the_variables_of_production():
    project = tar({".env": "KEY=live", "test.env": "KEY=test", "compose.yaml": json.dumps({
        "x-swarm-meaning": "compose", "volumes": {"data": {}},
        "services": {"db": team_service(volumes=["data:/d"], environment=["KEY=${KEY}"])}})})
    with Team() as c:
        def deploy(*words):
            return c.hosts[0].swarm("stack", "deploy", "--archive", "-", *words, stdin=project,
                                    stderr=True)
        check("no outside access" not in deploy("shop"), "production is isolated")
        check_in("the variable KEY of one_db has a value of shop", deploy("--data-from", "shop", "one"))
        check("no outside access" not in deploy("--data-from", "shop", "--env-file", "test.env", "two"),
              "it has its own")


@long
@of_stack_deploy
def test_no_other_checkout_or_command_takes_data_away():
    db = service("./data/db:/d")
    with Cluster(managers=1) as c:
        p = shop(c, {"data/db/README": "one", "data/db/photo": "a customer"})
        p.put("compose.yml", json.dumps({"services": {"db": db}}))
        p.track()
        p.swarm("up")
        os.remove(p.path("data/db/photo"))
        p.swarm("up")
        check(sh(p, "db", "ls /d") == "README", "a deletion follows the project")
        p.swarm("rollback")
        check(sh(p, "db", "cat /d/photo") == "a customer", "a rollback restores the file")
        p.swarm("up")
        sh(p, "db", "echo own >/d/README")
        check("README" not in p.swarm("up"), "without an edit, there is no conflict")
        p.swarm("down")
        check_in("because the stack was deployed that way",
                 p.stack("deploy", "-q", "--resolve-image", "never"))
        check(sh(p, "db", "cat /d/README") == "own", "a stack file finds the volume")
        write(p, db=db, dump=service("./data:/all:ro"))
        check_in("would not contain the data of ./data/db", p.swarm("up", ok=False))
        write(p, wiki=db)
        check_in("may be a different project", p.swarm("up", ok=False))


def test_up_says_once_that_a_list_does_not_wait_for_health():
    sick = service(healthcheck={"test": "exit 1", "start_period": "1h"})
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, queue=sick, cache=service(), web=service(depends_on=["queue", "cache"]))
        said = p.swarm("up", "-d")
        check_in("does not wait until queue is healthy", said)
        check("until cache" not in said, said)
        c.hosts[0].wait_running("shop_web", 1)
        check("does not wait" not in p.swarm("up", "-d"), "it is said again")


@long
def test_another_project_is_sent_from_a_folder_to_its_volume():
    with Cluster(managers=1) as c:
        p, other = shop(c), Project("report", {}, c.hosts[0])
        write(p, db=service("./data:/d"))
        p.swarm("up")
        sh(p, "db", "echo row >/d/rows")
        for mount in "../shop/data:/d", "../shop/data/part:/d:ro", p.path("data") + ":/d":
            write(other, app=service(mount))
            check_in('mount the external volume "shop_data.dir"', other.swarm("up", "--dry-run", ok=False))
        other.put("compose.yml", json.dumps({"services": {"app": service("shop_data.dir:/d:ro")},
                                             "volumes": {"shop_data.dir": {"external": True}}}))
        other.swarm("up")
        check(sh(other, "app", "cat /d/rows") == "row", "the advice is wrong")


def test_a_level_stands_for_the_labels_that_others_need():
    with Cluster(managers=1) as c:
        p = shop(c)
        for level, label, value, refusal in [
                ("failover", "max-loss", "40s", ""), ("failover", "lease", "5s", ""),
                (True, "standby.every", "30s", ""), (True, "on-loss", "standby", ""),
                (True, "max-loss", "40s", "no effect alone"),
                ("failover", "standby.every", "1h", "would be older"),
                (False, "standby.every", "30s", "no effect alone")]:
            p.put("compose.yml", json.dumps({
                "x-protect": level, "services": {"db": service("rows:/d")},
                "volumes": {"rows": {"labels": {"swarm." + label: value}}}}))
            check_in(refusal or "is created", p.swarm("up", "--dry-run", ok=False))
