"""Volumes are backed up by the real restic, and come back."""
import glob
import os
import signal
import subprocess

import backups
import images
import routes
from backups import S3, newer, plain, settle, to_directory
from cluster import NET, Cluster, DiskCluster, run
from data import (IMAGE, describe, home, keeper, load, log, own_folder, path,
                  put, says, slow)
from node import Background, Failed, Skipped, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from test_databases import BALANCED, Pgbench, Postgres

YEARLY = "volume-label=swarm.backup=@yearly"


def labels(volume, **more):
    return ",".join([volume, YEARLY, *(
        f"volume-label=swarm.backup.{key}={value}" for key, value in more.items())])


def ids(m, volume):
    return m.swarm("volume", "backups", "-q", volume).split()


def fill(top):
    os.mkdir(top)
    put(top + "/a \u00e4\n", os.urandom(100000))
    put(top + "/private", b"x")
    os.link(top + "/private", top + "/hard")
    os.symlink("/nowhere", top + "/link")
    os.mkfifo(top + "/fifo")
    os.setxattr(top + "/private", "user.color", b"red")
    for name in top + "/private", top, top + "/..":
        os.chown(name, 70, 71)
        os.chmod(name, 0o2700)


@follows("backup-too-old")
@real_timeouts
def test_a_volume_goes_back_to_its_backup_and_to_a_new_host():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load(c)
        keeper(c, "db", volume=labels("db", before="echo before >>/d/log"))
        log(m, "db", "start")
        fill(path(m, "db", "files"))
        had = describe(path(m, "db", "files"))
        check_in("no backup target", says(m, "backup-too-old", "problems"))
        with by_hand(m, "backup-too-old", "backup target set"):
            target = to_directory(c)
            check_in("volume db: saved backup", m.swarm("volume", "backup", "db"))
        check_in(" ago", m.swarm("volume", "ls", "--format", "{{.Backup}}"))
        check("swarm-backup" not in m.docker("ps", "-a") + m.swarm("node", "ps"),
              "system tasks are hidden")
        check_in("swarm-backup.", m.swarm("ps", "-a", "--system"))

        os.remove(path(m, "db", "files", "link"))
        m.swarm("volume", "restore", "db")
        log(m, "db", "start before start")
        check(describe(path(m, "db", "files")) == had, "all files are as before")
        check_in("former copy", m.swarm("volume", "ls"))
        settle(m)
        m.swarm("problems")

        m.power_off()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target), "--resume")
        log(new, "db", "start before start")
        top = os.stat(path(new, "db"))
        check((top.st_uid, top.st_mode & 0o7777) == (70, 0o2700), top)


@long
@real_timeouts
def test_five_hosts_burn_and_one_command_brings_back_the_rows():
    with Cluster(managers=3, workers=2) as c, S3(c) as s3:
        m = c.hosts[0]
        s3.use(c)
        m.swarm("update", "--backup-volumes", "@yearly")
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        m.swarm("image", "tag", "postgres", "localhost/postgres:1")
        put(c.dir + "/stack.yml", b"""
services:
  db: {image: "localhost/postgres:1", ports: ["5432:5432"], volumes: ["data:/data"]}
volumes: {data: {}}""")
        m.deploy("shop", file=c.dir + "/stack.yml")
        Postgres(m.ip).insist("create table t (n int)")
        with Pgbench(m.ip), Postgres(m.ip) as db:
            m.swarm("volume", "backup", "shop_data")
            wait_for("it has rows", lambda: len(db.committed) > 50)
            want = set(db.committed)
            m.swarm("volume", "backup", "shop_data")
        settle(m)
        before = set(ids(m, "shop_data"))

        new = c.host()
        backups.load(c, new)
        put(c.dir + "/s3.env", backups.CREDENTIALS.encode())
        flags = (*backups.restore_flags(c, s3.url), "--credentials", c.dir + "/s3.env")
        init = "init", "--advertise-addr", "eth0", *flags
        check_in("is still running", new.swarm(*init, ok=False))
        check_in("wrong key", new.swarm(*init, "--key-file", "-", ok=False,
                                        stdin=b"SWMREC-1-" + b"A" * 43))
        check_in("rejected the credentials", new.swarm(
            *init, "--credentials", "-", ok=False,
            stdin=backups.CREDENTIALS.replace("horse", "mouse").encode()))
        check(new.state() == "inactive", "nothing was changed")
        for h in c.hosts[:5]:
            check(not run("grep", "-rlF", "-D", "skip", backups.SECRET_KEY, h.root,
                          h.log_path, ok=False), "no file has the credentials")
            h.power_off()

        new.swarm(*init, "--resume")
        db = Postgres(new.ip)
        check(want <= set(db.insist("select n from t")), "rows are lost")
        check(db.insist(BALANCED) == ["t"], "pgbench's sums differ")
        settle(new)  # the restore has set the target, which a backup may confirm
        had = set(ids(new, "shop_data"))
        new.swarm("volume", "backup", "shop_data")
        after = set(ids(new, "shop_data"))
        check(len(before) == 2 and before <= had < after and len(after - had) == 1,
              f"its backups continue: {before}, {had}, {after}")
        check_in("Secret: s3", new.swarm("backup", "target", "show"))


