"""The project's writable files follow the project, file by file."""
import json
import os
import shutil
import subprocess

import frozen
from cluster import Cluster
from data import load, says
from node import check, check_in, long, real_timeouts
from project import Project, own_disks
from remedies import by_hand, follows
from test_large_files import live
from test_up import mount_types, service, sh, shop, write

LARGE = "too large for a secret, but small in an archive\n" * 25000


def test_files_follow_the_project_and_a_conflict_offers_choices():
    files = {"app/code": "1", "app/old": "1", "app/users": "ann", "app/db/control": "1", "app/db/table": "1"}
    with Cluster(managers=1) as c:
        p = shop(c, files)
        write(p, web=service("./app:/app"))
        p.track()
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


def git(p, *args):
    p.host.inside("git", "-C", p.folder, "-c", "user.name=a", "-c", "user.email=a@localhost", *args)


def clone_in_place(p):
    p.host.inside("sh", "-ec", 'mv "$0" "$0.old"; git clone -q "$0.old" "$0"; rm -r "$0.old"', p.folder)


def up(p, *args, **how):
    return p.swarm("compose", "up", "-d", *args, **how)


@long
def test_a_fresh_checkout_deletes_only_what_git_has_tracked():
    with Cluster(managers=1) as c:
        p = shop(c, {".gitignore": "*.jpg", "www/page": "1", "www/old": "1", "www/a.jpg": "1", "www/b.jpg": "1"})
        write(p, True, web=service("./www:/www"))
        git(p, "init")
        git(p, "add", ".")
        git(p, "commit", "-m", "first")
        up(p)
        os.remove(p.path("www/b.jpg"))
        check_in("did not track them: ./www/b.jpg", up(p))
        git(p, "rm", "www/old")
        git(p, "commit", "-m", "second")
        clone_in_place(p)
        check_in("did not track them: ./www/a.jpg", up(p))
        check(sh(p, "web", "ls /www").split() == ["a.jpg", "b.jpg", "page"], "the files")
        before = live(c.hosts[0])
        clone_in_place(p)
        up(p)
        check(live(c.hosts[0]) == before, "another checkout has replaced the task")
        p.swarm("rollback")
        check(sh(p, "web", "ls /www").split() == ["a.jpg", "b.jpg", "old", "page"], "the rollback")


def checkout(c, files):
    """Returns a project whose client is the program of the first host."""
    own_disks(c)
    p = Project("shop", files, c.hosts[0])
    p.program = c.hosts[0].program
    return p


def wait_web(m):
    says(m, "is up", "exec", "shop_web", "echo", "is", "up")
    m.wait_running("shop_web")


def git_checkout(c):
    p = checkout(c, {"www/page": "1", "www/old": "1", "www/a.jpg": "1"})
    write(p, True, web=service("./www:/www"))
    git(p, "init")
    git(p, "add", ".")
    git(p, "commit", "-m", "first")
    return p


def files_of_a_checkout(c):
    load(c)
    up(git_checkout(c))


@long
def test_git_history_decides_about_the_files_of_an_earlier_release():
    with frozen.cluster("0.6.0", files_of_a_checkout) as (c, _):
        m, p = c.hosts[0], git_checkout(c)
        wait_web(m)
        p.put(".gitignore", "*.jpg")
        git(p, "add", ".gitignore")
        git(p, "rm", "www/old", "www/a.jpg")
        git(p, "commit", "-m", "second")
        check_in("deleted: ./www/old;", up(p))
        check(sh(p, "web", "ls /www").split() == ["a.jpg", "page"], "the files")


@long
def test_a_generated_file_is_fetched_edited_and_deployed():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, True, web=service("./files:/data", entrypoint=[], command=["sleep", "1000"]))
        p.variables = ["XDG_CONFIG_HOME=/mnt/config"]
        p.put("files/notes", "mine")
        p.swarm("compose", "run", "--rm", "web", "sh", "-c",
                "cd /data; echo -n sqlite >conf; echo -n 1 >rows; mkdir empty; echo -n theirs >notes")
        p.put("files/conf", "blind")
        check_in("--accept replace:conflicts", up(p, ok=False))
        check_in("2 files was moved to", p.swarm("compose", "fetch", "files"))
        check(p.get("files/conf") == "sqlite" and p.get("files/notes") == "theirs", "the fetched files")
        p.put("files/conf", "postgres")
        p.swarm("compose", "run", "--rm", "web", "sh", "-c", "echo -n 2 >/data/rows")
        up(p)
        check(sh(p, "web", "cd /data; cat conf rows; echo -n own >conf") == "postgres2", "the edit")
        p.swarm("compose", "down")
        p.put("files/conf", "mysql")
        up(p, ok=False)
        up(p, "--accept", "replace:conflicts")
        check(sh(p, "web", "cat /data/conf; echo -n later >/data/conf") == "mysql", "the replacement")
        p.swarm("compose", "restart")
        p.swarm("compose", "down")
        p.swarm("compose", "fetch", "files/conf")
        check(p.get("files/conf") == "later", "a restart has replaced the file again")
        check_in("no writable copy", p.swarm("compose", "fetch", "other", ok=False))


