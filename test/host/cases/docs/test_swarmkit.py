"""The examples of swarm-swarmkit(8): daemons on one machine, objects as events, and cfssl."""
import contextlib
import itertools
import json
import os
import socket
import subprocess

import archives
import guide
from cluster import NET, Cluster, DiskCluster, die_with_parent, port_open, run
from node import SWARM, check, check_in, long, real_timeouts, wait_for
from remedies import by_hand, follows

CA = f"protocol=cfssl,url=https://{NET}254:%d/api/v1/cfssl/sign"
THREE_NODES, CFSSL_JSON, CFSSL_COMMANDS = guide.blocks("man/swarm-swarmkit.8")


def follow_tutorial(c, h):
    def where(*flags):
        return h.swarm("task", "ls", "--format", "{{.Node}}", *flags).split()

    script = f'swarm() {{ {SWARM} "$@"; }}; exec >>{h.log_path} 2>&1\n'
    h.inside("sh", "-ec", script + THREE_NODES.replace("/tmp/", c.dir + "/"))
    check(sorted(where()) == ["node-2"] * 3 + ["node-3"] * 3, where())
    check_in("node-1", where("--all"))
    check("error:" not in h.log(), h.log())
    h.swarm("node", "pause", "node-2")
    h.swarm("node", "activate", "node-1")
    task = h.swarm("task", "ls", "-q", "-f", "node=node-2").split()[0]
    h.swarm("task", "rm", task[:9])
    wait_for("it is replaced", lambda: "node-1" in where() and len(where()) == 6)
    check_in("shutdown", h.swarm("task", "inspect", "-f", "{{.Status.State}}", task))
    check_in("not running", h.swarm("task", "rm", task, ok=False))
    h.swarm("image", "load", stdin=archives.old_save([(["localhost/web:2"], [archives.shell()])]))
    h.swarm("service", "update", "web", "--image", "localhost/web:2", "--args", "sleep 999",
            "--update-parallelism", "2", "--update-delay", "1s", "--memory-limit", "64m")
    h.swarm("problems")
    check_in("use --publish", h.swarm("service", "create", "--ports", "a:80", ok=False))
    check_in("no such cluster", h.swarm("cluster", "inspect", "other-one", ok=False))


@long
@real_timeouts
def test_three_daemons_share_a_machine():
    with Cluster() as c:
        h = c.host()
        h.stop()
        h.sock = c.dir + "/node-1/swarm.sock"
        try:
            follow_tutorial(c, h)
        finally:  # the host then removes the cgroups of their tasks
            for task in h.inside("sh", "-c", "ls -d /run/swarm-*/tasks/*", ok=False).split():
                os.makedirs(f"{h.run}/tasks/{os.path.basename(task)}", exist_ok=True)


def catch_up(h, version, *flags):
    lines = h.swarm("events", "--since-version", str(version), "--until", "0s", *flags)
    return [json.loads(line) for line in lines.splitlines()]


def test_events_have_objects_and_resume():
    with Cluster(2, 1) as c:
        a, b, worker = c.hosts
        a.swarm("secret", "create", "old", "/etc/passwd")
        gone = a.swarm("service", "create", "-d", "--replicas=0", "swarm/whoami").strip()
        first = catch_up(a, 0)
        check({"node", "secret", "service"} <= {e["Type"] for e in first}, first)
        check("Data" not in json.dumps([e for e in first if e["Type"] == "secret"]), first)
        with subprocess.Popen([SWARM, "-H", b.host, "events", "--objects", "-f", "type=service"],
                              stdout=subprocess.PIPE, preexec_fn=die_with_parent) as live:
            try:
                check(json.loads(live.stdout.readline())["Action"] == "sync", "the first line")
                a.swarm("service", "rm", gone)
                a.create("--name", "web", "-e", "A=b", "swarm/whoami")
            finally:
                b.stop()
            seen = [json.loads(line) for line in live.stdout]
        check(live.returncode == 1, "the end of the daemon is a failure")
        check(("remove", gone) in [(e["Action"], e["Object"]["ID"]) for e in seen], seen)
        check(seen[-1]["Version"] == seen[-1]["Object"]["Version"]["Index"], seen)
        b.start()
        c.wait_ready()
        *changed, sync = catch_up(b, first[-1]["Version"])
        check(gone in first[-1]["IDs"] and gone not in sync["IDs"], sync)
        check({e["Type"] for e in changed} - {"node"} == {"service", "task"}, changed)
        check_in("A=b", json.dumps(catch_up(b, 0, "-f", "service=web", "-f", "type=task")))
        check_in("only at version", a.swarm("events", "--since-version=99999", ok=False))
        check_in("not a swarm manager", worker.swarm("events", "--objects", ok=False))


@long
def test_events_go_on_after_more_than_the_daemon_queues():
    with Cluster(1) as c:
        m = c.hosts[0]
        m.create("--replicas=200", "--constraint=node.id==none", "-e", "A=" + "b" * 30000,
                 "swarm/whoami", wait=False)
        wait_for("the tasks exist", lambda: len(m.tasks()) == 200)
        with subprocess.Popen(["timeout", "20", SWARM, "-H", m.host, "events", "--since-version=0",
                               "--format={{.Type}}"], stdout=subprocess.PIPE, text=True) as live:
            first = list(itertools.takewhile(lambda line: line != "cluster\n", live.stdout))
            check(first.count("task\n") == 200, first)
            m.swarm("config", "create", "later", "/etc/passwd")
            check("config\n" in live.stdout, "the stream continues")
            live.terminate()


