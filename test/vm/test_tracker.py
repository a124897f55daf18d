"""Write tracking depends on the kernel's tracepoints, so its tests run on each kernel."""
import re
import subprocess
import time

from node import REPO, Failed, check
from test_kernel import unit


def test_the_tracker_misses_no_write():
    """Runs the unit tests one by one, to show the progress."""
    subprocess.run(["modprobe", "-a", "loop", "crc32c_generic", "ext4"], check=False)
    print("# kernel", subprocess.check_output(["uname", "-r"], text=True).strip(), flush=True)
    with open(REPO + "/test/unit/exec/copier/tracking_test.c") as f:
        names = re.findall(r"^T\((\w+)\)", f.read(), re.M)
    failed = []
    for name in names:
        began = time.monotonic()
        try:
            unit("exec/copier/tracking_test." + name)
        except Failed as e:
            failed.append(name)
            print(e)
        print(f"# {name}: {time.monotonic() - began:.0f} s", flush=True)
    check(names and not failed, failed)
