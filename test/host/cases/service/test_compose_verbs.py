"""swarm compose: its flags, and what test/parity cannot compare with one host's Docker."""
import json
import os
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import registry
from cluster import Cluster
from data import IMAGE, load, only_on
from dockerd import CURRENT
from node import SWARM, Node, Skipped, check, check_in, long, real_timeouts, wait_for
from project import Project, on, own_disks
from team import Team, image, tar
from team import service as team_service
from test_login import Private

OMITTED_VERBS = {"bridge", "commit", "export", "publish", "watch"}


def said_by(*argv):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          stdin=subprocess.DEVNULL, check=False).stdout


def flags_in(page):
    """Returns {name: (letter, whether it takes a value)}."""
    rows = re.findall(r"^  (?:-(\w), |    )--([\w-]+)( \S+)?(?:  |$)", page, re.M)
    return {name: (letter, bool(value)) for letter, name, value in rows}


def test_each_flag_of_docker_compose_works_or_is_refused_with_a_reason():
    theirs = CURRENT + "/docker-compose"
    if not os.path.exists(theirs):
        raise Skipped("conda", "today's Compose is not unpacked")
    verbs = set(re.findall(r"^  ([a-z]+)  ", said_by(theirs, "--help"), re.M))
    shared = flags_in(said_by(SWARM, "compose", "--help"))
    check(len(verbs) >= 35 and OMITTED_VERBS < verbs, verbs)
    count = 0
    for verb in [[]] + [[verb] for verb in sorted(verbs - OMITTED_VERBS)]:
        ours = shared | flags_in(said_by(SWARM, "compose", *verb, "--help"))
        for name, (letter, has_value) in flags_in(said_by(theirs, *verb, "--help")).items():
            count += 1
            if name in ours:
                check(ours[name] == (letter, has_value), f"{verb} --{name}: {ours[name]}")
                continue
            for word in ["--" + name] + ["-" + letter] * bool(letter):
                said = said_by(SWARM, "compose", *verb, word, *["x"] * has_value)
                check(re.match(f"--{name} is not supported: .{{20}}", said), f"{verb} {word}: {said}")
    check(count > 180, f"only {count} flags were compared")
    for verb in OMITTED_VERBS:
        check(len(said_by(SWARM, "compose", verb).splitlines()) == 2, f"{verb} gets no advice")


def service(script="", **keys):
    return {"image": IMAGE, "entrypoint": ["sh", "-c", script + "\nexec sleep 1000"], "init": True,
            "restart": "always", "deploy": {"update_config": {"monitor": "100ms"}}, **keys}


def write(p, **services):
    p.put("compose.yml", json.dumps({"services": services, "volumes": {"data": {}}}))


def compose(p, *words, ok=True):
    return p.swarm("compose", *words, ok=ok)


def test_a_project_from_another_computer():
    """The verbs reach a container on a worker, and switching to "swarm up" changes nothing."""
    with Cluster(managers=1, workers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {"page": "home"}, door=c.hosts[0].host)
        db = service("echo hello", volumes=["data:/d"])
        db["deploy"]["placement"] = {"constraints": ["node.role == worker"]}
        write(p, db=db)
        check_in("shop is deployed", compose(p, "up", "-d"))
        check_in("No changes", p.swarm("up", "--dry-run"))
        row = json.loads(compose(p, "ps", "--format", "json"))
        check((row["Name"], row["State"], row["ExitCode"]) == ("shop-db-1", "running", 0), row)
        check(compose(p, "logs") == "db-1  | hello\n", compose(p, "logs"))
        compose(p, "cp", "page", "db:/d/page")
        check(compose(p, "exec", "db", "cat", "/d/page") == "home", "the file is missing")
        write(p, db={**db, "environment": ["NEW=yes"]})
        said = compose(p, "run", "--rm", "--entrypoint", "sh", "db", "-c", "cat /d/page; echo $NEW")
        check(said == "homeyes\n", said)
        check_in("are on another node", compose(p, "run", "-v", "./out:/out", "db", "true", ok=False))
        said = subprocess.run([SWARM, "-H", p.door, "exec", "db", "cat"], cwd=p.folder, input=b"dump",
                              capture_output=True, check=True)
        check_in("standard input was not passed", said.stderr.decode())
        check_in("sleep 1000", compose(p, "top"))
        check(compose(p, "volumes", "-q") == "shop_data\n", compose(p, "volumes"))
        compose(p, "kill")
        check_in("Exited (1", compose(p, "ps", "-a"))
        check_in(f"Deleting volume shop_data on {c.hosts[1].name}", compose(p, "down", "-v"))
        check(not compose(p, "volumes", "-q"), "the volume stays")


