"""Volumes without a name, and the list of all data."""
import glob
import json
import os
import re
import time

import backups
import frozen
import releases
from cluster import Cluster
from data import (compose_file, deploy, home, keeper, load, load_declaring,
                  says, standby)
from node import check, check_in, long, of_stack_deploy, real_timeouts, wait_for
from project import Project, own_disks
from remedies import by_hand, follow, follows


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


def recovered(c, task, name):
    to = f"{c.dir}/{name}"
    c.hosts[0].swarm("service", "recover", "--task", task, "shop_db", to)
    with open(to + "/d/data/rows") as f:
        return f.read().strip()


@long
@of_stack_deploy
@follows("data-left-behind", "data-discarded")
def test_a_crash_or_a_full_disk_that_costs_anonymous_data_is_a_problem():
    with Cluster(managers=1) as c:
        m, small = c.hosts[0], c.host(size="400m")
        small.join(m)
        c.wait_ready()
        load_declaring(c, "/d/data")
        m.swarm("node", "pause", m.name)
        deploy(m, compose_file(meaning="stack"))
        write(m, "orders")
        first = m.live("shop_db")[0]["ID"]
        with open(c.dir + "/next.yml", "w") as f:
            f.write(compose_file("environment: [A=1]", meaning="stack"))
        says(m, "--accept data:shop_db", "stack", "diff", "--resolve-image=never", "-c", f.name, "shop")
        m.swarm("problems")
        crash(m)
        with by_hand(m, "data-left-behind", f"recover --task {first[:12]} shop_db"):
            check(recovered(c, first, "crashed") == "orders", "the data is gone")
            m.swarm("problems", "--acknowledge", "shop_db")
        m.swarm("stack", "rm", "--detach=false", "shop")
        wait_for("its volume is kept", lambda: glob.glob(small.root + "/layers/*"))
        m.swarm("problems")
        disk = os.statvfs(small.root)
        with open(small.root + "/filler", "wb") as f:
            os.posix_fallocate(f.fileno(), 0, disk.f_bavail * disk.f_frsize - (20 << 20))
        wait_for("it is deleted", lambda: not glob.glob(small.root + "/layers/*"), 60)
        os.remove(f.name)
        follow(m, "data-discarded", "acknowledge")


@long
@of_stack_deploy
def test_a_stack_file_asks_before_it_leaves_data_behind_and_keeps_it():
    def text(*keys):
        return compose_file("volumes: [/empty]", *keys, meaning="stack")
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d/data")
        deploy(m, text())
        write(m, "orders")
        first = m.live("shop_db")[0]["ID"]
        with open(c.dir + "/next.yml", "w") as f:
            f.write(text("environment: [A=1]"))
        says(m, "--accept data:shop_db", "stack", "diff", "--resolve-image=never", "-c", f.name, "shop")
        refusal = m.deploy("shop", stdin=text("environment: [A=1]").encode(), ok=False)
        check(f"--task {first[:12]}" in refusal and "/empty" not in refusal, refusal)
        for words in ("service", "update", "--force", "shop_db"), ("compose", "-p", "shop", "-f", f.name, "up", "-d"):
            check_in("--accept data:shop_db", m.swarm(*words, ok=False))
        has(m, "orders")
        deploy(m, text("environment: [A=1]"), "--accept", "data:shop_db")
        m.swarm("exec", "shop_db", "sh", "-c", "test ! -e /d/data/rows")
        check(recovered(c, first, "ended") == "orders", "a task in the history")
        write(m, "invoices")
        second = m.live("shop_db")[0]["ID"]
        crash(m)
        m.wait_running("shop_db")
        m.swarm("stack", "rm", "--detach=false", "shop")
        wait_for("the containers are gone", lambda: not glob.glob(m.root + "/containers/*"))
        check(len(glob.glob(m.root + "/layers/*")) == 2, "only volumes with data are kept")
        check((recovered(c, first, "1"), recovered(c, second, "2")) == ("orders", "invoices"), "removed tasks")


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
        check_in("no longer uses its anonymous volume shop_db:/d/data", deploy(
            m, compose_file("deploy: {labels: [swarm.ephemeral=/d/data]}"),
            "--accept", "data:shop_db"))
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
        check(deploy(m, text).count("left behind whenever the task is") == 1, "said once")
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
@of_stack_deploy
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


def project(c, **services):
    """Deploys the protected stack shop, whose db has its rows in a VOLUME."""
    own_disks(c)
    p = Project("shop", {}, c.hosts[0])
    describe(p, **services)
    p.swarm("compose", "up", "-d")
    write(c.hosts[0], "orders")
    return p


def describe(p, **services):
    base = {"image": "localhost/db:1", "command": "sleep 1000",
            "stop_grace_period": "0s", "restart": "always"}
    p.put("compose.yaml", json.dumps({"services": {
        name: {**base, **keys} for name, keys in services.items()}}))


