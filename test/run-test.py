#!/usr/bin/env python3
"""run-test.py - tests the gate's own programs, on copies in a scratch tree."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import traceback

REPO = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
COPIED = ("test/run", "test/changed", "test/tidy", "test/run-unit",
          "test/passwd", "test/times", "test/host/run", "test/host/disk.py")


def sh(line, status=0, **env):
    done = subprocess.run(line, shell=True, text=True, capture_output=True,
                          env={"PATH": os.environ["PATH"], "SWARM_SEALED": "1", **env},
                          check=False)
    assert done.returncode == status, (line, done.stdout, done.stderr)
    return done.stdout


def has(text, *parts):
    for part in parts:
        assert part in text, (part, text)


def write(path, text):
    os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
    with open(path, "w") as f:
        f.write(text)


def link(sources):
    sh(f"cc -D_GNU_SOURCE -I{REPO} -o x {sources} {REPO}/test/t.c "
       f"{REPO}/test/t_run.c")


def commit(name):
    write(name, name)
    sh(f"git add . && git -c user.name=t -c user.email=t@localhost commit -qm {name}")


def test_the_change_has_a_base_in_any_checkout():
    assert sh("test/changed") == ""
    sh("git init -q")
    for name in "abc":
        commit(name)
    assert sh("test/changed") == ""
    assert sh("test/changed", BASE="HEAD~") == sh("test/changed --last") == "c\n"
    has(sh("test/changed", BASE="0" * 40), "a\nb\nc\n")
    sh("git clone -q . full && git clone -q --depth 1 file://$PWD shallow")
    assert sh("shallow/test/changed") == sh("full/test/changed") == ""
    has(sh("shallow/test/changed", BASE="HEAD~"), "a\nb\nc\n")
    os.chdir("full")
    commit("d")
    assert sh("mv a e && test/changed") == "a\nd\ne\n"


def test_a_header_touches_the_files_that_include_it():
    write("core/a.c", '#include "core/a.h"\n')
    write("core/a.h", '#include "core/b.h"\n')
    write("Makefile", "lint-c:\n\techo $(LINT); test -z '$(FAIL)'\n")
    sh("touch core/b.h core/c.c core/d.c")
    line = "printf '%s\\n' core/b.h core/d.c core/gone.c | test/tidy"
    assert sh(line) == sh(line, 1, FAIL="1") == "core/d.c core/a.c\n"
    assert sh(line, TEST_UNTIL="1") == "core/d.c core/a.c\n"
    has(sh("echo .clang-tidy | test/tidy"), "core/c.c")


def test_the_summary_says_what_was_not_tested():
    write("x.c", '#include "test/t.h"\nT(a) { OK(!getenv("FAIL")); }\n'
          'T(b) { t_needs_program("no-such"); }\nT_LONG(c) {}\n')
    write("Makefile", "build-unit:\nunit:\n\ttest/run-unit ./x\n"
          "lint-c:\n\techo 9 passed, 0 failed\n")
    link("x.c")
    said = sh("test/run unit tidy")
    has(said, "1 skipped: [programs] no-such is not installed\n    x.b", "1 long tests")
    assert said.endswith("\n1 passed, 0 failed, 1 skipped\n"), said
    has(sh("test/run unit", 1, FAIL="1"), "\n0 passed, 1 failed, 1 skipped\n")


def test_a_long_stage_that_runs_beside_the_others_counts():
    write("Makefile", "guards:\n\tnice >niceness; echo 2 passed, $(BAD) failed\n"
          "%:\n\techo 3 passed, 0 failed\n")
    sh("""sed -i "/^jobs=/a long_stages=unit computing_stages=guards
        s/^[a-z]*_stages=/unused=/; /^\tstep build$/d" test/run""")
    has(sh("test/run --long", BAD="0"), "\n5 passed, 0 failed, 0 skipped\n")
    has(sh("test/run --long", 1, BAD="1"), "\n5 passed, 1 failed, 0 skipped\n")
    assert sh("cat niceness") == "19\n"


def test_a_crash_names_its_file_and_stops_no_other():
    write("a.c", '#include <signal.h>\n#include <unistd.h>\n#include "test/t.h"\n'
          "T(a) { kill(getppid(), SIGKILL); }\n")
    write("b.c", '#include "test/t.h"\nT(a) { abort(); }\nT(b) {}\n')
    link("a.c b.c")
    has(sh("test/run-unit ./x 2>&1", 1), "not ok a: its process crashed",
        "not ok b.a\n", "1 passed, 2 failed")
    has(sh("test/run-unit ./x", TESTS="b.b"), "1 passed, 0 failed")
    has(sh("test/run-unit ./x", 1, TESTS="none"), "0 passed, 0 failed")
    has(sh("test/run-unit ./x ./none 2>&1", 1, TESTS="b.b"), "1 passed, 1 failed")


def test_a_passwd_that_was_given_away_is_named():
    assert sh("touch passwd && test/passwd passwd") == ""
    has(sh("chown 1:2 passwd && test/passwd passwd"), "sudo chown root:root passwd")


def test_what_is_sealed_cannot_change_the_machine():
    name = f"sealed-test-{os.getpid()}"
    paths = [f"{top}/{name}" for top in ("/etc", "/run", "/var/lib", "/home")]
    sealed = f"env -u SWARM_SEALED {REPO}/etc/sealed.sh "
    before = os.stat("/etc/passwd").st_ctime_ns
    try:
        sh(sealed + f"sh -ec 'touch /etc/passwd {' '.join(paths)} here'")
        has(sh(sealed + f"touch /usr/{name} 2>&1", 1), "Read-only")
        assert os.path.exists("here") and not any(map(os.path.exists, paths))
        assert os.stat("/etc/passwd").st_ctime_ns == before
    finally:
        sh(f"rm -f {' '.join(paths)}; ! test -e /usr/{name} || rm /usr/{name}")


