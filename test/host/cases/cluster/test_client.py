"""The client in a container, as etc/client/install.sh installs it. dockerd and
Podman are real, but the Mac is imitated: by its name in uname, by BusyBox's tools instead
of GNU's, and by the sockets that Docker Desktop offers."""
import contextlib
import os
import platform
import shutil
import subprocess
import urllib.request

from cluster import run
from dockerd import Dockerd
from machine import PASSWORD, Machines
from node import DEADLINE, REPO, SWARM, check, check_in, long, real_timeouts, wait_for
from test_compose import storage_env, write
from test_hosts import INIT, Terminal, check_reason

# The other processor: in Debian's words, in uname's, and in an ELF header.
OWN, OTHER, OTHER_UNAME, OTHER_ELF = {
    "x86_64": ("amd64", "arm64", "aarch64", r"\267"),
    "aarch64": ("arm64", "amd64", "x86_64", r"\076")}[platform.machine()]
AGENT = "/run/host-services/ssh-auth.sock"
# The base image's make delivers the program under test instead of compiling.
BASE = rf"""set -e; mkdir "$1"; cd "$1"; mkdir -p bin etc made; mkdir -pm 1777 tmp var/tmp
cp "$(command -v busybox)" bin
for p in $(busybox --list | grep -vxE 'busybox|setpriv|sh'); do ln -s busybox bin/$p; done
for p in /bin/sh $(for name in ssh docker setpriv; do command -v $name; done); do
    for f in $p $(ldd $p | grep -o '/[^ ]*'); do install -D $f ./$f; done
done
echo root:x:0:0::/:/bin/sh >etc/passwd
cp {SWARM} made/swarm-{OWN}; cp {SWARM} made/swarm-{OTHER}
printf '{OTHER_ELF}' | dd of=made/swarm-{OTHER} bs=1 seek=18 conv=notrunc
printf '#!/bin/sh\n[ -e Makefile ] && mkdir build && cp -r /made build/$1' |
    install /dev/stdin bin/make
tar -c . | "$2" import - localhost/base
"""
PODMAN = """[containers]
netns = "host"
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
runtime = "runc"
events_logger = "none"
tmp_dir = "{}/podman"
"""
FILES = {
    "Dockerfile": 'FROM scratch\nCOPY busybox /\nCMD ["/busybox", "sleep", "1000"]\n',
    "compose.yaml": "name: shop\nx-protect: false\nservices: {web: {build: ., init: true, "
                    "image: localhost/shop, environment: {TEXT: '${TEXT}'}}}"}


class Laptop:
    """The user's shell on Linux, with a key that only the agent has."""

    def __init__(self, c, engine_env):
        self.home = c.dir + "/Users/Ann Lee"
        self.project = self.home + "/my shop"
        for folder in self.home + "/.ssh", self.project:
            os.makedirs(folder)
        shutil.copy(shutil.which("busybox"), self.project)
        names = "".join(f"Host {h.name}\nHostName {h.ip}\n" for h in c.hosts)
        with open(c.dir + "/host_key.pub") as key:
            write(self.home, {".ssh/known_hosts": "* " + key.read(),
                              ".ssh/config": "UseKeychain yes\nUser me\n" + names +
                              "Host other\nProxyJump first\n"})
        write(self.project, FILES)
        run("chown", "-R", "501:20", self.home)
        self.env = [f"HOME={self.home}", f"PATH={self.home}/bin:{self.tools(c)}", "USER=ann",
                    *engine_env, f"SSH_AUTH_SOCK={AGENT}",
                    "GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=safe.directory",
                    "GIT_CONFIG_VALUE_0=*"]

    @staticmethod
    def tools(_):
        return "/usr/bin:/usr/sbin"

    def shell(self, command):
        return ["env", "-i", "-C", self.project, *self.env, "/bin/sh", "-ec", command]

    def type(self, command, status=0):
        done = subprocess.run(self.shell(command), input=PASSWORD + "\n", text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=8 * DEADLINE, check=False)
        check(done.returncode == status, f"{command}: exit {done.returncode}\n{done.stdout}")
        return done.stdout