@long
def test_run_and_one_service_get_new_files_and_leave_the_others_alone():
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"conf/a": "1", "app/code": "1"})
        both = service("./conf:/conf:ro", "./app:/app", entrypoint=[], command=["sleep", "1000"])
        write(p, True, web=both, db=both)
        up(p)
        before = live(m)
        for name in "conf/a", "app/code":
            p.put(name, "2")
        check_in("22", p.swarm("compose", "run", "--rm", "web", "cat", "/conf/a", "/app/code"))
        check(live(m) == before, "run has replaced a task")
        check_in("shop_db also uses a file", up(p, "web"))
        p.swarm("compose", "restart", "db")
        read = "cat /conf/a /app/code"
        check((sh(p, "web", read), sh(p, "db", read)) == ("22", "12"), "one service")
        p.swarm("rollback")
        check((sh(p, "web", read), sh(p, "db", read)) == ("11", "11"), "the rollback")
        up(p)
        check((sh(p, "web", read), sh(p, "db", read)) == ("22", "22"), "all services")


@long
def test_no_edit_is_dropped_while_a_folder_becomes_a_volume():
    def deploy(level, **how):
        write(p, level, web=service("./app:/app"))
        return p.swarm("up", "--archive", archive(), "-p", "shop", **how)

    def archive():
        m.inside("tar", "-C", p.folder, "-cf", "/mnt/shop.tar", ".")
        return "/mnt/shop.tar"

    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"app/conf": "1", "app/rows": "1"})
        deploy(False)
        sh(p, "web", "echo -n own >/app/rows")
        p.put("app/conf", "2")
        check_in("./app/conf cannot be updated while", deploy(True, ok=False))
        deploy(False)
        deploy(True)
        check(mount_types(m, "shop_web") == {"volume"} and sh(p, "web", "cat /app/conf /app/rows") == "2own", "carried")


@long
def test_a_root_container_gets_the_files_of_the_projects_owner():
    with Cluster(managers=1) as c:
        p = shop(c, {"books/a": "1", "keys/key": "1", "keys/public": "1"})
        os.mkdir(p.path("empty"))
        os.chmod(p.path("keys/key"), 0o600)
        write(p, True, web=service("./books:/books", "./empty:/empty", "./keys:/keys:ro"),
              weak=service("./keys:/keys:ro", cap_drop=["ALL"]))
        subprocess.run(["chown", "-R", "1000:1001", p.path("")], check=True)
        up(p)
        check(sh(p, "web", "busybox stat -c %u:%g /books /books/a /empty /keys/key /keys/public").split() ==
              ["1000:1001"] * 4 + ["0:0"], "the owners")
        sh(p, "weak", "cat /keys/key")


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
    with Cluster(managers=1, workers=1) as c:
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
        p.put("data/large", "x" * 600000)
        with by_hand(m, "standby-missing", "x-protect: true") as problem:
            check(problem["Name"].endswith("/data"), problem)
            p.put("compose.yml", json.dumps({"x-swarm-meaning": "compose", "x-protect": True, **project}))
            p.swarm("compose", "up", "-d")
        check(mount_types(m, "shop_web") == {"volume"} and sh(p, "web", "cat /d/f") == "rows", "the protection")


def project_with_modes(c, film):
    p = checkout(c, {"small/page": "1", "large/film": LARGE + film, "site/modules/x": "x",
                     "films/modules/x": LARGE})
    for path in "small", "large", "large/film":
        os.chmod(p.path(path), 0o777)
    write(p, web=service("./small:/small", "./large:/large", "./site:/site:ro", "/site/modules",
                         "./films:/films:ro", "/films/modules"))
    return p


def files_without_modes(c):
    load(c)
    project_with_modes(c, "first").swarm("up")


@long
@real_timeouts
def test_the_files_of_0_5_get_their_modes_and_then_stay():
    """Release 0.5.0 did not copy the mode 777, and did copy hidden directories."""
    with frozen.cluster("0.5.0", files_without_modes) as (c, _):
        m, p = c.hosts[0], project_with_modes(c, "first")
        wait_web(m)
        p.swarm("up")
        before = live(m)
        said = p.swarm("up")
        check(live(m) == before, said)
        check(sh(p, "web", "cat /small/page; busybox tail -n 1 /large/film") == "1first", "the files")
        p.put("large/film", LARGE + "second")
        p.swarm("up")
        check(sh(p, "web", "busybox stat -c %a /large /large/film").split() == ["777"] * 2, "the modes")
        before = live(m)
        p.swarm("up")
        check(live(m) == before, "an unchanged project has replaced the task")


def plain_directory(c):
    p = checkout(c, {"conf/main": "1", "conf/upload": "1"})
    write(p, True, web=service("./conf:/conf"))
    return p


def a_file_added_later(c):
    load(c)
    p = plain_directory(c)
    p.deploy()
    p.put("conf/later", "2")
    p.deploy()


@long
@real_timeouts
def test_a_directory_outside_of_git_deletes_what_it_added_under_0_6():
    with frozen.cluster("0.6.0", a_file_added_later) as (c, _):
        p = plain_directory(c)
        wait_web(c.hosts[0])
        check(sh(p, "web", "ls /conf").split() == ["later", "main", "upload"], "the files")
        p.deploy()
        check(sh(p, "web", "ls /conf").split() == ["main", "upload"], "the addition is deleted")
        os.remove(p.path("conf/upload"))
        p.deploy()
        check(sh(p, "web", "ls /conf").split() == ["main", "upload"], "the first copy stays")
