/*
 * journal.c - takes copies from one state to the next.
 *
 * The file "next" is one inode with a name in each copy of the round. It is
 * empty until all journals are on the disk. So one write commits all copies. It
 * becomes the file "state" when the journals are applied.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/series.h"
#include "exec/copier/subpath.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "exec/os/subvolume.h"

#define NEXT "next"
#define LOCK "lock"
#define STATE_MAX 4096
#define LOCK_TRIES 500
#define LOCK_AGAIN_MS 10

struct name {
	char text[24];
};

static struct name
name_of(unsigned pass)
{
	struct name n;

	snprintf(n.text, sizeof(n.text), "journal.%u", pass);
	return n;
}

static int
failed(const char *verb, const char *name, struct err *e)
{
	return err_set(e, -errno, "cannot %s the copy's file %s: %s", verb,
		       name, strerror(errno));
}

static int
remove_synced(int dir, const char *name, struct err *e)
{
	if (unlinkat(dir, name, 0) < 0 ? errno != ENOENT : fsync(dir) < 0)
		return failed("remove", name, e);
	return 0;
}

/* ---- states: "TIME LABEL\n" ---------------------------------------------- */

struct mirror_state
journal_read_note(int dir, const char *name, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;
	uint64_t as_of;
	size_t len;

	if (fs_read_at(dir, name, STATE_MAX, &text, &ignored) < 0 ||
	    !str_ends(buf_cstr(&text), "\n"))
		return (struct mirror_state){ 0 };
	len = strcspn(text.p, " ");
	if (!str_to_u64(arena_strndup(a, text.p, len), &as_of) ||
	    as_of > INT64_MAX)
		return (struct mirror_state){ 0 };
	return (struct mirror_state){ (int64_t)as_of,
				      arena_strndup(a, text.p + len + 1,
						    text.len - len - 2) };
}

int
journal_write_note(int dir, const char *name, struct mirror_state s,
		   struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };

	buf_printf(&text, "%lld %s\n", (long long)s.as_of, s.label);
	return fs_write_synced_at(dir, name, text.p, text.len, e);
}

struct mirror_state
mirror_state_of(int dir, struct arena *a)
{
	const struct mirror_state next = journal_read_note(dir, NEXT, a);

	return next.as_of != 0 ? next : journal_read_note(dir, MIRROR_STATE, a);
}

/* The old file may have names in other copies. */
int
mirror_set_state(int dir, struct mirror_state state, struct err *e)
{
	return mirror_forget(dir, e)
		       ?: journal_write_note(dir, MIRROR_STATE, state, e);
}

int
mirror_forget(int dir, struct err *e)
{
	return remove_synced(dir, MIRROR_STATE, e)
		       ?: remove_synced(dir, MIRROR_DAMAGE, e);
}

/* A confined process must not keep a directory open, so this locks a file. */
int
mirror_lock(int dir, struct err *e)
{
	own_fd int fd = subpath_open_name(dir, LOCK, O_RDONLY | O_CREAT);

	if (fd < 0)
		return failed("open", LOCK, e);
	for (int i = 0; i < LOCK_TRIES; i++) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			return fs_take(&fd);
		(void)poll(NULL, 0, LOCK_AGAIN_MS);
	}
	return err_set(e, -EBUSY, "another process still writes to the copy");
}

/* ---- a round ------------------------------------------------------------- */

static int
make_data(int dir, struct err *e)
{
	errno = -subvolume_mkdir(dir, MIRROR_DATA, 0700);
	return errno != 0 ? failed("create", MIRROR_DATA, e) : 0;
}

int
mirror_prepare(const struct mirror_receiver *config, struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && !config->only_looks && i < config->count;
	     i++) {
		const int dir = config->dirs[i];
		own_fd int next =
			i == 0 ? subpath_open_name(dir, NEXT,
						   O_WRONLY | O_CREAT | O_EXCL)
			       : -1;

		if (i == 0 ? next < 0
			   : linkat(config->dirs[0], NEXT, dir, NEXT, 0) < 0)
			return failed("create", NEXT, e);
		if (fs_remove_at(dir, SERIES_HANDED, NULL) < 0)
			return failed("remove", SERIES_HANDED, e);
		if (faccessat(dir, MIRROR_DATA, F_OK, 0) < 0)
			r = mirror_forget(dir, e) ?: make_data(dir, e);
	}
	return r;
}

