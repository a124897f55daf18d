"""docker_mesh.py - a published port of swarm and of today's dockerd, on a
kernel with the modules that dockerd's routing mesh needs (IPVS). Runs in a
guest without KVM, so only the ratios are meaningful."""
import os
import shutil
import subprocess

import dockerd
import hosts
from hosts import ROOT, Daemon, Net, command, say, wait_for
from networks import (CLIENTS, PORT, PUBLISHED, SECONDS, Spaces,
                      answered, tasks_of, way, wire)

IMAGE = "swarm/whoami:latest"
READY_S = 500
VM_SECONDS = 560
MODULES = ("ip_vs", "ip_vs_rr", "vxlan", "nft_compat", "xt_ipvs", "overlay",
           "br_netfilter")


class Dockerd(Daemon):
    """Today's dockerd on a host, with the interface of Daemon."""

    def __init__(self, net, host):
        super().__init__(net, host)
        self.sock = os.path.join(self.dir, "docker.sock")

    def start(self, wait=True):
        # A private /run for this daemon.
        script = ('mount -t tmpfs none /run && mkdir /run/lock && '
                  'exec "$@"')
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(
                self.host.inside([
                    "sh", "-c", script, "sh", "dockerd",
                    "--data-root", os.path.join(self.dir, "root"),
                    "--exec-root", os.path.join(self.dir, "x"),
                    "-H", "unix://" + self.sock, "--pidfile",
                    os.path.join(self.dir, "pid"), "--storage-driver",
                    "overlay2", "--userland-proxy=false"]),
                stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        if wait:
            wait_for("dockerd answers", self.answers, READY_S)
        return self

    def load(self, tar):
        command("docker", "-H", "unix://" + self.sock, "import", "--change",
                'ENTRYPOINT ["/swarm","whoami"]', tar, IMAGE)


def image(directory):
    """Packs our binary as a file system for dockerd."""
    shutil.copy(hosts.SWARM, os.path.join(directory, "swarm"))
    command("strip", os.path.join(directory, "swarm"))
    command("tar", "-C", directory, "-cf", directory + "/image.tar", "swarm")
    return directory + "/image.tar"


def publish(daemons):
    """Makes a cluster of two with a published task on each. Returns the tasks.
    """
    daemons[0].init()
    daemons[1].join(daemons[0], "Worker")
    daemons[1].know()
    daemons[0].ask("POST", "/services/create", {
        "Name": "echo", "Mode": {"Global": {}},
        "TaskTemplate": {"ContainerSpec": {"Image": IMAGE}},
        "EndpointSpec": {"Ports": [{
            "Protocol": "tcp", "PublishedPort": PUBLISHED,
            "TargetPort": PORT}]}})
    return tasks_of(daemons[0], "echo", 2, READY_S)


def inside():
    """Runs in the guest: both clusters, each on two hosts."""
    dockerd.use_current()
    for m in MODULES:
        command("modprobe", m, check=False)
    # New namespaces copy this from the first one, where dockerd would set it.
    command("nsenter", "-t", "1", "-n", "sysctl", "-qw",
            "net.ipv4.ip_forward=1")
    with open("/etc/resolv.conf", "w") as f:  # no waiting for a registry
        f.write("nameserver 127.0.0.1\n")
    with Net(4) as net, Spaces() as s:
        theirs = [Dockerd(net, h).start() for h in net.hosts[:2]]
        tar = image(net.dir)
        for d in theirs:
            d.load(tar)
        ours = [Daemon(net, h).start() for h in net.hosts[2:]]
        tasks = publish(theirs) + publish(ours)
        s.serve(*[way(t.pid, "0.0.0.0") for t in tasks])
        for d in (ours[0], theirs[0]):
            wait_for(f"the mesh of {d.host.name} answers",
                     lambda d=d: answered(d.host.ip, PUBLISHED), READY_S)
        ways = [way(os.getpid(), d[0].host.ip, PUBLISHED)
                for d in (theirs, ours)]
        many = wire("calls", SECONDS, CLIENTS, *ways)
        one = wire("calls", SECONDS, 1, *ways)
    say("mesh in a guest, dockerd's: connections a second",
        f"{many[0]['rate']:.0f}")
    say("mesh in a guest, ours / dockerd's", f"{many[1]['ratio']:.2f}",
        "at least 1")
    for p in ("p50", "p99"):
        say(f"... {p} of one", f"{one[1][p + '_us'] / one[0][p + '_us']:.2f}",
            "at most 1")


def measure():
    """boot may have to download the kernel, so it gets the network of the
    program that started this part. The guest has none."""
    subprocess.run(
        ["nsenter", "-t", str(os.getppid()), "-n",
         os.path.join(ROOT, "test/vm/boot"),
         *hosts.isolated("docker_mesh", "inside")], check=True,
        env={**os.environ, "VM_SECONDS": str(VM_SECONDS),
             "VM_ENV": "SWARM B QUICK"})
