"""Containers without a service: docker run on a host, and swarm run on any."""
import json
import os
import signal
import subprocess
import time

import images
from cluster import Cluster, port_open
from node import SWARM, Node, check, check_in, curl, long, wait_for
from test_exec import Terminal


def run(n, client, *args, **kw):
    """Returns the exit code, stdout and stderr of run."""
    done = subprocess.run([client, "-H", "unix://" + n.sock, "run", *args],
                          capture_output=True, check=False, timeout=60, **kw)
    return done.returncode, done.stdout, done.stderr


def streams(n, client, *flags):
    got = run(n, client, "--rm", *flags, "busybox", "sh", "-c",
              "echo out; echo err >&2; exit 7")
    check(got == (7, b"out\n", b"err\n"), got)
    got = run(n, client, "--rm", *flags, "busybox", "busybox", "expr", "1", "+",
              "1")
    check(got == (0, b"2\n", b""), ("a word that is there twice", got))
    data = os.urandom(3 << 20)
    got = run(n, client, "-i", "--rm", *flags, "busybox", "cat", input=data)
    check(got == (0, data, b""), (got[0], len(got[1]), got[2]))
    code, _, err = run(n, client, "--rm", *flags, "busybox", "nosuch")
    check(code == 127, code)
    check_in('exec: "nosuch": executable file not found in $PATH',
             err.decode())
    check_in("not supported yet",
             run(n, client, "--publish-all", "busybox", "true")[2].decode())
    t = Terminal(n, client, "--rm", *flags, "busybox", "sh", verb="run")
    t.shows("# ")
    t.types("echo $((6*7)); exit 5\n")
    t.shows("42")
    check(t.ends() == 5, "the exit code")


def test_output_input_and_exit_code():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        for client in (SWARM, "docker"):
            streams(n, client)
        wait_for("nothing is left", lambda: n.docker("ps", "-aq") == "")


def states(n):
    return dict(line.split(" ", 1) for line in n.docker(
        "ps", "-a", "--format", "{{.Names}} {{.State}}").splitlines())


