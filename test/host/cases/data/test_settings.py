"""No restore or removal takes a setting, or an image that a feature needs."""
import glob

import backups
from backups import settle, to_directory
from cluster import Cluster
from data import IMAGE, keeper, load, log, standby
from node import check_in, long, real_timeouts, wait_for

LABELS = {"swarm.backup": "@yearly", "swarm.standby": "1", "team": "shop"}


def is_protected(m, host):
    """Waits until both the tables and the host's disk have the labels."""
    def look():
        series = m.ask("GET", "/backups/target").json()["Series"]
        return (host.ask("GET", "/volumes/db").json().get("Labels") == LABELS
                and any(s["Of"]["Name"] == "db" and "ScheduledAt" in s for s in series))
    wait_for(f"the volume on {host.name} has its labels", look)


@long
@real_timeouts
def test_a_volume_keeps_the_labels_that_it_was_created_with():
    with Cluster(managers=1, workers=1) as c:
        m, other = c.hosts
        load(c)
        target = to_directory(c)
        m.swarm("volume", "create", *(f"--label={k}={v}" for k, v in LABELS.items()), "db")
        keeper(c, "db", on=m)
        log(m, "db", "start")
        m.swarm("volume", "backup", "db")
        m.swarm("volume", "restore", "db")
        is_protected(m, m)
        standby(c, "db")
        m.swarm("volume", "move", "db", other.name)
        is_protected(m, other)
        standby(c, "db")
        other.power_off()
        wait_for("the home is down", lambda: "Down" in m.swarm("node", "ls"))
        m.swarm("volume", "promote", "db", "--accept", "data:db")
        is_protected(m, m)
        m.swarm("backup", "create")
        settle(m)

        m.power_off()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target), "--resume")
        is_protected(new, new)
        new.swarm("service", "rm", "db")
        wait_for("the volume is removed",
                 lambda: new.swarm("volume", "rm", "db", ok=None).startswith("db\n"))
        new.swarm("volume", "restore", "db")
        is_protected(new, new)


@long
def test_the_loaded_images_of_features_stay_and_are_backed_up():
    with Cluster(managers=1) as c:
        m = c.hosts[0]
        load(c)
        m.swarm("update", "--acme-hook-image", IMAGE)
        target = to_directory(c)
        wait_for("the hook's image has a backup",
                 lambda: glob.glob(target + "/images/snapshots/*"))
        m.swarm("image", "prune", "-af")
        for ref in IMAGE, m.swarm("image", "ls", "-q", IMAGE).strip():
            check_in("--acme-hook-image needs it", m.swarm("image", "rm", ref, ok=False))
        check_in("--backup-image needs it", m.swarm("image", "rm", backups.IMAGE, ok=False))
        m.swarm("update", "--acme-hook-image", "")
        m.swarm("image", "rm", IMAGE)
