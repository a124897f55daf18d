"""runner.py - turns tests into jobs of the queue, and writes each result to the journal when
it arrives."""
import collections
import contextlib
import ctypes
import json
import math
import os
import signal
import subprocess
import tempfile
import time

import inputs
import machine
import plan
import scheduler
from journal import ABORTED, FAILED, PASSED, SKIPPED, Journal, Result
from scheduler import ALONE, IDLE, SHARE_MAX, Job
from stage import SKIP, SUM, Build, Hosts, Stage, Test, Units

LOGS = "build/test-logs"
FAILURES = LOGS + "/failures"  # no run overwrites or deletes these
PROGRESS_S = 15
PR_SET_PDEATHSIG = 1
PRCTL = ctypes.CDLL(None).prctl
# Each stage sets these itself. TESTS would make a part of a file count as all of it.
NOT_INHERITED = "TESTS", "TEST_LONG", "TEST_SOAK", "TEST_UNTIL", "ONLY"


def output_of(line: str) -> str:
    return subprocess.run(line, shell=True, text=True, capture_output=True,
                          check=False).stdout.strip()


def commit() -> str:
    """Returns the last commit that changed an input of tests, with "+" if there are further
    changes. Committing the journal of a release therefore does not count."""
    paths = "-- . " + " ".join(f"':!{path}'" for path in inputs.NO_INPUT)
    return output_of(f"git log -1 --format=%h --abbrev=8 {paths}") + \
        "+" * bool(output_of(f"git status --porcelain {paths}"))


def skips_in(lines: list[str]) -> list[list[str]]:
    return [[skip[1], skip[2] or "", skip[3]] for skip in map(SKIP.fullmatch, lines) if skip]


def lower_priority() -> None:
    """The nice value makes /proc/stat count the time separately."""
    os.nice(19)
    with contextlib.suppress(OSError):
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


class Process:
    """A shell command, whose output is read without blocking. It ends if this program is killed."""

    def __init__(self, command: str, variables: dict, stdin: object, has_session: bool,
                 is_idle: bool = False) -> None:
        def prepare() -> None:
            PRCTL(PR_SET_PDEATHSIG, signal.SIGTERM)
            if is_idle:
                lower_priority()

        env = {name: value for name, value in os.environ.items() if name not in NOT_INHERITED}
        self.output, self.offset, self.cpu = tempfile.TemporaryFile("ab+"), 0, 0.0
        self.has_session, self.is_idle, self.session_nice = has_session, is_idle, 0
        self.child = subprocess.Popen(
            command, shell=True, stdin=stdin, stdout=self.output, stderr=subprocess.STDOUT, bufsize=0,
            env=env | variables, start_new_session=has_session, preexec_fn=prepare)

    @property
    def status(self) -> int | None:
        return self.child.returncode

    def poll(self) -> list[str]:
        """Returns the new lines. They are the last ones if there is a status afterwards."""
        if self.status is None:
            pid, status, used = os.wait4(self.child.pid, os.WNOHANG)
            if pid != 0:
                self.child.returncode = os.waitstatus_to_exitcode(status)
                self.cpu = used.ru_utime + used.ru_stime
        fd = self.output.fileno()
        new = os.pread(fd, os.fstat(fd).st_size - self.offset, self.offset)
        if self.status is None:
            new = new[:new.rfind(b"\n") + 1]
        self.offset += len(new)
        return new.decode(errors="replace").splitlines()

    def set_session_nice(self, nice: int) -> None:
        if self.status is None and nice != self.session_nice:
            with contextlib.suppress(OSError):
                with open(f"/proc/{self.child.pid}/autogroup", "w") as f:
                    f.write(str(nice))
                self.session_nice = nice

    def terminate(self) -> None:
        if self.status is None:
            (os.killpg if self.has_session else os.kill)(self.child.pid, signal.SIGTERM)


class Server:
    """test/host/run --serve for one stage, which imports the tests only once."""

    def __init__(self, runner: "Runner", stage: Hosts, variables: dict) -> None:
        self.runner, self.stage, self.results, self.errors = runner, stage, {}, []
        self.process = Process(stage.command_for([]), variables, subprocess.PIPE, False)
        runner.processes.append(self.process)

    def start(self, name: str) -> None:
        with contextlib.suppress(BrokenPipeError):  # poll() finds that it has ended
            self.process.child.stdin.write(name.encode() + b"\n")

    def poll(self) -> None:
        for line in self.process.poll():
            if line.startswith('{"name": '):
                row = json.loads(line)
                self.results[row["name"]] = row
            else:
                self.errors.append(line)
                self.runner.log(self.stage, [line])

    def close(self) -> None:
        self.process.child.stdin.close()
        self.process.child.wait()
        self.poll()


