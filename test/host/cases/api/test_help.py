"""The descriptions in --help are our own, not those of Docker's programs."""
import re
import shutil
import subprocess

from node import SWARM, Skipped, check, long

FEW_WORDS = 3  # so few may be the same by chance
COMMAND = re.compile(r"^  ([a-z][a-z-]*)\*? +(\S.*)$", re.M)
# A flag's description continues on lines that are indented further.
FLAG = re.compile(r"^ {2,6}(?:-\w, )?--[\w-]+(?: \S+)?  +(.*(?:\n {8,}.*)*)",
                  re.M)


def help_of(program, path):
    more = ["--all"] if program == SWARM and not path else []
    return subprocess.run([program, *path, "--help", *more], capture_output=True,
                          stdin=subprocess.DEVNULL, text=True, timeout=60,
                          check=False).stdout


def pages(program, path=()):
    """Yields the path and the help of a command and of those below it."""
    page = help_of(program, path)
    yield path, page
    if len(path) < 2 and re.search(r"^Usage:.* COMMAND$", page, re.M):
        for name, _ in COMMAND.findall(page.split("\nExample:")[0]):
            yield from pages(program, (*path, name))


def words(text):
    """Ignores case, punctuation, and defaults and formats in parentheses."""
    return tuple(re.findall(r"[a-z0-9]+",
                            re.sub(r"\([^)]*\)", "", text.lower())))


def descriptions(page):
    """Returns those of the command, its flags and the commands below it."""
    summary = re.findall(r"^Usage:.*\n(?:\t.*\n)*\n(.+)", page, re.M)
    below = [text for _, text in COMMAND.findall(page)]
    return {words(text) for text in summary + below + FLAG.findall(page)}


@long
def test_no_description_is_dockers():
    if not shutil.which("docker"):
        raise Skipped("programs", "no docker client")
    theirs = set()
    for program in filter(shutil.which, ("docker", "dockerd")):
        for _, page in pages(program):
            theirs |= descriptions(page)
    ours, copied = set(), []
    for path, page in pages(SWARM):
        check("docs.docker.com" not in page, f"{path} links to Docker")
        ours |= descriptions(page)
        copied += [f"swarm {' '.join(path)}: {' '.join(text)}"
                   for text in descriptions(page) & theirs
                   if len(text) > FEW_WORDS]
    check(min(len(ours), len(theirs)) > 300,
          f"too few descriptions were found: {len(ours)}, {len(theirs)}")
    check(not copied, "\n" + "\n".join(copied))
