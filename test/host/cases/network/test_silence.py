"""The test of silence: see silence.py. test_silence_blind.py has more faults."""
import itertools
import os
import shutil
import signal
import time

import acme
import data
import silence
from cluster import NET, run
from node import check, real_timeouts, repetitions, soak_only, wait_for
from remedies import follows
from silence import NAME, fault

NETWORK, PROCESSES, HOSTS, OUTSIDE = [], [], [], []
COMMAND = "on HOST: ([^;]*)"
QUIET_S = repetitions("QUIET_S", 120, 1200)


def wall(h, hook, rule, policy="accept"):
    h.inside("nft", "add table inet wall; add chain inet wall it { type filter "
             f"hook {hook} priority 0; policy {policy}; }}; "
             f"add rule inet wall it {rule}")
    yield h
    h.inside("nft", "delete table inet wall")


def sysctl(h, name, value):
    before = h.inside("sysctl", "-n", name).strip()
    h.inside("sysctl", "-w", f"{name}={value}")
    yield h
    h.inside("sysctl", "-w", f"{name}={before}")


def send(h, signal_name, program):
    """A host sees only its own processes."""
    pids = h.inside("pgrep", "-x", program, ok=False).split()
    h.inside("kill", "-" + signal_name, *pids, ok=False)


def stopped(h, program):
    send(h, "STOP", program)
    yield h
    send(h, "CONT", program)


# ---- the network ----

@fault(NETWORK, "firewall of HOST drops connections to TCP port .*443", COMMAND)
def a_firewall_closes_https(s):
    yield from wall(s.holder(), "input", "tcp dport 443 drop")


@fault(NETWORK, "firewall of HOST drops connections to TCP port 8080", COMMAND)
def docker_drops_forwarded_packets(s):
    h = s.holder()
    h.inside("iptables", "-P", "FORWARD", "DROP")
    yield h
    h.inside("sh", "-c", "iptables -P FORWARD ACCEPT && iptables -F FORWARD")


@fault(NETWORK, "VXLAN packets .*HOST", "allow UDP port 4789")
def a_firewall_closes_vxlan(s):
    yield from wall(s.db_host(), "input", "udp dport 4789 drop")


@fault(NETWORK, "host-down: HOST.*its daemon is running", "check its firewall", lapse_s=60)
def a_host_bans_the_leader(s):
    yield from wall(s.c.followers()[0], "input", f"ip saddr {s.c.leader().ip} drop")


@fault(NETWORK, "host-unfit.*HOST.*forward", COMMAND)
def forwarding_is_switched_off(s):
    s.web_host().inside("sysctl", "-w", "net.ipv4.ip_forward=1")  # so that 0 is a change
    yield from sysctl(s.web_host(), "net.ipv4.ip_forward", 0)


@fault(NETWORK, "HOST has lost its default route", COMMAND)
def the_default_route_is_lost(s):
    h = s.holder()
    h.inside("ip", "route", "del", "default")
    yield h
    h.inside("ip", "route", "replace", "default", "via", NET + "254")


@fault(NETWORK, "large packets .*HOST", "repair the network")
def a_switch_has_a_small_mtu(s):
    h = s.db_host()
    run("ip", "link", "set", f"sw-{h}", "mtu", "1300")
    yield h
    run("ip", "link", "set", f"sw-{h}", "mtu", "1500")


@fault(NETWORK, "HOST", "HOST")
def the_rules_are_flushed(s):
    h = s.web_host()
    h.inside("nft", "flush ruleset")
    yield h


@fault(NETWORK, "host-down.*HOST", "start the host")
def a_cable_is_pulled(s):
    h = s.holder()
    run("ip", "link", "set", f"sw-{h}", "down")
    yield h
    run("ip", "link", "set", f"sw-{h}", "up")


# ---- processes ----

@fault(PROCESSES, "proxy-failing.*HOST.*hangs", "swarm logs")
def haproxy_is_stopped(s):
    yield from stopped(s.holder(), "haproxy")


@fault(PROCESSES, "shop_web.* on HOST has been suspended", COMMAND)
def a_web_server_is_stopped(s):
    yield from stopped(s.web_host(), "python3")


@fault(PROCESSES, "shop_db.* on HOST has been suspended", COMMAND)
def the_database_is_stopped(s):
    yield from stopped(s.db_host(), "postgres")


@fault(PROCESSES, "shop_db", "shop_db")
def the_database_is_killed(s):
    h = s.db_host()
    send(h, "KILL", "postgres")
    yield h


