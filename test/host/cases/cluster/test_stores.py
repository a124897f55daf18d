"""The state directories and backups of every release open whole.

released/stores has an archive for each release, the script that made it, and its checks."""
import os
import subprocess

from node import REPO, SWARM, check, long

# The last column says whether the checks have a slow second part, which changes the stacks
# and restores the backups.
STORES = (("0.1.0", False), ("0.2.0", False), ("0.3.0", False), ("0.4.0", False),
          ("0.5.0", True), ("0.6.0", True), ("0.7.0", True))


def checks_of(version, **variables):
    def test():
        done = subprocess.run([f"{REPO}/test/host/released/stores/{version}_check.sh", SWARM],
                              env=os.environ | variables, capture_output=True, text=True,
                              errors="replace", check=False)
        check(done.returncode == 0, done.stdout + done.stderr)
    return test


for release, has_second_part in STORES:
    name = "test_" + release.replace(".", "_")
    globals()[name + "_opens"] = checks_of(release, ONLY_OPEN="1")
    if has_second_part:
        globals()[name + "_continues_and_is_restored"] = long(checks_of(release))
