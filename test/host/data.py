"""data.py - services that keep data."""
import glob
import hashlib
import os
import stat
from datetime import datetime

import archives
import registry
from node import check, wait_for

IMAGE = "localhost/box:1"

# Appends a line when it starts, and one when it has stopped.
KEEPS = """trap 'sleep 0.3; echo stop >>/d/log; sync /d/log; exit 0' TERM
echo start >>/d/log; sync /d/log; : >/tmp/up; while :; do sleep 0.1; done"""


def load(c, host=None):
    """Loads IMAGE. Other hosts get it from this one."""
    archive = os.path.join(c.dir, "box.tar")
    if not os.path.exists(archive):
        archives.write(archive, archives.old_save([([IMAGE], [registry.layer()])]))
    (host or c.hosts[0]).swarm("image", "load", "-i", archive)


def only_on(c, host, action):
    """Calls action() while all other hosts are paused."""
    others = [h for h in c.hosts if h is not host and h.is_up()]
    for h in others:
        c.hosts[0].swarm("node", "pause", h.name)
    action()
    for h in others:
        c.hosts[0].swarm("node", "activate", h.name)


def keeper(c, name, *flags, volume=None, on=None, wait=True):
    """Creates a service that writes to /d. volume is the source, and perhaps
    further fields of the mount."""
    def create():
        c.hosts[0].create("--name", name, "--no-resolve-image", "--mount",
                          f"target=/d,source={volume or name}",
                          "--update-monitor", "100ms", "--restart-delay",
                          "100ms", *flags, "--entrypoint", "sh", IMAGE, "-c",
                          KEEPS, wait=wait)
    if on is None:
        create()
    else:
        only_on(c, on, create)


def home(c, service, by=None):
    """Returns the host of the service's running task, once it has one."""
    m = by or c.hosts[0]
    node = m.wait_running(service, 1)[0]["NodeID"]
    return next(h for h in c.hosts if h.id == node)


def path(host, volume, *below):
    return os.path.join(host.root, "volumes", volume, "_data", *below)


def put(where, data):
    with open(where, "wb") as f:
        f.write(data)
        f.flush()
        os.fsync(f.fileno())


def log(host, volume, want):
    """Waits until the log of a keeper has exactly these words."""
    def words():
        try:
            with open(path(host, volume, "log")) as f:
                text = f.read()
                os.fsync(f.fileno())  # a power cut may follow
                return " ".join(text.split())
        except FileNotFoundError:
            return ""
    wait_for(f"{host} has {want}", lambda: len(words()) >= len(want))
    check(words() == want, f"{host} has {words()}, not {want}")


def says(m, text, *command):
    """Waits until the command's output has the text, and returns it."""
    last = [""]

    def has():
        last[0] = m.swarm(*command, ok=None)
        return text in last[0]
    try:
        wait_for(f"{' '.join(command)} says {text!r}", has)
    finally:
        if text not in last[0]:
            print(last[0])
    return last[0]


def describe(top):
    """Returns all that a copy of the tree has to keep."""
    all_files, inodes = {}, {}
    for where, dirs, files in os.walk(top):
        dirs.sort()
        for name in [".", *sorted(files), *dirs]:
            full = os.path.join(where, name)
            st = os.lstat(full)
            row = [st.st_mode, st.st_uid, st.st_gid, st.st_mtime_ns, st.st_rdev,
                   inodes.setdefault(st.st_ino, len(inodes)),
                   {key: os.getxattr(full, key, follow_symlinks=False)
                    for key in os.listxattr(full, follow_symlinks=False)}]
            if stat.S_ISLNK(st.st_mode):
                row.append(os.readlink(full))
            elif stat.S_ISREG(st.st_mode):
                with open(full, "rb") as f:
                    row.append(hashlib.file_digest(f, "sha1").hexdigest())
            all_files[os.path.relpath(full, top)] = row
    return all_files


def own_folder(host, name):
    """Creates /mnt/NAME on this host alone."""
    host.inside("sh", "-c", f"mount -t tmpfs none /mnt && mkdir /mnt/{name}")


def limit(device, rate):
    """Returns the command that limits what a device sends; None ends that."""
    return ["tc", "qdisc", *(["replace", "dev", device, "root", "tbf", "rate", rate,
                              "burst", "64k", "latency", "20ms"] if rate else
                             ["del", "dev", device, "root"])]


def slow(host, rate):
    host.inside(*limit("eth0", rate))


def with_standby(name, *labels):
    """Returns the source of a mount whose volume has a standby."""
    values = dict(x.split("=") for x in ("standby=1", "standby.every=10s", *labels))
    return name + "".join(f",volume-label=swarm.{k}={v}" for k, v in values.items())


def standbys(m, name):
    return [s for v in m.ask("GET", f"/swarm/volumes?name={name}").json().get(
        "Volumes", []) for s in v.get("Standbys", [])]


def standby(c, name, since=0.0, armed=False, by=None):
    """Waits for a standby with a state from after since. Returns its host."""
    def find():
        for s in standbys(by or c.hosts[0], name):
            if "AsOf" in s and not s["Down"] and s["Armed"] >= armed and \
                    datetime.fromisoformat(s["AsOf"]).timestamp() > since:
                return next(h for h in c.hosts if h.id == s["NodeID"])
        return None
    return wait_for(f"{name} has a standby", find, 90)


def copies(host, role):
    """Returns the data of the host's standbys, or former copies."""
    return glob.glob(f"{host.root}/volumes/~{role}.*/_data")


def load_declaring(c, volume):
    """Loads the image of compose_file(), with this VOLUME."""
    put(c.dir + "/layer.tar", registry.layer())
    c.hosts[0].swarm("image", "import", "-c", "VOLUME " + volume,
                     c.dir + "/layer.tar", "localhost/db:1")


def compose_file(*keys, labels="", meaning="compose"):
    """Returns a file with the service db, and the volume data."""
    more = "\n    ".join(keys)
    return f"""x-swarm-meaning: {meaning}
volumes:
  data: {{labels: [{labels}]}}
services:
  db:
    image: localhost/db:1
    command: sleep 1000
    stop_grace_period: 0s
    restart: always
    {more}
"""


def deploy(m, text, *flags):
    """Deploys the stack shop, and returns what the command said."""
    return m.deploy("shop", *flags, stdin=text.encode())
