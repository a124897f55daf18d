/*
 * restic.c - the steps of "swarm backup-job" (net/restic), on a model of
 * restic. The decisions are the real ones of core/protocol/backup/catalog.h.
 * The target may fail between any two steps.
 */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/backup/catalog.h"
#include "test/sim/backup/backup.h"

#define VOLUME_BYTES                                                           \
	(2 * (uint64_t)BACKUP_PART_BYTES) /* unless it is empty                \
					   */

struct restic {
	struct program *p;
	struct world *w;
	const struct backup_order *o;
	struct repository *subject; /* or NULL */
	struct catalog catalog;
	struct backup_facts facts;
	int64_t data_at;
	struct err e;
};

static int
fail_if(struct restic *r, const char *why)
{
	return why != NULL ? err_set(&r->e, -EIO, "%s", why) : 0;
}

static int
reach(struct restic *r)
{
	if (r->w->us < r->p->target->away_until_us || chance(r->w, 80))
		return fail_if(r, "the target does not answer");
	return 0;
}

/* ---- repositories -------------------------------------------------------- */

static struct backup_snapshots
list(struct world *w, const struct repository *from)
{
	struct backup_snapshots all = { 0 };

	for (uint32_t i = 0; from != NULL && i < from->snapshots.count; i++) {
		const struct stored_backup *s = from->snapshots.v[i];

		if (!s->is_deleted)
			*array_push(&all, backup_arena(w)) =
				(struct backup_snapshot){ s->id, s->time,
							  .tags = s->tags };
	}
	catalog_sort(&all);
	return all;
}

static struct stored_backup *
find(const struct repository *in, const char *id)
{
	for (uint32_t i = 0; i < in->snapshots.count; i++)
		if (str_eq(in->snapshots.v[i]->id, id))
			return in->snapshots.v[i];
	unreachable();
}

static struct repository *
create(struct restic *r, const char *name)
{
	return target_repository(r->p->target, name)
		       ?: target_create(r->w, r->p->target, name);
}

static struct stored_backup *
store(struct restic *r, struct repository *in, const char *tags)
{
	struct stored_backup *s = target_store(r->p->host, in);
	struct arena *a = backup_arena(r->w);

	world_trace(r->w, "target: %s gets %.8s: %s", in->name, s->id, tags);
	s->cluster = r->p->cluster;
	s->is_trial = r->w->original != NULL;
	for (; *tags != '\0'; tags += *tags == ',') {
		*array_add(&s->tags, a) =
			arena_strndup(a, tags, strcspn(tags, ","));
		tags += strcspn(tags, ",");
	}
	return s;
}

/* ---- claims, as target.c there ------------------------------------------- */

static void
read_claims(struct restic *r)
{
	r->catalog.claims =
		list(r->w, target_repository(r->p->target, BACKUP_OWNER));
}

static void
add_claim(struct restic *r)
{
	(void)store(r, create(r, BACKUP_OWNER),
		    catalog_claim_tags(&r->catalog, backup_arena(r->w)));
	read_claims(r);
}

static int
settle(struct restic *r)
{
	const enum catalog_right right = catalog_right(&r->catalog, &r->e);

	if (right == CATALOG_OWNED)
		r->facts.claim = catalog_last_claim(&r->catalog);
	if (right == CATALOG_TO_OBJECT)
		add_claim(r);
	r->facts.is_taken = right >= CATALOG_TO_OBJECT;
	return r->facts.is_taken ? -EBUSY : 0;
}

static int
open_subject(struct restic *r, const char *name)
{
	const enum catalog_right right = catalog_right(&r->catalog, &r->e);

	if (settle(r) < 0)
		return -EBUSY;
	if (r->o->may_create &&
	    (r->o->kind == BACKUP_OF_STATE || right != CATALOG_UNKNOWN))
		r->subject = create(r, name);
	if (r->subject == NULL)
		return right == CATALOG_UNKNOWN
			       ? -ENOENT
			       : fail_if(r, "there is no repository");
	if (catalog_check(&r->catalog, &r->e) < 0 || reach(r) < 0)
		return -ESTALE;
	if (right == CATALOG_TO_CLAIM)
		add_claim(r);
	return settle(r);
}

/* ---- a backup ------------------------------------------------------------ */

/* A snapshot's data lies in one of the parts. A sample misses the damage. */
static int
read_back(struct restic *r)
{
	r->facts.part = r->o->part;
	r->facts.parts = r->o->parts;
	for (uint32_t i = 0; r->o->parts > 0 && i < r->subject->snapshots.count;
	     i++) {
		const struct stored_backup *s = r->subject->snapshots.v[i];

		r->facts.is_damaged |=
			s->is_damaged && !s->is_deleted && !s->is_repaired &&
			s->serial % r->o->parts + 1 == r->o->part;
	}
	return fail_if(r, r->facts.is_damaged ? "it is damaged" : NULL);
}

