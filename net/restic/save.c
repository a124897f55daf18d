/* save.c - one backup: stores it, reads a sample back, and only then deletes
 * older ones. */
#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define SAMPLE "--read-data-subset=16M"

static int
create(struct restic *r, struct err *e)
{
	const struct restic_call init = { "opening the repository",
					  .args = { "init" } };
	int code = r->order.may_create ? restic_run(r, &init, e) : 0;

	return r->failure == RESTIC_EXISTS ? 0 : code;
}

/* restic keeps a snapshot that lacks the files that it could not read. A
 * restore would take that for the latest. */
static int
withdraw(struct restic *r, struct err *e)
{
	const char *id = arena_strdup(&r->arena, r->said.snapshot_id);
	const struct restic_call forget = { "withdrawing the backup",
					    .args = { "forget", id } };
	struct err why = r->said.other, ignored;

	if (restic_run(r, &forget, &ignored) < 0)
		(void)err_wrap(&why, -EIO,
			       "the incomplete backup %.8s stays in the target",
			       id);
	return err_set(e, -EIO, "some files could not be read: %s", why.msg);
}

static bool
lacks_only_deleted_files(const struct restic *r)
{
	return r->order.is_live && r->said.vanished > 0 &&
	       r->said.vanished == r->said.file_errors;
}

static int
store(struct restic *r, struct err *e)
{
	const char *tag = arena_printf(&r->arena, "--tag=%s", r->order.tag);
	struct restic_call c = { "storing", .args = { "backup", "--json",
						      "--cleanup-cache",
						      RESTIC_HOST, tag } };
	own_fd int fd = -1;
	int code;

	if (r->order.kind == BACKUP_OF_VOLUME) {
		*array_push(&c.more, &r->arena) = BACKUP_DATA;
	} else {
		c.in_fd = fd = restic_file_new(e);
		code = fd < 0 ? fd : restic_file_get(r, fd, e);
		if (code < 0)
			return code;
		*array_push(&c.more, &r->arena) = "--stdin";
		*array_push(&c.more, &r->arena) = "--stdin-filename";
		*array_push(&c.more, &r->arena) = restic_file_name(r);
	}
	code = restic_run(r, &c, e);
	if (!str_empty(r->said.snapshot_id))
		return code < 0 && !lacks_only_deleted_files(r) ? withdraw(r, e)
								: 0;
	return code < 0 ? code
			: err_set(e, -EPROTO, "restic has named no snapshot");
}

static const char *
summary(struct restic *r)
{
	char total[TIME_TEXT_MAX], added[TIME_TEXT_MAX];

	size_human(r->said.total_bytes, total);
	size_human(min_u64(r->said.added_bytes, r->said.total_bytes), added);
	return arena_printf(&r->arena, "backup %.8s has %s, of which %s is new",
			    r->said.snapshot_id, total, added);
}

int
restic_save(struct restic *r, struct err *e)
{
	const struct restic_call check = { "reading a sample back",
					   .args = { "check", "--no-lock",
						     "--with-cache", SAMPLE } };
	const struct restic_call forget = { "deleting old backups",
					    { "forget", "--quiet", "--prune",
					      RESTIC_HOST },
					    .more = r->order.forget };
	int64_t began_at = clock_wall_ns();
	int code = create(r, e);
	const char *text;

	if (code == 0)
		code = store(r, e);
	if (code < 0)
		return code;
	text = summary(r);
	if (restic_run(r, &check, e) < 0)
		return err_wrap(e, -EIO, "it cannot be read back");
	if (forget.more.count > 0 && restic_run(r, &forget, e) < 0)
		code = err_wrap(e, -EIO,
				"it is stored, but older ones cannot be "
				"deleted (see --no-prune)");
	restic_say_done(began_at, text);
	return code;
}
