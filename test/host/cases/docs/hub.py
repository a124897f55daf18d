"""hub.py - stand-ins for official images of Docker Hub, made of this machine's
Debian packages. They have the same paths and variables, but older programs."""
import glob
import os
import re
import shutil

import images
from node import HERE

START = HERE + "/apps/start"


def local(text):
    """Makes a compose file or Dockerfile use the stand-ins."""
    return re.sub(r"\b(image: |FROM )(mariadb|postgres|python|redis|wordpress):",
                  r"\1localhost/\2:", text)


def load(host, layout, *names):
    host.swarm("image", "load", "-i", layout)
    for name in names:
        host.swarm("image", "tag", os.path.basename(layout), "localhost/" + name)


def postgres(where):
    home = sorted(glob.glob("/usr/lib/postgresql/*"))[-1]
    programs = ("initdb", "postgres", "psql", "pg_dump", "pg_isready", "pg_restore", "vacuumdb")

    def fill(rootfs):
        images.fill_package([f"postgresql-{os.path.basename(home)}"],
                            [f"{home}/bin/{name}" for name in programs])(rootfs)
        os.remove(f"{rootfs}{home}/lib/llvmjit.so")  # it needs LLVM
        shutil.rmtree(f"{rootfs}{home}/lib/bitcode")
        for zone in ("UTC", "GMT", "Etc/UTC"):
            images.copy(f"/usr/share/zoneinfo/{zone}", rootfs)
        for path in ("/var/lib/postgresql/data", "/var/run/postgresql"):
            os.makedirs(rootfs + path)
            os.chmod(rootfs + path, 0o700)
            shutil.chown(rootfs + path, "postgres", "postgres")
        shutil.copy(START + "/postgres.sh", rootfs + "/bin/start")
    return images.layout(where, "postgres", fill, [
        "--config.cmd=/bin/start", "--config.user=postgres", "--config.stopsignal=SIGINT",
        f"--config.env=PATH={home}/bin:/bin", "--config.env=PGDATA=/var/lib/postgresql/data",
        "--config.volume=/var/lib/postgresql/data"])


def redis(where):
    layout = images.redis(where)
    images.sh("umoci", "config", "--image", layout + ":latest", *(
        "--config.entrypoint=" + word for word in ("redis-server", "--protected-mode", "no")))
    return layout


def python(where, *packages):
    """Already has these packages and those that they need, so its pip does nothing."""
    program = os.path.realpath("/usr/bin/python3")
    name = os.path.basename(program)
    needed = packages and re.findall(r"(?m)^(python3-[\w.-]+|gunicorn)$", images.output(
        "apt-cache", "depends", "--recurse", "--installed", "--important", *packages))
    needed = [p for p in needed if glob.glob(f"/var/lib/dpkg/info/{p}[.:]*list")]

    def fill(rootfs):
        images.fill_with_modules([f"lib{name}-minimal", f"lib{name}-stdlib", *needed],
                                 ["/usr/bin/python3", program])(rootfs)
        for path in glob.glob(rootfs + "/usr/lib/python3/dist-packages/django/contrib/*/"):
            shutil.rmtree(path)  # thousands of files that no test uses
        for path in ("UTC", "Etc/UTC", "tzdata.zi", "zone1970.tab"):  # for pytz
            images.copy("/usr/share/zoneinfo/" + path, rootfs)
        os.symlink(program, rootfs + "/bin/python")
        for applet in ("mkdir", "chown"):
            os.symlink("busybox", f"{rootfs}/bin/{applet}")
        with open(rootfs + "/bin/pip", "w") as f:
            f.write("#!/bin/sh\n")
        os.chmod(f.name, 0o755)
    return images.layout(where, "python", fill, ["--config.env=PATH=/usr/bin:/bin"])
