"""The remedies of problems that no test of a feature has, and the list of all."""
import os
import pathlib
import shutil
import sys
import time

import backups
import routes
from cluster import Cluster, run
from data import IMAGE, home, keeper, load, log, path, says, standby, standbys, with_standby
from node import REPO, Failed, Node, check, check_in, long, real_timeouts, wait_for
from project import Project, own_disks
from remedies import by_hand, follow, follows, listed
from shop import Shop, on, service
from silence import SKEWED


def test_a_test_follows_the_remedy_of_each_kind():
    """The runner has imported all tests."""
    program = "build/gcc/test/problem_kinds"
    if not os.path.exists(f"{REPO}/{program}"):
        raise Failed(f"{program} is missing: make build-host builds it")
    kinds = set(run(f"{REPO}/{program}").split())
    marked = {kind for name, module in sys.modules.items() if name.startswith("test_")
              for test_name, test in vars(module).items() if test_name.startswith("test_")
              for kind in getattr(test, "remedies", ())}
    check(kinds <= marked, f"no test is marked with @follows for {sorted(kinds - marked)}")
    check(marked <= kinds, f"the program never reports {sorted(marked - kinds)}")


@long
@follows("data-away", "majority-at-risk", "host-down", "too-few-replicas", "no-leader")
@real_timeouts
def test_a_dead_host_is_one_entry():
    with Cluster(managers=3) as c:
        m, lost = routes.prepare(c), c.hosts[1]
        load(c)
        keeper(c, "db", volume=with_standby("db"), on=lost)
        routes.app(m, "web", "shop.localhost:8000",
                   flags=["--constraint", f"node.hostname=={lost.name}"])
        standby(c, "db")
        lost.power_off()
        lines = says(m, "too-few-replicas", "problems").splitlines()
        check(len(lines) <= 10 and "" not in lines, lines)
        check(lines[0].startswith("Sites down: shop.localhost. Data unavailable: db."), lines)
        check(listed(m, "data-away")[0]["CauseKey"] == "host-down/" + lost.id, lines)
        check_in("swarm volume promote db", lines[3])
        follow(m, "data-away", "promote")
        follow(m, "majority-at-risk", "demote")
        follow(m, "host-down", "node rm")
        with by_hand(m, "too-few-replicas", "change the service"):
            m.swarm("service", "update", "--constraint-rm", f"node.hostname=={lost.name}", "web")
        c.hosts[2].stop()
        with by_hand(m, "no-leader", "start"):
            c.hosts[2].start()


@long
@follows("standby-too-old", "no-failover", "data-failed-over", "standby-missing")
@real_timeouts
def test_of_standbys():
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        load(c)
        m.swarm("node", "pause", m.name)
        keeper(c, "db", volume=with_standby("db", "on-loss=standby", "lease=5s"))
        first, second = home(c, "db"), standby(c, "db", armed=True)
        m.swarm("node", "activate", m.name)
        second.power_off()
        follow(m, "standby-too-old", "drain")
        standby(c, "db", armed=True)
        m.swarm("node", "pause", m.name)
        with by_hand(m, "no-failover", "fix the cause"):
            m.swarm("node", "activate", m.name)
        standby(c, "db", armed=True)
        first.power_off()
        follow(m, "data-failed-over", "--acknowledge")
        with by_hand(m, "standby-missing", "fix the cause"):
            first.boot()
        says(m, "former", "volume", "ls")
        check_in("no data loss to acknowledge",
                 m.swarm("problems", "--acknowledge", second.name, ok=False))


@long
@follows("data-cannot-move", "data-emptied", "data-missing")
@real_timeouts
def test_of_volumes_without_copies():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", "--reschedule-after", "1s", on=w)
        m.swarm("node", "pause", m.name)
        m.swarm("node", "update", "--availability", "drain", w.name)
        with by_hand(m, "data-cannot-move", "undo the drain"):
            m.swarm("node", "activate", w.name)
        m.swarm("node", "activate", m.name)
        w.power_off()
        log(m, "db", "start")
        w.boot()
        says(m, "former", "volume", "ls")
        c.wait_ready()
        follow(m, "data-emptied", "promote")
        keeper(c, "gone", on=w)
        w.power_off()
        shutil.rmtree(os.path.dirname(path(w, "gone")))
        w.boot()
        follow(m, "data-missing", "abandon")


