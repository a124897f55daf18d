#!/usr/bin/env python3
"""run-test.py [WORD...] - tests the gate's own programs, on copies in a scratch tree."""
import json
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
          "test/passwd", "test/times", "test/has", "test/capabilities", "etc/sealed.sh",
          "test/host/run", "test/host/disk.py")
GATE = ("from scheduler import *\nfrom stage import *\n"
        "SUITES = {'gate': [%s], 'long': [%s], 'soak': [%s]}\n"
        "SUITES['all'] = SUITES['gate'] + SUITES['long']\n")


class Skipped(Exception):
    pass


def needs(capability):
    if subprocess.call([REPO + "/test/has", capability]) != 0:
        raise Skipped(f"[{capability}] it needs {capability}")


def environment():
    return {"PATH": os.environ["PATH"], "SWARM_SEALED": "1"}


def sh(line, status=0, **env):
    done = subprocess.run(line, shell=True, text=True, capture_output=True,
                          env={**environment(), **env}, check=False)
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
    sh(f"cc -D_GNU_SOURCE -I. -I{REPO} -o x {sources} {REPO}/test/t.c "
       f"{REPO}/test/t_run.c")


def commit(name):
    write(name, name)
    sh(f"git add . && git -c user.name=t -c user.email=t@localhost commit -qm {name}")


def test_the_change_has_a_base_in_any_checkout():
    if not shutil.which("git"):
        raise Skipped("[programs] git is not installed")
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


def suites(gate="", long="", soak=""):
    write("test/harness/suites.py", GATE % (gate, long, soak))


def units(**files):
    """Makes a gate of these files of unit tests. Each logs its start in the file ran."""
    for name, text in files.items():
        write(f"test/unit/{name}_test.c", '#include <unistd.h>\n#include "test/t.h"\n' + text +
              f'\nT(logs) {{ EQ(system("echo {name} >>ran"), 0); }}\n')
    link(" ".join(f"test/unit/{name}_test.c" for name in files))
    suites("Units('unit', 'test/run-unit ./x')")


def ran():
    """Returns the tests that have started since the last call."""
    return sh("touch ran; cat ran; rm ran").split()


def logging(*names, body="true"):
    """Returns stages that log their start in the file ran, and never overlap."""
    return ", ".join(f"Stage('{name}', 'echo {name} >>ran; N={name}; {body} && "
                     "echo 1 passed, 0 failed', reads=('core',), lock='ran')" for name in names)


def test_the_summary_says_what_was_not_tested():
    units(x='T(a) { OK(!getenv("FAIL")); }\nT(b) { t_needs_program("no-such"); }\nT_LONG(c) {}')
    said = sh("test/run")
    has(said, "1 skipped (1 in unit): they need programs", "no-such is not installed")
    assert said.endswith("\n2 passed, 0 failed, 1 skipped\n"), said
    said = sh("test/run", 1, FAIL="1")
    has(said, "not ok x_test.a\n")
    assert said.endswith("\n1 passed, 1 failed, 1 skipped\n"), said


def test_checks_and_seeds_are_not_counted_as_tests():
    suites("Stage('sim', 'echo 903 passed, $BAD failed', counts='seeds'), "
           "Stage('lint', 'echo 9 passed, 0 failed', counts='checks'), " + logging("a"))
    has(sh("test/run", BAD="0"), "903 seeds", "\n1 passed, 0 failed, 0 skipped\n")
    has(sh("test/run", 1, BAD="2"), "\n1 passed, 2 failed, 0 skipped\n")


def test_a_stage_without_a_sum_or_with_a_bad_status_fails():
    for stage in ("Stage('a', 'true')", "Stage('a', 'echo 1 passed, 0 failed; false')",
                  "Stage('a', 'false', counts='checks')", "Units('a', 'true')",
                  "Stage('a', 'echo 1 passed, 0 failed', (Build('b', 'false'),))",
                  "Hosts('a', needs=())"):
        write("test/unit/a_test.c", "")
        suites(stage)
        has(sh("test/run", 1), " passed, 1 failed, 0 skipped\n")
        assert sh("test/run --failed --list")


