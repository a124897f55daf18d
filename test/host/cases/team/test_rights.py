"""Each operation and each field with each role, through sshd. The tables here
are written from the guide, not from the program's own."""
import copy
import json
import re
import subprocess

import routes
from node import REPO, Unix, check, check_in, long, wait_for
from team import IMAGE, Team, image, service, tar

ROLES = ["reader", "viewer", "deployer", "admin"]
# The least role of each route. All others are for admins.
LEAST = {
    "reader": """GET /_ping, HEAD /_ping, OPTIONS /{name}, GET /version, GET /info,
        GET /events, GET /metrics, GET /swarm/user, GET /swarm/overview, GET /nodes,
        GET /nodes/{id}, GET /services, GET /services/{id}, GET /tasks, GET /tasks/{id},
        GET /networks, GET /networks/, GET /networks/{id}, GET /containers/json,
        GET /containers/{id}/json, GET /containers/{id}/stats""",
    "viewer": """GET /swarm/problems, GET /swarm/promises, GET /routes, GET /points,
        GET /drills, GET /swarm/volumes, GET /stacks/{id}/history, GET /stacks/{id}/logs,
        GET /stacks/{id}/risks, GET /swarm/applications,
        GET /services/{id}/runs, GET /services/{id}/usage, GET /services/{id}/logs,
        GET /tasks/{id}/logs, GET /containers/{id}/logs""",
    "deployer": """GET /services/{id}/ties, GET /services/{id}/warnings, GET /secrets,
        GET /secrets/{id}, GET /configs, GET /configs/{id}, GET /fills/{id},
        DELETE /fills/{id}, POST /swarm/folders/compare, GET /images/json,
        GET /images/{name}/json, POST /images/load, GET /distribution/{name}/json,
        POST /stacks/{id}/deploy, POST /stacks/{id}/rollback, POST /stacks/{id}/restore,
        DELETE /stacks/{id}, POST /stacks/{id}/stop, POST /stacks/{id}/start,
        POST /stacks/{id}/restart, POST /stacks/{id}/run, POST /stacks/{id}/points,
        POST /services/{id}/update, POST /services/{id}/run, POST /secrets/{id}/update,
        POST /configs/{id}/update, DELETE /tasks/{id}, POST /routes/maintenance,
        DELETE /routes/maintenance, POST /containers/{id}/exec, POST /exec/{id}/start,
        POST /exec/{id}/resize, GET /exec/{id}/json, GET /containers/{id}/archive,
        HEAD /containers/{id}/archive, PUT /containers/{id}/archive,
        GET /containers/{id}/top, POST /containers/{id}/restart,
        POST /containers/{id}/wait, POST /containers/{id}/start,
        POST /containers/{id}/attach, POST /containers/{id}/resize,
        POST /containers/{id}/kill, POST /containers/{id}/stop,
        DELETE /containers/{id}, DELETE /images/{name}, GET /swarm/image-copies,
        DELETE /points/{id}, GET /services/{id}/layers, GET /routes/logs, GET /stacks/{id}/progress,
        POST /images/create, POST /containers/{id}/pause, POST /containers/{id}/unpause,
        DELETE /stacks/{id}/queue""",
}
READ_SOCKET = {"volumes": ["/var/run/docker.sock:/var/run/docker.sock"],
               "labels": {"swarm.socket": "read"}}


def all_routes():
    with open(REPO + "/core/protocol/op.c") as f:
        found = re.findall(r'"([A-Z]+ /[^" ]*)"', f.read())
    check(len(found) > 180, found)
    return found


def least_role(route):
    return next((role for role, text in LEAST.items()
                 if route in re.split(r",\s+", text)), "admin")


class Reader:
    """The socket of a service with swarm.socket=read."""
    name = "reader"

    def __init__(self, m, name):
        pid = m.live(name)[0]["Status"]["ContainerStatus"]["PID"]
        self.path = f"/proc/{m.outer_pid(pid)}/root/var/run/docker.sock"

    def ask(self, method, path, body=None, reads=True):
        http = Unix(self.path)
        http.request(method, path, body)
        a = http.getresponse()
        a.body = a.read() if reads or a.status >= 400 else b""
        http.close()
        return a


