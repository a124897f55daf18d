"""shop.py - a stack with two volumes and a secret, for restore points."""
import json
import os

from data import IMAGE, load, path
from node import check, wait_for

QUICK = {"monitor": "100ms", "parallelism": 0}


def service(version, *volumes, start="", labels=None, **more):
    """start runs before the service does."""
    return {"image": IMAGE, "stop_grace_period": "0s", "volumes": list(volumes),
            "entrypoint": ["sh", "-c", f"{start or ':'}; exec sleep 100{version}"],
            **more, "deploy": {
                "update_config": QUICK, "rollback_config": QUICK,
                "restart_policy": {"delay": "100ms"}, "labels": labels or {},
                **more.get("deploy", {})}}


def on(host):
    return {"placement": {"constraints": [f"node.hostname=={host.name}"]}}


class Shop:
    """Without protection, restore points, standbys and restore tests only exist on request."""

    def __init__(self, c, is_protected=True):
        self.c, self.m = c, c.hosts[0]
        self.protection = {} if is_protected else {"x-protect": False}
        load(c)

    def file(self, services, key="old", volumes=None):
        with open(self.c.dir + "/key.txt", "w") as f:
            f.write(key)
        with open(self.c.dir + "/stack.yml", "w") as f:
            json.dump({"version": "3.8", "services": services, **self.protection,
                       "volumes": volumes or {"rows": {}, "files": {}},
                       "secrets": {"key": {"file": "key.txt"}}}, f)
        return self.c.dir + "/stack.yml"

    def deploy(self, services, *flags, name="shop", key="old", volumes=None, **kw):
        return self.m.deploy(name, *flags, file=self.file(services, key, volumes), **kw)

    def version(self, number, *flags, start="", labels=None, **kw):
        """The service db has /d, and web has /d and the secret."""
        return self.deploy({
            "db": service(0, "rows:/d", labels=labels),
            "web": service(number, "files:/d", start=start, secrets=["key"])},
            *flags, **kw)

    def sh(self, name, script):
        self.m.wait_running(name, 1)
        return self.m.swarm("exec", name, "sh", "-c", script).strip()

    def write(self, text, stack="shop"):
        for name in ("db", "web"):
            self.sh(f"{stack}_{name}", f"echo {text} >/d/f; sync /d/f")

    def expect(self, text, version=None, stack="shop"):
        has = [self.sh(f"{stack}_{name}", "cat /d/f") for name in ("db", "web")]
        check(has == [text, text], f"{stack} has {has}, not {text}")
        runs = json.dumps(self.m.live(stack + "_web")[0]["Spec"])
        check(version is None or f"sleep 100{version}" in runs, runs)

    def points(self, column="Name"):
        return self.m.swarm("stack", "point", "ls", "--format",
                            "{{.%s}}" % column).splitlines()

    def point(self, *flags):
        return self.m.swarm("stack", "point", "create", *flags, "shop").strip()

    def back(self, *flags, **kw):
        return self.m.swarm("stack", "rollback", "--with-data", *flags, "shop",
                            stderr=True, **kw)

    def history(self):
        return self.m.swarm("stack", "history", "--format",
                            "{{.Number}} {{.Result}}", "shop").splitlines()

    def has_only(self, *volumes):
        """Waits until the disks have nothing else."""
        def names():
            return sorted(name for h in self.c.hosts
                          for name in os.listdir(os.path.dirname(os.path.dirname(
                              path(h, "any"))))
                          if os.path.isdir(f"{h.root}/volumes/{name}/_data"))
        try:
            wait_for("the other volumes are gone", lambda: names() == sorted(volumes))
        finally:
            print(names())
