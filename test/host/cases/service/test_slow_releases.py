"""An automatic rollback never ends worse than leaving the release alone."""
import contextlib

import routes
from cluster import Cluster
from data import IMAGE
from node import Meanwhile, check, check_in, long, wait_for
from test_record import Shop, service

URL = "https://shop.localhost/"
ROWS = {"volumes": {"rows": {}}}


class Visitor(Meanwhile):
    def __init__(self, m):
        super().__init__()
        self.m, self.served = m, 0

    def run(self):
        while not self.done.wait(0.05):
            with contextlib.suppress(OSError):
                self.served += routes.get(self.m, URL, {"Connection": "close"}).status == 200


def site(variable, **keys):
    """The route leads to the stack's own proxy, which never changes."""
    return {"front": service("busybox nc -ll -p 80 -e busybox nc web 8000",
                             **{"x-routes": ["shop.localhost:80"]}),
            "web": {"image": routes.HOST_IMAGE, "entrypoint": ["/usr/bin/python3", "/routed.py"],
                    "init": True, "volumes": ["/usr:/usr:ro", "rows:/d"],
                    "environment": ["NAME=web", variable], **keys}}


@contextlib.contextmanager
def visited_site():
    with Cluster(1) as c:
        m = routes.prepare(c)
        s = Shop(c)
        s.up(site("V=1"), **ROWS)
        with Visitor(m) as v:
            wait_for("visitors are served", lambda: v.served > 20)
            yield s


@long
def test_a_healthy_version_may_answer_503():
    with visited_site() as s:
        said = s.up(site("STATUS=503", healthcheck={"test": ["CMD", "/usr/bin/true"]}), **ROWS)
        check_in("Warning: https://shop.localhost", said)
        check_in("answers 503", said)


@long
def test_a_bad_gateway_does_not_count_before_the_application_listens():
    with visited_site() as s:
        check_in("not listening", s.up(site("DELAY=60"), **ROWS))
        check(routes.get(s.m, URL).status == 200, "the site is down")
        check(s.history() == ["deploy succeeded"] * 2, s.history())


@long
def test_the_new_version_returns_if_the_old_one_refuses_the_data():
    old = service("test ! -e /d/new || exit 7; sleep 1000", volumes=["rows:/d"])
    with Cluster(1) as c:
        s = Shop(c)
        s.up({"db": old}, **ROWS)
        said = s.up({"db": service(": >/d/new; exit 1", volumes=["rows:/d"])}, ok=False, **ROWS)
        check_in("non-zero exit (7)", said)
        check_in("returned to revision 2", said)
        check(s.script("db") == ": >/d/new; exit 1", said)
        check_in("swarm stack rollback --with-data shop", said)
        s.m.swarm("stack", "rollback", "--with-data", "shop")
        check(s.m.swarm("exec", "shop_db", "sh", "-c", "echo /d/*") == "/d/*\n", "it is still new")


@long
def test_an_upgraded_database_stays_when_the_application_fails():
    def db(image):
        return service(image=image, volumes=["rows:/d"],
                       healthcheck={"test": "true", "interval": "200ms"})
    with Cluster(1) as c:
        m = routes.prepare(c)
        s = Shop(c)
        s.up({"db": db(IMAGE), "web": service()}, **ROWS)
        upgraded = {**db(routes.HOST_IMAGE), "entrypoint": ["/usr/bin/sleep", "1000"],
                    "volumes": ["/usr:/usr:ro", "rows:/d"],
                    "healthcheck": {"test": ["CMD", "/usr/bin/true"], "interval": "200ms"}}
        said = s.up({"db": upgraded, "web": service("exit 1")}, ok=False, **ROWS)
        check_in("shop_db was not downgraded", said)
        m.swarm("rollback", "shop")
        check((s.script("db"), s.script("web")) == ("1000", "sleep 1000"), said)
