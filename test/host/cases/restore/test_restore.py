"""One command restores an application, or one of its files."""
import glob
import os
import signal

import backups
from cluster import NET, Cluster
from data import says
from node import Background, check, check_in, long, wait_for
from shop import Shop, service


def saved(c, **kw):
    """Returns a shop with one backup, of version 1."""
    s = Shop(c, **kw)
    backups.to_directory(c)
    s.m.swarm("update", "--backup-volumes", "off", "--backup-drill", "off")
    s.version(1)
    s.write("saved")
    s.m.swarm("backup", "create")
    return s


def times(m, *flags, columns="{{.ID}}", source="backup"):
    rows = m.swarm("backup", "ls", "--format", "{{.Source}}:" + columns, *flags, "shop")
    return [x.split(":", 1)[1] for x in rows.splitlines() if x.startswith(source + ":")]


def restore(m, *words, **kw):
    return m.swarm("backup", "restore", *words, stderr=True, **kw)


def same(got, want):
    check(got == want, f"{got!r} is not {want!r}")


def is_tidy(c):
    wait_for("the temporary copies are gone", lambda: not [
        name for h in c.hosts for name in os.listdir(h.root + "/volumes")
        if name.startswith("~incoming")])


@long
def test_an_application_returns_with_its_version_and_that_can_be_undone():
    with Cluster(1) as c:
        s = saved(c)
        s.m.swarm("backup", "drill", "shop")
        s.version(2, key="new")
        s.write("damaged")
        same(times(s.m, columns="{{.Revision}} {{.Test}}"), ["1 passed"])
        same(times(s.m, source="restore point"), ["1.1"])
        backup, = times(s.m)

        check_in("discarding the last", restore(s.m, "--dry-run", "--at", backup, "shop", ok=False))
        s.expect("damaged", 2)
        said = restore(s.m, "--at", backup, "shop")
        check(said.index("discarding the last") < said.index("To undo this"), said)
        s.expect("saved", 1)
        same(s.sh("shop_web", "cat /run/secrets/key"), "old")
        is_tidy(c)
        check_in("back to backup " + backup, s.m.swarm("stack", "history", "shop"))

        s.m.swarm(*said.split("To undo this: swarm ")[1].splitlines()[0].split())
        s.expect("damaged", 2)
        same(s.sh("shop_web", "cat /run/secrets/key"), "new")


@long
def test_an_application_returns_after_its_volumes_and_image_were_deleted():
    with Cluster(1) as c:
        s = saved(c, is_protected=False)
        s.m.swarm("compose", "-p", "shop", "down", "-v")
        image = service(0)["image"]
        wait_for("the image is gone", lambda: s.m.swarm("image", "rm", "-f", image, ok=None) is not None
                 and image.split(":")[0] not in s.m.swarm("image", "ls"))
        s.m.swarm("backup", "create")
        restore(s.m, "shop")
        s.expect("saved", 1)
        same(s.sh("shop_web", "cat /run/secrets/key"), "old")
        s.m.swarm("backup", "create")
        same(len(times(s.m)), 2)


@long
def test_a_restore_waits_until_the_database_listens_again():
    """The database has no visitors, and no earlier task is left that has listened."""
    with Cluster(1) as c:
        s = Shop(c, is_protected=False)
        backups.to_directory(c)
        s.m.swarm("update", "--backup-volumes", "off", "--backup-drill", "off")
        start = "while [ -e /d/recovering ]; do sleep 0.2; done; busybox httpd -p 80"
        s.deploy({"db": service(0, "rows:/d", start=start)}, volumes={"rows": {}})
        s.sh("shop_db", "busybox touch /d/recovering")
        s.m.swarm("backup", "create")
        s.m.swarm("compose", "-p", "shop", "down", "-v")
        with Background(s.m, "backup", "restore", "shop") as b:
            b.says("shop_db is not listening on a port yet")
            check(not b.has_ended(), b.text())
            s.sh("shop_db", "rm /d/recovering")
            wait_for("the restore has ended", b.has_ended)
            check(b.process.returncode == 0, b.text())


