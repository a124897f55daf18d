"""beside.py - hosts of a cluster with the real dockerd, its default paths and its
default firewall rules; and a shop that numbers its orders."""
import contextlib
import json
import os
import shutil
import socket
import subprocess

import dockerd
import registry
from cluster import Cluster, cgroups_of, die_with_parent, run
from node import CGROUP, DEADLINE, SWARM, Failed, Meanwhile, check, check_no_crash, wait_for

IMAGE = "localhost/shop:1"
PORT = 7000
# As on a host that has just booted, forwarding is off.
PRIVATE = """mkdir -p /var/lib/docker /etc/docker /run/cg /run/sshd "$1/docker" "$1/srv"
mount --bind "$1/docker" /var/lib/docker; mount --bind "$1/srv" /srv
mount -t tmpfs none /etc/docker; mount -t tmpfs none /opt
mount --rbind /sys/fs/cgroup /run/cg; mount -t sysfs none /sys
mount --move /run/cg /sys/fs/cgroup"""
# An order is confirmed when it is in each folder that the arguments name.
TAKE = b"""read -r row
for dir in $DIRS; do echo "$row" >>$dir/rows || exit; done
echo ok"""
SHOP = """\
services:
  db:
    image: localhost/shop:1
    init: true
    restart: unless-stopped
    command: busybox nc -ll -p 7000 -e sh /etc/take
    environment: {DIRS: /named /unnamed /folder}
    ports: ["7000:7000"]
    volumes: ["data:/named", "./folder:/folder"]
volumes: {data: {}}
"""
DIRS = ("/named", "/unnamed", "/folder")


class DockerHosts(Cluster):
    """Its hosts can run dockerd. bin is first in the PATH of sh()."""
    debians = False  # Docker and Compose are not today's, but Debian's

    def __init__(self, **how):
        (dockerd.use_debians if self.debians else dockerd.use_current)()
        super().__init__(**how)
        self.cgroup = "/" + os.path.basename(self.dir)
        self.bin = self.dir + "/bin"
        os.mkdir(self.bin)

    def end(self):
        for h in self.hosts:
            h.power_off()
        ids = {name for h in self.hosts if os.path.exists(h.dir + "/docker/containers")
               for name in os.listdir(h.dir + "/docker/containers")}
        tops = [where for where, _, _ in os.walk(CGROUP, topdown=False)
                if self.cgroup in where]

        def gone(where):
            with contextlib.suppress(OSError):
                os.rmdir(where)
            return not os.path.exists(where)
        for where in cgroups_of(ids) + tops:
            wait_for("a cgroup goes", lambda: gone(where))
        super().end()


class Beside(DockerHosts):
    """Each host has a /srv of its own. ssh reaches root on all of them."""

    def __init__(self, **how):
        super().__init__(**how)
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.dir + "/key")
        self.script("ssh", f'exec {shutil.which("ssh")} -F /dev/null -i {self.dir}/key '
                    '-oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null '
                    '-oLogLevel=ERROR -oKexAlgorithms=curve25519-sha256 "$@"')

    def script(self, name, text):
        with open(f"{self.bin}/{name}", "w") as f:
            f.write(f"#!/bin/sh\n{text}\n")
        os.chmod(f.name, 0o755)


class BesideDebians(Beside):
    debians = True


def argv(host, command, folder="/srv"):
    return ["nsenter", "-t", str(host.inner), "-n", "-m", "-u", "-i", "-p", "env", "-C",
            folder, f"PATH={host.cluster.bin}:{os.environ['PATH']}",
            f"HOME={host.dir}", "sh", "-c", command]


def sh(host, command, status=0, folder="/srv/shop"):
    """Runs a command in the project's folder. swarm there talks to the first host.
    Returns all its output."""
    done = subprocess.run(argv(host, command, folder), text=True, check=False,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=4 * DEADLINE)
    check_no_crash(command, done.returncode, done.stdout)
    if status is not None and done.returncode != status:
        raise Failed(f"{host}: {command}: exit {done.returncode}\n{done.stdout}")
    return done.stdout


