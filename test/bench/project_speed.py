"""project_speed.py - a project with 1 GB in 64 files, from another computer by ssh.

Ours is the time of "swarm up" until the task runs with the files, less that of the
same project without them. The peer is rsync through the same ssh, and a sync of its
copy. Then one file changes. The same for a writable directory of 30,000 small files."""
import glob
import json
import os
import subprocess
import sys
import time

import data
import hosts
from cluster import Cluster
from hosts import say
from node import HERE, SWARM, deploy_words

sys.path += glob.glob(HERE + "/cases/*")
from test_remote_api import sshd  # noqa: E402
from test_volumes import own_run  # noqa: E402

FILES, FILE_BYTES = 64, hosts.size(10 ** 9 // 64, 10 ** 5)
SMALL_FILES = hosts.size(30000, 3000)


def timed(folder, *argv):
    os.sync()
    began = time.monotonic()
    subprocess.run(argv, cwd=folder, check=True, capture_output=True)
    return time.monotonic() - began


def put(path, content):
    with open(path, "wb") as f:
        f.write(content)


def files():
    web = {"image": data.IMAGE, "entrypoint": ["sleep", "1000"], "stop_grace_period": "0s",
           "volumes": ["./site:/site:ro"], "deploy": {"update_config": {"monitor": "100ms"}}}
    with own_run(), Cluster(managers=1) as c, sshd(c.hosts[0]) as commands:
        os.symlink(SWARM, commands + "/swarm")
        data.load(c)
        folder, up = c.dir + "/shop", (SWARM, "-H", "ssh://box", *deploy_words())
        os.makedirs(folder + "/site")
        put(folder + "/compose.yml", json.dumps({"services": {"web": web}}).encode())
        for page in b"one", b"two":
            put(folder + "/site/page", page)
            without = timed(folder, *up)
        for what, count, goal in ("1 GB", FILES, ["at most 1.2"]), ("one changed file", 1, []):
            for i in range(count):
                put(f"{folder}/site/{i}", os.urandom(FILE_BYTES))
            theirs = timed(folder, "sh", "-c", f"rsync -a --rsync-path=/usr/bin/rsync site box:{c.dir}/copy && sync -f {c.dir}")
            ours = timed(folder, *up) - without
            say(f"project: {what}", f"{ours:.2f} s")
            say(f"project: {what}, time / rsync", f"{ours / theirs:.2f}", *goal)


def many():
    def project(name):
        web = {"image": data.IMAGE, "entrypoint": ["sleep", "1000"], "stop_grace_period": "0s",
               "volumes": ["./src:/src"], "deploy": {"update_config": {"monitor": "100ms"}}}
        os.makedirs(f"{c.dir}/{name}/src")
        put(f"{c.dir}/{name}/compose.yml", json.dumps({"services": {"web": web}}).encode())
        put(f"{c.dir}/{name}/src/index", b"one")
        return f"{c.dir}/{name}"
    with own_run(), Cluster(managers=1) as c, sshd(c.hosts[0]) as commands:
        os.symlink(SWARM, commands + "/swarm")
        data.load(c)
        up = SWARM, "-H", "ssh://box", *deploy_words()
        without = min(timed(project(name), *up) for name in ("warm", "bare"))
        folder = project("shop")
        for i in range(SMALL_FILES):
            os.makedirs(f"{folder}/src/{i // 400}/{i // 20}", exist_ok=True)
            put(f"{folder}/src/{i // 400}/{i // 20}/{i}", os.urandom(500 + i % 4000))
        theirs = timed(folder, "sh", "-c", f"rsync -a --rsync-path=/usr/bin/rsync src box:{c.dir}/copy && sync -f {c.dir}")
        ours = timed(folder, *up) - without
        say("project: 30,000 writable files", f"{ours:.2f} s")
        say("project: 30,000 writable files, time / rsync", f"{ours / theirs:.2f}", "at most 2")
