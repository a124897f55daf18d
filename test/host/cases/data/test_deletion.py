"""Deleted volumes that come back, and names that lead to the right data."""
import os

import backups
from cluster import Cluster
from data import (IMAGE, compose_file, copies, deploy, keeper, load,
                  load_declaring, log, says, standby, with_standby)
from node import check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows


def remove_service(m, name):
    m.swarm("service", "rm", name)
    wait_for("its container is gone", lambda: not m.swarm("ps", "-aq", "-f",
                                                          "name=" + name))


@follows("data-deleted")
def test_a_volume_with_a_standby_comes_back():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        load(c)
        keeper(c, "db", volume=with_standby("db"), on=m)
        standby(c, "db")
        remove_service(m, "db")
        m.swarm("volume", "create", "plain")
        says(m, "volume undelete db", "volume", "prune", "-af")
        says(m, "deleted copy", "volume", "ls", "-a")
        check(len(copies(m, "former")) == 1, "only the protected one is kept")
        m.swarm("volume", "undelete", "plain", ok=False)
        m.swarm("problems")

        keeper(c, "db", volume=with_standby("db"), on=worker)
        follow(m, "data-deleted", "undelete")
        log(m, "db", "start stop start")
        says(m, "No problems", "problems")

        remove_service(m, "db")
        before = copies(m, "former")
        m.swarm("volume", "rm", "--purge", "db")
        m.swarm("volume", "undelete", "db", ok=False)
        check(copies(m, "former") == before, "nothing more is kept")


@long
@real_timeouts
def test_a_volume_with_backups_comes_back_after_a_restart():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load_declaring(c, "/d")
        backups.to_directory(c)
        text = compose_file("volumes: [data:/d]")
        deploy(m, text)
        m.swarm("exec", "shop_db", "sh", "-c", "echo orders >/d/rows")
        m.swarm("volume", "backup", "shop_data")
        remove_service(m, "shop_db")
        check(m.ask("DELETE", "/volumes/shop_data").status == 204, "as Docker")
        m.stop()
        m.start()
        says(m, "deleted copy", "volume", "ls", "-a")
        check_in("volume undelete shop_data", deploy(m, text))
        m.swarm("volume", "undelete", "shop_data")
        says(m, "orders", "exec", "shop_db", "cat", "/d/rows")
        m.swarm("volume", "backup", "shop_data")
        check(len(m.swarm("volume", "backups", "-q", "shop_data").split()) == 2,
              "its backups continue")

        m.swarm("volume", "rm", "--former", "shop_data")
        remove_service(m, "shop_db")
        check_in("kept for a day", m.swarm("volume", "rm", "shop_data", ok=None))
        says(m, "deleted copy", "volume", "ls", "-a")
        m.swarm("volume", "rm", "--deleted", "shop_data")
        wait_for("the space is free", lambda: not copies(m, "former"))
        check_in("lists its backups", deploy(m, text))


@long
def test_a_bound_volume_has_the_backups_of_its_folder():
    with Cluster(managers=1) as c:
        m, folder = c.hosts[0], c.dir + "/bound"
        os.mkdir(folder)
        load(c)
        backups.to_directory(c)
        keeper(c, "db", volume="db,volume-opt=type=none,volume-opt=o=bind,"
               f"volume-opt=device={folder}")
        says(m, "not protected", "volume", "ls")
        m.swarm("volume", "backup", folder)
        check("not protected" not in m.swarm("volume", "ls"), "it has a backup")
        check(not m.swarm("volume", "risks", "-qf", "lost-with=host"), "so here")


def test_a_container_gets_no_empty_namesake():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        load(c)
        keeper(c, "db", on=worker)
        for name, status in (("db", 409), ("other", 201)):
            a = m.ask("POST", "/containers/create", {
                "Image": IMAGE, "Cmd": ["true"],
                "HostConfig": {"Binds": [name + ":/d"]}})
            check(a.status == status, a.body)


def test_the_name_of_a_service_goes_before_a_part_of_an_id():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load(c)
        other = m.swarm("run", "-d", "--entrypoint", "sleep", IMAGE, "1000")
        name = other[:3]
        m.create("--name", name, "--stop-grace-period", "0s", "--entrypoint",
                 "sh", IMAGE, "-c", "echo meant >/who; cat /who; sleep 1000")
        says(m, "meant", "logs", name)
        check_in("meant", m.swarm("exec", name, "cat", "/who"))
        m.swarm("cp", name + ":/who", c.dir + "/who")
        m.swarm("stop", name)
        m.swarm("service", "scale", name + "=0")
        m.swarm("rm", "-f", name, ok=False)
        m.swarm("exec", other[:8], "true")
