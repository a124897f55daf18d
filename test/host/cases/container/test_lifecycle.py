"""The life-cycle of tasks: restarts, stops, update order, states, history,
volumes, health."""
import json
import os
import signal
import socket
import threading
import time

import archives
from node import (CGROUP, DEADLINE, SWARM, Node, check, check_in, in_time,
                  processes, timed, wait_for)

ORDER = ["new", "pending", "assigned", "accepted", "preparing", "ready",
         "starting", "running", "complete", "shutdown", "failed", "rejected",
         "remove", "orphaned"]
FAST = ("--restart-delay", "0s", "--stop-grace-period", "1s")
# A shell as process 1 reacts to SIGTERM only if it sets a trap.
SLEEP = "trap 'exit 0' TERM; while :; do sleep 0.05; done"


class Box(Node):
    """A node with the image box:1, a shell. Containers see the test's
    directory as /host."""

    def __enter__(self):
        super().__enter__()
        self.init()
        self.swarm("image", "load", stdin=archives.old_save(
            [(["box:1"], [archives.shell()])]))
        return self

    def sh(self, name, script, *flags, wait=False):
        return self.create("--name", name, "--mount",
                           f"type=bind,source={self.dir},target=/host", *flags,
                           "box:1", "sh", "-c", script, wait=wait)

    def states(self, name):
        return sorted(t["Status"]["State"] for t in self.tasks(name))

    def spec(self, name):
        s = self.ask("GET", f"/services/{name}").json()
        return s["ID"], s["Version"]["Index"], s["Spec"]


def stays(n, name, states, seconds=0.6):
    """Waits for these states and checks that they stay for a while."""
    wait_for(f"{name} is {states}", lambda: n.states(name) == sorted(states))
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        check(n.states(name) == sorted(states), n.states(name))
        time.sleep(0.05)


def test_the_restart_condition_decides():
    with Box() as n:
        n.sh("none-bad", "exit 3", "--restart-condition", "none", *FAST)
        n.sh("none-good", "exit 0", "--restart-condition", "none", *FAST)
        n.sh("fail-good", "exit 0", "--restart-condition", "on-failure", *FAST)
        n.sh("fail-bad", "exit 3", "--restart-condition", "on-failure",
             "--restart-max-attempts", "1", *FAST)
        n.sh("any-good", "exit 0", "--restart-condition", "any",
             "--restart-max-attempts", "2", *FAST)
        stays(n, "none-bad", ["failed"])
        stays(n, "none-good", ["complete"], 0.1)
        stays(n, "fail-good", ["complete"], 0.1)
        stays(n, "fail-bad", ["failed"] * 2, 0.1)
        stays(n, "any-good", ["complete"] * 3, 0.1)
        check_in("non-zero exit (3)", n.swarm("service", "ps", "--no-trunc",
                                              "none-bad"))


def test_attempts_are_counted_in_their_window():
    """With one attempt per 300 ms, a task that lives longer is restarted
    without end."""
    with Box() as n:
        n.sh("w", "sleep 0.4; exit 1", "--restart-max-attempts", "1",
             "--restart-window", "300ms", *FAST)
        seen = set()
        wait_for("it keeps restarting", lambda: seen.update(
            t["ID"] for t in n.tasks("w")) or len(seen) >= 4)
        check(len(n.tasks("w")) <= 3, "history: the attempts, and one")
        n.swarm("service", "rm", "w")


def test_the_delay_is_waited_for():
    with Box() as n:
        n.sh("d", "exit 1", "--restart-max-attempts", "1", "--restart-delay",
             "6s", "--stop-grace-period", "1s")
        wait_for("both have failed", lambda: n.states("d") == ["failed"] * 2)
        at = sorted(stamp(t["Status"]["Timestamp"]) for t in n.tasks("d"))
        check(at[1] - at[0] >= 6, at)  # the default delay is 5 s


