"""Images pulled from registries: Debian's docker-registry, and a mock that
behaves badly. All listen in the test's own network namespace."""
import concurrent.futures
import contextlib
import email.utils
import gzip
import io
import json
import os
import re
import subprocess
import tarfile
import threading
import time

import images
import mock_registry
import registry
from mock_registry import MANIFEST, Mock, descriptor
from node import (SWARM, Background, Node, Skipped, Unix, check, check_in, long,
                  processes, wait_for)

CONFIG = "application/vnd.oci.image.config.v1+json"
LIST = ("image", "ls", "--digests", "--format",
        "{{.ID}} {{.Repository}}:{{.Tag}} {{.Digest}}")


def login(n, host):
    """Writes what "docker login" does. Returns the environment that uses it."""
    auth = mock_registry.BASIC.split()[1]
    with open(os.path.join(n.dir, "config.json"), "w") as f:
        json.dump({"auths": {host: {"auth": auth}}}, f)
    return {"DOCKER_CONFIG": n.dir}


def fails(n, ref, *parts, **kw):
    """The pull fails with one sentence, and changes nothing."""
    before = n.swarm(*LIST)
    said = n.swarm("image", "pull", ref, ok=False, **kw)
    for part in parts:
        check_in(part, said)
    check(n.swarm(*LIST) == before, "the images changed")
    wait_for("nothing is left in tmp", lambda: not os.listdir(
        os.path.join(n.root, "images", "tmp")))


def test_a_service_runs_an_image_of_debians_registry():
    """Pulls with a password, over plain HTTP on loopback; docker pull works as
    well; an image that is there is up to date."""
    with Node() as n:
        n.init()
        with mock_registry.Real(n.dir) as r:
            digest = r.push_layout("lib/busybox", images.busybox(n.dir))
            ref = f"{r.host}/lib/busybox"
            fails(n, ref, "cannot pull", r.host, "swarm login")
            env = login(n, r.host)
            said = n.swarm("image", "pull", ref, env=env)
            for part in ("Pulling from lib/busybox", "Pull complete",
                         f"Digest: {digest}", "Downloaded newer image",
                         f"{ref}:latest"):
                check_in(part, said)
            check_in(f"{ref}:latest {digest}", n.swarm(*LIST))
            said = n.docker("pull", ref, env=env)
            check_in("Already exists", said)
            check_in("Image is up to date", said)
            fails(n, f"{ref}:nope", "no such image", env=env)
            said = n.docker("pull", f"{ref}@{digest}", env=env)
            check_in(digest, said)
            n.create("--name", "box", "--stop-grace-period", "1s", ref,
                     "sleep", "1000")
            log = n.log()
            check(mock_registry.BASIC.split()[1] not in log, "in the log")


def test_tokens_and_redirects():
    """The token server gets the password, the registry the token, and the
    storage host neither."""
    image = registry.Image()
    with Node() as n, Mock() as m, Mock(port=5002) as store:
        n.init()
        m.add("1", image)
        store.blobs = m.blobs
        m.auth, m.redirect = "Bearer", f"http://{store.host}"
        ref = f"{m.host}/box:1"
        fails(n, ref, "no login was sent")
        n.swarm("pull", ref, env=login(n, f"https://{m.host}/v2/"))
        check(len(store.asked) == 2, store.asked)
        for path, headers in store.asked:
            check("Authorization" not in headers, (path, headers))
        check(any("a=b&service=my%20reg&scope=repository%3Abox%3Apull" in path
                  for path, _ in m.asked), m.asked)


