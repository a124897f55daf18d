"""What GET /events tells about containers, images and tasks, as Docker's client
and ours print it."""
import json
import subprocess
import tempfile

import images
import registry
from cluster import Cluster
from node import SWARM, Node, check, check_in, wait_for


class Followed:
    """docker events, from now on."""

    def __init__(self, n, *filters, client="docker"):
        # pylint: disable=consider-using-with
        self.out = tempfile.NamedTemporaryFile("w+")
        self.process = subprocess.Popen(
            [client, "-H", "unix://" + n.sock, "events", "--since", "1",
             "--format", "{{json .}}",
             *[x for f in filters for x in ("--filter", f)]],
            stdout=self.out, stderr=self.out)

    def __enter__(self):
        return self

    def __exit__(self, *why):
        self.process.kill()
        self.process.wait()
        self.out.close()

    def all(self):
        with open(self.out.name) as f:
            return [json.loads(line) for line in f if line.endswith("\n")]

    def until(self, action):
        """Waits for this action and returns all events."""
        wait_for(action, lambda: any(e["Action"] == action
                                     for e in self.all()), 20)
        return self.all()


def test_containers_and_images_as_dockers():
    """A container's life and an image's names are events of this host."""
    with Node() as n:
        n.init()
        with Followed(n, "type=container") as life, \
             Followed(n, "type=image") as names, \
             Followed(n, "event=die", client=SWARM) as ours:
            n.swarm("image", "load", "-i", images.busybox(n.dir))
            n.create("--name", "box", "--health-cmd", "true",
                     "--health-interval", "1s", "--restart-condition", "none",
                     "busybox", "sh", "-c", "trap 'exit 3' TERM; while :; do "
                     "sleep 0.1; done")
            c = n.live("box")[0]["Status"]["ContainerStatus"]["ContainerID"]
            n.docker("exec", c, "ls")
            n.docker("kill", "-s", "TERM", c)
            life.until("die")
            n.swarm("service", "rm", "box")
            seen = life.until("destroy")
            check([e["Action"] for e in seen] ==
                  ["create", "start", "health_status: healthy",
                   "exec_create: ls", "exec_start: ls", "exec_die", "kill",
                   "die", "destroy"], [e["Action"] for e in seen])
            end = seen[-2]
            said = end["Actor"]["Attributes"]
            check((end["id"], end["status"], end["scope"]) ==
                  (c, "die", "local"), end)
            check(said["exitCode"] == "3" and said["name"].startswith("box.1.")
                  and said["com.docker.swarm.service.name"] == "box", said)
            check(end["from"] == said["image"], end)
            check(ours.until("die") == [end], ours.all())
            n.docker("tag", "busybox", "other:1")
            n.docker("rmi", "other:1")
            n.docker("rmi", "busybox")
            got = [e["Action"] for e in names.until("delete")]
            check(got == ["load", "tag", "untag", "untag", "delete"], got)


def test_pulled_images():
    """A pull is an event, whether a client or a task wanted the image."""
    with Node() as n, Followed(n, "event=pull") as reported, \
         registry.Registry([registry.Image(t) for t in "12"]):
        n.init()
        name = f"{registry.HOST}/{registry.NAME}"
        n.docker("pull", name + ":1")
        n.swarm("service", "create", "--detach", "--restart-condition", "none",
                name + ":2")
        wait_for("both", lambda: len(reported.all()) == 2)
        for event, tag in zip(reported.all(), "12"):
            said = event["Actor"]["Attributes"]
            check(event["id"].startswith(f"{name}:{tag}") and
                  (said["name"], said["made.by"]) == (name, "test"), event)


def test_a_stopped_container():
    """docker stop says what Docker says, with the signal of the container."""
    with Node() as n:
        n.init()
        n.create("--name", "web", "--stop-signal", "SIGINT",
                 "--restart-condition", "none", "swarm/whoami")
        c = n.live("web")[0]["Status"]["ContainerStatus"]["ContainerID"]
        with Followed(n, "container=" + c) as life:
            n.docker("stop", c)
            seen = life.until("stop")
            check([e["Action"] for e in seen] ==
                  ["create", "start", "kill", "die", "stop"], seen)
            check(seen[2]["Actor"]["Attributes"]["signal"] == "2", seen[2])


def test_a_moved_task_says_why():
    """Draining a node moves its task: every manager tells from where to where,
    and Docker's client prints it."""
    with Cluster(2) as c:
        a = c.hosts[0]
        a.create("--name", "web", "swarm/whoami")
        node = a.live("web")[0]["NodeID"]
        with Followed(a, "type=task") as reported:
            a.swarm("node", "update", "--availability", "drain", node)
            said = reported.until("move")[-1]["Actor"]["Attributes"]
            check(said["name"] == "web.1" and said["host.old"] !=
                  said["host.new"], said)
            check_in("is drained", said["reason"])