@long
@follows("data-away")
@real_timeouts
def test_the_folders_of_a_dead_host_are_restored_as_printed():
    with Cluster(managers=3) as c:
        m, lost, _ = c.hosts
        backups.to_directory(c)
        load(c)
        own_disks(c)
        Project("git", {"compose.yaml": "services:\n" + "".join(
            f"  {name}: {{image: {IMAGE}, init: true, entrypoint: sleep 1000,"
            f" volumes: [./{name}:/d, ./{name}2:/e]}}\n" for name in ("web", "db"))}, lost).deploy()
        m.swarm("exec", "git_db", "busybox", "touch", "/d/row")
        m.swarm("backup", "create", "--all")
        lost.power_off()
        wait_for("all folders are away", lambda: len(listed(m, "data-away") or []) == 4)
        follow(m, "data-away", "restore")
        m.wait_running("git_db", 1)
        m.swarm("exec", "git_db", "busybox", "test", "-e", "/d/row")


@long
@follows("backup-failed", "drill-failed")
def test_of_backups_and_drills():
    with Cluster(managers=1) as c:
        target, s, m = backups.to_directory(c), Shop(c), c.hosts[0]
        s.deploy({"db": service(0, "rows:/d")}, volumes={"rows": {}})
        s.sh("shop_db", "echo row >/d/f")
        m.swarm("volume", "backup", "shop_rows")
        os.rename(target, target + ".away")
        m.swarm("backup", "drill", "shop", ok=False)
        m.swarm("backup", "create", ok=False)
        os.rename(target + ".away", target)
        follow(m, "backup-failed", "backup")
        follow(m, "drill-failed", "drill")


@long
@follows("update-paused", "update-rolled-back")
def test_of_services_and_jobs():
    with Node() as n:
        n.init()
        for name in ("pause", "rollback"):
            n.create("--name", name, "--update-failure-action", name,
                     "--update-order", "start-first", "swarm/whoami")
            n.swarm("service", "update", "--entrypoint", "/nosuch", name, ok=False)
            check_in(f"{name}.1 failed", says(n, f"{name}.1", "doctor"))
        follow(n, "update-paused", "rollback")
        follow(n, "update-rolled-back", "update")


@long
@follows("out-of-memory")
def test_of_a_worker_process_that_is_killed_on_another_host():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load(c)
        m.create("--name", "web", "--limit-memory", "32m", "--init", "--constraint",
                 "node.role==worker", "--entrypoint", "sh", IMAGE, "-c",
                 "while sleep 2; do dd if=/dev/zero of=/dev/null bs=200M count=1; done")
        wait_for("it is reported", lambda: listed(m, "out-of-memory"))
        with by_hand(m, "out-of-memory", "more memory"):
            m.swarm("service", "update", "--limit-memory", "512m", "web")


@long
@follows("job-failed", "too-few-replicas", "route-broken")
def test_of_tasks_that_fail():
    with Cluster(managers=1) as c:
        m = routes.prepare(c)
        load(c)
        for name, flags in (("job", ["--mode", "replicated-job"]), ("web", [])):
            m.create("--name", name, *flags, "--restart-condition", "none", "--init", "--mount",
                     "src=db,dst=/d", "--entrypoint", "sh", IMAGE, "-c",
                     f"test -e /d/repaired && sleep {0 if flags else 1000}", wait=False)
        wait_for("both fail", lambda: listed(m, "job-failed") and listed(m, "too-few-replicas"))
        pathlib.Path(path(m, "db", "repaired")).touch()
        follow(m, "job-failed", "logs", "--force")
        follow(m, "too-few-replicas", "logs", "--force")
        routes.app(m, "site", "shop.localhost:8000")
        m.swarm("update", "--proxy-constraint", "node.labels.edge==true", ok=None)
        with by_hand(m, "route-broken", "fix the cause"):
            m.swarm("node", "update", "--label-add", "edge=true", m.name)


@long
@follows("data-split")
def test_of_two_volumes_with_one_name():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        load(c)
        for h in c.hosts:
            m.swarm("node", "update", "--label-add", h.name + "=y", h.name)
            keeper(c, h.name, "--constraint", f"node.labels.{h.name}==y", volume="db")
        m.swarm("node", "update", "--label-add", "h1=y", "h2")
        m.swarm("node", "update", "--label-add", "h2=y", "h1")
        follow(m, "data-split", "promote")


@long
@follows("restore-pending")
@real_timeouts
def test_of_a_restore_that_finds_no_host():
    with Cluster(managers=1) as c:
        target, m = backups.to_directory(c), c.hosts[0]
        load(c)
        keeper(c, "db", "--constraint", "node.hostname==h1")
        m.swarm("backup", "create", "--all")
        m.power_off()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target))
        new.swarm("update", "--resume", ok=None)
        says(new, "swarm backup cancel", "problems")
        follow(new, "restore-pending", "jobs", "cancel")


