"""One command gives the place of a lost host to a new one."""
import select

import backups
from cluster import Cluster
from data import says, standby
from node import Background, check, check_in, long, real_timeouts, wait_for
from shop import Shop, service
from test_wait import DIES, Relay, interrupt, lose_leader, restart, strike


class Trap(Relay):
    """Swallows the request with this path."""

    def __init__(self, to, path):
        super().__init__(to)
        self.trapped = path.encode()

    def carry(self, client, daemon):
        while True:
            source = select.select([client, daemon], [], [])[0][0]
            piece = source.recv(65536)
            if not piece:
                return
            if source is client and self.trapped in piece:
                self.holds.set()
            elif not self.holds.is_set():
                (daemon if source is client else client).sendall(piece)


@long
@real_timeouts
def test_a_new_host_gets_the_labels_role_and_data_of_a_lost_one():
    with Cluster(3) as c:
        s = Shop(c, is_protected=False)
        m, lost = s.m, c.hosts[2]
        backups.to_directory(c)
        m.swarm("update", "--backup-volumes", "off")
        m.swarm("node", "update", "--label-add", "disk=ssd", lost.name)
        place = {"placement": {"constraints": ["node.labels.disk==ssd"]}}
        s.deploy({"db": service(0, "rows:/d", deploy=place), "web": service(1, "files:/d", deploy=place)})
        s.deploy({"db": service(0, "rows:/d", deploy=place)}, name="unsaved",
                 volumes={"rows": {"labels": {"swarm.backup": "off"}}})
        s.write("saved")
        point = s.point()
        m.swarm("backup", "create")
        new = c.host()
        new.join(m)
        check_in("that is down", m.swarm("node", "replace", "-f", lost.name, new.name, ok=False))
        lost.power_off()
        says(m, "Down", "node", "ls")

        check_in("neither a standby nor a backup",
                 m.swarm("node", "replace", "-f", lost.name, new.name, ok=False))
        m.swarm("stack", "rm", "unsaved")
        check_in("must be powered off", m.swarm("node", "replace", lost.name, new.name, ok=False))
        check(not m.node(new)["Spec"]["Labels"], "a refused command has changed the new node")
        said = m.swarm("node", "replace", "-f", lost.name, new.name, stderr=True)
        check_in("shop_rows continues from its backup", said)
        check_in(point + " of shop", said)
        s.expect("saved")
        check(m.node(new)["Spec"]["Role"] == "manager", m.node(new))
        check(lost.name not in m.swarm("node", "ls", "--format", "{{.Hostname}}").split(), "it is listed")


@long
@real_timeouts
def test_a_standby_is_promoted():
    with Cluster(1, 1) as c:
        s = Shop(c, is_protected=False)
        m, lost = c.hosts
        m.swarm("node", "pause", m.name)
        rows = {"labels": {"swarm.standby": "1", "swarm.standby.every": "1s"}}
        s.deploy({"db": service(0, "rows:/d")}, volumes={"rows": rows})
        s.sh("shop_db", "echo copied >/d/f")
        m.swarm("node", "activate", m.name)
        standby(c, "shop_rows")
        new = c.host()
        new.join(m)
        lost.power_off()
        says(m, "Down", "node", "ls")
        check_in("continues from its standby", m.swarm("node", "replace", "-f", lost.name, new.name, stderr=True))
        check(s.sh("shop_db", "cat /d/f") == "copied", "the data is lost")


@long
@real_timeouts
def test_a_command_that_is_repeated_after_the_demotion_still_promotes():
    """The command is killed when it asks for the promotion."""
    with Cluster(3, 1) as c:
        m, _, lost, new = c.hosts
        lost.power_off()
        says(m, "Down", "node", "ls")
        words = "node", "replace", "-f", lost.name, new.name
        with Trap(m, f"/nodes/{m.node(new)['ID']}/update") as trap, Background(trap, *words) as command:
            wait_for("it promotes", lambda: trap.holds.is_set() or command.has_ended())
            command.process.kill()
        check([m.node(h)["Spec"]["Role"] for h in (lost, new)] == ["worker", "worker"], "a role is wrong")
        m.swarm(*words)
        spec = m.node(new)["Spec"]
        check(spec["Role"] == "manager" and not spec["Labels"], spec)


@long
@real_timeouts
def test_a_repeated_command_fails_if_a_service_fails_with_the_data_of_the_first():
    """The first command is killed after the recovery, when it removes the node."""
    with Cluster(1, 1) as c:
        s = Shop(c)
        m, lost = c.hosts
        m.swarm("node", "pause", m.name)
        rows = {"labels": {"swarm.standby": "1", "swarm.standby.every": "1s"}}
        s.deploy({"db": service(0, "rows:/d", start="test ! -e /d/damaged || exit 7",
                                deploy={"restart_policy": {"delay": "1h"}},
                                healthcheck={"test": "true", "interval": "1s"})},
                 volumes={"rows": rows})
        s.sh("shop_db", "touch /d/damaged")
        m.swarm("node", "activate", m.name)
        standby(c, "shop_rows")
        new = c.host()
        new.join(m)
        lost.power_off()
        says(m, "Down", "node", "ls")
        words = "node", "replace", "-f", lost.name, new.name
        with Trap(m, f"/nodes/{m.node(lost)['ID']}?force") as trap, Background(trap, *words) as command:
            wait_for("it removes the node", lambda: trap.holds.is_set() or command.has_ended())
            command.process.kill()
        said = m.swarm(*words, ok=False)
        check_in("The data is restored, but shop_db fails", said)
        check("continues from" not in said, "the first command did not recover the volume")


@long
@real_timeouts
def test_the_command_outlasts_its_daemon_and_the_leader_and_is_repeated_after_ctrl_c():
    with Cluster(3, 4) as c:
        m, workers = c.hosts[0], c.hosts[3:]
        backups.to_directory(c)
        for h in c.hosts[1:]:
            backups.load(c, h)
        s = Shop(c, is_protected=False)
        m.swarm("node", "update", "--label-add", "disk=ssd", workers[0].name)
        place = {"placement": {"constraints": ["node.labels.disk==ssd"]}}
        s.deploy({"db": service(0, "rows:/d", deploy=place)})
        for fault, lost, new in zip((restart, lose_leader, interrupt), workers, workers[1:], strict=False):
            s.sh("shop_db", f"echo {lost.name} >/d/f")
            m.swarm("volume", "backup", "shop_rows")
            backups.settle(m)
            lost.power_off()
            says(m, "Down", "node", "ls")
            line = f"node replace -f {lost.name} {new.name}"
            strike(c, fault, line, DIES)
            if fault is interrupt:
                backups.settle(m)
                m.swarm(*line.split())
            check(s.sh("shop_db", "cat /d/f") == lost.name, "the data is lost")
