/*
 * seeds_apply.c - carries out the steps of a merge. New files, and new
 * directories with all their contents, are staged and then renamed, so a full
 * disk changes nothing.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "exec/mount/parcels.h"
#include "exec/mount/seeds_impl.h"
#include "exec/os/fs.h"

#define BULK_STEPS 64 /* with more, syncing each file takes longer */

static int
result(int r)
{
	return r < 0 ? -errno : 0;
}

static int
flush(const struct applying *w, int fd)
{
	return w->is_bulk ? 0 : result(fsync(fd));
}

static const struct parcel_file *
content_of(const struct applying *w, const struct merge_item *x)
{
	return seed_find(&w->seed, x->path);
}

static int
complain(const struct applying *w, const struct merge_item *x, int r,
	 struct err *e)
{
	return err_set(e, r, "cannot write %s%s%s: %s", w->plot->above,
		       w->plot->name, x->path, strerror(-r));
}

/* ---- attributes ---------------------------------------------------------- */

/* A program must not become setuid or setgid for another owner than it had. */
static int
set_mode(int fd, const struct parcel_file *f)
{
	mode_t mode =
		(mode_t)f->mode & (f->kind == PARCEL_FILE ? 06777 : 03777);
	struct stat st;

	if (f->kind == PARCEL_FILE && (mode & (S_ISUID | S_ISGID)) != 0) {
		if (fstat(fd, &st) < 0)
			return -errno;
		if (f->is_users || st.st_uid != f->uid)
			mode &= ~(mode_t)S_ISUID;
		if (f->is_users || st.st_gid != f->gid)
			mode &= ~(mode_t)S_ISGID;
	}
	return result(fchmod(fd, mode));
}

/* Docker creates a missing source as root, which the user did not choose. */
static struct user_ids
owner_of(const struct applying *w, const struct parcel_file *f)
{
	return f->is_users || (f->uid == 0 && *f->path == '\0' &&
			       f->kind == PARCEL_FOLDER)
		       ? w->job->user
		       : (struct user_ids){ .uid = (uint32_t)f->uid,
					    .gid = (uint32_t)f->gid };
}

/* A file that changes gets the present time, or caches would keep the old
 * content. */
static int
set_time(int dir, const char *name, const struct merge_item *x)
{
	const int64_t ns = x->last == NULL ? x->next->mtime_ns : 0;
	const struct timespec t[] = { { .tv_nsec = UTIME_OMIT },
				      { ns / NS_PER_S, ns % NS_PER_S } };

	if (ns <= 0)
		return 0;
	return result(name != NULL
			      ? utimensat(dir, name, t, AT_SYMLINK_NOFOLLOW)
			      : futimens(dir, t));
}

static int
set_access(int fd, struct user_ids owner, const struct parcel_file *f)
{
	return result(fchown(fd, owner.uid, owner.gid)) ?: set_mode(fd, f);
}

