"""The paths of a compose project: its data has a home, its files travel."""
import os
import shutil
import subprocess

from cluster import Cluster
from data import IMAGE, home, load, says
from node import SWARM, check, check_in, long, of_stack_deploy, wait_for
from project import Project, on, own_disks
from test_remote_api import sshd
from test_volumes import own_run

SERVICE = f"""
    image: {IMAGE}
    entrypoint: [sleep, "1000"]
    stop_grace_period: 0s
    restart: always"""
SHOP = {
    "compose.yml": f"""name: shop
services:
  db:{SERVICE}
    volumes: [./data:/data]
  web:{SERVICE}
    volumes: [./site:/site:ro]
    deploy: {{replicas: 2}}
""",
    "site/index.html": "one",
    "site/bin/hello": "#!/bin/sh\necho hello\n",
    "site/empty": "",
}


def tasks(m):
    return {t["ID"] for t in m.tasks() if t["DesiredState"] == "running"}


def lasting(m, below):
    root = m.swarm("info", "--format", "{{.DockerRootDir}}").strip()
    return f"{root}/projects/shop/{below}"


def pages(m):
    return [m.swarm("exec", f"shop_web.{slot}", "cat", "/site/index.html",
                    ok=None) for slot in (1, 2)]


def test_data_is_made_beside_the_file_and_other_files_travel():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        own_disks(c)
        load(c)
        os.makedirs(on(worker, "/mnt/shop/data"))  # of an earlier attempt
        p = Project("shop", SHOP, m)
        os.symlink("index.html", p.path("site/link"))
        said = p.deploy()
        check_in("./site is copied to the cluster", said)
        check_in(f"db: unavailable until {m.name} returns; folder /mnt/shop/data", said)
        m.swarm("exec", "shop_db.1", "sh", "-c", ": >/data/rows")
        check(p.get("data/rows") == "", "the folder is beside the file")
        check(len({t["NodeID"] for t in m.live("shop_web")}) == 2, "spread")
        for slot in "12":
            check(m.swarm("exec", "shop_web." + slot, "sh", "-c",
                          "/site/bin/hello; cat /site/link /site/empty; "
                          "(: >/site/x) 2>&- || :") == "hello\none", "its files")

        before = tasks(m)
        os.utime(p.path("site/index.html"), (1, 1))
        p.deploy()
        check(tasks(m) == before, "the same files restart nothing")
        p.put("site/index.html", "two")
        p.deploy("-d")
        wait_for("both have the new page", lambda: pages(m) == ["two"] * 2)

        for flags in ["-d"], []:
            m.swarm("stack", "rm", "--detach=false", "shop")
            shutil.rmtree(p.path("data"))
            p.deploy(*flags)
            check(home(c, "shop_db") is m and not os.listdir(p.path("data")) and
                  len(m.tasks("shop_db")) == 1, "the user starts over")


def test_a_printed_model_is_private():
    with Cluster(managers=1) as c:
        own_disks(c)
        p = Project("shop", SHOP, c.hosts[0])
        p.swarm("compose", "config", "-o", "model.yml")
        check_in("services:", p.get("model.yml"))
        check(os.stat(p.path("model.yml")).st_mode & 0o077 == 0, "it may contain passwords")


@long
def test_a_point_covers_the_rest_if_a_directory_is_deleted_after_down():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        text = f"name: shop\nservices:\n  db:{SERVICE}\n    volumes: [./cache:/cache, ./data:/data]\n"
        p = Project("shop", {"compose.yml": text}, m)
        p.deploy()
        m.swarm("exec", "shop_db.1", "sh", "-c", "echo old >/data/rows")
        p.swarm("compose", "down")
        shutil.rmtree(p.path("cache"))
        p.put("compose.yml", text + "    environment: [VERSION=2]\n")
        check_in("Created restore point", p.deploy())
        m.swarm("exec", "shop_db.1", "sh", "-c", "echo new >/data/rows")
        p.swarm("rollback", "--with-data", "--accept", "data")
        check(p.get("data/rows") == "old\n", "the directory that was left is restored")


