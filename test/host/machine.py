"""machine.py - hosts as a provider hands them over: an empty Debian with the real
sshd, sudo, apt and dpkg, whose files survive a reboot. debian/boot makes them,
and debian/systemctl takes the place of systemd.

Each has the user "me", whose key is on the laptop, and whom sudo asks for
PASSWORD."""
import os
import shutil
import subprocess
import threading

from cluster import NET, Cluster, Host, run
from node import DEADLINE, HERE, REPO, SWARM, Gone, check, check_no_crash, wait_for

DEBS = os.path.join(REPO, "build/deps/debs")
PASSWORD = "it's a $ecret"
PATH = "PATH=/usr/local/bin:/usr/bin:/usr/sbin"
HOME = "/var/me"
USER = f"""set -e
useradd -l -m -d {HOME} -s /bin/bash -G sudo -p "$(openssl passwd -6 "$2")" me
install -d -o me -m 700 {HOME}/.ssh
install -o me -m 600 "$1/key.pub" {HOME}/.ssh/authorized_keys
dpkg --fsys-tarfile {DEBS}/sudo_*.deb | tar -C / -x ./etc ./usr
printf '%s\\n' "HostKey $1/host_key" 'PasswordAuthentication no' \\
    'KbdInteractiveAuthentication no' >/etc/ssh/sshd_config
echo 'KexAlgorithms curve25519-sha256' >/etc/ssh/ssh_config
"""
LAPTOP = f"""set -e
install -m 755 "$2" /usr/local/bin/swarm
install -o me -m 600 "$1/key" {HOME}/.ssh/id_ed25519
echo "* $(cat "$1/host_key.pub")" |
    install -o me -m 600 /dev/stdin {HOME}/.ssh/known_hosts
"""


def deb(where, program=SWARM, version="1"):
    """Returns a package with this program, the unit and the scripts of etc/deb.
    """
    arch = run("dpkg", "--print-architecture").strip()
    path = f"{where}/swarm_{version}_{arch}.deb"
    run("sh", "-ec", f"""cd {REPO}; top={path}.d
        install -D -m 755 {program} $top/usr/bin/swarm
        install -D -m 755 -t $top/DEBIAN etc/deb/p*
        sed s,/usr/local/,/usr/, etc/swarm.service |
            install -D -m 644 /dev/stdin $top/usr/lib/systemd/system/swarm.service
        sed '/^#/d; s/@VERSION@/{version}/; s/@ARCH@/{arch}/; s/@SIZE@/1/' \\
            etc/deb/control >$top/DEBIAN/control
        dpkg-deb -Zxz -z0 -b $top {path}; rm -r $top""")
    return path


class Machine(Host):
    """Host's methods for requests work once swarm is installed."""
    personality = ()  # a command that runs sshd, such as setarch

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, args)
        self.boots, self.booted = 0, None
        open(self.log_path, "a").close()

    def inside(self, *argv, ok=True):
        return super().inside("env", "-i", PATH, *argv, ok=ok)

    def sh(self, script, *args, ok=True):
        """Runs a script as root."""
        return self.inside("sh", "-c", script, "sh", *args, ok=ok)

    def start(self, wait=True):
        if self.holder is None:
            return self.boot()
        if self.booted is self.holder:
            self.inside("systemctl", "start", "swarm")
            return self
        self.inside(HERE + "/debian/boot", self.dir, DEBS)
        if self.boots == 0:
            self.sh(USER, self.cluster.dir, PASSWORD)
        self.inside(*self.personality, "/usr/sbin/sshd")
        wait_for("sshd listens", lambda: self.has("/run/sshd.pid"))
        self.inside("systemctl", "boot", ok=False)
        self.booted = self.holder
        self.boots += 1
        return self

    def has(self, path):
        return os.path.lexists(f"/proc/{self.inner}/root{path}")

    def install(self, package):
        self.sh('apt-get -qq update && apt-get -qq install "$1"', package)
        return self

    def stop(self):
        self.inside("systemctl", "stop", "swarm")

    def answers(self):
        return self.state() is not None

    def is_up(self):
        return self.holder is not None and self.has("/run/systemd/pid")

    def shell(self, command):
        """Returns the argv that runs a command as "me", in the shared folder."""
        return ["nsenter", "-t", str(self.inner), "-n", "-m", "-u", "-i", "-p",
                "setpriv", "--reuid=me", "--regid=me", "--init-groups", "env",
                "-i", "-C", self.cluster.home, PATH, f"HOME={HOME}", "bash",
                "--norc", "-eo", "pipefail", "-c", command]

    def type(self, command, status=0, typed=PASSWORD + "\n"):
        """Runs a command as "me", without a terminal. Returns all its output."""
        done = subprocess.run(self.shell(command), input=typed, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              start_new_session=True, timeout=4 * DEADLINE,
                              check=False)
        check_no_crash(command, done.returncode, done.stdout)
        if done.returncode != status:
            raise Gone(f"{self}: {command}: exit {done.returncode}\n"
                       + done.stdout[-3000:])
        return done.stdout


class Machines(Cluster):
    """Boots each machine again that has shut down for a reboot."""
    host_type = Machine

    def __init__(self):
        check(os.path.exists(DEBS), f"no {DEBS}: run etc/deps.sh test")
        super().__init__()
        self.home = os.path.join(self.dir, "home")
        os.mkdir(self.home)
        os.chmod(self.home, 0o777)
        shutil.copy(SWARM, self.home + "/swarm")
        for name in ("key", "host_key"):
            run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
                f"{self.dir}/{name}")
        self.power, self.ended = threading.Lock(), threading.Event()
        threading.Thread(target=self.reboot_on_request, daemon=True).start()

    def reboot_on_request(self):
        """A host ends with the thread that has booted it."""
        while not self.ended.wait(0.1):
            with self.power:
                for h in self.hosts:
                    if h.holder and h.booted is h.holder and \
                            h.has("/run/systemd/reboot"):
                        h.power_off()
                        h.boot()

    def end(self):
        with self.power:
            super().end()
        self.ended.set()

    def named(self, name, personality=()):
        h = self.host(boot=False)
        h.name, h.personality = name, personality
        return h.boot()

    def laptop(self, *later):
        """Returns a machine with the program and the key. It knows the names of
        the machines so far, and of those that are to follow."""
        h = self.named("laptop")
        h.sh(LAPTOP, self.dir, SWARM)
        names = [x.name for x in self.hosts] + list(later)
        h.sh('printf "%s\\n" "$@" >>/etc/hosts',
             *(f"{NET}{i} {name}" for i, name in enumerate(names, 1)))
        return h