@long
def test_a_service_with_many_replicas_shows_each_command_and_pause():
    with Cluster(managers=1) as c:
        load(c)
        m = c.hosts[0]
        p = Project("shop", {}, m)
        write(p, web=service(deploy={"replicas": 7}))
        compose(p, "up", "-d")
        rows = compose(p, "ps").splitlines()[1:]
        check(len(rows) == 7 and all('"sh -c' in row and " Up " in row for row in rows), rows)
        last = compose(p, "ps", "-q").split()[-1]
        m.swarm("pause", last)
        wait_for("ps shows the pause", lambda: compose(p, "ps", "-q", "--status", "paused").split() == [last])
        check_in("shop-web-7 is paused", compose(p, "up", "-d", ok=False))
        m.swarm("unpause", last)
        check("Paused" not in compose(p, "ps"), "it still counts as paused")


@long
def test_a_run_of_a_service_that_is_not_deployed_finds_the_files_of_its_project():
    with Cluster(managers=1, workers=1) as c:
        own_disks(c)
        load(c)
        m = c.hosts[0]
        p = Project("shop", {"conf/f": "here"}, m)
        write(p, db=service(deploy={"placement": {"constraints": ["node.role == manager"]}}),
              tool=service(volumes=["./conf:/conf:ro", "./out:/out"], profiles=["tools"]))
        compose(p, "up", "-d")
        compose(p, "run", "--rm", "--entrypoint", "sh", "tool", "-c", "cat /conf/f >/out/f")
        check(p.get("out/f") == "here", "the output is not in the project")


@long
def test_a_new_folder_beside_a_volume_on_another_host_moves_the_volume():
    with Cluster(managers=1, workers=1) as c:
        own_disks(c)
        load(c)
        m, worker = c.hosts
        p = Project("shop", {}, m)
        write(p, db=service(volumes=["data:/d"]))
        only_on(c, worker, lambda: compose(p, "up", "-d"))
        write(p, db=service(volumes=["data:/d", "./folder:/f"]))
        compose(p, "up", "-d")
        check(m.swarm("volume", "inspect", "-f", "{{.Status.Node}}", "shop_data").strip() == m.name, "its node")


@long
def test_a_failed_deployment_does_not_make_a_scale_flag_permanent():
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {}, c.hosts[0])
        write(p, web=service())
        compose(p, "up", "-d", "--scale", "web=2")
        write(p, web=service("exit 1"))
        compose(p, "up", "-d", ok=False)
        c.hosts[0].wait_running("shop_web", 2)
        write(p, web=service())
        compose(p, "up", "-d")
        check(c.hosts[0].ask("GET", "/services/shop_web").json()["Spec"]["Mode"]["Replicated"]["Replicas"] == 1,
              "the flag has become permanent")


def test_scale_with_no_recreate_adds_a_replica_and_ignores_edits():
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {}, c.hosts[0])
        agent = service(deploy={"mode": "global"})
        write(p, web=service(), agent=agent)
        compose(p, "up", "-d")
        first = compose(p, "ps", "-q", "web").split()
        write(p, web=service(environment=["EDITED=1"]), agent=agent, new=service())
        compose(p, "up", "-d", "--scale", "web=2", "--scale", "new=2", "--no-recreate")
        now = compose(p, "ps", "-q", "web").split()
        check(len(now) == 2 and first[0] in now, (first, now))
        check("EDITED" not in p.swarm("service", "inspect", "shop_web"), "the edit was deployed")
        c.hosts[0].wait_running("shop_new", 2)
        check_in("cannot be scaled", compose(p, "up", "-d", "--scale", "agent=2", "--no-recreate", ok=False))


def test_hooks_run_in_the_container_and_their_failure_fails_the_deployment():
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {}, c.hosts[0])
        write(p, db=service(post_start=[{"command": "sh -c 'echo $$WHAT in $$PWD'", "working_dir": "/tmp",
                                         "environment": {"WHAT": "setup"}}],
                            pre_stop=[{"command": "echo farewell"}, {"command": "sleep 1000"}],
                            healthcheck={"test": "true", "interval": "100ms"}))
        compose(p, "up", "-d")
        compose(p, "stop", "-t", "15")
        check(compose(p, "logs", "--no-log-prefix").splitlines() ==
              ["setup in /tmp", "farewell", "pre_stop command 2 failed: it took too long"], compose(p, "logs"))
        check_in("Exited (143)", compose(p, "ps", "-a"))
        compose(p, "down")
        write(p, web=service(post_start=[{"command": "false"}], healthcheck={"test": "true"}))
        compose(p, "up", "-d", ok=False)
        check_in("post_start command 1 failed: exit status 1", compose(p, "logs"))


