/*
 * volumes_remove.c - removes volumes; see volumes_remove.h. The data may have
 * millions of files, so the loop only renames a volume, and a thread deletes
 * the files.
 */
#include "exec/mount/volumes_remove.h"

#include <dirent.h>
#include <errno.h>
#include <fts.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"

#define GONE "~removed" /* volume names cannot contain "~" */
#define GONE_MAX 100000

int64_t
volumes_size(const char *dir)
{
	char *paths[] = { (char *)dir, NULL };
	FTS *tree =
		fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
	int64_t size = 0;
	FTSENT *it;

	while (tree != NULL && (it = fts_read(tree)) != NULL)
		/* a file with several hard links counts once in total */
		if (it->fts_info == FTS_F)
			size += it->fts_statp->st_size /
				(int64_t)it->fts_statp->st_nlink;
	if (tree != NULL)
		(void)fts_close(tree); /* cannot fail after reading */
	return size;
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
		if (strncmp(d->d_name, GONE, strlen(GONE)) == 0 &&
		    fs_path(path, sizeof(path), &e, "%s/%s", where,
			    d->d_name) == 0)
			/* if it fails, the next sweep tries again */
			(void)fs_remove_tree(path, &e);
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
	sigset_t all, old;
	pthread_t thread;

	buf_printf(&where, "%s/volumes", root);
	copy = buf_take(&where);
	sigfillset(&all);
	/* only the main thread handles signals */
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	if (pthread_create(&thread, NULL, sweep, copy) == 0)
		(void)pthread_detach(thread);
	else
		mem_free(copy);
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
}

/* Renames the volume to an unused name, since earlier removals may still be in
 * progress. */
int
volume_set_aside(const char *root, const char *name, struct arena *a,
		 const char **ret, struct err *e)
{
	const char *where = arena_printf(a, "%s/volumes", root);
	const char *from = arena_printf(a, "%s/%s", where, name);

	for (unsigned i = 0; i < GONE_MAX; i++) {
		const char *to = arena_printf(a, "%s/" GONE ".%u", where, i);

		if (fs_exists(to))
			continue;
		*ret = to;
		if (rename(from, to) == 0)
			return 0;
		/* A full disk may have no room for the new name. */
		if (fs_is_full(-errno))
			return fs_remove_tree(from, e);
		return err_set(e, -errno, "cannot remove volume %s: %s", name,
			       strerror(errno));
	}
	return err_set(
		e, -EBUSY,
		"cannot remove volume %s: %d others are still being deleted",
		name, GONE_MAX);
}

void
volumes_drop(const char *root, const struct strings *names)
{
	struct arena a;
	const char *gone;
	struct err e;

	arena_init(&a);
	for (uint32_t i = 0; i < names->count; i++) {
		int r = volume_set_aside(root, names->v[i], &a, &gone, &e);

		if (r < 0 && r != -ENOENT)
			fprintf(stderr, "%s\n", e.msg);
	}
	arena_fini(&a);
	volumes_sweep(root);
}