class BuildJob(Job):
    def __init__(self, runner: "Runner", build: Build) -> None:
        super().__init__(build.name, build.kind, SHARE_MAX, lock=build.lock)
        self.runner, self.build, self.lines = runner, build, []

    def start(self) -> bool:
        self.process = self.runner.execute(self.build.command, {}, "", self.kind)
        self.runner.note_time(self.name)
        return True

    def has_ended(self) -> bool:
        self.lines += self.process.poll()
        if self.process.status is not None:
            self.runner.note_time(self.name, self.process.cpu)
        return self.process.status is not None


class TestJob(Job):
    """Runs tests of one stage after their builds."""

    def __init__(self, runner: "Runner", tests: list[Test], share: float, lock: str) -> None:
        self.runner, self.tests, self.stage = runner, tests, tests[0].stage
        super().__init__(tests[0].id if len(tests) == 1 else self.stage.name, tests[0].kind, share,
                         tuple(map(runner.build_job, self.stage.builds_for(tests[0]))), lock)

    def start(self) -> bool:
        self.tests = [test for test in self.tests if self.runner.fits(test)]
        failed = [job for job in self.after if job.process.status != 0]
        if self.tests and failed:
            if self.stage not in self.runner.aborted:
                self.runner.log(self.stage, failed[0].lines)
            self.runner.abort(self.tests, failed[0].lines)
        if failed or not self.tests:
            return False
        self.runner.note_time(self.stage.name)
        self.launch({**self.stage.variables,
                     **({"SEED": str(self.tests[0].seed)} if self.tests[0].seed else {})})
        return True

    def launch(self, variables: dict) -> None:
        raise NotImplementedError


class CommandJob(TestJob):
    """One command. It has one result, or one for each file of unit tests."""

    def __init__(self, runner: "Runner", tests: list[Test]) -> None:
        super().__init__(runner, tests, tests[0].share, tests[0].stage.lock)
        self.lines, self.results = [], {}

    def launch(self, variables: dict) -> None:
        self.began = time.time()
        self.process = self.runner.execute(self.stage.command_for(self.tests), variables,
                                           self.stage.stdin(), self.kind)

    def has_ended(self) -> bool:
        new = self.process.poll()
        self.lines += new
        self.runner.log(self.stage, new)
        if isinstance(self.stage, Units):
            self.record_files(new)
        if self.process.status is not None:
            self.runner.note_time(self.stage.name, self.process.cpu)
            self.finish()
        return self.process.status is not None

    def record_files(self, lines: list[str]) -> None:
        for ran in filter(None, map(Units.RAN.match, lines)):
            for test in (test for test in self.tests if test.name == ran[1]):
                self.results[test] = Units.file_result(ran, skips_in(self.lines))
                self.runner.record(test, self.results[test], self.lines)

    def finish(self) -> None:
        total = [None, *filter(None, map(SUM.match, self.lines))][-1]
        if not isinstance(self.stage, Units):
            result = self.stage.result(self.process.status, total, skips_in(self.lines))
            result.seconds = round(time.time() - self.began, 1)
            result.cpu = round(self.process.cpu, 1)
            self.runner.record(self.tests[0], result, self.lines)
            return
        unfinished = [test for test in self.tests if test not in self.results]
        is_explained = any(result.is_failure() for result in self.results.values())
        if not total or self.process.status != 0 and not is_explained:
            self.runner.abort(unfinished or self.tests, self.lines)


class HostJob(TestJob):
    """One host test. Two stages never run the same test concurrently."""

    def __init__(self, runner: "Runner", tests: list[Test]) -> None:
        super().__init__(runner, tests, tests[0].share, tests[0].name)
        self.may_retry = tests[0].is_retried

    def launch(self, variables: dict) -> None:
        self.server = self.runner.server(self.stage, variables)
        self.server.start(self.tests[0].name)

    def has_ended(self) -> bool:
        self.server.poll()
        row = self.server.results.pop(self.tests[0].name, None)
        if row and row["result"]:  # otherwise the time was up
            self.record(row)
        elif not row and self.server.process.status is not None:
            self.runner.abort(self.tests, self.server.errors)
        return bool(row) or self.server.process.status is not None

    def record(self, row: dict) -> None:
        lines, result = row["output"].splitlines(), row["result"]
        self.runner.log(self.stage, lines)
        self.runner.note_time(self.stage.name, row["cpu"])
        self.runner.record(self.tests[0], Result(
            "", result, row["seconds"], int(result == PASSED), int(result == FAILED),
            skips=skips_in(lines) if result != FAILED else [], cpu=row["cpu"]), lines)
        if result == FAILED and self.may_retry:
            again = HostJob(self.runner, self.tests)
            again.kind, again.may_retry = ALONE, False
            self.runner.waiting.append(again)


