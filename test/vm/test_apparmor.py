"""AppArmor: tasks are confined where the host uses AppArmor, and run as before
elsewhere. This kernel has it, but it is only used once /sys has its files and
the host has a parser."""
import os
import subprocess

import images
from node import REPO, Node, check, check_in, wait_for

PACKAGES = os.path.join(REPO, "build/vm/packages")
# Prints the label of a process, and tests if it can open a host-wide file for
# writing. The file's mode and the process's capabilities allow that.
LOOK = ("exec 2>&1; cat /proc/self/attr/current; echo x >/proc/uptime; "
        "echo looked; trap 'echo ended; exit' TERM; while :; do sleep 1; done")


def logs_of(n, name, *flags):
    """Creates a service and returns its output."""
    n.create("--name", name, *flags, "busybox", "sh", "-c", LOOK)
    return wait_for("it has looked", lambda: "looked" in n.logs(name) and
                    n.logs(name))


def is_free(said):
    check_in("unconfined", said)
    # the file was opened, but writing fails
    check_in("nput/output error", said)


def is_held(said):
    check_in("swarm-default (enforce)", said)
    check_in("ermission denied", said)


def restart(n):
    n.stop()
    n.start()


def test_tasks_have_a_profile():
    """The profile is enforced, is loaded again when it was removed, allows
    stopping a task, and is not used for tasks that may mount."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        is_free(logs_of(n, "without"))
        check("AppArmor" not in n.log(), n.log())

        # The guest's root is a copy of a machine that may have the package.
        subprocess.run(["rm", "-f", "/usr/sbin/apparmor_parser", "/sbin/apparmor_parser"],
                       check=True)
        subprocess.run(["mount", "-t", "securityfs", "none",
                        "/sys/kernel/security"], check=True)
        restart(n)
        check_in("install the package apparmor", n.log())
        is_free(logs_of(n, "no-parser"))

        subprocess.run(f"tar -C {PACKAGES} -c . | "
                       "tar -C / -x --keep-directory-symlink", shell=True,
                       check=True)
        restart(n)
        is_held(logs_of(n, "held"))
        subprocess.run(["apparmor_parser", "--remove", n.run + "/apparmor"],
                       check=True)
        is_held(logs_of(n, "again", "--health-cmd", "grep -q swarm-default "
                        "/proc/self/attr/current", "--health-interval", "1s"))
        is_free(logs_of(n, "mounts", "--cap-add", "SYS_ADMIN"))
        n.swarm("service", "update", "--force", "--detach", "again")
        wait_for("its signal comes", lambda: "ended" in n.logs("again"))
        check_stacked(n)


def check_stacked(n):
    """crun 1.14 and later stack the profile on their own, which AppArmor 4 has.
    Such tasks reach their own processes, but not the runtime."""
    def reaches(label, peer):
        with subprocess.Popen(["aa-exec", "-p", peer, "sh", "-c",
                               "echo; exec sleep 999"],
                              stdout=subprocess.PIPE) as p:
            p.stdout.readline()
            got = [subprocess.run(["aa-exec", "-p", label, "sh", "-c", how],
                                  capture_output=True).returncode == 0
                   for how in (f"readlink /proc/{p.pid}/exe",
                               f"kill -CONT {p.pid}")]
            p.kill()
        return got

    with open(n.dir + "/crun", "w") as f:
        f.write("profile crun { file, capability, signal, ptrace, }\n")
    subprocess.run(["apparmor_parser", "-K", "-r", f.name], check=True)
    for label in ("crun//&swarm-default", "swarm-default//&unconfined"):
        for peer, want in ((label, True), ("swarm-default", True),
                           ("crun", False), ("unconfined", False)):
            got = reaches(label, peer)
            check(got == [want, want], f"{label} to {peer}: {got}")
