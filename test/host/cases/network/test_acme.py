"""Certificates for routes, from pebble by HTTP-01."""
import base64
import http.client
import json
import ssl
import time

import backups
import mock_registry
import routes
from acme import HERE, A, Zone, cert, cluster_with_ca, use_hook
from cluster import BRIDGE, NET, run
from node import check, check_in, long, real_timeouts, wait_for
from odd_registry import Odd
from remedies import by_hand, follows

HOST = "shop.example.com"
URL = f"https://{HOST}/"


def serial_at(h, root, name=HOST):
    client = routes.Client(h.ip, f"https://{name}/", root)
    try:
        client.connect()
        return int(client.sock.getpeercert()["serialNumber"], 16)
    except OSError:
        return None
    finally:
        client.close()


def wait_served(m, hosts, root, name=HOST):
    wait_for(f"{name} is valid", lambda: name in m.swarm(
        "cert", "ls", "-q", "-f", "state=valid").split(), 90)
    want = int(cert(m, name)["Serial"], 16)
    wait_for("all hosts serve it",
             lambda: all(serial_at(h, root, name) == want for h in hosts), 40)
    return want


def wait_renewed(m, hosts, root):
    """Returns the new serial number, once all these hosts serve it."""
    old = cert(m, HOST)["Serial"]
    wait_for("a renewal", lambda: cert(m, HOST)["Serial"] != old, 45)
    return wait_served(m, hosts, root)


def shop(m, *names):
    m.create("--name", "web", *(f"--route={n}:80" for n in names),
             "swarm/whoami")


def test_a_route_gets_one_certificate_for_all_hosts():
    with cluster_with_ca(workers=1) as (c, ca, zone):
        m = routes.prepare(c)
        zone.records[HOST, A] = c.hosts[1].ip
        shop(m, HOST)
        wait_served(m, c.hosts, ca.root())
        check(ca.issued() == 1, ca.issued())


@long
@real_timeouts
def test_it_renews_itself_under_load_and_outlasts_the_managers():
    with cluster_with_ca(workers=1, certificateValidityPeriod=30) as (c, ca, zone):
        m, w = routes.prepare(c), c.hosts[1]
        zone.records[HOST, A] = w.ip
        shop(m, HOST)
        wait_served(m, c.hosts, ca.root())
        with routes.Load(c.hosts, URL) as load:
            wait_renewed(m, c.hosts, ca.root())
            serial = wait_renewed(m, c.hosts, ca.root())
            load.check("renewals")
        check(ca.issued() == 3, ca.issued())
        w.let_store_networks()
        for h in c.hosts:
            h.power_off()
        check(not run("grep", "-rl", "BEGIN EC PRIVATE", m.root, w.root,
                      "--exclude-dir=images", ok=False), "a key is on a disk")
        w.boot()
        wait_for("it serves alone", lambda: serial_at(w, ca.root()) == serial, 30)


@long
def test_a_full_disk_does_not_stop_a_renewal():
    with cluster_with_ca(size="200m",
                         certificateValidityPeriod=30) as (c, ca, zone):
        m = routes.prepare(c)
        zone.records[HOST, A] = m.ip
        shop(m, HOST)
        wait_served(m, [m], ca.root())
        run("cp", "/dev/zero", m.root + "/filler", ok=False)
        wait_for("it is full", lambda: "disk-full" in m.swarm(
            "problems", "-q", ok=None), 60)
        wait_renewed(m, [m], ca.root())


