"""Updates whose tasks fail, as their flags ask for."""
import os

import archives
from node import check, check_in, long, wait_for
from test_jobs import Shell

RUNS = "trap 'exit 0' TERM; while :; do sleep 0.1; done"
ENDS_WITH_9 = RUNS.replace("exit 0", "exit 9")
FAILS = ("--args", "sh -c 'exit 3'")
TASK = "due to failure or early termination of task"


class Updates(Shell):
    def service(self, name, *flags, script=RUNS):
        self.create("--name", name, "--restart-delay", "1s", *flags, "sh:1",
                    "sh", "-c", script)

    def status(self, name):
        return self.ask("GET", "/services/" + name).json()["UpdateStatus"]

    def old(self, name):
        """Returns how many tasks still run the first program."""
        return sum(t["Spec"]["ContainerSpec"]["Args"] == ["sh", "-c", RUNS]
                   for t in self.live(name))

    def update(self, name, *flags, **kw):
        return self.swarm("service", "update", *(flags or FAILS), name, **kw)


def test_a_failed_update_is_paused_and_says_why():
    """The other tasks stay, and the old version replaces the one that failed.
    An update without a change tries again, and a rollback ends it."""
    with Updates() as n:
        n.service("web", "--replicas", "3")
        out = n.update("web", ok=False)
        check_in(f"service update paused: update paused {TASK} ", out)
        check_in("task: non-zero exit (3)", out)
        wait_for("the old version is back in the third slot",
                 lambda: n.old("web") == 3)
        why = n.status("web")["Message"]
        out = n.swarm("service", "inspect", "--pretty", "web")
        check_in(" State:\t\tpaused\n", out)
        check_in(f" Message:\t{why}\n", out)
        n.update("web", "--quiet", ok=False)
        check(n.status("web")["Message"] != why, "another task was tried")
        n.swarm("service", "rollback", "web")
        check(n.status("web")["State"] == "rollback_completed", "it is over")
        check(n.old("web") == 3, "all run again")


def test_a_failed_update_is_rolled_back():
    """If the earlier program fails as well, the rollback is paused."""
    with Updates() as n:
        n.service("web", "--replicas", "2", "--update-failure-action",
                  "rollback", "--rollback-monitor", "5s", "--mount",
                  "source=vol,target=/v", script="test ! -e /v/bad || exit 4; " + RUNS)
        out = n.update("web", ok=False)
        check_in("service update failed: rollback completed: update rolled "
                 f"back {TASK} ", out)
        check(n.status("web")["State"] == "rollback_completed", "it is over")
        with open(os.path.join(n.root, "volumes/vol/_data/bad"), "w"):
            pass
        out = n.update("web", ok=False)
        check_in(f"service rollback paused: rollback paused {TASK} ", out)
        check(n.status("web")["State"] == "rollback_paused", "it waits")


@long
def test_an_update_goes_on_after_tolerated_failures():
    """Those are all with "continue", some with a ratio, and those after the
    monitoring time."""
    with Updates() as n:
        n.service("all", "--replicas", "2", "--update-failure-action",
                  "continue", "--update-monitor", "20s")
        n.service("half", "--replicas", "2", "--update-max-failure-ratio",
                  "0.5")
        n.service("late", "--update-monitor", "1s")
        n.update("all", ok=False)
        out = n.update("half", ok=False)
        check_in("service update paused: ", out)
        check(n.old("half") == 0, "one of two was not too many")
        n.update("late", "--args", "sleep 1d")
        first = n.live("late")[0]
        n.swarm("kill", first["Status"]["ContainerStatus"]["ContainerID"])
        wait_for("it is replaced", lambda: any(t["ID"] != first["ID"] for t in n.live("late")))
        check(n.status("late")["State"] == "completed", "it ran for a second")
        wait_for("the update ends",
                 lambda: n.status("all")["State"] == "completed")
        check(n.old("all") == 0, "all were replaced")


def test_an_update_waits_for_the_first_health_check():
    """A task that was never healthy is not stable, however long it runs."""
    with Updates() as n:
        n.service("web", "--replicas", "2", "--update-monitor", "1s")
        before = {t["ID"] for t in n.live("web")}
        out = n.update("web", "--health-cmd", "false", "--health-interval",
                       "2s", "--health-retries", "2", "--args",
                       f'sh -c "{ENDS_WITH_9}"', ok=False)
        check_in("task: non-zero exit (9): unhealthy container", out)
        check(n.status("web")["State"] == "paused", "it failed")
        wait_for("the old version returns to the failed slot", lambda: n.old("web") == 2)
        check(len(before & {t["ID"] for t in n.live("web")}) == 1, "the other task stays")


def stack_file(n, text):
    path = os.path.join(n.root, "compose.yaml")
    with open(path, "w") as f:
        f.write(text)
    return path


def load(n, version):
    """Loads another image as app:1."""
    n.swarm("image", "load", stdin=archives.new_save(
        ["app:1"], [archives.shell(), archives.tar(
            [archives.member("version", version)])]))


