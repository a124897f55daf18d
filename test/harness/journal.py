"""journal.py - the results of all runs, one JSON object on each line.

A result is appended as soon as its test ends, and is never changed. The journals
of several machines can be concatenated."""
import collections
import contextlib
import dataclasses
import json
import os
import time

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
# The stage broke before the test had a result, for example in the compiler.
ABORTED = "aborted"
# These describe the results of a test together.
OLDER, FLAKY, NEVER = "passed on older sources", "flaky", "never run"
STATES = PASSED, OLDER, FAILED, FLAKY, SKIPPED, NEVER


@dataclasses.dataclass
class Result:
    test: str
    result: str
    seconds: float = 0
    # A file of unit tests, or a whole stage, consists of many tests.
    passed: int = 0
    failed: int = 0
    seeds: int = 0
    skips: list = dataclasses.field(default_factory=list)  # [name, capability, why]
    cpu: float = 0  # processor seconds, with those of daemons and containers
    seed: int = 0
    digest: str = ""  # see inputs.py
    commit: str = ""
    base: str = ""  # $BASE
    machine: str = ""  # what test/has found
    run: float = 0  # when test/run started
    at: float = dataclasses.field(default_factory=time.time)

    def is_failure(self):
        return self.result in (FAILED, ABORTED)


class Journal:
    def __init__(self, path):
        self.path, self.results = path, collections.defaultdict(list)
        found = []
        with contextlib.suppress(FileNotFoundError), open(path, errors="replace") as f:
            for line in f:
                # A power cut may leave a part of a line.
                with contextlib.suppress(ValueError, TypeError):
                    found.append(Result(**json.loads(line)))
        for result in sorted(found, key=lambda r: r.at):
            self.results[result.test].append(result)

    def add(self, result):
        self.results[result.test].append(result)
        line = json.dumps(dataclasses.asdict(result)).encode() + b"\n"
        with open(self.path, "ab+") as f:
            if f.tell() == 0:
                give_to_folders_owner(self.path)
            elif os.pread(f.fileno(), 1, f.tell() - 1) != b"\n":
                line = b"\n" + line
            f.write(line)

    def last(self, test):
        """Returns the newest result, on any sources, or None."""
        return self.results[test.id][-1] if self.results[test.id] else None

    def current(self, test):
        """Returns the results on today's sources, oldest first."""
        return [r for r in self.results[test.id] if r.digest == test.digest]

    def state(self, test):
        """Returns one of STATES. A retry on the same sources erases no failure."""
        current = self.current(test)
        newest = current[-1] if current else self.last(test)
        if newest is None:
            return NEVER
        if newest.is_failure():
            return FAILED
        if any(r.result == FAILED for r in current):
            return FLAKY if newest.result == PASSED else FAILED
        return OLDER if newest.result == PASSED and not current else newest.result

    def finished(self, test, machine):
        """Returns the result that makes it needless to run the test again, or None.
        A machine with other capabilities may run what was skipped."""
        current = self.current(test)
        if not current or current[-1].result == ABORTED:
            return None
        return None if current[-1].skips and current[-1].machine != machine else current[-1]


def give_to_folders_owner(path):
    """So that "make test" can continue the journal of "sudo make test"."""
    folder = os.stat(os.path.dirname(path) or ".")
    with contextlib.suppress(OSError):
        os.chown(path, folder.st_uid, folder.st_gid)