static void
repair(struct restic *r)
{
	for (uint32_t i = 0; i < r->subject->snapshots.count; i++) {
		struct stored_backup *s = r->subject->snapshots.v[i];

		if (s->is_damaged && !s->is_repaired)
			*array_add(&s->tags, backup_arena(r->w)) = "repaired";
		s->is_repaired = s->is_damaged;
	}
}

static int
delete_old(struct restic *r)
{
	const struct strings ids =
		catalog_expired(&r->catalog, r->data_at, r->facts.size_bytes,
				backup_arena(r->w));

	for (uint32_t i = 0; i < ids.count; i++) {
		struct stored_backup *s = find(r->subject, ids.v[i]);

		if (reach(r) < 0)
			return -EIO;
		backup_check_forget(r->p, r->subject, s);
		s->is_deleted = true;
	}
	return 0;
}

static int
probe(struct restic *r)
{
	if (!r->o->options.repairs)
		(void)read_back(r); /* damage is only reported */
	r->data_at = r->p->began_at;
	return 0;
}

static int
save(struct restic *r)
{
	struct program *p = r->p;
	struct files files = { 0 };

	if (fail_if(r, program_read(p, &files)) < 0)
		return -EIO;
	backup_check_write(p);
	p->snapshot =
		store(r, r->subject,
		      catalog_backup_tags(&r->catalog, backup_arena(r->w)));
	p->snapshot->files = files;
	p->snapshot->state = p->state;
	if (r->o->cluster != 0)
		r->facts.number = catalog_next_number(&r->catalog);
	r->facts.size_bytes = files.lineage != 0 ? VOLUME_BYTES : p->state.len;
	if (r->o->options.repairs)
		repair(r);
	if (reach(r) < 0 || read_back(r) < 0)
		return -EIO;
	r->data_at = p->began_at;
	return r->o->options.repairs ? 0 : delete_old(r);
}

/* ---- a restore ----------------------------------------------------------- */

static int
restore(struct restic *r)
{
	const struct backup_snapshot *chosen =
		catalog_choose(&r->catalog, &r->e);
	struct stored_backup *s =
		chosen != NULL ? find(r->subject, chosen->id) : NULL;

	if (s == NULL)
		return -ENOENT;
	r->facts.is_damaged = s->is_damaged && !s->is_repaired;
	if (r->facts.is_damaged && !r->o->options.salvages)
		return fail_if(r, "the backup is damaged");
	if (fail_if(r, program_write(r->p, s)) < 0)
		return -EIO;
	r->facts.is_partial = r->facts.is_damaged || catalog_is_partial(chosen);
	r->p->snapshot = s;
	r->data_at = s->time;
	return 0;
}

const struct stored_backup *
restic_fetch_state(struct world *w)
{
	const struct target *t = target_named(w, w->backups->where);
	const struct repository *states = target_repository(t, "state");
	const struct catalog c = { &(struct backup_order){
					   BACKUP_RESTORE,
					   .kind = BACKUP_OF_STATE },
				   list(w, target_repository(t, BACKUP_OWNER)),
				   .backups = list(w, states) };
	struct err ignored;
	const struct backup_snapshot *s = catalog_choose(&c, &ignored);

	return s != NULL ? find(states, s->id) : NULL;
}

/* ---- any order ----------------------------------------------------------- */

static int
carry_out(struct restic *r)
{
	const char *name = strrchr(r->o->repository, '/') + 1;

	if (reach(r) < 0)
		return -EIO;
	r->subject = target_repository(r->p->target, name);
	r->catalog.backups = list(r->w, r->subject);
	read_claims(r);
	if (r->o->verb == BACKUP_SAVE && open_subject(r, name) < 0)
		return -EIO;
	if (r->subject == NULL)
		return fail_if(r, "there is no repository");
	if (r->o->verb == BACKUP_SAVE)
		return r->o->probes ? probe(r) : save(r);
	if (r->o->verb == BACKUP_RESTORE)
		return restore(r);
	r->facts.lineage = catalog_lineage(&r->catalog);
	r->data_at = r->p->began_at;
	return 0;
}

const char *
restic_play(struct program *p)
{
	struct restic r = { p, p->host->w, &p->order,
			    .catalog.order = &p->order };
	owned(buf_fini) struct buf facts = { 0 };
	const int code = carry_out(&r);
	char when[TIME_TEXT_MAX];

	model_json_write(&backup_facts_type, &r.facts, &facts);
	program_say(p, BACKUP_SAYS_FACTS "%s", buf_cstr(&facts));
	time_format(r.data_at, when);
	if (r.data_at != 0)
		program_say(p, BACKUP_SAYS_DONE "%s backup %.8s", when,
			    p->snapshot != NULL ? p->snapshot->id : "-");
	return code < 0 ? arena_strdup(backup_arena(r.w), r.e.msg) : NULL;
}