@long
def test_hooks_of_a_short_command_and_of_a_killed_container():
    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        p = Project("shop", {}, c.hosts[0])
        write(p, db=service(stop_signal="SIGKILL", pre_stop=[{"command": "echo farewell"}]),
              tool=service(post_start=[{"command": "sleep 1000"}]),
              broken=service(post_start=[{"command": "sh -c 'echo no such user; exit 3'"}]))
        compose(p, "up", "-d", "db")
        check_in("tool has no container", compose(p, "start", "tool"))
        for command in ["true"] * 5 + ["sleep 0.5"] * 5:
            compose(p, "run", "--rm", "--entrypoint", command, "tool")
        said = compose(p, "run", "--rm", "broken", ok=False)
        check_in("no such user\npost_start command 1 failed: exit status 3", said)
        compose(p, "stop", "db")
        check_in("farewell", compose(p, "logs", "db"))
        check_in("Exited (137)", compose(p, "ps", "-a"))


def test_a_hook_that_ends_together_with_its_container_has_not_failed():
    """The supervisor is stopped meanwhile, so that it learns of both exits at once."""
    with ThreadPoolExecutor() as pool, Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        m, p = c.hosts[0], Project("shop", {}, c.hosts[0])
        write(p, tool=service(post_start=[{"command": "sleep 1000"}]))
        command = pool.submit(compose, p, "run", "--rm", "--entrypoint",
                              "sh -c 'sleep 999; true'", "tool")
        for name in "sleep 999", "sleep 1000":
            wait_for(f"{name} runs", lambda name=name: m.inside("pgrep", "-fx", name, ok=False))
        supervisor = m.outer_pid(int(m.inside("pgrep", "-of", "swarm shim ")))
        os.kill(supervisor, signal.SIGSTOP)
        try:
            m.inside("kill", m.inside("pgrep", "-fx", "sleep 999").strip())
            wait_for("both have exited", lambda: said_by(
                "ps", "-o", "state=", "--ppid", str(supervisor)).split() == ["Z", "Z"])
        finally:
            os.kill(supervisor, signal.SIGCONT)
        check("failed" not in command.result(), command.result())


@long
def test_a_deployment_waits_for_hooks_without_a_health_check():
    def hook(end):
        write(p, web=service(post_start=[{"command": ["sh", "-c", "sleep 7; " + end]}]))

    with Cluster(managers=1) as c:
        own_disks(c)
        load(c)
        m, p = c.hosts[0], Project("shop", {}, c.hosts[0])
        hook(": >/done")
        compose(p, "up", "-d")
        compose(p, "exec", "web", "cat", "/done")
        hook("exit 3")
        compose(p, "up", "-d", ok=False)
        compose(p, "exec", "web", "cat", "/done")
        compose(p, "down")
        hook(": >/done")
        p.swarm("up", "--detach")
        wait_for("it waits", lambda: "post_start" in m.swarm("service", "ps", "--no-trunc", "shop_web"))
        m.stop()
        m.start()
        wait_for("a new daemon sees their end", lambda: "1/1" in m.swarm("service", "ls"))
        compose(p, "exec", "web", "cat", "/done")


def test_a_moved_tag_is_deployed_only_on_request():
    """Neither an edit nor "down" upgrades. An unchanged tag costs no GET of its manifest."""
    def publish(r, version):
        it = registry.Image(files=[("version", version.encode())])
        r.answers.update(registry.Registry([it]).answers)
        return it.ref

    with registry.Registry([]) as r, Node() as n:
        n.init()
        subprocess.run(["mount", "-t", "tmpfs", "none", "/mnt"], check=True)
        p = Project("shop", {}, door="unix://" + n.sock)
        db = service(image=publish(r, "1"))
        path = f"/distribution/{db['image']}/json"
        whole = n.ask("GET", path).json()
        brief = n.ask("GET", f"{path}?expected={whole['Descriptor']['digest']}").json()
        check(whole["Platforms"] and not brief["Platforms"], "the manifest was read again")
        write(p, db=db)
        compose(p, "up", "-d")
        for steps, version in ([["up", "-d", "--force-recreate"]], "1"), ([["down"], ["up", "-d"]], "1"), \
                              ([["pull"], ["down"], ["up", "-d"]], "2"):
            publish(r, "2")
            for words in steps:
                compose(p, *words)
            check(compose(p, "exec", "db", "cat", "/version") == version, f"after {steps}")
        publish(r, "3")
        check_in("has changed, so service shop_db gets the new image", p.swarm("up"))
        for words in ["up", "-d"], ["down"], ["up", "-d"]:
            compose(p, *words)
        check(compose(p, "exec", "db", "cat", "/version") == "3", "an earlier pull was deployed")