def make_private(host):
    """Call this or set_up() after each boot, before dockerd."""
    host.inside("sh", "-ec", PRIVATE, "sh", host.dir)
    os.makedirs(host.dir + "/srv/shop", exist_ok=True)


def set_up(host):
    c = host.cluster
    make_private(host)
    c.script("swarm", f'exec {SWARM} -H "${{TO:-{c.hosts[0].host}}}" "$@"')


def start_dockerd(host, *flags):
    if not host.cluster.debians:
        dockerd.add_plugins(host.dir + "/.docker")
        flags = flags or [dockerd.CONTAINERD_STORE]
    with open(host.dir + "/dockerd.log", "a") as log:
        host.dockerd = subprocess.Popen(
            argv(host, "DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1 exec dockerd "
                 f"--cgroup-parent {host.cluster.cgroup} {' '.join(flags)}"),
            stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)
    wait_for("dockerd answers", lambda: "Server:" in sh(host, "docker version", None))


def stop_dockerd(host):
    sh(host, "kill $(cat /run/docker.pid)")
    host.dockerd.wait(DEADLINE)


def load_layout(host, layout, name):
    """Gives Docker an image of images.py. An old dockerd needs manifest.json."""
    def path(blob):
        return "blobs/" + blob["digest"].replace(":", "/")
    with open(layout + "/index.json") as index, \
            open(f"{layout}/{path(json.load(index)['manifests'][0])}") as f:
        manifest = json.load(f)
    with open(layout + "/manifest.json", "w") as f:
        json.dump([{"Config": path(manifest["config"]), "RepoTags": [name],
                    "Layers": [path(layer) for layer in manifest["layers"]]}], f)
    sh(host, f"tar -cC {layout} manifest.json blobs | docker load")


def with_docker(host, file=SHOP, flags=()):
    """Gives the host dockerd, the shop's image and its file."""
    set_up(host)
    start_dockerd(host, *flags)
    with open(host.dir + "/layer.tar", "wb") as f:
        f.write(registry.layer([("etc/take", TAKE)]))
    sh(host, f"docker import -c 'VOLUME /unnamed' {f.name} {IMAGE}")
    write(host, file)


def write(host, text, name="compose.yml"):
    with open(f"{host.dir}/srv/shop/{name}", "w") as f:
        f.write(text)


def old_host(c, file=SHOP):
    """Returns a host with Docker and sshd that is in no cluster."""
    h = c.host()
    h.stop()
    with_docker(h, file)
    h.inside("/usr/sbin/sshd", "-f/dev/null", "-h", c.dir + "/key", "-oStrictModes=no",
             f"-oAuthorizedKeysFile={c.dir}/key.pub",
             f"-oSetEnv=PATH={os.environ['PATH']} HOME={h.dir}")
    return h


def order(ip, row):
    with contextlib.suppress(OSError), socket.create_connection((ip, PORT), 0.5) as s:
        s.sendall(b"%d\n" % row)
        return s.recv(2) == b"ok"
    return False


class Customer(Meanwhile):
    """Orders from another computer, at whichever of the hosts answers."""

    def __init__(self, *hosts):
        super().__init__()
        self.hosts, self.confirmed = hosts, []

    def run(self):
        row = 0
        while not self.done.wait(0.05):
            for h in self.hosts:
                row += 1
                if order(h.ip, row):
                    self.confirmed.append(row)

    def check(self, host, enter, dirs=DIRS):
        """Waits for more orders, and finds all of them where enter runs a command."""
        before = len(self.confirmed)
        wait_for("the shop takes orders", lambda: len(self.confirmed) > before + 2)
        wanted = set(self.confirmed)
        for where in dirs:
            rows = {int(x) for x in sh(host, f"{enter} cat {where}/rows").split()}
            check(wanted <= rows, f"{where} lacks the orders {sorted(wanted - rows)}")
