"""The impact of changes, by our client, by Docker's and by ssh."""
import copy
import json
import re
import shlex

from node import SWARM, Background, check, check_in, long, of_stack_deploy, wait_for
from remedies import by_hand, follows
from team import Team, service, tar

CLIENTS = ("swarm", "docker", "ssh")
SHARED = {"shared": {"external": True}}


def protected(project):
    """Only the changes of a protected stack are refused to every client. Docker's
    knows the label, but not x-protect."""
    project = copy.deepcopy(project)
    for s in project["services"].values():
        s["deploy"].setdefault("labels", {}).update(
            {"swarm.protect": "true", "swarm.point.on-deploy": "false"})
    return project


class Admin:
    """Types commands by any of the clients."""

    def __init__(self, c, protects=False):
        self.m, self.user, self.protects = c.hosts[0], c.user("ann", "admin"), protects
        self.file = self.user.dir + "/stack.yml"

    def run(self, client, line, status=0, stdin=b""):
        if client == "ssh":
            return self.user.ssh(line, status, stdin)
        program = SWARM if client == "swarm" else "docker"
        return self.user.run([program, "-H", self.m.host, *shlex.split(line)], status, stdin)

    def deploy(self, client, project, words="shop", status=0):
        text = json.dumps({"version": "3.9", **(protected(project) if self.protects else project)})
        source = "--archive -" if client == "ssh" else "-c -"
        return self.run(client, f"stack deploy --resolve-image never {source} {words}", status,
                        tar({"stack.yml": text}) if client == "ssh" else text.encode())

    def specs(self):
        return [s["Spec"] for s in self.m.ask("GET", "/services").json()]

    def refused(self, name, project=None, lines=(), ours=(), stack="shop"):
        """Each way is refused with this impact, and changes nothing."""
        before = self.specs()
        for client in CLIENTS:
            said = [self.deploy(client, project, stack, 1)] if project else []
            said += [self.run(client, line, 1)
                     for line in (*lines, *(ours if client != "docker" else ()))]
            for text in said:
                check_in("--accept " + name, text)
            check(self.specs() == before, f"{client} has changed a service")


def with_data(source, **more):
    return {"services": {"db": service(volumes=[source + ":/data"] if source else [], **more)},
            "volumes": {"old": {}, "new": {}}}


def test_no_client_leaves_data_behind():
    with Team() as c:
        a = Admin(c, protects=True)
        a.deploy("swarm", with_data("old"))
        a.m.swarm("exec", "shop_db", "touch", "/data/row")
        a.refused("data:shop_db", with_data("new"), [
            "service update -d --mount-add src=other,dst=/data shop_db",
            "service update -d --label-add swarm.untie=shop_old shop_db"])
        check_in("Refused: shop_db would start without", a.deploy(
            "ssh", with_data("new"), "--dry-run shop", 2))
        said = a.deploy("ssh", with_data("new"), "--accept data:shop_web shop", 1)
        for command in re.search('first run "swarm (.*?)"', said)[1].split(" && swarm "):
            a.run("swarm", command)
        a.deploy("ssh", with_data("new"))
        a.run("ssh", "stack start --stack shop")
        a.m.swarm("exec", "shop_db", "test", "-e", "/data/row")
        a.refused("data:shop_db", with_data(None))
        a.refused("data:shop_db", with_data("old"), ["service rollback -d shop_db"],
                  ["stack rollback shop"])
        a.run("ssh", "stack rollback -d --accept data:shop_db shop")
        check_in("Accepted: shop_db switches back", a.run("swarm", "stack history shop 3"))


@long
def test_data_is_not_left_behind_by_a_detour():
    def mounts(*volumes):
        return {**with_data("old"), "services": {"db": service(volumes=list(volumes))}}
    with Team() as c:
        a = Admin(c, protects=True)
        plain = copy.copy(a)
        plain.protects = False
        plain.deploy("swarm", with_data("old"), "shop_test")
        a.refused("others:shop_test_db", {**with_data("test_old"), "volumes": {"test_old": {}}})
        a.deploy("swarm", with_data("old"))
        check_in("would no longer mount its data", plain.deploy(
            "swarm", with_data(None), "--accept data shop_test"))
        a.m.swarm("exec", "shop_db", "touch", "/data/row")
        a.refused("data:shop_db", mounts("old:/elsewhere"))
        a.refused("data:shop_db", mounts("old:/before", "new:/data"))
        a.deploy("swarm", mounts("old:/also", "old:/data"))
        a.deploy("swarm", with_data("old"), "--accept data shop")
        a.run("swarm", "volume clone shop_old shop_new")
        a.refused("data:shop_db", with_data("new"))
        a.run("swarm", "stack rm --detach=false shop")
        check_in("stays in volume shop_old", a.deploy("swarm", with_data("new"), status=1))


