"""The test of silence: faults that were chosen without knowledge of the checks."""
import contextlib
import errno
import itertools
import os
import shutil
import subprocess

import backups
import data
import silence
from cluster import BRIDGE, NET, die_with_parent, port_open, run
from node import check, check_in, real_timeouts, soak_only, wait_for
from remedies import follows
from silence import ADDRESS, NAME, VISITOR, fault
from test_silence import COMMAND, send, sysctl, wall

SETTINGS, NETWORK, PROCESSES, HOSTS, OUTSIDE = [], [], [], [], []
HOST = r"\bHOST\b"
FIREWALL = "firewall|nftables|iptables|netfilter|table inet"


def says(*patterns):
    """Returns a pattern for a text that has all of these, in any order."""
    return "(?is)" + "".join(f"(?=.*(?:{p}))" for p in patterns)


def early_rule(h, kind, priority, rule):
    """Applies the rule to packets that arrive at eth0, before they are routed."""
    h.inside("nft", "add table inet old; add chain inet old it { "
             f"type {kind} hook prerouting priority {priority}; }}; "
             f"add rule inet old it iifname eth0 {rule}")
    yield h
    h.inside("nft", "delete table inet old")


@contextlib.contextmanager
def switch_drops(hosts, match):
    """The switch drops the matching packets that these hosts send."""
    run("nft", "add table netdev switch; " + "; ".join(
        f"add chain netdev switch {h} {{ type filter hook ingress "
        f'device "sw-{h}" priority 0; }}; add rule netdev switch {h} {match} drop'
        for h in hosts))
    yield
    run("nft", "delete table netdev switch")


@contextlib.contextmanager
def running(*argv):
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL,
                          preexec_fn=die_with_parent) as process:
        try:
            yield process
        finally:
            process.kill()


# ---- firewalls and sysctls ----

@fault(SETTINGS, says(HOST, FIREWALL + r"|redirect|\bD?NAT\b|8443"), COMMAND)
def an_old_rule_redirects_https(s):
    """A restored NAT rule on the host redirects port 443 to the closed port 8443."""
    yield from early_rule(s.holder(), "nat", -150, "tcp dport 443 redirect to :8443")


@fault(SETTINGS, says(HOST, FIREWALL + "|notrack|conntrack|track(ed|ing)"), COMMAND)
def connection_tracking_is_switched_off(s):
    """A notrack rule on the host exempts incoming packets from NAT."""
    yield from early_rule(s.holder(), "filter", -300, "notrack")


@fault(SETTINGS, says(HOST, FIREWALL + "|packets|(not|n't) (reach|arrive)|unreach"),
       "swarm doctor")
def fail2ban_bans_another_host(s):
    """The firewall of the database's host drops all packets of one web host."""
    yield from wall(s.db_host(), "input", f"ip saddr {s.web_host().ip} drop")


@fault(SETTINGS, says(HOST, FIREWALL + r"|198\.51\.100"), "firewall of HOST")
def a_blocklist_has_the_visitors_network(s):
    """The host's firewall drops all packets from the visitors' network."""
    yield from wall(s.holder(), "prerouting", f"ip saddr {VISITOR}/24 drop")


@fault(SETTINGS, says(HOST, "forward"), COMMAND)
def one_interface_stops_forwarding(s):
    """net.ipv4.conf.eth0.forwarding is 0 on the host, while ip_forward is still 1."""
    s.holder().inside("sysctl", "-w", "net.ipv4.ip_forward=1")
    yield from sysctl(s.holder(), "net.ipv4.conf.eth0.forwarding", 0)


@fault(SETTINGS, says(HOST, "port.range|(local|source|ephemeral|free) ports?|"
                      "assign requested address|EADDRNOTAVAIL"), COMMAND)
def the_local_ports_run_out(s):
    """net.ipv4.ip_local_port_range leaves the host two ports for its connections."""
    yield from sysctl(s.holder(), "net.ipv4.ip_local_port_range", "60000 60001")


# ---- routes, links and addresses ----

@fault(NETWORK, says(HOST, r"tun0|VPN|gateway|routing|default route|[08]\.0\.0\.0/1|"
                     "route (to|for|via)"), "route on HOST")
def a_dead_vpn_takes_the_replies(s):
    """A VPN's two /1 routes override the host's default route, and tun0 is dead."""
    h = s.holder()
    h.inside("sh", "-c", "ip tuntap add tun0 mode tun && ip link set tun0 up && "
             "ip route add 0.0.0.0/1 dev tun0 && ip route add 128.0.0.0/1 dev tun0")
    yield h
    h.inside("ip", "link", "del", "tun0")


