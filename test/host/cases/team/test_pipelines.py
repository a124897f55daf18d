"""The guides about users and pipelines. Their commands are typed on a computer
beside the cluster; with sudo, they use a manager's socket."""
import json
import os
import re
import shutil

import archives
import guide
import routes
from cluster import run
from dockerd import Dockerd, add_plugins
from node import REPO, check, check_in, long, real_timeouts, wait_for
from team import Team, service

SUDO = """#!/bin/sh
[ "$1" = swarm ] && shift && exec swarm -H {} "$@"
"""
AS_JSON = "import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))"
DOCKERFILE = """FROM scratch
COPY busybox /bin/sh
COPY busybox /bin/cat
COPY busybox /bin/httpd
COPY index.html /www/
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-h", "/www"]
"""


class Computer(guide.Reader):
    """Adds the word "user NAME": ssh has that user's key from now on."""

    def __init__(self, c, docker=""):
        super().__init__(c)
        self.host, self.path, self.docker = c.hosts[0], c.dir + "/bin", docker
        self.replaced = {"host1": self.host.ip, ".example.com": ".test"}
        self.tools, self.home = self.home, self.home + "/shop"
        os.mkdir(self.home)
        with open(self.tools + "/sudo", "w") as f:
            f.write(SUDO.format(self.host.host))
        os.chmod(self.tools + "/sudo", 0o755)
        self.do("git init -q")

    def shell(self, command):
        return ["env", "-i", "-C", self.home, f"HOME={self.tools}",
                f"PATH={self.path}:{self.tools}:{os.environ['PATH']}",
                f"DOCKER_HOST={self.docker}", "bash", "-eo", "pipefail", "-c", command]

    def write(self, name, data):
        for old, new in self.replaced.items():
            data = data.replace(old.encode(), new.encode())
        os.makedirs(os.path.dirname(os.path.join(self.home, name)), exist_ok=True)
        super().write(name, data)

    def user(self, name):
        self.path = f"{self.c.dir}/user-{name}"

    def commit(self, files):
        for name, text in files.items():
            self.write(name, text.encode())
        self.do("git add .; git -c user.name=t -c user.email=t@localhost commit -qm change")

    def read_yaml(self, name):
        return json.loads(run("/usr/bin/python3", "-c", AS_JSON, f"{self.home}/{name}"))

    def follow_page(self, name):
        with open(f"{REPO}/man/guide/{name}") as f:
            self.follow(name, f.read())


@long
@real_timeouts
def test_the_guide_about_users():
    with Team() as c:
        pc = Computer(c)
        for name in ("ada", "ann", "ci"):
            shutil.copy(c.key(name).key, f"{pc.home}/{name}.pub")
        pc.commit({"compose.yaml": json.dumps({"services": {"web": service()}})})
        pc.follow_page("team.md")
        c.recorded(User="ada", Action="stack run", Object="shop")
        c.recorded(User="ci", Action="service update", Result="refused")


def github_jobs(pc):
    """Returns the command of each event, with its variables."""
    jobs = pc.read_yaml(".github/workflows/swarm.yml")["jobs"]
    ret = {}
    for job in jobs.values():
        variables = "".join(f'export {k}="{v}"; ' for k, v in job["env"].items())
        variables = re.sub(r"\$\{\{ \S+\.(\w+) }}", r"$\1", variables)
        for step in job["steps"][1:]:
            when = re.search(r"(\S+ \S+)$", step["if"])[1] if "if" in step else "sweep"
            ret[when] = variables + step["run"]
    return {"push": ret["== 'push'"], "night": ret["== 'schedule'"],
            "open": ret["!= 'closed'"], "close": ret["== 'closed'"],
            "sweep": 'gh() { [ "$3" = 7 ] && echo "$STATE" | grep .; }; ' + ret["sweep"]}


def gitlab_jobs(pc):
    jobs = pc.read_yaml(".gitlab-ci.yml")
    check("environment" in jobs["deploy"], "GitLab would deploy outdated commits")
    return {event: jobs[name]["script"] for event, name in
            {"push": "deploy", "night": "check", "open": "preview", "close": "remove"}.items()}


def play(c, pc, name, jobs):
    def happen(event, status=0, state=""):
        pc.do("export DEPLOY_KEY=$(cat ~/deploy) PREVIEW_KEY=$(cat ~/preview) number=7 "
              f"CI_MERGE_REQUEST_IID=7 STATE={state}; " + jobs[event], status)

    def wait_page(host, text):
        wait_for(f"{host} shows {text}", lambda: routes.curl(m, f"https://{host}/") == text)

    m = c.hosts[0]
    m.swarm("exec", "shop-web-1", "sh", "-c", f"echo {name} >/data/rows")
    pc.commit({"index.html": name + " proposed"})
    happen("open")
    wait_page("7.preview.test", name + " proposed")
    check_in(name, m.swarm("exec", "shop-preview-7-web-1", "cat", "/data/rows"))
    check("proposed" not in routes.curl(m, "https://shop.test/"), "the preview is in production")
    pc.commit({"index.html": name + " merged"})
    happen("open")
    wait_page("7.preview.test", name + " merged")
    if "sweep" in jobs:
        happen("sweep", 1)  # GitHub does not answer
        happen("sweep", state="OPEN")
        check_in("shop-preview-7", m.swarm("stack", "ls"))
        happen("sweep", state="CLOSED")
    else:
        happen("close")
    wait_for("the preview has left nothing",
             lambda: "preview" not in m.swarm("service", "ls") + m.swarm("volume", "ls", "-q"))
    happen("close")
    happen("push")
    wait_page("shop.test", name + " merged")
    happen("night")
    m.swarm("service", "update", "--env-add", "BY=hand", "shop_web")
    happen("night", 2)
    happen("push")
    happen("night")


@long
@real_timeouts
def test_the_guide_about_pipelines():
    with Team() as c, Dockerd() as docker:
        m, pc = routes.prepare(c), Computer(c, "unix://" + docker.sock)
        add_plugins(pc.tools + "/.docker")
        with open(pc.home + "/busybox", "wb") as f:
            f.write(archives.BUSYBOX)
        os.chmod(pc.home + "/busybox", 0o755)
        pc.commit({"Dockerfile": DOCKERFILE, "index.html": "first"})
        pc.follow_page("pipelines.md")
        lint = shutil.which("actionlint", path=f"{REPO}/build/deps/actionlint/bin:"
                            + os.environ["PATH"])
        run(lint, pc.home + "/.github/workflows/swarm.yml")
        play(c, pc, "github", github_jobs(pc))
        play(c, pc, "gitlab", gitlab_jobs(pc))
        c.recorded(User="deploy", Action="stack deploy", Object="shop", Result="done")
        check_in("No problems", m.swarm("problems"))
        pc.commit({"Dockerfile": DOCKERFILE + 'CMD ["cat", "/none"]'})
        pc.do("KEY=$(cat ~/deploy) sh pipeline.sh deploy", 1)
        pc.do("KEY=$(cat ~/preview) sh pipeline.sh deploy", 1)
        wait_for("it is a problem", lambda: "shop_web" in m.swarm("problems", ok=None))
        m.swarm("stack", "rollback", "shop")  # the new version has had the volume
        wait_for("the last version runs",
                 lambda: routes.curl(m, "https://shop.test/") == "gitlab merged")
