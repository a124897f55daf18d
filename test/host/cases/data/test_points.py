"""Restore points: a stack goes back with its data."""
import glob
import json
import os
import random
import signal
import threading
import time

from cluster import Cluster, DiskCluster
from data import IMAGE, copies, describe, load, path, put, says, standby
from node import (Background, Meanwhile, Unix, check, check_in, long, of_stack_deploy,
                  real_timeouts, seed, soak, wait_for)
from remedies import follow, follows
from shop import Shop, on, service

ON_DEPLOY = {"swarm.point.on-deploy": "true"}
RUIN = "echo ruined >/d/f"


def test_a_stack_returns_to_a_point_and_that_can_be_undone():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        s.sh("shop_db", "mkdir /d/x; ln /d/f /d/x/g; ln -s f /d/h; chown 7:8 /d/x")
        before = describe(path(s.m, "shop_rows"))
        check(s.point("-m", "before lunch") == "1.1", s.points())
        s.version(2, key="new")
        s.write("noon")
        out = s.back("--dry-run", ok=False)
        for line in ("volume shop_rows on", "discarding the last", "shop_key"):
            check_in(line, out)
        s.expect("noon", 2)
        check_in("--with-data --to 2.1 shop", s.back())
        s.expect("morning", 1)
        check(describe(path(s.m, "shop_rows")) == before, "the files differ")
        check(s.sh("shop_web", "cat /run/secrets/key") == "old", "the secret stays new")
        s.back("--to", "2.1")
        s.expect("noon", 2)
        check(s.sh("shop_web", "cat /run/secrets/key") == "new", "the secret stays old")
        s.back("--to", "1")
        s.expect("morning", 1)
        check(set(s.points("Status")) == {"ready"}, s.points("Status"))
        says(s.m, "No problems", "problems")
        s.m.swarm("stack", "point", "rm", "shop", *s.points())
        s.has_only("shop_files", "shop_rows")


def test_a_new_version_after_a_removal_gets_a_point():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, labels=ON_DEPLOY)
        s.write("good")
        s.m.swarm("stack", "rm", "shop")
        s.version(1, labels=ON_DEPLOY)
        check(not s.points(), "the same version got a point")
        s.m.swarm("stack", "rm", "shop")
        s.version(2, key="new", labels=ON_DEPLOY)
        s.write("ruined")
        s.back()
        s.expect("good", 1)
        check(s.sh("shop_web", "cat /run/secrets/key") == "old", "the secret stays new")


@of_stack_deploy
def test_repeating_a_bad_deployment_keeps_the_point_from_before_it():
    """stack deploy leaves a failed deployment as it is."""
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, labels=ON_DEPLOY)
        s.write("good")
        for number in (2, 3, 4):
            s.deploy({"db": service(0, "rows:/d", labels=ON_DEPLOY),
                      "web": service(number, "files:/d", start=RUIN + "; exit 1", deploy={
                          "update_config": {"monitor": "5s"}})}, ok=False)
        check_in("after a failed deployment: --to 3.1", s.back())
        s.expect("good", 1)


@long
def test_an_earlier_failed_deployment_costs_no_data():
    """It was rolled back, and the old version has served on."""
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, labels=ON_DEPLOY)
        s.write("monday")
        s.deploy({"db": service(0, "rows:/d", labels=ON_DEPLOY),
                  "web": service(2, "files:/d", start="exit 1", secrets=["key"], deploy={
                      "update_config": {"monitor": "5s", "failure_action": "rollback"}})},
                 ok=False)
        s.write("friday")
        s.version(3, labels=ON_DEPLOY)
        s.write("ruined")
        check("later restore point" not in s.back(), "it names a point that it has taken")
        s.expect("friday", 1)


@long
def test_dockers_client_gets_one_point_before_its_changes():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1, labels=ON_DEPLOY)
        s.write("good")
        s.m.docker("stack", "deploy", "--resolve-image", "never", "-c", s.file({
            "db": service(2, "rows:/d", start=RUIN, labels=ON_DEPLOY),
            "web": service(2, "files:/d", start=RUIN)}), "shop")
        wait_for("it has succeeded", lambda: s.history()[-1] == "2 succeeded")
        s.expect("ruined", 2)
        check(s.points() == ["1.1"], s.points())
        s.back()
        s.expect("good", 1)