def test_each_runner_seals_its_tests():
    """Each calls etc/sealed.sh before anything else."""
    write("etc/sealed.sh", "#!/bin/sh\necho sealed\n")
    write("x.c", '#include "test/t.h"\nT(a) {}\n')
    link("x.c")
    sh(f"chmod +x etc/sealed.sh && cp {REPO}/etc/demo.sh etc && "
       f"cp -r {REPO}/test/bench {REPO}/test/host test")
    for runner in "./x", "test/host/run", "test/bench/run", "etc/demo.sh":
        assert sh("env -u SWARM_SEALED " + runner, SWARM="/bin/true") == "sealed\n"


def host_tests(text, retried="", features="", always=""):
    write("test/host/node.py", pathlib.Path(REPO, "test/host/node.py").read_text())
    write("swarm", "")
    write("test/host/cases/retried", retried)
    write("test/host/cases/features", features)
    write("test/host/cases/always", always)
    write("test/host/cases/c/test_x.py", "import os, signal\n" + text)


def test_a_crash_is_never_an_expected_failure():
    host_tests("import contextlib, node\n"
               "def test_a():\n"
               "    with contextlib.suppress(node.Crashed):\n"
               "        node.Node.command(None, ['sh', '-c', os.environ['LINE']],\n"
               "                          ok=eval(os.environ['OK']))\n")
    for line, ok, status in [
            ("exit 1", False, 0), ("exit 125", False, 0), ("exit 0", False, 1),
            ("kill -KILL $$", False, 1), ("kill -KILL $$", None, 0),
            ("kill -ABRT $$", False, 1), ("kill -SEGV $$", None, 1), ("exit 139", False, 1),
            ("echo ==1==ERROR: AddressSanitizer: SEGV >&2; exit 1", False, 1)]:
        sh("ulimit -c 0; test/host/run", status, LINE=line, OK=str(ok))


def test_only_listed_tests_are_tried_again():
    once = "def test_a(): assert os.path.exists('ran') or os.mkdir('ran')\n"
    host_tests(once)
    has(sh("test/host/run", 1), "0 passed, 1 failed")
    host_tests(once, "x.a: the reason\n")
    has(sh("rmdir ran && test/host/run"), "flaky x.a", "the reason", "1 passed")
    for wrong in "x.a:\n", "x.gone: the reason\n":
        host_tests(once, wrong)
        has(sh("test/host/run 2>&1", 1), "cases/retried")


def test_a_changed_feature_adds_its_long_tests_while_there_is_time():
    host_tests("def test_a(): print('skipped x.a.part: why')\n"
               "def test_b(): signal.pause()\n"
               "test_a.long = test_b.long = True\n", features="a/: x.a\nb/: x.b\n")
    sh(r"sed -i 's/^\(START_MIN_S =\) [0-9]*/\1 -60/' test/host/run")
    line = "echo %s | test/host/run --changed"
    has(sh(line % "a/f.c"), "1 passed, 0 failed, 1 skipped")
    has(sh(line % "c/f.c"), "0 passed, 0 failed")
    has(sh(line % "test/host/cases/c/test_x.py", TEST_UNTIL="1"),
        "not run x.a", "not run x.b", "0 passed, 0 failed")
    has(sh(line % "b/f.c", TEST_UNTIL=str(time.time() + 1)),
        "not run x.b", "0 passed, 0 failed")


def test_a_third_slow_test_does_not_start_in_a_lull():
    host_tests("import time\n"
               "os.getloadavg = lambda: [int(os.environ['LOAD'])]\n"
               "def test_a():\n"
               "    end = time.time() + int(os.environ['WAIT'])\n"
               "    while not os.path.exists('c') and time.time() < end: time.sleep(0.1)\n"
               "    assert os.path.exists('c')\n"
               "def test_b(): test_a()\n"
               "def test_c(): os.mkdir('c')\n")
    write("test/times", "62 x.a\n61 x.b\n60 x.c\n")
    sh(r"sed -i 's/^\(IDLE_MIN =\) [0-9.]*/\1 0/' test/host/run")
    has(sh("test/host/run", LOAD="1", WAIT="60"), "3 passed")
    has(sh("rmdir c && test/host/run", 1, LOAD="100000", WAIT="2"), "not ok x.")


def test_the_tables_cover_each_folder_and_what_always_runs():
    tests = "def test_a(): pass\ndef test_b(): pass\ntest_b.long = True\n"
    write("core/a/b/f.c", "")
    for lacking in "", "core/a/b/f: x.b\n", "core/a/:\n":
        host_tests(tests, features=lacking)
        has(sh("test/host/run 2>&1", 1), "core/a/b/ has no row")
    host_tests(tests, features="core/a/: (a reason)\n", always="a move: x.a\n")
    has(sh("test/host/run"), "1 passed")
    host_tests(tests, features="core/: x.b\n", always="a move: x.b\n")
    has(sh("test/host/run 2>&1", 1), "x.b, for a move, is no test of the gate")


def main():
    tests = [fn for name, fn in globals().items() if name.startswith("test_")]
    failed = 0
    for test in tests:
        with tempfile.TemporaryDirectory() as tree:
            os.chdir(tree)
            os.makedirs("test/host")
            for path in COPIED:
                shutil.copy(f"{REPO}/{path}", path)
            try:
                test()
            except AssertionError:
                failed += 1
                print(f"not ok {test.__name__}\n{traceback.format_exc()}")
    print(f"runners: {len(tests) - failed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
