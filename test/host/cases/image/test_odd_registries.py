"""Registries, images and name servers that are not as the standards say, or
use their rare parts, and that work with Docker."""
import base64
import json
import os
import shutil
import socket
import threading

import images
import mock_registry
from mock_registry import BASIC
from node import Background, Node, check, check_in, long
from odd_registry import Odd, tar_of
from test_pull import fails, login, names, trust


def new(size=700):
    return tar_of(os.urandom(size))


def pulls(n, r, first, **kw):
    r.image([new(), new()])
    r.first = first
    n.swarm("pull", r.ref, **kw)


def fails_with(n, r, first, *parts, **kw):
    r.image([new()])
    r.first = first
    fails(n, r.ref, *parts, **kw)


def inspect(n, ref):
    return json.loads(n.swarm("image", "inspect", ref))[0]


@long
def test_odd_ways_to_a_token():
    with Node() as n, Odd() as r, Odd(5001) as other:
        env = login(n, r.host)
        other.files = r.files

        # It redirects to another registry, which gets no login.
        other.first = other.bearer
        pulls(n, r, lambda q: q.send(307, Location=other.url + q.path), env=env)
        # Its token server redirects: the password stays on its server.
        for to in (r, other):
            pulls(n, r, lambda q, to=to: q.url.path == "/old" and q.send(
                301, Location=f"{to.url}/token?{q.url.query}") or r.bearer(
                    q, realm=r.url + "/old"), env=env)
        check(BASIC in [q.auth for q in r.asked if q.url.path == "/token"],
              "no password after the redirect")
        check(BASIC not in [q.auth for q in other.asked], "the password left")
        # It challenges only at /v2/.
        for status in (403, 404):
            pulls(n, r, lambda q, s=status: not q.auth and q.send(
                401 if q.path == "/v2/" else s,
                WWW_Authenticate='Basic realm="r"'), env=env)
        # A proxy maps the name to another one, which the challenge has.
        pulls(n, r, lambda q: q.url.path == "/token" and "ci%2Fbox" not in
              q.url.query and q.send(403) or r.bearer(
                  q, scope="repository:ci/box:pull"))
        # A token is good for one request.
        used = []
        pulls(n, r, lambda q: q.send(200, {"token": os.urandom(8).hex()})
              if q.url.path == "/token" else r.bearer(q)
              if not q.auth or q.auth in used else used.append(q.auth))
        # It limits by the second, and names no time.
        left = [429]
        pulls(n, r, lambda q: "/blobs/" in q.path and left and
              q.send(left.pop()))
        pulls(n, r, lambda q: "/blobs/" in q.path and not q.url.query and
              q.send(307, Location="./" + q.path.split("/")[-1] + "?signed",
                     Content_Type="a/b", content_type="a/b"))


@long
def test_a_refusal_has_the_reason_and_the_login():
    def no_token(q):
        if q.url.path == "/token":
            return q.send(401, {"details": "the token has expired"})
        return r.bearer(q)

    with Node() as n, Odd() as r:
        env = login(n, r.host)
        fails_with(n, r, no_token, "has expired", "no login was sent",
                   f"swarm login {r.host}")
        fails_with(n, r, no_token, "your login as ann was sent", env=env)
        for status, body, part in (
                (403, {"errors": [{"message": "quota"}]}, '"quota"'),
                (403, b"blocked by policy\n", '"blocked by policy"'),
                (404, {"errors": [{"message": "no project"}]}, '"no project"'),
                (404, b"<html>Nexus</html>", "check its name and tag\n"),
                (401, b"", "access denied; no login")):
            fails_with(n, r, lambda q, s=status, b=body: "/manifests/" in
                       q.path and q.send(s, b), part)
        # A login for another registry is not sent.
        r.first = lambda q: q.send(401, WWW_Authenticate='Basic realm="r"')
        del r.asked[:]
        a = n.ask("POST", f"/images/create?fromImage={r.ref}", headers={
            "X-Registry-Auth": base64.urlsafe_b64encode(json.dumps({
                "username": "ann", "password": "p",
                "serveraddress": "other.test"}).encode()).decode()})
        check_in("the given one is for other.test", a.json()["message"])
        check(not any(q.auth for q in r.asked), "it was sent")
        # A password has all lines of the input.
        word = b'{\n "key": "k"\n}'
        good = "Basic " + base64.b64encode(b"_json_key:" + word).decode()
        r.first = lambda q: q.auth != good and q.send(
            401, WWW_Authenticate='Basic realm="r"')
        n.swarm("login", "-u", "_json_key", "--password-stdin", r.host,
                stdin=word + b"\r\n", env=env)


