/*
 * repeat.c - a backup that a move or a shutdown has interrupted returns to the
 * queue, instead of failing. Its partners (due_partners()) return, too, even
 * those that have ended, so that the run still has one instant.
 *
 * A job that has returned keeps the time of that in started_at.
 */
#include <string.h>

#include "core/backup/backups_impl.h"
#include "core/base/hash.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/homes/jobs.h"
#include "core/model/reason/reason.h"

#define RETURN_NS (10 * MINUTE_NS) /* for a host that has shut down */

bool
repeat_is_queued(const struct backup_job *j)
{
	return j->verb == BACKUP_SAVE && j->phase == BACKUP_QUEUED &&
	       j->started_at != 0;
}

static bool
is_partner(struct job_turn *t, const struct backup_job *x)
{
	struct volumes all;

	if (t->o == NULL || x->verb != BACKUP_SAVE ||
	    !str_eq(x->run, t->j->run))
		return false;
	all = due_partners(t->v, t->o);
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->head.id, x->of.volume_id))
			return true;
	return false;
}

/* Returns whether x began before the partner j was interrupted. */
static bool
is_earlier(const struct backup_job *x, const struct backup_job *j)
{
	return repeat_is_queued(j) && x->phase != BACKUP_QUEUED &&
	       x->started_at < j->started_at &&
	       (x->phase != BACKUP_ENDED || str_empty(x->err));
}

bool
repeat_is_due(struct job_turn *t)
{
	state_each (struct backup_job, j, t->v->state, OBJECT_BACKUP_JOB)
		if (t->j->verb == BACKUP_SAVE && is_earlier(t->j, j) &&
		    is_partner(t, j))
			return true;
	return false;
}

void
repeat_queue(struct job_turn *t)
{
	struct backup_job *j = jobs_edit(t);

	j->phase = BACKUP_QUEUED;
	j->repeats++;
	j->started_at = j->phase_at = t->v->now.wall_ns;
	j->node_id = j->task_id = j->restic_id = j->waits = NULL;
	j->result = j->err = j->reason = j->lineage = NULL;
	j->data_at = 0;
	j->probes = false;
}

/* After a rollback or a restore, the user may still be choosing the data. */
bool
repeat_is_possible(struct job_turn *t)
{
	const struct backup_job *j = t->j;
	struct jobs others;

	if (j->verb != BACKUP_SAVE ||
	    !reason_is(j->reason, REASON_VOLUME_CHANGED))
		return false;
	if (j->of.kind != BACKUP_OF_VOLUME)
		return true;
	if (t->o == NULL ||
	    (t->o->epoch != j->epoch && t->o->news.turn != VOLUME_MOVED))
		return false;
	others = jobs_on_volume(t->v, j->of.volume_id);
	for (uint32_t i = 0; i < others.count; i++)
		if (others.v[i].kind == JOB_ROLLBACK ||
		    others.v[i].kind == JOB_TAKEOVER)
			return false;
	return true;
}

static bool
is_away(const struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = homes_node(v, o->node_id);

	return n != NULL && (n->status.state == NODE_DOWN ||
			     n->maintenance == NODE_SHUTS_DOWN);
}

const char *
repeat_attempt_id(struct homes_view *v, const struct backup_job *j)
{
	uint64_t repeats = 0, seed;
	char *id;

	state_each (struct backup_job, x, v->state, OBJECT_BACKUP_JOB)
		repeats += backup_jobs_share_group(x, j) ? x->repeats : 0;
	if (repeats == 0)
		return j->run;
	seed = hash_add(hash_mix(repeats), j->run, strlen(j->run));
	id = arena_alloc(&v->arena, ID_LEN + 1);
	id_make(&seed, id);
	return id;
}

bool
repeat_waits(struct job_turn *t)
{
	bool waits = false;

	if (!repeat_is_queued(t->j) || t->o == NULL)
		return false;
	state_each (struct backup_job, x, t->v->state, OBJECT_BACKUP_JOB) {
		const struct volume_object *o =
			homes_get(t->v, OBJECT_VOLUME, x->of.volume_id);

		if (o == NULL ||
		    !(str_eq(x->head.id, t->j->head.id) || is_partner(t, x)))
			continue;
		waits |= is_earlier(x, t->j) ||
			 (repeat_is_queued(x) &&
			  (is_away(t->v, o) ||
			   homes_move_of(t->v, o->head.id) != NULL));
	}
	if (waits)
		jobs_wait(t, "its volumes, after an interruption", RETURN_NS);
	return waits;
}
