"""Files of a project that are too large for a secret."""
import hashlib
import json
import os
import re
import shutil

import backups
from cluster import Cluster
from data import home, load, says
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from project import Project, own_disks
from team import Team, tar
from team import service as team_service
from test_disk import Small
from test_remote_api import sshd
from test_up import service, sh, shop, write
from test_volumes import own_run

MB = 1 << 20


def noise(megabytes):
    return os.urandom(megabytes * MB // 2).hex()


def md5(text):
    return hashlib.md5(text.encode()).hexdigest()


def md5_in(p, name, path):
    return sh(p, name, f"busybox md5sum {path}").split()[0]


def live(m):
    return {t["ID"] for t in m.tasks() if t["DesiredState"] == "running"}


def test_large_files_arrive_and_then_only_their_changes():
    files = {"site/film": noise(8), "site/page": "one", "site/empty": "", "site/key": "private",
             "site/bin/hello": "#!/bin/sh\necho hello\n", "data/dump": noise(2), "model": noise(1)}
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, files)
        os.chmod(p.path("site/key"), 0o600)
        os.symlink("page", p.path("site/link"))
        write(p, web=service("./site:/site:ro", "./data:/d", "./model:/model:ro", user="7"))
        p.swarm("up", "--dry-run", ok=None)
        check("files.invalid" not in m.swarm("image", "ls"), "a dry run has sent files")
        check_in("Sent ./site: 8.", p.swarm("up"))
        for path, there in ("site/film", "/site/film"), ("data/dump", "/d/dump"), ("model", "/model"):
            check(md5_in(p, "web", there) == md5(files[path]), path)
        check(sh(p, "web", "cd /site; bin/hello; cat link empty key; : >/d/own") == "hello\noneprivate", "all")
        check(int(sh(p, "web", "busybox stat -c %Y /site/page")) > 0, "a cache would keep an old page")

        before = live(m)
        os.utime(p.path("site/film"), (1, 1))
        check("Sent" not in p.swarm("up") and live(m) == before, "the same files are a change")
        p.put("site/page", "two")
        p.put("data/dump", noise(1))
        check(re.search(r"Sent ./site: [\d.]+kB of", p.swarm("up")), "the film has travelled again")
        check(sh(p, "web", "cat /site/page /d/own") == "two", "the new page")
        check(md5_in(p, "web", "/d/dump") == md5(p.get("data/dump")), "the new dump")
        newer = sh(p, "web", "busybox stat -c %y /site/page")
        p.swarm("rollback")
        check(sh(p, "web", "cat /site/page") == "one", "the old page")
        check(sh(p, "web", "busybox stat -c %y /site/page") > newer, "a cache would keep the bad page")

        sh(p, "web", "echo own >>/d/dump")
        check_in("a service have changed ./data/dump", p.swarm("up", ok=False))
        os.mkfifo(p.path("data/pipe"))
        check_in("not copied, such as ./data/pipe", p.swarm("up", "--accept", "keep:conflicts"))
        check(sh(p, "web", "busybox tail -c 4 /d/dump") == "own", "the service's dump")
        p.put("data/a\nb", "mine")
        sh(p, "web", "echo theirs >'/d/a\nb'")
        check_in("a service have changed './data/a'$'\\012''b'", p.swarm("up", ok=False))


@long
def test_many_files_come_from_a_laptop():
    files = {f"src/{i % 50}/{i}": str(i) for i in range(3000)}
    with own_run(), Cluster(managers=1, workers=1) as c, sshd(c.hosts[0]) as commands:
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        p = Project("shop", files, door="ssh://box")
        write(p, web=service("./src:/src"))
        p.track()
        p.deploy()
        check(sh(p, "web", "busybox find /src -type f ! -name '.swarm-*' | wc -l") == "3000", "all files")
        p.put("src/7/7", "new")
        os.remove(p.path("src/8/8"))
        p.deploy()
        check(sh(p, "web", "cat /src/7/7; test ! -e /src/8/8") == "new", "the changes")
        write(p, True, web=service("./src:/src"))
        p.swarm("up")
        p.put("src/7/7", "protected")
        p.swarm("up")
        check(sh(p, "web", "cat /src/7/7") == "protected", "a change of the volume")