@fault(NETWORK, says(HOST, "MTU|(large|big) packets|fragment"), "MTU")
def dhcp_lowers_the_mtu(s):
    """The MTU of the host's eth0 falls to 1280, while the others keep 1500."""
    h = s.db_host()
    h.inside("ip", "link", "set", "eth0", "mtu", "1280")
    yield h
    h.inside("ip", "link", "set", "eth0", "mtu", "1500")


@fault(NETWORK, says(HOST, r"10\.9\.0\.77|address.*(changed|gone|lost|no longer)|"
                     "(lost|no longer|not have|new|another|lacks).*address"),
       "restore that address")
def dhcp_changes_the_address_of_a_host(s):
    """The host has 10.9.0.77 instead of the address with which it joined."""
    h = s.db_host()
    before = h.ip
    h.renumber(NET + "77")
    yield h
    h.renumber(before)


@fault(NETWORK, says(HOST, r"(?<!on-)\bloss|lossy|packets|unreliable|unstable|flap"),
       "bad cable")
def a_bad_cable_loses_packets(s):
    """The link of the database's host loses 40% of the packets that it sends."""
    h = s.db_host()
    # BBR takes the loss for a rate limit, and slows a backup for minutes after its end.
    h.inside("sysctl", "-w", "net.ipv4.tcp_congestion_control=reno")
    backups.wait_for_current_jobs(h)
    with switch_drops([h], "numgen random mod 100 < 40"):
        yield h


@fault(NETWORK, says(ADDRESS, r"conflict|duplicate|in use|\bARP\b|02:09:00:00:00:63|"
                     "(other|foreign) (machine|host|device|computer)"), "address")
def another_machine_takes_the_floating_address(s):
    """A machine outside the cluster has the floating address too, and announces it."""
    with running("unshare", "-n", "sh", "-c", "echo up; exec sleep infinity") as other:
        check(other.stdout.readline() == b"up\n", "the other machine does not boot")
        run("ip", "link", "add", "sw-other", "type", "veth", "peer", "name", "eth0",
            "address", "02:09:00:00:00:63", "netns", str(other.pid))
        run("ip", "link", "set", "sw-other", "master", BRIDGE, "up")
        run("nsenter", "-t", str(other.pid), "-n", "sh", "-c",
            f"ip addr add {ADDRESS}/24 dev eth0 && ip link set eth0 up && "
            f"ip route add default via {NET}254")
        run("ip", "neigh", "replace", ADDRESS, "lladdr", "02:09:00:00:00:63",
            "dev", BRIDGE, "nud", "stale")
        yield None
        run("ip", "link", "del", "sw-other")
    run("ip", "neigh", "flush", "to", ADDRESS, "dev", BRIDGE)


@fault(NETWORK, says(ADDRESS + "|floating address",
                     "spoof|provider|switch|filter|drop|reach|answer|arrive"),
       "ask your provider to allow")
def the_provider_filters_the_floating_address(s):
    """The provider's anti-spoofing filter drops packets from the floating address."""
    with switch_drops(s.c.hosts, f"ip saddr {ADDRESS}"):
        yield None


# ---- processes ----

@fault(PROCESSES, says(HOST, r"\b443\b", "in use|taken|occupied|bind|python|"
                   "(another|other) (program|process|server)"), "stop that program")
def another_web_server_starts_first(s):
    """After a reboot of the host, another program listens on port 443."""
    h, empty = s.web_host(), s.c.dir + "/www"
    os.mkdir(empty)
    h.power_off()
    h.boot(wait=False)
    h.pause()
    with running("nsenter", "-t", str(h.inner), "-n", "python3", "-m", "http.server",
                 "-b", "0.0.0.0", "-d", empty, "443"):
        wait_for("the other server listens", lambda: port_open(h.ip, 443))
        h.resume()
        wait_for(f"{h} answers", h.answers)
        s.c.wait_ready()
        yield h
    os.rmdir(empty)


@fault(PROCESSES, says(HOST, "daemon|host-down"), "its daemon")
def the_holders_daemon_is_killed(s):
    """The daemon of the host with the floating address is killed, and stays dead."""
    h = s.holder()
    h.kill()
    yield h
    h.start()
    s.c.wait_ready()


@fault(PROCESSES, says(HOST, "libseccomp"), "libraries again")
def an_upgrade_breaks_the_runtime(s):
    """The host's runc lacks a shared library, so the database cannot restart."""
    h, runc, broken = s.db_host(), shutil.which("runc"), s.c.dir + "/broken"
    with open(broken, "w") as f:
        f.write('#!/bin/sh\necho "$0: error while loading shared libraries: '
                'libseccomp.so.2: cannot open shared object file" >&2\nexit 127\n')
    os.chmod(broken, 0o755)
    h.inside("mount", "--bind", broken, runc)
    send(h, "KILL", "postgres")
    yield h
    h.inside("umount", "-l", runc)
    os.remove(broken)


