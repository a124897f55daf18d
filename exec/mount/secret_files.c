/* secret_files.c - see secret_files.h: the files in RUN/contents. */
#include "exec/mount/secret_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/codec/strings.h"
#include "exec/os/fs.h"

/* A packed content is a little longer than its data. */
#define PACKED_MAX (CONFIG_BYTES_MAX + 4096)

static int
path_of(char ret[PATH_MAX], const char *run, const char *id, struct err *e)
{
	return fs_path(ret, PATH_MAX, e, "%s/contents/%s", run, id);
}

static int
make_dir(const char *run, struct err *e)
{
	char path[PATH_MAX];
	struct statfs fs;
	int r = path_of(path, run, "", e);

	if (r == 0)
		r = fs_mkdirs(path, 0700, e);
	if (r < 0)
		return r;
	if (statfs(path, &fs) < 0)
		return err_set(e, -errno, "cannot read %s: %s", path,
			       strerror(errno));
	if (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC)
		return 0;
	if (mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC,
		  "mode=0700") < 0)
		return err_set(e, -errno, "cannot mount a tmpfs on %s: %s",
			       path, strerror(errno));
	return 0;
}

int
secret_files_keep(const char *run, const char *id, struct bytes packed,
		  struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX], self[64];
	own_fd int fd = -1;
	int r = make_dir(run, e);

	if (r == 0)
		r = path_of(dir, run, "", e);
	if (r == 0)
		r = path_of(path, run, id, e);
	if (r < 0)
		return r;
	errno = ENOSPC; /* of a short write */
	fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	snprintf(self, sizeof(self), "/proc/self/fd/%d", fd);
	if (fd < 0 || write(fd, packed.p, packed.len) != (ssize_t)packed.len ||
	    (linkat(AT_FDCWD, self, AT_FDCWD, path, AT_SYMLINK_FOLLOW) < 0 &&
	     errno != EEXIST))
		return err_set(e, -errno, "cannot write to %s: %s", dir,
			       strerror(errno));
	return 0;
}

bool
secret_files_has(const char *run, const char *id)
{
	char path[PATH_MAX];
	struct err e;

	return path_of(path, run, id, &e) == 0 && fs_exists(path);
}

int
secret_files_read(const char *run, const char *id, struct content **ret,
		  struct err *e)
{
	struct buf packed = { .secret = true };
	char path[PATH_MAX];
	void *c;
	int r = id_valid(id) ? path_of(path, run, id, e)
			     : err_set(e, -EINVAL, "invalid ID");

	if (r < 0)
		return r;
	r = fs_read(path, PACKED_MAX, &packed, e);
	if (r == 0)
		r = object_unpack(OBJECT_CONTENT, packed.p, packed.len, &c, e);
	if (r < 0 && r != -ENOENT)
		(void)unlink(path);
	if (r == 0)
		*ret = c;
	buf_fini(&packed);
	return r;
}

void
secret_files_free(struct content *c)
{
	mem_wipe((uint8_t *)(uintptr_t)c->data.p, c->data.len);
	object_unref(c);
}

/* Removes the tmpfs, if there is one and it is empty. */
static void
unmount(const char *run)
{
	char path[PATH_MAX];
	struct stat outer, inner;
	struct err e;

	if (path_of(path, run, "", &e) == 0 && stat(run, &outer) == 0 &&
	    stat(path, &inner) == 0 && outer.st_dev != inner.st_dev)
		(void)umount2(path, MNT_DETACH);
}

void
secret_files_tidy(const char *run, const struct strings *used)
{
	char path[PATH_MAX];
	size_t left = 0;
	struct dirent *d;
	struct err e;
	DIR *dir;

	if (path_of(path, run, "", &e) < 0)
		return;
	dir = opendir(path);
	while (dir != NULL && (d = readdir(dir)) != NULL) {
		if (d->d_name[0] == '.')
			continue;
		if (strings_has(used, d->d_name))
			left++;
		else
			(void)unlinkat(dirfd(dir), d->d_name, 0);
	}
	if (dir == NULL)
		return;
	closedir(dir);
	if (left == 0 && used->count == 0)
		unmount(run);
}

void
secret_files_close(const char *run)
{
	secret_files_tidy(run, &(struct strings){ 0 });
}
