"""Earlier releases refuse what they would damage, and take the rest."""
import os

import data
import net
import releases
from cluster import Cluster
from node import DEADLINE, SWARM, check, check_in, long, real_timeouts, wait_for
from releases import LAST, NOW, OLD, OLDEST

BY_LOG = "the raft log holds an entry that this version of swarm cannot read"


def stops(h, version):
    """Returns the words with which the release ends on its own. The daemon is
    started again with the program under test."""
    h.stop()
    seen = len(h.log())
    h.inside("timeout", "-s", "KILL", str(DEADLINE), "sh", "-c",
             f'"$@" 2>>{h.log_path}', "sh", releases.program(version), "daemon",
             "--root", h.root, "--run", h.run, ok=False)
    said = h.log()[seen:]
    h.program = SWARM
    h.start()
    return said


def refuses(c, h, version, needs):
    running = h.supervisors()
    said = stops(h, version)
    if BY_LOG in said:  # the rows of the last change were not written yet
        c.write(c.hosts[0], f"next-{len(h.log())}")
        c.write(c.hosts[0], f"last-{len(h.log())}")
        said = stops(h, version)
    check_in(f"that-needs-swarm-{needs} cannot be read", said)
    c.wait_ready()
    check(h.supervisors() == running, "tasks were replaced")


def private_port(m):
    m.create("--name", "private", "--mode", "global", "-p", "127.0.0.1:8081:80",
             "swarm/whoami", wait=False)


@long
@real_timeouts
def test_a_store_is_refused_only_for_what_it_has():
    with Cluster() as c:
        m = releases.upgraded(c)
        data.load(c)
        m.create("--name", "web", "-p", "8080:80", "swarm/whoami")
        running = m.supervisors()
        for version in (OLDEST, NOW, OLD, NOW):
            releases.change(c, m, version)
        m.swarm("secret", "create", "s", "-", stdin=b"x")
        for _ in range(2):
            refuses(c, m, OLDEST, OLD)
            releases.change(c, m, OLD)
            m.swarm("secret", "inspect", "s")
            m.swarm("image", "save", "-o", os.path.join(c.dir, "a"), data.IMAGE)
            releases.change(c, m)
        check(m.supervisors() == running, "tasks were replaced")
        private_port(m)
        m.wait_running("private", 1)
        for version in (OLDEST, OLD):
            refuses(c, m, version, "0.3.0")
        check(net.reaches(None, m.ip, 8080, seconds=5), "the port is closed")
        check_in("nothing is recorded yet", m.swarm("audit", ok=False))
        m.swarm("leave", "--force")
        m.stop()
        m.program = releases.program(OLDEST)
        m.start()
        m.init()
        releases.change(c, m)
        m.swarm("stack", "deploy", "-d", "-c", "-", "shop",
                stdin=b"services: {web: {image: swarm/whoami}}")
        check_in("stack deploy", m.swarm("audit"))


@long
@real_timeouts
def test_the_store_of_a_worker():
    with Cluster() as c:
        m = releases.cluster(c, [NOW], [NOW])
        w = c.hosts[1]
        m.swarm("secret", "create", "s", "-", stdin=b"x")
        for version in (OLDEST, NOW):
            releases.change(c, w, version)
        m.create("--name", "a", "--secret", "s", "--constraint",
                 "node.role==worker", "swarm/whoami")
        refuses(c, w, OLDEST, OLD)
        for version in (OLD, NOW):
            releases.change(c, w, version)
        check(len(m.tasks("a")) == 1, "its task was replaced")
        data.load(c)
        data.keeper(c, "db", on=w)
        for version in (OLD, "0.3.0"):
            refuses(c, w, version, "0.4.0")
        for version in ("0.4.0", LAST, NOW):
            releases.change(c, w, version)
        for version in (OLD, "0.4.0"):
            refuses(c, m, version, "0.5.0")  # it has the record of a load


@long
@real_timeouts
def test_an_old_node_becomes_no_manager():
    with Cluster() as c:
        m = releases.upgraded(c)
        private_port(m)
        m.swarm("service", "rm", "private")  # the log still has it
        for version in (OLDEST, OLD):
            h = releases.boot(c, version)
            check_in("needs swarm 0.3.0", h.join(m, "manager", ok=False))
            check(len(m.nodes()) == len(c.hosts) - 1, "its node stays")
            h.join(m)
            c.wait_ready()
            check_in(f"first upgrade {h.name}",
                     m.swarm("node", "promote", h.name, ok=False))


@long
@real_timeouts
def test_a_manager_that_comes_back_downgraded():
    with Cluster() as c:
        m = releases.upgraded(c, 3)
        away = c.hosts[2]
        away.stop()
        private_port(m)
        check_in(BY_LOG, stops(away, OLD))
        c.wait_ready()
        wait_for("it runs its task", lambda: len(m.live("private")) == 3)


@long
@real_timeouts
def test_a_downgraded_manager_gets_no_snapshot():
    with Cluster() as c:
        m = releases.upgraded(c, 3)
        away = c.hosts[2]
        away.stop()
        private_port(m)
        for i in range(700):  # more entries than the log keeps
            c.write(m, f"s{i}")
        away.program = releases.program(OLD)
        away.start()
        wait_for("the leader says why", lambda:
                 "h3 cannot receive the cluster state, which requires swarm 0.3.0" in m.log())
        releases.change(c, away)
        c.write(away, "last")
