"""The README and the guides say what is true. Each page becomes a test that runs
its commands (see guide.py), so a new guide needs no change here. The same holds for
each page of the reference that has comments for the tests."""
import contextlib
import glob
import os
import re
import shlex
import subprocess
import tempfile

import guide
from node import REPO, SWARM, Failed, check, check_in, long, real_timeouts

SKIPPED_MAX = 5  # blocks of one page
GUIDES_MAX, WORDS_MAX = 30, 30_000
# Docker documents these. All other routes belong in swarm-api(7).
DOCKERS_ROUTES = re.compile(r"""GET\ /tasks(/{id}(/logs)?)? | \w+\ /(
    _ping | version | info | events | system/df | auth | commit | plugins |
    build(/prune)? | distribution/{name}/json | exec/{id}/(start|resize|json) |
    swarm(/(init|join|leave|update|unlock|unlockkey))? |
    (nodes|services|secrets|configs)(/create|/{id}(/update)?)? |
    services/{id}/logs | (networks|volumes)(/(create|prune|{id})?)? |
    networks/{id}/(dis)?connect |
    images/(json|load|create|get|prune|search|
            {name}(/(json|history|tag|get|push))?) |
    containers/(json|create|prune|{id}(/(
        json|logs|top|stats|kill|pause|unpause|stop|restart|start|wait|archive|
        export|changes|rename|update|attach|resize|exec))?))""", re.X)


def read(name):
    with open(os.path.join(REPO, name)) as f:
        return f.read()


def files(*patterns):
    return [name for p in patterns for name in sorted(glob.glob(p, root_dir=REPO))]


def prose(name):
    return guide.PARTS.sub("", read(name))


INDEX = "man/guide/index.md"
GUIDES = files("man/guide/*.md")
PAGES = ["README.md", *GUIDES, *files(".github/*.md")]
EXAMPLES = [name for name in files("man/*.[78]") if "<!-- test: " in guide.read(name)]


def page_test(name):
    text = guide.read(name)

    def test():
        guide.follow(name, text)
    if re.search(r"<!-- test: off |swarm init|systemctl (stop|restart)", text):
        real_timeouts(test)
    return long(test) if "<!-- test: long -->" in text else test


for page in (p for p in PAGES + EXAMPLES if "<!-- test: own " not in guide.read(p)):
    words = re.findall(r"\w+", re.sub(r"^man/(guide/)?|\.\w+$", "", page).lower())
    globals()["_".join(["test", *words])] = page_test(page)


@real_timeouts
def test_one_machine_of_the_readme():
    """The host has the binary in place of the first line, which test/package.sh covers."""
    project, typed = guide.blocks("README.md")[1:3]
    install, rest = typed.split("\n", 1)
    check(install.endswith("sudo make install"), install)
    url = re.search(r"http://\S+", rest)[0]
    guide.follow("README.md", "<!-- test: hosts one -->\n<!-- test: save compose.yaml -->\n"
                 f"```yaml\n{project}```\n```sh\n{rest}curl {url}\n```\n")


def test_the_guides_are_short():
    """Rules and rare cases belong in the reference."""
    words = sum(len(read(name).split()) for name in GUIDES)
    check(len(GUIDES) <= GUIDES_MAX and words <= WORDS_MAX,
          f"{len(GUIDES)} guides have {words} words")


def anchors(name):
    """Returns the names that GitHub gives to the headings. It numbers those
    that repeat."""
    found = [re.sub(r"[^\w -]", "", h.lower()).replace(" ", "-")
             for h in re.findall(r"^#+ (.*)", prose(name), re.M)]
    return [f"{h}-{found[:i].count(h)}" if h in found[:i] else h
            for i, h in enumerate(found)]


def test_links_lead_somewhere():
    """The index links to every guide and reference page."""
    for name in PAGES + files("man/md/*.md", "man/internals/*.md", "etc/examples/*.md"):
        for path, anchor in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)",
                                       prose(name)):
            to = os.path.join(os.path.dirname(name), path) if path else name
            check(os.path.exists(os.path.join(REPO, to)), f"{name}: no {path}")
            check(not anchor or anchor in anchors(to),
                  f"{name}: no heading {path}#{anchor}")
    for name in {*GUIDES, *files("man/md/*.md")} - {INDEX}:
        check_in(f"]({os.path.relpath(name, 'man/guide')})", read(INDEX))


def check_commands(name, spans, empty):
    """A last flag that needs a value takes the first --help."""
    for span in set(spans):
        done = subprocess.run(
            [SWARM, "-H", f"unix://{empty}/none", *shlex.split(span), "--help", "--help"],
            stdin=subprocess.DEVNULL, capture_output=True, check=False)
        check(done.returncode == 0, f"{name}: swarm {span}: {done.stderr}")


def test_what_is_not_run_exists():
    """Commands in sentences have only flags that exist. Targets of make and
    files of the source tree exist, also in blocks that are skipped."""
    targets = read("Makefile").split(".PHONY:")[1].split()
    with tempfile.TemporaryDirectory() as empty:
        for name in files("man/*.7"):
            check_commands(name, re.findall(r'Ic "swarm ([^"]*)"', read(name)), empty)
        for name in PAGES:
            text = read(name)
            check(text.count("<!-- test: skip") <= SKIPPED_MAX,
                  f"{name} skips too many blocks")
            check(not re.search(r"\n\n {4}| ```", prose(name)),
                  f"{name} has an indented block, which no test would run")
            check_commands(name, re.findall(r"`swarm ([^`]*)`", prose(name)), empty)
            for target in re.findall(
                    r"(?:`|^|sudo |&& )make (?:\w+=\w+ )?([a-z-]+)(?=`| &&|$|  )",
                    text, re.M):
                check(target in targets, f"{name}: no make {target}")
            for path in re.findall(
                    r"(?<![\w/.-])(?:core|etc|exec|net|test)/[\w/.-]*\w", text):
                check(os.path.exists(os.path.join(REPO, path)), f"{name}: no {path}")


def test_the_api_pages_have_the_programs_routes_and_metrics():
    route = r"((?:GET|HEAD|POST|PUT|DELETE) /[\w/{}-]*)"
    items = " ".join(re.findall(r"^\.It .*", read("man/swarm-api.7"), re.M))
    listed = set(re.findall(f'"{route}"', items))
    served = set(re.findall(f'"{route}"', read("core/protocol/op.c")))
    served = {r for r in served if not DOCKERS_ROUTES.fullmatch(r)}
    check(served and listed == served, f"only in one of them: {listed ^ served}")
    listed = set(re.findall(r"^\.It Li (swarm_\w+)\nType: (\w+)",
                            read("man/swarm-metrics.7"), re.M))
    served = set(re.findall(r'\{ "(swarm_\w+)", "(\w+)"',
                            read("core/node/request/metrics.c")))
    check(served and listed == served, f"only in one of them: {listed ^ served}")


def test_a_wrong_command_in_a_page_is_found():
    text = "<!-- test: hosts one -->\n```sh\ntrue\nsudo swarm node ls | cat\n```\n"
    try:
        with contextlib.redirect_stdout(None):  # the report of the hosts
            guide.follow("page", text)
    except Failed as e:
        check_in("page:2: one: sudo swarm node ls | cat: exit 1", str(e))
    else:
        raise Failed("the page passed")