@long
@follows("name-ambiguous")
def test_no_client_harms_another_stack():
    def stack(name, **more):
        return {"services": {name: service(networks=["shared"], **more)}, "networks": SHARED}
    with Team() as c:
        a = Admin(c, protects=True)
        a.run("swarm", "network create --subnet 10.44.0.0/27 shared")
        a.deploy("swarm", {**stack("db", volumes=["data:/d"]), "volumes": {"data": {}}})
        a.deploy("swarm", {**stack("web", environment={"DB_HOST": "db"}, volumes=["shop_data:/d"]),
                           "volumes": {"shop_data": {"external": True}}}, "blog")
        a.refused("others:shared", stack("many", deploy={"replicas": 40}), [
            "service scale -d shop_db=40", "service update -d --replicas 40 shop_db"],
            stack="wiki")
        a.run("swarm", "stack point create shop")
        a.refused("others:", ours=["stack rollback --with-data --to 1.1 shop",
                                   "volume abandon shop_data"])
        check_in("resolves to services in several stacks", a.deploy("ssh", stack("db"), "wiki"))
        check_in("blog_web: name-ambiguous", a.run("swarm", "problems", 1))
        for own in ("shop_db", "wiki_db"):
            found = [re.findall(r"10\.44\.\S+", a.run(
                "swarm", f"exec {own} busybox nslookup -type=a {name}"))
                     for name in ("db", own)]
            check(found[0] == found[1] != [], found)
        with by_hand(a.m, "name-ambiguous", "full names"):
            a.run("swarm", "service update --env-add DB_HOST=shop_db blog_web")


def with_migration(version):
    job = service(f"echo begun; until test -e /go; do sleep 0.2; done; echo done {version}")
    project = with_data("old")
    project["services"]["job"] = {**job, "deploy": {"mode": "replicated-job"}}
    return protected(project)


@long
def test_no_client_ends_a_migration():
    with Team() as c:
        a = Admin(c, protects=True)
        c.deploy(with_migration(1), "shop", "-d")
        wait_for("it runs", lambda: "begun" in a.m.logs("shop_job"))
        for line in ("service update -d --force shop_job", "service update -d --force shop_db",
                     "service scale -d shop_db=0", "node update --availability drain h1"):
            check_in("--accept work:shop_job", a.run("docker", line, 1))
        for line in ("service update -d --force shop_db", "stack stop --stack shop",
                     "stack restart --stack shop db", "node drain h1"):
            with Background(a.m, *line.split()) as waiting:
                waiting.says("Waiting: the job shop_job")
        for client in CLIENTS:
            check_in("--accept work:shop_job", a.deploy(
                client, with_migration(2), "shop" if client == "docker" else "--timeout 1s shop", 1))
        check(len(a.m.tasks("shop_job")) == 1, "it was replaced")
        check(sum("ssh" in x and "failed" in x for x in a.run("swarm", "audit").splitlines()) == 1,
              "waiting fills the audit")
        with open(a.file, "w") as f:
            json.dump(with_migration(2), f)
        with Background(a.m, "stack", "deploy", "-d", "-c", a.file, "shop") as second:
            second.says("Waiting: ")
            a.m.swarm("exec", a.m.tasks("shop_job")[0]["ID"], "touch", "/go", ok=None)
            second.says("Updating service shop_job")
        check_in("done 1", a.m.logs("shop_job"))
        wait_for("the next one runs", lambda: a.m.logs("shop_job").count("begun") == 2)
        with Background(a.m, "stack", "rollback", "-d", "--to", "1", "shop") as early:
            early.says("Waiting: ")
            a.deploy("ssh", with_migration(3), "-d --accept work:shop_job shop")
            early.says("superseded while it was queued")


