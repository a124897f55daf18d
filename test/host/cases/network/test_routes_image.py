"""swarm system-image: the proxies change their image without a lost request."""
import concurrent.futures
import json
import os
import re
import shutil

import backups
import images
from cluster import Cluster
from node import Background, Meanwhile, check, check_in, long, wait_for
from remedies import by_hand, follows
from routes import (IMAGE, Client, Load, WebSocket, app, fill_newer, get, load,
                    prepare, proxy_of, seen, wait_ready, wait_status)

URL = "https://a.test"
COOKIE = {"Cookie": "good"}


class Visitors(Meanwhile):
    """Each request has a connection of its own, and must succeed."""

    def __init__(self, host):
        super().__init__()
        self.host, self.failures, self.count = host, [], 0

    def run(self):
        while not self.done.is_set():
            try:
                outcome = get(self.host, "http://plain.test", body=b"x").status
            except OSError as e:
                outcome = e
            self.count += 1
            if outcome != 200:
                self.failures.append(outcome)


def fill(edition, script=None):
    """Returns a function that makes an image. script replaces its HAProxy."""
    def make(top):
        fill_newer(top)
        os.makedirs(top + "/usr/bin", exist_ok=True)
        shutil.copy("/usr/bin/dash", top + "/usr/bin")
        with open(top + "/edition", "w") as f:
            f.write(edition)
        if script:
            os.rename(top + "/usr/sbin/haproxy", top + "/real")
            with open(top + "/usr/sbin/haproxy", "w") as f:
                f.write("#!/usr/bin/dash\n" + script)
            os.chmod(f.name, 0o755)
    return make


def fill_restic(top):
    images.fill_package([], ["/usr/bin/true"])(top)
    os.makedirs(top + "/usr/sbin")
    shutil.copy(shutil.which("restic"), top + "/usr/sbin")


def listeners(h):
    return set(re.findall(r"pid=(\d+)", h.inside("ss", "-Hltnp", "sport = 443")))


def editions(h):
    """Tells for each process at port 443 whether its image has that file."""
    return {"edition" in h.inside("ls", f"/proc/{pid}/root/")
            for pid in listeners(h)}


def row(m, name="proxy"):
    return json.loads(m.swarm("system-image", "ls", "--format", "json", "-f",
                              "name=" + name))


def serve(c, newer=True):
    m = prepare(c, newer)
    app(m, "web", "a.test:8000", "plain.test:8000,tls=off",
        "sso.test:8000,forward=http://web:8000/verify")
    for h in c.hosts:
        wait_status(h, URL)
    wait_ready(m)
    return m


def change_under_load(c, change):
    """Returns the result of change()."""
    with Load(c.hosts, URL) as kept, Visitors(c.hosts[0]) as first, \
            Visitors(c.hosts[-1]) as last:
        result = change()
        wait_for("enough visitors", lambda: first.count > 20)
        kept.check("kept connections")
    print(f"# {first.count + last.count} new connections, {kept.count} requests")
    check(not first.failures + last.failures,
          first.failures[:5] + last.failures[:5])
    return result


def follows_its_tag(c):
    m = serve(c, newer=False)
    wait_for("the version", lambda: row(m)["Version"])
    before, old = row(m), [proxy_of(h) for h in c.hosts]
    check_in("is up to date", m.swarm("system-image", "update"))
    check([proxy_of(h) for h in c.hosts] == old, "replaced without a reason")
    tunnel = WebSocket(m, URL)
    for make, log in ((fill_newer, "all"), (fill("third"), "errors")):
        load(c, IMAGE, make)
        # The first is left to a worker that a reload has replaced.
        idle = [Client(m.ip, "https://sso.test") for _ in range(2)]
        idle[0].ask(COOKIE)
        first = listeners(m)
        m.swarm("update", "--proxy-log", log)
        wait_for("the reload", lambda: not first & listeners(m))
        idle[1].ask(COOKIE)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            slow = pool.submit(seen, m, URL + "/sleep/20")
            change_under_load(c, lambda: m.swarm("system-image", "update"))
            slow.result()
        for client in idle:
            check(client.ask(COOKIE).status == 200, "a late request is lost")
            client.close()
        check(row(m)["Digest"] != before["Digest"], row(m))
        before = row(m)
        for h in c.hosts:
            check(editions(h) == {make is not fill_newer}, editions(h))
    tunnel.check()
    tunnel.client.close()
    m.swarm("service", "update", "-q", "--route-add", "b.test:8000,sticky", "web")
    for h in c.hosts:
        wait_status(h, "https://b.test")
    m.swarm("problems")
    return m


