"""A drill starts a copy of a stack on its latest backup."""
import backups
from cluster import NET, Cluster
from data import says
from node import Background, check, check_in, long, real_timeouts, wait_for
from shop import Shop, service

NEEDS_ROWS = "test -s /d/f -o ! -e /d/f || exit 3"


def backed_up(c, labels=None):
    s = Shop(c, is_protected=False)
    backups.to_directory(c)
    s.deploy({"db": service(0, "rows:/d", start=NEEDS_ROWS, deploy={
        "update_config": {"monitor": "1s"}}),
        "web": service(1, "files:/d", secrets=["key"], ports=["8080:80"], labels=labels)})
    s.write("saved")
    s.m.swarm("volume", "backup", "shop_rows", "shop_files")
    return s


def is_tidy(s):
    """A volume with a schedule keeps the copy of its last backup."""
    series = s.m.ask("GET", "/backups/target").json()["Series"]
    names = "shop_files", "shop_rows"
    s.has_only(*names, *("~still." + x["Of"]["VolumeID"] for x in series if x["Of"]["Name"] in names))
    for command in (["stack", "ls"], ["network", "ls"], ["volume", "ls", "--all"]):
        check("drill" not in s.m.swarm(*command), s.m.swarm(*command))


@long
def test_a_drill_runs_the_users_check_on_the_backup_and_leaves_nothing():
    script = "grep saved /d/f && grep old /run/secrets/key && echo drill >/d/f"
    with Cluster(1) as c:
        s = backed_up(c, {"swarm.drill.check": script})
        s.write("later")
        check_in("passed the restore test", s.m.swarm("backup", "drill", "shop"))
        is_tidy(s)
        s.expect("later")
        s.m.swarm("volume", "backup", "shop_files")
        check_in("the check of", s.m.swarm("backup", "drill", "shop", ok=False))
        says(s.m, "restore test failed", "problems")
        is_tidy(s)


@long
def test_a_drill_finds_a_backup_that_does_not_start():
    with Cluster(1) as c:
        s = backed_up(c)
        s.sh("shop_db", ": >/d/f")
        s.m.swarm("volume", "backup", "--accept", "shop_rows")
        check_in("drill-shop_db", s.m.swarm("backup", "drill", "shop", ok=False))
        check_in("restore test failed", s.m.swarm("problems", ok=False))
        s.write("repaired")
        s.m.swarm("volume", "backup", "shop_rows")
        s.m.swarm("backup", "drill", "shop")
        check("proved" not in s.m.swarm("problems", ok=None), "the problem stays")


def in_its_check(c):
    """Returns a shop whose drill waits for the file /tmp/go."""
    s = backed_up(c, {"swarm.drill.check": "until test -e /tmp/go; do sleep 0.1; done"})
    s.m.swarm("backup", "drill", "--detach", "shop")
    says(s.m, "checking", "backup", "drills")
    return s


@long
@real_timeouts
def test_the_copy_has_no_way_out_and_goes_after_a_crash():
    with Cluster(1) as c:
        s = in_its_check(c)
        reach = "busybox ping -c1 -W1 %s >/dev/null && echo yes || echo no"
        check(s.sh("shop_web", reach % (NET + "254")) == "yes", "ping cannot tell")
        check(s.sh("drill-shop_web", reach % (NET + "254")) == "no", "it has a way out")
        check(s.sh("drill-shop_web", reach % "db") == "yes", "it lacks its own db")
        check("8080" not in s.m.swarm("stack", "services", "drill-shop"), "it has a port")
        s.m.power_off()
        s.m.boot()
        says(s.m, "failed", "backup", "drills")
        wait_for("the drill has ended",
                 lambda: s.m.ask("GET", "/drills").json()[0]["Phase"] == "ended")
        is_tidy(s)
        with Background(s.m, "backup", "drill", "shop") as b:
            b.says("checking")
            s.m.swarm("backup", "drill", "--cancel", "shop")
            b.says("cancelled")
        is_tidy(s)


@long
def test_a_deployment_with_a_new_secret_leaves_a_drill_alone():
    with Cluster(1) as c:
        s = in_its_check(c)
        check_in("nothing found in stack: shp", s.m.swarm("backup", "drill", "shp", ok=False))
        check("drill-shop" not in s.version(2, key="new"), "the copy is updated")
        check(s.sh("drill-shop_web", "cat /run/secrets/key") == "old", "its secret changed")
        s.m.swarm("exec", "drill-shop_web", "sh", "-c", ": >/tmp/go", ok=None)
        says(s.m, "passed", "backup", "drills")


@long
@real_timeouts
def test_a_drill_in_a_restored_state_is_no_problem():
    with Cluster(1) as c:
        s = backed_up(c, {"swarm.drill.check": "sleep 1000"})
        s.m.swarm("backup", "drill", "--detach", "shop")
        says(s.m, "checking", "backup", "drills")
        s.m.swarm("backup", "create")
        s.m.power_off()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, c.dir + "/target"), "--resume")
        wait_for("the drill has ended",
                 lambda: new.ask("GET", "/drills").json()[0]["Phase"] == "ended")
        said = new.swarm("problems", ok=None) + new.swarm("stack", "ls")
        check("drill" not in said, said)


@long
def test_one_setting_repeats_the_drill():
    with Cluster(1) as c:
        s = backed_up(c, {"swarm.drill": "@every 5s"})
        passed = set()
        wait_for("two drills have passed", lambda: passed.update(s.m.swarm(
            "backup", "drills", "--format", "{{.GoodAt}}").split()) or len(passed) >= 2, 120)


@long
def test_a_drill_leaves_production_its_memory():
    with Cluster(1) as c:
        s = backed_up(c)
        s.m.swarm("service", "update", "--limit-memory", "4000g", "shop_web")
        check_in("more free memory", s.m.swarm("backup", "drill", "shop", ok=False))
        is_tidy(s)


@long
def test_one_command_saves_all_and_one_list_shows_it():
    with Cluster(1) as c:
        s = Shop(c, is_protected=False)
        backups.to_directory(c)
        s.m.swarm("update", "--backup-volumes", "off")
        s.version(1)
        s.write("saved")
        s.m.swarm("volume", "backup", "shop_files")
        check_in("shop_rows", s.m.swarm("backup", "drill", "shop", ok=False))
        check_in("did you mean shop_rows", s.m.swarm("volume", "backups", "rows", ok=False))
        s.m.swarm("backup", "create")
        rows = s.m.swarm("backup", "ls", "--all", "--format", "{{.Stack}}:{{.Of}}")
        check(list(dict.fromkeys(rows.splitlines())) ==
              [":state", "shop:volume shop_files", "shop:volume shop_rows"], rows)
        check_in("passed the restore test", s.m.swarm("backup", "drill", "shop"))
