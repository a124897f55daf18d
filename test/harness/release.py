"""release.py - the journal of a release, which is kept in the repository.

The usual journal forgets a result as soon as the product changes, and belongs to one machine.
Here a result stays until its test runs again, so the long suites can be continued on another
machine, and a fix needs only the tests that it affects.

Each line has these fields, separated by tabs: the test, its result, the commit, the digest of
its inputs, the seconds, a note, and optionally the processor seconds. The note of a skipped test
has the missing capabilities. A person may add a line with the result "excepted" and the cause
as its note."""
import collections
import contextlib
import os
import re

import inputs
import machine
from journal import ABORTED, FAILED, FLAKY, NEVER, PASSED, SKIPPED, Journal, Result

EXCEPTED = "excepted"


def path_of_this_release() -> str:
    version = re.search(r'define SWARM_VERSION "(.*)"', inputs.text("net/daemon/daemon.h"))[1]
    return f"{inputs.RELEASES}/{version}.tsv"


class ReleaseJournal(Journal):
    def __init__(self, path: str) -> None:  # pylint: disable=super-init-not-called
        self.path, self.results, self.causes = path, collections.defaultdict(list), {}
        with contextlib.suppress(FileNotFoundError), open(path) as f:
            for number, line in enumerate(f, 1):
                try:
                    self.read(*line.rstrip("\n").split("\t"))
                except (TypeError, ValueError):
                    raise SystemExit(f"{path}:{number}: expected six or seven fields, as "
                                     "test/harness/release.py describes them") from None

    def read(self, test: str, result: str, commit: str, digest: str, seconds: str,
             note: str, cpu: str = "0") -> None:
        if result == EXCEPTED:
            self.causes[test] = note
            return
        self.results[test].append(Result(
            test, result, float(seconds), int(result == PASSED), int(result == FAILED),
            skips=[[test, capability, ""] for capability in note.split()],
            cpu=float(cpu), digest=digest, commit=commit))

    def add(self, result: Result) -> None:
        self.results[result.test].append(result)
        missing = " ".join(sorted({skip[1] or "undeclared" for skip in result.skips}))
        os.makedirs(os.path.dirname(self.path), exist_ok=True)
        with open(self.path, "a") as f:
            print(result.test, result.result, result.commit, result.digest,
                  round(result.seconds), missing, result.cpu, sep="\t", file=f)

    def current(self, test) -> list[Result]:
        """Returns the results on the sources of the newest one."""
        return [r for r in self.results[test.id] if r.digest == self.last(test).digest]

    def state(self, test) -> str:
        """A test that lacked a required capability has not run."""
        state = super().state(test)
        if state in (PASSED, SKIPPED) and not all(
                machine.is_optional(skip[1]) for skip in self.last(test).skips):
            state = NEVER
        return SKIPPED if state in (FAILED, FLAKY, NEVER) and self.causes.get(test.id) else state

    def finished(self, test, _machine: str) -> Result | None:
        last = self.last(test)
        return None if not last or last.result == ABORTED or self.state(test) == NEVER else last
