"""Images of Debian's own packages: made by umoci, copied by skopeo into
docker-registry, which has TLS and a token server, and pulled by services."""
import os
import shutil
import subprocess

import images
import mock_registry
from mock_registry import PASSWORD, USER
from node import Node, Skipped, check, check_in, long, wait_for
from test_pull import names, trust
from token_server import Tokens

HOST = "registry.test:5448"


def ask(*argv):
    """Returns what a client says, or "" while the server is not ready."""
    done = subprocess.run(argv, check=False, capture_output=True, timeout=60)
    return done.stdout.decode().strip() if done.returncode == 0 else ""


def push(layout, ca):
    name = f"{HOST}/lib/{os.path.basename(layout)}"
    done = subprocess.run(
        ["skopeo", "--insecure-policy", "copy", "--quiet", "--dest-creds",
         f"{USER}:{PASSWORD}", f"oci:{layout}:latest", f"docker://{name}"],
        check=False, capture_output=True, timeout=120,
        env={**os.environ, "SSL_CERT_FILE": ca})
    check(done.returncode == 0, done.stderr)
    return name


@long
def test_services_run_packages_from_a_registry():
    """nginx serves, redis answers, PostgreSQL computes."""
    if shutil.which("skopeo") is None:
        raise Skipped("programs", "skopeo is not installed")
    with Node() as n, names(n):
        n.init()
        ca, pair = mock_registry.certificates(n.dir, "registry.test")
        trust(ca, HOST)
        with Tokens("registry.test", 5449, ca, pair) as tokens, \
                mock_registry.Real(n.dir, "10.99.0.1:5448", pair,
                                   tokens.config):
            web = push(images.nginx(n.dir), ca)
            store = push(images.redis(n.dir), ca)
            tokens.asked.clear()
            n.create("--name", "web", web)
            n.create("--name", "store", store, "--protected-mode", "no")
            check_in((None, ["repository:lib/nginx:pull"]), tokens.asked)
            wait_for("nginx serves", lambda: "nginx" in ask(
                "curl", "-s", f"http://{n.address(n.live('web')[0])}/"))
            wait_for("redis answers", lambda: ask(
                "redis-cli", "-h", n.address(n.live("store")[0]),
                "ping") == "PONG")
            if shutil.which("pg_ctlcluster") is None:
                raise Skipped("programs", "PostgreSQL is not installed")
            base = push(images.postgres(n.dir), ca)
            n.create("--name", "base", base)
            wait_for("PostgreSQL computes", lambda: ask(
                "psql", "-h", n.address(n.live("base")[0]), "-U", "postgres",
                "-Atc", "select 6 * 7") == "42")
