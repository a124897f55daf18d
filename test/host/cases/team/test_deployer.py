"""What a deployer ships without an admin, and what it must leave to others."""
import json
import os
import subprocess

import routes
from node import check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows
from team import Team, service, tar


def test_a_deployer_ships_labels_files_and_its_own_secrets():
    shop = {"services": {"web": service(volumes=["./site.conf:/site.conf:ro"], secrets=["token"]),
                         "edge": service(volumes=["/etc:/host:ro"], secrets=["dns"])},
            "secrets": {"token": {"external": True}, "dns": {"file": "dns"}}}
    files = {"site.conf": "first", "dns": "key"}
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        web = shop["services"]["web"]
        os.mkdir(c.dir + "/shop")
        for name, text in {**files, "compose.yaml": json.dumps(shop)}.items():
            with open(f"{c.dir}/shop/{name}", "w") as f:
                f.write(text)
        m.swarm("secret", "create", "token", "-", stdin=b"old")
        m.sh(f"cd {c.dir}/shop && {c.program} -H unix:///run/swarm/swarm.sock stack deploy")
        web["labels"] = web["deploy"]["labels"] = {"commit": "abc"}
        web["secrets"].append("mail")
        shop["secrets"]["mail"] = {"file": "mail"}
        files.update({"site.conf": "second", "mail": "box"})
        ci.deploy(shop, **files)
        ci.ssh("secret update token -", stdin=b"new")
        check_in("secondboxnew", ci.ssh("exec shop_web cat /site.conf /run/secrets/mail /run/secrets/token"))
        ci.ssh("stack restart --stack shop")
        for flag, why in [("--secret-add shop_dns", "may not give"),
                          ("--label-add Traefik.enable=true", "Labels[Traefik.enable]"),
                          ("--label-add swarm.backup=off", "Labels[swarm.backup]")]:
            check_in(why, ci.ssh(f"service update {flag} shop_web", 1))


@long
def test_a_deployer_runs_a_migration_behind_a_profile():
    def runs(status, sql="", **more):
        shop["services"]["migrate"] = service("echo migrated >/data/rows; exit 3", **{
            "profiles": ["tools"], "volumes": ["data:/data"], **more})
        return ci.ssh("stack run --rm --archive - --stack shop migrate", status,
                      tar({"compose.yaml": json.dumps(shop), "sql/1": sql}))

    shop = {"services": {"web": service(volumes=["data:/data"], read_only=True)}, "volumes": {"data": {}}}
    with Team() as c:
        ci = c.user("ci", "deployer", "--stack", "shop")
        c.deploy(shop)
        c.deploy(shop, "bank")
        runs(3)
        check_in("migrated", ci.ssh("exec shop_web cat /data/rows"))
        c.recorded(User="ci", Action="run", Result="failed")
        c.recorded(User="ci", Action="exec")
        check(len(c.audit("--user", "ci")) == 2, c.audit("--user", "ci"))
        for sql in "first", "second":
            check_in(sql, runs(0, sql, volumes=["./sql:/sql:ro"], entrypoint=["sh", "-c", "cat /sql/1"]))
        shop["services"]["web"]["volumes"].append("./sql:/sql:ro")
        ci.deploy(shop, **{"sql/1": "second"})
        check_in("third", runs(0, "third", volumes=["./sql:/sql:ro"], entrypoint=["sh", "-c", "cat /sql/1"]))
        check_in("second", ci.ssh("exec shop_web cat /sql/1"))
        shop["volumes"]["theirs"] = {"external": True, "name": "bank_data"}
        shop["networks"] = {"theirs": {"external": True, "name": "bank_default"}}
        for more in ({"volumes": ["theirs:/data"]}, {"volumes": ["/:/data"]}, {"privileged": True},
                     {"networks": ["theirs"]}, {"network_mode": "host"}):
            check_in("differs in", runs(125, **more))


@long
def test_a_deployer_reads_only_the_log_of_its_routes():
    def site(**route):
        return {"services": {"web": service("exec httpd -f", **{
            "x-routes": [{"host": "all.test", "port": 80, "tls": "off", **route}]})}}

    with Team() as c:
        m, ci = routes.prepare(c), c.user("ci", "deployer", "--stack", "shop")
        m.swarm("update", "--proxy-log", "all")
        c.deploy(site())
        c.deploy(site(path="/bank"), "bank")
        for path in "bank/account", "cart":
            routes.get(m, "http://all.test/" + path)
        wait_for("its request", lambda: "/cart" in ci.ssh("route logs all.test"))
        check_in("/bank/account", m.swarm("route", "logs", "all.test"))
        raw = ci.ask("GET", "/routes/logs?stdout=1&stderr=1").body
        check(b"/cart" in raw and b"account" not in raw, raw)