@long
def test_each_failure_has_its_cause_and_no_route_is_needed():
    def fails(*said):
        m.swarm("cert", "renew", HOST, ok=False)
        for text in said:
            check_in(text, m.swarm("problems", ok=False))

    with cluster_with_ca() as (c, ca, zone):
        m = routes.prepare(c)
        check_in("no address in DNS", m.swarm("cert", "add", HOST, ok=False))
        zone.records[HOST, A] = HERE
        fails(f"points to {HERE}, where port 80 is closed", "the CA says")
        with Odd(80, address=HERE) as other:
            other.first = lambda q: q.send(404, b"parked")
            fails("a server other", "404")
        zone.records[HOST, A] = m.ip
        m.swarm("cert", "renew", HOST)
        m.swarm("problems")
        wait_for("the proxy has gone", lambda: not routes.proxy_of(m))
        m.create("--name", "own", "-p", "80:80", "swarm/whoami")
        check(ca.issued() == 1, ca.issued())
        ca.renew_in_vain(m.swarm, HOST)
        for text in "service own publishes port 80", "it expires at":
            check_in(text, m.swarm("problems", ok=False))


def edge(origin):
    """A CDN that redirects to HTTPS, and asks origin[0] by TLS."""
    def answer(q):
        name = q.headers["Host"].split(":")[0]
        if q.connection.getsockname()[1] == 80:
            return q.send(301, b"", Location=f"https://{name}{q.path}")
        try:
            a = routes.get(origin[0], f"https://{name}{q.path}")
            return q.send(a.status, a.body)
        except OSError:
            return q.send(525, b"")
    return answer


@long
@follows("cert-missing")
def test_a_name_behind_a_cdn_gets_its_certificate_when_the_origin_changes():
    origin = ["127.0.0.1"]  # where nothing listens
    with cluster_with_ca() as (c, ca, zone), Odd(80, address=HERE) as plain, \
            Odd(443, address=HERE, tls=ca.pair) as secure:
        m = routes.prepare(c)
        plain.first = secure.first = edge(origin)
        zone.records["*.example.com", A] = HERE
        shop(m, HOST)
        check_in("status 525", m.swarm("cert", "renew", HOST, ok=False))
        m.swarm("cert", "renew", HOST, ok=False)
        # For a CDN that verifies the interim certificate, a user extends the root.
        m.swarm("cert", "add", "--internal", HOST)
        check_in("status 525", m.swarm("cert", "add", HOST, ok=False))
        root = m.swarm("cert", "root")
        wait_for("the interim certificate", lambda: serial_at(m, root))
        check(cert(m, HOST)["State"] == "failed", cert(m, HOST))
        check_in("no certificate yet", m.swarm("route", "ls", "-f", "state=down"))
        with by_hand(m, "cert-missing", "fix the cause"):
            origin[0] = m.ip
        wait_served(m, [m], ca.root())
        m.swarm("cert", "add", "unrouted.example.com")
        m.swarm("problems")


@long
def test_a_new_address_is_noticed_although_the_resolver_has_the_old_one():
    with cluster_with_ca() as (c, ca, zone):
        m = routes.prepare(c)
        run("ip", "addr", "add", NET + "253/24", "dev", BRIDGE)
        with Zone(NET + "253") as own:
            zone.records["ns.example.com", A] = NET + "253"
            own.records[HOST, A] = zone.records[HOST, A] = HERE
            shop(m, HOST)
            for _ in range(2):
                m.swarm("cert", "renew", HOST, ok=False)
            zone.cached = {m.ip: dict(zone.records)}
            own.records[HOST, A] = zone.records[HOST, A] = m.ip
            wait_served(m, [m], ca.root())


def own_pair(c, names, seconds):
    """Returns the files of a certificate that ends in so many seconds."""
    def day(offset):
        return time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + offset))

    with open(f"{c.dir}/ca.cnf", "w") as f:
        f.write("[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\n"
                "serial=serial\n"
                "default_md=sha256\npolicy=p\ncopy_extensions=copy\n[p]\n"
                "commonName=supplied\n")
    open(f"{c.dir}/index", "w").close()
    mock_registry.openssl(
        c.dir, "req", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=own",
        "-addext", "subjectAltName=" + ",".join("DNS:" + n for n in names),
        "-keyout", "own.key", "-out", "own.csr")
    mock_registry.openssl(
        c.dir, "ca", "-batch", "-notext", "-config", "ca.cnf", "-selfsign",
        "-rand_serial", "-keyfile", "own.key", "-in", "own.csr", "-out",
        "own.crt", "-startdate", day(-90 * 86400), "-enddate", day(seconds))
    return "--cert", f"{c.dir}/own.crt", "--key", f"{c.dir}/own.key"


