"""machine.py - what this machine can do, and which skips are expected on it. See
test/capabilities."""
import functools
import os
import shutil
import subprocess

import inputs

PROBED = "root", "history", "conda"


@functools.cache
def has(capability):
    return subprocess.call(["test/has", capability]) == 0


def description():
    return " ".join(filter(has, PROBED))


def is_installed(program):
    """A name with a slash is a file."""
    return os.path.exists(program) if "/" in program else shutil.which(program)


@functools.cache
def capabilities():
    """Returns {name: (kind, description)}."""
    rows = (line.split(None, 2) for line in inputs.text("test/capabilities").splitlines()
            if line and line[0] != "#")
    return {name: (kind, what) for name, kind, what in rows}


def is_optional(capability):
    return capabilities().get(capability, ("required",))[0] == "optional"


def may_lack(capability, is_gate):
    """Returns whether a skip for this capability lets the run pass."""
    if os.environ.get("CI", "") in ("", "false", "0"):
        return True
    kind = capabilities().get(capability, ("required",))[0]
    return (is_optional(capability) or kind == "long" and is_gate
            or capability in os.environ.get("TEST_MAY_LACK", "").split())