def stamp(text):
    whole = time.mktime(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S"))
    return whole + float("0." + (text[20:].rstrip("Z") or "0"))


@timed
def test_the_stop_signal_and_the_grace():
    """A container gets the requested stop signal, or SIGTERM, and SIGKILL
    after the grace period."""
    with Box() as n:
        usr = n.sh("usr", "trap 'echo USR1 > /host/usr; exit 0' USR1; "
                   "echo up; while :; do sleep 0.05; done", "--stop-signal",
                   "SIGUSR1", "--stop-grace-period", "20s", wait=True)
        n.sh("deaf", "trap '' TERM; echo up; while :; do sleep 0.05; done",
             "--stop-grace-period", "1s", wait=True)
        for name in ("usr", "deaf"):
            wait_for("it listens", lambda name=name: "up" in n.logs(name))
        began = time.monotonic()
        n.swarm("service", "rm", "usr", "deaf")
        wait_for("it got it", lambda: os.path.exists(n.dir + "/usr"))
        wait_for("it is gone", lambda: usr not in {
            t["ServiceID"] for t in n.tasks()})
        # the time it takes without a grace period
        quick = time.monotonic() - began
        wait_for("both are gone", lambda: not n.tasks())
        took = time.monotonic() - began
        check(took >= 0.9 and in_time(took - quick, 9), f"{took} s, {quick} s")


class Sampled:
    """Calls fn() repeatedly in a thread and collects the results in seen."""

    def __init__(self, fn):
        self.fn, self.seen, self.on, self.error = fn, [], True, None
        self.thread = threading.Thread(target=self.run)

    def run(self):
        try:
            while self.on:
                self.seen.append(self.fn())
                time.sleep(0.005)
        except Exception as e:  # pylint: disable=broad-except
            self.error = e

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *why):
        self.on = False
        self.thread.join()
        if self.error and why[0] is None:
            raise self.error


def replaced(n, name, old, count):
    wait_for(f"{name} is replaced", lambda: len(
        {t["ID"] for t in n.live(name)} - old) == count and
        len(n.live(name)) == count)


def update_counts(n, name, *flags):
    """Returns the minimal and maximal number of running tasks during the
    update, and the maximal number of those that were not being stopped."""
    old = {t["ID"] for t in n.live(name)}

    def sample():
        ran = [t for t in n.tasks(name) if t["Status"]["State"] == "running"]
        return len(ran), sum(t["DesiredState"] == "running" for t in ran)
    with Sampled(sample) as s:
        n.swarm("service", "update", "--detach", "--force", *flags, name)
        replaced(n, name, old, len(old))
        wait_for("the old ones have ended", lambda: sum(
            t["Status"]["State"] == "running"
            for t in n.tasks(name)) == len(old))
    ran, wanted = zip(*s.seen)
    return min(ran), max(ran), max(wanted)


def test_order_and_parallelism_of_an_update():
    with Box() as n:
        n.sh("u", SLEEP, "--replicas", "4", *FAST, wait=True)
        got = update_counts(n, "u", "--update-order", "stop-first",
                            "--update-parallelism", "1")
        check(got[0] >= 3 and got[1] <= 4, got)
        # Two tasks may still be stopping when the next two have started.
        got = update_counts(n, "u", "--update-order", "start-first",
                            "--update-parallelism", "2")
        check(got[0] >= 4 and got[2] <= 6, got)
        got = update_counts(n, "u", "--update-order", "stop-first",
                            "--update-parallelism", "0")
        check(got[1] <= 4, got)
        began = time.monotonic()
        update_counts(n, "u", "--update-parallelism", "2", "--update-delay",
                      "700ms")
        check(time.monotonic() - began >= 0.7, "the delay was waited for")


