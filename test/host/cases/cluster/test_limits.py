"""Resources that containers inherit, and the daemon's own limits."""
import contextlib
import os
import shutil
import signal
import time

from node import DEADLINE, SANITIZED, Gone, Node, Skipped, check, long, processes, wait_for


def of_process(pid, name, word):
    with open(f"/proc/{pid}/{name}") as f:
        return [line for line in f if line.startswith(word)][0].split()


def limited(text, runtime=None):
    n = Node(runtime=runtime, cgroup="v1" if runtime else None)
    n.wrap = ["sh", "-c", text + ' exec "$@"', "sh"] + n.wrap
    return n


def zombies_of(parent):
    found = 0
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat") as f:
                state, ppid = f.read().rsplit(")", 1)[1].split()[:2]
        except OSError:
            continue
        found += state == "Z" and int(ppid) == parent
    return found


def test_containers_inherit_no_descriptors():
    """A container has only descriptors 0 to 2 and those that it opened itself.
    """
    with Node() as n:
        n.init()
        n.create("--name", "w", "swarm/whoami")
        # Before that, it may still be runc, which has other files open.
        wait_for("it listens", lambda: "listens" in n.logs("w"))
        pid = n.live("w")[0]["Status"]["ContainerStatus"]["PID"]
        links = [os.readlink(f"/proc/{pid}/fd/{fd}")
                 for fd in sorted(os.listdir(f"/proc/{pid}/fd"), key=int)]
        check(links[0] == "/dev/null", links)
        check(all(l.startswith("pipe:") for l in links[1:3]), links)
        check(len(links) <= 5 and not any(n.dir in l for l in links), links)


def test_a_container_may_open_many_files():
    """Also if the daemon began with a low soft limit, as in a user's shell. Uses
    crun, since some builds of runc raise the limit themselves."""
    crun = shutil.which("crun")
    if crun is None:
        raise Skipped("programs", "crun is not installed")
    with limited("ulimit -Sn 256; ulimit -Hn 4096;", crun) as n:
        n.init()
        n.create("--name", "w", "swarm/whoami")
        pid = n.live("w")[0]["Status"]["ContainerStatus"]["PID"]
        daemon = of_process(n.process.pid, "limits", "Max open files")
        check(daemon[3:5] == ["4096", "4096"], daemon)
        task = of_process(pid, "limits", "Max open files")
        check(task[3:5] == ["4096", "4096"], task)


def test_tasks_wait_for_descriptors():
    """Tasks for which the daemon has too few descriptors report that, and
    start when others have ended. Removing them all succeeds."""
    with limited("ulimit -n 160;") as n:
        n.init()
        n.create("--name", "b", "--replicas", "30", "swarm/whoami",
                 wait=False)
        wait_for("some wait, and know why", lambda: [
            t for t in n.tasks("b") if t["Status"]["State"] == "preparing" and
            "may open only 160 files" in t["Status"].get("Err", "")])
        wait_for("others run", lambda: len(n.live("b")) >= 5)
        n.swarm("service", "scale", "--detach", "b=2")
        n.create("--name", "c", "swarm/whoami")
        n.swarm("service", "rm", "b", "c")
        wait_for("no task is left", lambda: not n.tasks())
        wait_for("no file is left", lambda: n.counts()["files"] == 0)
        wait_for("all children are reaped",
                 lambda: zombies_of(n.process.pid) == 0)


def test_the_daemon_ends_at_once():
    """SIGTERM ends the daemon at once, even while tasks start and a client
    follows logs."""
    with Node() as n:
        n.init()
        n.create("--name", "b", "--replicas", "20", "swarm/whoami",
                 wait=False)
        n.process.send_signal(signal.SIGTERM)
        check(n.process.wait(DEADLINE) == 0, "exit code")
        n.start()
        n.wait_running("b", 20)


def kb(pid, word):
    return int(of_process(pid, "smaps_rollup", word)[1])


@contextlib.contextmanager
def fifty_tasks():
    if SANITIZED:
        raise Skipped("no-sanitizer", "sanitizers take more")
    with Node() as n:
        n.init()
        n.create("--replicas", "50", "swarm/whoami")
        yield n


def test_one_node_stays_small():
    """Without other nodes, the daemon has at most five threads (the loop, the
    store, the one that signed certificates, and with tasks the networks and
    their DNS) and none for links. With 50 tasks it has less than 4 MB, and the
    supervisors have given back what they need only to start."""
    with fifty_tasks() as n:
        pid = n.process.pid

        def is_small():
            # Rss would depend on the page cache: if that has the program in
            # pieces of 2 MB, all its processes map those whole.
            whole, own = kb(pid, "Pss:"), kb(pid, "Anonymous:")
            if whole >= 2700 or own >= 2000:
                raise Gone(f"it has {whole} kB, of which {own} are anonymous")
            return True
        wait_for("what a burst took is given back", is_small, 30)
        shims = [kb(shim, "Anonymous:")
                 for shim in processes(f"\0shim\0{n.dir}/")]
        check(len(shims) == 50 and sum(shims) < 50 * 140, shims)
        threads = os.listdir(f"/proc/{pid}/task")
        check(len(threads) <= 5, threads)


@long
def test_the_timers_of_an_idle_daemon_map_little_code():
    """Takes the peak between trims, which a wait for a low value would miss."""
    with fifty_tasks() as n:
        time.sleep(15)
        peak = 0
        for _ in range(35):
            peak = max(peak, kb(n.process.pid, "Pss:"))
            time.sleep(1)
        check(peak < 3200, f"it has had {peak} kB: run make idle-code")


@long
def test_a_write_each_second_does_not_keep_the_daemon_large():
    """A task that keeps failing causes such writes."""
    with fifty_tasks() as n:
        me = n.swarm("node", "ls", "--quiet").strip()
        sizes = []
        for second in range(30):
            n.swarm("node", "update", "--label-add", f"second={second}", me)
            for _ in range(20):
                time.sleep(0.05)
                sizes.append(kb(n.process.pid, "Pss:"))
        check(min(sizes) < 3200, f"it has always had {min(sizes)} kB or more")
