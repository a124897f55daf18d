"""A dry run changes nothing, and hides nothing from the audit log."""
import json
import re

from node import Node, check, check_in, wait_for

SPELLINGS = "dry-run", "dryRun", "dry"
LISTS = ("/swarm /nodes /services /networks /secrets /configs /volumes /images/json /points "
         "/stacks/shop/history").split()


def changing_routes():
    """Returns the method and path of each route that is not a GET. Its target is shop."""
    with open("core/protocol/op.c") as f:
        rows = f.read().partition("refusals[] = {")[0]
    return [(method, re.sub(r"\{\w+\}", "shop", path))
            for method, path in re.findall(r'"(POST|PUT|DELETE) (/[^"]*)"', rows)]


def shop(version):
    labels = {"com.docker.stack.namespace": "shop"}
    container = {"Image": "swarm/whoami", "Env": [f"VERSION={version}"],
                 "StopGracePeriod": 0,
                 "Mounts": [{"Type": "volume", "Source": "shop_data", "Target": "/data"}]}
    return {"Name": "shop", "Services": [{"Spec": {
        "Name": "shop_web", "Labels": labels, "TaskTemplate": {"ContainerSpec": container},
        "UpdateConfig": {"Monitor": 10 ** 8}}}]}


def deploy(n, version):
    check(n.ask("POST", "/stacks/shop/deploy", shop(version)).status == 200, "not deployed")
    wait_for("the deployment", lambda: [x["Result"] for x in n.ask(
        "GET", "/stacks/shop/history").json()] == ["succeeded"] * version)


def state(n):
    """Returns what a request could change, without what a node reports meanwhile."""
    def stable(x):
        if isinstance(x, list):
            return sorted((stable(item) for item in x), key=json.dumps)
        return {key: stable(value) if key == "Volumes" else value for key, value in x.items()
                if key in ("ID", "Id", "Name", "Number", "Spec", "JoinTokens", "Volumes")}
    return {path: stable(n.ask("GET", path).json()) for path in LISTS}


def test_no_route_changes_anything_in_any_spelling():
    with Node() as n:
        n.init()
        deploy(n, 1)
        check(n.ask("POST", "/stacks/shop/points").status < 300, "no restore point")
        wait_for("the restore point", lambda: n.ask("GET", "/points").json()[0]["Phase"] == "ready")
        deploy(n, 2)
        point = n.ask("GET", "/points").json()[0]
        routes, before = changing_routes(), state(n)
        check(len(routes) > 100, "routes are missing")
        for name in SPELLINGS:
            refused = 0
            for method, path in routes:
                a = n.ask(method, f"{path}?{name}=true")
                refused += a.status == 400 and b"has no dry run" in a.body
            check(refused == len(routes) - 6, "only six operations have a dry run")
            for path, body in ((f"/stacks/shop/deploy?{name}=true&queue=true", shop(3)),
                               (f"/stacks/shop/rollback?{name}=true", None),
                               (f"/stacks/shop/restore?{name}=1&to={point['Entry']}.{point['Number']}", None),
                               (f"/services/shop_web/rebalance?{name}=1", None)):
                a = n.ask("POST", path, body)
                check(a.status == 200, f"{path}: {a.body}")
            check(state(n) == before, f"{name} has changed something")

        container = n.ask("GET", "/containers/json").json()[0]["Id"]
        n.ask("GET", f"/containers/{container}/archive?path=/data&dry-run=true")
        wait_for("the record of the copy", lambda: "cp from" in n.swarm("audit"))
        check_in("stack deploy", n.swarm("audit"))
