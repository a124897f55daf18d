"""stage.py - the kinds of stages: which tests they have, and how their output is read.

The command of a stage ends with a line "N passed, N failed[, N skipped]", or it has
failed. It names each test that it skips in a line "skipped NAME: [CAPABILITY] WHY"."""
import dataclasses
import functools
import json
import os
import re
import subprocess

import inputs
import machine
import plan
from journal import FAILED, PASSED, SKIPPED, Result

SUM = re.compile(r"(?:[a-z-]+: )?(\d+) passed, (\d+) failed(?:, (\d+) skipped)?")
SKIP = re.compile(r"skipped (\S+): (?:\[([\w-]+)\] )?(.*)")
# For tests that are not in test/times. It omits unit tests that take less than a second.
UNKNOWN_S, UNKNOWN_UNIT_S = 30, 0.5


class Broken(Exception):
    """The tests of a stage cannot be listed."""


@dataclasses.dataclass(eq=False)
class Test:
    """What the journal has results of: a host test, a file of unit tests, or a whole
    stage, whose name is empty."""
    stage: object
    name: str
    digest: str
    seconds: float
    is_alone: bool = True
    seed: int = 0

    @property
    def id(self):
        return f"{self.stage.name}:{self.name}" if self.name else self.stage.name


@functools.cache
def change():
    """Returns the changed files, and a sentence about their base."""
    done = subprocess.run(["test/changed"], text=True, capture_output=True, check=False)
    return done.stdout, done.stderr


def outcome(passed, failed, skips):
    return FAILED if failed else SKIPPED if skips and not passed else PASSED


@dataclasses.dataclass(eq=False)
class Stage:
    """A command with a single result."""
    name: str
    command: str = ""
    prepare: str = ""  # builds what the command needs
    counts: str = "tests"  # or "seeds"; or "checks", which need not print a sum
    needs: tuple = ()  # capabilities of test/has
    programs: tuple = ()
    reads: tuple = inputs.EVERYTHING
    for_change: str = ""  # a pattern: it runs if a changed file matches, and reads their names
    has_budget: bool = False
    variables: dict = dataclasses.field(default_factory=dict)
    has_shard_per_test = False

    def missing_capability(self):
        """Returns the capability that is missing here and a reason, or None."""
        for capability in self.needs:
            if not machine.has(capability):
                return capability, "the whole stage needs it"
        missing = [p for p in self.programs if not machine.is_installed(p)]
        return ("programs", "missing: " + " ".join(missing)) if missing else None

    def is_needed(self):
        return not self.for_change or re.search(self.for_change, change()[0], re.M)

    def time_name(self, name):
        """Returns the name of a test in test/times."""
        return name or self.name

    def whole(self):
        return Test(self, "", inputs.digest(self.reads, self.stdin([])),
                    plan.times().get(self.name, UNKNOWN_S))

    def tests(self):
        return [self.whole()]

    def command_for(self, _tests):
        return self.command

    def stdin(self, _tests):
        return change()[0] if self.for_change else ""

    def read(self, _line, _names, _skips):
        """Returns the result that a line of output gives for one of these names, or None.
        Takes the test's skips out of those that were printed so far."""
        return None

    def result(self, status, total, skips):
        """Returns the result of the whole command. total is its last SUM, or None."""
        passed, failed, skipped = (int(n or 0) for n in total.groups()) if total else (0, 0, 0)
        failed = failed or int(status != 0 or not total and self.counts != "checks")
        skips = skips + [[self.name, "", "no reason was given"]] * (skipped - len(skips))
        return Result(self.name, outcome(passed or self.counts == "checks", failed, skips),
                      passed=passed * (self.counts == "tests"), failed=failed,
                      seeds=passed * (self.counts == "seeds"), skips=skips)


