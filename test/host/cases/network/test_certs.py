"""swarm cert: the cluster's own CA, users' certificates, and pebble."""
import base64

import images
import mock_registry
from acme import CNAME, TOKEN, cert, cluster_with_ca, use_hook, verify
from cluster import run
from node import Failed, Node, check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows

HOST = "shop.example.com"


def test_local_names_get_certificates_of_the_clusters_ca():
    with Node() as n:
        n.init()
        check_in("no CA for local", n.swarm("cert", "root", ok=False))
        for name in ("Shop.test", "*.apps.internal", "wiki", "10.1.2.3",
                     "x" * 63 + ".y.localhost"):
            n.swarm("cert", "add", name)
            verify(n, name, n.swarm("cert", "root"), name.replace("*", "a"))
        root, old = n.swarm("cert", "root"), cert(n, "wiki")["Serial"]
        check(root.strip() != n.swarm("ca").strip(), "it is the nodes' CA")
        n.kill()
        n.start()
        n.swarm("cert", "renew", "wiki")
        verify(n, "wiki", root)
        check(cert(n, "wiki")["Serial"] != old, "the same certificate")
        n.swarm("cert", "rm", *n.swarm("cert", "ls", "-q").split())
        check(not n.swarm("cert", "ls", "-q"), "some are left")
        for name in ("a b.test", "a..test", "a.*.test", "bücher.test", ""):
            check_in("must be a host name", n.swarm("cert", "add", name, ok=False))


def test_the_root_vouches_only_for_the_names_that_a_user_has_added():
    def is_trusted(name, root):
        try:
            verify(n, name, root)
        except Failed as e:
            check_in("subtree violation", str(e))
            return False
        return True

    route = "service", "create", "-d", "--replicas=0", "--route", \
        f"{HOST}:80,tls=internal", "swarm/whoami"
    with Node() as n:
        n.init()
        n.swarm("update", "--acme-url", "off", "--proxy-constraint", "node.labels.none==1")
        for name in "com", "wiki.internal":
            check("extended" not in n.swarm("cert", "add", name, stderr=True), name)
        first = n.swarm("cert", "root")
        check_in(f"swarm cert add --internal '{HOST}'", n.swarm(*route, ok=False))
        for name in "bank.example.org", "203.0.113.7", "nas", HOST:
            check_in("extended", n.swarm("cert", "add", "--internal", name, stderr=True))
            check(not is_trusted(name, first), f"the first root vouches for {name}")
            check(is_trusted(name, n.swarm("cert", "root")), name)
        n.swarm(*route)
        n.swarm("cert", "renew", "wiki.internal")
        check(is_trusted("wiki.internal", first) and is_trusted("com", first), "an old name")


def test_a_users_certificate_is_checked_and_its_key_stays_secret():
    with Node() as n:
        n.init()
        ca, (crt, key) = mock_registry.certificates(n.dir, HOST)
        for files, name, said in [
                ((crt, f"{n.dir}/ca.key"), HOST, "does not belong"),
                ((key, crt), HOST, "no certificate"),
                ((ca, f"{n.dir}/ca.key"), HOST, "subjectAltName"),
                ((crt, key), "www.example.com", "such as x.test"),
                ((crt, "/dev/null"), HOST, "is not PEM")]:
            check_in(said, n.swarm("cert", "add", "--cert", files[0], "--key",
                                   files[1], name, ok=False))
        check_in("both", n.swarm("cert", "add", "--cert", crt, HOST, ok=False))
        with open(f"{n.dir}/all.pem", "w", newline="\r\n") as f:
            f.write("\ufeffBag Attributes\n" +
                    "\n".join(open(p).read() for p in (key, crt, ca)))
        for encoding in "cp1252", "utf-16":
            with open(f"{n.dir}/{encoding}.pem", "w", encoding=encoding) as pasted:
                pasted.write("friendlyName: B\xfcro\n" + "".join(
                    "  " + line for p in (key, crt, ca) for line in open(p)))
        check_in("cp1252.pem:1: not UTF-8: save the file as UTF-8",
                 n.swarm("cert", "add", "--cert", f"{n.dir}/cp1252.pem",
                         "--key", key, HOST, ok=False))
        for name in f.name, pasted.name:
            n.swarm("cert", "add", "--cert", name, "--key", name, HOST)
        check(cert(n, HOST)["Chain"] == open(crt).read() + open(ca).read(),
              "another chain")
        check_in("replace it", n.swarm("cert", "renew", HOST, ok=False))
        line = open(key).read().split("\n")[12]
        check(line not in n.swarm("cert", "inspect", HOST) + n.log(), "shown")
        check(not run("grep", "-rlF", "--", line, n.root, ok=False), "stored")