def test_in_ci_only_declared_skips_pass():
    stage = "Stage('a', 'echo skipped a.b: $SKIP why; echo 1 passed, 0 failed, 1 skipped')"
    suites(stage, stage.replace("'a'", "'b'"))
    for skip, status, line in [("[ipvs]", 0, ""), ("[apps]", 0, ""), ("[apps]", 1, "--long"),
                               ("[root]", 1, ""), ("[unknown]", 1, ""), ("no IPVS", 1, "")]:
        assert sh("test/run " + line, status, SKIP=skip, CI="true").endswith(
            f"\n1 passed, {status} failed, {1 - status} skipped\n")
    sh("test/run", SKIP="[root]")
    sh("test/run", SKIP="[root]", CI="true", TEST_MAY_LACK="qemu root")
    suites("Stage('a', 'echo 1 passed, 0 failed, 1 skipped')")
    has(sh("test/run", 1, CI="true"), "UNEXPECTED")


def test_a_stage_that_cannot_run_here_is_skipped():
    suites("Stage('a', 'false', needs=('history',)), "
           "Stage('b', 'false', programs=('no-such',)), " + logging("c"))
    has(sh("test/run"), "the git history", "missing: no-such", "1 passed, 0 failed, 2 skipped")
    sh("test/run", 1, CI="true")


def test_after_a_kill_no_finished_test_repeats():
    units(a="", b="", c='T(waits) { while (access("go", F_OK) < 0) usleep(10000); }')
    with subprocess.Popen(["test/run"], stdout=subprocess.DEVNULL, env=environment()) as run:
        end = time.time() + 120
        while sh("touch .test-journal; wc -l <.test-journal") != "2\n" and time.time() < end:
            time.sleep(0.1)
        run.kill()
    sh("""printf '{"test": "unit:c' >>.test-journal""")
    has(sh("test/run --report", 1), "passed: 2;", "never run: unit:c_test")
    sh("touch go")
    has(sh("test/run --resume"), "\n4 passed, 0 failed, 0 skipped\n")
    assert [name for name in sorted(ran()) if name != "c"] == ["a", "b"]
    has(sh("test/run --report"), "passed: 3;")


def test_a_retry_erases_no_failure():
    suites(logging("a", "b", body='[ "$FAIL" != $N ]'))
    sh("test/run", 1, FAIL="b")
    has(sh("test/run --resume", 1), "1 passed, 1 failed")
    assert ran() == ["a", "b"]
    has(sh("test/run --report", 1), "failed b")
    has(sh("test/run --failed"), "flaky b", "1 passed, 0 failed")
    has(sh("test/run --failed"), "0 passed, 0 failed")
    assert ran() == ["b"]
    has(sh("test/run --report", 1), "flaky b", "passed: 1;")
    has(sh("test/run --resume", 1), "flaky b")
    write("core/a.c", "a fix")
    has(sh("test/run --report", 1), "passed on older sources: 2;", "flaky: 0")
    sh("test/run --resume && test/run --report")


def test_the_journal_of_a_release_outlasts_changes_and_machines():
    write("net/daemon/daemon.h", '#define SWARM_VERSION "1.2.3"\n')
    suites(long=logging(*"abc", body='[ "$FAIL" != $N ]'))
    run, report = "test/run --long --release", "test/run --long --release --report"
    has(sh(report, 1), "never run: 3")
    sh(run + " a b", 1, FAIL="b")
    sh(run + " --failed")
    has(sh(report, 1), "flaky b", "never run: c")
    write("core/a.c", "a fix")
    ran()
    sh(f"{run} b && {run} --resume")
    assert ran() == ["b", "c"] and not os.path.exists(".test-journal")
    has(sh(report), "passed: 3;")
    for line, status in [("c\tskipped\t-\t1\t0\tipvs", 0), ("c\tskipped\t-\t2\t0\tqemu", 1),
                         ("c\texcepted\t-\t-\t0\t", 1), ("c\texcepted\t-\t-\t0\tthe cause", 0)]:
        with open("test/releases/1.2.3.tsv", "a") as f:
            print(line, file=f)
        said = sh(report, status)
    has(said, "excepted c: the cause")
    write("net/daemon/daemon.h", '#define SWARM_VERSION "1.3.0"\n')
    has(sh(report, 1), "never run: 3")