@long
def test_an_image_that_is_there_costs_no_get():
    """Docker Hub counts each GET of a manifest, and no HEAD."""
    with Node() as n, Odd() as r:
        r.index((r.image([new()]), "amd64"))
        n.swarm("pull", r.ref)
        del r.asked[:]
        check_in("up to date", n.swarm("pull", r.ref))
        check(n.ask("GET", f"/distribution/{r.ref}/json").status == 200, "info")
        gets = [q.path for q in r.asked if q.command == "GET"]
        check(set(gets) == {"/v2/"}, gets)
        for status in (200, 403, 404, 405):  # 200: without the digest
            was = inspect(n, r.ref)["Id"]
            pulls(n, r, lambda q, s=status: q.command == "HEAD" and q.send(s))
            check(inspect(n, r.ref)["Id"] != was, status)
        was = inspect(n, r.ref)["Id"]
        pulls(n, r, lambda q: False)
        check(inspect(n, r.ref)["Id"] != was, "the tag has moved")


@long
def test_odd_images_are_pulled_and_saved():
    def takes(architecture="amd64"):
        said = n.swarm("pull", r.ref)
        it = inspect(n, r.ref)
        check(it["Architecture"] == architecture, it)
        n.swarm("image", "history", r.ref)
        n.swarm("image", "save", "-o", saved, r.ref)
        n.swarm("rmi", r.ref)
        n.swarm("image", "load", "-i", saved)
        check(inspect(n, r.ref)["Id"] == it["Id"], "another image is loaded")
        return said, it

    with Node() as n, Odd() as r:
        saved = os.path.join(n.dir, "saved.tar")
        for layer in (new()[:512 + 700], new()[:512 + 701], b""):
            r.image([new(), layer])
            takes()
        r.image([b"", new()[:512 + 700]], pack=bytes)
        takes()
        for cut in (300, 512, 512 + 699):
            r.image([new()[:cut]])
            fails(n, r.ref, "damaged")
        r.image([new()], config={"Cmd": "/file", "Labels": {"a": "b\0c"}},
                history=[{"created_by": "\0"}])
        config = takes()[1]["Config"]
        check(config["Cmd"] == ["/file"], config)
        check(config["Labels"] == {"a": "b\ufffdc"}, config)

        r.index((r.image([new()], architecture="s390x"), "x86_64"))
        check("WARNING" not in n.swarm("pull", r.ref), "the index counts")
        check(inspect(n, r.ref)["Architecture"] == "amd64", "the index counts")
        r.image([new()], architecture="s390x")
        check_in("marked as for linux/s390x", takes("s390x")[0])
        old = r.image([new()], architecture="386")
        check("WARNING" not in takes("386")[0], "386 runs on amd64")
        r.index((old, "386"), (r.image([new()]), "amd64"))
        takes()
        far = r.index((r.image([new()], architecture="s390x"), "s390x"))
        near = r.index((r.index((r.image([new()]), "amd64")), "amd64"))
        r.index((far, None), (near, None))
        takes()
        r.image([new()], os="windows")
        fails(n, r.ref, "is for windows/amd64")
        chart = r.image([new()], kind="application/vnd.cncf.helm.config.v1+json")
        fails(n, r.ref, "not a container image", "helm")
        r.index((chart, None), (r.image([new()]), "amd64"))
        takes()


