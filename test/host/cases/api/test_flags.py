"""Compares the requests of Docker's client and ours for the same command line.

Both talk to a small server that records the requests. Each row is a command
without "docker" or "swarm". Every difference between the requests counts,
except values that mean the same, such as an empty value and a missing one."""
import collections
import http.server
import json
import os
import re
import shlex
import shutil
import socketserver
import subprocess
import tempfile
import threading
import urllib.parse

from node import SWARM, Skipped, check, check_no_crash, long

NETWORK = {"Name": "back", "Id": "n" * 25, "Scope": "swarm",
           "Driver": "overlay"}
FILE = {"Name": "old", "UID": "0", "GID": "0", "Mode": 292}
SECRETS = [{"ID": c * 25, "Spec": {"Name": name}}
           for c, name in (("k", "key"), ("o", "old"))]
SERVICE = {
    "ID": "s" * 25, "Version": {"Index": 7},
    "CreatedAt": "2024-01-02T03:04:05Z", "UpdatedAt": "2024-01-02T03:04:05Z",
    "Spec": {
        "Name": "web", "Labels": {"tier": "front", "old": "1"},
        "TaskTemplate": {
            "ContainerSpec": {
                "Image": "box:1", "Labels": {"inner": "1"},
                "Args": ["sleep", "9"], "Env": ["A=1", "B=2"],
                "Groups": ["video"], "CapabilityAdd": ["CAP_SYS_TIME"],
                "Hosts": ["1.2.3.4 old", "1.2.3.5 older"],
                "Sysctls": {"net.core.somaxconn": "9"},
                "Ulimits": [{"Name": "nofile", "Soft": 9, "Hard": 9}],
                "DNSConfig": {"Nameservers": ["1.1.1.1"], "Search": ["a.org"],
                              "Options": ["ndots:3"]},
                "Secrets": [{"File": FILE, "SecretID": "o" * 25,
                             "SecretName": "old"}],
                "Configs": [{"File": FILE, "ConfigID": "o" * 25,
                             "ConfigName": "old"}],
                "Mounts": [{"Type": "tmpfs", "Target": "/a"},
                           {"Type": "volume", "Source": "v",
                            "Target": "/b"}]},
            "Resources": {"Reservations": {"GenericResources": [
                {"DiscreteResourceSpec": {"Kind": "gpu", "Value": 2}},
                {"DiscreteResourceSpec": {"Kind": "ssd", "Value": 1}}]}},
            "Placement": {"Constraints": ["node.role==worker"],
                          "Preferences": [{"Spread": {
                              "SpreadDescriptor": "node.labels.dc"}}]},
            "Networks": [{"Target": "n" * 25}], "ForceUpdate": 3},
        "Mode": {"Replicated": {"Replicas": 2}},
        "EndpointSpec": {"Mode": "vip", "Ports": [
            {"Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8401,
             "PublishMode": "ingress"},
            {"Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8402,
             "PublishMode": "ingress"},
            {"Protocol": "udp", "TargetPort": 53, "PublishedPort": 53,
             "PublishMode": "host"}]}}}
NODE = {"ID": "m" * 25, "Version": {"Index": 5},
        "Spec": {"Role": "worker", "Availability": "active",
                 "Labels": {"old": "1"}},
        "Description": {"Hostname": "alpha"},
        "ManagerStatus": {"Addr": "10.0.0.1:2377"}}
SWARM_OBJECT = {
    "ID": "c" * 25, "Version": {"Index": 9},
    "JoinTokens": {"Worker": "SWMTKN-1-w", "Manager": "SWMTKN-1-m"},
    "Spec": {"Name": "default", "Labels": {},
             "Orchestration": {"TaskHistoryRetentionLimit": 5},
             "Raft": {"SnapshotInterval": 10000, "KeepOldSnapshots": 0,
                      "LogEntriesForSlowFollowers": 500, "ElectionTick": 10,
                      "HeartbeatTick": 1},
             "Dispatcher": {"HeartbeatPeriod": 5000000000},
             "CAConfig": {"NodeCertExpiry": 7776000000000000},
             "TaskDefaults": {},
             "EncryptionConfig": {"AutoLockManagers": False}}}
