/*
 * volume_fill.c - fills a volume or a folder from a snapshot on this node. Each
 * order may be repeated after any step.
 *
 * A folder is filled in a hidden directory next to its path, so that one rename
 * puts it in place:
 *
 *   .NAME.swarm-JOB/_data
 *   .NAME.swarm-JOB/filled.NUMBER    _data is complete, and has this identity
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/protocol/volume/verbs.h"
#include "exec/copier/copier.h"
#include "exec/mount/folders.h"
#include "exec/mount/manifest.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "exec/os/subvolume.h"
#include "net/daemon/child/volume_link.h"

struct filling {
	const char *dir; /* ROOT/volumes */
	const struct volume_job *job;
	const struct volume_order *o;
	struct arena *a;
	/* Of a folder; the first has no symbolic links. */
	const char *path, *parent, *beside, *data;
};

static int
cannot(struct err *e, const char *what, const char *path)
{
	return err_set(e, -errno, "cannot %s %s: %s", what, path,
		       strerror(errno));
}

/* ---- the copy ------------------------------------------------------------ */

/* The job ends with the daemon. */
static void
on_progress(void *ctx, const struct copier_progress *p)
{
	const struct filling *f = ctx;
	const struct volume_result r = { RESULT_PROGRESS, f->job->id,
					 .done_bytes = p->bytes_done,
					 .total_bytes = p->bytes_total };

	if (message_send(MESSAGE_FD, &volume_result_type, &r) < 0)
		_exit(1);
}

static int
check_files(const char *path, struct err *e)
{
	own_fd int copy = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const int r =
		copy < 0 ? cannot(e, "open", path) : manifest_check(copy, e);

	return r != -EBADMSG ? r
			     : err_because(e, REASON_SNAPSHOT_DAMAGED,
					   err_set(e, r,
						   SNAPSHOT_DAMAGED
						   "; the remaining files are "
						   "in %s/_data",
						   path));
}

static struct volume_fact
snapshot_of(const struct volume_order *o)
{
	return (struct volume_fact){ o->role, .id = o->was_id,
				     .epoch = o->was_epoch, .move = o->move };
}

static const char *
snapshot_data(const struct filling *f)
{
	const struct volume_fact named = snapshot_of(f->o);

	return f->o->role == 0
		       ? str_or(f->o->text, "")
		       : arena_printf(f->a, "%s/_data",
				      copies_path(f->dir, &named, f->a));
}

static int
open_snapshot(const struct filling *f, struct err *e)
{
	const struct volume_order *o = f->o;
	const struct volume_fact named = snapshot_of(o);
	const char *path = snapshot_data(f);
	struct volume_fact is;
	int fd;

	if (o->role != 0) {
		if (!id_valid(str_or(o->was_id, "")) ||
		    !copies_read(f->dir, copies_path("", &named, f->a) + 1,
				 f->a, &is) ||
		    (o->role != COPY_FORMER && !is.complete))
			return err_set(e, -ENOENT, "its snapshot is gone");
	}
	if (o->role == COPY_POINT &&
	    check_files(copies_path(f->dir, &named, f->a), e) < 0)
		return -EIO;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd >= 0 ? fd : cannot(e, "open", path);
}

static int
copy_into(struct filling *f, int data, int to, struct err *e)
{
	if (data < 0)
		return data;
	return copier_copy_here(
		data,
		(struct copier_receiver){ to, .final = true,
					  .progress = on_progress, .ctx = f },
		e);
}

/* Returns false if the files have to be copied. */
static bool
clone_into(int data, int to)
{
	return data >= 0 && subvolume_can_snapshot(data, to) &&
	       fs_remove_at(to, "_data", NULL) == 0 &&
	       subvolume_snapshot(data, to, "_data", false) == 0;
}

/* A snapshot that is gone may have been moved by an earlier attempt. */
static int
check_moved(const struct filling *f, struct err *e)
{
	const struct volume_fact point = { COPY_POINT, .id = f->o->was_id };
	const char *path;

	if (!f->o->last || f->o->role != COPY_POINT ||
	    !id_valid(str_or(point.id, "")))
		return 0;
	path = copies_path(f->dir, &point, f->a);
	return fs_exists(path) ? check_files(path, e) : 0;
}

static int
fill_volume(struct filling *f, struct err *e)
{
	const int to = check_moved(f, e) ?: copies_open_filled(f->dir, f->o, e);
	int data;

	if (to < 0 || faccessat(to, COPY_COMPLETE, F_OK, 0) == 0)
		return to < 0 ? to : 0;
	if (f->o->last)
		return copies_complete(to, e);
	data = open_snapshot(f, e);
	return (clone_into(data, to) ? 0 : copy_into(f, data, to, e))
		       ?: copies_complete(to, e);
}

/* ---- folders ------------------------------------------------------------- */

static int
locate(struct filling *f, struct err *e)
{
	char *real = realpath(f->o->name, NULL);
	const char *last;

	f->path = arena_strdup(f->a, str_or(real, f->o->name));
	free(real);
	last = strrchr(f->path, '/');
	if (!id_valid(str_or(f->o->move, "")) || last[1] == '\0')
		return err_set(e, -EINVAL, "the leader's order is invalid");
	f->parent = arena_strndup(f->a, f->path, (size_t)(last - f->path) + 1);
	f->beside = arena_printf(f->a, "%s.%.200s.swarm-%s", f->parent,
				 last + 1, f->o->move);
	f->data = arena_printf(f->a, "%s/_data", f->beside);
	return 0;
}

static const char *
mark_of(const struct filling *f, const char *path)
{
	return arena_printf(f->a, COPY_FILLED "%llx",
			    (unsigned long long)folders_identify(path));
}

