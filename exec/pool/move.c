/*
 * move.c - copies ROOT/volumes into the pool, or out of it. The copier brings
 * each _data to STAGE/NAME, first while the host runs. Once the host has
 * stopped, swarm's own files are copied, and each _data is moved in with them.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/copier/copier.h"
#include "exec/copier/mirror/series.h"
#include "exec/copier/subpath.h"
#include "exec/mount/copy.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"
#include "exec/os/spawn.h"
#include "exec/os/subvolume.h"
#include "exec/os/users_of.h"
#include "exec/pool/pool_impl.h"

#define STAGE POOL_FILE ".stage"
#define DATA "_data"
#define IDLE_TRIES 50 /* while the last processes end */
#define IDLE_AGAIN_MS 100

struct move {
	struct site *site;
	const struct pool_move *m;
	int from, to;
	enum pool_step step;
	const char *entry; /* of from */
};

bool
move_is_fixed(const char *name)
{
	return str_eq(name, ".") || str_eq(name, "..") ||
	       str_eq(name, POOL_FILE) || str_eq(name, POOL_LEFTOVERS) ||
	       str_eq(name, "lost+found");
}

static const char *
path_of(const struct move *v, const char *prefix, const char *suffix)
{
	return arena_printf(&v->site->arena, "%s%s%s", prefix, v->entry,
			    suffix);
}

/* Returns a descriptor of the entry's _data, or -errno. */
static int
open_data(const struct move *v)
{
	if (move_is_fixed(v->entry) || volumes_is_garbage(v->entry))
		return -ENOENT;
	return subpath_open_name(v->from, path_of(v, "", "/" DATA),
				 O_RDONLY | O_DIRECTORY);
}

/* Calls fn for each entry that has a _data. */
static int
each_copy(struct move *v, int (*fn)(struct move *v, struct err *e),
	  struct err *e)
{
	DIR *dir = fs_open_dir(v->from, ".");
	const struct dirent *d;
	int r = 0;

	if (dir == NULL)
		return site_fail("list", v->site->dir, e);
	while (r == 0 && (errno = 0, d = readdir(dir)) != NULL) {
		own_fd int data = -1;

		v->entry = d->d_name;
		data = open_data(v);
		if (data >= 0)
			r = fn(v, e);
		else if (data != -ENOENT && data != -ENOTDIR && data != -ELOOP)
			r = err_set(e, data, "cannot open %s in %s: %s",
				    v->entry, v->site->dir, strerror(-data));
	}
	if (r == 0 && errno != 0)
		r = site_fail("list", v->site->dir, e);
	closedir(dir);
	return r;
}

/* ---- the data ------------------------------------------------------------ */

static void
on_progress(void *ctx, const struct copier_progress *p)
{
	const struct move *v = ctx;

	if (p->listed)
		v->m->progress(v->m->ctx, v->step, v->entry, p->bytes_done,
			       p->bytes_total);
}

/* Confines this process. */
static int
copy_confined(void *ctx, struct err *e)
{
	struct move *v = ctx;
	const int data = open_data(v);
	const int dir = subpath_open_name(v->to, path_of(v, STAGE "/", ""),
					  O_RDONLY | O_DIRECTORY);

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	v->entry = arena_strdup(&v->site->arena, v->entry);
	if (data < 0 || dir < 0 || setns(v->site->mounts, CLONE_NEWNS) < 0)
		return site_fail("open", v->entry, e);
	return copier_copy_here(data,
				(struct copier_receiver){
					dir, .final = v->step == POOL_FINISHING,
					.checks = v->step == POOL_COMPARING,
					.progress = on_progress, .ctx = v },
				e);
}

/* While the host runs, a copy may be removed or renamed. */
static int
copy_data(struct move *v, struct err *e)
{
	own_fd int data = -1;
	int r = fs_mkdir_at(v->to, path_of(v, STAGE "/", ""), 0700, e);

	if (r == 0) /* if it fails, so does the copier */
		(void)subvolume_mkdir(v->to, path_of(v, STAGE "/", "/" DATA),
				      0700);
	if (r == 0)
		r = spawn_call(copy_confined, v, e);
	data = open_data(v);
	if (r == 0 || (data < 0 && v->step != POOL_FINISHING))
		return 0;
	return err_wrap(e, r, "cannot copy %s", v->entry);
}

