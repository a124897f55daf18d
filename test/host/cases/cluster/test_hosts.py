"""Clusters from ssh logins: init --install, node add, contexts, limited tokens."""
import concurrent.futures
import contextlib
import functools
import glob
import http.server
import os
import pty
import re
import select
import subprocess
import termios
import threading
import time

from cluster import NET, Cluster
from machine import DEBS, HOME, PASSWORD, Machines, deb
from node import DEADLINE, Skipped, check, check_in, in_time, long, real_timeouts, timed, wait_for

INIT = "swarm init --node-grace 1m --install "


@contextlib.contextmanager
def machines(*names):
    """Yields the laptop and these hosts."""
    with Machines() as c:
        hosts = [c.named(name) for name in names]
        yield c.laptop(), *hosts


def roles(laptop):
    return sorted(laptop.type(
        "swarm node ls --format '{{.Hostname}}:{{.Status}}:{{.ManagerStatus}}'"
    ).replace("Leader", "m").replace("Reachable", "m").split())


def fingerprint(host):
    """Returns the daemon's process, and the files of /etc and /usr."""
    return host.sh('cat /run/systemd/pid; find "$1" -printf "%p %C@\n"',
                   host.dir + "/upper")


def check_reason(said, host, why):
    check(re.search(f"^{host}: .*{why}", said, re.M), f"{host}, {why}:\n{said}")


@long
@timed
def test_two_commands_make_a_cluster():
    """A second time changes nothing, and a host comes back after a reboot."""
    with machines("first", "second") as (laptop, first, second):
        commands = INIT + "me@first", "swarm node add --label zone=a me@second"
        for command in commands:
            began = time.monotonic()
            said = laptop.type(command)
            took = time.monotonic() - began
            print(f"# {took:.1f} s: {command}")
            check(in_time(took, 5), f"it took {took:.1f} s")
            check_in("ready (installed runc, installed swarm", said)
            check("SWMTKN" not in said and PASSWORD not in said, said)
        check(roles(laptop) == ["first:Ready:m", "second:Ready:"], roles(laptop))
        before = fingerprint(first), fingerprint(second)
        for command in commands:
            check_in("ready (nothing changed)", laptop.type(command))
        check(before == (fingerprint(first), fingerprint(second)), "a change")
        check(second.sh("ls /var/tmp") == "", "the upload is left")
        check(laptop.type("swarm ssh second", 7, "hostname; exit 7")
              .endswith("second\n"), "no shell")
        second.power_off()
        second.boot()
        laptop.type("swarm service create -q --constraint node.labels.zone==a "
                    "swarm/whoami")


@long
@real_timeouts
def test_bad_hosts_are_named_and_the_others_go_on():
    with Machines() as c:
        h = {name: c.named(name) for name in (
            "first", "good", "foreign", "full", "walled", "nosudo", "off")}
        h["old"] = c.named("old", ("setarch", "--uname-2.6"))
        h["small"] = c.named("small", ("setarch", "linux32"))
        laptop = c.laptop()
        laptop.type(INIT + "foreign")
        laptop.type(INIT + "first")
        h["off"].power_off()
        h["full"].sh("mount -t tmpfs -o size=1m none /var/tmp")
        h["nosudo"].sh("echo 'me ALL=/bin/ls' >/etc/sudoers")
        h["first"].drop_from(h["walled"])
        untouched = [h[n] for n in ("foreign", "old", "small")]
        before = [fingerprint(x) for x in untouched]
        said = laptop.type(f"swarm node add {' '.join(h)} ann@good typo", 1)
        for host, why in (("foreign", "another cluster"), ("full", "No space"),
                          ("walled", "cannot connect to 10.9.0.1:2377"),
                          ("nosudo", "not allowed"), ("off", "port 22"),
                          ("old", "Linux 2.6.* too old"), ("typo", "resolve"),
                          ("small", "architecture is .*--package"),
                          ("ann@good", "Permission denied")):
            check_reason(said, host, why)
        check(roles(laptop) == ["first:Ready:m", "good:Ready:"], roles(laptop))
        check(before == [fingerprint(x) for x in untouched], "a change")

        h["off"].boot()
        h["first"].heal()
        h["full"].sh("umount /var/tmp")
        h["foreign"].swarm("leave", "--force")
        check_reason(laptop.type("swarm node add off", 1, ""), "off", "needs a pass")
        check_reason(laptop.type("swarm node add off", 1, "no\n"), "off", "refused")
        laptop.type("swarm node add --manager off walled full foreign off")
        check(len(roles(laptop)) == 6, roles(laptop))
        check_in("another cluster now", laptop.type("swarm -c foreign node ls", 1))
        laptop.type("swarm node rm --force good")
        wait_for("the host learns of its removal", lambda: h["good"].info()["Error"])
        check_reason(laptop.type("swarm node add good", 1), "good", "removed")
        laptop.type("swarm ssh good -- true", 1)
        laptop.type("swarm -H ssh://good leave && swarm node add --witness good")
        check_in("swarm.witness", laptop.type("swarm node inspect good"))
        said = laptop.type("swarm node add --witness good off", 1)
        check_in("good  ready (nothing changed)", said)
        check_reason(said, "off", "but not a witness")


