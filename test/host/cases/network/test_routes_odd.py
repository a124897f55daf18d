"""Routes with a bad proxy image, between services, of unusual services, and after
a restore."""
import concurrent.futures
import re
import time

from cluster import Cluster, DiskCluster
from data import put
from node import Skipped, check, check_in, long, real_timeouts, wait_for
from routes import (HOST_IMAGE, IMAGE, Load, app, get, prepare, proxy_of,
                    wait_ready, wait_status)
from test_backup import back_up

URL = "https://a.test/"


def create(m, name, *flags, count=None):
    m.create("--name", name, "--route", name + ".test:80", *flags,
             "swarm/whoami", count=count)


@long
@real_timeouts
def test_a_bad_image_stops_no_proxy():
    """Also after a reboot, the proxy has the image that worked."""
    with DiskCluster(1) as c:
        m = prepare(c)
        create(m, "a")
        wait_ready(m)
        with Load([m], URL) as load:
            for image, why in (("localhost/typo", "typo"),
                               (HOST_IMAGE, "not found")):
                m.swarm("update", "--proxy-image", image)
                wait_for(why, lambda why=why: why in m.swarm(
                    "system-image", "ls", "--format={{.Reason}}"))
                check_in("the new image", m.swarm("problems", ok=False))
                load.check(image)
        m.power_off()
        m.boot()
        wait_status(m, URL)
        m.swarm("update", "--proxy-image", IMAGE)
        wait_ready(m)
        wait_for("the trials are gone", lambda: proxy_of(m) == m.swarm(
            "ps", "--system", "-aq").strip())


def deploy(c, *flags, ok=True, **hosts):
    put(c.dir + "/s.yml", ("services:\n" + "".join(
        f"  {name}: {{image: swarm/whoami, hostname: {name}, "
        f"x-routes: [{host and host + '.test:80'}]}}\n"
        for name, host in hosts.items())).encode())
    return c.hosts[0].swarm("stack", "deploy", *flags, "-c", c.dir + "/s.yml",
                            "s", ok=ok)


@long
def test_a_route_moves_between_services():
    """By an exchange, to a service that had none, and by a new name."""
    with Cluster(1, 1) as c:
        m = prepare(c)
        deploy(c, one="a", two="b", three="")
        wait_ready(m)
        with Load(c.hosts, URL) as load:
            def reaches(name):
                wait_for(name, lambda: all(
                    f"Hostname: {name}".encode() in get(h, URL).body
                    for h in c.hosts))
                load.check(name)
            deploy(c, one="b", two="a", three="")
            reaches("two")
            deploy(c, one="", two="", three="a")
            reaches("three")
            check_in("s_three already has this route", deploy(c, four="a", ok=False))
            deploy(c, "--prune", four="a")
            reaches("four")
            m.swarm("stack", "rollback", "s")
            reaches("three")


@long
def test_unusual_services():
    with Cluster(1, 1) as c:
        m = prepare(c)
        create(m, "everywhere", "--mode", "global", count=2)
        create(m, "named", "--endpoint-mode", "dnsrr")
        create(m, "near", "--balance", "local", "-p", "8080:80")
        for h in c.hosts:
            for name in ("everywhere", "named", "near"):
                wait_status(h, f"https://{name}.test/")
        for network, why in ("host", "belong to the proxy"), ("none", "routes"):
            check_in(why, m.swarm(
                "service", "create", "-d", "--route", "a.test:80", "--network",
                network, "swarm/whoami", ok=False))


@long
def test_a_service_in_the_network_of_its_host():
    with Cluster(1, 1) as c:
        m, w = prepare(c), c.hosts[1]
        app(m, "web", "a.test:8000", "b.test:9000", flags=(
            "--network=host", "--update-monitor=100ms", "--constraint=node.id==" + w.id))
        for h in c.hosts:
            wait_status(h, URL)
            wait_status(h, "https://b.test")
            check(get(h, "https://b.test").json()["port"] == 9000, "another port")
        with Load(c.hosts, URL + "sleep/0.3") as load:
            m.swarm("service", "update", "-q", "--force", "web")
            load.check("an update")
            m.swarm("service", "update", "-q", "--constraint-rm=node.id==" + w.id,
                    "--constraint-add=node.id==" + m.id, "web")
            load.check("a move")
        for name, host, why in ("twin", m, "port already in use"), (
                "late", w, "another program is using host port 7946"):
            m.swarm("service", "create", "-d", "--name", name, "--network=host",
                    f"--route={name}.test:{8000 if host is m else 7946}",
                    "--constraint=node.id==" + host.id, "swarm/whoami")
            wait_for(why, lambda name=name, why=why: why in m.swarm(
                "service", "ps", "--no-trunc", "--format={{.Error}}", name))
        m.swarm("service", "update", "-d", "--route-add=b.test:81", "web")
        wait_for("the closed port is named", lambda: "81" in m.swarm(
            "service", "ps", "--no-trunc", "--format={{.Error}}", "web"))


@long
@real_timeouts
def test_routes_are_restored():
    """A loaded proxy image is missing on the new host, which is said."""
    with Cluster(1) as c:
        m = prepare(c)
        create(m, "a")
        wait_ready(m)
        root, flags = m.swarm("cert", "root"), back_up(c, m)
        m.swarm("image", "save", "-o", c.dir + "/proxy.tar", IMAGE)
        m.power_off()
        new = c.host().init(*flags)
        new.swarm("update", "--resume")
        wait_for("it names the image", lambda: IMAGE in new.swarm("route", "ls"))
        new.swarm("image", "load", "-i", c.dir + "/proxy.tar")
        wait_ready(new)
        check(get(new, URL, root=root).status == 200, "it does not answer")


@long
@real_timeouts
def test_two_services_ask_for_one_route_at_once():
    """The stalled follower keeps the leader from committing the first."""
    with Cluster(2) as c, concurrent.futures.ThreadPoolExecutor() as pool:
        prepare(c)
        m, other = c.leader(), c.followers()[0]
        other.pause()
        both = [pool.submit(app, m, name, "a.test:8000") for name in ("x", "y")]
        time.sleep(0.5)
        other.resume()
        if any("already has this route" in str(f.exception()) for f in both):
            raise Skipped("overlap", "the requests did not overlap")
        lost, won = wait_for("the problem", lambda: re.search(
            r"(.) service (.) has the same route",
            m.swarm("route", "ls", "--format", "{{.Service}} {{.Reason}}"))).groups()
        check_in("has the same route", m.swarm("problems", ok=False))
        for h in c.hosts:
            wait_status(h, URL)
            check(get(h, URL).json()["name"] == won, f"{h} serves the other")
        m.swarm("service", "rm", lost)
        wait_ready(m)
