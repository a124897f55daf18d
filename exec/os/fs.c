/* fs.c - see fs.h. */
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

void
fs_closep(int *fd)
{
	int saved = errno;

	if (*fd >= 0)
		(void)close(*fd);
	*fd = -1;
	errno = saved;
}

int
fs_take(int *fd)
{
	int taken = *fd;

	*fd = -1;
	return taken;
}

int
fs_path(char *ret, size_t size, struct err *e, const char *fmt, ...)
{
	va_list ap;
	int len;

	va_start(ap, fmt);
	len = vsnprintf(ret, size, fmt, ap);
	va_end(ap);
	if (len < 0 || (size_t)len >= size)
		return err_set(e, -ENAMETOOLONG,
			       "the path %.60s... is too long", ret);
	return 0;
}

int
fs_mkdirs(const char *path, mode_t mode, struct err *e)
{
	char part[PATH_MAX];
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof(part))
		return err_set(e, -ENAMETOOLONG, "cannot make directory %.60s",
			       path);
	if (mkdir(path, mode) == 0 || errno == EEXIST)
		return 0;
	memcpy(part, path, len + 1);
	for (size_t i = 1; i < len; i++) {
		if (part[i] != '/')
			continue;
		part[i] = '\0';
		if (mkdir(part, 0755) < 0 && errno != EEXIST)
			return err_set(e, -errno,
				       "cannot make directory %s: %s", part,
				       strerror(errno));
		part[i] = '/';
	}
	if (mkdir(part, mode) < 0 && errno != EEXIST)
		return err_set(e, -errno, "cannot make directory %s: %s", path,
			       strerror(errno));
	return 0;
}

void
fs_spread_at(int dir, const char *name)
{
	own_fd int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int flags = 0;

	if (fd < 0 || ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0)
		return;
	flags |= FS_TOPDIR_FL;
	(void)ioctl(fd, FS_IOC_SETFLAGS, &flags); /* it is only a hint */
}

int
fs_read_fd(int fd, size_t max, struct buf *ret, struct err *e)
{
	size_t start = ret->len;

	for (;;) {
		ssize_t n = read(fd, buf_room(ret, 4096), 4096);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_set(e, -errno, "cannot read: %s",
				       strerror(errno));
		if (n == 0)
			return 0;
		ret->len += (size_t)n;
		if (ret->len - start > max)
			return err_set(e, -EFBIG, "it has over %zu bytes", max);
	}
}

int
fs_read(const char *path, size_t max, struct buf *ret, struct err *e)
{
	own_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
	int r;

	if (fd < 0)
		return err_set(e, -errno, "cannot open %s: %s", path,
			       strerror(errno));
	r = fs_read_fd(fd, max, ret, e);
	if (r < 0)
		return err_wrap(e, r, "%s", path);
	return 0;
}

int
fs_write_all(int fd, const void *p, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		p = (const char *)p + n;
		len -= (size_t)n;
	}
	return 0;
}

int
fs_write_all_at(int fd, const void *p, size_t len, uint64_t offset)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = pwrite(fd, (const char *)p + done, len - done,
				   (off_t)(offset + done));

		if (n < 0 && errno != EINTR)
			return -errno;
		done += n < 0 ? 0 : (size_t)n;
	}
	return 0;
}

int
fs_write(const char *path, const void *p, size_t len, mode_t mode,
	 struct err *e)
{
	char temp[PATH_MAX];
	own_fd int fd = -1;
	int r;

	r = fs_path(temp, sizeof(temp), e, "%s.new", path);
	if (r < 0)
		return r;
	fd = open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
		  mode);
	if (fd < 0)
		return err_set(e, -errno, "cannot create %s: %s", temp,
			       strerror(errno));
	if (fchmod(fd, mode) < 0)
		return err_set(e, -errno, "cannot set the mode of %s: %s", temp,
			       strerror(errno));
	r = fs_write_all(fd, p, len);
	if (r < 0)
		return err_set(e, r, "cannot write %s: %s", temp, strerror(-r));
	if (rename(temp, path) < 0)
		return err_set(e, -errno, "cannot rename %s: %s", temp,
			       strerror(errno));
	return 0;
}

static int
cannot(const char *what, const char *name, int code, struct err *e)
{
	return err_set(e, code, "cannot %s %s: %s", what, name,
		       strerror(-code));
}

int
fs_read_at(int dir, const char *name, size_t max, struct buf *ret,
	   struct err *e)
{
	own_fd int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	int r = fd < 0 ? -errno : fs_read_fd(fd, max, ret, e);

	if (r == -EFBIG)
		return err_set(
			e, r,
			"%s is longer than the %zu bytes that are allowed",
			name, max);
	return r < 0 ? cannot(fd < 0 ? "open" : "read", name, r, e) : 0;
}

