"""An image that no registry has outlasts the loss of a host."""
import os
import time

import backups
from cluster import Cluster
from node import check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows
from team import IMAGE, image

QUICK = ("--node-grace", "1s", "--answer-timeout", "2s")


def load(host):
    """Returns the image's ID."""
    host.swarm("image", "load", stdin=image(IMAGE, "only here"))
    return host.swarm("image", "ls", "-q", "--no-trunc", IMAGE).strip()


def holders(hosts, image_id):
    return [h for h in hosts if image_id in h.swarm("image", "ls", "-q", "--no-trunc")]


def create(m, *flags, ok=True):
    return m.swarm("service", "create", "--name", "app", "--init", "--update-monitor", "100ms",
                   *flags, IMAGE, "sleep", "1000", ok=ok)


def forbid_copies(host, hook):
    host.inside("nft", "add table ip wall; "
                f"add chain ip wall c {{ type filter hook {hook} priority 0; }}; "
                "add rule ip wall c tcp dport 7946 reject with tcp reset")


@real_timeouts
def test_an_image_is_on_two_hosts_and_again_after_a_loss():
    with Cluster(1, 2, init=QUICK) as c:
        m = c.hosts[0]
        loaded = load(m)
        create(m, "--replicas", "0")
        second, = holders(c.hosts[1:], loaded)
        second.power_off()
        wait_for("another copy", lambda: holders([h for h in c.hosts[1:] if h != second], loaded), 60)


@long
@follows("image-at-risk", "system-image-at-risk")
def test_a_copy_that_fails_is_a_problem_and_fails_the_command():
    with Cluster(1, 1) as c:
        m = c.hosts[0]
        forbid_copies(m, "input")
        load(m)
        check_in("cannot copy it", create(m, "--constraint", "node.role==manager", ok=False))
        backups.load(c, m)
        m.swarm("update", "--backup-image", backups.IMAGE)
        with by_hand(m, "image-at-risk", "swarm doctor"), by_hand(m, "system-image-at-risk"):
            m.inside("nft", "delete table ip wall")


def backed_up_from_workers(c):
    """Returns the image's ID, and the target."""
    m, *workers = c.hosts
    target = backups.to_directory(c)
    backups.settle(m)
    m.swarm("node", "pause", m.name)
    loaded = load(workers[0])
    create(m, "--replicas", "2")
    m.swarm("backup", "create")
    backups.settle(m)
    check(holders(c.hosts, loaded) == workers, "the manager has a copy")
    return loaded, target


def lose_workers(c):
    m, *workers = c.hosts
    for h in workers:
        h.power_off()
    m.swarm("node", "activate", m.name)


@long
@real_timeouts
def test_an_image_comes_back_from_its_backup():
    with Cluster(1, 2, init=QUICK) as c:
        m = c.hosts[0]
        loaded, _ = backed_up_from_workers(c)
        lose_workers(c)
        wait_for("the image is back", lambda: holders([m], loaded), 120)
        wait_for("its tasks run", lambda: len(m.swarm("ps", "-q", "-f", "name=app").split()) == 2)


@long
@real_timeouts
def test_a_restore_that_was_given_up_is_tried_after_the_next_loss():
    def restores():
        rows = m.swarm("backup", "jobs").splitlines()
        return [row.split()[0] for row in rows if "restore" in row]
    with Cluster(1, 2, init=QUICK) as c:
        m, back, _ = c.hosts
        loaded, target = backed_up_from_workers(c)
        os.rename(target, target + ".away")
        lose_workers(c)
        m.swarm("backup", "cancel", *wait_for("a restore begins", restores, 120))
        backups.settle(m)
        os.rename(target + ".away", target)
        cancelled = restores()
        time.sleep(10)
        check(restores() == cancelled and not holders([m], loaded), "it was not given up")
        m.swarm("node", "update", "--availability", "drain", m.name)
        forbid_copies(m, "output")
        back.boot()
        m.wait_running("app")
        check(not holders([m], loaded), "the manager has a copy")
        lose_workers(c)
        wait_for("the image is back", lambda: holders([m], loaded), 120)


@long
@real_timeouts
def test_a_backup_by_hand_has_each_image():
    names = [f"localhost/app:{n}" for n in range(3)]
    with Cluster(1) as c:
        m = c.hosts[0]
        target = backups.to_directory(c)
        backups.settle(m)
        m.swarm("image", "load", stdin=image(IMAGE))
        create(m, "--label", "com.docker.stack.namespace=shop", "--mount", "src=data,dst=/data")
        m.swarm("backup", "create", "--all")
        backups.settle(m)
        os.rename(target + "/images", target + "/away")
        open(target + "/images", "w").close()
        for n, name in enumerate(names):
            m.swarm("image", "load", stdin=image(name, name))
            m.swarm("service", "create", "--name", f"app{n}", "--replicas", "0",
                    "--label", "com.docker.stack.namespace=shop", name, "sleep", "1000")
        check_in("no usable backup of image localhost/app:", m.swarm("status", "-p", "shop", ok=None))
        m.swarm("backup", "create", "-o", c.dir + "/state")
        said = m.swarm("backup", "create", ok=False)
        for name in names:
            check_in(f"image {name}: the backup failed", said)
        os.remove(target + "/images")
        os.rename(target + "/away", target + "/images")
        m.swarm("backup", "create")
        check("no usable backup" not in m.swarm("status", "-p", "shop", ok=None), "one is left out")
        m.power_off()
        plan = c.host().swarm("init", "--advertise-addr", "eth0", "--restore", c.dir + "/state",
                              "--key-file", c.dir + "/key")
        check(plan.count("is NOT restored") == len(names), plan)


@long
@real_timeouts
def test_a_restored_cluster_runs_no_version_that_was_rolled_back():
    with Cluster(1) as c:
        m = c.hosts[0]
        target = backups.to_directory(c)
        load(m)
        create(m, "--env", "VERSION=good")
        m.swarm("service", "update", "--env-add", "VERSION=bad", "app")
        m.swarm("backup", "create")
        backups.settle(m)
        before = set(m.swarm("backup", "jobs", "-q", "-f", "name=state").split())
        m.swarm("service", "rollback", "app")
        wait_for("the state is saved", lambda: set(
            m.swarm("backup", "jobs", "-q", "-f", "name=state").split()) - before, 120)
        backups.settle(m)
        m.power_off()
        new = c.host()
        backups.load(c, new)
        new.swarm("init", "--advertise-addr", "eth0", *backups.restore_flags(c, target), "--resume")
        check_in("VERSION=good", new.swarm("service", "inspect", "-f", "{{json .Spec}}", "app"))
        wait_for("it runs", lambda: "1/1" in new.swarm("service", "ls"), 120)