@long
@real_timeouts
def test_a_folder_goes_back_and_the_present_one_lies_beside_it():
    with Cluster(1) as c:
        s, folder = Shop(c), c.dir + "/uploads"
        os.mkdir(folder)
        s.deploy({"db": service(0, "rows:/d"), "web": service(1, folder + ":/d")})
        s.write("morning")
        s.point()
        s.write("noon")
        s.back("--to", "1.1")
        s.expect("morning")
        check(len([n for n in os.listdir(c.dir) if n.startswith("uploads")]) == 2,
              os.listdir(c.dir))
        s.back("--to", "1.2")
        s.expect("noon")
        s.m.power_off()
        s.m.boot()
        says(s.m, "noon", "exec", "shop_db", "cat", "/d/f")
        says(s.m, "noon", "exec", "shop_web", "cat", "/d/f")
        says(s.m, "No problems", "problems")


@long
def test_a_removed_stack_comes_back_from_its_point():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("kept")
        s.point()
        check_in("restore points are kept",
                 s.m.swarm("stack", "rm", "--detach=false", "shop", stderr=True))
        s.m.swarm("volume", "rm", "shop_rows", "shop_files")
        wait_for("the leader has heard of that",
                 lambda: not s.m.ask("GET", "/swarm/volumes").json()["Volumes"])
        s.back("--to", "1.1")
        s.expect("kept", 1)
        check(s.sh("shop_web", "cat /run/secrets/key") == "old", "the secret is lost")


@long
@real_timeouts
def test_a_point_stays_usable_after_a_move_and_not_without_its_host():
    with Cluster(1, 2) as c:
        s, (_, a, b) = Shop(c), c.hosts
        s.deploy({"db": service(0, "rows:/d", deploy=on(a)),
                  "web": service(1, "files:/d", deploy={"placement": {
                      "constraints": ["node.role==worker"]}})})
        s.write("morning")
        s.point()
        now = next(h for h in (a, b) if os.path.exists(path(h, "shop_files", "f")))
        s.m.swarm("volume", "move", "shop_files", (b if now is a else a).name)
        s.write("noon")
        s.back("--to", "1")
        s.expect("morning")
        a.power_off()
        says(s.m, "unusable", "stack", "point", "ls")
        check_in("cannot restore", s.back("--to", "1.1", ok=False))
        check_in("is down", s.m.swarm("stack", "point", "create", "shop", ok=False))


@long
def test_without_room_for_its_point_nothing_is_deployed():
    with Cluster() as c:
        c.host(size="400m").init()
        s = Shop(c)
        s.version(1, labels=ON_DEPLOY)
        s.write("good")
        s.sh("shop_db", "head -c 190000000 /dev/urandom >/d/large")
        out = s.version(2, labels=ON_DEPLOY, start=RUIN, ok=False)
        check_in("restore point", out)
        wait_for("the stack is as it was", lambda: "running" not in s.history()[-1])
        s.expect("good", 1)
        wait_for("no snapshot is left", lambda: not copies(s.m, "point"))
        s.version(2, "--snapshot=false", labels=ON_DEPLOY)


@long
@follows("point-lost")
@real_timeouts
def test_a_protected_stack_accepts_each_loss_of_its_protection():
    with Cluster(1, 1) as c:
        m, home = c.hosts
        load(c)

        def deploy(version, *flags, **how):
            spec = {"x-protect": True, "volumes": {"rows": {}},
                    "services": {"db": service(version, "rows:/d")}}
            return m.swarm("stack", "deploy", "--detach=false", "-c", "-", *flags, "shop",
                           stdin=json.dumps(spec).encode(), **how)
        m.swarm("node", "pause", m.name)
        deploy(1)
        m.swarm("node", "activate", m.name)
        deploy(2)
        says(m, "s old", "volume", "ls")
        home.power_off()
        says(m, "away", "volume", "ls")
        check_in("--accept data:restore-point", deploy(3, ok=False))
        check_in("--accept data:shop_rows", m.swarm("volume", "promote", "shop_rows", ok=False))
        follow(m, "data-away", "promote")
        m.swarm("node", "rm", home.name)
        follow(m, "point-lost", "acknowledge")


@long
def test_a_schedule_keeps_its_number_of_points_and_those_by_hand():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        mine = s.point()
        s.version(1, labels={"swarm.point": "@every 2s", "swarm.point.keep": "2"})
        wait_for("the first two are gone", lambda: s.points() == [mine, "2.3", "2.4"])


