"""swarm dns: the cluster keeps its routes' records, with Lexicon and real servers."""
import base64
import concurrent.futures
import contextlib
import glob
import json
import os
import pathlib
import re
import time

import acme
import dns_providers
import routes
from cluster import BRIDGE, Cluster, run
from dns_providers import IMAGE, SECRET, lookup
from node import check, check_in, long, real_timeouts, wait_for
from provider import go_public
from remedies import by_hand, follows
from rollouts import OwnCluster
from test_share import reachable

SHOP = "shop.example.com"
FOREIGN = "198.51.100.7"


@contextlib.contextmanager
def shop_at(provider, kind=Cluster):
    """Yields a cluster of two hosts, and a function that runs "swarm dns set". The
    shop has a record for the first host, and the blog a foreign one. The user's own
    wildcard points to both hosts."""
    with kind() as c:
        m, w = c.host(), c.host()
        go_public(c.hosts)
        m.init("--encryption", "off")  # not every kernel has ESP
        w.join(m)
        c.wait_ready()
        with provider(c.dir, [("shop", m.ip), ("blog", FOREIGN),
                              ("*.old", m.ip), ("*.old", w.ip)]) as (name, variables, files):
            dns_providers.load_lexicon(c, *files)
            routes.app(routes.prepare(c), "web", f"{SHOP}:8000,tls=off",
                       "blog.example.com:8000,tls=off",
                       flags=("--constraint", "node.role==manager"))
            routes.wait_ready(m)

            def dns_set(*flags, secret=SECRET, ok=True):
                as_in_dotenv = re.sub(r"(?m)=(.*)$", r'="\1"  # from the console',
                                      variables.replace(SECRET, secret))
                return m.swarm("dns", "set", "--image", IMAGE, "--credentials", "-", *flags, name,
                               stdin=as_in_dotenv.encode(), ok=ok, timeout=200)
            yield c, dns_set


def wait_records(name, *hosts):
    want = sorted(h.ip for h in hosts)
    try:
        wait_for(f"{name} has {want}", lambda: lookup(name) == want, 150)
    finally:
        if lookup(name) != want:
            print(hosts[0].swarm("dns", "ls"), hosts[0].swarm("problems", ok=None))


def follow_hosts(c, dns_set):
    m, w = c.hosts
    check_in("blog.example.com: left alone", dns_set("--force"))
    m.swarm("service", "update", "-d", "--route-add", "new.example.com:8000,tls=off",
            "--route-add", "a.old.example.com:8000,tls=off", "web")
    wait_records("new.example.com", m, w)
    wait_records("a.old.example.com", m, w)
    wait_records(SHOP, m, w)
    check(lookup("blog.example.com") == [FOREIGN], "a foreign record was changed")
    check(not lookup("_swarm-check.example.com", acme.TXT), "the check has left its record")
    w.power_off()
    began = time.monotonic()
    wait_records(SHOP, m)
    check(time.monotonic() - began > 25, "a short failure would change the records")
    wait_records("new.example.com", m)
    wait_records("a.old.example.com", m)
    wait_for("no problem of DNS", lambda: "dns-" not in m.swarm("problems", ok=None), 30)


@long
@real_timeouts
def test_records_follow_the_hosts_at_bind():
    with shop_at(dns_providers.bind) as (c, dns_set):
        m = c.hosts[0]
        wrong = base64.b64encode(b"another key").decode()
        said = dns_set("--force", secret=wrong, ok=False)
        check("were not applied" in said and wrong not in said, said)
        follow_hosts(c, dns_set)
        dns_set("--force", secret=wrong, ok=False)
        check(len(m.swarm("secret", "ls", "-q").split()) == 1, m.swarm("secret", "ls"))
        check_in("pass --force", dns_set("--replace", FOREIGN, ok=False))
        check_in(f"blog.example.com: add {m.ip}; delete {FOREIGN}",
                 dns_set("--replace", FOREIGN, "--force"))
        wait_records("blog.example.com", m)
        check("production/visitors" not in m.swarm("doctor", ok=None), "the item is unmet")
        m.swarm("dns", "off")
        check(lookup(SHOP) == [m.ip] and not m.swarm("secret", "ls", "-q"), "dns off")


@long
@real_timeouts
def test_records_follow_the_hosts_at_powerdns():
    with shop_at(dns_providers.powerdns) as (c, dns_set):
        follow_hosts(c, dns_set)


@long
@real_timeouts
def test_records_follow_the_hosts_at_route53():
    with shop_at(dns_providers.route53) as (c, dns_set):
        follow_hosts(c, dns_set)


@long
@follows("dns-update-failing")
def test_a_host_serves_until_its_records_have_expired_even_if_the_provider_is_late():
    with shop_at(dns_providers.bind, OwnCluster) as (c, dns_set):
        m, w = c.hosts
        dns_set("--force")
        wait_records(SHOP, m, w)
        m.inside("nft", "add table inet own; add chain inet own out { type filter hook output "
                 "priority 0; }; add rule inet own out tcp dport 53 reject with tcp reset")
        m.swarm("node", "reboot", "--detach", w.name)
        with by_hand(m, "dns-update-failing", "fix the cause"):
            check(lookup(SHOP) == [m.ip, w.ip], lookup(SHOP))
            m.inside("nft", "delete table inet own")
            wait_records(SHOP, m)
            with routes.Load([w], f"http://{SHOP}/") as load:
                time.sleep(58)
                load.check("within the TTL")
        wait_for("it reboots", lambda: os.path.exists(w.run + "/off"), 60)


