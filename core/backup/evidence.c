/* evidence.c - what the cluster knows about its backup target. It is sent with
 * each order, and is updated from the facts that a job reports. */
#include <string.h>

#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/model/lineage.h"
#include "core/model/reason/reason.h"
#include "core/protocol/backup/catalog.h"

#define WEEKS_IN_TURN 4

/* ---- the order ----------------------------------------------------------- */

static uint64_t
count_images(const struct state *state)
{
	uint64_t count = 0;

	state_each (struct backup_series, s, state, OBJECT_SERIES)
		count += s->of.kind == BACKUP_OF_IMAGE;
	return count;
}

/* Images share a repository, and so a turn. */
static void
choose_part(struct job_turn *t, const struct backup_series *s,
	    struct backup_order *o)
{
	const uint64_t monthly = due_count_in_month(t->v, s);

	if (o->options.repairs) {
		o->part = o->parts = 1;
	} else if (s->of.kind == BACKUP_OF_IMAGE && !s->known.is_damaged) {
		o->parts = min_u64(WEEKS_IN_TURN * count_images(t->v->state),
				   BACKUP_PARTS_MAX);
	} else if (s->known.parts != 0) {
		o->part = s->known.part;
		o->parts = s->known.parts;
	} else {
		o->part = 1;
		o->parts = min_u64(s->known.size_bytes / BACKUP_PART_BYTES + 1,
				   monthly);
	}
}

static void
describe_series(struct job_turn *t, const struct backup_series *s,
		struct backup_order *o)
{
	const struct backup_evidence *known = &s->known;

	o->number = known->number;
	o->size_bytes = o->options.accepts ? 0 : known->usual_bytes;
	choose_part(t, s, o);
	if (known->is_damaged)
		o->forget.count = 0;
	if (known->number != 0 && o->verb == BACKUP_SAVE)
		o->may_create =
			known->set_at != backups_target(t->v->state)->set_at;
}

/* The tables learn of writes late, but a snapshot has its exact lineage. */
const char *
evidence_lineage(const struct job_turn *t)
{
	const struct volume_report *r = homes_report(t->v, t->j->node_id);
	const struct volume_fact *f = NULL;

	if (r != NULL && !str_empty(t->j->lineage) &&
	    t->j->policy.mode == BACKUP_PAUSE)
		f = volume_report_copy(r, COPY_STILL, t->j->of.volume_id, 0);
	return f != NULL && lineage_continues(f->lineage, t->j->lineage)
		       ? f->lineage
		       : t->j->lineage;
}

void
evidence_describe(struct job_turn *t, struct backup_order *o)
{
	const struct cluster *c = state_cluster(t->v->state);
	const struct backup_series *state = series_get(t->v, &series_state);
	const struct backup_series *s = series_get(t->v, &t->j->of);

	if (backups_only_fetch(t->v->state))
		return;
	o->cluster = cluster_incarnation(c);
	o->former = c->former_incarnation;
	o->claim = state != NULL ? state->known.claim : 0;
	/* Until a new target has the state, no other job can distinguish it
	 * from an empty mount point, unless it finds a claim there. */
	if (o->claim == 0 && o->verb == BACKUP_SAVE &&
	    o->kind != BACKUP_OF_STATE &&
	    (state == NULL || state->good_at == 0))
		o->claim = 1;
	o->lineage = evidence_lineage(t);
	if (o->kind == BACKUP_OF_VOLUME)
		o->run = o->verb == BACKUP_SAVE ? t->j->run : t->j->made_by;
	o->copy = arena_printf(t->a, "%s.%llu", str_or(t->j->of.volume_id, ""),
			       (unsigned long long)t->j->epoch);
	if (s != NULL)
		describe_series(t, s, o);
	/* The probe has read its part, while the service still ran. */
	if (t->j->policy.mode == BACKUP_STOP && !o->probes &&
	    !o->options.repairs)
		o->part = o->parts = 0;
}

/* ---- the facts ----------------------------------------------------------- */

static struct backup_evidence *
edit(struct job_turn *t, const struct backup_series *s)
{
	return &((struct backup_series *)homes_edit(t->v, s))->known;
}

