#!/usr/bin/env python3
"""screenshot.py - retakes man/guide/ui.png, the README's picture of swarm ui: three
applications on three simulated hosts. As root, after make; it needs pngquant."""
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
# Name, the image of its web service, and the number of replicas.
STACKS = ("blog", "blog:6.1", 1), ("shop", "shop:2.4", 3), ("wiki", "wiki:1.43", 1)
STACK = """
x-protect: failover
services:
  web:
    image: localhost/%s
    command: busybox httpd -f
    init: true
    restart: always
    x-routes: ["%s.localhost:80"]
    deploy: {replicas: %d}
  db:
    image: localhost/db:17
    command: [sh, -c, "busybox seq 300000 >/data/rows; exec sleep 1000"]
    init: true
    restart: always
    volumes: ["data:/data"]
volumes: {data: {}}
"""


def open_shop(c):
    r = Reader(c)
    r.cluster("manager1 manager2 manager3")
    m = routes.prepare(c)
    backups.to_directory(c)
    r.do("swarm image load -i app.tar; swarm image tag localhost/app:1 localhost/db:17")
    for name, image, replicas in STACKS:
        m.swarm("image", "tag", "localhost/app:1", "localhost/" + image)
        r.write("compose.yml", (STACK % (image, name, replicas)).encode())
        r.do(f"swarm compose -p {name} up -d")
    routes.wait_ready(m)
    m.swarm("backup", "create", "--all")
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
                b.see("all tasks", "document.querySelectorAll('.task.runs').length == 8")
                for word in "berlin", "checked", "No problems", "s old", "wiki.localhost":
                    b.see(word, f"document.body.innerText.includes('{word}')", 180)
                b.see("the backups", "applications.Applications.every((x) => x.Backup.Volumes)", 90)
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
