"""A task starts on its data, or waits and says why."""
import json
import os
import shutil

from cluster import Cluster, DiskCluster
from data import (IMAGE, home, keeper, load, log, own_folder, path,
                  put, says)
from node import Background, check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows


def ps(service):
    return "service", "ps", "--no-trunc", service


@real_timeouts
def test_a_task_waits_for_its_data_until_a_user_gives_it_up():
    """The copy that lost is kept, and can be used again."""
    with DiskCluster(managers=1, workers=2) as c:
        m, first = c.hosts[0], c.hosts[2]
        load(c)
        keeper(c, "db", on=first)
        log(first, "db", "start")
        put(path(first, "db", "rows"), b"orders")
        first.power_off()
        abandon = f"swarm volume abandon db --on {first.name}"
        says(m, abandon, *ps("db"))
        check_in(abandon, m.swarm("problems", ok=False))
        check_in("0/1", m.swarm("service", "ls"))
        check_in("Unknown: node is down", m.swarm(*ps("db"), "--no-resolve"))
        m.swarm("service", "rm", "db")
        keeper(c, "db", wait=False)
        says(m, abandon, *ps("db"))
        check_in(abandon, m.swarm("node", "rm", "-f", first.name, ok=False))
        check_in(abandon, m.swarm("volume", "rm", "db", ok=False))
        check(json.loads(m.swarm("volume", "inspect", "db"))[0]["Status"]
              ["State"] == "away", "inspect answers without the host")

        check_in("--accept data:db", m.swarm(*abandon.split()[1:], ok=False))
        m.swarm(*abandon.split()[1:], "--accept", "data:db")
        second = home(c, "db")
        log(second, "db", "start")
        check(not os.path.exists(path(second, "db", "rows")), "it is empty")
        first.boot()
        wait_for("the old copy is out of reach",
                 lambda: not os.path.exists(path(first, "db")))
        says(m, "former copy of epoch 1", "volume", "ls")
        first.swarm("volume", "prune", "-af")

        says(m, "services now use", "volume", "promote", "db", "--on", first.name)
        wait_for("it is back", lambda: home(c, "db") is first)
        log(first, "db", "start start")
        check(os.path.exists(path(first, "db", "rows")), "with its rows")
        says(m, "former copy of epoch 2", "volume", "ls")
        m.swarm("volume", "rm", "--former", "db")
        wait_for("only the live copy is left", lambda: not [
            name for _, _, files in os.walk(second.root + "/volumes")
            for name in files if name == "log"])


@long
def test_a_missing_volume_that_returns_is_not_taken_for_its_successor():
    """The source of a move is deleted after a day, and this copy must not be."""
    with Cluster(managers=1, workers=1) as c:
        m, other = c.hosts
        load(c)
        keeper(c, "db", on=m)
        m.swarm("service", "scale", "db=0")
        log(m, "db", "start stop")
        place, aside = m.root + "/volumes/db", m.root + "/aside"
        os.rename(place, aside)
        says(m, "missing", "volume", "ls")
        os.makedirs(path(m, "db"))
        says(m, "moved", "volume", "move", "db", other.name)
        wait_for("the source is renamed", lambda: not os.path.exists(place))
        os.rename(aside, place)
        says(m, "former copy of epoch 1", "volume", "ls")
        wait_for("both copies are kept", lambda: len(
            [name for name in os.listdir(m.root + "/volumes")
             if name.startswith("~former")]) == 2)


def test_a_volume_has_one_writer():
    """Start-first, and a service that is created again, wait for the old task.
    A volume that has vanished is not created again, but can be restored."""
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c)
        keeper(c, "db", "--update-order", "start-first", on=host)
        log(host, "db", "start")
        m.swarm("service", "update", "-q", "--force", "db")
        log(host, "db", "start stop start")
        m.swarm("service", "rm", "db")
        keeper(c, "db", "--update-order", "start-first")
        log(host, "db", "start stop start stop start")
        m.swarm("service", "update", "-q", "--shared-writes", "--health-cmd",
                "test -e /tmp/up", "--health-interval", "100ms", "db")
        log(host, "db", "start stop start stop start start stop")

        m.swarm("service", "scale", "db=0")
        wait_for("it has stopped", lambda: not host.supervisors())
        check("db" not in host.swarm("volume", "prune", "-af"), "prune")
        there = os.path.dirname(path(host, "db"))
        shutil.move(there, c.dir)
        m.swarm("service", "scale", "-d", "db=1")
        says(m, f"is no longer on {host.name}", "problems")
        check(not os.path.exists(there) and not m.live("db"), "it waits")

        def is_imported():
            """A task that is being prepared counts as a user until it fails."""
            said = m.swarm("volume", "import", "db", os.path.join(c.dir, "db/_data"), ok=None)
            check(said == "db\n" or "is in use by db." in said, said)
            return said == "db\n"
        wait_for("the volume is imported", is_imported)
        says(m, "swarm volume promote db", *ps("db"))
        m.swarm("volume", "promote", "db", "--on", host.name)
        log(host, "db", "start stop start stop start start stop stop start")


