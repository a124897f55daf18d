/* folders.c - see folders.h. */
#include "exec/mount/folders.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/protocol/volume/tracking.h"
#include "exec/mount/foreign.h"
#include "exec/mount/lineage_file.h"
#include "exec/mount/volumes_dir.h"
#include "exec/oci/order.h"
#include "exec/os/fs.h"

#define PLACE "place"
#define PLACE_BYTES_MAX 256
#define USERS "users" /* the IDs of the services that have written to it */
#define USERS_BYTES_MAX 4096
#define ZFS_MAGIC 0x2fc12fc1
/* A folder may have millions of files. Databases write near its top. */
#define ENTRIES_MAX 4096
#define DIR_ENTRIES_MAX 512

struct place {
	const char *id;
	uint64_t epoch, directory, mount;
};

/* clang-format off */
#define THIS struct place
LOCAL_TYPE(place, "FolderPlace",
	STRING(id, "ID", 1, 0),
	U64(epoch, "Epoch", 2, 0),
	U64(directory, "Directory", 3, 0),
	U64(mount, "Mount", 4, 0));
#undef THIS
/* clang-format on */

/* ---- which directory a path is ------------------------------------------- */

static bool
has_lasting_inodes(uint32_t type)
{
	return type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC ||
	       type == BTRFS_SUPER_MAGIC || type == F2FS_SUPER_MAGIC ||
	       type == ZFS_MAGIC;
}

/* Returns 0 if the path is not a directory. Device numbers change at a boot,
 * and with them the ID of an XFS, so the birth time identifies the disk. */
static uint64_t
identify(const char *path, bool *ret_is_mount)
{
	uint64_t parts[4] = { 0 };
	struct statfs fs;
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_INO | STATX_BTIME,
		  &st) < 0 ||
	    !S_ISDIR(st.stx_mode) || statfs(path, &fs) < 0)
		return 0;
	*ret_is_mount = (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
	parts[0] = (uint32_t)fs.f_type;
	if (has_lasting_inodes((uint32_t)fs.f_type))
		parts[1] = st.stx_ino;
	if (parts[1] != 0 && (st.stx_mask & STATX_BTIME) != 0) {
		parts[2] = (uint64_t)st.stx_btime.tv_sec;
		parts[3] = st.stx_btime.tv_nsec;
	}
	return hash_add(HASH_BEGIN, parts, sizeof(parts));
}

uint64_t
folders_identify(const char *path)
{
	bool ignored;

	return identify(path, &ignored);
}

static struct place
place_of(const struct hold *h)
{
	struct place p = { h->id, .epoch = h->epoch };
	char path[PATH_MAX];
	bool is_mount = false;

	if (realpath(h->name, path) == NULL)
		return p;
	p.directory = p.mount = identify(path, &is_mount);
	while (!is_mount && strrchr(path, '/') != NULL) {
		*strrchr(path, '/') = '\0';
		p.mount = identify(str_or(path, "/"), &is_mount);
	}
	return p;
}

/* ---- the record ---------------------------------------------------------- */

const char *
folders_record(const char *root, const char *path, struct arena *a)
{
	return arena_printf(
		a, "%s/folders/%016llx", root,
		(unsigned long long)hash_add(HASH_BEGIN, path, strlen(path)));
}

int
folders_open_record(const char *root, const char *path, struct arena *a)
{
	const char *dir = folders_record(root, path, a);
	struct err e;

	if (!fs_exists(dir) && fs_mkdirs(dir, 0700, &e) == 0 &&
	    fs_sync_dir(arena_printf(a, "%s/..", dir), &e) == 0)
		(void)fs_sync_dir(root, &e); /* later writes fail then, too */
	return volume_dir_lock(dir, &e);
}

static struct place
read_place(int dir, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct place p;
	struct err e;

	if (fs_read_at(dir, PLACE, PLACE_BYTES_MAX, &packed, &e) < 0 ||
	    model_unpack(&place_type, packed.p, packed.len, a, &p, &e) < 0)
		return (struct place){ 0 };
	return p;
}

bool
folders_is_other(const char *root, const char *path, struct arena *a)
{
	own_fd int dir = open(folders_record(root, path, a),
			      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const uint64_t had = read_place(dir, a).directory;

	return had != 0 && had != folders_identify(path);
}

/* After a failure, the next look at the folder tries again. */
static void
write_place(int dir, const struct place *p)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct err e;

	model_pack(&place_type, p, &packed);
	if (fs_write_synced_at(dir, PLACE ".new", packed.p, packed.len, &e) ==
		    0 &&
	    renameat(dir, PLACE ".new", dir, PLACE) == 0)
		(void)fsync(dir);
}

