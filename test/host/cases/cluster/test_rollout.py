"""swarm upgrade, with good and bad releases."""
import fcntl
import os
import re
import time

import data
import routes
from cluster import NET, run
from machine import Machines, deb
from node import SWARM, Background, check, check_in, long, real_timeouts, wait_for
from rollouts import (OwnCluster, build_of, fake, other_build, other_processor,
                      step_of, wait_end, write)


def everywhere(c):
    c.hosts[0].swarm("service", "create", "--name", "web", "--mode", "global",
                     "--update-monitor", "100ms", "swarm/whoami")
    return c.containers()


def test_there_and_back():
    with OwnCluster(1, 1) as c:
        m, new, before = c.hosts[0], other_build(c), everywhere(c)
        m.swarm("upgrade", "--dry-run", new)
        check_in("no record of any upgrade", m.swarm("upgrade", "status", ok=False))
        check_in("completed on 2 of 2", m.swarm("upgrade", new))
        c.wait_running(new)
        check_in("h2: done: unchanged", m.swarm("upgrade", new))
        check_in("not finalized", m.swarm("upgrade", SWARM, ok=False))
        check(m.swarm("upgrade", "status", "-q", "-f", "name=h1").strip()
              == m.id, "the filter selects")
        m.swarm("upgrade", "rollback")
        c.wait_running(SWARM)
        check(c.containers() == before, "containers were restarted")
        m.swarm("service", "rm", "web")
        for h in c.hosts:
            wait_for("nothing is left", lambda h=h: not (
                os.listdir(h.root + "/upkeep") or h.supervisors()
                or "release" in h.swarm("image", "ls")
                or "defunct" in h.inside("ps", "-e")))
            check(os.listdir(h.dir + "/bin") == ["swarm"], "a file is left")


@long
def test_five_hosts_serve_https_meanwhile():
    with OwnCluster(3, 2) as c:
        m, new, url = routes.prepare(c), other_build(c), "https://shop.test"
        routes.app(m, "web", "shop.test:8000", flags=("--replicas", "2"))
        routes.wait_ready(m)
        for h in c.hosts:
            routes.wait_status(h, url)
        m.swarm("address", "create", "web", NET + "50")
        before, socket = c.containers(), routes.WebSocket(c.hosts[3], url)
        load = routes.Load(c.hosts, url)
        load.clients.append(routes.Client(NET + "50", url))
        with load:
            leader, begin = c.leader(), time.monotonic()
            said = m.swarm("upgrade", new, other_processor(c))
            print(f"# five hosts: {time.monotonic() - begin:.1f} s")
            order = re.findall(r"(h\d): done", said)
            check((order[0], *order[3:]) == ("h4", leader.name, "h5"), said)
            c.wait_running(new)
            load.check("the upgrade")
            m.swarm("upgrade", "rollback")
            c.wait_running(SWARM)
            load.check("the rollback")
        socket.check()
        check(c.containers() == before, "containers were restarted")


@long
def test_bad_releases_stop_at_the_first_host():
    with OwnCluster(1, 2) as c:
        m, before = c.hosts[0], everywhere(c)
        with open(SWARM, "rb") as f:
            half = write(c.dir + "/half", f.read(100000))
        for path, why in ((other_processor(c), "none of the files matches the architecture"),
                          (half, "incomplete"), (__file__, "expected the"),
                          ("/bin/true", "is not swarm")):
            check_in(why, m.swarm("upgrade", path, ok=False))
        for code, why in ((("", "return 3"), "does not run: exit status 3"),
                          (("", "pause()"), "did not finish within"),
                          (("return 1",), "h2: the new daemon exited"),
                          (("pause()",), "h2: the new daemon did not rejoin")):
            check_in(why, m.swarm("upgrade", fake(c, *code), ok=False))
            check_in("rollout-stopped", m.swarm("problems", ok=False))
            c.wait_running(SWARM)
            check(c.containers() == before, f"{code}: containers restarted")
        check("trying" not in m.log() + c.hosts[2].log(), "it continued")
        m.swarm("upgrade", other_build(c))
        m.swarm("upgrade", "finish")
        m.swarm("problems")
        check_in("was finished", m.swarm("upgrade", "rollback", ok=False))


def crash(h, how="KILL"):
    h.inside("sh", "-ec", f"kill -{how} "
             "$(ss -Hltnp sport = 2377 | grep -oPm1 'pid=\\K\\d+')")