def test_a_chain_that_clients_refuse_is_not_taken_in_silence():
    def sign(name, by, days, extension):
        with open(f"{n.dir}/ext", "w") as f:
            f.write(f"subjectAltName=DNS:{HOST}\n{extension}\n")
        mock_registry.openssl(
            n.dir, "x509", "-req", "-in", "server.csr", "-subj", "/CN=" + name,
            "-CA", by, "-CAkey", "ca.key" if by == ca else key, "-days", str(days),
            "-extfile", "ext", "-out", name)
        return f"{n.dir}/{name}"

    def add(*chain, ok):
        return n.swarm("cert", "add", "--cert", "-", "--key", key, HOST, ok=ok,
                       stdin=b"".join(open(p, "rb").read() for p in chain), stderr=True)

    with Node() as n:
        n.init()
        ca, (crt, key) = mock_registry.certificates(n.dir, HOST)
        check_in("not a server certificate", add(
            sign("client", ca, 2, "extendedKeyUsage=clientAuth"), ok=False))
        expired = sign("issuer", ca, -1, "basicConstraints=CA:true")
        check_in("not valid now", add(sign("leaf", expired, 2, ""), expired, ok=False))
        check_in("full chain", add(crt, ok=True))
        check("Warning" not in add(crt, ca, ok=True), "a needless warning")


def test_files_work_as_people_save_them_or_the_cause_is_named():
    def saved(name, *how):
        mock_registry.openssl(n.dir, *how, "-out", name)
        return f"{n.dir}/{name}"

    def add(chain, its_key, ok=True):
        return n.swarm("cert", "add", "--cert", chain, "--key", its_key, HOST,
                       ok=ok)

    with Node() as n:
        n.init()
        ca, (crt, key) = mock_registry.certificates(n.dir, HOST)
        with open(f"{n.dir}/reversed", "w") as f:
            f.write(open(ca).read() + open(crt).read().strip())
        add(f.name, key)
        check(cert(n, HOST)["Chain"] == open(crt).read() + open(ca).read(),
              "the chain is not in order")
        der = ("-outform", "DER", "-in")
        for how in (["rsa", "-traditional"], ["pkcs8", "-topk8", "-nocrypt"]):
            add(saved("a.cer", "x509", *der, crt), saved("k", *how, *der, key))
        for how, said in [
                (["pkcs12", "-export", "-passout", "pass:", "-inkey", key,
                  "-in", crt], "openssl pkcs12"),
                (["crl2pkcs7", "-nocrl", "-certfile", crt], "openssl pkcs7"),
                (["crl2pkcs7", "-nocrl", "-certfile", crt, "-outform", "DER"],
                 "openssl pkcs7 -inform DER"),
                (["pkey", "-aes128", "-passout", "pass:abcd", "-in", key],
                 "a password")]:
            check_in(said, add(saved("other", *how), key, ok=False))


@long
def test_a_wildcard_and_its_domain_are_proved_by_the_hook():
    with cluster_with_ca() as (c, ca, zone):
        m = c.hosts[0]
        zone.records["*.example.com", CNAME] = "lb.example.net"
        check_in("needs a hook",
                 m.swarm("cert", "add", "*.example.com", ok=False))
        use_hook(c, zone)
        m.swarm("image", "prune", "-af")
        m.swarm("cert", "add", "-d", "example.com")
        m.swarm("cert", "add", "*.example.com")
        wait_for("the records are gone", lambda: len(zone.calls) == 4)
        verify(m, "*.example.com", ca.root(), HOST)
        check(zone.calls == [(verb, "_acme-challenge.example.com")
                             for verb in ("present", "cleanup")] * 2, zone.calls)
        check_in("in use", m.swarm("secret", "rm", "dns", ok=False))


@long
def test_a_failing_hook_is_a_problem_and_a_slow_alias_is_none():
    with cluster_with_ca() as (c, ca, zone):
        m, zone.lag = c.hosts[0], 5
        zone.records[f"_acme-challenge.{HOST}", CNAME] = "proof.example.com"
        use_hook(c, zone, "an-old-token")
        check_in("403", m.swarm("cert", "add", HOST, ok=False))
        check_in("the hook failed", m.swarm("problems", ok=False))
        m.swarm("secret", "update", "dns", "-", stdin=TOKEN.encode())
        wait_for("it is valid", lambda: cert(m, HOST)["State"] == "valid", 60)

        def has_second_record():
            return zone.calls.count(("present", "proof.example.com")) == 2
        while not has_second_record():  # the CA may reuse the authorization
            issued, chain = ca.issued(), cert(m, HOST)["Chain"]
            check(issued < 4, "no renewal calls the hook")
            m.swarm("cert", "renew", "-d", HOST)
            wait_for("a second record", lambda old=chain: has_second_record() or cert(m, HOST)["Chain"] != old)
        m.swarm("cert", "rm", HOST)
        wait_for("it is gone", lambda: not m.swarm("cert", "ls", "-q"))
        check(zone.calls[-1][0] == "cleanup" and ca.issued() == issued, zone.calls)


