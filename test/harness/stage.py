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
import scheduler
import usage
from journal import FAILED, PASSED, SKIPPED, Result
from scheduler import GUEST, IDLE, PATIENT, SHARE_MAX, UNKNOWN_SHARE, Kind

SUM = re.compile(r"(?:[a-z-]+: )?(\d+) passed, (\d+) failed(?:, (\d+) skipped)?")
SKIP = re.compile(r"skipped (\S+): (?:\[([\w-]+)\] )?(.*)")
# For tests that are not in test/times. It omits unit tests that take less than a second.
UNKNOWN_S, UNKNOWN_UNIT_S, UNKNOWN_GUEST_S = 30, 0.5, 300


class Broken(Exception):
    """The tests of a stage cannot be listed."""


@dataclasses.dataclass(frozen=True)
class Build:
    """A command that runs once, before all tests that name it."""
    name: str
    command: str
    lock: str = ""  # the directory that it writes
    kind: Kind = IDLE


@dataclasses.dataclass(eq=False)
class Test:
    """What the journal has results of: a host test, a file of unit tests or of tests in a
    guest, or a whole stage, whose name is empty."""
    stage: object
    name: str
    digest: str
    seconds: float
    kind: Kind
    share: float = SHARE_MAX  # see scheduler.py
    is_retried: bool = False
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
    builds: tuple = ()
    kind: Kind = PATIENT
    lock: str = ""  # the directory that the command writes, if it calls make
    counts: str = "tests"  # or "seeds"; or "checks", which need not print a sum
    needs: tuple = ()  # capabilities of test/has
    programs: tuple = ()
    reads: tuple = inputs.EVERYTHING
    for_change: str = ""  # a pattern: it runs if a changed file matches, and reads their names
    only_after: str = ""  # a pattern: the gate leaves it out unless a changed file matches
    has_budget: bool = False
    variant: str = ""  # the prefix of its tests in test/times
    variables: dict = dataclasses.field(default_factory=dict)
    has_shard_per_test = False

    def missing_capability(self):
        """Returns the capability that is missing here and a reason, or None."""
        for capability in self.needs:
            if not machine.has(capability):
                return capability, "the whole stage needs it"
        missing = [p for p in self.programs if not machine.is_installed(p)]
        return ("programs", "missing: " + " ".join(missing)) if missing else None

    def is_needed(self, is_forced: bool) -> bool:
        pattern = self.for_change or ("" if is_forced else self.only_after)
        return not pattern or bool(re.search(pattern, change()[0], re.M))

    def time_name(self, name):
        """Returns the name of a test in test/times."""
        return self.variant + name if name else self.name

    def whole(self):
        time = usage.expected(self.name, "", UNKNOWN_S)
        return Test(self, "", inputs.digest(self.reads, self.stdin(), *self.variables.values()),
                    time.seconds, self.kind, time.share(SHARE_MAX))

    def tests(self):
        return [self.whole()]

    def builds_for(self, _test: Test) -> tuple[Build, ...]:
        return self.builds

    def batch_of(self, test: Test) -> object:
        """Tests with the same value are run by one command."""
        return test.name

    def command_for(self, _tests):
        return self.command

    def stdin(self):
        return change()[0] if self.for_change else ""

    def result(self, status, total, skips):
        """Returns the result of the whole command. total is its last SUM, or None."""
        passed, failed, skipped = (int(n or 0) for n in total.groups()) if total else (0, 0, 0)
        failed = failed or int(status != 0 or not total and self.counts != "checks")
        skips = skips + [[self.name, "", "no reason was given"]] * (skipped - len(skips))
        return Result(self.name, outcome(passed or self.counts == "checks", failed, skips),
                      passed=passed * (self.counts == "tests"), failed=failed,
                      seeds=passed * (self.counts == "seeds"), skips=skips)