@long
def test_a_release_that_hangs_after_its_trial():
    """On the second host the guard stands still, too, as in a suspension."""
    with OwnCluster(3) as c:
        (m, w, _), new, before = c.hosts, other_build(c), everywhere(c)[0]
        m.swarm("upgrade", new)
        w.inside("pkill", "-STOP", "-f", "upkeep-job")
        for h in (m, w):
            crash(h, "STOP")
        wait_for("the manager goes back", lambda: m.has(SWARM), 300)
        w.inside("pkill", "-CONT", "-f", "upkeep-job")
        wait_for("the problem", lambda: m.is_up() and "did not respond" in
                 m.swarm("problems", ok=None), 60)
        crash(w, "CONT")
        c.wait_running(SWARM, [m])
        c.wait_running(new, [w])
        check(set(before) <= set(m.supervisors()), "containers were restarted")


@long
def test_a_release_that_crashes_everywhere_after_its_trial():
    with OwnCluster(3, init=("--autolock",)) as c:
        m, new, before = c.hosts[0], other_build(c), everywhere(c)
        m.swarm("upgrade", new)
        for h in c.hosts:
            crash(h)
        c.wait_running(SWARM)
        wait_for("the problem", lambda: "rolled back" in m.swarm("problems", ok=None))
        check(c.containers() == before, "containers were restarted")
        m.swarm("upgrade", new)
        m.swarm("upgrade", "finish")
        wait_for("the guard has ended",
                 lambda: "upkeep-job" not in m.inside("ps", "-ef"))
        c.wait_running(new)


@long
@real_timeouts
def test_a_power_cut_at_each_step():
    with OwnCluster(3, 1) as c:
        programs = [other_build(c), SWARM]
        for step in ("preparing", "restarting", "on-trial", "installing"):
            m = c.followers()[0]
            m.swarm("upgrade", "--detach", programs[0])
            for h in (c.hosts[3], c.leader()):
                late = ("preparing", "ready", "restarting", "on-trial",
                        "installing", "done")
                wait_for(f"{h} is {step}", lambda: step_of(m, h) in
                         late[late.index(step):], 90)
                h.power_off()
                h.boot()
            wait_end(m)
            c.wait_running(programs[0])
            m.swarm("upgrade", "finish")
            programs.reverse()


@long
@real_timeouts
def test_hosts_that_are_off_limited_or_full():
    with OwnCluster(1, 1) as c:
        m, off, new = *c.hosts, other_build(c)
        limited, full = c.host(args=("--allow-bind", "/srv")), c.host("400m")
        for h in (limited, full):
            h.join(m)
        c.wait_ready()
        off.power_off()
        run("sh", "-c", f"cat /dev/zero >{full.root}/ballast", ok=False)
        check_in("stopped at h4", m.swarm("upgrade", new, ok=False))
        check(m.has(SWARM), "it continued")
        os.remove(full.root + "/ballast")
        said = m.swarm("upgrade", new, ok=False)
        check_in("h3 was skipped: the host does not allow it", said)
        check_in("will be upgraded when it comes back", said)
        m.swarm("upgrade", "finish")
        m.swarm("image", "prune", "-af")
        off.boot()
        c.wait_running(new, [m, off, full])
        c.wait_running(SWARM, [limited])
        check_in("--allow-reboot", m.swarm("node", "reboot", "h3", ok=False))


@long
@real_timeouts
def test_a_full_disk_is_not_taken_for_a_bad_release():
    """One host is stopped after its trial; the other learns of the finish."""
    with OwnCluster(1) as c:
        m, new = c.hosts[0], other_build(c)
        stopped, other = full = c.host("400m"), c.host("400m")
        for h in full:
            h.join(m)
        c.wait_ready()
        m.swarm("upgrade", new)
        for h in full:
            run("sh", "-c", f"cat /dev/zero >{h.root}/ballast", ok=False)
        stopped.stop()
        wait_for("the guard leaves the daemon stopped",
                 lambda: "swarm" not in stopped.inside("ps", "-e"))
        m.swarm("upgrade", "finish")
        wait_for("the guard has ended",
                 lambda: "upkeep-job" not in other.inside("ps", "-ef"))
        os.remove(stopped.root + "/ballast")
        stopped.start()
        c.wait_running(new)