@long
def test_an_application_of_a_lost_cluster_joins_the_others():
    with Cluster(1) as c:
        s = saved(c)
        s.m.power_off()
        new = c.host()
        new.init()
        backups.load(c, new)
        new.swarm("update", "--backup-image", backups.IMAGE)
        new.swarm("service", "create", "--name", "other", "swarm/whoami")
        before = new.live("other")[0]["ID"]
        source = "--from", c.dir + "/target", "--key-file"
        with open(c.dir + "/wrong", "w") as f:
            f.write(new.swarm("backup", "key"))
        check_in("key", restore(new, *source, c.dir + "/wrong", "shop", ok=False))
        check_in("the stacks with backups are: shop", restore(new, *source, c.dir + "/key", "shp", ok=False))
        same(len(times(new, *source, c.dir + "/key")), 1)
        check_in("use --from", restore(new, "shop", ok=False))
        check("shop" not in new.swarm("stack", "ls"), "a failed restore has created it")

        new.swarm("service", "create", "--name", "squatter", "--mount", "source=shop_rows,target=/d", "swarm/whoami")
        check_in("which squatter uses", restore(new, *source, c.dir + "/key", "shop", ok=False))
        new.swarm("service", "rm", "squatter")
        wait_for("its task is gone", lambda: "squatter" not in new.swarm("volume", "ls"))
        restore(new, *source, c.dir + "/key", "shop")
        s.m = new
        s.expect("saved", 1)
        same(s.sh("shop_web", "cat /run/secrets/key"), "old")
        same(new.live("other")[0]["ID"], before)
        check_in("no backup target", new.swarm("backup", "target", "show", ok=False))


@long
def test_a_bind_mount_returns_and_its_files_are_kept():
    with Cluster(1) as c:
        s = Shop(c)
        backups.to_directory(c)
        folder = c.dir + "/uploads"
        os.mkdir(folder)
        s.deploy({"db": service(0, "rows:/d"), "web": service(1, folder + ":/d")})
        s.write("saved")
        s.m.swarm("backup", "create")
        s.write("damaged")
        said = restore(s.m, "--at", times(s.m)[0], "shop")
        s.expect("saved")
        is_tidy(c)
        s.m.swarm(*said.split("To undo this: swarm ")[1].splitlines()[0].split())
        s.expect("damaged")

        mounted, _ = glob.glob(folder + ".former-*")
        s.m.swarm("service", "create", "--name", "reader", "--mount", f"type=bind,source={mounted},target=/d,readonly",
                  "swarm/whoami")
        s.m.swarm("stack", "point", "rm", "shop", *s.points())
        wait_for("only the files that a service mounts are left", lambda: glob.glob(folder + ".former-*") == [mounted])
        wait_for("the restore points are gone", lambda: s.points() == [])
        same(os.listdir(mounted), ["f"])


@long
def test_a_restore_under_another_name_is_an_isolated_preview():
    with Cluster(1) as c:
        s = Shop(c)
        backups.to_directory(c)
        folder = c.dir + "/uploads"
        os.mkdir(folder)
        s.deploy({"db": service(0, "rows:/d"),
                  "web": service(1, folder + ":/d", secrets=["key"], ports=["127.0.0.1:8080:80"])})
        s.write("saved")
        s.m.swarm("backup", "create")
        backup = times(s.m)[0]
        s.write("point")
        point = s.point()
        s.deploy({"db": service(0, "rows:/d"), "web": service(2, folder + ":/d", secrets=["key"])}, key="new")
        s.write("now")
        check_in("already exists", restore(s.m, "--as", "shop", "shop", ok=False))

        reach = "busybox ping -c1 -W1 %s >/dev/null && echo yes || echo no"
        same(s.sh("shop_web", reach % (NET + "254")), "yes")
        for at, text in (backup, "saved"), (point, "point"):
            restore(s.m, "--at", at, "--as", "look", "shop")
            s.expect(text, 1, stack="look")
            same(s.sh("look_web", "cat /run/secrets/key"), "old")
            same([s.sh("look_web", reach % to) for to in ("db", NET + "254")], ["yes", "no"])
            check("8080" not in s.m.swarm("stack", "services", "look"), "it has a port")
            s.write("changed", stack="look")
            s.expect("now", 2)
            s.m.swarm("stack", "rm", "--volumes", "--detach=false", "look")
            wait_for("its volumes are gone", lambda: "look" not in s.m.swarm("volume", "ls"))
        same(s.sh("shop_web", "cat /run/secrets/key"), "new")