@long
@real_timeouts
def test_large_files_outlive_their_host_and_are_in_the_drill():
    film = noise(2)
    with Cluster(managers=3) as c:
        dead, m = c.hosts[:2]
        p = shop(c, {"site/film": film})
        db = service("./site:/site:ro", "./data:/d")
        db["deploy"]["placement"] = {"constraints": [f"node.hostname=={m.name}"]}
        write(p, web=service("./site:/site:ro"))
        p.swarm("up")
        dead.power_off()
        c.leader(c.hosts[1:])
        m.swarm("service", "update", "-q", "--replicas", "2", "--force", "shop_web")
        q = Project("shop", {"site/film": film}, m)
        write(q, web=service("./site:/site:ro"), db=db)
        check(md5_in(q, "shop_web.1", "/site/film") == md5_in(q, "shop_web.2", "/site/film") == md5(film), "both")
        dead.boot()
        q.swarm("up")
        sh(q, "db", "echo rows >/d/rows")
        backups.to_directory(c)
        wait_for("a drill", lambda: any("GoodAt" in d for d in m.ask("GET", "/drills").json()), 240)
        says(m, "files.invalid/shop-site", "problems", "--all")
        check(home(c, "shop_db") is m, "it runs")


@long
def test_a_deployer_sends_large_files_in_an_archive_and_gets_no_others():
    def archive(film, **more):
        web = team_service(volumes=["./site:/site:ro"], **more)
        return tar({"site/film": film, "site/other": other, "compose.yaml": json.dumps({"services": {"web": web}})})
    other = noise(4)
    with Team() as c:
        m = c.hosts[0]
        for stack in "shop", "bank":
            m.swarm("up", "--archive", "-", "-p", stack, stdin=archive(noise(2)))
        ci = c.user("ci", "deployer", "--stack", "shop")
        for film in noise(2), noise(2):
            ci.ssh("stack diff --archive - shop", 2, archive(film))
            said = ci.ssh("up --archive - -p shop", stdin=archive(film))
            check(md5_in(m, "shop_web", "/site/film") == md5(film), "the film")
        check_in("Sent ./site: 2.", said)
        theirs = m.ask("GET", "/services/bank_web").json()["Spec"]["TaskTemplate"]["ContainerSpec"]["Labels"]
        check_in("has not uploaded", ci.ssh("up --archive - -p shop", 1, archive(
            film, labels={"swarm.files": theirs["swarm.files"]})))


@long
def test_a_deployment_does_not_go_on_without_its_files():
    with own_run(), Cluster(managers=1) as c, sshd(c.hosts[0]) as commands:
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        p = Project("shop", {"dist/app": noise(1), "data/cur/f": "old", "data/new/f": "new"}, door="ssh://box")
        p.put("compose.yml", json.dumps({"services": {
            "web": service("./dist:/app:ro", "/app/node_modules", "./data:/d")}}))
        os.mkdir(p.path("dist/caf\udce9"))
        check_in("is not UTF-8", p.swarm("up", ok=False))
        os.rmdir(p.path("dist/caf\udce9"))
        p.swarm("up")
        sh(p, "web", ": >/app/node_modules/own; echo -n own >/d/cur/own")
        image = re.search(r"files.invalid/\S+", p.swarm("image", "ls"))[0]
        p.swarm("image", "rm", image, ok=False)

        shutil.rmtree(p.path("data/cur"))
        os.symlink("new", p.path("data/cur"))
        p.swarm("up")
        check(sh(p, "web", "cat /d/cur/f /d/cur.replaced-1/own") == "newown", "the link, and the folder")
        p.stack("deploy", "--data-from", "shop", "preview")
        shutil.rmtree(p.path("dist"))
        check_in("./dist is missing or empty here", p.swarm("up", ok=False))


@long
def test_large_files_leave_room_on_the_disk():
    web = {"image": "swarm/whoami", "volumes": ["./site:/site:ro"]}
    with Small("64m") as s:
        s.n.init()
        check_in("reserves the rest of its disk", s.n.swarm("up", "--archive", "-", "-p", "shop", ok=False, stdin=tar(
            {"site/film": noise(40), "compose.yaml": json.dumps({"services": {"web": web}})})))
        check("files.invalid" not in s.n.swarm("image", "ls"), "they have stayed")


@long
def test_the_originals_of_a_carried_folder_do_not_come_back():
    with Cluster(managers=1) as c:
        p = shop(c, {"data/kept": noise(1), "data/deleted": "private"})
        write(p, db=service("./data:/d"))
        p.deploy()
        write(p, True, db=service("./data:/d"))
        p.swarm("up")
        sh(p, "db", "rm /d/deleted")
        for command in "up", "down", "up":
            check("Sent" not in p.swarm(command), "the originals have travelled")
        check(sh(p, "db", "ls /d") == "kept", "a deleted file is back")