/* Returns whether the directory at path is the one that was filled. */
static bool
is_filled(const struct filling *f, const char *path)
{
	return fs_exists(
		arena_printf(f->a, "%s/%s", f->beside, mark_of(f, path)));
}

static bool
is_mount_point(const struct filling *f)
{
	struct statx own, above;

	return statx(AT_FDCWD, f->path, 0, STATX_MNT_ID, &own) == 0 &&
	       statx(AT_FDCWD, f->parent, 0, STATX_MNT_ID, &above) == 0 &&
	       own.stx_mnt_id != above.stx_mnt_id;
}

/* Returns false if the files have to be copied: from another file system, or
 * from a subvolume, which may be read-only. */
static bool
move_into(struct filling *f, int data, int to)
{
	char *from =
		realpath(arena_printf(f->a, "/proc/self/fd/%d", data), NULL);
	const char *path = arena_strdup(f->a, str_or(from, ""));
	struct stat own, above;
	struct err ignored;

	free(from);
	return fstat(data, &own) == 0 && fstat(to, &above) == 0 &&
	       own.st_dev == above.st_dev &&
	       fs_write_synced_at(to, mark_of(f, path), "", 0, &ignored) == 0 &&
	       fsync(to) == 0 && rename(path, f->data) == 0;
}

/* The mark is named first: a confined process cannot follow the path. */
static int
fill_folder(struct filling *f, struct err *e)
{
	const char *mark;
	int to, data;

	if (is_mount_point(f))
		return err_set(e, -EXDEV,
			       "%s is a mount point, and cannot be replaced: "
			       "keep the data in a subdirectory",
			       f->path);
	if (is_filled(f, f->data))
		return 0;
	/* Above a folder that has had data, a disk may just not be mounted. */
	if (f->o->epoch == 1 && fs_mkdirs(f->parent, 0755, e) < 0)
		return -EIO;
	if (fs_mkdir_at(AT_FDCWD, f->beside, 0700, e) < 0 ||
	    fs_mkdir_at(AT_FDCWD, f->data, 0700, e) < 0 ||
	    fs_sync_dir(f->parent, e) < 0)
		return -EIO;
	mark = mark_of(f, f->data);
	to = open(f->beside, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (to < 0)
		return cannot(e, "open", f->beside);
	data = open_snapshot(f, e);
	if (!(data >= 0 && f->o->last && move_into(f, data, to)) &&
	    (copy_into(f, data, to, e) < 0 ||
	     fs_write_synced_at(to, mark, "", 0, e) < 0))
		return -EIO;
	return fsync(to) < 0 ? cannot(e, "sync", f->beside) : 0;
}

/* The path is never missing. The former files leave the hidden directory before
 * that is deleted. */
static int
swap_folder(struct filling *f, struct err *e)
{
	const char *aside = str_or(f->o->text, "");

	if (fs_exists(aside) && !fs_exists(f->data))
		return fs_remove_tree(f->beside, e);
	if (is_filled(f, f->data) && (fs_mkdirs(f->path, 0755, e) < 0 ||
				      renameat2(AT_FDCWD, f->data, AT_FDCWD,
						f->path, RENAME_EXCHANGE) < 0))
		return cannot(e, "replace", f->path);
	if (!is_filled(f, f->path))
		return err_set(e, -ENOENT, "the new files in %s are gone",
			       f->beside);
	if (fs_exists(f->data) &&
	    renameat2(AT_FDCWD, f->data, AT_FDCWD, aside, RENAME_NOREPLACE) < 0)
		return cannot(e, "move the previous files to", aside);
	return fs_sync_dir(f->parent, e) ?: fs_remove_tree(f->beside, e);
}

/* Files that were moved out of the snapshot are moved back. */
static int
unfill_folder(struct filling *f, struct err *e)
{
	const char *to = snapshot_data(f);

	if (!order_is_valid(f->o))
		return err_set(e, -EINVAL, "the leader's order is invalid");
	if (f->o->last && is_filled(f, f->data) && !fs_exists(to)) {
		if (renameat2(AT_FDCWD, f->data, AT_FDCWD, to,
			      RENAME_NOREPLACE) < 0)
			return cannot(e, "move the snapshot back to", to);
		if (fs_sync_dir(f->beside, e) < 0)
			return -EIO;
	}
	return fs_remove_tree(f->beside, e);
}

/* The leader may only delete a folder that a swap could have created. */
static int
drop_aside(const char *path, struct err *e)
{
	const size_t len = strlen(path),
		     tail = strlen(ASIDE_INFIX) + ASIDE_ID_LEN;

	if (len <= tail || !str_starts(path + len - tail, ASIDE_INFIX) ||
	    strchr(path + len - tail, '/') != NULL)
		return err_set(e, -EINVAL, "the leader's order is invalid");
	return fs_remove_tree(path, e);
}

int
volume_fill(const char *dir, const struct volume_job *job, struct arena *a,
	    struct err *e)
{
	struct filling f = { dir, job, job->orders.all.v, .a = a };

	if (f.o->verb == VOLUME_DROP_ASIDE)
		return drop_aside(str_or(f.o->name, ""), e);
	if (!str_starts(str_or(f.o->name, ""), "/"))
		return f.o->verb == VOLUME_UNFILL
			       ? copies_return_snapshot(dir, f.o, e)
			       : fill_volume(&f, e);
	if (locate(&f, e) < 0)
		return -EINVAL;
	if (f.o->verb == VOLUME_UNFILL)
		return unfill_folder(&f, e);
	return f.o->verb == VOLUME_FILL ? fill_folder(&f, e)
					: swap_folder(&f, e);
}
