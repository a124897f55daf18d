"""Restores of anonymous volumes, of a stack on several hosts, from the last release,
and of less data."""
import backups
import releases
from cluster import Cluster
from data import load_declaring
from node import check, check_in, long, wait_for
from shop import Shop, on, service


def restore(m, *words, **kw):
    return m.swarm("backup", "restore", *words, stderr=True, timeout=600, **kw)


def undo(m, said):
    m.swarm(*said.split("To undo this: swarm ")[1].splitlines()[0].split())


@long
def test_anonymous_volumes_return_also_after_their_stack_was_removed():
    """One is in the compose file, and the other in the image."""
    with Cluster(1) as c:
        s = Shop(c)
        load_declaring(c, "/d")
        backups.to_directory(c)
        s.m.swarm("update", "--backup-drill", "off")
        s.deploy({"db": service(0, image="localhost/db:1"), "web": service(1, "/d")})
        s.write("saved")
        s.m.swarm("backup", "create", timeout=600)
        s.write("damaged")
        restore(s.m, "--force", "shop_db:/d/f")
        check(s.sh("shop_db", "cat /d/f") == "saved", "the file has not returned")
        s.write("damaged")
        said = restore(s.m, "shop")
        s.expect("saved")
        undo(s.m, said)
        s.expect("damaged")

        s.m.swarm("compose", "-p", "shop", "down", "-v")
        backup = s.m.swarm("backup", "ls", "-q", "shop").split()[-1]
        restore(s.m, "--at", backup, "shop")
        s.expect("saved")


@long
def test_each_volume_returns_on_its_own_host():
    with Cluster(1, 2) as c:
        s = Shop(c, is_protected=False)
        m, one, two = c.hosts
        backups.to_directory(c)
        for number in 1, 2:
            s.deploy({"db": service(0, "rows:/d", deploy=on(one)),
                      "web": service(number, "files:/d", deploy=on(two))})
            s.write(f"of{number}")
            if number == 1:
                m.swarm("backup", "create", timeout=600)
        restore(m, "--force", "shop_web:/d/f")
        check(s.sh("shop_web", "cat /d/f") == "of1", "the file has not returned")
        s.write("of2")
        said = restore(m, "shop")
        check_in(f"shop_rows on {one.name}", said)
        check_in(f"shop_files on {two.name}", said)
        s.expect("of1", 1)
        undo(m, said)
        s.expect("of2", 2)


@long
def test_a_backup_of_the_last_release_is_restored():
    """First by another cluster, and then by its own after the upgrade."""
    with Cluster() as c:
        m = releases.cluster(c, [releases.LAST])
        s = Shop(c, is_protected=False)
        backups.to_directory(c)
        s.version(1)
        s.write("saved")
        m.command([m.program, "-H", m.host, "backup", "create", "--all"], timeout=600)
        s.version(2, key="new")
        s.write("later")

        s.m = c.host()
        s.m.init()
        backups.load(c, s.m)
        s.m.swarm("update", "--backup-image", backups.IMAGE)
        restore(s.m, "--from", c.dir + "/target", "--key-file", c.dir + "/key", "shop")
        s.expect("saved", 1)

        s.m.power_off()
        s.m = m
        releases.change(c, m)
        wait_for("the backup is listed", lambda: "backup" in m.swarm("backup", "ls", "--format", "{{.Source}}", "shop", ok=None).split())
        restore(m, "--force", "shop_db:/d/f")
        check(s.sh("shop_db", "cat /d/f") == "saved", "the file has not returned")
        restore(m, "shop")
        s.expect("saved", 1)
        check(s.sh("shop_web", "cat /run/secrets/key") == "old", "the secret has not returned")


@long
def test_a_return_to_less_data_is_not_reported_as_a_shrunk_backup():
    with Cluster(1) as c:
        s = Shop(c, is_protected=False)
        backups.to_directory(c)
        s.version(1)
        s.write("small")
        point = s.point()
        s.sh("shop_db", "head -c 100000 /dev/zero >/d/more")
        s.m.swarm("backup", "create", timeout=600)
        restore(s.m, "--at", point, "shop")
        said = s.m.swarm("backup", "create", stderr=True, timeout=600)
        check("WARNING" not in said, said)
        s.m.swarm("problems")


@long
def test_restoring_one_volume_fails_if_its_service_fails_with_that_data():
    with Cluster(1) as c:
        s = Shop(c)
        backups.to_directory(c)
        s.m.swarm("update", "--backup-drill", "off")
        s.deploy({"db": service(0, "rows:/d", start="test ! -e /d/damaged || exit 7",
                                deploy={"restart_policy": {"delay": "1h"}},
                                healthcheck={"test": "true", "interval": "1s"})})
        s.m.swarm("volume", "backup", "shop_rows")
        sound = s.m.swarm("volume", "backups", "-q", "shop_rows").split()[-1]
        s.sh("shop_db", "touch /d/damaged")
        s.m.swarm("volume", "backup", "shop_rows")
        said = s.m.swarm("volume", "restore", "shop_rows", ok=False)
        check_in("The data is restored, but shop_db fails", said)
        s.m.swarm("volume", "restore", "--at", sound, "shop_rows")
        s.m.wait_running("shop_db", 1)