class Mac(Laptop):
    @staticmethod
    def tools(c):
        tools = c.dir + "/tools"
        write(tools, {"uname": "#!/bin/sh\n[ $1 = -s ] && echo Darwin || echo mac.local"})
        os.chmod(tools + "/uname", 0o755)
        for name in "awk grep sed sh tar cp mv rm mkdir mktemp chmod id dirname".split():
            os.symlink(shutil.which("busybox"), f"{tools}/{name}")
        for name in "docker git ssh-add setsid".split():
            os.symlink(shutil.which(name), f"{tools}/{name}")
        return tools


@contextlib.contextmanager
def agent(c):
    """Runs an agent with the user's key, at the socket of Docker Desktop."""
    os.makedirs(os.path.dirname(AGENT), exist_ok=True)
    run("mount", "-t", "tmpfs", "none", os.path.dirname(AGENT))  # tests share /run
    with subprocess.Popen(["ssh-agent", "-D", "-a", AGENT + ".own"],
                          stdout=subprocess.DEVNULL) as own:
        try:
            wait_for("the agent listens", lambda: os.path.exists(AGENT + ".own"))
            # ssh-agent answers only its own user, and Docker Desktop relays.
            with subprocess.Popen(["socat", f"UNIX-LISTEN:{AGENT},fork,mode=660",
                                   f"UNIX-CONNECT:{AGENT}.own"]) as relay:
                try:
                    run("env", f"SSH_AUTH_SOCK={AGENT}.own", "ssh-add", c.dir + "/key")
                    yield
                finally:
                    relay.kill()
        finally:
            own.kill()


def follow_tutorial(c, kind, engine, engine_env):
    first, _, other = (c.named(name) for name in ("first", "second", "other"))
    run("env", *engine_env, "sh", "-c", BASE, "sh", c.dir + "/base", engine)
    me = kind(c, engine_env)
    check_in("Installed", me.type(f'{REPO}/etc/client/install.sh --engine {engine} '
                                  '--base localhost/base --bin "$HOME/bin"'))
    me.type(INIT + "first")
    check(os.stat(me.home + "/.config/swarm/contexts.json").st_uid == 501, "its owner")
    other.sh(f"""printf '#!/bin/sh\n/bin/uname $1 | sed s/{platform.machine()}/{OTHER_UNAME}/' |
             install /dev/stdin /usr/local/bin/uname""")
    said = me.type("swarm node add second other", 1)
    check_in("second  ready", said)
    check_reason(said, "other", f"cannot install swarm-{OTHER}")

    me.type("""TEXT='a "b"\nc' swarm compose up -d --build""")
    env = first.ask("GET", "/services/shop_web").json()["Spec"]["TaskTemplate"]
    check_in('TEXT=a "b"\nc', env["ContainerSpec"]["Env"])
    t = Terminal(me, "swarm compose exec web /busybox sh -c '/busybox tty; exit 7'")
    t.expect("/dev/pts/")
    check(t.process.wait(2 * DEADLINE) == 7, t.text)

    t = Terminal(me, "swarm ui")
    address = t.expect(r"(http://\S+)\s")[1]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    check_in("<title>", opener.open(address, timeout=DEADLINE).read().decode())
    os.write(t.fd, b"\x03")
    t.process.wait(DEADLINE)
    wait_for("no container is left", lambda: not me.type(engine + " ps -aq"))


@long
@real_timeouts
def test_the_tutorial_works_through_the_wrapper():
    with Machines() as c, agent(c), Dockerd(debians=True) as docker:
        os.symlink(docker.sock, "/run/docker.sock")  # as in Docker Desktop's virtual machine
        follow_tutorial(c, Mac, "docker", [f"DOCKER_HOST=unix://{docker.sock}"])


@long
@real_timeouts
def test_docker_on_linux():
    with Machines() as c, agent(c), Dockerd(debians=True) as docker:
        follow_tutorial(c, Laptop, "docker", [f"DOCKER_HOST=unix://{docker.sock}"])


@long
@real_timeouts
def test_podman_on_linux():
    """Its socket is off, as after an installation."""
    with Machines() as c, agent(c):
        write(c.dir, {"containers.conf": PODMAN.format(c.dir)})
        env = {**storage_env(c.dir, "podman"), "CONTAINERS_CONF": c.dir + "/containers.conf"}
        follow_tutorial(c, Laptop, "podman", [f"{name}={value}" for name, value in env.items()])
        wait_for("its service has ended", lambda: not run(
            "pgrep", "--ns", str(os.getpid()), "--nslist", "net", "-f",
            "^podman system service", ok=False))
