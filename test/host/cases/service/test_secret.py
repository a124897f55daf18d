"""Secrets and configs: the docker client prints the same with our daemon as
with a real dockerd, and new data reaches the services that use it. For the
files in the containers see test_secret_files.py."""
import tempfile
import time

import dockerd
from node import Failed, Node, check, check_in, long, wait_for
from test_docker import API, Row, differences, run
from test_secret_files import read, root_of

NEW = ("service create --detach --no-resolve-image --replicas 0 "
       "--name {name} {flags} nosuch:1")


def new(name, flags, *but):
    return Row(NEW.replace("{name}", name).replace("{flags}", flags), *but)


CONTAINER = "'{{{{json .Spec.TaskTemplate.ContainerSpec}}}}'"
ROWS = [
    Row("secret ls"),
    Row("swarm init --advertise-addr 127.0.0.1", last=True),
    Row("secret create -l a=b db {file}"),
    Row("secret create db {file}"),
    Row("secret create -l c --template-driver golang tmpl {file}"),
    Row("secret create _a {file}"),
    Row("secret create a-1_b.c {file}"),
    Row("secret create big {big}"),
    Row("secret ls"),
    Row("secret ls -q"),
    Row("secret ls --format '{{{{json .}}}}'"),
    Row("secret ls --filter name=d --filter id=zz"),
    Row("secret ls --filter label=a"),
    Row("secret inspect db"),
    Row("secret inspect tmpl"),
    Row("secret inspect --pretty db"),
    Row("secret inspect --format '{{{{.Spec.Name}}}}' db nosuch"),
    Row("secret rm a-1_b.c nosuch"),
    Row("config create -l a=b conf {file}"),
    Row("config create conf {file}"),
    Row("config create --template-driver golang tmpl {file}"),
    Row("config create big {big}"),
    Row("config ls"),
    Row("config ls --format '{{{{json .}}}}'"),
    Row("config inspect conf tmpl"),
    Row("config inspect --pretty conf"),
    Row("config inspect nosuch"),
    # The client sends several of one kind in any order.
    new("web", "--secret source=db,target=x,uid=1,gid=2,mode=0400 "
        "--config source=tmpl,target=/etc/x,mode=444"),
    Row(f"service inspect --format {CONTAINER} web"),
    Row("service inspect --pretty web"),
    new("w2", "--secret nosuch"),
    new("w2", "--config nosuch"),
    new("w2", "--secret db --secret source=tmpl,target=db"),
    Row("service update --detach --no-resolve-image --secret-rm db "
        "--secret-add source=tmpl,target=/abs/db --config-add source=conf,"
        "target=/2 web"),
    Row("service update --detach --no-resolve-image --config-add conf web"),
    Row(f"service inspect --format {CONTAINER} web"),
    Row("service rollback --detach web"),
    Row(f"service inspect --format {CONTAINER} web"),
    Row("secret rm db tmpl"),
    Row("config rm conf"),
    Row("service rm web"),
    Row("secret rm db tmpl"),
    Row("config rm conf tmpl"),
    Row("secret ls"),
    Row("events --since {began} --until {now} --filter type=secret "
        "--filter type=config --format '{{{{.Type}}}} {{{{.Action}}}} "
        "{{{{json .Actor}}}} {{{{.Scope}}}}'"),
]


def run_all(d, words, api):
    words = {**words, "began": int(time.time())}
    return [(row, run(d, row, {**words, "now": int(time.time()) + 1}, api))
            for row in ROWS]


@long
def test_docker_prints_what_it_prints_against_dockerd_for_secrets():
    """Each row gives the same output with both daemons; with ours also in the
    newest version of the API."""
    with tempfile.NamedTemporaryFile() as file, \
            tempfile.NamedTemporaryFile() as big:
        file.write(b"hello")
        file.flush()
        big.write(b"x" * 1024000)
        big.flush()
        words = {"file": file.name, "big": big.name}
        with dockerd.Dockerd(classic=True) as real:
            theirs = run_all(real, words, API)
        for api in (API, None):
            with Node() as node:
                said = differences(theirs, run_all(node, words, api),
                                   [(real.dir, "DIR")], [(node.dir, "DIR")],
                                   api is None)
            if said:
                raise Failed(f"{len(said)} commands differ (API {api}):\n" +
                             "\n".join(said))


def test_new_data_reaches_the_services_and_a_rollback_returns_the_old():
    """swarm secret update replaces the tasks that have the secret, and only
    those."""
    with Node() as n:
        n.init()
        n.swarm("secret", "create", "db", "-", stdin=b"one")
        n.swarm("config", "create", "conf", "-", stdin=b"1")
        quick = ("--update-monitor", "100ms", "--rollback-monitor", "100ms")
        n.create("--name", "web", "--secret", "db", "--config", "conf",
                 *quick, "swarm/whoami")
        other = n.create("--name", "other", "swarm/whoami")
        before = n.live(other)
        out = n.swarm("secret", "update", "db", "-", stdin=b"two")
        check_in("db\nUpdating service web\n", out)
        check_in("Service web converged", out)
        check(read(root_of(n, "web") + "/run/secrets/db") == b"two", "db")
        n.swarm("config", "update", "--quiet", "conf", "-", stdin=b"2")
        check(read(root_of(n, "web") + "/conf") == b"2", "conf")
        n.swarm("service", "rollback", "--quiet", "web")
        check(read(root_of(n, "web") + "/conf") == b"1", "conf, old")
        check(read(root_of(n, "web") + "/run/secrets/db") == b"two", "db")
        check([t["ID"] for t in n.live(other)] == [t["ID"] for t in before],
              "the other service")
        check_in("in use by the following service: web",
                 n.swarm("secret", "rm", "db", ok=False))


def test_no_file_or_log_has_a_secret_in_clear():
    """Not the store, the log, or the directories of the daemon, apart from the
    memory of a tmpfs."""
    word = b"correct-horse-battery"
    with Node() as n:
        n.init()
        n.swarm("secret", "create", "db", "-", stdin=word)
        n.create("--name", "web", "--secret", "db", "swarm/whoami")
        check(read(root_of(n, "web") + "/run/secrets/db") == word, "the task")
        out = n.command(["grep", "-rlaF", word.decode(), n.root, n.log_path],
                        ok=None)
        check(out == "", out)
        for path in ("/secrets", "/secrets/db", "/services", "/tasks"):
            check(b"Data" not in n.ask("GET", path).body, path)
        n.swarm("service", "rm", "web")
        wait_for("no task is left", lambda: not n.tasks())
