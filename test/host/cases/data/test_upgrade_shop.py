"""The storm's shop is upgraded from the last release, rolled back and upgraded again, while
it serves."""
import random
import shutil

import releases
import storm
from node import SWARM, check, check_in, long, real_timeouts, wait_for


class OldHost(storm.StormHost):
    """It has its own copy of the last release."""

    def __init__(self, cluster, number, args=()):
        super().__init__(cluster, number, args)
        self.program = shutil.copy(releases.program(releases.LAST), f"{cluster.dir}/swarm{number}")


class OldShop(storm.Shop):
    host_type = OldHost


class OldProtectedShop(OldShop):
    is_protected = True


def versions(m):
    return m.swarm("node", "ls", "--format", "{{.EngineVersion}}").split()


def upgrade_under_load(kind):
    """It needs the real timeouts, because an election must fit into a new daemon's trial."""
    dice = random.Random(1)
    with kind() as s:
        s.open()
        m, writer, visitor = s.hosts[0], storm.Writer(s), storm.Visitor(s)
        storm.sql("insert into t values (-1)")
        m.swarm("stack", "point", "create", "shop")
        said = m.swarm("upgrade", "--dry-run", SWARM)
        check_in("--firewall-bypass", said)  # its database publishes a port
        check(said.count("Concerns") == 1, said)
        wait_for("the site answers", visitor.look)
        tasks = [t["ID"] for name in ("shop_db", "shop_web") for t in m.live(name)]
        writer.pause_s = visitor.pause_s = 0.02
        with writer, visitor:
            for word, is_old in (SWARM, False), ("rollback", True), (SWARM, False), ("finish", False):
                m.swarm("upgrade", word, *["--accept-changes"] * (not is_old), timeout=600)
                check([v == releases.LAST for v in versions(m)] == [is_old] * 4, (word, versions(m)))
                count = len(writer.seen)
                wait_for("more rows", lambda count=count: len(writer.seen) > count + 20)
        print(f"# {len(visitor.seen)} requests and {len(writer.seen)} rows")
        check(all(writer.since(0) + visitor.since(0)) and not writer.losses, "\n".join(s.log))
        check(tasks == [t["ID"] for name in ("shop_db", "shop_web") for t in m.live(name)],
              "a task was replaced")
        check_in("shop_db", s.viewer.ssh("service ls"))
        check(storm.deploy(s, dice), s.log[-1])
        s.deployer.ssh("stack rollback --with-data -f --to 1.1 shop")
        wait_for("the rows of the point", lambda: storm.sql("select n from t") == [-1])


@long
@real_timeouts
def test_no_request_row_point_or_user_is_lost():
    upgrade_under_load(OldShop)


@long
@real_timeouts
def test_a_protected_stack_loses_no_request_row_or_task():
    """It has x-protect instead of the labels for standbys, backups and restore points."""
    upgrade_under_load(OldProtectedShop)
