"""Devices, GPUs, privileges and weights, and what a host's owner forbids."""
import json
import os

import images
from cluster import Cluster
from data import IMAGE, home, load, says
from node import Node, check, check_in, long, processes, real_timeouts, wait_for

CDI = """cdiVersion: 0.7.0
kind: nvidia.com/gpu
devices:
  - name: "0"
    containerEdits: &first
      deviceNodes: [{path: /dev/gpu0, hostPath: /dev/zero}]
  - name: GPU-a
    containerEdits: *first
  - name: "1"
    containerEdits:
      deviceNodes: [{path: /dev/gpu1, hostPath: /dev/fuse}]
containerEdits:
  env: [NVIDIA_VISIBLE_DEVICES=void]
  additionalGids: [44]
  mounts:
    - {hostPath: DIR/gpu.yaml, containerPath: /lib/libgpu.so, options: [ro, bind]}
  hooks:
    - hookName: createRuntime
      path: /bin/sh
      args: [sh, -c, "cat >DIR/hooked"]
"""
OPENS = "(: </dev/{0}) 2>/dev/null && echo {0}; "


class Box(Node):
    """A node with the image busybox, and its own folder for CDI files."""

    def __enter__(self):
        self.cdi = os.path.join(self.dir, "cdi")
        self.args += ["--cdi-spec-dir", self.cdi]
        self.before_start()
        super().__enter__()
        self.init()
        self.swarm("image", "load", "-i", images.busybox(self.dir))
        return self

    def before_start(self):
        write_cdi(self.cdi)

    def sh(self, script, *flags, **kw):
        return self.swarm("run", "--rm", "--network", "none", *flags, "busybox",
                          "sh", "-c", script, **kw)


def write_cdi(folder):
    os.makedirs(folder, exist_ok=True)
    with open(os.path.join(folder, "gpu.yaml"), "w") as f:
        f.write(CDI.replace("DIR", folder))


def cgroup_value(v1, v2):
    return f"cat /sys/fs/cgroup/{v1} /sys/fs/cgroup/{v2} 2>/dev/null; "


def test_a_container_gets_devices_and_gpus():
    with Box() as n:
        link = os.path.join(n.dir, "pci-0:1.0")
        os.symlink("/dev/fuse", link)
        check(n.sh(OPENS.format("fuse") + OPENS.format("stick"), "--device",
                   link + ":/dev/stick") == "stick\n", "by a link")
        check(n.sh("(: >/dev/fuse) 2>/dev/null || " + OPENS.format("fuse"),
                   "--device", "/dev/fuse:r") == "fuse\n", "only to read")
        got = n.sh("ls /dev/gpu*; " + OPENS.format("gpu1") + "busybox id -G; "
                   "echo $NVIDIA_VISIBLE_DEVICES; busybox head -1 /lib/libgpu.so",
                   "--runtime", "nvidia", "-e", "NVIDIA_VISIBLE_DEVICES=1")
        check(got.startswith("/dev/gpu1\ngpu1\n") and "44" in got.split() and
              got.endswith("void\ncdiVersion: 0.7.0\n"), got)
        with open(os.path.join(n.cdi, "hooked")) as f:
            check("pid" in json.load(f), "the hook got the container's state")
        check(n.docker("run", "--rm", "--gpus", "all", "busybox", "sh", "-c",
                       "ls /dev/gpu*") == "/dev/gpu0\n/dev/gpu1\n", "all")
        check_in("fewer than 3 GPUs are available on this node",
                 n.docker("create", "--gpus", "3", "busybox", ok=False))


def test_a_container_gets_privileges_and_the_hosts_namespaces():
    with Box() as n:
        check(n.sh("busybox mount -t tmpfs none /tmp && " + OPENS.format("fuse"),
                   "--privileged") == "fuse\n", "privileged")
        names = ("pid", "ipc", "uts")
        got = n.sh("sleep 86399 & " + "".join(
            f"busybox readlink /proc/self/ns/{x}; " for x in names),
            *(f"--{x}=host" for x in names))
        check(got.split() == [os.readlink(f"/proc/self/ns/{x}") for x in names],
              got)
        check(not processes("86399"), "its other processes end with the first")


@long
def test_limits_and_weights_reach_the_cgroup():
    with Box() as n:
        disk = os.stat("/dev/loop0").st_rdev
        script = (cgroup_value("cpu/cpu.shares", "cpu.weight") +
                  cgroup_value("cpuset/cpuset.cpus", "cpuset.cpus") +
                  cgroup_value("blkio/blkio.throttle.read_bps_device", "io.max") +
                  "busybox df -k /dev/shm")
        flags = ("--cpu-shares=2", "--cpuset-cpus=0", "--memory-reservation=32m",
                 "--device-read-bps=/dev/loop0:1m", "--blkio-weight=100",
                 "--shm-size=5m", "-m", "64m", "--memory-swap=64m")
        for got in (n.sh(script, *flags),
                    n.docker("run", "--rm", *flags, "busybox", "sh", "-c", script)):
            words = got.split()
            check(words[0] in ("2", "1") and words[1:3] == [
                "0", f"{os.major(disk)}:{os.minor(disk)}"], got)
            check_in(str(1 << 20), got)
            check_in("5120", words)
        check_in("does not fit this host",
                 n.sh("true", "--cpuset-cpus=9999", ok=False))
        check(n.sh("busybox mknod /dev/f c 10 229; " + OPENS.format("f"),
                   "--device-cgroup-rule", "a 10:* rwm") == "f\n", "a rule")


