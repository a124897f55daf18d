/*
 * volumes_change.c - changes the copies of volumes, as the leader orders; see
 * volumes_copies.h.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/model/disk_space.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/tracking.h"
#include "core/protocol/volume/verbs.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/mirror/watch.h"
#include "exec/host/host.h"
#include "exec/mount/folders.h"
#include "exec/mount/lineage_file.h"
#include "exec/mount/manifest.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define CATALOG_KEPT_S (STANDBY_CHECK_NS / NS_PER_S)
#define CATALOG_TIGHT_S 600 /* while the disk is nearly full */

/* One order. */
struct change {
	const char *dir;
	const struct volume_order *o;
	struct volume_fact copy; /* the copy that the order names */
	const char *path;
	int fd; /* of path, if that is a directory */
	struct arena arena;
	const struct volume_orders *job;
};

static int
failed(struct err *e, const char *what, const char *path)
{
	return err_set(e, -errno, "cannot %s %s: %s", what, path,
		       strerror(errno));
}

/* Fails if to is a directory that has files. */
static int
rename_synced(const char *dir, const char *from, const char *to, struct err *e)
{
	if (rename(from, to) < 0)
		return err_set(e, -errno, "cannot rename %s to %s: %s", from,
			       to, strerror(errno));
	return fs_sync_dir(dir, e);
}

/* Removes the files whose names begin with prefix, except kept. */
static int
remove_marks(int fd, const char *path, const char *prefix, const char *kept,
	     struct err *e)
{
	DIR *dir = opendir(path);
	int r = dir == NULL ? failed(e, "read", path) : 0;
	struct dirent *d;

	while (dir != NULL && r == 0 && (d = readdir(dir)) != NULL)
		if (str_starts(d->d_name, prefix) && !str_eq(d->d_name, kept) &&
		    fs_remove_at(fd, d->d_name, NULL) < 0)
			r = failed(e, "change", path);
	if (dir != NULL)
		closedir(dir);
	return r;
}

/* Removes what was true of the copy in its last role. */
static int
remove_past(struct change *c, struct err *e)
{
	static const char *const all[] = { COPY_COMPLETE, COPY_SEAL,
					   COPY_GUARD,	  COPY_CATALOG,
					   COPY_MOUNTED,  COPY_FILLED,
					   WATCH_SOCKET,  COPY_STASH };
	int r = mirror_forget(c->fd, e);

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(all); i++)
		r = remove_marks(c->fd, c->path, all[i], NULL, e);
	return r;
}

/* ---- the verbs ----------------------------------------------------------- */

/* A failure is harmless: the settings in the tables still hold. */
static void
describe(const struct change *c)
{
	const struct volume v = { .name = c->o->name, .labels = c->o->labels };
	struct err ignored;

	if (v.labels.count > 0)
		(void)volume_dir_describe(c->path, &v, &ignored);
}

static int
make(struct change *c, struct err *e)
{
	int r = volume_dir_create(c->path, NULL,
				  copies_mark(c->o->id, c->o->epoch, &c->arena),
				  e);

	if (r == 0)
		describe(c);
	return r == -EEXIST ? 0 : r;
}

/* A live copy is never without a mark, since it could be mistaken for any
 * volume. */
static int
mark(struct change *c, struct err *e)
{
	const char *had =
		copies_mark(str_or(c->copy.id, ""), c->copy.epoch, &c->arena);
	const char *next = copies_mark(c->o->id, c->o->epoch, &c->arena);
	int r = remove_marks(c->fd, c->path, COPY_MARK, had, e);

	if (r == 0 && renameat(c->fd, had, c->fd, next) < 0)
		r = errno == ENOENT ? fs_write_synced_at(c->fd, next, "", 0, e)
				    : failed(e, "mark", c->path);
	if (r == 0)
		r = remove_past(c, e);
	return r < 0 ? r : fs_sync_dir(c->path, e);
}

/* An import holds the lock, and so does a task that is being prepared. */
static int
lock(struct change *c, struct err *e)
{
	if (flock(c->fd, LOCK_EX | LOCK_NB) < 0)
		return err_set(e, -EBUSY, "files are being copied into it");
	return 0;
}

/* A node can have a former copy and a standby of one epoch, after a restore of
 * the cluster. */
static int
make_way(struct change *c, const char *to, struct err *e)
{
	struct volume_fact had;
	const char *gone;

	if (!copies_read(c->dir, strrchr(to, '/') + 1, &c->arena, &had) ||
	    !tracking_may_replace(&c->copy, &had))
		return 0;
	return volume_set_aside(to, &c->arena, &gone, e);
}

