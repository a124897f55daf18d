"""The life of a cluster on three hosts with their own kernels: host1 has ufw on,
host2 runs Docker, and host3 has firewalld on. Each test continues with what those
before it have left. The user types on the laptop, and calls from there."""
import atexit
import functools
import re
import time
import types

import archives
import guide
import routes
from guest import Guests
from node import REPO, Gone, check, check_in, wait_for
from rollouts import build_of, other_build

# Emulated hosts are slow.
INIT = "swarm init --answer-timeout 30s --node-grace 10m --open-firewall"
APP = "localhost/app:1"


@functools.cache
def cluster():
    c = Guests("host1", "host2", "host3").__enter__()
    atexit.register(c.end)
    return c


def step(test):
    @functools.wraps(test)
    def with_cluster():
        c = cluster()
        try:
            test(c, *c.guests)
        except Exception:
            c.report()
            raise
    return with_cluster


def soon(what, fn):
    """Waits without keeping the guests busy."""
    def slowly():
        time.sleep(3)
        return fn()
    return wait_for(what, slowly)


def problems(c):
    return c.me.type("swarm problems || :")


def all_is_well(c):
    def answer():
        said = problems(c)
        if said != "No problems.\n":
            raise Gone(said)
        return True
    soon("there is no problem", answer)


def each_host_serves(c):
    """Three tasks on three hosts answer at the port of each."""
    for g in c.guests:
        seen = set()
        soon(f"all tasks answer at {g}", lambda g=g, seen=seen: seen.update(re.findall(
            "(?m)^Hostname.*", c.me.type(
                f"for i in 1 2 3; do curl -fsm 20 http://{g}:8080/; done")))
            or len(seen) >= 3)


def containers(c):
    return sorted(c.swarm("service", "ps", "-q", "--no-trunc", "-f",
                          "desired-state=running", "shop_web").split())


def boots(c):
    return {g.sh("cat /proc/sys/kernel/random/boot_id") for g in c.guests}


class Readme(guide.LaptopReader):
    def machines(self, _):
        self.host = self.c.me
        self.replace(f"swarm init --install with {INIT} --install")
        self.replace("node add with node add --open-firewall")


@step
def test_a_firewall_is_refused_with_its_commands(c, host1, host2, host3):
    host2.sh("apt-get -qq update; apt-get -qq install docker.io docker-cli")
    host1.sh("ufw allow 22/tcp; ufw --force enable")
    host3.sh("systemctl enable --now firewalld")
    said = c.me.type("swarm init --install me@host1", 1)
    check_in("--open-firewall", said)
    check_in("ufw allow 2377,7946/tcp && ", said)
    check_in(" && ufw route allow out on swarm0\n", said)
    check_in("ufw route allow in on swarm0", host1.sh("swarm doctor", ok=False))
    check("swarm0" not in host1.sh("ufw show added"), "it has changed ufw unasked")


@step
def test_the_readme(c, host1, host2, host3):
    with open(REPO + "/README.md") as f:
        Readme(c).follow("README.md", f.read())
    check_in("Status: active", host1.sh("ufw status"))
    check_in("-P FORWARD DROP", host2.sh("docker info; iptables -S FORWARD"))
    check_in("running", host3.sh("firewall-cmd --state"))
    each_host_serves(c)
    soon("the doctor is content", lambda: c.swarm("doctor"))
    all_is_well(c)


def route_answers(c):
    root = c.swarm("cert", "root")
    for g in c.guests:
        def get(g=g):
            try:
                return routes.get(g, "https://shop.localhost", root=root).status == 200
            except OSError as e:
                raise Gone(e) from None
        soon(f"the route answers at {g}", get)


@step
def test_a_route(c, host1, _, host3):
    """The commands for its ports are those of the install guide."""
    host1.sh("ufw allow 80,443/tcp")
    host3.sh("for p in '' --permanent; do "
             "firewall-cmd $p --add-port=80/tcp --add-port=443/tcp; done")
    routes.prepare(types.SimpleNamespace(dir=c.home, hosts=[c]))
    c.swarm("service", "update", "-d", "--route-add", "shop.localhost:80", "shop_web")
    route_answers(c)
    all_is_well(c)