static int
place_data(struct move *v, struct err *e)
{
	if (renameat(v->to, path_of(v, STAGE "/", "/" DATA), v->to,
		     path_of(v, "", "/" DATA)) < 0)
		return site_fail("move", v->entry, e);
	return 0;
}

/* ---- the rest ------------------------------------------------------------ */

/* The copier's records describe only the old files. */
static bool
is_left_out(size_t depth, const char *name, mode_t mode)
{
	if (depth == 1)
		return move_is_fixed(name) || volumes_is_garbage(name);
	return depth == 2 &&
	       ((str_eq(name, DATA) && S_ISDIR(mode)) ||
		str_starts(name, COPY_CATALOG) ||
		str_starts(name, SERIES_PREFIX) || str_starts(name, "copier."));
}

static int
copy_rest(struct move *v, struct err *e)
{
	int r = copy_tree_but(v->from, v->to, is_left_out);

	if (r < 0)
		return err_set(e, r, "cannot copy the descriptions in %s: %s",
			       v->site->dir, strerror(-r));
	r = each_copy(v, place_data, e);
	if (r == 0 && (fs_remove_at(v->to, STAGE, NULL) < 0 ||
		       syncfs(v->to) < 0 || fsync(v->to) < 0))
		r = site_fail("sync", "the new copies", e);
	return r;
}

/* ---- obstacles ----------------------------------------------------------- */

/* The pool would hide that disk. */
static int
check_unmounted(struct move *v, struct err *e)
{
	if (faccessat(v->from, path_of(v, "", "/" COPY_MOUNTED), F_OK, 0) < 0)
		return 0;
	return err_set(e, -EXDEV,
		       "a disk is mounted in %s/%s: move that volume to "
		       "another node first",
		       v->site->dir, v->entry);
}

static int
check_idle(struct site *s, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *user = users_of(arena_printf(&a, "%s/state", s->root), &a);
	const char *point = mounts_below(s->dir, &a);

	if (user != NULL)
		return err_set(e, -EBUSY,
			       "%s is a daemon for %s: stop it and its "
			       "containers with \"swarm host-down --run DIR\"",
			       user, s->root);
	if (point != NULL)
		return err_set(e, -EBUSY, "%s is a mount point: unmount it",
			       point);
	user = users_of(s->dir, &a);
	return user == NULL ? 0
			    : err_set(e, -EBUSY,
				      "%s uses files in %s: stop it first",
				      user, s->dir);
}

static int
stop_host(struct move *v, struct err *e)
{
	int r = site_shut_gate(v->site, e);

	if (r < 0 || v->m->stop_host == NULL)
		return r ?: check_idle(v->site, e);
	r = v->m->stop_host(v->m->ctx, e);
	for (int i = 1; r == 0 && check_idle(v->site, e) < 0; i++)
		r = i < IDLE_TRIES ? poll(NULL, 0, IDLE_AGAIN_MS) : -EBUSY;
	return r;
}

int
move_all(struct site *s, const struct pool_move *m, int from, int to,
	 struct err *e)
{
	struct move v = { s, m, from, to, .step = POOL_COPYING };
	int r = each_copy(&v, check_unmounted, e)
			?: fs_mkdir_at(to, STAGE, 0700, e);

	if (r == 0 && m->stop_host == NULL)
		r = stop_host(&v, e);
	for (; r == 0 && v.step <= POOL_FINISHING; v.step++) {
		if (v.step == POOL_FINISHING && m->stop_host != NULL)
			r = stop_host(&v, e);
		r = r ?: each_copy(&v, copy_data, e);
	}
	return r ?: copy_rest(&v, e) ?: check_idle(s, e);
}
