"""Tests the guest itself: a stock kernel with all features that the network
tests need. Also runs the unit tests that the host's kernel skips in part; here
none may be skipped."""
import os
import re
import subprocess
import tempfile
import time

from node import REPO, Skipped, check

MODULES = ("ip_vs", "ip_vs_rr", "esp4", "esp6", "xfrm_user", "dummy",
           "sch_netem", "vxlan", "nf_conntrack", "overlay")


def test_modules():
    """The modules for IPVS, ESP, dummy, netem and VXLAN can be loaded."""
    for m in MODULES:
        subprocess.run(["modprobe", m], check=True)


def unit(name, **env):
    """Runs the unit tests whose names contain this one."""
    path = os.path.join(REPO, "build/gcc/unit-" + name.split("/")[0])
    if not os.path.exists(path):
        raise Skipped("programs", f"{path} is not built (make test-vm does)")
    # The guest's changes end with it.
    env = {**os.environ, **env, "SWARM_SEALED": "1"}
    done = subprocess.run([path, name], cwd=REPO, env=env, check=False, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    check(re.search(r"^[1-9]\d* passed, 0 failed, 0 skipped$", done.stdout, re.M),
          done.stdout)


def test_balancers():
    """Tests IPVS and nftables, with SCTP. There are no time limits, since KVM
    may be missing."""
    unit("net/overlay/lb_test.")
    unit("net/overlay/lb_facts_test.", LB_SLOW="1", LB_TIMES="1")


def test_esp_in_udp():
    unit("net/overlay/esp_udp_test.")


def test_netlink():
    """Tests netlink with a second, older kernel."""
    unit("net/netlink/")


def test_changes_stay_in_the_guest():
    """All files can be written, and an overlay can be mounted below $TMPDIR.
    """
    with open("/etc/only-in-the-guest", "w") as f:
        f.write("x")
    with tempfile.TemporaryDirectory() as d:
        for name in ("lower", "upper", "work", "all"):
            os.mkdir(f"{d}/{name}")
        subprocess.run(["mount", "-t", "overlay", "-o",
                        f"lowerdir={d}/lower,upperdir={d}/upper,"
                        f"workdir={d}/work", "none", f"{d}/all"], check=True)
        subprocess.run(["umount", f"{d}/all"], check=True)


def test_the_clock_may_be_set():
    """The wall clock can jump by ten years without affecting the monotonic
    one."""
    before = time.time(), time.monotonic()
    time.clock_settime(time.CLOCK_REALTIME, before[0] + 3652 * 86400)
    after = time.time(), time.monotonic()
    time.clock_settime(time.CLOCK_REALTIME, before[0])
    check(after[0] - before[0] > 3651 * 86400, after)
    check(after[1] - before[1] < 60, after)
