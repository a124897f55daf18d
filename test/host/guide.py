"""guide.py - runs the commands of a Markdown page on simulated hosts.

Each command in a block marked sh must succeed. A command with curl is repeated
until it does, because a task that runs may not listen yet. Blocks marked text
are not run. Comments, which readers do not see, supply the rest. Each is a line
of the form <!-- test: WORD ARGUMENTS -->:

  hosts NAME...      boot these hosts, as they are after the installation
  cluster NAME...    the same, in a cluster; the role is the start of the name
  machines NAME...   boot empty hosts (machine.py), and type on a laptop
  package VERSION    with machines: make swarm_VERSION_amd64.deb
  on NAME            type on this host from now on; at first, on the first one
  off NAME           cut the host's power
  boot NAME          restore it
  restic             load the image localhost/restic:1 on this host
  haproxy            load an image with HAProxy, and have the proxies use it
  do COMMAND         run a command that the page does not show
  until COMMAND      the same, repeated until it succeeds
  replace A with B   from now on, type B where a command has A
  save FILE          the next block is this file
  status N           the commands of the next block exit with N
  interrupt          they run until interrupted: wait for a line of output
  skip REASON        the next block cannot run here
  long               only make test-long runs this page
  own FILE           the test in this file runs the page, with further words

Hosts have the addresses 10.9.0.1, 10.9.0.2 and so on, and no route to the
outside. They share a working directory, where app.tar holds busybox as the
image localhost/app:1. $REPO is the top of the source tree.

A page of the reference has the same comments, in the form .\\" test: WORD ARGUMENTS.
There, only a literal block after the word "run" is run."""
import os
import re
import select
import shutil
import subprocess

import archives
import backups
import machine
import routes
from cluster import Cluster, Host
from node import DEADLINE, REPO, SWARM, Failed, Gone, check, check_no_crash, wait_for

PARTS = re.compile(r"^<!-- test: (\w+) ?([^\n]*?) ?-->$|^```(\w*)\n(.*?)^```$",
                   re.M | re.S)
PROGRAM = "/usr/local/bin/swarm"
# What a page writes to these directories stays on the simulated host.
INSTALL = """set -e
for d in /etc /usr/bin /usr/local; do
    mkdir -p "$1/upper$d" "$1/work$d"
    mount -t overlay -o "lowerdir=$d,upperdir=$1/upper$d,workdir=$1/work$d" none $d
done
mount -t tmpfs -o mode=755 none /var/lib
ln -s "$1/root" /var/lib/swarm
ln -s "$1/run" /run/swarm
install -m 755 "$2" /usr/local/bin/swarm
printf '#!/bin/sh\\nexec "$@"\\n' | install -m 755 /dev/stdin /usr/local/bin/sudo
[ -e "$1/upper/etc/default/swarm" ] || install -D -m 644 /dev/null /etc/default/swarm
"""


def read(name: str) -> str:
    """Returns a page of the source tree. In an mdoc page, the comments and literal blocks
    are converted to Markdown, on the same lines."""
    with open(os.path.join(REPO, name)) as f:
        text = f.read()
    if name.endswith(".md"):
        return text
    for mdoc, markdown in ((r'\.\\" test: run\n\.Bd -literal.*', "\n```sh"),
                           (r'\.\\" (test: .*)', r"<!-- \1 -->")):
        text = re.sub(f"(?m)^{mdoc}$", markdown, text)
    text = re.sub(r"(?ms)^(?:\.Bd -literal[^\n]*|```(sh))$(.*?)^\.Ed$",
                  lambda m: f"```{m[1] or 'text'}{m[2]}```", text)
    return text.replace("\\&", "").replace("\\e", "\\")


def blocks(name: str) -> list[str]:
    """Returns the content of each block of a page."""
    return [arguments[1] for _, word, arguments in parts(read(name)) if word == "block"]


def parts(text):
    """Yields (line, word, arguments). A block has the word "block", and its
    language and content as arguments."""
    for m in PARTS.finditer(text):
        line = text.count("\n", 0, m.start()) + 1
        yield (line, m[1], [m[2]]) if m[1] else (line, "block", [m[3], m[4]])


def commands(block):
    return [c for c in block.replace("\\\n", " ").splitlines()
            if c.strip() and not c.startswith("#")]


class Installed(Host):
    """A host with swarm at its usual paths. The methods start and stop take the
    place of systemd."""
    installed_for = None

    def __init__(self, cluster, name):
        super().__init__(cluster, len(cluster.hosts) + 1)
        self.name, self.program = name, PROGRAM
        cluster.hosts.append(self)

    def start(self, wait=True):
        if self.holder is None:
            return self.boot(wait=wait)
        if self.installed_for is not self.holder:
            self.inside("sh", "-c", INSTALL, "sh", self.dir, SWARM)
            self.installed_for = self.holder
        self.args = " ".join(re.findall(
            "^SWARM_ARGS=(.*)", self.inside("cat", "/etc/default/swarm"),
            re.M)[-1:]).split()
        return super().start(wait=wait)

    def restart(self):
        self.stop()
        self.start()


