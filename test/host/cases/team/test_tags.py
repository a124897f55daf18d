"""A loaded tag means one image for a stack, on each manager and for each user."""
import json
import os

import archives
import frozen
import registry
from data import says
from node import check, check_in, long, of_stack_deploy, real_timeouts, wait_for
from team import IMAGE, Team, image, service, tar
from test_share import reachable

IMAGE_OF = "{{.Spec.TaskTemplate.ContainerSpec.Image}}"
SHOP = {"services": {"web": service()}}


def version(c, name="shop"):
    return c.hosts[0].swarm("stack", "exec", "-q", "--stack", name, "web", "cat", "/version")


def ids_on(host):
    return set(host.swarm("image", "ls", "-q", "--no-trunc").split())


def loads(user, *made):
    """Returns the ID of the new image."""
    before = ids_on(user.at)
    user.ssh("image load", stdin=image(*made))
    return (ids_on(user.at) - before).pop()


def test_a_tag_is_the_same_on_each_manager_and_for_each_client():
    with Team(managers=2) as c:
        one, two = c.hosts
        c.deploy(SHOP)
        ci, boss = c.user("ci", "deployer", "--stack", "shop"), c.user("boss", "admin")
        ci.ssh("image load", stdin=image(IMAGE, "stale"))
        for word, ships in [
                ("pipeline", lambda: ci.go_to(one).deploy(SHOP)),
                ("admin", lambda: c.deploy(SHOP)),
                ("update", lambda: one.swarm("service", "update", "--image", IMAGE, "shop_web")),
                ("unpinned", lambda: one.swarm("service", "update", "--image", IMAGE,
                                               "--no-resolve-image", "shop_web")),
                ("docker", lambda: boss.docker("service", "update", "--image", IMAGE, "shop_web"))]:
            ci.go_to(two).ssh("image load", stdin=image(IMAGE, word))
            ships()
            check(version(c) == word, f"{word}: the stack runs {version(c)}")
        check_in("docker", ci.ssh("stack run -q --stack shop web cat /version"))
        check_in("is not allowed to change the service", boss.docker("service", "create", IMAGE, status=1))
        two.swarm("image", "load", stdin=image(IMAGE, "for all"))
        check_in("for all", one.swarm("run", "--rm", IMAGE, "cat", "/version"))
        check_in("not the newer upload", ci.ssh("stack run --stack shop web true"))
        for words in ("tag", IMAGE, "localhost/app:good"), ("save", "-o", c.dir + "/saved", IMAGE):
            check_in("has an older image", one.swarm("image", *words, ok=False))


@long
def test_a_load_ends_with_its_right_unless_it_was_deployed():
    with Team(workers=1) as c:
        m = c.hosts[0]
        c.deploy(SHOP)
        ci = c.user("ci", "deployer", "--stack", "shop", "--stack", "other")
        deployed = loads(ci, IMAGE, "deployed")
        m.swarm("image", "prune", "-af")
        ci.deploy(SHOP)
        unwanted = loads(ci, "localhost/app:2", "unwanted")
        ci.ssh("image rm localhost/app:2")
        wait_for("the load is gone", lambda: unwanted not in ids_on(m))
        parting = loads(ci, IMAGE, "parting gift")
        for ends in ("update", "--stack-rm", "shop", "ci"), ("rm", "ci"):
            m.swarm("user", *ends)
            c.deploy(SHOP)
            check(version(c) == "deployed", f"after {ends}: {version(c)}")
        wait_for("its load is gone", lambda: parting not in ids_on(m))
        check(all(deployed in ids_on(h) for h in c.hosts), "the deployed image lacks a copy")


@long
def test_a_load_counts_for_the_stacks_that_its_user_had():
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        c.deploy(SHOP)
        ci.ssh("image load", stdin=image(IMAGE, "ci"))
        ci.deploy(SHOP)
        m.swarm("user", "update", "--stack-add", "bank", "ci")
        c.deploy(SHOP, "bank")
        m.swarm("stack", "rm", "--detach=false", "shop")
        m.swarm("user", "rm", "ci")
        c.deploy(SHOP)
        check((version(c), version(c, "bank")) == ("ci", ""), "a stack has the other image")


def deploy_at(host, word=None):
    """The task stays on one host, which has each image that it has run."""
    project = {"services": {"web": service(deploy={"placement": {"constraints": ["node.hostname==h1"]}})}}
    if word:
        host.swarm("image", "load", stdin=image(IMAGE, word))
    host.swarm("stack", "deploy", "--archive", "-", "shop", stdin=tar({"compose.yaml": json.dumps(project)}))
    return version(host.cluster)


