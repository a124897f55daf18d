"""Updates whose tasks fail, as their flags ask for."""
import os

from node import check, check_in, wait_for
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
                  "rollback", "--rollback-monitor", "1s", "--mount",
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


def test_an_update_goes_on_after_tolerated_failures():
    """Those are all with "continue", some with a ratio, and those after the
    monitoring time."""
    with Updates() as n:
        n.service("all", "--replicas", "2", "--update-failure-action",
                  "continue", "--update-monitor", "1s")
        n.service("half", "--replicas", "2", "--update-max-failure-ratio",
                  "0.5")
        n.service("late", "--update-monitor", "1s")
        n.update("all", ok=False)
        out = n.update("half", ok=False)
        check_in("service update paused: ", out)
        check(n.old("half") == 0, "one of two was not too many")
        n.update("late", "--args", "sh -c 'sleep 5; exit 3'")
        check(n.status("late")["State"] == "completed", "it ran for a second")
        wait_for("the update ends",
                 lambda: n.status("all")["State"] == "completed")
        check(n.old("all") == 0, "all were replaced")


def test_an_update_waits_for_the_first_health_check():
    """A task that was never healthy is not stable, however long it runs."""
    with Updates() as n:
        n.service("web", "--replicas", "2", "--update-monitor", "1s")
        out = n.update("web", "--health-cmd", "false", "--health-interval",
                       "2s", "--health-retries", "2", "--args",
                       f'sh -c "{ENDS_WITH_9}"', ok=False)
        check_in("task: non-zero exit (9): unhealthy container", out)
        check(n.status("web")["State"] == "paused", "it failed")
        check(n.old("web") == 1, "the other task stays")
