"""A backup that is called good is the right one, and can be restored."""
import glob
import os

import backups
from backups import S3, settle, to_directory
from cluster import Cluster, run
from data import IMAGE, keeper, limit, load, log, own_folder, path, put, says, slow
from node import Background, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follow, follows
from test_restic import ids, labels, one_volume


def problem(m, kind):
    return m.swarm("problems", "-f", "kind=" + kind, ok=False)


def largest(target, kind):
    return max(glob.glob(f"{target}/volume-db/{kind}/*"), key=os.path.getsize)


def damage(name):
    with open(name, "r+b") as f:
        f.seek(os.path.getsize(name) // 2)
        f.write(b"rotten")


def damage_and_salvage(c, restic):
    target = to_directory(c, restic)
    m = one_volume(c)
    for name in "a", "b", "c":
        put(path(m, "db", name), os.urandom(300000))
    m.swarm("volume", "backup", "db")
    damage(largest(target, "data/*"))
    restore = "volume", "restore", "db"
    check_in("--salvage", m.swarm(*restore, ok=False))
    check_in(f"backup db --on {m.name} --repair", problem(m, "backup-damaged"))
    check_in(".damaged: 1,", m.swarm(*restore, "--salvage", "--as", "rest", ok=False))
    sound = set("abc") & set(os.listdir(path(m, "rest")))
    check(len(sound) == 2, sound)
    for name in sound:
        run("cmp", path(m, "db", name), path(m, "rest", name))
    put(path(m, "db", "[x]"), b"x")
    check_in("damaged", m.swarm("volume", "backup", "db", ok=False))
    m.swarm(*restore, "--path", "[x]", "--as", "one")
    check(os.listdir(path(m, "one")) == ["[x]"], "only that file")
    check_in("does not contain /x", m.swarm(*restore, "--path", "x", "--as", "none", ok=False))
    problem(m, "backup-damaged")
    return m, target


@long
def test_the_restic_of_the_distribution_salvages_sound_files():
    with Cluster(managers=1) as c:
        damage_and_salvage(c, None)


@long
@follows("backup-damaged")
def test_damage_is_a_problem_until_it_is_repaired():
    with Cluster(managers=1) as c:
        m, target = damage_and_salvage(c, backups.recent())
        repair = "volume", "backup", "--repair", "db", "--on", m.name
        follow(m, "backup-damaged", "--repair")
        m.swarm("problems")
        m.swarm("volume", "restore", "--as", "healed", "--at", ids(m, "db")[2], "db")
        for name in "a", "b", "c":
            put(path(m, "db", name), os.urandom(200000))
        for destroy, kind in (os.remove, "data/*"), (damage, "index"):
            destroy(largest(target, kind))
            check_in("damaged", m.swarm("volume", "backup", "db", ok=False))
            m.swarm(*repair)
        check_in("is damaged", m.swarm("volume", "restore", "--at", ids(m, "db")[-2],
                                          "db", ok=False))
        last, = glob.glob(f"{target}/volume-db/snapshots/{ids(m, 'db')[0]}*")
        damage(last)
        run("rm", "-r", m.root + "/cache/backup")
        check_in("may be the latest", m.swarm("volume", "restore", "db", ok=False))
        os.remove(last)
        m.swarm(*repair)
        m.swarm("volume", "restore", "db")
        m.swarm("problems")


@long
@follows("backup-damaged")
def test_a_damaged_key_file_is_named():
    with Cluster(managers=1) as c, S3(c) as s3:
        backups.recent()
        s3.use(c)
        m = one_volume(c)
        # A full target can leave it. It is listed first, by name or by age.
        empty = f"{s3.dir}/bucket/volume-db/keys/{'00000001' * 8}"
        put(empty, b"")
        os.utime(empty, (1, 1))
        s3.start()
        for command in ("restore", "--as", "back"), ("backup", "--repair"):
            said = m.swarm("volume", *command, "db", ok=False)
            check_in("move it out of the target", said)
            check_in("key/00000001", said)
        os.remove(empty)
        s3.start()
        m.swarm("volume", "restore", "--as", "back", "db")
        follow(m, "backup-damaged", "--repair")
        m.swarm("problems")


@long
def test_a_target_that_is_not_mounted_or_set_back_is_noticed():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        target = to_directory(c)
        load(c)
        keeper(c, "db", volume=labels("db"), on=worker)
        worker.inside("mount", "-t", "tmpfs", "none", target)
        check_in("a different backup target", m.swarm("volume", "backup", "db", ok=False))
        check(not worker.inside("ls", target), "nothing was written")
        worker.inside("umount", target)
        m.swarm("volume", "backup", "db")
        run("cp", "-a", target, c.dir + "/old")
        m.swarm("volume", "backup", "db")
        os.rename(target, c.dir + "/new")
        os.rename(c.dir + "/old", target)
        for verb in "restore", "backup":
            check_in("last backup is missing", m.swarm("volume", verb, "db", ok=False))
        m.swarm("backup", "target", "set", target)
        m.swarm("volume", "backup", "db")
        m.swarm("problems")


@long
@follows("backup-target-taken")
def test_a_trial_with_the_same_identity_displaces_no_backup():
    with Cluster(managers=1) as c:
        target = to_directory(c)
        m = one_volume(c, keep="last=1")
        trial, third = c.host(), c.host()
        flags = backups.restore_flags(c, target)
        for h in trial, third:
            backups.load(c, h)
        trial.inside("ip", "route", "add", "unreachable", m.ip)
        trial.init(*flags, "--resume")
        log(trial, "db", "start start")
        put(path(trial, "db", "trial"), b"x")
        trial.swarm("volume", "backup", "db")
        settle(trial)
        for h in m, trial:
            check_in("another cluster", h.swarm("volume", "backup", "db", ok=False))
            check_in("take-over", problem(h, "backup-target-taken"))
        check_in("two clusters", third.swarm("init", "--advertise-addr", "eth0", *flags,
                                             ok=False))
        check_in("by another cluster", m.swarm("volume", "backups", "db"))
        follow(m, "backup-target-taken", "take-over")
        trial.swarm("volume", "backup", "db", ok=False)
        third.init(*flags, "--new-identity", "--resume")
        m.swarm("volume", "restore", "db")
        for h in m, third:
            check(os.listdir(path(h, "db")) == ["log"], "it has the real data")
        m.swarm("volume", "backup", "db")
        m.swarm("problems")


@long
@follows("backup-shrunk")
def test_a_failed_dump_or_an_emptied_volume_displaces_no_backup():
    with Cluster(managers=1) as c:
        to_directory(c)
        m = one_volume(c, keep="last=1", before="(! cat /d/bad) | cat")
        put(path(m, "db", "bad"), b"")
        check_in("backup.before", m.swarm("volume", "backup", "db", ok=False))
        for name in "bad", "log":
            os.remove(path(m, "db", name))
        for _ in range(2):
            check_in("WARNING", m.swarm("volume", "backup", "db"))
        check_in(f"db --on {m.name} --accept", problem(m, "backup-shrunk"))
        check(len(ids(m, "db")) == 3, "all are kept")
        follow(m, "backup-shrunk", "--accept")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "create", "uploads")
        check("WARNING" not in m.swarm("volume", "backup", "uploads"), "it has never had a file")
        m.swarm("problems")


