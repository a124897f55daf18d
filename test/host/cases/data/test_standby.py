"""Standbys, "volume promote", and swarm.on-loss."""
import glob
import json
import mmap
import os
import shutil
import signal
import time
from datetime import datetime

import archives
import backups
import registry
import releases
from cluster import Cluster, DiskCluster
from data import (IMAGE, copies, describe, home, keeper, load, log, only_on,
                  path, put, says, standby, standbys, with_standby)
from node import (Background, check, check_in, in_time, long, processes, real_timeouts, timed,
                  wait_for)
from remedies import by_hand, follows

MB = 1 << 20
WORKERS = ["--constraint", "node.role==worker"]
LEASE_S = 15
# Volume db is never behind volume wal, and at most one line ahead.
TICKS = "while :; do echo >>/a/n; echo >>/b/n; usleep 2000; done"


def ticker(c, on, *labels, flags=WORKERS):
    only_on(c, on, lambda: c.hosts[0].create(
        "--name", "db", "--no-resolve-image", "--restart-delay", "100ms",
        "--stop-signal", "KILL", "--update-monitor", "100ms", *flags,
        "--mount", f"target=/a,source={with_standby('db', *labels)}", "--mount",
        "target=/b,source=wal", "--entrypoint", "sh", IMAGE, "-c", TICKS))


def ticks(host):
    return os.path.getsize(path(host, "db", "n"))


def writes(host):
    before = ticks(host)
    time.sleep(0.5)
    return ticks(host) > before


