"""Stacks: swarm stack against a real daemon, compared with docker stack."""
import glob
import json
import os
import re
import shlex

import compare
import images
from node import REPO, Failed, Node, check, check_in, long, wait_for

STACKS = os.path.join(REPO, "test/stacks")
SPACE = "com.docker.stack.namespace"
KINDS = ("services", "networks", "secrets", "configs")


def files_of(path):
    """Returns the flags for a stack file and its override."""
    over = path.replace(".yml", ".override.yml")
    return ["-c", path] + (["-c", over] if os.path.exists(over) else [])


def client_env(path):
    """Returns the variables of the test's client, one a line."""
    found = {"HOME": "/home/tester"}
    if os.path.exists(path.replace(".yml", ".vars")):
        with open(path.replace(".yml", ".vars")) as f:
            found.update(l.rstrip("\n").split("=", 1) for l in f)
    return found


def prepare(n, path):
    """Creates what must exist before the stack."""
    if not os.path.exists(path.replace(".yml", ".needs")):
        return
    with open(path.replace(".yml", ".needs")) as f:
        for kind, name in map(str.split, f):
            if kind == "network":
                n.swarm("network", "create", "--attachable", name, ok=None)
            elif kind == "volume":
                n.swarm("volume", "create", name)
            else:
                n.docker(kind, "create", name, "-", stdin=b"x", ok=None)


def specs(n):
    """Returns {kind: {name: spec}} of the stack's objects, without what the
    managers choose."""
    found = {}
    for kind in KINDS:
        found[kind] = {}
        for o in n.ask("GET", f"/{kind}").json():
            spec = o.get("Spec", o)
            if SPACE not in (spec.get("Labels") or {}):
                continue
            found[kind][spec["Name"]] = spec if kind != "networks" else {
                k: spec[k] for k in ("Driver", "Labels", "Internal",
                                     "Attachable")}
            # Docker's client sends ports that have no number in any order.
            spec.get("EndpointSpec", {}).get("Ports", []).sort(key=str)
    return found


def remove(n):
    n.swarm("stack", "rm", "--detach=false", "demo")
    wait_for("all is removed", lambda: not any(specs(n).values()))


def deployed_by_both(n, path, env):
    """Deploys a file by Docker's client, then by ours. Returns the
    differences, of which the first ones are what "stack diff" says."""
    flags = ["--resolve-image", "never", *files_of(path), "demo"]
    n.docker("stack", "deploy", "--detach=true", *flags, env=env)
    theirs = specs(n)
    said = n.swarm("stack", "diff", *flags, env=env, ok=None)
    remove(n)
    n.swarm("stack", "deploy", "--detach", *flags, env=env)
    said += n.swarm("stack", "diff", *flags, env=env, ok=None)
    return [l for l in said.splitlines()
            if l.startswith("demo_") and not re.search(
                " replaced| is pinned to | will be unavailable until | will be held until its new task is running| can only run on |started again|"
                "last run failed", l)] + \
        compare.compare_trees(theirs, specs(n), [], [])


# Differences that are wanted: (file, pattern, reason).
BETTER = [
    ("laptop-habits", r".*(Mounts|Seccomp|HostConfig|tmpfs|seccomp|privileged|devices).*",
     "tmpfs, shm_size, devices, privileged and security_opt have an effect"),
    ("ports", r".*(HostIP|host_ip).*", "a port is open only at its address"),
]


def test_both_clients_make_the_same_stack():
    """25 files, most as people have them. What one client deployed is
    unchanged for the other one, so no task restarts."""
    with open(os.path.join(STACKS, "better")) as f:
        better = f.read().split()
    wrong = []
    with Node() as n:
        n.init()
        for wanted in sorted(glob.glob(STACKS + "/deploy/*.json")):
            path = wanted.replace(".deploy.json", ".yml").replace(
                "/deploy/", "/")
            name, env = os.path.basename(path)[:-4], client_env(path)
            with open(wanted) as f:
                taken = json.load(f)["exit"] == 0
            prepare(n, path)
            try:
                if taken:
                    wrong += [f"{name}: {d}"
                              for d in deployed_by_both(n, path, env)
                              if not any(name == b[0] and re.match(b[1], d)
                                         for b in BETTER)]
                else:
                    n.swarm("stack", "deploy", "--detach", "--resolve-image",
                            "never", *files_of(path), "demo", env=env,
                            ok=name in better)
            except Failed as e:
                wrong.append(f"{name}: {e}")
            remove(n)
    check(not wrong, "\n".join(wrong))


SHOP = """services:
  web:
    image: busybox
    command: ["sh", "-c", "trap 'exit 0' TERM; {web}"]
    stop_grace_period: 1s
    deploy:
      replicas: 2
      update_config: {{monitor: 300ms, failure_action: {action}}}
      restart_policy: {{delay: 100ms}}
  db:
    image: busybox
    command: ["sh", "-c", "trap 'exit 0' TERM; {db}"]
    deploy:
      update_config: {{monitor: 300ms}}
      restart_policy: {{condition: none}}
"""
RUNS = "while :; do sleep 0.1; done"


