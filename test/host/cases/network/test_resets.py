"""Idle connections of a lost task are reset at their surviving end."""
import contextlib
import select
import socket
import time

import net
from cluster import Cluster
from node import Failed, check, in_time, long, timed, wait_for

PORT = 9000
RESET_S = 5


class Lines(contextlib.ExitStack):
    """Has the surviving ends of idle connections. Those in doomed lead to the worker."""

    def __init__(self, c):
        super().__init__()
        self.c, self.doomed, self.safe, self.listeners = c, {}, {}, {}

    def listen(self, task):
        s = self.enter_context(net.socket_in(task.ns, family=socket.AF_INET6, seconds=10))
        s.bind(("::", PORT))
        s.listen()
        self.listeners[s] = task

    def connect(self, ns, ip, port=PORT):
        """Returns the client's socket, the server's socket and the server's task."""
        client = self.enter_context(net.socket_in(ns, seconds=10))
        client.connect((ip, port))
        listener = select.select(list(self.listeners), [], [], 10)[0][0]
        return client, self.enter_context(listener.accept()[0]), self.listeners[listener]

    def open(self):
        m = self.c.hosts[0]
        net.overlay(m, "web")
        for name, role in ("near", "manager"), ("far", "worker"):
            m.create("--name", name, "--network", "web", "--constraint", f"node.role=={role}",
                     *(["-p", f"9100:{PORT}"] if name == "far" else []), "swarm/whoami")
        near, far = (net.tasks(self.c, name, 1)[0] for name in ("near", "far"))
        near_vip, far_vip = (net.vip(m, name, "web") for name in ("near", "far"))
        wait_for("both answer", lambda: net.reaches(near.ns, far_vip) and net.reaches(far.ns, near_vip))
        self.listen(near)
        self.listen(far)
        self.doomed = {"a client of the service": self.connect(near.ns, far_vip)[0],
                       "a client of the task": self.connect(near.ns, far.ips["web"])[0],
                       "a server behind its service": self.connect(far.ns, near_vip)[1],
                       "a server": self.connect(far.ns, near.ips["web"])[1],
                       "a client of the published port": self.connect(None, m.ip, 9100)[0]}
        self.safe["a local client"], self.safe["a local server"], _ = self.connect(near.ns, near_vip)
        return near, far

    def add_replicas(self, near):
        """Only the connections to the lost replica of a service may be reset."""
        m = self.c.hosts[0]
        m.create("--name", "both", "--network", "web", "--mode", "global", "-p", f"9200:{PORT}",
                 "swarm/whoami", wait=False)
        for task in net.tasks(self.c, "both", 2):
            self.listen(task)
        for way in (near.ns, net.vip(m, "both", "web"), PORT), (None, m.ip, 9200):
            reached = set()

            def has_reached_both(way=way, reached=reached):
                with contextlib.suppress(ConnectionRefusedError):
                    client, _, task = self.connect(*way)
                    (self.safe if task.host is m else self.doomed)[
                        f"a client of {way[1:]} on {task.host}"] = client
                    reached.add(task.host)
                return len(reached) == 2
            wait_for("both replicas have a client", has_reached_both)

    def check_resets(self):
        began = time.monotonic()
        with contextlib.suppress(Failed):
            wait_for("all are reset", lambda: ended(self.doomed) == set(self.doomed), 10 * RESET_S)
        took = time.monotonic() - began
        check(ended(self.doomed) == set(self.doomed), f"hang: {set(self.doomed) - ended(self.doomed)}")
        print(f"# reset after {took:.1f} s")
        check(in_time(took, RESET_S), f"{took:.1f} s")
        check(not ended(self.safe), f"also reset: {ended(self.safe)}")


def ended(sockets):
    return {name for name, s in sockets.items() if select.select([s], [], [], 0)[0]}


def is_given_up(m, task):
    return task.id not in {t["ID"] for t in m.live("far")}


def resets(c):
    m, w = c.hosts
    m.swarm("update", "--node-grace", "10m")
    with Lines(c) as lines:
        near, far = lines.open()
        c.cut([m], [w])
        wait_for("the worker is down", lambda: m.node(w)["Status"]["State"] == "down", 120)
        time.sleep(RESET_S)
        c.heal()
        c.wait_ready()
        check(not ended({**lines.doomed, **lines.safe}), "a partition has reset connections")
        lines.add_replicas(near)
        w.power_off()
        wait_for("the worker is down", lambda: m.node(w)["Status"]["State"] == "down", 120)
        m.swarm("update", "--node-grace", "2s")
        wait_for("its task is declared lost", lambda: is_given_up(m, far))
        lines.check_resets()


@long
@timed
def test_a_lost_task_is_reset_but_a_partition_resets_nothing():
    with Cluster(1, 1) as c:
        resets(c)


@timed
def test_a_host_that_reboots_within_its_grace_period():
    """No task is declared lost: the host reports that they have ended."""
    with Cluster(1, 1) as c, Lines(c) as lines:
        m, w = c.hosts
        m.swarm("update", "--node-grace", "10m")
        _, far = lines.open()
        w.power_off()
        w.boot()
        wait_for("its task is replaced", lambda: is_given_up(m, far))
        lines.check_resets()