def objects_of(m, stack):
    """Returns the names of a stack's objects, by the first word of their paths."""
    task = m.live(stack + "_web")[0]
    return {"stacks": stack, "fills": stack, "services": stack + "_web", "tasks": task["ID"],
            "networks": stack + "_default", "secrets": stack + "_s", "configs": stack + "_c",
            "containers": task["Status"]["ContainerStatus"]["ContainerID"],
            "images": f"localhost/{stack}:1", "distribution": f"localhost/{stack}:1"}


def project(name, secret="first", **more):
    return {"services": {"web": service(**{
        "image": f"localhost/{name}:1", "secrets": ["s"], "configs": ["c"], **more})},
            "secrets": {"s": {"file": "secret"}}, "configs": {"c": {"content": secret}}}


def deploy_both(c, **more):
    for name in ("shop", "bank"):
        c.load(f"localhost/{name}:1", name)
        c.hosts[0].swarm("stack", "deploy", "--archive", "-", name, stdin=tar(
            {"compose.yaml": json.dumps(project(name, **more)), "secret": "first"}))


@long
def test_each_operation_with_each_role():
    with Team() as c:
        m = c.hosts[0]
        deploy_both(c)
        c.deploy({"services": {"probe": service(**READ_SOCKET)}}, "watch")
        callers = [Reader(m, "watch_probe"), c.user("ann", "viewer"),
                   c.user("ci", "deployer", "--stack", "shop"), c.user("boss", "admin")]
        for text in LEAST.values():
            check(set(re.split(r",\s+", text)) <= set(all_routes()), "a route is gone")
        for role, caller in zip(ROLES, callers):
            for route in all_routes():
                method, path = route.replace("{id}", "none").replace(
                    "{name}", "localhost:1/none").split()
                a = caller.ask(method, path, reads=False)
                by_role = a.status == 403 and (method == "HEAD" or re.search(
                    b"is only for (deployers and )?admins|requires the admin role|is read-only", a.body))
                check(bool(by_role) == (ROLES.index(role) < ROLES.index(least_role(route)))
                      or (route, role) == ("GET /metrics", "deployer"),
                      f"{role}: {route}: {a.status} {a.body}")
        bank = objects_of(m, "bank")
        before = m.swarm("service", "inspect", "bank_web"), m.live("bank_web")
        for caller in (c.user("eve", "viewer", "--stack", "shop"), callers[2]):
            for route in all_routes():
                method, path = route.split()
                if "{" in path and path.split("/")[1] in bank:
                    path = re.sub(r"\{\w+\}", bank[path.split("/")[1]], path)
                    a = caller.ask(method, path + "?stdout=1", reads=False)
                    check(a.status in (403, 404), f"{caller.name}: {route}: {a.status}")
                elif method == "GET" and "{" not in path:
                    a = caller.ask(method, path + "?since=1&until=1s&all=1")
                    check(b"bank" not in a.body, f"{caller.name}: {route}: {a.body}")
            check_in("outside of the stacks", caller.ask(
                "GET", "/stacks/shop/logs?stdout=1&removed=1&services=bank_web").body.decode())
            check_in("shop_web", caller.ssh("stack ps shop") + caller.ssh("service ls"))
        check(before == (m.swarm("service", "inspect", "bank_web"), m.live("bank_web")),
              "the other stack has changed")