def test_a_registry_may_want_more():
    """A new token in the middle of a pull, several scopes, and time. What a
    storage host refuses is not blamed on the login."""
    image = registry.Image()
    with Node() as n, Mock() as m, Mock(port=5002) as store:
        n.init()
        m.add("1", image)
        m.auth, env = "Bearer", login(n, m.host)
        m.scope = "repository:box:pull repository:base:pull"
        ref, base = f"{m.host}/box:1", "/v2/box/"
        m.token_uses = 2  # then it has expired
        n.swarm("pull", ref, env=env)
        tokens = [p for p, _ in m.asked if p.startswith("/token")]
        check(len(tokens) == 2 and tokens[0].endswith(
            "scope=repository%3Abox%3Apull&scope=repository%3Abase%3Apull"),
            tokens)
        n.swarm("rmi", ref)
        m.auth = None
        soon = email.utils.formatdate(time.time() + 2, usegmt=True)
        for wait in "1", soon:
            m.once = {f"{base}manifests/1": (429, {"Retry_After": wait}, b"")}
            n.swarm("pull", ref)
            check(not m.once, "it was not asked")
        later = email.utils.formatdate(time.time() + 7170, usegmt=True)
        m.answers = {f"{base}manifests/1": (429, {"Retry_After": later}, b"")}
        fails(n, ref, "in 1h59m")
        m.answers = {}
        n.swarm("rmi", ref)
        m.redirect = f"http://{store.host}"
        store.answers = {"*": (401, {"WWW_Authenticate": "Basic"}, b"")}
        fails(n, ref, "redirects to 127.0.0.1, which responded with status 401")


def test_layers_may_be_packed_in_three_ways():
    """The names have a port, a digest and an IPv6 address."""
    image = registry.Image()
    kind = "application/vnd.oci.image.layer.v1.tar"
    done = subprocess.run(["zstd", "-c"], input=image.layer, check=True,
                          capture_output=True)
    with Node() as n, Mock(address="::1") as m:
        n.init()
        for blob, how in ((image.layer, ""), (image.blob, "+gzip"),
                          (done.stdout, "+zstd")):
            parts = {"schemaVersion": 2, "mediaType": MANIFEST,
                     "config": descriptor(image.config, CONFIG),
                     "layers": [descriptor(blob, kind + how)]}
            image.blob, image.manifest = blob, json.dumps(parts).encode()
            digest = m.add("1", image)
            ref = f"[::1]:5000/box:1@{digest}"
            n.swarm("pull", ref)
            m.asked.clear()
            n.create("--name", "a", "--stop-grace-period", "1s", ref)
            n.swarm("service", "rm", "a")
            wait_for("no task is left", lambda: not n.tasks())
            n.swarm("rmi", "--force", f"[::1]:5000/box@{digest}")


@long
def test_a_task_pulls_its_image():
    """It is preparing meanwhile. An image that was removed is pulled again,
    the one that the service was pinned to."""
    image, other = registry.Image(), registry.Image("2")
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", image)
        m.add("2", other)
        gate = threading.Event()
        serve = m.blob
        m.blob = lambda h, digest: gate.wait(60) and serve(h, digest)
        ref = f"{m.host}/box:1"
        n.create("--name", "a", "--replicas", "2", "--stop-grace-period", "1s",
                 ref, wait=False)
        wait_for("the tasks are preparing", lambda: [
            t["Status"]["State"] for t in n.tasks("a")] == ["preparing"] * 2)
        wait_for("they say why", lambda: f"pulling {ref}" in n.swarm(
            "service", "ps", "--no-trunc", "a"))
        n.create("--name", "gone", f"{m.host}/box:2", wait=False)
        wait_for("it is preparing", lambda: [
            t for t in n.tasks("gone") if t["Status"]["State"] == "preparing"])
        n.kill()  # the next daemon begins again
        n.start()
        n.swarm("service", "rm", "gone")
        wait_for("it is gone", lambda: len(n.tasks()) == 2)
        gate.set()
        n.wait_running("a")
        n.create("--name", "b", "--stop-grace-period", "1s", ref)  # pinned
        n.swarm("service", "rm", "a")
        n.swarm("service", "scale", "--detach", "b=0")
        wait_for("no task is left", lambda: not n.tasks())
        n.swarm("rmi", "--force", ref)
        n.swarm("service", "scale", "--detach", "b=1")
        n.wait_running("b")
        n.create("--name", "no", "--restart-condition", "none",
                 f"{m.host}/box:no", wait=False)
        wait_for("the task is rejected", lambda: [
            t for t in n.tasks("no") if t["Status"]["State"] == "rejected"])
        said = n.swarm("service", "ps", "--no-trunc", "no")
        check_in("No such image", said)
        check_in("check its name and tag", said)