int
fs_write_synced_at(int dir, const char *name, const void *p, size_t len,
		   struct err *e)
{
	own_fd int fd = openat(
		dir, name,
		O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	int r = fd < 0 ? -errno : fs_write_all(fd, p, len);

	if (r < 0)
		return cannot(fd < 0 ? "create" : "write", name, r, e);
	return fsync(fd) < 0 ? cannot("sync", name, -errno, e) : 0;
}

int
fs_mkdir_at(int dir, const char *name, mode_t mode, struct err *e)
{
	if (mkdirat(dir, name, mode) < 0 && errno != EEXIST)
		return cannot("make the directory", name, -errno, e);
	return 0;
}

int
fs_sync_dir(const char *path, struct err *e)
{
	own_fd int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || (fsync(fd) < 0 && errno != EINVAL))
		return err_set(e, -errno, "cannot sync %s: %s", path,
			       strerror(errno));
	return 0;
}

DIR *
fs_open_dir(int dir, const char *name)
{
	int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *list = fd >= 0 ? fdopendir(fd) : NULL;

	if (list == NULL)
		fs_closep(&fd);
	else /* fails for a directory of another user */
		(void)fcntl(fd, F_SETFL, O_NOATIME);
	return list;
}

bool
fs_is_empty(int dir, const char *name)
{
	DIR *list = fs_open_dir(dir, name);
	struct dirent *d;
	bool empty = true;

	if (list == NULL)
		return false;
	errno = 0;
	while (empty && (d = readdir(list)) != NULL)
		empty = strcmp(d->d_name, ".") == 0 ||
			strcmp(d->d_name, "..") == 0;
	empty &= errno == 0;
	closedir(list);
	return empty;
}

/* ext4 and XFS report damage as EUCLEAN, and a wrong checksum as EBADMSG. */
bool
fs_is_broken(int code)
{
	return code == -EIO || code == -EROFS || code == -EUCLEAN ||
	       code == -EBADMSG || code == -ENXIO || code == -ENODEV ||
	       code == -ENODATA;
}

bool
fs_is_full(int code)
{
	return code == -ENOSPC || code == -EDQUOT;
}

bool
fs_exists(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

/*
 * A container may create directories nested deeper than any limit for paths or
 * descriptors. So the removal never descends further than two levels: it moves
 * directories from the second level up to the first, and a later pass removes
 * them.
 */
struct removal {
	int top;
	/* counter for the new names of moved directories, "~1", "~2" ... */
	unsigned long moved;
	bool again;
	const _Atomic bool *stop;
};

static int
move_up(struct removal *rm, int dir, const char *name)
{
	char to[32];

	rm->again = true;
	for (;;) {
		snprintf(to, sizeof(to), "~%lu", ++rm->moved);
		/* Replaces an empty directory, which would be removed
		 * anyway. */
		if (renameat(dir, name, rm->top, to) == 0 || errno == ENOENT)
			return 0;
		if (errno == EXDEV) /* dir is a subvolume */
			return fs_remove_at(dir, name, rm->stop);
		if (errno != EEXIST && errno != ENOTEMPTY && errno != ENOTDIR)
			return -errno;
	}
}

/* Removes a file, an empty directory or a subvolume. Returns 1 for another
 * directory. */
static int
remove_one(int dir, const char *name)
{
	if (unlinkat(dir, name, 0) == 0 || errno == ENOENT)
		return 0;
	if (errno != EISDIR)
		return -errno;
	if (unlinkat(dir, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
		return 0;
	if (errno != ENOTEMPTY && errno != EEXIST)
		return -errno;
	return subvolume_remove(dir, name) < 0;
}

/* Removes the entries of a directory, and calls full() for each directory in it
 * that is not empty. */
static int
empty(struct removal *rm, int parent, const char *name,
      int (*full)(struct removal *rm, int dir, const char *name))
{
	own_fd int fd = openat(parent, name,
			       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	struct dirent *d;
	int r = 0;

	if (dir == NULL)
		return errno == ENOENT ? 0 : -errno;
	(void)fs_take(&fd);
	while (r == 0 && (d = readdir(dir)) != NULL) {
		if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
			continue;
		r = rm->stop != NULL && *rm->stop
			    ? -ECANCELED
			    : remove_one(dirfd(dir), d->d_name);
		if (r == 1)
			r = full(rm, dirfd(dir), d->d_name);
	}
	(void)closedir(dir);
	return r;
}

static int
empty_second(struct removal *rm, int dir, const char *name)
{
	int r = empty(rm, dir, name, move_up);

	if (r == 0)
		r = remove_one(dir, name);
	rm->again |= r == 1;
	return r < 0 ? r : 0;
}

int
fs_remove_at(int dir, const char *name, const _Atomic bool *stop)
{
	struct removal rm = { .again = true, .stop = stop };
	own_fd int top = -1;
	int r = remove_one(dir, name);

	if (r != 1)
		return r;
	rm.top = top = openat(dir, name,
			      O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (top < 0)
		return errno == ENOENT ? 0 : -errno;
	for (r = 0; r == 0 && rm.again;) {
		rm.again = false;
		r = empty(&rm, top, ".", empty_second);
	}
	if (r == 0)
		r = remove_one(dir, name);
	return r == 1 ? -ENOTEMPTY : r;
}

int
fs_remove_tree(const char *path, struct err *e)
{
	int r = fs_remove_at(AT_FDCWD, path, NULL);

	return r < 0 ? cannot("remove", path, r, e) : 0;
}
