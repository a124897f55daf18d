"""Living beside the real dockerd, and taking its projects over."""
import os
import random
import shutil
import subprocess
import time

import data
from beside import (IMAGE, SHOP, Beside, BesideDebians, Customer, argv, set_up, old_host,
                    order, sh, start_dockerd, stop_dockerd, with_docker, write)
from node import check, check_in, long, real_timeouts, seed, soak, wait_for
from remedies import follow, follows

IN_DOCKER = "docker exec $(docker ps -qf name=shop.db)"
IN_SWARM = "swarm exec shop_db"
TAKE = "swarm stack deploy --from-docker"
UP = "swarm compose up -d"
SWARM_STACK = """version: "3.8"
services:
  db:
    image: localhost/shop:1
    init: true
    command: busybox nc -ll -p 7000 -e sh /etc/take
    environment: {DIRS: /named /unnamed}
    ports: [{target: 7000, published: 7000, mode: host}]
    volumes: ["data:/named"]
    secrets: [password]
    configs: [{source: settings, target: /etc/settings}]
    networks: [front]
    deploy: {placement: {constraints: [node.labels.disk == fast]}}
  agent:
    image: localhost/shop:1
    init: true
    command: sleep 1000
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy: {mode: global}
volumes: {data: {}}
secrets: {password: {external: true}}
configs: {settings: {external: true}}
networks: {front: {external: true}}
"""


def up(host):
    sh(host, "docker-compose up -d")
    wait_for("Docker's shop answers", lambda: order(host.ip, 0))


def load(host):
    sh(host, f"docker save {IMAGE} | swarm image load")


def reboot(host):
    sh(host, "sync")
    host.power_off()
    host.boot(wait=False).stop()
    set_up(host)
    start_dockerd(host)
    host.start()


def leftovers(host):
    return sh(host, "docker ps -aqf label=swarm.migration.helper; "
              "docker images -q localhost/swarm-migration")


@long
@follows("second-writer")
@real_timeouts
def test_no_second_writer_and_no_empty_twin():
    """A deployment beside Docker's project is refused, by each client and on each
    host, until the user has chosen. A container that comes later is a problem."""
    with Beside(managers=1, workers=1) as c:
        m, w = c.hosts
        set_up(m)
        write(m, SHOP)
        with_docker(w)
        up(w)
        load(w)
        check_in("Docker runs the project shop", sh(w, "swarm stack deploy", 1))
        check_in("can write to /srv/shop/folder",
                 sh(w, "swarm stack deploy --ignore-docker", 1))
        check_in("so the copy may be inconsistent", sh(
            w, "swarm volume import x /var/lib/docker/volumes/shop_data/_data", 1))
        m.create("--name", "second", "--no-resolve-image", "--init", "--mount",
                 "type=bind,src=/srv/shop/folder,dst=/d", IMAGE, "sleep", "1000",
                 wait=False)
        data.says(m, "which swarm does not manage", "service", "ps", "--no-trunc", "second")
        sh(w, "docker-compose stop")
        m.wait_running("second")
        sh(w, "docker-compose start")
        check_in("--shared-writes second", data.says(m, "second-writer", "problems",
                                                     "--format", "json"))
        sh(w, "docker exec -d shop-db-1 sh -c 'exec sleep 1000 >>/folder/journal'")
        m.swarm("service", "update", "-d", "--force", "second")
        data.says(m, ", which swarm does not manage, writes to", "service", "ps", "--no-trunc", "second")
        follow(m, "second-writer", "--shared-writes")
        m.swarm("service", "rm", "second")
        sh(w, "docker-compose stop")
        check_in("anonymous volumes", sh(w, "swarm stack deploy", 1))
        sh(w, "docker-compose -p other up -d")
        check_in("Docker runs the project other", sh(w, "swarm stack deploy", 1))
        sh(w, "docker-compose -p other down")

        sh(w, "docker-compose down")
        stop_dockerd(w)
        check_in("but Docker on h2 has a volume", sh(m, "swarm stack deploy", 1))
        for mode in ("replicated", "global"):
            m.docker("service", "create", "-d", "--no-resolve-image", "--name", mode,
                     "--mode", mode, "--mount", "src=shop_data,dst=/d", IMAGE, "true")
            data.says(m, "would start empty", "service", "ps", "--no-trunc", mode)
            m.swarm("service", "rm", mode)
        check_in("would start empty",
                 m.swarm("run", "--rm", "-v", "shop_data:/d", IMAGE, "true", ok=False))
        check("shop_data" not in m.swarm("volume", "ls"), "a volume was made")
        check_in("--ignore-docker", sh(m, UP, 1))
        sh(m, UP + " --ignore-docker && swarm stack diff")