@long
def test_a_folder_is_not_made_where_another_host_has_it_or_had_it():
    text = f"name: shop\nservices:\n  db:{SERVICE}\n    volumes: [/mnt/db:/d]"
    with Cluster(managers=1, workers=2) as c:
        m, has = c.hosts[0], c.hosts[2]
        own_disks(c)
        load(c)
        os.makedirs(on(has, "/mnt/db/base"))
        p = Project("shop", {"compose.yml": text}, m)
        p.deploy()
        check(home(c, "shop_db") is has, "it runs on its data")
        has.inside("mv", "/mnt/db", "/mnt/away")
        m.swarm("kill", "shop_db.1")
        says(m, "/mnt/db is gone", "service", "ps", "--no-trunc", "shop_db")
        check(not any(os.path.exists(on(h, "/mnt/db")) for h in c.hosts),
              "no empty folder takes its place")
        has.inside("mv", "/mnt/away", "/mnt/db")
        check(home(c, "shop_db") is has, "it continues")


@long
@of_stack_deploy
def test_two_laptops_deploy_one_project():
    with own_run(), Cluster(managers=1, workers=1) as c, \
            sshd(c.hosts[0]) as commands:
        m = c.hosts[0]
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        Project("ann", SHOP, door="ssh://box").deploy()
        m.swarm("exec", "shop_db.1", "sh", "-c", ": >/data/rows")
        check(os.path.exists(on(home(c, "shop_db"), lasting(m, "data/rows"))),
              "the folder is made on the task's host")
        before = tasks(m)
        other = Project("bob", SHOP, door="ssh://box")
        other.deploy()
        check(tasks(m) == before, "nothing changes")
        other.put("site/index.html", "two")
        other.deploy()
        check(pages(m) == ["two"] * 2, "the new page")
        m.swarm("service", "rollback", "-q", "shop_web")
        check(pages(m) == ["one"] * 2, "the old page")
        other.put("site/film", "x" * 600000)
        check_in("Sent ./site", other.deploy())
        check(pages(m) == ["two"] * 2, "the page of a folder that has grown")


FILES = {
    "compose.yml": f"""name: shop
services:
  db:{SERVICE}
    user: "1234"
    volumes: [./data:/data, ./db.conf:/db.conf, ./conf:/conf,
              ../keys:/keys:ro, ../logs:/logs]
""",
    "db.conf": "one",
    "conf/a": "one",
    "../keys/key": "private",
}


def in_db(m, line):
    return m.swarm("exec", "shop_db.1", "sh", "-c", line)


@long
@of_stack_deploy
def test_a_project_is_the_same_from_any_computer():
    with own_run(), Cluster(managers=1, workers=1) as c, \
            sshd(c.hosts[0]) as commands:
        m = c.hosts[0]
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        ann = Project("ann/shop", FILES, door="ssh://box")
        mac = {"conf/.DS_Store": "x", "conf/._a": "x", "../keys/._key": "x"}
        bob = Project("bob/src/shop", {**FILES, **mac}, door="ssh://box")
        for p, mode in (ann, 0o644), (bob, 0o664):
            os.chmod(p.path("../keys/key"), 0o600)
            os.chmod(p.path("db.conf"), mode)
        subprocess.run(["chown", "-R", "501:20", "/mnt/bob"], check=True)
        check_in("./db.conf is copied to", ann.deploy())
        check(in_db(m, "cat /db.conf /conf/a /keys/key; : >/conf/own") ==
              "oneoneprivate", "the container's user has the files")
        m.swarm("exec", "-u", "0", "shop_db.1", "sh", "-c",
                ": >/data/rows; : >/logs/old")
        bob.stack("diff", "--resolve-image", "never")

        in_db(m, "printf mine >/db.conf")
        bob.put("db.conf", "two")
        bob.put("conf/a", "two")
        said = bob.deploy()
        check_in("./db.conf differs from", said)
        check("volumes: ./conf" not in said, said)
        check(in_db(m, "cat /db.conf /conf/a /conf/own") == "minetwo",
              "only the file that no container has changed is replaced")
        in_db(m, "printf mine >/conf/a")
        bob.put("conf/a", "three")
        for line in bob.deploy().splitlines():
            if "the files there: swarm " in line:
                subprocess.run(
                    f"{SWARM} -H {m.host} " + line.split("there: swarm ")[1],
                    shell=True, cwd=bob.folder, check=True)
        check("differs" not in bob.deploy() and
              in_db(m, "cat /db.conf /conf/a") == "twothree", "the advice works")

        for p in ann, Project("shop", FILES, m), bob:
            m.swarm("stack", "rm", "--detach=false", "shop")
            p.deploy()
            in_db(m, "cat /data/rows /logs/old")


