"""cluster.py - a cluster of simulated hosts that can fail. Each host has its
own network, mounts, processes and name, and runs a real daemon. All hosts are
on one bridge.

The first process of a host only holds its namespaces. Killing it ends
everything on the host at once, like a power failure. It also dies with the
test's process, so nothing outlives a test. A test that boots a host again after a
power cut uses DiskCluster, whose hosts also lose their page cache.

CLOCK_REALTIME has no namespace, so the wall clock of a single host cannot jump
here, except for its daemon (skewed.c). The simulator tests that, and test/vm/
does for all hosts at once. The clock since boot can differ (boot())."""
import contextlib
import ctypes
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from disk import Disk
from node import (CGROUP, DEADLINE, EMULATED, PATIENCE, SANITIZED, SWARM, Failed,
                  Gone, Node, check, check_exit, thaw, wait_for)

BRIDGE = "swarm-test"
NET = "10.9.0."
DIE = ctypes.CDLL(None).prctl  # loaded before any fork
SLOW = 3 if SANITIZED or EMULATED else 1   # factor for time limits

# A host's first process. It ignores SIGCHLD, so that orphans are reaped.
HOLD = """
hostname "$1" && mount -t tmpfs -o mode=755 none /run && ip link set lo up &&
echo up && exec env --ignore-signal=CHLD sleep infinity
"""