ANSWERS = [
    ("GET /_ping", "OK"),
    ("GET /info", {"ID": "x", "Swarm": {
        "NodeID": "m" * 25, "LocalNodeState": "active",
        "ControlAvailable": True}}),
    ("GET /services/", SERVICE), ("GET /nodes/", NODE),
    ("GET /networks/", NETWORK), ("GET /networks", [NETWORK]),
    ("GET /secrets", SECRETS), ("GET /configs", SECRETS),
    ("GET /swarm/unlockkey", {"UnlockKey": "SWMKEY-1-k"}),
    ("GET /swarm", SWARM_OBJECT), ("POST /swarm/init", "m" * 25),
    ("POST /networks/create", {"Id": "n" * 25}),
    ("POST /volumes/create", {"Name": "vol", "Labels": {"a": "b", "c": ""},
                              "Options": {"type": "nfs", "device": ":/a", "o": "addr=::1,rw"}}),
    ("POST ", {"ID": "s" * 25, "Warnings": None}),
]


class Recorder(http.server.BaseHTTPRequestHandler):
    """Answers every request with ANSWERS. The server keeps requests that
    change something."""
    protocol_version = "HTTP/1.1"

    def answer(self):
        path = re.sub(r"^/v[0-9.]+", "", self.path)
        length = int(self.headers.get("Content-Length") or 0)
        body = self.rfile.read(length)
        if self.command not in ("GET", "HEAD"):
            parts = urllib.parse.urlsplit(path)
            query = dict(urllib.parse.parse_qsl(parts.query))
            if "filters" in query:
                query["filters"] = json.loads(query["filters"])
            self.server.seen.append((f"{self.command} {parts.path}", query,
                                     json.loads(body) if body else None))
        asked = f"{'GET' if self.command == 'HEAD' else self.command} {path}"
        value = next(v for k, v in ANSWERS + [("", {})] if asked.startswith(k))
        out = b"OK" if value == "OK" else json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Api-Version", "1.50")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(out)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(out)

    do_GET = do_HEAD = do_POST = do_DELETE = answer

    def address_string(self):
        return "client"

    def log_message(self, *args):
        pass


class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True

    def __init__(self, path):
        super().__init__(path, Recorder)
        self.seen = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


# Pointers in Docker's API, for which 0 and false differ from a missing value.
POINTERS = ("Replicas", "Init", "StopGracePeriod", "Delay", "MaxAttempts",
            "Window", "TaskHistoryRetentionLimit", "KeepOldSnapshots")


# Lists without a meaningful order; Docker's client sorts some of them.
UNORDERED = ("CapabilityAdd", "CapabilityDrop", "Config", "Configs",
             "Constraints", "Env", "GenericResources", "Groups", "Mounts",
             "Options", "Ports", "Secrets", "Ulimits")