class Units(Stage):
    """Each file of unit tests has its own result. The command is make."""
    RAN = re.compile(r"ran (\S+) \(([\d.]+) s, (\d+) passed, (\d+) failed")

    def tests(self):
        known = plan.times()
        names = {path: path[len("test/unit/"):-len(".c")]
                 for path in inputs.files("test/unit") if path.endswith("_test.c")}
        return [Test(self, name, inputs.of_unit_test(path), known.get(name, UNKNOWN_UNIT_S), False)
                for path, name in names.items()]

    def command_for(self, tests):
        files = " ".join(sorted(f"test/unit/{test.name}.c" for test in tests))
        return f"{self.command} UNIT_SRC='{files}'"

    def read(self, line, names, skips):
        ran = self.RAN.match(line)
        if not ran or ran[1] not in names:
            return None
        own = [skip for skip in skips if skip[0].startswith(ran[1] + ".")]
        skips[:] = [skip for skip in skips if skip not in own]
        passed, failed = int(ran[3]), int(ran[4])
        return Result(ran[1], outcome(passed, failed, own), float(ran[2]), passed, failed, skips=own)


@functools.cache
def host_tests(changed, *options):
    """Returns the rows of "test/host/run --list": all, or those for these changed files."""
    done = subprocess.run(["test/host/run", "--list", *options, *["--changed"] * bool(changed)],
                          input=changed, text=True, capture_output=True, check=False,
                          env={**os.environ, "SWARM": "/bin/true"})
    if done.returncode != 0:
        raise Broken(done.stderr)
    return [json.loads(line) for line in done.stdout.splitlines()]


@dataclasses.dataclass(eq=False)
class Hosts(Stage):
    """Each test of test/host/run has its own result."""
    needs: tuple = ("root",)
    select: object = None  # takes a row of host_tests()
    ENDED = re.compile(r"(ok|not ok) (\S+) \(([\d.]+) s")

    def time_name(self, name):
        return "soak:" + name if "TEST_SOAK" in self.variables else name

    def tests(self):
        known = plan.times()
        alone = {"alone", "timed"} if "TEST_LONG" in self.variables else {"alone"}
        return [Test(self, row["name"], inputs.of_host_test(row["file"]),
                     known.get(self.time_name(row["name"]), known.get(row["name"], UNKNOWN_S)),
                     bool(alone & set(row["marks"])))
                for row in host_tests(change()[0] if self.for_change else "")
                if self.select is None or self.select(row)]

    def command_for(self, _tests):
        return f"exec test/host/run --exactly {self.command}"

    def stdin(self, tests):
        return "".join(test.name + "\n" for test in tests)

    def read(self, line, names, skips):
        ended = self.ENDED.match(line)
        if ended and ended[2] in names:
            is_ok, own = ended[1] == "ok", skips[:]
            result = Result(ended[2], PASSED if is_ok else FAILED, float(ended[3]),
                            int(is_ok), int(not is_ok), skips=own if is_ok else [])
        elif skips and skips[-1][0] in names:
            result = Result(skips[-1][0], SKIPPED, skips=skips[-1:])
        else:
            return None
        skips.clear()
        return result


class Applications(Hosts):
    """The test life.NAME has its data in test/apps/NAME. Only the images of the selected
    tests are built."""
    has_shard_per_test = True

    def tests(self) -> list[Test]:
        tests = super().tests()
        for test in tests:
            test.digest = inputs.of_application(test.name.partition(".")[2], test.digest)
        return tests

    def command_for(self, tests: list[Test]) -> str:
        names = " ".join(test.name.partition(".")[2] for test in tests)
        return f"test/apps/build {names} </dev/null && {super().command_for(tests)}"


class PreviousHosts(Hosts):
    """The host tests of the last release."""

    def tests(self):
        digest = inputs.digest((*inputs.PRODUCT, "test/host/run", "test/host/released"))
        return [Test(self, row["name"], digest, plan.times().get(row["name"], UNKNOWN_S),
                     "alone" in row["marks"])
                for row in host_tests("", "--previous") if self.select(row)]

    def command_for(self, _tests):
        return f"exec test/host/run --previous --exactly {self.command}"
