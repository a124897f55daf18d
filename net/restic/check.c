/* check.c - reads a repository back, and repairs it by the steps of restic's
 * guide to troubleshooting. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/restic/run.h"

#define SAMPLE "16M"
#define REPAIR_SINCE 17

/* The node's cache would hide damaged trees and indexes, so it is not used. The
 * lock of a probe shows that the target can be written to. */
int
restic_check(struct restic *r, struct err *e)
{
	const struct backup_order *o = &r->order;
	const uint64_t n = o->part == 0 && o->parts != 0
				   ? r->facts.number % o->parts + 1
				   : o->part;
	const char *part =
		o->parts == 0 ? SAMPLE
			      : arena_printf(&r->arena, "%u/%u", (unsigned)n,
					     (unsigned)o->parts);
	const struct restic_call c = { "reading a sample back",
				       .args = { "check",
						 o->probes ? NULL : "--no-lock",
						 "--read-data-subset", part } };
	int code = restic_run(r, &c, e);

	if (code == 0 || r->failure == RESTIC_DAMAGED) {
		r->facts.part = n;
		r->facts.parts = o->parts;
		r->facts.is_damaged = code < 0;
	}
	return code;
}

int
restic_repair_data(struct restic *r, struct err *e)
{
	const struct restic_call index = { "repairing the index",
					   .args = { "repair", "index",
						     "--no-cache" } };
	struct restic_call packs = { "removing damaged data",
				     .args = { "repair", "packs" } };
	int code;

	if (r->version < REPAIR_SINCE)
		return err_set(
			e, -ENOTSUP,
			"a repair needs restic 0.%d or later: choose another "
			"image with \"swarm update --backup-image\"",
			REPAIR_SINCE);
	code = restic_run(r, &index, e);
	if (code < 0)
		return code;
	code = restic_check(r, e);
	if (r->failure != RESTIC_DAMAGED)
		return code;
	packs.more = strings_copy(&r->said.bad_packs, &r->arena);
	return packs.more.count > 0 ? restic_run(r, &packs, e) : 0;
}

static bool
is_replaced(const struct backup_snapshots *all, const char *id)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].original, id) &&
		    catalog_is_partial(&all->v[i]))
			return true;
	return false;
}

/* With --forget, restic would not tag the backups that have lost data. */
int
restic_repair_backups(struct restic *r, struct err *e)
{
	const struct restic_call repair = { "repairing older backups",
					    .args = { "repair", "snapshots" } };
	struct restic_call forget = { repair.doing, .args = { "forget" } };
	const struct backup_snapshots *all = &r->catalog.backups;

	if (restic_run(r, &repair, e) < 0 || restic_read_backups(r, e) < 0)
		return -EIO;
	for (uint32_t i = 0; i < all->count; i++)
		if (is_replaced(all, all->v[i].id))
			*array_push(&forget.more, &r->arena) = all->v[i].id;
	if (forget.more.count == 0)
		return 0;
	restic_note(r, "older backups that have lost data: %u",
		    forget.more.count);
	return restic_run(r, &forget, e);
}
