"""What survives when the daemon, a shim or a container is killed."""
import fcntl
import os
import random
import signal

from node import Node, alone, check, check_in, processes, seed, soak, wait_for


def pids(n, service):
    return {t["ID"]: t["Status"]["ContainerStatus"]["PID"]
            for t in n.live(service)}


def test_containers_outlive_the_daemon():
    """After kill -9 and a restart of the daemon, the containers have the same
    PIDs and logs."""
    with Node() as n:
        n.init()
        n.create("--name", "w", "--replicas", "3", "swarm/whoami")
        before = pids(n, "w")
        logs = wait_for("all have said that they listen", lambda: (
            lambda l: l if l.count("listens on port") == 3 else None)(
                n.logs("w")))
        n.kill()
        for pid in before.values():
            os.kill(pid, 0)
        n.start()
        n.wait_running("w", 3)
        check(pids(n, "w") == before, "other pids after the restart")
        check(sorted(n.logs("w").splitlines()) == sorted(logs.splitlines()),
              "logs differ")


def test_an_exit_while_the_daemon_was_away_is_known():
    with Node() as n:
        n.init()
        n.create("--name", "w", "--restart-condition", "none", "swarm/whoami")
        task, pid = list(pids(n, "w").items())[0]
        n.kill()
        os.kill(pid, signal.SIGKILL)
        wait_for("the container is gone", lambda: not os.path.exists(
            f"/proc/{pid}"))
        n.start()
        state = wait_for("the end is known", lambda: [
            t["Status"] for t in n.tasks("w")
            if t["ID"] == task and t["Status"]["State"] == "failed"])[0]
        check(state["ContainerStatus"]["ExitCode"] == 137, state)


def test_what_was_acknowledged_is_there_after_kill_9():
    """No acknowledged write is lost, in many rounds of creating services,
    killing the daemon and starting it again."""
    with Node() as n:
        n.init()
        known = set()
        for i in range(8):
            for j in range(1 + i * 5 % 6):
                name = f"s{i}x{j}"
                n.swarm("service", "create", "--detach", "--replicas", "0",
                        "--name", name, "swarm/whoami")
                known.add(name)
            n.kill()
            n.start()
            names = {s["Spec"]["Name"]
                     for s in n.ask("GET", "/services").json()}
            check(known == names, f"lost {known - names}, extra {names - known}")


def test_a_killed_container_is_replaced():
    with Node() as n:
        n.init()
        n.create("--name", "w", "--restart-delay", "0s", "swarm/whoami")
        task, pid = list(pids(n, "w").items())[0]
        os.kill(pid, signal.SIGKILL)
        wait_for("another task runs", lambda: [
            t for t in n.live("w") if t["ID"] != task])
        check_in("non-zero exit (137)",
                 n.swarm("service", "ps", "--no-trunc", "w"))


def test_a_killed_supervisor_is_replaced_with_its_container():
    with Node() as n:
        n.init()
        n.create("--name", "w", "--restart-delay", "0s", "swarm/whoami")
        task, pid = list(pids(n, "w").items())[0]
        for shim in processes(f"{n.run}/tasks/{task}"):
            os.kill(shim, signal.SIGKILL)
        wait_for("another task runs", lambda: [
            t for t in n.live("w") if t["ID"] != task])
        wait_for("the old container is gone",
                 lambda: not os.path.exists(f"/proc/{pid}"))


def takes(lock):
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def test_a_killed_cleaner_is_followed_by_another():
    """If the process that cleans up after a killed supervisor is killed, too,
    another one is started. Here it has to wait for a lock, so that the test
    can kill it."""
    with Node() as n:
        n.init()
        n.create("--name", "w", "--restart-delay", "0s", "swarm/whoami")
        task, pid = list(pids(n, "w").items())[0]
        where = f"{n.run}/tasks/{task}"
        with open(f"{where}/lock") as lock:
            n.process.send_signal(signal.SIGSTOP)
            try:
                for shim in processes(where):
                    os.kill(shim, signal.SIGKILL)
                wait_for("the lock is ours", lambda: takes(lock))
            finally:
                n.process.send_signal(signal.SIGCONT)
            os.kill(wait_for("it waits", lambda: [
                p for p in processes(where)
                if b"--cleanup" in command_line(p)])[0], signal.SIGKILL)
        wait_for("another task runs", lambda: [
            t for t in n.live("w") if t["ID"] != task])
        wait_for("the old container is gone",
                 lambda: not os.path.exists(f"/proc/{pid}"))
        n.swarm("service", "rm", "w")
        wait_for("all is gone", lambda: not n.tasks())