@long
def test_one_host_follows_the_tag():
    with Cluster(1) as c:
        m = follows_its_tag(c)
        check(row(m)["Version"].startswith("3.0."), row(m))
        old = proxy_of(m).split()
        m.swarm("kill", *old)
        wait_for("another runs", lambda: set(proxy_of(m).split()) - set(old))
        wait_status(m, URL)


@long
def test_a_followed_log_goes_on_with_the_new_proxy():
    with Cluster(1) as c:
        m = serve(c)
        m.swarm("update", "--proxy-log", "all")
        with Background(m, "route", "logs", "-f", URL) as log:
            for path in "/before", "/after":
                seen(m, URL + path)
                log.says(path)
                load(c, IMAGE, fill("second"))
                m.swarm("system-image", "update")


@long
def test_several_hosts_follow_the_tag():
    with Cluster(1, 2) as c:
        follows_its_tag(c).swarm("service", "rm", "web")
        wait_for("all proxies have ended",
                 lambda: not any(map(proxy_of, c.hosts)), 60)


@long
@follows("proxy-not-updated")
def test_an_image_that_fails_leaves_the_old_proxy():
    """The first has no HAProxy, the second refuses the configuration, and the
    third answers no request."""
    mute = ('printf "%s\\n" "global" "stats socket /proxy/boot" "frontend web" '
            '"bind unix@/proxy/late" >/proxy/mute; exec /real -W -db -S '
            '/proxy/master -f /proxy/mute -x /proxy/former')
    refusing = 'echo nonsense >/proxy/z.cfg; exec /real "$@"'
    with Cluster(1, 1) as c:
        m = serve(c)
        old, good = [proxy_of(h) for h in c.hosts], row(m)["Digest"]
        for make, said in ((lambda top: shutil.copy("/dev/null", top), "haproxy"),
                           (fill("x", refusing), "nonsense"),
                           (fill("x", mute), "does not respond to requests")):
            load(c, IMAGE, make)
            check_in(said, change_under_load(
                c, lambda: m.swarm("system-image", "update", ok=False)))
            check((row(m)["State"], row(m)["Digest"]) == ("failed", good), row(m))
        m.swarm("problems")
        load(c, "localhost/haproxy:bad", fill("x", refusing))
        m.swarm("update", "--proxy-image", "localhost/haproxy:bad")
        wait_for("the problem", lambda: "proxy-not-updated" in m.swarm(
            "problems", "-q", ok=None), 90)
        wait_ready(m)
        wait_for("the proxies are the same",
                 lambda: [proxy_of(h) for h in c.hosts] == old)
        m.swarm("kill", old[0])
        wait_for("another runs", lambda: old[0] not in proxy_of(m))
        wait_status(m, URL)
        with by_hand(m, "proxy-not-updated", "--proxy-image"):
            m.swarm("update", "--proxy-image", IMAGE)
        m.swarm("update", "--proxy-image", "localhost:1/haproxy")
        check_in("cannot resolve the current version of", m.swarm("system-image", "update", ok=False))


@long
def test_the_image_of_backups_is_tried_first():
    with Cluster(1) as c:
        m = c.hosts[0]
        check(row(m, "backup")["State"] == "unused", row(m, "backup"))
        backups.to_directory(c)
        backups.settle(m)
        before = row(m, "backup")
        check(before["Version"].startswith("0."), before)
        load(c, before["Image"], fill("none"))
        check_in("restic", m.swarm("system-image", "update", ok=False))
        m.swarm("backup", "create")
        load(c, before["Image"], fill_restic)
        check_in("up to date, at 0.", m.swarm("system-image", "update", "backup"))
        check(row(m, "backup")["Digest"] != before["Digest"], before)
        m.swarm("backup", "create")
