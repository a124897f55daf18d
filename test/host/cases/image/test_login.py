"""Digests that a registry says, and the credentials that it wants."""
import base64
import json
import os
import shutil
import tempfile
import time

import cluster
import images
import mock_registry
import registry
import test_pull
from mock_registry import MANIFEST, Mock, descriptor
from node import Node, check, check_in, in_time, long, processes, real_timeouts, timed, wait_for


def image_of(n, service):
    spec = n.ask("GET", f"/services/{service}").json()["Spec"]
    return spec["TaskTemplate"]["ContainerSpec"]["Image"]


def test_a_service_is_pinned_to_what_the_registry_says():
    """Not to an older image of the same name on this host. The hosts pull that
    digest, also when the tag has moved on."""
    old, new = registry.Image(), registry.Image("2")
    with Node() as n, Mock() as m:
        n.init()
        m.add("1", old)
        ref = f"{m.host}/box:1"
        n.swarm("pull", ref)
        rows = [descriptor(new.manifest, MANIFEST, platform={
                    "architecture": "amd64", "os": "linux"}),
                descriptor(b"{}", MANIFEST, platform={
                    "architecture": "unknown", "os": "unknown"})]
        m.add("2", new)
        digest = m.add_manifest("1", mock_registry.index(rows))
        a = n.ask("GET", f"/distribution/{ref}/json").json()
        check(a["Descriptor"]["digest"] == digest, a)
        check([p["os"] for p in a["Platforms"]] == ["linux", "unknown"], a)
        n.create("--name", "a", "--stop-grace-period", "1s", ref)
        check(image_of(n, "a") == f"{ref}@{digest}", image_of(n, "a"))
        check_in("FROM_IMAGE=2", n.docker("inspect", "--format",
                                          "{{.Config.Env}}", n.live("a")[0]
                                          ["Status"]["ContainerStatus"]
                                          ["ContainerID"]))
        moved = m.add("1", old)
        n.swarm("service", "update", "--detach", "--env-add", "A=1", "a")
        check(image_of(n, "a") == f"{ref}@{digest}", "the image changed")
        n.swarm("service", "update", "--detach", "--resolve-image", "always",
                "a")
        check(image_of(n, "a") == f"{ref}@{moved}", image_of(n, "a"))
        for flag in ("--no-resolve-image", "--resolve-image=never"):
            n.swarm("service", "update", "--detach", flag, "--image", ref, "a")
            check(image_of(n, "a") == ref, image_of(n, "a"))
        said = n.swarm("service", "create", "--resolve-image", "often", ref,
                       ok=False)
        check_in("want always, changed or never", said)
        a = n.ask("GET", f"/distribution/{m.host}/box:no/json")
        check(a.status == 404, (a.status, a.body))
        m.auth = "Basic"
        m.manifests["3"] = new.manifest
        a = n.ask("GET", f"/distribution/{m.host}/box:3/json")
        check(a.status == 401, (a.status, a.body))


@long
@timed
def test_a_registry_that_does_not_answer_delays_nobody():
    """What is on this host is answered from here; what was loaded by hand never
    needs a registry."""
    pulled, loaded = registry.Image(), registry.Image("2")
    with Node() as n:
        n.init()
        path = os.path.join(n.dir, "image.tar")
        loaded.save(path)
        with Mock() as m:
            m.add("1", pulled)
            ref = f"{m.host}/box:1"
            n.swarm("pull", ref)
            n.swarm("image", "load", "-i", path)
            m.asked.clear()
            n.create("--name", "made", "--stop-grace-period", "1s", loaded.ref)
            check_in(registry.digest(loaded.config), image_of(n, "made"))
            check(not m.asked, m.asked)
            m.auth = "Basic"  # refused: this host still knows its digest
            n.create("--name", "denied", "--stop-grace-period", "1s", ref)
            check_in(registry.digest(pulled.config), image_of(n, "denied"))
            answer = m.answer
            m.answer = lambda h: time.sleep(20) or answer(h)
            began = time.monotonic()
            n.create("--name", "slow", "--stop-grace-period", "1s", ref)
            check(in_time(time.monotonic() - began, 10), "it took too long")
            m.answer = answer
        n.create("--name", "gone", "--stop-grace-period", "1s", ref)
        said = n.swarm("service", "create", "--detach", "--name", "no",
                       f"{m.host}/other", stderr=True)
        check_in("is not recorded", said)
        check_in("Connection refused", said)
        wait_for("no question is left", lambda: not [
            p for p in processes(n.root) if p != n.process.pid])