@long
@real_timeouts
def test_reschedule_after_starts_on_an_empty_volume_and_tells():
    with DiskCluster(managers=1, workers=1) as c:
        m, first = c.hosts
        load(c)
        keeper(c, "db", "--reschedule-after", "0s", on=first)
        log(first, "db", "start")
        with Background(m, "events", "--filter", "type=volume") as events:
            m.swarm("volume", "move", "db", m.name)
            m.swarm("volume", "move", "db", first.name)
            events.says("volume move db")
            first.power_off()
            events.says("volume empty db")
        check(home(c, "db") is m, "it runs elsewhere")
        first.boot()
        c.wait_ready()
        remedy = f"swarm volume rm --former db --on {first.name}"
        says(m, remedy, "problems")
        m.swarm(*remedy.split()[1:])
        wait_for("all is well", lambda: not m.ask("GET", "/swarm/problems").json())


@long
@real_timeouts
def test_neither_a_partition_nor_a_blackout_gives_a_second_copy():
    with DiskCluster(managers=3) as c:
        host = c.hosts[2]
        load(c)
        keeper(c, "db", on=host)
        log(host, "db", "start")
        c.cut(c.hosts[:2], [host])
        m = c.leader(c.hosts[:2])
        says(m, "waiting for node", *ps("db"))
        m.swarm("service", "update", "-d", "--force", "db")
        c.heal()
        log(host, "db", "start stop start")
        for h in c.hosts:
            h.power_off()
        for h in c.hosts[:2]:
            h.boot()
        says(c.leader(), "waiting for node", *ps("db"))
        host.boot()
        log(host, "db", "start stop start start")
        check(not any(os.path.exists(path(h, "db")) for h in c.hosts[:2]),
              "another host has the volume")


STACK = """
services:
  a: {image: %(image)s, entrypoint: [sleep, "1000"], stop_signal: KILL,
      volumes: ["x:/x"]}
  b: {image: %(image)s, entrypoint: [sleep, "1000"], stop_signal: KILL,
      volumes: ["x:/x", "y:/y"]}
  c: {image: %(image)s, entrypoint: [sleep, "1000"], stop_signal: KILL,
      volumes: ["y:/y"]}
  folder: {image: %(image)s, entrypoint: [sleep, "1000"], stop_signal: KILL,
           volumes: ["/mnt/site:/site"]}
  clock: {image: %(image)s, entrypoint: [sleep, "1000"], stop_signal: KILL,
          volumes: ["/proc:/host/proc"], deploy: {replicas: 3}}
volumes: {x: {}, y: {}}
"""


def test_services_that_share_data_stay_and_move_together():
    """A folder holds its service, and no task is tried where it is missing.
    System paths hold nothing."""
    with Cluster(managers=1, workers=2) as c:
        m, has = c.hosts[0], c.hosts[1]
        load(c)
        own_folder(has, "site")
        deploy = ["stack", "deploy", "--resolve-image", "never", "-c", "-", "s"]
        text = (STACK % {"image": IMAGE}).encode()
        check_in("by volume s_y, which it shares with s_b",
                 m.swarm(*deploy, "--dry-run", stdin=text, ok=False))
        m.swarm(*deploy, stdin=text)
        first = home(c, "s_a")
        check(home(c, "s_b") is first and home(c, "s_c") is first, "together")
        check(home(c, "s_folder") is has and len(m.tasks("s_folder")) == 1,
              m.tasks("s_folder"))
        check(len({t["NodeID"] for t in m.wait_running("s_clock")}) == 3,
              "spread")
        check_in(f"s_folder is pinned to {has.name} by folder /mnt/site",
                 m.swarm(*ps("s_folder"), stderr=True))
        to = next(h for h in c.hosts if h is not first)
        check_in("volumes s_x, s_y: moved", m.swarm("volume", "move", "s_x",
                                                    to.name))
        check(all(home(c, "s_" + name) is to for name in "abc"), "all moved")
        check_in("cannot move folder /mnt/site",
                 m.swarm("volume", "move", "/mnt/site", m.name, ok=False))


