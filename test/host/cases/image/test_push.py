"""Images pushed to registries, by swarm's command and by Docker's client."""
import http.server
import json
import os
import re
import subprocess
import threading
import urllib.parse

import archives
import images
import mock_registry
from archives import member, tar
from dockerd import Dockerd
from node import Node, check, check_in
from test_pull import login


def manifest(r, name, tag):
    """Returns the digest and the manifest that the registry has."""
    status, headers, body = r.fetch(
        f"/v2/{name}/manifests/{tag}",
        Accept="application/vnd.oci.image.manifest.v1+json, "
        "application/vnd.docker.distribution.manifest.v2+json")
    check(status == 200, (name, tag, status))
    return headers["Docker-Content-Digest"], json.loads(body)


def id_of(n, name):
    return n.swarm("image", "inspect", "--format", "{{.Id}}", name).strip()


def test_a_pushed_image_can_be_pulled():
    """Layers are compressed, sent once, and then mounted for other repositories
    of the same registry. A pulled image keeps its digest."""
    layers = [archives.shell(), tar([member("f", b"1" * 5000000)])]
    with Node() as n, Node() as other, mock_registry.Real(n.dir) as r:
        n.swarm("image", "load", stdin=archives.new_save(["app:1"], layers))
        ref = f"{r.host}/team/app"
        n.swarm("image", "tag", "app:1", ref + ":1")
        check_in("swarm login", n.swarm("image", "push", ref + ":1", ok=False))
        env = login(n, r.host)
        said = n.swarm("image", "push", ref + ":1", env=env)
        check_in(f"The push refers to repository [{ref}]", said)
        check(said.count(": Pushed\n") == 2, said)
        digest, m = manifest(r, "team/app", 1)
        check_in(f"1: digest: {digest} size: ", said)
        check(all(l["mediaType"].endswith("+gzip") for l in m["layers"]), m)
        check(m["layers"][1]["size"] < 50000, "the layer is not compressed")

        other.swarm("image", "pull", ref + ":1", env=env)
        check(id_of(other, ref + ":1") == id_of(n, "app:1"), "another image")

        said = n.docker("push", ref + ":1", env=env)
        check(said.count(": Layer already exists\n") == 2, said)
        check_in(f"1: digest: {digest} size: ", said)

        # of another node, which knows them from its pull
        other.swarm("image", "tag", ref + ":1", r.host + "/b:2")
        said = other.swarm("image", "push", r.host + "/b:2", env=env)
        check(said.count(": Mounted from team/app\n") == 2, said)
        check(manifest(r, "b", 2)[0] == digest, "the digest changed")

        n.swarm("image", "tag", ref + ":1", ref)
        said = n.swarm("image", "push", "-a", ref, env=env)
        for tag in ("1", "latest"):
            check_in(f"{tag}: digest: {digest}", said)
        check_in("Using default tag: latest",
                 n.swarm("push", ref, env=env))
        check(n.swarm("push", "-q", ref, env=env) == ref + ":latest\n", "-q")
        check_in("An image does not exist locally with the tag: "
                 f"{r.host}/nope", n.docker("push", r.host + "/nope",
                                            env=env, ok=False))


def test_pushing_looks_like_dockers():
    """The lines of "docker push" are those of dockerd."""
    with Node() as n, Dockerd(classic=True) as d, mock_registry.Real(n.dir) as r:
        env = login(n, r.host)
        theirs = ["docker", "-H", "unix://" + d.sock]
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        data = subprocess.run(["docker", "-H", "unix://" + n.sock, "save",
                               "busybox"], check=True,
                              capture_output=True).stdout
        n.command([*theirs, "load"], stdin=data)
        said = []
        for name, docker in (("a", lambda *a: n.command([*theirs, *a],
                                                        env=env)),
                             ("b", lambda *a: n.docker(*a, env=env))):
            ref = f"{r.host}/{name}"
            docker("tag", "busybox", ref)
            once = docker("push", ref)
            again = docker("push", ref)
            said.append([re.sub(r"sha256:\w+ size: \d+", "DIGEST",
                                t.replace(ref, "REF")) for t in (once, again)])
        check(said[0] == said[1], said)