class Private:
    """A registry that wants a password, for all hosts of a cluster: its name
    and its CA are known in this test's mount namespace."""

    def __init__(self):
        self.name = "registry.test"

    def __enter__(self):
        self.dir = tempfile.mkdtemp(prefix="swarm-registry-")
        hosts = os.path.join(self.dir, "hosts")
        with open(hosts, "w") as f:
            f.write(f"127.0.0.1 localhost\n{cluster.NET}254 {self.name}\n")
        images.sh("mount", "--bind", hosts, "/etc/hosts")
        ca, pair = mock_registry.certificates(self.dir, self.name)
        test_pull.trust(ca, f"{self.name}:5443")
        self.mock = Mock(address="0.0.0.0", port=5443, tls=pair)
        self.mock.auth = "Basic"
        self.mock.__enter__()
        return self

    def __exit__(self, *why):
        self.mock.__exit__(*why)
        images.sh("umount", "/etc/hosts")
        images.sh("umount", "/etc/docker")
        shutil.rmtree(self.dir)

    @property
    def host(self):
        return f"{self.name}:5443"

    def login(self, h):
        """As test_pull.login(), and outside of the directories in which the
        password must not be."""
        where = os.path.join(self.dir, h.name)
        os.makedirs(where, exist_ok=True)
        with open(os.path.join(where, "config.json"), "w") as f:
            auth = mock_registry.BASIC.split()[1]
            json.dump({"auths": {self.host: {"auth": auth}}}, f)
        return {"DOCKER_CONFIG": where}