enum folder_need { FOLDER_WITH_DATA = 1, FOLDER_MAY_BE_NEW };

static bool
is_acceptable(const char *path, const struct place *had,
	      const struct place *now, enum folder_need need)
{
	const bool has_files = !fs_is_empty(AT_FDCWD, path);

	if (had->directory == 0 || had->directory == now->directory)
		return true;
	if (!str_empty(now->id) && str_eq(had->id, now->id))
		return now->epoch > had->epoch ||
		       (had->mount == now->mount &&
			(has_files || need == FOLDER_MAY_BE_NEW));
	/* A service that was created again, or a global one, is only kept from
	 * a bare mount point. */
	return had->mount == now->mount || has_files || now->epoch > 1;
}

/* Records the present directory unless it returns false. */
static bool
adopt(int dir, const char *path, const struct place *had,
      const struct place *now, enum folder_need need)
{
	if (now->directory == 0 || model_equal(&place_type, had, now))
		return true;
	if (!is_acceptable(path, had, now, need))
		return false;
	if (!str_eq(had->id, now->id) || had->epoch <= now->epoch)
		write_place(dir, now);
	return true;
}

/* Records the present directory unless it returns true. */
static bool
is_replaced(const char *root, const struct hold *h, enum folder_need need)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct place now = place_of(h);
	own_fd int dir = folders_open_record(
		root,
		str_empty(h->id) ? arena_printf(&a, "global:%s", h->name)
				 : h->name,
		&a);
	const struct place had = read_place(dir, &a);

	return !adopt(dir, h->name, &had, &now, need);
}

static enum folder_need
need_of(const struct container_spec *c, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (m->bind != NULL && m->bind->create_mountpoint &&
		    str_eq(path_clean(str_or(m->source, ""), &a), path))
			return FOLDER_MAY_BE_NEW;
	}
	return FOLDER_WITH_DATA;
}

int
folders_check(const struct order *o, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < o->holds.count; i++) {
		const struct hold *h = &o->holds.v[i];

		if (!str_starts(str_or(h->name, ""), "/") ||
		    !is_replaced(o->root, h,
				 need_of(o->spec.container, h->name)))
			continue;
		return err_set(
			e, -ESTALE, "%s: mount its disk, or %s",
			tracking_cause(STANDING_REPLACED, h->name, "this node",
				       &a),
			str_empty(h->id)
				? "create a file in it to use it as it is"
				: "see \"swarm problems\"");
	}
	return 0;
}

/* The leader checks a new service, but its report of a folder that it has known
 * before may be a minute old. */
static enum foreign_use
use_that_bars(int record, const char *service, struct buf *users)
{
	struct err ignored;

	(void)fs_read_at(record, USERS, 2 * USERS_BYTES_MAX, users, &ignored);
	return users->len > 0 && strstr(buf_cstr(users), service) == NULL
		       ? FOREIGN_MAY_WRITE
		       : FOREIGN_WRITES;
}

static const char *
find_writer(const struct order *o, const struct foreign_processes *foreign,
	    const char *path, struct arena *a)
{
	const char *service = str_or(o->names.service_id, "-");
	own_fd int record = folders_open_record(o->root, path, a);
	owned(buf_fini) struct buf users = { 0 };
	const char *writer = foreign_writer(
		foreign, path, use_that_bars(record, service, &users), a);
	struct err ignored; /* the next task is then checked as a first one */
	size_t old;

	if (writer != NULL || strstr(buf_cstr(&users), service) != NULL)
		return writer;
	buf_printf(&users, "%s\n", service);
	old = users.len - min_u64(users.len, USERS_BYTES_MAX);
	(void)fs_write_synced_at(record, USERS, users.p + old, users.len - old,
				 &ignored);
	return NULL;
}

int
folders_check_writers(const struct order *o, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct foreign_processes foreign = { 0 };

	for (uint32_t i = 0; i < o->holds.count; i++) {
		const struct hold *h = &o->holds.v[i];
		const char *writer;

		if (!h->sole || !str_starts(str_or(h->name, ""), "/"))
			continue;
		if (foreign.own_mounts == NULL)
			foreign = foreign_find(&a);
		writer = find_writer(o, &foreign, h->name, &a);
		if (writer != NULL)
			return err_set(e, -EBUSY,
				       "%s, which swarm does not manage, "
				       "writes to %s: stop it, or allow this "
				       "with the label " LABEL_SHARED_WRITES
				       "=true",
				       writer, h->name);
	}
	return 0;
}

