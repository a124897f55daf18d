"""The program for arm64 on a kernel for arm64, with that system's runc, HAProxy
and restic."""
import platform

import archives
import backups
import routes
from cluster import Cluster, run
from node import check, check_in, wait_for

APP = "localhost/app:1"


def test_a_backup():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        archives.write(c.dir + "/app.tar",
                       archives.old_save([([APP], [archives.shell()])]))
        m.swarm("image", "load", "-i", c.dir + "/app.tar")
        m.create("--name", "db", "--init", "--mount", "source=rows,target=/data",
                 APP, "sleep", "1000000")
        m.swarm("exec", "db.1", "sh", "-c", "echo saved >/data/f")
        backups.to_directory(c)
        m.swarm("volume", "backup", "rows")
        m.swarm("exec", "db.1", "sh", "-c", "echo later >/data/f")
        m.swarm("volume", "restore", "--force", "rows")
        wait_for("the backup is back", lambda: m.swarm(
            "exec", "db.1", "cat", "/data/f", ok=None) == "saved\n")


def test_a_service_and_a_route():
    check(platform.machine() == "aarch64", "this is no ARM")
    with Cluster(managers=1) as c:
        m = routes.prepare(c, newer=False)
        check_in("aarch64", m.swarm("node", "inspect", "self"))
        m.create("--name", "web", "-p", "8080:80", "--route", "shop.localhost:80",
                 "swarm/whoami")
        wait_for("the port answers", lambda: "Hostname" in run(
            "busybox", "wget", "-qO-", f"http://{m.ip}:8080/", ok=False))
        wait_for("the route is ready", lambda: "ready" in m.swarm("route", "ls"))
        root = m.swarm("cert", "root")
        routes.equal(routes.get(m, "https://shop.localhost", root=root).status, 200)
