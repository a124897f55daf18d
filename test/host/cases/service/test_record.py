"""The leader owns a deployment; its client submits it once, and follows it."""
import json
import os
import pty
import re
import signal
import socket
import subprocess
import threading

import registry
from cluster import Cluster
from data import IMAGE, load
from node import SWARM, Background, check, check_in, long, wait_for
from remedies import follow, follows


def service(script="sleep 1000", **keys):
    return {"image": IMAGE, "entrypoint": ["sh", "-c", script], "stop_grace_period": "0s",
            "restart": "always", "deploy": {"update_config": {"monitor": "1s"}}, **keys}


class Shop:
    def __init__(self, c):
        self.m, self.file = c.hosts[0], os.path.join(c.dir, "compose.yml")
        load(c)

    def words(self, services, *flags, **top):
        with open(self.file, "w") as f:
            json.dump({"services": services, **top}, f)
        return ["up", "-p", "shop", "-f", self.file, *flags]

    def up(self, services, *flags, ok=True, **top):
        """The exit status must agree with the entry, if the command makes one."""
        before = self.entries()
        said = self.m.swarm(*self.words(services, *flags, **top), ok=ok, stderr=True)
        for x in self.entries()[len(before):] if "-d" not in flags else []:
            check(x["Kind"] != "deploy" or (x["Result"] == "succeeded") == ok, (x, said))
        return said

    def entries(self):
        answer = self.m.ask("GET", "/stacks/shop/history")
        return answer.json() if answer.status == 200 else []

    def history(self):
        return self.m.swarm("stack", "history", "--format", "{{.Kind}} {{.Result}}",
                            "shop").splitlines()

    def script(self, name):
        spec = self.m.ask("GET", "/services/shop_" + name).json()["Spec"]
        return spec["TaskTemplate"]["ContainerSpec"]["Command"][-1]


class Counter:
    """A socket that passes requests on to a node, and notes their first lines."""

    def __init__(self, n, path):
        self.target, self.host, self.lines = n.host[len("unix://"):], "unix://" + path, []
        self.before_deploy = None  # is called once
        self.server = socket.socket(socket.AF_UNIX)
        self.server.bind(path)
        self.server.listen()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            client, node = self.server.accept()[0], socket.socket(socket.AF_UNIX)
            node.connect(self.target)
            for ends in (client, node), (node, client):
                threading.Thread(target=self.pump, args=ends, daemon=True).start()

    def pump(self, source, sink):
        try:
            while data := source.recv(65536):
                self.lines += re.findall(rb"^([A-Z]+ /\S*) HTTP/1", data, re.M)
                if self.before_deploy and re.match(rb"POST \S+/deploy", data):
                    action, self.before_deploy = self.before_deploy, None
                    action()
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            pass


def on_terminal(argv):
    ours, theirs = pty.openpty()
    with subprocess.Popen(argv, stdin=theirs, stdout=theirs, stderr=theirs) as p:
        os.close(theirs)
        said = b""
        try:
            while data := os.read(ours, 4096):
                said += data
        except OSError:
            pass  # the command has closed the terminal
    os.close(ours)
    return p.returncode, said.decode()


def test_an_update_of_three_services_needs_few_requests():
    def version(n):
        return {name: service(f"sleep 100{n}") for name in ("a", "b", "c")}
    with Cluster(1) as c:
        s = Shop(c)
        s.up(version(1))
        counter = Counter(s.m, os.path.join(c.dir, "count.sock"))
        s.m.command([SWARM, "-H", counter.host, *s.words(version(2))])
        check(5 < len(counter.lines) <= 30, counter.lines)
        check(sum(b"/deploy" in x for x in counter.lines) == 1, counter.lines)
        counter.lines.clear()
        status, said = on_terminal([SWARM, "-H", counter.host, *s.words(version(3))])
        check(status == 0 and len(counter.lines) <= 30, (said, counter.lines))
        check(all(f"shop_{x}: " in said for x in "abc"), said)
        check_in("A\033[Jshop is deployed", said)  # the live lines are gone


@follows("deployment-rolled-back")
def test_a_failed_deployment_is_rolled_back_and_explained():
    good = {"api": service("sleep 1001"), "web": service("sleep 1001")}
    crash = r"printf 'no table \033[2Jorders\n'; exit 3"
    with Cluster(1) as c:
        s = Shop(c)
        s.up(good)
        said = s.up({"api": service("sleep 1002"), "web": service(crash)}, ok=False)
        cause, title, line, outcome, state = said.splitlines()[-5:]
        check_in("shop_web.1 failed: non-zero exit (3)", cause)
        check((title, line) == ("Last log lines of shop_web:", "  | no table [2Jorders"), said)
        check(outcome.startswith("Rolled back to revision 1: ") and
              set(re.findall(r"shop_\w+", outcome)) == {"shop_api", "shop_web"}, said)
        check(state == "shop is up: all of its services are running.", said)
        check(s.history() == ["deploy succeeded", "deploy failed", "rollback succeeded"],
              s.history())
        follow(s.m, "deployment-rolled-back", "rollback")
        check(s.script("api") == s.script("web") == "sleep 1001", "not the first version")


