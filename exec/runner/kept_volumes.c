/* kept_volumes.c - see kept_volumes.h. */
#include "exec/runner/kept_volumes.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/arena.h"
#include "core/base/str.h"
#include "exec/os/fs.h"

/* No copy of an image's files takes longer. An earlier change time means that
 * the clock was set back. */
#define FILL_MAX_NS (600 * NS_PER_S)

const char *
kept_volume_data(const char *container, const char *number, struct arena *a)
{
	return arena_printf(a, "%s/volumes/%s/_data", container, number);
}

static const char *
volume_dir(const char *container, const char *number, struct arena *a)
{
	return arena_printf(a, "%s/volumes/%s", container, number);
}

static int64_t
as_ns(struct timespec t)
{
	return t.tv_sec * NS_PER_S + t.tv_nsec;
}

/* A file of the image keeps its modification time, which covers file systems
 * whose timestamps are too coarse to tell it by its change time. */
static bool
is_written(const struct stat *st, struct timespec filled)
{
	return as_ns(st->st_ctim) > as_ns(filled) ||
	       as_ns(st->st_ctim) < as_ns(filled) - FILL_MAX_NS ||
	       (filled.tv_nsec == 0 && st->st_mtime >= filled.tv_sec);
}

/* The last change of the directory above _data is the end of the copy of the
 * image's files (exec/mount/volumes.c). */
static bool
has_data(const char *container, const char *number, struct arena *a)
{
	char *paths[] = { (char *)kept_volume_data(container, number, a),
			  NULL };
	bool found = false;
	const FTSENT *it;
	struct stat top;
	FTS *tree;

	if (stat(volume_dir(container, number, a), &top) < 0)
		return false;
	tree = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	if (tree == NULL)
		return true;
	while (!found && (it = fts_read(tree)) != NULL)
		found = it->fts_info == FTS_F && it->fts_statp->st_size > 0 &&
			is_written(it->fts_statp, top.st_mtim);
	(void)fts_close(tree); /* cannot fail after reading */
	return found;
}

static int
by_path(const void *x, const void *y)
{
	return strcmp(((const struct kv *)x)->value,
		      ((const struct kv *)y)->value);
}

struct kvs
kept_volumes_with_data(const char *container, const struct kvs *all,
		       struct arena *a)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (has_data(container, all->v[i].key, a))
			*array_push(&ret, a) = all->v[i];
	return ret;
}

/* The container has written the files below top, so no link is followed. */
static bool
move_below(const char *from, int top, const char *path, struct arena *a)
{
	char *rest = arena_strdup(a, path + 1);
	const char *name = strsep(&rest, "/");
	own_fd int dir = fcntl(top, F_DUPFD_CLOEXEC, 0);

	for (; rest != NULL && dir >= 0; name = strsep(&rest, "/")) {
		own_fd int parent = fs_take(&dir);

		(void)mkdirat(parent, name, 0755); /* it may exist */
		dir = openat(parent, name,
			     O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	}
	return dir >= 0 && renameat(AT_FDCWD, from, dir, name) == 0;
}

static void
move_volume(const char *container, const struct kv *v, const char *to,
	    struct arena *a)
{
	const char *from = kept_volume_data(container, v->key, a);
	own_fd int top = -1;

	(void)mkdir(to, 0755); /* it may exist */
	top = open(to, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (!move_below(from, top, v->value, a) &&
	    !move_below(from, top, arena_printf(a, "/volume-%s", v->key), a))
		fprintf(stderr, "cannot keep the anonymous volume %s: %s\n",
			from, strerror(errno));
}

bool
kept_volumes_move(const char *container, const struct kvs *all, const char *to)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct kvs kept = kept_volumes_with_data(container, all, &a);

	if (kept.count > 1) /* outer volumes first */
		qsort(kept.v, kept.count, sizeof(*kept.v), by_path);
	for (uint32_t i = 0; i < kept.count; i++)
		move_volume(container, &kept.v[i], to, &a);
	for (uint32_t i = 0; i < all->count; i++)
		if (fs_exists(volume_dir(container, all->v[i].key, &a)) &&
		    !fs_exists(kept_volume_data(container, all->v[i].key, &a)))
			return true;
	return false;
}
