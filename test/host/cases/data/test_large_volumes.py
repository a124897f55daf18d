"""Volumes with large files, or on slow disks."""
import filecmp
import glob
import os
import random
import time

from cluster import DiskCluster, cgroups_of, run
from data import IMAGE, load, only_on, path, standby, standbys, with_standby
from node import Meanwhile, Skipped, check, in_time, long, timed
from shop import Shop, service

MB = 1 << 20
BIG_MB = 100


class Scribbler(Meanwhile):
    def __init__(self, file):
        super().__init__()
        self.file = file
        if not os.path.exists(file):
            with open(file, "wb") as f:
                f.write(os.urandom(BIG_MB * MB))

    def run(self):
        while not self.done.wait(0.05):
            with open(self.file, "r+b") as f:
                f.seek(random.randrange((BIG_MB - 1) * MB))
                f.write(os.urandom(100))


@long
def test_a_refreshed_point_has_the_data_of_its_time():
    with DiskCluster(managers=1) as c:
        s = Shop(c)

        def deploy(version):
            s.deploy({"db": service(version, "rows:/d", labels={"swarm.point.on-deploy": "true"})},
                     volumes={"rows": {}})
        deploy(0)
        big, inodes = path(s.m, "shop_rows", "big"), []
        for version in range(1, 6):
            with Scribbler(big):
                time.sleep(0.5)
            run("cp", big, f"{c.dir}/before{version}")
            deploy(version)
            inodes.append({os.stat(x).st_ino for x in glob.glob(s.m.root + "/volumes/~*/_data/big")})
        check(inodes[2] == inodes[3] == inodes[4], f"the points are copied again: {inodes}")
        for version, point in zip((4, 5), sorted(s.points())):
            s.back("--to", point)
            check(filecmp.cmp(big, f"{c.dir}/before{version}", shallow=False), f"{point} differs")


@long
@timed
def test_a_pause_does_not_wait_for_fsync():
    """One process waits three seconds for each fsync. The other one must not."""
    script = ("while sleep .1; do cat /proc/uptime >>/d/ticks; done & while sleep .1; do "
              "dd if=/dev/zero of=/slow bs=1M count=6 conv=notrunc,fsync; done")
    with DiskCluster(managers=1, workers=1) as c:
        m, w = c.hosts
        load(c)
        only_on(c, w, lambda: m.create(
            "--name", "db", "--no-resolve-image", "--mount",
            "target=/d,source=" + with_standby("db", "standby.every=1s"), "--entrypoint", "sh", IMAGE, "-c",
            script))
        disk = os.stat(w.root).st_dev
        limits = [(f"{where}/{name}", f"{os.major(disk)}:{os.minor(disk)} {rate}")
                  for where in cgroups_of({m.live("db")[0]["ID"]})
                  for name, rate in (("io.max", f"wbps={2 * MB}"),
                                     ("blkio.throttle.write_bps_device", 2 * MB))
                  if os.path.exists(f"{where}/{name}")]
        if not limits:
            raise Skipped("kernel", "no cgroup can limit a disk")
        for file, line in limits:
            with open(file, "w") as f:
                f.write(line)
        for _ in range(6):
            standby(c, "db", time.time())
            check(in_time(standbys(m, "db")[0]["Pause"] / 1e9, 1), standbys(m, "db"))