@long
def test_a_task_that_never_turns_healthy_shows_its_log():
    sick = {"test": "false", "interval": "200ms", "retries": 2}
    with Cluster(1) as c:
        s = Shop(c)
        s.up({"web": service()})
        said = s.up({"web": service("echo cannot bind; sleep 1000", healthcheck=sick)}, ok=False)
        check_in("  | cannot bind\n", said)
        check_in("Rolled back to revision 1", said)


@long
def test_data_needs_a_restore_point_and_an_explicit_action_wins():
    def db(script, **config):
        return {"db": service(script, volumes=["rows:/d"],
                              deploy={"update_config": {"monitor": "1s", **config}})}
    top = {"volumes": {"rows": {}}}
    unprotected = {**top, "x-protect": False}
    with Cluster(1) as c:
        s = Shop(c)
        s.up(db("echo good >/d/rows; sleep 1000"), **top)
        s.up(db("sleep 1000"), **top)
        said = s.up(db("echo bad >/d/rows; exit 1"), ok=False, **top)
        check_in("Data was not rolled back; to restore it", said)
        check(s.m.swarm("exec", "shop_db", "cat", "/d/rows") == "bad\n", "data went back unasked")
        s.m.swarm("rollback", "--with-data", "shop")
        check(s.m.swarm("exec", "shop_db", "cat", "/d/rows") == "good\n", "the rows are not back")

        said = s.up(db("exit 1", failure_action="pause"), ok=False, **top)
        check_in("Not rolled back: shop_db. To roll back", said)
        s.up(db("sleep 1001"), "--yes", **unprotected)
        said = s.up(db("exit 1"), ok=False, **unprotected)
        check_in("may have changed shop_rows, and there is no restore point", said)
        check_in("shop is DOWN", said)


@long
def test_a_queued_deployment_survives_its_client():
    def version(n):
        job = service(f"echo begun; [ {n} != 1 ] || until test -e /go; do sleep 0.2; done",
                      restart="no", deploy={"mode": "replicated-job"})
        return {"job": job, "web": service(f"sleep 100{n}")}
    with Cluster(1) as c:
        s = Shop(c)
        s.up(version(1), "-d")
        wait_for("it runs", lambda: "begun" in s.m.logs("shop_job"))
        with Background(s.m, *s.words(version(2))) as cancelled:
            cancelled.says("swarm stack cancel shop")
            s.m.swarm("stack", "cancel", "shop")
            cancelled.says("cancelled this change")
            check(cancelled.process.wait() == 1, "it exits with 0")
        with Background(s.m, *s.words(version(3), "-d")) as killed:
            killed.says("Waiting: ")
            killed.process.kill()
        check(s.history()[-1] == "deploy queued", s.history())
        s.m.swarm("exec", s.m.tasks("shop_job")[0]["ID"], "sh", "-c", ": >/go", ok=None)
        wait_for("it has succeeded", lambda: s.history()[-1] == "deploy succeeded")
        check(s.script("web") == "sleep 1003", s.script("web"))


@long
def test_an_image_that_was_rolled_back_stays_away_until_it_is_loaded_again():
    app = "localhost/app:latest"

    def build(code):
        s.m.swarm("image", "import", "-c", "ENV CODE=" + code, layer, app)

    def up(other):
        s.up({"web": service(image=app), "other": service(f"sleep 100{other}")})
        return s.m.swarm("exec", "shop_web", "sh", "-c", "echo $CODE").strip()
    with Cluster(1) as c:
        s = Shop(c)
        layer = os.path.join(c.dir, "layer.tar")
        with open(layer, "wb") as f:
            f.write(registry.layer())
        for code in "good", "bad":
            build(code)
            check(up(1) == code, code)
        s.m.swarm("rollback", "shop")
        check(up(2) == "good", "the bad image is back")
        build("bad")
        check(up(2) == "bad", "a new load is ignored")