@long
@soak
@real_timeouts
def test_power_cuts_never_leave_a_mixture():
    dice = random.Random(seed())
    with DiskCluster(3) as c:
        s = Shop(c)

        def deploy(number):
            s.deploy({"db": service(0, "rows:/d", deploy=on(c.hosts[1])),
                      "web": service(number, "files:/d", deploy=on(c.hosts[2]))})
            s.write(number)
            return s.point()

        points = {1: deploy(1), 2: deploy(2)}
        has = 2
        for _ in range(int(os.environ.get("ROUNDS", "8"))):
            host = dice.choice([c.leader(), *c.hosts])
            s.back("--detach", "--to", points[3 - has])
            time.sleep(dice.uniform(0, 0.8))
            host.power_off()
            host.boot()
            c.wait_ready()
            wait_for("the rollback has ended", lambda: "being restored from" not in
                     s.back("--dry-run", "--to", points[1], ok=False), 120)
            has = int(s.m.swarm("service", "inspect", "-f",
                                "{{.Spec.TaskTemplate.ContainerSpec.Command}}",
                                "shop_web").strip(" ]\n")[-1])
            print(f"# after the cut of {host}: version {has}")
            wait_for("the stack runs", lambda: "running" not in s.history()[-1], 120)
            c.wait_converged()
            for name in ("shop_db", "shop_web"):  # after a boot, a task restarts in its place
                wait_for(name, lambda n=name: s.m.swarm("exec", n, "echo", "up", ok=None) == "up\n")
            s.expect(str(has), has)


@long
@real_timeouts
def test_a_rollback_can_be_cancelled_while_it_copies():
    with Cluster(1, 1) as c:
        s, w = Shop(c), c.hosts[1]
        s.deploy({"db": service(0, "rows:/d"), "web": service(1, "files:/d", deploy=on(w))})
        s.write("morning")
        s.point()
        s.write("noon")
        task = s.m.live("shop_web")[0]["ID"]
        w.pause()
        with Background(s.m, "stack", "rollback", "--with-data", "-f", "--to", "1", "shop") as b:
            b.says("copying")
            s.m.swarm("stack", "rollback", "--cancel", "shop")
            w.resume()
            b.says("a user cancelled it")
        s.expect("noon")
        check(s.m.live("shop_web")[0]["ID"] == task, "a task was replaced")
        wait_for("no copy is left", lambda: not any(copies(h, "incoming") for h in c.hosts))


@long
@real_timeouts
def test_of_two_rollbacks_at_once_one_is_refused():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        s.point()
        s.write("noon")
        both = [Unix(s.m.sock), Unix(s.m.sock)]
        s.m.pause()
        for one in both:
            one.request("POST", "/stacks/shop/restore?to=1.1")
        s.m.resume()
        answers = sorted(one.getresponse().status for one in both)
        check(answers == [200, 409], answers)
        wait_for("the rollback has ended", lambda: len(s.history()) == 2)
        s.expect("morning", 1)


# ---- previews and clones ----

def test_a_preview_has_a_copy_and_takes_only_that_away():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        s.point()
        s.write("noon")
        out = s.version(2, "--data-from", "shop", name="pr7", start="cp /d/f /d/seen")
        check_in("no outside access, because the secret pr7_key has a value of shop", out)
        check(s.sh("pr7_web", "cat /d/seen") == "noon", "it started without its data")
        s.write("trial", "pr7")
        check_in("keeps its data", s.version(3, "--data-from", "shop", name="pr7"))
        s.expect("trial", 3, "pr7")
        check_in("is not a preview", s.m.swarm("stack", "rm", "--volumes", "shop", ok=False))
        s.m.swarm("stack", "rm", "--volumes", "--detach=false", "pr7")
        s.version(2, "--data-from", "shop@1.1", name="pr7")
        s.expect("morning", 2, "pr7")
        s.m.swarm("stack", "rm", "--volumes", "--detach=false", "pr7")
        s.expect("noon", 1)
        s.m.swarm("stack", "point", "rm", "shop", "1.1")
        s.has_only("shop_files", "shop_rows")


@long
def test_a_preview_cannot_reach_its_source():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        preview = ("--data-from", "shop")
        check_in("not its own", s.version(
            2, *preview, name="pr7", ok=False,
            volumes={"rows": {"name": "shop_rows"}, "files": {}}))
        check_in("cannot write to", s.deploy(
            {"web": service(1, c.dir + ":/d")}, *preview, name="pr7", ok=False))
        check_in("is not a preview", s.version(2, *preview, ok=False))
        for flags in ([], ["--dry-run"]):
            check_in("no stack shopp", s.version(
                2, *flags, "--data-from", "shopp", name="pr7", ok=False))
        check(s.m.swarm("stack", "ls", "--format", "{{.Name}}") == "shop\n", "it left a stack")
        s.version(2, *preview, name="pr7")
        for flags in (["--mount-add", "source=shop_rows,target=/e"],
                      ["--network-add", "shop_default"]):
            check_in("a preview cannot", s.m.swarm(
                "service", "update", *flags, "pr7_web", ok=False))