def make_cert(path, *flags):
    run("openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt",
        "ec_paramgen_curve:P-256", "-days", "999", "-subj", "/CN=" + os.path.basename(path),
        "-keyout", path + ".key", "-out", path + ".pem", *flags)
    return path + ".pem"


def make_root(c, algorithm="ecdsa", bits=256):
    root = c.dir + "/root.pem"
    request = json.dumps({"CN": "Test", "key": {"algo": algorithm, "size": bits}})
    run("sh", "-ec", f"cd {c.dir}; echo '{request}' | cfssl gencert -initca - | "
        "cfssljson -bare root; mv root-key.pem root.key")
    make_cert(c.dir + "/server", "-CA", root, "-CAkey", c.dir + "/root.key", "-addext",
              "basicConstraints=CA:false", "-addext", f"subjectAltName=IP:{NET}254")
    with open(c.dir + "/cfssl.json", "w") as f:
        f.write(CFSSL_JSON)
    return root


@contextlib.contextmanager
def cfssl(c, port, *flags):
    words = CFSSL_COMMANDS.split("\n")[0].replace("0.0.0.0", NET + "254").split()
    with subprocess.Popen([*words, "-port", str(port), *flags], cwd=c.dir,
                          preexec_fn=die_with_parent) as server:
        try:
            wait_for("cfssl listens", lambda: port_open(NET + "254", port))
            yield CA % port
        finally:
            server.kill()


@long
@follows("node-not-renewed")
@real_timeouts
def test_a_cluster_begins_with_cfssl_and_is_restored():
    with Cluster(0, 4) as c:
        (a, b, d, new), root = c.hosts, make_root(c, "rsa", 2048)
        check_in("P-256", a.swarm("init", "--external-ca", f"{CA % 1},cacert={root}", ok=False))
        make_root(c)
        with cfssl(c, 8888) as ca:
            check_in("cacert=FILE", a.swarm("init", "--external-ca", ca, ok=False))
            a.init("--external-ca", f"{ca},cacert={root}")
            b.join(a)
        check(a.swarm("ca") == run("cat", root), "the root is the CA's")
        check_in("external CA https://", d.join(a, ok=False))
        with socket.create_server((NET + "254", 8888)):  # it never answers
            check_in("external CA", d.join(a, ok=False))
        a.swarm("update", "--cert-expiry", "99999h")
        with by_hand(a, "node-not-renewed", "--cert-expiry"):
            a.swarm("update", "--cert-expiry", "2160h")
        with cfssl(c, 8889, "-mutual-tls-ca", root, "-mutual-tls-cn", a.id) as strict:
            a.swarm("update", "--external-ca", ca, "--external-ca", strict)
            a.stop()
            a.start()
            d.join(a)
            check(len(a.swarm("node", "ls", "-q").split()) == 3, a.swarm("node", "ls"))
        with open(c.dir + "/key", "w") as f:
            f.write(a.swarm("backup", "key", "-q"))
        a.swarm("backup", "create", "-o", c.dir + "/backup")
        a.power_off()
        restore = "--restore", c.dir + "/backup", "--key-file", c.dir + "/key"
        c.host().init(*restore, "--new-identity").swarm("update", "--node-grace=9s")
        with cfssl(c, 8890) as moved:
            new.init(*restore, "--external-ca", moved)
            c.host().join(new)


@long
@real_timeouts
def test_a_cluster_moves_to_cfssl_and_back():
    with DiskCluster(3, 1) as c:
        a, root = c.leader(), make_root(c)
        rotate = "ca", "--rotate", "-q", "--ca-cert", root
        make_cert(c.dir + "/other")
        with cfssl(c, 8888) as ca, cfssl(c, 8889, "-ca=other.pem", "-ca-key=other.key") as wrong:
            for spec, why in ((CA % 1, "refused"), (wrong, "a node would be refused"),
                              (ca[:-4] + "bundle", "it refuses"),
                              (ca[:-4], "no certificate"), ("url=http://x", "https://")):
                check_in(why, a.swarm(*rotate, "--external-ca", spec, ok=False))
            check_in("would not be used", a.swarm("update", "--external-ca", ca, ok=False))
            check_in("--ca-cert", a.swarm("ca", "--rotate", "--external-ca", ca, ok=False))
            a.docker("swarm", *rotate, "--external-ca", ca)
            for _ in range(2):
                a.swarm(*rotate, "--external-ca", ca)
            a.docker("swarm", "update", "--task-history-limit=3")
            check_in("first give its key", a.swarm("ca", "--rotate", ok=False))
            a.power_off()
            b = c.leader()
            c.host().join(b, "manager")
            a.boot()
            c.wait_ready()
        b.swarm(*rotate, "--ca-key", c.dir + "/root.key")
        b.swarm("ca", "--rotate", "-q")
        check("External" not in b.swarm("cluster", "inspect"), "the CA is forgotten")
        c.host().join(b)


@long
@real_timeouts
def test_roles_change_and_a_cluster_is_forced_while_cfssl_is_away():
    with Cluster(0, 3) as c:
        (a, b, d), root = c.hosts, make_root(c)
        with cfssl(c, 8888) as ca:
            a.init("--external-ca", f"{ca},cacert={root}")
            b.join(a, "manager")
            d.join(a)
        a.swarm("node", "promote", d.name)
        a.swarm("node", "demote", a.name)
        with cfssl(c, 8888):
            wait_for("the roles have changed", lambda: [
                h.ask("GET", "/nodes").status for h in c.hosts] == [503, 200, 200])
        d.power_off()
        b.init("--force-new-cluster")
        b.create("--name", "web", "--constraint", f"node.id=={a.id}", "swarm/whoami")
        with cfssl(c, 8888):
            c.host().join(b, "manager")