@long
def test_a_restore_that_fails_or_is_interrupted_changes_nothing():
    with Cluster(1) as c:
        s = saved(c, is_protected=False)
        s.write("later")
        tasks = s.m.live("shop_db")[0]["ID"]
        for words, text in ((["shp"], "the stacks with backups are: shop"),
                            (["--at", "240h", "shop"], "no complete backup from"),
                            (["--at", "0123abcd", "shop"], "no backup or restore point 0123abcd"),
                            (["--at", "9.1", "shop"], "no restore point 9.1"),
                            (["--at", "soon", "shop"], "invalid --at"),
                            (["--from", c.dir + "/target", "shop"], "needs --key-file")):
            check_in(text, restore(s.m, *words, ok=False))

        # restic lists the backups without their data, and then waits for a pipe.
        packs = [os.path.join(top, name) for top, _, names in
                 os.walk(c.dir + "/target/volume-shop_rows/data") for name in names]
        for pack in packs:
            os.rename(pack, pack + ".kept")
            os.mkfifo(pack)
        with Background(s.m, "backup", "restore", "shop") as b:
            b.says("discarding the last")
            says(s.m, "running", "backup", "jobs", "-f", "name=shop_rows")
            b.process.send_signal(signal.SIGINT)
            b.says("nothing was changed")
        backups.settle(s.m)
        is_tidy(c)

        for pack in packs:
            os.remove(pack)
            with open(pack, "wb") as f:
                f.write(bytes(os.path.getsize(pack + ".kept")))
            os.remove(pack + ".kept")
        check_in("the restore failed: cannot restore volume shop_rows", restore(s.m, "shop", ok=False))
        is_tidy(c)
        s.expect("later", 1)
        same(s.m.live("shop_db")[0]["ID"], tasks)


@long
def test_a_file_is_listed_fetched_and_put_back_with_its_owner_and_mode():
    with Cluster(1) as c:
        s = saved(c, is_protected=False)
        s.sh("shop_web", "mkdir -p '/d/up/a[1]' && cd /d/up && echo photo >'a[1]/b *.jpg' && "
             "echo other >c && chown -R 33:34 . && chmod 640 'a[1]/b *.jpg' && chmod 750 'a[1]'")
        s.m.swarm("backup", "create")
        first = times(s.m)[-1]
        photo = "shop_web:/d/up/a[1]/b *.jpg"
        row = "--format", "{{.Name}} {{.Type}} {{.Mode}} {{.Owner}}"
        same(s.m.swarm("backup", "ls", *row, "shop_web:/d/up").splitlines(),
             ["a[1] dir 0750 33:34", "c file 0644 33:34"])
        same(s.m.swarm("backup", "ls", *row, photo).strip(), "b *.jpg file 0640 33:34")
        same(s.m.swarm("backup", "ls", "-q", "--at", first, "shop_web:/d").split(), ["f"])

        s.sh("shop_web", "rm -r '/d/up/a[1]'; echo new >/d/up/c")
        restore(s.m, photo)
        same(s.sh("shop_web", "cd /d/up; cat a*/* c; busybox stat -c '%a %u:%g' a* a*/*").splitlines(),
             ["photo", "new", "750 33:34", "640 33:34"])
        check_in("will be overwritten", restore(s.m, "shop_web:/d/up/c", ok=False))
        restore(s.m, "-o", c.dir + "/out", "shop_web:/d/up")
        with open(c.dir + "/out/c") as f:
            same(f.read(), "other\n")
        same(s.sh("shop_web", "cat /d/up/c"), "new")
        s.sh("shop_web", "echo kept >/d/newer")
        restore(s.m, "--force", "shop_web:/d")
        same(s.sh("shop_web", "cat /d/up/c /d/newer").split(), ["other", "kept"])

        for words, text in ((["shop_web:/d/none"], "does not contain that path"),
                            (["--at", first, "-f", photo], "does not contain that path"),
                            (["--at", "1.1", photo], "--at 1.1 --as old"),
                            (["shop_web:/etc/hosts"], "has backups of /d"),
                            (["shop_web:/dx"], "has backups of /d"),
                            (["shop_web:d"], "absolute path"),
                            (["web:/d"], "STACK_SERVICE")):
            check_in(text, restore(s.m, *words, ok=False))
        check_in("does not contain", s.m.swarm("backup", "ls", "shop_web:/d/none", ok=False))
        wait_for("no fetched file is left", lambda: not [
            top for top, _, _ in os.walk(s.m.root) if top.endswith("/fetched")])