@long
def test_attributes_and_linked_folders_come_back():
    with Cluster(managers=1) as c:
        to_directory(c, backups.recent())
        m = one_volume(c)
        names = "security.NTACL", "trusted.mark", "user.mark"
        for name in names:
            os.setxattr(path(m, "db", "log"), name, b"x")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "restore", "--as", "all", "db")
        check(set(names) <= set(os.listxattr(path(m, "all", "log"))), "all are back")

        strict = c.host(boot=False)
        strict.args = ["--allow-privileged=false"]
        strict.boot().join(m)
        c.wait_ready()
        check_in("refuses the attribute", m.swarm(
            "volume", "restore", "--as", "some", "--to", strict.name, "db"))
        check_in("user.mark", os.listxattr(path(strict, "some", "log")))

        own_folder(m, "disk")
        m.inside("sh", "-c", "mkdir /mnt/disk/real; ln -s disk/real /mnt/site")
        keeper(c, "site", volume="/mnt/site,type=bind", on=m)
        m.swarm("volume", "backup", "/mnt/site")
        m.swarm("volume", "restore", "/mnt/site")
        says(m, "start\nstart\n", "exec", "site", "cat", "/d/log")
        check(m.inside("readlink", "/mnt/site") == "disk/real\n", "the link stays")