def fails_and_then_works(m, cause, repair):
    with Background(m, "volume", "backup", "db") as command:
        check(command.process.wait(400) == 1, command.text())
        check_in(cause, command.text().splitlines()[-1])
    check_in(cause, m.swarm("problems", "-f", "kind=backup-failed", ok=False))
    repair()
    m.swarm("volume", "backup", "db")
    m.swarm("problems")


def one_volume(c, **more):
    m = c.hosts[0]
    load(c)
    keeper(c, "db", volume=labels("db", **more), on=c.hosts[-1])
    log(c.hosts[-1], "db", "start")
    m.swarm("volume", "backup", "db")
    settle(m)
    return m


@long
@real_timeouts
def test_a_target_that_is_down_refuses_or_is_full_is_told():
    with Cluster(managers=1) as c, S3(c) as s3:
        s3.use(c)
        m = one_volume(c)
        check_in("in use", m.swarm("secret", "rm", "s3", ok=False))
        check_in("target rm", m.swarm("backup", "key", "--rotate", ok=False))
        s3.stop()
        fails_and_then_works(m, "cannot be reached", s3.start)
        s3.start("another-key")
        fails_and_then_works(m, "rejected the credentials", lambda: m.swarm(
            "secret", "update", "s3", "-", stdin=backups.CREDENTIALS.replace(
                backups.SECRET_KEY, "another-key").encode()))
        put(path(m, "db", "big"), os.urandom(8 << 20))
        s3.leave_free(1 << 20)
        fails_and_then_works(m, "full", lambda: s3.leave_free(1 << 29))
        check(len(ids(m, "db")) >= 3, "the good backups are there")


@long
def test_a_target_that_lets_nothing_be_deleted():
    """restic#2202"""
    with Cluster(managers=1) as c, S3(c) as server:
        m, url = c.hosts[0], f"rest:http://{NET}254:9000/"
        server.serve("restic", "--append-only")
        backups.prepare(c, newer("restic"))
        m.swarm("backup", "target", "set", url)
        one_volume(c, keep="last=1")
        fails_and_then_works(m, "--no-prune", lambda: m.swarm(
            "backup", "target", "set", "--no-prune", url))
        check(len(ids(m, "db")) >= 3, "all are stored")