@long
def test_docker_starts_stops_and_removes_it():
    """A container keeps its files until it is removed."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("create", "--name", "box", "busybox", "sh", "-c",
                 "echo x >>/f; cat /f; exec sleep 1000")
        check(states(n) == {"box": "created"}, states(n))
        check_in("is already in use by container",
                 n.docker("create", "--name", "box", "busybox", ok=False))
        for times in (1, 2):
            n.docker("start", "box")
            wait_for("its output", lambda t=times: n.docker(
                "exec", "box", "cat", "/f") == "x\n" * t)
            n.docker("stop", "-t", "0", "box")
        check(states(n) == {"box": "exited"}, states(n))
        check(n.docker("wait", "box") == "137\n", "its exit code")
        check(n.docker("logs", "box") == "x\n" * 3, "its log")
        check_in("is not running", n.docker("kill", "box", ok=False))
        n.docker("create", "--name", "once", "busybox", "cat", "/f")
        with open(os.path.join(n.dir, "f"), "w") as f:
            f.write("copied")
        n.docker("cp", f.name, "once:/f")
        for _ in range(3):
            check(n.docker("start", "-a", "once") == "copied", "all output")
        n.docker("rm", "once")
        n.docker("start", "box")
        check_in("container is running", n.docker("rm", "box", ok=False))
        n.docker("rm", "-f", "box")
        made = [n.swarm("create", "busybox", "true").strip() for _ in range(20)]
        said = n.docker("container", "prune", "-f")
        check(all(one in said for one in made), said)
        check(states(n) == {}, "prune answers when they are gone")
        check(not os.listdir(os.path.join(n.root, "containers")), "files")


MISSING = """cgroup-parent=x cpu-rt-period=1 cpu-rt-runtime=1 domainname=a
ip6=fd00::2 link-local-ip=169.254.1.1
mac-address=02:00:00:00:00:01 publish-all storage-opt=size=1g
volume-driver=x volumes-from=x"""


def test_a_missing_flag_is_refused_by_its_name():
    with Node() as n:
        n.init()
        n.docker("network", "create", "shop")
        for flag in MISSING.split():
            check_in(f"omit --{flag.split('=')[0]}\n", n.docker(
                "create", "--network", "shop", "--" + flag, "swarm/whoami",
                ok=False))
        n.docker("create", "--name", "web", "swarm/whoami")
        for flag in ("memory=64m", "memory-swap=1g", "cpus=1", "pids-limit=9"):
            check_in(f"omit --{flag.split('=')[0]}\n",
                     n.docker("update", "--" + flag, "web", ok=False))


def test_a_host_port_belongs_to_one_that_runs():
    with Node() as n:
        n.init()
        for name in ("one", "two"):
            n.docker("create", "--name", name, "-p", "18080:80",
                     "swarm/whoami")
        n.docker("start", "one")
        check_in("port 18080/tcp is already allocated to container one\n",
                 n.docker("start", "two", ok=False))
        check_in("GET / HTTP/1.1", curl("http://127.0.0.1:18080/"))
        n.create("--name", "web", "--publish", "18081:80", "swarm/whoami")
        check_in("port 18081/tcp is already allocated to service web\n",
                 n.docker("run", "-p", "18081:80", "swarm/whoami", ok=False))
        n.docker("stop", "one")
        n.docker("start", "two")
        check_in("GET / HTTP/1.1", curl("http://127.0.0.1:18080/"))


def test_a_port_at_one_address():
    with Node() as n:
        n.init()
        n.docker("run", "-d", "--name", "web", "-p", "127.0.0.1:18080:80",
                 "swarm/whoami")
        n.docker("run", "-d", "-p", "127.0.0.1:18081:80", "-p",
                 "127.0.0.1:18080:80/udp", "-p", "18082:80", "swarm/whoami")
        check_in("127.0.0.1:18080->80/tcp", n.docker("ps"))
        for port in (18080, 18081, 18082):
            check_in("GET / HTTP/1.1", curl(f"http://127.0.0.1:{port}/"))
        check(not port_open("127.0.0.2", 18080), "another address")
        check_in("GET / HTTP/1.1", curl("http://127.0.0.2:18082/"))
        n.docker("rm", "-f", "web")
        wait_for("it is closed", lambda: not port_open("127.0.0.1", 18080))
        check_in("this host does not have that address",
                 n.docker("run", "-p", "192.0.2.1:80:80", "swarm/whoami",
                          ok=False))


def test_volumes_without_a_name_outlive_the_container():
    """As in Docker, whose compose gives them to the next container. They go
    with --rm and rm -v."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        root = os.path.join(n.dir, "root.tar")
        n.docker("export", "-o", root, n.docker("create", "busybox").strip())
        made = n.swarm("image", "import", "-c", "VOLUME /data", "-c",
                       "CMD sleep 1000", root, "db:1")
        check(made.startswith("sha256:") and made.count("\n") == 1, made)

        def volumes():
            return n.swarm("volume", "ls", "-q").split()

        n.docker("run", "-d", "--name", "db", "-v", "/more", "db:1")
        n.docker("exec", "db", "sh", "-c", "echo kept >/data/f; test -e "
                 "/.dockerenv && test -e /etc/mtab")
        mounts = json.loads(n.docker("inspect", "-f", "{{json .Mounts}}", "db"))
        check({m["Destination"] for m in mounts} == {"/data", "/more"}, mounts)
        check(sorted(m["Name"] for m in mounts) == sorted(volumes()), mounts)
        name, = [m["Name"] for m in mounts if m["Destination"] == "/data"]
        check(n.docker("volume", "inspect", "-f", "{{.Mountpoint}}", name)
              .strip() in [m["Source"] for m in mounts], mounts)
        check_in("in use", n.docker("volume", "rm", name, ok=False))
        n.docker("rm", "-f", "db")
        check(len(volumes()) == 2, "both stay")
        check(run(n, "docker", "--rm", "-v", name + ":/data", "db:1", "cat",
                  "/data/f")[1] == b"kept\n", "the next container has it")
        check(name in volumes(), "it has a name now")
        n.swarm("volume", "prune", "-f")
        check(volumes() == [], "nothing names them")
        n.swarm("run", "-d", "--name", "db", "-v", "/more", "db:1")
        check(len(volumes()) == 2, volumes())
        n.swarm("rm", "-f", "-v", "db")
        wait_for("rm -v removes it", lambda: volumes() == [])
        check(run(n, "docker", "--rm", "--mount", "type=volume,source=named,"
                  "target=/n,volume-label=com.docker.volume.anonymous=", "db:1",
                  "touch", "/data/x")[0] == 0, "")
        wait_for("--rm, too", lambda: len(volumes()) < 2)
        check(volumes() == ["named"], "a label makes no volume nameless")


