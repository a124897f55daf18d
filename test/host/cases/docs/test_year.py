"""A shop lives through the guide year.md, while customers order."""
import datetime
import http.client
import itertools
import os
import random
import re
import socket
import threading
import time

import backups
import guide
import images
import rollouts
import routes
from machine import Machines, deb
from node import REPO, check, long, wait_for

PAGE = "man/guide/year.md"
NAME = "shop.localhost"
CUSTOMERS = 3
PATIENCE_S = 240


class Customers:
    """Like browsers, they try the next address if they cannot connect. They
    repeat nothing once they have a connection."""

    def __init__(self, ips, root):
        self.ips, self.root = ips, root
        self.numbers, self.confirmed, self.lost = itertools.count(), set(), []
        self.closed, self.threads = threading.Event(), []

    def connect(self):
        for ip in random.sample(self.ips, len(self.ips)):
            try:
                return ip, socket.create_connection((ip, 443), 2)
            except OSError:
                continue
        raise OSError("no address answers")

    def ask(self, method, path=""):
        """Returns the words of the answer, or None if the request is lost."""
        ip, began = None, time.strftime("%T")
        client = routes.Client(None, f"https://{NAME}/{path}", self.root)
        try:
            ip, sock = self.connect()
            sock.settimeout(90)
            client.sock = client.tls.wrap_socket(sock, server_hostname=NAME)
            answer = client.ask(method=method)
            if answer.status == 200:
                return answer.body.decode().split()
            self.lost.append((began, ip, answer.status))
        except (OSError, http.client.HTTPException) as e:
            self.lost.append((began, ip, e))
        finally:
            client.close()
        return None

    def order(self):
        while not self.closed.wait(0.1):
            number = str(next(self.numbers))
            if self.ask("POST", number):
                self.confirmed.add(number)

    def come(self):
        """Begins when the shop answers at each address."""
        for ip in self.ips:
            probe = Customers([ip], self.root)
            wait_for(f"the shop answers at {ip}", lambda p=probe: p.ask("GET"),
                     PATIENCE_S)
        self.closed.clear()
        self.threads = [threading.Thread(target=self.order, daemon=True)
                        for _ in range(CUSTOMERS)]
        for t in self.threads:
            t.start()

    def leave(self):
        self.closed.set()
        for t in self.threads:
            t.join()
        check(not self.lost, f"{len(self.lost)} lost requests: {self.lost[:9]}")


class Year(guide.LaptopReader):
    """A standby and a backup lack what was written after them. So the host dies
    and the fire breaks out when no order has come since the last copy."""
    customers = program = containers = None

    def swarm(self, words):
        return self.host.type("swarm " + words)

    def load(self, layout, name):
        first = self.c.hosts[0]
        first.swarm("image", "load", "-i", layout)
        first.swarm("image", "tag", os.path.basename(layout), name)

    def offline(self, _):
        """Provides the images and the bucket."""
        routes.prepare(self.c)
        backups.load(self.c, self.c.hosts[0], backups.newer("restic"))
        self.swarm(f"update --acme-url off --backup-image {backups.IMAGE}")
        self.load(images.postgres(self.c.dir), "localhost/postgres:1")
        python = images.python(self.c.dir)
        image = "--image", python + ":latest"
        with open(REPO + "/test/host/apps/shop.py") as f:
            program = f.read()
        for version in "123":
            images.sh("umoci", "config", *image, *(
                "--config.cmd=" + w for w in ("python3", "-c", program, version)))
            self.load(python, "localhost/shop:" + version)
        self.write("s3.env", backups.CREDENTIALS.encode())
        self.replaced["s3:https://s3.example.com/shop"] = backups.S3.url
        self.replaced["--restore"] = f"--backup-image {backups.IMAGE} --restore"

    def open(self, _):
        with open(self.home + "/root.crt") as f:
            self.customers = Customers([h.ip for h in self.c.hosts[:3]], f.read())
        self.customers.come()

    def reopen(self, _):
        self.customers.come()

    def records(self, names):
        hosts = [self.named(name) for name in names.split()]
        routes.wait_ready(hosts[0])
        self.customers.ips = [h.ip for h in hosts]

    def audit(self, version):
        """The shop has this version and each confirmed order."""
        all_ = self.customers
        count = len(all_.confirmed)
        wait_for("orders come", lambda: len(all_.confirmed) > count + 20)
        all_.leave()
        answer = all_.ask("GET")
        check(answer and answer[0] == version, f"not {version}: {all_.lost}")
        check(set(answer[1:]) == all_.confirmed,
              f"lost rows: {all_.confirmed - set(answer[1:])}")
        print(f"# {time.strftime('%T')}: all {len(all_.confirmed)} orders")
        all_.come()

    def move_data(self, name):
        if not re.search(f"shop_data +{name} ", self.swarm("volume ls")):
            self.swarm("volume move shop_data " + name)

    def dies(self, name):
        """The host has the database, and is the first of the context."""
        host = self.named(name)
        self.move_data(name)
        self.customers.leave()
        since = time.monotonic()

        def is_copied():
            quiet_s = time.monotonic() - since
            m = re.search(r"\((\d+)s old.*armed", host.swarm("volume", "ls"))
            return m and int(m[1]) + 2 < quiet_s or time.sleep(1)
        wait_for("the standby has all orders", is_copied, PATIENCE_S)
        host.power_off()
        self.customers.ips.remove(host.ip)
        self.customers.come()

    def members(self):
        return [h for h in self.c.hosts if h.ip in self.customers.ips]

    def running(self):
        return sorted(self.swarm("stack ps -q -f desired-state=running shop").split())

    def release(self, _):
        self.program, self.containers = rollouts.other_build(self.c), self.running()
        deb(self.home, self.program)

    def upgraded(self, _):
        check(self.running() == self.containers, "containers have restarted")
        for host in self.members():
            host.sh('cmp /proc/$(cat /run/systemd/pid)/exe "$1"', self.program)

    def crowd(self, _):
        """The worst case: a web server shares its host with the database."""
        self.move_data(self.swarm("service ps -f desired-state=running "
                                  "--format {{.Node}} shop_web").split()[-1])

    def rebooted(self, _):
        check([h.boots for h in self.members()] == [2] * 3, "not one reboot each")

    def fire(self, _):
        self.customers.leave()
        since = datetime.datetime.utcnow().isoformat()
        wait_for("the nightly backup", lambda: max(self.swarm(
            "volume backups --format {{.Time}} shop_data").split(), default="")
            > since or time.sleep(3), PATIENCE_S)
        self.swarm("backup create")  # as the cluster does twice a day
        for host in self.c.hosts[:4]:
            host.power_off()
        # With internet, the restore would pull restic's image.
        self.swarm("init --install new1")
        backups.load(self.c, self.named("new1"))
        self.swarm("-H ssh://new1 leave --force")


@long
def test_a_year():
    """No confirmed order is lost, and no request while the shop is open."""
    with Machines() as c, backups.S3(c), open(f"{REPO}/{PAGE}") as page:
        Year(c).follow(PAGE, page.read())
