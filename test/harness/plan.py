"""plan.py - divides tests into shards, and orders them.

The shards depend only on the tree, so separate machines agree about them."""
import collections
import functools
import itertools

import inputs

SHARD_MAX_S = 600
# The runners start at least this many tests at once. With idle processors they
# start more, so an estimate is an upper bound for the times in test/times.
LANES = 2


@functools.cache
def times():
    """Returns {name: seconds} of test/times."""
    return {name: int(seconds) for seconds, name in
            (line.split() for line in inputs.text("test/times").splitlines()
             if line and line[0] != "#")}


class Shard:
    """Its stages run one after the other. Add the slowest tests first."""

    def __init__(self):
        self.tests, self.seconds = [], 0
        self.lanes = collections.defaultdict(lambda: [0] * LANES)

    def seconds_with(self, test):
        if test.is_alone:
            return self.seconds + test.seconds
        lanes = self.lanes[test.stage.name]
        return self.seconds + max(0, min(lanes) + test.seconds - max(lanes))

    def add(self, test):
        self.seconds = self.seconds_with(test)
        self.tests.append(test)
        if not test.is_alone:
            lanes = self.lanes[test.stage.name]
            lanes[lanes.index(min(lanes))] += test.seconds


def divide(tests, count):
    shards = [Shard() for _ in range(count)]
    for test in sorted(tests, key=lambda t: (-t.seconds, t.id)):
        min(shards, key=lambda shard, t=test: shard.seconds_with(t)).add(test)
    return shards


def shards(tests, count=None):
    """Without a count, returns the fewest shards that each fit in SHARD_MAX_S, or in
    the time of the longest test if that is more. Some stages ask for a shard for each test."""
    if count or tests and all(test.stage.has_shard_per_test for test in tests):
        return divide(tests, count or len(tests))
    limit_s = max([SHARD_MAX_S, *(test.seconds for test in tests)])
    fewest = int(sum(test.seconds for test in tests) / LANES / limit_s) + 1
    return next(found for found in (divide(tests, n) for n in itertools.count(fewest))
                if all(shard.seconds <= limit_s for shard in found))


def urgency(journal, test):
    """Failures sort first, then tests that never ran, then the oldest results."""
    last = journal.last(test)
    return -1 if last and last.is_failure() else last.run if last else 0


def batches(journal, tests, by_urgency):
    """Returns lists of tests that one command runs. Each is in the order of urgency.
    With by_urgency so are the lists, and a stage may have several."""
    found = collections.defaultdict(list)
    for test in tests:
        found[urgency(journal, test) if by_urgency else 0,
              test.stage.name, test.seed].append(test)
    return [sorted(found[key], key=lambda test: urgency(journal, test))
            for key in sorted(found, key=lambda key: key[0])]