def test_history_has_its_limit():
    """At most five tasks of a slot are kept, including the running one, as
    configured for the cluster."""
    with Box() as n:
        n.sh("h", SLEEP, *FAST, wait=True)
        for _ in range(7):
            old = {t["ID"] for t in n.live("h")}
            n.swarm("service", "update", "--detach", "--force", "h")
            replaced(n, "h", old, 1)
        wait_for("old ones are gone", lambda: len(n.tasks("h")) <= 5)
        check(len(n.tasks("h")) == 5, n.states("h"))
        kept = {t["ID"] for t in n.tasks("h")}
        wait_for("their directories too", lambda: set(os.listdir(
            os.path.join(n.root, "containers"))) <= kept)


def test_states_only_grow():
    with Box() as n:
        with Sampled(lambda: {t["ID"]: t["Status"]["State"]
                              for t in n.tasks()}) as s:
            n.sh("g", SLEEP, "--replicas", "3", *FAST, wait=True)
            n.sh("f", "exit 1", "--restart-max-attempts", "2", *FAST)
            n.swarm("service", "update", "--detach", "--force", "g")
            wait_for("f has failed", lambda: n.states("f") == ["failed"] * 3)
            n.swarm("service", "rm", "g")
            wait_for("g is gone", lambda: {
                t["ServiceID"] for t in n.tasks()} == {n.spec("f")[0]})
        at = {}
        for seen in s.seen:
            for task, state in seen.items():
                now = ORDER.index(state)
                check(now >= at.get(task, 0),
                      f"{ORDER[at.get(task, 0)]} became {state}")
                at[task] = now


def test_containers_show_how_much_they_wrote():
    """In "ps -s", "df" and "df -v", in inspect, and to Docker's client."""
    with Box() as n:
        n.sh("fat", "head -c 3000 /dev/zero >/x; mkdir /d; "
             "head -c 2000 /dev/zero >/d/y; " + SLEEP, wait=True)
        wait_for("it has written", lambda: n.swarm(
            "ps", "--format", "{{.Size}}").startswith("5kB (virtual "))
        check_in("SIZE", n.swarm("ps", "-s").splitlines()[0])
        check_in("5kB (virtual ", n.swarm("ps", "-s"))
        one = n.ask("GET", "/containers/json?size=1").json()[0]
        check(one["SizeRw"] == 5000 and one["SizeRootFs"] > 5000, one)
        whole = n.ask("GET", f"/containers/{one['Id']}/json?size=1").json()
        check(whole["SizeRootFs"] == one["SizeRootFs"], whole)
        check(n.swarm("inspect", "-s", "-f", "{{.SizeRw}}", one["Id"]) ==
              "5000\n", "inspect -s")
        check("SizeRw" not in n.ask("GET", "/containers/json").json()[0],
              "nobody asked")
        df = n.ask("GET", "/system/df").json()["Containers"]
        check([(c["SizeRw"], c["Command"][:2]) for c in df] == [(5000, "sh")],
              df)
        check_in("5kB", n.swarm("df"))
        each = n.swarm("df", "-v")
        for words in "Images space usage:", "fat.1.", "  5kB  ", "box", \
                "Local Volumes space usage:":
            check_in(words, each)
        check_in("cannot be used together",
                 n.swarm("df", "-v", "--format", "json", ok=False))


