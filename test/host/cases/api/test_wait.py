"""Each command that waits outlasts a restart of its daemon and the loss of the
leader. After Ctrl-C it says that the outcome is not known."""
import contextlib
import os
import re
import select
import signal
import socket
import threading

import backups
import data
from cluster import NET, Cluster
from node import Background, Meanwhile, Node, check, check_in, long, real_timeouts, wait_for
from rollouts import OwnCluster, other_build, wait_end
from team import make_key

DIES = -signal.SIGINT  # a shell shows 130
CANCELS = True
WORKERS = "--constraint node.role==worker"
JOB = f"service create -q {WORKERS} --mode replicated-job"
STACK = b"""
services:
  web:
    image: swarm/whoami
    deploy:
      update_config: {monitor: 100ms}
      rollback_config: {monitor: 100ms}
      placement: {constraints: [node.role==worker]}
"""


class Relay(Meanwhile):
    """Stands between a command and its daemon. It holds back the first request
    of the wait, so that a fault strikes during even the shortest one."""

    def __init__(self, to, cancels=False):
        super().__init__()
        self.cancels = cancels
        self.to, self.path = to, to.dir + "/relay"
        self.host = "unix://" + self.path
        self.listener = socket.create_server(self.path, family=socket.AF_UNIX)
        self.pid, self.refused = None, 0
        self.holds, self.released = threading.Event(), threading.Event()

    def command_waits(self):
        """A command catches SIGINT only while it waits. If Ctrl-C cancels its
        work, it blocks the signal instead."""
        field = "SigBlk" if self.cancels else "SigCgt"
        with open(f"/proc/{wait_for('it runs', lambda: self.pid)}/status") as f:
            caught = int(re.search(field + r":\s*(\w+)", f.read())[1], 16)
        return caught >> (signal.SIGINT - 1) & 1

    def carry(self, client, daemon):
        while True:
            source = select.select([client, daemon], [], [])[0][0]
            piece = source.recv(65536)
            if not piece:
                return
            is_poll = piece.startswith(b"GET") or not self.cancels
            if source is client and is_poll and self.command_waits():
                self.holds.set()
                self.released.wait()
            (daemon if source is client else client).sendall(piece)

    def serve(self, client):
        with client, socket.socket(socket.AF_UNIX) as daemon, \
                contextlib.suppress(OSError):
            if daemon.connect_ex(self.to.sock) == 0:
                self.carry(client, daemon)
            else:
                self.refused += 1

    def run(self):
        with self.listener:
            while not self.done.is_set():
                if select.select([self.listener], [], [], 0.05)[0]:
                    threading.Thread(target=self.serve, daemon=True,
                                     args=self.listener.accept()[:1]).start()
        self.released.set()
        os.remove(self.path)


# ---- the faults: each returns the exit status that is right ----

def restart(_, relay, command, __):
    relay.to.stop()
    relay.released.set()
    wait_for("it tries again", lambda: relay.refused > 3 or command.has_ended())
    relay.to.start()
    return 0


def lose_leader(c, relay, *_):
    leader = c.leader()
    leader.kill()
    relay.released.set()
    c.leader()
    leader.start()
    return 0


def interrupt(_, relay, command, status):
    command.process.send_signal(signal.SIGINT)
    if status == 125 or relay.cancels:  # it removes its container, or its job
        relay.released.set()
    command.process.wait(30)
    if relay.cancels:
        check("outcome is not known" not in command.text(), command.text())
        return status
    check_in("was not started" if status == 125 else "outcome is not known",
             command.text())
    return status


# ---- the commands: each row has the exit status after Ctrl-C ----

def usual(c, do):
    data.put(c.dir + "/stack.yml", STACK)
    yield f"stack deploy --detach=false -c {c.dir}/stack.yml shop", 130
    yield "service scale shop_web=2", 0
    do(f"{JOB} --name once {data.IMAGE} true")
    yield "service run once", DIES


def services(c, do):
    do(f"secret create key {c.dir}/stack.yml")
    yield (f"service create --name web {WORKERS} --secret key --update-monitor "
           "100ms --rollback-monitor 100ms swarm/whoami"), 0
    yield "service update --env-add A=1 web", 0
    yield "service rollback web", 0
    yield f"secret update key {c.hosts[0].dir}/reboot", DIES
    do(f"{JOB} --name yearly --schedule @yearly {data.IMAGE} true")
    yield "service run yearly", DIES
    data.put(c.dir + "/stack.yml", STACK + b"    hostname: other\n")
    do(f"stack deploy --detach=false -c {c.dir}/stack.yml shop")
    yield "stack rollback shop", 130
    yield "stack stop --stack shop", DIES
    yield "stack start --stack shop", 130
    do("stack start --stack shop")  # waits again
    yield "stack restart --stack shop", 130
    yield "stack rm --detach=false shop", DIES
    data.only_on(c, c.hosts[3], lambda: do("service scale web=4"))
    yield "service rebalance web", DIES
    do("service rm web")
    yield f"run -d {WORKERS} {data.IMAGE} true", 125


