"""Today's cluster, driven by the client of the last release and by Docker's."""
import json
import os
import shlex

import releases
from node import SWARM, check, check_in
from team import Team, service


class Client:
    """A program that runs in the folder of the project shop."""

    def __init__(self, c, program):
        self.program, self.m, self.user = program, c.hosts[0], c.key(f"u{len(c.users)}")
        self.dir = self.user.dir + "/shop"
        os.mkdir(self.dir)

    def put(self, name, text):
        with open(f"{self.dir}/{name}", "w") as f:
            f.write(text if isinstance(text, str) else json.dumps(text))

    def run(self, line, status=0, **variables):
        return self.user.run(["env", *(f"{k}={v}" for k, v in variables.items()), self.program,
                              "-H", self.m.host, *shlex.split(line)], status, cwd=self.dir)

    def level(self):
        return self.m.ask("GET", "/services/shop_db").json()["Spec"]["Labels"]["swarm.protect"]

    def env(self, name="shop_web"):
        spec = self.m.ask("GET", "/services/" + name).json()["Spec"]
        return spec["TaskTemplate"]["ContainerSpec"].get("Env", [])


def shop(banner="sale", volume="one", **top):
    return {**top, "volumes": {volume: {}}, "services": {
        "db": service(volumes=[volume + ":/data"]),
        "web": service(environment={"BANNER": banner, "MAINTENANCE": None})}}


def pipeline(program):
    """What a script for 0.4.0 does to an unprotected stack. Only lost values and data are refused."""
    deploy = "stack deploy -q -c compose.yml shop"
    with Team() as c:
        a = Client(c, program)
        a.put("compose.yml", shop())
        a.run(deploy, MAINTENANCE=1)
        a.run("exec shop_db touch /data/row")
        a.run("stack run -d --stack shop web sleep 1000")
        a.put("compose.yml", shop(banner="", volume="two"))
        check_in("--accept value:MAINTENANCE", a.run(deploy, 1))
        check_in("shop_db would start without its data", a.run(deploy + " --accept value", 1))
        a.run(deploy + " --accept value --accept data")
        check_in("BANNER=", a.env())
        a.run("stack rollback -q shop")
        a.run("exec shop_db test -e /data/row")
        a.run("service scale shop_web=2")
        check(a.run("stack ps -q -f desired-state=running shop").count("\n") >= 3, "tasks are missing")
        check_in("shop_web 2/2", a.run("stack services --format '{{.Name}} {{.Replicas}}' shop"))
        a.run("stack stop -d --stack shop")
        a.run("stack start -q --stack shop")
        a.run("stack rm --detach=false shop")
        check(not a.run("service ls -q"), "services are left")


def test_a_pipeline_with_the_client_of_the_last_release():
    pipeline(releases.program(releases.LAST))


def test_a_pipeline_for_0_4_with_todays_client():
    pipeline(SWARM)


def test_dockers_client_is_warned_and_not_refused():
    deploy = "stack deploy --resolve-image never -c compose.yml shop"
    with Team() as c:
        a = Client(c, "docker")
        a.put("compose.yml", shop(version="3.8"))
        a.run(deploy)
        a.m.wait_running("shop_db")
        a.m.swarm("exec", "shop_db", "touch", "/data/row")
        a.put("compose.yml", shop("", "two", version="3.8"))
        said = a.run(deploy)
        check_in("shop_web would lose the value of BANNER", said)
        check_in("shop_db would start without its data", said)
        check("--accept" not in said and "BANNER=" in a.env(), said)


def test_a_terminal_asks_before_data_is_left_behind():
    with Team() as c:
        a = Client(c, SWARM)
        a.put("compose.yml", shop())
        a.run("stack deploy -q")
        a.run("exec shop_db touch /data/row")
        a.put("compose.yml", shop(volume="two"))
        for answer, status, volume in ("n", 1, "shop_one"), ("y", 0, "shop_two"):
            said = a.user.run(["script", "-qec", f"{SWARM} -H {a.m.host} stack deploy -q",
                               "/dev/null"], status, f"{answer}\n".encode(), a.dir)
            check_in("shop_db would start without its data", said)
            check_in(volume, a.run("service inspect -f '{{json .Spec}}' shop_db"))


def test_an_old_client_cannot_end_the_protection():
    with Team() as c:
        now, last, docker = (Client(c, program) for program in (
            SWARM, releases.program(releases.LAST), "docker"))
        project = shop(**{"x-protect": True, "version": "3.8", "x-swarm-meaning": "compose"})
        for a in now, last:
            a.put("compose.yml", project)
            a.run("stack deploy -q")
            check(a.level() == "true", "the protection has ended")
        project["services"]["db"]["volumes"].append("./files:/files")
        for a in now, last, docker:
            a.put("compose.yml", project)
        now.run("up -q")
        specs = "service inspect -f '{{json .Spec}}' "
        deploy = "stack deploy --resolve-image never -c compose.yml shop"
        before = now.run(specs + "shop_db shop_web")
        last.run("up -q")
        check(now.run(specs + "shop_db shop_web") == before, "a service has changed")
        # Docker's client updates the services one by one, in random order, so
        # it may have updated shop_web before the refusal.
        check_in("stack shop is protected", docker.run(deploy, 1))
        check_in(now.run(specs + "shop_db"), before)
        for a in last, docker:
            a.run("service update -d --env-add A=" + a.user.name + " shop_web")
        check(now.level() == "true", "the protection has ended")


def test_a_stored_variable_only_stands_in_for_a_missing_file():
    def project(**top):
        return {**top, "services": {"web": service(environment=["ONCE", "DEBUG", "TITLE"])}}
    with Team() as c:
        a = Client(c, SWARM)
        a.put("compose.yml", project())
        a.put(".env", "TITLE=shop\nDEBUG=1\n")
        a.run("stack deploy -q", ONCE=1)
        os.remove(a.dir + "/.env")
        check_in("ONCE is no longer set", a.run("stack deploy -q", 1))
        a.run("stack deploy -q --accept value:ONCE")
        check({"TITLE=shop", "DEBUG=1"} <= set(a.env()) and "ONCE=1" not in a.env(), a.env())
        a.put(".env", "TITLE=shop\n")
        a.run("stack deploy -q")
        check("DEBUG=1" not in a.env(), a.env())

        a.put("compose.yml", project(**{"x-protect": True}))
        a.run("up -q", ONCE=1)
        said = a.run("up -q", 1)
        check("--keep-variable ONCE" in said and "--accept value:ONCE" in said, said)
        a.run("up -q --keep-variable ONCE")
        check_in("ONCE=1", a.env())
        a.run("up -q --accept value:ONCE")
        check("ONCE=1" not in a.env(), a.env())

        os.remove(a.dir + "/.env")
        a.run("up -q", ONCE=2)
        check_in("--keep-variable ONCE", a.run("up -q", 1))
        check_in("--keep-variable ONCE", a.run("stack deploy -q", 1))
        check_in("--keep-variable ONCE", a.run("compose up -d", 1))