class Reader:
    """Follows a page. Each word of a comment is a method."""

    def __init__(self, cluster):
        self.c, self.host, self.replaced, self.next = cluster, None, {}, {}
        self.home = os.path.join(cluster.dir, "home")
        os.makedirs(self.home, exist_ok=True)
        self.write("app.tar", archives.old_save(
            [(["localhost/app:1"], [archives.shell()])]))
        self.write(".curlrc", b"fail\nmax-time = 30\n")
        shutil.copy(SWARM, os.path.join(self.home, "swarm"))

    def write(self, name, data):
        with open(os.path.join(self.home, name), "wb") as f:
            f.write(data)

    def named(self, name):
        return {h.name: h for h in self.c.hosts}[name]

    def shell(self, command):
        return ["nsenter", "-t", str(self.host.inner), "-n", "-m", "-u", "-i",
                "-p", "env", "-i", "-C", self.home, f"HOME={self.home}",
                f"REPO={REPO}", "PATH=/usr/local/bin:" + os.environ["PATH"],
                "bash", "-eo", "pipefail", "-c", command]

    def do(self, command, status=0):
        unit = re.fullmatch(r"sudo systemctl (start|stop|restart) swarm", command)
        if unit:
            getattr(self.host, unit[1])()
            return True
        done = subprocess.run(self.shell(command), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=2 * DEADLINE, check=False)
        check_no_crash(command, done.returncode, done.stdout.decode(errors="replace"))
        if done.returncode != status:
            raise Gone(f"{self.host}: {command}: exit {done.returncode}\n"
                       + done.stdout.decode(errors="replace")[-2000:])
        return True

    def until(self, command):
        wait_for("it succeeds", lambda: self.do(command))

    def begin(self, command):
        """The command's process ends with its host."""
        p = subprocess.Popen(self.shell(command), stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE)
        check(select.select([p.stdout], [], [], DEADLINE)[0] and
              p.stdout.readline(), f"{command}: no output")

    def hosts(self, names):
        for name in names.split():
            Installed(self.c, name).boot()
        self.host = self.host or self.c.hosts[0]

    def cluster(self, names):
        self.hosts(names)
        first = self.host.init("--node-grace", "1m")
        for h in self.c.hosts[1:]:
            h.join(first, h.name.rstrip("0123456789"))
        self.c.wait_ready()

    def on(self, name):
        self.host = self.named(name)

    def off(self, name):
        self.named(name).power_off()

    def boot(self, name):
        self.named(name).boot()

    def restic(self, _):
        backups.load(self.c, self.host)

    def haproxy(self, _):
        routes.prepare(self.c)

    def replace(self, text):
        old, new = text.split(" with ", 1)
        self.replaced[old] = new

    def long(self, _):
        pass

    own = long

    def block(self, language, text):
        how, self.next = self.next, {}
        if "save" in how:
            self.write(how["save"], text.encode())
        elif "skip" not in how and language not in ("text", "mermaid"):
            check(language == "sh", "a block is sh, text or mermaid, or is saved")
            for command in commands(text):
                self.type(command, how)

    def type(self, command, how):
        for old, new in self.replaced.items():
            command = command.replace(old, new)
        if "interrupt" in how:
            self.begin(command)
        elif re.match("(sudo )?curl ", command):
            self.until(command)
        else:
            self.do(command, int(how.get("status", 0)))

    def follow(self, name, text):
        for line, word, arguments in parts(text):
            try:
                if word in ("save", "status", "interrupt", "skip"):
                    self.next[word] = arguments[0]
                else:
                    getattr(self, word)(*arguments)
            except Failed as e:
                raise Failed(f"{name}:{line}: {e}") from None


class LaptopReader(Reader):
    """Types as an ordinary user, and answers with the password for sudo."""

    def machines(self, names):
        for name in names.split():
            self.c.named(name)
        self.host = self.c.laptop()
        self.do("cp .curlrc ~")

    def write(self, name, data):
        """The user owns the files that the page has told them to save."""
        super().write(name, data)
        if self.host:
            self.host.sh('chown me "$1"', os.path.join(self.home, name))

    def package(self, version):
        machine.deb(self.home, version=version)

    def shell(self, command):
        return self.host.shell(command)

    def do(self, command, status=0):
        self.host.type(command, status)
        return True


def follow(name, text):
    remote = "<!-- test: machines " in text
    with machine.Machines() if remote else Cluster() as c:
        (LaptopReader if remote else Reader)(c).follow(name, text)