@long
def test_a_backup_that_cannot_be_deleted_keeps_its_data():
    """restic#5233: the target refuses to delete a snapshot, but not its data."""
    with Cluster() as c:
        target = c.dir + "/target"
        os.mkdir(target)
        run("mount", "-t", "tmpfs", "none", target)  # an immutable file ends with it
        c.mounts.append(target)
        c.build(1, 0)
        m = c.hosts[0]
        backups.prepare(c, backups.recent())
        m.swarm("backup", "target", "set", target)
        one_volume(c, keep="last=1")
        put(path(m, "db", "big"), os.urandom(1 << 20))
        m.swarm("volume", "backup", "db")
        for snapshot in glob.glob(target + "/*/snapshots/*"):
            if "Operation not supported" in run("chattr", "+i", snapshot, ok=False):
                raise Skipped("kernel", "tmpfs has no immutable files")
        put(path(m, "db", "big"), os.urandom(1 << 20))
        check_in("older ones cannot be deleted", m.swarm("volume", "backup", "db", ok=False))
        for config in glob.glob(target + "/*/config"):
            run(*backups.plain(c, target, config.split("/")[-2]), "check", "--no-lock")


@long
def test_targets_that_need_advice_or_options():
    with Cluster(managers=1) as c, S3(c) as server:
        m, url = c.hosts[0], f"rest:http://{NET}254:9000/"

        def use(path, options, ok):
            return m.swarm("backup", "target", "set", "--credentials", "/dev/stdin",
                           url + path, ok=ok,
                           stdin=b"SWARM_RESTIC_OPTIONS=" + options)
        server.serve("restic", "--baseurl", "/shop")  # 404 for all other paths
        backups.prepare(c, newer("restic"))
        check_in("two levels", use("ann/shop", b"", False))
        check_in("rest.unknown", use("shop", b"rest.connections=2 rest.unknown=1", False))
        use("shop", b"rest.connections=2", True)


@long
def test_the_credentials_have_the_files_for_sftp():
    with Cluster(managers=1) as c:
        m, key = c.hosts[0], c.dir + "/ssh"
        run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
        nas = c.host()
        nas.inside("mkdir", "/run/sshd")
        nas.inside("/usr/sbin/sshd", "-f", "/dev/null", "-h", key, "-o", "StrictModes no",
                   "-o", f"AuthorizedKeysFile {key}.pub", "-o", "Subsystem sftp internal-sftp")
        m.swarm("image", "load", "-i", images.layout(
            c.dir, "with-ssh", images.fill_package([], ["/usr/bin/restic", "/usr/bin/ssh"]),
            ["--config.env", "PATH=/usr/bin"]))
        m.swarm("image", "tag", "with-ssh", backups.IMAGE)
        m.swarm("update", "--backup-image", backups.IMAGE)
        command = ("backup", "target", "set", "--credentials", "-",
                   f"sftp:root@{nas.ip}:{c.dir}/target")
        said = m.swarm(*command, stdin=b"", ok=False)
        check_in("Recovery key: ", said)
        check_in("host key", said)
        m.swarm(*command, stdin=(
            f"[~/.ssh/known_hosts]\n* {run('cat', key + '.pub')}"
            f"[~/.ssh/id_ed25519]\n{run('cat', key)}").encode())
        check_in("is intact", m.swarm("backup", "verify"))
        check_in("reading a sample", m.swarm("service", "logs", m.swarm(
            "backup", "jobs", "-f", "state=done", "--format", "{{.Task}}").split()[0]))


@long
@real_timeouts
def test_a_backup_outlives_daemons_and_the_next_one_a_kill():
    """Elsewhere, the lock of a killed job stops all backups (volsync#646)."""
    with DiskCluster(managers=3, workers=1) as c, S3(c) as s3:
        s3.use(c)
        one_volume(c, keep="last=1")
        worker, leader, m = c.hosts[3], c.leader(), c.followers()[0]
        locks = s3.dir + "/bucket/volume-db/locks/*"

        def half_way(fault):
            put(path(worker, "db", "big"), os.urandom(20 << 20))
            slow(worker, "10mbit")
            with Background(m, "volume", "backup", "db") as command:
                command.says("storing, ")
                s3.process.send_signal(signal.SIGSTOP)  # so it cannot end first
                slow(worker, "10gbit")
                fault()
                s3.process.send_signal(signal.SIGCONT)
                return command.process.wait(120), command.text()

        def restart():
            for h in worker, leader:
                h.kill()
            for h in worker, leader:
                h.start()

        def cut_power():
            worker.power_off()
            worker.boot()

        code, text = half_way(restart)
        check(code == 0, text)
        for fault in (
                lambda: worker.swarm("kill", *worker.swarm("ps", "-q", "--system").split()),
                lambda: m.swarm("backup", "cancel", *m.swarm(
                    "backup", "jobs", "-qf", "state=running").split()),
                cut_power):
            code, text = half_way(fault)
            check(code == 1 and glob.glob(locks), text)
            m.swarm("volume", "backup", "db")
            check(len(ids(m, "db")) == 1 and not glob.glob(locks), "it has pruned")
        code, text = half_way(lambda: m.swarm("volume", "move", "db", m.name))
        check(code == 0, f"a move must restart the backup: {text}")
        check(len(ids(m, "db")) == 1 and not glob.glob(locks), "it has pruned")
        wait_for("the old home drops its copy",
                 lambda: not glob.glob(worker.root + "/volumes/~still*"))


