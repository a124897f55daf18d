"""Logs have limits, and outlive their tasks for a while."""
import glob
import os
import subprocess
import time

import archives
from cluster import DiskCluster
from node import SANITIZED, SWARM, Node, check, check_in, long, real_timeouts, wait_for

BOX = "localhost/box:1"


def box(n):
    n.swarm("image", "load", stdin=archives.old_save(
        [([BOX], [archives.shell()])]))
    return n


def kept(n, service="*"):
    return glob.glob(os.path.join(n.root, "logs", service, "*.gz"))


def words(n, *args):
    return n.swarm("service", "logs", "--raw", *args).split()


def run_job(n, day, *flags):
    """Runs the job nightly, which says DAY1 and DAY2. Its earlier tasks go."""
    if n.ask("GET", "/services/nightly").status == 404:
        n.swarm("update", "--task-history-limit", "1")
        n.swarm("service", "create", "-q", "--name", "nightly", "--mode",
                "replicated-job", "-e", f"DAY={day}", *flags, BOX, "sh", "-c",
                "echo ${DAY}1; echo ${DAY}2")
    else:
        n.swarm("service", "update", "-q", "--env-add", f"DAY={day}", *flags,
                "nightly")


@long
def test_logs_are_limited_unless_somebody_says_otherwise():
    def sizes(name, *flags):
        n.swarm("service", "create", "-q", "--name", name, "--mode",
                "replicated-job", *flags, BOX, "busybox", "dd", "if=/dev/zero",
                "bs=1M", "count=8")  # a zero takes six bytes in the file
        task = n.tasks(name)[0]["ID"]
        return [os.path.getsize(f) for f in glob.glob(
            os.path.join(n.root, "containers", task, "*-json.log*"))]

    with Node() as n:
        box(n.init())
        got = sizes("plain")
        check(len(got) == 3 and 10e6 < max(got) <= 10 << 20, got)
        check_in(f"Logs 1 0 {sum(got) / 1e6:.4g}MB",
                 " ".join(n.swarm("df").split()))
        check_in("max-size=x is not",
                 n.swarm("update", "--log-opt", "max-size=x", ok=False))
        n.swarm("update", "--log-opt", "max-size=1m")
        got = sizes("inherits", "--log-opt", "tag=x")
        check(len(got) == 3 and max(got) <= 1 << 20, got)
        got = sizes("own", "--log-opt", "max-size=-1")
        check(len(got) == 1 and got[0] > 48e6, got)
        n.swarm("create", "--name", "one", BOX)
        check_in("max-size:1m", n.swarm(
            "inspect", "--format", "{{.HostConfig.LogConfig.Config}}", "one"))
        n.swarm("update", "--log-opt", "max-size=")
        check("max-size" not in n.ask("GET", "/swarm").body.decode(), "unset")


