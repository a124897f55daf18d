"""swarm compose does what Docker Compose did in the cases of test/parity."""
import glob
import os
import subprocess

from dockerd import use_current
from node import REPO, SWARM, check, long

PARITY = REPO + "/test/parity"
# Together, these use each verb that reaches the cluster.
ON_THREE_HOSTS = """attach build-push cp create-start down-volumes events exec-input images-volumes kill logs-format
    ls pause port-errors ps-json pull-down-up restart-no-deps rm-volumes run-flags run-name-label run-output run-ports
    scale-zero secret-restart top-stats up-exit-code-from wait""".split()


def playing(target, paths):
    @long
    def test():
        use_current()
        done = subprocess.run([PARITY + "/run", "--on", target, *paths],
                              env={**os.environ, "SWARM": SWARM}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        check(done.returncode == 0, done.stdout[-8000:])
    return test


globals().update({f"test_{folder}_on_1_host": playing("1-host", [f"{PARITY}/cases/{folder}"])
                  for folder in sorted(os.listdir(PARITY + "/cases"))})
test_each_verb_on_3_hosts = playing("3-hosts", [glob.glob(f"{PARITY}/cases/*/{name}.case")[0]
                                                for name in ON_THREE_HOSTS])
