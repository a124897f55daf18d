"""report.py - the summary at the end of a run, and the report about the journal."""
import collections
import itertools
import re
import textwrap
import time

import machine
from journal import FAILED, FLAKY, NEVER, OLDER, PASSED, SKIPPED, STATES

NAMES_MAX = 3  # on a line about skips
FAILURE_LINES_MAX = 40  # for each stage
TEST_LINES_MAX = 12  # for each failed test


def grouped(pairs):
    found = collections.defaultdict(list)
    for key, value in pairs:
        found[key].append(value)
    return found


def some(names):
    names = list(dict.fromkeys(names))
    return ", ".join(names[:NAMES_MAX]) + (", ..." if len(names) > NAMES_MAX else "")


def in_short(lines):
    """Returns the failed tests in a stage's output, each with its lines in the test's
    file and its message. If the output names none, returns its end."""
    found, left, in_message = [], 0, False
    for line in lines:
        if line.startswith("not ok"):
            found.append(line)
            left, in_message = TEST_LINES_MAX, False
        elif re.match("ok |skipped |---- |host: |Error: ", line):
            left, in_message = 0, False
        elif line.startswith("Traceback"):  # it follows the logs of the daemons
            left, in_message = TEST_LINES_MAX, False
        elif left and line.strip() and (
                in_message or re.match(r"[A-Za-z.]+: |  File .*/test_", line)):
            found.append(line)
            left -= 1
            in_message |= line.startswith("node.Failed: ")  # a command's output may follow
    found = found or [line for line in lines if not line.startswith("not run ")][-5:]
    return [line.rstrip("\n")[:400] for line in found[:FAILURE_LINES_MAX]]


def skip_lines(skips, is_gate):
    """Yields a line or two for each missing capability. skips has (stage, skip)."""
    for capability, found in grouped((skip[1], (stage, skip)) for stage, skip in skips).items():
        what = machine.capabilities().get(capability, ("", "something that they do not declare"))[1]
        stages = grouped((stage.name, skip) for stage, skip in found)
        where = ", ".join(f"{len(own)} in {name}" for name, own in stages.items())
        if machine.may_lack(capability, is_gate):
            yield f"{len(found)} skipped ({where}): they need {what}"
        else:
            yield f"{len(found)} UNEXPECTED skips ({where}): they need {what}"
            yield "    " + some(skip[0] for _, skip in found)
        if capability in ("programs", ""):
            yield "    " + some(skip[2] for _, skip in found)


class Summary:
    """Sums up results, which are pairs of a test and its last result."""

    def __init__(self, results, is_gate):
        self.results, self.is_gate = results, is_gate
        self.skips = [(test.stage, skip) for test, r in results for skip in r.skips]
        self.unexpected = sum(not machine.may_lack(skip[1], is_gate) for _, skip in self.skips)
        self.passed, self.failed, self.seeds = (
            sum(getattr(r, field) for _, r in results) for field in ("passed", "failed", "seeds"))

    def in_words(self):
        counts = {"tests": self.passed, "seeds": self.seeds, "failed": self.failed,
                  "skipped": len(self.skips)}
        return ", ".join(f"{n} {what}" for what, n in counts.items() if n) or "passed"

    def last_line(self):
        return (f"{self.passed} passed, {self.failed + self.unexpected} failed, "
                f"{len(self.skips) - self.unexpected} skipped")


def print_run(runner, results, not_run, is_gate):
    """Returns whether the run has failed."""
    by_stage = grouped((test.stage, (test, r)) for test, r in results)
    failing = [stage for stage, own in by_stage.items() if any(r.failed for _, r in own)]
    for stage in failing:
        if runner.output[stage]:
            print(f"== the output of {stage.name}\n" + "".join(runner.output[stage]), end="")
    print("== slowest")
    for test, r in sorted((p for p in runner.results if p[0].name),
                          key=lambda pair: -pair[1].seconds)[:10]:
        print(f"{r.seconds:22.0f} s {r.cpu:5.0f} s  {test.id}")
    print(f"{'== summary':16} {'elapsed':>7} {'busy':>7}")
    words = {job.name: "" for job in runner.builds.values()} | {
        stage.name: Summary(own, is_gate).in_words() for stage, own in by_stage.items()}
    for name, text in words.items():
        began, ended = runner.spans.get(name, (0, 0))
        print(f"{name:16} {ended - began:5.0f} s {runner.cpu[name]:5.0f} s  {text}".rstrip())
    print(f"{'all':16} {time.time() - runner.began:5.0f} s {sum(runner.cpu.values()):5.0f} s")
    summary = Summary(results, is_gate)
    if summary.skips or not_run:
        print("== not tested", *skip_lines(summary.skips, is_gate), sep="\n")
    for stage, tests in grouped((test.stage, test) for test in not_run).items():
        print(f"{len(tests)} not run in {stage.name}: the time was up; --resume continues")
    for test in dict.fromkeys(test for test, _ in results):
        if runner.journal.state(test) == FLAKY:
            print(f"flaky {test.id}: it has also failed on these sources")
    for stage in failing:
        print(f"== failed: {stage.name}, see {runner.log_path(stage)}")
        seeds = sorted({r.seed for _, r in by_stage[stage] if r.failed and r.seed})
        lines = in_short(runner.output[stage]) or [
            f"not ok {test.id}, in an earlier run" for test, r in by_stage[stage] if r.failed]
        print(*lines, *(f"with SEED={seed}" for seed in seeds), sep="\n")
    print(summary.last_line())
    return summary.failed + summary.unexpected > 0


def commits_line(journal, tests) -> str:
    """A commit with "+" had uncommitted changes."""
    counts = collections.Counter(last.commit or "no commit"
                                 for last in filter(None, map(journal.last, tests)))
    if not counts:
        return "There are no results."
    if len(counts) == 1 and re.fullmatch("[0-9a-f]+", commit := next(iter(counts))):
        return f"All results are from one commit, {commit}."
    return "The results are not from one commit: " + \
        ", ".join(f"{count} from {commit}" for commit, count in counts.most_common()) + "."


def print_journal(journal, tests):
    """Returns whether each test has passed on today's sources, or was skipped."""
    states = {test: journal.state(test) for test in tests}
    columns = [state.replace(OLDER, "older sources") for state in STATES]
    print(f"{'':14}", *(f"{column:>6}" for column in columns), sep="  ")
    for stage, own in itertools.groupby(tests, lambda test: test.stage):
        counts = collections.Counter(states[test] for test in own)
        print(f"{stage.name:14}", *(f"{counts[state]:{max(len(column), 6)}}"
                                    for state, column in zip(STATES, columns)), sep="  ")
    for test in tests:
        if states[test] in (FAILED, FLAKY):
            last = [r for r in journal.results[test.id] if r.is_failure()][-1]
            print(f"{states[test]} {test.id}" + f" at {last.commit}" * bool(last.commit)
                  + f" with SEED={last.seed}" * bool(last.seed))
    never = [test.id for test in tests if states[test] == NEVER]
    if never:
        print(textwrap.shorten("never run: " + " ".join(never), 200))
    print(commits_line(journal, tests))
    counts = collections.Counter(states.values())
    print("; ".join(f"{state}: {counts[state]}" for state in STATES))
    return set(counts) <= {PASSED, SKIPPED}


def print_shards(journal, shards):
    for number, shard in enumerate(shards, 1):
        done = sum(journal.state(test) in (PASSED, SKIPPED) for test in shard.tests)
        print(f"{number}/{len(shards)}\t{shard.seconds:4.0f} s\t{len(shard.tests):4} tests"
              f"\t{done:4} with a good current result")
