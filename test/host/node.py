"""node.py - runs a real daemon in a scratch directory, for the host tests. All
waits have a deadline. Everything that is created is removed, even if a test
fails. Processes are ended by PID."""
import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import traceback

HERE = os.path.dirname(os.path.abspath(__file__))
REPO = os.path.dirname(os.path.dirname(HERE))
SWARM = os.environ.get("SWARM", os.path.join(REPO, "swarm"))
SANITIZED = bool(re.search(b"__[at]san_init", open(SWARM, "rb").read()))
# the processor is emulated, see test/vm/boot
EMULATED = "VM_GUEST" in os.environ
# long enough for a busy machine; successful tests do not wait for it
DEADLINE = int(os.environ.get("TEST_DEADLINE", "90"))  # seconds
# the built-in image and the init of containers need a static program
if SANITIZED:
    os.environ["SWARM_WHOAMI"] = os.path.join(REPO, "swarm")
CGROUP = "/sys/fs/cgroup"
LONG = "TEST_LONG" in os.environ  # make test-long
SOAK = "TEST_SOAK" in os.environ  # make soak
PATIENCE = "15s"  # see real_timeouts()
GATE_SLACK = 10  # make test runs many tests at once, so it multiplies time limits
# With -d, stack deploy does not wait. compose up always does.
ONLY_STACK_DEPLOY = {"-d", "--detach", "--only", "--prune", "--resolve-image",
                     "--routes-from-labels", "--snapshot", "--timeout"}
CRASH_SIGNALS = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL,
                 signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}
SANITIZER_REPORT = re.compile(r"ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|"
                              r"\.[ch]:\d+:\d+: runtime error:")


def long(test):
    """Marks a test that is too slow, or computes too much, for make test."""
    test.long = True
    return test


def soak(test):
    """Marks a test that make soak runs, too: it uses seed() or repetitions()."""
    test.soak = True
    return test


def soak_only(test):
    """Marks a search that only make soak runs."""
    test.soak_only = True
    return long(soak(test))


def alone(test):
    """Marks a test that counts objects of the whole machine, such as cgroups.
    No other test runs beside it."""
    test.alone = True
    return test


def real_timeouts(test):
    """Marks a test whose cluster must detect a failure, or is created with a command
    of the manual. Its nodes are declared down as quickly as a user's, so it runs on a
    quiet machine. The clusters of other tests wait PATIENCE for a slow node."""
    test.real_timeouts = True
    return test


def of_stack_deploy(test):
    """Marks a test of what stack deploy does differently. See deploy_words()."""
    test.of_stack_deploy = True
    return test


def timed(test):
    """Marks a test that uses in_time(), or needs the product to meet a time
    limit of its own. In make test-long, it runs alone."""
    test.timed = True
    return real_timeouts(test)


def in_time(took, limit):
    """Returns whether took is below limit. Only make test-long, which runs the
    test alone, holds it to the exact limit."""
    check("TEST_UNTIMED" not in os.environ, "a test that uses in_time() needs @timed")
    return took < limit * (1 if LONG else GATE_SLACK)


def seed():
    """Returns and prints $SEED, or else a new seed in make soak and a fixed one
    in the other suites."""
    chosen = int(os.environ.get("SEED", SOAK and random.randrange(1 << 30)))
    print(f"# SEED={chosen}")
    return chosen


def repetitions(variable, usual, in_soak):
    """Returns how often a test repeats something. The variable overrides it."""
    return int(os.environ.get(variable, in_soak if SOAK else usual))


class Failed(Exception):
    """A test failed."""


class Gone(Failed):
    """An object disappeared while it was read, or does not exist yet.
    wait_for() tries again."""


class Skipped(Exception):
    """A test cannot run, because this machine lacks a capability of
    test/capabilities. It counts as neither passed nor failed."""

    def __init__(self, capability, why):
        super().__init__(f"[{capability}] {why}")


class Crashed(Exception):
    """A command has crashed. The test fails even if it catches this, or if
    another thread has raised it. seen also lists the threads that have crashed."""
    seen = []


def check_no_crash(what, status, said):
    """A shell reports a signal as 128 plus its number. A sanitizer exits with 1,
    like a refusal, so only its report shows the difference."""
    if status != 0 and (-status in CRASH_SIGNALS or status - 128 in CRASH_SIGNALS
                        or SANITIZER_REPORT.search(said)):
        Crashed.seen.append(f"{what}: it crashed, exit {status}\n{said[-4000:]}")
        raise Crashed(Crashed.seen[-1])


def check_exit(what, status, ok, said=""):
    """ok=True expects the status 0. ok=False expects the command to exit with
    another status, and not to be killed. ok=None accepts any end but a crash."""
    check_no_crash(what, status, said)
    if ok is not None and not (status == 0 if ok else status > 0):
        raise Failed(f"{what}: exit {status}\n{said}")


