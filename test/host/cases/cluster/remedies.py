"""remedies.py - follows the remedy of a problem, and sees the problem end.
test_remedies.py checks that some test does so for each kind."""
import contextlib
import json
import re

from node import SWARM, check, check_in, wait_for

COMMAND = re.compile(r'(?:"|: |^)((?:swarm|chattr) (?:[^";]|; rm )*)')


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


def follow(m, kind, *choices):
    """For each choice, runs the first command that has it, as it is printed."""
    with by_hand(m, kind) as problem:
        for choice in choices:
            commands = [x for x in COMMAND.findall(problem["Remedy"]) if choice in x]
            check(commands, f"no command has {choice!r}: {problem}")
            m.command(["sh", "-c", f'swarm() {{ {SWARM} -H {m.host} "$@"; }}; {commands[0]}'],
                      stdin=b"", timeout=300)
