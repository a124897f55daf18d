"""Sends each field of a service that Docker's API has. What is accepted reads
back the same. What is refused is in the list of swarm-docker(7)."""
import json
import os

from node import REPO, Node, check, long

ACCEPTED = """
Labels {"a": "b"}
EndpointSpec {"Mode": "dnsrr"}
EndpointSpec {"Mode": "vip", "Ports": [{"Name": "a", "Protocol": "sctp",
    "TargetPort": 3, "PublishedPort": 4000, "PublishMode": "ingress"}]}
Mode {"Replicated": {"Replicas": 2}}
Mode {"Global": {}}
Mode {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 3}}
Mode {"GlobalJob": {}}
RollbackConfig {"Parallelism": 2, "Delay": 1, "FailureAction": "continue",
    "Monitor": 3, "MaxFailureRatio": 0.5, "Order": "start-first"}
UpdateConfig {"Parallelism": 2, "Delay": 1, "FailureAction": "rollback",
    "Monitor": 3, "MaxFailureRatio": 0.5, "Order": "start-first"}
TaskTemplate.ForceUpdate 3
TaskTemplate.LogDriver {"Name": "json-file", "Options": {"max-size": "1m",
    "max-file": "2", "compress": "true", "tag": "x", "labels": "a", "env": "b",
    "mode": "non-blocking", "max-buffer-size": "1m"}}
TaskTemplate.LogDriver {"Name": "none"}
TaskTemplate.LogDriver {"Name": "journald", "Options": {"tag": "x"}}
TaskTemplate.LogDriver {"Name": "syslog", "Options": {
    "syslog-address": "udp://127.0.0.1:5", "syslog-facility": "daemon",
    "syslog-format": "rfc5424"}}
TaskTemplate.LogDriver {"Name": "gelf", "Options": {
    "gelf-address": "udp://127.0.0.1:5", "gelf-compression-type": "gzip",
    "gelf-compression-level": "1"}}
TaskTemplate.LogDriver {"Name": "fluentd", "Options": {
    "fluentd-address": "127.0.0.1:5", "fluentd-async": "true",
    "fluentd-buffer-limit": "5", "fluentd-retry-wait": "1s",
    "fluentd-max-retries": "1", "fluentd-sub-second-precision": "true"}}
TaskTemplate.Networks [{"Target": "NETWORK", "Aliases": ["a"],
    "DriverOpts": {"a": "b"}}]
TaskTemplate.Placement {"Constraints": ["node.role==worker"], "MaxReplicas": 2,
    "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.a"}}],
    "Platforms": [{"Architecture": "amd64", "OS": "linux"}]}
TaskTemplate.Resources {"Limits": {"NanoCPUs": 1000000000, "Pids": 3,
    "MemoryBytes": 100000000}, "SwapBytes": 5, "MemorySwappiness": 5}
TaskTemplate.Resources {"Reservations": {"NanoCPUs": 1000000000,
    "MemoryBytes": 100000000, "GenericResources": [
    {"DiscreteResourceSpec": {"Kind": "gpu", "Value": 1}}]}}
TaskTemplate.RestartPolicy {"Condition": "none", "Delay": 1, "MaxAttempts": 2,
    "Window": 3}
TaskTemplate.Runtime "container"
ContainerSpec.Args ["a"]
ContainerSpec.CapabilityAdd ["CAP_CHOWN"]
ContainerSpec.CapabilityDrop ["ALL"]
ContainerSpec.Command ["a"]
ContainerSpec.Configs [{"ConfigID": "CONFIG", "ConfigName": "conf",
    "File": {"Name": "a", "UID": "1", "GID": "2", "Mode": 256}}]
ContainerSpec.DNSConfig {"Nameservers": ["127.0.0.1"], "Search": ["a"],
    "Options": ["b"]}
ContainerSpec.Dir "/x"
ContainerSpec.Env ["A=b"]
ContainerSpec.Groups ["1"]
ContainerSpec.Healthcheck {"Test": ["CMD", "a"], "Interval": 1000000,
    "Timeout": 1000000, "Retries": 2, "StartPeriod": 1000000,
    "StartInterval": 1000000}
ContainerSpec.Hostname "h"
ContainerSpec.Hosts ["127.0.0.1 a b"]
ContainerSpec.Init false
ContainerSpec.Isolation "default"
ContainerSpec.Labels {"a": "b"}
ContainerSpec.Mounts [{"Type": "bind", "Source": "/a", "Target": "/m",
    "ReadOnly": true, "Consistency": "cached", "BindOptions": {
    "Propagation": "shared", "NonRecursive": true, "CreateMountpoint": true,
    "ReadOnlyNonRecursive": true, "ReadOnlyForceRecursive": true}}]
ContainerSpec.Mounts [{"Type": "volume", "Source": "vol", "Target": "/m",
    "VolumeOptions": {"NoCopy": true, "Labels": {"a": "b"}, "Subpath": "x",
    "DriverConfig": {"Name": "local", "Options": {"type": "tmpfs",
    "device": "tmpfs"}}}}]
ContainerSpec.Mounts [{"Type": "tmpfs", "Target": "/m",
    "TmpfsOptions": {"SizeBytes": 4096, "Mode": 511}}]
ContainerSpec.OomScoreAdj 5
ContainerSpec.OpenStdin true
ContainerSpec.Privileges {"SELinuxContext": {"Disable": true, "User": "a",
    "Role": "b", "Type": "c", "Level": "d"}, "NoNewPrivileges": true,
    "Seccomp": {"Mode": "unconfined"}, "AppArmor": {"Mode": "disabled"}}
ContainerSpec.Privileges {"Seccomp": {"Mode": "custom",
    "Profile": "eyJkZWZhdWx0QWN0aW9uIjoiU0NNUF9BQ1RfQUxMT1cifQ=="}}
ContainerSpec.ReadOnly true
ContainerSpec.Secrets [{"SecretID": "SECRET", "SecretName": "key",
    "File": {"Name": "a", "UID": "1", "GID": "2", "Mode": 256}}]
ContainerSpec.StopGracePeriod 1000000000
ContainerSpec.StopSignal "HUP"
ContainerSpec.Sysctls {"net.core.somaxconn": "9"}
ContainerSpec.TTY true
ContainerSpec.Ulimits [{"Name": "core", "Soft": 1, "Hard": 2}]
ContainerSpec.User "u"
"""

