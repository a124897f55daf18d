"""remedies.py - follows the remedy of a problem, and sees the problem end.
test_remedies.py checks that a test is marked with @follows for each kind."""
import contextlib
import functools
import json
import os
import re

from node import SWARM, check, check_in, wait_for

COMMAND = re.compile(r'(?:"|: |^)((?:swarm|chattr) (?:[^";]|; rm )*)')
FOLLOWED = set()  # the kinds whose remedies have worked in this test


def follows(*kinds):
    """Marks a test that follows the remedies of these kinds of problems. The test
    fails if it has not done so by its end, unless $FAULTS has selected a part of it."""
    def mark(test):
        @functools.wraps(test)
        def checked():
            test()
            check(set(kinds) <= FOLLOWED or "FAULTS" in os.environ,
                  f"the test has not followed the remedies of {set(kinds) - FOLLOWED}")
        checked.remedies = kinds
        return checked
    return mark


def listed(m, kind):
    """Returns None while the manager gives no list."""
    try:
        return [p for p in map(json.loads, m.swarm(
            "problems", "--format", "json", ok=None).splitlines()) if p["Kind"] == kind]
    except ValueError:
        return None


@contextlib.contextmanager
def by_hand(m, kind, words=""):
    """The body does what the remedy says by these words."""
    problem = wait_for(f"the problem {kind}", lambda: listed(m, kind), 180)[0]
    check_in(words, problem["Remedy"])
    yield problem

    def has_ended():
        now = listed(m, kind)
        return now is not None and problem["Key"] not in [p["Key"] for p in now]
    wait_for(f"the end of {problem}", has_ended, 180)
    FOLLOWED.add(kind)


def follow(m, kind, *choices):
    """For each choice, runs the first command that has it, as it is printed."""
    with by_hand(m, kind) as problem:
        for choice in choices:
            commands = [x for x in COMMAND.findall(problem["Remedy"]) if choice in x]
            check(commands, f"no command has {choice!r}: {problem}")
            m.command(["sh", "-c", f'swarm() {{ {SWARM} -H {m.host} "$@"; }}; {commands[0]}'],
                      stdin=b"", timeout=300)