# One command per line, without "docker" or "swarm". "create" and "update" are
# those of a service, with flags that prevent waiting and looking up images.
ROWS = """
create img
create reg.org:5/a/img
create img@sha256:{digest}
create img cmd -x y
create --cap-add net_admin --cap-add CAP_CHOWN --cap-drop ALL img
create --cap-add net_admin --cap-drop net_admin img
create --config key --config source=old,target=/a,uid=1,gid=2,mode=0400 img
create --constraint node.role==manager img
create --container-label a=b --container-label c img
create --dns 1.1.1.1 --dns-option ndots:2 --dns-search a.org img
create --endpoint-mode dnsrr img
create --entrypoint "sh -c 'a b'" img
create --env A=1 -e HERE -e NOT_THERE img
create --env-file env -e X=2 img
create --generic-resource gpu=2 --generic-resource fpga=1 img
create --group 5 --group video img
create --health-cmd true --health-interval 5s --health-retries 2 img
create --health-timeout 3s --health-start-period 1m img
create --health-start-interval 2s img
create --host a:1.2.3.4 --host b=::1 img
create --hostname h img
create --init img
create --init=false img
create --label a=b -l c img
create --limit-cpu .5 --limit-memory 1.5g --limit-pids 9 img
create --log-driver json-file --log-opt max-size=1m img
create --mode global img
create --mode global-job img
create --mode replicated-job --replicas 5 img
create --mode replicated-job --replicas 5 --max-concurrent 2 img
create --mode replicated-job --max-concurrent 2 img
create --max-concurrent 2 img
create --mode global-job --replicas 2 img
create --mount type=volume,source=v,target=/v img
create --mount type=bind,source=./a,target=/v,ro=T img
create --mount type=bind,src=.,dst=/v,readonly img
create --mount type=tmpfs,target=/v,tmpfs-size=1m,tmpfs-mode=1770 img
create --mount Type=Volume,Source=V,Target=/v img
create --mount 'type=tmpfs,"target=/data,2024"' img
create --mount 'dst=/v,volume-driver=local,"volume-opt=o=addr=::1,rw"' img
create --mount src=v,dst=/v,volume-label=a=b,volume-nocopy img
create --mount src=v,dst=/v,volume-subpath=x,volume-nocopy=true img
create --mount type=bind,src=/a,dst=/v,bind-propagation=rshared img
create --mount type=bind,src=/a,dst=/v,bind-recursive=disabled img
create --mount type=bind,src=/a,dst=/v,ro,bind-recursive=writable img
create --mount type=bind,src=/a,dst=/v,bind-nonrecursive img
create --mount type=bind,src=/a,dst=/v,consistency=cached img
create --mount type=bind,src=/a,dst=/v, img
create --mount 'target="/v"' img
create --mount '"target=/v' img
create --name web img
create --network back img
create --network name=back,alias=a,alias=b,driver-opt=k=v img
create --network 'name=back,"driver-opt=k=v,w"' img
create --no-healthcheck img
create --oom-score-adj 9 img
create --placement-pref spread=node.labels.dc img
create --placement-pref spread=a,spread=b img
create --publish 8080:80 -p 53:53/udp -p 90 img
create --publish 8000-8002:80-82 --publish 8010-8012:80 img
create --publish published=8080,target=80,mode=host,protocol=udp img
create --publish 'Published=8080,"Target=80",Mode=HOST,Protocol=UDP' img
create --read-only img
create --replicas 3 --replicas-max-per-node 2 img
create --replicas 0 img
create --reserve-cpu 1 --reserve-memory 1g img
create --restart-condition none img
create --restart-delay 0s img
create --restart-max-attempts 0 img
create --restart-window 9s img
create --rollback-delay 1s img
create --rollback-order start-first img
create --rollback-parallelism 2 img
create --secret key --secret source=old,target=a,uid=1,gid=2,mode=0400 img
create --stop-grace-period 0s --stop-signal SIGUSR1 img
create --sysctl a.b=c --sysctl d= img
create --tty img
create --ulimit nofile=9:10 --ulimit core=1 --ulimit core=2 img
create --rollback-failure-action continue --rollback-monitor 3s img
create --rollback-max-failure-ratio .2 img
create --update-failure-action rollback --update-monitor 3s img
create --update-max-failure-ratio .2 img
create --update-delay 1s img
create --update-order start-first img
create --update-parallelism 0 img
create --user a:b --workdir /w img
update web
update --args "a 'b c'" web
update --args "" web
update --cap-add net_admin web
update --cap-drop net_admin web
update --cap-drop sys_time web
update --config-add key --config-rm old web
update --config-add source=old,target=b web
update --constraint-add a==b web
update --constraint-rm node.role==worker web
update --container-label-add a=b web
update --container-label-rm inner web
update --dns-add 8.8.8.8 --dns-option-add ndots:1 --dns-search-add b.org web
update --dns-rm 1.1.1.1 --dns-option-rm ndots:3 --dns-search-rm a.org web
update --endpoint-mode dnsrr web
update --entrypoint "a b" web
update --env-add A=3 --env-add HERE --env-add NOT_THERE web
update --env-rm A web
update --force web
update --generic-resource-add gpu=3 --generic-resource-add fpga=1 web
update --generic-resource-rm gpu web
update --generic-resource-rm none web
update --group-add audio web
update --group-rm video web
update --health-cmd true web
update --health-cmd "" web
update --health-interval 5s --health-retries 4 --health-timeout 1s web
update --health-start-period 1s web
update --host-add c:1.2.3.9 web
update --host-rm old:1.2.3.4 web
update --host-rm old web
update --hostname h web
update --image nginx web
update --init web
update --label-add tier=back --label-add a web
update --label-rm tier --label-rm none web
update --limit-cpu 1 --limit-memory 1g --limit-pids 5 web
update --log-driver none web
update --log-driver json-file --log-opt max-file=2 web
update --mount-add type=tmpfs,target=/a,tmpfs-size=1m web
update --mount-rm /a --mount-rm /nowhere web
update --network-add back web
update --network-rm back web
update --no-healthcheck web
update --oom-score-adj 5 web
update --placement-pref-add spread=node.labels.x web
update --placement-pref-rm spread=node.labels.dc web
update --publish-add 9000:90 --publish-add 8401:80 web
update --publish-rm 80 web
update --publish-rm 53 --publish-rm 999 web
update --publish-rm target=53,protocol=udp,mode=host web
update --read-only web
update --replicas 0 --replicas-max-per-node 4 web
update --reserve-cpu 1 --reserve-memory 1g web
update --restart-condition on-failure web
update --restart-delay 1s --restart-max-attempts 1 --restart-window 1s web
update --rollback web
update --rollback-delay 1s --rollback-order start-first web
update --rollback-parallelism 3 web
update --secret-add key --secret-rm old web
update --secret-add source=old,target=b web
update --secret-rm none web
update --stop-grace-period 1s --stop-signal HUP web
update --sysctl-add a.b=c web
update --sysctl-rm net.core.somaxconn web
update --tty web
update --ulimit-add core=1 --ulimit-add nofile=10 web
update --ulimit-rm nofile web
update --update-delay 1s --update-order start-first web
update --update-parallelism 3 web
update --rollback-failure-action continue --rollback-monitor 3s web
update --rollback-max-failure-ratio .2 web
update --update-failure-action rollback --update-monitor 3s web
update --update-max-failure-ratio .2 web
update --user u --workdir /w web
update --with-registry-auth --hostname h web
create --with-registry-auth nginx
service scale -d web=5
service rollback -d web
service rm web
node update alpha
node update --availability drain alpha
node update --label-add old=2 --label-add x alpha
node update --label-rm old alpha
node update --role manager alpha
node promote alpha
node demote alpha
node rm --force alpha
network create --driver overlay --attachable n
network create -d overlay --subnet 10.1.0.0/24 --gateway 10.1.0.1 n
network create -d overlay --subnet 10.1.0.0/24 --ip-range 10.1.0.0/25 n
network create -d overlay --subnet 10.1.0.0/24,10.2.0.0/24 n
network create -d overlay --subnet 10.1.0.0/24 --aux-address a=10.1.0.5 n
network create -d overlay --ingress --internal n
network create -d overlay --label a=b --label c n
network create -d overlay --opt encrypted --opt a=b n
network create -d overlay --scope swarm --ipam-driver default n
network rm back
volume create
volume create --label a=b --label c vol
volume create --driver local --opt type=nfs -o device=:/a -o o=addr=::1,rw vol
volume rm vol other
volume rm --force vol
volume prune --force
volume prune --force --all --filter label=a --filter label!=b
swarm init --advertise-addr 1.2.3.4:99 --listen-addr 1.2.3.4
swarm init --autolock --availability drain
swarm init --cert-expiry 5h --dispatcher-heartbeat 7s
swarm init --data-path-addr lo --data-path-port 7777
swarm init --default-addr-pool 10.5.0.0/16,10.6.0.0/16
swarm init --default-addr-pool '"10.5.0.0/16", 10.6.0.0/16'
swarm init --default-addr-pool-mask-length 26
swarm init --external-ca protocol=cfssl,url=https://ca.test,profile=a
swarm init --force-new-cluster
swarm init --max-snapshots 3 --snapshot-interval 3 --task-history-limit 3
swarm join --token T 1.2.3.4
swarm join --token T --advertise-addr 1.2.3.8 --availability pause 1.2.3.4:5
swarm join --token T --data-path-addr lo --listen-addr 1.2.3.8:1 1.2.3.4:5
swarm leave --force
swarm update --autolock=true
swarm update --cert-expiry 9h --dispatcher-heartbeat 9s
swarm update --max-snapshots 0 --snapshot-interval 2 --task-history-limit 0
swarm update --external-ca protocol=cfssl,url=https://ca.test
swarm join-token --rotate worker
swarm join-token --rotate manager
swarm unlock-key --rotate
swarm ca --rotate -d --cert-expiry 9h
swarm ca --external-ca protocol=cfssl,url=https://ca.test
"""
SHORT = {"create": "service create -d --no-resolve-image",
         "update": "service update -d --no-resolve-image"}