def needles():
    """The password in each form in which something could contain it."""
    pair = f"{mock_registry.USER}:{mock_registry.PASSWORD}".encode()
    found = [mock_registry.PASSWORD.encode(), base64.b64encode(pair)]
    for shift in range(3):  # within another text
        for inner in found[:2]:
            text = base64.b64encode(b" " * shift + inner)
            found.append(text[4:len(text) // 4 * 4 - 4])
    return found


def look_for_the_password(*hosts):
    """It is in no file, command line, log or answer."""
    rows = []
    for h in hosts:
        for where, _, names in os.walk(h.dir):
            rows += [os.path.join(where, name) for name in names]
    rows += [f"/proc/{p}/{f}" for p in os.listdir("/proc") if p.isdigit()
             for f in ("cmdline", "environ")]
    for row in rows:
        if not os.path.isfile(row) or os.path.islink(row):
            continue
        try:
            with open(row, "rb") as f:
                data = f.read()
        except OSError:
            continue
        for needle in needles():
            check(needle not in data, f"{needle} is in {row}")
    for path in ("/services", "/tasks", "/registries", "/nodes", "/swarm", "/info",
                 f"/events?since=1&until={int(time.time())}"):
        for h in hosts:
            body = h.ask("GET", path).body
            for needle in needles():
                check(needle not in body, f"{needle} is in {path}")


@long
@real_timeouts
def test_a_service_keeps_its_login():
    """Only the host that pulls gets it, in memory. A task that is created
    later, an update and a rollback have it. The request goes through a manager
    that does not lead."""
    first, second = registry.Image(), registry.Image("2")
    with Private() as r, cluster.Cluster(managers=2, workers=1) as c:
        r.mock.add("1", first)
        r.mock.add("2", second)
        leader, other, worker = c.hosts
        env, ref = r.login(other), f"{r.host}/box"
        flags = ("--detach", "--constraint", "node.role==worker",
                 "--stop-grace-period", "1s", "--restart-delay", "1s")
        other.swarm("service", "create", *flags, "--name", "no",
                    "--restart-condition", "none", f"{ref}:1", env=env)
        wait_for("access is denied", lambda: "swarm registry add" in
                 other.swarm("service", "ps", "--no-trunc", "no"))
        other.swarm("service", "create", *flags, "--with-registry-auth",
                    "--name", "web", f"{ref}:1", env=env)
        leader.wait_running("web")
        check_in("@sha256:", image_of(leader, "web"))
        other.swarm("service", "update", "--detach", "--no-resolve-image",
                    "--image", f"{ref}:2", "web")
        wait_for("it is updated", lambda: [
            t for t in leader.live("web")
            if t["Spec"]["ContainerSpec"]["Image"] == f"{ref}:2"])
        leader.wait_running("web")
        worker.swarm("rmi", "--force", f"{ref}:1", ok=None)
        worker.swarm("image", "prune", "--all", "--force")
        leader.swarm("service", "rollback", "--detach", "web")
        wait_for("it is back", lambda: [
            t for t in leader.live("web")
            if t["Spec"]["ContainerSpec"]["Image"] != f"{ref}:2"])
        look_for_the_password(*c.hosts)
        a = leader.ask("GET", "/services/web").json()
        for path, status in (("registryAuthFrom=nobody", 400),
                             ("registryAuthFrom=previous-spec", 200)):
            b = leader.ask("POST", "/services/web/update?version="
                           f"{a['Version']['Index']}&{path}", a["Spec"])
            check(b.status == status, (path, b.status, b.body))


HELPER = r"""#!/bin/sh
# Keeps one login in a file, as docker-credential-pass does in its store.
file=$(dirname "$0")/kept
case $1 in
store) cat >"$file" ;;
erase) rm -f "$file" ;;
get) grep -q "\"ServerURL\": *\"$(cat)\"" "$file" 2>/dev/null &&
	cat "$file" && exit
	echo "credentials not found in native keychain"
	exit 1 ;;
esac
"""


def test_a_logout_removes_each_spelling_and_the_tokens():
    """Docker's login by the browser stores these tokens. No registry is asked."""
    hub, entry = "https://index.docker.io/v1/", {"auth": mock_registry.BASIC.split()[1]}
    keys = [hub + "access-token", hub + "refresh-token", "docker.io", hub]
    with Node() as n, tempfile.TemporaryDirectory() as where:
        env = {"DOCKER_CONFIG": where, "PATH": f"{where}:{os.environ['PATH']}"}
        with open(where + "/docker-credential-fake", "w") as f:
            f.write(f'#!/bin/sh\necho "$1 $(cat)" >>{where}/asked\n')
        os.chmod(f.name, 0o755)
        for store in "", "fake":
            with open(where + "/config.json", "w") as f:
                json.dump({"auths": dict.fromkeys([*keys, "other.test"], entry),
                           "credsStore": store}, f)
            check_in("Removing login", n.swarm("logout", env=env))
            with open(f.name) as f:
                check(list(json.load(f)["auths"]) == ["other.test"], "an entry stays")
            check_in("Not logged in", n.swarm("logout", env=env))
        with open(where + "/asked") as f:
            check(f.read().splitlines() == ["erase " + k for k in keys], "one is kept")


def test_logins_are_kept_as_docker_does():
    """In config.json, whose other contents stay, or by a credential helper.
    Docker's client finds ours, and we find its."""
    with Node() as n, Mock() as m, tempfile.TemporaryDirectory() as where:
        n.init()
        m.add("1", registry.Image())
        m.auth = "Basic"
        path, ref = os.path.join(where, "config.json"), f"{m.host}/box:1"
        env = {"DOCKER_CONFIG": where, "PATH": f"{where}:{os.environ['PATH']}"}

        def config():
            with open(path) as f:
                return json.load(f)

        def login(program, password=mock_registry.PASSWORD, ok=True):
            return program("login", "-u", mock_registry.USER,
                           "--password-stdin", m.host, ok=ok, env=env,
                           stderr=True, stdin=password.encode() + b"\n")
        other = {"HttpHeaders": {"a": "b"}, "psFormat": "x", "n": 12345678901}
        with open(path, "w") as f:
            json.dump(other, f)
        os.chmod(path, 0o644)
        check_in("user name or password is wrong", login(n.swarm, "no", False))
        check(config() == other, "a failed login was kept")
        check_in("Login Succeeded", login(n.swarm))
        auth = mock_registry.BASIC.split()[1]
        check(config() == {**other, "auths": {m.host: {"auth": auth}}}, config())
        check(os.stat(path).st_mode & 0o777 == 0o600, "others can read it")
        check(os.listdir(where) == ["config.json"], os.listdir(where))
        check_in("existing credentials", n.swarm("login", m.host, env=env))
        n.docker("pull", ref, env=env)
        check_in("Removing login", n.swarm("logout", m.host, env=env))
        check(config()["auths"] == {}, config())
        check_in("Not logged in", n.swarm("logout", m.host, env=env))
        check_in("access denied", n.swarm("pull", ref, env=env, ok=False))
        check_in("Login Succeeded", login(n.docker))
        n.swarm("pull", ref, env=env)
        said = n.swarm("login", "-u", mock_registry.USER, "-p",
                       mock_registry.PASSWORD, m.host, env=env, stderr=True)
        check_in("prefer --password-stdin", said)
        check_in("stored unencrypted", said)
        check_in("non TTY", n.swarm("login", "-u", "x", m.host, env=env,
                                    ok=False))
        n.swarm("logout", m.host, env=env)
        with open(path, "w") as f:
            json.dump({"auths": {m.host: {
                "username": mock_registry.USER,
                "password": mock_registry.PASSWORD}}}, f)
        n.swarm("pull", ref, env=env)

        helper = os.path.join(where, "docker-credential-fake")
        with open(helper, "w") as f:
            f.write(HELPER)
        os.chmod(helper, 0o755)
        with open(path, "w") as f:
            json.dump({"credHelpers": {m.host: "fake"}}, f)
        m.auth, m.identity = "Bearer", "identity+token/="
        check("unencrypted" not in login(n.swarm), "with a helper")
        check_in(m.identity, open(os.path.join(where, "kept")).read())
        check(config()["auths"] == {m.host: {}}, config())
        m.asked.clear()
        n.swarm("pull", ref, env=env)
        check(not [h for _, h in m.asked if h.get("Authorization") ==
                   mock_registry.BASIC], "the password was kept")
        n.docker("pull", ref, env=env)
        n.swarm("logout", m.host, env=env)
        check(not os.path.exists(os.path.join(where, "kept")), "it is kept")
        with open(path, "w") as f:
            json.dump({"credsStore": "none-here"}, f)
        said = n.swarm("pull", ref, env=env, ok=False)
        check_in("docker-credential-none-here", said)
        with open(path, "w") as f:
            f.write("{")
        check_in("cannot read", login(n.swarm, ok=False))
        check(open(path).read() == "{", "the file was replaced")
        look_for_the_password(n)


@long
@real_timeouts
def test_a_login_of_the_whole_swarm():
    """Hosts pull with it for services that have none of their own, also a host
    that joins later. No command shows it, and nobody finds it on a disk."""
    word = mock_registry.PASSWORD.encode()
    with Private() as r, cluster.Cluster(managers=2) as c:
        r.mock.add("1", registry.Image())
        r.mock.add("2", registry.Image("2"))
        leader, other = c.hosts
        flags = ("-u", mock_registry.USER, "--password-stdin", r.host)
        said = other.swarm("registry", "add", *flags, stdin=b"no", ok=False)
        check_in("user name or password is wrong", said)
        check_in(r.host, other.swarm("registry", "add", *flags, stdin=word))
        other.swarm("registry", "add", *flags, stdin=word)  # replaces it
        check(leader.swarm("registry", "ls", "--format",
                           "{{.Registry}} {{.Username}}") ==
              f"{r.host} {mock_registry.USER}\n", leader.swarm("registry", "ls"))
        late = c.host()
        late.join(leader)
        ref = f"{r.host}/box:1"
        leader.create("--name", "web", "--stop-grace-period", "1s",
                      "--constraint", "node.role==worker", ref)
        check_in("@sha256:", image_of(leader, "web"))
        leader.swarm("pull", f"{r.host}/box:2")
        look_for_the_password(*c.hosts)
        leader.swarm("registry", "rm", f"https://{r.host}/v2/")
        check(other.ask("GET", "/registries").json() == [], "it is still there")
        check_in("not found", leader.swarm("registry", "rm", r.host,
                                                 ok=False))
        check_in("access denied", leader.swarm("pull", f"{r.host}/box:3",
                                               ok=False))
