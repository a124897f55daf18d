"""team.py - a cluster whose hosts run the real sshd with its default settings, and
users who reach it by their keys."""
import http.client
import io
import json
import os
import shutil
import socket
import subprocess
import tarfile

import archives
from cluster import Cluster, Host, run
from node import DEADLINE, SWARM, Answer, check, check_no_crash, deploy_words, wait_for

IMAGE = "localhost/app:1"
PREPARE = """set -e
mkdir -p "$1/upper" "$1/work" /run/sshd
mount -t overlay -o "lowerdir=/etc,upperdir=$1/upper,workdir=$1/work" none /etc
ln -s "$1/run" /run/swarm
[ -e /etc/ssh/prepared ] || echo "HostKey $2/host_key" >/etc/ssh/sshd_config
touch /etc/ssh/prepared
/usr/sbin/sshd
"""
# Sessions share a login, as many people have it. That is also faster.
CLIENT = """IdentityFile {dir}/key
IdentitiesOnly yes
BatchMode yes
KexAlgorithms curve25519-sha256
StrictHostKeyChecking no
UserKnownHostsFile /dev/null
LogLevel ERROR
ControlMaster auto
ControlPath {dir}/%h
ControlPersist 60
"""


def make_key(path, *flags):
    run("ssh-keygen", "-q", "-N", "", "-f", path, *(flags or ("-t", "ed25519")))
    return path + ".pub"


def tar(files):
    """Returns an archive. A value is a file's text, or (the target of a link,)."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as t:
        for name, data in files.items():
            info = tarfile.TarInfo(name)
            if isinstance(data, tuple):
                info.type, info.linkname, data = tarfile.SYMTYPE, data[0], ""
            info.size, info.uid = len(data.encode()), 501
            t.addfile(info, io.BytesIO(data.encode()))
    return out.getvalue()


def image(name, version="", year=2020):
    """Returns busybox as "docker save" writes it. It has a file /version."""
    return archives.old_save([([name], [archives.shell(), tar({"version": version})])],
                             created=f"{year}-01-01T00:00:00Z")


class TeamHost(Host):
    """It has its own accounts, and its daemon the usual --run."""
    prepared_for = None

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, [*args, "--run", "/run/swarm"])
        self.program = cluster.program

    def start(self, wait=True):
        if self.holder is not None and self.prepared_for is not self.holder:
            self.inside("sh", "-c", PREPARE, "sh", self.dir, self.cluster.dir)
            self.prepared_for = self.holder
        return super().start(wait)

    def sh(self, script, ok=True):
        return self.inside("sh", "-c", script, ok=ok)


class Dialled(http.client.HTTPConnection):
    """A connection as Docker's client makes it."""

    def __init__(self, user):
        super().__init__("localhost", timeout=DEADLINE)
        self.user, self.process = user, None

    def connect(self):
        self.sock, theirs = socket.socketpair()
        self.sock.settimeout(self.timeout)
        with theirs:
            self.process = subprocess.Popen(self.user.argv("docker system dial-stdio"),
                                            stdin=theirs, stdout=theirs)

    def close(self):
        super().close()
        if self.process:
            self.process.kill()
            self.process.wait()


