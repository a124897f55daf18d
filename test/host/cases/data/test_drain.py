"""swarm node drain, and the way back."""
import json
import os
import signal
import time

import backups
import routes
from cluster import Cluster
from data import (IMAGE, home, keeper, load, log, only_on, own_folder, path,
                  put, says, slow)
from net import Caller, reaches
from node import DEADLINE, Background, check, check_in, long, real_timeouts, wait_for


def test_a_drain_takes_the_data_along_and_names_what_stays():
    with Cluster(managers=1, workers=2) as c:
        m, host = c.hosts[0], c.hosts[2]
        load(c)
        keeper(c, "db", on=host)
        only_on(c, host, lambda: m.create("--name", "web", "swarm/whoami"))
        log(host, "db", "start")

        check_in("volume db: not moved; db will wait for it",
                 m.swarm("node", "drain", "--keep-volumes", host.name))
        log(host, "db", "start stop")
        check(home(c, "web") is not host and not m.live("db"), "db waits")
        says(m, f"swarm node activate {host.name}", "service", "ps",
             "--no-trunc", "db")
        m.swarm("node", "activate", "--bring-back", host.name)
        check(home(c, "db") is host and home(c, "web") is host, "both return")
        log(host, "db", "start stop start")

        check_in(f"node {host.name} is drained",
                 m.swarm("node", "drain", host.name))
        check(m.live("db") and m.live("web"), "it has waited for them")
        log(home(c, "db"), "db", "start stop start stop start")
        m.swarm("node", "activate", "--bring-back", host.name)
        check(home(c, "db") is host and home(c, "web") is host, "again")
        log(host, "db", "start stop start stop start stop start")

        for h in c.hosts:
            own_folder(h, "site")
        keeper(c, "site", volume="/mnt/site,type=bind", on=host)
        check_in("folder /mnt/site: cannot move, so site keeps running here",
                 m.swarm("node", "drain", host.name, ok=False))
        check(home(c, "site") is host and home(c, "db") is not host, "the rest")
        check_in("/mnt/site", m.swarm("problems", ok=False))


def no_request_is_lost(replicas, order, rounds):
    with Cluster(managers=1, workers=2) as c:
        m = c.hosts[0]
        m.swarm("node", "pause", m.name)
        check(m.ask("POST", "/services/create", {
            "Name": "web", "Mode": {"Replicated": {"Replicas": replicas}},
            "TaskTemplate": {"ContainerSpec": {
                "Image": "swarm/whoami", "Healthcheck": {
                    "Test": ["CMD", "/swarm", "whoami", "--health"],
                    "Interval": 200000000}}},
            "UpdateConfig": {"Order": order, "Parallelism": 1},
            "EndpointSpec": {"Ports": [{"TargetPort": 80,
                                        "PublishedPort": 8080}]},
        }).status == 201, "it is created")
        m.wait_running("web")
        wait_for("it answers", lambda: reaches(None, m.ip, 8080))
        with Caller(None, m.ip, 8080, a_second=50, timeout=5) as caller:
            for _ in range(rounds):
                node = m.live("web")[0]["NodeID"]
                m.swarm("node", "drain", node)
                check(all(t["NodeID"] != node for t in m.live("web")), "empty")
                time.sleep(0.2)
                m.swarm("node", "activate", node)
        check(caller.good and not caller.bad, caller.bad[:5])


def test_one_replica_with_start_first_loses_no_request():
    no_request_is_lost(1, "start-first", 2)


@long
def test_a_drain_waits_for_a_slow_pull():
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c, host)
        slow(host, "1mbit")  # before a service makes the cluster copy the image
        only_on(c, host, lambda: m.create(
            "--name", "web", "--no-resolve-image", "--stop-signal", "KILL", IMAGE,
            "sleep", "1000"))
        check_in("web.1: pulling", m.swarm("node", "drain", host.name))
        check(home(c, "web") is m, "it has moved")