# ---- disks and clocks ----

@fault(HOSTS, says(HOST, "disk|file ?system|I/O|input/output|read-only"),
       "repair the disk")
def the_databases_disk_dies(s):
    """The disk of the database's host fails with I/O errors; the host stays up."""
    h = s.db_host()
    h.disk.die()
    yield h
    h.power_off()
    h.boot()
    s.c.wait_ready()


@fault(HOSTS, says(HOST, "inode|(many|more|number of) files"), "df -i")
def small_files_use_all_inodes(s):
    """The disk of the database's host has free space, but no free inode."""
    h = s.db_host()
    spool = h.root + "/spool"
    os.mkdir(spool)
    try:
        for number in itertools.count():
            os.mknod(f"{spool}/{number}")
    except OSError as e:
        check(e.errno == errno.ENOSPC, e)
    yield h
    shutil.rmtree(spool)


@fault(HOSTS, "shop_db.1 keeps failing",
       "service logs shop_db")
def root_takes_the_databases_directory(s):
    """A chown gives the volume's directory to root, so PostgreSQL cannot enter it.
    Only its log says so, and a problem quotes no log."""
    h = s.db_host()
    fd = os.open(data.path(h, "shop_data"), os.O_RDONLY)
    before = os.fstat(fd)
    os.fchown(fd, 0, 0)
    yield h
    os.fchown(fd, before.st_uid, before.st_gid)
    os.close(fd)
    check_in("Permission denied", s.swarm("service", "logs", "shop_db", stderr=True))


@fault(HOSTS, says(HOST, r"clock|\bNTP\b|system time"), "time service", lapse_s=60)
def the_leaders_clock_falls_a_month_behind(s):
    """The leader's clock is 30 days behind, before the start of all certificates."""
    yield from s.skew(s.c.leader, -30 * 86400)


# ---- what the cluster depends on ----

@fault(OUTSIDE, says("backup", r"space|\bfull|quota|internal.?(server )?error|\b500\b"),
       "swarm (?:volume )?backup", lapse_s=300)
def the_bucket_is_full(s):
    """The bucket's disk is full: reads work, and each upload fails."""
    ballast = s.bucket.dir + "/ballast"
    s.bucket.leave_free(32 << 20)
    run("dd", "if=/dev/zero", "of=" + ballast, "bs=1M", "count=1024", ok=False)
    yield None
    os.remove(ballast)
    run("mount", "-o", "remount,size=1g", s.bucket.dir)
    s.bucket.start()


@fault(OUTSIDE, says("backup", r"not exist|no such|missing|\bgone|\blost|empty|deleted|"
                     "vanished|no repository|not found|config file"),
       "swarm (?:volume )?backup", lapse_s=300)
def a_lifecycle_rule_empties_the_bucket(s):
    """All objects in the bucket are deleted, and with them all earlier backups."""
    bucket, kept = s.bucket.dir + "/bucket", s.c.dir + "/kept"
    s.bucket.stop()
    shutil.move(bucket, kept)
    os.mkdir(bucket)
    s.bucket.start()
    yield None
    s.bucket.stop()
    # A backup that was under way has ended in the empty bucket. Without its files, the
    # target would be reverted.
    shutil.copytree(bucket, kept, dirs_exist_ok=True)
    shutil.rmtree(bucket)
    shutil.move(kept, bucket)
    s.bucket.start()
    # The next retry may be minutes away. A volume's backup that was under way has seen
    # its repository damaged, and needs one, too.
    s.swarm("backup", "create", "--all")


@fault(OUTSIDE, says("cert", r"port 80\b|:80\b|firewall|http://shop"),
       "cert renew", lapse_s=120)
def the_provider_closes_port_80(s):
    """The provider's firewall blocks port 80, so the CA cannot validate the name."""
    with switch_drops(s.c.hosts, "tcp sport 80"):
        s.ca.renew_in_vain(s.swarm, NAME)
        yield None
    s.swarm("cert", "renew", NAME)


@soak_only
@real_timeouts
def test_faults_of_firewalls_and_sysctls():
    silence.try_faults(SETTINGS)


@soak_only
@follows("visitors-lost")
@real_timeouts
def test_faults_of_routes_links_and_addresses():
    silence.try_faults(NETWORK)


@soak_only
@real_timeouts
def test_faults_of_processes():
    silence.try_faults(PROCESSES)


@soak_only
@real_timeouts
def test_faults_of_disks_and_clocks():
    silence.try_faults(HOSTS)


@soak_only
@real_timeouts
def test_faults_of_the_bucket_and_the_ca():
    silence.try_faults(OUTSIDE)
