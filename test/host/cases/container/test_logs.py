"""Container logs: rotation, following, filters, long lines, high rates,
several tasks."""
import calendar
import contextlib
import os
import re
import signal
import subprocess
import tempfile
import time

import archives
from cluster import Cluster
from data import IMAGE, load
from node import (SANITIZED, SWARM, Background, Failed, Node, check, check_in, long, real_timeouts,
                  wait_for)


def box(n):
    """Loads the image box:1, a shell."""
    n.swarm("image", "load", stdin=archives.old_save(
        [(["box:1"], [archives.shell()])]))
    return n


def script(n, name, text, *flags, image="box:1"):
    return n.create("--name", name, "--restart-condition", "none",
                    "--stop-grace-period", "1s", *flags, image, "sh", "-c",
                    text, wait=False)


def says(n, name, word):
    return wait_for(f"{name} says {word!r}", lambda: (
        lambda t: t if word in t else None)(n.logs(name)))


def ended(n, name):
    wait_for(f"{name} has ended", lambda: n.tasks(name) and all(
        t["Status"]["State"] in ("complete", "failed", "shutdown")
        for t in n.tasks(name)))


def follow(n, *words):
    return Background(n, "service", "logs", "--follow", *words)


def memory(n):
    for line in open(f"/proc/{n.process.pid}/status"):
        if line.startswith("VmHWM"):
            return int(line.split()[1])
    return 0


def log_files(n, task):
    where = os.path.join(n.root, "containers", task)
    return sorted(f for f in os.listdir(where) if "-json.log" in f)


def test_a_follow_goes_across_rotation():
    """A follower gets each line once and in order while log files are rotated.
    """
    with Node() as n:
        box(n.init())
        # 500 lines fill two of the three files. So each step waits until the
        # follower has read the previous one, since it may be slow on a busy
        # machine.
        script(n, "r", "echo ready; for step in 1 2 3 4; do "
               "while test ! -e /tmp/go.$step; do sleep 0.05; done; "
               "for i in $(seq $((step * 500 - 499)) $((step * 500))); do "
               "echo line $i; test $((i % 100)) = 0 && sleep 0.02; done; "
               "done; echo END; sleep 1000", "--log-driver", "json-file",
               "--log-opt", "max-size=20k", "--log-opt", "max-file=3",
               "--mount", f"type=bind,source={n.dir},target=/tmp")
        with follow(n, "--raw", "r") as f:
            f.says("ready")
            for step in range(1, 5):
                archives.write(os.path.join(n.dir, f"go.{step}"), b"")
                f.says(f"line {step * 500}\n")
            text = f.says("END")
            lines = [l for l in text.splitlines() if l.startswith("line ")]
            check(lines == [f"line {i}" for i in range(1, 2001)],
                  f"{len(lines)} lines, from {lines[:1]} to {lines[-1:]}")
        task = n.wait_running("r")[0]["ID"]
        files = log_files(n, task)
        check(len(files) == 3, files)
        where = os.path.join(n.root, "containers", task)
        check(all(os.path.getsize(os.path.join(where, f)) <= 21000
                  for f in files), "files are as small as asked")
        rest = n.logs("r").splitlines()
        check(rest[-1] == "END" and rest[:-1] == [
            f"line {i}" for i in range(2002 - len(rest), 2001)],
            f"the rest has no hole: {rest[:2]}")


def test_a_daemon_that_is_killed_loses_no_line():
    with Node() as n:
        box(n.init())
        script(n, "k", "i=0; while test $i -lt 300; do i=$((i+1)); "
               "echo line $i; sleep 0.005; done; echo END; sleep 1000")
        says(n, "k", "line 20\n")
        n.kill()
        time.sleep(0.3)
        n.start()
        with follow(n, "--raw", "k") as f:
            lines = f.says("END").splitlines()
        check(lines == [f"line {i}" for i in range(1, 301)] + ["END"],
              f"{len(lines)} lines: {lines[:2]} ... {lines[-2:]}")


