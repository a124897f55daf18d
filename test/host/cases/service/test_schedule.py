"""Jobs with a schedule."""
import datetime
import json
import os
import re
import subprocess
import time
import zoneinfo

import archives
from cluster import Cluster
from node import SWARM, Node, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows

STACK = """
services:
  nightly:
    image: sh:1
    command: [sh, -c, "echo %s"]
    deploy:
      mode: replicated-job
      labels:
        swarm.schedule: "30 2 1 1 *"
        swarm.schedule.zone: America/New_York
  old:
    image: sh:1
    command: [sh, -c, "echo old"]
    deploy:
      replicas: 0
      labels:
        - swarm.cronjob.enable=true
        - swarm.cronjob.schedule=CRON_TZ=Asia/Tokyo * * * * * *
        - swarm.cronjob.skip-running=true
      restart_policy: {condition: none}
"""
PROGRAM = """
  cron:
    image: localhost/swarm-cronjob:1
    deploy: {replicas: 0}
"""


def load(n):
    n.swarm("image", "load", stdin=archives.new_save(
        ["sh:1", "localhost/swarm-cronjob:1"], [archives.shell()]))


def create(n, name, *flags, script="true", **kw):
    return n.swarm("service", "create", "--name", name, *flags, "sh:1", "sh",
                   "-c", script, **kw)


def runs(n, name, result):
    return [json.loads(line) for line in n.swarm(
        "service", "runs", "--format", "json", "--filter", "result=" + result,
        name).splitlines()]


def deploy(n, text, *flags):
    path = os.path.join(n.dir, "stack.yml")
    with open(path, "w") as f:
        f.write(text)
    return n.swarm("stack", "deploy", "--detach=false", *flags, "-c", path, "s")


def test_a_job_that_is_always_replaced_is_a_problem():
    with Node() as n:
        load(n.init())
        create(n, "slow", "--schedule", "@every 2s", "--schedule-overlap",
               "replace", "--stop-grace-period", "100ms", "-e", "TAKES=600",
               script="sleep $TAKES")
        wait_for("a run is replaced", lambda: runs(n, "slow", "replaced"))
        check_in("stopped, because the next was due",
                 n.swarm("problems", ok=False))
        n.swarm("service", "update", "--env-add", "TAKES=0", "slow")
        wait_for("a run succeeds", lambda: runs(n, "slow", "succeeded"))
        n.swarm("service", "update", "--schedule-overlap", "queue", "slow")
        n.swarm("problems")


def test_a_job_runs_at_its_times_and_on_request():
    with Node() as n:
        load(n.init())
        for flags, why in (
                (["--schedule", "0 25 * * *"], 'the hour "25"'),
                (["--schedule", "@daily", "--schedule-zone", "Europe/Berln"],
                 "time zone Europe/Berln"),
                (["--schedule", "@daily", "--mode", "global"], "only a job"),
                (["--schedule", "@daily", "-l", "swarm.schedule.timout=1s"],
                 "unknown label swarm.schedule.timout"),
                (["--schedule-zone", "UTC"], "needs a schedule")):
            check_in(why, create(n, "wrong", *flags, ok=False))

        said = create(n, "yearly", "--schedule", "0 12 1 7 *", "--schedule-zone",
                      "Europe/Berlin", "-e", "CODE=7", script="exit $CODE")
        times = [datetime.datetime.fromisoformat(t)
                 for t in re.findall(r"\d{4}-\S+:\d\d", said)]
        check(len(times) == 3 and all(t == datetime.datetime(
            t.year, 7, 1, 12, tzinfo=zoneinfo.ZoneInfo("Europe/Berlin"))
            for t in times), said)
        check_in('"Condition": "none"', n.swarm("service", "inspect", "yearly"))
        check(not n.tasks("yearly"), "it waits for its time")
        done = subprocess.run([SWARM, "-H", n.host, "service", "run", "yearly"],
                              capture_output=True, text=True, check=False)
        check(done.returncode == 7, done)
        check_in("run 1 failed: non-zero exit (7)",
                 n.swarm("problems", ok=False))
        n.swarm("service", "update", "--env-add", "CODE=0", "yearly")
        check(len(n.tasks("yearly")) == 1, "an update starts no run")
        check_in("run 2 of yearly succeeded", n.swarm("service", "run", "yearly"))
        n.swarm("problems")

        create(n, "often", "--schedule", "@every 1s", script="echo ran")
        wait_for("two runs", lambda: len(runs(n, "often", "succeeded")) >= 2)
        check_in("ran\nran\n", n.swarm("service", "logs", "--raw", "often"))
        check_in("paused", n.swarm("service", "update", "--schedule-paused",
                                   "often"))


