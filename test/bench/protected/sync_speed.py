"""sync_speed.py - the standby of a small stack with x-protect: failover and default settings.

files     2,000 files of 6 KB in 12 volumes, of which 50 are rewritten each second; then single
          writes after a rest
database  pgbench with 4 clients on tables of scale 1 (15 MB). Runs of 10 s with and without a
          standby alternate on the same database.

A standby's age is the time since the instant that it has, as the leader reports it. A power cut
loses no more than that. The ages are taken after half a minute of load, so that an allowance for the
first pauses is used up. A sync's processor time is that of both hosts, outside of containers.
"""
import contextlib
import json
import os
import statistics
import time

import data
import hosts
import images
from cluster import Cluster
from hosts import Failed, say
from large_database import Runs, pgbench
from node import wait_for
from pool_speed import as_of, catch_up, fill_tables, postgres, state

VOLUMES = ["d", *(f"d{i}" for i in range(1, 12))]
FILES, FILE_BYTES = 2000, 6000
WARM_S, WINDOW_S, REST_S, RUN_S = hosts.size((30, 30, 14, 10), (2, 10, 1, 4))
LOAD = f"""while [ ! -e /d/0/stop ]; do n=$((RANDOM % {FILES}))
    echo $RANDOM 1<>/d/$((n % {len(VOLUMES)}))/$n; usleep 20000; done; exec sleep 1d"""


@contextlib.contextmanager
def two_hosts():
    with Cluster(managers=1, workers=1) as c:
        data.load(c)
        yield c, c.hosts[0]


def deploy(m, service, volumes):
    m.deploy("s", stdin=json.dumps({"x-protect": "failover", "services": {"db": service},
                                    "volumes": volumes}).encode())


def observe(c, seconds):
    """Returns the ages, the pauses in ms, and the processor time of a sync in ms."""
    m, ages, pauses = c.hosts[0], [], {}
    end, before = time.monotonic() + seconds, sum(h.cpu_ms() for h in c.hosts)
    last = as_of(state(m))
    while time.monotonic() < end:
        time.sleep(0.1)
        now = state(m)
        ages.append(time.time() - last)
        last = as_of(now)
        pauses[last] = now.get("Pause", 0) / 1e6
    return ages, list(pauses.values()), (sum(h.cpu_ms() for h in c.hosts) - before) / len(pauses)


def first_write_s(c):
    """Returns the time until the standby has a write that follows a rest."""
    time.sleep(REST_S)
    data.put(data.path(c.hosts[0], "s_d", "0"), os.urandom(FILE_BYTES))
    written = time.time()
    wait_for("the standby has it", lambda: as_of(state(c.hosts[0])) > written)
    return time.time() - written


def files():
    with two_hosts() as (c, m):
        service = {"image": data.IMAGE, "entrypoint": ["sh", "-c", LOAD.replace("$", "$$")],
                   "stop_grace_period": "0s",
                   "volumes": [f"{name}:/d/{i}" for i, name in enumerate(VOLUMES)]}
        data.only_on(c, m, lambda: deploy(m, service, {name: {} for name in VOLUMES}))
        for n in range(FILES):
            with open(data.path(m, "s_" + VOLUMES[n % len(VOLUMES)], str(n)), "wb") as f:
                f.write(os.urandom(FILE_BYTES))
        catch_up(m)
        time.sleep(WARM_S)
        ages, pauses, sync_ms = observe(c, WINDOW_S)
        if statistics.median(pauses) == 0:
            raise Failed("the files do not change")
        say("small files: the median age", f"{statistics.median(ages):.1f} s")
        say("small files: the greatest age", f"{max(ages):.1f} s", "at most 3")
        say("small files: the pause", f"{statistics.median(pauses):.0f} ms")
        say("small files: a sync", f"{sync_ms:.0f} ms")
        data.put(data.path(m, "s_d", "stop"), b"")
        say("small files: a write after a rest",
            f"{max(first_write_s(c) for _ in range(hosts.rounds(3))):.1f} s", "at most 2")


def database():
    def protect(labels):
        deploy(m, postgres(), {"d": {"labels": labels}})

    with two_hosts() as (c, m):
        m.swarm("image", "load", "-i", images.postgres(c.dir))
        data.only_on(c, m, lambda: protect({"swarm.standby": "0"}))
        fill_tables(m, 1)
        plain, synced = Runs(m), Runs(m)
        for _ in range(hosts.rounds(3)):
            plain.add(RUN_S)
            protect({})
            with pgbench(m, 3600) as load:
                try:
                    catch_up(m)
                finally:
                    load.kill()
            synced.add(RUN_S)
            protect({"swarm.standby": "0"})
            wait_for("the standby is gone", lambda: not state(m), 120)
        plain.add(RUN_S)
        print("# pauses in ms:", *(f"{x:.0f}" for x in synced.pauses))
        say("small database: the pause", f"{statistics.median(synced.pauses):.0f} ms")
        say("small database: the median age", f"{statistics.median(synced.ages):.1f} s")
        say("small database: the greatest age", f"{max(synced.ages):.1f} s", "at most 2")
        say("small database: pgbench / without a standby",
            f"{statistics.median(synced.rates) / statistics.median(plain.rates):.2f}",
            "at least 0.9")
