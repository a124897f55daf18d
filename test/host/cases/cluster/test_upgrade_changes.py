"""An upgrade changes nothing unasked."""
import json

import frozen
from data import IMAGE, load, says
from node import check, check_in, long, real_timeouts


def stack(version):
    box = {"image": IMAGE, "command": "sleep 1000", "stop_signal": "SIGKILL",
           "deploy": {"update_config": {"monitor": "100ms"}}}
    services = {"web": {**box, "configs": ["c"], "environment": [f"V={version}"]}}
    return json.dumps({"services": services | ({"new": box} if version == 2 else {}),
                       "configs": {"c": {"content": str(version)}}}).encode()


def specs(m, name):
    return {s["Spec"]["Name"]: s["Spec"]["TaskTemplate"]["ContainerSpec"]
            for s in m.ask("GET", "/services").json()
            if s["Spec"]["Name"].startswith(name)}


def stacks_without_a_history(c):
    m, first = c.hosts[0], {}
    load(c)
    for name in ("same", "scaled", "later"):
        m.swarm("stack", "deploy", "-q", "-c", "-", name, stdin=stack(1))
        first[name] = specs(m, name)
        m.swarm("stack", "deploy", "-q", "-c", "-", name, stdin=stack(2))
    return first


@long
@real_timeouts
def test_the_step_back_outlasts_the_first_changes():
    with frozen.cluster("0.3.0", stacks_without_a_history) as (c, first):
        m = c.hosts[0]
        for name in specs(m, ""):
            says(m, "it runs", "exec", name, "echo", "it", "runs")
            m.wait_running(name)
        m.swarm("stack", "deploy", "-q", "-c", "-", "same", stdin=stack(2))
        m.swarm("service", "scale", "-d", "scaled_web=2")
        m.swarm("stack", "deploy", "-d", "-c", "-", "later", stdin=stack(3))
        for name, flags in (("same", ()), ("scaled", ()), ("later", ("--to", "0"))):
            m.swarm("stack", "rollback", "-d", *flags, name)
            check(specs(m, name) == first[name], specs(m, name))
            check_in('"Data": "MQ=="', m.swarm("config", "inspect", name + "_c"))