LOCK_APT = """import fcntl, os, time
for path in "/var/lib/apt/lists/lock", "/var/lib/dpkg/lock-frontend":
    fcntl.lockf(os.open(path, os.O_CREAT | os.O_RDWR), fcntl.LOCK_EX)
time.sleep(12)"""
ODD = {
    "locked": 'setsid -f python3 -c "$1" >/dev/null 2>&1',
    "nopasswd": "echo 'me ALL=NOPASSWD:ALL' >>/etc/sudoers",
    "logged": "echo 'Defaults log_output,umask=077,lecture=always' >>/etc/sudoers",
    "noexec": "mount -t tmpfs -o noexec none /var/tmp",
    "nameless": ": >/etc/hosts",
    "chatty": f"echo 'printf Welcome; echo oops >&2' >{HOME}/.bashrc",
    "noposix": """printf '#!/bin/sh\nexec $2' | install /dev/stdin /bin/odd
                  usermod -s /bin/odd me""",
    "twin1": "hostname debian",
    "twin2": "hostname debian",
    "slow": """printf '#!/bin/sh\nrm $0; touch /run/copying; sleep 99' |
               install /dev/stdin /usr/local/bin/sync""",
    "tty": "echo 'Defaults requiretty' >>/etc/sudoers",
}


@long
@real_timeouts
def test_many_odd_hosts_at_once():
    """More hosts than threads. One loses its power during the installation."""
    with machines("first", *ODD) as (laptop, _, *hosts), \
            concurrent.futures.ThreadPoolExecutor() as pool:
        laptop.type(INIT + "first; cat >~/.ssh/config <<<$'Host far\\nProxyJump first'")
        for h in hosts:
            h.sh(ODD[h.name], LOCK_APT)
        adding = pool.submit(laptop.type, "swarm node add far " + " ".join(ODD), 1)
        slow = hosts[-2]
        wait_for("the program is copied", lambda: slow.has("/run/copying"))
        slow.power_off()
        slow.boot()
        said = adding.result()
        check_reason(said, "far", "name resolution")
        check_reason(said, "tty", "must have a tty")
        check_reason(said, "slow", "cannot install swarm: ssh")
        laptop.type("swarm node add slow")
        check(len(roles(laptop)) == len(ODD), said)
        check_in("ambiguous", laptop.type("swarm ssh debian true", 1))
        laptop.type("swarm ssh twin2 true")