@long
def test_the_cluster_relieves_your_own_certificate_before_it_expires():
    other = "www.example.com"
    with cluster_with_ca() as (c, ca, zone):
        m = routes.prepare(c)
        zone.records[HOST, A] = m.ip
        m.swarm("cert", "add", *own_pair(c, (HOST, other), 86400), HOST)
        own = run("cat", f"{c.dir}/own.crt")
        shop(m, HOST, other)
        wait_for("it is replaced", lambda: serial_at(m, ca.root()), 90)
        check(serial_at(m, own, other), "the name without an address lost it")
        check_in("no address", m.swarm("problems", ok=False))
        zone.records[other, A] = m.ip
        wait_served(m, [m], ca.root(), other)
        m.swarm("problems")


@long
@real_timeouts
def test_a_proxy_changes_its_certificate_without_a_manager():
    """It does so five minutes before the end."""
    with cluster_with_ca(workers=1) as (c, ca, zone):
        m, w = routes.prepare(c), c.hosts[1]
        zone.records[HOST, A] = w.ip
        shop(m, HOST)
        wait_served(m, c.hosts, ca.root())
        m.swarm("cert", "add", *own_pair(c, ["*.example.com"], 320),
                "*.example.com")
        own = run("cat", f"{c.dir}/own.crt")
        wait_for("the user's is served", lambda: serial_at(w, own), 15)
        m.power_off()
        wait_for("the other is back", lambda: serial_at(w, ca.root()), 40)


@long
def test_a_wildcard_and_your_own_take_over_and_give_back():
    with cluster_with_ca() as (c, ca, zone):
        m = routes.prepare(c)
        zone.records[HOST, A] = m.ip
        shop(m, HOST)
        wait_served(m, [m], ca.root())
        own, (crt, key) = mock_registry.certificates(m.dir, HOST)
        m.swarm("cert", "add", "--cert", crt, "--key", key, "x.test")
        wait_for("it is served", lambda: serial_at(m, open(own).read()))
        check(cert(m, HOST)["State"] == "unused", "both are in use")
        m.swarm("cert", "rm", "--force", "x.test")
        wait_served(m, [m], ca.root())
        use_hook(c, zone)
        m.swarm("cert", "add", "*.example.com")
        m.swarm("service", "update", "--route-add", "b.example.com:80", "web")
        want = int(cert(m, "*.example.com")["Serial"], 16)
        wait_for("both have the wildcard", lambda: all(
            serial_at(m, ca.root(), n) == want for n in (HOST, "b.example.com")))
        check(ca.issued() == 2, ca.issued())


@long
@real_timeouts
def test_a_wildcard_and_its_hook_survive_a_fire():
    """The images of the proxy and of the hook come from the backup."""
    with cluster_with_ca() as (c, ca, zone):
        m, name = routes.prepare(c), "*.example.com"
        target = backups.to_directory(c)
        use_hook(c, zone)
        m.swarm("cert", "add", name)
        shop(m, HOST)
        m.swarm("backup", "create")
        backups.settle(m)
        m.power_off()
        new = c.host()
        backups.load(c, new)
        new.init(*backups.restore_flags(c, target), "--resume")
        want = int(cert(new, name)["Serial"], 16)
        wait_for("it is served", lambda: serial_at(new, ca.root()) == want)
        check(ca.issued() == 1, "it was ordered again")
        new.swarm("cert", "add", "*.example.org")


def pass_on(q, ca):
    to = http.client.HTTPSConnection(
        HERE, 14000, context=ssl.create_default_context(cafile=ca.ca))
    to.request(q.command, q.path, q.body or None, dict(q.headers))
    return to.getresponse()


def pass_back(q, a, body):
    return q.send(a.status, body, **{k: v for k, v in a.headers.items()
                                     if k in ("Location", "Replay-Nonce")})


