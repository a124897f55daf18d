/* volumes_dir.c - see volumes_dir.h. */
#include "exec/mount/volumes_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/fs.h"
#include "exec/os/clock.h"
#include "core/base/id.h"
#include "exec/os/random.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/subvolume.h"

int
volume_dir_lock(const char *dir, struct err *e)
{
	own_fd int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		return err_set(e, -errno, "cannot lock %s: %s", dir,
			       strerror(errno));
	return fs_take(&lock);
}

/* Without its options, a mount would be mistaken for an empty local volume
 * after a power cut. Without its labels, a volume would lose its protection. */
static int
write_synced(const char *dir, const struct buf *text, struct err *e)
{
	static const char draft[] = VOLUME_DESCRIPTION ".new";
	own_fd int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = fd < 0 ? 0
		       : fs_write_synced_at(fd, draft, text->p, text->len, e);

	if (r == 0 &&
	    (fd < 0 || renameat(fd, draft, fd, VOLUME_DESCRIPTION) < 0 ||
	     fsync(fd) < 0))
		r = err_set(e, -errno, "cannot write to %s: %s", dir,
			    strerror(errno));
	return r;
}

int
volume_dir_describe(const char *dir, const struct volume *v, struct err *e)
{
	char path[PATH_MAX], when[TIME_TEXT_MAX];
	struct volume facts = *v;
	struct buf out = { 0 };
	int r = fs_path(path, sizeof(path), e, "%s/" VOLUME_DESCRIPTION, dir);

	/* volumes without name and options need none */
	if (str_empty(v->name) && v->options.count == 0)
		return 0;
	if (r < 0 || fs_exists(path))
		return r;
	time_format(clock_wall_ns() / NS_PER_S * NS_PER_S, when);
	facts.created_at = str_or(v->created_at, when);
	facts.driver = "local";
	model_json_write(&volume_type, &facts, &out);
	if (out.len > VOLUME_DESCRIPTION_MAX)
		r = err_set(e, -E2BIG,
			    "the labels and options are longer than %d bytes",
			    VOLUME_DESCRIPTION_MAX);
	else
		r = write_synced(dir, &out, e);
	buf_fini(&out);
	return r;
}

int
volume_dir_make_data(const char *dir, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *data = arena_printf(&a, "%s/_data", dir);
	const int r = fs_mkdirs(dir, 0755, e);

	if (r < 0 || subvolume_mkdir(AT_FDCWD, data, 0755) == 0)
		return r;
	return fs_mkdirs(data, 0755, e);
}

/* Only the plain volumes with a name are ever copied. */
static int
fill_new(const char *dir, const struct volume *v, const char *mark,
	 struct arena *a, struct err *e)
{
	int r = v == NULL || (mark != NULL && v->options.count == 0)
			? volume_dir_make_data(dir, e)
			: fs_mkdirs(arena_printf(a, "%s/_data", dir), 0755, e);

	if (r == 0 && mark != NULL)
		r = fs_write(arena_printf(a, "%s/%s", dir, mark), "", 0, 0600,
			     e);
	return r == 0 && v != NULL ? volume_dir_describe(dir, v, e) : r;
}

/* A volume that ends with its task does not wait for the disk. */
int
volume_dir_create(const char *dir, const struct volume *v, const char *mark,
		  struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *all =
		arena_strndup(&a, dir, (size_t)(strrchr(dir, '/') - dir));
	const char *draft = arena_printf(&a, "%s/" VOLUME_DIR_NEW "%016llx",
					 all, (unsigned long long)random_u64());
	const bool syncs = mark != NULL || v == NULL || v->options.count > 0;
	int r = fill_new(draft, v, mark, &a, e);
	struct err ignored;

	if (r == 0 && v == NULL)
		r = fs_sync_dir(draft, e);
	if (r == 0 && rename(draft, dir) < 0)
		r = err_set(e, errno == ENOTEMPTY ? -EEXIST : -errno,
			    "cannot create %s: %s", dir, strerror(errno));
	if (r < 0)
		(void)fs_remove_tree(draft, &ignored);
	return r == 0 && syncs ? fs_sync_dir(all, e) : r;
}

int
volume_dir_make(const char *dir, const struct volume *v, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	uint64_t seed = random_u64();
	char id[ID_LEN + 1];
	int r;

	if (fs_exists(dir))
		return 0;
	id_make(&seed, id);
	r = volume_dir_create(
		dir, v, str_empty(v->name) ? NULL : copies_mark(id, 1, &a), e);
	return r == -EEXIST ? 0 : r;
}

struct volume
volume_dir_read(const char *dir, const char *name, struct arena *a)
{
	struct volume v = { 0 };
	struct buf text = { 0 };
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/" VOLUME_DESCRIPTION, dir) <
		    0 ||
	    fs_read(path, VOLUME_DESCRIPTION_MAX, &text, &e) < 0 ||
	    model_json_read(&volume_type, text.p, text.len, a, &v, &e) < 0)
		v = (struct volume){ 0 };
	buf_fini(&text);
	v.name = arena_strdup(a, str_or(name, str_or(v.name, "")));
	v.driver = "local";
	return v;
}
