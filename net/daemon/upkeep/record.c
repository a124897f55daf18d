/* record.c - see record.h. */
#include "net/daemon/upkeep/record.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/codec/fields.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

/* clang-format off */
#define THIS struct upkeep_record
LOCAL_TYPE(upkeep_record, "UpkeepRecord",
	STRUCT(report, "Report", 1, 0, upkeep_report),
	STRING(installed, "Installed", 2, 0),
	STRING(candidate, "Candidate", 3, 0),
	BOOL(is_packaged, "Packaged", 4, 0),
	STRING(old_of, "OldOf", 5, 0),
	U64(trial, "Trial", 6, 0),
	U64(trial_count, "TrialCount", 7, 0),
	STRINGS(images, "Images", 8, 0));
#undef THIS
/* clang-format on */

static const char *
path_of(const char *dir, int kind, struct arena *a)
{
	return arena_printf(a, "%s/%s", dir,
			    enum_name(&rollout_kind_names, kind));
}

static const char *
guard_mark(const char *dir, struct arena *a)
{
	return arena_printf(a, "%s/guarded", dir);
}

static void
clear_guard(struct upkeep_record *r)
{
	r->trial = 0;
	r->report.is_guarded = false;
}

void
upkeep_record_load(const char *dir, int kind, struct arena *a,
		   struct upkeep_record *ret)
{
	owned(buf_fini) struct buf data = { 0 };
	/* Check the mark before reading the record, because a guard saves the
	 * record first and then removes its mark. */
	const bool has_guard = fs_exists(guard_mark(dir, a));
	struct err e;

	if (fs_read(path_of(dir, kind, a), FS_FILE_MAX, &data, &e) < 0 ||
	    model_unpack(&upkeep_record_type, data.p, data.len, a, ret, &e) < 0)
		*ret = (struct upkeep_record){ 0 };
	ret->report.kind = kind;
	if (!has_guard)
		clear_guard(ret);
}

int
upkeep_record_save(const char *dir, const struct upkeep_record *r,
		   struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf data = { 0 };

	model_pack(&upkeep_record_type, r, &data);
	return upkeep_write(path_of(dir, r->report.kind, &a), &data, 0600, e);
}

int
upkeep_record_guard(const char *dir, struct upkeep_record *r, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	r->trial = random_u64() | 1;
	return fs_write_synced_at(AT_FDCWD, guard_mark(dir, &a), "", 0, e);
}

void
upkeep_record_dismiss(const char *dir, struct upkeep_record *r)
{
	owned(arena_fini) struct arena a = { 0 };

	(void)unlink(guard_mark(dir, &a)); /* there may be no guard */
	clear_guard(r);
}

int
upkeep_lock(const char *dir, struct err *e)
{
	own_fd int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || flock(fd, LOCK_EX) < 0)
		return err_set(e, -errno, "cannot lock %s: %s", dir,
			       strerror(errno));
	return fs_take(&fd);
}

int
upkeep_rename(const char *from, const char *to, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	if (rename(from, to) < 0)
		return err_set(e, -errno, "cannot replace %s: %s", to,
			       strerror(errno));
	return fs_sync_dir(dirname(arena_strdup(&a, to)), e);
}

int
upkeep_write(const char *path, const struct buf *data, unsigned mode,
	     struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *temp = arena_printf(&a, "%s.new", path);
	int r = fs_write_synced_at(AT_FDCWD, temp, data->p, data->len, e);

	if (r == 0 && chmod(temp, mode) < 0)
		r = err_set(e, -errno, "cannot set the mode of %s: %s", temp,
			    strerror(errno));
	if (r == 0)
		r = upkeep_rename(temp, path, e);
	if (r < 0)
		(void)unlink(temp); /* it may not exist */
	return r;
}

/* RUN need not be a tmpfs, and a container keeps its host's boot ID. */
const char *
upkeep_boot_mark(const char *run, struct arena *a)
{
	owned(buf_fini) struct buf id = { 0 };
	struct err ignored;

	(void)fs_read("/proc/sys/kernel/random/boot_id", 64, &id, &ignored);
	return arena_printf(a, "%s/rebooting-%.36s", run, buf_cstr(&id));
}