@long
@real_timeouts
def test_an_archive_a_link_and_a_read_only_folder():
    with OwnCluster(1) as c:
        m, new, archive = c.hosts[0], other_build(c), c.dir + "/new.tar.gz"
        m.args += ["--join", m.ip, "--token", m.token("worker")]
        run("tar", "-czPf", archive, "--transform", "s,.*,bin/swarm,", new)
        m.stop()
        os.rename(m.program, m.program + "-1")
        os.symlink("swarm-1", m.program)
        m.start()
        m.inside("mount", "-o", "bind,ro", m.dir + "/bin", m.dir + "/bin")
        check_in("Read-only", m.swarm("upgrade", archive, ok=False))
        m.inside("umount", m.dir + "/bin")
        m.swarm("upgrade", "--detach", archive)
        wait_for("the trial", lambda: step_of(m, m) in ("on-trial", "done"))
        m.stop()
        wait_for("the guard leaves the daemon stopped",
                 lambda: "swarm" not in m.inside("ps", "-e"))
        wait_end(m.start())
        c.wait_running(new)
        check(os.path.islink(m.program), "the link was replaced")


@long
def test_autolock_needs_no_key():
    with OwnCluster(3, init=("--autolock",)) as c:
        m, new = c.hosts[0], other_build(c)
        check_in("exited", m.swarm("upgrade", fake(c, "return 1"), ok=False))
        m.swarm("upgrade", new)
        c.wait_running(new)


@long
def test_a_task_with_a_lease_does_not_pause():
    with OwnCluster(1, 2) as c:
        m, home = c.hosts[:2]
        for h in (m, c.hosts[2]):
            m.swarm("node", "pause", h.name)
        m.create("--name", "db", "--publish", "mode=host,published=81,target=80",
                 "--mount", "src=db,dst=/data,volume-label=swarm.standby=1,"
                 "volume-label=swarm.on-loss=standby", "swarm/whoami")
        m.swarm("node", "activate", "h3")
        data.standby(c, "db", armed=True)
        before = c.containers()
        for program, state in ((fake(c, "pause()"), "stopped"),
                               (other_build(c), "done")):
            with Background(m, "upgrade", program) as upgrade:
                while not upgrade.has_ended():
                    run("curl", "-sf", "--noproxy", "*", "-m", "1",
                        f"http://{home.ip}:81/")
            wait_end(m, state=state)
        check(c.containers() == before, "containers were restarted")


@long
@real_timeouts
def test_dpkg_knows_what_is_installed():
    with Machines() as c:
        old, new = deb(c.home), other_build(c)
        m = c.named("first").install(old)
        m.init()
        c.named("second").install(old).join(m)
        c.wait_ready()

        def installed(version, program):
            for h in c.hosts:
                check_in(f"install ok installed 1:{version}", h.sh(
                    "dpkg-query -Wf '${Status} ${Version}' swarm"))
                h.sh('cmp /usr/bin/swarm "$1"', program)
                wait_for("it runs", lambda h=h: build_of(program)[:8] in
                         str(m.node(h)))
        check_in("with the .deb", m.swarm("upgrade", new, ok=False))
        check_in("exited", m.swarm(
            "upgrade", deb(c.home, fake(c, "return 1"), "2"), ok=False))
        installed(1, SWARM)
        broken = deb(c.home, new, "2.1")
        run("sh", "-ec", 'dpkg-deb -R $0 $0.d; echo "exit 1" | sed -i '
            '"1r /dev/stdin" $0.d/DEBIAN/postinst; dpkg-deb -z0 -b $0.d $0', broken)
        check_in("dpkg cannot", m.swarm("upgrade", broken, ok=False))
        installed(1, SWARM)
        second = c.hosts[1]
        with open(f"/proc/{second.inner}/root/var/lib/dpkg/lock-frontend",
                  "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            m.swarm("upgrade", "--detach", deb(c.home, new, "3"))
            wait_for("dpkg waits", lambda: "sleep 1\n" in second.sh("ps -ef"))
        wait_end(m)
        installed(3, new)
        crash(m)
        wait_for("it is back", lambda: "rolled back" in m.swarm("problems", ok=None))
        m.swarm("upgrade", "rollback")
        installed(1, SWARM)
        m.swarm("node", "reboot", "--all", "--force")
        check([h.boots for h in c.hosts] == [2, 2], "each has booted once more")