def test_settings_as_docker_shows_them():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("run", "-d", "--name", "box", "--stop-timeout", "1", "-m", "50m", "--cpus", "0.5",
                 "--cap-add", "NET_ADMIN", "--add-host", "a:1.2.3.4",
                 "--pids-limit", "20", "-p", "8071:80", "-p", "8072:80",
                 "-v", "vol1:/v:ro", "--log-opt", "max-size=1m", "busybox",
                 "sh", "-c", "echo x; sleep 1000")
        d = json.loads(n.docker("inspect", "box"))[0]
        h = d["HostConfig"]
        check((h["Memory"], h["NanoCpus"], h["CapAdd"], h["ExtraHosts"],
               h["PidsLimit"], h["Binds"], h["LogConfig"]["Config"]) ==
              (50 << 20, 500000000, ["CAP_NET_ADMIN"], ["a:1.2.3.4"], 20,
               ["vol1:/v:ro"], {"max-size": "1m"}), h)
        check(len(h["PortBindings"]["80/tcp"]) == 2, h)
        wait_for("its log", lambda: os.path.exists(d["LogPath"]))
        check(d["Mounts"][0]["Source"].endswith("/volumes/vol1/_data"), d)
        check_in(d["NetworkSettings"]["IPAddress"],
                 n.docker("exec", "box", "busybox", "ip", "addr"))
        check(n.docker("port", "box").count("\n") == 2, "both ports")
        for client in (SWARM, "docker"):
            got = run(n, client, "--rm", "--entrypoint", "", "busybox",
                      "busybox", "echo", "x")
            check(got == (0, b"x\n", b""), got)
        n.docker("network", "create", "--subnet", "10.99.0.0/24", "n2")
        for ip in "10.98.0.9", "10.99.0.1":
            check_in(f"address {ip} is not available on network n2",
                     n.docker("run", "--network", "n2", "--ip", ip, "busybox",
                              ok=False))
        check_in("on user defined networks only",
                 n.docker("run", "--ip", "172.20.0.77", "busybox", ok=False))
        check_in("platform linux/s390x is not supported on this host",
                 n.docker("run", "--platform", "linux/s390x", "busybox",
                          ok=False))
        n.docker("run", "-d", "--name", "mute", "--log-driver", "none",
                 "busybox", "sh", "-c", "echo x")
        check_in("does not support reading", n.docker("logs", "mute", ok=False))
        check_in("same name", n.docker("rename", "box", "box", ok=False))
        n.docker("run", "-d", "--name", "loop", "--restart", "always",
                 "busybox", "sh", "-c", "exit 1")
        wait_for("a container that restarts is listed", lambda:
                 "Restarting (1)" in n.docker("ps"))
        why = n.swarm("leave", ok=False)
        check("standalone containers" in why and "loop" in why, why)


def test_pause():
    """The clock stands still in a container that counts seconds."""
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        worker.swarm("image", "load", "-i", images.busybox(worker.dir))
        worker.docker("run", "-d", "--name", "box", "busybox", "sh", "-c",
                      "trap 'exit 5' TERM; while :; do echo x; sleep 0.1; done")
        box = worker.docker("ps", "-q", "--no-trunc").strip()

        def lines():
            return len(worker.docker("logs", "box"))

        wait_for("it runs", lambda: lines() > 4)
        m.docker("pause", box)
        before = lines()
        check(states(worker) == {"box": "paused"}, states(worker))
        check_in("(Paused)", worker.docker("ps", "--filter", "status=paused"))
        check_in("is already paused", worker.docker("pause", "box", ok=False))
        check_in("unpause the container before exec",
                 worker.docker("exec", "box", "true", ok=False))
        worker.kill()
        worker.start()
        wait_for("the same state", lambda: states(worker) == {"box": "paused"})
        check(lines() == before, "it continued")
        wait_for("the manager reaches it again", lambda: m.swarm(
            "inspect", "-f", "{{.State.Status}}", box, ok=None) == "paused\n")
        check(m.swarm("unpause", box) == box + "\n", "its name")
        wait_for("it continues", lambda: lines() > before)
        check_in("is not paused", worker.docker("unpause", "box", ok=False))
        worker.swarm("pause", "box")
        worker.docker("stop", "box")
        check(worker.docker("wait", "box") == "5\n", "it handled the signal")
        check_in("is not running", worker.docker("pause", "box", ok=False))


