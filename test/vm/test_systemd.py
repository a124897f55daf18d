"""An upgrade and a reboot under the real systemd, which is the first process of
a PID namespace in the guest."""
import os
import shutil
import subprocess
import tempfile
import types

from cluster import run
from node import REPO, SWARM, Skipped, check, check_in, wait_for
from rollouts import fake, other_build, write

SYSTEMD = "/lib/systemd/systemd"
UNITS = ("reboot.target", "systemd-reboot.service", "shutdown.target",
         "umount.target", "final.target")
BOOT = f"""mount -t tmpfs -o mode=755 none /run && ip link set lo up &&
ip link add eth0 up type dummy && ip addr add 10.9.0.1/24 dev eth0 &&
exec env container=test SYSTEMD_UNIT_PATH="$0" {SYSTEMD}"""

# Like the real units, these have no order towards swarm. Each records the daemon's
# process ID when it is stopped, or 0 if the daemon has exited.
TUNNELS = "wg-quick@wg0.service", "tailscaled.service"
TUNNEL = b"""[Unit]
After=network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c 'echo %n $$(systemctl show -P MainPID swarm) >>/usr/local/stopped'
"""
# This systemd is older than 257, and runs without logind.
BUSCTL = b"""#!/bin/sh
echo 's ""'; echo "s \\"$(cat /var/lib/swarm/locks)\\""
"""


class System:
    def __init__(self, units):
        self.process = subprocess.Popen(
            ["unshare", "-nmp", "--fork", "--mount-proc", "sh", "-c", BOOT, units])
        pid = self.process.pid
        self.init = wait_for("unshare forks", lambda: open(
            f"/proc/{pid}/task/{pid}/children").read().strip())
        wait_for("the unit is active", lambda: self.sh(
            "systemctl is-active swarm", ok=False) == "active\n", 300)

    def sh(self, command, ok=True):
        return run("nsenter", "-t", self.init, "-n", "-m", "-p", "sh", "-c",
                   command, ok=ok)

    def outcome(self, command):
        return wait_for("it ends", lambda: (s := self.sh(command, ok=False)) and
                        ("completed on" in s or "stopped" in s) and s, 300)


def install(units):
    shutil.copy(SWARM, "/usr/local/bin/swarm")
    os.makedirs("/var/lib/swarm", exist_ok=True)
    run("mount", "-t", "tmpfs", "none", "/var/lib/swarm")
    shutil.copy(REPO + "/etc/swarm.service", units)
    for name in UNITS:
        shutil.copy("/lib/systemd/system/" + name, units)
    for name in ("default", "sysinit", "basic"):
        write(f"{units}/{name}.target",
              b"[Unit]\nDefaultDependencies=no\nWants=swarm.service " +
              " ".join(TUNNELS).encode() + b"\n")
    for name in TUNNELS:
        write(f"{units}/{name}", TUNNEL)


def test_an_upgrade_and_a_reboot():
    """The unit's process stays through a trial, systemd brings the former
    program back after a failed one or a crash. The host reboots once: for a new
    kernel, after an inhibitor lock is released, and swarm stops before the tunnels."""
    check(os.environ.get("VM_GUEST"), "this installs into the machine")
    if not os.path.exists(SYSTEMD):
        raise Skipped("systemd", "there is no systemd")
    c = types.SimpleNamespace(dir=tempfile.mkdtemp())
    install(c.dir)
    s, new = System(c.dir), other_build(c)
    s.sh("swarm init --advertise-addr eth0")
    s.sh("swarm service create -d --name web swarm/whoami")
    before = wait_for("the task runs", lambda: s.sh("swarm ps -q"), 300)
    for program, said in ((fake(c, "return 1"), "exited"), (new, "1 of 1")):
        s.sh(f"swarm upgrade --detach --timeout 2m {program}")
        check_in(said, s.outcome("swarm upgrade status"))
        check_in("=1\n", s.sh("systemctl show -p NRestarts swarm"))
        check(s.sh("swarm ps -q") == before, "the container was restarted")
    s.sh(f"cmp {new} /usr/local/bin/swarm && systemctl is-active swarm")
    s.sh("systemctl kill --kill-whom=main -s KILL swarm")
    wait_for("it goes back", lambda: "rolled back" in s.sh("swarm problems", ok=False), 300)
    s.sh(f"cmp {SWARM} /usr/local/bin/swarm && swarm upgrade --detach --timeout 2m {new}")
    check_in("1 of 1", s.outcome("swarm upgrade status"))
    reboot = "swarm node reboot --all --force --if-required --detach"
    s.sh(reboot)
    check_in("no reboot was required", s.outcome("swarm node reboot --status"))
    os.makedirs("/boot", exist_ok=True)
    write("/boot/vmlinuz-99.0.0", b"")
    write("/usr/local/bin/busctl", BUSCTL)
    write("/var/lib/swarm/locks", b"shutdown:sleep")
    s.sh(reboot)
    wait_for("the lock is reported",
             lambda: "systemd-inhibit" in s.sh("swarm node reboot --status", ok=False), 300)
    check(s.sh("swarm ps -q") == before, "the host was drained")
    write("/var/lib/swarm/locks", b"sleep")
    s.process.wait(300)
    with open("/usr/local/stopped") as f:
        check(sorted(f) == sorted(f"{name} 0\n" for name in TUNNELS), "a tunnel stopped first")
    s = System(c.dir)
    check_in("1 of 1", s.outcome("swarm node reboot --status"))
    check(s.sh("swarm ps -q"), "the task is not back")
    s.sh(f"cmp {new} /usr/local/bin/swarm")
