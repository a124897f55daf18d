"""swarm status agrees with a visitor: see agreement.py.

A model chose the first twelve faults from the manual alone, before it had read any code
or test. It chose the others with knowledge of the code."""
import contextlib
import os
import socket

import agreement
import net
import provider
from agreement import NOBODY, ONE, STEADY, VISITOR, Fault
from cluster import run
from node import Meanwhile, long, real_timeouts
from test_silence import send


def firewall(hosts, hook, rule, kind="filter"):
    for h in hosts:
        h.inside("nft", f"add table ip wall; add chain ip wall it {{ type {kind} hook {hook} "
                 f"priority 0; }}; add rule ip wall it {rule}")
    yield
    for h in hosts:
        h.inside("nft", "delete table ip wall")


def mood(s, *which):
    s.set_mood(*which)
    yield
    s.set_mood(None, *which[1:])


def without_daemons(*hosts):
    for h in hosts:
        h.kill()
    yield
    for h in hosts:
        h.start()


class Every(Meanwhile):
    def __init__(self, seconds, action):
        super().__init__()
        self.seconds, self.action = seconds, action

    def run(self):
        self.action()
        while not self.done.wait(self.seconds):
            self.action()


# ---- chosen from the manual alone ----

def a_daemon_is_suspended(s):
    h = s.follower()
    h.pause()
    yield
    h.resume()


def the_quorum_is_lost(s):
    s.asked = s.follower()
    yield from without_daemons(*(h for h in s.c.hosts if h is not s.asked))


def a_daemon_and_its_proxy_are_killed(s):
    h = s.follower()
    h.kill()
    send(h, "KILL", "haproxy")
    yield
    h.start()


def each_proxy_of_a_host_is_suspended(s):
    h = s.follower()
    with Every(1, lambda: send(h, "STOP", "haproxy")):
        yield
    send(h, "CONT", "haproxy")


def a_host_closes_https_to_outsiders(s):
    yield from firewall([s.follower()], "input",
                        f"iifname != lo ip saddr != {provider.PUBLIC}0/24 tcp dport 443 drop")


def a_host_loses_large_packets_to_visitors(s):
    yield from firewall([s.follower()], "output",
                        f"ip daddr {VISITOR} tcp sport 443 meta length > 576 drop")


def a_stale_rule_diverts_https(s):
    def hang_up():
        with contextlib.suppress(TimeoutError):
            other.accept()[0].close()

    h = s.follower()
    with net.socket_in(net.ns_of(h), socket.SOCK_STREAM, seconds=1) as other:
        other.bind(("", 8443))
        other.listen()
        with Every(0, hang_up):
            yield from firewall([h], "prerouting", "iifname eth0 tcp dport 443 redirect to 8443",
                                "nat")


def a_host_cannot_reach_the_only_replica(s):
    s.deploy(replicas=1)
    h, home = s.follower(has_replica=False), s.web_hosts()[0]
    provider.block(f"ip saddr {{ {h.ip}, {home.ip} }} ip daddr {{ {h.ip}, {home.ip} }} "
                   "udp dport 4789")
    yield
    provider.block()


def a_disk_fills_up(s):
    h = s.follower()
    run("fallocate", "-l", "8G", h.root + "/ballast", ok=False)
    yield
    os.remove(h.root + "/ballast")


def every_replica_answers_500(s):
    yield from mood(s, 500)


def every_page_hangs(s):
    yield from mood(s, "hang")


def a_burst_of_errors_passes(s):
    s.set_mood(500)
    with Every(1, s.visit) as burst:
        burst.done.wait(35)
    s.set_mood(None)
    yield


# ---- chosen with knowledge of the code ----

def the_leaders_daemon_is_killed(s):
    leader, s.asked = s.c.leader(), s.follower()
    yield from without_daemons(leader)


