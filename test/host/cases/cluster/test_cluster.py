"""Hosts that join, leave and change their roles."""
import re

import net
from cluster import Cluster, DiskCluster
from node import check, check_in, real_timeouts, wait_for


def is_out(h):
    check(h.state() == "inactive", f"{h.name} is {h.state()}")


def broken(token, part, to):
    """Returns a token with another secret or another root."""
    words = token.split("-")
    words[part] = to
    return "-".join(words)


def lists_all(c, m):
    out = m.swarm("node", "ls")
    return all(h.name in out for h in c.hosts) and [
        out.count(w) for w in ("Ready", "Leader", "Reachable")] == [5, 1, 2]


def test_five_hosts():
    """Three managers and two workers join by token. node ls is the same on all
    managers, tasks run on all nodes, and a worker refuses cluster commands."""
    with Cluster(managers=3, workers=2) as c:
        for m in c.hosts[:3]:
            wait_for(f"{m.name} lists all", lambda m=m: lists_all(c, m))
        c.hosts[1].swarm("service", "create", "--detach", "--name", "w",
                         "--replicas", "5", "swarm/whoami")
        c.wait_converged()
        for h in c.hosts:
            check(len(h.supervisors()) == 1, f"{h.name}: {h.supervisors()}")
        check_in("not a swarm manager", c.hosts[4].swarm(
            "node", "ls", ok=False))


def test_joins_that_are_refused():
    """A join is rejected, with the reason, if the token has a wrong secret,
    belongs to another cluster, is malformed or was rotated, or if no manager
    has the address. The rejected host can still join afterwards."""
    with Cluster(managers=1) as c:
        m, h, other = c.hosts[0], c.host(), c.host()
        worker, manager = m.token("worker"), m.token("manager")
        check(worker != manager and worker.startswith("SWMTKN-1-"), worker)
        check(re.fullmatch(r"SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}", manager),
              manager)
        other.init()
        check_in("A valid join token is necessary", h.join(
            m, token=broken(worker, 3, "a" * 25), ok=False))
        said = h.join(m, token=broken(worker, 2, other.token("worker")
                                      .split("-")[2]), ok=False)
        check_in("does not match fingerprint", said)
        check_in("invalid join token", h.join(m, token="SWMTKN-1-no",
                                              ok=False))
        said = h.join(c.hosts[1].ip + ":2377", token=worker, ok=False)
        check_in(h.ip + ":2377", said)
        is_out(h)
        check(worker == m.token("worker"), "tokens stay")
        m.swarm("join-token", "-q", "--rotate", "worker")
        check(manager == m.token("manager"), "only one is rotated")
        check_in("A valid join token is necessary", h.join(
            m, token=worker, ok=False))
        is_out(h)
        h.join(m)
        c.wait_ready([m, h], by=[m])
        check_in("already part of a swarm", h.join(m, token=manager,
                                                   ok=False))
        check_in("already part of a swarm", other.join(
            m, token=manager, ok=False))
        check(len(m.nodes()) == 2, m.nodes())


@real_timeouts
def test_a_worker_leaves_and_is_removed():
    """A node that is up cannot be removed. One that left is down and can be
    removed. One that was removed by force ends its tasks and is never admitted
    again."""
    with Cluster(managers=1, workers=2) as c:
        m, w, x = c.hosts
        m.create("--name", "w", "--mode", "global", "--stop-grace-period",
                 "1s", "swarm/whoami", wait=False)
        m.wait_running("w", 3)
        check_in("is not down and can't be removed",
                 m.swarm("node", "rm", w.name, ok=False))
        w.swarm("leave")
        is_out(w)
        check(not w.supervisors(), w.supervisors())
        wait_for("it is down", lambda: m.node(w)["Status"]["State"] == "down")
        m.swarm("node", "rm", w.name)
        check(m.node(w) is None, "it is gone")
        m.swarm("node", "rm", "--force", x.name)
        wait_for("it has ended its task", lambda: not x.supervisors())
        for _ in range(2):
            x.kill()
            x.start()
            check(m.node(x) is None, "it is not there again")
        w.join(m)
        c.wait_ready([m, w], by=[m])
        wait_for("one runs on each", lambda: {
            t["NodeID"] for t in m.live("w")} == {m.id, w.id})
        wait_for("it runs nothing", lambda: not x.supervisors())
        x.swarm("leave")
        x.join(m)
        c.wait_ready([m, w, x], by=[m])


