"""pool.py - a host whose volumes are in a pool, which only that host sees."""
import json

import data
from node import SWARM


def command(host, *words, ok=True):
    return host.inside(SWARM, "pool", *words, "--root", host.root, ok=ok)


def down(host):
    """Ends the daemon and the containers."""
    host.inside(SWARM, "host-down", "--run", host.run)
    host.process.wait()
    host.process = None


def create(host, size="1g"):
    down(host)
    command(host, "create", "--size", size)
    return host.start()


def facts(host):
    return json.loads(command(host, "inspect"))


def seen(host, path):
    """Returns a path of the host as one of this process."""
    return f"/proc/{host.inner}/root{path}"


def path(host, volume, *below):
    return seen(host, data.path(host, volume, *below))


def subvolumes(host):
    return [line.split(" path ")[1] for line in host.inside(
        "btrfs", "subvolume", "list", host.root + "/volumes").splitlines()]