@long
@of_stack_deploy
def test_a_migration_is_known_by_its_name_but_not_by_an_earlier_end():
    def steps(command, first):
        return {"x-swarm-meaning": "compose", "services": {
            "never": service(command, restart="no"), "plain": service(command),
            "db-migrate": service(first), "immigration": service(first)}}
    with Team() as c:
        c.deploy(steps("true", "sleep 1000"))
        for name in "shop_never", "shop_plain":
            wait_for("it has completed", lambda n=name: "Complete" in c.hosts[0].swarm("service", "ps", n))
        c.deploy(steps("sleep 1000", "sleep 1000"))
        said = Admin(c).deploy("swarm", steps("true", "true"), "-d shop")
        check(set(re.findall(r"the job shop_(\S+)", said)) == {"db-migrate"}, said)


@long
def test_a_protected_stack_refuses_a_harm_that_is_not_certain():
    def project(step, source="old"):
        made = {"x-swarm-meaning": "compose", "x-protect": True, **with_data(source)}
        made["services"]["step"] = service(f"sleep 100{step}", restart="no")
        return made
    with Team() as c:
        a = Admin(c)
        c.deploy(project(1))
        check_in("if it is a job, declare it as one", a.deploy("swarm", project(3)))
        check_in("--accept data:shop_db", c.deploy(project(3, None), ok=False))
        a.run("swarm", "stack rm --detach=false shop")
        check_in("--accept data:shop_db", c.deploy(project(3, "new"), ok=False))


@long
def test_health_checks_that_wait_for_each_other_are_named():
    def project(prefix):
        return {"services": {name: service(
            "echo >/tmp/index.html; busybox httpd -f -h /tmp",
            healthcheck={"test": f"busybox wget -qO- http://{prefix}{other}/", "interval": "1s",
                         "timeout": "1s", "start_period": "1m"})
            for name, other in ("ab", "ba", "ca", "dd")}}
    with Team() as c:
        a = Admin(c)
        said = a.deploy("swarm", project(""), "-d shop")
        check(re.findall(r"shop_(.) may never .* call tasks.shop_(.)", said) ==
              [("a", "b"), ("b", "a"), ("d", "d")], said)
        check("may never" not in a.deploy("swarm", project("tasks.shop_")), "the advice is wrong")


def test_the_end_of_a_first_run_is_announced():
    def project(step, db):
        return {"x-swarm-meaning": "compose", "volumes": {"rows": {}}, "services": {
            "step": service(f"sleep 100{step}", restart="no"),
            "db": service(f"sleep 100{db}", volumes=["rows:/data"])}}
    with Team() as c:
        a = Admin(c)
        a.deploy("swarm", project(1, 1))
        check("is still running" not in a.deploy("swarm", project(1, 1)), "nothing ends")
        said = a.deploy("swarm", project(1, 2))
        check("is still running" not in said, said)
        check_in("shop_step is still running, and this change would stop it", a.deploy("swarm", project(2, 2)))


def test_no_client_blanks_a_value_or_prints_one():
    web = service("sleep 1000 # ${PW}", environment={"URL": "db://u:${PW}@db", "A": "${A:-x}"})
    project = protected({"services": {"web": {**web, "env_file": ["web.env"], "secrets": ["key"]}},
                         "secrets": {"key": {"environment": "KEY"}}})
    with Team() as c:
        a = Admin(c)
        for n in "12":
            said = a.user.deploy(project, **{".env": f"PW=hush{n}\nA=hush\nKEY=hush",
                                             "web.env": "B=hush"})
        check_in("environment[URL]", said)
        a.run("ssh", "stack rollback shop")
        ci, viewer = c.user("ci", "deployer", "--stack", "shop"), c.user("vi", "viewer")
        said += ci.deploy(project, "--dry-run shop")
        check_in("No changes.", said)
        said += ci.deploy(project, status=1, **{".env": "PW=\nA=hush"})
        check_in("--accept value:shop_web", said)
        check_in("value:shop_key", ci.deploy(project, status=1, **{".env": "A=hush\nKEY=' '"}))
        check_in("set A,", ci.deploy(project, status=1, **{".env": "A="}))
        check_in("set web.env,", ci.deploy(project, status=1, **{"web.env": "# none"}))
        said += ci.deploy({"services": {"web": service(restart="${PW}")}}, status=1)
        said += ci.ssh("stack history shop 2")
        said += str(viewer.ask("GET", "/stacks/shop/history?variables=true").body)
        check("hush" not in said and "environment[URL]: changed" in said, said)
        check_in("hush2", ci.ssh("stack history --show-values shop 2"))