C = "TaskTemplate.ContainerSpec."
H = C + "HostConfig."
MAY = {
    C + "Image": "localhost/shop:2", C + "Command": ["sh", "-c"], C + "Args": ["sleep 9"],
    C + "Env": ["A=1"], C + "Healthcheck": {"Test": ["NONE"]},
    "TaskTemplate.Resources.Limits": {"MemoryBytes": 1 << 26},
    "TaskTemplate.Resources.Reservations.MemoryBytes": 1 << 23,
    "TaskTemplate.Resources.Reservations.NanoCPUs": 10 ** 7,
    "TaskTemplate.Resources": {"Limits": {"MemoryBytes": 1 << 26}, "SwapBytes": 0},
    "TaskTemplate.Placement.Platforms": [{"OS": "linux"}], "TaskTemplate.ForceUpdate": 7,
    "Mode.Replicated.Replicas": 0, "UpdateConfig": {"Parallelism": 3},
    "RollbackConfig": {"Parallelism": 3}, H + "CpuShares": 512, H + "CpuPeriod": 50000,
    H + "CpuQuota": 25000, H + "MemoryReservation": 1 << 24, "Labels.x": "y", C + "Labels.x": "y",
}
DISK = [{"Path": "/dev/loop0", "Rate": 1000}]
MAY_NOT = {
    C + "PostStart": [{"Command": ["true"]}], C + "PreStop": [{"Command": ["true"]}],
    "Labels.caddy": "y", C + "Labels.caddy": "y", C + "Hostname": "db", C + "Dir": "/tmp",
    C + "User": "1", C + "Groups": ["1"], C + "Init": False, C + "StopSignal": "HUP",
    C + "TTY": True, C + "OpenStdin": True, C + "ReadOnly": True,
    C + "Mounts": [{"Type": "bind", "Source": "/", "Target": "/host"}],
    C + "StopGracePeriod": 5, C + "Hosts": ["10.0.0.1 db"],
    C + "DNSConfig": {"Nameservers": ["10.0.0.1"]}, C + "Isolation": "process",
    C + "Sysctls": {"net.core.somaxconn": "9"}, C + "CapabilityAdd": ["CAP_SYS_ADMIN"],
    C + "CapabilityDrop": ["ALL"], C + "Ulimits": [{"Name": "nofile", "Soft": 9, "Hard": 9}],
    C + "OomScoreAdj": -1000, C + "Privileges": {"Seccomp": {"Mode": "unconfined"}},
    C + "Secrets": "those of the bank", C + "Configs": "those of the bank",
    H + "Privileged": True, H + "PidMode": "host", H + "IpcMode": "host",
    H + "UTSMode": "host", H + "CgroupnsMode": "host",
    H + "Devices": [{"PathOnHost": "/dev/null"}], H + "DeviceCgroupRules": ["c 1:3 rw"],
    H + "DeviceRequests": [{"Driver": "nvidia", "Count": 1}], H + "CpusetCpus": "0",
    H + "CpusetMems": "0", H + "OomKillDisable": True, H + "BlkioWeight": 100,
    H + "BlkioWeightDevice": [{"Path": "/dev/loop0", "Weight": 100}],
    H + "BlkioDeviceReadBps": DISK, H + "BlkioDeviceWriteBps": DISK,
    H + "BlkioDeviceReadIOps": DISK, H + "BlkioDeviceWriteIOps": DISK,
    "TaskTemplate.Resources.MemorySwappiness": 1,
    "TaskTemplate.Resources.Reservations.GenericResources": [
        {"DiscreteResourceSpec": {"Kind": "gpu", "Value": 1}}],
    "TaskTemplate.RestartPolicy": {"Condition": "none", "Delay": 7},
    "TaskTemplate.Placement.Constraints": ["node.role==manager"],
    "TaskTemplate.Placement.Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.a"}}],
    "TaskTemplate.Placement.MaxReplicas": 3, "TaskTemplate.Networks": [{"Target": "host"}],
    "TaskTemplate.LogDriver": {"Name": "none"}, "EndpointSpec.Mode": "dnsrr",
    "EndpointSpec.Ports": [{"TargetPort": 80, "PublishedPort": 8080}],
    "EndpointSpec.Routes": [{"Host": "bank.test", "Port": 80}],
}
# No role can change these.
FIXED = {"Name": "other", "Mode": {"Global": {}}, "TaskTemplate.Runtime": "attachment",
         "TaskTemplate.NetworkAttachmentSpec": {"ContainerID": "1"}}