static int
retire(struct change *c, struct err *e)
{
	struct volume_fact former = c->copy;
	const char *to, *gone;
	struct err ignored;

	former.role = COPY_FORMER;
	if (c->copy.role == COPY_STANDBY && c->o->epoch != 0)
		former.epoch = c->o->epoch;
	to = copies_path(c->dir, &former, &c->arena);
	/* A volume that was unreachable before its first use is created
	 * twice. */
	if (c->copy.empty && fs_exists(to))
		return volume_set_aside(c->path, &c->arena, &gone, e);
	if (c->copy.role != COPY_LIVE && !c->copy.complete &&
	    !(c->copy.role == COPY_INCOMING && c->o->last))
		return err_set(e, -EIO, "%s is incomplete", c->path);
	if (c->copy.role == COPY_LIVE) {
		volume_unmount(c->path);
		/* so that its name is known without the tables */
		(void)volume_dir_describe(
			c->path, &(struct volume){ .name = c->copy.name },
			&ignored);
	}
	return make_way(c, to, e) ?: rename_synced(c->dir, c->path, to, e);
}

static int
revive(struct change *c, struct err *e)
{
	int r = mark(c, e);

	if (r < 0)
		return r;
	describe(c);
	return rename_synced(
		c->dir, c->path,
		arena_printf(&c->arena, "%s/%s", c->dir, c->o->name), e);
}

static int
drop(struct change *c, struct err *e)
{
	const char *gone;

	if (c->copy.role == COPY_LIVE)
		return err_set(e, -EPERM, "only a user deletes a live copy");
	/* The leader forgets the copy, and would keep one that came back. */
	return volume_set_aside(c->path, &c->arena, &gone, e)
		       ?: fs_sync_dir(c->dir, e);
}

/* A link needs no space. */
static int
guard(struct change *c, struct err *e)
{
	const char *own =
		copies_mark(str_or(c->copy.id, ""), c->copy.epoch, &c->arena);
	const char *name = arena_printf(&c->arena, COPY_GUARD "%s.%llu",
					str_or(c->o->peer, ""),
					(unsigned long long)c->o->guard);
	int r = c->o->verb == VOLUME_GUARD ? linkat(c->fd, own, c->fd, name, 0)
					   : unlinkat(c->fd, name, 0);

	return r < 0 ? failed(e, "change", c->path) : fs_sync_dir(c->path, e);
}

int
copies_seal(int fd, const char *move, struct err *e)
{
	char name[sizeof(COPY_SEAL) + ID_LEN];
	int r;

	snprintf(name, sizeof(name), COPY_SEAL "%s", move);
	r = fs_write_synced_at(fd, name, "", 0, e);
	return r == 0 && fsync(fd) < 0 ? failed(e, "sync", name) : r;
}

static int
seal(struct change *c, struct err *e)
{
	int r = lock(c, e);

	return r < 0 ? r : copies_seal(c->fd, c->o->move, e);
}

static int
unseal(struct change *c, struct err *e)
{
	int r = remove_marks(c->fd, c->path, COPY_SEAL, NULL, e);

	return r < 0 ? r : fs_sync_dir(c->path, e);
}

static int (*const verbs[VOLUME_UNSEAL + 1])(struct change *c,
					     struct err *e) = {
	[VOLUME_MAKE] = make,	  [VOLUME_MARK] = mark,
	[VOLUME_RETIRE] = retire, [VOLUME_REVIVE] = revive,
	[VOLUME_DROP] = drop,	  [VOLUME_SEAL] = seal,
	[VOLUME_UNSEAL] = unseal, [VOLUME_GUARD] = guard,
	[VOLUME_UNGUARD] = guard,
};

/* ---- orders -------------------------------------------------------------- */

static int
check_order(const struct volume_order *o, struct err *e)
{
	return order_is_valid(o)
		       ? 0
		       : err_set(e, -EINVAL, "the leader's order is invalid");
}

static void
add_copy(struct change *c, const struct volume_fact *named,
	 struct volume_report *to)
{
	const char *path = copies_path("", named, &c->arena);
	struct volume_fact f;

	if (copies_read(c->dir, path + 1, &c->arena, &f))
		*array_push(&to->facts, &c->arena) = f;
}

/* Rereads the disk, because an earlier order or a user may have changed it. */
static bool
applies(struct change *c)
{
	const struct volume_order *o = c->o;
	struct volume_fact named = { o->role, o->name, str_or(o->was_id, ""),
				     o->was_epoch,
				     .move = str_or(o->move, "") };
	struct volume_report now = { 0 };

	c->path = copies_path(c->dir, &named, &c->arena);
	add_copy(c, &named, &now);
	if (now.facts.count > 0)
		c->copy = now.facts.v[0];
	named.role = COPY_LIVE;
	if (o->verb == VOLUME_REVIVE)
		add_copy(c, &named, &now);
	volume_report_tidy(&now);
	return volume_order_applies(o, &now);
}