@long
@of_stack_deploy
def test_data_in_a_folder_of_the_manager_outlasts_the_stack():
    files = {"compose.yml": f"services:\n  db:{SERVICE}\n"
                            "    volumes: [./data:/data]"}
    with own_run(), Cluster(managers=1) as c, sshd(c.hosts[0]) as commands:
        m = c.hosts[0]
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        load(c)
        here = Project("shop", files, m)
        laptop = Project("ann/shop", files, door="ssh://box")
        here.deploy()
        in_db(m, ": >/data/rows")
        m.swarm("stack", "rm", "--detach=false", "shop")
        check_in("./data is /mnt/shop/data", laptop.deploy())
        in_db(m, "cat /data/rows")
        here.deploy()
        m.swarm("stack", "rm", "--detach=false", "shop")

        other = Project("copy/shop", {**files, "data/other": ""}, m)
        check_in("swarm volume abandon /mnt/shop/data", other.deploy(ok=False))
        m.swarm("volume", "abandon", "/mnt/shop/data", "--on", m.name)
        other.deploy()
        in_db(m, "cat /data/other")
        m.swarm("stack", "rm", "--detach=false", "shop")

        m.inside("mv", "/mnt/copy", "/mnt/away")
        laptop.deploy("-d")
        says(m, "/mnt/copy/shop/data", "service", "ps", "--no-trunc", "shop_db")
        check(not os.path.exists(on(m, "/mnt/copy")),
              "no empty folder takes the place of one that is gone")


@long
def test_a_failed_deployment_names_the_service_that_holds_up_the_others():
    text = f"""services:
  app:{SERVICE}
    depends_on: {{db: {{condition: service_started}}}}
  cache:{SERVICE}
    volumes: [data:/d]
  db:{SERVICE}
    volumes: [data:/d, {{type: bind, source: /mnt/none, target: /n,
                        bind: {{create_host_path: false}}}}]
volumes: {{data: }}
"""
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {"compose.yml": text}, c.hosts[0])
        last = p.deploy("--timeout", "5s", ok=False).splitlines()[-1]
        check_in("does not exist: /mnt/none", last)
        check_in("shop_db", last)


def test_an_external_volume_that_no_host_has_is_named():
    text = (f"services:\n  db:\n    image: {IMAGE}\n    volumes: [data:/d]\n"
            "volumes:\n  data: {external: true, name: dtaa}\nx-swarm-meaning: ")
    with Cluster(managers=1) as c:
        own_disks(c)
        p = Project("shop", {"compose.yml": text + "compose"}, c.hosts[0])
        wait_for("it is refused", lambda: "swarm volume create dtaa" in p.stack(
            "diff", "--resolve-image", "never", ok=False))
        p.put("compose.yml", text + "stack\nx-protect: true")
        check_in("swarm volume create dtaa", p.deploy("-d", ok=False))
        p.put("compose.yml", text + "stack")
        check_in("dtaa is declared as external", p.deploy("-d"))


def test_a_folder_is_remembered_after_the_shortest_run():
    text = f"services:\n  db:{SERVICE}\n    volumes: [./data:/d]"
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        own_disks(c)
        load(c)
        first = Project("ann/shop", {"compose.yml": text}, m)
        first.deploy("-d")
        m.wait_running("shop_db", 1)
        first.put("data/rows", "kept")
        first.swarm("down")
        Project("bob/shop", {"compose.yml": text}, m).deploy("-d")
        m.wait_running("shop_db", 1)
        check_in("kept", m.swarm("exec", "shop_db", "cat", "/d/rows"))
