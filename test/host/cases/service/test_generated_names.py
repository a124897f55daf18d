"""Problems, advice and the history name the user's paths, and the advice works."""
import re
import time

from cluster import Cluster
from data import home, standby
from node import check, check_in, long, wait_for
from test_up import service, sh, shop, write

GENERATED = re.compile(r"\S+(?:-[0-9a-f]{8}|\.dir|\.file)\b\S*")
FILES = {"Local.php": "1", "db/data/rows": "1", "app.conf": "1", "my files/a": "1"}
MOUNTS = ["./Local.php:/Local.php", "./db/data:/d", "./app.conf:/app.conf:ro", "./my files:/files", "/cache"]


class Shop:
    """Fails if the output of a command has a generated name."""

    def __init__(self, c):
        self.p = shop(c, FILES)

    def __call__(self, line, ok=True):
        said = self.p.swarm(*line.split(), ok=ok)
        check(not GENERATED.findall(said), f"{line}: {GENERATED.findall(said)} in:\n{said}")
        return said

    def up(self, mounts, flags="", ok=True):
        write(self.p, True, db=service(*mounts))
        return self("compose up -d " + flags, ok)

    def reports(self):
        for line in ("status", "problems", "doctor --production", "stack ps --no-trunc", "stack history"):
            self(line, None)
        for number in self("stack history --format {{.Number}}").split():
            self("stack history " + number)


def test_on_one_host():
    with Cluster(managers=1) as c:
        s = Shop(c)
        s.up(MOUNTS[1:])
        check_in("./Local.php", s.up(MOUNTS, "--dry-run"))
        s.up(MOUNTS)
        sh(s.p, "db", "echo kept >/cache/rows")
        check_in("shop_db:/cache", s.up(MOUNTS[:-1], ok=False))
        s.up(MOUNTS[1:], "--yes")
        s("rollback --with-data")
        s.reports()
        for alias in ("shop:./Local.php", "shop:./db/data", "shop_db:/files", "shop_db:/cache"):
            check(GENERATED.match(s.p.swarm("volume", "inspect", "-f", "{{.Name}}", alias)), alias)


def test_the_advice_for_a_renamed_directory_keeps_its_data():
    with Cluster(managers=1) as c:
        s = Shop(c)
        s.up(["./old:/d"])
        sh(s.p, "db", "echo kept >/d/rows")
        for command in re.search('first run "(.*?)"', s.up(["./new.d:/d"], ok=False))[1].split(" && "):
            s.p.swarm(*command.split()[1:])
        s.up(["./new.d:/d"])
        check(sh(s.p, "db", "cat /d/rows") == "kept", "the data")


@long
def test_the_advice_after_the_loss_of_a_host_works():
    with Cluster(managers=1, workers=1) as c:
        s, (m, worker) = Shop(c), c.hosts
        s.up(MOUNTS)
        sh(s.p, "db", "echo kept >/cache/rows")
        if home(c, "shop_db") is m:
            s(f"volume move shop:./Local.php {worker.name}")
        standby(c, s.p.swarm("volume", "inspect", "-f", "{{.Name}}", "shop_db:/cache").strip(), time.time())
        check_in("volume promote shop", s("status", None))
        s.reports()
        worker.power_off()
        wait_for("the advice", lambda: "volume promote" in s("problems", None))
        s.reports()
        s(re.search(r"swarm (volume promote \S+ --accept [^\s;,]+)", s("problems", None))[1])
        check(home(c, "shop_db") is m and sh(s.p, "db", "cat /cache/rows") == "kept", "the data")
        s.reports()