# Flags that only affect waiting and output, and flags that need a file.
NOT_SENT = {"detach", "quiet", "help", "no-resolve-image", "ca-cert", "ca-key",
            "token-file"}
# Flags that Docker's client accepts but does not send.
NOT_SENT_BY_DOCKER = {"service update --health-start-interval",
                      "service update --max-concurrent"}
# Defaults that one client sends and the other leaves to the daemon.
IMPLIED = {"registryAuthFrom": "spec", "rotateManagerToken": "false",
           "rotateManagerUnlockKey": "false", "rotateWorkerToken": "false",
           "Availability": "active",
           "report": "true"}  # only asks whether a deleted volume is kept
COMMANDS = ("service create", "service update", "node update", "node rm",
            "volume create", "volume rm", "volume prune", "network create", "swarm init", "swarm join", "swarm leave",
            "swarm update", "swarm join-token", "swarm unlock-key", "swarm ca")


def bare(value, key=""):
    """Removes empty values: missing, null, 0, "" and {} mean the same."""
    if isinstance(value, dict):
        rows = {k: bare(v, k) for k, v in value.items()}
        return {k: v for k, v in rows.items() if v != IMPLIED.get(k) and (
            v or (k in POINTERS and v is not None))}
    if isinstance(value, list):
        rows = [bare(v) for v in value]
        return sorted(rows, key=json.dumps) if key in UNORDERED else rows
    return {"1": "true"}.get(value, value) if key == "force" else value