def keeps_writing(host, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        wait_for(f"{host} writes", lambda: writes(host), 3)


def sent(host):
    line = next(x for x in host.inside("cat", "/proc/net/dev").splitlines()
                if "eth0:" in x)
    return int(line.split()[9])


def start_with_standby(c):
    """Returns the host of the standby."""
    for host in c.hosts:
        load(c, host)
    keeper(c, "db", *WORKERS, volume=with_standby("db"), on=c.hosts[1])
    return standby(c, "db")


def update_image(c):
    """Returns the ID of the tag's new image."""
    m, one, _ = c.hosts
    archive = archives.old_save([([IMAGE], [registry.layer([("version", b"2")])])])
    for host in one, m:  # so the cluster needs no second copy
        host.swarm("image", "load", "-q", stdin=archive)
    m.swarm("service", "update", "-q", "--no-resolve-image", "--force", "db")
    return m.swarm("image", "inspect", "--format", "{{.Id}}", IMAGE).strip()


def test_a_standby_gets_the_new_image_of_the_same_tag():
    with Cluster(managers=1, workers=2) as c:
        spare = start_with_standby(c)
        says(spare, update_image(c), "image", "ls", "--all", "--no-trunc")


@long
@follows("standby-lacks-image")
def test_a_standby_that_cannot_get_the_image_is_a_problem():
    with Cluster(managers=1, workers=2) as c:
        m, spare = c.hosts[0], start_with_standby(c)
        store = spare.root + "/images"
        spare.inside("mount", "--bind", "-o", "ro", store, store)
        newer = update_image(c)
        with by_hand(m, "standby-lacks-image", "fix the cause") as problem:
            check_in(f"{spare.name} cannot get image", problem["Cause"])
            spare.inside("umount", "-l", store)
        says(spare, newer, "image", "ls", "--all", "--no-trunc")


@real_timeouts
def test_a_drain_sends_the_difference_and_a_lost_host_is_replaced():
    with DiskCluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        m.swarm("node", "pause", two.name)
        keeper(c, "db", *WORKERS, volume=with_standby("db"))
        log(one, "db", "start")
        put(path(one, "db", "big"), os.urandom(40 * MB))
        says(m, f"{two.name} cannot hold a standby: it is paused", "problems")
        m.swarm("node", "activate", two.name)
        check(standby(c, "db") is two, "the other worker has the standby")
        check(describe(copies(two, "standby")[0]) == describe(path(one, "db")),
              "it is exact")
        check_in("s old)", m.swarm("volume", "ls"))
        m.swarm("problems")
        check_in("volume move", m.swarm("volume", "promote", "db", ok=False))

        before = sent(one) + sent(two)
        m.swarm("node", "drain", one.name)
        log(two, "db", "start stop start")
        now = time.time()
        m.swarm("node", "activate", one.name)
        check(standby(c, "db", now) is one, "the source becomes the standby")
        check(sent(one) + sent(two) - before < 10 * MB, "only differences")

        two.power_off()
        put(path(two, "db", "late"), b"x")
        says(m, "swarm volume promote db", "service", "ps", "--no-trunc", "db")
        says(m, "losing the last", "problems")
        check_in("its standby", m.swarm("node", "rm", two.name, ok=False))
        check_in("is missing the last", m.swarm("volume", "promote", "--dry-run", "db"))
        check_in("away", m.swarm("volume", "ls"))
        check_in("--accept data:db", m.swarm("volume", "promote", "db", ok=False))
        check_in("is missing the last", m.swarm("volume", "promote", "db", "--accept", "data:db"))
        log(one, "db", "start stop start start")
        two.boot()
        check(standby(c, "db", time.time()) is two, "a new standby")
        check("late" in os.listdir(copies(two, "former")[0]), "the loser stays")

        m.swarm("service", "rm", "db")
        wait_for("it is removed", lambda: m.swarm(
            "volume", "rm", "db", "--on", one.name, ok=None).startswith("db\n"))
        wait_for("its standby is deleted", lambda: not copies(two, "standby"))


@real_timeouts
def test_a_host_that_is_cut_off_halts_before_its_standby_takes_over():
    """Its daemon is stopped, too, so the supervisor has to do that."""
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby")
        standby(c, "db", armed=True)
        standby(c, "wal", armed=True)
        one.pause()
        sizes = [os.path.getsize(d + "/n") for d in copies(two, "standby")]
        check(abs(sizes[0] - sizes[1]) <= 1, f"one instant: {sizes}")
        wait_for("it takes over", lambda: os.path.exists(path(two, "db")), 60)
        last = ticks(one)
        wait_for("the new task writes", lambda: writes(two))
        says(m, "of writes made on", "problems")
        one.resume()
        wait_for("the losers are kept", lambda: len(copies(one, "former")) == 2)
        check(max(os.path.getsize(d + "/n") for d in copies(one, "former"))
              == last, "the old task never ran again")
        check(standby(c, "db", armed=True) is one, "it is protected again")


@long
@real_timeouts
def test_the_task_goes_on_without_managers_or_without_its_standby():
    with DiskCluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby")
        standby(c, "db", armed=True)
        task = m.wait_running("db", 1)[0]["ID"]
        keeps_writing(one, 6)
        m.power_off()
        for h in (one, two):
            h.kill()
            h.start()
            keeps_writing(one, LEASE_S + 6)
        two.power_off()
        wait_for("alone, it is halted", lambda: not writes(one), LEASE_S + 3)
        two.boot()
        time.sleep(LEASE_S + 6)
        check(not writes(one), "only a manager knows that the standby's disk was not reverted")
        m.boot()
        wait_for("the standby lets it continue", lambda: writes(one))
        standby(c, "db", time.time(), armed=True)
        two.power_off()
        keeps_writing(one, LEASE_S + 6)
        says(m, "is unavailable, because that host is down", "problems")
        check(m.wait_running("db", 1)[0]["ID"] == task, "the same task")


@long
@real_timeouts
def test_an_old_standby_waits_for_a_user():
    """Its disk is full, so its rounds fail."""
    with Cluster(managers=1, workers=1) as c:
        m, one = c.hosts
        two = c.host(size="200m")
        two.join(m)
        c.wait_ready()
        load(c)
        ticker(c, one, "on-loss=standby", "max-loss=15s")
        standby(c, "db", armed=True)
        put(path(one, "db", "big"), os.urandom(220 * MB))
        wait_for("it is reported", lambda: "make room there" in m.swarm(
            "problems", ok=None), 60)
        time.sleep(2)
        one.power_off()
        wait_for("it is refused", lambda: "more than swarm.max-loss" in m.swarm(
            "problems", ok=None), 60)
        m.swarm("volume", "promote", "db", "--accept", "data:db")
        check(home(c, "db") is two, "by a user's word")
        check(os.listdir(path(two, "db")) == ["n"], "no half of a round")


@long
def test_a_pause_is_bounded_and_harms_no_check_or_command():
    with Cluster(managers=1, workers=2) as c:
        m, one, _ = c.hosts
        load(c)
        ticker(c, one, "max-pause=100ms", flags=[
            *WORKERS, "--health-cmd", "true", "--health-interval", "20ms",
            "--health-retries", "1"])
        task = m.wait_running("db", 1)[0]["ID"]
        with open(path(one, "db", "big"), "w+b", 0) as f:
            for _ in range(1500):
                f.write(b"x" * MB)

            def fails():
                f.write(b"x")
                m.swarm("exec", "db", "true")
                return "raise the label swarm.max-pause" in str(standbys(m, "db"))
            with mmap.mmap(f.fileno(), MB):  # a tracked file would need only a short pause
                wait_for("the round fails", fails, 120)
        check(writes(one), "the task continues")
        os.remove(path(one, "db", "big"))
        m.swarm("pause", "db")
        standby(c, "db", time.time())
        check(not writes(one), "a user's pause outlasts a round")
        m.swarm("unpause", "db")
        check(writes(one), "and ends")
        check(m.wait_running("db", 1)[0]["ID"] == task, "it stayed healthy")


@long
@timed
def test_the_supervisor_ends_a_pause_whose_copier_hangs():
    """Each round must look at 40,000 files within the pause."""
    with Cluster(managers=1, workers=2) as c:
        m, one, _ = c.hosts
        load(c)
        ticker(c, one, "max-pause=3s")
        for i in range(40000):
            put(path(one, "db", str(i)), b"")
        os.link(path(one, "db", "n"), path(one, "db", "twin"))  # all are looked at
        standby(c, "db", time.time())
        mark = glob.glob(f"/proc/{one.inner}/root{one.run}/tasks/*")[0]
        end = time.monotonic() + 60
        while not os.path.exists(mark + "/halt.copy"):
            check(time.monotonic() < end, "there is a pause")
            time.sleep(0.002)
        sender = [p for p in processes("volume-sender")
                  if p in processes(one.root)][0]
        os.kill(sender, signal.SIGSTOP)
        one.kill()
        check(not writes(one), "it is paused")
        wait_for("it continues", lambda: writes(one), 5)
        os.kill(sender, signal.SIGCONT)
        one.start()
        standby(c, "db", time.time(), by=m)


@long
@real_timeouts
def test_a_lost_disk_fails_over_and_abandon_keeps_the_standby():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby")
        standby(c, "wal", armed=True)
        shutil.move(os.path.dirname(path(one, "db")), one.root + "/gone")
        wait_for("it takes over", lambda: os.path.exists(path(two, "db")), 60)
        wait_for("the new task writes", lambda: writes(two))
        m.swarm("service", "rm", "db")

        keeper(c, "kept", *WORKERS, volume=with_standby("kept"), on=one)
        log(one, "kept", "start")
        standby(c, "kept", time.time())
        one.power_off()
        says(m, "away", "volume", "ls")
        m.swarm("volume", "abandon", "kept", "--accept", "data:kept")
        log(two, "kept", "start")
        says(m, f"kept {two.name} former", "volume", "ls", "--all", "--format",
             "{{.Name}} {{.Node}} {{.State}}")
        m.swarm("volume", "promote", "kept", "--on", two.name)
        log(two, "kept", "start start")


@long
def test_labels_come_and_go():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        load(c)
        check_in("unknown label swarm.stanby", m.swarm(
            "volume", "create", "--label", "swarm.stanby=1", "db", ok=False))
        check_in("label of a volume", m.swarm(
            "service", "create", "--no-resolve-image", "--label",
            "swarm.standby=1", IMAGE, ok=False))
        m.swarm("volume", "create", "--label", "swarm.standby=2", "db")
        check_in("unused", m.swarm("volume", "ls"))

        def count(want):
            wait_for(f"there are {want} standbys", lambda: want == len(
                standbys(m, "db")) == sum(len(copies(h, "standby"))
                                          for h in c.hosts))
        count(2)
        keeper(c, "db", volume=with_standby("db", "on-loss=standby"))
        count(1)
        standby(c, "db", armed=True)
        m.swarm("service", "update", "--mount-add",
                "target=/d,source=db,volume-label=swarm.standby=0", "db")
        count(0)
        wait_for("no guard is left", lambda: not glob.glob(
            f"{m.root}/volumes/db/guard.*"))


@long
@real_timeouts
def test_splits_and_returns_with_two_standbys():
    """The home is the leader, too."""
    with Cluster(managers=3, workers=1) as c:
        m, one, two, three = c.hosts
        load(c)
        ticker(c, m, "standby=2", "on-loss=standby",
               flags=["--constraint", f"node.hostname!={one.name}"])

        def both_are_armed():
            wait_for("both are armed", lambda: all(
                [s["Armed"] for s in standbys(one, name)] == [True, True]
                for name in ("db", "wal")), 90)
        both_are_armed()
        c.cut([m], [three])
        keeps_writing(m, LEASE_S + 6)
        c.cut([m, one, two], [three])
        keeps_writing(m, LEASE_S + 6)
        check(not os.path.exists(path(three, "db")), "a lone standby waits")
        c.heal()
        both_are_armed()

        c.cut([m], [one, two, three])
        new = wait_for("one takes over", lambda: [
            h for h in (two, three) if os.path.exists(path(h, "db"))], 60)[0]
        check(not writes(m), "the old task is halted")
        wait_for("the new task writes", lambda: writes(new))
        put(path(new, "db", "since"), b"")
        c.heal()
        both_are_armed()
        check([h for h in c.hosts if os.path.exists(path(h, "db"))] == [new],
              "there is one live copy")
        one.swarm("volume", "move", "db", m.name)
        check(os.path.exists(path(m, "db", "since")), "the way back is current")


@long
@real_timeouts
def test_twenty_databases_fail_over_at_once():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        names = [f"db{i}" for i in range(20)]
        load(c)
        only_on(c, one, lambda: [
            keeper(c, name, *WORKERS,
                   volume=with_standby(name, "on-loss=standby"))
            for name in names])
        now = time.time()
        for name in names:
            standby(c, name, now, armed=True)
        wait_for("all is well", lambda: "standby" not in m.swarm(
            "problems", ok=None))
        one.power_off()
        wait_for("they take over", lambda: not copies(two, "standby"), 60)
        for name in names:
            log(two, name, "start start")


@long
@timed
def test_a_short_lease_gives_a_quick_takeover_of_a_fresh_standby():
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        ticker(c, one, "on-loss=standby", "lease=5s", "standby.every=1s")
        standby(c, "db", armed=True)
        keeps_writing(one, LEASE_S + 4)  # the standby's first promise is a long one
        standby(c, "db", time.time() - 2, armed=True)
        cut = time.monotonic()
        one.power_off()
        wait_for("the standby runs", lambda: os.path.exists(path(two, "db", "n"))
                 and writes(two))
        took = time.monotonic() - cut
        print(f"# it writes again after {took:.1f} s")
        check(in_time(took, 10), "it takes over in time")
        check(home(c, "db", m) is two, "the task is elsewhere")


@long
@real_timeouts
def test_many_files_on_xfs_are_followed_by_watchers_that_end_with_the_daemon():
    def watchers(host):
        return host.inside("pgrep", "-fc", "^swarm volume-watcher", ok=False).strip()

    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        m.inside("sh", "-c", 'truncate -s 1G "$0" && mkfs.xfs -q "$0" && '
                 'mount -o loop "$0" "$1"', c.dir + "/xfs", m.root + "/volumes")
        load(c)
        keeper(c, "db", volume=with_standby("db", "standby.every=1s"), on=m)
        m.swarm("exec", "db", "sh", "-c", "cd /d; mkdir many; cd many; seq 12000 | xargs touch")
        wait_for("both sides watch", lambda: watchers(m) == watchers(w) == "1")
        for step in ("echo new >many/7; rm many/8", "mkdir -p a/b; mv many a/b", "rm -r a"):
            m.swarm("exec", "db", "sh", "-c", "cd /d; " + step)
            standby(c, "db", time.time())
            check(describe(copies(w, "standby")[0]) ==
                  describe(f"/proc/{m.inner}/root" + path(m, "db")), step)
        for host in (w, m):
            host.stop()
            wait_for("its watcher ends", lambda: watchers(host) == "0")


@long
@real_timeouts
def test_a_run_whose_host_comes_back_after_a_takeover_gets_no_empty_volume():
    with Cluster(1, 1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "shop_db", "--label", "com.docker.stack.namespace=shop", on=w,
               volume=with_standby("db"))
        standby(c, "db")
        w.pause()
        with Background(m, "stack", "run", "-T", "--stack", "shop", "--entrypoint", "true",
                        "db") as command:
            says(m, "Assigned", "stack", "ps", "shop")
            w.power_off()
            says(m, "away", "volume", "ls")
            m.swarm("volume", "promote", "db", "--accept", "data:db")
            w.boot()
            wait_for("the command ends", command.has_ended)
            check_in("run it again", command.text())
            check(0 < command.process.returncode < 128, command.text())
        wait_for("the old copy is set aside", lambda: copies(w, "former"))
        standby(c, "db")
        check(not os.path.exists(path(w, "db")), "the host has made the volume again")


@long
def test_standbys_at_rest_share_a_look_until_one_changes():
    def share():
        return len({standbys(m, name)[0]["AsOf"] for name in names}) == 1
    with Cluster(managers=1, workers=1) as c:
        (m, other), names = c.hosts, ("one", "two", "three")
        load(c)
        for name in names:
            keeper(c, name, volume=with_standby(name), on=m)
        for name in names:
            standby(c, name)
        wait_for("they have one time", share, 180)
        check(all(os.stat(x + "/../state").st_nlink == 1 for x in copies(other, "standby")),
              "a sync of one would hide a user's change of another")
        put(path(m, "two", "new"), b"rows")
        written = time.time()
        for name in names:
            standby(c, name, written)
        check(any(describe(x) == describe(path(m, "two")) for x in copies(other, "standby")),
              "the change has not arrived")
        m.swarm("problems")


@long
def test_a_failover_standby_follows_the_writes_unless_an_interval_is_set():
    def deploy_with(labels):
        m.deploy("s", stdin=json.dumps({
            "x-protect": "failover", "volumes": {"d": {"labels": labels}},
            "services": {"db": {"image": IMAGE, "entrypoint": ["sleep", "1d"], "volumes": ["d:/d"],
                                "stop_grace_period": "0s"}}}).encode())

    def next_sync(since):
        standby(c, "s_d", since)
        return datetime.fromisoformat(standbys(m, "s_d")[0]["AsOf"]).timestamp()

    def rests():
        first = next_sync(time.time())
        return (second := next_sync(first)) - first > 5 and second

    def write():
        put(path(m, "s_d", "sub", "rows"), os.urandom(8))

    def interval_after(action):
        last = wait_for("the standby is at rest", rests, 120)
        action()
        return next_sync(last) - last
    with Cluster(managers=1, workers=1) as c:
        m, other = c.hosts
        load(c)
        only_on(c, m, lambda: deploy_with({}))
        standby(c, "s_d")
        os.mkdir(path(m, "s_d", "sub"))
        check(interval_after(write) < 8, "the write has waited for the regular sync")
        wait_for("the standby has the write", lambda: describe(
            copies(other, "standby")[0]) == describe(path(m, "s_d")))
        backups.to_directory(c)
        wait_for("a sync follows a backup's snapshot", lambda: interval_after(
            lambda: m.swarm("volume", "backup", "-d", "s_d")) < 8, 120)
        deploy_with({"swarm.standby.every": "10s"})
        wait_for("the watch ends", lambda: not processes("volume-job\0" + m.root))
        check(interval_after(write) > 5, "the interval is ignored")


@long
def test_a_failover_standby_is_synced_between_two_releases():
    def deploy_on(host):
        only_on(c, host, lambda: m.deploy(host.name, stdin=json.dumps({
            "x-protect": "failover", "volumes": {"d": {}},
            "services": {"db": {"image": IMAGE, "volumes": ["d:/a"], "stop_grace_period": "0s",
                                "entrypoint": ["sh", "-c", "while echo >>/a/n; do sleep 0.2; done"]
                                }}}).encode()))

    def interval(host):
        times = [time.time()]
        for _ in range(2):
            standby(c, host.name + "_d", times[-1], armed=True)
            times.append(datetime.fromisoformat(
                standbys(m, host.name + "_d")[0]["AsOf"]).timestamp())
        return times[2] - times[1]
    with Cluster(managers=0) as c:
        m = releases.cluster(c, [releases.NOW], [releases.LAST])
        old = c.hosts[1]
        load(c)
        deploy_on(m)
        deploy_on(old)
        wait_for("the newer host's standby gets early syncs", lambda: interval(old) < 5, 90)
        wait_for("the older host's standby gets early syncs", lambda: interval(m) < 5, 90)


@long
@real_timeouts
def test_looks_share_a_connection_and_survive_its_end():
    def tunnels():
        return processes("volume-tunnel\0" + other.run)

    def syncs():
        standby(c, "db", time.time())
    with Cluster(managers=1, workers=1) as c:
        m, other = c.hosts
        load(c)
        keeper(c, "db", volume=with_standby("db"), on=m)
        # A scrub ends a tunnel, too.
        wait_for("three looks have one tunnel", lambda: (first := tunnels()) and all(
            syncs() or tunnels() == first for _ in range(2)), 180)
        for end in (lambda: m.swarm("ca", "--rotate"), lambda: (m.kill(), m.start()),
                    other.kill):
            old = wait_for("there is a tunnel", tunnels, 90)[0]
            end()
            wait_for("the tunnel ends", lambda old=old: old not in tunnels())
        other.start()
        syncs()


@long
def test_a_standby_at_rest_stays_current_without_writes_and_across_a_restart():
    def records():
        return {name: os.stat(name).st_ctime_ns for top in (one.root + "/volumes/db", copies(two, "standby")[0] + "/..")
                for name in glob.glob(top + "/**", recursive=True)}

    def is_quiet():
        before = records()
        for _ in range(2):
            standby(c, "db", time.time())
        return records() == before
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        keeper(c, "db", *WORKERS, volume=with_standby("db", "standby.every=3s"), on=one)
        standby(c, "db")
        wait_for("its timestamp advances while no file changes", is_quiet, 120)
        since = time.time()
        standby(c, "db", since)
        one.pause()  # so that no sync follows the restart
        two.stop()
        two.start()
        c.wait_ready([two], by=[m])
        time.sleep(2)  # for the report of the new daemon
        check(datetime.fromisoformat(standbys(m, "db")[0]["AsOf"]).timestamp() > since, "it has become older")
        one.resume()
        put(path(one, "db", "new"), b"rows")
        wait_for("it gets the next write", lambda: os.path.exists(copies(two, "standby")[0] + "/new"), 60)
