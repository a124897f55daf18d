"""What the commands of a project's ordinary day print and do."""
import re

from cluster import Cluster
from node import check, check_in, long
from test_up import service, shop, write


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


@long
def test_replicas_that_share_a_volume_say_why_they_share_a_host():
    with Cluster(managers=1, workers=1) as c:
        p = shop(c, {"jobs/a": "1"})
        write(p, True, worker=service("./jobs:/jobs"))
        up(p)
        check_in("is pinned to", up(p, "--scale", "worker=2"))
        check_in("is pinned to", p.swarm("service", "rebalance", "shop_worker"))
