"""What the commands of a project's ordinary day print and do."""
import re

from cluster import Cluster
from data import home
from node import check, check_in, long, wait_for
from test_up import service, sh, shop, write


def up(p, *args, **how):
    return p.swarm("compose", "up", "-d", *args, **how)


def test_a_later_deployment_prints_only_what_has_changed():
    def deploy(version):
        app = {"environment": {"VERSION": version}}
        write(p, True, db=service("./data:/d"), cache=service(),
              web=service("./app.conf:/app.conf:ro", **app), worker=service(**app))
        return up(p).splitlines()

    with Cluster(managers=1) as c:
        p = shop(c, {"app.conf": "1"})
        check(any(x.startswith("If a host dies") for x in deploy("1")), "the first summary")
        check(deploy("1") == ["shop is deployed"], "nothing has changed")
        # On a busy machine, a wait adds lines of progress.
        said = [x for x in deploy("2") if not re.match(r"shop_\w+: \d/\d |creating |waiting: ", x)]
        check(said[0] == "Updating web, worker: environment[VERSION]" and len(said) <= 8, said)
        check([x[:22] for x in said if x.startswith("If ")] == ["If this version is bad"], said)
        p.put("app.conf", "2")
        said = deploy("2")
        check(said[:2] == ["Uploading ./app.conf (changed)", "Updating web: files"], said)
        check(not any(x.startswith("If ") for x in said), said)
        said += [p.swarm("rollback"), p.stack("history"), *(p.stack("history", n) for n in "1234")]
        check(not re.search("app.conf-", "\n".join(said)), said)
        check_in("keeps its uploaded project files", p.swarm("compose", "kill", "-s", "CONT", "web"))
        check_in("needs another host", p.swarm("doctor", "--production", ok=None))


def test_a_scheduled_job_extends_a_service_and_follows_it():
    def deploy(version, *names):
        web = service("./data:/d", environment={"VERSION": version}, container_name="site", ports=["127.0.0.1::80"],
                      networks={"default": {"aliases": ["www"]}})
        report = {"extends": "web", "entrypoint": ["sh", "-c", "echo $$VERSION $$(cat /d/rows)"],
                  "deploy": {"labels": {"swarm.schedule": "30 2 1 1 *"}}}
        write(p, True, web=web, report=report)
        up(p, *names)
        p.swarm("service", "run", "shop_report")

    with Cluster(managers=1) as c:
        m, p = c.hosts[0], shop(c, {"data/rows": "ann"})
        deploy("1")
        deploy("2", "web")
        check(re.findall(r"\d ann", m.logs("shop_report")) in (["1 ann", "2 ann"], ["2 ann", "1 ann"]), m.logs("shop_report"))
        check("www" not in p.swarm("service", "inspect", "shop_report"), "it would get the site's requests")
        check(re.search(r"shop_report +replicated job +scheduled ", p.swarm("status", ok=None)), "no count of replicas")


@long
def test_replicas_that_share_a_volume_say_why_they_share_a_host():
    with Cluster(managers=1, workers=1) as c:
        p = shop(c, {"jobs/a": "1"})
        write(p, True, worker=service("./jobs:/jobs"))
        up(p)
        check_in("is pinned to", up(p, "--scale", "worker=2"))
        check_in("is pinned to", p.swarm("service", "rebalance", "shop_worker"))


def test_no_recreate_runs_a_completed_job_before_its_dependents_start():
    with Cluster(managers=1) as c:
        p = shop(c)
        migrate = service("./data:/d", entrypoint=["sh", "-c", "sleep 1; echo migrate >>/d/log"], restart="no")
        web = service("./data:/d", entrypoint=["sh", "-c", "echo web >>/d/log; exec sleep 1000"],
                      depends_on={"migrate": {"condition": "service_completed_successfully"}})
        write(p, migrate=migrate, web=web)
        up(p)
        said = up(p, "--no-recreate")
        check(p.get("data/log").split() == ["migrate", "web", "migrate"], said + p.get("data/log"))
        p.swarm("compose", "stop")
        up(p, "--no-recreate")
        wait_for("the start of web", lambda: p.get("data/log").split()[3:] == ["migrate", "web"])


def test_a_deployment_waits_for_a_migration_although_its_dependents_are_unchanged():
    def deploy(script, *flags, **how):
        write(p, migrate=service("./data:/d", entrypoint=["sh", "-c", script], restart="no"),
              web=service(depends_on={"migrate": {"condition": "service_completed_successfully"}}))
        return up(p, *flags, **how)

    with Cluster(managers=1) as c:
        p = shop(c)
        deploy("true")
        deploy("sleep 3; test ! -e /d/broken && echo done >>/d/log")
        check(p.get("data/log") == "done\n", "the deployment has not waited")
        p.swarm("service", "update", "--detach", "--force", "shop_migrate")
        up(p)
        check(p.get("data/log").count("done") >= 2, "it has not waited for a run that had begun before")
        p.put("data/broken", "")
        up(p, "--no-recreate", ok=False)
        deploy("sleep 3; exit 3", ok=False)


def test_a_broken_version_with_a_new_mount_is_rolled_back():
    with Cluster(managers=1) as c:
        p = shop(c)
        write(p, db=service("/cache"))
        up(p)
        write(p, db=service("/cache", "./data:/d", entrypoint=["sh", "-c", "echo new >/d/rows; exit 1"]))
        check_in("Rolled back", up(p, ok=False))
        sh(p, "db", "test ! -e /d/rows")
        check(p.get("data/rows") == "new\n", "the files of the failed version")


@long
def test_a_new_path_of_the_project_brings_the_services_volumes_to_its_host():
    with Cluster(managers=1, workers=1) as c:
        m, p = c.hosts[0], shop(c)
        write(p, db=service("/cache"))
        up(p)
        sh(p, "db", "echo kept >/cache/rows")
        if home(c, "shop_db") is m:
            m.swarm("volume", "move", "shop_db:/cache", c.hosts[1].name)
        write(p, db=service("/cache", "./data:/d"))
        up(p)
        sh(p, "db", "cp /cache/rows /d")
        check(p.get("data/rows") == "kept\n", "the volume and the project's directory")