@long
def test_an_image_that_a_service_pulled_is_listed_with_its_tag():
    """The task pulls by digest, because the service is pinned."""
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", registry.Image())
        ref = f"{m.host}/box:1"
        n.create("--name", "a", "--stop-grace-period", "1s", ref)
        check_in(f"{ref} sha256:", n.swarm(*LIST))
        n.kill()
        n.start()
        check_in(f"{ref} sha256:", n.swarm(*LIST))
        n.swarm("service", "rm", "a")
        wait_for("no task is left", lambda: not n.tasks())
        n.swarm("rmi", "--force", ref)
        check("/box" not in n.swarm(*LIST), "the image is still listed")


def test_a_task_says_how_far_its_pull_is():
    """In service ps, inspect, and to whoever waits for the service."""
    image = registry.Image()
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", image)
        gate = threading.Event()

        def half(h, digest):
            data = m.blobs[digest]
            h.send_response(200)
            h.send_header("Content-Length", str(len(data)))
            h.end_headers()
            h.wfile.write(data[:len(data) // 2])
            check(data == image.config or gate.wait(60), "it waits forever")
            h.wfile.write(data[len(data) // 2:])
        m.blob = half
        size = -(-len(image.blob) // 1000000)
        far = re.compile(rf"pulling \d+ of {size} MB")
        with Background(n, "service", "create", "--stop-grace-period", "1s",
                        "--name", "a", f"{m.host}/box:1") as create:
            # The command polls, so the pull must wait until it has looked.
            wait_for("it says how much", lambda: far.search(create.text()))
            check(far.fullmatch(n.tasks()[0]["Status"]["Err"]), n.tasks())
            check(far.search(n.swarm("service", "ps", "--no-trunc", "a")), "ps")
            gate.set()
            wait_for("the command ends", create.has_ended)
            check(create.process.returncode == 0, create.text())
        check("Err" not in n.tasks("a")[0]["Status"], n.tasks("a"))


def test_a_cut_connection_goes_on_where_it_stopped():
    image = registry.Image()
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", image)
        m.cut = len(image.blob) // 3
        n.swarm("pull", f"{m.host}/box:1")
        check(sum("Range" in h for _, h in m.asked) >= 2, m.asked)
        n.swarm("rmi", f"{m.host}/box:1")
        m.ranges, m.cut = False, 1000  # a server that begins at the start
        n.swarm("pull", f"{m.host}/box:1")


def test_the_platform_is_chosen():
    image = registry.Image()
    kind = json.loads(image.manifest)["mediaType"]
    here = json.loads(image.config)["architecture"]
    other = {"architecture": "s390x", "os": "linux"}
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", image)
        proof = {"architecture": "unknown", "os": "unknown"}
        rows = [descriptor(b"{}", MANIFEST, platform=proof),
                descriptor(b"{ }", MANIFEST, platform=other),
                descriptor(image.manifest, kind, platform={
                    "architecture": here, "os": "linux"})]
        digest = m.add_manifest("all", mock_registry.index(rows))
        m.add_manifest("other", mock_registry.index(rows[:2]))
        n.swarm("pull", f"{m.host}/box:all")
        check_in(f"box:all {digest}", n.swarm(*LIST))
        n.swarm("rmi", f"{m.host}/box:all")
        n.swarm("pull", f"{m.host}/box@{digest}")
        names = [i["RepoTags"] for i in n.ask("GET", "/images/json").json()
                 if f"{m.host}/box@{digest}" in i["RepoDigests"]]
        check(names == [[]], names)
        fails(n, f"{m.host}/box:other", "not available for linux/", "linux/s390x")


def endless(h, digest):
    """Sends one chunk after the other until the client has had enough."""
    h.send_response(200)
    h.send_header("Transfer-Encoding", "chunked")
    h.end_headers()
    while True:
        h.wfile.write(b"10000\r\n" + bytes(0x10000) + b"\r\n")


def small(text):
    """An image with one small file."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as tar:
        registry.add(tar, "x", text.encode())
    image = registry.Image()
    image.blob = gzip.compress(layer.getvalue(), mtime=0)
    config = json.loads(image.config)
    config["rootfs"]["diff_ids"] = [registry.digest(layer.getvalue())]
    image.config = json.dumps(config).encode()
    image.manifest = json.dumps({
        "schemaVersion": 2, "config": descriptor(image.config, CONFIG),
        "layers": [descriptor(image.blob, mock_registry.LAYER)]}).encode()
    return image


def cut_everywhere(n, lane):
    """Pulls an image, cut at a tenth of all places. Returns how often that
    failed though the cut was for good, and how often not."""
    counts = [0, 0]
    with Mock(port=5100 + lane) as m:
        m.add("1", small(f"lane {lane}"))
        ref = f"{m.host}/box:1"
        n.swarm("pull", ref)
        size = m.sent
        check(1000 < size < 5000, size)
        for at in range(10 * lane, size, 100):
            n.swarm("rmi", ref)
            m.sent, m.cut_at, m.for_good = 0, at, at % 700 == 350
            said = n.swarm("pull", ref, ok=None)
            m.cut_at = None
            whole = ref in n.swarm(*LIST)
            counts[whole] += 1
            if not whole:
                check(m.for_good, f"cut once at {at}: {said}")
                check_in("cannot pull", said)
                n.swarm("pull", ref)
    return counts


@long
def test_a_pull_is_whole_or_fails_wherever_it_is_cut():
    """At every tenth byte: once, and the rest comes; or for good, and a
    sentence says so."""
    with Node() as n, concurrent.futures.ThreadPoolExecutor(10) as pool:
        n.init()
        counts = list(pool.map(lambda i: cut_everywhere(n, i), range(10)))
        failed, whole = (sum(c) for c in zip(*counts))
        check(0 < failed < whole, counts)


@long
def test_registries_that_lie():
    """Nothing that differs from its digest or size gets into the store."""
    image = registry.Image()
    blob, config = (registry.digest(d) for d in (image.blob, image.config))
    with Node() as n, Mock() as m:
        n.init()
        manifest = m.add("1", image)
        ref, base = f"{m.host}/box:1", "/v2/box/"
        # Nobody asks this address, which is the test's own.
        images.sh("ip", "address", "replace", "10.99.1.1/32", "dev", "lo")
        far = "http://10.99.1.1:5087"
        both = json.loads(image.manifest)
        both["manifests"] = [descriptor(image.manifest, MANIFEST)]
        as_index = {**json.loads(image.manifest),
                    "mediaType": mock_registry.INDEX}
        bomb = subprocess.run(
            ["sh", "-c", "head -c 1100M /dev/zero | zstd"], check=True,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout
        bomb_of = {**json.loads(image.manifest),
                   "layers": [descriptor(bomb, mock_registry.LAYER)]}
        m.blobs[registry.digest(bomb)] = bomb
        flipped = bytes([image.blob[0]]) + b"?" + image.blob[2:]
        html = b"<html>Log in to the network first</html>"
        html_url = f"http://{m.host}/html"
        rows = [
            (f"blobs/{blob}", (200, {}, flipped), "other data"),
            (f"blobs/{blob}", (200, {}, image.blob + b"x"), "more than its"),
            (f"blobs/{blob}", (200, {}, image.blob[:-1]), "only"),
            (f"blobs/{blob}", (404, {}, b""), "no such layer"),
            ("manifests/1", (302, {"Location": far}, b""), "plain HTTP"),
            (f"blobs/{blob}", (302, {"Location": f"{base}blobs/{blob}"}, b""),
             "redirects more than"),
            (f"blobs/{config}", (200, {}, html), "other data"),
            ("manifests/1", (200, {}, html), "not a manifest"),
            ("manifests/1", (200, {}, b" " * 5000000), "longer than"),
            ("manifests/1", (200, {}, json.dumps(both).encode()), "both an image and an index"),
            ("manifests/1", (200, {}, json.dumps(as_index).encode()),
             "both an image and an index"),
            ("manifests/1", (200, {}, json.dumps(bomb_of).encode()), "times"),
            ("manifests/1", (401, {"WWW_Authenticate":
                                   f'Bearer realm="{far}/token"'}, b""),
             "does not use HTTPS"),
            ("manifests/1", (401, {"WWW_Authenticate":
                                   f'Bearer realm="{html_url}"'}, b""),
             "no token"),
            ("manifests/1", (429, {"Retry_After": "77"}, b""), "in 1m17s"),
            ("manifests/1", (400, {}, b'{"errors":[{"message":"no\\u001b"}]}'),
             'status 400 (it says "no?")'),
        ]
        with Mock(address="10.99.1.1", port=5087) as trap:
            for path, answer, part in rows:
                m.answers = {base + path: answer, "/html": (200, {}, html)}
                fails(n, ref, part)
            check(not trap.asked, trap.asked)
        m.answers = {}
        serve, m.blob = m.blob, endless
        fails(n, ref, "longer than")
        m.blob = lambda h, d: (endless if d == blob else serve)(h, d)
        fails(n, ref, "more than its")
        m.blob = serve
        m.answers = {f"{base}manifests/{manifest}": (200, {}, b"{}")}
        fails(n, f"{m.host}/box@{manifest}", "other data")
        a = n.ask("POST", f"/images/create?fromImage={m.host}/box&tag=no")
        check(a.status == 404 and "no such image" in a.json()["message"],
              (a.status, a.body))
        a = n.ask("POST", "/images/create")
        check(a.status == 400, (a.status, a.body))
        m.answers = {}
        n.swarm("pull", ref)


def test_a_pull_ends_with_its_client():
    """A registry that sends nothing does not hold the processes."""
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", registry.Image())
        gate = threading.Event()
        m.blob = lambda h, digest: gate.wait(60)
        http = Unix(n.sock)
        http.request("POST", f"/images/create?fromImage={m.host}/box&tag=1")
        wait_for("the pull waits for a blob",
                 lambda: any("/blobs/" in path for path, _ in m.asked))
        http.close()
        wait_for("the loader is gone", lambda: not loaders(n))
        gate.set()


def loaders(n):
    return [p for p in processes(n.root) if p != n.process.pid]


def trust(ca, host):
    """Sets a registry's CA, in this test's own mount namespace."""
    where = f"/etc/docker/certs.d/{host}"
    if not os.path.ismount("/etc/docker"):
        if not os.path.isdir("/etc/docker"):
            raise Skipped("programs", "/etc/docker does not exist")
        images.sh("mount", "-t", "tmpfs", "none", "/etc/docker")
    os.makedirs(where, exist_ok=True)
    with open(ca, "rb") as f, open(f"{where}/ca.crt", "wb") as to:
        to.write(f.read())


@contextlib.contextmanager
def names(n):
    """registry.test and other.test are 10.99.0.1, in this test's namespaces."""
    images.sh("ip", "address", "replace", "10.99.0.1/32", "dev", "lo")
    hosts = os.path.join(n.dir, "hosts")
    with open(hosts, "w") as f:
        f.write("127.0.0.1 localhost\n"
                "10.99.0.1 registry.test other.test registry-1.docker.io\n")
    images.sh("mount", "--bind", hosts, "/etc/hosts")
    try:
        yield
    finally:
        images.sh("umount", "/etc/hosts")


def test_https_needs_a_certificate_for_the_name():
    image = registry.Image()
    with Node() as n:
        n.init()
        ca, pair = mock_registry.certificates(n.dir, "registry.test")
        with names(n):
            with Mock(address="10.99.0.1", port=5443, tls=pair) as m, \
                    Mock(address="10.99.0.1", port=5080) as plain:
                m.add("1", image)
                plain.add("1", image)
                fails(n, "registry.test:5443/box:1", "certificate",
                      "/etc/docker/certs.d")
                trust(ca, "registry.test:5443")
                trust(ca, "other.test:5443")
                n.swarm("pull", "registry.test:5443/box:1")
                fails(n, "other.test:5443/box:1", "is not valid for")
                fails(n, "registry.test:5080/box:1", "not speak TLS")
                fails(n, "registry.test:5444/box:1", "Connection refused")
                trust(ca, "10.99.0.1:5443")
                fails(n, "10.99.0.1:5443/box:1", "is not valid for")
                check(not plain.asked, "plain HTTP to another host")
            ca, pair = mock_registry.certificates(n.dir, "10.99.0.1")
            trust(ca, "10.99.0.1:5441")
            with Mock(address="10.99.0.1", port=5441, tls=pair) as m:
                m.add("1", image)
                n.swarm("pull", "10.99.0.1:5441/box:1")
            new = Mock(address="10.99.0.1", port=5443, tls=pair)
            new.only_tls13 = True
            with new:
                fails(n, "registry.test:5443/box:1", "only TLS 1.3")


@long
def test_a_registry_gets_the_client_certificate():
    """RSA and EC. A host that it redirects to does not."""
    host = "registry.test:5444"
    with Node() as n, names(n):
        n.init()
        ca, pair = mock_registry.certificates(n.dir, "registry.test")
        trust(ca, host)
        m = Mock(address="10.99.0.1", port=5444, tls=pair)
        m.add("1", registry.Image())
        m.clients = ca
        with m:
            fails(n, f"{host}/box:1", "client.cert")
            for name, *key in (("rsa", "genrsa"), ("ec", "ecparam", "-genkey",
                                                   "-name", "secp384r1")):
                mock_registry.client_certificate(
                    n.dir, f"/etc/docker/certs.d/{host}", name, *key)
                n.swarm("pull", f"{host}/box:1")
                n.swarm("rmi", f"{host}/box:1")
            check(m.shown == {"rsa", "ec"}, m.shown)
            store = Mock(address="10.99.0.1", port=5445, tls=pair)
            store.clients, m.redirect = ca, "https://registry.test:5445"
            with store:
                fails(n, f"{host}/box:1", "client")
            check(not store.shown, store.shown)


@long
def test_https_goes_through_the_proxy():
    """Only the proxy knows the registry's name. The password reaches neither
    the log nor an error."""
    user = f"{mock_registry.USER}:{mock_registry.PASSWORD.replace(':', '%3A')}"
    with Node(env={"https_proxy": f"http://{user}@10.99.0.1:3128",
                   "NO_PROXY": "10.0.0.0/8,registry.test:5447"}) as n:
        with names(n), mock_registry.Proxy() as proxy:
            n.init()
            ca, pair = mock_registry.certificates(n.dir, "behind.test")
            trust(ca, "behind.test:5446")
            m = Mock(address="10.99.0.1", port=5446, tls=pair)
            m.add("1", registry.Image())
            with m:
                n.swarm("pull", "behind.test:5446/box:1")
                check(set(proxy.asked) == {("CONNECT", "behind.test:5446")},
                      proxy.asked)
                proxy.asked.clear()
                fails(n, "registry.test:5447/box:1", "Connection refused")
                check(not proxy.asked, proxy.asked)
                n.kill()
                n.env["https_proxy"] = "http://ann:wrong@10.99.0.1:3128"
                n.start()
                fails(n, "behind.test:5446/box:1",
                      "the proxy 10.99.0.1 port 3128", "user name and password")
        said = n.docker("info") + n.log()
        check_in("http://xxxxx:xxxxx@10.99.0.1:3128", said)
        check("secret" not in said and "wrong" not in said, said)


def test_plain_http_goes_through_the_proxy():
    user = f"{mock_registry.USER}:{mock_registry.PASSWORD.replace(':', '%3A')}"
    with Node(env={"HTTP_PROXY": f"{user}@10.99.0.1:3128"},
              args=["--insecure-registry", "behind.test:5089"]) as n:
        with names(n), mock_registry.Proxy() as proxy:
            n.init()
            with Mock(address="10.99.0.1", port=5089) as m:
                m.add("1", registry.Image())
                n.swarm("pull", "behind.test:5089/box:1")
                check(("GET", "http://behind.test:5089/v2/box/manifests/1") in
                      proxy.asked, proxy.asked)
                check(not any("Proxy-Authorization" in headers
                              for _, headers in m.asked), m.asked)


@long
def test_mirrors_of_docker_hub_are_asked_first():
    """They get no password. One that fails, or lies, leads on to the next host,
    and at last to Docker Hub. Registries have no mirrors."""
    image = registry.Image()
    with Node(args=["--registry-mirror", "http://10.99.0.1:5081",
                    "--registry-mirror", "http://10.99.0.1:5082"]) as n:
        with names(n):
            n.init()
            ca, pair = mock_registry.certificates(n.dir, "registry-1.docker.io")
            trust(ca, "docker.io")
            hub, one, two = (Mock("library/box", "10.99.0.1", *more) for more in
                             ((443, pair), (5081,), (5082,)))
            for m in hub, one, two:
                m.add("1", image)
            env = login(n, "https://index.docker.io/v1/")
            blob = registry.digest(image.blob)
            base = "/v2/library/box/"
            hub.auth = "Basic"
            for answers, asked in (
                    (({}, {}), "one"),
                    (({f"{base}manifests/1": (404, {}, b"")}, {}), "two"),
                    (({f"{base}manifests/1": (200, {}, b"<html>")}, {}), "two"),
                    (({f"{base}blobs/{blob}": (500, {}, b"")}, {}), "two"),
                    (({f"{base}blobs/{blob}": (200, {}, image.blob[:99])}, {}),
                     "two"),
                    (({"*": (503, {}, b"")}, {"*": (429, {}, b"")}), "hub")):
                with hub, one, two:
                    one.answers, two.answers = answers
                    for m in hub, one, two:
                        m.asked.clear()
                    n.swarm("pull", "box:1", env=env)
                last = {"one": one, "two": two, "hub": hub}[asked]
                check(any(blob in path for path, _ in last.asked), last.asked)
                check(hub.asked == [] or last is hub, hub.asked)
                check(not any("Authorization" in headers for m in (one, two)
                              for _, headers in m.asked), "a password")
                n.swarm("rmi", "box:1")
            with hub, one:
                wrong = image.blob[:-1] + b"?"
                one.answers = {f"{base}blobs/{blob}": (200, {}, wrong)}
                fails(n, "box:1", "the mirror 10.99.0.1:5081", "other data")
            with hub:  # no mirror is there
                n.swarm("pull", "box:1", env=env)
            with one, Mock(address="10.99.0.1", port=5083) as other:
                one.asked.clear()
                fails(n, f"{other.host}/box:1", "")
                check(not one.asked, one.asked)


@long
def test_listed_registries_need_no_certificate():
    """Plain HTTP, or HTTPS with any certificate. Others are refused, also as
    the target of a redirect."""
    image = registry.Image()
    args = ["--insecure-registry", "registry.test:5084",
            "--insecure-registry", "10.99.0.0/30"]
    with Node(args=args) as n, names(n):
        n.init()
        images.sh("ip", "address", "replace", "10.99.1.1/32", "dev", "lo")
        _, pair = mock_registry.certificates(n.dir, "nobody.test")
        with Mock(address="10.99.0.1", port=5084) as plain, \
                Mock(address="10.99.0.1", port=5085, tls=pair) as tls, \
                Mock(address="10.99.1.1", port=5086) as far:
            for m in plain, tls, far:
                m.add("1", image)
            for ref in ("registry.test:5084", "other.test:5085",
                        "10.99.0.1:5084", "10.99.0.1:5085"):
                n.swarm("pull", f"{ref}/box:1")
                n.swarm("rmi", f"{ref}/box:1")
            fails(n, "10.99.1.1:5086/box:1", "TLS")
            plain.answers = {"/v2/box/manifests/1": (
                307, {"Location": f"http://{far.host}/"}, b"")}
            fails(n, "registry.test:5084/box:1", "plain HTTP on 10.99.1.1")
            check(not far.asked, far.asked)
        said = n.docker("info")
        for part in "registry.test:5084", "10.99.0.0/30", "127.0.0.0/8":
            check_in(part, said)
        for wrong in ("--insecure-registry", "http://x/"), \
                ("--registry-mirror", "x"), ("--registry-mirror", "http://x/y"):
            done = subprocess.run([SWARM, "daemon", "--root", n.root + "2",
                                   "--run", n.run + "2", *wrong], check=False,
                                  capture_output=True, timeout=60)
            check(done.returncode == 1 and wrong[0].encode() in done.stderr,
                  done)
