"""runner.py - runs batches of tests, and writes each result to the journal when it
arrives."""
import collections
import ctypes
import math
import os
import signal
import subprocess
import tempfile
import time

import machine
from journal import ABORTED, SKIPPED, Result
from stage import SKIP, SUM, Hosts

LOGS = "build/test-logs"
PR_SET_PDEATHSIG = 1
PRCTL = ctypes.CDLL(None).prctl
# Each stage sets these itself. TESTS would make a part of a file count as all of it.
NOT_INHERITED = "TESTS", "TEST_LONG", "TEST_SOAK", "TEST_UNTIL"


def output_of(line):
    return subprocess.run(line, shell=True, text=True, capture_output=True,
                          check=False).stdout.strip()


class Runner:
    def __init__(self, journal, until, log_suffix):
        self.journal, self.until, self.log_suffix = journal, until, log_suffix
        self.budget_until = None
        self.results = []  # (test, result) of this run
        self.seconds = collections.Counter()  # of each stage
        self.output = collections.defaultdict(list)
        self.prepared = {}
        self.stamp = {"run": time.time(), "base": os.environ.get("BASE", ""),
                      "commit": output_of("git rev-parse --short=8 HEAD"),
                      "machine": machine.description()}

    def record(self, test, result):
        vars(result).update(self.stamp, test=test.id, digest=test.digest, seed=test.seed)
        self.journal.add(result)
        self.results.append((test, result))

    def log_path(self, stage):
        return f"{LOGS}/{stage.name}{self.log_suffix}"

    def execute(self, stage, command, on_line=None, stdin="", variables=()):
        """Returns the exit status. The command ends if this program is killed."""
        env = {name: value for name, value in os.environ.items() if name not in NOT_INHERITED}
        with tempfile.TemporaryFile("w+") as given, open(self.log_path(stage), "a") as log:
            given.write(stdin)
            given.seek(0)
            with subprocess.Popen(
                    command, shell=True, stdin=given, stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT, text=True, errors="replace",
                    env={**env, **stage.variables, **dict(variables)},
                    preexec_fn=lambda: PRCTL(PR_SET_PDEATHSIG, signal.SIGTERM)) as process:
                for line in process.stdout:
                    print(line, end="", file=log, flush=True)
                    self.output[stage].append(line)
                    if on_line:
                        on_line(line.rstrip("\n"))
        return process.returncode

    def deadline(self, stage):
        """The stages with a budget share $BUDGET seconds, from the start of the first."""
        if not stage.has_budget:
            return self.until
        if self.budget_until is None:
            self.budget_until = time.time() + (int(os.environ.get("BUDGET") or 1500) or math.inf)
        return min(self.until, self.budget_until)

    def run(self, tests):
        """Runs tests of one stage and one seed, as far as they fit in the time."""
        stage, began, missing = tests[0].stage, time.time(), tests[0].stage.missing_capability()
        until = self.deadline(stage)
        tests = [t for t in tests if missing or t.seconds < self.until - began]
        if not tests:
            return
        print("==", stage.name)
        if missing:
            for test in tests:
                self.record(test, Result("", SKIPPED, skips=[[test.name or stage.name, *missing]]))
        elif self.prepare(stage):
            self.run_command(stage, tests, until)
        else:
            self.abort(tests)
        self.seconds[stage] += time.time() - began

    def prepare(self, stage):
        if stage not in self.prepared:
            self.prepared[stage] = not stage.prepare or self.execute(stage, stage.prepare) == 0
        return self.prepared[stage]

    def abort(self, tests):
        """It counts as one failure."""
        for test in tests:
            self.record(test, Result("", ABORTED, failed=int(test is tests[0])))

    def run_command(self, stage, tests, until):
        names, skips, totals = {test.name: test for test in tests}, [], [None]
        began, first = time.time(), len(self.results)

        def on_line(line):
            if skip := SKIP.fullmatch(line):
                skips.append([skip[1], skip[2] or "", skip[3]])
            if total := SUM.match(line):
                totals.append(total)
            if result := stage.read(line, names, skips):
                self.record(names[result.test], result)
                if result.is_failure():
                    print("not ok", result.test)

        variables = {"SEED": str(tests[0].seed)} if tests[0].seed else {}
        if until != math.inf and isinstance(stage, Hosts):
            variables["TEST_UNTIL"] = str(until)
        status = self.execute(stage, stage.command_for(tests), on_line, stage.stdin(tests),
                              variables)
        if "" in names:
            result = stage.result(status, totals[-1], skips)
            result.seconds = round(time.time() - began, 1)
            self.record(tests[0], result)
            return
        results = dict(self.results[first:])
        unfinished = [test for test in tests if test not in results]
        is_explained = any(r.is_failure() for _, r in self.results[first:])
        if not totals[-1] or status != 0 and not is_explained:
            self.abort(unfinished or tests)