@long
@real_timeouts
def test_each_host_gets_the_file_that_fits():
    with machines("deb", "tar", "arm") as (laptop, with_apt, without, arm):
        package = deb(laptop.cluster.home)
        laptop.type("mkdir bin; cp swarm bin; tar -czf s.tar.gz bin/swarm;"
                    "cp swarm other; printf '\\267' | dd of=other bs=1 seek=18 "
                    "conv=notrunc; head -c 9999 *.deb >cut")
        check_in("cut", laptop.type(INIT + "deb --package cut", 1))
        files = f" --package other --package {package} --package s.tar.gz"
        laptop.type(INIT + "deb" + files)
        check_in("ok installed", with_apt.sh("dpkg -s swarm"))
        check(not with_apt.has("/usr/local/bin/swarm"), "two programs")
        without.install("runc").sh(
            f"rm /usr/bin/apt-get /usr/bin/sudo; cp -r {HOME}/.ssh ~root")
        arm.sh("""printf '#!/bin/sh\n/bin/uname $1 | sed s/x86_64/aarch64/' |
               install /dev/stdin /usr/local/bin/uname""")
        said = laptop.type("swarm node add root@tar:22 arm" + files, 1)
        check_in("ready (installed s.tar.gz, joined as a worker)", said)
        check_reason(said, "arm", "cannot install other")
        check(not arm.has("/usr/local/bin/swarm"), "a program that does not run")
        check(laptop.type("swarm ssh tar id -u") == "0\n", "another user")


@long
@real_timeouts
def test_removing_the_runtime_removes_nothing_else():
    """Docker's instructions begin with that."""
    with machines("a") as (laptop, a):
        laptop.type(f"{INIT}a --package {deb(laptop.cluster.home)}")
        laptop.type("swarm service create -q --name web swarm/whoami")
        before = laptop.type("swarm ps -q")
        a.sh("apt-get -qq remove runc && systemctl restart swarm")
        check_in("ok installed", a.sh("dpkg -s swarm"))
        wait_for("the daemon is back", a.answers)
        wait_for("it has its container", lambda: a.swarm("ps", "-q") == before)


# Imitations of RHEL 10, which has only crun, and of Alpine without "community".
# The program is runc, since crun refuses hosts with both kinds of cgroups.
INSTALLS = f"""rm /usr/bin/apt-get
dpkg --fsys-tarfile {DEBS}/runc_*.deb | tar -xO ./usr/sbin/runc >/var/runtime
printf '#!/bin/sh\\ncase $* in %s) install /var/runtime /usr/bin/%s ;; *) exit 1; esac' \\
    "$2" "$3" | install /dev/stdin /usr/bin/$1
mkdir /etc/apk; printf '%s\\n' '#/old/main' /v3/main '#/v3/community' >/etc/apk/repositories
"""


@long
@real_timeouts
def test_other_distributions():
    if not glob.glob(DEBS + "/opendoas_*"):
        raise Skipped("programs", "doas is missing: make deps-test")
    with machines("rhel", "alpine") as (laptop, rhel, alpine):
        rhel.sh(INSTALLS, "dnf", "*install?crun*", "crun")
        alpine.sh(INSTALLS, "apk", "*runc*-X?/v3/community", "runc")
        alpine.sh(f"dpkg --fsys-tarfile {DEBS}/opendoas_*.deb | tar -C / -x ./etc ./usr;"
                  "rm /usr/bin/sudo; echo 'permit persist me' >/etc/doas.conf")
        check_in("installed crun", laptop.type(INIT + "rhel"))
        check_reason(laptop.type("swarm node add alpine", 1), "alpine",
                     "permit nopass me")
        alpine.sh("echo 'permit nopass me' >>/etc/doas.conf")
        check_in("installed runc", laptop.type("swarm node add alpine"))
        laptop.type("swarm -H ssh://alpine info")
        laptop.type("swarm service create -q --mode global swarm/whoami")


