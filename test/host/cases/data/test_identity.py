"""Copies that are not what they seem: of hosts that were reverted, of disks that
are not mounted, and of rehearsals."""
import functools
import glob
import os
import shutil

import backups
from cluster import Cluster, run
from data import IMAGE, home, keeper, load, log, path, put, says, standby
from node import check, check_in, long, real_timeouts, wait_for
from project import Project
from remedies import follow, follows

STANDBY = "db,volume-label=swarm.standby=1,volume-label=swarm.standby.every=10s"


def lineage(host):
    """Returns that of the host's only volume or folder; or None."""
    found = glob.glob(host.root + "/*/[!~]*/lineage.*")
    return found[0].rsplit(".", 1)[1] if found else None


def advances(host):
    had = wait_for("there is a lineage", lambda: lineage(host))
    wait_for("it advances", lambda: lineage(host) not in (had, None), 90)


def snapshot(c, host):
    """Returns a function that sets the host back to now, and boots it."""
    kept = os.path.join(c.dir, "snapshot")
    wait_for("there is a lineage", lambda: lineage(host))
    host.pause()
    wait_for("the disk is copied", lambda: os.system(
        f"rm -rf {kept}; cp -ax {host.root} {kept}") == 0)
    host.resume()

    def go_back():
        host.power_off()
        shutil.rmtree(host.root)
        os.rename(kept, host.root)
        host.boot()
    return go_back


def has(host, role, name):
    return bool(glob.glob(f"{host.root}/volumes/~{role}.*/_data/{name}"))


def start_again(c, host):
    """A new daemon advances the lineage, sooner than writes do."""
    had = lineage(host)
    host.stop()
    host.start()
    wait_for("the lineage advances", lambda: lineage(host) != had)
    c.wait_ready()


@long
@real_timeouts
def test_files_from_before_the_cluster_do_not_replace_a_standby():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", volume=STANDBY, on=w)
        standby(c, "db")
        w.power_off()
        shutil.rmtree(w.root + "/volumes/db")
        os.makedirs(path(w, "db"))
        put(path(w, "db", "log"), b"old\n")
        w.boot()
        says(m, "data-wrong-copy", "problems")
        says(m, "is missing writes", "service", "ps", "--no-trunc", "db")
        log(w, "db", "old")
        m.swarm("volume", "promote", "db", "--on", w.name)
        log(w, "db", "old start")


@real_timeouts
def test_a_host_that_was_set_back_waits_for_a_word():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", on=w)
        log(w, "db", "start")
        go_back = snapshot(c, w)
        start_again(c, w)
        m.swarm("service", "update", "--force", "db")
        m.swarm("problems")
        go_back()
        check_in("swarm volume promote db --on " + w.name,
                 says(m, "data-wrong-copy", "problems"))
        says(m, "is missing writes", "service", "ps", "--no-trunc", "db")
        m.swarm("volume", "move", "db", m.name, ok=False)
        log(w, "db", "start")
        m.swarm("volume", "promote", "db", "--on", w.name)
        log(w, "db", "start start")
        says(m, "No problems", "problems")


@long
@real_timeouts
def test_restarts_do_not_make_an_outdated_copy_forget_its_past():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", on=w)
        go_back = snapshot(c, w)
        first_period = lineage(w).split("_")[-1].split("-")[0]
        start_again(c, w)
        m.swarm("service", "update", "--force", "db")
        go_back()
        for _ in range(11):
            start_again(c, w)
            wait_for("it has only two periods", lambda: lineage(w).count("_") == 2)
        check_in(first_period, lineage(w))
        says(m, "data-wrong-copy", "problems")


@long
@real_timeouts
def test_writes_to_a_folder_show_that_its_host_was_set_back():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        folder = os.path.join(c.dir, "data")
        os.mkdir(folder)
        load(c)
        keeper(c, "db", volume=folder + ",type=bind", on=w)
        go_back = snapshot(c, w)
        put(folder + "/friday", b"")
        advances(w)
        m.swarm("service", "update", "--force", "db")
        go_back()
        says(m, "is missing writes", "service", "ps", "--no-trunc", "db")
        m.swarm("volume", "promote", folder, "--on", w.name)
        m.wait_running("db", 1)
        says(m, "No problems", "problems")


