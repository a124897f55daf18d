#!/usr/bin/env python3
"""screenshot.py - retakes man/guide/ui.png, the README's picture of swarm ui on
five simulated hosts. As root, after make."""
import os
import subprocess
import sys

sys.dont_write_bytecode = True

from browser import Browser  # noqa: E402
from cluster import Cluster  # noqa: E402
from guide import Reader  # noqa: E402
from node import REPO, SWARM  # noqa: E402

STACK = b"""
x-idle: &idle {command: sleep 1000, init: true}
services:
  web: {image: swarm/whoami, ports: ["8080:80"], deploy: {replicas: 6}}
  api: {<<: *idle, image: localhost/api:2.4, deploy: {replicas: 3}}
  db: {<<: *idle, image: localhost/db:17, volumes: ["data:/data"]}
  logs: {<<: *idle, image: localhost/logs:1, deploy: {mode: global}}
volumes: {data: {}}
"""


def take(c):
    r = Reader(c)
    r.cluster("manager1 manager2 manager3 worker1 worker2")
    r.write("shop.yml", STACK)
    r.do("swarm image load -i app.tar; for name in api:2.4 db:17 logs:1; do "
         "swarm image tag localhost/app:1 localhost/$name; done")
    r.do("swarm stack deploy -c shop.yml shop")
    with subprocess.Popen([SWARM, "-H", r.host.host, "ui", "--no-open"],
                          stdout=subprocess.PIPE, text=True) as ui:
        try:
            with Browser(1120, 430) as b:
                b.send("Emulation.setScrollbarsHidden", hidden=True)
                b.open(ui.stdout.readline().strip())
                b.see("all tasks", "document.querySelectorAll('.task').length == 15")
                b.see("the checks", "!document.body.innerText.includes('Checking')")
                b.shot(os.path.join(REPO, "man/guide/ui.png"))
        finally:
            ui.terminate()


if sys.argv[1:] != ["--inside"]:
    os.execvp("unshare", ["unshare", "--net", "--mount", sys.argv[0], "--inside"])
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
with Cluster() as cluster:
    take(cluster)
