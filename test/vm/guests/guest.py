"""guest.py - hosts with their own kernel, disks and systemd: guests of QEMU with
the disk that the script "image" makes. They and the laptop of machine.py are on
the bridge of cluster.py, from which no route leads out."""
import contextlib
import os
import shlex
import shutil
import subprocess
import time

from cluster import BRIDGE, NET, die_with_parent, run
from machine import HOME, PASSWORD, Machines
from node import DEADLINE, REPO, Failed, Gone, check, check_no_crash, wait_for

IMAGE = os.path.join(REPO, "build/deps/guest")
# The kernel has NVMe and ext4 built in, so it needs no initrd.
BOOT = "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet net.ifnames=0 " \
    "systemd.show_status=error"
# These save time in an emulator, or allow for it.
HASTE = "mitigations=off no_timer_check tsc=reliable nowatchdog norandmaps " \
    "cryptomgr.notests init_on_alloc=0 audit=0 SYSTEMD_SECCOMP=0 " \
    "systemd.default_timeout_start_sec=600 systemd.service_watchdogs=0"


class Guest:
    """Has one processor, 1 GB, and an empty second disk, /dev/vda."""

    def __init__(self, cluster, name, number):
        self.cluster, self.name, self.number = cluster, name, number
        self.ip, self.process = NET + str(number), None
        self.path = os.path.join(cluster.dir, name)
        run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b",
            IMAGE + "/disk", self.path + ".root")
        run("qemu-img", "create", "-f", "qcow2", self.path + ".data", "2G")
        run("ip", "tuntap", "add", name, "mode", "tap")
        run("ip", "link", "set", name, "master", BRIDGE, "up")

    def __repr__(self):
        return self.name

    def boot(self, date="utc"):
        """Switches it on, with its hardware clock at that date."""
        address = f"ip={self.ip}::{NET}254:255.255.255.0::eth0:off"
        self.process = subprocess.Popen([
            "qemu-system-x86_64", "-accel", os.environ.get("VM_ACCEL", "tcg"),
            "-cpu", "Westmere", "-m", "1G", "-nodefaults", "-display", "none",
            "-rtc", "base=" + date, "-kernel", IMAGE + "/kernel", "-append",
            f"{BOOT} {HASTE} {address} systemd.hostname={self.name}",
            "-drive", f"file={self.path}.root,if=none,id=root,cache=unsafe",
            "-device", "nvme,drive=root,serial=root",
            "-drive", f"file={self.path}.data,if=virtio,cache=unsafe",
            "-netdev", f"tap,id=lan,ifname={self.name},script=no,downscript=no",
            "-device", "virtio-net-pci,netdev=lan,romfile=,"
            f"mac=02:09:00:00:00:{self.number:02x}", "-device", "virtio-rng-pci",
            "-chardev", f"file,id=log,path={self.path}.log,append=on",
            "-serial", "chardev:log"],
            stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)

    def wait(self):
        def answers():
            if self.process.poll() is not None:
                raise Failed(f"QEMU of {self} has ended")
            return self.sh("echo up", seconds=60)
        wait_for(f"{self} answers ssh", answers)

    def power_off(self):
        """Loses what is only in the guest's page cache."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def ssh_command(self, script):
        return ["ssh", "-F", "none", "-i", self.cluster.dir + "/key",
                "-oBatchMode=yes", "-oUpdateHostKeys=no",
                "-oKexAlgorithms=curve25519-sha256",
                f"-oUserKnownHostsFile={self.cluster.dir}/known_hosts",
                "root@" + self.ip, "set -e\n" + script]

    def set_clock(self):
        """Stands in for a time service: a boot leaves the clock up to two seconds
        off. The time is sent after the login, which takes seconds too."""
        with subprocess.Popen(self.ssh_command("date; read now; date -s @$now"),
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as ssh:
            ssh.stdout.readline()
            ssh.communicate(f"{time.time():.3f}\n")
        check(ssh.returncode == 0, f"cannot set the clock of {self}")

    def sh(self, script, ok=True, seconds=DEADLINE):
        """Runs a script as root, and returns all its output."""
        try:
            done = subprocess.run(
                self.ssh_command(script),
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
                stderr=subprocess.STDOUT, timeout=seconds, check=False)
        except subprocess.TimeoutExpired:
            raise Gone(f"{self}: {script}: no end after {seconds} s") from None
        check_no_crash(script, done.returncode, done.stdout)
        if ok and done.returncode != 0:
            raise Gone(f"{self}: {script}: exit {done.returncode}\n"
                       + done.stdout[-3000:])
        return done.stdout

    def log(self):
        return self.sh("journalctl -b -u swarm -o cat", ok=False, seconds=60)


class Guests(Machines):
    """The user of the laptop has a login on each of the named hosts."""

    def __init__(self, *names):
        super().__init__()
        self.names, self.guests, self.me = names, [], None
        for name in ("key", "key.pub"):
            shutil.copy(f"{IMAGE}/{name}", self.dir)
        with open(IMAGE + "/host_key.pub") as key, \
                open(self.dir + "/known_hosts", "w") as known:
            known.write("* " + key.read())

    def build(self, *_):
        self.me = self.laptop(*self.names)
        self.me.sh(f"cat {self.dir}/known_hosts >{HOME}/.ssh/known_hosts; "
                   f"echo 'ConnectTimeout 60' >{HOME}/.ssh/config")
        for number, name in enumerate(self.names, 2):
            self.guests.append(Guest(self, name, number))
        self.boot()
        for g in self.guests:
            g.sh(f"echo {shlex.quote('me:' + PASSWORD)} | chpasswd; "
                 f"echo {g.ip} {g} >>/etc/hosts")
            g.set_clock()

    def boot(self):
        for g in self.guests:
            g.boot()
        for g in self.guests:
            g.wait()

    def swarm(self, *args):
        return self.me.type(shlex.join(["swarm", *args]))

    def report(self):
        for g in self.guests:
            with open(g.path + ".log", errors="replace") as console:
                print(f"---- {g}\n{console.read()[-5000:]}")
            if g.process is not None:
                with contextlib.suppress(Gone):  # the console shows why
                    print(g.log()[-2500:])

    def end(self):
        for g in self.guests:
            g.power_off()
        super().end()
