"""Network features that the kernel lacks fail with an explanation: an
encrypted network without ESP, and a requested load balancer."""
import os
import shutil
import socket
import subprocess

from net import reaches
from node import DEADLINE, Node, Skipped, check, check_in, wait_for

XFRM = 6  # NETLINK_XFRM


def has_esp():
    """Returns true if the kernel can add an ESP association."""
    try:
        socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, XFRM).close()
    except OSError:
        return False
    return subprocess.run(
        ["unshare", "-n", "ip", "xfrm", "state", "add", "src", "127.0.0.1",
         "dst", "127.0.0.1", "proto", "esp", "spi", "256", "mode", "transport",
         "aead", "rfc4106(gcm(aes))", "0x" + "00" * 20, "64"],
        check=False, stderr=subprocess.DEVNULL).returncode == 0


def refused():
    """Without ESP, no device is created and no unencrypted packet is sent. The
    task waits and reports the reason."""
    with Node() as n:
        n.init()
        n.swarm("network", "create", "--driver", "overlay", "--opt",
                "encrypted", "sec")
        n.create("--name", "x", "--network", "sec", "swarm/whoami", wait=False)
        said = wait_for("the task says why", lambda: [
            t["Status"].get("Err") for t in n.tasks("x")
            if t["Status"].get("Err")])[0]
        check_in("a module may be missing", said)
        check_in("encryption", said)
        check(not n.live("x"), "it runs")
        spaces = os.listdir(os.path.join(n.run, "netns"))
        # only the ingress network
        check(len(spaces) <= 1, f"namespaces: {spaces}")
        # other services are not affected
        n.create("--name", "y", "swarm/whoami")
        n.swarm("service", "rm", "x", "y")


def test_an_encrypted_network_is_refused():
    """With this machine's kernel."""
    if has_esp():
        raise Skipped("no-esp", "this kernel has ESP; test/vm takes it away")
    refused()


def has_ipvs():
    if shutil.which("modprobe"):
        subprocess.run(["modprobe", "-q", "ip_vs"], check=False)
    return os.path.exists("/proc/net/ip_vs")


def balances(kind):
    """The daemon starts with this load balancer, and a published port works.
    """
    with Node(args=["--load-balancer", kind]) as n:
        n.init()
        check_in(kind, n.swarm("info").lower())
        n.create("--name", "x", "-p", "8080:80", "swarm/whoami")
        wait_for(f"{kind} serves", lambda: reaches(None, "127.0.0.1", 8080))
        n.swarm("service", "rm", "x")


def does_not_balance(kind):
    """The daemon exits at once and says what to do."""
    n = Node(args=["--load-balancer", kind])
    try:
        code = n.start(wait=False).process.wait(DEADLINE)
        check(code == 1, f"exit {code}")
        for part in (f"cannot balance load by {kind}", "load its modules",
                     "--load-balancer auto"):
            check_in(part, n.log())
    finally:
        n.stop()
        n.sweep()


def test_a_load_balancer_is_the_one_that_was_asked_for():
    """The daemon either uses the requested load balancer or does not start."""
    balances("nftables")
    (balances if has_ipvs() else does_not_balance)("ipvs")