def test_an_edit_invalidates_only_the_tests_that_use_the_file():
    write("test/shared.h", "")
    units(a='#include "test/shared.h"', b="")
    host_tests("def test_a(): pass\n")
    write("test/host/cases/c/test_y.py", "import test_x\ndef test_a(): pass\n")
    write("test/host/cases/c/test_z.py", "def test_a(): open('man/page')\n")
    write("man/page", "")
    suites("Units('unit'), Hosts('host', needs=())")
    digests = "import sys; sys.path[:0] = ['test/harness']; import suites\n" \
        "for s in suites.SUITES['gate']: print(*(f'{t.name}={t.digest}' for t in s.tests()))"
    write("digests.py", digests)
    before = set(sh("python3 -B digests.py").split())
    for path, changed in [("test/shared.h", "a_test"), ("test/unit/b_test.c", "b_test"),
                          ("test/host/cases/c/test_x.py", "x.a y.a"), ("man/page", "z.a"),
                          ("test/host/cases/c/test_y.py", "y.a"), ("test/times", ""),
                          ("test/host/run", "x.a y.a z.a"),
                          ("swarm.c", "a_test b_test x.a y.a z.a")]:
        now = set(sh(f"echo '#' >>{path}; python3 -B digests.py").split())
        assert sorted(word.split("=")[0] for word in now - before) == changed.split(), path
        before = now


def test_failures_run_first_then_the_oldest_results():
    suites(logging(*"abcde", body='[ "$FAIL" != $N ]'))
    write("test/times", "9000 e\n")
    sh("test/run b; test/run a; test/run d", 1, FAIL="d")
    ran()
    has(sh("test/run --minutes 10"), "1 not run in e")
    assert ran() == list("dcba")


def test_shards_run_each_test_once():
    suites(long=logging(*"abcde"))
    write("test/times", "500 a\n400 b\n200 c\n100 d\n1 e\n")
    has(sh("test/run --long --shards"), "3/3")
    for shards in ["1", "2", "3"], ["1/2", "2/2"]:
        for shard in shards:
            sh("test/run --long --shard " + shard)
        assert sorted(ran()) == list("abcde")
    has(sh("test/run --long --report"), "passed: 5;")
    for wrong, status in ("--shard 4", 1), ("--shard 0/2", 2), ("no-such", 1):
        sh("test/run --long " + wrong, status)


def test_no_shard_of_the_long_tests_takes_over_ten_minutes():
    needs("root")  # only then is everything installed that the host tests import
    write("shards.py", "import sys; sys.path[:0] = ['test/harness']; import plan, suites\n"
          "tests = [t for stage in suites.SUITES['long'] for t in stage.tests()]\n"
          "shards = plan.shards(tests)\n"
          "assert sorted(t.id for s in shards for t in s.tests) == sorted(t.id for t in tests)\n"
          "assert max(s.seconds for s in shards) <= 600, max(tests, key=lambda t: t.seconds).id\n"
          "every = {t.name for s in suites.SUITES.values() for stage in s\n"
          "         if stage.name in ('host', 'host-long', 'host-soak', 'apps')\n"
          "         for t in stage.tests()}\n"
          "import stage; assert every == {row['name'] for row in stage.host_tests('')}\n")
    sh(f"cd {REPO} && python3 -B {os.getcwd()}/shards.py")


def test_a_search_repeats_until_it_fails_and_its_seed_is_replayed():
    needs("root")
    host_tests("import node\n"
               "@node.soak_only\n"
               "def test_a():\n"
               "    with open('ran', 'a') as f: print(node.seed(), file=f)\n"
               "    assert len(open('ran').readlines()) < 2\n"
               "def test_b(): assert node.seed() == 0\n")
    suites("Hosts('host', select=lambda row: not row['marks'])", "",
           "Hosts('host-soak', variables={'TEST_SOAK': '1'}, select=lambda row: row['marks'])")
    said = sh("test/run --soak", 1)
    first, second = ran()
    assert first != second
    has(said, f"SEED={second}", "1 passed, 1 failed")
    sh("test/run --soak --failed")
    assert ran() == [second]
    has(sh("test/run && test/host/run --long"), "\n1 passed, 0 failed", "host: 1 passed")