@long
def test_ari_and_a_rate_limit_set_the_times():
    """Debian 12's pebble has neither, so a server in front of it adds them."""
    def relay(q):
        if q.path.startswith("/ari/"):
            asked.append(q.path[5:])
            return q.send(200, json.dumps({"suggestedWindow": {
                "start": day + "T03:00:00Z", "end": day + "T04:00:00Z"}}).encode())
        if asked and q.path == "/order-plz":
            asked.append(json.loads(decoded(json.loads(q.body)["payload"])))
            return q.send(429, b"<html>", **{"Retry-After": time.strftime(
                "%a, %d %b %Y 12:00:00 GMT", soon)})
        a = pass_on(q, ca)
        if q.path != "/dir":
            return pass_back(q, a, a.read())
        return pass_back(q, a, json.dumps({
            **json.load(a), "renewalInfo": f"https://{HERE}:14001/ari"}).encode())

    def decoded(text):
        return base64.urlsafe_b64decode(text + "==")

    asked, soon = [], time.gmtime(time.time() + 3 * 86400)
    day = time.strftime("%Y-%m-%d", soon)
    with cluster_with_ca() as (c, ca, zone), \
            Odd(14001, address=HERE, tls=ca.pair) as front:
        m, front.first = c.hosts[0], relay
        use_hook(c, zone)
        m.swarm("update", "--acme-url", f"https://{HERE}:14001/dir")
        m.swarm("cert", "add", HOST)
        wait_for("the window", lambda: day + "T03" in cert(m, HOST)["RenewAt"])
        key_id, serial = map(decoded, asked[0].split("."))
        facts = m.command(["openssl", "x509", "-noout", "-serial", "-ext",
                           "authorityKeyIdentifier"],
                          stdin=cert(m, HOST)["Chain"].encode()).lower()
        check_in(key_id.hex(":"), facts)
        check_in("=" + serial.lstrip(b"\0").hex(), facts)
        check_in("status 429", m.swarm("cert", "renew", HOST, ok=False))
        check(asked[1]["replaces"] == asked[0], asked)
        check_in(day, cert(m, HOST)["RetryAt"])


@long
@real_timeouts
def test_the_leader_is_killed_after_each_kind_of_request():
    steps = ["/dir", "/nonce", "/sign-me-up", "/order-plz", "/authZ", "/chalZ",
             "/my-order", "/finalize-order", "/certZ"]
    killed = []

    def relay(q):
        """Pebble has acted, but the leader never gets the answer."""
        a = pass_on(q, ca)
        if steps and q.path.startswith(steps[0]) and a.status < 300:
            del steps[0]
            h = c.hosts[int(q.client_address[0][len(NET):]) - 1]
            h.kill()
            killed.append(h)
        return pass_back(q, a, a.read())

    with cluster_with_ca(managers=3) as (c, ca, zone), \
            Odd(14001, address=HERE, tls=ca.pair) as front:
        m, front.first = routes.prepare(c), relay
        zone.records[HOST, A] = m.ip
        m.swarm("update", "--acme-url", "off")
        shop(m, HOST)
        m.swarm("update", "--acme-url", f"https://{HERE}:14001/dir", ok=None)
        for _ in range(9):
            wait_for(f"one of {steps}", lambda: killed, 60)
            killed.pop(0).start()
        wait_served(c.leader(), c.hosts, ca.root())
        check(ca.issued() == 1 and "2 accounts" not in ca.log(), ca.issued())


@long
def test_orders_go_on_while_drains_move_the_address():
    with cluster_with_ca(workers=1) as (c, ca, zone):
        m = routes.prepare(c)
        zone.records[HOST, A] = NET + "50"
        m.swarm("address", "create", "web", NET + "50")
        shop(m, HOST)
        for count, h in enumerate(c.hosts * 2, 2):
            wait_served(m, c.hosts, ca.root())
            m.swarm("node", "update", "--availability=drain", h.name)
            m.swarm("cert", "renew", HOST)
            m.swarm("node", "activate", h.name)
            check(ca.issued() == count, ca.issued())
