"""swarm compose does what Docker Compose did: the folders of test/parity/cases that are known to agree."""
import os
import subprocess

from dockerd import use_current
from node import REPO, SWARM, check, long

PARITY = REPO + "/test/parity"
AGREEING = {"1-host": ["project"]}


def playing(folder, target):
    @long
    def test():
        use_current()
        done = subprocess.run([PARITY + "/run", "--on", target, f"{PARITY}/cases/{folder}"],
                              env={**os.environ, "SWARM": SWARM}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        check(done.returncode == 0, done.stdout[-8000:])
    return test


globals().update({f"test_{folder}_on_{target.replace('-', '_')}": playing(folder, target)
                  for target, folders in AGREEING.items() for folder in folders})