def differences(path, real, ours):
    """Yields a line for each difference, with the path of the value."""
    if isinstance(real, dict) and isinstance(ours, dict):
        for key in sorted({*real, *ours}):
            yield from differences(f"{path}.{key}", real.get(key),
                                   ours.get(key))
    elif real != ours:
        yield f"{path}: docker {json.dumps(real)}, swarm {json.dumps(ours)}"


def sent(server, program, words, cwd):
    """Runs a client. Returns its requests that change something, and whether
    it failed."""
    server.seen.clear()
    done = subprocess.run(
        [program, "-H", "unix://" + server.server_address, *words], cwd=cwd,
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL, timeout=60, check=False,
        env={"PATH": os.environ["PATH"], "HOME": cwd, "HERE": "from-here"})
    check_no_crash(words, done.returncode, "")
    asked = [{"what": what, "query": bare(query), "body": bare(body)}
             for what, query, body in server.seen]
    return {"fails": done.returncode != 0, "requests": len(asked),
            **{str(i): a for i, a in enumerate(asked)}}


def by_id(asked):
    """Adapts requests of our client: it leaves looking up a service's networks,
    secrets and configs to the daemon, and sends the name of a new cluster that
    the daemon would choose. It also says whether a tag must be looked up, that
    it has sent all fields, and that it can wait for a leaving proxy and show
    warnings before a removal."""
    ids = {s["Spec"]["Name"]: s["ID"] for s in SECRETS}
    for request in asked.values():
        body = request.get("body") if isinstance(request, dict) else None
        if isinstance(request, dict) and request["query"]:
            request["query"].pop("announce", None)
            request["query"].pop("warn", None)
        if not isinstance(body, dict):
            continue
        (request["query"] or {}).pop("current", None)
        (request["query"] or {}).pop("complete", None)
        task = body.get("TaskTemplate", {})
        for net in task.get("Networks", []):
            if net["Target"] == NETWORK["Name"]:
                net["Target"] = NETWORK["Id"]
        for kind in ("Secret", "Config"):
            for ref in task.get("ContainerSpec", {}).get(kind + "s", []):
                ref.setdefault(kind + "ID", ids[ref[kind + "Name"]])
        if request["what"] == "POST /swarm/init":
            body["Spec"].pop("Name")
            if not body["Spec"]:
                del body["Spec"]
    return asked


def flags_of(program, command):
    page = subprocess.run([program, *command.split(), "--help"], check=True,
                          capture_output=True, text=True).stdout
    return set(re.findall(r"^ +(?:-\w, )?--([a-z-]+)", page, re.M))


def rows():
    """Returns the rows whose flags both clients have."""
    have = collections.defaultdict(set)
    have |= {c: flags_of(SWARM, c) for c in COMMANDS}
    for line in ROWS.strip().replace("{digest}", "a" * 64).splitlines():
        first, rest = line.split(" ", 1)
        line = f"{SHORT.get(first, first)} {rest}"
        command = " ".join(line.split(" ", 2)[:2])
        if set(re.findall(r" --([a-z-]+)", line)) <= have[command]:
            yield line


@long
def test_a_command_line_asks_for_what_dockers_client_asks():
    if not shutil.which("docker"):
        raise Skipped("programs", "no docker client")
    wrong = []
    with tempfile.TemporaryDirectory() as d:
        with open(d + "/env", "w") as f:
            f.write("X=1\nHERE\nNOT_THERE\n# no variable\nY=two words\n")
        server = Server(d + "/sock")
        for line in rows():
            words = shlex.split(line)
            real = sent(server, "docker", words, d)
            ours = by_id(sent(server, SWARM, words, d))
            wrong += [f"{line}\n    {x}" for x in differences("", real, ours)]
        server.shutdown()
        server.server_close()
    check(not wrong, "\n" + "\n".join(wrong))


def test_each_flag_that_dockers_client_has_is_compared():
    if not shutil.which("docker"):
        raise Skipped("programs", "no docker client")
    missing = set()
    for command in COMMANDS:
        lines = " ".join(r for r in rows() if r.startswith(command + " "))
        given = set(re.findall(r" --([a-z-]+)", lines))
        both = flags_of("docker", command) & flags_of(SWARM, command)
        missing |= {f"{command} --{f}" for f in both - given - NOT_SENT}
    missing -= NOT_SENT_BY_DOCKER
    check(not missing, f"no row for {sorted(missing)}")
