"""Who may restore, what the audit records, and the console's buttons."""
import backups
from browser import Browser
from cluster import Cluster
from node import check, check_in, long, wait_for
from team import Team
from test_console import ask, confirm, shows
from test_restore import restore, saved, times
from test_ui import Ui, click, text


@long
def test_only_admins_read_backups_and_each_restore_is_audited():
    with Team() as c:
        s = saved(c, is_protected=False)
        m = s.m
        users = [c.user("ann", "viewer"), c.user("ci", "deployer", "--stack", "shop")]
        job = m.ask("POST", "/backups/jobs", {"Verb": "list", "Volume": "shop_rows",
                                              "Options": {"Fetch": True, "Path": "/f"}}).json()
        task = wait_for("the job runs", lambda: m.ask(
            "GET", "/backups/jobs?run=" + job["Run"]).json()[0].get("TaskID"))
        wait_for("it has fetched the file", lambda: b"ready:" in m.ask("GET", f"/tasks/{task}/logs?stdout=1").body)
        check(b"saved" not in m.ask("GET", f"/tasks/{task}/logs?stdout=1&stderr=1").body, "it is in the log")
        container = m.ask("GET", "/tasks/" + task).json()["Status"]["ContainerStatus"]["ContainerID"]
        archive = f"/containers/{container}/archive?path=/tmp/fetched/data/f"
        check_in(b"saved", m.ask("GET", archive).body)
        for u in users:
            check(u.ask("GET", archive).status in (403, 404), f"{u.name} gets the file")
            for words in "ls shop_db:/d", "restore -o - shop_db:/d/f", "restore shop":
                check_in("admin", u.swarm("backup", *words.split(), status=1))
            for path in "shop/restore?to=backup", "shop/restore?to=1.1&data-from=other":
                check(u.ask("POST", "/stacks/" + path, {"Backup": ""}).status == 403, path)
        check(m.ask("POST", "/stacks/shop/restore?to=backup", {"Backup": "AAAA"}).status == 400, "garbage")

        restore(m, "-f", "shop_db:/d/f")
        c.recorded(User="root", Action="cp to", Object="shop_db.1", Detail="/d")
        restore(m, "shop")
        c.recorded(User="root", Action="stack rollback --with-data", Object="shop", Result="done")


@long
def test_the_console_lists_the_backups_and_restores_one():
    with Cluster(1) as c, Ui(c.hosts[0].host, "--no-open") as ui, Browser() as b:
        s = saved(c, is_protected=False)
        s.write("damaged")
        backup, = times(s.m)
        backups.settle(s.m)
        b.open(ui.address + "#/stacks/shop")
        click(b, "the list", "#page .act", "Restorefrombackup…")
        shows(b, "#action-list", "backup", "Restore")
        check_in("discarding the last", ask(b, "Restore", f"swarm backup restore --expect PLAN --at {backup} shop",
                                            "#action-list"))
        s.expect("damaged")
        check_in("To undo this", confirm(b))
        s.expect("saved")
        check(b.complaints() == [], (b.complaints(), text(b, "#action")))
