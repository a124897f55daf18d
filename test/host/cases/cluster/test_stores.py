"""The state directories and backups of every release open whole.

released/stores has an archive for each release, the script that made it, and its checks."""
import os
import subprocess

import frozen
from node import REPO, SWARM, check, long

# The last column is true if the archive has tiny.c as its image. Its checks also have a slow
# second part, which changes the stacks and restores the backups.
STORES = (("0.1.0", False), ("0.2.0", False), ("0.3.0", False), ("0.4.0", False),
          ("0.5.0", True), ("0.6.0", True), ("0.7.0", True))


def checks_of(version, has_tiny_image, **variables):
    def test():
        if has_tiny_image:
            frozen.require_amd64()
        prefix = f"{REPO}/test/host/released/stores/{version}"
        with frozen.exclusive(prefix + ".tar.xz"):
            done = subprocess.run([prefix + "_check.sh", SWARM], env=os.environ | variables, check=False,
                                  capture_output=True, text=True, errors="replace")
        check(done.returncode == 0, done.stdout + done.stderr)
    return test


for release, has_tiny_image in STORES:
    name = "test_" + release.replace(".", "_")
    globals()[name + "_opens"] = checks_of(release, has_tiny_image, ONLY_OPEN="1")
    if has_tiny_image:
        globals()[name + "_continues_and_is_restored"] = long(checks_of(release, has_tiny_image))
