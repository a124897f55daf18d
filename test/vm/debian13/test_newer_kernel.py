"""The tests that depend on the version of the kernel."""
import os
import sys

sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import test_tracker  # noqa: E402


def test_the_tracker_misses_no_write():
    test_tracker.test_the_tracker_misses_no_write()
