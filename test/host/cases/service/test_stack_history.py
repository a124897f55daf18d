"""Every change of a stack is an entry of its history."""
import json

import releases
from cluster import Cluster
from data import IMAGE
from node import Background, check, check_in, long, real_timeouts, wait_for
from shop import Shop, service
from test_up import service as project_service
from test_up import sh, shop, write


def test_a_stack_returns_to_any_entry_whichever_client_made_it():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, "-m", "the first")
        s.write("stays")
        s.version(2, key="new")
        s.m.docker("service", "update", "--detach", "--env-add", "A=1", "shop_web")
        wait_for("it has succeeded", lambda: s.history()[-1] == "3 succeeded")
        s.version(4, key="new")
        first = json.loads(s.m.swarm("stack", "history", "--format", "json", "shop", "1"))
        check(first["Message"] == "the first" and "root" in first["Author"], first)
        check_in("environment[A]: set", s.m.swarm("stack", "history", "shop", "3"))
        s.m.swarm("stack", "rollback", "--to", "3", "shop")
        check(s.sh("shop_web", "echo $A; cat /run/secrets/key") == "1\nnew", "not entry 3")
        s.m.swarm("stack", "rollback", "--to", "1", "shop")
        check(s.sh("shop_web", "echo $A; cat /run/secrets/key") == "old", "not entry 1")
        s.expect("stays", 1)
        check(s.history() == [f"{n} succeeded" for n in range(1, 7)], s.history())
        check_in("has no revision 9", s.m.swarm("stack", "rollback", "--to", "9", "shop", ok=False))


@long
def test_an_overtaken_deployment_fails():
    with Cluster(1) as c:
        s = Shop(c)
        s.deploy({"web": service(1)})
        never = service(2, healthcheck={"test": "false", "start_period": "1h"})
        with Background(s.m, "stack", "deploy", "--resolve-image", "never", "-c",
                        s.file({"web": never}), "shop") as slow:
            slow.says("Updating")
            s.deploy({"web": service(3)})
            slow.says("superseded")
            check(slow.process.wait() == 1, "it exits with 0")
        check(s.history() == ["1 succeeded", "2 overtaken", "3 succeeded"], s.history())


@long
def test_a_leaked_secret_does_not_come_back():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, key="leaked")
        s.point()
        s.version(2, key="leaked")
        s.m.swarm("secret", "update", "shop_key", "-", stdin=b"fresh")
        s.m.swarm("stack", "rollback", "--to", "1", "shop")
        check(s.sh("shop_web", "cat /run/secrets/key") == "fresh", "by the history")
        s.back("--to", "1.1")
        check(s.sh("shop_web", "cat /run/secrets/key") == "fresh", "by a point")
        s.m.swarm("secret", "update", "--forget", "shop_key")
        s.m.swarm("stack", "rollback", "--to", "1", "--accept", "value:shop_key", "shop")
        check(s.sh("shop_web", "cat /run/secrets/key") == "fresh", "it was not forgotten")


def release_with_job(p, version):
    write(p, job={"image": IMAGE, "entrypoint": ["true"]},
          db=project_service("./data:/d", environment={"V": version}, depends_on={
              "job": {"condition": "service_completed_successfully"}}))
    p.swarm("compose", "up", "-d")


def damage_with_release(p):
    release_with_job(p, "good")
    sh(p, "db", "echo orders >/d/rows")
    release_with_job(p, "bad")
    sh(p, "db", "echo damaged >/d/rows")


def expect_way_back(p, history):
    check(p.swarm("stack", "history", "--format", "{{.Kind}}>{{.RollbackTo}}").split() == history,
          p.swarm("stack", "history"))
    p.swarm("rollback", "--with-data")
    check(sh(p, "db", "echo $V; cat /d/rows") == "good\norders", "the bad release stays")


@long
def test_a_rollback_skips_reruns_restarts_and_scalings():
    with Cluster(1) as c:
        p = shop(c)
        damage_with_release(p)
        p.swarm("compose", "up", "-d")
        p.swarm("compose", "up", "-d", "--force-recreate", "db")
        p.swarm("compose", "stop")
        p.swarm("compose", "up", "-d")
        check(p.swarm("stack", "point", "ls", "-q").split() == ["1.1"], "an event has a point")
        expect_way_back(p, ["deploy>", "deploy>1", "rerun>", "restart>", "restart>"])


@long
@real_timeouts
def test_a_rollback_skips_the_reruns_that_the_last_release_stored():
    with Cluster() as c:
        m = releases.cluster(c, [releases.LAST])
        p = shop(c)
        p.program = m.program
        damage_with_release(p)
        p.swarm("compose", "up", "-d")
        releases.change(c, m)
        p.program = m.program
        p.swarm("compose", "up", "-d")
        expect_way_back(p, ["deploy>", "deploy>1", "rerun>", "rerun>"])
