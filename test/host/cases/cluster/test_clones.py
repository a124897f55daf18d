"""Hosts whose disk was copied from another host, or from their own past."""
import shutil

from cluster import Cluster, run
from node import check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows


def copy_disk(of, to):
    of.pause()
    run("cp", "-ax", of.root + "/.", to)
    of.resume()


def is_kept_out(c, m, original):
    m.create("--name", "db", "--mount", "source=data,target=/data",
             "--constraint", f"node.hostname=={original.name}", "swarm/whoami")
    task = m.live("db")[0]["ID"]
    clone = c.host(boot=False)
    copy_disk(original, clone.root)
    said = f"is a clone of {original.name} at {original.ip}"
    for _ in range(2):
        clone.power_off()
        clone.boot()
        wait_for("the verdict", lambda: said in clone.swarm("info", ok=None))
        wait_for("the problem", lambda: f"{clone.name} at {clone.ip}" in
                 m.swarm("problems", ok=None))
        check(clone.swarm("ps", "-q") == "", "no container")
    check_in(said, clone.log())
    with by_hand(m, "host-cloned", "swarm leave"):
        clone.swarm("leave")
    check_in("data", clone.swarm("volume", "ls", "-q"))
    clone.join(m)
    c.wait_ready()
    check(clone.id != original.id, "a new node")
    check("host-cloned" not in m.swarm("problems", ok=None), "no clone now")
    check([t["ID"] for t in m.tasks("db")] == [task], m.tasks("db"))
    m.wait_running("db")


@follows("host-cloned")
@real_timeouts
def test_clone_of_a_worker():
    with Cluster(managers=1, workers=1) as c:
        is_kept_out(c, c.leader(), c.workers()[0])


@long
@real_timeouts
def test_clone_of_the_only_manager():
    with Cluster(managers=1, workers=1) as c:
        is_kept_out(c, c.leader(), c.leader())


@long
@real_timeouts
def test_clone_of_one_of_three_managers():
    with Cluster(managers=3) as c:
        is_kept_out(c, c.leader(), c.followers()[0])


@long
@real_timeouts
def test_manager_that_was_set_back_catches_up():
    with Cluster(managers=3) as c:
        m = c.leader()
        back, other = c.followers()
        copy_disk(back, c.dir + "/snapshot")
        c.write(m, "forgotten")
        back.power_off()
        shutil.rmtree(back.root)
        shutil.move(c.dir + "/snapshot", back.root)
        back.boot()
        c.wait_ready()
        other.power_off()
        c.write(m, "needs-it")