@step
def test_an_upgrade(c, *_):
    new, before = other_build(c), containers(c)
    said = c.swarm("upgrade", "--timeout", "10m", new)
    check("Cannot connect" not in said, said)
    check(c.swarm("node", "ls", "--format", "{{.Build}}").split()
          == [build_of(new)[:8]] * 3, "a host has another build")
    check(containers(c) == before, "a task was replaced")
    each_host_serves(c)


@step
def test_a_reboot_of_all_hosts(c, *_):
    before = boots(c)
    said = c.swarm("node", "reboot", "--all", "--timeout", "15m")
    check("Cannot connect" not in said, said)
    check(not boots(c) & before, "a host has not booted")
    each_host_serves(c)
    route_answers(c)
    all_is_well(c)


@step
def test_a_power_cut(c, *hosts):
    """Changes that were confirmed just before it are there afterwards."""
    archives.write(c.home + "/app.tar", archives.old_save([([APP], [archives.shell()])]))
    c.swarm("image", "load", "-i", "app.tar")
    c.swarm("service", "create", "-q", "--name", "db", "--init", "--mount",
            "source=rows,target=/data", APP, "sleep", "1000000")
    c.swarm("exec", "db.1", "sh", "-c", "echo row >/data/f; busybox sync /data/f /data")
    c.me.type("echo text | swarm config create last -")
    for g in hosts:
        g.power_off()
    c.boot()
    soon("the row is back", lambda: "row" in c.swarm(
        "exec", "db.1", "cat", "/data/f").splitlines())
    check_in("last", c.swarm("config", "ls"))
    each_host_serves(c)
    route_answers(c)
    all_is_well(c)


@step
def test_a_greedy_container(c, host1, host2, host3):
    """The daemon keeps answering while a task takes all memory. The pages that
    it has used stay, so it has to read few from the disk."""
    def faults():
        return int(host2.sh("cut -d' ' -f12 /proc/$(systemctl show -P MainPID swarm)/stat"))
    c.swarm("node", "demote", "host2", "host3")
    all_is_well(c)
    before, downs = faults(), host1.log().count("host2 is down")
    c.swarm("service", "create", "-d", "--name", "hog", "--restart-condition", "none",
            "--constraint", "node.hostname==host2", APP, "busybox", "dd",
            "if=/dev/zero", "of=/dev/null", "bs=900M", "count=3")
    soon("the kernel ends it", lambda: "out of memory" in c.swarm(
        "service", "ps", "--no-trunc", "hog"))
    reads = faults() - before
    check(reads < 50, f"the daemon has waited for the disk {reads} times")
    check(host1.log().count("host2 is down") == downs, "host2 was down")
    c.swarm("service", "rm", "hog")


@step
def test_a_late_disk_and_a_clock_in_the_past(c, host1, _, host3):
    host3.sh("""systemctl stop swarm; swarm host-down
        mkfs.ext4 -q -L late /dev/vda; mount /dev/vda /mnt
        cp -ax /var/lib/swarm/. /mnt; umount /mnt
        echo 'LABEL=data /var/lib/swarm ext4 nofail,x-systemd.device-timeout=5 0 0' \\
            >>/etc/fstab; sync""")
    host3.power_off()
    host3.boot(time.strftime("%F", time.gmtime(time.time() - 215 * 86400)))
    host3.wait()
    soon("it waits", lambda: "waiting for the disk" in host3.log())
    check_in("Cannot connect", host3.sh("swarm info", ok=False))
    host3.sh("e2label /dev/vda data && udevadm trigger /dev/vda")
    soon("the daemon starts", lambda: host3.sh("swarm info; mountpoint /var/lib/swarm"))
    soon("the problem names the clock", lambda: re.search(
        "host3: host-down.*\n.*its clock is 7 months behind", problems(c)))
    check_in("check the clock", host3.sh("swarm doctor", ok=False))
    check_in("check the clock", host3.log())
    check_in("node host3 has no session, and its clock is", host1.log())
    host3.set_clock()
    all_is_well(c)
