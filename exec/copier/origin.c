/* origin.c - see origin.h. */
#include "exec/copier/origin.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "exec/copier/copier.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define SETTLE_MS 3000
#define CLOCK_SLACK_MS 250 /* well below that */

/* On ext4, XFS and btrfs, the first write by mmap to a clean page changes the
 * ctime. On tmpfs it does not; of others it is not known. */
void
origin_init(struct origin *o, int data, uint64_t settle_ms, struct err *e)
{
	struct statfs fs = { 0 };

	(void)fstatfs(data, &fs); /* or it is none of them */
	*o = (struct origin){ .workdir = { .root = data, .fd = -1 },
			      .settle_ms =
				      settle_ms > 0 ? settle_ms : SETTLE_MS,
			      .can_clone = fs.f_type == XFS_SUPER_MAGIC ||
					   fs.f_type == BTRFS_SUPER_MAGIC,
			      .e = e };
	o->has_true_times = o->can_clone || fs.f_type == EXT4_SUPER_MAGIC;
}

int64_t
origin_booted_ms(void)
{
	const struct now now = clock_now();

	return now.wall_ns / NS_PER_MS - (int64_t)now.mono_ms;
}

bool
origin_same_boot(int64_t x_ms, int64_t y_ms)
{
	const uint64_t shift = (uint64_t)x_ms - (uint64_t)y_ms;

	return min_u64(shift, -shift) <= CLOCK_SLACK_MS;
}

int
origin_join(const char *dir, const char *name, struct buf *path, struct err *e)
{
	if (subpath_join(dir, name, path) == NULL)
		return subpath_fail("copy", buf_cstr(path), -ENAMETOOLONG,
				    "its path is longer than " TEXT_OF(
					    COPIER_PATH_MAX) " bytes",
				    e);
	return 0;
}

uint64_t
origin_stamp(int fd)
{
	struct inode now;

	return inode_stat(fd, "", &now) < 0 ? 0 : now.stamp;
}

bool
origin_is_gone(int code)
{
	return code == -ENOENT || code == -ENOTDIR || code == -ELOOP ||
	       code == -ESTALE || code == -EAGAIN || code == -ENXIO;
}

int
origin_fail(const char *path, int code, struct err *e)
{
	return subpath_fail(
		"copy", path, code,
		code == -E2BIG ? "it has too many extended attributes" : NULL,
		e);
}

/* Reads the clock first: a change after that gets a later ctime. */
int
origin_read(const struct origin *o, const char *name, const char *path,
	    struct arena *a, struct inode *ret)
{
	int r = inode_read(name,
			   clock_wall_ns() - (int64_t)o->settle_ms * NS_PER_MS,
			   a, ret);

	if (r < 0)
		return origin_fail(path, r, o->e);
	ret->settled &= o->has_true_times;
	return 0;
}

/* Returns 0 for a regular file, else -errno. */
static int
check_regular(int dir, const char *name)
{
	struct inode inode;
	int r = inode_stat(dir, name, &inode);

	return r < 0 ? r : S_ISREG(inode.mode) ? 0 : -ENOENT;
}

/* Checks the type first, because opening a FIFO or a device has side
 * effects. */
int
origin_open(struct origin *o, const char *path)
{
	const char *name = subpath_name(path);
	own_fd int fd = -1;
	int r = workdir_enter_parent(&o->workdir, path);

	if (r == 0)
		r = check_regular(o->workdir.fd, name);
	if (r < 0)
		return r;
	fd = subpath_open_name(o->workdir.fd, name,
			       O_RDONLY | O_NONBLOCK | O_NOCTTY);
	/* A socket or a device may have taken the name meanwhile. */
	r = fd < 0 ? check_regular(o->workdir.fd, name) : check_regular(fd, "");
	return r < 0 ? r : fs_take(&fd);
}

/*
 * write() sets the time when it begins, and may then stall. It holds the
 * inode's lock, for which lseek() waits on ext4 and btrfs, and read() on XFS. A
 * mapped page changes without a new time until it has been written back.
 */
bool
origin_flush(int fd)
{
	char byte;

	return (lseek(fd, 0, SEEK_DATA) >= 0 || errno == ENXIO) &&
	       pread(fd, &byte, 1, 0) >= 0 &&
	       sync_file_range(fd, 0, 0,
			       SYNC_FILE_RANGE_WAIT_BEFORE |
				       SYNC_FILE_RANGE_WRITE |
				       SYNC_FILE_RANGE_WAIT_AFTER) == 0;
}