/* A standby is used only when no round writes to it, and its journal is
 * applied. */
static int
apply(struct change *c, struct err *e)
{
	own_fd int held = -1;

	if (c->copy.role == COPY_STANDBY && c->o->verb != VOLUME_DROP) {
		held = mirror_lock(c->fd, e);
		if (held < 0 || mirror_settle(c->fd, e) < 0)
			return -EIO;
		if (!applies(c))
			return 0;
	}
	if (lineage_file_change(
		    c->fd, ".", &c->copy.lineage,
		    tracking_before(c->job, c->o, &c->copy, &c->arena), e) < 0)
		return -EIO;
	return verbs[c->o->verb](c, e);
}

static int
carry_out(const char *dir, const struct volume_orders *job,
	  const struct volume_order *o, struct err *e)
{
	struct change c = { dir, o, .fd = -1, .job = job };
	int r = check_order(o, e);

	if (r == 0 && applies(&c)) {
		c.fd = open(c.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		r = c.fd < 0 && o->verb != VOLUME_MAKE && o->verb != VOLUME_DROP
			    ? failed(e, "open", c.path)
			    : apply(&c, e);
	}
	fs_closep(&c.fd);
	arena_fini(&c.arena);
	return r;
}

/* After a failure, a copy keeps the lineage that it has. */
static void
advance(const char *dir, struct volume_fact *f, const char *next,
	struct arena *a)
{
	struct err ignored;

	(void)lineage_file_change(AT_FDCWD, copies_path(dir, f, a), &f->lineage,
				  next, &ignored);
}

/* Notes which directory has the data. After a failure, the next job does. */
static void
note_data(const char *path, const struct volume_fact *f, struct arena *a)
{
	own_fd int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const char *notes[] = { f->empty ? NULL : copies_filled(path, a),
				copies_is_mounted(path) ? COPY_MOUNTED : NULL };
	struct err ignored;

	if (fd < 0 ||
	    remove_marks(fd, path, COPY_FILLED, notes[0], &ignored) < 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(notes); i++)
		if (notes[i] != NULL && faccessat(fd, notes[i], F_OK, 0) < 0 &&
		    fs_write_synced_at(fd, notes[i], "", 0, &ignored) == 0)
			(void)fsync(fd);
}

/* A catalog may have a snapshot or clones, which keep old data for a standby
 * that is unreachable or removed. Without it, the next round compares all
 * files. */
static void
drop_old_catalogs(const char *path)
{
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	const struct dirent *d;
	struct disk_space disk;
	struct stat st;

	while (dir != NULL && (d = readdir(dir)) != NULL) {
		own_fd int fd = -1;
		bool is_short;

		if (!str_starts(d->d_name, COPY_CATALOG))
			continue;
		fd = openat(dirfd(dir), d->d_name,
			    O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		is_short = host_disk_space(path, &disk) && disk_is_short(&disk);
		if (fd >= 0 && fstat(fd, &st) == 0 &&
		    clock_wall_ns() / NS_PER_S - st.st_mtime >
			    (is_short ? CATALOG_TIGHT_S : CATALOG_KEPT_S) &&
		    flock(fd, LOCK_EX | LOCK_NB) == 0)
			(void)fs_remove_at(dirfd(dir), d->d_name, NULL);
	}
	if (dir != NULL)
		closedir(dir);
}

static void
follow_lineages(const char *dir, const struct volume_orders *job,
		struct arena *a, struct volume_report *r)
{
	for (uint32_t i = 0; i < job->tracked.count; i++) {
		const struct tracked *t = &job->tracked.v[i];
		const struct volume_fact *f = volume_report_live(r, t->name);

		if (f == NULL || f->kind != VOLUME_PLAIN)
			continue;
		advance(dir, &r->facts.v[f - r->facts.v],
			tracking_follow(job, t, f, a), a);
		drop_old_catalogs(copies_path(dir, f, a));
		if (!f->is_replaced && !str_empty(f->id) &&
		    folders_identify(
			    arena_printf(a, "%s/%s/_data", dir, f->name)) != 0)
			note_data(copies_path(dir, f, a), f, a);
	}
	for (uint32_t i = 0; i < r->facts.count; i++)
		advance(dir, &r->facts.v[i],
			tracking_step(job, &r->facts.v[i], LINEAGE_OPENED, a),
			a);
}

int
copies_change(const char *dir, const struct volume_orders *orders,
	      struct arena *a, struct volume_report *ret, struct err *e)
{
	own_fd int turn = volume_dir_lock(dir, e);
	struct volume_report failures = { 0 };
	struct err why;
	int r;

	(void)turn; /* without it, each order fails with its own reason */
	for (uint32_t i = 0; i < orders->all.count; i++) {
		const struct volume_order *o = &orders->all.v[i];

		if (carry_out(dir, orders, o, &why) < 0)
			*array_push(&failures.work, a) = (struct volume_work){
				o->move, str_or(o->id, o->was_id),
				.err = arena_printf(a, "volume %s: %s",
						    str_or(o->name, ""),
						    why.msg)
			};
	}
	r = copies_list(dir, false, a, ret, e);
	if (r == 0)
		follow_lineages(dir, orders, a, ret);
	ret->work = failures.work;
	return r;
}

/* ---- for moves and removals ---------------------------------------------- */

static int
begin_with_former(struct change *c, const char *to, struct err *e)
{
	int r;

	c->copy = (struct volume_fact){ COPY_FORMER, .id = c->o->id,
					.epoch = c->o->was_epoch };
	c->path = copies_path(c->dir, &c->copy, &c->arena);
	if (c->o->verb == VOLUME_RECEIVE || c->o->verb == VOLUME_STANDBY)
		c->fd = open(c->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (c->fd < 0)
		return volume_dir_make_data(to, e);
	r = remove_past(c, e);
	if (r == 0 && c->o->as_of > 0)
		r = mirror_set_state(
			c->fd,
			(struct mirror_state){ c->o->as_of,
					       copies_label("", c->o->id,
							    c->o->was_epoch,
							    &c->arena) },
			e);
	if (r == 0)
		r = fs_sync_dir(c->path, e);
	return r < 0 ? r : rename_synced(c->dir, c->path, to, e);
}

/* The label of its state has the old ID, so it is incomplete under the new
 * name. Returns false if the snapshot must be copied whole. */
static bool
begin_with_point(struct change *c, const char *to)
{
	const struct volume_fact base = { COPY_POINT,
					  .id = str_or(c->o->text, "") };

	return c->o->verb == VOLUME_STILL && c->o->role == COPY_POINT &&
	       id_valid(base.id) &&
	       rename(copies_path(c->dir, &base, &c->arena), to) == 0;
}

static int
open_target(const char *dir, const struct volume_order *o, enum copy_role role,
	    struct err *e)
{
	const struct volume_fact target = { role, .id = o->id,
					    .epoch = o->epoch,
					    .move = str_or(o->move, "") };
	struct change c = { dir, o, .fd = -1 };
	int r = check_order(o, e);
	const char *path = r < 0 ? NULL : copies_path(dir, &target, &c.arena);

	if (r == 0 && !fs_exists(path) && !begin_with_point(&c, path))
		r = begin_with_former(&c, path, e);
	if (r == 0)
		r = fs_sync_dir(dir, e);
	if (r == 0) {
		r = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		r = r < 0 ? failed(e, "open", path) : r;
	}
	fs_closep(&c.fd);
	arena_fini(&c.arena);
	return r;
}

int
copies_open_incoming(const char *dir, const struct volume_order *o,
		     struct err *e)
{
	return open_target(dir, o, COPY_INCOMING, e);
}

/* ---- snapshots that a fill takes ----------------------------------------- */

static const char *
snapshot_path(struct change *c)
{
	const struct volume_fact snapshot = {
		c->o->role == COPY_FORMER ? COPY_FORMER : COPY_POINT,
		.id = c->o->was_id, .epoch = c->o->was_epoch
	};

	return copies_path(c->dir, &snapshot, &c->arena);
}

static const char *
filled_path(struct change *c)
{
	const struct volume_fact copy = { COPY_INCOMING, .id = c->o->id,
					  .epoch = c->o->epoch,
					  .move = c->o->move };

	return copies_path(c->dir, &copy, &c->arena);
}

/* Moves all but the data and the stash into the directory to. */
static int
move_marks(const char *from, const char *to, struct arena *a, struct err *e)
{
	static const char *const stay[] = { ".", "..", "_data", COPY_STASH,
					    COPY_COMPLETE };
	DIR *dir = fs_open_dir(AT_FDCWD, from);
	int r = dir == NULL ? failed(e, "read", from) : 0;
	const struct dirent *d;

	while (dir != NULL && r == 0 && (d = readdir(dir)) != NULL) {
		bool stays = false;

		for (size_t i = 0; i < ARRAY_LEN(stay); i++)
			stays |= str_eq(d->d_name, stay[i]);
		if (!stays &&
		    renameat(dirfd(dir), d->d_name, AT_FDCWD,
			     arena_printf(a, "%s/%s", to, d->d_name)) < 0)
			r = failed(e, "change", from);
	}
	if (dir != NULL)
		closedir(dir);
	return r ?: fs_sync_dir(to, e) ?: fs_sync_dir(from, e);
}

/* The copy begins a lineage and a description of its own. Those of the snapshot
 * are kept until the copy is live, in case the fill fails. */
static int
use_up(struct change *c, struct err *e)
{
	const char *stash = arena_printf(&c->arena, "%s/" COPY_STASH, c->path);
	int r = 0;

	if (!fs_exists(c->path))
		r = rename_synced(c->dir, snapshot_path(c), c->path, e);
	if (r < 0)
		return r;
	c->fd = open(c->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (c->fd < 0)
		return failed(e, "open", c->path);
	return fs_mkdir_at(c->fd, COPY_STASH, 0700, e)
		       ?: move_marks(c->path, stash, &c->arena, e)
				  ?: manifest_remove(c->fd, e);
}

int
copies_open_filled(const char *dir, const struct volume_order *o, struct err *e)
{
	struct change c = { dir, o, .fd = -1 };
	int r = check_order(o, e);

	if (r < 0 || !o->last)
		return r ?: open_target(dir, o, COPY_INCOMING, e);
	c.path = filled_path(&c);
	r = use_up(&c, e);
	if (r < 0)
		fs_closep(&c.fd);
	arena_fini(&c.arena);
	return r < 0 ? r : c.fd;
}

static int
return_snapshot(struct change *c, struct err *e)
{
	const char *path = filled_path(c);
	const char *stash = arena_printf(&c->arena, "%s/" COPY_STASH, path);
	const char *complete =
		arena_printf(&c->arena, "%s/" COPY_COMPLETE, path);

	if (!fs_exists(path))
		return 0;
	if (fs_exists(stash) && move_marks(stash, path, &c->arena, e) < 0)
		return -EIO;
	if (fs_remove_tree(stash, e) < 0 || fs_remove_tree(complete, e) < 0)
		return -EIO;
	return rename_synced(c->dir, path, snapshot_path(c), e);
}

int
copies_return_snapshot(const char *dir, const struct volume_order *o,
		       struct err *e)
{
	struct change c = { dir, o, .fd = -1 };
	const int r = check_order(o, e) ?: return_snapshot(&c, e);

	arena_fini(&c.arena);
	return r;
}

/* ---- copies that are written --------------------------------------------- */

int
copies_complete(int fd, struct err *e)
{
	int r = fs_write_synced_at(fd, COPY_COMPLETE, "", 0, e);

	return r == 0 && fsync(fd) < 0 ? failed(e, "sync", COPY_COMPLETE) : r;
}

/* It may have been sealed or renamed until it was locked. */
static int
check_unsealed(struct change *c, struct err *e)
{
	c->path = copies_path(c->dir, &c->copy, &c->arena);
	if (role_of(c->copy.role)->is_snapshot)
		return unseal(c, e);
	if (copies_read(c->dir, strrchr(c->path, '/') + 1, &c->arena,
			&c->copy) &&
	    (str_empty(c->copy.move) ||
	     (c->o->last && str_eq(c->copy.move, c->o->move))))
		return 0;
	return err_set(e, -EBUSY, "the standby is becoming the live copy");
}

int
copies_open_mirror(const char *dir, const struct volume_order *o, struct err *e)
{
	const enum copy_role role = volume_order_mirror(o);
	own_fd int fd = open_target(dir, o, role, e);
	struct change c = { dir, o, { role, .id = o->id }, .fd = fd };
	int r = fd < 0 ? fd : mirror_lock(fd, e);

	if (r >= 0)
		r = check_unsealed(&c, e);
	if (r == 0 && role == COPY_POINT)
		r = manifest_remove(fd, e); /* of an earlier attempt */
	if (r == 0)
		r = mirror_settle(fd, e);
	arena_fini(&c.arena);
	return r < 0 ? r : fs_take(&fd);
}

/* A link needs no space. Without the note, the volume counts as missing. */
void
copies_note_deleted(const char *dir, const struct volume_fact *live)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_fact note = *live;

	note.role = COPY_DELETED;
	if (!str_empty(live->id))
		(void)!link(
			arena_printf(&a, "%s/%s/%s", dir, live->name,
				     copies_mark(live->id, live->epoch, &a)),
			copies_path(dir, &note, &a));
}