def fields_of(table):
    """Returns the names in the JSON of a field table."""
    with open(REPO + "/core/model/objects.c") as f, \
            open(REPO + "/core/model/host/config.c") as g:
        rows = re.search(rf"TYPE\({table}, .*?\n(.*?)#undef", f.read() + g.read(), re.S)[1]
    return re.findall(r'^\t(?!LATER)\w+\(\w+, "(\w+)", \d+,(?!\s*INTERNAL)', rows, re.M)


def changed(spec, path, value):
    spec = at = copy.deepcopy(spec)
    *way, last = path.split(".")
    for name in way:
        at = at.setdefault(name, {})
    at[last] = value
    return spec


@long
def test_each_field_with_each_role():
    def update(caller, spec):
        version = m.ask("GET", "/services/shop_web").json()["Version"]["Index"]
        return caller.ask("POST", f"/services/shop_web/update?complete=1&version={version}", spec)

    tried = ["." + path + "." for path in [*MAY, *MAY_NOT, *FIXED, "SwapBytes"]]
    for table in ("service_spec", "task_spec", "container_spec", "host_config", "placement",
                  "resource_requirements", "resource_reservations", "endpoint_spec"):
        for name in fields_of(table):
            check(any(f".{name}." in path for path in tried), f"{table}: {name} is not tried")
    with Team() as c:
        m = c.hosts[0]
        deploy_both(c, deploy={"replicas": 0})
        ann, boss = c.user("ann", "viewer"), c.user("boss", "admin")
        ci = c.user("ci", "deployer", "--stack", "shop")
        spec = m.ask("GET", "/services/shop_web").json()["Spec"]
        bank = m.ask("GET", "/services/bank_web").json()["Spec"]["TaskTemplate"]["ContainerSpec"]
        for path, value in {**MAY, **MAY_NOT, **FIXED}.items():
            value = bank[path.split(".")[-1]] if value == "those of the bank" else value
            want = changed(spec, path, value)
            check(update(ann, want).status == 403, f"a viewer: {path}")
            a = update(ci, want)
            check(a.status == 200 if path in MAY else a.status >= 400, f"{path}: {a.body}")
            if path in MAY_NOT and path != C + "Isolation":
                check(a.status == 403, f"{path}: {a.status} {a.body}")
                check_in(path.split(".")[-1].lower()[:-1], a.body.decode().lower())
                check(update(boss, want).status == 200, f"an admin: {path}")
                a = ci.ask("POST", "/services/shop_web/update?rollback=previous&version="
                           + str(m.ask("GET", "/services/shop_web").json()["Version"]["Index"]))
                check(a.status == 403 or path in (C + "Secrets", C + "Configs"),
                      f"a rollback takes back {path}")
            check(update(m, spec).status == 200, path)


