"""The stacks of swarm-traefik(7)."""
import base64
import contextlib
import os
import time

import guide
import images
import routes
from cluster import Cluster, run
from node import REPO, Skipped, check, check_in, long, wait_for

TRAEFIK = os.path.realpath(REPO + "/build/deps/traefik/bin/traefik")
URL = "https://shop.test/"
# As on a busy host, Traefik reads the labels only after its first health check.
LATE = ('(busybox sleep 6; busybox ln -s /var/run/docker.sock /late) & '
        'exec traefik "$$@" --providers.swarm.endpoint=unix:///late')
SLOW_WEB = """image: swarm/whoami
    entrypoint: [/busybox, sh, -c, /busybox sleep 1; exec /swarm whoami]
    volumes: [/bin/busybox:/busybox:ro]"""
LABELS, _, KEPT = guide.blocks("man/swarm-traefik.7")


def deploy(m, text, *flags, **kw):
    return m.swarm("stack", "deploy", "--resolve-image", "never", *flags, "-c",
                   "-", "s", stdin=text.encode(), **kw)


@long
def test_routes_from_labels_keep_their_guards():
    hashed = run("openssl", "passwd", "-5", "pw").strip().replace("$", "$$")
    login = {"Authorization": "Basic " + base64.b64encode(b"ann:pw").decode()}
    unknown = LABELS.replace("=office", "=office,login")
    text = (unknown + "        - traefik.http.middlewares.login.basicauth."
            f"users=ann:{hashed}\n")
    with Cluster(managers=1) as c:
        m = routes.prepare(c)
        check_in("may restrict access",
                 deploy(m, unknown, "--routes-from-labels", ok=False))
        deploy(m, text, "--routes-from-labels")
        routes.wait_status(m, URL, 200, login)
        check(routes.get(m, URL).status == 401, "no password is needed")
        converted = m.swarm("stack", "config", "--routes-from-labels", "-c", "-",
                            stdin=text.encode()).replace("$", "$$")
        check(deploy(m, converted, "--dry-run", ok=False).splitlines() == [
            "s_web: deploy.labels[swarm.routes-from-labels]: true -> (none)",
            "s_web: no task is replaced"], "the routes are the same")
        deploy(m, text.replace("10.0.0.0", "11.0.0.0"), "--routes-from-labels")
        routes.wait_status(m, URL, 403, login)


def test_a_stack_keeps_its_converted_routes():
    def urls():
        return m.swarm("route", "ls", "-q").split()

    with Cluster(managers=1) as c:
        m = routes.prepare(c)
        deploy(m, LABELS, "--routes-from-labels")
        m.deploy("s", stdin=LABELS.replace("shop.test", "new.test").encode())
        check(urls() == ["https://new.test"], urls())
        # As after a conversion by 0.7.0.
        m.swarm("service", "update", "--label-rm", "swarm.routes-from-labels", "s_web")
        check_in("would lose its route for new.test",
                 m.deploy("s", stdin=LABELS.encode(), ok=False))
        check(urls() == ["https://new.test"], urls())
        m.deploy("s", stdin=(LABELS + "    x-routes: []\n").encode())
        m.deploy("s", stdin=LABELS.encode())
        check(not urls(), urls())


@long
def test_traefik_loses_no_request_in_an_update_or_a_renewal():
    def answers():
        try:
            return routes.get(m, URL, root=root).status == 200
        except OSError:
            return False

    def proxies():
        return {t["ID"] for t in m.tasks("s_traefik")
                if t["Status"]["State"] == "running"}

    def are_replaced():
        """Some requests are always on their way, as those of distant clients."""
        connected.append(routes.Client(m, URL, root))
        connected[-1].connect()
        if len(connected) > 3:
            with contextlib.closing(connected.pop(0)) as client:
                status = client.ask().status
            check(status == 200, f"a request has got {status} during the renewal")
        return not old & proxies()

    if not os.path.exists(TRAEFIK):
        raise Skipped("apps", 'it needs the Traefik that "etc/deps.sh apps" installs')
    with Cluster(managers=2) as c:
        m = c.hosts[0]
        routes.load(c, "localhost/traefik:1",
                    lambda top: images.libraries("/bin/true", top))
        deploy(m, KEPT.replace(
            "traefik:v3", "localhost/traefik:1\n    entrypoint: "
            f"[busybox, sh, -c, '{LATE}', traefik, --global.checknewversion=false]").replace(
                "volumes: [", f"volumes: [{TRAEFIK}:/usr/sbin/traefik:ro, "
                "/bin/busybox:/usr/sbin/busybox:ro, ").replace("image: swarm/whoami", SLOW_WEB))
        root = m.swarm("cert", "root")
        wait_for("both answer", lambda: all(answers() for _ in range(4)), 60)
        with routes.Load(c.hosts, URL) as load:
            m.swarm("service", "update", "--force", "s_web")
            load.check("an update")
        old, connected = proxies(), []
        m.swarm("cert", "renew", "shop.test")
        end = time.monotonic() + 90
        while not are_replaced():
            check(time.monotonic() < end, "they are not replaced within 90 s")
            time.sleep(0.1)