def test_host_tests_have_their_own_results():
    needs("root")
    host_tests("import node\n"
               "def test_a(): print('skipped x.a.part: [sctp] why\\nno newline', end='')\n"
               "def test_b(): raise node.Skipped('ipvs', 'why')\n"
               "def test_c(): assert 'FAIL' not in os.environ\n")
    suites("Hosts('host')")
    has(sh("test/run", 1, FAIL="1", CI="true"), "\n1 passed, 1 failed, 2 skipped\n")
    assert sh("test/run --failed --list") == "host:x.c\n"
    has(sh("test/run --failed"), "flaky host:x.c", "\n1 passed, 0 failed, 0 skipped\n")
    has(sh("test/run host:x.b"), "\n0 passed, 0 failed, 1 skipped\n")
    sh("test/run host:none", 1)


def test_without_privileges_the_unit_tests_run_unsealed():
    needs("root")
    write("x.c", '#include "test/t.h"\nT(a) {}\nT(b) { t_needs_root(); }\n')
    link("x.c")
    container = "env -u SWARM_SEALED setpriv --bounding-set -sys_admin,-net_admin "
    has(sh(container + "test/run-unit ./x"), "x.b: [root]", "1 passed, 0 failed, 1 skipped")
    has(sh(container + "test/host/run 2>&1", 1), "--privileged")
    sh(container + "etc/sealed.sh touch unsealed", 1)
    assert not os.path.exists("unsealed")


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
    needs("root")
    assert sh("touch passwd && test/passwd passwd") == ""
    has(sh("chown 1:2 passwd && test/passwd passwd"), "sudo chown root:root passwd")


def test_what_is_sealed_cannot_change_the_machine():
    needs("root")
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
    needs("root")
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
    needs("root")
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


def test_an_exception_in_another_thread_fails_the_test():
    needs("root")
    host_tests("import node, socket, socketserver, threading\n"
               "def work(*_): raise eval(os.environ['ERROR'])\n"
               "class Visitor(node.Meanwhile): run = work\n"
               "def test_meanwhile():\n"
               "    with Visitor(): pass\n"
               "    print('the test continues')\n"
               "def test_thread():\n"
               "    (thread := threading.Thread(target=work)).start()\n"
               "    thread.join()\n"
               "def test_handler():\n"
               "    with socketserver.TCPServer(('127.0.0.1', 0), work) as server:\n"
               "        with socket.create_connection(server.server_address):\n"
               "            server.handle_request()\n")
    said = sh("test/host/run", 1, ERROR="KeyError")
    has(said, "0 passed, 3 failed", "KeyError")
    assert "the test continues" not in said
    has(sh("test/host/run", 1, ERROR="ConnectionResetError"), "1 passed, 2 failed",
        "not ok x.meanwhile", "not ok x.thread")


def test_the_summary_has_the_output_of_a_failed_command():
    needs("root")
    host_tests("import node\n"
               "def test_a(): node.check_exit('import', 1, True, 'volume ' + 'db is in use')\n")
    suites("Hosts('host')")
    has(sh("test/run", 1).split("== failed")[1], "import: exit 1\nvolume db is in use\n")


def test_only_listed_tests_are_tried_again():
    needs("root")
    once = "def test_a(): assert os.path.exists('ran') or os.mkdir('ran')\n"
    host_tests(once)
    has(sh("test/host/run", 1), "0 passed, 1 failed")
    host_tests(once, "x.a: the reason\n")
    has(sh("rmdir ran && test/host/run"), "flaky x.a", "the reason", "1 passed")
    suites("Hosts('host')")
    has(sh("rmdir ran && test/run"), "flaky host:x.a", "\n1 passed, 0 failed")
    for wrong in "x.a:\n", "x.gone: the reason\n":
        host_tests(once, wrong)
        has(sh("test/host/run 2>&1", 1), "cases/retried")


def test_a_changed_feature_adds_its_long_tests_while_there_is_time():
    needs("root")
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


