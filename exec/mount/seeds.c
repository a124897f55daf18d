/* seeds.c - see seeds.h. This file has the records. */
#include "exec/mount/seeds.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/stack/protect.h"
#include "exec/mount/allowed.h"
#include "exec/mount/folders.h"
#include "exec/mount/seeds_impl.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define RECORD "seed"
/* A web server may serve a volume, so its record's name has a random end. */
#define RANDOM_LEN 16
#define ATTEMPTS_MAX 3

/* ---- records ------------------------------------------------------------- */

static struct bytes
pack(const struct parcel *p, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };

	parcel_pack(p, &packed);
	return (struct bytes){ arena_dup(a, packed.p, packed.len), packed.len };
}

/* Without a readable record, no file is replaced or deleted. */
static struct parcel
read_record(const struct plot *p, const char *name)
{
	owned(buf_fini) struct buf packed = { 0 };
	own_fd int fd = seeds_open_file(p->records, name, O_RDONLY);
	struct parcel ret = { 0 };
	struct err ignored;

	if (fd >= 0 &&
	    fs_read_fd(fd, PARCEL_INDEX_BYTES_MAX, &packed, &ignored) == 0)
		(void)parcel_unpack(
			(struct bytes){ (const uint8_t *)packed.p, packed.len },
			p->a, &ret, &ignored);
	seed_sort(&ret, p->a);
	return ret;
}

static int
rename_record(const struct plot *p, const char *from, const char *to,
	      struct err *e)
{
	if (renameat(p->records, from, p->records, to) < 0 ||
	    fsync(p->records) < 0)
		return err_set(e, -errno, "cannot record the files: %s",
			       strerror(errno));
	return 0;
}

static int
write_record(const struct plot *p, const char *name, const struct parcel *files,
	     struct err *e)
{
	const struct bytes packed = pack(files, p->a);
	own_fd int fd = -1;
	int r;

	(void)unlinkat(p->records, SEED_DRAFT,
		       0); /* of an interrupted attempt */
	fd = openat(p->records, SEED_DRAFT,
		    O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fs_write_all(fd, packed.p, packed.len);
	if (r == 0 && fsync(fd) < 0)
		r = -errno;
	if (r == 0)
		return rename_record(p, SEED_DRAFT, name, e);
	(void)unlinkat(p->records, SEED_DRAFT, 0);
	return err_set(e, r, "cannot record the files: %s", strerror(-r));
}

/* Sets p->last. Returns whether a merge was interrupted. A path that was
 * removed begins again with a first copy. */
static bool
load(struct plot *p)
{
	const struct parcel intent = read_record(p, SEED_INTENT);
	struct merge m;

	p->last = read_record(p, p->record);
	if (!fs_exists(arena_printf(p->a, "%s%s", p->above, p->name)))
		p->last = (struct parcel){ .sorted = p->last.sorted };
	if (intent.files.count == 0)
		return false;
	m = merge_begin(&p->last, &intent, p->a);
	seeds_look(p, &m);
	p->last = merge_arrived(&m, p->a);
	seed_sort(&p->last, p->a);
	return true;
}

/* ---- where they are ------------------------------------------------------ */

static struct plot
plot_at(const char *path, int records, const char *record, struct arena *a)
{
	const char *name = strrchr(path, '/') + 1;

	return (struct plot){ arena_strndup(a, path, (size_t)(name - path)),
			      name, .records = records, .record = record,
			      .a = a };
}

static const char *
data_of(const char *root, const char *volume, struct arena *a)
{
	return arena_printf(a, "%s/volumes/%s/_data", root, volume);
}

/* Returns the name that the record of a volume has, or will get. */
static const char *
record_in(int data, struct arena *a)
{
	DIR *all = fs_open_dir(data, ".");
	const char *ret = NULL;
	char end[RANDOM_LEN + 1];

	for (const struct dirent *it;
	     all != NULL && ret == NULL && (it = readdir(all)) != NULL;)
		if (str_starts(it->d_name, SEED_RECORD) &&
		    strlen(it->d_name) == strlen(SEED_RECORD) + RANDOM_LEN)
			ret = arena_strdup(a, it->d_name);
	if (all != NULL)
		closedir(all);
	random_hex(end, sizeof(end));
	return ret ?: arena_printf(a, SEED_RECORD "%s", end);
}

static struct plot
plot_in(const char *root, const char *volume, int data, struct arena *a)
{
	return plot_at(arena_printf(a, "%s%s", data_of(root, volume, a),
				    path_volume_kind(volume) == PATH_FILE
					    ? "/" PATH_VOLUME_FILE
					    : ""),
		       data, record_in(data, a), a);
}

static struct merge
compare(const struct plot *p, struct parcel *digests)
{
	struct merge m;

	seed_sort(digests, p->a);
	m = merge_begin(&p->last, digests, p->a);
	seeds_look(p, &m);
	merge_decide(&m, p->a);
	return m;
}

/* ---- questions ----------------------------------------------------------- */

/* A file without a kind is one that the client does not have. */
static struct bytes
look_at_list(const struct plot *p, const struct parcel *list)
{
	uint8_t *seen = arena_alloc(p->a, list->files.count);
	struct merge m = { 0 };

	for (uint32_t i = 0; i < list->files.count; i++) {
		const struct parcel_file *f = &list->files.v[i];

		*array_push(&m.items, p->a) = (struct merge_item){
			f->path, seed_find(&p->last, f->path),
			f->kind != 0 ? f : NULL, .is_asked = true
		};
	}
	seeds_look(p, &m);
	for (uint32_t i = 0; i < list->files.count; i++)
		seen[i] = m.items.v[i].seen;
	return (struct bytes){ seen, list->files.count };
}

static void
report_record(const struct plot *p, struct seed_answer *ret)
{
	struct parcel_file top = { .path = "" };
	const uint8_t seen =
		look_at_list(p, &(struct parcel){ .files = { &top, 1 } }).p[0];

	ret->has_files = (seen & (SEEN_EXISTS | SEEN_EMPTY)) == SEEN_EXISTS;
	if (p->last.files.count > 0)
		ret->record = pack(&p->last, p->a);
}

/* Detects a replaced folder, and files that came from another source. */
static void
report_conflict(const char *root, const char *source, const struct plot *p,
		struct parcel *digests, struct seed_answer *ret)
{
	struct merge m;

