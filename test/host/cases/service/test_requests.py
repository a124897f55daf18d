"""The request that each deploying command sends for the same files."""
import collections
import glob
import http.server
import json
import os
import re
import shutil
import socketserver
import subprocess
import tempfile
import threading
import urllib.parse

from node import REPO, SWARM, check, check_no_crash

GOLDEN = os.path.join(REPO, "test/stacks/requests")
COMMANDS = {"stack deploy": "stack deploy -c {} shop",
            "up": "up -f {} -p shop",
            "compose up": "compose -f {} -p shop up -d"}
PARITY_VARIABLES = {"P": "shop", "REPO": "localhost/app", "APP": "localhost/app:1",
                    "PORT": "8080", "PORT2": "8081"}
# A cluster of one node that has every image, and nothing else.
ANSWERS = ((r"/info", {"DockerRootDir": "/", "Swarm": {"NodeID": "n1", "NodeAddr": "10.0.0.1"}}),
           (r"/(services|nodes|tasks|swarm/volumes|swarm/image-copies)", []),
           (r"/distribution/.*", {"Descriptor": {"digest": "sha256:" + 64 * "1"}}),
           (r"/stacks/shop/deploy", {}))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self):
        url = urllib.parse.urlsplit(re.sub(r"^/v[0-9.]+", "", self.path))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, url.path, url.query, body))
        known = [answer for path, answer in ANSWERS if re.fullmatch(path, url.path)]
        text = json.dumps(known[0] if known else {"message": "not found"}).encode()
        self.send_response(200 if known else 404)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = answer

    def log_message(self, *_):
        pass


class Manager(socketserver.ThreadingUnixStreamServer):
    """Records the requests of the client."""
    daemon_threads = True

    def __init__(self, folder):
        super().__init__(os.path.join(folder, "api.sock"), Handler)
        self.requests = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def run(self, line, folder, variables):
        self.requests = []
        done = subprocess.run([SWARM, "-H", "unix://" + self.server_address, *line.split()],
                              cwd=folder, env={"HOME": folder, "PATH": folder, **variables},
                              stdin=subprocess.DEVNULL, capture_output=True, errors="replace",
                              timeout=60)
        check_no_crash(line, done.returncode, done.stderr)
        return done


def projects(top):
    """Yields the name, the directory, the file and the variables of each project."""
    stacks = shutil.copytree(os.path.join(REPO, "test/stacks"), os.path.join(top, "stacks"))
    for path in sorted(glob.glob(stacks + "/*.yml")):
        name = os.path.basename(path)[:-len(".yml")]
        rows = [row for v in glob.glob(f"{stacks}/{name}.vars") for row in open(v)]
        yield name, stacks, name + ".yml", dict(row.rstrip("\n").split("=", 1) for row in rows)
    for path in sorted(glob.glob(REPO + "/test/parity/cases/*/*.case")):
        name = "/".join(path[:-len(".case")].split("/")[-2:])
        folder = os.path.join(top, name)
        parts = re.split(r"^--- (.*)\n", open(path).read(), flags=re.M)
        for file, text in zip(parts[1::2], parts[2::2]):
            os.makedirs(os.path.dirname(os.path.join(folder, file)), exist_ok=True)
            with open(os.path.join(folder, file), "w") as out:
                out.write(text)
        yield name, folder, "compose.yml", PARITY_VARIABLES


def leaves(value, path=""):
    if isinstance(value, (dict, list)) and path != "/Variables":
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from leaves(member, f"{path}/{key}")
    else:
        yield path, value


def describe(manager, folder, file, variables):
    """Returns each command's query, and the fields in which its body differs from the last one.
    test/stacks/deploy has the bodies of "stack deploy"."""
    lines, last = [], None
    for command, line in COMMANDS.items():
        manager.run(line.format(file), folder, variables)
        sent = [r for r in manager.requests if r[1] == "/stacks/shop/deploy"]
        lines.append(f"{command}: " + (sent[-1][2] or "no parameters" if sent else "no request"))
        if not sent:
            continue
        body = dict(leaves(json.loads(sent[-1][3])))
        for path in body.keys() | last.keys() if last is not None else ():
            if body.get(path) != last.get(path):
                value = json.dumps(body.get(path))
                lines.append(f"{command}:   " + re.sub(r"/\d+", "", path)[1:] + " " +
                             (value if len(value) < 16 else "changes"))
        last = body
    order = list(COMMANDS)
    return "\n".join(sorted(set(lines), key=lambda line: (order.index(line.split(":")[0]),
                                                          ":  " in line, line)))


def test_each_command_sends_the_recorded_request():
    """The commands differ only as test/stacks/requests says; RECORD=1 rewrites that file"""
    with tempfile.TemporaryDirectory() as top, Manager(top) as manager:
        found = {name: describe(manager, *rest) for name, *rest in projects(top)}
        manager.shutdown()
    if "RECORD" in os.environ:
        groups = collections.defaultdict(list)
        for name, text in found.items():
            groups[text].append(name)
        with open(GOLDEN, "w") as out:
            out.write("\n".join("".join(f"# {name}\n" for name in names) + text + "\n"
                                for text, names in groups.items()))
    recorded = {}
    for group in open(GOLDEN).read().split("\n\n"):
        text = re.sub(r"^# .*\n", "", group, flags=re.M).strip()
        recorded.update((name, text) for name in re.findall(r"^# (.*)", group, flags=re.M))
    check(len(recorded) > 100, "the recording has too few projects")
    for name, text in recorded.items():
        check(found.get(name) == text, f"{name} sends\n{found.get(name)}\ninstead of\n{text}")