def fake_machine():
    """It has two processors, which are as idle as $IDLE says. "./visit NAME OTHER..." waits
    until the others have started, and logs who has run concurrently with it."""
    write("visit", "#!/bin/sh\nme=$1; shift; mkdir -p running/$me started/$me; ls running >seen.$me\n"
          "for other; do timeout 60 sh -c \"until [ -e started/$other ]; do sleep .05; done\" || exit; done\n"
          "sleep .5; ls running >>seen.$me; rmdir running/$me; echo $me >>ran; echo 1 passed, 0 failed\n")
    sh("chmod +x visit && sed -i -e 's/^PROCESSORS = .*/PROCESSORS = 2/' "
       """-e 's|return idle / max.*|return float(os.environ.get("IDLE", 1))|' test/harness/scheduler.py""")


def seen(name):
    """Returns the others that ran concurrently with a visit."""
    return set(pathlib.Path("seen." + name).read_text().split()) - {name}


def visitors(**tests):
    """Makes host tests from NAME=(marks, others)."""
    host_tests("import node\n" + "".join(
        "".join(f"@node.{mark}\n" for mark in marks.split()) +
        f"def test_{name}():\n"
        f"    assert ('TEST_PATIENT' in os.environ) == {marks in ('', 'alone')}\n"
        f"    assert os.system('./visit {name} {others}') == 0\n"
        for name, (marks, others) in tests.items()))


def test_stages_overlap_unless_they_write_the_same_directory():
    fake_machine()
    suites("Stage('a', './visit a c', (B := Build('make', './visit make', 'gcc'),), lock='gcc'), "
           "Stage('b', './visit b', (B,), lock='gcc'), Stage('c', './visit c a', (B,))")
    has(sh("test/run"), "3 passed")
    assert sorted(ran()) == ["a", "b", "c", "make"]
    assert not seen("make") and "b" not in seen("a") and "a" not in seen("b")


def test_computing_has_idle_priority_and_needs_no_room():
    fake_machine()
    write("session", "[ -e /proc/self/autogroup ] || exit 0\n"
          """timeout 60 sh -c "until grep -q 'nice $1' /proc/self/autogroup; do sleep .05; done"\n""")
    suites("Stage('a', 'chrt -p $$ >a; nice >>a; sh session 19 && ./visit a b c && sh session 0', kind=IDLE), "
           "Stage('b', 'chrt -p $$ >b; ./visit b a c'), Stage('c', './visit c a b')")
    sh("test/run")
    has(sh("cat a"), "SCHED_IDLE", "\n19\n")
    assert "SCHED_IDLE" not in sh("cat b")


def test_host_tests_are_admitted_by_their_share_of_a_processor():
    needs("root")
    fake_machine()
    light = {f"l{i}": ("", " ".join(f"l{j}" for j in range(10))) for i in range(10)}
    visitors(**light, **{f"h{i}": ("", "") for i in range(4)},
             **{f"q{i}": ("real_timeouts", "") for i in range(4)})
    write("test/times", "".join(f"10 x.{name} 1\n" for name in light) +
          "".join(f"{5 - i} x.h{i} 5\n2 x.q{i} 1\n" for i in range(4)))
    suites("Hosts('host')")
    for runner in "test/run", "test/host/run":
        has(sh("rm -rf started; " + runner), "18 passed")
        assert [name for name in ran() if name[0] == "h"][-1] in ("h2", "h3")
        sizes = {kind: [len([other for other in seen(f"{kind}{i}") if other[0] == kind])
                        for i in range(4)] for kind in "hq"}
        assert sizes["h"][0] <= 2 and sizes["q"][0] <= 2, sizes
        assert not any(name[0] == "h" for i in range(4) for name in seen(f"q{i}"))