/* The state follows a new claim, so that the next restore continues this
 * cluster and not its ancestor. */
static void
note_claim(struct job_turn *t, const struct backup_facts *f)
{
	const struct backup_series *s = series_get(t->v, &series_state);
	struct backup_evidence *known;

	if (s == NULL || (!f->is_taken && f->claim == 0) ||
	    (f->is_taken == s->known.is_taken && f->claim <= s->known.claim))
		return;
	known = edit(t, s);
	known->is_taken = f->is_taken;
	known->claim = max_u64(known->claim, f->claim);
	if (!f->is_taken && t->j->of.kind != BACKUP_OF_STATE)
		due_add_run(t->v, t->m->rand_state, &series_state, t->j->run);
}

/* A damaged part is read again until it is sound. If the part is not known,
 * that is the whole repository. */
static void
note_reading(struct job_turn *t, const struct backup_facts *f,
	     struct backup_evidence *known)
{
	if (f->is_damaged) {
		known->is_damaged = true;
		known->part = f->part ?: 1;
		known->parts = f->parts ?: 1;
	} else if (f->part < f->parts) {
		known->is_damaged = false;
		known->part = f->part + 1;
		known->parts = f->parts;
	} else if (f->parts != 0) {
		known->is_damaged = false;
		known->part = known->parts = 0;
		known->read_at = t->v->now.wall_ns;
	}
}

static void
note_size(struct job_turn *t, uint64_t size, struct backup_evidence *known)
{
	const bool accepts = t->j->options.accepts;

	known->size_bytes = size;
	if (t->j->of.kind != BACKUP_OF_VOLUME)
		return;
	known->may_be_empty = size == 0 && (accepts || known->usual_bytes == 0);
	known->has_shrunk =
		size == 0 ? !known->may_be_empty
			  : !accepts &&
				    backup_has_shrunk(known->usual_bytes, size);
	if (!known->has_shrunk)
		known->usual_bytes = size;
	else if (!str_empty(t->j->result))
		jobs_edit(t)->result = jobs_copy(
			t, arena_printf(
				   t->a,
				   "%s; WARNING: it %s: see \"swarm problems\"",
				   t->j->result,
				   size == 0 ? "is empty"
					     : "is less than half its previous "
					       "size"));
}

/* Only the node that has made a backup is sure to see the same directory. */
static void
note_absence(struct job_turn *t, const struct backup_series *s,
	     const struct backup_facts *f)
{
	const struct backup_target *target = backups_target(t->v->state);
	const bool is_missing =
		f->is_missing_last ||
		failure_reason(f->reason, t->j->err) == REASON_NO_REPOSITORY;

	if (is_missing == s->is_missing || s->good_at == 0 ||
	    s->good_index > t->j->head.made ||
	    series_is_unconfirmed(t->v->state, s))
		return;
	if (is_missing ? backup_is_remote(target->repository) ||
				 str_eq(t->j->node_id, s->node_id)
		       : str_empty(t->j->err))
		((struct backup_series *)homes_edit(t->v, s))->is_missing =
			is_missing;
}

void
evidence_note(struct job_turn *t, const struct backup_facts *f)
{
	const struct backup_series *s;
	struct backup_evidence *known;

	note_claim(t, f);
	jobs_edit(t)->is_partial = f->is_partial;
	s = series_get(t->v, &t->j->of);
	/* A job that reads single files skips the catalog. */
	if (s != NULL && t->j->verb != BACKUP_SAVE && !t->j->options.browses &&
	    !t->j->options.fetches &&
	    (s->of.kind != BACKUP_OF_IMAGE || t->j->verifies))
		note_absence(t, s, f);
	if (s == NULL || (t->j->verb != BACKUP_SAVE && !f->is_damaged))
		return;
	known = edit(t, s);
	note_reading(t, f, known);
	if (f->number == 0)
		return;
	known->number = f->number;
	note_size(t, f->size_bytes, known);
	known->set_at = backups_target(t->v->state)->set_at;
	if (known->is_damaged) {
		jobs_fail(t,
			  "its repository is damaged: see \"swarm problems\"");
		jobs_edit(t)->data_at = 0;
	}
}