@long
@real_timeouts
def test_a_standby_shows_that_the_only_manager_was_set_back():
    """The tables went back with the volume."""
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", volume=STANDBY, on=m)
        standby(c, "db")
        go_back = snapshot(c, m)
        put(path(m, "db", "friday"), b"")
        wait_for("it is synced", lambda: has(w, "standby", "friday"))
        advances(m)
        go_back()
        says(m, "data-wrong-copy", "problems")
        log(m, "db", "start")
        m.swarm("volume", "promote", "db")
        check(home(c, "db") is w, "the standby has taken over")
        check(os.path.exists(path(w, "db", "friday")), "with the newer data")
        wait_for("the old data stays", lambda: has(m, "former", "log"))


@long
@real_timeouts
def test_a_standby_that_loses_stays_beside_a_former_copy_of_its_epoch():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", volume=STANDBY, on=m)
        standby(c, "db")
        mark = glob.glob(m.root + "/volumes/db/copy.*")[0].split("/copy.")[1]
        os.makedirs(c.dir + "/copy/_data")
        put(c.dir + "/copy/_data/monday", b"")
        os.rename(c.dir + "/copy", f"{w.root}/volumes/~former.{mark}")
        go_back = snapshot(c, m)
        put(path(m, "db", "friday"), b"")
        wait_for("it is synced", lambda: has(w, "standby", "friday"))
        advances(m)
        go_back()
        says(m, "data-wrong-copy", "problems")
        m.swarm("volume", "promote", "db", "--on", m.name)
        wait_for("both are listed",
                 lambda: m.swarm("volume", "ls").count("former") == 2)
        check(has(w, "former", "monday"), "the first former copy stays")
        newer = glob.glob(w.root + "/volumes/~former.*/_data/friday")[0]
        m.swarm("volume", "promote", "db", "--on", w.name, "--epoch",
                newer.split("/")[-3].rsplit(".", 1)[1])
        wait_for("the newer data is live",
                 lambda: os.path.exists(path(w, "db", "friday")))


def waits_for_its_disk(c, mount_point, text, create):
    """The host boots without the disk at mount_point, and gets it later."""
    m = c.hosts[0]
    disk = os.path.join(c.dir, "disk")
    m.stop()  # it would see the volume deleted
    os.makedirs(mount_point, exist_ok=True)
    run("cp", "-a", mount_point, disk)
    run("find", mount_point, "-mindepth", "1", "-delete")
    m.inside("mount", "--bind", disk, mount_point)
    m.start()
    c.wait_ready()
    load(c)
    create()
    m.power_off()
    m.boot()
    says(m, text, "service", "ps", "--no-trunc", "db")
    check(os.listdir(mount_point) == [], "the mount point stays empty")
    m.inside("mount", "--bind", disk, mount_point)
    m.wait_running("db", 1)


@real_timeouts
def test_a_folder_whose_disk_is_not_mounted():
    with Cluster(1) as c:
        folder = os.path.join(c.dir, "data")
        waits_for_its_disk(c, folder, "mount its disk", lambda: keeper(
            c, "db", volume=folder + ",type=bind"))


@long
@real_timeouts
def test_the_folder_of_a_global_service_whose_disk_is_not_mounted():
    with Cluster(1) as c:
        folder = os.path.join(c.dir, "data")
        waits_for_its_disk(c, folder, "create a file", lambda: keeper(
            c, "db", "--mode", "global", volume=folder + ",type=bind"))


def reported_keeper(c, mode):
    """A global service starts before the managers have its volume's lineage.
    They have the first one by the time that the host makes the next."""
    m = c.hosts[0]
    keeper(c, "db", "--mode", mode)
    if mode == "global":
        pattern = c.dir + "/disk/db/lineage.*"
        had = wait_for("there is a lineage", lambda: glob.glob(pattern))
        m.inside("touch", path(m, "db", "more"))
        wait_for("it advances", lambda: glob.glob(pattern) not in (had, []), 90)


