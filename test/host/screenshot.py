#!/usr/bin/env python3
"""screenshot.py - retakes man/guide/ui.png, the README's picture of swarm ui: a
shop on three simulated hosts. As root, after make; it needs pngquant."""
import json
import os
import subprocess
import sys

sys.dont_write_bytecode = True

import backups  # noqa: E402
import routes  # noqa: E402
from browser import Browser  # noqa: E402
from cluster import Cluster  # noqa: E402
from guide import Reader  # noqa: E402
from node import REPO, SWARM, check  # noqa: E402

PICTURE = os.path.join(REPO, "man/guide/ui.png")
PICTURE_MAX = 45000  # bytes
STACK = b"""
services:
  web: {image: swarm/whoami, x-routes: ["shop.localhost:80"], deploy: {replicas: 4}}
  api: {image: swarm/whoami, x-routes: ["shop.localhost/api:80"], deploy: {replicas: 3}}
  mail: {image: localhost/mail:2.4, command: sleep 1000, init: true}
  db:
    image: localhost/db:17
    command: [sh, -c, "busybox seq 3000000 >/data/rows; exec sleep 1000"]
    init: true
    volumes: ["data:/data"]
volumes:
  data: {labels: {swarm.standby: "1", swarm.standby.every: 10s}}
"""


def open_shop(c):
    r = Reader(c)
    r.cluster("manager1 manager2 manager3")
    m = routes.prepare(c)
    backups.to_directory(c)
    r.write("shop.yml", STACK)
    r.do("swarm image load -i app.tar; for name in mail:2.4 db:17; do "
         "swarm image tag localhost/app:1 localhost/$name; done")
    r.do("swarm stack deploy -c shop.yml shop")
    routes.wait_ready(m)
    for path in [""] * 90 + ["/api"] * 40:
        routes.get(m, "https://shop.localhost" + path)
    m.swarm("volume", "backup", "shop_data")
    m.swarm("backup", "create")
    os.mkdir(c.dir + "/swarm")
    with open(c.dir + "/swarm/contexts.json", "w") as f:
        json.dump({"Contexts": {"berlin": {
            "ClusterID": m.ask("GET", "/swarm").json()["ID"], "Hosts": []}}}, f)
    return m


def take(c):
    with subprocess.Popen([SWARM, "-H", open_shop(c).host, "ui", "--no-open"],
                          env={**os.environ, "XDG_CONFIG_HOME": c.dir},
                          stdout=subprocess.PIPE, text=True) as ui:
        try:
            with Browser(1240, 554) as b:
                b.send("Emulation.setScrollbarsHidden", hidden=True)
                b.open(ui.stdout.readline().strip())
                b.see("all tasks", "document.querySelectorAll('.task.runs').length == 9")
                for word in "berlin", "MB", "checked", "No problems", "s old", "ago":
                    b.see(word, f"document.body.innerText.includes('{word}')", 180)
                b.see("the requests", "rowsOf(ROUTES).every((r) => r.Requests > 0)", 90)
                b.see("a calm machine",
                      "dataOf(nodes).every((d) => d.Usage.CPUPermille < 600)", 900)
                b.shot(PICTURE)
        finally:
            ui.terminate()
    subprocess.run(["pngquant", "--nofs", "--force", "--output", PICTURE, PICTURE], check=True)
    check(os.path.getsize(PICTURE) < PICTURE_MAX, "the picture is too large")


if sys.argv[1:] != ["--inside"]:
    os.execvp("unshare", ["unshare", "--net", "--mount", sys.argv[0], "--inside"])
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
with Cluster() as cluster:
    take(cluster)
