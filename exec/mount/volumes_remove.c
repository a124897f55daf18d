/*
 * volumes_remove.c - removes volumes; see volumes_remove.h. The data may have
 * millions of files, so the loop only renames a volume, and a thread deletes
 * the files.
 */
#include "exec/mount/volumes_remove.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"
#include "core/base/str.h"
#include "exec/os/random.h"
#include "exec/os/clock.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/signals.h"

#define GONE "~removed" /* volume names cannot contain "~" */
#define STUCK GONE "-stuck"
#define SCRATCH GONE "-scratch."
#define DRAFT_S 3600 /* after this, its process is assumed dead */

static void
add_room(const struct stat *st, struct tree_measure *to)
{
	const uint64_t names =
		S_ISDIR(st->st_mode) ? 1 : max_u64(st->st_nlink, 1);

	to->inodes++;
	to->disk_bytes += (uint64_t)st->st_blocks * 512 / names;
}

struct tree_measure
volumes_measure(const char *dir)
{
	char *paths[] = { (char *)dir, NULL };
	FTS *tree =
		fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	struct tree_measure m = { 0 };
	FTSENT *it;

	while (tree != NULL && (it = fts_read(tree)) != NULL) {
		const struct timespec *t = &it->fts_statp->st_ctim;

		if (it->fts_info == FTS_F || it->fts_info == FTS_D)
			m.activity +=
				(uint64_t)t->tv_sec + (uint64_t)t->tv_nsec;
		if (it->fts_info == FTS_F || it->fts_info == FTS_D ||
		    it->fts_info == FTS_SL || it->fts_info == FTS_DEFAULT)
			add_room(it->fts_statp, &m);
		/* a file with several hard links counts once in total */
		if (it->fts_info == FTS_F)
			m.size_bytes += it->fts_statp->st_size /
					(int64_t)(it->fts_statp->st_nlink ?: 1);
	}
	if (tree != NULL)
		(void)fts_close(tree); /* cannot fail after reading */
	return m;
}

bool
volumes_is_garbage(const char *name)
{
	return str_starts(name, GONE) || str_starts(name, VOLUME_DIR_NEW);
}

static bool
is_locked(DIR *dir, const char *name)
{
	own_fd int fd =
		openat(dirfd(dir), name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 || flock(fd, LOCK_SH | LOCK_NB) < 0;
}

static bool
is_garbage(DIR *dir, const char *name)
{
	struct stat st;

	if (str_starts(name, SCRATCH))
		return !is_locked(dir, name);
	return str_starts(name, GONE) ||
	       (str_starts(name, VOLUME_DIR_NEW) &&
		fstatat(dirfd(dir), name, &st, 0) == 0 &&
		st.st_mtime + DRAFT_S < clock_wall_ns() / NS_PER_S);
}

bool
volumes_is_stuck(const char *name)
{
	return str_starts(name, STUCK);
}

/* If it fails, the next sweep tries again. Another sweep that is at work in the
 * same tree is no reason to tell a user. */
static void
delete_entry(DIR *dir, const char *name, const char *path)
{
	char stuck[sizeof(STUCK) + 17];
	struct err e;
	const int r = fs_remove_tree(path, &e);

	if (r == 0 || r == -ENOENT || r == -ENOTEMPTY || volumes_is_stuck(name))
		return;
	snprintf(stuck, sizeof(stuck), STUCK ".%016llx",
		 (unsigned long long)random_u64());
	/* If this fails, too, the disk is reported as failed or full. */
	(void)renameat(dirfd(dir), name, dirfd(dir), stuck);
}

/* Also deletes volumes that a previous daemon did not finish. */
static void *
sweep(void *arg)
{
	char *where = arg, path[PATH_MAX];
	DIR *dir = opendir(where);
	struct dirent *d;
	struct err e;

	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (is_garbage(dir, d->d_name) &&
		    fs_path(path, sizeof(path), &e, "%s/%s", where,
			    d->d_name) == 0)
			delete_entry(dir, d->d_name, path);
	if (dir != NULL)
		closedir(dir);
	mem_free(where);
	return NULL;
}

void
volumes_sweep(const char *root)
{
	struct buf where = { 0 };
	char *copy;
	pthread_t thread;

	buf_printf(&where, "%s/volumes", root);
	copy = buf_take(&where);
	if (signals_start_thread(&thread, 0, sweep, copy) == 0)
		(void)pthread_detach(thread);
	else
		mem_free(copy);
}

/* It gets its name only when it is locked, or a sweep could delete it. */
int
volumes_make_scratch(const char *root, struct arena *a, const char **ret_path,
		     struct err *e)
{
	const unsigned long long number = random_u64();
	const char *draft = arena_printf(
		a, "%s/volumes/" VOLUME_DIR_NEW "%016llx", root, number);
	const char *path =
		arena_printf(a, "%s/volumes/" SCRATCH "%016llx", root, number);
	const int r = fs_mkdirs(draft, 0700, e);
	own_fd int lock = r < 0 ? r : volume_dir_lock(draft, e);

	if (lock < 0)
		return lock;
	if (rename(draft, path) < 0)
		return err_set(e, -errno, "cannot create %s: %s", path,
			       strerror(errno));
	*ret_path = path;
	return fs_take(&lock);
}

bool
volumes_have_scratch(const char *root)
{
	owned(arena_fini) struct arena a = { 0 };
	DIR *dir = opendir(arena_printf(&a, "%s/volumes", root));
	const struct dirent *d;
	bool found = false;

	while (dir != NULL && !found && (d = readdir(dir)) != NULL)
		found = str_starts(d->d_name, SCRATCH);
	if (dir != NULL)
		closedir(dir);
	return found;
}

int
volume_set_aside(const char *path, struct arena *a, const char **ret,
		 struct err *e)
{
	const char *name = strrchr(path, '/') + 1;

	*ret = arena_printf(a, "%.*s" GONE ".%016llx", (int)(name - path), path,
			    (unsigned long long)random_u64());
	if (rename(path, *ret) == 0)
		return 0;
	/* A full disk may have no room for the new name. */
	if (fs_is_full(-errno))
		return fs_remove_tree(path, e);
	return err_set(e, -errno, "cannot remove volume %s: %s", name,
		       strerror(errno));
}

int
volumes_sync_removals(const char *root, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	return fs_sync_dir(arena_printf(&a, "%s/volumes", root), e);
}

void
volumes_drop(const char *root, const struct strings *names)
{
	struct arena a;
	const char *gone;
	struct err e;

	arena_init(&a);
	for (uint32_t i = 0; i < names->count; i++) {
		int r = volume_set_aside(
			arena_printf(&a, "%s/volumes/%s", root, names->v[i]),
			&a, &gone, &e);

		if (r < 0 && r != -ENOENT)
			fprintf(stderr, "%s\n", e.msg);
	}
	if (volumes_sync_removals(root, &e) < 0)
		fprintf(stderr, "%s\n", e.msg);
	arena_fini(&a);
	volumes_sweep(root);
}
