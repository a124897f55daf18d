"""releases.py - the programs of released versions, for tests of mixed clusters."""
import os
import shutil

from node import REPO, SWARM, Skipped, wait_for

LAST, NOW = "0.7.0", None


def program(version):
    """Returns the path of a released program."""
    path = os.path.join(REPO, "build/released", version, "swarm")
    if not os.access(path, os.X_OK):
        raise Skipped("history", f"release {version} is not built: test/host/released/"
                      f"build {version} does that, from the git history")
    return path


def boot(c, version):
    """Adds a host with this release; None is the program under test."""
    h = c.host(boot=False)
    h.program = program(version) if version else SWARM
    return h.boot()


def wait_known(c, host):
    version = host.command([host.program, "--version"]).split()[2].rstrip(",")
    wait_for(f"the leader knows the release of {host.name}", lambda:
             c.leader().node(host)["Description"]["Engine"]["EngineVersion"] == version)


def change(c, host, version=None):
    """Restarts the daemon with another release, or the program under test."""
    host.stop()
    host.program = program(version) if version else SWARM
    host.start()
    wait_known(c, host)
    c.wait_ready()


def cluster(c, managers, workers=()):
    """Starts a cluster with a host for each version. The first one leads."""
    for version in (*managers, *workers):
        boot(c, version)
    m = c.hosts[0].init()
    for i, h in enumerate(c.hosts[1:], 1):
        h.join(m, "manager" if i < len(managers) else "worker")
    c.wait_ready()
    return m


def installed(c, version, workers=1):
    """Starts an OwnCluster whose hosts have this release installed."""
    for _ in range(1 + workers):
        h = c.host(boot=False)
        shutil.copy(program(version), h.program)
        h.boot()
    m = c.hosts[0].init()
    for h in c.hosts[1:]:
        h.join(m, "worker")
    c.wait_ready()
    return m