int
journal_create(int dir, unsigned pass, struct err *e)
{
	const struct name n = name_of(pass);
	int fd = subpath_open_name(dir, n.text, O_WRONLY | O_CREAT | O_EXCL);

	return fd < 0 ? failed("create", n.text, e) : fd;
}

/* The copy has no state meanwhile. */
static int
take_handed(int dir, struct err *e)
{
	if (faccessat(dir, SERIES_HANDED, F_OK, 0) < 0)
		return errno == ENOENT ? 0 : failed("find", SERIES_HANDED, e);
	errno = -fs_remove_at(dir, MIRROR_DATA, NULL);
	if (errno != 0 || renameat(dir, SERIES_HANDED, dir, MIRROR_DATA) < 0)
		return failed("replace", MIRROR_DATA, e);
	return 0;
}

int
journal_commit(const struct mirror_receiver *config, int64_t as_of,
	       struct err *e)
{
	const struct mirror_state next = { as_of, config->label };

	for (size_t i = 0; i < config->count; i++) {
		if (config->in_place && take_handed(config->dirs[i], e) < 0)
			return -EIO;
		if (fsync(config->dirs[i]) < 0)
			return failed("sync", NEXT, e);
	}
	return journal_write_note(config->dirs[0], NEXT, next, e);
}

static int
next_record(void *wire, struct copier_record *ret, struct err *e)
{
	return wire_next(wire, ret, e);
}

static int
apply(int dir, unsigned pass, struct err *e)
{
	const struct name n = name_of(pass);
	const char *name = n.text;
	own_fd int fd = subpath_open_name(dir, name, O_RDONLY);
	const struct copier_stream file = wire_file(&fd);
	struct wire *w;
	int r;

	if (fd < 0)
		return fd == -ENOENT ? 0 : failed("open", name, e);
	w = wire_new(&file, "journal");
	r = patch_apply(dir, pass, next_record, w, e);
	wire_free(w);
	return r ?: remove_synced(dir, name, e);
}

/* The next commit syncs the directory. */
static int
remove_moved(int dir, struct err *e)
{
	errno = -fs_remove_at(dir, MIRROR_MOVED, NULL);
	return errno != 0 ? failed("remove", MIRROR_MOVED, e) : 0;
}

static int
undo(int dir, struct err *e)
{
	int r = remove_synced(dir, NEXT, e);

	for (unsigned i = 0; r == 0 && i < MIRROR_PASSES_MAX; i++)
		r = remove_synced(dir, name_of(i).text, e);
	return r ?: remove_moved(dir, e);
}

static bool
is_committed(int dir)
{
	owned(arena_fini) struct arena a = { 0 };

	return journal_read_note(dir, NEXT, &a).as_of != 0;
}

/* A full disk is recoverable. After other failures the copy has no state, and
 * the next round compares all of it. */
int
journal_settle(int dir, struct err *e)
{
	struct err ignored;
	int r = 0;

	if (!is_committed(dir))
		return undo(dir, e);
	for (unsigned i = 0; r == 0 && i < MIRROR_PASSES_MAX; i++)
		r = apply(dir, i, e);
	r = r ?: remove_moved(dir, e);
	if (r < 0 && !fs_is_full(r) && mirror_forget(dir, &ignored) == 0)
		(void)undo(dir, &ignored);
	if (r == 0 &&
	    (renameat(dir, NEXT, dir, MIRROR_STATE) < 0 || fsync(dir) < 0))
		r = failed("rename", NEXT, e);
	return r;
}

/* The process before may have been killed before it synced, even its commit. */
static int
settle_confined(void *ctx, struct err *e)
{
	const int dir = *(const int *)ctx;
	int r = syncfs(dir) < 0 ? failed("sync", NEXT, e)
				: confine_close_dirs(dir, e);

	if (r == 0)
		r = confine_volume_receiver(dir, e);
	return r < 0 ? r : journal_settle(dir, e);
}

int
mirror_settle(int dir, struct err *e)
{
	if (!is_committed(dir))
		return undo(dir, e);
	return spawn_call(settle_confined, &dir, e) < 0
		       ? err_wrap(e, -EIO, "cannot complete the last sync")
		       : 0;
}