@long
@real_timeouts
def test_docker_comes_and_goes():
    """Ports answer other computers, the owner's rules come first, and a service
    keeps its socket."""
    with Beside(managers=1) as c:
        m = c.hosts[0]
        data.load(c)
        m.create("--name", "shop", "--no-resolve-image", "-p", "7000:7000", "--init",
                 "--mount", "type=bind,src=/run/docker.sock,dst=/api", data.IMAGE,
                 "busybox", "nc", "-ll", "-p", "7000", "-e", "echo", "ok")
        task = m.live("shop")[0]["ID"]
        with_docker(m)
        sh(m, "iptables -P FORWARD DROP")  # as dockerd does if forwarding was off
        wait_for("the port answers", lambda: order(m.ip, 1))
        sh(m, "iptables -I DOCKER-USER 3 -s 10.9.0.254 -j DROP")
        wait_for("the owner's rule counts", lambda: not order(m.ip, 1))
        sh(m, "iptables -F DOCKER-USER")
        for change in (stop_dockerd, start_dockerd):
            change(m)
            wait_for("the port answers", lambda: order(m.ip, 1))
        check(sh(m, "iptables -S DOCKER-USER").count("-j ACCEPT") == 2, "not two rules")
        check(m.live("shop")[0]["ID"] == task, "the task was replaced")
        m.swarm("service", "update", "--force", "--update-monitor", "0s", "shop")
        inodes = sh(m, "swarm exec shop busybox stat -c %d:%i /api; "
                    "stat -c %d:%i /run/docker.sock").split()
        check(inodes[0] != inodes[1], "the service has got dockerd's socket")
        m.leave()
        check("-j ACCEPT" not in sh(m, "iptables -S DOCKER-USER"), "rules stay")


@long
@real_timeouts
def test_a_project_moves_in_and_out():
    """On one host: no confirmed order is lost by a takeover, a reboot, the way back
    and another takeover."""
    with Beside(managers=1, workers=1) as c:
        m = c.hosts[0]
        with_docker(m)
        up(m)
        with Customer(m) as customer:
            plan = sh(m, "swarm stack diff --from-docker", 2)
            for line in ("volume shop_data on h1 gets Docker's volume shop_data",
                         "/srv/shop/folder on h1 is used as it is", "shop-db-1 on h1"):
                check_in(line, plan)
            check_in("shop-db-1 on h1", sh(m, "swarm compose up --dry-run --from-docker"))
            check_in("swarm compose -p shop up -d --from-docker", sh(m, UP, 1))
            customer.check(m, IN_DOCKER)
            sh(m, UP + " --from-docker")
            customer.check(m, IN_SWARM)
            check_in("already been migrated", sh(m, UP + " --from-docker"))
            first = m.live("shop_db")[0]["ID"]
            sh(m, UP)
            check(m.live("shop_db")[0]["ID"] == first, "the next deployment replaced the task")
            wait_for("its volume has a standby", lambda: "h2" in sh(m, "swarm volume ls"))
            check("replaced" not in sh(m, "swarm stack deploy --dry-run --resolve-image "
                                       "changed"), "a plain deployment differs")
            check(leftovers(m) == "", "the helper stays")
        reboot(m)
        with Customer(m) as later:
            later.confirmed = customer.confirmed
            later.check(m, IN_SWARM)
            check(sh(m, "docker ps -q") == "", "Docker has started a second writer")
            check_in("keeps the earlier files", sh(m, "swarm stack rm --to-docker shop"))
            later.check(m, IN_DOCKER)
            check_in("unless-stopped", sh(m, "docker inspect shop-db-1"))
            sh(m, "docker-compose stop")
            check_in("--from-docker", sh(m, "swarm stack deploy", 1))
            up(m)
            sh(m, TAKE)
            later.check(m, IN_SWARM)
            sh(m, "swarm stack rm --detach=false shop")
            check_in("may be newer than Docker's", sh(m, TAKE, 1))
        sh(m, "docker-compose start && docker-compose stop")
        check_in("has run since it was migrated", sh(m, "swarm stack deploy", 1))


