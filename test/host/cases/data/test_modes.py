"""The data of a protected project does not depend on its mode, or on the commands that deploy it."""
import concurrent.futures
import itertools
import json
import os

import backups
import releases
from cluster import Cluster
from data import load_declaring
from node import check, check_in, long, wait_for
from project import Project, own_disks

DEPLOYING = ("stack", "deploy"), ("up",), ("compose", "up", "-d")
REMOVING = ("stack", "rm", "--detach=false"), ("down",), ("compose", "down")
# The image's VOLUME, an anonymous volume, a named one, and a path of the project.
FILES = "/image/rows", "/anonymous/rows", "/named/$(hostname)", "/path/rows"
CHECK = "cat " + " ".join(FILES[:3])


class Shop(Project):
    """Its update_config makes "stack deploy" choose stack mode."""

    def __init__(self, c, name):
        super().__init__(name, {"data/README": "data"}, c.hosts[0])
        self.name, self.version = name, 0
        self.volumes = ["/anonymous", "named:/named", "./data:/path"]

    def change(self, command, top, replaces=True):
        self.version += replaces
        db = {"image": "localhost/db:1", "command": "sleep 1d", "stop_grace_period": "0s",
              "restart": "always", "environment": {"VERSION": self.version},
              "volumes": self.volumes,
              "deploy": {"update_config": {"monitor": "100ms"},
                         "labels": {"swarm.drill.check": CHECK.replace("$", "$$")}}}
        self.put("compose.yaml", json.dumps({**top, "services": {"db": db}, "volumes": {"named": {}}}))
        return self.swarm(*command, *[self.name] * (command[:2] == ("stack", "rm")))

    def write(self):
        self.sh("; ".join(f"echo orders >{file}" for file in FILES))

    def sh(self, script):
        return self.swarm("exec", self.name + "_db", "sh", "-c", script, ok=None)

    def check_data(self, when):
        found = self.sh("cat " + " ".join(FILES))
        check(found == len(FILES) * "orders\n", f"{when}: {found}")


PROTECTED = {"x-protect": True}


def prepare(c):
    own_disks(c)
    load_declaring(c, "/image")


def play(c, name, commands):
    shop = Shop(c, name)
    shop.change(commands[0], PROTECTED)
    shop.write()
    for command in commands[1:]:
        shop.change(command, PROTECTED)
        if command in DEPLOYING:
            shop.check_data(commands)
    shop.swarm("down")


def test_a_protected_stack_in_stack_mode_keeps_its_data():
    with Cluster(managers=1) as c:
        prepare(c)
        shop = Shop(c, "shop")
        check_in('as "docker stack deploy" would', shop.change(DEPLOYING[0], PROTECTED))
        shop.write()
        check_in("x-swarm-meaning: compose", shop.change(DEPLOYING[2], PROTECTED))
        shop.check_data("after an update")


@long
def test_every_sequence_of_commands_keeps_the_data():
    """A sequence that ends with a removal is followed by a deployment. EVERY=N runs each Nth."""
    sequences = []
    for i, (first, *rest) in enumerate(itertools.product(DEPLOYING, *2 * [DEPLOYING + REMOVING])):
        if rest[0] in REMOVING and rest[1] in REMOVING:
            continue  # the second one finds no stack
        sequences.append([first, *rest] + [DEPLOYING[i // 6 % 3]] * (rest[1] in REMOVING))
    sequences = sequences[::int(os.environ.get("EVERY", 1))]
    with Cluster(managers=1) as c, concurrent.futures.ThreadPoolExecutor(4) as pool:
        prepare(c)
        list(pool.map(lambda i: play(c, f"shop{i}", sequences[i]), range(len(sequences))))


@long
def test_running_replicas_keep_their_data_when_the_stack_begins_to_keep_it():
    """By protection or by the mode; also if the same deployment replaces them"""
    with Cluster(managers=1, workers=1) as c:
        prepare(c)
        changes = itertools.product((PROTECTED, {"x-swarm-meaning": "compose"}), (False, True))
        for i, (top, replaces) in enumerate(changes):
            shop = Shop(c, f"shop{i}")
            shop.change(DEPLOYING[0], {})
            shop.write()
            shop.change(DEPLOYING[0], top, replaces)
            if not replaces:
                shop.swarm("compose", "restart")
            shop.check_data((top, replaces))


@long
def test_copies_of_a_protected_stack_in_stack_mode_find_their_data():
    """A preview, and a restore test"""
    with Cluster(managers=1) as c:
        prepare(c)
        shop = Shop(c, "shop")
        shop.volumes.pop()  # in stack mode, a preview cannot have a writable path
        shop.change(DEPLOYING[0], PROTECTED)
        shop.write()
        shop.swarm("stack", "deploy", "--data-from", "shop", "copy")
        found = shop.swarm("exec", "copy_db", "sh", "-c", CHECK, ok=None)
        check(found == 3 * "orders\n", found)
        backups.to_directory(c)
        for name in shop.swarm("volume", "ls", "-q").split():
            if name.startswith("shop_"):
                shop.swarm("volume", "backup", name)
        shop.swarm("backup", "drill", "shop")


def replicas_survive(c, upgrade):
    """upgrade() restarts the daemons with the program under test."""
    m = c.hosts[0]
    prepare(c)
    shop = Shop(c, "shop")
    shop.program = m.client
    shop.change(DEPLOYING[0], PROTECTED)
    shop.write()
    running = m.live("shop_db")[0]["ID"]
    upgrade()
    shop.program = m.client
    wait_for("the volumes are kept", lambda: m.swarm("volume", "ls").count("shop_db.1.") >= 2)
    check(m.live("shop_db")[0]["ID"] == running, "the task was replaced")
    m.swarm("kill", "shop_db")
    wait_for("another task runs", lambda: any(t["ID"] != running for t in m.live("shop_db")))
    shop.check_data("after a crash")
    shop.change(DEPLOYING[2], PROTECTED)
    shop.check_data("after an update")


@long
def test_replicas_of_the_last_release_keep_their_names_and_data():
    with Cluster() as c:
        releases.cluster(c, [releases.LAST], [releases.LAST])
        replicas_survive(c, lambda: [releases.change(c, host) for host in c.hosts])
