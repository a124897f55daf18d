#!/usr/bin/env python3
"""goals.py COMMAND... - runs each command, a part of make bench, and passes its
output on. Then names the goals that were missed and the parts that failed, and
exits with 1 if there are any.

A line with a goal ends with the figure, perhaps its unit, and "at most N" or
"at least N". Check this program by: python3 -m doctest test/bench/goals.py"""
import re
import subprocess
import sys

GOAL = re.compile(r"\s([\d.]+)(?: [^\s\d]+)?\s+at (most|least) ([\d.]+)$")


def is_missed(line):
    """
    >>> [is_missed(x) for x in ("50 tasks  1.29  at most 1.15",
    ...                         "idle  12.0 KiB  at most 14",
    ...                         "copy of 2 GiB  0.70  at least 0.8",
    ...                         "copy  0.8  at least 0.8",
    ...                         "no figure  at most 1",
    ...                         "without a goal  3 s  ")]
    [True, False, True, False, True, False]
    """
    found = GOAL.search(line)
    if found is None:
        return re.search(r"\sat (most|least) [\d.]+$", line) is not None
    figure, goal = float(found[1]), float(found[3])
    return figure > goal if found[2] == "most" else figure < goal


def run(command):
    """Yields what has to be said about it at the end."""
    with subprocess.Popen(command, shell=True, stdout=subprocess.PIPE,
                          text=True, errors="replace") as part:
        for line in part.stdout:
            print(line, end="", flush=True)
            if is_missed(line.rstrip()):
                yield "missed: " + " ".join(line.split())
    if part.returncode != 0:
        yield f"failed: {command}"


def main():
    bad = [line for command in sys.argv[1:] for line in run(command)]
    print("", *bad or ["all goals are met"], sep="\n")
    return bool(bad)


if __name__ == "__main__":
    sys.exit(main())
