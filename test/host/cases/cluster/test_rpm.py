"""The .rpm of make package, with the real rpm and containers, on a host of
machine.py. That host is a Debian, so a package without files stands for those
of its distribution."""
import glob
import os
import subprocess

from cluster import run
from data import IMAGE, load
from machine import DEBS, Machines
from node import REPO, SWARM, check, check_in, long, real_timeouts, wait_for
from rollouts import other_build

RPM = "rpm --dbpath /var/lib/rpm"
OTHERS = """Name: {name}
Version: 1
Release: 1
Summary: none
License: none
BuildArch: noarch
Provides: {provides}
%description
%files
"""


def packaged(c, version, program=SWARM):
    """Returns an .rpm of this program."""
    folder = f"{c.home}/{version}"
    linked = max((f for f in glob.glob(REPO + "/build/*/linked") if "arm64" not in f),
                 key=os.path.getmtime)
    subprocess.run([REPO + "/etc/package.sh", run("dpkg", "--print-architecture").strip(),
                    os.path.relpath(program, REPO), linked, folder, "rpm"],
                   env={**os.environ, "MAKEFLAGS": "", "VERSION": version},
                   stdout=subprocess.DEVNULL, check=True)
    return glob.glob(folder + "/*.rpm")[0]


def add_package(h, name, provides):
    h.sh(f"""cd /var/tmp && printf %s "$1" >{name}.spec &&
        rpmbuild --define '_topdir /var/tmp/top' -bb {name}.spec &&
        {RPM} -i top/RPMS/noarch/{name}-*""", OTHERS.format(name=name, provides=provides))


@long
@real_timeouts
def test_install_upgrade_and_removal():
    with Machines() as c:
        h = c.named("first")
        h.sh(f"apt-get -qq update && apt-get -qq install {DEBS}/runc_*.deb")
        add_package(h, "base", "/bin/sh /usr/sbin/groupadd ca-certificates")
        add_package(h, "runc", "runc")
        old, new = packaged(c, "1"), packaged(c, "2", other_build(c))

        check("earlier" not in h.sh(f"{RPM} -i {old} 2>&1"), "no file hides it")
        h.sh(f"{RPM} -V swarm && systemctl is-enabled swarm && getent group swarm")
        check_in("runc or crun", h.sh(f"{RPM} -q --recommends swarm"))
        check_in("/copyright", h.sh(f"{RPM} -q --licensefiles swarm"))
        h.init()
        load(c)
        h.swarm("service", "create", "--name", "db", "--init", "--update-monitor",
                "100ms", "--mount", "source=rows,target=/d", "--entrypoint", "",
                IMAGE, "sleep", "1234")
        h.swarm("exec", "db", "sh", "-c", "echo row >/d/f")

        def pids():
            return h.sh("cat /run/systemd/pid; pgrep -xf 'sleep 1234'").split()
        daemon, task = pids()
        h.sh(f"{RPM} -e runc && {RPM} -q swarm")
        h.sh("touch /usr/local/bin/swarm")
        check_in("rm /usr/local/bin/swarm", h.sh(f"{RPM} -U {new} 2>&1"))
        h.sh(f"rm /usr/local/bin/swarm && {RPM} -V swarm && systemctl is-enabled swarm")
        check(pids()[0] != daemon, "the daemon is not restarted")
        h.sh("cmp /usr/bin/swarm /proc/$(cat /run/systemd/pid)/exe")
        wait_for("it has its task", lambda: "row" in h.sh(
            "swarm exec db cat /d/f", ok=False))
        check(pids()[1] == task, "the container was restarted")

        h.sh(f"systemctl disable swarm; systemctl stop swarm; {RPM} -U --force {old}")
        h.sh("! systemctl is-active swarm && ! systemctl is-enabled swarm")
        h.sh("systemctl enable swarm && systemctl start swarm")

        check_in("kept in /var/lib/swarm", h.sh(f"{RPM} -e swarm 2>&1"))
        for gone in ("systemctl is-active swarm", "systemctl is-enabled swarm",
                     "pgrep -xf 'sleep 1234'", "ip link show swarm0",
                     "test -e /usr/bin/swarm", "test -e /usr/share/doc/swarm"):
            h.sh("! " + gone)
        h.sh(f"{RPM} -i {new}")
        wait_for("the service is back, with its data", lambda: "row" in h.sh(
            "swarm exec db cat /d/f", ok=False))
