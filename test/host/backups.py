"""backups.py - an image with restic, and targets for it."""
import hashlib
import io
import os
import shutil
import subprocess
import tarfile
import tempfile

import archives
import images
from cluster import NET, die_with_parent, port_open, run
from node import REPO, Skipped, wait_for

IMAGE = "localhost/restic:1"
NEWER = os.path.join(REPO, "build/deps/conda/bin")  # see etc/deps.sh
SECRET_KEY = "correct-horse-battery"
CREDENTIALS = f"AWS_ACCESS_KEY_ID=tester\nAWS_SECRET_ACCESS_KEY={SECRET_KEY}\n"


def newer(program):
    """Returns conda-forge's program, or else this host's."""
    return shutil.which(program, path=NEWER) or shutil.which(program)


def recent():
    """Returns a restic that can repair, and leave attributes out."""
    if "--exclude-xattr" not in run(newer("restic"), "restore", "--help"):
        raise Skipped("conda", "it needs restic 0.18")
    return newer("restic")


def write_image(archive, restic=None):
    """The image has restic and its libraries, and not even a shell."""
    restic = restic or shutil.which("restic")
    layer = io.BytesIO()
    with tempfile.TemporaryDirectory() as top:
        os.makedirs(top + "/bin")
        shutil.copy(restic, top + "/bin")
        images.libraries(shutil.which("true"), top)  # libc and its loader
        with tarfile.open(fileobj=layer, mode="w") as tar:
            tar.add(top, ".")
    archives.write(archive, archives.old_save([([IMAGE], [layer.getvalue()])]))


def load(c, host, restic=None):
    archive = os.path.join(c.dir, "restic.tar")
    if not os.path.exists(archive):
        write_image(archive, restic)
    host.swarm("image", "load", "-i", archive)


def prepare(c, restic=None, host=None):
    """Leaves the recovery key in DIR/key."""
    m = host or c.hosts[0]
    load(c, m, restic)
    m.swarm("update", "--backup-image", IMAGE)
    with open(c.dir + "/key", "w") as f:
        f.write(m.swarm("backup", "key"))


def to_directory(c, restic=None):
    """Sets a target that all hosts share, and returns it."""
    target = c.dir + "/target"
    os.mkdir(target)
    prepare(c, restic)
    c.hosts[0].swarm("backup", "target", "set", target)
    return target


def restore_flags(c, target):
    return "--restore", target, "--key-file", c.dir + "/key", "--backup-image", IMAGE


def plain(c, target, repository):
    """Returns the command of restic for a repository, by the manual's rule."""
    with open(c.dir + "/key") as f:
        text = f"{f.read().strip()} {repository}"
    return ["env", "RESTIC_PASSWORD=" + hashlib.sha256(text.encode()).hexdigest(),
            "restic", "--no-cache", "-r", f"{target}/{repository}"]


def running_jobs(m):
    return set(m.swarm("backup", "jobs", "-q", "-f", "state=running").split())


def settle(m):
    wait_for("no job runs", lambda: not running_jobs(m), 120)


def wait_for_current_jobs(m):
    """With a backup each minute, a busy machine is never without a job."""
    current = running_jobs(m)
    listing = m.swarm("backup", "jobs")
    wait_for(f"the running jobs end:\n{listing}", lambda: not current & running_jobs(m), 120)


class S3:
    """rclone's server, on the bridge of the hosts, with a disk of its own."""
    url = f"s3:http://{NET}254:9000/bucket"

    def __init__(self, c):
        self.rclone, self.dir, self.process = newer("rclone"), c.dir + "/s3", None
        if not self.rclone or "--auth-key" not in run(
                self.rclone, "serve", "s3", "--help", ok=False):
            raise Skipped("conda", "it needs rclone 1.65")
        os.mkdir(self.dir)
        run("mount", "-t", "tmpfs", "-o", "size=1g", "none", self.dir)
        c.mounts.append(self.dir)
        os.mkdir(self.dir + "/bucket")

    def start(self, key=SECRET_KEY):
        return self.serve("s3", "--auth-key", "tester," + key)

    def serve(self, *how):
        self.stop()
        self.process = subprocess.Popen(
            [self.rclone, "--config", "/dev/null", "serve", *how, "--addr",
             NET + "254:9000", self.dir],
            stderr=subprocess.DEVNULL, preexec_fn=die_with_parent)
        wait_for("rclone listens", lambda: port_open(NET + "254", 9000))
        return self

    def stop(self, *_):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    __enter__, __exit__ = start, stop

    def leave_free(self, size):
        used = shutil.disk_usage(self.dir).used
        run("mount", "-o", f"remount,size={used + size}", self.dir)

    def use(self, c):
        prepare(c, newer("restic"))
        m = c.hosts[0]
        m.swarm("secret", "create", "s3", "-", stdin=CREDENTIALS.encode())
        m.swarm("backup", "target", "set", "--secret", "s3", self.url)
