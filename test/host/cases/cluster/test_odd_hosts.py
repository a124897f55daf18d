"""Hosts that are slow, have a wrong clock, or have the name of another."""
import json
import time

from cluster import Cluster
from machine import Machines
from node import check, check_in, long, real_timeouts, wait_for
from silence import SKEWED


def stall(h, seconds):
    h.pause()
    time.sleep(seconds)
    h.resume()


@long
@real_timeouts
def test_slow_hosts_can_be_given_more_time():
    """Neither a leader nor a worker is given up while it stands still."""
    with Cluster(managers=3, workers=1, init=("--answer-timeout", "20s")) as c:
        leader, worker = c.leader(), c.hosts[3]
        check_in("1s", leader.swarm("update", "--answer-timeout", "10ms", ok=False))
        before = [h.log() for h in c.hosts]
        stall(leader, 8)
        stall(worker, 8)
        c.write(leader, "web")
        news = "".join(h.log()[len(was):] for h, was in zip(c.hosts, before))
        check("new leader" not in news and "is down" not in news, news)
        leader.swarm("update", "--answer-timeout", "1s")
        worker.pause()
        wait_for("it is down", lambda: leader.node(worker)["Status"]["State"] == "down")
        worker.resume()


def cause_of_loss(m, h):
    lines = m.swarm("problems", "--format", "json", ok=None).splitlines()
    return "".join(p["Cause"] for p in map(json.loads, lines)
                   if p["Key"] == f"host-down/{h.id}")


@long
@real_timeouts
def test_a_clock_that_keeps_a_host_out_is_named():
    with Cluster(managers=3, workers=1) as c:
        m, worker = c.leader(), c.hosts[3]
        for h, days, words in ((worker, -215, "7 months behind"),
                               (worker, 215, "7 months ahead of"),
                               (c.followers()[0], -215, "7 months behind")):
            h.stop()
            h.program, logged = SKEWED, len(h.log())
            h.inside("sh", "-c", f"echo {days * 86400} >/run/skew")
            h.start()
            wait_for(f"the problem of {h} says {words}",
                     lambda h=h, words=words: words in cause_of_loss(m, h))
            check_in("check the clock", h.log()[logged:])
            check_in("check the clock", h.info()["Error"])
            if h is worker:
                check_in("check the clock", h.swarm("doctor", ok=False))
            h.inside("rm", "/run/skew")
            c.wait_ready()
            check(not h.info()["Error"], h.info())
        check_in(f"node {worker} has no session, and its clock is 7 months behind",
                 m.log())


@long
@real_timeouts
def test_a_second_host_of_a_name_is_warned_of():
    with Machines() as c:
        first, twin = c.named("first"), c.named("twin")
        laptop = c.laptop()
        twin.sh("hostname first")
        laptop.type("swarm init --node-grace 1m --install first")
        check_in(f"warning: twin: node {first.know().id} is also named first",
                 laptop.type("swarm node add twin"))


@long
@real_timeouts
def test_the_client_waits_for_a_slow_and_a_rebooting_host():
    """ssh has the user's ConnectTimeout. A reboot that is asked for is no error."""
    with Machines() as c:
        first = c.named("first")
        laptop = c.laptop()
        laptop.type("swarm init --install first")
        said = laptop.type("swarm node reboot --all --force")
        check(first.boots == 2 and "Cannot connect" not in said and
              "context create" not in said, said)
        laptop.type("cat >~/.ssh/config", typed=(
            "ProxyCommand sh -c 'sleep 7; exec busybox nc %h %p'\n"))
        check_in("timed out", laptop.type("swarm node ls", 1))
        laptop.type("echo ConnectTimeout 60 >>~/.ssh/config")
        check_in("Ready", laptop.type("swarm node ls"))