@long
@real_timeouts
def test_many_drains_lose_no_request():
    no_request_is_lost(1, "start-first", 10)
    no_request_is_lost(4, "stop-first", 10)


@long
def test_replicas_take_their_volumes_along_one_by_one():
    with Cluster(managers=1, workers=2) as c:
        m, host = c.hosts[0], c.hosts[2]
        load(c)
        keeper(c, "db", "--replicas", "10", volume="db{{.Task.Slot}}", on=host)
        for slot in range(1, 11):
            log(host, f"db{slot}", "start")
        m.swarm("node", "drain", host.name)
        by_id = {h.id: h for h in c.hosts}
        for t in m.wait_running("db", 10):
            log(by_id[t["NodeID"]], f"db{t['Slot']}", "start stop start")
        check(len({t["NodeID"] for t in m.live("db")}) == 2, "they spread")
        m.swarm("node", "rm", "-f", host.name)


@long
def test_a_drain_copes_with_other_drains():
    """Its target is drained meanwhile; no host is left; it is cancelled."""
    with Cluster(managers=1, workers=2) as c:
        m, one, two = c.hosts
        load(c)
        keeper(c, "db", on=one)
        log(one, "db", "start")
        put(path(one, "db", "big"), os.urandom(30 << 20))
        slow(one, "8mbit")
        m.swarm("node", "pause", m.name)
        with Background(m, "node", "drain", one.name) as drain:
            drain.says(f"copying to {two.name}, pass")
            m.swarm("node", "activate", one.name)
            drain.says("is now active")
        says(m, "used by db", "volume", "ls")
        with Background(m, "node", "drain", one.name) as drain:
            drain.says(f"copying to {two.name}, pass")
            m.swarm("node", "drain", two.name)
            drain.says("cannot move, so db keeps running here")
            check(drain.process.wait() == 1, "its exit status")
        check(len(m.tasks("db")) == 1, "the task was not touched")
        m.swarm("node", "activate", m.name)
        check_in("in time", m.swarm("node", "drain", "--timeout", "1s",
                                    one.name, ok=False))
        slow(one, None)
        m.swarm("node", "drain", one.name)
        log(m, "db", "start stop start")


@long
def test_a_drain_waits_for_jobs_with_data_and_for_tasks_that_stop():
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c)
        box = ["--no-resolve-image", "--entrypoint", "sh", IMAGE, "-c"]
        m.create("--name", "all", "--mode", "global", "--stop-grace-period",
                 "8s", *box, "sleep 1000; true", wait=False)
        m.wait_running("all", 2)
        m.swarm("node", "pause", m.name)
        m.create("--name", "job", "--mode", "replicated-job", "--mount",
                 "source=job,target=/d", *box,
                 "echo start >>/d/log; sleep 4; echo stop >>/d/log", wait=False)
        log(host, "job", "start")
        m.swarm("node", "activate", m.name)
        m.swarm("node", "drain", host.name)
        check(not host.swarm("ps", "-q"), "something still runs")
        log(m, "job", "start stop")


@long
def test_fifty_services_with_data_leave_and_return():
    with Cluster(managers=1, workers=2) as c:
        m, host = c.hosts[0], c.hosts[2]
        only_on(c, host, lambda: [
            m.create("--name", f"db{i}", "--mount", f"source=db{i},target=/d",
                     "swarm/whoami") for i in range(50)])
        patience = ["--timeout", f"{DEADLINE}s", host.name]
        m.swarm("node", "drain", *patience)
        m.swarm("node", "activate", "--bring-back", *patience)
        check(m.swarm("volume", "ls", "--format", "{{.Node}}")
              == f"{host.name}\n" * 50, "all are back")


def runs_on(host, drain, reason):
    """The service db is not stopped while the drain waits for this reason."""
    drain.says(reason)
    end = time.monotonic() + 3
    while time.monotonic() < end:
        check(not drain.has_ended(), drain.text())
        log(host, "db", "start")
        time.sleep(0.1)


