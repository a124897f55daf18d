"""Volumes without a name, and the list of all data."""
import json
import time

import backups
from cluster import Cluster
from data import (compose_file, deploy, home, keeper, load, load_declaring,
                  says, standby)
from node import check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows


def risks(m, *flags):
    rows = map(json.loads, m.swarm("volume", "risks", "--format", "json",
                                   *flags).splitlines())
    return {r["Name"]: r for r in rows}


def write(m, text, task="shop_db"):
    m.swarm("exec", task, "sh", "-c", f"echo {text} >/d/data/rows")


def has(m, text, task="shop_db"):
    says(m, text, "exec", task, "cat", "/d/data/rows")


def crash(m):
    was = m.live("shop_db")[0]["ID"]
    m.swarm("kill", "shop_db")
    wait_for("another task runs", lambda: any(
        t["ID"] != was for t in m.live("shop_db")))


def test_they_last_as_with_compose():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        deploy(m, compose_file("volumes: [/cache]"))
        write(m, "orders")
        m.swarm("exec", "shop_db", "sh", "-c", ": >/cache/page")
        crash(m)
        has(m, "orders")
        deploy(m, compose_file("volumes: [/cache]", "environment: [A=1]"))
        was = home(c, "shop_db")
        m.swarm("node", "drain", was.name)
        check(home(c, "shop_db") is not was, "the task has moved")
        has(m, "orders")
        m.swarm("exec", "shop_db", "cat", "/cache/page")
        rows = [(r["Services"], r["LostWithTask"], r["LostWithHost"])
                for r in risks(m).values()]
        check(rows == [("shop_db", "nothing", "everything")] * 2, rows)
        m.swarm("problems")


@long
def test_each_replica_has_its_own_until_the_service_is_removed():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        deploy(m, compose_file("scale: 2"))
        for slot in "12":
            write(m, "of-" + slot, "shop_db." + slot)
        m.swarm("service", "scale", "shop_db=0")
        wait_for("the tasks are gone", lambda: not m.tasks("shop_db"))
        m.swarm("volume", "prune", "-af")
        m.swarm("service", "scale", "shop_db=2")
        for slot in "12":
            has(m, "of-" + slot, "shop_db." + slot)
        m.swarm("stack", "rm", "--detach=false", "shop")
        check_in("no longer uses its anonymous volume shop_db.1.data-", deploy(
            m, compose_file("deploy: {labels: [swarm.ephemeral=/d/data]}")))
        check(list(risks(m, "-f", "lost-with=task")) == ["shop_db.1:/d/data"],
              risks(m))
        m.swarm("problems")


@long
@real_timeouts
def test_a_hidden_part_fails_over_with_its_volume():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        m.swarm("node", "pause", m.name)
        check_in("declares VOLUME /d/data", deploy(m, compose_file(
            "volumes: [data:/d]", labels="swarm.standby=1, "
            "swarm.standby.every=10s, swarm.on-loss=standby")))
        write(m, "orders")
        written = time.time()
        for name in risks(m):
            standby(c, name, written)
        says(m, "No problems", "problems")
        wait_for("both are armed", lambda: m.swarm("volume", "ls").count(
            "armed") == 2)
        check(not risks(m, "-f", "lost-with=host"), risks(m))
        check(len(risks(m, "-f", "lost-with=all-hosts")) == 2, risks(m))
        was = home(c, "shop_db")
        was.power_off()
        wait_for("it fails over", lambda: any(
            t["NodeID"] != was.id for t in m.live("shop_db")), 90)
        has(m, "orders")
        check(len(risks(m, "-f", "lost-with=host")) == 2, risks(m))


@long
@real_timeouts
def test_they_are_restored_and_outlast_a_power_cut():
    for mode in ("replicated", "global"):
        with Cluster(managers=1) as c:
            m = c.hosts[0]
            load_declaring(c, "/d/data")
            backups.to_directory(c)
            deploy(m, compose_file(f"deploy: {{mode: {mode}}}"))
            write(m, "saved")
            (name,) = risks(m, "-f", "service=shop_db")
            m.swarm("volume", "backup", name)
            write(m, "later")
            m.power_off()
            m.boot()
            has(m, "later")
            m.swarm("volume", "restore", "-f", name)
            has(m, "saved")


@follows("data-not-kept")
def test_a_stack_is_told_of_a_hidden_part():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        text = compose_file("volumes: [data:/d]", meaning="stack")
        check_in("are not in volume shop_data", deploy(m, text, "--detach"))
        check(deploy(m, text).count("lost whenever the task is replaced") == 1, "said once")
        check_in("data-not-kept", m.swarm("problems", ok=False))
        check(risks(m)["shop_db.1:/d/data"]["LostWithTask"] == "everything",
              risks(m))
        m.swarm("volume", "risks", "-f", "lost-with=hosts", ok=False)
        follow(m, "data-not-kept", "ephemeral")
        m.swarm("problems")


@long
def test_replicas_share_a_named_volume_or_are_told():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        deploy(m, compose_file("volumes: [data:/d/data]"))
        write(m, "photos")
        m.swarm("service", "scale", "shop_db=2")
        has(m, "photos", "shop_db.2")
        load(c)
        keeper(c, "web")
        check_in("do not share volume web",
                 m.swarm("service", "scale", "web=2", ok=None))


@long
def test_a_mount_that_returns_is_not_called_unused():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/other")
        m.swarm("update", "--task-history-limit", "0")
        deploy(m, compose_file("volumes: [/d/data]"))
        write(m, "orders")
        deploy(m, compose_file("deploy: {labels: [swarm.ephemeral=/d/data]}"))
        time.sleep(12)  # the earlier version is no fallback any more
        said = deploy(m, compose_file("volumes: [/d/data]"))
        check("no longer uses" not in said, said)
        has(m, "orders")