def test_a_second_daemon_is_refused_with_the_pid_of_the_first():
    with Node() as n:
        out = n.command([os.environ.get("SWARM") or "./swarm", "daemon",
                         "--root", n.root, "--run", n.run + "2"], ok=False)
        check_in(str(n.process.pid), out)


@alone
def test_leave_leaves_nothing():
    with Node() as n:
        empty = None
        for _ in range(2):
            n.init()
            n.create("--name", "w", "--replicas", "3", "--publish",
                     "target=80,mode=host", "swarm/whoami")
            n.swarm("leave", "--force")
            left = wait_for("all is gone", lambda: (
                lambda c: c if not c["processes"] and not c["mounts"] and
                not c["veths"] and not c["files"] else None)(n.counts()))
            check(empty is None or left == empty, (left, empty))
            empty = left
            check_in("inactive", n.swarm("info"))


def test_leave_does_not_wait_for_what_cannot_be_removed():
    """The removal is tried once more and then left to the next daemon."""
    with Node() as n:
        n.init()
        n.create("--name", "w", "swarm/whoami")
        files = f"{n.root}/containers/{n.tasks('w')[0]['ID']}"
        os.mkdir(f"{files}/busy")
        n.command(["mount", "-t", "tmpfs", "none", f"{files}/busy"])
        n.swarm("leave", "--force")
        check(os.path.exists(files), "it cannot be gone")
        n.command(["umount", f"{files}/busy"])
        n.stop()
        n.start()
        wait_for("all is gone", lambda: not n.counts()["files"])


def command_line(pid):
    try:
        with open(f"/proc/{pid}/cmdline", "rb") as f:
            return f.read()
    except OSError:
        return b""


def command_lines(word):
    """Returns the command lines of running processes, to report a failure."""
    lines = []
    for pid in processes(word):
        line = command_line(pid).replace(b"\0", b" ").decode(errors="replace")
        with open(f"/proc/{pid}/stack", errors="replace") as f:
            lines.append(f"{pid}: {line}: {f.read().splitlines()[:3]}")
    return lines


def looks_for_leaks(pid):
    """Returns true for the process that a sanitizer starts at exit to search
    for leaks. If it is killed, the program never ends."""
    try:
        with open(f"/proc/{pid}/stat") as f:
            parent = f.read().rsplit(")", 1)[1].split()[1]
    except OSError:
        return False
    return command_line(pid) == command_line(parent)


def one_operation(n, rnd, i):
    """Performs a random operation of a user, or a random fault."""
    name = f"r{rnd.randint(0, 3)}"
    what = rnd.randint(0, 9)
    if what <= 2:
        n.swarm("service", "create", "--detach", "--name", name, "--replicas",
                str(rnd.randint(0, 3)), "--restart-delay", "0s",
                "swarm/whoami", ok=None)
    elif what == 3:
        n.swarm("service", "scale", "--detach", f"{name}={rnd.randint(0, 4)}",
                ok=None)
    elif what == 4:
        n.swarm("service", "update", "--detach", "--env-add", f"I={i}", name,
                ok=None)
    elif what == 5:
        n.swarm("service", "rm", name, ok=None)
    elif what == 6:
        n.kill()
        n.start()
    else:
        word = n.run + "/tasks/" if what == 7 else None
        victims = processes(word) if word else [
            t["Status"].get("ContainerStatus", {}).get("PID", 0)
            for t in n.tasks()]
        victims = [v for v in victims if v and not looks_for_leaks(v)]
        if victims:
            try:
                os.kill(rnd.choice(victims), signal.SIGKILL)
            except ProcessLookupError:
                pass


@alone
@soak
def test_nothing_is_left_after_200_random_operations():
    """No process, file or other object is left, with kill -9 of daemon, shims
    and containers among the operations."""
    rnd = random.Random(seed())
    with Node() as n:
        n.init()
        n.create("--name", "keep", "swarm/whoami")
        before = n.counts()
        for i in range(200):
            one_operation(n, rnd, i)
        for s in n.ask("GET", "/services").json():
            if s["Spec"]["Name"] != "keep":
                n.swarm("service", "rm", s["ID"])
        n.wait_running("keep", 1)
        wait_for("only keep's tasks are left", lambda: all(
            t["Spec"] and t["Status"]["State"] and
            t["ServiceID"] == n.tasks("keep")[0]["ServiceID"]
            for t in n.tasks()))
        history = len(n.tasks("keep")) - 1

        def same():
            now = n.counts()
            return now if all(now[k] <= before[k] for k in (
                "processes", "mounts", "veths", "nft lines")) else None
        try:
            wait_for("the counts are as before", same)
        except Exception:
            raise AssertionError(f"before {before}, after "
                                 f"{n.counts()}, history {history}, "
                                 f"{command_lines(n.dir)}") from None