@long
def test_no_marker_reaches_a_viewer_or_the_audit():
    mark = "M4RK"
    marked = project("shop", mark + "config", environment={"A": mark + "env"},
                     command=f"exec busybox httpd -f # {mark}command",
                     labels={"x": mark + "label"}, working_dir="/" + mark,
                     volumes=["data:/data"], deploy={"labels": {"y": mark + "label"}},
                     **{"x-routes": [{"host": "shop.test", "port": 80, "tls": "off",
                                      "request_headers": {"X-Token": mark + "header"}}]})
    marked["volumes"] = {"data": {"labels": {"z": mark + "volume"}}}
    marked["services"]["sick"] = service(healthcheck={
        "test": f"echo {mark}health; exit 1", "interval": "200ms", "retries": 1})
    with Team(managers=1, workers=1) as c:
        m = routes.prepare(c)
        c.load("localhost/shop:1")
        ann, ci = c.user("ann", "viewer"), c.user("ci", "deployer", "--stack", "shop")
        m.swarm("update", "--autolock")
        m.swarm("notify", "add", "--url-file", "-", "ops",
                stdin=f"http://127.0.0.1:1/{mark}url".encode())
        m.swarm("registry", "add", "--username", "me", "--password-stdin", "localhost:1",
                stdin=mark.encode(), ok=None)
        m.swarm("stack", "deploy", "-d", "--archive", "-", "shop", stdin=tar(
            {"compose.yaml": json.dumps(marked), "secret": mark + "secret"}))
        c.deploy({"services": {"probe": service(**READ_SOCKET, deploy={
            "placement": {"constraints": ["node.role==manager"]}})}}, "watch")
        m.wait_running("shop_web")
        ci.ssh(f"service update -d --env-add B={mark}new shop_web")
        ci.ssh(f"service update -d --hostname {mark} --user {mark} shop_web", 1)
        ci.ssh("secret update -d shop_s -", stdin=f"{mark}secret2".encode())
        wait_for("it is updated", lambda: "completed" in m.swarm("service", "inspect", "shop_web"))
        ci.ssh(f"stack exec --stack shop -e C={mark}exec web echo {mark}argument")
        ci.ssh(f"stack run --stack shop -e C={mark}run web true {mark}argument")
        wait_for("the sick one has failed", lambda: mark in json.dumps(m.tasks("shop_sick")))
        m.swarm("stack", "point", "create", "shop", ok=None)
        names = objects_of(m, "shop") | {"nodes": "h1"}
        secrets = [mark, m.token("worker"), m.token("manager"),
                   m.swarm("unlock-key", "-q").strip()]
        read = [json.dumps(c.audit()), m.log()]
        for caller in (ann, Reader(m, "watch_probe")):
            for method, path in (r.split() for r in all_routes() if r.startswith("GET")):
                for name in {names.get(path.split("/")[1], "none"), "shop_sick"}:
                    body = caller.ask(method, re.sub(r"\{\w+\}", name, path) + (
                        "?since=1&until=0s&all=1&stdout=1&stderr=1&details=1&stream=0"
                        "&status=true&verbose=true&insertDefaults=true&size=1")).body.decode(
                            errors="replace")
                    read.append(f"{caller.name} {path}: " + (
                        body if caller is ann else body.replace(mark + "label", "")))
        read += [ann.ssh(command, None) for command in (
            "stack history shop", "stack history shop 2", "problems", "ps --no-trunc",
            "service ps --no-trunc shop_sick", "service inspect --pretty shop_web",
            "volume ls", "route ls", "info")]
        check_in("shop_web", read[-6] + read[-8] + read[-9] + read[-4])
        for text in read:
            for secret in secrets:
                at = text.find(secret)
                check(at < 0, f"{text[:60]} ... {text[max(0, at - 200):at + 60]}")


