"""The stacks of a tutorial on a cluster of five hosts: a database, a web
application with ten replicas and a visualizer; then the same with the
database's password as a secret. Each is deployed by both clients."""
import glob
import json
import os

import images
from cluster import Cluster
from node import SANITIZED, Skipped, check, curl, long, wait_for

WEB = """#!/bin/sh
echo Content-Type: text/plain
echo
export PGPASSWORD=$(cat /run/secrets/my_password 2>/dev/null)
psql -h db -U postgres -tAc 'select 6 * 7' 2>&1
"""
# Asks the manager that it runs on, as visualizers do.
VISUALIZER = """#!/bin/sh
echo Content-Type: application/json
echo
ask() {
	curl -sS --unix-socket /var/run/docker.sock "http://docker/$1"
}
echo "{\\"nodes\\": $(ask nodes), \\"services\\": $(ask services),"
echo "\\"tasks\\": $(ask tasks)}"
"""

PLAIN = """version: "3"

services:
  db:
    image: postgres:latest
    volumes:
      - db-data:/data
    networks:
      - backend
    deploy:
      placement:
        constraints: [node.role == manager]

  web:
    image: tutorial/web
    ports:
      - 8000:80
    networks:
      - backend
    depends_on:
      - db
    deploy:
      replicas: 10
      update_config:
        parallelism: 2
        delay: 1s
      restart_policy:
        condition: on-failure

  visualizer:
    image: tutorial/visualizer
    ports:
      - "8080:80"
    stop_grace_period: 1m30s
    volumes:
      - "/var/run/docker.sock:/var/run/docker.sock"
    deploy:
      placement:
        constraints: [node.role == manager]

networks:
  backend:

volumes:
  db-data:
"""
SECRET = PLAIN.replace('version: "3"', 'version: "3.1"').replace(
    """    image: postgres:latest
""", """    image: postgres:latest
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/my_password
    secrets:
      - my_password
""").replace("""    image: tutorial/web
""", """    image: tutorial/web
    secrets:
      - my_password
""") + """
secrets:
  my_password:
    external: true
"""


def cgi(where, name, script, program):
    """Makes an image of a web server that runs a script, which needs a
    program."""
    def fill(rootfs):
        images.copy(program, rootfs)
        images.libraries(program, rootfs)
        os.makedirs(rootfs + "/www/cgi-bin")
        path = rootfs + "/www/cgi-bin/index.cgi"
        with open(path, "w") as f:
            f.write(script)
        os.chmod(path, 0o755)
    return images.layout(where, name, fill, [
        "--config.entrypoint", "busybox", "--config.cmd", "httpd",
        "--config.cmd", "-f", "--config.cmd", "-h", "--config.cmd", "/www",
        "--config.stopsignal", "SIGKILL",  # as PID 1 it ignores SIGTERM
        "--config.env", "PATH=/bin:" + os.path.dirname(program)])


def make_images(h, where):
    psql = sorted(glob.glob("/usr/lib/postgresql/*/bin/psql"))[-1]
    h.swarm("image", "load", "-i", images.postgres(where))
    for name, script, program in (("web", WEB, psql),
                                  ("visualizer", VISUALIZER, "/usr/bin/curl")):
        h.swarm("image", "load", "-i", cgi(where, name, script, program))
        h.swarm("image", "tag", name, "tutorial/" + name)


def works(c, ports=(8000, 8080)):
    """The web application reaches its database through any host, and the
    visualizer sees the whole cluster."""
    for h in c.hosts:
        wait_for(f"{h.name} answers with the database's", lambda h=h: curl(
            f"http://{h.ip}:{ports[0]}/cgi-bin/index.cgi") == "42\n")
    seen = json.loads(curl(f"http://{c.hosts[4].ip}:{ports[1]}"
                           "/cgi-bin/index.cgi"))
    check(len(seen["nodes"]) == 5, seen["nodes"])
    check(len(seen["services"]) == 3, seen["services"])
    running = [t for t in seen["tasks"] if t["Status"]["State"] == "running"]
    check(len(running) == 12, seen["tasks"])


def pruned(c):
    """Removes the volumes whose containers are gone. Returns whether there are
    no others."""
    for h in c.hosts:
        h.swarm("volume", "prune", "-af")
    return c.hosts[0].swarm("volume", "ls", "-q") == ""


def play(c, run, *flags):
    """Deploys both stacks with a client, and removes them."""
    h = c.hosts[0]
    for name, text in (("plain", PLAIN), ("secret", SECRET)):
        path = os.path.join(c.dir, name + ".yml")
        with open(path, "w") as f:
            f.write(text)
        run("stack", "deploy", *flags, "-c", path, name)
        works(c)
        # Docker's client may wait forever with --detach=false.
        run("stack", "rm", name)
        wait_for("nothing is left", lambda: h.swarm("service", "ls", "-q")
                 == h.swarm("network", "ls", "-q", "--filter",
                            "label=com.docker.stack.namespace") == "")
        wait_for("its volume goes", lambda: pruned(c))


@long
def test_the_tutorials_stacks_work_by_both_clients():
    if SANITIZED:
        raise Skipped("no-sanitizer", "ten replicas of a sanitized program are too slow")
    with Cluster(managers=3, workers=2) as c:
        h = c.hosts[0]
        make_images(h, c.dir)
        h.docker("secret", "create", "my_password", "-", stdin=b"s3cret\n")
        play(c, h.swarm)
        play(c, h.docker, "--detach=false")