def test_the_limits_of_each_kind_of_job():
    fake_machine()
    write("room.py", "import sys; sys.path[:0] = ['test/harness']; from scheduler import *\n"
          "def most(kind, share, idle=1, beside=()):\n"
          "    running = list(beside)\n"
          "    while has_room(job := Job('', kind, share), running, idle): running.append(job)\n"
          "    return len(running) - len(beside)\n"
          "print(most(PATIENT, UNKNOWN_SHARE), most(QUIET, UNKNOWN_SHARE), most(PATIENT, 0),\n"
          "      most(PATIENT, 9), most(PATIENT, 0, idle=0), most(IDLE, 9, idle=0),\n"
          "      most(GUEST, 0.7), most(GUEST, 1), most(ALONE, 0),\n"
          "      most(PATIENT, 0.25, beside=[Job('', QUIET, 0.25)]),\n"
          "      most(ALONE, 0, beside=[Job('', IDLE, 0)]), most(IDLE, 0, beside=[Job('', ALONE, 0)]))\n")
    assert sh("python3 -B room.py") == "8 4 16 2 2 2 2 1 1 3 0 0\n"


def test_nothing_runs_beside_a_test_that_is_alone_or_has_exact_limits():
    needs("root")
    fake_machine()
    visitors(a=("alone", ""), t=("timed", "$BESIDE"), q=("real_timeouts", ""))
    suites("Hosts('host'), Stage('i', './visit i', kind=IDLE)",
           "Hosts('host-long', variables={'TEST_LONG': '1'}), Stage('j', './visit j', kind=IDLE)")
    sh("test/run", BESIDE="q")
    assert not seen("a") and ran()[-1] == "a"
    sh("test/run --long")
    assert not seen("a") and not seen("t") and sorted(ran()[-2:]) == ["a", "t"]


def test_the_journal_and_the_times_have_processor_seconds():
    needs("root")
    burn = "import time\nwhile time.process_time() < 0.5: pass\nopen('ran', 'w')\n"
    write("burn.py", burn)
    write("test/times", "# comment\n7 gone\n")
    host_tests("def test_a(): os.system('python3 burn.py')\n"
               "def test_orphan():\n"
               "    os.system('(python3 burn.py && touch burnt &); until [ -e burnt ]; do sleep .2; done')\n")
    units(u="#include <time.h>\nT(a) { while (clock() < CLOCKS_PER_SEC) {} }")
    suites("Hosts('host'), Units('unit', 'test/run-unit ./x'), "
           "Stage('a', 'python3 burn.py', counts='checks')")
    sh("test/run && test/run --times")
    cpu = {row["test"]: row["cpu"] for row in map(json.loads, sh("cat .test-journal").splitlines())}
    has_perf = sh("cd test/harness; python3 -Bc 'import usage; print(usage.ProcessorClock(0).fd)'") != "-1\n"
    assert all(0.5 <= cpu[name] < 5 for name in ("a", "unit:u_test", "host:x.a",
                                                 *["host:x.orphan"] * has_perf)), cpu
    has(sh("cat test/times"), "# comment\n", "7 gone\n", f" x.a {cpu['host:x.a']}\n", f" a {cpu['a']}\n",
        f" u_test {cpu['unit:u_test']}\n")


def test_progress_is_shown_without_a_terminal():
    sh("sed -i 's/^PROGRESS_S = .*/PROGRESS_S = 0/' test/harness/runner.py")
    suites(logging("a", "b", body="sleep .5"))
    has(sh("test/run"), "0 of 2 done, 0 failed; running: a\n", "1 of 2 done, 0 failed; running: b\n")


def test_an_interruption_stops_the_jobs():
    suites("Stage('a', 'flock held sh -c \"touch ran; sleep 600\"; true', kind=IDLE)")
    with subprocess.Popen(["test/run"], stdout=subprocess.DEVNULL, env=environment()) as run:
        sh("timeout 120 sh -c 'until [ -e ran ]; do sleep .1; done'")
        run.terminate()
    assert run.returncode == 130
    sh("flock -w 60 held true")


def test_the_log_of_each_failure_is_kept():
    suites(logging("a", body='echo "$WHY"; [ -z "$WHY" ]'))
    has(sh("test/run", 1, WHY="first"), "not ok a, see build/test-logs/failures/")
    sh("test/run", 1, WHY="second")
    sh("test/run")
    assert sh("cat build/test-logs/failures/* | sort") == "first\nsecond\n"


