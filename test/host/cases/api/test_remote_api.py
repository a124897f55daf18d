"""The ways to the API besides the socket in RUN: Docker's socket, ssh, and TCP
with certificates; each for our client and Docker's."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess

import images
from node import SWARM, Node, check, check_in, long, wait_for
from test_exec import (CLIENTS, Terminal, container, run, stalls, streams,
                       terminal, unread_input)
from test_volumes import own_run, ping

DOCKER = "/var/run/docker.sock"
SOON = ["--stop-grace-period", "100ms"]


def through(n):
    """Commands whose streams end in one direction first, and an image. Returns
    the container."""
    c = container(n, "--env", "A=1", *SOON)
    for client in CLIENTS:
        streams(n, client, c)
        t = Terminal(n, client, c, "sh")
        t.shows("# ")
        t.types("echo $((6*7)); exit 5\n")
        t.shows("42")
        check(t.ends() == 5, "the exit code")
    archive = os.path.join(n.dir, "busybox.tar")
    n.swarm("image", "save", "-o", archive, "busybox")
    check_in("Loaded image: busybox", n.docker("load", "-i", archive))
    n.create("--name", "says", *SOON, "busybox", "sh", "-c", "echo hello; sleep 1000")
    for client in CLIENTS:
        follows = subprocess.Popen(
            [client, "-H", n.host, "service", "logs", "--raw", "-f", "says"],
            stdout=subprocess.PIPE)
        check(follows.stdout.readline() == b"hello\n", client)
        follows.send_signal(signal.SIGINT)
        follows.wait(20)
    return c


# ---- Docker's socket ----

@contextlib.contextmanager
def without_docker(n):
    """Hides the programs called docker. Returns a copy of Docker's client."""
    client = shutil.copy2(shutil.which("docker"), n.dir + "-client")
    images.sh("mount", "-t", "tmpfs", "none", "/mnt")
    covered = []
    try:
        for where in ("/usr/bin", "/usr/local/bin"):
            upper, work = (f"/mnt{where}/{d}" for d in ("upper", "work"))
            os.makedirs(upper)
            os.makedirs(work)
            images.sh("mount", "-t", "overlay", "-o", f"lowerdir={where},"
                      f"upperdir={upper},workdir={work}", "none", where)
            covered.append(where)
            if os.path.lexists(where + "/docker"):
                os.unlink(where + "/docker")
        yield client
    finally:
        for where in covered:
            images.sh("umount", "-l", where)
        images.sh("umount", "-l", "/mnt")
        os.unlink(client)


def test_programs_that_look_for_docker_find_swarm():
    """init --docker-socket holds until the node leaves. It replaces a socket
    that nobody listens on."""
    with own_run(), Node() as n, without_docker(n) as docker:
        with socket.socket(socket.AF_UNIX) as stale:
            stale.bind(DOCKER)
        n.swarm("init", "--docker-socket")
        check_in(n.swarm("info", "--format", "{{.Swarm.NodeID}}"),
                 n.command([docker, "node", "ls", "-q"]))
        check(os.stat(DOCKER).st_mode & 0o777 == 0o660, "the mode")
        check_in("Leader", n.command(["docker", "node", "ls"],
                                     env={"DOCKER_HOST": "unix://" + DOCKER}))
        n.create("--name", "m", "--mount", f"type=bind,source={DOCKER},"
                 f"target={DOCKER}", "swarm/whoami")
        pid = n.live("m")[0]["Status"]["ContainerStatus"]["PID"]
        n.stop()
        check(not os.path.lexists(DOCKER), "nothing is left")
        n.start()
        check(ping(DOCKER) == b"OK", "after a restart")
        check(ping(f"/proc/{pid}/root{DOCKER}") == b"OK", "in a container")
        n.swarm("leave", "--force")
        check(not os.path.lexists(DOCKER), "nothing is left")
        check(not os.path.lexists("/usr/bin/docker"), "no command either")


def test_dockers_socket_stays_dockers():
    listens = ("import socket, sys; s = socket.socket(socket.AF_UNIX); "
               f"s.bind('{DOCKER}'); s.listen(); print(flush=True); "
               "sys.stdin.read()")
    with own_run(), Node(args=["--docker-socket"]) as n:
        n.stop()
        with subprocess.Popen(["python3", "-c", listens],
                              stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as docker:
            docker.stdout.readline()
            inode = os.stat(DOCKER).st_ino
            n.start()
            why = f"is left alone, because python3 (pid {docker.pid}) listens"
            check_in(why, n.log())
            check_in(why, n.swarm("init", "--docker-socket", ok=False))
            check_in("inactive", n.swarm("info"))
            n.stop()
            check(os.stat(DOCKER).st_ino == inode, "it is still there")
            docker.stdin.close()


# ---- ssh ----

SSHD = """
ListenAddress 127.0.0.1
Port 2222
HostKey {0}/key
AuthorizedKeysFile {0}/key.pub
PidFile none
StrictModes no
UsePAM no
PermitRootLogin yes
SetEnv PATH={0}/bin:/usr/bin:/bin SWARM_HOST=unix://{1}
"""
SSH = """
Host box
    HostName 127.0.0.1
    Port 2222
    ControlMaster auto
    ControlPath {0}/%r
    ControlPersist 60
Host refused
    HostName 127.0.0.1
    Port 2223
Host *
    IdentityFile {0}/key
    UserKnownHostsFile {0}/known
    StrictHostKeyChecking no
"""


@contextlib.contextmanager
def sshd(n):
    """A host "box", whose commands are in the returned directory."""
    bin_ = os.path.join(n.dir, "bin")
    os.mkdir(bin_)
    os.makedirs("/run/sshd", exist_ok=True)
    images.sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
              n.dir + "/key")
    for name, text in (("sshd", SSHD), ("ssh", SSH)):
        with open(f"{n.dir}/{name}.conf", "w") as f:
            f.write(text.format(n.dir, n.sock))
    images.sh("mount", "--bind", n.dir + "/ssh.conf", "/etc/ssh/ssh_config")
    server = subprocess.Popen(["/usr/sbin/sshd", "-D", "-e", "-f",
                               n.dir + "/sshd.conf"], stderr=subprocess.DEVNULL)
    try:
        wait_for("sshd listens", lambda: subprocess.run(
            ["ssh", "box", "true"], capture_output=True,
            check=False).returncode == 0)
        yield bin_
    finally:
        subprocess.run(["ssh", "-O", "exit", "box"], capture_output=True,
                       check=False)
        server.terminate()
        server.wait()
        images.sh("umount", "-l", "/etc/ssh/ssh_config")