@long
@follows("update-stuck")
def test_an_update_that_cannot_have_its_data_fails_and_is_a_problem():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", on=m)
        keeper(c, "other", on=w)
        with Background(m, "service", "update", "--mount-add", "source=other,target=/o", "db") as b:
            check(b.process.wait(150) == 1, "the update has not failed")
            b.says("db cannot be updated: volume")
        says(m, "update-stuck", "problems")
        check_in("move them to the same node", m.swarm("problems", ok=False))
        log(m, "db", "start")
        follow(m, "update-stuck", "rollback")
        says(m, "No problems", "problems")


@long
def test_a_rollback_that_cannot_have_its_data_fails_and_is_a_problem():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", on=m)
        m.swarm("service", "update", "--mount-add", "source=other,target=/o", "db")
        m.swarm("service", "update", "--mount-rm", "/o", "db")
        m.swarm("volume", "move", "other", w.name)
        with Background(m, "service", "rollback", "db") as b:
            check(b.process.wait(150) == 1, "the rollback has not failed")
            b.says("db cannot be rolled back: volume")
        says(m, "update-stuck", "problems")
        check_in("it cannot be rolled back: volume", m.swarm("problems", ok=False))
        m.swarm("volume", "move", "other", m.name)
        says(m, "rollback completed", "service", "inspect", "db")
        says(m, "No problems", "problems")


@long
def test_a_drain_moves_no_data_to_where_neither_version_can_run():
    with Cluster(1, 2) as c:
        m, one, two = c.hosts
        load(c)
        not_on_m = "node.hostname!=" + m.name
        keeper(c, "db", "--constraint", not_on_m, on=one)
        keeper(c, "other", on=two)
        m.swarm("service", "update", "-d", "--constraint-rm", not_on_m,
                "--mount-add", "source=other,target=/o", "db")
        says(m, "move them to the same node", "service", "inspect", "db")
        m.swarm("node", "update", "--availability", "pause", two.name)
        with Background(m, "node", "drain", one.name) as b:
            b.says("the old version of db cannot run on that node")
        check(home(c, "db") is one, "the old version has stopped")
        m.swarm("node", "update", "--availability", "active", two.name)
        log(two, "db", "start stop start")


def test_any_manager_reaches_the_volumes_of_all_hosts():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        one.swarm("volume", "create", "--label", "a=b", "vv")
        put(path(one, "vv", "file"), b"x" * 5000)
        os.chown(path(one, "vv", "file"), 70, 71)
        os.chown(path(one, "vv"), 72, 73)
        says(m, f"vv            {one.name}", "volume", "ls")
        check(m.swarm("volume", "ls", "-q") == "", "-q lists this host")
        check(m.swarm("volume", "inspect", "-f", "{{.Status.Node}} {{.Labels.a}}",
                      "vv") == f"{one.name} b\n", "inspect")
        archive = os.path.join(c.dir, "v.tar")
        m.swarm("volume", "export", "-o", archive, "vv")
        check_in("is not empty", m.swarm("volume", "import", "vv", archive,
                                         ok=False))
        with open(archive, "rb") as f:
            m.swarm("volume", "import", "--on", two.name, "vv",
                    stdin=f.read()[:3000], ok=False)
        check(os.listdir(two.root + "/volumes") == [],
              "a cut archive leaves nothing")
        m.swarm("volume", "import", "--on", two.name, "vv", archive)
        got = os.stat(path(two, "vv", "file"))
        check((got.st_size, got.st_uid, got.st_gid) == (5000, 70, 71), got)
        check(os.stat(path(two, "vv")).st_uid == 72, "the owner of the top")
        says(m, f"vv            {two.name}", "volume", "ls")
        check_in("choose one with --on", m.swarm("volume", "rm", "vv", ok=False))
        m.swarm("volume", "rm", "--on", one.name, "vv")
        check(not os.path.exists(path(one, "vv")), "it is gone")
        wait_for("the other one is the only one", lambda: m.swarm(
            "volume", "rm", "vv", ok=None) == "vv\n")


@long
@real_timeouts
def test_the_options_of_a_new_volume_outlive_a_power_cut():
    """Without them, a service would start on an empty local volume."""
    with DiskCluster(managers=1, workers=0) as c:
        m = c.hosts[0]
        m.swarm("volume", "create", "-o", "type=none", "-o", "o=bind", "-o",
                "device=/mnt", "site")
        m.power_off()
        m.boot()
        says(m, "/mnt", "volume", "inspect", "site")
