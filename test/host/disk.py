"""disk.py - a file system in a file, which can fail as a disk does."""
import contextlib
import fcntl
import glob
import os
import struct
import subprocess

from node import check, wait_for

SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2  # FS_IOC_SHUTDOWN and its flag
FREEZE, THAW = 0xC0045877, 0xC0045878
LOOP_ADD, LOOP_REMOVE = 0x4C80, 0x4C81


def loops_without_discard():
    """Returns the numbers of the loop devices whose limit was set to 0."""
    found = set()
    for queue in glob.glob("/sys/block/loop*/queue"):
        with contextlib.suppress(OSError), open(queue + "/discard_max_bytes") as limit, \
                open(queue + "/discard_max_hw_bytes") as most:
            if int(limit.read()) == 0 < int(most.read()):
                found.add(int(queue.split("/")[3].removeprefix("loop")))
    return found


@contextlib.contextmanager
def loops_renewed():
    """A pool sets that limit, and the kernel keeps it if the pool's host loses its
    power. Only a new device has the default again. One that is in use stays."""
    before = loops_without_discard()
    try:
        yield
    finally:
        for number in loops_without_discard() - before:
            with contextlib.suppress(OSError), open("/dev/loop-control") as control:
                fcntl.ioctl(control, LOOP_REMOVE, number)
                fcntl.ioctl(control, LOOP_ADD, number)


class Disk:
    """An ext4 on the directory where. Hosts see it from their next boot on."""

    def __init__(self, file, where, size="8G"):
        self.file, self.where = os.path.realpath(file), where
        os.makedirs(where, exist_ok=True)
        self.mode = os.stat(where).st_mode
        subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_journal_init", file, size],
                       check=True, stdout=subprocess.DEVNULL)
        self.mount()
        os.rmdir(where + "/lost+found")
        os.chmod(where, self.mode)
        subprocess.run(["sync", "-f", where], check=True)

    def mount(self):
        wait_for("the disk is released",
                 lambda: not subprocess.check_output(["losetup", "-j", self.file]))
        subprocess.run(["mount", "-o", "loop,noinit_itable", self.file, self.where],
                       check=True)

    def remount(self):
        """Removing the mount point also ends the mounts of other namespaces."""
        subprocess.run(["umount", "-l", self.where], check=True)
        os.rmdir(self.where)
        os.mkdir(self.where, self.mode)
        self.mount()

    def ioctl(self, request, flag=0):
        """These requests must never reach a file system of the machine."""
        fd = os.open(self.where, os.O_RDONLY)
        try:
            dev = os.fstat(fd).st_dev
            with open(f"/sys/dev/block/{os.major(dev)}:{os.minor(dev)}"
                      "/loop/backing_file") as f:
                check(f.read().strip() == self.file, f"{self.where} is another disk")
            fcntl.ioctl(fd, request, struct.pack("I", flag))
        finally:
            os.close(fd)

    def die(self):
        """Loses all that is not synced, and fails until remount()."""
        self.ioctl(SHUTDOWN, NO_LOG_FLUSH)

    def hang(self):
        self.ioctl(FREEZE)

    def resume(self):
        self.ioctl(THAW)
