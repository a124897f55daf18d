"""An upgrade changes nothing unasked."""
import json
import os
import re

import data
import releases
from cluster import NET, Cluster
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from remedies import follow, follows
from rollouts import OwnCluster, wait_end
from test_identity import snapshot, start_again
from test_up import service, shop

VERSION = "0.3.0"
USERS = b"ann:$6$salt$" + b"x" * 86 + b"\n"
ROUTES = f"""services:
  web:
    image: swarm/whoami
    x-routes:
      - {{host: admin.test, port: 80, auth: {{users: staff}}}}
      - {{host: office.test, port: 80, allow: [{NET}0/24]}}
      - {{host: far.test, port: 80, allow: [192.0.2.0/24]}}
secrets: {{staff: {{external: true}}}}
"""


def old(m, *words, **kw):
    return m.command([releases.program(VERSION), "-H", m.host, *words], **kw)


def with_routes(m):
    old(m, "update", "--acme-url", "off", "--proxy-image", "localhost/absent:1",
        "--proxy-constraint", "node.labels.none==x")
    old(m, "secret", "create", "staff", "-", stdin=USERS)
    old(m, "stack", "deploy", "-d", "-c", "-", "shop", stdin=ROUTES.encode())


def changed(m):
    return m.swarm("problems", "-f", "kind=changed-by-upgrade", ok=None)


def names_the_routes(text):
    for route in ("admin.test", "office.test"):
        check_in("route " + route, text)


def has_note(m):
    return any("UpgradedFrom" in n for n in m.ask("GET", "/nodes").json())


@long
def test_the_upgrade_names_the_objects_and_asks():
    with OwnCluster() as c:
        m = releases.installed(c, VERSION)
        with_routes(m)
        data.load(c)
        old(c.hosts[1], "volume", "create", "--label", "swarm.backup.after=a|b", "db")
        data.keeper(c, "db", "--label", "swarm.backup.before=a|b", on=c.hosts[1])
        old(m, "notify", "add", "--url-file", "-", "--after", "24h", "phone",
            stdin=b"http://127.0.0.1:9/")
        data.says(m, "Concerns: volume db, service db\n", "upgrade", "--dry-run", SWARM)
        said = m.swarm("upgrade", "--dry-run", SWARM)
        check_in("Concerns: receiver phone\n", said)
        check_in("Authorization header\n  Concerns: route admin.test\n", said)
        check_in("containers\n  Concerns: route office.test\n", said)
        check_in("--accept-changes", m.swarm("upgrade", SWARM, ok=False))
        check_in("has had no upgrade", m.swarm("upgrade", "status", ok=False))
        m.swarm("upgrade", "-d", "--accept-changes", SWARM)
        c.wait_running(SWARM)
        wait_end(m)
        names_the_routes(changed(m))
        check_in("--accept-changes", m.swarm("upgrade", "finish", ok=False))
        names_the_routes(m.swarm("upgrade", "finish", "--accept-changes"))
        check_in("No problems", changed(m))


@long
@follows("changed-by-upgrade")
@real_timeouts
def test_an_upgrade_by_hand_is_a_problem_until_it_is_accepted():
    with Cluster() as c:
        m = releases.cluster(c, [VERSION])
        with_routes(m)
        releases.change(c, m)
        m.stop()
        m.start()
        c.wait_ready()
        names_the_routes(changed(m))
        follow(m, "changed-by-upgrade", "--accept-changes")


@long
@real_timeouts
def test_routes_that_come_after_the_upgrade_are_no_problem():
    with Cluster() as c:
        m = releases.cluster(c, [VERSION])
        with_routes(m)
        releases.change(c, m)
        m.swarm("stack", "rm", "shop")
        wait_for("the upgrade is forgotten", lambda: not has_note(m))
        m.swarm("stack", "deploy", "-d", "-c", "-", "new", stdin=ROUTES.encode())
        check_in("No problems", changed(m))


