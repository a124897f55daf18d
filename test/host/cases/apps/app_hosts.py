"""app_hosts.py - empty Debian hosts, each of which finds the images of test/apps/build
in a registry at localhost:5000. In the tests, it takes the place of Docker Hub."""
import concurrent.futures
import ctypes
import hashlib
import http.server
import json
import os
import threading

from machine import Machine, Machines
from node import REPO
from odd_registry import Request

STORE = REPO + "/build/deps/apps"
BROKEN = "-broken"  # with this after its tag, an image crashes at its start
CLONE_NEWNET = 0x40000000


class Registry(Request):
    made = {}  # manifests and changed configurations, by their digests

    def keep(self, value):
        data = json.dumps(value).encode()
        digest = "sha256:" + hashlib.sha256(data).hexdigest()
        self.made[digest] = data
        return {"digest": digest, "size": len(data)}

    def digest_of(self, name, tag):
        with open(f"{STORE}/tags/{name}:{tag.removesuffix(BROKEN)}") as f:
            manifest = json.load(f)
        if tag.endswith(BROKEN):
            with open(f"{STORE}/blobs/{manifest['config']['digest']}") as f:
                config = json.load(f)
            config["config"]["Entrypoint"] = ["sh", "-c", "echo cannot start; exit 1"]
            manifest["config"] |= self.keep(config)
        return self.keep(manifest)["digest"]

    def send_blob(self, digest):
        with open(f"{STORE}/blobs/{digest}", "rb") as f:
            self.send_response(200)
            self.send_header("Content-Length", os.fstat(f.fileno()).st_size)
            self.end_headers()
            if self.command != "HEAD":
                self.connection.sendfile(f)

    def do_GET(self):
        if self.path == "/v2/":
            return self.send(200)
        name, _, reference = self.path.split("/")[-3:]
        try:
            digest = reference if ":" in reference else self.digest_of(name, reference)
            if digest not in self.made:
                return self.send_blob(digest)
        except FileNotFoundError:
            return self.refuse(404, "manifest unknown: run test/apps/build")
        return self.send(200, self.made[digest], Docker_Content_Digest=digest,
                         Content_Type="application/vnd.oci.image.manifest.v1+json")

    do_HEAD = do_GET


class AppHost(Machine):
    registry = None

    def listen(self):
        """Moves the calling thread to the host's network."""
        with open(f"/proc/{self.inner}/ns/net") as namespace:
            if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                raise OSError(f"cannot enter the network of {self}")
        return http.server.ThreadingHTTPServer(("127.0.0.1", 5000), Registry)

    def start(self, wait=True):
        if self.holder and not self.registry:
            with concurrent.futures.ThreadPoolExecutor(1) as thread:
                self.registry = thread.submit(self.listen).result()
            threading.Thread(target=self.registry.serve_forever, daemon=True).start()
        return super().start(wait)

    def power_off(self):
        super().power_off()
        if self.registry:
            self.registry.shutdown()
            self.registry.server_close()
            self.registry = None


class AppHosts(Machines):
    host_type = AppHost