@fault(PROCESSES, "host-down.*HOST", "its daemon")
def the_leaders_daemon_is_stopped(s):
    h = s.c.leader()
    h.pause()
    yield h
    h.resume()


@fault(PROCESSES, "host-unfit.*HOST.*runc", "Install")
def the_runtime_is_removed(s):
    h, runc = s.web_host(), shutil.which("runc")
    h.inside("mount", "--bind", "/dev/null", runc)
    send(h, "KILL", "python3")
    yield h
    h.inside("umount", runc)


# ---- disks and clocks ----

@fault(HOSTS, "disk-(nearly-)?full.*HOST", "swarm df")
def the_databases_disk_fills(s):
    h = s.db_host()
    run("fallocate", "-l", "8G", h.root + "/ballast", ok=False)
    yield h
    os.remove(h.root + "/ballast")


@fault(HOSTS, "(disk-failed|host-down|standby-too-old).*HOST", "disk", lapse_s=100)
def the_standbys_disk_hangs(s):
    h = s.standby_host()
    h.disk.hang()
    yield h
    h.disk.resume()


@fault(HOSTS, "host-down.*HOST", "start the host")
def the_databases_host_loses_power(s):
    h = s.db_host()
    h.power_off()
    yield h
    h.boot()
    s.c.wait_ready()


@fault(HOSTS, "clock-wrong.*HOST", "time service", lapse_s=60)
def a_clock_jumps_an_hour_ahead(s):
    yield from s.skew(lambda: s.c.followers()[0], 3600)


# ---- what the cluster depends on ----

@fault(OUTSIDE, "backup-failed.*(refused|not respond)",
       "swarm (?:volume )?backup", lapse_s=300)
def the_bucket_is_down(s):
    s.bucket.stop()
    yield None
    s.bucket.start()


@fault(OUTSIDE, "backup-failed.*(ignature|Access|credentials)",
       "swarm (?:volume )?backup", lapse_s=300)
def the_buckets_key_is_changed(s):
    s.bucket.start("another-key")
    yield None
    s.bucket.start()


@fault(OUTSIDE, "cert-not-renewed.*the CA at .* silent", "cert renew", lapse_s=120)
def the_ca_hangs(s):
    s.ca.process.send_signal(signal.SIGSTOP)
    s.swarm("cert", "renew", "--detach", NAME)
    yield None
    s.ca.process.send_signal(signal.SIGCONT)
    s.swarm("cert", "renew", NAME)


@fault(OUTSIDE, "cert-not-renewed.*10.9.0.99", "cert renew", lapse_s=120)
def the_name_points_elsewhere(s):
    s.zone.records[NAME, acme.A] = NET + "99"
    s.ca.renew_in_vain(s.swarm, NAME)
    yield None
    s.zone.records[NAME, acme.A] = silence.ADDRESS
    s.swarm("cert", "renew", NAME)


@soak_only
@follows("port-blocked", "overlay-broken")
@real_timeouts
def test_faults_of_the_network():
    silence.try_faults(NETWORK)


@soak_only
@follows("proxy-failing", "task-stopped", "host-unfit")
@real_timeouts
def test_faults_of_processes():
    silence.try_faults(PROCESSES)


@soak_only
@follows("clock-wrong")
@real_timeouts
def test_faults_of_disks_and_clocks():
    silence.try_faults(HOSTS)


@soak_only
@real_timeouts
def test_faults_of_the_bucket_and_the_ca():
    silence.try_faults(OUTSIDE)


@soak_only
@real_timeouts
def test_everyday_work_sends_no_notification():
    with silence.shop() as s:
        end, hosts = time.monotonic() + QUIET_S, itertools.cycle(s.c.hosts)
        for release in itertools.takewhile(lambda _: time.monotonic() < end,
                                           itertools.count(1)):
            h = next(hosts)
            s.deploy(release)
            s.swarm("volume", "backup", "shop_data")
            s.swarm("node", "drain", h.name)
            s.swarm("backup", "create")
            s.swarm("node", "activate", h.name)
            wait_for("the standby is back", lambda since=time.time(): data.standby(
                s.c, "shop_data", since))
        s.wait_well()
        print(f"# {release} rounds")
        check(not s.notifications(), s.notifications())
        s.swarm("notify", "test", "ops")
        check(len(s.receiver.asked) == 1, "the receiver hears nothing")
