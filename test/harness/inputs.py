"""inputs.py - the digest of everything that the result of a test depends on: the
product's sources, the test's file, shared test code and the versions of tools.

The binary is no input, because it embeds the commit."""
import functools
import hashlib
import os
import re
import subprocess

PRODUCT = ("Makefile", "swarm.c", "core", "exec", "net", "store", "etc")
EVERYTHING = PRODUCT + ("README.md", "man", "test", ".ci", ".github",
                        ".clang-format", ".clang-tidy")
# Only tests whose sources mention these depend on them.
DATA = {"man": r"\bman\b", "README.md": "README", "test/stacks": r"\bstacks\b",
        "test/apps": r"\bAPPLICATIONS\b"}
RELEASES = "test/releases"  # see release.py
# They change the order of tests, and no result.
NO_INPUT = "test/times", RELEASES
TOOLS = ("uname -mr", "gcc --version", "clang --version", "python3 --version",
         "runc --version", "docker --version")
# These make a test do less than usual, or change the build.
VARIABLES = ("CFLAGS", "CUTS", "FAULTS", "MINUTES", "QUIET_S", "ROUNDS", "STEPS", "STORM",
             "WITHOUT")


@functools.cache
def files(path):
    """Returns the files below a folder, or the file itself."""
    if path in NO_INPUT:
        return ()
    if not os.path.isdir(path):
        return (path,) if os.path.isfile(path) else ()
    return tuple(file for name in sorted(os.listdir(path))
                 if name != "__pycache__" for file in files(f"{path}/{name}"))


@functools.cache
def text(path):
    with open(path, errors="replace") as f:
        return f.read()


@functools.cache
def path_digest(path):
    if os.path.isdir(path):
        return hash_of(f"{file} {path_digest(file)}" for file in files(path))
    if not files(path):
        return ""
    with open(path, "rb") as f:
        return hashlib.sha256(f.read()).hexdigest()


@functools.cache
def environment():
    versions = subprocess.run("; ".join(TOOLS), shell=True, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    return hash_of([versions.stdout, *(os.environ.get(name, "") for name in VARIABLES)])


def hash_of(lines):
    return hashlib.sha256("\n".join(lines).encode(errors="replace")).hexdigest()


def digest(paths, *more):
    return hash_of([environment(), *more,
                    *(f"{path} {path_digest(path)}" for path in sorted(set(paths)))])[:16]


def with_all_it_uses(path, uses):
    """Returns the file, the files that it uses directly or not, and their data."""
    found = [path]
    for file in found:  # grows until no file has further ones
        found += [used for used in uses(file) if used not in found]
    return found + [data for file in found for data in mentioned(file)]


@functools.cache
def mentioned(path):
    return [data for data, pattern in DATA.items() if re.search(pattern, text(path))]


@functools.cache
def included(path):
    headers = re.findall(r'^#include "(test/.*)"', text(path), re.M)
    return [header for header in dict.fromkeys(headers) if files(header)]


@functools.cache
def modules():
    """Returns {name: path} of the modules that a host test can import."""
    return {os.path.basename(path)[:-3]: path for path in files("test/host")
            if re.fullmatch(r"test/host/(cases/\w+/)?\w+\.py", path)}


@functools.cache
def imported(path):
    names = re.findall(r"^\s*(?:import|from) (\w+)", text(path), re.M)
    return [modules()[name] for name in dict.fromkeys(names) if name in modules()]


def unit_test_mentions(path: str, pattern: str) -> bool:
    """test/t.h does not count, because it defines the macros that the pattern names."""
    return any(re.search(pattern, text(file)) for file in with_all_it_uses(path, included)
               if file.endswith((".c", ".h")) and file != "test/t.h")


@functools.cache
def of_unit_test(path):
    shared = ["test/t.c", "test/t_run.c",
              *(file for file in files("test/unit") if not file.endswith((".c", ".h")))]
    return digest([*PRODUCT, *shared, *with_all_it_uses(path, included)])


@functools.cache
def of_host_test(path):
    """Shared is whatever is neither a module, nor a test, nor a table of the runner."""
    shared = ["test/problem_kinds.c"] + [
        file for file in files("test/host") if file not in modules().values()
        and not re.fullmatch(r"test/host/(cases/\w+|[^/]*\.sh)", file)]
    return digest([*PRODUCT, *shared, *with_all_it_uses(path, imported)])


def of_application(name: str, of_test: str) -> str:
    return digest([f"test/apps/{part}" for part in (name, "shared", "build", "recipe.sh")], of_test)
