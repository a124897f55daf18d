"""resolver.py - keeps the DNS questions of tests away from this machine's resolver."""
import os
import subprocess


def use_own() -> None:
    """A leader looks up the names of routes. Its questions go to the bridge of
    test/host/cluster.py, where only some tests have a server. The caller must have
    its own mount namespace, inside etc/sealed.sh."""
    path = f"/run/resolv.conf.{os.getpid()}"
    with open(path, "w") as f:
        f.write("nameserver 10.9.0.254\n")
    subprocess.run(["mount", "--bind", path, "/etc/resolv.conf"], check=True)
