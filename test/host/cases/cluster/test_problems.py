"""swarm problems, and the other places that show its list."""
import json

from cluster import Cluster
from node import Node, check, check_in, long, real_timeouts, wait_for


def listed(n, *args):
    """Returns {kind: problem}."""
    found = [json.loads(line) for line in n.swarm(
        "problems", "--format", "json", *args, ok=None).splitlines()]
    return {p["Kind"]: p for p in found}


def has(n, *kinds):
    return wait_for(f"the problems {kinds}", lambda: (
        lambda now: set(now) == set(kinds) and (now or True))(listed(n)))


@real_timeouts
def test_lost_hosts_show_everywhere():
    with Cluster(managers=3) as c:
        m = c.leader()
        lost, other = c.followers()
        check(m.swarm("problems") == "No problems.\n", "none")
        m.create("--name", "db", "--reschedule-after", "1h", "--constraint",
                 f"node.hostname=={lost.name}", "swarm/whoami")
        lost.power_off()
        down = has(other, "host-down", "majority-at-risk")["host-down"]
        check((down["Key"], down["Name"]) == (f"host-down/{lost.id}", lost.name)
              and down["Since"].endswith("Z") and "db.1" in down["Cause"], down)
        check_in(f"  Remedy: {down['Remedy']}\n", m.swarm("problems", ok=False))
        check(m.swarm("problems", "-q", "-f", "type=node", ok=False) ==
              down["Key"] + "\n", "the key")
        check(m.swarm("problems", "-q", "-f", "kind=job-failed") == "", "none")
        check_in("Invalid kind", m.swarm("problems", "-f", "kind=x", ok=False))
        check_in("0/1", m.swarm("service", "ls"))
        check(m.tasks("db")[0]["Status"]["Lost"], m.tasks("db"))
        check_in(down["Cause"], m.swarm("top"))
        metrics = m.ask("GET", "/metrics").body.decode()
        for line in ('swarm_service_tasks_running{service="db"} 0',
                     'swarm_service_tasks_healthy{service="db"} 0',
                     "swarm_problems 2",
                     f'swarm_problem{{kind="host-down",name="{lost.name}",'
                     f'id="{lost.id}"}} 1'):
            check_in(f"\n{line}\n", metrics)
        shown = m.ask("GET", "/swarm/overview").json()["Problems"]
        check([sorted(p) for p in shown] ==
              [["Follows", "Kind", "SinceMs"], ["Kind", "Name", "SinceMs"]], shown)
        other.power_off()
        alone = has(m, "no-leader")["no-leader"]
        check_in("can reach", alone["Cause"])
        check("no-leader" in listed(m, "-f", "kind=host-down"), "no filter")
        check_in('swarm_problem{kind="no-leader"',
                 m.ask("GET", "/metrics").body.decode())


@long
def test_a_removal_ends_the_problems_of_a_service():
    with Node() as n:
        n.init()
        n.create("--name", "job", "--mode", "replicated-job", "--entrypoint",
                 "/nosuch", "--restart-condition", "none", "swarm/whoami",
                 wait=False)
        n.create("--name", "picky", "--constraint", "node.labels.a==b",
                 "swarm/whoami", wait=False)
        found = has(n, "job-failed", "too-few-replicas")
        check_in("/nosuch", found["job-failed"]["Cause"])
        check_in("no suitable node", found["too-few-replicas"]["Cause"])
        n.swarm("service", "rm", "job", "picky")
        has(n)


@long
@real_timeouts
def test_an_update_does_not_take_a_lost_task_for_running():
    with Cluster(managers=1, workers=1) as c:
        m, w = c.hosts
        m.create("--name", "db", "--reschedule-after", "1h", "--constraint",
                 f"node.hostname=={w.name}", "swarm/whoami")
        w.power_off()
        has(m, "host-down")
        check_in("db.1 is on a host that is down",
                 m.swarm("service", "scale", "db=1", ok=False))
