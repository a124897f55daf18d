#!/usr/bin/env python3
"""results.py - make bench-docs: writes the results of make bench into two pages,
between their marks: the rows of headline.md into the guide, and those of table.md
into the page for developers. A part without results keeps the rows that its page
has, with the note on how they were measured; if it has none, it is left out.
Exits with 1 if a figure is missing, or was measured with another release.

In a part's output, a figure is a line with a name, a value and perhaps a goal,
separated by at least two spaces. In the tables, {NAME} stands for the value of
that figure of the part in the row's last column.

Check this program by: python3 -m doctest test/bench/results.py"""
import os
import pathlib
import re
import shutil
import sys
import textwrap

import hosts

FOLDER = pathlib.Path(hosts.ROOT, "build",
                      "bench-quick" if hosts.QUICK else "bench")
PAGES = {"headline.md": "man/guide/performance.md",
         "table.md": "man/internals/benchmarks.md"}
TABLES = {name: pathlib.Path(hosts.HERE, name).read_text().splitlines() for name in PAGES}
MARK = "<!-- make bench-docs writes this from test/bench/{} -->\n"
END = "<!-- end of the results -->\n"
FIGURE = re.compile(r"^([^#\s].*?) {2,}(\d.*?)(?: {2,}(at \w+ [\d.]+))? *$", re.M)
NAME = re.compile(r"\{(.*?)\}")
SETUP = re.compile(r"^- (Measured .*?)\n  Parts: (.*?)\.$", re.M | re.S)
MISSING = "not measured"
PEERS = {"dockerd": "--version", "docker": "--version", "runc": "--version",
         "etcd": "--version", "haproxy": "-v", "rsync": "--version"}


def path(part):
    return FOLDER / f"{part}.txt"


def parse(text):
    r"""Returns the value and the goal of each figure.

    >>> parse("50 tasks  1.2 s  at most 1\nmesh  no guest\nrate  nan\nb  3  \n")
    {'50 tasks': ('1.2 s', 'at most 1'), 'b': ('3', '')}
    """
    return {name: (value, goal) for name, value, goal in FIGURE.findall(text)}


def read(part):
    file = path(part)
    return parse(file.read_text(errors="replace")) if file.exists() else {}


def is_missed(value, goal):
    """
    >>> [is_missed(*x) for x in (("1.29", "at most 1.15"), ("3 s", ""),
    ...                          ("12.0 KiB", "at most 14"), ("1", "at most 0"),
    ...                          ("0.70", "at least 0.8"), ("1", "at least 1"))]
    [True, False, False, True, True, False]
    """
    if not goal:
        return False
    figure, limit = float(value.split()[0]), float(goal.split()[2])
    return figure > limit if "most" in goal else figure < limit


def why_incomplete(figures, names):
    """Returns why the figures of a part are not enough, or None.

    >>> (why_incomplete({}, []), why_incomplete({"a": 1}, ["a", "b"]),
    ...  why_incomplete({"a": 1}, ["a"]))
    ('it measured nothing', 'it did not measure "b"', None)
    """
    if not figures:
        return "it measured nothing"
    return next((f'it did not measure "{name}"' for name in names
                 if name not in figures), None)


def part_of(row):
    return row.split("|")[-2].strip(" `")


def wanted(part):
    return [name for table in TABLES.values() for row in table
            if part_of(row) == part for name in NAME.findall(row)]


def fill(row, figures):
    """
    >>> fill("| x | {a} a second | {b} of y's |", {"a": ("12345", "")})
    '| x | 12,345 a second | not measured |'
    """
    def value(found):
        return re.sub(r"^\d+", lambda n: f"{int(n[0]):,}", figures[found[1]][0])
    return "|".join(
        NAME.sub(value, cell) if set(NAME.findall(cell)) <= set(figures)
        else f" {MISSING} " for cell in row.split("|"))


def version(program, flag):
    return re.search(r"\d+(\.\d+)+", hosts.command(program, flag))[0]


def this_release() -> str:
    return "swarm " + version(hosts.SWARM, "--version")


def machine():
    model = re.search(r"Model name: *(.*)",
                      hosts.command("env", "LC_ALL=C", "lscpu"))[1]
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    peers = ", ".join(f"{name} {version(name, flag)}"
                      for name, flag in PEERS.items() if shutil.which(name))
    return (f"Measured with {this_release()}, on {os.cpu_count()} cores "
            f"({model}) with {memory / 2**30:.0f} GiB and Linux "
            f"{os.uname().release.split('-')[0]}.\n  Compared with {peers}.")


def begin(parts):
    """Removes their old results, which an interrupted run must not leave."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    setup = machine()
    for part in parts:
        path(part).unlink(missing_ok=True)
        path(part + ".machine").write_text(setup)


def setups_in(text):
    r"""Returns for each part the note on where and when it was measured.

    >>> setups_in("- Measured on x.\n  With y.\n  Parts: `a`,\n  `b`.\n\n| `c` |")
    {'a': 'Measured on x.\n  With y.', 'b': 'Measured on x.\n  With y.'}
    """
    return {part: setup for setup, parts in SETUP.findall(text)
            for part in re.findall("`(.*?)`", parts)}


def notes(setups):
    """Yields one list item for each setup, the newest first."""
    for setup in sorted(set(setups.values()), reverse=True):
        parts = ", ".join(f"`{part}`" for part in setups if setups[part] == setup)
        yield f"- {setup}\n" + textwrap.fill(
            f"Parts: {parts}.", 120, initial_indent="  ", subsequent_indent="  ",
            break_on_hyphens=False)


def without_empty_groups(rows: list[str]) -> list[str]:
    """
    >>> without_empty_groups(["| **a** |", "| **b** |", "| x |", "| **c** |"])
    ['| **b** |', '| x |']
    """
    return [row for row, after in zip(rows, [*rows[1:], "| **"])
            if not (row.startswith("| **") and after.startswith("| **"))]


def write(table: str) -> set[str]:
    """Updates the table's page. Returns the parts that must be measured again."""
    page, mark = pathlib.Path(hosts.ROOT, PAGES[table]), MARK.format(table)
    head, rest = page.read_text().split(mark)
    old, tail = rest.split(END)
    old_rows = [row for row in old.splitlines() if row.startswith("|")]
    old_setups, setups, rows = setups_in(old), {}, []
    for row in TABLES[table]:
        part = part_of(row)
        kept = next((r for r in old_rows if part_of(r) == part), None)
        if path(part).exists() and path(part + ".machine").exists():
            setups[part] = path(part + ".machine").read_text()
            rows.append(fill(row, read(part)))
        elif kept and part in old_setups:
            setups[part] = old_setups[part]
            old_rows.remove(kept)
            rows.append(kept)
        elif not NAME.search(row):
            rows.append(row)
    page.write_text("\n".join([head + mark, *notes(setups), "",
                               *without_empty_groups(rows), "", END + tail]))
    return ({part_of(row) for row in rows if MISSING in row} |
            {part for part in setups if this_release() + "," not in setups[part]})


def main() -> str | int:
    if not FOLDER.exists():
        return f"bench: {FOLDER} has no results: run make bench first"
    parts = sorted(part for table in PAGES for part in write(table))
    return f"bench: {MISSING} with this release: {' '.join(parts)}" if parts else 0


if __name__ == "__main__":
    sys.exit(main())