@real_timeouts
def test_roles_change():
    """A worker can be promoted. A demoted leader is replaced. A demotion that
    would cost the majority is rejected with the numbers."""
    with DiskCluster(managers=3, workers=1) as c:
        worker = c.hosts[3]
        old = c.leader()
        task = old.create("--name", "w", "--mode", "global", "swarm/whoami",
                          wait=False)
        old.wait_running(task, 4)
        before = {t["ID"] for t in old.live(task)}
        old.swarm("node", "promote", worker.name)
        wait_for("it is a manager", lambda: worker in c.managers())
        c.wait_ready()
        old.swarm("node", "demote", old.name)
        wait_for("it is none any more",
                 lambda: not old.info()["ControlAvailable"])
        leader = c.leader([worker])
        check(leader is not old, "another leads")
        c.wait_ready(by=[worker])
        check(len(c.managers()) == 3, c.managers())
        check({t["ID"] for t in worker.live(task)} == before,
              "no task was touched")
        dead = [h for h in c.managers() if h not in (worker, leader)][0]
        dead.power_off()
        wait_for("it is missed", lambda: worker.node(dead)["ManagerStatus"]
                 ["Reachability"] != "reachable")
        for h in {worker, leader}:
            wait_for("it is refused with the numbers", lambda h=h: re.search(
                r"\b1\b.*\b2\b|\b2\b.*\b1\b",
                worker.swarm("node", "demote", h.name, ok=False)))
        dead.boot()
        c.wait_ready(by=[worker])


def test_managers_leave():
    """A manager leaves only with --force. The leader hands over before it
    leaves. With the last manager the cluster ends."""
    with Cluster(managers=3) as c:
        first = c.leader()
        check_in("participating as a manager",
                 first.swarm("leave", ok=False))
        first.swarm("leave", "--force")
        is_out(first)
        rest = [h for h in c.hosts if h is not first]
        second = c.leader(rest)
        c.write(second, "after")
        wait_for("it is known as gone", lambda: (
            lambda n: n["Status"]["State"] == "down" and
            not n.get("ManagerStatus"))(second.node(first)))
        second.swarm("node", "rm", first.name)
        other = [h for h in rest if h is not second][0]
        other.swarm("leave", "--force")
        is_out(other)
        c.write(second, "alone")
        check_in("last manager", second.swarm("leave", ok=False))
        second.swarm("leave", "--force")
        is_out(second)
        second.init()
        first.join(second, "manager")
        c.wait_ready([first, second], by=[first, second])
        check(second.swarm("service", "ls", "-q") == "", "all was forgotten")


@real_timeouts
def test_daemons_join_by_themselves():
    """Daemons with --init and --join form a cluster without commands, with the
    role of the token, also after restarts and if they start before the
    manager."""
    with Cluster() as c:
        m = c.host(args=["--init", "--advertise-addr", "eth0"])
        wait_for("it made a cluster", lambda: m.state() == "active")
        m.know()
        token = {r: m.token(r) for r in ("worker", "manager")}
        w = c.host(args=["--join", f"{m.ip}:2377", "--token",
                         token["worker"], "--advertise-addr", "eth0"])
        m.kill()
        path = c.dir + "/token"
        with open(path, "w") as f:
            f.write(token["manager"])
        x = c.host(args=["--join", f"{m.ip}:2377", "--token-file", path])
        m.start()
        for h in (w, x):
            wait_for(f"{h.name} joined", lambda h=h: h.state() == "active" and
                     h.know())
        c.wait_ready([m, w, x], by=[m, x])
        check(x.info()["ControlAvailable"], "role by token")
        ids = set(m.nodes())
        check({h.id for h in c.hosts} <= ids, ids)
        for h in c.hosts:
            h.kill()
        for h in c.hosts:
            h.start()
        c.wait_ready([m, w, x], by=[m, x])
        check(set(m.nodes()) == ids, "the same nodes")


@real_timeouts
def test_managers_that_are_seen_by_ipv6():
    """The managers have IPv4 and advertise it, but the one that they joined
    sees their IPv6 addresses. They still find each other when that one is
    gone."""
    with Cluster() as c:
        for _ in range(3):
            c.host()
        with net.ipv6(c) as (_, ips):
            first, *others = c.hosts
            first.swarm("init", "--advertise-addr", ips["h1"])
            first.know()
            for h in others:
                h.swarm("join", "--token", first.token("manager"),
                        f"[{ips['h1']}]:2377")
                h.know()
            c.wait_ready()
            first.kill()
            check(c.leader(others) in others, "one of the others leads")


def test_a_role_holds_when_its_command_ends():
    with Cluster(2, 1) as c:
        m, _, h = c.hosts
        m.swarm("node", "promote", h.name)
        check(m.node(h)["ManagerStatus"]["Reachability"] == "reachable", "it has no vote")
        m.swarm("node", "demote", h.name)
        check("ManagerStatus" not in m.node(h), "it still has a vote")


def test_a_host_that_joins_again_is_told_of_its_labels():
    with Cluster(1, 1) as c:
        m, h = c.hosts
        m.swarm("node", "update", "--label-add", "db=1", h.name)
        h.swarm("leave")
        h.join(m)
        wait_for("the problem", lambda: "without its labels db=1" in m.swarm("problems", ok=None))