@long
def test_odd_registries_take_a_push():
    def push(first, **kw):
        r.files.clear()
        r.first = first
        said = n.swarm("push", r.ref, env=env, **kw)
        check(("1" in r.files) == kw.get("ok", True), said)
        return said

    def only_for_pushing(q):
        if q.url.path == "/token" and "pull%2Cpush" not in q.url.query:
            return q.send(403)
        return r.bearer(q)

    with Node() as n, names(n):
        ca, pair = mock_registry.certificates(n.dir, "registry.test")
        trust(ca, "registry.test:5443")
        with Odd(5443, "10.99.0.1", "registry.test", pair) as r:
            env = login(n, r.host)
            n.swarm("import", "-m", "a remark", "-", r.ref, stdin=new(3000000))
            check_in("a remark", n.swarm("image", "history", r.ref))
            check(inspect(n, r.ref)["Comment"] == "a remark", "no comment")
            push(only_for_pushing)
            with Background(n, "events", "--since", "10m") as events:
                events.says(f"image push {r.ref}")
            for r.location in ("v2/box/blobs/uploads/1", "1?state=a",
                               "http://registry.test/v2/box/blobs/uploads/1"):
                push(lambda q: q.command == "PATCH" and q.url.path !=
                     "/v2/box/blobs/uploads/1" and q.send(404))
            for status in (403, 405):
                push(lambda q, s=status: q.command == "HEAD" and q.send(s))
            # The token expires while the layers are sent.
            push(lambda q: r.bearer(q, "new" if len(r.files) > 2 else "old"))
            for first, part in (
                    (lambda q: q.refuse(403, "over quota"), "over quota"),
                    (lambda q: q.send(401), "access denied"),
                    (lambda q: q.command == "PATCH" and q.send(413, b"<html>"),
                     "client_max_body_size"),
                    (lambda q: q.send(200) if q.command == "HEAD" else
                     q.refuse(400, "blob unknown"), "blob unknown")):
                check_in(part, push(first, ok=False))
            # Only blobs may come without TLS, and they get no login.
            with Odd(5080, "10.99.0.1", "other.test") as store:
                store.files = r.files
                pulls(n, r, lambda q: r.bearer(q) or "/blobs/" in q.path and
                      q.send(307, Location=store.url + q.path), env=env)
                check(not any(q.auth for q in store.asked), "a token left")
                fails_with(n, r, lambda q: q.send(
                    307, Location=store.url + q.path), "plain HTTP")


@long
def test_a_proxy_of_another_kind_stops_only_what_needs_it():
    others = ",".join(f"host{i}.example" for i in range(400))
    with Node(env={"HTTPS_PROXY": "socks5://10.99.0.1:1080",
                   "NO_PROXY": others + ",registry.test"},
              args=("--insecure-registry", "registry.test:5080")) as n, \
            names(n), Odd(5080, "10.99.0.1", "registry.test") as r:
        pulls(n, r, lambda q: False)
        fails(n, "other.test:5080/box:1", "HTTPS_PROXY", "socks5", "NO_PROXY")


def like_fips(listener, to):
    """Passes a handshake on, and ends it with an alert after the key exchange."""
    with listener.accept()[0] as client, socket.create_connection(to) as server:
        server.sendall(client.recv(65536))
        hello = b""
        while not hello.endswith(b"\x0e\0\0\0"):  # ServerHelloDone
            hello += server.recv(65536)
        client.sendall(hello)
        client.recv(65536)
        client.sendall(bytes([21, 3, 3, 0, 2, 2, 40]))
        while client.recv(65536):
            pass


