"""A cluster of the last release runs real applications while it is upgraded."""
import time

import application
import life
import releases
from app_hosts import AppHosts
from node import check, long, real_timeouts, wait_for

APPLICATIONS = "miniflux", "prometheus", "radicale"  # etc/deps.sh builds their images
LOAD_PAUSE_S = 0.1


def containers(one):
    """Returns the process of each task that runs or should run, the proxies included."""
    tasks = {t["ID"]: t["Status"]["ContainerStatus"]["PID"] for t in one.ask("/tasks")
             if "running" in (t["DesiredState"], t["Status"]["State"])}
    return tasks, [host.supervisors() for host in one.members]


def write_more(lives):
    counts = [len(one.visitor.confirmed) for one in lives]
    wait_for("each visitor writes 50 times", lambda: all(
        len(one.visitor.confirmed) >= count + 50 for one, count in zip(lives, counts)))


@long
@real_timeouts
def test_no_request_fails_no_write_is_lost_and_no_task_is_replaced():
    """The applications have routes and automatic failover. Visitors write through all hosts,
    from before swarm upgrade until after swarm upgrade finish."""
    apps, old = [application.load(name) for name in APPLICATIONS], releases.program(releases.LAST)
    for app in apps:
        life.require(app)
        app.host = app.name + ".test"
    with life.open_log("upgrade") as log, AppHosts() as c:
        laptop = life.boot(c)
        laptop.sh('install "$1" /usr/local/bin/swarm', old)
        lives = [life.Life(laptop, app, log) for app in apps]
        first, user = lives[0], lives[0].user
        first.create_cluster()
        for one in lives:
            for step in one.install, one.route, one.protect:
                step()

        def versions():
            return {n["Description"]["Engine"]["EngineVersion"] for n in first.ask("/nodes")}
        check(versions() == {releases.LAST}, "it does not start with the last release")
        for one in lives:
            one.visitor.pause_s = LOAD_PAUSE_S
        write_more(lives)
        first.wait_until_well()
        before, began_at = containers(first), time.time()
        for one in lives:
            one.visitor.failures.clear()

        user.type("sudo -S install ../swarm /usr/local/bin/swarm")
        user.type("swarm upgrade --accept-changes ../swarm")
        write_more(lives)
        user.type("swarm upgrade finish --accept-changes")
        write_more(lives)

        check(len(versions()) == 1 and releases.LAST not in versions(), "a host is not upgraded")
        for one in lives:
            one.visitor.done.set()
            one.visitor.join()
            check(not one.visitor.failures, f"{one.app.name}: {one.visitor.failures[:9]}")
            one.check_application()
            one.wait_until_well()
        check(containers(first) == before, "a task was replaced")
        print("#", sum(w.sent_at > began_at for one in lives for w in one.visitor.confirmed),
              f"writes in {time.time() - began_at:.0f} s")