@long
@real_timeouts
def test_the_step_back_outlasts_the_first_changes():
    def stack(version):
        more = ', "new": {"image": "swarm/whoami"}' if version == 2 else ""
        return (f'{{"services": {{"web": {{"image": "swarm/whoami", "configs": ["c"], '
                f'"environment": ["V={version}"]}}{more}}}, '
                f'"configs": {{"c": {{"content": "{version}"}}}}}}').encode()

    def specs(name):
        return {s["Spec"]["Name"]: s["Spec"]["TaskTemplate"]["ContainerSpec"]
                for s in m.ask("GET", "/services").json()
                if s["Spec"]["Name"].startswith(name)}

    with Cluster() as c:
        m, first = releases.cluster(c, [VERSION]), {}
        for name in ("same", "scaled", "later"):
            old(m, "stack", "deploy", "-q", "-c", "-", name, stdin=stack(1))
            first[name] = specs(name)
            old(m, "stack", "deploy", "-q", "-c", "-", name, stdin=stack(2))
        releases.change(c, m)
        m.swarm("stack", "deploy", "-q", "-c", "-", "same", stdin=stack(2))
        m.swarm("service", "scale", "-d", "scaled_web=2")
        m.swarm("stack", "deploy", "-d", "-c", "-", "later", stdin=stack(3))
        for name, flags in (("same", ()), ("scaled", ()), ("later", ("--to", "0"))):
            m.swarm("stack", "rollback", "-d", *flags, name)
            check(specs(name) == first[name], specs(name))
            check_in('"Data": "MQ=="', m.swarm("config", "inspect", name + "_c"))


@long
@real_timeouts
def test_files_beside_a_standby_travel_with_the_next_image():
    with Cluster() as c:
        m = releases.cluster(c, [VERSION])
        data.load(c)
        data.load_declaring(c, "/d")
        m.swarm("image", "tag", "localhost/db:1", "localhost/db:2")
        path = os.path.join(c.dir, "compose.yml")
        text = data.compose_file('volumes: ["data:/d", "./conf:/conf:ro"]',
                                 labels="swarm.standby=1")
        data.put(os.path.join(c.dir, "conf"), b"x")
        data.put(path, text.encode())
        old(m, "stack", "deploy", "-q", "-c", path, "shop")
        task = m.wait_running("shop_db")[0]["ID"]
        releases.change(c, m)
        m.swarm("stack", "deploy", "-q", "-c", path, "shop")
        check([t["ID"] for t in m.tasks("shop_db")] == [task], "it was replaced")
        data.put(path, text.replace("db:1", "db:2").encode())
        m.swarm("stack", "deploy", "-q", "-c", path, "shop")
        check_in("shop_conf-", m.swarm("secret", "ls"))


@long
@real_timeouts
def test_the_upgrade_from_0_4_names_empty_drills_and_old_copies():
    with OwnCluster() as c:
        m, w = releases.installed(c, "0.4.0"), c.hosts[1]
        data.load(c)
        data.keeper(c, "db", "--label", "com.docker.stack.namespace=shop", on=w)
        check("Concerns" not in m.swarm("upgrade", "--dry-run", SWARM), "a needless question")
        m.swarm("service", "update", "--label-add", "swarm.drill=@yearly", "db")
        data.says(m, "no backup\n  Concerns: service db\n", "upgrade", "--dry-run", SWARM)
        go_back = snapshot(c, w)
        start_again(c, w)
        m.swarm("service", "update", "--force", "db")
        go_back()
        data.says(m, "used to have\n  Concerns: volume db\n", "upgrade", "--dry-run", SWARM)


@long
def test_the_upgrade_names_the_stacks_that_later_releases_change():
    files = {"compose.yml": json.dumps({"x-swarm-meaning": "compose", "x-protect": True, "services": {
        "web": service("./www:/www")}}), "www/page": "1"}
    for version, change, other in (("0.5.0", "stale PID file", "git tracked"), ("0.6.0", "git tracked", "stale PID")):
        with OwnCluster() as c:
            m = releases.installed(c, version, workers=0)
            p = shop(c, files)
            p.program = m.program
            p.swarm("up")
            said = m.swarm("upgrade", "--dry-run", SWARM)
            check(re.search(change + ".*\n  Concerns: stack shop\n", said) and other not in said, said)
