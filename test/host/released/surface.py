#!/usr/bin/env python3
"""surface.py VERSION COMMIT - writes VERSION_surface.txt: the commands, flags,
routes and metrics of a built release that no earlier list has. No test runs it."""
import glob
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
VERSION, COMMIT = sys.argv[1:]
PROGRAM = f"{HERE}/../../../build/released/{VERSION}/swarm"


def output(*words):
    return subprocess.check_output(words, text=True, cwd=HERE)


def from_help(*words):
    name, title = " ".join(("swarm", *words)), ""
    yield f"command {name}"
    page = output(PROGRAM, *words, "--help")
    if "--help --all" in page:
        page = output(PROGRAM, "--help", "--all")
    for line in page.splitlines():
        if not line.startswith(" "):
            title = line
        elif title == "Aliases:":
            yield from ("command " + alias.strip() for alias in line.split(","))
        elif flag := re.match(r"  (?:(-\w), |    )(--[\w-]+)( \S)?", line):
            yield " ".join(filter(None, ("flag", name, flag[2], flag[1],
                                         flag[3] and "VALUE")))
        elif title.endswith("Commands:") or not words and title.endswith(":"):
            if command := re.match(r"  ([a-z][\w-]*)  ", line):
                yield from from_help(*words, command[1])


def from_source():
    routes = output("git", "show", f"{COMMIT}:core/protocol/op.c")
    for route in re.findall(r'"((?:GET|HEAD|POST|PUT|DELETE) /[^"]*)"',
                            routes.partition("refusals[] =")[0]):
        yield f"route {route}"
    metrics = output("git", "show", f"{COMMIT}:core/node/request/metrics.c")
    for name, kind in re.findall(r'"(swarm_\w+)", "(\w+)"', metrics):
        yield f"metric {name} {kind}"


lines, path = {*from_help(), *from_help("container"), *from_help("system-image"),
               *from_source()}, f"{HERE}/{VERSION}_surface.txt"
for earlier in set(glob.glob(HERE + "/*_surface.txt")) - {path}:
    with open(earlier) as f:
        lines -= set(f.read().splitlines())
with open(path, "w") as f:
    f.writelines(line + "\n" for line in sorted(lines))
