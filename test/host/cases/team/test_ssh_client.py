"""A computer that has only ssh and tar is a client, and its commands are
confined."""
import gzip
import json
import os
import subprocess

from cluster import run
from node import SWARM, check, check_in, long, wait_for
from team import Team, service, tar

PROJECT = {"x-swarm-meaning": "compose", "services": {"web": service(
    volumes=["./conf:/conf:ro", "./data:/data"], env_file="web.env",
    environment={"TAG": "${TAG:-none}", "HOME": "${HOME:-none}"})}}
FILES = {"compose.yaml": json.dumps(PROJECT), "conf/a.conf": "a", "conf/link": ("a.conf",),
         "data/seed": "s", "web.env": ("env/web",), "env/web": "A=1"}


@long
def test_the_same_folder_gives_the_same_stack():
    with Team() as c:
        m, boss, folder = c.hosts[0], c.user("boss", "admin"), c.dir + "/checkout"
        os.mkdir(folder)
        subprocess.run(["tar", "-xC", folder], input=tar(FILES), check=True)
        run("sh", "-ec", f"cd {folder}; chown -Rh 0 .; git init -q; git add .; "
            "git -c user.name=t -c user.email=t@localhost commit -qm first")
        archive = subprocess.check_output(["git", "-C", folder, "archive", "HEAD"])
        boss.ssh("TAG='a b' swarm stack deploy --archive - shop", stdin=archive)
        check_in(run("git", "-C", folder, "rev-parse", "HEAD")[:7], m.swarm("stack", "history", "shop"))
        check(m.swarm("exec", "shop-web-1", "sh", "-c",
                      "echo $TAG $HOME $A; cat /conf/link /data/seed") == "a b none 1\nas",
              "the container has other files or variables")
        mac = {"a/shop/" + k: v for k, v in FILES.items()} | {
            "._a": "x", "__MACOSX/a/._shop": "x", "a/shop/conf/.DS_Store": "x",
            "a/shop/conf/._a.conf": "x"}
        boss.ssh("TAG='a b' stack diff --archive - shop", stdin=gzip.compress(tar(mac)))
        boss.run(["env", "-u", "HOME", "TAG=a b", SWARM, "-H", boss.url, "stack", "diff", "shop"],
                 cwd=folder)
        check_in("TAG", boss.ssh("stack diff --archive - shop", 2, archive))
        check_in("shop_web.1", boss.ssh("stack ps shop"))
        check_in("stack", boss.ssh(""))


@long
def test_nothing_leaves_the_archive():
    def with_web(**more):
        return {"compose.yaml": json.dumps({"services": {"web": service(**more)}})}

    with Team() as c:
        m, boss = c.hosts[0], c.user("boss", "admin")
        m.sh("echo 'HOSTS_OWN=1' >/etc/own; echo 'services: {HOSTS_OWN: {image: a}}' >/etc/own.yml")
        for files, why in [
                (with_web(env_file="/etc/own"), "outside of the archive"),
                (with_web(env_file="../etc/own"), "outside of the archive"),
                (with_web(env_file="x") | {"x": ("/etc/own",)}, "outside of the archive"),
                (with_web(env_file="d/own") | {"d": ("../etc",)}, "outside of the archive"),
                (with_web() | {".env": ("../own",)}, "outside of the archive"),
                (with_web() | {"compose.override.yaml": ("/etc/own.yml",)}, "outside"),
                (with_web(env_file="x") | {"x": ("x",)}, "symbolic links"),
                (with_web(extends={"file": "/etc/own.yml", "service": "HOSTS_OWN"}), "outside"),
                ({"compose.yaml": "include: [/etc/own.yml]"}, "outside of the archive"),
                (with_web() | {"../x": ""}, '".."'),
                (with_web() | {"d": ("/tmp",), "d/x": ""}, "is inside a link"),
                ({"README": ""}, "no compose file")]:
            for client in ([SWARM, "-H", m.host], boss.argv("swarm")):
                said = boss.run([*client, "stack", "config", "--archive", "-", "shop"], 1, tar(files))
                check(why in said and "HOSTS_OWN=" not in said, said)
        whole = tar(with_web() | {"more": "x" * 9000})
        for part in (b"", whole[:1024], whole[:3000]):
            check_in("cannot read the archive", boss.ssh("stack deploy --archive - shop", 1, part))
        check_in("./data is a path inside the project archive", boss.ssh(
            "stack deploy --archive - shop", 1, tar(with_web(volumes=["./data:/data"]))))
        check_in("pass it", boss.ssh("stack deploy --archive -", 1, whole))
        check_in("--archive - STACK", boss.ssh("stack deploy shop", 1))
        check(not m.swarm("service", "ls", "-q"), "something was deployed")


@long
def test_a_command_has_no_file_variable_or_program():
    with Team() as c:
        m, boss = c.hosts[0], c.user("boss", "admin")
        c.deploy({"services": {"web": service()}})
        for command in ("secret create s /etc/passwd", "stack config -c /etc/passwd",
                        "image load -i /etc/passwd", "cp /etc/passwd shop-web-1:/",
                        "cp shop-web-1:/bin/sh /run/lock/out", "image save -o /run/lock/out localhost/app:1",
                        "node ssh h1", "ui", "daemon", "system login a", "system confined; id",
                        "-H unix:///run/swarm/users/api/sock node ls", "forward shop-web-1 9:9",
                        "node ls $(touch /run/lock/out)", "node ls 'open"):
            said = boss.ssh(command + " >/run/lock/out" * command.startswith("system"), None)
            done = subprocess.run(boss.argv(command), capture_output=True, timeout=60,
                                  stdin=subprocess.DEVNULL, check=False)
            check(0 < done.returncode < 128 and "root:" not in said, f"{command}: {said}")
        check(not m.swarm("secret", "ls", "-q"), "a file of the host was read")
        for command, instead in (("node add h2", "on your own computer"), ("ui", "ssh -L"),
                                 ("up --build", "docker save"), ("login", "registry add"),
                                 ("context ls", "chooses the cluster"),
                                 ("secret create s file", 'give "-"'),
                                 ("image load -i file", 'give "-"')):
            check_in(instead, boss.ssh(command, 1))
        check(boss.ssh("exec -e SSH_CONNECTION -e PATH=/bin shop-web-1 sh -c 'echo x$SSH_CONNECTION'")
              == "x\n", "a variable of the host is seen")
        with subprocess.Popen(boss.argv("events"), stdout=subprocess.DEVNULL) as p:
            status = wait_for("it runs", lambda: m.sh(
                "for p in $(pgrep -f '^swarm system confined'); do grep -s '^Seccomp:.2' "
                "/proc/$p/status && grep ^Uid /proc/$p/status; done", ok=False))
            check("\t0\t" not in status, status)
            p.kill()
        boss.end()
        wait_for("it ends with its client", lambda: not m.sh("pgrep -u swarm-api", ok=False))