def check_only_a_volume(hosts):
    with hosts(managers=1) as c:
        m = c.hosts[0]
        with_docker(m, SHOP.replace(', "./folder:/folder"', "")
                    .replace('ports: ["7000:7000"]', ""))
        sh(m, f"docker-compose up -d && {IN_DOCKER} sh -c 'echo 1 >/named/rows'")
        sh(m, TAKE + " --timeout 60s")
        check(sh(m, IN_SWARM + " cat /named/rows") == "1\n", "the row is missing")
        sh(m, "sed -i s/data:/other:/g compose.yml && swarm stack deploy --accept data "
           f"&& {IN_SWARM} "
           "sh -c 'echo 2 >/named/rows' && swarm stack rm --to-docker shop")
        check(sh(m, IN_DOCKER + " cat /named/rows") == "2\n", "Docker has old rows")


def test_a_project_with_only_a_volume():
    """The command's first connection then carries the copy. Docker's container gets
    the data back, although the volume has got another name."""
    check_only_a_volume(Beside)


@long
@real_timeouts
def test_a_project_of_debians_docker_and_compose():
    check_only_a_volume(BesideDebians)


def wait_until_seen(m):
    """Nodes look at Docker's volumes from time to time."""
    m.swarm("service", "create", "-d", "--no-resolve-image", "--name", "probe", "--constraint",
            "node.role==worker", "--mount", "src=shop_data,dst=/d", IMAGE)
    data.says(m, "would start empty", "service", "ps", "--no-trunc", "probe")
    m.swarm("service", "rm", "probe")


@long
@real_timeouts
def test_a_project_that_was_built_again():
    """Docker then forgets the image of the container. Its tag is taken only if that
    has the same files. The diff does not warn of the volumes that it fills."""
    with Beside(managers=1) as c:
        m = c.hosts[0]
        with_docker(m, SHOP.replace(f"image: {IMAGE}", "build: ."))
        write(m, f"FROM {IMAGE}\nCOPY version /\n", "Dockerfile")
        sh(m, "echo 1 >version && docker compose up -d --build")
        wait_for("Docker's shop answers", lambda: order(m.ip, 0))
        sh(m, "echo 2 >version && docker compose build")
        sh(m, "docker image inspect $(docker inspect -f {{.Image}} shop-db-1)", 1)
        for command in "swarm stack diff --from-docker", TAKE:
            check_in('"docker compose up -d"', sh(m, command, 1))
        sh(m, "echo 1 >version && docker compose build")
        wait_until_seen(m)
        plan = sh(m, "swarm stack diff --from-docker", 2)
        check("gets Docker's volume" in plan and "start empty" not in plan, plan)
        hostname = sh(m, IN_DOCKER + " busybox hostname")
        sh(m, TAKE)
        check(sh(m, IN_SWARM + " cat /version /named/rows") == "1\n0\n", "other files")
        check(sh(m, IN_SWARM + " busybox hostname") == hostname, "another host name")


@long
@real_timeouts
def test_an_image_that_docker_cannot_export_is_pulled_by_its_digest():
    image = "localhost:5000/shop:1"
    with Beside(managers=1) as c:
        m = c.hosts[0]
        with_docker(m, SHOP.replace(IMAGE, image))
        write(m, "version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: '127.0.0.1:5000'}\n",
              "registry.yml")
        sh(m, f"docker tag {IMAGE} {image} && docker compose up -d")
        wait_for("Docker's shop answers", lambda: order(m.ip, 0))
        c.script("docker", f'[ "$1" != save ] && exec {shutil.which("docker")} "$@"')
        check_in('"swarm image pull"', sh(m, TAKE, 1))
        sh(m, "setsid -f docker-registry serve registry.yml >/dev/null 2>&1")
        wait_for("the registry has it", lambda: "digest:" in sh(m, "docker push " + image, None))
        check_in("the cluster will pull", sh(m, TAKE))
        check(sh(m, IN_SWARM + " cat /named/rows") == "0\n", "the data is missing")


@long
@real_timeouts
def test_a_docker_with_other_user_ids_is_refused():
    """With userns-remap, its volumes are guarded, too, and the advice works."""
    with Beside(managers=1) as c:
        m = c.hosts[0]
        m.inside("sh", "-ec", "echo nobody:100000:65536 >/run/ids; "
                 "mount --bind /run/ids /etc/subuid; mount --bind /run/ids /etc/subgid")
        for folder in c.dir, m.dir:
            os.chmod(folder, 0o755)
        with_docker(m, SHOP.replace(', "./folder:/folder"', ""),
                    ["--userns-remap=nobody:nogroup"])
        sh(m, f"docker compose up -d && {IN_DOCKER} sh -c "
           "'echo 1 >/named/rows; busybox chown -R 7:8 /named'")
        for command in "swarm stack diff --from-docker", TAKE:
            said = sh(m, command, 1)
            check("userns-remap" in said and "--ignore-docker" in said, said)
        check(sh(m, "docker ps -q"), "the project was stopped")
        wait_until_seen(m)
        load(m)
        sh(m, f"docker compose stop && docker run --rm -v shop_data:/d {IMAGE} busybox tar -cC "
           "/d . | swarm volume import shop_data - && swarm stack deploy --ignore-docker")
        owners = sh(m, IN_SWARM + " busybox stat -c %u:%g /named /named/rows")
        check(owners == "7:8\n7:8\n", owners)


