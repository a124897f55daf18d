"""The cluster's trust in registries, its mirrors, and which login a task's pull
uses."""
import base64
import contextlib
import os
import shutil
import tempfile

import cluster
import images
import mock_registry
import registry
from node import check, check_in, long, real_timeouts, wait_for
from odd_registry import Odd, tar_of

ADDRESS = f"{cluster.NET}254"
QUICK = ("--stop-grace-period", "1s", "--restart-delay", "1s")


@contextlib.contextmanager
def registries():
    """Yields a directory. All names lead to the test's own address."""
    where = tempfile.mkdtemp(prefix="swarm-registry-")
    with open(f"{where}/hosts", "w") as f:
        f.write(f"127.0.0.1 localhost\n{ADDRESS} a.test b.test c.test "
                "registry-1.docker.io\n")
    images.sh("mount", "--bind", f"{where}/hosts", "/etc/hosts")
    try:
        yield where
    finally:
        images.sh("umount", "/etc/hosts")
        shutil.rmtree(where)


def fill(r):
    return r.image(
        [registry.layer([("new", os.urandom(9))]), b""], pack=bytes,
        config={"Cmd": ["/bin/sleep", "999"], "StopSignal": "SIGKILL"})


def guard(r, password):
    good = "Basic " + base64.b64encode(b"ann:" + password).decode()
    r.first = lambda q: q.auth != good and q.send(
        401, WWW_Authenticate='Basic realm="r"')
    return good


def add_login(h, r, password, *flags):
    h.swarm("registry", "add", *flags, "-u", "ann", "--password-stdin", r.host,
            stdin=password)


def pulls(h, r, ref=None):
    """A new image, which no other host has."""
    digest = r.image([tar_of(os.urandom(9))])["digest"]
    check_in(digest, h.swarm("pull", ref or r.ref))
    check_in(digest, h.swarm("image", "ls", "--digests"))


@long
@real_timeouts
def test_trust_is_set_once_for_the_cluster():
    """Also for a host that joins later, and after a restart of all."""
    with registries() as where, cluster.Cluster(managers=2, workers=1) as c:
        ca, pair = mock_registry.certificates(where, "a.test")
        leader, other, worker = c.hosts
        with Odd(5443, "0.0.0.0", "a.test", pair) as own, \
                Odd(5080, "0.0.0.0", "b.test") as plain:
            check_in(f"swarm registry add --ca FILE {own.host}",
                     worker.swarm("pull", own.ref, ok=False))
            check_in(f"swarm registry add --insecure {plain.host}",
                     worker.swarm("pull", plain.ref, ok=False))
            check_in("no PEM certificate", other.swarm(
                "registry", "add", "--ca", pair[1], own.host, ok=False))
            with open(f"{where}/both", "w") as f:
                f.write(open(pair[1]).read() + open(ca).read())
            other.swarm("registry", "add", "--ca", f"{where}/both", own.host)
            check(b"PRIVATE" not in leader.ask("GET", "/registries").body, "key")
            other.swarm("registry", "add", "--insecure", plain.host)
            check_in("cannot reach c.test:1", other.swarm(
                "registry", "add", "--insecure", "c.test:1", stderr=True))
            late = c.host()
            late.join(leader)
            for h in (leader, worker, late):
                wait_for("it knows", lambda h=h: plain.host in
                         h.ask("GET", "/info").body.decode())
                pulls(h, own)
                pulls(h, plain)
            late.swarm("push", plain.ref)

            # A login keeps the trust, and the trust keeps the login.
            guard(own, b"word")
            add_login(other, own, b"word")
            other.swarm("registry", "add", "--mirror=false", own.host)
            check(leader.swarm("registry", "ls", "-f", "name=a.", "--format",
                               "{{.Username}} {{.Trust}}") == "ann own CA\n",
                  leader.swarm("registry", "ls"))
            for h in c.hosts:
                h.stop()
            c.start_all()
            c.wait_ready()
            own.index((own.index((fill(own), "386")), None))
            leader.create("--name", "web", *QUICK, "--mode", "global", own.ref,
                          count=len(c.hosts))

            leader.swarm("registry", "rm", plain.host)
            leader.swarm("registry", "add", "--ca", "", own.host)
            wait_for("it forgets", lambda: "--ca FILE" in worker.swarm(
                "pull", own.host + "/other", ok=None, stderr=True))
            check_in("--insecure", worker.swarm("pull", plain.host + "/other",
                                                ok=False))