@long
def test_a_deployer_leaves_room_for_others():
    both = {"services": {"web": service(networks=["shared"], deploy={
        "placement": {"max_replicas_per_node": 1}, "resources": {"reservations": {"memory": "8M"}}})},
            "networks": {"shared": {"external": True}}}
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        m.swarm("network", "create", "-d", "overlay", "--subnet", "10.99.0.0/26", "shared")
        c.deploy(both)
        c.deploy(both, "bank")
        memory = m.ask("GET", "/info").json()["MemTotal"]
        for flags, why in [("--replicas 50 --accept others", "addresses of network shared"),
                           ("--replicas 30 --update-parallelism 0", "addresses of network shared"),
                           ("--replicas 5000", "at most 1000 tasks"),
                           (f"--reserve-memory {memory * 9 // 10}", "hosts' memory")]:
            check_in(why, ci.ssh(f"service update -d {flags} shop_web", 1))
        ci.ssh("service scale -d shop_web=30")
        m.swarm("service", "scale", "-d", "shop_web=50")
        ci.ssh("service update -d --env-add A=1 --replicas 49 shop_web")


@long
def test_a_preview_takes_no_data_or_name_of_others_and_expires():
    def project(volume):
        return {"services": {"db": service(volumes=["data:/data"], container_name="the-db")},
                "volumes": {"data": volume}, "x-swarm-meaning": "compose"}

    with Team() as c:
        m, pr = c.hosts[0], c.user("pr", "deployer", "--preview", "shop")
        c.deploy({"services": {"db": service(volumes=["data:/data"])}, "volumes": {"data": {}}}, "bank")
        c.deploy(project({"external": True, "name": "bank_data"}))
        check_in("only a preview can expire", c.deploy(project({}), "new", "--expires", "1d", ok=False))
        words = "--data-from shop shop-preview-1"
        check_in("--trust-add shop_db pr", pr.deploy(project({}), words, 1))
        m.swarm("user", "update", "--trust-add", "shop_db", "pr")
        pr.deploy(project({}), "--expires 7d " + words)
        check_in("shop_db.1", m.swarm("inspect", "--format", "{{.Name}}", "the-db"))
        pr.deploy(project({}), words)
        check_in("168h", m.swarm("service", "inspect", "shop-preview-1_db"))
        pr.deploy(project({}), "-d --expires 2s " + words)
        wait_for("its end", lambda: "preview" not in m.swarm("stack", "ls") + m.swarm("volume", "ls"))
        c.recorded(User="swarm", Action="stack rm", Object="shop-preview-1")
        check_in("bank_data", m.swarm("volume", "ls"))


@long
def test_a_deployer_removes_only_its_own_points():
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        c.deploy({"services": {"db": service(volumes=["data:/data"])}, "volumes": {"data": {}}})
        m.swarm("stack", "point", "create", "shop")
        ci.ssh("stack point create shop")
        c.recorded(User="ci", Action="stack point create", Result="done")
        theirs, own = sorted(m.swarm("stack", "point", "ls", "-q", "shop").split())
        check_in("only the restore points that they created", ci.ssh("stack point rm shop " + theirs, 1))
        ci.ssh("stack point rm shop " + own)
        c.recorded(User="ci", Action="stack point rm", Object="shop", Detail=own, Result="done")


@long
@follows("user-expiring")
def test_rights_change_in_place_and_end_open_sessions():
    with Team() as c:
        m, ann = c.hosts[0], c.user("ann", "viewer", "--stack", "shop")
        c.deploy({"services": {"web": service()}})
        c.recorded(Action="user add", Object="ann", Detail="viewer, key SHA256:")
        check_in("would see all stacks", m.swarm("user", "update", "--stack-rm", "shop", "ann", ok=False))
        m.swarm("user", "update", "--role", "deployer", "--trust-add", "web", "ann")
        check_in("stacks shop, trust shop_web", c.recorded(Action="user update", Result="done")["Detail"])
        with subprocess.Popen(ann.argv("exec shop_web sh -c 'echo in; sleep 100'"),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as shell:
            check(shell.stdout.readline() == b"in\n", "the deployer gets no shell")
            m.swarm("user", "update", "--role", "viewer", "ann")
            check_in(b"have changed", shell.communicate(timeout=30)[0])
        m.swarm("user", "update", "--role", "admin", "ann")
        ann.ssh("join-token -q manager")
        c.recorded(User="ann", Detail="with the join tokens")
        m.swarm("user", "update", "--expires", "2d", "ann")
        check_in("The access of ann expires at", ann.ssh("user whoami"))
        follow(m, "user-expiring", "--expires")
        check("expires at" not in ann.ssh("user whoami"), "the warning stays")


@long
@real_timeouts
def test_a_dead_host_tells_a_team_only_of_its_own_stacks():
    project = {"services": {"db": service(volumes=["data:/data"], ports=["80"], deploy={
        "placement": {"constraints": ["node.role==worker"]}})}, "volumes": {"data": {}}}
    with Team(workers=1, init=("--node-grace", "1s", "--answer-timeout", "2s")) as c:
        ann = c.user("ann", "viewer", "--stack", "shop")
        c.deploy(project, "bank")
        c.deploy(project)
        c.hosts[1].power_off()
        wait_for("the outage", lambda: "Data unavailable: shop." in ann.ssh("problems", None))
        check_in("bank_data", c.hosts[0].swarm("problems", ok=None))
        ci = c.user("ci", "deployer", "--stack", "shop")
        for user in ann, ci:
            check(user.ssh("status --format {{.Name}}:{{.State}}") == "shop:down\n", "its row")
            for command in "problems", "problems --all --format json", "status", "status shop":
                said = user.ssh(command, None)
                check("h2" in said and "bank" not in said, said)
            check("bank_" not in user.ssh("status bank", 1), "another stack is shown")