@long
def test_a_wildcard_gets_its_records_and_its_certificate():
    name = "*.preview.example.com"
    with shop_at(dns_providers.bind) as (c, dns_set), acme.Pebble(c.dir) as ca:
        m = c.hosts[0]
        m.swarm("config", "create", "ca", ca.ca)
        m.swarm("update", "--acme-url", acme.URL, "--acme-ca", "ca")
        dns_set("--force")
        m.swarm("service", "update", "-d", "--route-add", f"{name}:8000", "web")
        wait_records("a.preview.example.com", *c.hosts)
        wait_for("a certificate", lambda: name in m.swarm(
            "cert", "ls", "-q", "-f", "state=valid").split(), 120)
        wait_for("its TXT record is deleted", lambda: not lookup(
            "_acme-challenge.preview.example.com", acme.TXT), 60)


@long
def test_a_name_with_a_dead_record_gets_its_certificate_by_dns():
    """The blog's record leads to a closed port, so HTTP-01 would fail. The shop's
    records are fine, so it needs no provider."""
    name = "blog.example.com"
    with shop_at(dns_providers.bind) as (c, dns_set), acme.Pebble(c.dir) as ca:
        m = c.hosts[0]
        m.swarm("config", "create", "ca", ca.ca)
        m.swarm("update", "--acme-url", acme.URL, "--acme-ca", "ca")
        run("ip", "addr", "add", FOREIGN + "/32", "dev", BRIDGE)
        dns_set("--force")
        for host in name, SHOP:
            m.ask("POST", "/certs/create", {"Name": host})
        wait_for("two certificates", lambda: {name, SHOP} <= set(m.swarm(
            "cert", "ls", "-q", "-f", "state=valid").split()), 100)
        with open(c.dir + "/pebble.log") as f:
            log = f.read()
        check("INVALID" not in log and f"{SHOP}:80/.well-known" in log, log)


@long
def test_a_host_leaves_only_after_its_records_have_expired():
    with shop_at(dns_providers.bind) as (c, dns_set):
        m, w = c.hosts
        dns_set("--force")
        wait_records(SHOP, m, w)
        wait_for("the leader knows it", lambda: m.swarm(
            "dns", "ls", "-q", "-f", "state=managed").split() == [SHOP], 60)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            leave = pool.submit(w.swarm, "leave", timeout=200)
            wait_records(SHOP, m)
            with routes.Load([w], f"http://{SHOP}/") as load:
                time.sleep(58)
                load.check("within the TTL")
            check_in("Node left", leave.result())


@long
def test_a_long_ttl_is_reported():
    def hourly(where, records):
        return dns_providers.bind(where, [(name + " 3600", ip) for name, ip in records])

    with shop_at(hourly) as (c, dns_set):
        m = c.hosts[0]
        check_in("the TTL of 3600 s", dns_set("--force"))
        check_in("the TTL of 3600 s", m.swarm("dns", "ls"))
        check_in("lower the TTL to 60 seconds", m.swarm("doctor", "--production", ok=False))


def publish(hub, layout):
    """Returns the image's name in the registry."""
    hub.blobs.update({"sha256:" + os.path.basename(path): pathlib.Path(path).read_bytes()
                      for path in glob.glob(layout + "/blobs/sha256/*")})
    index = json.loads(pathlib.Path(layout, "index.json").read_text())
    manifest = json.loads(hub.blobs[index["manifests"][0]["digest"]])
    hub.add_manifest("1", json.dumps({"mediaType": index["manifests"][0]["mediaType"],
                                      **manifest}).encode())
    return f"{hub.host}/{hub.name}:1"


@long
@real_timeouts
def test_a_new_leader_needs_no_registry():
    """The second copy of Lexicon's image is on a worker, so the new leader has none."""
    def holders():
        return [h for h in c.hosts if image in h.swarm(
            "image", "ls", "--format", "{{.Repository}}:{{.Tag}}").split()]

    with Cluster() as c:
        hub = reachable(c.dir)
        c.build(3, 1)
        m, *followers, _ = c.hosts
        for h in c.hosts:
            m.swarm("node", "update", "--label-add", f"swarm.public-address={h.ip}",
                    "--availability", "pause" if h in followers else "active", h.name)
        with dns_providers.bind(c.dir, [("shop", h.ip) for h in c.hosts]) as (name, variables, _):
            image = publish(hub, dns_providers.lexicon_layout(c))
            routes.app(routes.prepare(c), "web", f"{SHOP}:8000,tls=off")
            routes.wait_ready(m)
            with hub:
                m.swarm("dns", "set", "--image", image, "--credentials", "-", "--force", name,
                        stdin=variables.encode(), timeout=200)
            wait_for("two hosts have the image", lambda: len(holders()) >= 2, 120)
            gone = c.leader()
            gone.power_off()
            wait_records(SHOP, *(h for h in c.hosts if h is not gone))
