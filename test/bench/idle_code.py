#!/usr/bin/env python3
"""idle_code.py FILE - make idle-code: writes the functions that an idle daemon
runs into FILE, for etc/layout.ld. Run as root, on amd64.

Each function of a daemon with a few tasks gets a breakpoint, which is removed
when it is first reached."""
import concurrent.futures
import ctypes
import glob
import os
import signal
import sys
import textwrap
import time

sys.dont_write_bytecode = True

import hosts  # noqa: E402

sys.path.append(os.path.join(hosts.ROOT, "test/host"))

import node  # noqa: E402
from stack_speed import INIT, OWN_NETWORK  # noqa: E402

BUILD = os.path.join(hosts.ROOT, os.environ.get("B", "build/gcc"))
SETTLE_S, WATCH_S = 15, 65
HEAD = "/* idle.ld - make idle-code writes this; see layout.ld. */\n"

PEEKUSER, POKEUSER, CONT, SEIZE = 3, 6, 7, 0x4206
FOLLOW_VFORK_AND_CLONE = 0x4 | 0x8  # such children share the breakpoints
ALL_THREADS = 0x40000000
RIP = 16 * 8
BREAKPOINT = b"\xcc"

ptrace = ctypes.CDLL(None).ptrace
ptrace.argtypes, ptrace.restype = [ctypes.c_long] * 4, ctypes.c_long


def functions(*files: str) -> list[tuple[int, str]]:
    rows = map(str.split, hosts.command("nm", *files).splitlines())
    return [(int(row[0], 16), row[2]) for row in rows
            if len(row) == 3 and row[1] in "tT"]


def base_of(pid: int) -> int:
    program = os.readlink(f"/proc/{pid}/exe")
    with open(f"/proc/{pid}/maps") as f:
        return next(int(line.split("-")[0], 16) for line in f
                    if line.rstrip().endswith(program))


def reached(pid: int, addresses: list[int]) -> set[int]:
    """Runs in a process of its own, whose end lets go of the threads."""
    memory = os.open(f"/proc/{pid}/mem", os.O_RDWR)
    had = {at: os.pread(memory, 1, at) for at in addresses}
    for thread in os.listdir(f"/proc/{pid}/task"):
        node.check(ptrace(SEIZE, int(thread), 0, FOLLOW_VFORK_AND_CLONE) == 0,
                   "the daemon cannot be traced")
    for at in had:
        os.pwrite(memory, BREAKPOINT, at)
    found, end = set(), time.monotonic() + WATCH_S
    while time.monotonic() < end:
        found |= resume(*os.waitpid(-1, ALL_THREADS), memory, had)
    for at, byte in had.items():
        os.pwrite(memory, byte, at)
    while (stop := os.waitpid(-1, ALL_THREADS | os.WNOHANG))[0] != 0:
        resume(*stop, memory, had)
    return found


def resume(thread: int, status: int, memory: int,
           had: dict[int, bytes]) -> set[int]:
    """Returns the address of the breakpoint, if one has stopped the thread."""
    if not os.WIFSTOPPED(status):
        return set()
    sent = 0 if status >> 16 else os.WSTOPSIG(status)
    if sent != signal.SIGTRAP:
        ptrace(CONT, thread, 0, sent)
        return set()
    at = ptrace(PEEKUSER, thread, RIP, 0) - 1
    os.pwrite(memory, had[at], at)
    ptrace(POKEUSER, thread, RIP, at)
    ptrace(CONT, thread, 0, 0)
    return {at}


def idle_names() -> set[str]:
    """Leaves out the libraries, whose functions have no sections of their own."""
    own = {name for _, name in functions(*glob.glob(BUILD + "/lib*.a"))}
    n = node.Node()
    n.wrap = OWN_NETWORK
    with n, concurrent.futures.ProcessPoolExecutor(1) as tracer:
        n.swarm(*INIT[1:])
        n.create("--replicas", "5", "swarm/whoami")
        time.sleep(SETTLE_S)
        base = base_of(n.process.pid)
        names = {base + at: name for at, name in functions(BUILD + "/swarm")
                 if name in own}
        found = tracer.submit(reached, n.process.pid, list(names)).result()
    return {names[at] for at in found}


def main(path: str) -> None:
    sections = " ".join(".text." + name for name in sorted(idle_names()))
    with open(path, "w") as f:
        f.write(HEAD + textwrap.fill(f"*({sections})", 80) + "\n")


if __name__ == "__main__":
    main(sys.argv[1])