class User:
    """A key. Its commands go to the host at; url and env are for other clients."""

    def __init__(self, c, name):
        self.name, self.at, self.dir = name, c.hosts[0], f"{c.dir}/user-{name}"
        os.mkdir(self.dir)
        self.key = make_key(self.dir + "/key")
        with open(self.dir + "/config", "w") as f:
            f.write(CLIENT.format(dir=self.dir))
        with open(self.dir + "/ssh", "w") as f:
            f.write(f'#!/bin/sh\nexec {shutil.which("ssh")} -F {self.dir}/config "$@"\n')
        os.chmod(self.dir + "/ssh", 0o755)
        self.env = {**os.environ, "PATH": f"{self.dir}:{os.environ['PATH']}"}
        self.connection = None

    @property
    def url(self):
        return f"ssh://swarm-api@{self.at.ip}"

    def argv(self, command, *flags):
        return [self.dir + "/ssh", *flags, f"swarm-api@{self.at.ip}", "--", command]

    def run(self, argv, status=0, stdin=b"", cwd=None):
        """Returns all output. With status None, any is fine."""
        done = subprocess.run(argv, input=stdin, stdout=subprocess.PIPE, cwd=cwd,
                              stderr=subprocess.STDOUT, env=self.env,
                              timeout=2 * DEADLINE, check=False)
        said = done.stdout.decode(errors="replace")
        check_no_crash(argv, done.returncode, said)
        check(status in (None, done.returncode),
              f"{self.name}: {argv[1:]}: exit {done.returncode}\n{said}")
        return said

    def ssh(self, command, status=0, stdin=b""):
        """Runs a command of swarm on the host."""
        return self.run(self.argv(command), status, stdin)

    def swarm(self, *words, **kw):
        return self.run([SWARM, "-H", self.url, *words], **kw)

    def docker(self, *words, **kw):
        return self.run(["docker", "-H", self.url, *words], **kw)

    def deploy(self, project, words="shop", status=0, **files):
        *flags, name = words.split()
        return self.ssh(" ".join(deploy_words(name, *flags, archive="-")), status,
                        tar({"compose.yaml": json.dumps(project), **files}))

    def ask(self, method, path, body=None, reads=True):
        """Without reads, the body of a success is not awaited."""
        self.connection = self.connection or Dialled(self)
        self.connection.request(method, path, None if body is None else json.dumps(body),
                                {"Content-Type": "application/json"})
        a = self.connection.getresponse()
        is_whole = reads or a.status >= 400 or a.length is not None
        answer = Answer(a.status, a.headers, a.read() if is_whole else b"")
        if not is_whole or a.will_close:
            self.hang_up()
        return answer

    def hang_up(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def go_to(self, host):
        self.hang_up()
        self.at = host
        return self

    def end(self):
        self.hang_up()
        for name in os.listdir(self.dir):
            if name[0].isdigit():
                run(self.dir + "/ssh", "-O", "exit", name, ok=False)


class Team(Cluster):
    """Its first host has IMAGE."""
    host_type = TeamHost

    def __init__(self, managers=1, workers=0, init=("--node-grace", "1m")):
        super().__init__(managers, workers, init)
        self.users, self.program = [], self.dir + "/swarm"
        shutil.copy(SWARM, self.program)
        make_key(self.dir + "/host_key")

    def build(self, managers, workers, init=()):
        super().build(managers, workers, init)
        if managers:
            self.load(IMAGE)

    def load(self, *made):
        self.hosts[0].swarm("image", "load", stdin=image(*made))

    def key(self, name):
        self.users.append(User(self, name))
        return self.users[-1]

    def user(self, name, role, *flags):
        u = self.key(name)
        self.hosts[0].swarm("user", "add", name, "--key", u.key, "--role", role, *flags)
        return u

    def deploy(self, project, name="shop", *flags, ok=True):
        """As an admin on the first host."""
        return self.hosts[0].swarm(*deploy_words(name, *flags, archive="-"), ok=ok,
                                   stdin=tar({"compose.yaml": json.dumps(project)}))

    def audit(self, *flags, at=None):
        text = (at or self.hosts[0]).swarm("audit", "--format", "json", *flags)
        return [json.loads(line) for line in text.splitlines()]

    def recorded(self, at=None, **want):
        """Waits for a record whose fields begin so, and returns the last."""
        return wait_for(f"a record with {want}", lambda: [
            r for r in self.audit(at=at)
            if all(r[k].startswith(v) for k, v in want.items())])[-1]

    def end(self):
        for u in self.users:
            u.end()
        super().end()


def service(command="sleep 1000", **more):
    """Returns a service of a compose file that starts and stops at once."""
    return {"image": IMAGE, "command": ["sh", "-c", command], "init": True,
            "stop_grace_period": "0s", **more,
            "deploy": {"update_config": {"monitor": "100ms"}, **more.get("deploy", {})}}