def test_a_deployer_reaches_no_host_and_no_other_stack():
    powers = {"path": {"volumes": ["/etc:/host:ro"]}, "root": {"privileged": True},
              "net": {"network_mode": "host"}, "caps": {"cap_add": ["SYS_ADMIN"]},
              "shared": {"volumes": ["common:/d"]}, "socket": READ_SOCKET}
    shop = {"services": {"web": service(volumes=["/etc/localtime:/etc/localtime:ro"],
                                        secrets=["s"]),
                         **{name: service(**more) for name, more in powers.items()}},
            "volumes": {"common": {"name": "common"}},
            "secrets": {"s": {"environment": "S"}}}
    with Team() as c:
        m = c.hosts[0]
        c.load("localhost/bank:1", "bank")
        c.load("localhost/left:1", "left")
        c.deploy({"services": {"db": service(image="localhost/bank:1", volumes=["common:/d"])},
                  "volumes": {"common": {"name": "common"}}}, "bank")
        boss, ci = c.user("boss", "admin"), c.user("ci", "deployer", "--stack", "shop")
        boss.deploy(shop, **{".env": "S=1"})
        for name in powers:
            for command in (f"service update -d --env-add A=1 shop_{name}",
                            f"stack exec --stack shop {name} true",
                            f"stack run --stack shop {name} true",
                            f"stack stop --stack shop {name}"):
                check_in(f"--trust-add shop_{name}", ci.ssh(command, None))
        check_in("--privileged requires the admin role", ci.ssh("exec --privileged shop-web-1 true", None))
        check_in("--trust", ci.ssh("stack rollback --with-data shop", 1))
        ci.deploy(shop, **{".env": "S=2"})
        check(ci.ssh("exec shop-web-1 cat /run/secrets/s") == "2", "the secret is old")
        m.swarm("service", "update", "--secret-add", "shop_s", "bank_db")
        check_in("bank_db", ci.deploy(shop, status=1, **{".env": "S=3"}))
        m.swarm("service", "update", "--secret-rm", "shop_s", "bank_db")
        for change, why in [
                (lambda p: p["services"].update(new=service()), "create the service shop_new"),
                (lambda p: p["services"].pop("root"), "remove the service shop_root"),
                (lambda p: p["services"]["web"].update(ports=["81:80"]), "Ports"),
                (lambda p: p.update(networks={"default": {"internal": True}}), "network")]:
            other = copy.deepcopy(shop)
            change(other)
            for flags in ("--prune shop", "--prune --dry-run shop"):
                check_in(why, ci.deploy(other, flags, 1, **{".env": "S=2"}))
        check_in("only its previews", ci.ssh("stack rm shop", 1))
        bank = json.loads(m.swarm("image", "inspect", "localhost/bank:1"))[0]["Id"]
        for name in ("localhost/bank:1", "localhost/left:1", bank, bank[7:19],
                     f"{IMAGE}@{bank}", f"localhost/new:1@{bank}"):
            web = m.ask("GET", "/services/shop_web").json()
            check_in("may be private", ci.ask(
                "POST", f"/services/shop_web/update?version={web['Version']['Index']}",
                changed(web["Spec"], C + "Image", name)).body.decode())
        trusted = c.user("ops", "deployer", "--stack", "shop", "--trust", "path")
        trusted.ssh("stack exec --stack shop path ls /host/passwd")
        check_in("may not change Mounts", trusted.ssh(
            "service update -d --mount-add type=bind,src=/,dst=/all shop_path", 1))
        m.swarm("service", "update", "--mount-rm", "/host", "shop_path")
        check_in("may not change Mounts", trusted.ssh("stack rollback shop", 1))


@long
def test_a_deployers_image_moves_no_tag():
    def version(name):
        return m.swarm("exec", f"{name}-web-1", "cat", "/version")

    both = {"services": {"web": service()}}
    with Team(managers=1, workers=1) as c:
        m = c.hosts[0]
        both["services"]["web"]["deploy"]["placement"] = {"constraints": ["node.role==worker"]}
        c.load(IMAGE, "admin")
        c.deploy(both)
        ci = c.user("ci", "deployer", "--stack", "shop")
        check_in("Loaded image: " + IMAGE, ci.ssh("image load", stdin=image(IMAGE, "ci")))
        ci.deploy(both)
        c.deploy(both, "bank")
        check((version("shop"), version("bank")) == ("ci", "admin"), "a tag has moved")
        c.deploy(both)
        check(version("shop") == "ci", "an admin's deployment went back to an older image")
        ci.docker("load", stdin=image("localhost/new:1", "new"))
        ci.docker("service", "update", "--image", "localhost/new:1", "shop_web")
        check(version("shop") == "new", "Docker's client has not deployed it")
        ci.docker("service", "scale", "shop_web=2")
        check_in("shop_web", ci.docker("stack", "ps", "shop"))
        check_in("new", ci.docker("exec", "shop-web-2", "cat", "/version"))
        check_in("is only for admins", ci.docker("run", "-v", "/:/h", IMAGE, status=None))
        ci.ssh("stack rollback --to 1 shop")
        check(version("shop") == "admin", "the rollback has another image")
        ci.deploy(both)
        c.load(IMAGE, "hotfix", 2001)  # it may come from a builder's cache
        c.deploy(both)
        ci.deploy(both)
        check(version("shop") == "hotfix", "an earlier load has replaced the admin's")
        ci.ssh("image load", stdin=image(IMAGE, "ci"))
        ci.deploy(both)
        check(version("shop") == "ci", "a new load of the same image is not taken")
        ci.ssh("image load", 1, image(IMAGE)[:9000])
        c.recorded(User="ci", Action="image load", Result="failed")
        c.recorded(User="ci", Action="image load", Object="localhost/new:1", Result="done")


