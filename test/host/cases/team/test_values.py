"""The values of a stack are neither lost with their source nor used by a copy."""
import os

from node import SWARM, check, check_in, wait_for
from team import Team, service
from test_old_clients import Client


def test_a_removed_stack_keeps_its_values_for_its_data():
    db = service(volumes=["data:/data"], env_file=["db.env"], secrets=["file", "variable"],
                 environment={"KEY": "${KEY}", "SIGN": "${SIGN:-changeme}"})
    files = {".env": "KEY=one\nTOKEN=two\n", "db.env": "ROW=three\n", "key.txt": "four"}
    with Team() as c:
        a = Client(c, SWARM)
        a.put("compose.yml", {"services": {"db": db}, "volumes": {"data": {}}, "secrets": {
            "file": {"file": "key.txt"}, "variable": {"environment": "TOKEN"}}})
        for name, text in files.items():
            a.put(name, text)
        a.run("compose up -d", SIGN="five")
        for name in files:
            os.remove(f"{a.dir}/{name}")
        a.run("compose down")
        ci = c.user("ci", "deployer", "--stack", "shop")
        check("five" not in str(ci.ask("GET", "/stacks/shop/history?variables=true").body),
              "a deployer reads the values of a removed stack")
        check_in("--keep-variable SIGN", a.run("compose up -d", 1))
        check_in("five four", a.run(
            "compose run --rm -T db sh -c 'echo $SIGN $(cat /run/secrets/file)'"))
        for _ in range(2):
            a.run("compose up -d --keep-variable SIGN")
            check_in("one two three four five", a.run(
                "compose exec -T db sh -c "
                "'cd /run/secrets; echo $KEY $(cat variable) $ROW $(cat file) $SIGN'"))


def test_a_default_replaces_a_value_only_if_its_line_was_deleted():
    with Team() as c:
        a = Client(c, SWARM)
        a.put("compose.yml", {"services": {"web": service(
            environment={"KEY": "${KEY:-changeme}", "LEVEL": "${LEVEL:-info}", "V": "${V}"})}})
        a.put("live.env", "KEY=real\n")
        a.put(".env", "")
        a.run("stack deploy -q --env-file live.env", V=1, LEVEL="info")
        said = a.run("stack deploy -q", 1, V=2)
        check("--accept value:KEY" in said and "LEVEL" not in said, said)
        a.put(".env", "KEY=other\n")
        check_in("pass --env-file live.env", a.run("compose up -d", 1, V=1, LEVEL="info"))
        run = "compose %s run --rm -T web sh -c 'echo =$KEY='"
        check_in("=real=", a.run(run % ""))
        check_in("=other=", a.run(run % "--env-file .env"))
        a.put("live.env", "")
        a.run("stack deploy -q --env-file live.env", V=2)
        check_in("KEY=changeme", a.env())


def test_neither_dockers_client_nor_a_second_copy_gets_the_wrong_value():
    with Team() as c:
        a, docker = Client(c, SWARM), Client(c, "docker")
        for client in a, docker:
            client.put("compose.yml", {"version": "3.8", "services": {
                "web": service(environment={"URL": "db://u:${KEY:-changeme}@db"})}})
            client.put(".env", "KEY=real\n")
        a.run("stack deploy -q -c compose.yml shop")
        deploy = "stack deploy --resolve-image never -c compose.yml shop"
        check_in("instead of the deployed value of KEY", docker.run(deploy, 1))
        docker.run(deploy, KEY="real")
        check_in("--accept value:staging", a.run("compose -p staging up -d", 1))
        a.run("compose -p staging up -d --accept value:staging")
        a.run("compose -p staging up -d")


def test_a_preview_with_the_values_of_production_has_no_outside_access():
    web = service("httpd -f -h /", volumes=["data:/data"], ports=["${PORT}:80"],
                  environment={"KEY": "${KEY}"})
    with Team() as c:
        a = Client(c, SWARM)
        m = a.m
        a.put("compose.yml", {"services": {"web": web}, "volumes": {"data": {}}})
        a.put(".env", "KEY=live\n")
        a.run("stack deploy -q", PORT=8080)
        call = f"sh -c 'timeout 2 wget -qO /dev/null http://{m.ip}:8080/bin/sh && echo out || echo in'"
        preview = "stack deploy -q --data-from shop trial"
        check_in("no outside access, because the variable KEY", a.run(preview, PORT=8081))
        for how in "exec trial_web", "stack run --rm --stack trial web":
            check("out" not in a.run(f"{how} {call}").split(), how + " has outside access")
        wait_for("its port answers", lambda: "out" in a.run(
            "exec shop_web " + call.replace("8080", "8081")).split())
        a.run(preview, PORT=8081, KEY="test")
        check("out" in a.run("exec trial_web " + call).split(), "it has its own values")
