"""A cluster of the last release runs real applications while it is upgraded."""
import http.client
import itertools
import threading
import time

import application
import firewalls
import life
import net
import releases
from app_hosts import AppHosts
from node import check, long, real_timeouts, wait_for

APPLICATIONS = "miniflux", "prometheus", "radicale"  # etc/deps.sh builds their images
LOAD_PAUSE_S = 0.1
# The published ports of Prometheus and Radicale. In the last release, both bypass the firewall.
ADMITTED, NOT_ADMITTED = 9090, 5232
FIREWALL = f"""add table inet wall
add chain inet wall input {{ type filter hook input priority 0; }}
add rule inet wall input ct state established,related accept
add rule inet wall input tcp dport {{ 80, 443, {ADMITTED} }} accept
add rule inet wall input ip saddr {firewalls.VISITOR} drop"""


class PublicVisitor(threading.Thread):
    """Calls both published ports of each host from a public address."""

    def __init__(self, hosts):
        super().__init__(daemon=True)
        self.targets = [(h.ip, port) for h in hosts for port in (ADMITTED, NOT_ADMITTED)]
        self.done, self.answers, self.failures = threading.Event(), 0, []

    def run(self):
        for target in itertools.cycle(self.targets):
            if self.done.wait(LOAD_PAUSE_S):
                return
            connection = http.client.HTTPConnection(*target, timeout=30, source_address=(firewalls.VISITOR, 0))
            try:
                connection.request("GET", "/")
                status = connection.getresponse().status
                if status >= 500:
                    raise http.client.HTTPException(status)
                self.answers += 1
            except (OSError, http.client.HTTPException) as e:
                self.failures.append((target, e))
            finally:
                connection.close()


def accepts(host, port):
    with net.socket_in(None, source=firewalls.VISITOR, seconds=5) as s:
        return s.connect_ex((host.ip, port)) == 0


def containers(one):
    """Returns the process of each task that runs or should run, the proxies included."""
    tasks = {t["ID"]: t["Status"]["ContainerStatus"]["PID"] for t in one.ask("/tasks")
             if "running" in (t["DesiredState"], t["Status"]["State"])}
    return tasks, [host.supervisors() for host in one.members]


def write_more(lives):
    counts = [len(one.visitor.confirmed) for one in lives]
    wait_for("each visitor writes 50 times", lambda: all(
        len(one.visitor.confirmed) >= count + 50 for one, count in zip(lives, counts)))


@long
@real_timeouts
def test_no_request_fails_no_write_is_lost_and_no_task_is_replaced():
    """The applications have routes and automatic failover, and the hosts have a firewall. Visitors
    use all hosts, from before swarm upgrade until after swarm upgrade finish."""
    apps, old = [application.load(name) for name in APPLICATIONS], releases.program(releases.LAST)
    for app in apps:
        life.require(app)
        app.host = app.name + ".test"
    with life.open_log("upgrade") as log, AppHosts() as c:
        laptop = life.boot(c)
        laptop.sh('install "$1" /usr/local/bin/swarm', old)
        lives = [life.Life(laptop, app, log) for app in apps]
        first, user = lives[0], lives[0].user
        first.create_cluster()
        for one in lives:
            for step in one.install, one.route, one.protect:
                step()

        def versions():
            return {n["Description"]["Engine"]["EngineVersion"] for n in first.ask("/nodes")}
        check(versions() == {releases.LAST}, "it does not start with the last release")
        firewalls.connect_visitor(*first.members)
        for host in first.members:
            host.inside("nft", FIREWALL)
        for one in lives:
            one.visitor.pause_s = LOAD_PAUSE_S
        write_more(lives)
        first.wait_until_well()
        before, began_at = containers(first), time.time()
        for one in lives:
            one.visitor.failures.clear()
        public = PublicVisitor(first.members)
        public.start()

        user.type("sudo -S install ../swarm /usr/local/bin/swarm")
        user.type("swarm upgrade --accept-changes ../swarm")
        write_more(lives)
        user.type("swarm upgrade finish --accept-changes")
        write_more(lives)

        check(len(versions()) == 1 and releases.LAST not in versions(), "a host is not upgraded")
        public.done.set()
        public.join()
        check(public.answers > len(public.targets) and not public.failures, f"published ports: {public.failures[:9]}")
        for one in lives:
            one.visitor.done.set()
            one.visitor.join()
            check(not one.visitor.failures, f"{one.app.name}: {one.visitor.failures[:9]}")
            one.check_application()
            one.wait_until_well()
        user.type('swarm update --firewall-bypass ""')
        for host in first.members:
            wait_for("the firewall closes the port", lambda: not accepts(host, NOT_ADMITTED))
            check(accepts(host, ADMITTED), f"{host} has closed the port that its firewall admits")
        check(containers(first) == before, "a task was replaced")
        print("#", sum(w.sent_at > began_at for one in lives for w in one.visitor.confirmed),
              f"writes in {time.time() - began_at:.0f} s")
