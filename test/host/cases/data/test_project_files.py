"""The project's writable files follow the project, file by file."""
import json
import os
import shutil

import releases
from cluster import Cluster
from node import SWARM, check, check_in, long, real_timeouts
from remedies import by_hand, follows
from test_large_files import live, noise
from test_up import mount_types, service, sh, shop, write


def test_files_follow_the_project_and_a_conflict_offers_choices():
    files = {"app/code": "1", "app/old": "1", "app/users": "ann", "app/db/control": "1", "app/db/table": "1"}
    with Cluster(managers=1) as c:
        p = shop(c, files)
        write(p, web=service("./app:/app"))
        p.swarm("up")
        sh(p, "web", "cd /app; echo -n bob >users; echo -n own >db/control")
        p.put("app/code", "2")
        p.put("app/new", "2")
        os.remove(p.path("app/old"))
        check_in("deleted: ./app/old", p.swarm("up"))
        check(sh(p, "web", "cd /app; cat code new users; test ! -e old") == "22bob", "the merge")
        p.swarm("rollback")
        check(sh(p, "web", "cd /app; cat code old users; test ! -e new") == "11bob", "the rollback")

        for name in "users", "db/control", "db/table":
            p.put("app/" + name, "3")
        check_in("./app/db/control, ./app/users", p.swarm("up", ok=False))
        check(sh(p, "web", "cat /app/code /app/db/table") == "11", "a conflict has changed files")
        check_in("If no database is involved", p.swarm("up", "--accept", "keep:conflicts", ok=False))
        p.swarm("up", "--accept", "keep:./app/db", "--accept", "keep:./app/users")
        check(sh(p, "web", "cd /app; cat code users db/*") == "2bobown1", "the choices")
        before = live(c.hosts[0])
        p.put("app/db/table", "4")
        p.swarm("up")
        check(live(c.hosts[0]) == before, "the choice is not remembered")


@long
def test_the_first_copy_is_exact_and_another_checkout_changes_nothing():
    files = {"data/wiki/.git/HEAD": "main", "data/wiki/page": "text", "data/modules/big": "x", "plugins/.gitkeep": ""}
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, files)
        os.mkdir(p.path("uploads"))
        os.chmod(p.path("uploads"), 0o777)
        os.chmod(p.path("data/wiki/page"), 0o660)
        os.utime(p.path("data/wiki/page"), (1000, 1000))
        os.link(p.path("data/wiki/page"), p.path("data/same"))
        p.put("data/tool", "#!/bin/sh")
        os.chmod(p.path("data/tool"), 0o4755)
        write(p, web=service("./data:/d", "/d/modules", "./uploads:/uploads", "./plugins:/plugins:ro"))
        p.swarm("up")
        check(sh(p, "web", "busybox stat -c '%a %Y' /d/wiki/page; busybox stat -c %a /uploads; cat /d/wiki/.git/HEAD")
              .split() == ["660", "1000", "777", "main"], "modes, times or the repository are lost")
        check(sh(p, "web", "busybox stat -c %h /d/same; busybox stat -c %a /d/tool").split() == ["2", "4755"],
              "the hard link or the setuid bit is lost")
        check(not os.listdir(m.root + "/volumes/shop_data.dir/_data/modules"), "hidden files were sent")
        check(mount_types(m, "shop_web") == {"volume"}, "an empty directory ties the service to its host")
        before = live(m)
        os.chmod(p.path("data/wiki/page"), 0o644)
        os.utime(p.path("data/wiki/page"))
        os.remove(p.path("data/same"))
        p.put("data/same", "text")
        p.swarm("up")
        check(live(m) == before, "a new checkout has replaced the task")


@long
@follows("files-not-updated")
def test_a_conflict_of_a_rollback_is_a_problem_and_its_resolution_arrives():
    with Cluster(managers=1) as c:
        p = shop(c, {"app/code": "1", "app/conf": "1", "app/photos/a": "1"})
        write(p, web=service("./app:/app"))
        p.swarm("up")
        for name in "code", "conf":
            p.put("app/" + name, "2")
        p.swarm("up")
        sh(p, "web", "echo -n own >/app/conf; : >/app/photos/b")
        check_in("project files were not updated", p.swarm("rollback", ok=False))
        with by_hand(c.hosts[0], "files-not-updated", "deploy again"):
            for name in "code", "conf":
                p.put("app/" + name, "3")
            check_in("--accept keep:./app/conf", p.swarm("up", ok=False))
            p.swarm("up", "--accept", "data:files")
        check(sh(p, "web", "cat /app/code; echo -n 3 >/app/conf") == "2", "a part has arrived")
        p.swarm("up")
        check(sh(p, "web", "cat /app/code") == "3", "the rest has not arrived")
        p.swarm("problems")
        shutil.rmtree(p.path("app/photos"))
        check_in("./app/photos is missing or empty here", p.swarm("up"))
        sh(p, "web", "cat /app/photos/a")


@long
def test_swarm_compose_mounts_the_real_paths_of_a_project_on_its_host():
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"site/page": "1"})
        project = {"volumes": {"db": {}}, "services": {"web": service("./site:/site:ro", "./data:/d", "db:/db")}}
        p.put("compose.yml", json.dumps({"x-swarm-meaning": "compose", **project}))
        p.swarm("compose", "up", "-d")
        before = live(m)
        p.put("site/page", "2")
        check(sh(p, "web", "echo -n rows >/d/f; cat /site/page") == "2" and p.get("data/f") == "rows", "copies")
        check_in("swarm.protect:true", m.swarm("service", "inspect", "-f", "{{.Spec.Labels}}", "shop_web"))
        p.swarm("up")
        check(live(m) == before, "another command has changed the stack")
        p.put("compose.yml", json.dumps({"x-swarm-meaning": "compose", "x-protect": True, **project}))
        p.swarm("compose", "up", "-d")
        check(mount_types(m, "shop_web") == {"volume"} and sh(p, "web", "cat /d/f") == "rows", "the protection")


@long
@real_timeouts
def test_the_first_deployment_after_an_upgrade_replaces_nothing():
    """Release 0.5.0 did not copy the mode 777, and did copy hidden directories."""
    files = {"small/page": "1", "large/film": noise(1), "site/modules/x": "x", "films/modules/x": noise(1)}
    with Cluster() as c:
        m = releases.cluster(c, ["0.5.0"])
        p = shop(c, files)
        for path in "small", "large", "large/film":
            os.chmod(p.path(path), 0o777)
        write(p, web=service("./small:/small", "./large:/large", "./site:/site:ro", "/site/modules",
                             "./films:/films:ro", "/films/modules"))
        p.program = m.program
        p.swarm("up")
        before, p.program = live(m), SWARM
        releases.change(c, m)
        for _ in range(2):
            said = p.swarm("up")
            check(live(m) == before, said)
        check_in("./large has permissions that earlier releases did not copy", said)
        p.put("large/film", noise(2))
        p.swarm("up")
        check(sh(p, "web", "busybox stat -c %a /large /large/film").split() == ["777"] * 2, "the modes")
        before = live(m)
        p.swarm("up")
        check(live(m) == before, "an unchanged project has replaced the task")