static int
open_dir(int dir, const char *name)
{
	const int fd = openat(dir, name,
			      O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

static int
finish_folder(const struct applying *w, struct walk *in, const char *path,
	      const struct merge_item *x)
{
	const char *name;
	const int dir = seeds_walk_to(in, path, &name);
	own_fd int fd = dir < 0 ? dir : open_dir(dir, name);

	if (fd < 0)
		return fd;
	return set_access(fd, owner_of(w, x->next), x->next)
		       ?: set_time(fd, NULL, x) ?: flush(w, fd);
}

/* ---- staging ------------------------------------------------------------- */

static bool
replaces_file(const struct merge_item *x)
{
	return x->last != NULL && x->last->kind == PARCEL_FILE &&
	       x->next->kind == PARCEL_FILE && (x->seen & SEEN_AS_LAST) != 0;
}

/* A small file keeps its inode: a running container that has mounted it alone
 * would otherwise write to one without a name. A hard link does not, or its
 * other names would change, too. Nor does a file that is replaced despite a
 * conflict: a running database would keep writing to it. */
static bool
is_written_in_place(const struct merge_item *x)
{
	return replaces_file(x) && x->next->size < SECRET_BYTES_MAX &&
	       x->last->inode == 0 && !x->is_replaced;
}

static struct user_ids
present_owner(struct applying *w, const struct merge_item *x)
{
	const char *name;
	const int dir = seeds_walk_to(&w->live, seeds_path(w->plot, x), &name);
	struct stat st;

	return dir >= 0 && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0
		       ? (struct user_ids){ .uid = st.st_uid, .gid = st.st_gid }
		       : owner_of(w, x->next);
}

static int
stage_file(struct applying *w, int dir, const char *name,
	   const struct merge_item *x)
{
	own_fd int fd = openat(dir, name,
			       O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	const struct user_ids owner =
		(x->seen & (SEEN_EXISTS | SEEN_FOLDER)) == SEEN_EXISTS
			? present_owner(w, x)
			: owner_of(w, x->next);

	if (fd < 0)
		return -errno;
	return parcels_copy(content_of(w, x), fd)
		       ?: set_access(fd, owner, x->next)
		       ?: set_time(fd, NULL, x) ?: flush(w, fd);
}

static int
stage_link(const struct applying *w, int dir, const char *name,
	   const struct merge_item *x)
{
	const struct bytes to = content_of(w, x)->data;
	const struct user_ids owner = owner_of(w, x->next);

	return result(symlinkat(arena_strndup(w->plot->a,
					      to.len > 0 ? (const char *)to.p
							 : "",
					      to.len),
				dir, name))
		       ?: result(fchownat(dir, name, owner.uid, owner.gid,
					  AT_SYMLINK_NOFOLLOW))
		       ?: set_time(dir, name, x);
}

/* Reserves the room for a write in place, where the file system can. */
static int
reserve(struct applying *w, const struct merge_item *x)
{
	const struct parcel_file *f = content_of(w, x);
	const off_t size = (off_t)(f->size ?: f->data.len);
	const char *name;
	const int dir = seeds_walk_to(&w->live, seeds_path(w->plot, x), &name);
	own_fd int fd = dir < 0 ? dir : seeds_open_file(dir, name, O_WRONLY);

	if (fd < 0)
		return fd;
	return size > 0 && fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, size) < 0 &&
			       fs_is_full(-errno)
		       ? -errno
		       : 0;
}

static const char *
staged_parent(const struct applying *w, const struct merge_item *x)
{
	return x->parent != NULL ? w->staged[x->parent - w->merge->items.v]
				 : NULL;
}

/* Returns false unless a staged file has got this name, too. Some file systems
 * have no hard links, and get a copy. */
static bool
stage_hard_link(struct applying *w, int dir, const char *name,
		const struct merge_item *x)
{
	const struct merge_item *first;
	const char *key;

	if (x->next->inode == 0)
		return false;
	key = arena_printf(w->plot->a, "%llu",
			   (unsigned long long)x->next->inode);
	first = map_get(&w->inodes, key);
	if (first == NULL)
		(void)map_put(&w->inodes, key, (void *)x);
	return first != NULL && seed_same(first->next, x->next) &&
	       first->next->mode == x->next->mode &&
	       linkat(w->stage.root, w->staged[first - w->merge->items.v], dir,
		      name, 0) == 0;
}

static int
stage_item(struct applying *w, uint32_t at)
{
	const struct merge_item *x = &w->merge->items.v[at];
	const char *up = staged_parent(w, x), *name;
	int dir;

	if (is_written_in_place(x))
		return reserve(w, x);
	w->staged[at] = up != NULL ? arena_printf(w->plot->a, "%s%s", up,
						  strrchr(x->path, '/'))
				   : arena_printf(w->plot->a, "%u", at);
	dir = seeds_walk_to(&w->stage, w->staged[at], &name);
	if (dir < 0)
		return dir;
	if (x->next->kind == PARCEL_FOLDER)
		return result(mkdirat(dir, name, 0700));
	if (x->next->kind == PARCEL_LINK)
		return stage_link(w, dir, name, x);
	return stage_hard_link(w, dir, name, x) ? 0
						: stage_file(w, dir, name, x);
}

/* It must be on the same file system, and the top may be a mount point. */
static int
make_stage(struct applying *w)
{
	const struct plot *p = w->plot;
	const bool is_inside = (w->merge->items.v[0].seen & SEEN_FOLDER) != 0 &&
			       w->merge->items.v[0].step != MERGE_WRITE;
	const char *name;
	int dir;

	w->stage_name = arena_printf(
		p->a, "%s/" SEED_STAGE "%08x", is_inside ? p->name : ".",
		(unsigned)hash_add(HASH_BEGIN, p->name, strlen(p->name)));
	dir = seeds_walk_to(&w->live, w->stage_name, &name);
	if (dir < 0)
		return dir;
	(void)fs_remove_at(dir, name, NULL); /* of an interrupted merge */
	if (mkdirat(dir, name, 0700) < 0)
		return -errno;
	w->stage.root = open_dir(dir, name);
	return w->stage.root < 0 ? w->stage.root : 0;
}

int
seeds_stage(struct applying *w, struct err *e)
{
	const struct merge *m = w->merge;
	int r;

	w->live = seeds_walk(w->plot);
	w->stage = (struct walk){ -1, .fd = -1 };
	map_init(&w->inodes, 0);
	w->is_bulk = m->step_count > BULK_STEPS;
	w->staged = arena_array(w->plot->a, m->items.count, sizeof(char *));
	r = m->step_count > 0 ? make_stage(w) : 0;
	if (r < 0)
		return complain(w, &m->items.v[0], r, e);
	for (uint32_t i = 0; i < m->items.count; i++) {
		r = m->items.v[i].step == MERGE_WRITE ? stage_item(w, i) : 0;
		if (r < 0)
			return complain(w, &m->items.v[i], r, e);
	}
	for (uint32_t i = m->items.count; i-- > 0;) {
		const struct merge_item *x = &m->items.v[i];

		if (w->staged[i] != NULL && x->next->kind == PARCEL_FOLDER)
			r = finish_folder(w, &w->stage, w->staged[i], x);
		if (r < 0)
			return complain(w, x, r, e);
	}
	r = w->is_bulk ? result(syncfs(w->stage.root)) : 0;
	return r < 0 ? complain(w, &m->items.v[0], r, e) : 0;
}

static void
remove_stage(struct applying *w)
{
	const char *name;
	const int dir = w->stage_name != NULL
				? seeds_walk_to(&w->live, w->stage_name, &name)
				: -1;

	if (dir >= 0) /* the next merge tries again */
		(void)fs_remove_at(dir, name, NULL);
	w->stage_name = NULL;
}

void
seeds_unstage(struct applying *w)
{
	remove_stage(w);
	map_fini(&w->inodes);
	seeds_walk_end(&w->stage);
	seeds_walk_end(&w->live);
}

/* ---- the service's files ------------------------------------------------- */

/* A folder that has replaced a file or link may have the only copy of its
 * files. */
static int
set_aside(const struct applying *w, int dir, const char *name)
{
	for (unsigned i = 1;; i++) {
		if (renameat2(
			    dir, name, dir,
			    arena_printf(w->plot->a, "%s.replaced-%u", name, i),
			    RENAME_NOREPLACE) == 0)
			return 0;
		if (errno != EEXIST)
			return -errno;
	}
}

/* A folder stays if a container has put files into it. */
static int
remove_old(struct applying *w, const struct merge_item *x)
{
	const bool is_folder = (x->seen & SEEN_FOLDER) != 0;
	const char *name;
	const int dir = seeds_walk_to(&w->live, seeds_path(w->plot, x), &name);

	if (dir < 0)
		return dir == -ENOENT ? 0 : dir;
	if (unlinkat(dir, name, is_folder ? AT_REMOVEDIR : 0) == 0)
		return flush(w, dir);
	if (errno == ENOENT || (is_folder && x->next == NULL))
		return 0;
	return is_folder && x->parent != NULL ? set_aside(w, dir, name)
					      : -errno;
}

static int
write_in_place(const struct applying *w, int dir, const char *name,
	       const struct merge_item *x)
{
	own_fd int fd = seeds_open_file(dir, name, O_WRONLY);
	int r = fd < 0 ? fd : parcels_copy(content_of(w, x), fd);

	if (r == 0 && seed_plain_mode(x->last) != seed_plain_mode(x->next))
		r = set_mode(fd, x->next);
	if (r == 0)
		r = result(ftruncate(fd, lseek(fd, 0, SEEK_CUR)));
	return r ?: flush(w, fd);
}

static int
change_mode(const struct applying *w, int dir, const char *name,
	    const struct merge_item *x)
{
	own_fd int fd = x->next->kind == PARCEL_FOLDER
				? open_dir(dir, name)
				: seeds_open_file(dir, name, O_RDONLY);

	if (fd < 0)
		return fd;
	return set_mode(fd, x->next) ?: flush(w, fd);
}

/* Some file systems, such as NFS, cannot refuse to replace a file. */
static int
move_in(const struct applying *w, int dir, const char *name, uint32_t at)
{
	const unsigned flags =
		replaces_file(&w->merge->items.v[at]) ? 0 : RENAME_NOREPLACE;
	int r = renameat2(w->stage.root, w->staged[at], dir, name, flags);

	if (r < 0 && errno == EINVAL)
		r = renameat(w->stage.root, w->staged[at], dir, name);
	return result(r) ?: flush(w, dir);
}

static int
put_new(struct applying *w, uint32_t at)
{
	const struct merge_item *x = &w->merge->items.v[at];
	const char *name;
	const int dir = seeds_walk_to(&w->live, seeds_path(w->plot, x), &name);

	if (dir < 0)
		return dir;
	if (x->step == MERGE_CHMOD)
		return change_mode(w, dir, name, x);
	return w->staged[at] != NULL ? move_in(w, dir, name, at)
				     : write_in_place(w, dir, name, x);
}

static bool
is_in_the_way(const struct merge_item *x)
{
	return x->step == MERGE_DELETE ||
	       (x->step == MERGE_WRITE && (x->seen & SEEN_EXISTS) != 0 &&
		!replaces_file(x));
}

int
seeds_apply(struct applying *w, struct err *e)
{
	const struct merge *m = w->merge;
	int r = 0;

	for (uint32_t i = m->items.count; i-- > 0;) {
		const struct merge_item *x = &m->items.v[i];

		r = is_in_the_way(x) ? remove_old(w, x) : 0;
		if (r < 0)
			return complain(w, x, r, e);
	}
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		if (x->step == MERGE_CHMOD ||
		    (x->step == MERGE_WRITE && staged_parent(w, x) == NULL))
			r = put_new(w, i);
		if (r < 0)
			return complain(w, x, r, e);
	}
	remove_stage(w);
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		if (x->step == MERGE_ADOPT)
			r = finish_folder(w, &w->live, seeds_path(w->plot, x),
					  x);
		if (r < 0)
			return complain(w, x, r, e);
	}
	r = w->is_bulk ? result(syncfs(w->stage.root)) : 0;
	return r < 0 ? complain(w, &m->items.v[0], r, e) : 0;
}