def test_a_stage_with_unchanged_inputs_runs_in_a_release():
    if not shutil.which("git"):
        raise Skipped("[programs] git is not installed")
    write(".gitignore", "/build\n/ran\n/.test-journal\n")
    write("net/daemon/daemon.h", '#define SWARM_VERSION "1.2.3"\n')
    write("test/vm/test_g.py", "")
    suites(logging("a").replace("lock=", "only_after='^etc/', lock=") + ", " + logging("b"),
           "Guests('vm', 'echo 1 passed, 0 failed; echo >>ran', needs=())")
    sh("git init -q")
    commit("first")
    has(sh("test/run"), "inputs are unchanged: a\n")
    sh("test/run a && touch etc/new && test/run && rm etc/new")
    assert ran() == ["b", "a", "a", "b"]
    release = "test/run --all --release --resume "
    sh(release + "--guests no")
    assert ran() == ["a", "b"]
    sh("git add . && git -c user.name=t -c user.email=t@localhost commit -qm journal")
    assert sh("test/run --all --list --guests only") == sh(release + "--list") == "vm:g.py\n"
    has(sh(f"{release} && {release} --report"), "All results are from one commit")
    assert ran() == ["test_g.py"]
    commit("fix")
    has(sh(f"test/run --all --release b && {release} --report"), "not from one commit: 2 from")


def test_the_long_unit_tests_are_those_that_can_differ():
    write("test/t.h", "#define T_LONG(name)\n")
    write("test/shared.h", "T_LONG(a)\n")
    for name, header in ("a", "t"), ("b", "shared"):
        write(f"test/unit/{name}_test.c", f'#include "test/{header}.h"\n')
    write("test/unit/c_test.c", "T_LONG(a)\n")
    suites("Units('unit', mentions='T_LONG')")
    assert sh("test/run --list") == "unit:b_test\nunit:c_test\n"


def test_a_server_that_ends_early_fails_its_stage():
    needs("root")
    host_tests("def test_a(): os.kill(os.getppid(), signal.SIGTERM); signal.pause()\n"
               "def test_b(): signal.pause()\n")
    suites("Hosts('host')")
    has(sh("test/run", 1), "0 passed, 1 failed")
    assert sh("test/run --resume --list") == "host:x.a\nhost:x.b\n"


def test_no_test_can_remove_the_cgroup_that_all_daemons_share():
    needs("root")
    host_tests("import glob\n"
               "def test_a():\n"
               "    shared = glob.glob('/sys/fs/cgroup/swarm') + glob.glob('/sys/fs/cgroup/*/swarm')\n"
               "    assert shared and all(os.system(f'rmdir {path}') for path in shared)\n")
    said = sh("echo $$; exec test/host/run")
    has(said, "1 passed")
    assert sh(f"ls -d /sys/fs/cgroup/swarm/* /sys/fs/cgroup/*/swarm/* | grep -e -{said.split()[0]}$", 1) == ""


def test_a_failed_check_shows_what_it_expected_and_what_it_got():
    needs("root")
    host_tests("from node import check\n"
               "def test_a():\n"
               "    queue = [1, 2]\n"
               "    check(queue.pop(0) == 1 or 1 / 0, 'the first')\n"
               "    check(queue and queue.pop(0) == 3, 'the second')\n")
    has(sh("test/host/run", 1), "the second\nexpected: queue and queue.pop(0) == 3\n",
        "got: queue.pop(0) = 2\n", "test_x.py\", line 6")


def test_the_tables_cover_each_folder_and_what_always_runs():
    needs("root")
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
    tests = [fn for name, fn in globals().items() if name.startswith("test_")
             and any(word in name for word in sys.argv[1:] or [""])]
    failed = skipped = 0
    for test in tests:
        with tempfile.TemporaryDirectory() as tree:
            os.chdir(tree)
            os.makedirs("test/host")
            os.mkdir("etc")
            shutil.copytree(REPO + "/test/harness", "test/harness")
            for path in COPIED:
                shutil.copy(f"{REPO}/{path}", path)
            try:
                test()
            except Skipped as why:
                skipped += 1
                print(f"skipped {test.__name__}: {why}")
            except AssertionError:
                failed += 1
                print(f"not ok {test.__name__}\n{traceback.format_exc()}")
    print(f"runners: {len(tests) - failed - skipped} passed, {failed} failed, {skipped} skipped")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