@long
def test_each_client_keeps_replicas_and_hears_of_downtime():
    with Team() as c:
        a = Admin(c)
        project = with_data("old", deploy={"update_config": {"order": "start-first",
                                                             "monitor": "100ms"}})
        project["services"]["web"] = service()
        a.deploy("swarm", project)
        a.run("swarm", "service scale shop_web=3")
        for client in CLIENTS:
            project["services"]["db"]["environment"] = {"V": client}
            said = a.deploy(client, project)
            check_in("start-first is ignored", said)
            check_in("shop_web keeps its 3 replicas", said)
            a.run("swarm", "service update shop_db")
            check_in("start-first is ignored", a.run(client, "service update --force shop_db"))
        project["services"]["web"]["deploy"]["replicas"] = 2
        check_in("was scaled to 3", a.deploy("swarm", project))


@long
@of_stack_deploy
def test_a_failed_deployment_names_what_it_has_not_rolled_back():
    back = {"update_config": {"failure_action": "rollback", "monitor": "3s"}}
    with Team() as c:
        c.deploy({"services": {"db": service(), "web": service(deploy=back)}})
        said = c.deploy({"services": {"db": service("sleep 999"),
                                      "web": service("false", deploy=back)}}, ok=False)
        check_in("Not rolled back: shop_db.", said)
        m = c.hosts[0]
        wait_for("the history says so", lambda: "Not rolled back: shop_db." in m.swarm(
            "stack", "history", "shop", "2"))
        check_in("shop_db", m.swarm(*said.split("To roll back every service: swarm ")[1].split()[:3]))
        check_in("was a rollback", m.swarm("stack", "rollback", "shop", ok=False))


WEB, DB, NEITHER = {"web"}, {"db"}, set()
# Each row sets one key of the project, or removes it with None. It names the services
# that need new tasks for that.
ORDINARY_CHANGES = [
    ("services/web/image", "localhost/app:2", WEB),
    ("services/web/command", ["sleep", "999"], WEB),
    ("services/web/entrypoint", ["busybox"], WEB),
    ("services/web/environment/MODE", "slow", WEB),
    ("services/web/working_dir", "/bin", WEB),
    ("services/web/user", "1000:1000", WEB),
    ("services/web/hostname", "front", WEB),
    ("services/web/extra_hosts", ["mail:192.0.2.1"], WEB),
    ("services/web/dns_search", ["example.test"], WEB),
    ("services/web/labels/team", "front", WEB),
    ("services/web/stop_signal", "SIGINT", WEB),
    ("services/web/healthcheck", {"test": ["CMD", "busybox", "true"], "interval": "200ms"}, WEB),
    ("services/web/healthcheck/retries", 9, WEB),
    ("services/web/tmpfs", ["/scratch"], WEB),
    ("services/web/read_only", True, WEB),
    ("services/web/cap_drop", ["NET_RAW"], WEB),
    ("services/web/cap_add", ["SYS_NICE"], WEB),
    ("services/web/sysctls", {"net.core.somaxconn": "512"}, WEB),
    ("services/web/ulimits", {"nofile": 512}, WEB),
    ("services/web/tty", True, WEB),
    ("services/web/logging/options/max-size", "1m", WEB),
    ("services/web/deploy/resources/limits/memory", "64M", WEB),
    ("services/web/deploy/resources/limits/cpus", "0.5", WEB),
    ("services/web/deploy/resources/limits/pids", 100, WEB),
    ("services/web/deploy/restart_policy/delay", "1s", WEB),
    ("services/web/healthcheck", None, WEB),
    ("configs/site/content", "first", NEITHER),
    ("services/web/configs", ["site"], WEB),
    ("configs/site/content", "second", WEB),
    ("networks/back", {}, NEITHER),
    ("services/web/networks", {"default": {}, "back": {}}, WEB),
    ("services/web/networks/back/aliases", ["front"], WEB),
    ("services/web/deploy/replicas", 3, NEITHER),
    ("services/web/deploy/replicas", 2, NEITHER),
    ("services/web/deploy/update_config/parallelism", 2, NEITHER),
    ("services/web/deploy/update_config/order", "start-first", NEITHER),
    ("services/web/deploy/rollback_config/parallelism", 2, NEITHER),
    ("services/web/deploy/placement/constraints", ["node.role==manager"], NEITHER),
    ("services/web/depends_on", None, NEITHER),
    ("services/db/image", "localhost/app:2", DB),
    ("services/db/environment", {"WORKERS": "16", "UNSET": "${UNSET}"}, DB),
    ("services/db/environment/WORKERS", "6", DB),
    ("services/db/stop_grace_period", "1s", DB),
    ("services/db/deploy/resources/reservations/memory", "16M", DB),
    ("services/db/volumes", ["old:/data", "new:/more"], DB),
    ("services/db/deploy/labels/owner", "ann", NEITHER),
    ("services/worker", service(), NEITHER),
    ("services/worker", None, NEITHER),
]