def volumes(c, do):
    data.keeper(c, "db", *WORKERS.split(), on=c.hosts[3],
                volume="db,volume-label=swarm.backup=@yearly")
    for line in ("volume move db h5", "node drain h5",
                 "node activate --bring-back h5"):
        yield line, DIES
        do(line)  # waits again
    backups.prepare(c)
    for h in c.hosts[1:]:  # any manager may be away when the image is needed
        backups.load(c, h)
    os.mkdir(c.dir + "/target")
    for line in (f"backup target set {c.dir}/target", "backup create",
                 "volume backup db", "volume restore db"):
        yield line, DIES
        backups.settle(c.hosts[0])


def restores(c, do):
    """It follows volumes(), which has set the target."""
    data.put(c.dir + "/stack.yml", STACK + b'    volumes: ["pages:/d"]\nvolumes: {pages: {}}\n')
    do(f"stack deploy --detach=false -c {c.dir}/stack.yml site")
    do("backup create")
    for line in f"backup restore -o {c.dir}/fetched site_web:/d", "backup restore site":
        yield line, DIES, CANCELS
        backups.settle(c.hosts[0])


def hosts(c, do):
    m = c.hosts[0]
    yield "cert add wiki.internal", DIES
    data.says(m, "valid", "cert", "ls")
    yield "cert renew wiki.internal", DIES
    m.swarm("user", "add", "--role=viewer", "--key", make_key(c.dir + "/ann"), "ann",
            ok=None)  # these hosts have no account for users
    yield "user rm ann", DIES
    yield "system-image update proxy", DIES
    yield f"address create {WORKERS} web {NET}50", DIES
    wait_for("it has a holder", lambda: m.ask(
        "GET", "/addresses/web").json().get("Holder"))
    wait_for("the new leader has heard of both",
             lambda: b"not answered" not in m.ask("GET", "/addresses/web").body)
    do("address move web h4")
    yield "address move web h5", DIES
    yield "node reboot --if-required h4", DIES
    wait_end(m, "reboot")
    yield f"upgrade --timeout 60s {other_build(c)}", DIES
    wait_end(m)
    c.wait_ready()
    yield "upgrade rollback", DIES
    wait_end(m)
    c.wait_ready()
    yield "ca --rotate", DIES


def strike(c, fault, line, status, cancels=False):
    with Relay(c.followers()[0], cancels) as relay, \
            Background(relay, *line.split()) as command:
        relay.pid = command.process.pid
        wait_for(line, lambda: relay.holds.is_set() or command.has_ended())
        check(not command.has_ended(), f"{line} did not wait: {command.text()}")
        want = fault(c, relay, command, status)
        got = command.process.wait(180)
        check(got == want, f"{line}: {got}, not {want}: {command.text()}")


def each_command(faults, *tables, workers=2):
    with OwnCluster(3, workers) as c:
        for h in c.hosts[3:]:
            data.load(c, h)
        for table in tables:
            for row in table(c, lambda line: c.hosts[0].swarm(*line.split())):
                for fault in faults:
                    c.wait_ready()
                    strike(c, fault, *row)


@real_timeouts
def test_the_usual_commands_meet_each_fault():
    each_command([restart, lose_leader, interrupt], usual, workers=1)


@long
@real_timeouts
def test_all_commands_outlast_a_restart():
    each_command([restart], usual, services, volumes, restores, hosts)


@long
@real_timeouts
def test_all_commands_outlast_the_leader():
    each_command([lose_leader], usual, services, volumes, restores, hosts)


@long
def test_all_commands_are_interrupted():
    each_command([interrupt], usual, services, volumes, restores, hosts)


def fails(command, why, seconds=30):
    check(command.process.wait(seconds) == 1, command.text())
    check_in(why, command.text())


def test_a_command_that_is_overtaken_fails():
    """No node has the label, and the job's task never ends on its own."""
    with Node() as n:
        n.init()
        n.create("--name", "web", "--update-monitor", "1s", "--rollback-monitor", "1s",
                 "--replicas-max-per-node", "1", "swarm/whoami")
        for first, second in (
                ("update --constraint-add node.labels.x==1 web", "rollback -d web"),
                ("scale web=3", "scale -d web=1"),
                ("create --name job --mode replicated-job swarm/whoami",
                 "scale -d job=0")):
            with Background(n, "service", *first.split()) as command:
                command.says("progress")
                n.swarm("service", *second.split())
                fails(command, "was changed again")


@long
def test_a_daemon_that_hangs_ends_the_wait():
    with Node() as n, Background(n.init(), "service", "create", "--mode",
                                 "replicated-job", "swarm/whoami") as command:
        command.says("progress")
        n.process.send_signal(signal.SIGSTOP)
        try:
            fails(command, "the outcome is not known", 120)
        finally:
            n.process.send_signal(signal.SIGCONT)


@long
@real_timeouts
def test_a_stop_on_a_lost_node_is_not_confirmed():
    with Cluster(managers=1, workers=1) as c:
        m, worker = c.hosts
        m.swarm("node", "pause", m.name)
        m.swarm("stack", "deploy", "-c", "-", "shop",
                stdin=b"services: {web: {image: swarm/whoami}}")
        worker.power_off()
        check_in("may still be running",
                 m.swarm("stack", "rm", "--detach=false", "shop", ok=False))
        check_in("may still be running", m.swarm("node", "drain", worker.name, stderr=True))
