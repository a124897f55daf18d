"""disk.py - a file system in a file, which can fail as a disk does."""
import fcntl
import os
import struct
import subprocess

from node import check, wait_for

SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2  # FS_IOC_SHUTDOWN and its flag
FREEZE, THAW = 0xC0045877, 0xC0045878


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

    def go_on(self):
        self.ioctl(THAW)