/* ---- lineages ------------------------------------------------------------ */

struct survey {
	struct arena arena;
	struct strings dirs; /* breadth first */
	unsigned entries;
	uint64_t activity;
};

/* Other mounts are not entered: their servers may be away. */
static void
survey_dir(struct survey *s, const char *path)
{
	const int flags =
		AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC;
	const unsigned most = s->entries + DIR_ENTRIES_MAX;
	DIR *dir = opendir(path);
	const struct dirent *d;
	struct statx st;

	while (dir != NULL && s->entries < most && (d = readdir(dir)) != NULL) {
		s->entries++;
		if (str_eq(d->d_name, "..") ||
		    statx(dirfd(dir), d->d_name, flags,
			  STATX_TYPE | STATX_CTIME, &st) < 0)
			continue;
		s->activity +=
			(uint64_t)st.stx_ctime.tv_sec + st.stx_ctime.tv_nsec;
		if (S_ISDIR(st.stx_mode) && !str_eq(d->d_name, ".") &&
		    (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) == 0)
			*array_push(&s->dirs, &s->arena) = arena_printf(
				&s->arena, "%s/%s", path, d->d_name);
	}
	if (dir != NULL)
		closedir(dir);
}

static uint64_t
activity_of(const char *path)
{
	struct survey s = { 0 };

	survey_dir(&s, path);
	for (uint32_t i = 0; i < s.dirs.count && s.entries < ENTRIES_MAX; i++)
		survey_dir(&s, s.dirs.v[i]);
	arena_fini(&s.arena);
	return s.activity;
}

/*
 * The record names the directory on which the last task has started, so another
 * one may take its place only while no task runs. A task may have started since
 * t was written. Therefore the last survey must have seen the same files.
 */
static void
compare_place(const char *root, const struct tracked *t,
	      const struct place *now, struct arena *a, struct path_fact *p)
{
	own_fd int dir = folders_open_record(root, t->name, a);
	const struct place had = read_place(dir, a);
	const bool is_swapped =
		str_eq(had.id, now->id) && had.epoch == now->epoch &&
		now->directory != 0 && had.directory != now->directory;

	if (!is_swapped || !(t->is_in_use || t->is_written)) {
		if (!adopt(dir, t->name, &had, now, FOLDER_WITH_DATA))
			p->replaced_in = t->epoch;
	} else if (!is_acceptable(t->name, &had, now, FOLDER_WITH_DATA)) {
		p->replaced_in = t->epoch;
	} else if (t->is_in_use) {
		p->swapped_in = t->epoch;
	}
}

static void
follow(const char *root, const struct volume_orders *job, struct tracked t,
       struct arena *a, struct path_fact *p)
{
	const struct place now =
		place_of(&(struct hold){ t.name, t.id, .epoch = t.epoch });
	struct volume_fact f;
	struct err ignored; /* it keeps the lineage that it has */

	p->activity = activity_of(t.name);
	t.is_written = p->activity != t.activity;
	compare_place(root, &t, &now, a, p);
	f = tracking_folder(&t, p);
	(void)lineage_file_change(AT_FDCWD, folders_record(root, t.name, a),
				  &p->lineage, tracking_follow(job, &t, &f, a),
				  &ignored);
}

void
folders_follow(const char *root, const struct volume_orders *job,
	       struct arena *a, struct volume_report *r)
{
	const struct foreign_processes foreign = foreign_find(a);

	for (uint32_t i = 0; i < r->paths.count; i++) {
		struct path_fact *p = &r->paths.v[i];

		p->lineage = lineage_file_read(
			AT_FDCWD, folders_record(root, p->path, a), a);
		if (p->exists && !p->shared)
			p->writer = foreign_writer(&foreign, p->path,
						   FOREIGN_MAY_WRITE, a);
		if (!p->exists || p->shared || p->is_file)
			continue;
		p->is_empty = fs_is_empty(AT_FDCWD, p->path);
		for (uint32_t k = 0; k < job->tracked.count; k++)
			if (str_eq(job->tracked.v[k].name, p->path))
				follow(root, job, job->tracked.v[k], a, p);
	}
}