@dataclasses.dataclass(eq=False)
class Units(Stage):
    """Each file of unit tests has its own result. The command is test/run-unit. The tests of
    core/ have no timeouts, so they run at idle priority."""
    mentions: str = ""  # a pattern: only files in which, or in whose own headers, it matches
    RAN = re.compile(r"ran (\S+) \(([\d.]+) s, ([\d.]+) s busy, (\d+) passed, (\d+) failed")

    def tests(self):
        names = {path: path[len("test/unit/"):-len(".c")]
                 for path in inputs.files("test/unit")
                 if path.endswith("_test.c") and inputs.unit_test_mentions(path, self.mentions)}
        return [Test(self, name, inputs.of_unit_test(path),
                     usage.expected(name, self.variant, UNKNOWN_UNIT_S).seconds,
                     IDLE if name.startswith("core/") else self.kind)
                for path, name in names.items()]

    def batch_of(self, test: Test) -> object:
        return test.kind

    def command_for(self, tests):
        return f"TESTS='{' '.join(test.name + '.' for test in tests)}' {self.command}"

    @staticmethod
    def file_result(ran: re.Match, skips: list) -> Result:
        own = [skip for skip in skips if skip[0].startswith(ran[1] + ".")]
        passed, failed = int(ran[4]), int(ran[5])
        return Result(ran[1], outcome(passed, failed, own), float(ran[2]), passed, failed,
                      skips=own, cpu=float(ran[3]))


@dataclasses.dataclass(eq=False)
class Guests(Stage):
    """Each file of tests in a folder of test/vm has its own guest and its own result."""
    needs: tuple = ("root",)
    folder: str = "test/vm"

    def time_name(self, name):
        return f"{self.name}:{name}"

    def tests(self):
        files = (re.fullmatch(self.folder + r"/test_([\w.]+)", path) for path in inputs.files(self.folder))
        times = {file[1]: usage.expected(self.time_name(file[1]), "", UNKNOWN_GUEST_S)
                 for file in files if file}
        return [Test(self, name, inputs.digest(self.reads), time.seconds, GUEST, time.share(SHARE_MAX))
                for name, time in times.items()]

    def command_for(self, tests):
        return f"{self.command} test_{tests[0].name}"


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
    unknown_share: float = UNKNOWN_SHARE
    more_builds: dict = dataclasses.field(default_factory=dict)  # by the prefix of tests' names

    def builds_for(self, test: Test) -> tuple[Build, ...]:
        return *self.builds, *(build for prefix, build in self.more_builds.items()
                               if test.name.startswith(prefix))

    def test(self, row: dict, digest: str) -> Test:
        time = usage.expected(row["name"], self.variant, UNKNOWN_S)
        return Test(self, row["name"], digest, time.seconds,
                    scheduler.host_kind(row["marks"], "TEST_LONG" in self.variables),
                    time.share(self.unknown_share), row["is_retried"])

    def tests(self):
        return [self.test(row, inputs.of_host_test(row["file"]))
                for row in host_tests(self.stdin()) if self.select is None or self.select(row)]

    def command_for(self, _tests):
        return f"exec test/host/run --serve {self.command}"


class Applications(Hosts):
    """The test life.NAME has its data in test/apps/NAME. Only the images of the selected
    tests are built."""
    has_shard_per_test = True

    def tests(self) -> list[Test]:
        tests = super().tests()
        for test in tests:
            test.digest = inputs.of_application(test.name.partition(".")[2], test.digest)
        return tests

    def builds_for(self, test: Test) -> tuple[Build, ...]:
        return *self.builds, Build("images", "test/apps/build " + test.name.partition(".")[2],
                                   "build/deps/apps")


class PreviousHosts(Hosts):
    """The host tests of the last release."""

    def tests(self):
        digest = inputs.digest((*inputs.PRODUCT, "test/host/run", "test/host/released"))
        return [self.test(row, digest) for row in host_tests("", "--previous") if self.select(row)]

    def command_for(self, _tests):
        return f"exec test/host/run --previous --serve {self.command}"