@long
@real_timeouts
def test_a_project_moves_by_ssh():
    """From another host to a worker, with a folder and a single file, and back."""
    more = '"./folder:/folder", "./one:/file/rows", "./folder/inner:/inner"'
    file = SHOP.replace('"./folder:/folder"', more).replace(
        "/unnamed /folder", "/unnamed /folder /file /inner")
    dirs = ("/named", "/unnamed", "/folder", "/file", "/inner")
    with Beside(managers=1, workers=1) as c:
        m, w = c.hosts
        old = old_host(c, file)
        write(old, "", "one")
        up(old)
        for h in (m, w):
            set_up(h)
        write(m, file.replace("restart:", "deploy: {placement: {constraints: "
                              "[node.role == worker]}}\n    restart:") +
              "x-swarm-meaning: compose\n")
        with Customer(old, w) as customer:
            sh(m, f"{UP} --from-docker=ssh://{old.ip}")
            customer.check(m, IN_SWARM, dirs)
            check(data.home(c, "shop_db") is w, "it is not on the worker")
            sh(m, f"swarm stack rm --to-docker=ssh://{old.ip} shop")
            customer.check(old, IN_DOCKER, dirs)
            check(leftovers(old) == "", "the helper stays")


@long
@real_timeouts
def test_a_stack_of_dockers_swarm():
    """Its secret, config, network and unnamed volume come along."""
    with Beside(managers=1) as c:
        m = c.hosts[0]
        old = old_host(c, SWARM_STACK)
        set_up(m)
        sh(old, f"""set -e; docker swarm init --advertise-addr {old.ip}
            printf 'open sesame' | docker secret create password -
            printf 'colour=red' | docker config create settings -
            docker network create -d overlay front
            docker node update --label-add disk=fast {old.name}
            docker stack deploy --resolve-image never -c compose.yml shop""")
        wait_for("Docker's shop answers", lambda: order(old.ip, 0))
        take = f"{TAKE}=ssh://{old.ip} shop"
        write(m, SWARM_STACK)
        check_in("meets the constraints of shop_db", sh(m, take, 1))
        m.swarm("node", "update", "--label-add", "disk=fast", m.name)
        check_in("in an anonymous volume", sh(m, take, 1))
        check(m.swarm("secret", "ls", "-q") == "", "a refusal has left a secret")
        write(m, SWARM_STACK.replace('"data:/named"', '"data:/named", "more:/unnamed"')
              .replace("{data: {}}", "{data: {}, more: {}}"))
        with Customer(old, m) as customer:
            check("sesame" not in sh(m, take), "the secret was printed")
            customer.check(m, IN_SWARM, ("/named", "/unnamed"))
            check(sh(m, IN_SWARM + " cat /run/secrets/password /etc/settings") ==
                  "open sesamecolour=red", "the secret or the config differs")
            check_in('"swarm.socket": "swarm"', m.swarm("service", "inspect", "shop_agent"))
            check(sh(old, "docker ps -q") == "", "Docker's tasks run")
            sh(m, f"swarm stack rm --to-docker=ssh://{old.ip} shop")
            customer.check(old, IN_DOCKER, ("/named", "/unnamed"))
            wait_for("the agent runs", lambda: sh(old, "docker ps -qf name=shop_agent"))