@long
def test_a_deployers_image_reaches_no_other_service():
    strong = service(volumes=["/etc:/host:ro"])
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        for own in "ab":  # the first service resolves the name for all
            shop = {"services": {name: service() if name == own else strong for name in "ab"}}
            c.load(IMAGE, "admin")
            c.deploy(shop)
            ci.ssh("image load", stdin=image(IMAGE, "ci"))
            check_in("--trust-add shop_", ci.deploy(shop, status=1))
            ci.deploy(shop, f"--only {own} shop")
            check_in(f"cannot use the image {IMAGE} that ci", c.deploy(shop, ok=None))
            for name in "ab":
                check(m.swarm("exec", f"shop-{name}-1", "cat", "/version")
                      == ("ci" if name == own else "admin"), f"{name} has the other image")


@long
def test_a_version_that_a_deployer_chose_is_not_passed_on():
    """The asked manager lacks the deployer's load, or the image is no load."""
    def version(name):
        return m.swarm("exec", f"shop-{name}-1", "cat", "/version")

    on_first = {"placement": {"constraints": ["node.hostname==h1"]}}
    strong = service(volumes=["/etc:/host:ro"], deploy=on_first)
    shop = {"services": {"a": service(deploy=on_first), "b": strong,
                         "other": service(image="localhost/other:1", deploy=on_first)}}
    with Team(managers=2) as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        c.load(IMAGE, "admin")
        c.load("localhost/other:1", "other")
        c.deploy(shop)
        ci.ssh("image load", stdin=image(IMAGE, "ci"))
        ci.deploy(shop, "--only a shop")
        c.hosts[1].swarm("stack", "deploy", "--archive", "-", "shop",
                         stdin=tar({"compose.yaml": json.dumps(shop)}))
        check((version("a"), version("b")) == ("ci", "admin"), "b has the deployer's load")
        other = json.loads(m.swarm("image", "inspect", "localhost/other:1"))[0]["Id"]
        for name, chosen in ("c", "localhost/other:1"), ("d", f"{IMAGE}@{other}"):
            ci.ssh(f"service update --image {chosen} shop_a")
            shop["services"][name] = strong
            c.deploy(shop, "shop", "--resolve-image", "changed")
            check((version("a"), version(name)) == ("other", "admin"), f"{name} has {chosen}")


