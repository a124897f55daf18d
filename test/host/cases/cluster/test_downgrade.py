"""The last release opens what this one has stored."""
import os

import data
import net
import releases
from cluster import Cluster
from node import check, long, real_timeouts
from releases import LAST, NOW


@long
@real_timeouts
def test_a_manager_and_a_worker_return_to_the_last_release():
    with Cluster() as c:
        m = releases.cluster(c, [LAST], [LAST])
        w = c.hosts[1]
        for h in c.hosts:
            releases.change(c, h, NOW)
        data.load(c)
        m.swarm("secret", "create", "s", "-", stdin=b"x")
        m.create("--name", "web", "--secret", "s", "-p", "8080:80", "swarm/whoami")
        data.keeper(c, "db", on=w, volume=data.with_standby("db"))
        data.standby(c, "db")
        running = [h.supervisors() for h in c.hosts]
        for version in LAST, NOW:
            for h in w, m:
                releases.change(c, h, version)
            m.swarm("secret", "inspect", "s")
            m.swarm("image", "save", "-o", os.path.join(c.dir, "saved.tar"), data.IMAGE)
            check(net.reaches(None, m.ip, 8080, seconds=5), "the port is closed")
            check([h.supervisors() for h in c.hosts] == running, "tasks were replaced")
        data.log(w, "db", "start")


@long
@real_timeouts
def test_a_manager_that_comes_back_downgraded_gets_a_snapshot():
    with Cluster() as c:
        m = releases.cluster(c, [LAST] * 3)
        away = c.hosts[2]
        for h in c.hosts:
            releases.change(c, h, NOW)
        away.stop()
        for i in range(700):  # more entries than the log keeps
            c.write(m, f"s{i}")
        away.program = releases.program(LAST)
        away.start()
        c.wait_ready()
        c.hosts[1].stop()  # so that a write needs the downgraded manager
        c.write(away, "last")
        check(len(away.ask("GET", "/services").json()) == 701, "services are missing")