def stale_tag(c):
    deploy_at(c.hosts[0], "first")
    deploy_at(c.hosts[1], "second")


@long
@real_timeouts
def test_an_upgraded_cluster_keeps_what_it_runs():
    with frozen.cluster("0.4.0", stale_tag, managers=3) as (c, _):
        says(c.hosts[0], "second", "exec", "shop_web", "cat", "/version")
        check([deploy_at(h) for h in c.hosts] == ["second"] * 3, "a manager's stale tag was deployed")
        deploy_at(c.hosts[0], "first")
        check(deploy_at(c.hosts[1]) == "first", "a new load of the earlier image does not count")


@long
def test_outdated_loads_go_and_others_stay():
    with Team(workers=1) as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        c.deploy(SHOP)
        for i in range(12):
            c.load(f"localhost/tools:{i}", f"tool {i}")
        kept = ids_on(m)
        made = [loads(ci, IMAGE, str(i)) for i in range(13)]
        wait_for("ten are left", lambda: ids_on(m) == kept | set(made[3:]))


@long
def test_no_digest_or_layer_of_another_team_can_be_named():
    with Team() as c:
        m, ci = c.hosts[0], c.user("ci", "deployer", "--stack", "shop")
        bob = c.user("bob", "deployer", "--stack", "bank")
        c.deploy(SHOP)
        c.load("localhost/private:1", "of an admin")
        private = json.loads(m.swarm("image", "inspect", "localhost/private:1"))[0]
        for digest in (private["Id"], private["RepoDigests"][0].split("@")[1],
                       loads(bob, IMAGE, "of the bank")):
            check_in("may be private", ci.ssh(f"service update --image {IMAGE}@{digest} shop_web", 1))
        check_in("may be private", ci.ssh("service update --image localhost/private:2 shop_web", 1))
        layers = private["RootFS"]["Layers"]
        hollow = tar({
            "c.json": json.dumps({"architecture": private["Architecture"], "os": "linux",
                                  "rootfs": {"type": "layers", "diff_ids": layers}}),
            "manifest.json": json.dumps([{"Config": "c.json", "RepoTags": [IMAGE], "Layers": [
                "blobs/sha256/" + x.split(":")[1] for x in layers]}])})
        ci.ssh("image load", 1, hollow)
        m.swarm("image", "load", stdin=hollow)


@long
def test_compose_up_drops_a_hotfix_whose_tag_was_removed_or_pulled():
    with Team(managers=0) as c, reachable(c.dir) as r:
        c.build(1, 0)
        m, name = c.hosts[0], r.host + "/box:1"
        shop = {"services": {"web": service(image=name)}}

        def runs():
            return m.swarm("service", "inspect", "-f", IMAGE_OF, "shop_web")
        r.add("1", registry.Image("1"))
        m.swarm("registry", "add", "--ca", f"/etc/docker/certs.d/{r.host}/ca.crt", r.host)
        c.deploy(shop)
        pulled, ci = runs(), c.user("ci", "deployer", "--stack", "shop")
        for withdraw in lambda: ci.ssh("image rm " + name), lambda: m.swarm("image", "pull", name):
            ci.ssh("image load", stdin=image(name, "hotfix"))
            ci.deploy(shop)
            check(runs() != pulled, "the hotfix is not deployed")
            check_in(f"swarm image rm {name}", ci.ssh("compose -p shop --project-archive - pull", 1,
                                                      tar({"compose.yaml": json.dumps(shop)})))
            withdraw()
            ci.deploy(shop)
            check(runs() == pulled, "the hotfix stays")
        ci.ssh("image load", stdin=image(name, "hotfix"))
        ci.deploy(shop)
        hotfix = runs()
        ci.ssh("image rm " + name)
        r.answers["/v2/box/manifests/1"] = (403, {}, b"")
        check_in("keeps its current one", ci.deploy(shop))
        check(runs() == hotfix, "the service has lost its only image")


