"""The disk space of applications and their copies."""
import json
import os
import re

import backups
from cluster import Cluster
from node import check, check_in, long, wait_for
from shop import Shop, on, service

UNITS = {"B": 1, "kB": 1e3, "MB": 1e6, "GB": 1e9}


def size(text):
    number, unit = re.match(r"([\d.]+)(\w+)", text).groups()
    return float(number) * UNITS[unit]


def megabytes(m, stack, host):
    """Returns data, standbys, restore points, previous copies, backup snapshots and images."""
    rows = [line.split() for line in m.swarm("df").splitlines()]
    row, = [x for x in rows if x[:2] == [stack, host.name]]
    return [round(size(cell) / 1e6) for cell in row[2:]]


def reclaimable(m):
    return {row["Type"]: size(row["Reclaimable"])
            for row in map(json.loads, m.swarm("df", "--format", "json").splitlines())}


@long
def test_df_shows_each_copy_and_promises_only_what_prune_frees():
    with Cluster(1, 1) as c:
        s = Shop(c)
        m, w = c.hosts
        backups.to_directory(c)
        m.swarm("update", "--backup-drill", "off")
        s.deploy({"db": service(0, "rows:/d", deploy=on(w))}, volumes={"rows": {"labels": {"swarm.standby": "0"}}})
        s.sh("shop_db", "head -c 3000000 /dev/urandom >/d/f")
        m.swarm("backup", "create")
        point = s.point()
        s.sh("shop_db", "head -c 5000000 /dev/urandom >/d/f")
        got = megabytes(m, "shop", w)
        check(got[:5] == [5, 0, 3, 0, 3] and got[5] > 0, got)
        s.back("--to", point)
        wait_for("the replaced data counts as a restore point",
                 lambda: megabytes(m, "shop", w)[:4] == [3, 0, 8, 0])
        check(reclaimable(w)["Local Volumes"] == 0, w.swarm("df"))

        m.swarm("run", "--rm", "-v", "unused:/d", service(0)["image"], "sh", "-c", "head -c 2000000 /dev/zero >/d/f")
        for h in c.hosts:
            promised = reclaimable(h)
            for kind, words in ("Local Volumes", "volume prune --all"), ("Images", "image prune --all"):
                if promised[kind] > 0:
                    check_in("swarm " + words, h.swarm("df"))
                said = h.swarm(*words.split(), "--force")
                freed = size(said.split("Total reclaimed space: ")[1])
                check(abs(freed - promised[kind]) <= freed / 100, f"{h} promised {promised}: {said}")
        check(megabytes(m, "shop", w)[:3] == [3, 0, 8], m.swarm("df"))


@long
def test_the_snapshot_of_a_backup_leaves_the_last_room_to_a_deployment():
    """The disk has room for the data and one copy."""
    with Cluster() as c:
        m = c.host(size="320m")
        m.init()
        s = Shop(c)
        backups.to_directory(c)
        m.swarm("update", "--backup-drill", "off")
        s.version(1)
        s.sh("shop_db", "head -c 100000000 /dev/urandom >/d/rows")
        m.swarm("backup", "create")
        rows, = [v["ID"] for v in m.ask("GET", "/swarm/volumes?name=shop_rows").json()["Volumes"]]
        wait_for("the snapshot is gone", lambda: not os.path.exists(f"{m.root}/volumes/~still.{rows}"))
        wait_for("a deployment has room for its restore point",
                 lambda: s.version(2, ok=None) and "ready" in s.points("Status"))