@long
def test_a_preview_stays_within_itself():
    def shop(host, **more):
        web = service("echo ok >/tmp/index.html; exec busybox httpd -f -h /tmp", volumes=["data:/data"],
                      secrets=["s"], configs=["c"],
                      **{"x-routes": [{"host": host, "port": 80, "tls": "off"}]})
        return {"services": {"web": web | more}, "volumes": {"data": {}},
                "secrets": {"s": {"file": "secret"}}, "configs": {"c": {"file": "secret"}}}

    def preview(project_, words="--data-from shop shop-preview-7", status=1):
        return pr.deploy(project_, words, status, secret="of the preview")

    host = "7.preview.test"
    with Team() as c:
        m = routes.prepare(c)
        c.user("boss", "admin").deploy(shop("shop.test"), secret="real")
        c.deploy({"services": {"db": service(volumes=["data:/data"])},
                  "volumes": {"data": {}}}, "bank")
        m.swarm("exec", "shop-web-1", "sh", "-c", "echo order >/data/rows")
        pr = c.user("pr", "deployer", "--preview", "shop=preview.test")
        ci = c.user("ci", "deployer", "--stack", "shop")
        check_in("--preview", ci.deploy(shop(host), "--data-from shop shop-preview-1", 1,
                                        secret="x"))
        for words in ("--data-from bank shop-preview-7", "--data-from shop pr7", "shop",
                      "shop-preview-7"):
            check(re.search(r"daemon: .*\bpr\b", preview(shop(host), words)), words)
        foreign = {"data": {"external": True, "name": "bank_data"}}
        for project_, why in [
                (shop("bank.test"), "an unused name under preview.test"),
                (shop(host, cap_add=["SYS_ADMIN"]), "CapabilityAdd"),
                (shop(host, ports=["81:80"]), "published ports"),
                (shop(host, volumes=["/etc:/data:ro"]), "Mounts[/data]"),
                (shop(host, volumes=["data:/data:ro"]) | {"volumes": foreign}, "Mounts[/data]"),
                (shop(host, labels={"traefik.enable": "true"}), "Labels[traefik.enable]"),
                (shop(host) | {"secrets": {"s": {"external": True, "name": "shop_s"}}},
                 "the secret shop_s"),
                (shop(host) | {"configs": {"c": {"external": True, "name": "shop_c"}}},
                 "the config shop_c"),
                (shop(host) | {"services": {"more": service()}}, "no service like")]:
            check_in(why, preview(project_))
        check(m.swarm("stack", "ls", "--format", "{{.Name}}").split() == ["bank", "shop"],
              "a refused preview exists")
        preview(shop(host), status=0)
        preview(shop(host, environment={"A": "2"}), status=0)
        routes.wait_status(m, f"http://{host}/")
        check_in("order", pr.ssh("stack exec --stack shop-preview-7 web cat /data/rows"))
        check_in("outside", pr.ssh("exec shop-web-1 true", None))
        check_in("outside", pr.ssh("route maintenance on shop.test", 1))
        ci.ssh("route maintenance on shop.test")
        check_in("outside", pr.ssh("route maintenance off shop.test", 1))
        ci.ssh("route maintenance off shop.test")
        pr.ssh("stack rm --volumes --detach=false shop-preview-7")
        ci.ssh("stack point create shop")
        ci.ssh("exec shop-web-1 rm /data/rows")
        point = ci.ssh("stack point ls -q shop").split()[-1]
        ci.ssh(f"stack rollback --with-data --to {point} shop")
        check_in("order", ci.ssh("exec shop-web-1 cat /data/rows"))


@long
def test_a_deployer_has_the_daily_verbs():
    with Team(managers=2, workers=1) as c:
        c.deploy({"services": {"web": service(deploy={
            "placement": {"constraints": ["node.role==worker"]}})}})
        ci = c.user("ci", "deployer", "--stack", "shop").go_to(c.followers()[0])
        check_in("a b", ci.ssh("stack run -i --stack shop web sh -c 'cat; exit 7'", 7, b"a b"))
        check_in("/dev/pts", subprocess.run(
            ci.argv("stack exec -it --stack shop web ls -l /proc/self/fd/0", "-tt"), capture_output=True,
            text=True, stdin=subprocess.DEVNULL, timeout=60, check=False).stdout)
        check("may still be running" not in ci.ssh("stack run -u nouser --stack shop web true", 125),
              "a command that was refused may not be repeated")
        ci.ssh("cp - shop-web-1:/tmp", stdin=tar({"note": "copied"}))
        check_in("copied", ci.ssh("cp shop-web-1:/tmp/note -"))
        for verb in ("stop", "start", "restart"):
            ci.ssh(f"stack {verb} --stack shop")
        for action in ("stack run", "exec", "cp to", "cp from", "stack stop"):
            c.recorded(User="ci", Action=action, Source="ssh 10.9.0.254")
        check_in("No problems", ci.ssh("problems"))