@long
def test_a_clone_has_the_data_of_now_or_of_a_point():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        s.point()
        then = describe(path(s.m, "shop_rows"))
        s.write("noon")
        s.m.swarm("volume", "clone", "shop_rows", "now")
        s.m.swarm("volume", "clone", "--point", "1.1", "shop_rows", "then")
        check(describe(path(s.m, "now")) == describe(path(s.m, "shop_rows")), "now differs")
        check(describe(path(s.m, "then")) == then, "then differs")
        check_in("exists", s.m.swarm("volume", "clone", "shop_rows", "then", ok=False))
        check_in("no volume", s.m.swarm("volume", "clone", "nothing", "none", ok=False))
        s.m.swarm("volume", "rm", "now", "then")
        s.m.swarm("stack", "point", "rm", "shop", "1.1")
        s.has_only("shop_files", "shop_rows")


@long
def test_a_preview_takes_and_deletes_no_data_of_others():
    with Cluster(1) as c:
        s = Shop(c)
        stack = {"db": service(0, "rows:/d", deploy={"mode": "global"}),
                 "web": service(1, "files:/d")}
        s.deploy(stack)
        s.write("real")
        s.deploy(stack, name="old")
        s.m.swarm("stack", "rm", "--detach=false", "old")
        check_in("was not copied", s.deploy(stack, "--data-from", "shop", name="old", ok=False))
        s.deploy(stack, "--data-from", "shop", name="pr7")
        check(s.m.swarm("exec", s.m.live("pr7_db")[0]["ID"], "cat", "/d/f") == "real\n",
              "the global service lacks its copy")
        s.m.create("--name", "keep", "--replicas", "0", "--no-resolve-image", "--mount",
                   "source=pr7_files,target=/d", IMAGE, wait=False)
        check_in("pr7_files was kept: keep mounts it", s.m.swarm(
            "stack", "rm", "--volumes", "--detach=false", "pr7", stderr=True))
        s.has_only("old_files", "old_rows", "pr7_files", "shop_files", "shop_rows")


@long
@of_stack_deploy
def test_a_rollback_says_what_else_it_touches_and_what_it_lacks():
    with Cluster(1, 1) as c:
        s, folder, (m, w) = Shop(c), c.dir + "/uploads", c.hosts
        os.makedirs(folder + "/inner")
        stack = {"db": service(0, "rows:/d", "/cache", deploy=on(w)),
                 "web": service(1, folder + ":/d", deploy=on(m))}
        s.deploy(stack)
        s.deploy({"db": service(0, folder + "/inner:/d", deploy=on(m))}, name="other")
        check_in("no copy of shop_db:/cache", s.deploy(stack, "--snapshot"))
        check_in("other_db is not part of this stack", s.back("--dry-run", "--to", "1.1", ok=False))
        s.deploy({**stack, "db": service(0, "rows:/d")})
        m.swarm("node", "drain", w.name)
        check_in("no ready and active", s.back("--to", "1.1", ok=False))


def test_a_point_that_has_lost_a_file_replaces_nothing():
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        s.point()
        s.write("noon")
        os.remove(glob.glob(os.path.dirname(os.path.dirname(path(s.m, "shop_rows")))
                            + "/~point.*/_data/f")[0])
        check_in("has lost files", s.back("--to", "1.1", ok=False))
        s.expect("noon", 1)
        says(s.m, "unusable", "stack", "point", "ls")


class OneOffs(Meanwhile):
    """Runs one short command after the other on the database's volume."""

    def __init__(self, m):
        super().__init__()
        self.m, self.count = m, 0

    def run(self):
        while not self.done.is_set():
            self.m.swarm("stack", "run", "-T", "--rm", "--stack", "shop", "--entrypoint", "sh",
                         "db", "-c", ":")
            self.count += 1


@long
def test_tasks_that_start_and_end_hold_up_no_pause():
    """A point may fail because they keep changing, but not after all of
    swarm.max-pause, for which the database was frozen."""
    with Cluster(1) as c:
        s = Shop(c)
        s.version(1)
        with OneOffs(s.m) as runs, OneOffs(s.m):
            while runs.count < 60:
                check(runs.is_alive(), "a one-off task has failed")
                said = s.m.swarm("stack", "point", "create", "-q", "shop", ok=None)
                check("did not pause" not in said, said)
                s.m.swarm("stack", "point", "rm", "shop", *s.points(), ok=None)