def shop(n, web=RUNS, db=RUNS, action="pause"):
    path = os.path.join(n.dir, "shop.yml")
    with open(path, "w") as f:
        f.write(SHOP.format(web=web, db=db, action=action))
    return path


def ids(n):
    return sorted(t["ID"] for t in n.tasks())


def test_deploy_waits_and_fails_with_the_reason():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        said = n.swarm("stack", "deploy", "-c", shop(n), "shop")
        for line in ("Creating network shop_default",
                     "Creating service shop_web", "Creating service shop_db",
                     "shop_web: 2/2 converged", "shop_db: 1/1 converged"):
            check_in(line + "\n", said)
        check(len(n.live("shop_web")) == 2, "it has waited")

        before = ids(n)
        n.swarm("stack", "deploy", "-c", shop(n), "shop")
        check(ids(n) == before, "without a change, no task is replaced")

        said = n.swarm("stack", "diff", "-c", shop(n, db="exit 3"), "shop",
                       ok=False)
        check_in("shop_db: command", said)
        check_in("shop_db: 1 task is replaced: shop_db.1\n", said)
        check("shop_web" not in said, said)
        check(ids(n) == before, "diff changes nothing")

        said = n.swarm("stack", "deploy", "-c", shop(n, db="exit 3"), "shop",
                       ok=False)
        check_in("exit (3)", said)
        said = n.swarm("stack", "deploy", "-c",
                       shop(n, web="echo no shop today; exit 4",
                            action="rollback"), "shop", ok=False)
        check_in("shop_web: the update was rolled back, because ", said)
        check_in("exit (4)", said)
        n.wait_running("shop_web", 2)
        n.swarm("stack", "deploy", "--detach", "-c", shop(n), "shop")


PORTS = """services:
  web:
    image: busybox
    command: sleep 1000
    init: true
    ports: ["53:54/udp", "53:53", "80:81", "80:80/udp", 3000, {target: 2000},
            8000-8009]
    secrets: [word]
    configs: [{source: conf, target: /conf}]
    networks: [b, a]
networks: {a: , b: }
secrets: {word: {file: ports.yml}}
configs: {conf: {file: ports.yml}}
"""


def test_the_same_file_by_another_client_replaces_no_task():
    """What docker stack deploy made, and what swarm stack deploy made, stays
    when the other one deploys the same file."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        path = os.path.join(n.dir, "ports.yml")
        with open(path, "w") as f:
            f.write(PORTS)
        flags = ["--detach", "-c", path, "shop"]
        for clients in (n.swarm, n.docker), (n.docker, n.swarm):
            clients[0]("stack", "deploy", *flags)
            n.wait_running("shop_web", 1)
            before = ids(n)
            for client in reversed(clients):
                client("stack", "deploy", *flags)
                n.swarm("stack", "diff", *flags[1:])
            n.swarm("stack", "deploy", *flags[1:])  # waits
            check(ids(n) == before, n.tasks())
            n.swarm("stack", "rm", "shop")
            wait_for("its tasks are gone", lambda: not n.tasks())


def test_new_constraints_that_hold_already_converge_at_once():
    """Tasks stay if their node fits, and nothing waits for others."""
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        path = shop(n)
        n.swarm("stack", "deploy", "-c", path, "shop")
        before = ids(n)
        with open(path) as f:
            text = f.read()
        with open(path, "w") as f:
            f.write(text.replace("    deploy:\n", "    deploy:\n      placement:"
                                 " {constraints: [node.role == manager]}\n"))
        n.swarm("stack", "deploy", "--timeout", "20s", "-c", path, "shop")
        check(ids(n) == before, n.tasks())


@long
def test_a_stack_is_removed_and_deployed_ten_times_in_a_row():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        for _ in range(10):
            said = n.swarm("stack", "deploy", "-c", shop(n), "shop")
            check_in("Creating network shop_default\n", said)
            n.swarm("stack", "rm", "shop")


def test_lists_match_dockers():
    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        n.swarm("stack", "deploy", "-c", shop(n), "shop")
        for words in ("ls", "ls --format json", "ls --format {{.Name}}",
                      "services shop", "services --format json shop",
                      "services -q shop", "services none",
                      "services --filter name=shop_db shop", "ps shop",
                      "ps --format json shop", "ps --no-trunc shop",
                      "ps -q shop", "ps --no-resolve shop", "ps none",
                      "ps --filter desired-state=running shop", "rm none",
                      "services '' "):
            argv = ["stack", *shlex.split(words)]
            theirs = n.docker(*argv, ok=None)
            ours = n.swarm(*argv, ok=None)
            differences = compare.compare(theirs, ours)
            check(not differences, (words, theirs, ours))