@long
@real_timeouts
def test_volumes_whose_disk_is_not_mounted():
    for below, mode in (("volumes", "replicated"), ("volumes", "global"),
                        ("volumes/db", "replicated"),
                        ("volumes/db/_data", "replicated")):
        with Cluster(1) as c:
            m = c.hosts[0]
            m.swarm("volume", "create", "db")
            waits_for_its_disk(c, os.path.join(m.root, below), "mount its disk",
                               functools.partial(reported_keeper, c, mode))


@real_timeouts
def test_a_service_that_is_created_again_waits_for_the_disk():
    with Cluster(1) as c:
        m, folder = c.hosts[0], os.path.join(c.dir, "data")
        os.mkdir(folder)
        m.inside("mount", "-t", "ramfs", "none", folder)
        load(c)
        keeper(c, "db", volume=folder + ",type=bind")
        m.swarm("service", "rm", "db")
        m.power_off()
        m.boot()
        c.wait_ready()
        wait_for("the folder is forgotten",
                 lambda: folder not in m.swarm("volume", "ls", "--all"))
        keeper(c, "db", volume=folder + ",type=bind", wait=False)
        says(m, "data-wrong-copy", "problems")
        check(os.listdir(folder) == [], "the mount point stays empty")
        m.swarm("volume", "promote", folder, "--on", m.name)
        m.wait_running("db", 1)


def test_a_folder_may_be_checked_out_anew():
    with Cluster(1) as c:
        folder = os.path.join(c.dir, "site")
        os.mkdir(folder)
        load(c)
        keeper(c, "web", volume=folder + ",type=bind")
        wait_for("the folder has a file", lambda: os.listdir(folder))
        os.rename(folder, folder + ".old")
        shutil.copytree(folder + ".old", folder)
        c.hosts[0].swarm("service", "update", "--force", "web")
        says(c.hosts[0], "No problems", "problems")


def test_a_deployment_notices_a_folder_that_was_made_again():
    with Cluster(1) as c:
        m = c.hosts[0]
        load(c)
        p = Project("shop", {}, m)
        p.folder = os.path.join(c.dir, "shop")  # a tmpfs has no lasting inodes

        def deploy(version):
            p.put("compose.yml", f"""services:
              db: {{image: "{IMAGE}", entrypoint: [sleep, "100{version}"], restart: always,
                   stop_grace_period: 0s, volumes: ["./data:/d"]}}""")
            return p.deploy("-d")

        deploy(1)
        m.wait_running("shop_db", 1)
        p.put("data/rows", "written")
        said = deploy(1)
        check("was replaced" not in said, said)
        shutil.rmtree(p.path("data"))
        p.put("data/.gitkeep", "")
        check_in("./data was replaced", deploy(1))
        os.remove(p.path("data/.gitkeep"))
        check_in("./data was replaced", deploy(2))
        says(m, "data-wrong-copy", "problems")


@long
@follows("data-diverged")
def test_the_host_of_a_rehearsal_joins():
    with Cluster(1) as c:
        m, spare = c.hosts[0], c.host()
        target = backups.to_directory(c)
        load(c)
        keeper(c, "db", volume="db,volume-label=swarm.backup=@yearly")
        m.swarm("volume", "backup", "db")
        m.swarm("backup", "create")
        backups.load(c, spare)
        spare.swarm("init", *backups.restore_flags(c, target), "--new-identity",
                    "--resume")
        log(spare, "db", "start start")
        spare.swarm("leave", "--force")
        spare.join(m)
        says(m, "data-diverged", "problems")
        wait_for("its copy is set aside", lambda: has(spare, "former", "log"))
        log(m, "db", "start")
        follow(m, "data-diverged", "rm --former")
        says(m, "No problems", "problems")


def test_former_copies_of_one_name_and_epoch_are_told_apart():
    with Cluster(1) as c:
        m, ids = c.hosts[0], ["a" * 25, "b" * 25]
        for one in ids:
            os.makedirs(c.dir + "/copy/_data")
            put(c.dir + "/copy/volume.json", b'{"Name": "db"}')
            put(c.dir + "/copy/_data/" + one, b"")
            os.rename(c.dir + "/copy", f"{m.root}/volumes/~former.{one}.1")
        wait_for("both are listed",
                 lambda: m.swarm("volume", "ls").count("former") == 2)
        remove = ["volume", "rm", "--former", "--on", m.name, "--epoch", "1"]
        check_in(ids[1], m.swarm(*remove, "db", ok=False))
        m.swarm(*remove, ids[1])
        wait_for("it is deleted", lambda: not has(m, "former", ids[1]))
        check(has(m, "former", ids[0]), "the other one stays")