def test_the_first_point_has_a_new_folder_and_never_an_old_size():
    with Cluster(1) as c:
        s = Shop(c)
        folder = {"type": "bind", "source": c.dir + "/new", "target": "/d",
                  "bind": {"create_host_path": True}}
        s.deploy({"db": service(0, "rows:/d"), "web": service(1, folder)})
        s.point()
        check_in("/new", s.points("Volumes")[0])
        s.write("x")
        says(s.m, "2B", "volume", "ls")
        put(path(s.m, "shop_rows", "f"), b"x" * 5000000)
        s.point()
        check(wait_for("it has a size", lambda: s.points("Size")[1]) == "5MB", s.points("Size"))


@follows("data-undeleted")
def test_files_that_cannot_be_deleted_are_a_problem():
    with DiskCluster(1) as c:
        s = Shop(c)
        s.version(1)
        s.write("morning")
        point = s.point()
        s.m.inside("chattr", "+i", copies(s.m, "point")[0] + "/f")
        s.m.swarm("stack", "point", "rm", "shop", point)
        follow(s.m, "data-undeleted", "chattr")
        says(s.m, "No problems", "problems")
        s.has_only("shop_files", "shop_rows")


def test_a_rollback_leaves_nothing_on_the_host_of_the_standby():
    with Cluster(1, 1) as c:
        s = Shop(c)
        s.deploy({"db": service(0, "rows:/d")},
                 volumes={"rows": {"labels": {"swarm.standby": "1"}}})
        other = standby(c, "shop_rows")
        for is_removed in False, True:
            s.back("--to", s.point())
            if is_removed:
                s.m.swarm("stack", "point", "rm", "shop", *s.points())
            standby(c, "shop_rows")
            wait_for("its old standby is gone", lambda: not copies(other, "former"))
            check(any(copies(h, "former") for h in c.hosts) or is_removed, "no way back")


def test_volumes_are_free_when_the_removal_of_their_stack_has_ended():
    """Also from the tasks that had ended before."""
    with Cluster(1) as c:
        s = Shop(c)
        for is_stopped in (False, True):
            s.version(1)
            s.version(2)
            if is_stopped:
                s.m.swarm("stack", "stop", "--stack", "shop")
            s.m.swarm("stack", "rm", "--detach=false", "shop")
            s.m.swarm("volume", "rm", "shop_files", "shop_rows")


@long
def test_no_writer_stays_frozen_for_a_supervisor_that_has_ended_without_a_word():
    with Cluster(1) as c:
        m = c.hosts[0]
        load(c)
        for name in "db", "other":
            m.create("--name", "shop_" + name, "--label", "com.docker.stack.namespace=shop",
                     "--mount", "src=rows,dst=/d,volume-label=swarm.max-pause=20s",
                     "--restart-condition", "none", "--init", "--entrypoint", "sleep", IMAGE, "1000")
        silent = int(m.supervisors()[m.live("shop_other")[0]["ID"]])
        os.kill(silent, signal.SIGSTOP)
        threading.Timer(3, os.kill, (silent, signal.SIGKILL)).start()
        m.swarm("stack", "point", "create", "shop")


@long
@real_timeouts
def test_a_rollback_makes_no_second_writer_beside_a_host_that_is_down():
    """Its daemon dies, and its containers run on."""
    with Cluster(1, 1) as c:
        s, worker = Shop(c), c.hosts[1]
        s.m.swarm("node", "pause", worker.name)
        s.m.swarm("stack", "deploy", "-c", "-", "shop", stdin=json.dumps({
            "x-protect": True, "services": {"db": service(0, "rows:/d")},
            "volumes": {"rows": {"labels": {"swarm.standby": "0"}}}}).encode())
        point = s.point()
        s.m.swarm("node", "activate", worker.name)
        s.m.swarm("volume", "move", "shop_rows", worker.name)
        s.m.wait_running("shop_db", 1)
        s.m.swarm("update", "--node-grace", "3s")
        check("is down" not in s.back("--dry-run", "--to", point, ok=False), "a needless impact")
        worker.pause()
        check_in("went down", s.back("--to", point, ok=False))
        check_in("--accept data:shop_rows", s.back("--to", point, ok=False))
        check(all(t["NodeID"] != s.m.id for t in s.m.live("shop_db") if "NodeID" in t),
              "a second database was started")
        check_in("Accepted", s.back("--to", point, "--accept", "data:shop_rows"))