def test_volumes_stay_and_come_back():
    """A named volume outlives its service, an anonymous one does not."""
    with Box() as n:
        n.sh("v", "echo kept >> /data/x; touch /anon/y; cat /data/x; " + SLEEP,
             "--mount", "source=data,target=/data", "--mount",
             "type=volume,target=/anon", *FAST, wait=True)
        wait_for("it wrote", lambda: "kept" in n.logs("v"))
        volumes = os.path.join(n.root, "volumes")
        check("data" in os.listdir(volumes), os.listdir(volumes))
        found = [f for _, _, files in os.walk(n.root) for f in files]
        check("y" in found, "the one without a name is somewhere")
        n.swarm("service", "rm", "v")
        wait_for("it is gone", lambda: not n.tasks())
        wait_for("the one without a name, too",
                 lambda: os.listdir(volumes) == ["data"] and "y" not in
                 [f for _, _, files in os.walk(n.root) for f in files])
        n.sh("v", "cat /data/x; echo END; " + SLEEP, "--mount",
             "source=data,target=/data", *FAST, wait=True)
        wait_for("it is still there", lambda: n.logs("v") == "kept\nEND\n")
        check(n.swarm("volume", "ls", "-q") == "data\n", "it is listed")
        check_in("in use - [v.1.", n.swarm("volume", "rm", "data", ok=False))
        df = {row["Type"]: row for row in map(json.loads, n.swarm(
            "df", "--format", "json").splitlines())}
        check(df["Local Volumes"]["Size"] == "5B" and
              df["Local Volumes"]["Active"] == "1" and
              df["Containers"]["Active"] == "1" and
              int(df["Images"]["TotalCount"]) > 1, df)
        part = json.loads(n.ask("GET", "/system/df?type=volume&type="
                                "build-cache").body)
        check(len(part["Volumes"]) == 1 and part["BuildCache"] == [] and
              part["Images"] is None and part["Containers"] is None, part)
        check(n.ask("GET", "/system/df?type=x").status == 400, "no type x")
        n.swarm("service", "rm", "v")
        wait_for("its container is gone, and then the volume",
                 lambda: n.swarm("volume", "rm", "data", ok=None) == "data\n")
        check(n.swarm("volume", "ls", "-q") == "", "it is removed")


def test_health_goes_up_and_down():
    """A task's health goes from starting to healthy and unhealthy. Then the
    task fails and is replaced."""
    with Box() as n:
        # As in Docker, a container that exits with 0 is complete, whatever
        # ended it.
        n.sh("c", SLEEP.replace("0'", "9'"),
             "--health-cmd",
             "test -e /host/ok || { echo disk is full; exit 1; }",
             "--health-interval", "100ms",
             "--health-retries", "3", "--health-start-period", "20s",
             "--health-start-interval", "100ms",
             "--restart-max-attempts", "1", *FAST)
        wait_for("it is starting", lambda: n.states("c") == ["starting"])
        ok = archives.write(os.path.join(n.dir, "ok"), b"")
        n.wait_running("c")
        first = n.live("c")[0]["ID"]
        os.unlink(ok)
        wait_for("it failed", lambda: [
            t for t in n.tasks("c") if t["ID"] == first and
            t["Status"]["State"] == "failed"])
        check_in("unhealthy: disk is full", json.dumps(n.tasks("c")))
        wait_for("another starts", lambda: [
            t for t in n.tasks("c") if t["ID"] != first and
            t["Status"]["State"] == "starting"])
        archives.write(ok, b"")
        n.wait_running("c")


def test_a_shutdown_stops_each_task_with_its_signal_and_time():
    """When the host shuts down, the daemon ends first, so that it restarts no
    tasks. Then each container ends with its own stop signal and grace period.
    Nothing happens unless systemd reports a shutdown."""
    with Box() as n:
        n.sh("db", "trap 'echo saved; exit 0' USR1; echo up; "
             "while :; do sleep 0.2; done", "--stop-signal", "USR1",
             "--restart-condition", "on-failure", wait=True)
        n.sh("deaf", "trap '' TERM; while :; do sleep 0.2; done", *FAST,
             wait=True)
        wait_for("the trap is set", lambda: "up" in n.logs("db"))
        down = [SWARM, "host-down", "--run", n.run]
        n.command([*down, "--if-stopping"])
        check(n.process.poll() is None, "the daemon exited")
        check(len(n.live("db")) == 1, "a task ended")
        n.command(down)
        check(n.process.wait(DEADLINE) == 0, "exit code")
        # The supervisors end shortly after they have closed their sockets,
        # which host-down waits for.
        wait_for("the supervisors ended", lambda: not processes(n.dir))
        n.start()
        wait_for("the one that ended well is complete",
                 lambda: n.states("db") == ["complete"])
        check(n.logs("db") == "up\nsaved\n", n.logs("db"))
        n.wait_running("deaf")