@long
@follows("cert-not-renewed")
def test_an_account_is_bound_changed_and_made_again():
    key = base64.urlsafe_b64encode(bytes(range(220, 252))).decode().rstrip("=")
    with cluster_with_ca(externalAccountBindingRequired=True,
                         externalAccountMACKeys={"ann": key}) as (c, ca, zone):
        m = c.hosts[0]
        use_hook(c, zone)
        m.swarm("update", "--acme-ca", "")
        check_in("--acme-ca", m.swarm("cert", "add", HOST, ok=False))
        m.swarm("update", "--acme-ca", "ca")
        check_in("--acme-eab-secret", m.swarm("cert", "renew", HOST, ok=False))
        m.swarm("secret", "create", "eab", "-", stdin=f"ann\r\n{key}\n".encode())
        for flags in (("--acme-eab-secret", "eab"),
                      ("--acme-email", "ann@example.com")):
            m.swarm("update", *flags)
            m.swarm("cert", "renew", HOST)
        check("2 accounts" not in ca.log(), "a second account")
        ca.__exit__(None)
        check_in("cannot connect", m.swarm("cert", "renew", HOST, ok=False))
        check_in("cert-not-renewed", m.swarm("problems", "-q", ok=False))
        with ca:
            check_in("not found", m.swarm("cert", "renew", HOST, ok=False))
            follow(m, "cert-not-renewed", "renew")
            verify(m, HOST, ca.root())


STACK = """services:
  mail:
    image: busybox
    command: sleep 999
    user: "25"
    init: true
    environment: [VERSION=%d]
    x-certs: [mail.test, "*.mail.test"]
    deploy: {update_config: {monitor: 100ms}, rollback_config: {monitor: 100ms}}
"""


def test_a_service_mounts_its_certificate_through_renewals_and_rollbacks():
    def deploy(version):
        n.swarm("stack", "deploy", "-c", "-", "s", "--resolve-image", "never",
                stdin=(STACK % version).encode())

    def runs(version):
        want = f"{version}\n" + cert(n, "mail.test")["Chain"]
        try:
            return want == n.swarm(
                "exec", "s_mail.1", "sh", "-c", "echo $VERSION; cd /run/secrets;"
                "grep -q KEY _.mail.test.key && cat mail.test.crt")
        except Failed:
            return False

    with Node() as n:
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        deploy(1)
        deploy(2)
        n.swarm("cert", "renew", "mail.test")
        wait_for("the new certificate", lambda: runs(2))
        task = n.live("s_mail")[0]["ID"]
        deploy(2)
        check(n.live("s_mail")[0]["ID"] == task, "the task was replaced")
        n.swarm("stack", "rollback", "s")
        wait_for("the old version with the new certificate", lambda: runs(1))
        check(not run("grep", "-rl", "BEGIN EC PRIV", n.root, ok=False), "a key")


@long
@real_timeouts
def test_a_restore_has_the_keys_and_a_rehearsal_orders_nothing():
    with cluster_with_ca() as (c, ca, zone):
        m, file, key = c.hosts[0], f"{c.dir}/backup", f"{c.dir}/key"
        use_hook(c, zone)
        for name in (HOST, "a.test"):
            m.swarm("cert", "add", name)
        root = m.swarm("cert", "root")
        with open(key, "w") as f:
            f.write(m.swarm("backup", "key", "-q"))
        m.swarm("backup", "create", "-o", file)
        m.power_off()
        for flags in (["--new-identity"], []):
            h = c.host().init("--restore", file, "--key-file", key, "--resume",
                              *flags)
            verify(h, HOST, ca.root())
            h.swarm("cert", "renew", "a.test")
            verify(h, "a.test", root)
            h.swarm("image", "load", "-i", f"{c.dir}/hook")
            h.swarm("image", "tag", "hook", "localhost/hook")
            h.swarm("cert", "renew", HOST, ok=not flags)
        check(ca.issued() == 2 and "2 accounts" not in ca.log(), ca.issued())


@long
def test_a_thousand_local_names():
    with Node() as n:
        n.init()
        for s in range(10):
            n.create("--name", f"s{s}", "--label", "swarm.certs=" + ",".join(
                f"n{s}-{i}.test" for i in range(100)), "swarm/whoami", wait=False)
        for s in range(10):
            n.wait_running(f"s{s}")
        names = n.swarm("cert", "ls", "-q", "-f", "state=valid").split()
        check(len(names) == 1000, len(names))


@long
@real_timeouts
def test_the_next_leader_takes_over_a_hook_whose_host_is_lost():
    with cluster_with_ca(managers=3) as (c, ca, zone):
        use_hook(c, zone)
        lost, m = c.leader(), c.followers()[0]
        zone.on_call = lambda: len(zone.calls) == 1 and lost.power_off()
        m.swarm("cert", "add", "-d", HOST)
        wait_for("it is issued, and the record is gone",
                 lambda: ca.issued() and zone.calls[-1][0] == "cleanup", 120)
        verify(m, HOST, ca.root())
        check(ca.issued() == 1, ca.issued())