@long
@real_timeouts
@of_stack_deploy
def test_a_deployment_fails_if_its_registry_does_not_answer():
    with Team(managers=0) as c, reachable(c.dir) as r:
        c.build(1, 0)
        m, name = c.hosts[0], r.host + "/box:1"
        shop = {"services": {"web": service(image=name)}}
        r.add("1", registry.Image("1"))
        m.swarm("registry", "add", "--ca", f"/etc/docker/certs.d/{r.host}/ca.crt", r.host)
        m.swarm("image", "pull", name)
        c.deploy(shop)
        pulled, ci = m.swarm("service", "inspect", "-f", IMAGE_OF, "shop_web"), c.user("ci", "deployer", "--stack", "shop")
        for goes_back in lambda: ci.ssh("image rm " + name), lambda: m.swarm("image", "pull", name):
            ci.ssh("image load", stdin=image(name, "hotfix"))
            check_in("not to the one in the registry", ci.deploy(shop))
            goes_back()
            ci.deploy(shop)
            check(m.swarm("service", "inspect", "-f", IMAGE_OF, "shop_web") == pulled, "the hotfix stays")
        r.answers["/v2/box/manifests/1"] = (403, {}, b"")
        for said in (c.deploy(shop, ok=False), c.deploy(shop, "shop", "--dry-run", ok=False),
                     c.deploy(shop, "new", ok=False),
                     ci.docker("service", "update", "--image", name, "shop_web", status=1),
                     m.swarm("service", "update", "--image", name, "shop_web", ok=False)):
            check_in("cannot resolve the current version", said)
            check_in("--resolve-image never", said)
        c.deploy(shop, "shop", "--resolve-image", "never")
        c.deploy(shop, "new", "--resolve-image", "never")
        m.swarm("service", "update", "--force", "shop_web")
        m.swarm("image", "rm", "-f", name)
        check_in("cannot resolve the current version", ci.docker("service", "update", "--image", name, "shop_web", status=1))


@long
@real_timeouts
def test_a_new_service_gets_no_earlier_pull_without_a_word():
    with Team(managers=0) as c, reachable(c.dir) as r:
        c.build(1, 0)
        m, name, boss = c.hosts[0], r.host + "/box:1", c.user("boss", "admin")
        text = json.dumps({"version": "3.9", "services": {"web": service(image=name)}}).encode()
        r.add("1", registry.Image("1"))
        m.swarm("registry", "add", "--ca", f"/etc/docker/certs.d/{r.host}/ca.crt", r.host)
        m.swarm("image", "pull", name)
        m.swarm("image", "tag", name, name + "-mine")
        c.deploy({"services": {"web": service(image=name + "-mine")}}, "mine")
        r.answers["/v2/box/manifests/1"] = (403, {}, b"")
        archive = tar({"compose.yaml": text.decode()})
        check_in("cannot resolve the current version", boss.ssh("up -p third --archive -", 1, archive))
        for stack in "first", "second":
            deploy = ("stack", "deploy", "-c", "-", stack)
            check_in("cannot resolve the current version", boss.docker(*deploy, stdin=text, status=1))
            boss.docker(*deploy, "--resolve-image", "never", stdin=text)
        boss.ssh("up -p third --archive - --resolve-image never", stdin=archive)
        for client in boss.swarm, boss.docker:
            check_in("previously pulled version", client("service", "create", "-d", name))


@long
def test_a_deployment_names_a_load_on_a_worker_that_it_does_not_take():
    with Team(workers=1) as c:
        (m, worker), boss = c.hosts, c.user("boss", "admin")
        for name in IMAGE, "localhost/unrecorded:1":
            shop = {"services": {"web": service(image=name)}}
            worker.swarm("image", "load", stdin=image(name))
            for _ in range(2):
                check("was loaded on" not in boss.deploy(shop), "the same image is named")
            later = image(name, "later " + name)
            worker.swarm("image", "load", stdin=later)
            for words, status in ("stack deploy shop", 0), ("up -p shop", 1):
                check_in("was loaded on " + worker.name, boss.ssh(
                    words + " --archive -", status, tar({"compose.yaml": json.dumps(shop)})))
            m.swarm("image", "load", stdin=later)
            check("was loaded on" not in boss.deploy(shop), "the advice is wrong")
            check(version(c) == "later " + name, version(c))


@long
def test_loads_leave_room_for_other_teams():
    def big(tag):
        return archives.old_save([([f"localhost/app:{tag}"], [
            archives.shell(), tar({"noise": os.urandom(4 << 20).hex()})])])

    with Team(managers=0) as c:
        m = c.host(size="150m")
        m.init()
        ci, bob = (c.user(name, "deployer", "--stack", name) for name in ("ci", "bob"))
        said = [ci.ssh("image load", None, big(i)) for i in range(12)]
        check_in("Loaded image", said[2])
        check_in("is reserved for others", said[-1])
        bob.ssh("image load", stdin=big("bob"))
        check_in("No problems", m.swarm("problems"))
        for i in range(3):
            ci.ssh(f"image rm localhost/app:{i}")
        wait_for("room again", lambda: "Loaded image" in ci.ssh("image load", None, big("more")))