@long
@follows("backup-of-other-data")
def test_a_return_to_earlier_data_needs_a_new_backup():
    with Cluster(1) as c:
        m = c.hosts[0]
        backups.to_directory(c)
        load(c)
        keeper(c, "db", volume="db,volume-label=swarm.backup=@yearly")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "restore", "db")
        says(m, "No problems", "problems")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "promote", "db", "--on", m.name)
        check_in("backup-of-other-data", m.swarm("problems", ok=False))
        check_in("everything", m.swarm("volume", "risks"))
        m.wait_running("db", 1)
        follow(m, "backup-of-other-data", "backup")
        says(m, "No problems", "problems")


@long
def test_backups_are_made_again_for_a_target_on_a_new_disk():
    with Cluster(1) as c:
        m, target = c.hosts[0], backups.to_directory(c)
        load(c)
        keeper(c, "db", volume="db,volume-label=swarm.backup=@yearly")
        m.swarm("volume", "backup", "db")
        backups.settle(m)
        run("find", target, "-mindepth", "1", "-delete")
        m.swarm("backup", "target", "set", target)
        wait_for("the volume has a backup",
                 lambda: glob.glob(target + "/volume-db/snapshots/*"), 150)


@long
@follows("folder-replaced")
def test_a_folder_is_replaced_under_its_task():
    with Cluster(1) as c:
        m, folder = c.hosts[0], os.path.join(c.dir, "data")
        os.mkdir(folder)
        load(c)
        keeper(c, "db", volume=folder + ",type=bind")
        os.rename(folder, folder + ".old")
        shutil.copytree(folder + ".old", folder)
        follow(m, "folder-replaced", "--force")
        says(m, "No problems", "problems")


@long
@follows("data-wrong-copy")
def test_an_empty_directory_is_in_the_place_of_a_volume():
    with Cluster(1) as c:
        m = c.hosts[0]
        load(c)
        keeper(c, "db")
        wait_for("its files are noticed",
                 lambda: glob.glob(m.root + "/volumes/db/filled.*"))
        m.swarm("service", "scale", "db=0")
        log(m, "db", "start stop")
        shutil.rmtree(path(m, "db"))
        os.mkdir(path(m, "db"))
        m.swarm("service", "scale", "--detach", "db=1")
        says(m, "data-wrong-copy", "problems")
        check(os.listdir(path(m, "db")) == [], "no task has started")
        follow(m, "data-wrong-copy", "promote")
        log(m, "db", "start")


@long
@real_timeouts
def test_a_restored_cluster_finds_that_a_host_has_less_than_its_backup():
    """The restored tables know only the first of two backups."""
    with Cluster(1, 1) as c:
        m, w = c.hosts
        target = backups.to_directory(c)
        load(c)
        keeper(c, "db", on=w, volume="db,volume-label=swarm.backup=@yearly")
        log(w, "db", "start")
        m.swarm("backup", "create", "--all")
        go_back = snapshot(c, w)
        put(path(w, "db", "evening"), b"")
        states = set(glob.glob(target + "/state/snapshots/*"))
        m.swarm("volume", "backup", "db")
        for later in set(glob.glob(target + "/state/snapshots/*")) - states:
            os.remove(later)
        m.power_off()
        go_back()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target))
        w.swarm("join", "--rejoin", new.ip)
        c.wait_ready()
        new.swarm("update", "--resume")
        said = says(new, "data-wrong-copy", "problems")
        check_in("latest backup: swarm ", said)
        remedy = said.split("latest backup: swarm ")[1]
        new.wait_running("db", 0)
        new.swarm(*remedy.split(";")[0].split())
        new.wait_running("db", 1)
        check(os.path.exists(path(w, "db", "evening")), "the newer data is not back")