@long
def test_a_deployer_uses_the_verbs_within_its_role():
    with Team() as c:
        m = c.hosts[0]
        project = {"services": {"web": team_service(environment=["V=1"], volumes=["data:/d"])},
                   "volumes": {"data": {}}}
        c.deploy(project)
        ci = c.user("ci", "deployer", "--stack", "shop")

        def ssh(words, status=0):
            return ci.ssh("compose -p shop --project-archive - " + words, status,
                          tar({"compose.yaml": json.dumps(project)}))

        ci.swarm("image", "load", stdin=image(project["services"]["web"]["image"], "2"))
        project["services"]["web"]["environment"] = ["V=2"]
        check_in("2 2", ssh("run --rm --entrypoint sh web -c 'echo $V $(cat /version)'"))
        check_in("may not change", ssh("run --rm --cap-add SYS_ADMIN web true", 1))
        said = ssh("run --rm -v /etc:/etc2 web true", 1)
        check_in("may not change", said)
        check_in("do not appear in /etc on this computer", said)
        ssh("up -d")
        check_in("2", ci.ssh("compose -p shop exec web cat /version"))
        ssh("run --rm --name shop-tool -l team=a web true")
        for flags in "--name db", "-p 8080:80", "-l traefik.enable=true":
            check_in("is a deployer, and may not", ssh(f"run --rm {flags} web true", 1))
        check(ssh("volumes -q") == "shop_data\n", "the volumes")
        for words in "config", "scale web=1", "create", "ls":
            ssh(words)
        for words in ("ps", "logs", "top", "images", "stats --no-stream", "events --until 0s", "pause", "unpause",
                      "kill -s CONT", "cp web:/version -", "restart", "stop -t 1", "start", "kill"):
            ci.ssh("compose -p shop " + words)
        ci.ssh("compose -p shop wait web", 137)
        for words in "down", "down web", "rm -sf":
            ssh("up -d")
            check_in("only stopped", ci.ssh("compose -p shop " + words))
            check(not ci.ssh("compose -p shop ps -q") and "shop_web" in m.swarm("service", "ls"), words)
        ssh("up -d")
        check_in("may not delete volumes", ci.ssh("compose -p shop down -v", 1))
        check(ci.ssh("compose -p shop ps -q"), "a refused command has stopped the service")


@long
@real_timeouts
def test_a_private_image_needs_only_the_login_of_the_client():
    """A deployer without a login then pulls it, unless that would upgrade another stack."""
    def publish(version):
        r.mock.add("1", registry.Image(files=[("version", version.encode())]))

    with Private() as r, Team() as c:
        m = c.hosts[0]
        shutil.copyfile("/etc/hosts", on(m, "/etc/hosts"))
        shutil.copytree("/etc/docker", on(m, "/etc/docker"), dirs_exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "none", "/mnt"], check=True)
        p = Project("shop", {}, door=m.host)
        write(p, web=service(image=r.host + "/box:1"))
        project = json.loads(p.get("compose.yml"))
        with mock.patch.dict(os.environ, r.login(m)):
            publish("0")
            check(compose(p, "run", "--rm", "--entrypoint", "cat", "web", "/version").endswith("0"), "the run")
            publish("1")
            check_in("Storing your registry login with service shop_web", p.swarm("up"))
            check("Storing" not in p.swarm("up"), "the service has it already")
        ci = c.user("ci", "deployer", "--stack", "shop")

        def ssh(words, status=0):
            return ci.ssh("compose -p shop --project-archive - " + words, status,
                          tar({"compose.yaml": json.dumps(project)}))

        publish("2")
        ssh("pull")
        ssh("up -d")
        check(compose(p, "exec", "web", "cat", "/version") == "2", "the pull was not deployed")
        with mock.patch.dict(os.environ, r.login(m)):
            compose(p, "-p", "bank", "up", "-d")
        ssh("pull")
        publish("3")
        check_in("another stack uses that tag", ssh("pull", 1))
        check_in("a tag and no digest", ci.ssh(f"image pull {r.host}/box@sha256:{'0' * 64}", 1))
        check_in("have not used that repository", ci.ssh(f"image pull {r.host}/other:1", 1))
        ssh("up -d --pull always")
        check(compose(p, "exec", "web", "cat", "/version") == "3", "the remedy")
