"""Secrets and configs as files in containers."""
import base64
import contextlib
import os
import subprocess
import tempfile

import leaks
from cluster import Cluster, DiskCluster
from node import Node, check, long, real_timeouts, wait_for

ON_WORKERS = {"Constraints": ["node.role==worker"]}


def make(n, kind, name, data, **spec):
    """Creates a secret or config; returns its ID."""
    spec |= {"Name": name, "Data": base64.b64encode(data).decode()}
    return n.ask("POST", f"/{kind}s/create", spec).json()["ID"]


def change(n, name, data):
    """Gives a secret other data."""
    it = n.ask("GET", f"/secrets/{name}").json()
    done = n.ask(
        "POST", f"/secrets/{it['ID']}/update?version={it['Version']['Index']}",
        it["Spec"] | {"Data": base64.b64encode(data).decode()})
    check(done.status == 200, done.body)


def use(n, kind, name, target, uid="0", gid="0", mode=0o444):
    """Returns a reference for a service's spec."""
    found = n.ask("GET", f"/{kind}s/{name}").json()["ID"]
    return {f"{kind.title()}ID": found, f"{kind.title()}Name": name,
            "File": {"Name": target, "UID": uid, "GID": gid, "Mode": mode}}


def create(n, name, replicas=1, placement=None, **container):
    """Creates a service. Returns the root directory of its task, if it has
    one."""
    spec = {"Name": name, "TaskTemplate": {
        "ContainerSpec": {"Image": "swarm/whoami", **container},
        "Placement": placement},
        "Mode": {"Replicated": {"Replicas": replicas}}}
    done = n.ask("POST", "/services/create", spec)
    check(done.status == 201, done.body)
    return root_of(n, name) if replicas == 1 else None


def root_of(n, service):
    """Waits for the service's task, and returns its root directory."""
    task = wait_for(f"{service} runs", lambda: n.live(service))[0]
    return f"/proc/{task['Status']['ContainerStatus']['PID']}/root"


def read(path):
    with open(path, "rb") as f:
        return f.read()


def test_files_have_the_name_owner_and_mode_asked_for():
    """Secrets are below /run/secrets, configs below /, or where an absolute
    path says; read-only, and on a tmpfs."""
    with Node() as n:
        n.init()
        make(n, "secret", "key", b"s3cret\0\n")
        make(n, "config", "conf", b"x" * 1023999)
        root = create(n, "web", Secrets=[
            use(n, "secret", "key", "key"),
            use(n, "secret", "key", "/etc/app/key", "33", "44", 0o400)],
            Configs=[use(n, "config", "conf", "app.conf", mode=0o640)])
        for path, data, mode, uid, gid in (
                ("/run/secrets/key", b"s3cret\0\n", 0o444, 0, 0),
                ("/etc/app/key", b"s3cret\0\n", 0o400, 33, 44),
                ("/app.conf", b"x" * 1023999, 0o640, 0, 0)):
            st = os.stat(root + path)
            check((st.st_mode & 0o7777, st.st_uid, st.st_gid) ==
                  (mode, uid, gid), f"{path}: {st}")
            check(read(root + path) == data, path)
            mount = next(l.split() for l in read(
                os.path.dirname(root) + "/mountinfo").decode().splitlines()
                if l.split()[4] == path)
            check("ro" in mount[5].split(",") and "tmpfs" in mount, mount)


def test_templates_use_the_task_and_its_secrets():
    """A config with the template driver golang is expanded for its task."""
    with Node() as n:
        n.init()
        golang = {"Templating": {"Name": "golang"}}
        make(n, "secret", "pw", b"hunter2")
        make(n, "config", "c", b'{{.Service.Name}}.{{.Task.Slot}} on '
             b'{{.Node.Hostname}}: {{secret "pw"}} {{env "A"}}', **golang)
        root = create(n, "web", Env=["A={{.Task.Slot}}"],
                      Secrets=[use(n, "secret", "pw", "pw")],
                      Configs=[use(n, "config", "c", "c")])
        host = n.ask("GET", "/info").json()["Name"]
        check(read(root + "/c").decode() == f"web.1 on {host}: hunter2 1",
              read(root + "/c"))


def keepers(c, value):
    """Returns the hosts that keep this value for their tasks."""
    found = set()
    for h in c.hosts:
        kept = f"/proc/{h.inner}/root{h.run}/contents"
        for name in os.listdir(kept) if os.path.isdir(kept) else ():
            with contextlib.suppress(FileNotFoundError):  # it is removed just now
                if value in read(f"{kept}/{name}"):
                    found.add(h.name)
    return found


def has(c, value, service="web"):
    """Returns true if all tasks of the service run and have the value."""
    tasks = c.leader().live(service)
    for t in tasks:
        host = next(h for h in c.hosts if h.id == t["NodeID"])
        pid = t["Status"]["ContainerStatus"]["PID"]
        done = subprocess.run(
            ["nsenter", "-t", str(host.inner), "-m", "-p", "cat",
             f"/proc/{pid}/root/run/secrets/pw", f"/proc/{pid}/root/conf"],
            capture_output=True, check=False)
        if done.stdout != value + b"pw=" + value:
            return False
    return len(tasks) == 2