@long
@follows("job-missed")
def test_a_stack_has_schedules_also_by_the_labels_of_swarm_cronjob():
    with Node() as n:
        load(n.init())
        said = deploy(n, STACK % "one" + PROGRAM)
        check(re.search(r"s_nightly: next runs at \d+-01-01T02:30:00-05:00",
                        said), said)
        check_in("has no schedule", n.swarm("service", "runs", "s_old", ok=False))
        n.swarm("service", "rm", "s_cron")
        check_in("s_old: job-missed", n.swarm("problems", ok=False))
        with by_hand(n, "job-missed", "deploy it again"):
            deploy(n, STACK % "two")
        due = wait_for("it runs", lambda: runs(n, "s_old", "succeeded"))[0]["Due"]
        check(due.endswith("+09:00"), due)
        n.swarm("problems")
        deploy(n, STACK % "two" + PROGRAM)
        check(runs(n, "s_old", "succeeded"), "it stays a job")
        deploy(n, (STACK % "three").replace("enable=true", "enable=false"))
        check_in("paused", n.swarm("service", "runs", "s_old"))
        n.swarm("stack", "rollback", "s")
        check(not n.tasks("s_nightly"), "no deployment has started a run")
        n.swarm("service", "run", "s_nightly")
        check(n.swarm("service", "logs", "--raw", "s_nightly") == "two\n", "log")


@long
@real_timeouts
def test_a_schedule_goes_on_over_changes_of_leader():
    with Cluster(managers=3, workers=1) as c:
        load(c.workers()[0])
        create(c.followers()[0], "tick", "--schedule", "*/2 * * * * *",
               "--schedule-zone", "Europe/Berlin", "--schedule-keep", "100",
               "--constraint", "node.role==worker")
        for _ in range(2):
            old, other = c.leader(), c.followers()[0]
            count = len(runs(other, "tick", "succeeded"))
            old.kill()
            wait_for("it continues", lambda n=other, least=count + 2:
                     len(runs(n, "tick", "succeeded")) >= least)
            old.start()
            c.wait_ready()
        due = [r["Due"] for r in runs(c.leader(), "tick", "succeeded")]
        check(len(due) == len(set(due)), due)


@long
def test_a_deployment_leaves_a_run_alone_and_changes_the_next():
    slow = STACK.replace("echo old", "echo begins; sleep 8; echo ends") % "one"
    with Node() as n:
        def log():
            return n.swarm("service", "logs", "--raw", "s_old").split()
        load(n.init())
        deploy(n, slow)
        wait_for("a run begins", log)
        failing = STACK.replace("echo old", "echo new; exit 3") % "one"
        deploy(n, failing)
        wait_for("the next run", lambda: "new" in log())
        check(log()[:3] == ["begins", "ends", "new"], log())
        deploy(n, failing.replace("* * * * * *", "0 0 0 29 2 *"))
        wait_for("the last run ends", lambda: not runs(n, "s_old", "running"))
        before = {t["ID"] for t in n.tasks("s_old")}
        time.sleep(7)  # longer than the delay of a restart
        check({t["ID"] for t in n.tasks("s_old")} <= before, "no more runs")