def a_proxy_without_a_daemon_misses_a_release(s):
    s.deploy(replicas=1)
    h = s.follower(has_replica=False)
    h.kill()
    s.deploy(replicas=1, release=1, ok=None)
    yield
    h.start()


def a_cable_is_pulled(s):
    h = s.follower()
    h.unplug()
    yield
    run("ip", "link", "set", f"sw-{h}", "up")


def a_host_closes_https(s):
    yield from firewall([s.follower()], "input", "iifname != lo tcp dport 443 drop")


def all_hosts_close_https(s):
    yield from firewall(s.c.hosts, "input", "iifname != lo tcp dport 443 drop")


def all_hosts_admit_only_a_cdn(s):
    yield from firewall(s.c.hosts, "input",
                        f"iifname != lo ip saddr != {VISITOR} tcp dport {{ 80, 443 }} drop")


def the_hosts_cannot_visit_each_other(_):
    provider.block("tcp dport { 80, 443 }")
    yield
    provider.block()


def a_disk_hangs(s):
    h = s.follower()
    h.disk.hang()
    yield
    h.disk.resume()


def every_replica_exits_with_0(s):
    yield from mood(s, "exit")
    s.asked.swarm("service", "update", "--force", "shop_web")


def every_replica_is_suspended(s):
    for h in s.c.hosts:
        send(h, "STOP", "python3")
    yield
    for h in s.c.hosts:
        send(h, "CONT", "python3")


def one_replica_answers_500(s):
    yield from mood(s, 500, s.web_hosts()[0])


def a_release_answers_500(s):
    s.deploy(status=500, ok=None)
    yield
    s.deploy()


# Each row is a test with its own cluster. A fault that costs a host its record or
# changes the shop is the last of its row, because a record returns only after a minute.
FAULTS = {
    "errors": [Fault(every_replica_answers_500, ONE, harms=True),
               Fault(a_daemon_is_suspended, NOBODY, harms=False)],
    "quorum": [Fault(every_page_hangs, STEADY, harms=True),
               Fault(the_quorum_is_lost, NOBODY, harms=False, has_quorum=False)],
    "burst": [Fault(a_burst_of_errors_passes, NOBODY, harms=False),
              Fault(a_daemon_and_its_proxy_are_killed, NOBODY, harms=True)],
    "proxy": [Fault(a_disk_fills_up, STEADY, harms=False),
              Fault(each_proxy_of_a_host_is_suspended, NOBODY, harms=True)],
    "outsiders": [Fault(the_hosts_cannot_visit_each_other, NOBODY, harms=False),
                  Fault(a_host_closes_https_to_outsiders, STEADY, harms=True)],
    "packets": [Fault(one_replica_answers_500, STEADY, harms=True),
                Fault(a_host_loses_large_packets_to_visitors, STEADY, harms=True)],
    "diversion": [Fault(every_replica_exits_with_0, NOBODY, harms=True),
                  Fault(a_stale_rule_diverts_https, NOBODY, harms=True)],
    "overlay": [Fault(every_replica_is_suspended, NOBODY, harms=True),
                Fault(a_host_cannot_reach_the_only_replica, NOBODY, harms=True)],
    "leader": [Fault(a_release_answers_500, NOBODY, harms=False),
               Fault(the_leaders_daemon_is_killed, STEADY, harms=False)],
    "release": [Fault(all_hosts_admit_only_a_cdn, STEADY, harms=False),
                Fault(a_proxy_without_a_daemon_misses_a_release, NOBODY, harms=True)],
    "cable": [Fault(all_hosts_close_https, STEADY, harms=True),
              Fault(a_cable_is_pulled, NOBODY, harms=True)],
    "disk": [Fault(a_disk_hangs, STEADY, harms=False),
             Fault(a_host_closes_https, NOBODY, harms=True)],
}


def make_test(faults):
    return long(real_timeouts(lambda: agreement.try_faults(faults)))


globals().update({"test_" + name: make_test(faults) for name, faults in FAULTS.items()})
