/* target.c - reads the catalog, and claims the target. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/os/fs.h"
#include "net/restic/run.h"

#define CLAIM_PATH "/tmp/claim"
#define CLAIM_TEXT "The tags say which cluster writes to this target.\n"

/* Without a lock, this works on a target that is full or read-only. */
static int
read_list(struct restic *r, enum restic_place place,
	  struct backup_snapshots *ret, struct err *e)
{
	const struct restic_call c = { "listing the backups",
				       { "snapshots", "--json", "--no-lock",
					 RESTIC_HOST },
				       .place = place };
	int code = restic_run(r, &c, e);

	if (code < 0)
		return code;
	if (!r->said.has_list)
		return err_set(
			e, -EPROTO,
			"restic's list of snapshots is invalid, or too long");
	*ret = (struct backup_snapshots){ 0 };
	for (uint32_t i = 0; i < r->said.snapshots.count; i++) {
		const struct backup_snapshot *s = &r->said.snapshots.v[i];

		*array_push(ret, &r->arena) = (struct backup_snapshot){
			arena_strdup(&r->arena, s->id), s->time,
			strings_copy(&s->tags, &r->arena),
			arena_strdup(&r->arena, s->original)
		};
	}
	return 0;
}

int
restic_read_backups(struct restic *r, struct err *e)
{
	int code = read_list(r, RESTIC_SUBJECT, &r->catalog.backups, e);

	r->catalog.has_unreadable = r->said.skips_snapshot;
	return code;
}

int
restic_read_claims(struct restic *r, struct err *e)
{
	int code;

	if (str_empty(r->order.owner))
		return 0;
	code = read_list(r, RESTIC_OWNER, &r->catalog.claims, e);
	if (r->failure == RESTIC_DAMAGED ||
	    (code == 0 && r->said.skips_snapshot))
		return err_set(e, -EIO,
			       "the target's repository \"" BACKUP_OWNER
			       "\" is damaged: delete it, and run \"swarm "
			       "backup target set\" again");
	return r->failure == RESTIC_MISSING ? 0 : code;
}

static int
create(struct restic *r, enum restic_place place, struct err *e)
{
	const struct restic_call init = { "opening the repository",
					  { "init" },
					  .place = place };
	int code = restic_run(r, &init, e);

	return r->failure == RESTIC_EXISTS ? 0 : code;
}

/* If two clusters claim the target concurrently, the next listing shows the
 * winner. */
static int
add_claim(struct restic *r, struct err *e)
{
	const struct restic_call c = {
		"claiming the target",
		{ "backup", "--quiet", RESTIC_HOST, "--tag",
		  catalog_claim_tags(&r->catalog, &r->arena), CLAIM_PATH },
		.place = RESTIC_OWNER
	};
	int code = fs_write(CLAIM_PATH, CLAIM_TEXT, sizeof(CLAIM_TEXT) - 1,
			    0600, e);

	if (code == 0 && r->catalog.claims.count == 0)
		code = create(r, RESTIC_OWNER, e);
	if (code == 0)
		code = restic_run(r, &c, e);
	return code < 0 ? code : restic_read_claims(r, e);
}

/* Notes the facts, and fails if the target is another cluster's. */
static int
settle(struct restic *r, struct err *e)
{
	const enum catalog_right right = catalog_right(&r->catalog, e);
	struct err ignored;

	if (right == CATALOG_OWNED)
		r->facts.claim = catalog_last_claim(&r->catalog);
	if (right == CATALOG_TO_OBJECT)
		(void)add_claim(r, &ignored); /* or else the next job does */
	r->facts.is_taken = right >= CATALOG_TO_OBJECT;
	return r->facts.is_taken ? -EBUSY : 0;
}

int
restic_confirm(struct restic *r, struct err *e)
{
	int code = restic_read_claims(r, e);

	return code < 0 ? code : settle(r, e);
}

static int
open_subject(struct restic *r, struct err *e)
{
	struct err why;
	const bool is_unknown =
		catalog_right(&r->catalog, &why) == CATALOG_UNKNOWN;
	int code = 0;

	if (r->order.may_create && r->order.kind != BACKUP_OF_STATE &&
	    !is_unknown)
		code = create(r, RESTIC_SUBJECT, e);
	if (code == 0)
		code = restic_read_backups(r, e);
	if (is_unknown && r->failure == RESTIC_MISSING)
		*e = why;
	return code < 0 ? code : catalog_check(&r->catalog, e);
}

/* The first "restic init" also creates the bucket, so it precedes any list. */
int
restic_open(struct restic *r, struct err *e)
{
	int code = 0;

	if (r->order.may_create && r->order.kind == BACKUP_OF_STATE)
		code = create(r, RESTIC_SUBJECT, e);
	if (code == 0)
		code = restic_confirm(r, e);
	if (code == 0)
		code = open_subject(r, e);
	if (code < 0 || catalog_right(&r->catalog, e) != CATALOG_TO_CLAIM)
		return code;
	code = add_claim(r, e);
	return code < 0 ? code : settle(r, e);
}