@long
@real_timeouts
def test_a_context_outlives_managers():
    """Also with shared logins, which keep the groups that they began with."""
    with machines("a", "b", "c") as (laptop, a, b, c):
        laptop.type("cat >~/.ssh/config; ssh a true", typed=(
            "ControlMaster auto\nControlPath ~/%C\nControlPersist 1m\n"
            "ServerAliveInterval 2\n"))
        laptop.type("cat >>~/.ssh/config", typed=(
            f"Host behind\nHostName {c.ip}\nProxyJump b\nRequestTTY force\n"
            "RemoteCommand tmux\n"))
        c.sh("groupadd docker")
        laptop.type(INIT + "a")
        laptop.type("swarm node add b behind")
        check_in("ready (promoted)", laptop.type("swarm node add --manager b"))
        laptop.type("swarm node promote c")
        wait_for("three managers", lambda: roles(laptop)[2] == "c:Ready:m")
        a.power_off()
        wait_for("a new leader", lambda: b.nodes())
        check_in("Using ssh://b.", laptop.type("swarm network create one"))
        check(laptop.type("swarm info -f {{.Name}}") == "b\n", "a is tried again")
        a.boot()
        laptop.cluster.cut([b], [a, c])
        wait_for("b has no leader", lambda: "not have a leader" in b.info()["Error"] and a.nodes())
        check_in("b has no leader", laptop.type("swarm network create two"))
        laptop.cluster.heal()
        a.stop()
        b.stop()
        check(laptop.type("swarm info -f {{.Name}}").endswith("\nc\n"), "not c")
        c.stop()
        check_in("No manager of the context a", laptop.type("swarm node ls", 1))
        check(laptop.type("swarm ssh b hostname") == "b\n", "ssh needs a manager")
        check(laptop.type("swarm ssh c hostname").startswith("c"), "not by alias")
        for host in a, b, c:
            host.start()
        wait_for("a leader", lambda: b.nodes())

        for command, status, part in (
                ("leave --force", 1, "unix:///run/swarm"),
                ("-c a leave --force", 1, "does not accept --context"),
                ("-c a -H ssh://a ps", 1, "together"),
                ("-c none ps", 1, "no context none"),
                ("-c default ps", 1, "unix:///run/swarm"),
                ("context ls", 0, "a *"),
                ("context rm a", 0, "a"),
                ("context show", 0, "default"),
                ("init --install a", 1, "already belongs to a cluster"),
                ("context create default b", 1, "invalid context name"),
                ("context create shop me@b", 0, "shop"),
                ("context use shop", 0, "shop"),
                ("init --force-new-cluster", 1, "ignores contexts"),
                ("context ls -f name=s --format json", 0, '"Current":true'),
                ("ssh a -- uname -sn", 0, "Linux a")):
            check_in(part, laptop.type("swarm " + command, status))
        check_in("default", laptop.type("SWARM_HOST=ssh://a swarm context show"))
        laptop.type("echo { >~/.config/swarm/contexts.json; swarm -H ssh://a ps")
        check_in("fix or delete it", laptop.type("swarm ps", 1))


class Terminal:
    """A command on a terminal of its own."""

    def __init__(self, host, command):
        self.fd, self.tty = pty.openpty()
        self.text, self.seen = "", 0
        self.process = subprocess.Popen(
            host.shell("TERM=xterm exec setsid -wc " + command), stdin=self.tty,
            stdout=self.tty, stderr=self.tty)

    def expect(self, pattern):
        while not (m := re.compile(pattern).search(self.text, self.seen)):
            check(select.select([self.fd], [], [], DEADLINE)[0], self.text)
            self.text += os.read(self.fd, 4096).decode(errors="replace")
        self.seen = m.end()
        return m

    def echoes(self):
        return termios.tcgetattr(self.tty)[3] & termios.ECHO

    def secret(self, text):
        wait_for("the echo is off", lambda: not self.echoes())
        os.write(self.fd, text.encode())