def check(cond, what, operands=None):
    """test/harness/explain.py supplies the operands."""
    if not cond:
        raise Failed(f"{what}\n{operands}" if operands else what)


def check_in(part, whole):
    if part not in whole:
        raise Failed(f"{part!r} is not in:\n{whole}")


class Meanwhile(threading.Thread):
    """A thread that runs within a with statement. Its run() must end when done
    is set. If run() raises an exception, the with statement raises it at its end."""

    def __init__(self):
        super().__init__(daemon=True)
        self.done, self.exception = threading.Event(), None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *why):
        self.done.set()
        self.join()
        if self.exception is not None:
            raise self.exception


def record_crash(what, exception):
    """Makes the test fail at its end. The exception is printed immediately, because
    it may be the cause of another failure."""
    Crashed.seen.append(f"{what} has crashed\n" + "".join(traceback.format_exception(exception)))
    print(Crashed.seen[-1], file=sys.stderr, flush=True)


def on_thread_exception(args):
    if isinstance(args.thread, Meanwhile):
        args.thread.exception = args.exc_value
    record_crash(f"the thread {args.thread.name}", args.exc_value)


def on_handler_exception(server, *_):
    """A client may close its connection at any time, or reject a certificate."""
    exception = sys.exc_info()[1]
    if not isinstance(exception, (ConnectionError, TimeoutError, ssl.SSLError)):
        record_crash(f"a handler of {type(server).__name__}", exception)


# By default, Python only prints these exceptions, and the test would pass.
threading.excepthook = on_thread_exception
socketserver.BaseServer.handle_error = on_handler_exception


class Stalls(Meanwhile):
    """Records when this machine stalled for longer than seconds, because it is
    busy or emulated. Delays at those times are not the product's fault."""

    def __init__(self, seconds=0.5):
        super().__init__()
        self.seconds, self.at = seconds, []

    def run(self):
        last = time.monotonic()
        while not self.done.wait(0.05):
            now = time.monotonic()
            if now - last > self.seconds:
                self.at.append((last, now))
            last = now

    def before(self, when):
        """Returns true if a stall may have caused an event at this time."""
        return any(end > when - 5 and begin < when for begin, end in self.at)


def wait_for(what, fn, seconds=None):
    """Returns the first true value of fn(). After the deadline, raises Failed
    with what and the last error."""
    seconds = seconds or DEADLINE
    end, why = time.monotonic() + seconds, ""
    while True:
        # checked before fn(): it always gets a last try
        late = time.monotonic() > end
        try:
            got, why = fn(), ""
        except Gone as e:
            got, why = None, f": {e}"
        if got:
            return got
        if late:
            raise Failed(f"not within {seconds} s: {what}{why}")
        # A long wait leaves the processors to other tests.
        waited = time.monotonic() - (end - seconds)
        time.sleep(min(max(waited / 50, 0.02), 0.5))


