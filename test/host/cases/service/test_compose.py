"""Projects for Compose: deployed from their folder, and built on the client."""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

import archives
import dockerd
import images
from cluster import Cluster
from node import SWARM, Node, Skipped, check, check_in, long, wait_for


def write(folder, files):
    for name, text in files.items():
        path = os.path.join(folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as f:
            f.write(text)


def stack(n, folder, *words, **kw):
    """Runs swarm stack in the folder. Returns both outputs."""
    return n.command(["env", "-C", folder, SWARM, "-H", n.host, "stack",
                      *words], stderr=True, **kw)


def ids(n):
    return sorted(t["ID"] for t in n.tasks())


PROJECT = {
    "docker-compose.yaml": """
x-quick: &quick {image: busybox, stop_grace_period: 0s, stop_signal: SIGKILL}
services:
  migrate:
    <<: *quick
    command: sh -c 'echo $(hostname) >>/data/runs'
    volumes: ["data:/data"]
  php8.2:
    <<: *quick
    command: sleep 1000
    hostname: mail
    domainname: example.test
    env_file: app.env
    environment: {FILTER: "(uid={{user}})", PROJECT: $COMPOSE_PROJECT_NAME}
    tmpfs: /scratch:exec,uid=7
    volumes_from: [migrate:ro]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {data: }
""",
    "docker-compose.override.yml": "services: {php8.2: {user: '7'}}",
    ".env": "HASH=$2y$10$1\nHOST=shop.test\n",
    "app.env": 'URL="https://${HOST}/" # the site\n',
    "src/empty": "",
}


def test_a_project_runs_from_its_folder():
    with Node() as n:
        folder = os.path.join(n.dir, "My Shop")
        write(folder, PROJECT)
        check_in("name: myshop\n", stack(n, folder, "config"))  # no cluster
        n.init()
        n.swarm("image", "load", "-i", images.busybox(n.dir))
        stack(n, folder, "deploy", "--detach")
        n.wait_running("myshop_php8.2")
        said = n.swarm(
            "exec", "myshop_php8.2.1", "sh", "-c",
            "cp /bin/busybox /scratch/echo; /scratch/echo $URL $FILTER "
            "$PROJECT $(id -u) $(stat -c %u /scratch) $(hostname -f) "
            "$(wc -l </data/runs)")
        check(said == "https://shop.test/ (uid={{user}}) myshop 7 7 "
              "mail.example.test 1\n", said)

        stack(n, folder + "/src", "diff")
        check_in("myshop_php8.2", stack(n, folder, "ps"))
        printed = n.command(["env", "-C", folder, SWARM, "-H", n.host, "stack",
                             "config"])
        stack(n, "/", "diff", "-c", "-", stdin=printed.encode())


def test_a_deployed_stack_keeps_its_meaning():
    """Also if the file gets another name, until the file says otherwise."""
    text = "services: {a: {image: localhost/a, env_file: e, scale: 0}}\n"
    flags = ("--resolve-image", "never", "shop")
    with Node() as n:
        n.init()
        write(n.dir, {"stack.yml": text, "e": 'A="a"\n'})
        stack(n, n.dir, "deploy", "--detach", *flags)
        os.rename(n.dir + "/stack.yml", n.dir + "/compose.yml")
        check_in("because the stack was deployed that way",
                 stack(n, n.dir, "diff", *flags))
        write(n.dir, {"compose.yml": "x-swarm-meaning: compose\n" + text})
        check_in("environment[A]", stack(n, n.dir, "diff", *flags, ok=False))


def test_a_folder_names_its_stack_unless_that_leaves_volumes_behind():
    files = {"compose.yml": "services: {a: {image: localhost/a, scale: 0}}\n"}
    with Node() as n:
        n.init()
        n.swarm("volume", "create", "--label", "com.docker.stack.namespace=old", "old_data")
        for name in "new-", "old_":
            write(f"{n.dir}/{name}", files)
            stack(n, f"{n.dir}/{name}", "deploy", "--detach", "--resolve-image", "never")
        names = n.swarm("service", "ls", "--format", "{{.Name}}").split()
        check(names == ["new-_a", "old_a"], names)


def test_a_stack_that_is_too_large_is_told_to_split():
    with Node() as n:
        n.init()
        write(n.dir, {"stack.yml": "services:\n" + "".join(
            f"  s{i}: {{image: a, command: {'x' * 50000}}}\n" for i in range(100))})
        for words in ["config"], ["deploy", "--resolve-image", "never", "big"]:
            check_in("100 services, but the limit is 4194304: split",
                     stack(n, n.dir, *words, ok=False))


def test_config_refuses_what_the_managers_refuse():
    """Without a daemon, and with no false problem after a refused network."""
    text = """services:
  a: {image: a, networks: [lan, outside], secrets: [key]}
  b: {image: b, networks: [lan], logging: {driver: splunk}}
networks: {lan: {driver_opts: {speed: high}}, outside: {external: true}}
secrets: {key: {external: true}}
"""
    n = Node()
    try:
        write(n.dir, {"stack.yml": text})
        lines = stack(n, n.dir, "config", ok=False).splitlines()
        check(len(lines) == 2 and "--" not in "".join(lines), lines)
        check_in("stack.yml:4: networks.lan: ", lines[0])
        check_in("stack.yml:3: services.b: the log driver splunk", lines[1])
    finally:
        shutil.rmtree(n.dir)


def test_variables_come_from_a_pipe_and_not_from_a_folder():
    """The pipe is needed three times. A folder .env belongs to Python."""
    with tempfile.TemporaryDirectory() as folder:
        write(folder, {".env/bin/python": "", "compose.yml": """
services: {a: {image: "a:${TAG:-0}", secrets: [key]}}
secrets: {key: {environment: PATH}, tag: {environment: "${NAME:-PATH}"}}
"""})
        for flags, tag in ([], 0), (["--env-file", "/dev/stdin"], 1):
            said = subprocess.run(
                [SWARM, "-H", f"unix://{folder}/none", "stack", "config",
                 *flags], cwd=folder, input="TAG=1\nNAME=TAG\n", text=True,
                capture_output=True, check=False)
            check(f"image: a:{tag}\n" in said.stdout, said)


BUILT = {
    "compose.yml": """
services:
  web:
    build: {context: web, dockerfile: Web.Dockerfile, args: [WORD]}
    stop_signal: SIGKILL
    deploy: {replicas: 2}
  twin:
    image: shop-web
    stop_signal: SIGKILL
""",
    ".env": "COMPOSE_PROJECT_NAME=shop\nWORD=hello\n",
    "web/Web.Dockerfile": """FROM scratch
COPY busybox /busybox
ARG WORD
ENV WORD=$WORD
COPY page /page
HEALTHCHECK --interval=1s CMD ["/busybox", "true"]
CMD ["/busybox", "sleep", "1000"]
""",
    "web/page": "one\n",
}


def pages(hosts):
    """Returns what the running containers of the hosts serve."""
    return sorted(
        h.swarm("exec", c["Id"], "/busybox", "sh", "-c",
                "echo $WORD $(/busybox cat /page)", ok=None)
        for h in hosts for c in h.ask("GET", "/containers/json").json())


def builds(hosts, env, *build):
    n = hosts[0]
    folder = os.path.join(n.dir, "project")
    write(folder, BUILT)
    shutil.copy(shutil.which("busybox"), folder + "/web")

    def deploy(*flags, **kw):
        return stack(n, folder, "deploy", "--detach", *flags, env=env, **kw)

    def serves(text):
        wait_for(text, lambda: pages(hosts) == [f"hello {text}\n"] * 3)

    check_in("2 of its 2 layers sent", deploy(*build))
    serves("one")
    web = json.loads(n.swarm("service", "inspect", "shop_web"))[0]["Spec"]
    check(re.fullmatch("shop-web:latest@sha256:[0-9a-f]{64}",
                       web["TaskTemplate"]["ContainerSpec"]["Image"]), web)
    for flags in (build, ()):
        said = deploy(*flags)
        check("Updating" not in said and "Loaded" not in said, said)

    recipe = "web/Web.Dockerfile"
    write(folder, {recipe: BUILT[recipe] + "LABEL only=this\n"})
    check_in("0 of its 2 layers sent", deploy(*build))
    write(folder, {"web/page": "two\n"})
    check_in("1 of its 2 layers sent", deploy(*build))
    serves("two")
    n.swarm("image", "save", "-o", n.dir + "/saved.tar", "shop-web")

    before = ids(n)
    os.remove(folder + "/web/page")
    check_in("nothing was deployed, because the build of shop_web failed",
             deploy(*build, ok=False))
    check(ids(n) == before, "a failed build replaces no task")


def storage_env(where, program):
    """Returns variables with which buildah and podman keep their images in
    where."""
    if shutil.which(program) is None:
        raise Skipped("programs", "no " + program)
    write(where, {"storage.conf": f"""[storage]
driver = "vfs"
graphroot = "{where}/buildah"
runroot = "{where}/buildah-run"
"""})
    return {"CONTAINERS_STORAGE_CONF": where + "/storage.conf"}


@long
def test_buildah_builds_for_a_cluster():
    """The worker gets each image from the manager."""
    with Cluster(1, 1) as c:
        builds(c.hosts, storage_env(c.dir, "buildah"), "--build",
               "--builder", "buildah")


@long
def test_podman_builds():
    """The docker here talks to swarm, so it is passed over."""
    with Node() as n:
        n.init()
        builds([n], {**storage_env(n.dir, "podman"), "DOCKER_HOST": n.host},
               "--build")


def client_of(real):
    dockerd.add_plugins(real.dir + "/client")
    return {"DOCKER_HOST": "unix://" + real.sock, "DOCKER_CONFIG": real.dir + "/client"}


@long
def test_docker_builds():
    with dockerd.Dockerd() as real, Node() as n:
        n.init()
        builds([n], client_of(real), "--build")


@long
def test_debians_docker_builds_without_buildx():
    with dockerd.Dockerd(debians=True) as real, Node() as n:
        n.init()
        builds([n], {"DOCKER_HOST": "unix://" + real.sock, "DOCKER_BUILDKIT": "0"}, "--build")


# Offers dockerd's own BuildKit at a socket.
BUILDER = """import socket, subprocess, sys
s = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
while c := s.accept()[0]:
    subprocess.Popen("docker buildx --builder default dial-stdio".split(), stdin=c, stdout=c)
    c.close()"""


@long
def test_another_builder_of_buildx_builds():
    """Such a builder keeps its result unless it is told otherwise."""
    with dockerd.Dockerd() as real, Node() as n:
        n.init()
        env, path = client_of(real), real.dir + "/builder.sock"
        with subprocess.Popen([sys.executable, "-c", BUILDER, path],
                              env={**os.environ, **env}) as builder:
            try:
                wait_for("the builder listens", lambda: os.path.exists(path))
                n.command(["docker", "buildx", "create", "--name", "other", "--driver",
                           "remote", "unix://" + path], env=env)
                builds([n], {**env, "BUILDX_BUILDER": "other"}, "--build")
            finally:
                builder.kill()


def test_a_built_image_must_be_on_some_host():
    """It is never looked for in a registry."""
    with Cluster(1, 1) as c:
        m, w = c.hosts
        write(c.dir, {"compose.yml": "services: {web: {build: ., scale: 0}}"})

        def deploy():
            return stack(m, c.dir, "diff", "shop", ok=False)

        wait_for("a refusal", lambda: "compose.yml:1: services.web: no node "
                 "has the image shop-web:latest: build it" in deploy())
        w.swarm("image", "load", stdin=archives.new_save(["shop-web:latest"],
                                                         [archives.shell()]))
        wait_for("the image", lambda: "the service is created" in deploy())