def test_up_gives_advice_that_works():
    ports = {"ports": ["8080:80"]}
    job = service("true", restart="no", deploy={"mode": "replicated-job"})
    with Cluster(1) as c:
        s = Shop(c)
        said = s.up({"app": {"build": "."}}, "--dry-run", ok=False)
        check_in("would be built", said)
        check_in("shop_app: the service is created", said)
        s.up({"web": service(**ports), "job": job})
        said = s.up({"web": service(**ports), "job": job}, "--dry-run", "job", ok=False)
        check("runs again" in said and "failed" not in said, said)
        check_in("--remove-orphans removes it", s.up({"app": service(**ports)}, ok=False))
        s.up({"app": service(**ports)}, "--remove-orphans")
        s.m.swarm("stack", "stop", "--stack", "shop")
        s.up({"app": service(**ports)})
        s.m.swarm("exec", "shop_app", "true")


@long
def test_a_slow_client_keeps_the_changes_of_another():
    """Its request is held back while a colleague changes a variable and the level."""
    services = {"web": service(environment={"PASSWORD": "${PASSWORD}"})}
    with Cluster(1) as c:
        s = Shop(c)
        env = os.path.join(c.dir, "ann.env")

        def ann(password, **top):
            with open(env, "w") as f:
                f.write("PASSWORD=" + password)
            s.up(services, "--env-file", env, **top)
        ann("leaked", **{"x-protect": False})
        gate = Counter(s.m, os.path.join(c.dir, "slow.sock"))
        gate.before_deploy = lambda: ann("new", **{"x-protect": True})
        slow = json.dumps({"services": {**services, "more": service()}}).encode()
        said = s.m.command([SWARM, "-H", gate.host, "up", "-p", "shop", "-f", "-"],
                           stdin=slow, stderr=True)
        check_in("read again", said)
        check(s.m.swarm("exec", "shop_web", "sh", "-c", "echo $PASSWORD") == "new\n", said)
        check(s.m.swarm("status", "-p", "shop", "--format", "{{.Protect}}") == "true\n", said)
        s.m.swarm("exec", "shop_more", "true")


def renew_and_roll_back(**top):
    def up(script, *flags, ok=True):
        words = s.words({"web": service(script, volumes=["/d"])}, "-d", *flags, **top)
        return s.m.swarm("compose", *words[1:5], "up", *words[5:], ok=ok, stderr=True)

    def files():
        return s.m.swarm("exec", "shop_web", "sh", "-c", "echo /d/*").strip()
    with Cluster(1) as c:
        s = Shop(c)
        up(": >/d/first; sleep 1000")
        check_in("Rolled back to revision 1", up(": >/d/bad; exit 1", "-V", ok=False))
        check(files() == "/d/first", files())
        up(": >/d/second; sleep 1000", "-V")
        check(files() == "/d/second", files())
        s.m.swarm("rollback", "shop")
        check(files() == "/d/first", files())
        s.m.swarm("compose", "-p", "shop", "down")
        up(": >/d/third; sleep 1000", "-V")
        check(files() == "/d/third", files())


@long
def test_renewed_volumes_return_with_a_rollback():
    renew_and_roll_back(**{"x-protect": False})


@long
def test_renewed_volumes_return_in_a_protected_stack():
    renew_and_roll_back(**{"x-protect": True})


@long
def test_a_signal_cancels_a_queued_deployment():
    job = service("echo begun; sleep 1000", restart="no", deploy={"mode": "replicated-job"})
    with Cluster(1) as c:
        s = Shop(c)
        s.up({"job": job}, "-d")
        wait_for("it runs", lambda: "begun" in s.m.logs("shop_job"))
        for number in signal.SIGINT, signal.SIGTERM:
            with Background(s.m, *s.words({"job": {**job, "environment": ["V=2"]}})) as up:
                up.says("Waiting: ")
                up.process.send_signal(number)
                up.says("The queued change was cancelled")
                check(up.process.wait() in (130, -signal.SIGTERM), up.text())
            check("deploy queued" not in s.history(), s.history())


@long
def test_a_slow_migration_shows_its_log_and_outlasts_the_timeout():
    check_up = {"test": "test -e /d/done", "interval": "200ms", "retries": 2}
    top = {"volumes": {"rows": {}}}
    with Cluster(1) as c:
        s = Shop(c)
        s.up({"db": service(volumes=["rows:/d"])}, **top)
        slow = service("echo migrating; sleep 1000", volumes=["rows:/d"], healthcheck=check_up)
        said = s.up({"db": slow}, "--timeout", "35s", ok=False, **top)
        check(said.count("  shop_db | migrating\n") == 1, said)
        check_in("roll back: swarm stack rollback shop", said)
        s.m.swarm("exec", "shop_db", "sh", "-c", ": >/d/done")
        wait_for("it has succeeded", lambda: s.history()[-1] == "deploy succeeded")
