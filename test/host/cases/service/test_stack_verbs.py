"""Compose's daily verbs: run, exec, stop, start, restart, logs, deploy --only."""
import json
import os
import pty
import select
import signal
import subprocess
import time

import backups
import data
import dockerd
import routes
from cluster import NET, Cluster
from data import IMAGE
from node import DEADLINE, SWARM, Background, check, check_in, long, real_timeouts, wait_for
from odd_registry import Odd
from project import Project, own_disks
from routes import equal
from shop import on, service
from test_remote_api import sshd
from test_volumes import own_run

UNTIL_GO = "echo x >>/d/starts; echo began; until test -e /d/go; do sleep 0.1; done; echo ended; exit 7"


class Folder:
    """The project shop. Commands go to the host m."""

    def __init__(self, c):
        self.c, self.m, self.path = c, c.hosts[0], c.dir + "/shop"
        os.mkdir(self.path)
        data.load(c)

    def put(self, name, text):
        with open(f"{self.path}/{name}", "w") as f:
            f.write(text)

    def write(self, services, **more):
        self.put("compose.yaml", json.dumps({
            "x-swarm-meaning": "compose", "services": services,
            "volumes": {"rows": {}, "files": {}}, **more}))

    def deploy(self, services, *flags, status=0, **more):
        self.write(services, **more)
        return self.stack("deploy", "--resolve-image", "never", *flags, status=status)

    def stack(self, *words, status=0, stdin=""):
        """Returns the standard output; self.err has the rest."""
        done = subprocess.run([SWARM, "-H", self.m.host, "stack", *words], cwd=self.path,
                              input=stdin, capture_output=True, text=True, timeout=200,
                              check=False)
        self.err = done.stderr
        check(done.returncode == status,
              f"stack {words}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def ids(self, name):
        return {t["ID"] for t in self.m.live("shop_" + name)}

    def runs(self):
        return self.m.ask("GET", '/tasks?filters={"runtime":["container"],'
                          '"label":["swarm.one-off"]}').json()

    def replicas(self):
        return dict(line.split(" ", 1) for line in self.stack(
            "services", "--format", "{{.Name}} {{.Replicas}}").splitlines())


def name_in(text):
    return text.split("Running ")[1].split()[0]


@long
def test_a_run_has_the_data_and_the_status_of_its_service():
    with Cluster(1, 1) as c:
        f, w = Folder(c), c.hosts[1]
        os.mkdir(c.dir + "/folder")
        services = {
            "db": service(0, "rows:/d", deploy=on(w), environment={"A": "1", "B": "2"}),
            "web": service(1, c.dir + "/folder:/f", hostname="web", deploy={"replicas": 2},
                           labels={"traefik.http.routers.a.rule": "x"}),
            "side": service(2, network_mode="service:db"),
            "tool": service(3, "rows:/d", profiles=["tools"], environment={"A": "tool"})}
        for it in services.values():
            it["command"] = it.pop("entrypoint")
        f.deploy(services)
        f.stack("exec", "db", "sh", "-c", "cat >/d/f", stdin="kept")
        check_in("shop_db.1", f.err)
        f.stack("exec", "--index", "2", "web", "sh", "-c", "exit 3", status=3)
        check_in("shop_web.2", f.err)
        equal(f.stack("run", "-e", "B=3", "-w", "/d", "-u", "5", "db", "sh", "-c",
                      "cat f; echo $A$B; busybox id -u; cat; exit 4", stdin="in", status=4),
              "kept13\n5\nin")
        equal(f.stack("run", "tool", "sh", "-c", "echo $A; cat /d/f"), "tool\nkept")
        f.stack("run", "--stack", "shop", "tool", "true", status=125)
        f.stack("run", "nosuch", "true", status=125)
        check_in("has no service", f.err)
        f.stack("run", "db", "/nosuch", status=127)
        f.stack("run", "db", status=125)
        check_in("second writer", f.err)
        f.stack("run", "--stack", "shop", "-e", "HOME", "db", "true", status=125)
        address = "busybox ip -o addr | busybox grep -o 'inet [0-9.]*'"
        equal(f.stack("run", "side", "sh", "-c", address), f.stack("exec", "db", "sh", "-c", address))
        for _ in range(3):  # with the folder, although the other host is idle
            f.stack("run", "web", "true")
            equal(next(t for t in f.runs() if t["Name"] == name_in(f.err))["NodeID"],
                  f.m.live("shop_web")[0]["NodeID"])
        shown = json.loads(f.m.swarm("inspect", name_in(f.err)))[0]["Config"]["Labels"]
        check("traefik.http" not in str(shown) and shown["swarm.one-off"] == "shop_web", shown)
        f.m.swarm("start", name_in(f.err), ok=False)
        f.m.swarm("service", "scale", "shop_db=0")
        equal(f.stack("run", "db", "cat", "/d/f"), "kept")
        f.stack("exec", "db", "true", status=1)
        check_in("no running task", f.err)
        check_in(f.runs()[0]["Name"], f.stack("ps"))
        f.stack("rm", "--detach=false", "shop")
        wait_for("the runs go with their stack", lambda: not f.runs())


@long
def test_a_run_is_like_that_of_compose():
    script = ("busybox env | busybox grep -v ^HOSTNAME= | busybox sort; busybox id; pwd; "
              "cat /run/secrets/key /etc/a.conf; busybox awk "
              "'$2 ~ /^.(d|ro|scratch)$/ { print $2, substr($4, 1, 2) }' /proc/mounts | busybox sort")
    with Cluster(1) as c, dockerd.Dockerd() as real:
        f, host = Folder(c), "unix://" + real.sock
        f.put("key.txt", "secret\n")
        f.put("a.conf", "conf\n")
        f.put("vars.env", "FROM_FILE=1\nA=lost\n")
        f.deploy({"web": {
            "image": IMAGE, "command": "sleep 1000", "init": True, "user": "7:8",
            "group_add": ["9"], "working_dir": "/d", "env_file": "vars.env",
            "environment": {"A": "a b", "B": "2"}, "secrets": ["key"], "tmpfs": ["/scratch"],
            "volumes": ["rows:/d", "files:/ro:ro", "./a.conf:/etc/a.conf:ro"]}},
            secrets={"key": {"file": "key.txt"}})
        f.m.command(["docker", "-H", host, "load", "-i", c.dir + "/box.tar"])
        for flags in ([], ["-e", "B=3", "-e", "C=", "-u", "11", "-w", "/ro"]):
            theirs = f.m.command(["docker-compose", "-f", f.path + "/compose.yaml", "run", "-T",
                                  "--rm", *flags, "web", "sh", "-c", script],
                                 env={"DOCKER_HOST": host}, stdin=b"")
            check_in("secret", theirs)
            equal(f.stack("run", "-T", "--rm", *flags, "web", "sh", "-c", script), theirs)
        wait_for("--rm has removed them", lambda: not f.runs())


@long
def test_a_run_gets_no_request():
    with Cluster(1) as c:
        m = routes.prepare(c)
        routes.app(m, "shop_web", "a.test:8000,tls=off", flags=[
            "--label", "com.docker.stack.namespace=shop", "--hostname", "front",
            "--publish", "8000:8000", "--network", "name=" + m.swarm(
                "network", "create", "-d", "overlay", "net").strip() + ",alias=web"])
        routes.wait_ready(m)
        run = m.swarm("stack", "run", "-d", "--stack", "shop", "-e", "NAME=run", "web").strip()

        def ask(within, name):
            return m.swarm("exec", within, "/usr/bin/python3", "-c", "import urllib.request as r\n"
                           f"for _ in range(20): print(r.urlopen('http://{name}:8000').read())",
                           ok=None)
        wait_for("the run serves", lambda: '"run"' in ask(run, "127.0.0.1"))
        for _ in range(30):
            check("run" not in routes.seen(m, "http://a.test/").values(), "by the route")
            check('"run"' not in routes.curl(m, f"http://{m.ip}:8000/"), "by the port")
        for name in ("web", "shop_web", "tasks.shop_web", "front"):
            said = ask("shop_web", name)
            check('"run"' not in said and '"shop_web"' in said, f"{name}: {said}")
        check_in("only run once", m.swarm("restart", run, ok=False))
        check_in(run, m.swarm("stack", "stop", "--stack", "shop", stderr=True))


def finish(f, name, starts):
    """Lets the run end, and checks what a user can learn of it."""
    check("ended" not in f.m.swarm("logs", name), "it has not waited")
    f.stack("exec", "db", "sh", "-c", ": >/d/go")
    equal(f.m.swarm("wait", name).strip(), "7")
    check_in("ended", f.m.swarm("logs", name))
    equal(f.stack("exec", "db", "sh", "-c", "cat /d/starts; busybox rm /d/go"), "x\n" * starts)


def begin(f):
    return Background(f.m, "stack", "run", "--stack", "shop", "-i=false", "db", "sh", "-c", UNTIL_GO)


def database(host):
    it = service(0, "rows:/d", deploy=on(host))
    it["command"] = it.pop("entrypoint")
    return {"db": it}


@long
@real_timeouts
def test_a_run_outlives_its_client_and_its_connection():
    with Cluster(1, 1) as c:
        f, w = Folder(c), c.hosts[1]
        f.deploy(database(w))

        def reboot_manager(_):
            f.m.power_off()
            f.m.boot()
            c.wait_ready()
        faults = [lambda p: p.kill(), lambda p: p.terminate(),
                  lambda p: p.send_signal(signal.SIGHUP), reboot_manager]
        for count, fault in enumerate(faults, 1):
            with begin(f) as b:
                name = name_in(b.says("began"))
                fault(b.process)
                status = b.process.wait(DEADLINE)
                equal(status, 255 if count > 1 else -signal.SIGKILL)
                check(count == 1 or f"swarm wait {name}" in b.text(), b.text())
            finish(f, name, count)

        name = f.m.ask("POST", "/stacks/shop/run?service=db", {"Command": ["true"]}).json()["Name"]
        wait_for("a run without a client has no status", lambda: "not been started" in f.m.swarm(
            "wait", name, ok=False))

        terminal, slave = pty.openpty()
        with subprocess.Popen([SWARM, "-H", f.m.host, "stack", "run", "db", "sh", "-c", UNTIL_GO],
                              cwd=f.path, stdin=slave, stdout=slave, stderr=slave) as p:
            shown = b""
            while b"began" not in shown:
                check(select.select([terminal], [], [], DEADLINE)[0], shown)
                shown += os.read(terminal, 4096)
            os.close(terminal)
            os.close(slave)
            p.send_signal(signal.SIGHUP)
            check(p.wait(DEADLINE) != 0, "a closed terminal gives 0")
        finish(f, name_in(shown.decode()), len(faults) + 1)

        with begin(f) as b:
            name = name_in(b.says("began"))
            w.power_off()
            w.boot()
            check(b.process.wait(120) != 0, "a dead host gives 0")
        wait_for("its end is known", lambda: f.m.swarm(
            "wait", name, ok=None).strip().isdigit())
        check(f.m.swarm("wait", name).strip() != "0", "it seems to have succeeded")
        f.m.wait_running("shop_db")
        equal(f.stack("exec", "db", "cat", "/d/starts"), "x\n" * (len(faults) + 2))


@long
@real_timeouts
def test_a_run_starts_once_across_a_change_of_leader():
    with Cluster(3, 1) as c:
        f = Folder(c)
        f.deploy(database(c.hosts[3]))
        for count, is_running in enumerate((True, False), 1):
            leader = c.leader()
            f.m = c.followers()[0]
            with begin(f) as b:
                if is_running:
                    b.says("began")
                else:
                    wait_for("the task exists", lambda count=count: len(f.runs()) == count)
                leader.kill()
                c.leader()
                b.says("began")
                f.stack("exec", "db", "sh", "-c", ": >/d/go")
                equal(b.process.wait(DEADLINE), 7)
            equal(f.stack("exec", "db", "sh", "-c", "cat /d/starts; busybox rm /d/go"), "x\n" * count)
            leader.start()
            c.wait_ready()


@long
def test_ended_runs_do_not_pile_up_nor_hold_data():
    with Cluster(1, 1) as c:
        f = Folder(c)
        f.deploy({"db": {**database(f.m)["db"], "deploy": {"update_config": {"monitor": "100ms"}}}})
        f.stack("run", "db", "sh", "-c", "echo old >/d/f")
        first = name_in(f.err)
        f.stack("point", "create")
        f.stack("run", "db", "sh", "-c", "echo new >/d/f")
        f.stack("rollback", "--with-data", "--to", "1.1", "--timeout", "60s")
        equal(f.stack("run", "db", "cat", "/d/f"), "old\n")
        other = next(h for h in c.hosts if h is not data.home(c, "shop_db"))
        f.m.swarm("volume", "move", "shop_rows", other.name)
        equal(f.stack("run", "db", "cat", "/d/f"), "old\n")

        f.stack("stop")
        f.stack("run", "db", "sh", "-c", "echo new >/d/f")
        f.stack("rollback", "--with-data", "--to", "1.1", "--timeout", "60s")
        check_in("shop_db is stopped", f.err)
        equal((f.stack("run", "db", "cat", "/d/f"), f.ids("db")), ("old\n", set()))
        f.stack("start")

        def is_gone():
            f.stack("run", "db", "true")
            return first not in [t["Name"] for t in f.runs()]
        wait_for("the oldest is gone", is_gone, 90)
        wait_for("its container is gone", lambda: all(
            first not in h.swarm("ps", "-a") for h in c.hosts))
        check(len(f.runs()) >= 10, "the latest are gone, too")


@long
@real_timeouts
def test_a_stopped_stack_is_no_problem():
    with Cluster(3) as c, Odd(address=NET + "254") as hook:
        f = Folder(c)
        m = routes.prepare(c)
        backups.to_directory(c)
        hook.first = lambda q: q.send(200, b"ok")
        web = {"image": "swarm/whoami", "x-routes": [{"host": "a.test", "port": 80, "tls": "off"}], "depends_on": ["db"],
               "deploy": {"replicas": 2, "update_config": {"monitor": "100ms"}}}
        f.deploy({"db": service(0, "rows:/d", labels={
                      "swarm.backup": "@every 1h", "swarm.backup.before": "true",
                      "swarm.drill.check": "test -s /d/f"}),
                  "web": web, "agent": service(1, deploy={"mode": "global"}),
                  "tick": {"image": IMAGE, "command": "true", "deploy": {
                      "mode": "replicated-job", "labels": {"swarm.schedule": "@every 2s"}}}},
                 volumes={"rows": {"labels": {"swarm.standby": "1", "swarm.standby.every": "10s"}}})
        f.stack("exec", "db", "sh", "-c", "echo kept >/d/f")
        data.standby(c, "shop_rows")
        m.swarm("volume", "backup", "shop_rows")
        data.says(m, "No problems", "problems")
        m.swarm("notify", "add", "--after", "0s", "--url-file", "-", "ops", stdin=hook.url.encode())

        def ticks():
            return m.ask("GET", "/services/shop_tick/runs").json()["Runs"]

        def tasks():
            return {t["ID"] for t in m.tasks() if t.get("ServiceID")}
        f.stack("stop")
        check(all(t["Status"]["State"] != "running" for t in m.tasks()), "stop has not waited")
        equal(f.replicas(), {"shop_agent": "0/0 (stopped)", "shop_db": "0/1 (stopped)",
                             "shop_tick": "0/0 (stopped)", "shop_web": "0/2 (stopped)"})
        check_in("4 (stopped)", f.stack("ls"))
        check_in("Stopped", f.stack("ps"))
        check(all(s["Stopped"] for s in m.ask("GET", "/swarm/overview").json()["Services"]), "overview")
        routes.wait_status(m, "http://a.test/", 503)
        check_in(b"maintenance", routes.get(m, "http://a.test/").body)
        check_in("maintenance", m.swarm("route", "ls"))
        check_in("is stopped", m.swarm("service", "run", "shop_tick", ok=False))
        equal(f.stack("run", "--entrypoint", "cat", "db", "/d/f"), "kept\n")
        before, had = ticks(), tasks()
        m.swarm("volume", "backup", "shop_rows")
        check_in("passed the restore test", m.swarm("backup", "drill", "shop"))
        data.standby(c, "shop_rows", since=time.time())
        check_in("No problems", m.swarm("problems"))
        check(not hook.asked, [q.body for q in hook.asked])

        m.swarm("notify", "rm", "ops")
        leader = c.leader()
        leader.power_off()
        c.leader()
        leader.boot()
        c.wait_ready()
        data.says(m, "No problems", "problems")
        wait_for("the drill's tasks are gone", lambda: tasks() <= had)
        equal(ticks(), before)
        routes.wait_status(leader, "http://a.test/", 503)
        check_in(b"maintenance", routes.get(leader, "http://a.test/").body)

        f.stack("start")
        equal(routes.get(m, "http://a.test/").status, 200)
        equal([len(f.ids(name)) for name in ("agent", "db", "web")], [3, 1, 2])
        equal(f.stack("exec", "db", "cat", "/d/f"), "kept\n")
        wait_for("the schedule continues", lambda: ticks()[0] != before[0])
        check("missed" not in [r["Result"] for r in ticks()], ticks())


def noting(name, **more):
    """A service that notes its starts and its slow stops."""
    return {**service(0, "rows:/d", **more), "stop_grace_period": "20s", "entrypoint": [
        "sh", "-c", f"trap 'sleep {1 if name == 'web' else 0}; echo -{name} >>/d/log; exit' TERM; "
        f"echo +{name}$$V >>/d/log; test -z \"$$FAILS\" || exit 1; while :; do sleep 0.1; done"]}


@long
def test_stop_and_start_keep_the_order_and_say_what_does_not_run():
    with Cluster(1) as c:
        f = Folder(c)
        m = f.m

        def files(**variables):
            return {"db": noting("db", restart="no"),
                    "migrate": {"image": IMAGE, "volumes": ["rows:/d"], "restart": "no",
                                "environment": variables,
                                "command": ["sh", "-c", "echo migrated$$V >>/d/log"]},
                    "web": noting("web", environment=variables, depends_on={
                        "db": {"condition": "service_started"},
                        "migrate": {"condition": "service_completed_successfully"}})}

        def log():
            return f.stack("run", "migrate", "sh", "-c", "cat /d/log; : >/d/log").split()
        f.deploy(files())
        log()
        f.stack("stop", "", status=1)
        f.stack("stop", "web", "nosuch", status=1)
        check("stopped" not in f.stack("ls"), "a refusal has stopped something")
        f.stack("stop")
        f.stack("stop")
        f.stack("start", "web")
        equal(log(), ["-web", "-db", "+db", "+web"])
        f.stack("stop", "-d", "web")
        f.stack("start")
        equal(log(), ["-web", "+web"])
        entries = f.stack("history", "-q")
        f.stack("restart", "web")
        equal((log(), f.stack("history", "-q")), (["-web", "+web"], entries))

        f.stack("stop")
        log()
        f.deploy({**files(V="2"), "new": service(1)}, "-q")
        check("shop_web is stopped" in f.err and "shop_new is stopped" in f.err, f.err)
        f.deploy(files(V="3"), "-d", "--prune")
        check_in("shop_web is stopped", f.err)
        f.stack("rollback", "--to", "2")
        check_in("shop_web is stopped", f.err)
        for flags in (["-d"], []):
            check_in("is stopped", m.swarm("service", "scale", *flags, "shop_new=2", stderr=True))
        check_in("is stopped", m.docker("service", "update", "-d", "--force", "shop_new", stderr=True))
        check(not [t for t in m.tasks() if t["DesiredState"] == "running"], "a task has started")
        f.stack("start")
        lines = log()
        equal((sorted(lines[:2]), lines[2:], len(f.ids("new"))), (["+db", "migrated2"], ["+web2"], 2))

        f.stack("stop", "web")
        failing = files(FAILS="1")
        del failing["web"]["deploy"]["update_config"]  # its crash may take longer than 300 ms
        f.deploy(failing)
        f.stack("start", status=1)
        check_in("shop_web", f.err)
        f.stack("stop")
        check_in("No problems", m.swarm("problems"))
        f.stack("rollback")
        f.stack("start")

        never = {"test": "false", "start_period": "1h"}
        f.write({**files(), "new": service(2, healthcheck=never)})
        with Background(m, "stack", "deploy", "--resolve-image", "never", "-c",
                        f.path + "/compose.yaml") as b:
            b.says("Updating")
            f.stack("stop", "new")
            b.says("stopped")
            equal(b.process.wait(DEADLINE), 1)


@long
def test_start_succeeds_after_the_repair_of_a_failed_restart():
    web = service(0, "rows:/d", start="test ! -e /d/bad || exit 1",
                  deploy={"update_config": {"monitor": "2s"}})
    with Cluster(1) as c:
        f = Folder(c)
        f.deploy({"web": web})
        for stops in (True, False):
            f.stack("exec", "web", "sh", "-c", ": >/d/bad")
            f.stack("restart", status=1)
            if stops:
                f.stack("stop")
            f.stack("start", status=1)
            f.stack("run", "--entrypoint", "busybox", "web", "rm", "/d/bad")
            f.stack("start")
            equal(f.replicas(), {"shop_web": "1/1"})
            check("paused" not in f.m.swarm("problems", ok=None), "the restart is still a problem")


@long
def test_a_version_that_has_not_run_is_not_taken_for_a_good_one():
    def shop(version, migration="true"):
        return {"migrate": {"image": IMAGE, "command": migration, "restart": "no",
                            "deploy": {"update_config": {"failure_action": "pause"}}},
                "web": service(version, depends_on={
                    "migrate": {"condition": "service_completed_successfully"}})}

    with Cluster(1) as c:
        f = Folder(c)
        f.deploy(shop(1))
        f.stack("stop", "web")
        for version in range(2, 14):
            f.deploy(shop(version))
        results = f.stack("history", "--format", "{{.Result}}").split()
        check(set(results) == {"succeeded", "untried"} and results.count("succeeded") == 1, results)
        f.stack("rollback")
        check_in('sleep 1001"', f.m.swarm("service", "inspect", "--format", "{{json .Spec}}", "shop_web"))
        f.stack("start")
        f.deploy(shop(2, "false"), status=1)
        f.stack("run", "--entrypoint", "true", "web")
        check_in("has not been deployed successfully yet", f.err)
        f.deploy(shop(3, "false"), "--only", "web", status=1)
        check_in("depends on shop_migrate, which has failed", f.err)
        f.stack("stop", "web")
        f.stack("start", "web", status=1)
        check_in("depends on shop_migrate, which has failed", f.err)
        f.stack("rollback")
        f.m.wait_running("shop_web")


@long
def test_a_list_of_dependencies_orders_a_compose_file():
    with Cluster(1) as c:
        f = Folder(c)
        f.deploy({"db": noting("db"), "web": noting("web", depends_on=["db"])})
        f.stack("stop")
        f.stack("start", "web")
        equal(f.stack("exec", "web", "cat", "/d/log").split()[2:], ["-web", "-db", "+db", "+web"])


@long
def test_only_changes_the_named_services_and_logs_take_their_names():
    with Cluster(1) as c:
        f = Folder(c)
        secrets = {name: {"file": name} for name in ("shared", "own", "other")}

        def deploy(version, *flags, **kw):
            return f.deploy({
                "web": service(version, start="echo I am web", secrets=["shared", "own"]),
                "api": service(version, start="echo I am api", secrets=["shared", "other"])},
                *flags, secrets=secrets, **kw)
        for name in secrets:
            f.put(name, "old")
        deploy(1)
        for words in (["web"], ["shop", "web"], ["--stack", "shop", "web"]):
            said = f.stack("logs", *words)
            check("I am web" in said and "I am api" not in said, said)
        check_in("I am api", f.stack("logs", "shop"))
        f.stack("logs", "nosuch", status=1)
        web, api = f.ids("web"), f.ids("api")
        for name in secrets:
            f.put(name, "new")
        deploy(2, "--only", "web", "--prune", status=1)
        deploy(2, "--only", "nosuch", status=1)
        deploy(2, "--only", "", status=125)
        equal(f.ids("web"), web)
        check("api" not in f.stack("diff", "--only", "web", "--resolve-image", "never", status=2), "diff")
        deploy(2, "--only", "web")
        check_in("shop_api also uses a file that has changed", f.err)
        check(f.ids("web") != web and f.ids("api") == api, "the wrong tasks were replaced")
        equal([f.stack("exec", name, "cat", "/run/secrets/shared") for name in ("web", "api")], ["new", "old"])
        equal(f.stack("exec", "web", "cat", "/run/secrets/own"), "new")
        check_in("shop_other", f.stack("diff", "--resolve-image", "never", status=2))
        equal(f.m.swarm("complete", "swarm", "-H", f.m.host, "stack", "exec", "--stack", "shop", "w").split(),
              ["web"])


@long
def test_data_does_not_leave_a_run():
    with Cluster(1, 1) as c:
        f = Folder(c)
        f.deploy({"db": {**database(f.m)["db"], "deploy": {"update_config": {"monitor": "100ms"}}}})
        f.stack("point", "create")
        other = next(h for h in c.hosts if h is not data.home(c, "shop_db"))
        name = f.stack("run", "-d", "db", "sh", "-c", UNTIL_GO).strip()
        check_in(name, f.m.swarm("volume", "move", "shop_rows", other.name, ok=False))
        f.stack("rollback", "--with-data", "--to", "1.1", status=1)
        check_in(f"swarm stop {name}", f.err)
        f.m.swarm("kill", name)
        equal(f.m.swarm("wait", name).strip(), "137")
        wait_for("it has ended", lambda: f.runs()[0]["Status"]["State"] != "running")
        f.stack("rollback", "--with-data", "--to", "1.1")


@long
def test_a_run_has_the_folders_of_a_project_from_another_computer():
    with own_run(), Cluster(1, 2) as c, sshd(c.hosts[0]) as commands:
        os.symlink(SWARM, commands + "/swarm")
        own_disks(c)
        data.load(c)
        app = {**database(c.hosts[0])["db"], "volumes": ["./data:/d", "./a.conf:/a.conf:ro", "/own"],
               "deploy": {"update_config": {"monitor": "100ms"}}}
        p = Project("shop", {"compose.yaml": json.dumps({"x-swarm-meaning": "compose",
                                                         "services": {"app": app}}),
                             "data/f": "seed\n", "a.conf": "conf\n"}, door="ssh://box")
        p.deploy()
        p.stack("exec", "app", "sh", "-c", "echo app >>/d/f; : >/own/x")
        for _ in range(2):
            p.stack("run", "app", "sh", "-c", "test ! -e /own/x && cat /a.conf >>/d/f")
        equal(p.stack("exec", "-q", "app", "cat", "/d/f"), "seed\napp\nconf\nconf\n")


@long
def test_a_run_has_a_volume_that_fails_over_and_takes_ctrl_c():
    with Cluster(3) as c:
        f = Folder(c)
        f.deploy({"db": {**database(f.m)["db"], "deploy": {"update_config": {"monitor": "100ms"}}}},
                 volumes={"rows": {"labels": {"swarm.standby": "1", "swarm.standby.every": "10s",
                                              "swarm.on-loss": "standby"}}})
        data.standby(c, "shop_rows", armed=True)
        f.stack("stop")
        with Background(f.m, "stack", "run", "--stack", "shop", "-i=false", "db", "sh", "-c",
                        "trap 'exit 9' INT; " + UNTIL_GO) as b:
            b.says("began")
            b.process.send_signal(signal.SIGINT)
            equal(b.process.wait(DEADLINE), 9)
        check_in("No problems", f.m.swarm("problems"))
        f.stack("start")
        equal(f.stack("exec", "db", "cat", "/d/starts"), "x\n")


@long
def test_a_shell_ends_with_its_terminal_and_a_removal_waits_for_runs():
    with Cluster(1) as c:
        f = Folder(c)
        f.deploy({"db": {**service(0, "rows:/d"), "stop_grace_period": "4s"}})
        terminal, slave = pty.openpty()
        shell, shown = ["--entrypoint", "sh", "db"], b""
        with subprocess.Popen([SWARM, "-H", f.m.host, "stack", "run", *shell],
                              cwd=f.path, stdin=slave, stdout=slave, stderr=slave) as p:
            try:
                for awaited, typed in ((b"# ", b": >/d/half"), (b"half", b"")):
                    while awaited not in shown:
                        check(select.select([terminal], [], [], DEADLINE)[0], shown)
                        shown += os.read(terminal, 4096)
                    os.write(terminal, typed)
            finally:
                p.kill()
        f.m.swarm("wait", name_in(shown.decode()))
        check(not os.path.exists(data.path(f.m, "shop_rows", "half")), "the half line ran")
        f.stack("run", "-d", *shell, "-c", "trap '' TERM; : >/d/on; sleep 1000")
        wait_for("it runs", lambda: os.path.exists(data.path(f.m, "shop_rows", "on")))
        f.stack("rm", "--detach=false", "shop")
        check("-run-" not in f.m.swarm("ps"), "it still runs")


@long
def test_a_restart_fails_if_its_migration_keeps_failing():
    with Cluster(1) as c:
        f = Folder(c)
        f.deploy({"job": {"image": IMAGE, "entrypoint": "sh -c 'seq 9; false'"}, "web": service(
            0, depends_on={"job": {"condition": "service_completed_successfully"}})}, status=1)
        f.stack("restart", "web", status=1)
        check_in("depends on shop_job, which has failed", f.err)
        equal(len(f.stack("logs", "--tail", "12", "job").splitlines()), 12)