def die_with_parent():
    DIE(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def run(*argv, ok=True):
    """With ok=False the command may fail, but it must not crash."""
    done = subprocess.run(argv, capture_output=True, check=False, timeout=60,
                          stdin=subprocess.DEVNULL)
    out = (done.stdout + done.stderr).decode(errors="replace")
    check_exit(" ".join(argv), done.returncode, ok or None, out)
    return out


def in_trace_instances(script):
    """Runs a script among the instances of tracefs. Those in use cannot be removed."""
    return run("unshare", "--mount", "sh", "-c", "mount -t tracefs none /sys/kernel/tracing && "
               f"cd /sys/kernel/tracing/instances && {{ {script}; }}")


def cgroups_of(tasks):
    """Returns the cgroup directories of these tasks, innermost first."""
    return [where for where, _, _ in os.walk(CGROUP, topdown=False)
            if os.path.basename(where) in tasks]


class Host(Node):
    """A simulated host. Node's methods work while it is running."""
    client = SWARM  # the program that swarm() runs

    # pylint: disable=super-init-not-called
    def __init__(self, cluster, number, args=()):
        self.cluster, self.number = cluster, number
        self.name = f"h{number}"
        self.ip = NET + str(number)
        self.dir = os.path.join(cluster.dir, self.name)
        self.root = os.path.join(self.dir, "root")
        self.run = os.path.join(self.dir, "run")
        self.sock = os.path.join(self.run, "swarm.sock")
        self.log_path = os.path.join(self.dir, "daemon.log")
        self.args = list(args)
        self.program = SWARM  # the program that its daemon runs
        self.holder = self.process = None
        self.pid = 0  # the daemon's PID in this namespace
        self.id = None
        self.paused = False
        os.makedirs(self.root, mode=0o711)

    def __repr__(self):
        return self.name

    # ---- the machine ----

    def boot(self, clock=None, wait=True):
        """Switches the power on and starts the daemon. clock is the offset of
        the host's clock since boot, in seconds."""
        shift = ["-T", "--boottime", str(clock)] if clock is not None else []
        os.makedirs(self.run, exist_ok=True)
        self.holder = subprocess.Popen(
            ["unshare", "-n", "-m", "-u", "-i", "-p", *shift, "--fork",
             "--kill-child", "--mount-proc", "--propagation", "private",
             "sh", "-c", HOLD, "sh", self.name],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        said = self.holder.stdout.readline()
        check(said == b"up\n", f"{self.name} does not boot: {said}")
        self.inner = int(open(f"/proc/{self.holder.pid}/task/"
                              f"{self.holder.pid}/children").read().split()[0])
        run("ip", "link", "add", f"sw-{self.name}", "type", "veth", "peer",
            "name", "eth0", "address", f"02:09:00:00:00:{self.number:02x}",
            "netns", str(self.inner))  # a machine keeps its MAC address
        run("ip", "link", "set", f"sw-{self.name}", "master", BRIDGE, "up")
        self.inside("sh", "-c", f"ip addr add {self.ip}/24 dev eth0 && "
                    "ip link set eth0 up && "
                    f"ip route add default via {NET}254")
        return self.start(wait=wait)

    def inside(self, *argv, ok=True):
        """Runs a command on this host."""
        return run("nsenter", "-t", str(self.inner), "-n", "-m", "-u", "-i",
                   "-p", *argv, ok=ok)

    def unplug(self):
        run("ip", "link", "set", f"sw-{self.name}", "down", ok=False)

    def power_off(self):
        """Cuts the power: other hosts are not notified, and /run is lost."""
        if self.holder is None:
            return
        run("ip", "link", "del", f"sw-{self.name}", ok=False)
        mine = {self.inner: signal.SIGKILL, self.holder.pid: signal.SIGKILL}
        # nsenter ends after the daemon, which may still write
        if self.process:
            mine[self.process.pid] = signal.SIGCONT
        for pid, how in mine.items():
            try:
                os.kill(pid, how)
            except ProcessLookupError:
                pass
        self.holder.wait()
        self.holder.stdout.close()
        if self.process:
            self.process.wait()
        self.holder = self.process = None
        self.sweep_cgroups()
        if os.path.exists(self.run + "/tracker"):  # a real host loses its kernel, too
            in_trace_instances("rmdir swarm-tracker-* || :")
        shutil.rmtree(self.run, ignore_errors=True)
        self.paused = False

    def sweep_cgroups(self):
        try:
            tasks = set(os.listdir(os.path.join(self.run, "tasks")))
        except OSError:
            return
        end = time.monotonic() + DEADLINE
        left = cgroups_of(tasks) if tasks else []
        while left and time.monotonic() < end:
            for where in left:
                thaw(where)
                try:
                    os.rmdir(where)
                except OSError:
                    time.sleep(0.01)
            left = [w for w in left if os.path.exists(w)]
        check(not left, f"cgroups stay: {left}")

    def renumber(self, ip):
        """Replaces the address of eth0."""
        old, self.ip = self.ip, ip
        self.inside("sh", "-c", f"ip addr del {old}/24 dev eth0 && "
                    f"ip addr add {ip}/24 dev eth0 && "
                    f"ip route replace default via {NET}254")

    # ---- links: incoming packets that are dropped ----

    def drop_from(self, *others):
        addrs = ", ".join(o.ip for o in others)
        self.inside("nft", "add table ip cut; add set ip cut from "
                    "{ type ipv4_addr; }; add chain ip cut in { type filter "
                    "hook prerouting priority -400; }; flush chain ip cut in; "
                    "add rule ip cut in ip saddr @from drop; "
                    f"add element ip cut from {{ {addrs} }}")

    def heal(self):
        self.inside("nft", "add table ip cut; delete table ip cut")

    # ---- the daemon ----

    def start(self, wait=True):
        if self.holder is None:
            return self.boot(wait=wait)
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(
                ["nsenter", "-t", str(self.inner), "-n", "-m", "-u", "-i",
                 "-p", "-T", self.program, "daemon", "--root", self.root,
                 "--run", self.run, *self.args], stdout=log, stderr=log,
                stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)
        children = f"/proc/{self.process.pid}/task/{self.process.pid}/children"

        def child():
            if self.process.poll() is not None:
                raise Failed("the daemon ended:\n" + self.log()[-3000:])
            return open(children).read().split()
        self.pid = int(wait_for("nsenter forks", child)[0])
        if wait:
            wait_for(f"{self.name} answers", self.answers)
        return self

    def answers(self):
        if self.process.poll() is not None:
            raise Failed(f"{self.name}'s daemon ended:\n{self.log()[-3000:]}")
        try:
            return self.ask("GET", "/_ping").status == 200
        except OSError:
            return False

    def is_up(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        os.kill(self.pid, signal.SIGKILL)
        self.process.wait()
        self.process = None

    def stop(self):
        """Stops the daemon with SIGTERM. Returns the exit code."""
        if not self.is_up():
            return 0
        os.kill(self.pid, signal.SIGTERM)
        try:
            code = self.process.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            self.kill()
            raise Failed(f"{self.name} does not end on SIGTERM") from None
        self.process = None
        return code

    def pause(self):
        """Sends SIGSTOP to the daemon. nsenter stops itself when its child
        stops."""
        os.kill(self.pid, signal.SIGSTOP)
        self.paused = True
        wait_for("nsenter stops", lambda: open(
            f"/proc/{self.process.pid}/stat").read().split()[2] == "T")

    def resume(self):
        os.kill(self.pid, signal.SIGCONT)
        os.kill(self.process.pid, signal.SIGCONT)
        self.paused = False

    # ---- the cluster as this host reports it ----

    def swarm(self, *args, **kw):
        return self.command([self.client, "-H", self.host, *args], **kw)

    def init(self, *flags):
        if "TEST_PATIENT" in os.environ and {"--answer-timeout", "--restore"}.isdisjoint(flags):
            flags = "--answer-timeout", PATIENCE, *flags
        self.swarm("init", "--advertise-addr", "eth0", *flags)
        return self.know()

    def know(self):
        self.id = self.info()["NodeID"]
        return self

    def info(self):
        return self.ask("GET", "/info").json()["Swarm"]

    def state(self):
        """Returns "active", "pending", "locked" ..., or None if there is no
        answer."""
        try:
            return self.info()["LocalNodeState"]
        except (OSError, ValueError):
            return None

    def token(self, role):
        return self.swarm("join-token", "-q", role).strip()

    @staticmethod
    def let_store_networks():
        """Waits until the host's disk has its networks, routes and certificates:
        NETWORK_CACHE_WRITE_MS after a change. No answer of the host shows it."""
        time.sleep(7)

    def join(self, manager, role="worker", token=None, ok=True, args=()):
        """Joins through this manager, by default with its current token."""
        token = token or manager.token(role)
        at = manager if isinstance(manager, str) else manager.ip + ":2377"
        said = self.swarm("join", "--token", token, "--advertise-addr", "eth0",
                          *args, at, ok=ok)
        if ok:
            self.know()
        return said

    def nodes(self):
        """Returns {id: node}, or {} while the manager cannot answer."""
        try:
            a = self.ask("GET", "/nodes")
        except OSError:
            return {}
        return {n["ID"]: n for n in a.json()} if a.status == 200 else {}

    def node(self, which):
        """Returns another host's node object, as this manager has it."""
        nodes = self.nodes()
        if not nodes:
            raise Gone(f"{self.name} cannot say")
        return nodes.get(which.id)

    def tell(self):
        """Returns the manager's nodes and tasks as text, to report a failure.
        """
        try:
            tasks = self.ask("GET", "/tasks")
            rows = [(t["ID"][:5], t.get("NodeID", "-")[:5], t["DesiredState"],
                     t["Status"]["State"], t["Status"].get("Err"))
                    for t in tasks.json()] if tasks.status == 200 else \
                [tasks.json()]
            rows += [(n["ID"][:5], n["Description"]["Hostname"], n["Status"],
                      n["Spec"], n.get("ManagerStatus"))
                     for n in self.nodes().values()]
            return "\n  ".join(str(r) for r in [self.info(), *rows])
        except (OSError, ValueError) as e:
            return str(e)

    def last_words(self):
        """Returns the ends of the services' logs if a task has failed. Its cause
        may be in the log of another service."""
        with contextlib.suppress(OSError, ValueError, subprocess.TimeoutExpired):
            tasks = self.ask("GET", "/tasks")
            rows = tasks.json() if tasks.status == 200 else []
            failed = [t for t in rows if t["Status"]["State"] == "failed"]
            services = list(dict.fromkeys(t.get("ServiceID") for t in failed + rows))
            return "".join(self.swarm("service", "logs", "-t", "--tail", "8", s, ok=None)[-2500:]
                           for s in services[:4] if failed and s)
        return ""

    # ---- processes on the host ----

    def supervisors(self):
        """Returns {task ID: PID} of the supervisors on this host."""
        found = {}
        here = os.path.join(self.run, "tasks").encode() + b"/"
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{pid}/cmdline", "rb") as f:
                    line = f.read()
                with open(f"/proc/{pid}/stat") as f:
                    dead = f.read().rsplit(")", 1)[1].split()[0] in "ZX"
            except OSError:
                continue
            m = re.search(re.escape(here) + rb"([a-z0-9]+)", line)
            if m and not dead:
                found[m.group(1).decode()] = int(pid)
        return found

    def outer_pid(self, pid):
        """Converts a PID of this host to one of the test's namespace."""
        inner = os.stat(f"/proc/{self.inner}/ns/pid").st_ino
        for p in filter(str.isdigit, os.listdir("/proc")):
            try:
                with open(f"/proc/{p}/status") as f:
                    ids = re.search(r"^NSpid:(.*)$", f.read(), re.M)
                ids = ids.group(1).split()
                if str(pid) in ids[1:2] and self.owns(int(p), inner):
                    return int(p)
            except OSError:
                continue
        return None

    def cpu_ms(self, *contained):
        """Returns the processor time of all processes outside of containers,
        and of those with these PIDs on this host. Children count both before
        and after their end, so an end adds no old work to a difference."""
        own, ticks = os.readlink(f"/proc/{self.pid}/ns/pid"), 0
        others = {self.outer_pid(int(p)) for p in contained}
        for p in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError), open(f"/proc/{p}/stat") as f:
                if int(p) in others or os.readlink(f"/proc/{p}/ns/pid") == own:
                    ticks += sum(map(int, f.read().rsplit(")")[-1].split()[11:15]))
        return ticks * 1000 / os.sysconf("SC_CLK_TCK")

    def owns(self, p, inner):
        """Returns true if p or one of its ancestors is in this PID namespace.
        """
        while p > 1:
            try:
                if os.stat(f"/proc/{p}/ns/pid").st_ino == inner:
                    return True
                with open(f"/proc/{p}/stat") as f:
                    p = int(f.read().rsplit(")", 1)[1].split()[1])
            except OSError:
                return False
        return False

    def kill_container(self, pid):
        self.inside("kill", "-9", str(pid))


class Cluster:
    """Hosts on a bridge. Use it as a context manager."""
    host_type = Host

    def __init__(self, managers=0, workers=0, init=(), args=()):
        self.dir = tempfile.mkdtemp(prefix="swarm-cl-")
        os.chmod(self.dir, 0o755)
        self.hosts, self.args = [], list(args)
        self.mounts = []
        self.want = (managers, workers, init)

    def __enter__(self):
        try:
            # Otherwise it takes the lowest address of its ports, and hosts
            # lose it for half a minute when another one boots.
            run("ip", "link", "add", BRIDGE, "address", "02:09:00:00:00:fe",
                "type", "bridge")
            run("ip", "addr", "add", NET + "254/24", "dev", BRIDGE)
            run("ip", "link", "set", BRIDGE, "up")
            self.build(*self.want)
        except BaseException:
            self.report()
            self.end()
            raise
        return self

    def __exit__(self, kind, value, trace):
        try:
            if kind is not None:
                self.report()
                return
            for h in self.hosts:
                if not h.paused:
                    h.check_memory()
        finally:
            self.end()

    def report(self):
        awake = [h for h in self.hosts if h.is_up() and not h.paused]
        for h in awake:
            print(f"---- {h.name} {h.ip} {h.id}: {h.tell()}")
        print("---- tasks\n" + next(filter(None, (h.last_words() for h in awake)), ""))
        for h in self.hosts:
            if os.path.exists(h.log_path):
                print(f"---- {h.name} {h.ip} {h.id}\n{h.log()[-2500:]}")
        print("---- processes")
        for line in subprocess.getoutput(
                "ps -eww -o pid,ppid,stat,etimes,wchan:24,args").splitlines():
            if self.dir in line or "<defunct>" in line or "zap_pid" in line:
                print(line[:200])
        keep = os.environ.get("KEEP_LOGS")
        if keep:
            os.makedirs(keep, exist_ok=True)
            for h in self.hosts:
                if os.path.exists(h.log_path):
                    shutil.copy(h.log_path, os.path.join(keep, h.name))

    def end(self):
        for h in self.hosts:
            h.power_off()
        for where in reversed(self.mounts):
            run("umount", "-l", where, ok=False)
        run("ip", "link", "del", BRIDGE, ok=False)
        shutil.rmtree(self.dir, ignore_errors=True)
        left = [w for w in open("/proc/mounts").read().split()
                if w.startswith(self.dir)]
        check(not left and not os.path.exists(self.dir),
              f"left: {self.dir} {left}")

    # ---- creating hosts ----

    def host(self, size=None, boot=True, args=()):
        """Adds a host. With size, its root directory is a separate file system
        of that size."""
        h = self.host_type(self, len(self.hosts) + 1, [*self.args, *args])
        self.hosts.append(h)
        if size:
            run("mount", "-t", "tmpfs", "-o", f"size={size},mode=711", "none",
                h.root)
            self.mounts.append(h.root)
        return h.boot() if boot else h

    def build(self, managers, workers, init=()):
        for _ in range(managers + workers):
            self.host(boot=False).boot(wait=False)
        for h in self.hosts:
            wait_for(f"{h.name} answers", h.answers)
        if managers == 0:
            return
        first = self.hosts[0].init(*init)
        tokens = {r: first.token(r) for r in ("manager", "worker")}
        for h in self.hosts[1:managers]:
            h.join(first, token=tokens["manager"])
        for h in self.hosts[managers:]:
            h.join(first, token=tokens["worker"])
        self.wait_ready()

    # ---- the state of the cluster ----

    def managers(self):
        """Returns the hosts that are managers and answer."""
        return [h for h in self.hosts if h.is_up() and not h.paused and
                h.state() == "active" and h.info()["ControlAvailable"]]

    def leader(self, among=None):
        """Returns the leader according to these managers."""
        by_id = {h.id: h for h in self.hosts}

        def find():
            for m in among or self.hosts:
                if not m.is_up() or m.paused:
                    continue
                for n in m.nodes().values():
                    if (n.get("ManagerStatus") or {}).get("Leader"):
                        if by_id.get(n["ID"]) and by_id[n["ID"]].is_up():
                            return by_id[n["ID"]]
            return None
        return wait_for("there is a leader", find)

    def followers(self):
        leader = self.leader()
        return [h for h in self.managers() if h is not leader]

    def workers(self):
        return [h for h in self.hosts if h.is_up() and
                not h.info()["ControlAvailable"]]

    def wait_ready(self, hosts=None, by=None, seconds=None):
        """Waits until all managers (or by) report all these hosts as ready."""
        hosts = hosts or [h for h in self.hosts if h.id and h.is_up()]

        def ready():
            asked = by or self.managers()
            for m in asked:
                nodes = m.nodes()
                for h in hosts:
                    n = nodes.get(h.id)
                    if n is None or n["Status"]["State"] != "ready":
                        return False
                    status = n.get("ManagerStatus")
                    if status and status["Reachability"] != "reachable":
                        return False
            return bool(asked)
        try:
            wait_for("all nodes are ready", ready, seconds)
        except Failed as e:
            seen = {m.name: [(n["Description"]["Hostname"], n["Status"],
                              n.get("ManagerStatus"))
                             for n in m.nodes().values()]
                    for m in self.managers()}
            raise Failed(f"{e}: {seen}") from None

    @contextlib.contextmanager
    def unseen(self, h):
        """Pauses all other hosts while h is restarted. A host that is silent
        for 2 s loses its tasks, and on a busy machine a start may take longer.
        """
        others = [x for x in self.hosts if x is not h and x.is_up()]
        for x in others:
            x.pause()
        try:
            yield
        finally:
            for x in others:
                x.resume()

    def start_all(self):
        """Starts all hosts after they were killed. Each is paused until the
        last one runs, so that none declares another one down."""
        for h in self.hosts:
            h.start()
            h.pause()
        for h in self.hosts:
            h.resume()

    def write(self, at, name, seconds=None):
        """Creates a service without tasks, which must succeed soon."""
        def created():
            try:
                a = at.ask("POST", "/services/create", {
                    "Name": name, "TaskTemplate": {
                        "ContainerSpec": {"Image": "swarm/whoami"}},
                    "Mode": {"Replicated": {"Replicas": 0}}},
                    {"Idempotency-Key": f"{id(self)}-{name}"})
            except OSError:
                return False
            said[0] = a.body
            return a.status == 201
        said = [None]
        try:
            wait_for(f"a write through {at.name}", created, seconds)
        except Failed as e:
            raise Failed(f"{e}: {said[0]}") from None

    # ---- links ----

    def cut(self, *groups):
        """Cuts the links between hosts of different groups."""
        for g in groups:
            others = [h for o in groups if o is not g for h in o]
            for h in g:
                if others and h.holder:
                    h.drop_from(*others)

    def heal(self):
        for h in self.hosts:
            if h.holder:
                h.heal()

    # ---- consistency ----

    def same_everywhere(self):
        """Returns the objects of the managers if all have the same ones,
        otherwise None."""
        first = None
        for m in self.managers():
            try:
                got = [m.ask("GET", p) for p in ("/nodes", "/services",
                                                 "/tasks", "/networks")]
            except OSError:
                return None
            if any(a.status != 200 for a in got):
                return None
            # Each host has its own network with the name bridge.
            got = [sorted((o for o in a.json() if o.get("Name") != "bridge"),
                          key=lambda o: o.get("ID") or o["Id"]) for a in got]
            if first is not None and got != first:
                return None
            first = got
        return first

    def wait_converged(self, seconds=None):
        """Waits until all managers agree, every service has its tasks running,
        and each host runs exactly the tasks that it should."""
        why = [None]

        def converged():
            all_ = self.same_everywhere()
            if all_ is None:
                why[0] = "the managers differ"
                return False
            why[0] = self.unwanted(*all_)
            return not why[0]
        try:
            wait_for("the cluster converges", converged, seconds)
        except Failed as e:
            raise Failed(f"{e}: {why[0]}") from None

    def unwanted(self, nodes, services, tasks, _):
        for s in services:
            want = s["Spec"]["Mode"].get("Replicated", {}).get("Replicas")
            if want is None:
                continue
            run_ = [t for t in tasks if t["ServiceID"] == s["ID"] and
                    t["Status"]["State"] == t["DesiredState"] == "running"]
            if len(run_) != want:
                return f"{s['Spec']['Name']}: {len(run_)} of {want} run: " + \
                    str([(t["NodeID"], t["Status"]["State"],
                          t["DesiredState"], t["Status"].get("Err"))
                         for t in tasks if t["ServiceID"] == s["ID"]])
        for h in self.hosts:
            if h.holder is None or h.id not in {n["ID"] for n in nodes}:
                continue
            want = {t["ID"] for t in tasks if t.get("NodeID") == h.id and
                    t["DesiredState"] == "running" and
                    t["Status"]["State"] == "running"}
            there = set(h.supervisors())
            if want != there:
                return f"{h.name}: missing {want - there}, " \
                       f"left over {there - want}"
        return None


class DiskHost(Host):
    """Its ROOT is a disk of its own. A power cut loses what the kernel has not
    written to it."""
    disk = None

    def boot(self, clock=None, wait=True):
        """Its clock since boot starts over. Only that tells the copier that
        the times of files may have been lost."""
        if clock is None:
            clock = 1 - int(time.clock_gettime(time.CLOCK_BOOTTIME))
        if not os.path.ismount(self.root):
            self.disk = Disk(self.dir + "/disk", self.root)
            self.cluster.mounts.append(self.root)
        return super().boot(clock, wait)

    def power_off(self):
        loses = self.holder is not None and self.disk is not None
        if loses:
            # Nobody must hear what the dying processes make of their errors.
            self.unplug()
            self.disk.die()
        super().power_off()
        if loses:
            self.disk.remount()


class DiskCluster(Cluster):
    host_type = DiskHost

    def end(self):
        for h in self.hosts:
            h.disk = None  # it is not mounted again
        super().end()


def port_open(ip, port):
    with socket.socket() as s:
        s.settimeout(2)
        return s.connect_ex((ip, port)) == 0