@real_timeouts
def test_a_secret_is_only_in_memory_and_goes_with_the_task():
    """The disks, processes, logs and answers of a cluster never have a secret,
    also after daemons were killed, and the secret changed and removed. Nor has
    the memory of a worker's daemon."""
    old, new = (f"hunter2-{i}-{os.urandom(16).hex()}".encode()
                for i in range(2))
    first, second = old * 5000, new * 5000
    c = Cluster(managers=2, workers=2)
    c.mounts.append(c.dir)
    with leaks.disk(c.dir) as image, c:
        m = c.hosts[0]
        make(m, "secret", "pw", first)
        make(m, "config", "conf", b'pw={{secret "pw"}}',
             Templating={"Name": "golang"})
        create(m, "web", 2, ON_WORKERS, Secrets=[use(m, "secret", "pw", "pw")],
               Configs=[use(m, "config", "conf", "conf")])
        wait_for("the tasks have it", lambda: has(c, first))
        check(keepers(c, old) == {"h3", "h4"}, "the workers keep it")
        for h in c.hosts[2:]:
            check(not leaks.in_memory(h.pid, old), f"{h.name} remembers it")
        leaks.search(c, image, old)
        for h in c.hosts:
            h.kill()
        leaks.search(c, image, old)
        c.start_all()
        c.wait_ready()
        wait_for("they continue", lambda: has(c, first))
        m = c.leader()
        change(m, "pw", second)
        wait_for("they have the new one", lambda: has(c, second))
        leaks.search(c, image, old, new)
        m.swarm("service", "rollback", "--detach", "--accept", "value:pw", "web")
        wait_for("they have the old one again", lambda: has(c, first))
        wait_for("the new one is gone", lambda: not keepers(c, new))
        m.swarm("service", "rm", "web")
        wait_for("both are gone", lambda: not keepers(c, b"hunter2"))
        leaks.search(c, image, old, new)


@long
@real_timeouts
def test_without_managers_a_task_starts_again_with_its_secrets():
    """A worker restarts a task without managers. After a reboot it has no
    secrets, and the task waits for a manager."""
    with DiskCluster(managers=1, workers=1) as c:
        m, w = c.hosts
        make(m, "secret", "pw", b"hunter2")
        create(m, "web", 1, ON_WORKERS, Secrets=[use(m, "secret", "pw", "pw")])
        pid = m.live("web")[0]["Status"]["ContainerStatus"]["PID"]

        def running():
            """Returns the PID of the worker's task and its secret."""
            with contextlib.suppress(OSError, IndexError):  # it ends just now
                for p in w.supervisors().values():
                    child = read(f"/proc/{p}/task/{p}/children").split()
                    path = f"/proc/{int(child[0])}/root/run/secrets/pw"
                    return child[0], read(path)
            return None
        m.kill()
        before = wait_for("it runs", running)
        w.kill_container(pid)
        after = wait_for("it runs again", lambda: (
            lambda now: now and now[0] != before[0] and now)(running()))
        check(after[1] == b"hunter2", after)
        w.power_off()
        w.boot()
        wait_for("it says what it waits for", lambda: "waiting for secret pw:"
                 " no manager is responding" in w.log())
        m.start()
        wait_for("it runs after all", running)


def test_a_task_that_cannot_get_a_secret_says_why():
    """It waits, and starts once the trouble is over."""
    with Node() as n:
        n.init()
        make(n, "secret", "pw", b"hunter2")
        trouble = os.path.join(n.run, "contents")
        with open(trouble, "w"):
            pass
        create(n, "web", 0, Secrets=[use(n, "secret", "pw", "pw")])
        n.swarm("service", "scale", "--detach", "web=1")
        wait_for("service ps says why", lambda: "waiting for secret pw: " in
                 n.swarm("service", "ps", "--no-trunc", "web"))
        os.unlink(trouble)
        check(read(root_of(n, "web") + "/run/secrets/pw") == b"hunter2", "pw")


STACK = """services:
  web:
    image: swarm/whoami
    secrets: [typed, file]
    configs: [conf]
secrets:
  typed:
    environment: TYPED
  file:
    file: ./file
configs:
  conf:
    content: "key = value"
"""


@real_timeouts
def test_a_stacks_secrets_are_on_no_disk():
    """Also when it was sent to a manager that does not lead, and when the
    deployment is refused."""
    words = [f"{w}-{os.urandom(16).hex()}".encode() for w in "ab"]
    c = Cluster(managers=2)
    c.mounts.append(c.dir)
    with leaks.disk(c.dir) as image, c, tempfile.TemporaryDirectory() as files:
        follower = next(h for h in c.hosts if h is not c.leader())
        with open(files + "/stack.yml", "w") as f:
            f.write(STACK)
        with open(files + "/file", "wb") as f:
            f.write(words[1])
        deploy = ("stack", "deploy", "-c", files + "/stack.yml")
        env = {"TYPED": words[0].decode()}
        follower.swarm(*deploy, "shop", env=env)
        follower.swarm(*deploy, "no/name", env=env, ok=False)
        leaks.search(c, image, *words)
        for h in c.hosts:
            h.kill()
        leaks.search(c, image, *words)
