"""Jobs: services whose tasks run until they complete."""
import re

import archives
from node import Node, check, check_in, wait_for


class Shell(Node):
    """A node with the image sh:1, which has a shell."""

    def __enter__(self):
        super().__enter__()
        self.init()
        self.swarm("image", "load",
                   stdin=archives.new_save(["sh:1"], [archives.shell()]))
        return self

    def job(self, name, *args, script="true", **kw):
        return self.swarm("service", "create", "--name", name, "--mode",
                          "replicated-job", *args, "sh:1", "sh", "-c", script,
                          **kw)

    def row(self, name):
        """Returns the line of service ls, with single blanks."""
        out = self.swarm("service", "ls", "--filter", "name=" + name)
        return re.sub(r"\s+", " ", out.splitlines()[1])


def test_a_job_completes_and_runs_again_when_asked():
    """Create waits for the completions, ls counts them, and an update starts
    the next run."""
    with Shell() as n:
        out = n.job("sum", "--replicas", "3", "--max-concurrent", "1")
        check_in("job progress: 3 out of 3 complete", out)
        check_in("job complete", out)
        check_in("sum replicated job 0/1 (3/3 completed) sh:1", n.row("sum"))
        first = {t["ID"] for t in n.tasks("sum")}
        check(len(first) == 3, "one task for each completion")
        n.swarm("service", "update", "--force", "sum")
        again = {t["ID"] for t in n.tasks("sum")}
        check(len(again) == 6 and first < again, "a new run beside the old one")
        status = n.ask("GET", "/services/sum").json()["JobStatus"]
        check(status["JobIteration"]["Index"] == 1, status)
        n.swarm("service", "scale", "sum=2")
        check_in("0/1 (2/2 completed)", n.row("sum"))


def test_a_job_that_gives_up_says_why():
    with Shell() as n:
        out = n.job("bad", "--restart-max-attempts", "1", "--restart-delay",
                    "0s", script="exit 3", ok=False)
        check_in("bad.1 exited with status 3, and its restart policy does not "
                 "replace it", out)
        check(len(n.tasks("bad")) == 2, "one attempt and one restart")
        check_in("0/1 (0/1 completed)", n.row("bad"))
        out = n.job("no", "--update-delay", "1s", ok=False)
        check_in("Jobs may not have an update config", out)


def test_a_global_job_runs_once_on_the_node():
    with Shell() as n:
        n.swarm("service", "create", "--name", "g", "--mode", "global-job",
                "sh:1", "true")
        check_in("g global job 0/0 (1/1 completed)", n.row("g"))


def test_dockers_client_runs_jobs():
    with Shell() as n:
        n.docker("service", "create", "--name", "d", "--mode",
                 "replicated-job", "--replicas", "2", "sh:1", "true")
        out = re.sub(r"\s+", " ", n.docker("service", "ps", "d"))
        check_in(" d.1 ", out)
        check_in(" d.2 ", out)
        out = re.sub(r"\s+", " ", n.docker("service", "ls"))
        check_in("d replicated job 0/2 (2/2 completed)", out)
        n.docker("service", "scale", "d=3")
        wait_for("the third one completed",
                 lambda: "(3/3 completed)" in n.docker("service", "ls"))


def test_dockers_client_stops_waiting_for_a_job_that_gives_up():
    with Shell() as n:
        for name, policy, count in (("once", "--restart-condition=none", 1),
                                    ("twice", "--restart-max-attempts=1", 2)):
            out = n.docker("service", "create", "--name", name, "--mode",
                           "replicated-job", policy, "--restart-delay=1s",
                           "sh:1", "sh", "-c", "exit 3", ok=False)
            check_in(name + ".1 exited with status 3", out)
            check([t["Status"]["State"] for t in n.tasks(name)]
                  == ["failed"] * count, "it has waited for each attempt")
        check("paused" not in n.docker("service", "inspect", "once"), "inspect")
        out = n.swarm("service", "update", "--force", "once", ok=False)
        check("paused" not in out, out)
        n.docker("service", "update", "--args", "true", "once")


def test_a_service_waits_for_what_it_depends_on():
    """Tasks say what they wait for, and start when it is there."""
    label = "com.docker.compose.depends_on="
    stack = ("--label", "com.docker.stack.namespace=shop")
    with Shell() as n:
        n.create("--name", "shop_web", *stack, "--label", label +
                 "seed:service_completed_successfully:false", "swarm/whoami",
                 wait=False)
        wait_for("ps names the missing service", lambda: "waiting for service "
                 "shop_seed, which does not exist" in
                 n.swarm("service", "ps", "--no-trunc", "shop_web"))
        n.job("shop_seed", *stack)
        n.wait_running("shop_web")


def test_a_deployment_runs_only_jobs_that_changed_or_failed():
    """Also a new secret does not run one, and diff names those that run."""
    text = """services:
      seed:
        image: sh:1
        command: [sh, -c, 'exit %d']
        secrets: [key]
        deploy:
          mode: replicated-job
          labels: {note: "%s"}
          restart_policy: {condition: none}
secrets: {key: {external: true}}
"""
    with Shell() as n:
        def stack(verb, status, note, **kw):
            return n.swarm("stack", verb, "--resolve-image", "never", "-c",
                           "-", "shop", stdin=(text % (status, note)).encode(),
                           **kw)

        def runs():
            job = n.ask("GET", "/services/shop_seed").json()["JobStatus"]
            return job["JobIteration"].get("Index", 0) + 1

        n.swarm("secret", "create", "key", "-", stdin=b"one")
        check_in("runs as a job", stack("diff", 0, "a", ok=False))
        for note in "aab":
            stack("deploy", 0, note)
        n.swarm("secret", "update", "key", "-", stdin=b"two")
        check(stack("diff", 0, "b") == "" and runs() == 1, "one run")
        check_in("the job runs again", stack("diff", 3, "b", ok=False))
        stack("deploy", 3, "b", ok=False)
        check_in("its last run failed", stack("diff", 3, "b", ok=False))
        stack("deploy", 3, "b", ok=False)
        check(runs() == 3, "a failed job is tried again")
        stack("deploy", 0, "b")
        check_in("exit (3)", n.swarm("service", "ps", "--no-trunc",
                                     "shop_seed"))
