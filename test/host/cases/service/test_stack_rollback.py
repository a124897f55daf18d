"""swarm stack rollback takes a whole stack back."""
import json
import os

from node import SWARM, check, check_in, long, wait_for
from test_jobs import Shell

QUICK = {"monitor": "100ms", "parallelism": 0}


class Shop(Shell):
    def deploy(self, services, *flags, text="blue", subnet="10.77.1.0/24",
               internal=False, **kw):
        """services: the script of each, and further keys."""
        path = os.path.join(self.dir, "stack.yml")
        with open(path, "w") as f:
            json.dump({"version": "3.8", "services": {name: {
                "image": "sh:1", "command": ["sh", "-c", script],
                "stop_grace_period": "0s",
                "deploy": {"update_config": QUICK, "rollback_config": QUICK},
                **more,
            } for name, (script, more) in services.items()},
                "networks": {"back": {"internal": internal, "ipam": {
                    "config": [{"subnet": subnet}]}}},
                "configs": {"conf": {"content": text}}}, f)
        return self.swarm("stack", "deploy", "-q", "-c", path, *flags, "s", **kw)

    def specs(self):
        return {s["Spec"]["Name"]: s["Spec"]["TaskTemplate"]["ContainerSpec"]
                for s in self.ask("GET", "/services").json()}

    def task(self, name):
        return self.wait_running(name)[0]["ID"]


def runs(version, **more):
    return f"exec sleep 100{version}", more


WEB = {"configs": ["conf"], "networks": ["back"]}
# On a busy host, a task that exits at once can outlast the monitor of QUICK.
WATCHED = {**WEB, "deploy": {"update_config": {**QUICK, "monitor": "5s"}}}


def test_a_rollback_undoes_what_one_deployment_did():
    with Shop() as n:
        n.deploy({"web": runs(1, **WEB), "db": runs(0), "old": runs(1)})
        check_in("no earlier version", n.swarm("stack", "rollback", "s", ok=False))
        first = {"web": runs(1, **WEB), "db": runs(1), "old": runs(1)}
        n.deploy(first)
        before, db = n.specs(), n.task("s_db")
        second = {"web": runs(2, **WEB), "db": runs(1), "new": runs(2)}
        for _ in range(2):  # the second one changes nothing
            n.deploy(second, "--prune", text="red", subnet="10.77.2.0/24")
        out = n.swarm("stack", "rollback", "--dry-run", "s", ok=False)
        for line in ("s_new: the service is removed", "s_conf: the config is "
                     "changed", "s_old: the service is created", "10.77.1.0/24"):
            check_in(line, out)
        n.swarm("stack", "rollback", "s")
        check(n.specs() == before and n.task("s_db") == db, n.specs())
        check_in("blue", n.swarm("exec", "s_web", "cat", "/conf"))
        check_in("10.77.1.", n.swarm("exec", "s_web", "busybox", "ip", "addr"))
        check(n.deploy(first, "--dry-run") == "", "it matches the earlier file")
        check_in("was a rollback", n.swarm("stack", "rollback", "s", ok=False))


def test_a_rollback_names_the_deployment_that_it_leaves():
    with Shop() as n:
        def roll_back(*flags):
            return n.command(["sh", "-c", '"$@" 2>&1', "sh", SWARM, "-H", n.host,
                              "stack", "rollback", "-q", *flags, "s"])
        n.deploy({"web": runs(1), "db": runs(0)})
        first = n.specs()
        n.deploy({"web": runs(2), "db": runs(0)})
        second = n.specs()
        n.swarm("service", "update", "-q", "--env-add", "A=1", "s_db")
        check_in("revision 3, a change of s_db. The deployment of revision 2 stays in place; to undo that as well: swarm stack rollback --to"
                 " 1 s", roll_back())
        check(n.specs() == second, n.specs())
        roll_back("--to", "1")
        check(n.specs() == first, n.specs())
        n.deploy({"web": runs(3), "db": runs(0)})
        check("stays in place" not in roll_back(), "it has undone the deployment")


@long
def test_a_rollback_goes_to_the_last_stack_that_worked():
    """After two failed deployments and a restart. The migration that failed
    runs again in its former version."""
    def stack(version, web, migrate="true"):
        return {"web": (web, WATCHED), "db": runs(version), "migrate": (migrate, {
            "deploy": {"mode": "replicated-job",
                       "restart_policy": {"condition": "none"}}})}

    with Shop() as n:
        n.deploy(stack(1, "exec sleep 1000"))
        before = n.specs()
        n.deploy(stack(2, "exit 2"), text="red", internal=True, ok=False)
        wait_for("db is updated", lambda: "1002" in json.dumps(n.live("s_db")))
        n.deploy(stack(2, "exit 3", "false"), text="green", internal=True,
                 ok=False)
        wait_for("the job has failed", lambda: any(
            t["Status"]["State"] == "failed" for t in n.tasks("s_migrate")))
        n.stop()
        n.start()
        n.swarm("stack", "rollback", "--timeout", "1m", "s")
        check(n.specs() == before, n.specs())
        check_in("blue", n.swarm("exec", "s_web", "cat", "/conf"))
        check_in("1/1 completed", n.row("s_migrate"))


@long
def test_a_job_that_still_retries_has_not_worked():
    def stack(script):
        return {"migrate": (script, {"deploy": {
            "mode": "replicated-job",
            "restart_policy": {"condition": "on-failure", "delay": "1h"}}})}

    def has_failed(script):
        return any(t["Status"]["State"] == "failed" and
                   script in json.dumps(t["Spec"]) for t in n.tasks("s_migrate"))

    with Shop() as n:
        n.deploy(stack("true"))
        before = n.specs()
        for script in ("exit 2", "exit 3"):
            n.deploy(stack(script), "--detach")
            wait_for("the job has failed", lambda s=script: has_failed(s))
        n.swarm("stack", "rollback", "--timeout", "1m", "s")
        check(n.specs() == before, n.specs())


@long
def test_a_rollback_leaves_a_service_that_has_taken_a_name():
    with Shop() as n:
        n.deploy({"a": runs(1), "b": runs(1)})
        n.deploy({"a": runs(1)}, "--prune")
        n.create("--name", "s_b", "--stop-grace-period", "0s", "sh:1",
                 "sh", "-c", "exec sleep 7777")
        check_in("does not belong to the stack",
                 n.swarm("stack", "rollback", "s", ok=False))
        check_in("7777", json.dumps(n.specs()["s_b"]))