def test_host_clean_removes_what_only_a_reboot_would():
    """After host-down it removes the networks and the run directory, and ends
    the relay, even one that would not end on its own. The next daemon then
    finds the host as after a reboot, and runs the services."""
    with Box() as n:
        n.swarm("network", "create", "-d", "overlay", "back")
        n.sh("db", SLEEP, "--network", "back", "--publish", "8097:80", *FAST,
             wait=True)
        clean = [SWARM, "host-clean", "--run", n.run]
        check_in("host-down", n.command(clean, ok=False))
        check(len(n.live("db")) == 1, "a task ended")
        tasks = {t["ID"] for t in n.tasks()}
        wait_for("the relay listens", lambda: ":8097 " in n.command(
            ["ss", "-6Hltn"]))
        for pid in processes(f"{n.run}/relay"):
            os.kill(pid, signal.SIGSTOP)
        n.command([SWARM, "host-down", "--run", n.run])
        check(n.process.wait(DEADLINE) == 0, "exit code")
        n.command(clean)
        check(not os.path.exists(n.run), "the run directory is there")
        left = n.counts()
        # Other tests make and remove cgroups meanwhile.
        check(all(left[k] <= n.before[k] for k in left
                  if k not in ("files", "cgroups")),
              f"{left} instead of {n.before}")
        cgroups = [d for d, _, _ in os.walk(CGROUP)
                   if os.path.basename(d) in tasks]
        check(not cgroups, cgroups)
        links = [name for _, name in socket.if_nameindex()]
        check(not [x for x in links if x.startswith("swarm-")], links)
        n.command(clean)  # nothing to do
        n.start()
        n.wait_running("db")


def test_down_to_zero_and_back():
    with Box() as n:
        n.sh("z", SLEEP, "--replicas", "2", *FAST, wait=True)
        for count in (0, 2, 0, 1):
            n.swarm("service", "scale", "--detach", f"z={count}")
            n.wait_running("z", count)
            wait_for("no other", lambda count=count: sum(
                t["Status"]["State"] == "running"
                for t in n.tasks("z")) == count)
            check_in(f"{count}/{count}", n.swarm("service", "ls"))


def test_twenty_updates_in_a_row_end_in_the_last():
    with Box() as n:
        n.sh("r", "echo V=$V; " + SLEEP, "--replicas", "2", *FAST,
             "--update-parallelism", "0", wait=True)
        for i in range(20):
            n.swarm("service", "update", "--detach", "--env-add", f"V={i}",
                    "r")
        wait_for("all have the last", lambda: [
            t["Spec"]["ContainerSpec"].get("Env") for t in n.live("r")] ==
            [["V=19"]] * 2 and len([t for t in n.tasks("r") if t["Status"][
                "State"] == "running"]) == 2)


def test_conflicts_of_name_and_version():
    with Box() as n:
        n.sh("a", SLEEP, *FAST, wait=True)
        out = n.swarm("service", "create", "--name", "a", "box:1", ok=False)
        check_in("name conflicts with an existing object", out)
        sid, version, spec = n.spec("a")
        spec["Labels"] = {"changed": "yes"}
        a = n.ask("POST", f"/services/{sid}/update?version={version}", spec)
        check(a.status == 200, a.body)
        a = n.ask("POST", f"/services/{sid}/update?version={version}", spec)
        check(a.status == 500 and b"update out of sequence" in a.body,
              (a.status, a.body))
        for bad in ("", "?version=", "?version=x"):
            a = n.ask("POST", f"/services/{sid}/update{bad}", spec)
            check(a.status == 400, (bad, a.status, a.body))
        a = n.ask("POST", f"/services/{sid}/update?version="
                  f"{n.spec('a')[1]}", {**spec, "Name": "b"})
        check(a.status != 200 and b"renaming" in a.body, (a.status, a.body))
