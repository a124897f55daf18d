/* save.c - one backup: stores it, reads a part back, and only then deletes
 * older ones. */
#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

/* restic keeps a snapshot even if it is missing files that could not be read. A
 * restore would treat that snapshot as the latest backup. */
static int
withdraw(struct restic *r, struct err *e)
{
	const char *id = arena_strdup(&r->arena, r->said.snapshot_id);
	const struct restic_call forget = { "removing the incomplete backup",
					    .args = { "forget", id } };
	struct err why = r->said.other, ignored;

	if (restic_run(r, &forget, &ignored) < 0)
		(void)err_wrap(&why, -EIO,
			       "the incomplete backup %.8s stays in the target",
			       id);
	return err_set(e, -EIO, "some files could not be read: %s", why.msg);
}

static bool
missed_only_deleted_files(const struct restic *r)
{
	return r->order.is_live && r->said.vanished > 0 &&
	       r->said.vanished == r->said.file_errors;
}

/* restic skips the files that the parent snapshot has. By default, it would
 * choose the parent by time. */
static const char *
parent_flag(struct restic *r)
{
	const struct backup_snapshot *s = catalog_latest(&r->catalog);

	if (s == NULL || r->order.options.repairs ||
	    r->order.kind != BACKUP_OF_VOLUME)
		return "--force";
	return arena_printf(&r->arena, "--parent=%s", s->id);
}

static int
store(struct restic *r, struct err *e)
{
	const char *tag =
		arena_printf(&r->arena, "--tag=%s",
			     catalog_backup_tags(&r->catalog, &r->arena));
	struct restic_call c = {
		"storing", .args = { "backup", "--json", "--cleanup-cache",
				     RESTIC_HOST, tag, parent_flag(r) }
	};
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
		return code < 0 && !missed_only_deleted_files(r)
			       ? withdraw(r, e)
			       : 0;
	return code < 0 ? code
			: err_set(e, -EPROTO,
				  "restic did not report a snapshot ID");
}

static void
note_stored(struct restic *r)
{
	char total[TIME_TEXT_MAX], added[TIME_TEXT_MAX];

	if (r->order.cluster != 0)
		r->facts.number = catalog_next_number(&r->catalog);
	r->facts.size_bytes = r->said.total_bytes;
	size_human(r->said.total_bytes, total);
	size_human(min_u64(r->said.added_bytes, r->said.total_bytes), added);
	restic_note(r, "saved backup %.8s (%s, of which %s is new)",
		    r->said.snapshot_id, total, added);
}

/*
 * The backup may have taken hours, so the claims are read again. Before restic
 * 0.19, "forget --prune" also deletes the data of a snapshot that it has failed
 * to delete, so these are two runs.
 */
static int
delete_old(struct restic *r, struct err *e)
{
	const struct restic_call c = {
		"deleting old backups",
		{ "forget", "--quiet" },
		.more = catalog_expired(&r->catalog, r->data_at,
					r->facts.size_bytes, &r->arena)
	};
	const struct restic_call prune = { c.doing,
					   .args = { "prune", "--quiet" } };

	if (c.more.count == 0)
		return 0;
	if (restic_confirm(r, e) < 0 || restic_run(r, &c, e) < 0 ||
	    restic_run(r, &prune, e) < 0)
		return err_wrap(e, -EIO,
				"it is stored, but older ones cannot be "
				"deleted (see --no-prune)");
	return 0;
}

/* Damage is no reason to leave new data without a backup. */
static int
probe(struct restic *r, struct err *e)
{
	if (!r->order.options.repairs && restic_check(r, e) < 0 &&
	    r->failure != RESTIC_DAMAGED)
		return -EIO;
	r->data_at = clock_wall_ns();
	restic_note(r, "the backup target is working");
	return 0;
}

int
restic_save(struct restic *r, struct err *e)
{
	const bool repairs = r->order.options.repairs;
	const int64_t began_at = clock_wall_ns();
	int code = restic_open(r, e);

	if (code == 0 && r->order.probes)
		return probe(r, e);
	if (code == 0 && repairs)
		code = restic_repair_data(r, e);
	if (code == 0)
		code = store(r, e);
	if (code < 0)
		return code;
	note_stored(r);
	if ((repairs && restic_repair_backups(r, e) < 0) ||
	    restic_check(r, e) < 0)
		return err_wrap(e, -EIO, "it cannot be read back");
	r->data_at = began_at;
	return repairs ? 0 : delete_old(r, e);
}
