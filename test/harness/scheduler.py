"""scheduler.py - the queue of test/run and test/host/run, which overlaps waiting with computing.

Tests with real daemons mostly wait. They start in the order of the queue, while the sum of
their processor shares is within a limit. Jobs that only compute run concurrently with them
at idle priority, and so get the processor time that is left."""
import dataclasses
import os
import time
from typing import Callable

PROCESSORS = len(os.sched_getaffinity(0))
POLL_S = 0.1
# In processors. A test that mostly waits still has bursts, and needs memory. A job that
# could use all processors leaves room for a second one.
SHARE_MIN, SHARE_MAX = 0.125, PROCESSORS / 2
UNKNOWN_SHARE = 0.25  # of a host test without processor seconds in test/times


@dataclasses.dataclass(frozen=True, order=True)
class Kind:
    """What a job tolerates. The limits are parts of all processors, and the strictest
    limits of the running jobs apply."""
    rank: int  # in the queue
    load_max: float  # the sum of the recorded shares
    idle_min: float  # measured: it catches bursts, and other users of the machine


IDLE = Kind(0, 1.0, 0)  # has no timeouts; its limit counts only other such jobs
QUIET = Kind(1, 0.6, 0.3)  # has the timeouts of a real cluster
PATIENT = Kind(2, 1.0, 0.1)  # has generous timeouts
GUEST = Kind(3, 0.75, 0.3)  # an emulated machine
ALONE = Kind(4, 0, 0)


@dataclasses.dataclass(eq=False)
class Job:
    name: str
    kind: Kind
    share: float
    after: tuple["Job", ...] = ()
    lock: str = ""  # jobs with the same lock, such as a build directory, never overlap
    is_done: bool = False

    def start(self) -> bool:
        """Returns False if the job has nothing to run, for example because the time is up."""
        raise NotImplementedError

    def has_ended(self) -> bool:
        raise NotImplementedError


def host_kind(marks: list[str], has_exact_limits: bool) -> Kind:
    if "alone" in marks or has_exact_limits and "timed" in marks:
        return ALONE
    return QUIET if "real_timeouts" in marks else PATIENT


def has_room(job: Job, running: list[Job], idle: float) -> bool:
    if any(other.kind is ALONE for other in (job, *running)):
        return not running
    jobs = [job, *(other for other in running if (other.kind is IDLE) == (job.kind is IDLE))]
    load = sum(min(max(other.share, SHARE_MIN), SHARE_MAX) for other in jobs) / PROCESSORS
    return len(jobs) == 1 or all(
        load <= other.kind.load_max and (idle >= other.kind.idle_min or len(jobs) <= 2)
        for other in jobs)


def next_job(waiting: list[Job], running: list[Job], idle: float) -> Job | None:
    """A job that lacks room is not overtaken at its priority, or large jobs would all run last."""
    locks, is_idle_full = {job.lock for job in running if job.lock}, False
    for job in waiting:
        if job.lock in locks or not all(earlier.is_done for earlier in job.after):
            continue
        if job.kind is not IDLE:
            return job if has_room(job, running, idle) else None
        if not is_idle_full and has_room(job, running, idle):
            return job
        is_idle_full = True
    return None


def idle_share() -> float:
    """Waits for POLL_S. Returns the part of it that was idle, or used at a low priority."""
    def ticks() -> tuple[int, int]:
        with open("/proc/stat") as f:
            numbers = [int(n) for n in f.readline().split()[1:9]]
        return numbers[1] + numbers[3] + numbers[4], sum(numbers)
    before = ticks()
    time.sleep(POLL_S)
    idle, whole = (a - b for a, b in zip(ticks(), before))
    return idle / max(whole, 1)


def run(waiting: list[Job], on_poll: Callable[[list[Job]], None] = lambda running: None) -> None:
    """Runs the jobs, which may append others to the list. One starts for each poll, so that
    the next measurement includes it."""
    running: list[Job] = []
    idle = 1.0
    while waiting or running:
        while job := next_job(waiting, running, idle):
            waiting.remove(job)
            if job.start():
                running.append(job)
                break
            job.is_done = True
        idle += (idle_share() - idle) / 4
        for job in running:
            job.is_done = job.has_ended()
        running = [job for job in running if not job.is_done]
        on_poll(running)