class Tokens:
    """A registry with a token server, in front of another registry. A token is
    for some actions, and is valid for a few requests."""

    def __init__(self, real, port=5002, uses=3):
        self.host, self.uses, self.tokens = f"127.0.0.1:{port}", uses, {}
        self.scopes, front = [], self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def token(self):
                query = urllib.parse.parse_qs(
                    urllib.parse.urlsplit(self.path).query)
                name = f"t{len(front.tokens)}"
                front.scopes += query["scope"]
                front.tokens[name] = [front.uses, " ".join(query["scope"])]
                self.answer(200, {}, json.dumps({"token": name}).encode())

            def answer(self, status, headers, body=b""):
                self.send_response(status)
                for key, value in headers.items():
                    self.send_header(key, value)
                if "Content-Length" not in headers:
                    self.send_header("Content-Length", str(len(body)))
                self.send_header("Connection", "close")
                self.end_headers()
                if self.command != "HEAD":
                    self.wfile.write(body)
                self.close_connection = True

            def may(self, action):
                name = self.headers.get("Authorization", "").rpartition(" ")[2]
                token = front.tokens.get(name, [0, ""])
                if token[0] == 0 or action not in token[1]:
                    return False
                token[0] -= 1
                return True

            def body(self):
                if self.headers.get("Transfer-Encoding") != "chunked":
                    return self.rfile.read(
                        int(self.headers.get("Content-Length", 0)))
                data = b""
                while size := int(self.rfile.readline(), 16):
                    data += self.rfile.read(size)
                    self.rfile.readline()
                self.rfile.readline()
                return data

            def handle_any(self):
                if self.path.startswith("/token"):
                    return self.token()
                reads = self.command in ("GET", "HEAD")
                name = re.match(r"/v2/(.*?)/(blobs|manifests)/", self.path)
                if name and not self.may("pull" if reads else "push"):
                    scope = f"repository:{name[1]}:pull" + ",push" * (not reads)
                    # it hangs up without reading the body
                    return self.answer(401, {"WWW-Authenticate":
                        f'Bearer realm="http://{front.host}/token",'
                        f'service="s",scope="{scope}"'})
                type_ = self.headers.get("Content-Type",
                                         "application/octet-stream")
                status, headers, body = real.fetch(
                    self.path, self.command, self.body(),
                    **{"Content-Type": type_})
                headers = {k: v.replace(real.host, front.host)
                           for k, v in headers.items() if k in (
                               "Location", "Docker-Content-Digest",
                               "Content-Type", "Content-Length")}
                self.answer(status, headers, body)

            do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = handle_any

            def log_message(self, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port),
                                                      Handler)

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever,
                         daemon=True).start()
        return self

    def __exit__(self, *unused):
        self.server.shutdown()
        self.server.server_close()


def test_tokens_expire_during_a_push():
    """The push asks for a token that allows it, again when it expires, and sends
    a layer again that was refused."""
    layers = [archives.shell(), tar([member("f", os.urandom(3000000))])]
    with Node() as n, mock_registry.Real(n.dir) as r, Tokens(r) as front:
        n.swarm("image", "load", stdin=archives.new_save(["app:1"], layers))
        ref = front.host + "/app:1"
        n.swarm("image", "tag", "app:1", ref)
        said = n.swarm("image", "push", ref)
        check(said.count(": Pushed\n") == 2, said)
        check("repository:app:pull,push" in front.scopes, front.scopes)
        check(len(front.tokens) > 2, "no token expired")
        check_in(manifest(r, "app", 1)[0], said)


def test_a_registry_that_names_no_place_for_an_upload():
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_HEAD(self):
            self.send_response(404)
            self.end_headers()

        def do_GET(self):
            self.send_response(200)
            self.end_headers()

        def do_POST(self):
            self.send_response(202)
            self.end_headers()

        def log_message(self, *args):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 5000), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        with Node() as n:
            n.swarm("image", "load", stdin=archives.old_save(
                [(["127.0.0.1:5000/box:1"], [archives.shell()])]))
            check_in("its response has no Location",
                     n.swarm("image", "push", "127.0.0.1:5000/box:1", ok=False))
    finally:
        server.shutdown()
        server.server_close()