@long
@follows("disk-nearly-full", "point-failed")
def test_of_a_small_disk():
    with Cluster(managers=1) as c:
        m, small = c.hosts[0], c.host(size="400m")
        small.join(m)
        c.wait_ready()
        s = Shop(c)
        db = service(1, "rows:/d", deploy=on(small))
        db["deploy"]["labels"] = {"swarm.point": "* * * * *"}
        s.deploy({"db": db}, volumes={"rows": {}})
        s.sh("shop_db", "dd if=/dev/zero of=/d/big bs=1M count=365")
        with by_hand(m, "disk-nearly-full", "swarm df"):
            wait_for("a point fails", lambda: listed(m, "point-failed"), 150)
            s.sh("shop_db", "rm /d/big")
            follow(m, "point-failed", "point rm")


@long
@follows("cert-expired")
@real_timeouts
def test_of_a_certificate_that_has_expired():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        m.stop()
        m.program = SKEWED
        m.start()
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-subj",
            "/CN=a.test", "-addext", "subjectAltName=DNS:a.test", "-addext",
            "basicConstraints=CA:false", "-keyout", c.dir + "/key", "-out", c.dir + "/cert")
        c.wait_ready()
        m.swarm("cert", "add", "--cert", c.dir + "/cert", "--key", c.dir + "/key", "a.test")
        m.inside("sh", "-c", "echo 200000 >/run/skew")
        follow(m, "cert-expired", "cert rm")


@long
@follows("often-frozen", "standby-unchecked")
@real_timeouts
def test_of_a_standby_that_costs_much_or_is_not_compared():
    with Cluster(managers=1, workers=1) as c:
        m = c.hosts[0]
        m.stop()
        m.program = SKEWED
        m.start()
        c.wait_ready()
        m.swarm("update", "--write-tracking", "off")
        s = Shop(c)
        busy = "(while sleep 0.02; do echo >>/d/big; done &)"
        services = {"db": service(0, "rows:/d", start=busy)}
        labels = {"swarm.standby": "1", "swarm.standby.every": "10s", "swarm.max-pause": "1m"}
        s.deploy(services, volumes={"rows": {"labels": labels}})
        sizes_mb = iter([500] * 8)
        for _ in range(30):  # one long pause may be chance, so the file grows after each short one
            if listed(m, "often-frozen"):
                break
            if all(x.get("Pause", 0) < 300e6 for x in standbys(m, "shop_rows")):
                s.sh("shop_db", f"dd if=/dev/urandom bs=1M count={next(sizes_mb, 0)} >>/d/big")
            standby(c, "shop_rows", time.time())
        with by_hand(m, "often-frozen", "raise the label swarm.standby.every"):
            s.deploy(services, volumes={"rows": {"labels": labels | {"swarm.standby.every": "1h"}}})
        m.inside("sh", "-c", f"echo {16 * 86400} >/run/skew")
        with by_hand(m, "standby-unchecked", "the clock"):
            m.inside("rm", "/run/skew")


@long
@follows("drill-overdue")
def test_of_a_drill_that_does_not_end():
    with Cluster(managers=1) as c:
        backups.to_directory(c)
        s = Shop(c)
        s.deploy({"db": service(0, "rows:/d")}, volumes={"rows": {}})
        s.sh("shop_db", "echo row >/d/f")
        s.m.swarm("volume", "backup", "shop_rows")
        s.m.swarm("service", "update", "--label-add", "swarm.drill=@every 20s", "--label-add",
                  "swarm.drill.check=until test -e /tmp/go; do sleep 1; done", "shop_db")
        with by_hand(s.m, "drill-overdue", "swarm backup drills"):
            says(s.m, "checking", "backup", "drills")
            s.sh("drill-shop_db", ": >/tmp/go")


@long
@follows("checks-overdue")
@real_timeouts
def test_of_checks_that_hang():
    """A pipe without a writer stands for a driver that does not answer."""
    sysctl = "/proc/sys/net/ipv4/ip_forward"
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        load(c)
        keeper(c, "db", on=w)
        w.inside("sh", "-c", f"mkfifo /run/hangs && mount --bind /run/hangs {sysctl}")
        with by_hand(m, "checks-overdue", "restart the daemon"):
            w.inside("umount", "--lazy", sysctl)
            w.kill()
            w.start()