def name_of(m):
    (name,) = risks(m, "-f", "service=shop_db")
    return name


def undelete(p, m):
    name = name_of(m)
    p.swarm("compose", "down", "-v")
    says(m, name, "volume", "ls", "--all")
    m.swarm("volume", "undelete", name)
    p.swarm("compose", "up", "-d")
    has(m, "orders")


@long
def test_a_deleted_one_returns():
    with Cluster(managers=1) as c:
        load_declaring(c, "/d/data")
        m = c.hosts[0]
        p = project(c, db={})
        undelete(p, m)
        p.swarm("compose", "down", "-v")
        p.swarm("compose", "up", "-d")
        m.swarm("exec", "shop_db", "sh", "-c", "[ ! -e /d/data/rows ]")


@long
def test_a_rollback_brings_a_removed_service_back_to_its_data():
    with Cluster(managers=1) as c:
        load_declaring(c, "/d/data")
        m = c.hosts[0]
        p = project(c, db={}, web={})
        point = re.search(r"\d+\.\d+", m.swarm("stack", "point", "create", "shop"))[0]
        write(m, "later")
        for flags, rows in (((), "later"), (("--with-data", "--to", point), "orders")):
            describe(p, web={})
            p.swarm("compose", "up", "-d", "--remove-orphans", "-y")
            m.swarm("stack", "rollback", *flags, "shop")
            has(m, rows)


@long
def test_a_new_service_finds_a_volume_that_was_restored_elsewhere():
    with Cluster(managers=1, workers=1) as c:
        load_declaring(c, "/d/data")
        m = c.hosts[0]
        backups.to_directory(c)
        p = project(c, db={})
        name = name_of(m)
        m.swarm("volume", "backup", name)
        p.swarm("compose", "down", "-v")
        m.swarm("volume", "rm", "--deleted", name)
        wait_for("the volume is forgotten", lambda: name not in m.swarm("volume", "ls", "--all"))
        m.swarm("volume", "restore", "--to", m.name, name)
        m.swarm("service", "create", "--replicas", "3", "--constraint", "node.id==" + m.id,
                "--entrypoint", "sleep 1d", "localhost/db:1")
        p.swarm("compose", "up", "-d")
        has(m, "orders")


@long
def test_a_mount_is_removed_after_a_question():
    with Cluster(managers=1) as c:
        load_declaring(c, "/d/data")
        m = c.hosts[0]
        p = project(c, db={"volumes": ["/cache", "/d/data"]})
        running = m.live("shop_db")[0]["ID"]
        describe(p, db={})
        said = p.swarm("compose", "up", "-d", ok=False)
        check("its data at /cache" in said and "at /d/data" not in said, said)
        check(m.live("shop_db")[0]["ID"] == running, "the task was replaced")
        for _ in range(2):
            p.swarm("compose", "up", "-d", "-y")
            has(m, "orders")
            check("/cache" not in m.swarm("exec", "shop_db", "cat", "/proc/mounts"), "it is mounted")
            p.swarm("compose", "down")


def anonymous_volume(c):
    m = c.hosts[0]
    load_declaring(c, "/d/data")
    own_disks(c)
    p = Project("shop", {}, m)
    p.program = m.program
    describe(p, db={})
    p.swarm("compose", "up", "-d")
    write(m, "orders")
    return name_of(m)


@long
def test_those_of_0_6_keep_their_names():
    """That release derived the name from the service's ID."""
    with frozen.cluster("0.6.0", anonymous_volume) as (c, name):
        m = c.hosts[0]
        own_disks(c)
        p = Project("shop", {}, m)
        describe(p, db={})
        has(m, "orders")
        running = m.wait_running("shop_db")[0]["ID"]
        p.swarm("compose", "up", "-d")
        check(m.live("shop_db")[0]["ID"] == running, "the task was replaced")
        p.swarm("compose", "down")
        p.swarm("compose", "up", "-d")
        has(m, "orders")
        undelete(p, m)
        check(name_of(m) == name, risks(m))


@long
def test_those_of_the_last_release_keep_their_names():
    with Cluster() as c:
        m = releases.cluster(c, [releases.LAST], [releases.LAST])
        load_declaring(c, "/d/data")
        p = project(c, db={})
        name = name_of(m)
        for host in c.hosts:
            running = m.live("shop_db")[0]["ID"]
            releases.change(c, host)
            p.swarm("compose", "up", "-d")
            check(m.live("shop_db")[0]["ID"] == running, "the task was replaced")
            p.swarm("compose", "down")
            p.swarm("compose", "up", "-d")
            has(m, "orders")
        undelete(p, m)
        check(name_of(m) == name, risks(m))