def test_a_task_stays_until_its_successor_is_prepared():
    """That holds although both need the same port of the host."""
    with Updates() as n:
        n.service("web", "--publish", "mode=host,published=8080,target=80",
                  "--update-monitor", "100ms")
        before = [t["ID"] for t in n.live("web")]
        check_in("has no earlier version", n.swarm("service", "rollback", "web",
                                                   ok=False))
        check_in("No such image", n.update("web", "--image", "localhost/typo:1",
                                           ok=False))
        check([t["ID"] for t in n.live("web")] == before, "it still runs")
        n.update("web", "--image", "sh:1", "--env-add", "A=b")
        check_in(":8080->80", n.swarm("service", "ps", "web"))


@long
def test_a_tag_is_pinned_until_an_update_is_forced():
    """A client that sends no digest reads none back. A rollback returns to the
    earlier image, and a digest that the user wrote stays."""
    def versions(name):
        return {n.swarm("exec", f"{name}.{t['Slot']}", "sh", "-c",
                        "read v </version; echo $v").strip()
                for t in n.live(name)}

    with Updates() as n:
        load(n, b"1")
        pinned = "app:1@" + n.ask("GET", "/images/app:1/json").json()["Id"]
        for name, *flags in (("plain", "--no-resolve-image", "app:1"),
                             ("ours", "app:1"), ("typed", pinned)):
            n.create("--name", name, "--update-monitor", "100ms",
                     "--rollback-monitor", "100ms", *flags, "sh", "-c", RUNS)
        load(n, b"2")
        for name, forced in ("plain", "2"), ("ours", "2"), ("typed", "1"):
            n.swarm("service", "scale", name + "=2")
            check(versions(name) == {"1"}, f"{name} has two images")
            n.update(name, "--force")
            check(versions(name) == {forced}, f"{name} after the update")
            n.swarm("service", "rollback", name)
            check(versions(name) == {"1"}, f"{name} after the rollback")
        spec = n.ask("GET", "/services/plain").json()["Spec"]
        check(spec["TaskTemplate"]["ContainerSpec"]["Image"] == "app:1", spec)


@long
def test_the_same_deployment_tries_a_failing_service_again():
    """It neither waits out the restart delay nor repeats the old failure."""
    with Updates() as n:
        path = stack_file(n, f"""
services:
  web:
    image: sh:1
    command: [sh, -c, "test -e /v/repaired || exit 3; {RUNS}"]
    volumes: [vol:/v]
    deploy:
      restart_policy: {{delay: 100ms, max_attempts: 2}}
      update_config: {{monitor: 1s, failure_action: rollback}}
volumes: {{vol: {{}}}}
""")
        check_in("status 3", n.swarm("stack", "deploy", "-c", path, "s",
                                     ok=False))
        with open(os.path.join(n.root, "volumes/s_vol/_data/repaired"), "w"):
            pass
        n.swarm("stack", "deploy", "-c", path, "s")
        n.swarm("stack", "diff", "-c", path, "s")


@long
def test_a_rollback_keeps_its_network_or_follows_its_peers():
    """The deployment that fails also replaces the network."""
    text = """
services:
  web:
    image: sh:1
    command: [sh, -c, "%s"]
    deploy:
      update_config: {monitor: 1s, failure_action: rollback}
      rollback_config: {monitor: 100ms}
%s
networks: {default: {internal: %s}}
"""
    peer = "  db: {image: swarm/whoami, deploy: {update_config: {monitor: 1s}}}"

    def network(name):
        spec = n.ask("GET", "/services/" + name).json()["Spec"]
        return spec["TaskTemplate"]["Networks"][0]["Target"]

    with Updates() as n:
        for name, more in ("alone", ""), ("pair", peer):
            path = stack_file(n, text % (RUNS, more, "false"))
            n.swarm("stack", "deploy", "-c", path, name)
            first = network(name + "_web")
            stack_file(n, text % ("exit 3", more, "true"))
            check_in("rolled back", n.swarm("stack", "deploy", "-c", path, name,
                                            ok=False))
            n.update(name + "_web", "--force")
            check(network(name + "_web") ==
                  (network("pair_db") if more else first), name)


@long
def test_a_program_of_a_compose_file_may_start_slowly():
    """It is left running, and ps says why it does not count yet."""
    with Updates() as n:
        path = stack_file(n, f"""
x-swarm-meaning: compose
services:
  web:
    image: sh:1
    command: [sh, -c, "{RUNS}"]
    healthcheck: {{test: "test -e /up", interval: 100ms, retries: 1}}
""")
        n.swarm("stack", "deploy", "-d", "-c", path, "s")
        wait_for("it says why", lambda: "not healthy yet" in n.swarm(
            "service", "ps", "--no-trunc", "s_web"))
        n.swarm("exec", "s_web.1", "sh", "-c", ": >/up")
        n.wait_running("s_web", 1)
        check(len(n.tasks("s_web")) == 1, "it was replaced")