@long
def test_ssh():
    """Nothing but swarm is needed there; Docker's client wants it as docker."""
    with own_run(), Node() as n, sshd(n) as bin_:
        n.door = "ssh://box"
        check_in('"swarm" was not found on box', n.swarm("ps", ok=False))
        os.symlink(SWARM, bin_ + "/swarm")
        os.symlink(SWARM, bin_ + "/docker")
        n.swarm("init")
        unread_input(n, through(n))
        n.door = f"ssh://root@127.0.0.1:2222{n.sock}"
        data = os.urandom(3 << 20)
        check(run(n, SWARM, "-i", "box", "cat", input=data) == (0, data, b""),
              "an address with all parts, and a connection of its own")
        for host, why in (
                ("ssh://refused", "Connection refused."),
                ("ssh://no.such.host.invalid", "Could not resolve hostname"),
                ("ssh://nobody@box", "Permission denied"),
                ("ssh://box/none.sock", "On box: Cannot connect to the swarm")):
            check_in(why, n.swarm("-H", host, "ps", ok=False))
        n.door = None


# ---- TCP ----

TCP = "tcp://127.0.0.1:2376"


def certificate(where, name, ca, use):
    """Makes NAME.pem and NAME-key.pem; without use, an authority."""
    def path(of):
        return f"{where}/{of}"
    config = path(name + ".cnf")
    with open(config, "w") as f:
        f.write(f"subjectAltName=IP:127.0.0.1\nextendedKeyUsage={use}\n")
    images.output("openssl", "req", "-newkey", "rsa:2048", "-nodes", "-subj",
                  "/CN=" + name, "-keyout", path(name + "-key.pem"), "-out",
                  path(name + ".csr"), *(() if use else ("-x509",)))
    if not use:
        os.rename(path(name + ".csr"), path(name + ".pem"))
        return
    images.output("openssl", "x509", "-req", "-in", path(name + ".csr"), "-CA",
                  path(ca + ".pem"), "-CAkey", path(ca + "-key.pem"),
                  "-CAcreateserial", "-extfile", config, "-out",
                  path(name + ".pem"))


def flags(where, name, ca="ca"):
    return ["--tlsverify", f"--tlscacert={where}/{ca}.pem",
            f"--tlscert={where}/{name}.pem",
            f"--tlskey={where}/{name}-key.pem"]


@long
def test_tcp_with_certificates():
    images.sh("mount", "-t", "tmpfs", "none", "/mnt")
    where = "/mnt"
    for name, ca, use in (("ca", None, None), ("other-ca", None, None),
                          ("server", "ca", "serverAuth"),
                          ("client", "ca", "clientAuth"),
                          ("stranger", "other-ca", "clientAuth")):
        certificate(where, name, ca, use)
    os.symlink("client.pem", where + "/cert.pem")
    os.symlink("client-key.pem", where + "/key.pem")
    with Node(args=["-H", TCP, *flags(where, "server")]) as n:
        n.init()
        for client in CLIENTS:
            for name, ca, why in (("stranger", "ca", "certificate"),
                                  ("server", "ca", "certificate"),
                                  ("client", "other-ca", "certificate")):
                said = n.command([client, *flags(where, name, ca), "-H", TCP,
                                  "node", "ls"], ok=False)
                check_in(why, said)
        check_in("its certificate is refused", n.log())
        os.environ.update(DOCKER_TLS_VERIFY="1", DOCKER_CERT_PATH=where)
        n.door = TCP
        try:
            # Its command continues while the daemon restarts.
            box = through(n)
            unread_input(n, box)
            stalls(n, box)
            terminal(n, "docker", box)
        finally:
            n.door = None
            del os.environ["DOCKER_TLS_VERIFY"], os.environ["DOCKER_CERT_PATH"]
        check_in("use --tlsverify", n.swarm("-H", "tcp://192.0.2.1:2376", "ps",
                                            ok=False))
    images.sh("umount", "-l", "/mnt")


def test_tcp_without_certificates_is_for_this_host():
    with Node(args=["-H", "tcp://127.0.0.1:2375"]) as n:
        n.init()
        for client in CLIENTS:
            check_in("Leader", n.command([client, "-H", "tcp://127.0.0.1:2375",
                                          "node", "ls"]))
        refused = subprocess.run(
            [SWARM, "daemon", "--root", n.dir + "/r", "--run", n.dir + "/r",
             "-H", "tcp://0.0.0.0:2375"], capture_output=True, timeout=60,
            check=False)
        check(refused.returncode == 1, refused.returncode)
        check_in("without --tlsverify, anyone who can reach this port",
                 refused.stderr.decode())