@real_timeouts
def test_earlier_runs_are_found_on_any_host_in_order():
    """Also through a follower, after a power cut, and without the service."""
    all_words = [day + k for day in "abcd" for k in "12"]
    with DiskCluster(managers=2, workers=1) as c:
        boss, other, worker = c.leader(), c.followers()[0], c.workers()[0]
        box(boss)
        run_job(boss, "a", "--constraint", "node.role==worker")
        run_job(boss, "b", "--constraint-rm", "node.role==worker",
                "--constraint-add", "node.role==manager")
        since = str(time.time())
        run_job(boss, "c", "--constraint-rm", "node.role==manager",
                "--constraint-add", "node.role==worker")
        run_job(boss, "d", "--constraint-rm", "node.role==worker",
                "--constraint-add", "node.role==manager")
        check(words(other, "nightly") == all_words, words(other, "nightly"))
        wait_for("they are kept", lambda: len(kept(worker)) == 2)
        worker.inside("sync", "-f", worker.root)  # a cut takes the last lines
        worker.power_off()
        worker.boot()
        c.wait_ready()
        wait_for("it has all", lambda: boss.swarm(
            "service", "logs", "--raw", "nightly", ok=None).split() == all_words)
        check(words(other, "--since", since, "nightly") == all_words[4:], "since")
        check(words(other, "--tail", "3", "nightly") == all_words[-3:], "tail")
        check_in(f"@{worker.name}    | a1\nnightly.1.",
                 other.swarm("service", "logs", "nightly"))
        check("a1" not in boss.docker("service", "logs", "nightly"), "as ever")
        with subprocess.Popen([SWARM, "-H", other.host, "service", "logs", "-f",
                               "--raw", "nightly"], text=True,
                              stdout=subprocess.PIPE) as follow:
            got = [follow.stdout.readline().strip() for _ in all_words]
            run_job(boss, "e", "--constraint-rm", "node.role==manager",
                    "--constraint-add", "node.role==worker")
            got += [follow.stdout.readline().strip() for _ in range(2)]
            boss.swarm("service", "rm", "nightly")
            got += follow.stdout.read().split()
        all_words += ["e1", "e2"]
        check(got == all_words, got)
        check(words(other, "-f", "nightly") == all_words, "without the service")
        check_in("no such task or service: never",
                 other.swarm("service", "logs", "never", ok=False))
        run_job(boss, "f")
        check(words(other, "nightly") == ["f1", "f2"], "a new one has its own")
        check(words(other, "--earlier", "nightly") == all_words + ["f1", "f2"],
              "with those of its name")
        worker.swarm("leave")
        wait_for("they leave with the node", lambda: not kept(worker))


def test_kept_logs_end_with_their_week_and_give_way_to_a_full_disk():
    n = Node()
    os.makedirs(n.root)
    n.command(["mount", "-t", "tmpfs", "-o", "size=64m", "none", n.root])
    with n:
        box(n.init())
        for count, day in enumerate("abc"):
            run_job(n, day)
            wait_for("it is kept", lambda k=count: len(kept(n)) == k)
        oldest = min(kept(n), key=os.path.getmtime)
        os.utime(oldest, (0, time.time() - 7 * 86400 - 60))
        n.stop()
        n.start()
        wait_for("it has expired", lambda: len(kept(n)) == 1)
        check(words(n, "nightly") == ["b1", "b2", "c1", "c2"], "the others")
        disk = os.statvfs(n.root)
        with open(os.path.join(n.root, "ballast"), "wb") as f:
            f.write(bytes(disk.f_bavail * disk.f_frsize - (3 << 20)))
        wait_for("it gave way", lambda: "deleted 4.096kB of logs" in n.log())
        check(words(n, "nightly") == ["c1", "c2"], "that of the last run")


def test_a_failed_task_has_its_last_lines_but_not_in_public():
    with Node() as n:
        box(n.init())
        n.create("--name", "bad", "--restart-condition", "none", BOX, "sh",
                 "-c", "seq 20; echo pass$((6 * 7)) >&2; exit 3", wait=False)
        lines = wait_for("it failed", lambda: n.tasks("bad") and n.tasks(
            "bad")[0]["Status"].get("LastLines"))
        check(len(lines) == 10 and "pass42" in lines, lines)
        for path in ("/swarm/overview", "/metrics", "/events?since=1&until=" +
                     str(int(time.time()) + 1)):
            a = n.ask("GET", path)
            check(a.status == 200 and b"pass42" not in a.body, (path, a.body))


@long
def test_ten_thousand_earlier_runs_are_read_with_little_memory():
    with Node() as n:
        box(n.init())
        run_job(n, "a")
        run_job(n, "b")
        one = wait_for("it is kept", lambda: kept(n))[0]
        name = os.path.basename(one).split(".")
        for i in range(10000):
            name[2] = f"{i:025}"
            os.link(one, os.path.join(os.path.dirname(one), ".".join(name)))
        said = n.swarm("service", "logs", "nightly").splitlines()
        check(len(said) == 20004 and said[-1].endswith("b2"), len(said))
        with open(f"/proc/{n.process.pid}/status") as f:
            peak = int(f.read().split("VmHWM:")[1].split()[0])
        check(SANITIZED or peak < 30000, f"{peak} kB")