# The first word is in the list of swarm-docker(7).
REFUSED = """
PluginSpec TaskTemplate.PluginSpec {"Name": "a", "Remote": "b"}
plugins TaskTemplate.Runtime "plugin"
drivers ContainerSpec.Mounts [{"Type": "volume", "Source": "vol",
    "Target": "/m", "VolumeOptions": {"DriverConfig": {"Name": "rexray"}}}]
cluster ContainerSpec.Mounts [{"Type": "cluster", "Source": "a",
    "Target": "/m", "ClusterOptions": {}}]
npipe ContainerSpec.Mounts [{"Type": "npipe", "Source": "a", "Target": "/m"}]
TmpfsOptions.Options ContainerSpec.Mounts [{"Type": "tmpfs", "Target": "/m",
    "TmpfsOptions": {"Options": [["exec"]]}}]
-credential-spec ContainerSpec.Privileges {"CredentialSpec": {"File": "x"}}
-isolation ContainerSpec.Isolation "process"
local TaskTemplate.LogDriver {"Name": "local"}
awslogs TaskTemplate.LogDriver {"Name": "awslogs"}
gcplogs TaskTemplate.LogDriver {"Name": "gcplogs"}
splunk TaskTemplate.LogDriver {"Name": "splunk"}
labels-regex TaskTemplate.LogDriver {"Name": "json-file",
    "Options": {"labels-regex": "a"}}
env-regex TaskTemplate.LogDriver {"Name": "json-file",
    "Options": {"env-regex": "a"}}
tcp+tls:// TaskTemplate.LogDriver {"Name": "syslog",
    "Options": {"syslog-address": "tcp+tls://127.0.0.1:5"}}
syslog-tls- TaskTemplate.LogDriver {"Name": "syslog",
    "Options": {"syslog-tls-skip-verify": "true"}}
fluentd-request-ack TaskTemplate.LogDriver {"Name": "fluentd",
    "Options": {"fluentd-request-ack": "true"}}
unknown TaskTemplate.Placement {"Constraints": ["node.nothing==1"]}
10,000 Mode {"Replicated": {"Replicas": 10001}}
"""


def rows(text):
    """Returns the rows. An indented line continues the one before."""
    return text.strip().replace("\n    ", " ").splitlines()


def spec(path, value):
    """Returns the smallest service that has the value. No node runs it."""
    s = {"Name": "s", "TaskTemplate": {
        "ContainerSpec": {"Image": "box:1"},
        "Placement": {"Constraints": ["node.hostname==nowhere"]}}}
    *outer, last = keys(path)
    at = s
    for key in outer:
        at = at[key]
    at[last] = value
    return s


def keys(path):
    if path.startswith("ContainerSpec."):
        path = "TaskTemplate." + path
    return path.split(".")


def has(real, wanted):
    """Returns whether the value has what was sent; it may have more."""
    if isinstance(wanted, dict):
        return isinstance(real, dict) and all(
            k in real and has(real[k], v) for k, v in wanted.items())
    if isinstance(wanted, list):
        return isinstance(real, list) and len(real) == len(wanted) and all(
            map(has, real, wanted))
    return real == wanted


def kept(node, path, value):
    """Returns what is wrong with a field that should be accepted."""
    answer = node.ask("POST", "/services/create", spec(path, value))
    if answer.status != 201:
        return f"refused: {answer.json()['message']}"
    service = "/services/" + answer.json()["ID"]
    real = node.ask("GET", service).json()["Spec"]
    node.ask("DELETE", service)
    for key in keys(path):
        real = real.get(key, {})
    return None if has(real, value) else f"reads back as {json.dumps(real)}"


@long
def test_each_field_of_a_service_is_kept():
    with Node() as n:
        n.init()
        ids = {"NETWORK": n.swarm("network", "create", "net"),
               "SECRET": n.swarm("secret", "create", "key", "-", stdin=b"x"),
               "CONFIG": n.swarm("config", "create", "conf", "-", stdin=b"x")}
        wrong = []
        for row in rows(ACCEPTED):
            for name, value in ids.items():
                row = row.replace(f'"{name}"', json.dumps(value.strip()))
            path, value = row.split(" ", 1)
            why = kept(n, path, json.loads(value))
            wrong += [f"{row}\n    {why}"] if why else []
        check(not wrong, "\n" + "\n".join(wrong))


def test_each_field_that_is_refused_is_in_the_manual():
    with open(os.path.join(REPO, "man/swarm-docker.7")) as f:
        page = f.read().split(".Sh NOT SUPPORTED", 1)[1]
    with Node() as n:
        n.init()
        wrong = []
        for row in rows(REFUSED):
            word, path, value = row.split(" ", 2)
            wrong += [f"{word} is not in the page"] if word not in page else []
            answer = n.ask("POST", "/services/create",
                           spec(path, json.loads(value)))
            if answer.status not in (400, 501):
                wrong.append(f"accepted: {row}")
        check(not wrong, "\n" + "\n".join(wrong))
