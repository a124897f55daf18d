#!/usr/bin/env python3
"""lint-remedies.py FILE... - finds suggested commands with an unquoted volume.

Users paste these commands into a shell, and the name of a bind mount is a path
that may contain any character. Names of other objects are validated.
"""
import re
import sys
from collections.abc import Iterator

STRING = r'"(?:\\.|[^"\\])*"'
TOKEN = re.compile(rf"/\*.*?\*/|{STRING}|'(?:\\.|[^'\\])*'|[(),]", re.S)
CONVERSION = re.compile(r"%%|%[-0-9.*]*[a-z]*?[sudxcgfo]")
# The volume subcommands that accept a bind mount, up to their operand.
COMMAND = re.compile(r"swarm volume (abandon|backups?|clone|promote|restore|rm --former)"
                     r"( --together| --alone)? $")


def calls(source: str) -> Iterator[list[tuple[int, int]]]:
    """Yields the start and end of each argument, for each pair of parentheses."""
    open_calls: list[list[int]] = []
    for token in TOKEN.finditer(source):
        if token[0] == "(":
            open_calls.append([token.start()])
        elif token[0] == "," and open_calls:
            open_calls[-1].append(token.start())
        elif token[0] == ")" and open_calls:
            edges = open_calls.pop() + [token.start()]
            yield [(start + 1, end) for start, end in zip(edges, edges[1:])]


def unquoted(source: str) -> Iterator[tuple[int, int]]:
    """Yields the start and end of each argument that needs quotes."""
    for arguments in calls(source):
        for index, (start, end) in enumerate(arguments):
            if not source[start:end].lstrip().startswith('"'):
                continue
            text = "".join(part[1:-1] for part in re.findall(STRING, source[start:end]))
            for conversion in CONVERSION.finditer(text):
                index += (conversion[0] != "%%") + conversion[0].count("*")
                if index < len(arguments) and COMMAND.search(text, 0, conversion.start()):
                    if "shell_word_show(" not in source[slice(*arguments[index])]:
                        yield arguments[index]
            break


def main() -> int:
    found = 0
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            source = file.read()
        if "volume " not in source:
            continue
        for start, _ in unquoted(source):
            line = source.count("\n", 0, start) + 1
            print(f"lint: {path}:{line}: quote the volume's name with shell_word_show()")
            found += 1
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