@long
@real_timeouts
def test_a_failure_leaves_the_project_in_docker():
    """Most failures come before the stop. After one that comes before the first
    task, Docker's project runs again."""
    with Beside(managers=1) as c:
        m = c.hosts[0]
        with_docker(m)
        up(m)
        started = "docker inspect -f '{{.State.StartedAt}}' shop-db-1"
        before = sh(m, started)
        sh(m, f"docker run -d --name port -p 7001:1 {IMAGE} sleep 1000")
        for was, now, why in (
                ('"7000:7000"', '"7001:7000"', "needs port 7001"),
                ('"data:/named", ', "", "which the compose file does not mount"),
                ("  db:", "  base:", "Docker is running shop_db"),
                ("shop:1", "none:1", "cannot copy the image")):
            write(m, SHOP.replace(was, now))
            check_in(why, sh(m, TAKE, 1))
        write(m, SHOP)
        sh(m, f"docker run -d --name thief -v shop_data:/d {IMAGE} sleep 1000")
        check_in("container thief", sh(m, TAKE, 1))
        sh(m, "docker rm -f thief; docker volume create -o type=none -o o=bind "
           "-o device=/srv shop_share")
        write(m, SHOP.replace('"data:', '"share:/share", "data:').replace(
            "{data: {}}", "{data: {}, share: {external: true, name: shop_share}}"))
        check_in("mounts external storage", sh(m, TAKE, 1))
        sh(m, "head -c 30M /dev/urandom >/var/lib/docker/volumes/shop_data/_data/large")
        small = c.host(size="24m")
        small.join(m)
        c.wait_ready()
        write(m, SHOP.replace(', "./folder:/folder"', "").replace(
            "init:", "deploy: {labels: [swarm.ephemeral=/folder]}\n    init:") +
            "x-swarm-meaning: compose\n")
        check_in("cannot copy volume shop_data", sh(m, f"{TAKE} --on {small.name}", 1))
        m.swarm("node", "pause", small.name)
        check(sh(m, started) == before, "Docker's project was stopped")
        write(m, SHOP.replace("init:", "devices: [/dev/none:/dev/none]\n    init:"))
        with Customer(m) as customer:
            check_in("Starting shop in Docker again", sh(m, TAKE + " --timeout 5s", 1))
            customer.check(m, IN_DOCKER)
            write(m, SHOP)
            sh(m, TAKE)
            customer.check(m, IN_SWARM)
        write(m, "#!/bin/sh\nexit 3", "fail")
        sh(m, "chmod +x fail; docker cp fail shop-db-1:/bin/busybox")
        check_in("shop-db-1 failed", sh(m, "swarm stack rm --to-docker shop", 1))


@long
@real_timeouts
def test_a_volume_of_another_stack_survives_a_failed_takeover():
    with Beside(managers=1) as c:
        m = c.hosts[0]
        with_docker(m)
        up(m)
        load(m)
        sh(m, "docker-compose stop")
        m.create("--name", "other", "--no-resolve-image", "--init", "--label",
                 "swarm.ignore-docker=all", "--mount", "src=shop_data,dst=/d", IMAGE,
                 "sleep", "1000")
        sh(m, "swarm exec other sh -c 'echo 1 >/d/rows'")
        write(m, SHOP.replace("init:", "devices: [/dev/none:/dev/none]\n    init:"))
        check_in("is shared with another stack", sh(m, TAKE + " --timeout 3s", 1))
        check(sh(m, "swarm exec other cat /d/rows") == "1\n", "it has lost its volume")


def killed(host, command, step, with_guard):
    """Kills the command at a line of its output plus some seconds, as a power cut of
    the client does if the guard goes, too. Returns when all its processes have ended.
    """
    line, seconds = step
    p = subprocess.Popen(argv(host, "exec " + command, "/srv/shop"), text=True,
                         stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def children(pid):
        with open(f"/proc/{pid}/task/{pid}/children") as f:
            return [int(x) for x in f.read().split()]
    for said in p.stdout:
        if line in said:
            time.sleep(seconds)
            if p.poll() is None:
                client = children(p.pid)[0]
                for pid in children(client)[:with_guard] + [client]:
                    os.kill(pid, 9)
            break
    else:
        check(False, f"{command} did not say {line}")
    p.communicate()


@long
@soak
@real_timeouts
def test_the_client_is_killed_at_each_step():
    """Then one of the two runs the shop, at the latest after the command is repeated,
    and it has all orders."""
    draw = random.Random(seed())
    there = [("gets Docker's", 0.2), ("Stopping", 0), ("Stopping", draw.random()),
             ("Stopping", 2 * draw.random()), ("Creating", 0)]
    back = [("gets volume", 0), ("Removing", 0), ("Removing", draw.random()),
            ("keeps the earlier", 0), ("Starting shop", 0)]
    give = "swarm stack rm --to-docker shop"
    with Beside(managers=1) as c:
        m = c.hosts[0]
        with_docker(m)
        up(m)
        with Customer(m) as customer:
            for i, steps in enumerate(zip(there, back)):
                with_guard = i % 2 == 0
                killed(m, TAKE, steps[0], with_guard)
                if i < 2:
                    customer.check(m, IN_DOCKER)
                sh(m, TAKE)
                customer.check(m, IN_SWARM)
                killed(m, give, steps[1], with_guard)
                said = sh(m, give, None)
                check("Starting" in said or "no record" in said, said)
                customer.check(m, IN_DOCKER)