@long
def test_what_tls_cannot_do_is_named():
    def self_signed(*how):
        mock_registry.openssl(
            n.dir, "req", "-x509", "-nodes", "-subj", "/CN=registry.test",
            "-addext", "subjectAltName=DNS:registry.test",
            "-keyout", "key", "-out", "cert", "-newkey", *how)
        return Odd(5443, "10.99.0.1", "registry.test",
                   (f"{n.dir}/cert", f"{n.dir}/key"))

    with Node(env={"SSL_CERT_FILE": "/etc/ssl/own.pem"}) as n, names(n):
        n.init()
        with self_signed("ed25519") as r:
            fails(n, r.ref, "Ed25519")
        with self_signed("rsa:2048") as r:
            images.sh("mount", "-t", "tmpfs", "none", "/etc/ssl")
            try:
                fails(n, r.ref, "trusts no CA", "ca-certificates")
                shutil.copy(f"{n.dir}/cert", "/etc/ssl/own.pem")
                pulls(n, r, lambda q: False)
                with socket.create_server(("10.99.0.1", 5444)) as front:
                    threading.Thread(target=like_fips, daemon=True,
                                     args=(front, ("10.99.0.1", 5443))).start()
                    fails(n, "registry.test:5444/box:1", "FIPS", "reverse proxy")
            finally:
                images.sh("umount", "/etc/ssl")
        with self_signed("rsa:2048", "-sigopt", "rsa_padding_mode:pss") as r:
            fails(n, r.ref, "RSA-PSS", f"registry add --insecure {r.host}")
            n.swarm("registry", "add", "--insecure", r.host)
            pulls(n, r, lambda q: False)


class NameServer:
    """Answers by the first label of the name. 192.0.2.1 has no route."""
    ZONE = {"both": ("192.0.2.1", "::1"), "slow": ("127.0.0.1",),
            "long": ("127.0.0.1",), "deaf": ("127.0.0.1",)}

    def __init__(self, address):
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind((address, 53))
        self.tcp = socket.create_server((address, 53))
        for serve in (self.by_udp, self.by_tcp):
            threading.Thread(target=serve, daemon=True).start()

    def answer(self, query, by_udp):
        end = query.index(0, 12) + 5
        label, six = query[13:13 + query[12]].decode(), query[end - 3] == 28
        cut = by_udp and label == "long"
        found = [socket.inet_pton(socket.AF_INET6 if six else socket.AF_INET, a)
                 for a in self.ZONE.get(label, ()) if (":" in a) == six
                 and not cut]
        head = bytes([0x81 | 2 * cut, 0x80, 0, 1, 0, len(found), 0, 0, 0, 0])
        return query[:2] + head + query[12:end] + b"".join(
            b"\xc0\x0c" + query[end - 4:end] + bytes([0, 0, 0, 9, 0, len(a)]) + a
            for a in found)

    def by_udp(self):
        while True:
            query, peer = self.udp.recvfrom(512)
            if b"deaf" in query and b"\0\0\x1c\0\x01" in query:
                continue
            threading.Timer(1.2 * (b"slow" in query), self.udp.sendto,
                            (self.answer(query, True), peer)).start()

    def by_tcp(self):
        while True:
            with self.tcp.accept()[0] as c:
                data = self.answer(c.recv(514)[2:], False)
                for piece in (len(data).to_bytes(2, "big"), data):
                    c.sendall(piece)


@long
def test_names_are_found_with_odd_name_servers():
    """Nothing listens at the first server, and the second never answers."""
    with Node() as n, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.52", 53))
        NameServer("127.0.0.53")
        conf = os.path.join(n.dir, "resolv.conf")
        with open(conf, "w") as f:
            f.write("nameserver 127.0.0.51\nnameserver 127.0.0.53\n"
                    "nameserver 127.0.0.52\n")
        images.sh("mount", "--bind", conf, "/etc/resolv.conf")
        try:
            for label in NameServer.ZONE:
                fails(n, f"{label}.test:5444/box:1", "Connection refused")
            fails(n, "none.test:5444/box:1", "is not known")
        finally:
            images.sh("umount", "/etc/resolv.conf")


def test_an_index_may_have_a_wrong_size_of_its_manifest():
    with Node() as n, Odd() as r:
        for off in (-200, 200):
            image = r.image([new()])
            r.index(({**image, "size": image["size"] + off}, "amd64"))
            n.swarm("pull", r.ref)