@long
def test_schedules_hooks_and_modes():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        target = to_directory(c)
        for wrong, why in (("backup.kep=1", "unknown label"), ("backup=61 * * * *", "minute"),
                           ("backup.keep=daily=0", "not a valid retention rule"), ("backup.mode=hot", "pause")):
            check_in(why, m.swarm("service", "create", "--mount",
                                  "source=x,target=/x,volume-label=swarm." + wrong,
                                  "swarm/whoami", ok=False))
        one_volume(c, mode="stop", before="cat /d/log && ! cat /d/bad && echo before >>/d/log",
                   after="sleep 0.5; echo after >>/d/log")
        log(m, "db", "start before stop start after")
        check(run(*plain(c, target, "volume-db"), "dump", "-q", "latest", "/data/log")
              == "start\nbefore\nstop\n", "it was stopped")
        put(path(m, "db", "bad"), b"the dump broke\n")
        fails_and_then_works(m, "the dump broke", lambda: os.remove(path(m, "db", "bad")))
        log(m, "db", "start before stop start after after before stop start after")

        keeper(c, "two", "--mount", "source=wal,target=/wal", "--mount",
               "source=cache,target=/c,volume-label=swarm.backup=off")
        put(path(m, "wal", "segment"), b"x")
        m.swarm("update", "--backup-volumes", "@every 10s", "--backup-keep", "all")
        wait_for("two runs", lambda: len(glob.glob(target + "/volume-wal/snapshots/*")) > 1, 90)
        runs = [{j["Run"] for j in m.ask("GET", "/backups/jobs").json()
                 if j["Of"]["Name"] == name} for name in ("two", "wal", "cache")]
        check(runs[0] <= runs[1] and not runs[2], runs)

        os.rename(target + "/volume-wal", target + "/aside")
        wait_for("it is too old", lambda: "no such repository" in m.swarm(
            "problems", "-f", "kind=backup-too-old", ok=None), 150)
        run("rm", "-rf", target + "/volume-wal")  # what restic wrote during the rename
        m.swarm("backup", "target", "set", target)
        try:
            wait_for("all is well", lambda: not m.ask("GET", "/swarm/problems").json(), 90)
        except Failed:
            print(m.swarm("problems", ok=None), m.swarm("backup", "jobs"))
            raise
        m.swarm("backup", "target", "rm")
        wait_for("the copies go", lambda: not glob.glob(m.root + "/volumes/~still*"))


@long
def test_a_backup_leaves_a_service_as_it_found_it():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        target = to_directory(c)
        one_volume(c, mode="stop")
        os.rename(target + "/volume-db", target + "/aside")
        m.swarm("volume", "backup", "db", ok=False)
        log(m, "db", "start stop start")
        m.wait_running("db", 1)
        os.rename(target + "/aside", target + "/volume-db")
        m.swarm("service", "scale", "db=0")
        m.swarm("volume", "backup", "db")

        keeper(c, "held", volume=labels("held"))
        m.swarm("pause", "held")
        m.swarm("volume", "backup", "held")
        check_in("held", m.docker("ps", "-f", "status=paused"))
        log(m, "db", "start stop start stop")