@long
def test_data_stays_up_while_the_drain_waits_for_a_backup():
    with Cluster(managers=1) as c, backups.S3(c) as bucket:
        m = c.hosts[0]
        load(c)
        keeper(c, "db")
        log(m, "db", "start")
        bucket.use(c)
        backups.settle(m)
        bucket.process.send_signal(signal.SIGSTOP)
        m.swarm("volume", "backup", "-d", "db")
        says(m, "listing the backups", "backup", "jobs", "-f", "state=running")
        with Background(m, "node", "drain", "--keep-volumes", m.name) as drain:
            runs_on(m, drain, "runs until it finishes")
            bucket.process.send_signal(signal.SIGCONT)
            wait_for("the drain ends", drain.has_ended, 2 * DEADLINE)
            log(m, "db", "start stop")


@long
def test_data_stays_up_while_a_web_server_starts_slowly():
    """The successor fails its first health checks, as a Compose file allows."""
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c)
        routes.prepare(c)
        keeper(c, "db", on=host)
        log(host, "db", "start")
        with open(c.dir + "/compose.yaml", "w") as f:
            json.dump({"x-swarm-meaning": "compose", "services": {"web": {
                "image": IMAGE, "command": "busybox httpd -f", "init": True,
                "x-routes": ["shop.localhost:80"], "environment": {"ON": "{{.Node.Hostname}}"},
                "healthcheck": {"test": f"[ $$ON = {host.name} -o -e /ready ]",
                                "interval": "1s", "retries": 1},
                "deploy": {"update_config": {"order": "start-first", "monitor": "100ms"}}}}}, f)
        only_on(c, host, lambda: m.deploy("shop", file=f.name))
        with Background(m, "node", "drain", "--keep-volumes", host.name) as drain:
            runs_on(host, drain, "not healthy yet")
            m.swarm("exec", m.swarm("ps", "-q", "-f", "health=unhealthy").strip(),
                    "sh", "-c", ": >/ready")
            wait_for("the drain ends", drain.has_ended)
            check(drain.process.returncode == 0, drain.text())
            log(host, "db", "start stop")


def a_drain_ends_during_a_stuck_update(restarts):
    """The web server stays, and the database does not wait for it."""
    with Cluster(managers=1, workers=1) as c:
        m, host = c.hosts
        load(c)
        routes.prepare(c)
        keeper(c, "db", on=host)
        log(host, "db", "start")
        m.swarm("node", "pause", m.name)
        m.create("--name", "web", "--no-resolve-image", "--init", "--route", "shop.localhost:80",
                 "--update-order", "start-first", "--restart-delay", "100ms",
                 IMAGE, "busybox", "httpd", "-f")
        m.swarm("service", "update", "-d", "--constraint-add", "node.labels.a==b", "web")
        says(m, "no suitable node", "service", "ps", "--no-trunc", "web")
        if restarts:
            first = m.live("web")[0]
            m.swarm("kill", first["Status"]["ContainerStatus"]["ContainerID"])
            wait_for("it runs again", lambda: any(t["ID"] != first["ID"] for t in m.live("web")))
        m.swarm("node", "activate", m.name)
        with Background(m, "node", "drain", "--keep-volumes", host.name) as drain:
            wait_for("the drain ends", drain.has_ended)
            check_in("web.1: no suitable node", drain.text())
            check(drain.process.returncode == 1, drain.text())
        log(host, "db", "start stop")
        check(home(c, "web") is host, "the old task continues")


@long
def test_a_drain_names_an_update_that_finds_no_node():
    a_drain_ends_during_a_stuck_update(restarts=False)


@long
def test_a_drain_names_such_an_update_after_a_restart_of_the_old_task():
    a_drain_ends_during_a_stuck_update(restarts=True)