def processes(word):
    """Returns the PIDs of processes with word in their command line."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                line = f.read()
            with open(f"/proc/{pid}/stat") as f:
                state = f.read().rsplit(")", 1)[1].split()[0]
        except OSError:
            continue
        if word.encode() in line and state != "Z" and int(pid) != os.getpid():
            found.append(int(pid))
    return found


def thaw(cgroup):
    """With cgroups v1, a paused process does not even end on SIGKILL."""
    with contextlib.suppress(OSError), \
            open(os.path.join(cgroup, "freezer.state"), "r+") as f:
        f.write("THAWED")


class Background:
    """A swarm command that runs within a with statement. Its output can be
    read at any time."""

    def __init__(self, n, *words, program=SWARM):
        self.out = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [program, "-H", n.host, *words], stdout=self.out,
            stderr=subprocess.STDOUT)

    def __enter__(self):
        return self

    def __exit__(self, *why):
        if not self.has_ended():
            self.process.send_signal(signal.SIGINT)
        with self.out:
            check_no_crash(self.process.args, self.process.wait(30), self.text())

    def has_ended(self):
        return self.process.poll() is not None

    def text(self):
        at = os.fstat(self.out.fileno()).st_size
        return os.pread(self.out.fileno(), at, 0).decode(errors="replace")

    def says(self, word):
        """Waits for word in the output, and returns all output so far."""
        wait_for(f"the command says {word!r}", lambda: word in self.text())
        return self.text()


def deploy_words(name=None, *flags, file=None, archive=None):
    """Returns the arguments that deploy a project as the README does, with swarm compose.
    Only a flag that this command lacks, or @of_stack_deploy, selects stack deploy."""
    def option(flag, value):
        return [flag, value] if value else []
    if "TEST_STACK_DEPLOY" not in os.environ and \
            ONLY_STACK_DEPLOY.isdisjoint(flag.partition("=")[0] for flag in flags):
        return ["compose", *option("-p", name), *option("-f", file),
                *option("--project-archive", archive), "up", "-d", *flags]
    return ["stack", "deploy", *option("-c", file), *option("--archive", archive),
            *["--resolve-image=never"] * (not archive), *flags, *filter(None, [name])]


class Answer:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    def json(self):
        return json.loads(self.body)


class Unix(http.client.HTTPConnection):
    def __init__(self, path, seconds=60):
        super().__init__("localhost", timeout=seconds)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


class Node:
    """A daemon. Use it as a context manager."""
    door = None  # instead of the socket: ssh://box

    def __init__(self, runtime=None, args=(), cgroup=None, env=None):
        self.env = {**os.environ, **(env or {})}
        self.dir = tempfile.mkdtemp(prefix="swarm-host-")
        self.root = os.path.join(self.dir, "root")
        self.run = os.path.join(self.dir, "run")
        self.sock = os.path.join(self.run, "swarm.sock")
        self.log_path = os.path.join(self.dir, "daemon.log")
        self.args = list(args) + (["--runtime", runtime] if runtime else [])
        # Mounts only one version of cgroups for this daemon.
        mount = {"v1": f"mount -t tmpfs none {CGROUP}/unified 2>/dev/null;",
                 "v2": f"mount -t cgroup2 none {CGROUP} &&"}.get(cgroup)
        self.wrap = ["unshare", "-m", "sh", "-c", mount + ' exec "$@"',
                     "sh"] if mount else []
        self.process = None
        self.before = self.counts()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, kind, value, trace):
        failed = kind is not None
        try:
            if failed:
                print(self.log()[-4000:])
            self.leave()
            self.check_memory()
        except (Failed, OSError) as e:
            if not failed:
                raise
            print("while ending:", e)
        finally:
            self.stop()
            self.sweep()

    # ---- the daemon ----

    def start(self, wait=True):
        log = open(self.log_path, "a")
        self.process = subprocess.Popen(
            [*self.wrap, SWARM, "daemon", "--root", self.root, "--run", self.run,
             *self.args], stdout=log, stderr=log, stdin=subprocess.DEVNULL,
            env=self.env)
        log.close()
        if wait:
            wait_for("the daemon answers", self.answers)
        return self

    def answers(self):
        if self.process.poll() is not None:
            raise Failed("the daemon ended:\n" + self.log()[-3000:])
        try:
            return self.ask("GET", "/_ping").status == 200
        except OSError:
            return False

    def log(self):
        with open(self.log_path, errors="replace") as f:
            return f.read()

    def kill(self):
        """Kills the daemon with SIGKILL, like a crash."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(DEADLINE)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
                raise Failed("the daemon does not end on SIGTERM")
        return self.process.returncode if self.process else 0

    def check_memory(self):
        """The sanitizer looks for leaks only when the daemon exits."""
        if SANITIZED and os.path.exists(self.log_path):
            with contextlib.suppress(ProcessLookupError):
                self.stop()  # unless an upgrade's guard has started another
            found = SANITIZER_REPORT.search(self.log())
            check(not found, found and found.string[found.start():][:6000])

    def leave(self):
        if self.process and self.process.poll() is None:
            self.swarm("leave", "--force", ok=None)

    def sweep(self):
        """Removes what a failed test may have left: ends processes by PID,
        then deletes files."""
        for _ in range(50):  # a process that ends may have started another one
            left = processes(self.dir)
            for pid in left:
                try:
                    os.kill(pid, signal.SIGKILL)
                except OSError:
                    pass
            if not left:
                break
            time.sleep(0.02)
        self.sweep_cgroups()
        for line in reversed(open("/proc/mounts").read().splitlines()):
            where = line.split()[1]
            if where.startswith(self.dir):
                subprocess.run(["umount", "-l", where], check=False)
        shutil.rmtree(self.dir, ignore_errors=True)

    def sweep_cgroups(self):
        """Removes cgroups of containers whose supervisors were killed."""
        try:
            tasks = os.listdir(os.path.join(self.run, "tasks"))
        except OSError:
            return
        for where, _, _ in list(os.walk(CGROUP, topdown=False)):
            if os.path.basename(where) not in tasks:
                continue
            thaw(where)
            with open(os.path.join(where, "cgroup.procs")) as f:
                for pid in f.read().split():
                    os.kill(int(pid), signal.SIGKILL)
            for _ in range(50):
                try:
                    os.rmdir(where)
                    break
                except OSError:
                    time.sleep(0.02)

    # ---- requests and commands ----

    @property
    def host(self):
        """Returns how clients reach the daemon."""
        return self.door or "unix://" + self.sock

    def ask(self, method, path, body=None, headers=None):
        http_ = Unix(self.sock)
        headers = dict(headers or {})
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
            headers.setdefault("Content-Type", "application/json")
        http_.request(method, path, body, headers)
        a = http_.getresponse()
        answer = Answer(a.status, a.headers, a.read())
        http_.close()
        return answer

    def command(self, argv, ok=True, stdin=None, env=None, stderr=False, timeout=120):
        """For ok, see check_exit(). Returns stdout, and stderr if wanted or if
        ok is not True."""
        try:
            done = subprocess.run(argv, input=stdin, capture_output=True,
                                  timeout=max(timeout, DEADLINE), check=False,
                                  env={**os.environ, **(env or {})})
        except subprocess.TimeoutExpired as e:
            said = (e.stdout or b"") + (e.stderr or b"")
            print("---- the command that did not end\n" + said[-2500:].decode(errors="replace"))
            raise
        out = done.stdout.decode(errors="replace")
        err = done.stderr.decode(errors="replace")
        check_exit(" ".join(argv), done.returncode, ok, out + err)
        return out if ok and not stderr else out + err

    def swarm(self, *args, **kw):
        return self.command([SWARM, "-H", self.host, *args], **kw)

    def deploy(self, name, *flags, file="-", **kw):
        """Returns all that the command says. See deploy_words()."""
        return self.swarm(*deploy_words(name, *flags, file=file), stderr=True, **kw)

    def docker(self, *args, **kw):
        return self.command(["docker", "-H", self.host, *args],
                            **kw)

    def init(self):
        self.swarm("init")
        return self

    def create(self, *args, wait=True, count=None):
        """Runs service create --detach, waits until the service runs, and
        returns its ID. count: of the tasks of a global service."""
        sid = self.swarm("service", "create", "--detach", *args).strip()
        if wait:
            self.wait_running(sid, count)
        return sid

    def tasks(self, service=None):
        path = "/tasks"
        if service:
            path += '?filters={"service":{"%s":true}}' % service
        a = self.ask("GET", path)
        check(a.status == 200, (path, a.status, a.body))
        return a.json()

    def live(self, service):
        return [t for t in self.tasks(service)
                if t["Status"]["State"] == "running"
                and t["DesiredState"] == "running"]

    def wait_running(self, service, count=None):
        if count is None:
            mode = self.ask("GET", f"/services/{service}").json()["Spec"]["Mode"]
            count = mode.get("Replicated", {}).get("Replicas", 1)
        try:
            return wait_for(f"{count} tasks of {service} run", lambda:
                            (lambda l: len(l) == count and (l or True))(
                                self.live(service)))
        except Failed as e:
            rows = [(t["Status"]["State"], t["DesiredState"],
                     t["Status"].get("Err") or t["Status"].get("Message"))
                    for t in self.tasks(service)]
            raise Failed(f"{e}; tasks: {rows}") from None

    def logs(self, ref):
        return self.swarm("service", "logs", "--raw", ref)

    def address(self, task):
        """Returns the address of a running task, read in its namespace."""
        pid = task["Status"]["ContainerStatus"]["PID"]
        out = subprocess.run(
            ["nsenter", "-t", str(pid), "-n", "ip", "-4", "-o", "addr", "show",
             "dev", "eth0"], capture_output=True, check=True).stdout.decode()
        return out.split()[3].split("/")[0]

    # ---- leaks ----

    def counts(self):
        """Counts everything that could leak."""
        mounts = open("/proc/mounts").read()
        # if_nameindex() reads this namespace. /sys shows the one that it was
        # mounted in.
        links = [name for _, name in socket.if_nameindex()]
        cgroups = 0
        for where, _, _ in os.walk(CGROUP):
            cgroups += "/swarm/" in where + "/"
        tables = subprocess.run(["nft", "list", "ruleset"],
                                capture_output=True, check=False).stdout
        tree = 0
        for part in ("root/containers", "run/tasks", "run/runc"):
            for _, dirs, files in os.walk(os.path.join(self.dir, part)):
                tree += len(dirs) + len(files)
        return {
            "processes": len([p for p in processes(self.dir)
                              if not self.process or p != self.process.pid]),
            "mounts": mounts.count(self.dir),
            "veths": len([l for l in links if l.startswith(("sw", "veth"))
                          and not l.startswith("swarm")]),
            "cgroups": cgroups,
            "files": tree,
            "nft lines": len(tables.splitlines()),
        }


def curl(url):
    """Requests a URL of a running task. Retries, since the task and its port
    may need a moment."""
    done = subprocess.run(["curl", "-sS", "--max-time", "5", "--retry", "5",
                           "--retry-connrefused", "--retry-delay", "1", url],
                          capture_output=True, check=False)
    if done.returncode != 0:
        raise Failed(f"curl {url}: {done.stderr.decode()}")
    return done.stdout.decode()