@long
def test_files_that_come_and_go_fail_no_backup():
    churn = ("while :; do mkdir /d/tmp; for i in $(seq 300); do echo $i >/d/tmp/$i; "
             "done; rm -r /d/tmp; done")
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        to_directory(c, newer("restic"))
        load(c)
        for mode in "pause", "live":
            m.create("--name", mode, "--no-resolve-image", "--mount",
                     "target=/d,source=" + labels(mode, mode=mode),
                     "--entrypoint", "sh", IMAGE, "-c", churn)
            for _ in range(4):
                m.swarm("volume", "backup", mode)
            m.swarm("service", "rm", mode)


@long
@real_timeouts
def test_restores_by_time_by_name_and_after_a_removal():
    with DiskCluster(managers=1) as c:
        small = c.host(size="400m")
        small.join(c.hosts[0])
        worker = c.host()
        worker.join(c.hosts[0])
        target = to_directory(c, newer("restic"))
        m = one_volume(c, keep="last=2")
        first, when = m.swarm("volume", "backups", "--format", "{{.ID}} {{.Time}}", "db").split()
        put(path(worker, "db", "big"), os.urandom(1 << 20) * 500)
        m.swarm("volume", "backup", "db")
        restore = "volume", "restore", "db"
        for name, at in ("by-id", first), ("by-time", when):
            m.swarm(*restore, "--as", name, "--at", at, "--to", m.name)
            check(os.listdir(path(m, name)) == ["log"], "it is the first")
        check_in("exists", m.swarm(*restore, "--as", "by-id", ok=False))
        check_in("the oldest is " + first, m.swarm(*restore, "--at", "24h", ok=False))
        check_in("it has no backup", m.swarm("volume", "restore", "bd", ok=False))
        for _ in range(3):  # the task would not start on a disk that the last one has filled
            check_in("would be full", m.swarm(*restore, "--as", "big", "--to", small.name, ok=False))
        wait_for("nothing is left", lambda: not any(
            glob.glob(h.root + "/volumes/~incoming*") for h in c.hosts))
        log(worker, "db", "start")

        m.swarm("service", "rm", "db")
        wait_for("it is removed", lambda: "db" in m.swarm(
            "volume", "rm", "db", ok=None).splitlines())
        one_volume(c, keep="last=1")
        m.swarm("volume", "backup", "db")
        check(len(ids(m, "db")) == 3, "an empty volume displaces no backup")

        with subprocess.Popen([*plain(c, target, "volume-db"), "backup", "--stdin"],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL) as other:
            wait_for("it has a lock", lambda: glob.glob(target + "/volume-db/locks/*"))
            check_in("another program", m.swarm("volume", "backup", "db", ok=False))
            other.send_signal(signal.SIGINT)

        worker.power_off()
        says(m, "data-away", "problems")
        check_in("may still accept writes", m.swarm(*restore, "--at", first, ok=False))
        m.swarm(*restore, "--at", first, "--accept", "data:db")
        log(home(c, "db"), "db", "start start")
        worker.boot()
        wait_for("the old copy is kept", lambda: glob.glob(worker.root + "/volumes/~former*"))