@long
@real_timeouts
def test_a_read_only_folder_of_the_project_is_saved_with_the_data():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        target = to_directory(c)
        load(c)
        os.makedirs(c.dir + "/shop/conf")
        put(c.dir + "/shop/conf/ini", b"settings")
        put(c.dir + "/shop/compose.yml", f"""
services:
  db:
    image: {IMAGE}
    entrypoint: [sh, -c, "echo rows >/d/rows; sleep 9999"]
    volumes: ["data:/d", "./conf:/conf:ro"]
volumes:
  data:
    labels: [swarm.backup=@yearly]""".encode())
        m.deploy("shop", file=c.dir + "/shop/compose.yml")
        check_in("shop/conf: saved backup", m.swarm("volume", "backup", "shop_data"))
        settle(m)
        m.power_off()
        run("rm", "-r", c.dir + "/shop")
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target), "--resume")
        says(new, "settings", "exec", "shop_db", "cat", "/conf/ini")


@long
@real_timeouts
def test_an_outage_of_the_target_ends_no_backup_and_no_restore():
    with Cluster(managers=1) as c, S3(c) as s3:
        s3.use(c)
        m = one_volume(c)
        put(path(m, "db", "big"), os.urandom(20 << 20))
        for verb, doing in ("backup", "storing"), ("restore", "restoring"):
            slow(m, "200kbit")
            run(*limit("sw-" + m.name, "1mbit"))  # or a restore ends before the outage
            with Background(m, "volume", verb, "db") as command:
                command.says(doing)
                s3.stop()
                slow(m, "10gbit")
                run(*limit("sw-" + m.name, None))
                wait_for("restic gives up", lambda: "waiting for the target" in command.text(), 400)
                s3.start()
                check(command.process.wait(120) == 0, command.text())
        m.swarm("problems")


@long
def test_a_hook_that_hangs_holds_up_no_other_volume():
    with Cluster(managers=1) as c:
        target = to_directory(c)
        load(c)
        keeper(c, "wiki", volume=labels("wiki", before="sleep 9999"))
        c.hosts[0].swarm("volume", "backup", "-d", "wiki")
        keeper(c, "db", volume="db,volume-label=swarm.backup=@every 5s")
        wait_for("it has a backup", lambda: glob.glob(target + "/volume-db/snapshots/*"), 90)
        m = c.hosts[0]
        check_in("sleep 9999", m.swarm("container", "top", "wiki"))
        m.swarm("backup", "cancel", *m.swarm("backup", "jobs", "-q", "-f", "name=wiki").split())
        wait_for("the hook ends", lambda: "9999" not in m.swarm("container", "top", "wiki"))


@long
@follows("backup-missing")
def test_a_backup_that_a_listing_misses_is_no_protection():
    with Cluster(managers=1) as c:
        target = to_directory(c)
        m = one_volume(c)
        for _ in range(2):
            m.swarm("volume", "backup", "db")
        last, = glob.glob(f"{target}/volume-db/snapshots/{ids(m, 'db')[0]}*")
        for lost in last, target + "/volume-db":
            os.rename(lost, c.dir + "/aside")
            m.swarm("volume", "backups", "db", ok=None)
            problem(m, "backup-missing")
            check_in("everything", m.swarm("volume", "risks"))
            with by_hand(m, "backup-missing", "mount the right disk"):
                os.rename(c.dir + "/aside", lost)
                m.swarm("volume", "backups", "db")
            m.swarm("problems")
