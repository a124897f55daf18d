"""What the programs in a container find there, and what monitors see of them."""
import fcntl
import json
import os
import pty
import struct
import subprocess
import termios
import time
import urllib.parse

from node import SWARM, check, check_in, long, wait_for
from test_lifecycle import SLEEP, Box

QUICK = ("--stop-grace-period", "0s")


def events(n, action):
    return n.swarm("events", "--since", "1h", "--until", str(time.time()),
                   "--filter", "event=" + action).splitlines()


@long
def test_exec_keeps_settings_and_background_processes():
    with Box() as n:
        n.sh("web", SLEEP, "--group", "1234", "--env", "TERM=vt100", *QUICK, wait=True)
        check_in("1234", n.swarm("exec", "-u", "7", "web", "busybox", "id", "-G"))
        check_in("vt100", n.swarm("exec", "-t", "web", "sh", "-c", "echo $TERM"))
        n.swarm("exec", "web", "sh", "-c",
                "(until test -e /host/go; do echo busy; sleep 0.2; done; "
                "echo more; touch /host/done) &")
        open(n.dir + "/go", "w").close()
        wait_for("it continued", lambda: os.path.exists(n.dir + "/done"))


@long
def test_run_has_its_terminals_size_and_its_users_home():
    with Box() as n:
        with open(n.dir + "/passwd", "w") as f:
            f.write("ann:x:77:77::/home/ann:/bin/sh\n")
        ours, theirs = pty.openpty()
        fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", 41, 133, 0, 0))
        said = subprocess.check_output(
            [SWARM, "-H", n.host, "run", "--rm", "-it", "-u", "77", "-v",
             n.dir + "/passwd:/etc/passwd:ro", "box:1", "sh", "-c",
             "busybox stty size; echo $HOME"], stdin=theirs, timeout=60)
        os.close(ours)
        os.close(theirs)
        check(said.split() == [b"41", b"133", b"/home/ann"], said)


@long
def test_a_program_that_changes_its_user_can_open_its_output():
    with Box() as n:
        with open(n.dir + "/passwd", "w") as f:
            f.write("root:x:0:0::/:/bin/sh\nann:x:77:77::/:/bin/sh\n")
        flags = ("-v", n.dir + "/passwd:/etc/passwd:ro", "box:1")
        command = ("busybox", "su", "ann", "-c", "echo mine >/dev/stdout")
        check_in("mine", n.swarm("run", "--rm", *flags, *command))
        n.swarm("run", "-d", "--name", "one", *flags, "sleep", "1000")
        check_in("mine", n.swarm("exec", "one", *command))


@long
def test_a_health_check_leaves_nothing_and_its_output_is_not_public():
    with Box() as n:
        n.sh("slow", SLEEP, "--health-cmd", "sleep 4321; true", "--health-interval=200ms",
             "--health-timeout=200ms", "--health-retries=1000", *QUICK)
        n.sh("bad", SLEEP, "--health-cmd", "echo hunter2; exit 1", "--health-interval=200ms",
             "--health-retries=1", "--restart-condition=none", *QUICK)
        wait_for("ps has the reason",
                 lambda: "hunter2" in n.swarm("service", "ps", "--no-trunc", "bad"))
        page = n.ask("GET", "/swarm/overview").body.decode()
        check("unhealthy" in page and "hunter2" not in page, page)
        c = n.swarm("ps", "-q", "--filter", "name=slow").strip()
        wait_for("several checks", lambda: json.loads(n.swarm("inspect", c))[0][
            "State"]["Health"]["FailingStreak"] > 3)
        left = n.swarm("exec", c, "busybox", "ps", "-o", "args").splitlines()
        check(left.count("sleep 4321") <= 1, left)


@long
def test_monitors_see_kills_and_throttling():
    with Box() as n:
        n.swarm("run", "-d", "--name", "one", "--memory", "16m", "--memory-swap", "16m",
                "--cpus", "0.2", "box:1", "sh", "-c",
                f"(x=$(busybox yes | busybox head -c 99000000)); {SLEEP}")
        wait_for("the event of a killed child", lambda: events(n, "oom"))
        stats = n.ask("GET", "/containers/one/stats?stream=false").json()
        check({"cache", "file"} & set(stats["memory_stats"]["stats"]), stats)
        check(stats["cpu_stats"]["throttling_data"]["throttled_time"] > 0, stats)
        n.swarm("restart", "-t", "0", "one")
        check(len(events(n, "restart")) == 1, "the event of a restart")


@long
def test_port_forward_finds_the_containers_own_address():
    with Box() as n:
        n.sh("web", 'exec busybox httpd -f -p "$(busybox hostname -i):80" -h /bin',
             *QUICK, wait=True)
        c = n.swarm("ps", "-q").strip()
        wait_for("it connects", lambda: n.ask(
            "POST", f"/containers/{c}/forward?port=80",
            headers={"Connection": "Upgrade", "Upgrade": "tcp"}).status == 101)


@long
def test_requests_of_dashboards():
    with Box() as n:
        def run(name, labels, **host):
            for path, body in (("create?name=" + name, {
                    "Image": "box:1", "Cmd": ["ls", "/v"], "Labels": labels,
                    "HostConfig": host}), (name + "/start", None), (name + "/wait", None)):
                a = n.ask("POST", "/containers/" + path, body)
                check(a.status < 300, a.body)

        def prune(filters):
            return n.ask("POST", "/containers/prune?filters=" + urllib.parse.quote(
                json.dumps(filters))).json().get("ContainersDeleted")

        n.swarm("volume", "create", "photos")
        path = "/var/lib/docker/volumes"
        run("aa", {"own": "1"}, Binds=[path + ":/v"])
        run("bb", {"own": "1", "keep": "1"}, CpuShares=1024,
            SecurityOpt=["apparmor:unconfined", "no-new-privileges:false"])
        run("cc", {})
        log = n.ask("GET", "/containers/aa/logs?stdout=1&since=-62135596800.000000000")
        check(log.status == 200 and (b"photos" in log.body or os.path.exists(path)),
              log.body)
        check(n.ask("GET", "/version?Spec=" + "%22" * 100000).status == 200, "a long query")
        check(prune({"name": ["a"]}) is None, "an unknown filter")
        check(prune({"until": ["1h"]}) == [], "none is that old")
        prune({"label": ["own=1"], "label!": ["keep"]})
        left = n.swarm("ps", "-a", "--format", "{{.Names}}").split()
        check(sorted(left) == ["bb", "cc"], left)