@long
def test_folders_and_replicas_come_back_in_a_rehearsal():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        load(c)
        own_folder(worker, "site")
        worker.inside("sh", "-c", "echo certificate >/mnt/acme.json")
        keeper(c, "site", "--mount", "source=extra,target=/e", "--mount",
               "type=bind,source=/mnt/acme.json,target=/acme.json",
               volume="/mnt/site,type=bind", on=worker)
        keeper(c, "many", "--replicas", "2", "--replicas-max-per-node", "1")
        for h in c.hosts:
            put(path(h, "many", h.name), b"")
        for h in c.hosts:  # the tag no longer means what the services run
            backups.load(c, h)
            h.swarm("image", "tag", backups.IMAGE, IMAGE)
        target = to_directory(c)
        m.swarm("update", "--backup-volumes", "@yearly")
        check_in("volume extra", m.swarm("volume", "backup", "/mnt/site/"))
        m.swarm("volume", "backup", "many")
        check_in("--on", m.swarm("volume", "restore", "many", ok=False))
        check_in("--alone", m.swarm("volume", "restore", "/mnt/site", ok=False))
        check_in("site.former-", m.swarm("volume", "restore", "--alone", "/mnt/site"))
        says(m, "start\nstart\n", "exec", "site", "cat", "/d/log")
        check(worker.inside("sh", "-c", "cat /mnt/site.former-*/log") == "start\nstop\n",
              "the former files are kept")
        m.swarm("backup", "create")
        check_in("is intact", m.swarm("backup", "verify", "--at",
                                     m.swarm("backup", "ls", "-q").split()[-1]))
        settle(m)
        had = describe(target)

        new, second = c.host(), c.host()
        for h in new, second:
            own_folder(h, "other")
        backups.load(c, new)
        flags = *backups.restore_flags(c, target), "--new-identity"
        for number, state in (signal.SIGINT, "inactive"), (signal.SIGKILL, "active"):
            with Background(new, "init", "--advertise-addr", "eth0", *flags) as command:
                command.says("Reading")
                command.process.send_signal(number)
                command.process.wait()
            check(new.state() == state, new.state())
        new.init(*flags)
        said = new.swarm("update", "--resume", ok=False)
        check_in("no active node can run", said)
        second.join(new)
        for h in new, second:
            log(h, "many", "start start")
        check({name for h in (new, second) for name in os.listdir(path(h, "many"))}
              == {"log", m.name, worker.name}, "each replica has its volume")
        says(new, "start\nstart\ncertificate", "exec", "site", "cat", "/d/log", "/acme.json")
        check_in(IMAGE, new.swarm("image", "ls", "--format", "{{.Repository}}:{{.Tag}}"))
        check_in("rehearsal", new.swarm("backup", "create", ok=False))
        check(describe(target) == had, "a rehearsal writes nothing")


@long
@real_timeouts
def test_global_services_wait_for_their_volumes():
    with DiskCluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        load(c)
        m.swarm("node", "update", "--label-add", "db=yes", worker.name)
        keeper(c, "db", "--mode", "global", "--constraint", "node.labels.db==yes",
               "--mount", "source=wal,target=/wal")
        keeper(c, "agent", "--mode", "global", wait=False)
        m.wait_running("agent", 2)
        put(path(worker, "wal", "segment"), b"")
        put(path(worker, "agent", "own"), b"")
        target = to_directory(c)
        for name in "db", "wal", "agent":
            m.swarm("volume", "backup", name)
        m.swarm("backup", "create")
        settle(m)
        for h in c.hosts:
            h.power_off()

        new, heir = c.host(), c.host(boot=False)
        heir.name = worker.name
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target))
        heir.boot().join(new)
        new.swarm("node", "update", "--label-add", "db=yes", new.name)
        check_in(f"the copy of {m.name} is NOT restored", new.swarm("update", "--resume"))
        log(new, "db", "start start")
        log(new, "agent", "start")
        log(heir, "agent", "start start")
        check(os.listdir(path(new, "wal")) == ["segment"] and
              os.path.exists(path(heir, "agent", "own")), "they are the same volumes")
        check(not any(glob.glob(h.root + "/volumes/~former*") for h in (new, heir)),
              "none began empty")


@long
def test_a_disk_without_room_for_the_copy_is_told():
    with Cluster(managers=1) as c:
        m, small = c.hosts[0], c.host(size="600m")
        small.join(m)
        to_directory(c)
        load(c)
        keeper(c, "db", volume=labels("db"), on=small)
        put(path(small, "db", "big"), os.urandom(1 << 20) * 350)
        fails_and_then_works(m, "consistent copy", lambda: (
            wait_for("its room is free", lambda: not glob.glob(small.root + "/volumes/~*")),
            m.swarm("update", "--backup-mode", "live")))
        log(small, "db", "start")


