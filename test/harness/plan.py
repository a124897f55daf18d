"""plan.py - divides tests into shards, and orders them.

The shards depend only on the tree, so separate machines agree about them."""
import collections
import itertools

from scheduler import ALONE, GUEST, IDLE

SHARD_MAX_S = 600
# The runners start at least this many tests at once. With idle processors they
# start more, so an estimate is an upper bound for the times in test/times.
LANES = 2


def takes_all_lanes(test) -> bool:
    return not test.name or test.kind in (ALONE, GUEST)


class Shard:
    """The estimate ignores that its stages overlap. Add the slowest tests first."""

    def __init__(self):
        self.tests, self.seconds = [], 0
        self.lanes = collections.defaultdict(lambda: [0] * LANES)

    def seconds_with(self, test):
        if takes_all_lanes(test):
            return self.seconds + test.seconds
        lanes = self.lanes[test.stage.name]
        return self.seconds + max(0, min(lanes) + test.seconds - max(lanes))

    def add(self, test):
        self.seconds = self.seconds_with(test)
        self.tests.append(test)
        if not takes_all_lanes(test):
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


def queue(journal, tests, by_urgency):
    """Returns the lists of tests that one job runs, in the order in which they start: kind by
    kind, and the longest first. Stages with a budget follow in their own order, and the tests
    that run alone come last. With by_urgency, the urgency takes precedence."""
    def urgency_of(test):
        return urgency(journal, test) if by_urgency else 0

    def place(batch):
        test = batch[0]
        order = () if test.stage.has_budget else (test.kind, -sum(t.seconds for t in batch))
        return urgency_of(test), test.kind is not IDLE, test.kind is ALONE, test.stage.has_budget, order

    found = collections.defaultdict(list)
    for test in tests:
        found[urgency_of(test), test.stage, test.seed, test.stage.batch_of(test)].append(test)
    return sorted(found.values(), key=place)