	if (source[0] == '/' && digests->files.count == 1 &&
	    digests->files.v[0].kind == PARCEL_FOLDER &&
	    folders_is_other(root, source, p->a)) {
		ret->conflict = "";
		return;
	}
	m = compare(p, digests);
	ret->conflict = m.conflicts.count > 0 ? m.conflicts.v[0] : NULL;
}

int
seeds_answer(const char *root, const struct seed_question *q, struct arena *a,
	     struct seed_answer *ret, struct err *e)
{
	const bool is_path = q->path[0] == '/';
	own_fd int dir = open(is_path ? folders_record(root, q->path, a)
				      : data_of(root, q->path, a),
			      O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct plot p = is_path ? plot_at(q->path, dir, RECORD, a)
				: plot_in(root, q->path, dir, a);
	struct parcel files;

	if ((q->files.len > 0 ? parcel_unpack_list(q->files, a, &files, e)
			      : parcel_unpack(q->digests, a, &files, e)) < 0)
		return -EINVAL;
	(void)load(&p);
	*ret = (struct seed_answer){ .merges = q->wants_record ||
					       q->files.len > 0,
				     .knows_origins = true };
	if (q->wants_record)
		report_record(&p, ret);
	else if (q->files.len > 0)
		ret->seen = look_at_list(&p, &files);
	else
		report_conflict(root, q->path, &p, &files, ret);
	return 0;
}

/* ---- merges -------------------------------------------------------------- */

static int
carry_out(const struct plot *p, const struct merge *m,
	  const struct seeds_job *j, struct err *e)
{
	struct applying w = { p, m, j, .seed = *j->seed };
	const struct parcel record = merge_record(m, p->a);
	const struct bytes was = pack(&p->last, p->a), is = pack(&record, p->a);
	int r;

	if (m->step_count == 0)
		return was.len == is.len && memcmp(was.p, is.p, is.len) == 0
			       ? 0
			       : write_record(p, p->record, &record, e);
	r = fs_mkdirs(p->above, 0755, e);
	if (r < 0)
		return r;
	seed_sort(&w.seed, p->a);
	r = seeds_stage(&w, e)
		    ?: write_record(p, SEED_INTENT, &record, e)
		    ?: seeds_apply(&w, e)
		    ?: rename_record(p, SEED_INTENT, p->record, e);
	seeds_unstage(&w);
	return r;
}

/* adopts: a volume may have got its data from a folder, which can be newer than
 * its first seed. That seed is then the base of later merges. */
static int
merge_once(struct plot *p, struct seeds_job *j, bool adopts, struct err *e)
{
	const char *service = str_or(j->service, "");
	struct parcel digests = seed_digests(j->seed, p->a);
	struct merge m;
	int r = load(p) ? write_record(p, p->record, &p->last, e) : 0;

	if (r < 0)
		return r;
	(void)unlinkat(p->records, SEED_INTENT,
		       0); /* settled, or there is none */
	if (seed_is_superseded(&digests, &p->last, service, p->a))
		return 0;
	m = compare(p, &digests);
	if (!j->is_one_off)
		seed_catch_up(&m.notes, service, p->a);
	if (m.conflicts.count == 0)
		return carry_out(p, &m, j, e);
	if (p->last.files.count == 0 && digests.notes.must_arrive) {
		if (!digests.notes.has_conflict)
			j->conflict = arena_strdup(j->a, m.conflicts.v[0]);
		return 0;
	}
	if (adopts && p->last.files.count == 0) {
		digests.notes = m.notes;
		return write_record(p, p->record, &digests, e);
	}
	if (digests.notes.serial != p->last.notes.serial ||
	    (digests.notes.serial > 0 && !digests.notes.has_conflict))
		j->conflict = arena_strdup(j->a, m.conflicts.v[0]);
	return 0;
}

static int
merge_into(struct plot *p, struct seeds_job *j, bool adopts, struct err *e)
{
	int r = -EEXIST;

	for (int i = 0; i < ATTEMPTS_MAX && r == -EEXIST; i++)
		r = merge_once(p, j, adopts, e);
	return r;
}

int
seeds_write(struct seeds_job *j, const char *path, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int records = folders_open_record(j->order->root, path, &a);
	struct plot p = plot_at(path, records, RECORD, &a);

	if (records < 0)
		return err_set(e, records, "cannot lock the record of %s: %s",
			       path, strerror(-records));
	if (!fs_exists(path) && unlinkat(records, RECORD, 0) == 0)
		(void)fsync(records); /* an interrupted copy must not use it */
	p.is_confined = allowed_is_limited(j->order->policy);
	return merge_into(&p, j, false, e);
}

/* ---- volumes that stand for paths ---------------------------------------- */

/* As for a bind mount, a missing folder is created. The mount reports a
 * failure. */
static void
make_part(const struct plot *p, const char *part, struct user_ids user)
{
	owned(seeds_walk_end) struct walk w = seeds_walk(p);

	for (const char *end = part; *end != '\0'; end += *end == '/') {
		const char *name;
		int dir;

		end += strcspn(end, "/");
		dir = seeds_walk_to(&w,
				    arena_printf(p->a, "%s/%.*s", p->name,
						 (int)(end - part), part),
				    &name);
		if (dir >= 0 && mkdirat(dir, name, 0755) == 0) {
			own_fd int fd = openat(dir, name,
					       O_RDONLY | O_DIRECTORY |
						       O_NOFOLLOW | O_CLOEXEC);

			if (fd >= 0 && fchown(fd, user.uid, user.gid) == 0)
				(void)fchmod(fd, 0755);
		}
	}
}

int
seeds_fill_volume(struct seeds_job *j, const struct mount *m, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *path = data_of(j->order->root, m->source, &a);
	own_fd int lock = volume_dir_lock(arena_printf(&a, "%s/..", path), e);
	own_fd int data = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct plot p = plot_at(path, data, NULL, &a);
	int r = 0;

	if (lock < 0)
		return lock;
	if (data < 0 ||
	    (j->user.uid != 0 && !m->read_only && fs_is_empty(data, ".") &&
	     fchown(data, j->user.uid, j->user.gid) < 0))
		return err_set(e, -errno, "cannot prepare volume %s: %s",
			       m->source, strerror(errno));
	if (j->seed->files.count > 0) {
		p = plot_in(j->order->root, m->source, data, &a);
		r = merge_into(&p, j, true, e);
	}
	if (r == 0 && path_volume_kind(m->source) == PATH_FOLDER)
		make_part(&p, str_or(m->volume->subpath, ""), j->user);
	return r;
}