@long
@real_timeouts
def test_questions_come_one_at_a_time():
    """Those of ssh about unknown hosts, and those for different passwords."""
    with machines("a", "b", "c") as (laptop, _, b, c):
        t = Terminal(laptop, INIT + "a")
        t.expect("Password for sudo on a: ")
        t.secret("\x03")
        check(t.process.wait(DEADLINE) != 0 and t.echoes(), "Ctrl-C")
        laptop.type(INIT + "a; sed -i 's/^[*]/a/' ~/.ssh/known_hosts")
        check_reason(laptop.type("swarm node add b", 1), "b", "Host key verif")
        check(not b.has("/usr/sbin/runc"), "an unknown host was trusted")
        c.sh("echo me:different | chpasswd")
        t = Terminal(laptop, "swarm node add b c")
        ready = set()
        while len(ready) < 2:
            m = t.expect(r"\[fingerprint\]\)\? |sudo on (.) \(also tried.*?: |(.)  ready")
            if m[2]:
                ready.add(m[2])
            elif m[1]:
                t.secret({"b": PASSWORD, "c": "different"}[m[1]] + "\n")
            else:
                os.write(t.fd, b"yes\n")
        check(t.process.wait(DEADLINE) == 0 and t.echoes(), t.text)
        check(PASSWORD not in t.text and "different" not in t.text, t.text)


@long
@real_timeouts
def test_user_data_installs_and_joins_once():
    with machines("a", "b", "c") as (laptop, _, b, c):
        home = laptop.cluster.home
        server = http.server.HTTPServer((NET + "254", 80), functools.partial(
            http.server.SimpleHTTPRequestHandler, directory=home))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        package = deb(home, version="1+2")
        laptop.type(INIT + "a")
        laptop.type(f"swarm join-token --cloud-init --package {package} "
                    f"--url http://{NET}254 worker >data; chmod +x data")
        check(os.path.getsize(home + "/data") < 16000, "too large for EC2")
        b.sh(f"{home}/data && {home}/data")
        wait_for("b is ready", lambda: "b:Ready:" in roles(laptop))
        c.sh(f"echo >>{package}")
        check_in("another SHA-256", c.sh(f"! {home}/data"))
        check(not c.has("/usr/bin/swarm"), "a changed file was installed")
        c.sh(f"truncate -s -1 {package}")
        check_in("used up", c.sh(f"! {home}/data"))


@long
@real_timeouts
def test_limited_tokens():
    """The count holds for nodes that join at once, and across a restart. A
    state that may lack a use ends the token."""
    with Cluster(1, init=("--node-grace", "1m")) as c:
        m, hosts = c.hosts[0], [c.host() for _ in range(5)]

        def token(*words):
            return m.swarm("join-token", "-q", *words).strip()
        two, once = token("--uses", "2", "worker"), token("--uses", "1", "manager")
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            said = list(pool.map(lambda h: h.join(m, token=two, ok=None), hosts))
        late = [h for h, s in zip(hosts, said) if "used up" in s]
        check(len(late) == 3 and len(m.nodes()) == 3, said)
        m.kill()
        m.start()
        check_in("used up", late[0].join(m, token=two, ok=False))
        check_in("has expired", late[0].join(
            m, token=token("--expires", "1ms", "worker"), ok=False))
        hour = token("--expires", "1h", "worker")
        late[0].join(m, token=hour)
        token("--rotate", "worker")
        check_in("rotated", late[1].join(m, token=hour, ok=False))
        day = token("--expires", "24h", "manager")
        permanent = token("manager")
        key = m.swarm("backup", "key", "-q").encode()
        m.swarm("backup", "create", "-o", c.dir + "/backup")
        m.power_off()
        late[1].swarm("init", "--restore", c.dir + "/backup", "--key-file", "-",
                      stdin=key)
        m = late[1]
        for old in once, day, permanent:
            check_in("rotated", late[2].join(m, token=old, ok=False))
        day = token("--expires", "24h", "manager")
        once = token("--uses", "1", "worker")
        m.swarm("init", "--force-new-cluster")
        check_in("used up", late[2].join(m, token=once, ok=False))
        check_in("as a manager", late[2].join(m, token=day))
