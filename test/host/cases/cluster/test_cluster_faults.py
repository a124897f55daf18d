"""Faults of a cluster's hosts: cut off, dead, slow, moved, full or wiped; and
their effect on the others."""
import os
import shutil
import threading
import time

from cluster import NET, SLOW, Cluster, DiskCluster, run
from node import Failed, check, check_in, in_time, long, real_timeouts, timed, wait_for
from writer import Load, spec_of

NO_LEADER = "The swarm does not have a leader. It's possible that too few " \
    "managers are online."


def pids(m, service="w"):
    """Returns {task: (node, PID)} of the running tasks."""
    return {t["ID"]: (t["NodeID"], t["Status"]["ContainerStatus"]["PID"])
            for t in m.live(service)}


def create(m, *args, name="w"):
    m.swarm("service", "create", "--detach", "--name", name,
            "--restart-delay", "0s", "--stop-grace-period", "1s", *args,
            "swarm/whoami")


def on_workers(m, *args, replicas=4):
    create(m, "--constraint", "node.role==worker", "--replicas",
           str(replicas), *args)
    m.wait_running("w", replicas)


def stays(what, fn, seconds):
    """Checks that fn() stays true for this time."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if not fn():
            raise Failed(f"not all the time: {what}")
        time.sleep(0.05)


def state_of(m, h):
    return m.node(h)["Status"]["State"]


@real_timeouts
def test_a_worker_cut_off_from_all_managers():
    """The worker's containers continue, and it restarts one that crashes. The
    managers replace them. After the link is restored, exactly the wanted tasks
    run."""
    with Cluster(managers=3, workers=2) as c:
        m, w = c.leader(), c.hosts[3]
        on_workers(m)
        mine = {t: p for t, (n, p) in pids(m).items() if n == w.id}
        check(len(mine) == 2, mine)
        c.cut([w], [h for h in c.hosts if h is not w])
        m = c.leader(c.hosts[:3])
        wait_for("it is called down", lambda: state_of(m, w) == "down")
        m.wait_running("w", 4)
        check(set(mine) <= set(w.supervisors()), "its containers run on")
        task, pid = mine.popitem()
        w.kill_container(pid)
        wait_for("the crashed one is begun again", lambda: any(
            i == task or i not in mine for i in w.supervisors()))
        wait_for("two are there", lambda: len(w.supervisors()) == 2)
        other, pid = mine.popitem()
        check(w.inside("kill", "-0", str(pid)) == "", "that one did not stop")
        c.heal()
        c.wait_ready()
        c.wait_converged()


def away_for_a_moment(c, w):
    """The worker is reported as down but returns before its tasks are
    replaced. The tasks continue, and meanwhile both lists show what they wait
    for."""
    m = c.leader()
    m.swarm("update", "--node-grace", "60s")
    before = pids(m)
    c.cut([w], [h for h in c.hosts if h is not w])
    wait_for("it is called down", lambda: state_of(m, w) == "down")
    check_in("unresponsive ", m.swarm("service", "ps", "w"))
    check_in("its tasks will be replaced at",
             m.node(w)["Status"]["Message"])
    c.heal()
    c.wait_ready()
    c.wait_converged()
    check(pids(c.leader()) == before, "its tasks were kept")


@long
@real_timeouts
def test_a_link_to_one_manager_is_not_a_worker_down():
    """If a link between a worker and one manager fails, in one or both
    directions, no node is reported as down and no task moves. The same holds
    if a host returns in time."""
    with Cluster(managers=3, workers=2) as c:
        leader, w = c.leader(), c.hosts[3]
        on_workers(leader)
        before = pids(leader)
        follower = c.followers()[0]
        for b, cuts in ((follower, (None,)), (leader, ((w, leader),
                                                       (leader, w), None))):
            for cut in cuts:
                if cut:
                    cut[1].drop_from(cut[0])
                else:
                    c.cut([w], [b])
                stays(f"{w.name} is ready without {b.name}",
                      lambda: all(state_of(m, w) == "ready"
                                  for m in c.hosts[:3]), 4)
                c.heal()
        check(pids(c.leader()) == before, "no task was touched")
        away_for_a_moment(c, w)


@timed
def test_a_worker_host_dies_and_comes_back():
    """The host's tasks are replaced within 5 s. When it returns, its old
    containers are gone."""
    with DiskCluster(managers=3, workers=2) as c:
        m, w, other = c.leader(), *c.hosts[3:]
        on_workers(m)
        for _ in range(3):  # a busy machine may delay any step
            began = time.monotonic()
            w.power_off()
            wait_for("others run in their place", lambda o=other: [
                n for n, _ in pids(m).values()] == [o.id] * 4)
            took = time.monotonic() - began
            w.boot(clock=-int(time.clock_gettime(time.CLOCK_BOOTTIME)) + 60)
            c.wait_ready()
            c.wait_converged()
            check(not w.supervisors(), "nothing moves on its own")
            if in_time(took, 5 * SLOW):
                break
            w, other = other, w
        check(in_time(took, 5 * SLOW), f"it took {took:.1f} s")


@real_timeouts
def test_a_restarted_host_keeps_files_as_long_as_their_tasks():
    """Logs can still be read after a restart. The files are deleted with the
    service. Those of unknown tasks are deleted at the start."""
    with DiskCluster(managers=1) as c:
        h = c.hosts[0]
        files = os.path.join(h.root, "containers")
        create(h, "--replicas", "2")
        h.wait_running("w", 2)
        lost = set(pids(h))
        os.mkdir(os.path.join(files, "0" * 25))
        run("sync", "-f", files)  # a cut may lose the files of a new container
        h.power_off()
        h.boot()
        h.wait_running("w", 2)
        wait_for("only what has a task is there", lambda: set(
            os.listdir(files)) == lost | set(pids(h)))
        h.swarm("service", "rm", "w")
        wait_for("no files are left", lambda: not os.listdir(files))


@timed
def test_the_leaders_host_dies():
    """The leader's tasks are replaced as fast as a worker's. The election
    adds no time."""
    with DiskCluster(managers=3) as c:
        m = c.leader()
        create(m, "--replicas", "3")
        m.wait_running("w", 3)
        for _ in range(3):  # a busy machine may delay any step
            m, began = c.leader(), time.monotonic()
            m.power_off()
            wait_for("others run in their place", lambda m=m: sum(
                len(h.supervisors()) for h in c.hosts if h is not m) == 3)
            took = time.monotonic() - began
            if in_time(took, 5 * SLOW):
                break
            m.boot()
            c.wait_ready()
            c.wait_converged()
        check(in_time(took, 5 * SLOW), f"it took {took:.1f} s")


@real_timeouts
def test_a_worker_daemon_dies_and_comes_back():
    """If the daemon is away for a second, its containers stay. If it is away
    for longer than the grace period, they are replaced, and it ends its own ones."""
    with Cluster(managers=1, workers=2, init=("--node-grace", "2s")) as c:
        m, w = c.hosts[0], c.hosts[1]
        on_workers(m)
        before = pids(m)
        with c.unseen(w):
            w.kill()
            w.start()
        c.wait_ready()
        stays("the same tasks", lambda: pids(m) == before, 1)
        w.kill()
        wait_for("it is called down", lambda: state_of(m, w) == "down")
        m.wait_running("w", 4)
        check(len(w.supervisors()) == 2, "its containers run on")
        w.start()
        c.wait_ready()
        c.wait_converged()


@long
@real_timeouts
def test_a_daemon_that_is_stopped_keeps_its_tasks():
    """A daemon that is stopped for seven seconds, as for an upgrade, keeps its
    tasks, on workers and managers. If it does not return, they are replaced.
    """
    with Cluster(managers=3, workers=1) as c:
        m, w = c.leader(), c.hosts[3]
        create(m, "--mode", "global")
        m.wait_running("w", 4)
        before = pids(m)
        for h in (w, m):
            h.stop()
            other = c.leader([x for x in c.hosts[:3] if x is not h])
            stays("its tasks are wanted there",
                  lambda m=other: pids(m) == before, 7)
            h.start()
            c.wait_ready()
            check(pids(other) == before, "a task was replaced")
        w.stop()
        wait_for("it is called down", lambda: state_of(c.leader(), w) ==
                 "down", 25 * SLOW)


@real_timeouts
def test_a_paused_leader_serves_no_stale_read():
    """A paused leader answers requests with current data when it wakes up."""
    with Cluster(managers=3) as c:
        old = c.leader()
        c.write(old, "before")
        rest = [h for h in c.hosts if h is not old]
        old.pause()
        said = []
        # These requests wait in its socket until it wakes up with its old
        # state.
        asked = [threading.Thread(target=lambda: said.append(
            old.ask("GET", "/services"))) for _ in range(8)]
        for t in asked:
            t.start()
        new = c.leader(rest)
        check(new is not old, "another leads")
        for i in range(5):
            c.write(new, f"new{i}")
        time.sleep(10 if SLOW == 1 else 5)
        old.resume()
        said.append(old.ask("GET", "/services"))
        for t in asked:
            t.join(60)
        check(len(said) == 9, "all are answered")
        for a in said:
            check(a.status == 503 or len(a.json()) == 6,
                  f"a stale read: {a.status} {a.body}")
        c.wait_ready()
        c.write(old, "after")


@real_timeouts
def test_the_only_manager_moves_while_a_worker_is_off():
    """The worker only knows the old address. It learns the new one by gossip.
    """
    with Cluster(managers=1, workers=2) as c:
        m, w = c.hosts[:2]
        w.stop()
        m.renumber("10.9.0.101")
        wait_for("it is known there",
                 lambda: m.node(m)["Status"].get("Addr") == m.ip)
        w.start()
        c.wait_ready()


def test_init_uses_an_address_that_the_interface_has_just_got():
    with Cluster() as c:
        h = c.host()
        h.renumber(NET + "101")
        check_in(h.ip + ":2377", h.swarm("init", "--advertise-addr", "eth0"))


@long
@real_timeouts
def test_addresses_change():
    """A manager's and a worker's host get new addresses without any command.
    All nodes find each other and no task is affected. If all hosts move at
    once, each needs one address by command."""
    with Cluster(managers=3, workers=2) as c:
        m = c.leader()
        create(m, "--replicas", "5")
        m.wait_running("w", 5)
        before = pids(m)
        for moved in (((c.followers()[0], "10.9.0.103"),
                       (c.hosts[3], "10.9.0.104")), ((m, "10.9.0.101"),)):
            for h, ip in moved:
                h.renumber(ip)
            for h, ip in moved:
                wait_for(f"{h.name} is known at {ip}", lambda h=h, ip=ip: all(
                    x.node(h) and x.node(h)["Status"].get("Addr") == ip
                    for x in c.hosts[:3]))
            c.wait_ready()
        wait_for("the managers' addresses are known", lambda: {
            (n.get("ManagerStatus") or {}).get("Addr")
            for n in m.nodes().values()} >= {"10.9.0.103:2377",
                                             "10.9.0.101:2377"})
        check(pids(c.leader()) == before, "no task was touched")
        for h in c.hosts:  # the stored addresses are right, too
            h.kill()
        c.start_all()
        c.wait_ready()
        check(pids(c.leader()) == before, "no task was touched")
        for h in c.hosts:
            run("ip", "link", "set", f"sw-{h.name}", "down")
        for h in c.hosts:
            h.renumber(f"{NET}{200 + h.number}")
        for h in c.hosts:
            run("ip", "link", "set", f"sw-{h.name}", "up")
        wait_for("the remedy is named",
                 lambda: "join --rejoin" in c.hosts[0].swarm("problems", ok=None))
        for h in c.hosts[1:]:
            check_in("found its swarm",
                     h.swarm("join", "--rejoin", c.hosts[0].ip))
        wait_for("all are known where they are", lambda: {
            n["Status"].get("Addr") for n in c.hosts[0].nodes().values()} ==
            {h.ip for h in c.hosts})
        c.wait_ready()


def test_the_disk_of_a_manager_is_full():
    """Writes continue if a follower's disk is full. If the leader's disk is
    full, another manager takes over. Each logs the reason, and takes part
    again when there is space."""
    with Cluster() as c:
        for _ in range(3):
            c.host(size="48m")
        first = c.hosts[0].init()
        for h in c.hosts[1:]:
            h.join(first, "manager")
        c.wait_ready()
        for pick in (c.followers, lambda: [c.leader()]):
            full = pick()[0]
            others = [h for h in c.hosts if h is not full]
            ballast = os.path.join(full.root, "ballast")
            fill(ballast)
            known = write_until(c, others[0], lambda f=full: (
                "is full" in f.log()))
            c.write(c.leader(others), f"full-{full.name}")
            check(full.is_up(), "it stays up")
            os.unlink(ballast)
            wait_for("it has space again", lambda f=full: (
                "has space again" in f.log()))
            c.wait_ready()
            wait_for("it has all that was written", lambda f=full, k=known: (
                k <= {s["Spec"]["Name"]
                      for s in f.ask("GET", "/services").json()}))
            c.write(full, f"space-{full.name}")


def fill(path):
    with open(path, "wb") as f:
        try:
            while True:
                os.write(f.fileno(), bytes(1 << 16))
        except OSError:
            pass


def write_until(c, at, done, limit=3000):
    """Creates large services through at until done(). Returns the acknowledged
    ones."""
    known = set()
    for i in range(limit):
        if done():
            return known
        name = f"fill-{at.name}-{i}"
        try:
            a = at.ask("POST", "/services/create", {
                "Name": name, "Labels": {"pad": "x" * 8000},
                "TaskTemplate": {"ContainerSpec": {"Image": "swarm/whoami"}},
                "Mode": {"Replicated": {"Replicas": 0}}})
        except OSError:
            continue
        if a.status == 201:
            known.add(name)
    raise Failed("the disk never was full")


@real_timeouts
def test_a_wiped_manager_is_a_new_member():
    """A wiped manager neither returns on its own nor votes with its old
    identity. It joins as a new node, and its old entry is removed
    automatically, so that one of three hosts may fail again."""
    with Cluster(managers=3) as c:
        m = c.leader()
        c.write(m, "before")
        lost = c.followers()[0]
        old = lost.id
        lost.power_off()
        shutil.rmtree(lost.root)
        os.makedirs(lost.root, mode=0o711)
        lost.boot()
        check(lost.state() == "inactive", "it is nobody")
        lost.join(m, "manager")
        check(lost.id != old, "it is another one")
        c.wait_ready()
        wait_for("the former entry is gone",
                 lambda: len(m.nodes()) == 3 and old not in m.nodes())
        third = [h for h in c.hosts if h not in (m, lost)][0]
        third.kill()
        c.write(lost, "after")
        third.start()
        c.wait_ready()


def check_refused(m, *asks):
    """Sends the requests in parallel, since each waits for a leader. Requests
    that a former leader accepted before it lost the others may have either
    result."""
    said = []
    asked = [threading.Thread(target=lambda a=a: said.append(m.ask(*a)))
             for a in asks]
    for t in asked:
        t.start()
    for t in asked:
        t.join(60)
    check(len(said) == len(asks), "all are answered")
    for a in said:
        check(a.status == 503, (a.status, a.body))
        check(NO_LEADER in a.json()["message"] or "the outcome is unknown"
              in a.json()["message"], a.body)
    check(any(NO_LEADER in a.json()["message"] for a in said), "a sentence")


@real_timeouts
def test_the_majority_is_lost_for_good():
    """Without a majority, reads and writes fail with an explanation.
    --force-new-cluster on a remaining manager keeps the cluster with its
    services, tasks, tokens and workers."""
    with Cluster(managers=3, workers=1) as c:
        left = c.leader()
        w = c.hosts[3]
        create(left, "--mode", "global", "--constraint",
               "node.role==worker")
        left.wait_running("w", 1)
        before, tokens = pids(left), [left.token(r)
                                      for r in ("worker", "manager")]
        cluster = left.ask("GET", "/swarm").json()["ID"]
        lost = [h for h in c.hosts[:3] if h is not left]
        for h in lost:
            h.power_off()
        check_refused(left, ("GET", "/services"), (
            "POST", "/services/create", spec_of("unknown", 0)))
        left.swarm("init", "--force-new-cluster", "--advertise-addr", "eth0")
        check(left.ask("GET", "/swarm").json()["ID"] == cluster, "the same")
        check([left.token(r) for r in ("worker", "manager")] == tokens,
              "the same tokens")
        c.wait_ready([left, w], by=[left])
        c.write(left, "again")
        check(pids(left) == before, "no task was touched")
        for h in lost:
            left.swarm("node", "rm", "--force", h.id)
            shutil.rmtree(h.root)
            os.makedirs(h.root, mode=0o711)
            h.boot()
            h.join(left, "manager")
        c.wait_ready()
        left.kill()
        c.write(lost[0], "without-the-one")
        left.start()
        c.wait_ready()
        check(pids(left) == before, "no task was touched")


@long
@real_timeouts
def test_seven_managers():
    """The cluster works with three of seven managers dead, not with four, and
    works again when one of them returns."""
    with Cluster(managers=7) as c:
        check(len(c.managers()) == 7, c.managers())
        leader = c.leader()
        dead = [leader, *c.followers()[:2]]
        for h in dead:
            h.kill()
        rest = [h for h in c.hosts if h not in dead]
        c.write(rest[0], "four")
        rest[3].kill()
        check_refused(rest[0], ("GET", "/services"))
        rest[3].start()
        c.write(rest[1], "again")
        for h in dead:
            h.start(wait=False)
        c.wait_ready()
        c.wait_converged()
        check(sorted(s["Spec"]["Name"] for s in dead[0].ask(
            "GET", "/services").json()) == ["again", "four"], "what was written")


@real_timeouts
def test_every_daemon_is_restarted():
    """Restarting all daemons one by one, as an upgrade does, interrupts
    neither writes nor tasks. A leader hands over first."""
    with Cluster(managers=3, workers=2) as c:
        m = c.leader()
        create(m, "--replicas", "6")
        m.wait_running("w", 6)
        before = pids(m)
        load = Load(c.hosts[:3], clients=4)
        with load:
            for h in [*c.hosts[3:], *c.followers(), c.leader()]:
                check(h.stop() == 0, "it ends well")
                h.start()
                c.wait_ready()
                check(pids(c.leader()) == before, "no task was touched")
        for m in c.hosts[:3]:
            load.prove(m)
