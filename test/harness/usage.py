"""usage.py - the time that tests take: as test/times records it, and as it is measured."""
import ctypes
import functools
import os
import struct
from typing import NamedTuple

PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
PERF_TYPE_SOFTWARE, PERF_COUNT_SW_TASK_CLOCK, PERF_INHERIT, PERF_FLAG_FD_CLOEXEC = 1, 1, 2, 8
TIMES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../times")


class Time(NamedTuple):
    seconds: float
    cpu: float | None = None  # processor seconds

    def share(self, default: float) -> float:
        """Returns the number of processors that the test keeps busy on average."""
        return default if self.cpu is None else self.cpu / self.seconds


@functools.cache
def recorded() -> dict[str, Time]:
    with open(TIMES) as f:
        rows = [line.split() for line in f if line[0] not in "#\n"]
    return {name: Time(int(seconds), *map(float, cpu)) for seconds, name, *cpu in rows}


def expected(name: str, variant: str, default_s: float) -> Time:
    """A variant, such as "san:", that has no line of its own gets the plain test's duration."""
    return recorded().get(variant + name) or Time(recorded().get(name, Time(default_s)).seconds)


def update(measured: dict[str, Time]) -> None:
    """Replaces these lines of test/times. Tests of 0 seconds get no line."""
    rows = sorted((recorded() | measured).items(), key=lambda row: (-row[1].seconds, row[0]))
    with open(TIMES) as f:
        comments = [line for line in f if line[0] == "#"]
    with open(TIMES, "w") as f:
        f.writelines(comments)
        for name, (seconds, cpu) in rows:
            if seconds:
                print(seconds, name, *([] if cpu is None else [f"{cpu:.1f}"]), file=f)


class ProcessorClock:
    """Counts the processor seconds of a process and of all its future descendants.

    wait4() misses orphans and the processes of a PID namespace that is killed, and a
    cgroup misses containers, which have their own. An inherited perf event follows them all."""

    def __init__(self, pid: int) -> None:
        attributes = struct.pack("IIQQQQQ16x", PERF_TYPE_SOFTWARE, 64, PERF_COUNT_SW_TASK_CLOCK,
                                 0, 0, 0, PERF_INHERIT)
        number = PERF_EVENT_OPEN.get(os.uname().machine, -1)
        self.fd = ctypes.CDLL(None).syscall(
            number, ctypes.create_string_buffer(attributes), pid, -1, -1, PERF_FLAG_FD_CLOEXEC)

    def stop(self) -> float:
        """Returns 0 if the kernel has no perf events, or denies them."""
        if self.fd < 0:
            return 0
        with open(self.fd, "rb", buffering=0) as counter:
            return struct.unpack("Q", counter.read(8))[0] / 1e9
