/* volumes_import.c - see volumes_import.h. */
#include "exec/mount/volumes_import.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

#define FILES VOLUME_IMPORTING "/_data"

static const char *
name_of(const struct volume_import *v)
{
	return strrchr(v->dir, '/') + 1;
}

static int
failed(const struct volume_import *v, struct err *e)
{
	return err_set(e, -errno, "cannot import into volume %s: %s",
		       name_of(v), strerror(errno));
}

static bool
is_sealed(const struct volume_import *v)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *name = name_of(v);
	struct volume_fact f;

	return copies_read(arena_strndup(&a, v->dir, (size_t)(name - v->dir)),
			   name, &a, &f) &&
	       !str_empty(f.move);
}

/* The lock does not keep a user or the leader from renaming the directory. */
static bool
is_in_place(const struct volume_import *v)
{
	struct stat locked, named;

	return fstat(v->lock, &locked) == 0 && stat(v->dir, &named) == 0 &&
	       locked.st_dev == named.st_dev && locked.st_ino == named.st_ino;
}

int
volume_import_begin(struct volume_import *v, struct err *e)
{
	own_fd int lock = open(v->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r;

	if (lock < 0)
		return failed(v, e);
	if (flock(lock, LOCK_EX | LOCK_NB) < 0)
		return err_set(e, -EBUSY,
			       "files are being copied into volume %s: wait "
			       "for that to finish",
			       name_of(v));
	if (is_sealed(v))
		return err_set(e, -EBUSY,
			       "volume %s is moving to another node: import "
			       "once the move is complete",
			       name_of(v));
	v->lock = fs_take(&lock);
	if (mkdirat(v->lock, VOLUME_IMPORTING, 0700) == 0 || errno == EEXIST)
		return 0;
	r = failed(v, e);
	volume_import_end(v);
	return r;
}

int
volume_import_open(const struct volume_import *v, struct err *e)
{
	int fd;

	if (!fs_is_empty(v->lock, "_data"))
		return err_set(e, -EINVAL,
			       "volume %s is not empty: import under another "
			       "name, or remove it first",
			       name_of(v));
	fd = openat(v->lock, VOLUME_IMPORTING, O_PATH | O_CLOEXEC);
	/* A killed import may have left files. Creating the directory fails if
	 * they cannot be removed. */
	(void)fs_remove_at(fd, "_data", NULL);
	fs_closep(&fd);
	errno = -subvolume_mkdir(v->lock, FILES, 0755);
	if (errno != 0)
		return failed(v, e);
	fd = openat(v->lock, FILES, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd < 0 ? failed(v, e) : fd;
}

/* Fails if _data has got files meanwhile. No rename replaces a subvolume. */
static int
replace_data(const struct volume_import *v)
{
	int r = renameat(v->lock, FILES, v->lock, "_data");

	if (r == 0 || errno != ENOTEMPTY || !fs_is_empty(v->lock, "_data"))
		return r;
	r = renameat2(v->lock, FILES, v->lock, "_data", RENAME_EXCHANGE);
	if (r < 0 || unlinkat(v->lock, FILES, AT_REMOVEDIR) == 0)
		return r;
	(void)renameat2(v->lock, FILES, v->lock, "_data", RENAME_EXCHANGE);
	errno = ENOTEMPTY;
	return -1;
}

int
volume_import_commit(struct volume_import *v, struct err *e)
{
	if (syncfs(v->lock) < 0)
		return failed(v, e);
	if (!is_in_place(v))
		return err_set(e, -ENOENT,
			       "volume %s was removed or replaced during the "
			       "import",
			       name_of(v));
	if (replace_data(v) < 0)
		return failed(v, e);
	v->created = false; /* it stays, even if the archive had no files */
	return fsync(v->lock) < 0 ? failed(v, e) : 0;
}

/* The removal leaves no note that a user deleted the volume. So a service that
 * was placed here meanwhile waits, and does not start on an empty one. */
void
volume_import_end(struct volume_import *v)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *gone;
	struct err ignored;

	if (v->created && fs_is_empty(v->lock, "_data") && is_in_place(v) &&
	    volume_set_aside(v->dir, &a, &gone, &ignored) == 0)
		(void)fs_remove_tree(gone, &ignored); /* or a sweep does it */
	else
		(void)fs_remove_at(v->lock, VOLUME_IMPORTING, NULL);
	fs_closep(&v->lock);
}