def edit(project, path, value):
    *parents, key = path.split("/")
    for parent in parents:
        project = project.setdefault(parent, {})
    check(project.get(key) != value, f"{path} does not change")
    if value is None:
        del project[key]
    else:
        project[key] = copy.deepcopy(value)


@long
def test_fifty_ordinary_changes_ask_nothing_and_replace_no_other_task():
    """The last two are a deployment by ssh and its rollback."""
    quick = {"rollback_config": {"monitor": "100ms"}}
    project = {"x-swarm-meaning": "compose", **with_data("old")}
    project["services"]["web"] = service(depends_on=["db"], deploy=quick)
    with Team() as c:
        c.load("localhost/app:2", "2")
        a, wrong = Admin(c), []

        def change(what, act, replaced):
            before = {s: {t["ID"] for t in a.m.live("shop_" + s)} for s in ("db", "web")}
            said = act()
            check("--accept" not in said, (what, said))
            for s, was in before.items():
                now = {t["ID"] for t in a.m.live("shop_" + s)}
                if not now or not (not was & now if s in replaced else was <= now or now <= was):
                    wrong.append((what, s, said))
        a.deploy("swarm", project)
        for path, value, replaced in ORDINARY_CHANGES:
            edit(project, path, value)
            change(path, lambda: a.deploy("swarm", project, "--prune shop"), replaced)
        edit(project, "services/web/environment/MODE", "fast")
        change("ssh", lambda: a.deploy("ssh", project), WEB)
        change("rollback", lambda: a.run("ssh", "stack rollback shop"), WEB)
        check(not wrong, wrong)


@long
def test_a_successor_waits_for_all_of_a_long_grace_period():
    work = 'trap "sleep 70; echo ended; exit" TERM; echo began; while :; do sleep 1; done'
    with Team() as c:
        m = c.hosts[0]
        c.deploy({"services": {"worker": service(work, stop_grace_period="2m")}})
        m.swarm("service", "update", "--args", "sh -c 'echo next; sleep 1000'", "shop_worker")
        check(m.logs("shop_worker").split() == ["began", "ended", "next"], m.logs("shop_worker"))


@long
def test_a_command_that_cannot_do_what_is_meant_says_why():
    crowded = {"placement": {"max_replicas_per_node": 1},
               "update_config": {"order": "start-first"}}
    with Team() as c:
        a = Admin(c)
        check_in("also set start_period", a.deploy("swarm", {"services": {
            "db": service(healthcheck={"test": "false", "start_interval": "1s"}),
            "app": service(depends_on={"db": {"condition": "service_healthy"}}),
            "web": service(ports=["8080:80"], deploy=crowded)}}, "-d shop"))
        check_in("still waiting for service shop_db", a.run("swarm", "stack run --stack shop app true"))
        a.m.wait_running("shop_web", 1)
        check_in(a.m.live("shop_web")[0]["ID"], a.run("swarm", "task inspect shop_web.1"))
        check_in("give 8080:80", a.run("swarm", "service update --publish-rm 8080 shop_web", 1))
        check_in("--env-rm changes nothing", a.run("swarm", "service update -d --env-rm X shop_web"))
        a.run("swarm", "service update -d --constraint-add node.labels.x==y shop_app")
        a.run("swarm", "service update -d --constraint-rm 'node.labels.x == y' shop_app")
        check("node.labels.x" not in str(a.specs()), a.specs())
        check_in("use stop-first", a.run("docker", "service update -d --force shop_web"))
        check_in("shorten its template", a.run(
            "swarm", "service create --restart-condition none --hostname " + "{{.Task.ID}}" * 3 +
            " localhost/app:1 true", 1))