def test_tail_since_until_timestamps_and_details():
    with Node() as n:
        box(n.init())
        # Each line is written only after the previous one was seen. Otherwise
        # a delayed supervisor could give both the same time.
        script(n, "f", "for i in one two three; do echo $i; while test ! -e "
               "/tmp/$i; do sleep 0.05; done; done; echo oops >&2; sleep 1000",
               "--label", "x=y", "--mount",
               f"type=bind,source={n.dir},target=/tmp")
        for word in ("one", "two", "three"):
            says(n, "f", word)
            time.sleep(1.1)
            archives.write(os.path.join(n.dir, word), b"")
        wait_for("it has said all", lambda: "oops" in n.swarm(
            "service", "logs", "--raw", "f", ok=None))
        stamped = n.swarm("service", "logs", "--raw", "--timestamps", "f")
        rows = dict(reversed(l.split(" ", 1)) for l in stamped.splitlines())
        check(all(re.fullmatch(
            r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{9}Z", v)
            for v in rows.values()), rows)
        since = n.swarm("service", "logs", "--raw", "--since", rows["two"],
                        "f")
        check(since.startswith("two\nthree\n"), since)
        a = n.ask("GET", "/services/f/logs?stdout=1&until=" + str(
            seconds(rows["two"]) - 0.5))
        check(b"one" in a.body and b"two" not in a.body, a.body)
        a = n.ask("GET", "/services/f/logs?stdout=1&stderr=0")
        check(b"oops" not in a.body and b"three" in a.body, a.body)
        a = n.ask("GET", "/services/f/logs?stderr=1")
        check(b"oops" in a.body and b"three" not in a.body, a.body)
        details = n.ask("GET", "/services/f/logs?stdout=1&details=1").body
        task = n.wait_running("f")[0]["ID"].encode()
        check(b"com.docker.swarm.task.id=" + task in details, details)
        check(n.ask("GET", "/services/f/logs").status == 400,
              "a stream has to be chosen")
        tail = n.ask("GET", "/services/f/logs?stdout=1&tail=3").body
        check(b"two" in tail and b"one" not in tail, tail)
        check(n.ask("GET", "/services/f/logs?stdout=1&tail=0").body == b"",
              "none")


def test_the_tail_of_a_growing_log_has_its_length():
    with Node() as n:
        box(n.init())
        script(n, "g", "while :; do seq 200; busybox usleep 2000; done")
        wait_for("it is long", lambda: n.logs("g").count("\n") > 20000)
        got = [n.swarm("service", "logs", "-n20000", "g").count("\n")
               for _ in range(5)]
        check(got == [20000] * 5, got)


def seconds(stamp):
    whole = stamp[:19]
    return calendar.timegm(time.strptime(whole, "%Y-%m-%dT%H:%M:%S")) + \
        float("0." + stamp[20:29])


def test_a_terminal_has_one_stream():
    with Node() as n:
        box(n.init())
        script(n, "t", "test -t 1 && echo tty; echo err >&2; sleep 1000",
               "--tty")
        text = says(n, "t", "err")
        check("tty\r\n" in text, repr(text))
        task = n.wait_running("t")[0]["ID"]
        a = n.ask("GET", f"/tasks/{task}/logs?stdout=1&stderr=1")
        check(a.body.startswith(b"tty\r\n"), a.body)
        check(a.headers["Content-Type"] ==
              "application/vnd.docker.raw-stream", a.headers["Content-Type"])
        n.swarm("service", "scale", "-d", "t=2")
        both = wait_for("both have written", lambda: (
            a := n.ask("GET", "/services/t/logs?stdout=1&stderr=1"),
            a if a.body.count(b"err\r\n") == 2 else None)[1])
        check(both.body.count(b"tty\r\n") == 2 and b"\0" not in both.body,
              both.body)


def test_long_and_partial_lines():
    """Logs keep lines longer than 16 KiB, lines without an end, empty lines
    and arbitrary bytes."""
    with Node() as n:
        box(n.init())
        script(n, "p", "printf partial; sleep 0.3; printf ' whole\\n'; "
               "busybox head -c 50000 /dev/zero | busybox tr '\\0' x; echo; "
               "echo; printf 'a\\000b\\377c\\n'; printf 'no end'")
        ended(n, "p")
        raw = subprocess.run([SWARM, "-H", "unix://" + n.sock, "service",
                              "logs", "--raw", "p"], capture_output=True,
                             check=True).stdout
        check(raw.startswith(b"partial whole\n" + b"x" * 50000 + b"\n\na\0b"),
              raw[:40] + b"..." + raw[-40:])
        check(raw.rstrip(b"\n").endswith(b"no end"), raw[-40:])


@long
def test_a_million_lines_are_all_there():
    """No line is lost at full speed, and the daemon needs no additional
    memory."""
    with Node() as n:
        box(n.init())
        count = 100000 if SANITIZED else 1000000
        script(n, "m", f"seq {count}; echo END", "--log-opt", "max-size=-1")
        ended(n, "m")
        before = memory(n)
        out = tempfile.TemporaryFile()
        subprocess.run([SWARM, "-H", "unix://" + n.sock, "service", "logs",
                        "--raw", "m"], stdout=out, check=True, timeout=60)
        out.seek(0)
        at = 0
        for at, line in enumerate(out, 1):
            if at <= count and int(line) != at:
                raise AssertionError(f"line {at} is {line}")
        check(at == count + 1, f"{at} lines")
        check(SANITIZED or memory(n) - before < 16 << 10,
              f"the daemon took {memory(n) - before} KiB")


def test_two_tasks_are_merged_by_time():
    with Node() as n:
        box(n.init())
        n.create("--name", "two", "--replicas", "2", "--stop-grace-period",
                 "1s", "box:1", "sh", "-c",
                 "for i in $(seq 20); do echo $i; sleep 0.03; done; echo END; "
                 "sleep 1000")
        wait_for("both are done", lambda: n.logs("two").count("END") == 2)
        lines = n.swarm("service", "logs", "--timestamps", "two").splitlines()
        stamps = [l.split()[0] for l in lines]
        check(stamps == sorted(stamps), "by time")
        check(len(lines) == 42, f"{len(lines)} lines")
        check({l.split("@")[0].split()[-1].rsplit(".", 1)[0] for l in lines} ==
              {"two.1", "two.2"}, lines[:2])


def test_what_is_followed_ends_or_goes_on():
    """Following a task's log ends with the task. Following a service's log
    continues with the next task."""
    with Node() as n:
        box(n.init())
        n.create("--name", "e", "--restart-delay", "0s", "--restart-condition",
                 "any", "--stop-grace-period", "1s", "--mount",
                 f"type=bind,source={n.dir},target=/tmp", "box:1", "sh", "-c",
                 "echo mine; while test ! -e /tmp/end; do sleep 0.05; done; "
                 "rm /tmp/end; echo bye")
        task = n.live("e")[0]["ID"]
        with follow(n, "--raw", task) as one, follow(n, "--raw", "e") as all_:
            one.says("mine")
            all_.says("mine")
            archives.write(os.path.join(n.dir, "end"), b"")
            wait_for("the task's follow ends", one.has_ended)
            check(one.text() == "mine\nbye\n", one.text())
            try:
                wait_for("the service's has the next task's line",
                         lambda: all_.text().count("mine") == 2)
            except Failed as e:
                raise Failed(f"{e}: {all_.text()!r}") from None
            check(not all_.has_ended(), "and continues")
        check_in("bye", n.swarm("service", "logs", "--raw", task))
        n.swarm("service", "rm", "e")
        wait_for("all is gone", lambda: not n.tasks())
        check_in("bye", n.swarm("service", "logs", "e"))
        check_in("no such task or service",
                 n.swarm("service", "logs", task, ok=False).lower())


def test_history_has_its_logs():
    with Node() as n:
        box(n.init())
        n.create("--name", "h", "--restart-delay", "0s",
                 "--restart-max-attempts", "2", "box:1", "sh", "-c",
                 "echo try {{.Task.ID}} $HOSTNAME; false", wait=False)
        wait_for("all have failed", lambda: len([
            t for t in n.tasks("h") if t["Status"]["State"] == "failed"]) == 3)
        check(n.logs("h").count("try") == 3, n.logs("h"))
        for t in n.tasks("h"):
            check_in("try", n.swarm("service", "logs", "--raw", t["ID"]))


@long
@real_timeouts
def test_following_goes_on_when_the_leader_dies():
    """Each line comes once, from tasks on other hosts than the leader. Lines
    that are written together have the same time."""
    with Cluster(managers=3) as c:
        leader, (a, b) = c.leader(), c.followers()
        for h in c.hosts:
            box(h)
        script(a, "ticks", "i=0; while :; do busybox seq $((i+1)) $((i+3)) | "
               "busybox sed 's/^/line /'; i=$((i+3)); "
               "busybox sleep 0.1 || sleep 1; done", "--constraint",
               f"node.hostname=={b.name}")
        with follow(a, "ticks", "--no-task-ids") as f:
            wait_for("it is followed", lambda: "line 20\n" in f.text())
            leader.power_off()
            wait_for("it continues", lambda: "line 450\n" in f.text())
            got = [int(line.rsplit(" ", 1)[1]) for line in
                   f.text().splitlines() if "line " in line]
        check(got[:450] == list(range(1, 451)), got)


@long
@real_timeouts
def test_dockers_client_follows_over_changes_of_leader():
    """On each manager, also for a terminal. First the leader is replaced while
    it is stopped, and returns; then the next one is killed."""
    def await_more(readers):
        for f in readers:
            goal = len(f.text().split()) + 90
            wait_for("it continues", lambda: f.has_ended() or
                     len(f.text().split()) > goal)
            check(f.text().split()[:goal] == [str(i + 1) for i in range(goal)],
                  f.text())

    with Cluster(managers=3, workers=1) as c, contextlib.ExitStack() as stack:
        load(c)
        leader, others = c.leader(), c.followers()
        for name, *flags in ("plain",), ("tty", "--tty"):
            script(leader, name, "i=0; while :; do busybox seq $((i+1)) "
                   "$((i+3)); i=$((i+3)); busybox usleep 50000; done", *flags,
                   "--no-resolve-image", "--constraint", "node.role==worker",
                   image=IMAGE)
        readers = {stack.enter_context(Background(
            h, "service", "logs", "-f", "--raw", name, program="docker")): h
            for h in (leader, *others) for name in ("plain", "tty")}
        await_more(readers)
        leader.process.send_signal(signal.SIGSTOP)
        try:
            await_more(f for f, h in readers.items() if h is not leader)
        finally:
            leader.process.send_signal(signal.SIGCONT)
        await_more(readers)
        leader = c.leader()
        leader.kill()
        await_more(f for f, h in readers.items() if h is not leader)
        leader.start()


@long
@real_timeouts
def test_a_large_log_is_complete_after_a_change_of_leader():
    """For a slow reader, and for a terminal's output. $LOG_MB is its size."""
    count = int(os.environ.get("LOG_MB", 20)) * 1000
    with Cluster(managers=3, workers=1) as c:
        load(c)
        for name, lines, *flags in ("loud", count), ("tty", 20000, "--tty"):
            c.hosts[0].create(
                "--name", name, "--no-resolve-image", "--stop-grace-period=0s",
                "--constraint", "node.role==worker", "--log-opt", "max-size=-1",
                "--env", "PAD=" + "x" * 990, *flags, IMAGE, "sh", "-c",
                f"busybox seq {lines} | busybox sed \"s/$/ $PAD/\"; sleep 1000")
            wait_for("all pending changes are written", lambda: c.hosts[0].swarm(
                "service", "logs", "--raw", "-n1", name).startswith(f"{lines} "),
                600)
            leader = c.leader()
            with subprocess.Popen(
                    [SWARM, "-H", c.followers()[0].host, "service", "logs",
                     "--raw", name], stdout=subprocess.PIPE) as reader:
                i = 0
                for i, line in enumerate(reader.stdout, 1):
                    if line.split() != [b"%d" % i, b"x" * 990]:
                        reader.kill()
                        check(False, (i, line))
                    if i % 500 == 0:
                        time.sleep(0.005)
                    if i == lines // 3:
                        leader.kill()
            check((i, reader.returncode) == (lines, 0), (i, reader.returncode))
            leader.start()
            c.wait_ready()
