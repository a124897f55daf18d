"""acme.py - a CA (pebble) and a DNS zone, on the bridge of a cluster."""
import contextlib
import functools
import json
import os
import socket
import ssl
import struct
import subprocess
import time
import urllib.request

import images
import mock_registry
import routes
from cluster import NET, Cluster, die_with_parent, port_open, run
from net import Ear
from node import Failed, wait_for
from odd_registry import Odd

HERE = NET + "254"
URL = f"https://{HERE}:14000/dir"
A, NS, CNAME, TXT = 1, 2, 5, 16
TOKEN = "t0ken-of-the-zone"


def encoded(name):
    return b"".join(bytes([len(w)]) + w.encode()
                    for w in name.split(".")) + b"\0"


class Zone(Ear):
    """The resolver of all hosts, and the server of example.com."""
    DATA = {A: socket.inet_aton, NS: encoded, CNAME: encoded,
            TXT: lambda text: bytes([len(text)]) + text.encode()}

    def __init__(self, address=HERE):
        s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        s.bind((address, 53))
        self.records = {("example.com", NS): "ns.example.com",
                        ("ns.example.com", A): HERE}
        self.calls, self.lag, self.visible_at = [], 0, 0
        self.on_call = lambda: None
        self.cached, self.asker = {}, None  # other records, by who asks
        super().__init__(s)

    def get(self, name, kind):
        if kind == TXT and time.monotonic() < self.visible_at:
            return None
        records = self.cached.get(self.asker, self.records)
        if all(name != known for known, _ in list(records)):
            name = "*." + name.partition(".")[2]
        return records.get((name, kind))

    def answers(self, name, kind):
        alias = self.get(name, CNAME)
        if alias and kind != CNAME:
            return self.answers(name, CNAME) + self.answers(alias, kind)
        values = self.get(name, kind) or []
        found = map(self.DATA.get(kind), values if isinstance(values, list) else [values])
        return [encoded(name) + struct.pack("!HHIH", kind, 1, 1, len(data)) + data
                for data in found]

    def hear(self, said, peer):
        at, words, self.asker = 12, [], peer[0]
        while said[at]:
            words.append(said[at + 1:at + 1 + said[at]].decode().lower())
            at += 1 + said[at]
        found = self.answers(".".join(words), said[at + 1] * 256 + said[at + 2])
        self.s.sendto(said[:2] + struct.pack("!5H", 0x8580, 1, len(found), 0, 0)
                      + said[12:at + 5] + b"".join(found), peer)

    def api(self, q):
        """Like some providers, it keeps one value for a name."""
        token, verb, name, value = q.path.split("/")[1:]
        if token != TOKEN:
            return q.send(403, b"")
        self.calls.append((verb, name))
        self.records.pop((name, TXT), None)
        if verb == "present":
            self.visible_at = time.monotonic() + self.lag
            self.records[name, TXT] = value
        self.on_call()
        return q.send(200, b"")


class Pebble:
    """It refuses a fifth of the nonces. It validates an order again, except that it reuses one
    authorization in a hundred even if that is turned off."""

    def __init__(self, where, **config):
        self.dir, self.process = where, None
        self.ca, self.pair = mock_registry.certificates(where, HERE)
        with open(f"{where}/pebble.json", "w") as f:
            json.dump({"pebble": {
                "listenAddress": f"{HERE}:14000",
                "managementListenAddress": f"{HERE}:15000",
                "certificate": self.pair[0], "privateKey": self.pair[1],
                "httpPort": 80, "tlsPort": 443,
                "retryAfter": {"authz": 1, "order": 1}, **config}}, f)

    def __enter__(self):
        with open(f"{self.dir}/pebble.log", "w") as log:
            self.process = subprocess.Popen(
                ["pebble", "-strict", "-config", f"{self.dir}/pebble.json",
                 "-dnsserver", f"{HERE}:53"], stdout=log, stderr=log,
                env={"PATH": os.environ["PATH"], "PEBBLE_VA_NOSLEEP": "1",
                     "PEBBLE_WFE_NONCEREJECT": "20", "PEBBLE_AUTHZREUSE": "0"},
                preexec_fn=die_with_parent)
        wait_for("pebble listens", lambda: port_open(HERE, 14000), 60)
        return self

    def __exit__(self, kind, *why):
        self.process.kill()
        self.process.wait()
        if kind is not None:
            print(self.log()[-2000:])

    def log(self):
        with open(f"{self.dir}/pebble.log") as f:
            return f.read()

    def issued(self):
        return self.log().count("Issued certificate serial")

    def renew_in_vain(self, swarm, name):
        """Renews until a validation fails, because a reused authorization needs none. Returns
        the number of certificates that were issued before that."""
        for _ in range(4):
            issued = self.issued()
            swarm("cert", "renew", name, ok=None)
            if self.issued() == issued:
                return issued
        raise Failed(f"each renewal of {name} succeeds")

    def root(self):
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(
                context=ssl.create_default_context(cafile=self.ca)))
        return opener.open(f"https://{HERE}:15000/roots/0").read().decode()


@contextlib.contextmanager
def cluster_with_ca(managers=1, workers=0, size=None, kind=Cluster, **config):
    """Yields the cluster, the CA and the zone."""
    with kind() as c, Zone() as zone, Odd(address=HERE) as api:
        api.first, zone.url = zone.api, api.url
        with open(f"{c.dir}/resolv.conf", "w") as f:
            f.write(f"nameserver {HERE}\n")
        # Each test has a mount namespace of its own, which its hosts copy.
        run("mount", "--bind", f.name, "/etc/resolv.conf")
        c.mounts.append("/etc/resolv.conf")
        c.host = functools.partial(c.host, size)
        c.build(managers, workers, ("--acme-url", URL,
                                    "--proxy-image", routes.IMAGE))
        with Pebble(c.dir, **config) as ca:
            c.hosts[0].swarm("config", "create", "ca", ca.ca)
            c.hosts[0].swarm("update", "--acme-ca", "ca")
            yield c, ca, zone


def use_hook(c, zone, token=TOKEN):
    def fill(rootfs):
        with open(f"{rootfs}/hook", "w") as f:
            f.write(f"wget -qO- {zone.url}/$(cat /run/secrets/hook)/$1/$2/$3")

    image = images.layout(c.dir, "hook", fill, ["--config.entrypoint", "sh",
                                                "--config.entrypoint", "/hook"])
    for h in c.hosts:
        h.swarm("image", "load", "-i", image)
        h.swarm("image", "tag", "hook", "localhost/hook")
    h = c.hosts[0]
    h.swarm("secret", "create", "dns", "-", stdin=token.encode())
    h.swarm("update", "--acme-hook-image", "localhost/hook",
            "--acme-hook-secret", "dns")


def cert(n, name):
    return json.loads(n.swarm("cert", "inspect", name))[0]


def verify(n, name, root, host=None):
    """Has OpenSSL check the chain of a certificate."""
    for file, text in (("root", root), ("chain", cert(n, name)["Chain"])):
        with open(f"{n.dir}/{file}.pem", "w") as f:
            f.write(text)
    run("openssl", "verify", "-x509_strict", "-purpose", "sslserver",
        "-verify_ip" if name[0].isdigit() else "-verify_hostname", host or name,
        "-CAfile", f"{n.dir}/root.pem", "-untrusted", f.name, f.name)
