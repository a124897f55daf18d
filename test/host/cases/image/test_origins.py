"""An image survives the loss of one host and of all hosts, whatever its origin."""
import os
import shutil
import subprocess
import time

import archives
import backups
import frozen
import registry
import routes
from cluster import Cluster
from data import says
from node import SWARM, Node, check, check_exit, check_in, long, real_timeouts, wait_for
from test_compose import storage_env, write
from test_share import reachable

ORIGINS = ("pulled", "loaded", "imported", "built")
SERVICE = """  {name}:
    {source}
    entrypoint: [/bin/busybox, httpd, -f, -h, /www]
    init: true
    restart: always
"""
ROUTE = "    x-routes: [{{host: {name}.test, port: 80, tls: 'off'}}]\n"
DOCKERFILE = "FROM scratch\nCOPY busybox /bin/busybox\nCOPY index.html /www/index.html\n"


def compose(host, folder, *args, env=None, program=SWARM):
    done = subprocess.run(
        [program, "-H", host.host, "compose", *args], cwd=folder, env={**os.environ, **(env or {})},
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True,
        timeout=300, check=False)
    check_exit(f"swarm compose {args}", done.returncode, True, done.stdout)
    return done.stdout


def files_of(origin):
    """Returns a root file system whose page names the origin."""
    return registry.layer([("www/index.html", origin.encode())])


def load(host):
    """The archive has a manifest of its own, which differs from that of a backup."""
    host.swarm("image", "load", stdin=archives.new_save(["localhost/loaded:1"], [files_of("loaded")]))


def image_of(m, name):
    return m.swarm("service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
                   "shop_" + name).strip()


def id_of(m, image):
    return m.swarm("image", "inspect", "-f", "{{.Id}}", image).strip()


def sites_answer(hosts):
    for h in hosts:
        for origin in ORIGINS:
            routes.wait_status(h, f"http://{origin}.test/")
            routes.equal(routes.get(h, f"http://{origin}.test/").body, origin.encode())


def restore(c, target):
    """Replaces all hosts with a new one."""
    m = c.leader()
    m.swarm("backup", "create")
    backups.settle(m)
    for h in c.hosts:
        h.power_off()
    new = c.host()
    backups.load(c, new)
    said = new.swarm("init", "--advertise-addr", "eth0", *backups.restore_flags(c, target), "--resume")
    check("NOT restored" not in said, said)
    return new.know()


def wait_restored(m, names):
    for name in names:
        wait_for(f"{name} runs again", lambda name=name: m.live("shop_" + name), 120)


def deploy_on(m, c, hub):
    """Deploys a service for each origin, all on the host m."""
    folder = c.dir + "/shop"
    hub.add("1", registry.Image(files=[("www/index.html", b"pulled")]))
    load(m)
    m.swarm("image", "import", "-", "localhost/imported:1", stdin=files_of("imported"))
    sources = (f"image: {hub.host}/box:1", "image: localhost/loaded:1",
               "image: localhost/imported:1", "build: built")
    write(folder, {
        "compose.yaml": "services:\n" + "".join(
            (SERVICE + ROUTE).format(name=name, source=source)
            for name, source in zip(ORIGINS, sources)),
        "built/Dockerfile": DOCKERFILE, "built/index.html": "built"})
    shutil.copy(shutil.which("busybox"), folder + "/built")
    others = [h.name for h in c.hosts if h is not m]
    for name in others:
        m.swarm("node", "pause", name)
    no_docker = {"DOCKER_HOST": f"unix://{c.dir}/absent"}
    compose(m, folder, "up", "-d", env={**storage_env(c.dir, "podman"), **no_docker})
    for name in others:
        m.swarm("node", "activate", name)


@long
@real_timeouts
def test_each_origin_survives_a_power_cut_and_a_restore():
    """Follows the README."""
    with Cluster() as c:
        hub = reachable(c.dir)
        c.build(3, 0)
        m, *others = c.hosts
        routes.prepare(c)
        with hub:
            deploy_on(m, c, hub)
            sites_answer(c.hosts)
        for origin in ORIGINS[1:]:
            image = image_of(m, origin)
            routes.equal(image.partition("@")[2], id_of(m, image))
        wait_for("the summary promises a failover", lambda: "its tasks are rescheduled" in m.swarm(
            "status", "-p", "shop", ok=None), 60)

        m.power_off()
        sites_answer(others)

        target = c.dir + "/target"
        os.mkdir(target)
        backups.prepare(c, host=others[0])
        others[0].swarm("backup", "target", "set", target)
        with hub:
            new = restore(c, target)
            more = [c.host(), c.host()]
            for h in more:
                h.join(new, "manager")
            wait_restored(new, ORIGINS)
            sites_answer([new, *more])


def tiny_project(c):
    write(c.dir + "/shop", {"compose.yaml": """services:
  loaded: {image: "localhost/loaded:1", entrypoint: [/tiny], init: true, restart: always}
"""})
    return c.dir + "/shop"


def uploaded_image(c):
    m = c.hosts[0]
    m.swarm("image", "load", stdin=archives.new_save(["localhost/loaded:1"], [frozen.tiny_layer(c)]))
    compose(m, tiny_project(c), "up", "-d", program=m.program)
    image = image_of(m, "loaded")
    check(image.partition("@")[2] not in ("", id_of(m, "localhost/loaded:1")), image)
    return image


@long
def test_an_upload_that_0_6_0_deployed_is_backed_up_and_restored():
    """That release names an upload by its manifest, not by its ID."""
    with frozen.cluster("0.6.0", uploaded_image) as (c, image):
        m, folder = c.hosts[0], tiny_project(c)
        says(m, "the page", "exec", "shop_loaded", "/tiny", "/page")
        containers = m.swarm("ps", "-q")
        compose(m, folder, "up", "-d")
        routes.equal((image_of(m, "loaded"), m.swarm("ps", "-q")), (image, containers))
        new = restore(c, backups.to_directory(c))
        wait_restored(new, ["loaded"])
        check_in("the page", compose(new, folder, "exec", "-T", "loaded", "/tiny", "/page"))
        new.swarm("backup", "create")


@long
def test_a_slow_start_is_not_shown_as_a_pull():
    image = registry.Image(files=[("www/index.html", b"pulled")])

    class SlowLayer(dict):
        def get(self, path, default=None):
            if path.endswith(registry.digest(image.blob)):
                time.sleep(5)
            return super().get(path, default)

    hub = registry.Registry([image])
    hub.answers = SlowLayer(hub.answers)
    with hub, Node() as n:
        n.init()
        write(n.dir + "/shop", {"compose.yaml": "services:\n" + SERVICE.format(
            name="db", source=f"image: {image.ref}") + """    healthcheck:
      test: "[ -e /tmp/ready ] || { sleep 20; echo >/tmp/ready; }"
      interval: 1s
      timeout: 1m
"""})
        lines = [l for l in compose(n, n.dir + "/shop", "up", "-d").splitlines() if "shop_db: 0/1" in l]
        check("pulling" in lines[0] and "pulling" not in lines[-1], lines)