class Runner:
    def __init__(self, journal: Journal, until: float, log_suffix: str) -> None:
        self.journal, self.until, self.log_suffix = journal, until, log_suffix
        self.began = self.shown_at = time.time()
        self.budget_until = None
        self.results = []  # (test, result) of this run
        self.spans, self.cpu = {}, collections.Counter()  # of each stage and build
        self.output = collections.defaultdict(list)
        self.waiting, self.processes, self.builds, self.servers = [], [], {}, {}
        self.aborted = set()
        self.stamp = {"run": time.time(), "base": os.environ.get("BASE", ""),
                      "commit": commit(), "machine": machine.description()}

    def run(self, tests: list[Test], by_urgency: bool) -> None:
        """Runs the tests, as far as they fit in the time."""
        runnable = []
        for test in tests:
            if missing := test.stage.missing_capability():
                self.record(test, Result("", SKIPPED, skips=[[test.name or test.id, *missing]]), [])
            elif test.seconds < self.until - time.time():
                runnable.append(test)
        jobs = [(HostJob if isinstance(batch[0].stage, Hosts) else CommandJob)(self, batch)
                for batch in plan.queue(self.journal, runnable, by_urgency)]
        builds = [job for job in self.builds.values() if not job.is_done]
        self.waiting = sorted(builds, key=lambda job: job.kind is IDLE) + jobs
        self.result_count = len(self.results) + len(runnable)
        try:
            scheduler.run(self.waiting, self.on_poll)
            # Not earlier: a server that ends renews the loop devices, which all tests share.
            while self.servers:
                self.servers.popitem()[1].close()
        finally:
            for process in self.processes:
                process.terminate()

    def build_job(self, build: Build) -> BuildJob:
        return self.builds.setdefault(build, BuildJob(self, build))

    def server(self, stage: Hosts, variables: dict) -> Server:
        key = stage, variables.get("SEED")
        if key not in self.servers:
            self.servers[key] = Server(self, stage, variables | {"TEST_UNTIL": str(self.deadline(stage))})
        return self.servers[key]

    def execute(self, command: str, variables: dict, stdin: str, kind: scheduler.Kind) -> Process:
        with tempfile.TemporaryFile("w+") as given:
            given.write(stdin)
            given.seek(0)
            self.processes.append(Process(command, variables, given, True, kind is IDLE))
        return self.processes[-1]

    def deadline(self, stage: Stage) -> float:
        """The stages with a budget share $BUDGET seconds, from the start of the first."""
        if not stage.has_budget:
            return self.until
        if self.budget_until is None:
            self.budget_until = time.time() + (int(os.environ.get("BUDGET") or 1500) or math.inf)
        return min(self.until, self.budget_until)

    def fits(self, test: Test) -> bool:
        """A budget limits only host tests, because only they can be stopped cleanly."""
        deadline = self.deadline(test.stage)
        return test.seconds < (deadline if isinstance(test.stage, Hosts) else self.until) - time.time()

    def record(self, test: Test, result: Result, output: list[str]) -> None:
        vars(result).update(self.stamp, test=test.id, digest=test.digest, seed=test.seed)
        self.journal.add(result)
        self.results.append((test, result))
        if result.failed:
            print(f"not ok {test.id}, see {self.keep_log(test, output)}")

    def abort(self, tests: list[Test], output: list[str]) -> None:
        """A broken stage counts as one failure."""
        for test in tests:
            self.record(test, Result("", ABORTED, failed=int(test.stage not in self.aborted)), output)
            self.aborted.add(test.stage)

    def keep_log(self, test: Test, output: list[str]) -> str:
        os.makedirs(FAILURES, exist_ok=True)
        name = "-".join((time.strftime("%Y%m%dT%H%M%S"), self.stamp["commit"],
                         test.id.replace("/", "_").replace(":", "_"), ""))
        fd, path = tempfile.mkstemp(".log", name, FAILURES)
        with open(fd, "w") as f:
            os.fchmod(fd, 0o644)
            f.writelines(line + "\n" for line in output)
        return os.path.relpath(path)

    def log_path(self, stage: Stage) -> str:
        return f"{LOGS}/{stage.name}{self.log_suffix}"

    def log(self, stage: Stage, lines: list[str]) -> None:
        if lines:
            self.output[stage] += [line + "\n" for line in lines]
            with open(self.log_path(stage), "a") as f:
                f.writelines(line + "\n" for line in lines)

    def note_time(self, name: str, cpu: float = 0) -> None:
        self.spans[name] = self.spans.get(name, (time.time(),))[0], time.time()
        self.cpu[name] += cpu

    def on_poll(self, running: list[Job]) -> None:
        """Linux divides the processors between sessions first, so an idle job's session needs a low
        priority, too. It keeps that only while tests need the processors, or other users of the
        machine could starve it."""
        nice = 19 if any(job.kind is not IDLE for job in running) else 0
        for process in self.processes:
            if process.is_idle:
                process.set_session_nice(nice)
        self.show_progress(running)

    def show_progress(self, running: list[Job]) -> None:
        if time.time() - self.shown_at >= PROGRESS_S:
            self.shown_at = time.time()
            stages = collections.Counter(job.name.partition(":")[0] for job in running)
            print(f"{self.shown_at - self.began:5.0f} s  {len(self.results)} of {self.result_count} done, "
                  f"{sum(r.failed for _, r in self.results)} failed; running: " +
                  ", ".join(name + f" ({count})" * (count > 1) for name, count in stages.items()))
