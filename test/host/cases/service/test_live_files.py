"""Project files reach running containers without a restart."""
import json
import os

from cluster import Cluster
from node import check, check_in, long, wait_for
from test_large_files import live
from test_up import mount_types, service, sh, shop, write

LARGE = "too large for a secret, but small in an archive\n" * 25000


def up(p, *args, **how):
    return p.swarm("compose", "up", "-d", *args, **how)


def test_added_files_arrive_and_changed_ones_restart_unless_that_is_forbidden():
    files = {"jobs/a": "1", "conf/a": "1", "conf/old/b": "1", "conf/cache/.gitkeep": "", "one.conf": "1"}
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, files)
        web = service("./jobs:/jobs", "./conf:/conf:ro", "./one.conf:/one.conf:ro", tmpfs=["/conf/cache"])
        write(p, True, web=web, proxy=service(depends_on={"web": {"condition": "service_started", "restart": True}}))
        up(p)
        sh(p, "web", "echo -n kept >/conf/cache/own")
        first = live(m)

        p.put("jobs/b", "2")
        p.put("conf/new/b", "2")
        said = p.stack("diff", ok=False)
        check("./jobs/b: added" in said and "not restarted" in said and len(said.splitlines()) == 3, said)
        said = up(p)
        for text in "./jobs/b (added)", "./conf/new/b (added)", "Not restarted: web":
            check_in(text, said)
        check(sh(p, "web", "cat /jobs/b /conf/new/b") == "22" and live(m) == first, said)
        check_in("Read-only", sh(p, "web", "touch /conf/x 2>&1; true"))
        check_in("./conf/new/b: added", p.stack("history", "2"))

        for name in "jobs/a", "conf/a", "one.conf":
            p.put(name, "3")
        os.remove(p.path("conf/old/b"))
        write(p, True, web={**web, "environment": {"LATER": "yes"}}, proxy=service())
        check_in("./conf/a (changed)", up(p, "--no-recreate"))
        check(sh(p, "web", "cat /jobs/a /conf/a /one.conf /conf/cache/own; ls /conf/old; echo $LATER") == "333kept",
              "the files, and only they")
        check(live(m) == first, "a task was replaced")

        p.swarm("rollback")
        check(sh(p, "web", "cat /jobs/a /conf/a /one.conf /conf/old/b") == "1111", "the rollback")
        before = live(m)
        write(p, True, web=web, proxy=service())
        check("Not restarted" not in up(p) and live(m) != before, "a changed file needs a restart")


@long
def test_the_restore_point_is_older_than_the_files_and_a_forced_deployment_restarts():
    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"jobs/a": "1"})
        write(p, True, web=service("./jobs:/jobs"))
        up(p)
        p.put("jobs/b", "2")
        check_in("Created restore point", up(p))
        p.swarm("rollback", "--with-data")
        check(sh(p, "web", "ls /jobs") == "a", "the restore point has the new file")
        before = live(m)
        check("Not restarted" not in up(p, "--force-recreate") and live(m) != before, "it has kept its task")
        check(sh(p, "web", "ls /jobs").split() == ["a", "b"], "the files")


@long
def test_large_directories_reach_the_replicas_on_other_hosts():
    files = {"site/film": LARGE, "site/page": "1", "data/dump": LARGE, "model": LARGE}
    with Cluster(managers=1, workers=1) as c:
        m, p = c.hosts[0], shop(c, files)
        web = service("./site:/site:ro", "./model:/model:ro")
        web["deploy"]["mode"] = "global"
        write(p, True, web=web, db=service("./data:/data"))
        up(p)
        first = live(m)
        p.put("data/new", "2")
        check_in("./data/new (added)", up(p))
        check(sh(p, "db", "cat /data/new") == "2", "the new file")
        p.put("site/page", "2")
        p.put("model", LARGE + "2")
        check_in("./model is not updated", up(p, "--no-recreate"))
        for task in m.tasks("shop_web"):
            check(sh(p, task["ID"], "cat /site/page") == "2", task["NodeID"])
        check(live(m) == first, "a task was replaced")


@long
def test_a_container_that_has_moved_its_mount_fails_the_deployment():
    with Cluster(managers=1) as c:
        p = shop(c, {"conf/a": "1"})
        write(p, True, web=service("./conf:/app/conf:ro", tmpfs=["/other/conf"]))
        up(p)
        sh(p, "web", "mv /app /gone && mv /other /app && echo -n own >/app/conf/own")
        p.put("conf/a", "2")
        check_in("has moved /app/conf", up(p, "--no-recreate", ok=False))
        check(sh(p, "web", "ls /app/conf") == "own", "another mount was written to")
        check_in("deploy without --no-recreate", up(p, "--no-recreate", ok=False))
        check_in("Restarting web", up(p))
        check(sh(p, "web", "cat /app/conf/a") == "2", "the remedy")


@long
def test_a_missing_directory_and_a_single_file_tie_nothing_to_the_first_host():
    def deploy(**top):
        p.put("compose.yml", json.dumps({**top, "services": {
            "db": service("./init.sh:/init.sh"), "app": service("./state:/state")}}))
        return up(p)

    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"init.sh": "true", "state": "1"})
        deploy()
        sh(p, "app", "echo -n 2 >/state")
        check_in("./state stays on one host", deploy(**{"x-protect": True}))
        check(mount_types(m, "shop_db") == {"volume"} and mount_types(m, "shop_app") == {"bind"}, "the mounts")
        p.swarm("compose", "stop", "app")
        deploy(**{"x-protect": True})
        check(mount_types(m, "shop_app") == {"volume"}, "the remedy")
        check(sh(p, "db", "cat /init.sh") + sh(p, "app", "cat /state") == "true2", "the contents")

        write(p, True, db=service("./init.sh:/init.sh", "./theme:/theme:ro"), app=service("./state:/state"))
        up(p)
        check(mount_types(m, "shop_db") == {"volume"} and sh(p, "db", "ls /theme") == "", "the missing directory")
        wait_for("no problem is left", lambda: "No problems" in p.swarm("problems", ok=None))