@long
def test_a_pull_of_a_tag_fails_with_its_registry():
    with registries(), cluster.Cluster(managers=1, workers=1) as c, \
            Odd(5080, "0.0.0.0", "b.test") as r:
        leader, worker = c.hosts
        leader.swarm("registry", "add", "--insecure", r.host)
        pulls(leader, r)
        r.first = lambda q: q.refuse(403, "closed today")
        check_in("closed today", leader.swarm("pull", r.ref, ok=False))
        wait_for("the worker knows the registry",
                 lambda: "closed today" in worker.swarm("pull", r.ref, ok=False))
        pinned = leader.swarm("image", "inspect", "-f", "{{index .RepoDigests 0}}", r.ref).strip()
        wait_for("the leader's copy", lambda: "Digest:" in worker.swarm("pull", pinned, ok=None))


@long
def test_a_mirror_of_the_cluster_gets_its_own_login():
    with registries(), cluster.Cluster(managers=1, workers=1) as c, \
            Odd(5080, "0.0.0.0", "b.test") as mirror:
        leader = c.hosts[0]
        check_in("its own mirror", leader.swarm(
            "registry", "add", "--mirror", "docker.io", ok=False))
        leader.swarm("registry", "add", "--mirror", "--insecure", "a.test:1")
        good = guard(mirror, b"word")
        add_login(leader, mirror, b"word", "--mirror", "--insecure")
        pulls(leader, mirror, "box:1")
        fill(mirror)
        with open(f"{leader.dir}/config.json", "w") as f:
            f.write('{"auths":{"docker.io":{"auth":"Ym9iOmh1Yg=="}}}')
        leader.swarm("service", "create", "--name", "web", *QUICK,
                     "--with-registry-auth", "--constraint", "node.role==worker",
                     "app:1", env={"DOCKER_CONFIG": leader.dir})
        sent = {q.auth for q in mirror.asked}
        check(sent == {None, good}, sent)


@long
def test_a_login_goes_to_its_registry_and_the_clusters_helps_out():
    with registries(), cluster.Cluster(managers=1, workers=1) as c, \
            Odd(5080, "0.0.0.0", "a.test") as a, \
            Odd(5081, "0.0.0.0", "b.test") as b:
        leader = c.hosts[0]
        env = {"DOCKER_CONFIG": leader.dir}
        for r in (a, b):
            leader.swarm("registry", "add", "--insecure", r.host)
            fill(r)
        old = guard(a, b"old")
        leader.swarm("login", "-u", "ann", "--password-stdin", a.host,
                     stdin=b"old", env=env)
        leader.swarm("service", "create", "--name", "web", *QUICK,
                     "--with-registry-auth", "--constraint", "node.role==worker",
                     a.ref, env=env)
        leader.swarm("logout", a.host, env=env)

        guard(a, b"new")
        fill(a)
        add_login(leader, a, b"new")
        leader.swarm("service", "update", "--force", "--image", a.ref, "web")
        check_in(registry.digest(a.files["1"]),
                 leader.live("web")[0]["Spec"]["ContainerSpec"]["Image"])

        guard(a, b"newer")
        a.files["2"] = b"{}"
        leader.swarm("service", "update", "--detach", "--image",
                     f"{a.host}/box:2", "web")
        wait_for("both are named", lambda: "the service's login as ann and the "
                 "cluster's login as ann were sent" in leader.swarm(
                     "service", "ps", "--no-trunc", "web"))

        guard(b, b"other")
        leader.swarm("service", "update", "--detach", "--image", b.ref, "web")
        wait_for("none is sent", lambda: "no login was sent" in leader.swarm(
            "service", "ps", "--no-trunc", "web"))
        check(old not in [q.auth for q in b.asked], "b.test has the password")