def test_a_restart_brings_a_task_back():
    """At once, each time, and also if the service restarts only what failed."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.create("--name", "web", "--restart-condition", "on-failure",
                 "--restart-delay", "1h", "busybox", "sh", "-c",
                 "trap 'exit 0' TERM; while :; do sleep 0.1; done")
        for _ in range(3):
            old, = [t["ID"] for t in n.live("web")]
            n.swarm("restart", "web.1")
            wait_for("another one runs", lambda o=old: [
                t for t in n.live("web") if t["ID"] != o and
                t["Status"]["State"] == "running"])
        events = n.swarm("events", "--since", "1m", "--until", "0s", "--filter",
                         "type=task")
        check(events.count("reason=a user restarted it") == 3, events)
        n.create("--name", "once", "--restart-condition", "none",
                 "--stop-grace-period", "1s", "busybox", "sleep", "1000")
        old, = [t["ID"] for t in n.live("once")]
        n.swarm("restart", "once.1")
        wait_for("no policy applies to it", lambda: [
            t for t in n.live("once") if t["ID"] != old and
            t["Status"]["State"] == "running"])
        check_in("is used by a service's task",
                 n.docker("run", "--name", "once.1", "busybox", ok=False))


def test_a_slow_reader_gets_the_last_output():
    """The container ends while all buffers on the way are full."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        p = subprocess.Popen(
            [SWARM, "-H", n.host, "run", "--name", "dump", "busybox", "sh",
             "-c", "i=0; while printf '%03999d\\n' 0; do i=$((i+1)); "
             "echo $i >>/lines; done & sleep 3; busybox tail -n 1 /lines >&2"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        try:
            wait_for("it has ended", lambda: states(n) == {"dump": "exited"})
            out, written = p.communicate(timeout=60)
        finally:
            p.kill()
        check(p.returncode == 0, written)
        check(out.count(b"\n") >= int(written) > 0, (len(out), written))


@long
def test_its_client_leaves():
    """With the detach keys, or without a reader."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        t = Terminal(n, SWARM, "--rm", "--name", "left", "busybox", "sh",
                     verb="run")
        t.shows("# ")
        t.types("\x10\x11")
        check(t.ends() == 0, "detached")
        check(states(n) == {"left": "running"}, states(n))
        n.swarm("run", "-d", "--name", "deaf", "busybox", "sleep", "1000")
        n.create("--name", "quiet", "busybox", "sh", "-c",
                 "echo once; exec sleep 1000")
        got = subprocess.run(
            ["bash", "-o", "pipefail", "-c",
             f"{SWARM} service logs -f quiet | head -n 1"],
            capture_output=True, check=False, timeout=20,
            env={**os.environ, "SWARM_HOST": n.host})
        check_in(b"once", got.stdout)
        check((got.returncode, got.stderr) == (141, b""), got)
        n.swarm("service", "rm", "quiet")
        for command in (f"{SWARM} run --rm busybox busybox yes",
                        f"{SWARM} exec deaf busybox yes"):
            got = subprocess.run(
                ["sh", "-c", f"{command} | head -n 1"], capture_output=True,
                check=False, timeout=20, env={**os.environ,
                                              "SWARM_HOST": n.host})
            check((got.stdout, got.stderr) == (b"y\n", b""), (command, got))
            got = subprocess.run(
                ["sh", "-c", f"{command} >/dev/full"], capture_output=True,
                check=False, timeout=20, env={**os.environ,
                                              "SWARM_HOST": n.host})
            check_in(b"write to stdout: No space left", got.stderr)
            check(got.returncode == (255 if " run " in command else 1), (command, got))
        subprocess.run(
            ["sh", "-c", "head -c 3000000 /dev/zero | "
             f"{SWARM} exec -i deaf sh -c 'sleep 1; cat >/f' | true"],
            check=False, timeout=20, env={**os.environ, "SWARM_HOST": n.host})
        wait_for("all input is in the file", lambda: n.docker(
            "exec", "deaf", "busybox", "wc", "-c", "/f") == "3000000 /f\n")
        wait_for("the others are removed",
                 lambda: set(states(n)) == {"left", "deaf"})


def test_what_is_so_already():
    with Node() as n:
        n.init()
        n.create("--name", "web", "swarm/whoami")
        n.docker("run", "-d", "--name", "box", "swarm/whoami")
        check(n.swarm("start", "box") == "box\n", "it runs")
        for _ in range(2):
            check(n.swarm("stop", "-t", "0", "box") == "box\n", "it is stopped")
        n.swarm("rename", "box", "case")
        check(n.swarm("inspect", "-f", "{{.State.Status}}", "case") ==
              "exited\n", "inspect")
        check_in("No such container", n.swarm(
            "stop", n.tasks("web")[0]["ServiceID"][:11], ok=False))
        check_in("value is empty", n.swarm("stop", "", ok=False))
        for _ in range(2): # its name is free at once
            n.swarm("run", "-d", "--rm", "--name", "job", "swarm/whoami")
            n.swarm("kill", "job")
            wait_for("it is removed", lambda: "job" not in states(n))


def test_clients_that_wait_see_a_restart():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("run", "-d", "--name", "box", "busybox", "sh", "-c",
                 "trap 'exit 4' TERM; while :; do sleep 0.1; done")
        waits = [subprocess.Popen(
            [client, "-H", n.host, *words, "box"], stdout=subprocess.PIPE)
            for client in (SWARM, "docker")
            for words in (("wait",), ("attach", "--sig-proxy=false"))]
        time.sleep(1)
        n.docker("restart", "box")
        for p in waits:
            out = p.communicate(timeout=20)[0]
            check(out == b"4\n" or p.returncode == 4, (p.args, out))
        for path in ("wait?condition=x", "stop?t=x", "resize?h=a&w=b"):
            check(n.ask("POST", "/containers/box/" + path).status == 400, path)
        check_in("invalid signal: FOO", n.docker(
            "create", "--stop-signal", "FOO", "busybox", ok=False))


@long
def test_another_name():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("network", "create", "shop")
        n.docker("run", "-d", "--name", "old", "--network", "shop",
                 "swarm/whoami")
        n.docker("run", "-d", "--name", "box", "--network", "shop", "busybox",
                 "sleep", "1000")
        check_in("is already in use", n.docker("rename", "old", "box",
                                               ok=False))
        n.docker("rename", "old", "new")
        check(set(states(n)) == {"box", "new"}, states(n))
        check_in("GET / HTTP/1.1", n.docker("exec", "box", "busybox", "wget",
                                            "-qO-", "http://new/"))
        n.docker("run", "-d", "--name", "old", "swarm/whoami")


def test_it_outlives_the_daemon_and_restarts():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("run", "-d", "--name", "keeps", "busybox", "sleep", "1000")
        n.docker("run", "-d", "--name", "fails", "--restart", "on-failure:2",
                 "busybox", "sh", "-c", "echo x; exit 3")
        pid = n.docker("inspect", "-f", "{{.State.Pid}}", "keeps")
        n.kill()
        n.start()
        wait_for("it gives up", lambda: states(n) ==
                 {"keeps": "running", "fails": "exited"})
        check(n.docker("inspect", "-f", "{{.State.Pid}}", "keeps") == pid,
              "it was restarted")
        check(n.docker("logs", "fails") == "x\n" * 3, "two restarts")
        check(n.docker("inspect", "-f", "{{.RestartCount}} "
                       "{{.HostConfig.RestartPolicy.Name}}", "fails") ==
              "2 on-failure\n", "what inspect says")
        check_in("not supported yet", n.docker("update", "-m", "64m", "keeps",
                                               ok=False))
        n.docker("update", "--restart", "always", "keeps")
        os.kill(int(pid), signal.SIGKILL)
        wait_for("another process", lambda: n.docker(
            "inspect", "-f", "{{.State.Pid}}", "keeps") not in (pid, "0\n"))


def test_swarm_run_takes_a_restart_policy():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        m.swarm("image", "load", "-i", images.busybox(m.dir))
        m.swarm("run", "-d", "--on", worker.name, "--name", "fails",
                "--restart", "on-failure:2", "busybox", "sh", "-c",
                "echo x; exit 3")
        wait_for("it gives up", lambda: m.swarm(
            "inspect", "-f", "{{.State.Status}} {{.RestartCount}}", "fails") ==
            "exited 2\n")
        check(worker.swarm("logs", "fails") == "x\n" * 3, "two restarts")
        # The client ends with the first run, and the container continues.
        first_fails = ("busybox", "sh", "-c", "test -e /f && exec sleep 1000; "
                       "touch /f; echo once; read line; exit 4")
        got = run(m, SWARM, "--on", m.name, "--name", "again", "--restart",
                  "always", *first_fails)
        check(got == (4, b"once\n", b""), got)
        t = Terminal(m, SWARM, "--restart", "always", *first_fails, verb="run")
        t.shows("once")
        t.types("\n")
        check(t.ends() == 4, "the exit code at a terminal")
        wait_for("it runs again", lambda: states(m)["again"] == "running")
        m.swarm("stop", "-t", "0", "again")
        check(states(m)["again"] == "exited", "stop overrides the policy")


def test_only_always_starts_a_stopped_container_with_the_daemon():
    with Node() as n:
        n.init()
        n.swarm("create", "--name", "new", "--restart", "always",
                "swarm/whoami")
        for policy in ("unless-stopped", "always"):
            n.swarm("run", "-d", "--name", policy, "--restart", policy,
                    "swarm/whoami")
            n.swarm("stop", "-t", "0", policy)
        n.kill()
        n.start()
        wait_for("one starts", lambda: states(n).get("always") == "running")
        check(states(n) == {"new": "created", "unless-stopped": "exited",
                            "always": "running"}, states(n))


def test_swarm_create_leaves_the_start_to_the_user():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        m.swarm("image", "load", "-i", images.busybox(m.dir))
        made = m.swarm("create", "--on", worker.name, "--name", "box",
                       "busybox", "cat", "/f")
        check(m.swarm("inspect", "-f", "{{.Id}}", "box") == made, made)
        check(states(worker) == {"box": "created"}, states(worker))
        with open(os.path.join(m.dir, "f"), "w") as f:
            f.write("copied\n")
        m.swarm("cp", f.name, "box:/f")
        m.swarm("start", "box")
        check(m.swarm("wait", "box") == "0\n", "its exit code")
        check(worker.swarm("logs", "box") == "copied\n", "its log")
        m.swarm("rm", "box")
        m.swarm("container", "create", "--rm", "--on", worker.name, "--name",
                "once", "busybox", "sh", "-c", ":")
        m.swarm("start", "once")
        for words in (["create"], ["run", "-d"]):
            check_in("localhost/absent",
                     m.swarm(*words, "localhost/absent", ok=False))
        wait_for("nothing is left", lambda: m.docker("ps", "-aq") +
                 worker.docker("ps", "-aq") == "")


def test_ports_and_attached_clients():
    with Node() as n:
        n.init()
        n.docker("run", "-d", "--name", "web", "-p", "18080:80",
                 "swarm/whoami")
        check_in("GET / HTTP/1.1", wait_for(
            "an answer", lambda: curl("http://127.0.0.1:18080/")))
        check_in("0.0.0.0:18080->80/tcp", n.docker("ps"))
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("run", "-d", "-i", "--name", "cat", "busybox", "cat")
        for client in (SWARM, "docker"):
            p = subprocess.Popen([client, "-H", "unix://" + n.sock, "attach",
                                  "--sig-proxy=false", "cat"],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            p.stdin.write(b"hello\n")
            p.stdin.flush()
            check(p.stdout.readline() == b"hello\n", client)
            p.kill()
            p.communicate()
        check(states(n)["cat"] == "running", "it continues")


@long
def test_on_any_host():
    """From a manager, with the cluster's networks, secrets and volumes."""
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        m.swarm("image", "load", "-i", images.busybox(m.dir))
        m.swarm("network", "create", "shop")
        m.swarm("secret", "create", "db", "-", stdin=b"s3cret")
        streams(m, SWARM, "--on", worker.name)
        check(run(m, SWARM, "--rm", "--on", worker.name, "--network", "shop",
                  "--secret", "db", "-v", "data:/data", "-e", "A=1", "busybox",
                  "sh", "-c", "cat /run/secrets/db; touch /data/x; echo $A") ==
              (0, b"s3cret1\n", b""), "what it needs")
        check_in("data", worker.swarm("volume", "ls"))
        wait_for("the manager knows the volume", lambda: worker.name in
                 m.swarm("volume", "ls"))
        check_in(f"WARNING: volume data is on {worker.name}: {m.name} gets an "
                 "empty one", run(m, SWARM, "--rm", "--on", m.name, "-v",
                                  "data:/data", "busybox", "sh", "-c",
                                  ":")[2].decode())
        m.swarm("run", "-d", "--name", "srv", "--network", "shop", "--on",
                worker.name, "swarm/whoami")
        got = run(m, SWARM, "--rm", "--on", m.name, "--network", "shop",
                  "busybox", "busybox", "wget", "-qO-", "http://srv/")
        check_in(b"GET / HTTP/1.1", got[1])
        check_in(b"there is no host nowhere",
                 run(m, SWARM, "--on", "nowhere", "busybox", "true")[2])
        # No host fits: the reason is shown, and nothing is left.
        p = subprocess.Popen([SWARM, "-H", "unix://" + m.sock, "run",
                              "--constraint", "node.labels.a==b", "busybox",
                              "true"], stderr=subprocess.PIPE)
        check_in(b"no suitable node", p.stderr.readline())
        p.terminate()
        check_in(b"interrupted", p.communicate(timeout=20)[1])
        check(m.swarm("restart", "-t", "0", "srv") == "srv\n", "restart")
        check(m.swarm("kill", "srv") == "srv\n", "kill")
        check(m.swarm("wait", "srv") == "137\n", "wait")
        check(m.swarm("rm", "srv") == "srv\n", "rm")
        wait_for("nothing is left", lambda: worker.docker("ps", "-aq") == "")


def test_docker_removes_a_container_of_a_service():
    """By force: the service then has another one."""
    with Node() as n:
        n.init()
        n.create("--name", "web", "--restart-delay", "100ms", "swarm/whoami")
        old = n.docker("ps", "-q").strip()
        check_in("service web runs it, and would replace it",
                 n.docker("rm", old, ok=False))
        n.docker("rm", "-f", old)
        check(old not in n.docker("ps", "-aq"), "it is removed")
        wait_for("another one", lambda: n.docker("ps", "-q").strip() not in
                 ("", old))
        new = n.docker("ps", "-q").strip()
        n.docker("stop", "-t", "0", new)
        n.docker("rm", new)
        check(new not in n.docker("ps", "-aq"), "it is removed, too")
        wait_for("another one", lambda: n.docker("ps", "-q").strip())
        new = n.docker("ps", "-q").strip()
        n.docker("kill", new)
        check_in(new, n.docker("system", "prune", "-f"))
        wait_for("it is removed as well",
                 lambda: new not in n.docker("ps", "-aq"))


def test_a_tmpfs_has_its_mode_at_each_start():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.docker("create", "--name", "modes", "--read-only", "--tmpfs", "/a/b/",
                 "--mount", "type=tmpfs,dst=/etc,tmpfs-mode=1770", "busybox",
                 "busybox", "stat", "-c", "%a", "/a", "/a/b", "/etc")
        for _ in range(2):
            got = n.docker("start", "-a", "modes").split()
            check(got == ["755", "1777", "1770"], got)
