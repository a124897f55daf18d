"""The daemon as a service of systemd and OpenRC, and the cgroups of its tasks:
with systemd, they are in the slice of its unit. There is no systemd here, so
the test creates the cgroups and the environment as systemd does."""
import glob
import os
import subprocess
import tempfile

import images
from node import CGROUP, REPO, Node, check, wait_for

PACKAGES = os.path.join(REPO, "build/vm/packages")

SLICE = CGROUP + "/t.slice/t-a.slice"
AS_SERVICE = ["sh", "-c", f"""
mkdir -p {SLICE}/swarm.service
echo $$ >{SLICE}/swarm.service/cgroup.procs
export SYSTEMD_EXEC_PID=$$
exec "$@" """, "sh"]


def places(n, service):
    """Returns the parents of the cgroups of a service's tasks."""
    found = set()
    for task in n.wait_running(service):
        pid = task["Status"]["ContainerStatus"]["PID"]
        with open(f"/proc/{pid}/cgroup") as f:
            where, name = f.read().strip().rsplit("/", 1)
        check(name == task["ID"], (where, name))
        found.add(where)
    return found


def pids(n):
    return sorted(t["Status"]["ContainerStatus"]["PID"] for t in n.tasks())


def restart(n, wrap):
    before = pids(n)
    n.stop()
    n.wrap = wrap
    n.start()
    check(pids(n) == before, "containers continue")


def test_the_slice_of_the_unit_binds_tasks():
    """The slice's limits apply to the tasks. Restarting the daemon inside and
    outside of the slice does not affect them. Their cgroups are removed at the
    end."""
    with Node() as n:
        n.wrap = AS_SERVICE
        n.stop()
        n.start()
        n.init()
        n.create("--name", "a", "--replicas", "2", "--limit-memory", "64M",
                 "swarm/whoami")
        check(places(n, "a") == {"0::/t.slice/t-a.slice/swarm"},
              places(n, "a"))
        with open(SLICE + "/memory.current") as f:
            check(int(f.read()) > 0, "the slice counts their memory")
        restart(n, [])
        n.create("--name", "b", "swarm/whoami")
        check(places(n, "b") == {"0::/swarm"}, places(n, "b"))
        restart(n, AS_SERVICE)
        n.swarm("service", "rm", "a", "b")
        wait_for("all is gone", lambda: not glob.glob(n.run + "/tasks/*"))
        wait_for("its cgroups, too", lambda: not os.path.exists(
            SLICE + "/swarm") and not os.path.exists(CGROUP + "/swarm"))


def test_tasks_of_an_earlier_release():
    """An earlier release did not record the location of a task's cgroup."""
    with Node() as n:
        n.init()
        n.create("--name", "a", "swarm/whoami")
        for note in glob.glob(n.run + "/tasks/*/cgroup"):
            os.unlink(note)
        restart(n, AS_SERVICE)
        n.swarm("service", "rm", "a")
        wait_for("all is gone", lambda: not glob.glob(n.run + "/tasks/*") and
                 not os.path.exists(CGROUP + "/swarm"))


class Service(Node):
    """The daemon as an installed service has it. The guest ends with it."""

    # pylint: disable=super-init-not-called
    def __init__(self):
        self.sock = "/run/swarm/swarm.sock"

    def answers(self):
        try:
            return self.ask("GET", "/_ping").status == 200
        except OSError:
            return False


# Without the scripts of this machine, whose dependencies take long to read.
BOOT = f"""
tar -C {PACKAGES} -c . | tar -C / -x --keep-directory-symlink
rm -f /etc/init.d/*
touch /etc/insserv.conf
mount -t tmpfs none /var/lib/swarm
install -m 755 {REPO}/etc/swarm.openrc /etc/init.d/swarm
install -m 755 $SWARM /usr/local/bin/swarm
echo 'rc_cgroup_mode="unified"' >>/etc/rc.conf
rm -rf /etc/runlevels
mkdir -p /etc/runlevels/sysinit /etc/runlevels/default /etc/runlevels/shutdown
rc-update add swarm default
openrc sysinit
openrc default
"""
LIVE = "trap 'echo its signal; exit' USR1; while :; do sleep 0.1; done"


def test_openrc():
    """OpenRC starts the daemon at boot and restarts it without its containers.
    At shutdown, containers end with their own signal. OpenRC has a cgroup with
    the name of the service, in which tasks could not have theirs."""
    os.makedirs("/var/lib/swarm", exist_ok=True)
    subprocess.run(["sh", "-ec", BOOT], check=True)
    n = Service()
    wait_for("the daemon answers", n.answers)
    n.init()
    with tempfile.TemporaryDirectory() as d:
        n.swarm("image", "load", "-i", images.busybox(d))
    n.create("--name", "a", "--limit-memory", "64M", "--stop-signal", "USR1",
             "busybox", "sh", "-c", LIVE)
    before = pids(n)
    check(places(n, "a") == {"0::/swarm.tasks"}, places(n, "a"))
    subprocess.run(["rc-service", "swarm", "restart"], check=True)
    wait_for("the daemon answers", n.answers)
    check(pids(n) == before, "the container continues")
    subprocess.run(["openrc", "shutdown"], check=True)
    logs = glob.glob("/var/lib/swarm/containers/*/*.log")
    with open(logs[0]) as f:
        check("its signal" in f.read(), "no signal of its own")
    check(not os.path.exists(f"/proc/{before[0]}"), "it still runs")
