"""releases.py - the programs of earlier releases, for tests of mixed clusters."""
import os

from node import REPO, Skipped


def program(version):
    """Returns the path of a released program, which make test-long builds."""
    path = os.path.join(REPO, "build/released", version, "swarm")
    if not os.access(path, os.X_OK):
        raise Skipped(f"release {version} is not built: test/host/released/"
                      "build does that, from the git history")
    return path
