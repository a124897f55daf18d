/* volumes_probe.c - see volumes_probe.h. */
#include "exec/mount/volumes_probe.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "exec/mount/volumes_copies.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define WRITE_S 120 /* between two probes that write */
#define NO_VOLUME "~probe"

/* Returns "/dev/sdb1", or "the disk" if that is not known. */
static const char *
device_of(const char *dir, struct arena *a)
{
	char path[PATH_MAX];
	struct stat st;

	if (stat(dir, &st) < 0 ||
	    realpath(arena_printf(a, "/sys/dev/block/%u:%u", major(st.st_dev),
				  minor(st.st_dev)),
		     path) == NULL)
		return "the disk";
	return arena_printf(a, "/dev%s", strrchr(path, '/'));
}

static int
judge(const char *dir, const char *verb, int code, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	if (!fs_is_broken(code))
		return 0;
	return err_set(e, code, "%s with %s cannot be %s: %s",
		       device_of(dir, &a), dir, verb, strerror(-code));
}

/* On ext4, a sync of a directory waits for the journal, flushes the disk, and
 * reports another writer's failure, even if the directory is unchanged. */
static bool
must_write(int fd)
{
	struct statfs fs;
	struct stat st;

	return fstatfs(fd, &fs) < 0 || fs.f_type != EXT4_SUPER_MAGIC ||
	       fstat(fd, &st) < 0 ||
	       llabs(clock_wall_ns() / NS_PER_S - st.st_mtime) >= WRITE_S;
}

/* A new time needs no space, and leaves nothing behind. Deleting a name that
 * does not exist writes nothing, but fails or waits where a write would. */
int
volumes_probe_write(const char *dir, struct err *e)
{
	own_fd int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || (must_write(fd) && futimens(fd, NULL) < 0) ||
	    (unlinkat(fd, NO_VOLUME, 0) < 0 && errno != ENOENT) ||
	    fsync(fd) < 0)
		return judge(dir, "written", -errno, e);
	return 0;
}

static int
read_file(DIR *dir, const char *name)
{
	own_fd int fd = openat(dirfd(dir), name, O_RDONLY | O_CLOEXEC);
	char byte;

	return fd < 0 || read(fd, &byte, 1) < 0 ? -errno : 0;
}

/* Reads the directory, and the beginning of each file in it. */
static int
read_dir(const char *path)
{
	DIR *dir = opendir(path);
	struct dirent *d;
	int r;

	if (dir == NULL)
		return -errno;
	do {
		errno = 0;
		d = readdir(dir);
		r = d != NULL && d->d_type == DT_REG ? read_file(dir, d->d_name)
						     : -errno;
	} while (d != NULL && !fs_is_broken(r));
	closedir(dir);
	return r;
}

int
volumes_probe_read(const char *dir, const struct volume_report *listed,
		   struct err *e)
{
	int r = judge(dir, "read", read_dir(dir), e);

	for (uint32_t i = 0; r == 0 && i < listed->facts.count; i++) {
		const struct volume_fact *f = &listed->facts.v[i];
		owned(arena_fini) struct arena a = { 0 };
		const char *path = copies_path(dir, f, &a);

		if (f->role == COPY_LIVE || f->role == COPY_STANDBY)
			r = judge(path, "read", read_dir(path), e);
	}
	return r;
}