@long
@real_timeouts
def test_a_standby_that_is_older_than_the_backup_waits_for_a_user():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        to_directory(c)
        load(c)
        keeper(c, "db", on=worker, volume=labels("db") + "".join(
            ",volume-label=swarm." + x
            for x in ("standby=1", "standby.every=4m", "on-loss=standby")))
        says(m, "armed", "volume", "ls")
        put(path(worker, "db", "newer"), b"")
        m.swarm("volume", "backup", "db")
        worker.power_off()
        says(m, "the backup of db is newer", "problems")
        check_in("--accept data:db", m.swarm("volume", "restore", "db", ok=False))
        m.swarm("volume", "restore", "db", "--accept", "data:db")
        check(os.path.exists(path(m, "db", "newer")), "the backup is not back")


@long
@real_timeouts
def test_a_standby_follows_a_restore_and_goes_before_a_backup():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        target = to_directory(c)
        load(c)
        keeper(c, "db", on=m, volume=labels("db") + "".join(
            ",volume-label=swarm." + x
            for x in ("standby=1", "standby.every=10s", "on-loss=standby")))
        log(m, "db", "start")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "restore", "db")
        log(m, "db", "start start")
        put(path(m, "db", "newer"), b"")
        wait_for("the standby has it",
                 lambda: glob.glob(worker.root + "/volumes/~standby*/_data/newer"))
        m.swarm("backup", "create")
        m.power_off()

        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target))
        worker.swarm("join", "--rejoin", new.ip)
        says(new, "waits for volume db", "update", "--resume", "--dry-run")
        new.swarm("update", "--resume")
        new.swarm("volume", "promote", "db", "--on", worker.name)
        log(worker, "db", "start start start")
        new.swarm("volume", "backup", "db")
        check_in("/data/newer", run(*plain(c, target, "volume-db"), "ls", "latest"))


@long
@real_timeouts
def test_a_host_that_has_survived_restores_and_keeps_its_newer_data():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        target = to_directory(c)
        load(c)
        keeper(c, "own", on=worker, volume=labels("own"))
        keeper(c, "db", on=m, volume=labels("db") + "".join(
            ",volume-label=swarm." + x for x in ("standby=1", "standby.every=10s")))
        for host, name in (worker, "own"), (m, "db"):
            log(host, name, "start")
            m.swarm("volume", "backup", name)
            put(path(host, name, "newer"), b"")
        wait_for("the standby has it",
                 lambda: glob.glob(worker.root + "/volumes/~standby*/_data/newer"))
        m.swarm("backup", "create")
        m.power_off()

        worker.swarm("leave", "--force")
        worker.init(*backups.restore_flags(c, target), "--resume")
        log(worker, "own", "start stop start")
        says(worker, "volume promote", "problems")
        worker.swarm("volume", "promote", "db", "--on", worker.name)
        log(worker, "db", "start start")
        for name in "own", "db":
            check(os.path.exists(path(worker, name, "newer")), worker.swarm(
                "volume", "ls"))


@long
def test_a_hook_with_a_pipe_needs_a_shell_that_notices_its_failure():
    with Cluster(managers=1) as c:
        m = routes.prepare(c)
        to_directory(c)
        os.mkdir(c.dir + "/bin")
        put(c.dir + "/bin/sh", b'#!/usr/bin/dash\n[ "$1" != -o ] && exec /usr/bin/dash "$@"\n')
        os.chmod(c.dir + "/bin/sh", 0o755)
        for name, hook in ("piped", "false | true"), ("plain", "false || true"):
            m.create("--name", name, "--init", *routes.WITH_USR, "--env", "PATH=/shells",
                     "--mount", f"type=bind,src={c.dir}/bin,dst=/shells,ro",
                     "--mount", "target=/d,source=" + labels(name, before=hook),
                     "--entrypoint", "/usr/bin/sleep", routes.HOST_IMAGE, "1000")
            put(path(m, name, "rows"), b"x")
        check_in("has pipefail", m.swarm("volume", "backup", "piped", ok=False, stderr=True))
        check_in("saved backup", m.swarm("volume", "backup", "plain"))