@long
def test_docker_compose_gives_devices():
    with Box() as n:
        path = os.path.join(n.dir, "compose.yaml")
        with open(path, "w") as f:
            json.dump({"services": {"app": {
                "image": "busybox", "command": "sleep 1000", "init": True,
                "devices": ["/dev/fuse"], "pid": "host", "mem_reservation": "32m",
                "deploy": {"resources": {"reservations": {"devices": [
                    {"driver": "nvidia", "count": 1, "capabilities": ["gpu"]}]}}},
            }}}, f)
        n.command(["docker-compose", "-p", "p", "-f", path, "up", "-d"],
                  env={"DOCKER_HOST": n.host})
        n.swarm("stack", "deploy", "-c", path, "s")
        app = n.docker("ps", "-qf", "name=^/?p.app").strip()
        for name, gpu in ((app, "gpu0"), ("s_app", "gpu1")):
            got = n.swarm("exec", name, "sh", "-c",
                          OPENS.format("fuse") + "ls /dev/gpu*")
            check(got == f"fuse\n/dev/{gpu}\n", got)
        check(n.docker("inspect", "-f", "{{.HostConfig.PidMode}} "
                       "{{len .HostConfig.Devices}}", app) == "host 1\n",
              "inspect")
        before = n.live("s_app")[0]["ID"]
        n.docker("service", "scale", "-d", "s_app=2")
        check_in(before, [t["ID"] for t in n.wait_running("s_app", 2)])


class Guarded(Box):
    def before_start(self):
        self.open = os.path.join(self.dir, "open")
        self.args += ["--allow-bind", self.open, "--allow-device", "/dev/zer?"]


def test_a_node_enforces_what_its_owner_allows():
    with Guarded() as n:
        n.sh(f"busybox ln -s {n.dir} /d/out; echo hello >/d/file", "-v",
             n.open + ":/d", "--device", "/dev/zero:/dev/z")
        check(n.sh("cat /f", "-v", n.open + "/file:/f:ro") == "hello\n", "a file")
        for source in ("/out", "/out/new"):
            check_in(f"which leads to {n.dir} on this node",
                     n.sh("true", "-v", f"{n.open}{source}:/d", ok=False))
        check(not os.path.exists(n.dir + "/new"), "nothing was created outside")
        for name, path in (("in", n.open), ("out", n.dir)):
            n.swarm("volume", "create", "-o", "type=none", "-o", "o=bind", "-o",
                    "device=" + path, name)
        check(n.sh("cat /d/file", "-v", "in:/d") == "hello\n", "a volume")
        check_in("--allow-bind forbids", n.sh("true", "-v", "out:/d", ok=False))
        check_in("--allow-privileged forbids privileged containers on this node",
                 n.docker("create", "--privileged", "busybox", ok=False))


def sleeper(m, name, *flags):
    m.create("--name", name, "--stop-grace-period", "0s", *flags, IMAGE, "sleep",
             "1000", wait=False)


@long
@real_timeouts
def test_a_task_goes_to_the_host_that_has_and_allows_its_device():
    with Cluster(managers=1, workers=2) as c:
        m, first, second = c.hosts
        load(c)
        folder = os.path.join(c.dir, "dev")
        os.mkdir(folder)
        for h in c.hosts:
            h.inside("mount", "-t", "tmpfs", "none", folder)
        stick = folder + "/stick"

        def waits(name, why):
            says(m, why, "service", "ps", "--no-trunc", name)

        sleeper(m, "radio", "--device", stick)
        waits("radio", f"device {stick} does not exist on 3 nodes")
        second.inside("mknod", stick, "c", "1", "5")
        check(home(c, "radio") is second, "it was plugged in")
        check(len(m.tasks("radio")) == 1, "no task was rejected")
        for _ in range(2):
            m.swarm("run", "--rm", "--device", stick + ":/dev/s", IMAGE, "sh",
                    "-c", "test -c /dev/s")

        second.stop()
        second.args += ["--allow-device", "none"]
        second.start()
        waits("radio", f"--allow-device forbids {stick} on 1 node")
        wait_for("the task has stopped", lambda: not [
            t for t in m.tasks("radio") if t["Status"]["State"] == "running"])
        first.inside("mknod", stick, "c", "1", "5")
        check(home(c, "radio") is first, "another host has one")

        first.stop()
        first.args += ["--cdi-spec-dir", os.path.join(c.dir, "cdi")]
        first.start()
        sleeper(m, "model", "--gpus", "1", "--replicas", "2")
        waits("model", "no CDI file describes a GPU on 3 nodes")
        write_cdi(os.path.join(c.dir, "cdi"))
        m.wait_running("model")
        got = {m.swarm("exec", f"model.{i}", "sh", "-c", "ls /dev/gpu*")
               for i in (1, 2)}
        check(got == {"/dev/gpu0\n", "/dev/gpu1\n"}, got)
