/* capture.c - prepares a volume for a backup: runs its hooks, and copies it
 * during a pause, or waits until its tasks have stopped. */
#include <stdlib.h>

#include "core/backup/backups_impl.h"
#include "core/backup/demand.h"
#include "core/base/str.h"
#include "core/manager/homes/snapshot.h"
#include "core/manager/system/system.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/protocol/stack.h"

#define OTHERS "the other volumes of its tasks"
#define TASK_NS (10 * MINUTE_NS) /* for a task to start or to stop */
#define HOOK_NS (6 * HOUR_NS)
#define COPY_NS (24 * HOUR_NS)

/* A hold without an ID only keeps an owner with its follower's data. */
static bool
mounts(const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container;

	if (!str_empty(t->system) || c == NULL)
		return false;
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name) &&
		    !str_empty(t->holds.v[i].id))
			return true;
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, name) &&
		    !c->mounts.v[i].read_only)
			return true;
	return false;
}

static bool
has_process(const struct task *t)
{
	return task_node_runs_it(t) && t->status.container != NULL &&
	       t->status.container->pid != 0;
}

/* ---- hooks --------------------------------------------------------------- */

/* The label may name a service without its stack. */
static bool
is_named(struct job_turn *t, const struct task *x)
{
	const char *want = t->j->policy.service;
	const char *stack =
		str_or(kvs_get(&x->service_labels, STACK_LABEL), "");

	return str_empty(want) || str_eq(x->service_name, want) ||
	       str_eq(x->service_name,
		      arena_printf(t->a, "%s_%s", stack, want));
}

/* Returns the running task for the hook, or NULL. *ret_why is set if the labels
 * do not tell which. */
static const struct task *
find_hooked(struct job_turn *t, const char **ret_why)
{
	struct task_span all = state_tasks_of_node(t->v->state, t->j->node_id);
	const struct task *found = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *x = all.v[i];

		if (!has_process(x) || x->desired_state != TASK_RUNNING ||
		    x->standalone != NULL || !mounts(x, t->j->of.name) ||
		    !is_named(t, x))
			continue;
		if (found != NULL && !str_eq(found->service_id, x->service_id))
			*ret_why = "several services use the volume: choose "
				   "one with the label " LABEL_BACKUP_SERVICE;
		found = x;
	}
	return found;
}

/* A volume that no service wants is at rest, and needs no hook. */
static bool
is_wanted(struct job_turn *t)
{
	for (uint32_t i = 0; t->o != NULL && i < t->o->claims.count; i++) {
		const struct volume_claim *c = &t->o->claims.v[i];
		const struct service *s = claim_current(t->v, t->o, c);

		if (s != NULL && s->job == NULL &&
		    claim_task(t->v->state, s, c->slot) != NULL)
			return str_eq(t->o->node_id, t->j->node_id);
	}
	return false;
}

static bool
is_overdue(struct job_turn *t, const char *what, int64_t limit_ns)
{
	jobs_wait(t, what, limit_ns);
	return llabs(t->v->now.wall_ns - t->j->phase_at) >= limit_ns;
}

/* These two return as jobs_outcome(). */
static const char *
begin_hook(struct job_turn *t, const char *command)
{
	const char *why = NULL;
	const struct task *in = find_hooked(t, &why);

	if (in != NULL && why == NULL)
		jobs_edit(t)->task_id =
			jobs_copy(t, system_exec(t->p, FEATURE, in, command));
	if (in != NULL)
		return why;
	if (!is_wanted(t) ||
	    (!str_empty(t->j->err) && t->j->policy.mode != BACKUP_STOP))
		return "";
	return is_overdue(t,
			  arena_printf(
				  t->a, "a running task of %s",
				  str_or(t->j->policy.service, "its service")),
			  TASK_NS)
		       ? ""
		       : NULL;
}

static const char *
watch_hook(struct job_turn *t, const char *label)
{
	const char *why = jobs_outcome(t);
	struct strings lines;

	if (why == NULL)
		return is_overdue(t, label, HOOK_NS) ? "" : NULL;
	if (*why == '\0' || t->task == NULL ||
	    t->task->status.last_lines.count == 0)
		return why;
	lines = t->task->status.last_lines;
	return arena_printf(t->a, "%s" OUTPUT_FOLLOWS "%s", why,
			    str_or(lines.v[lines.count - 1], ""));
}

/* Volumes of one task often have the same hooks, from its service. */
static bool
shares_hooks(struct job_turn *t, const struct backup_job *x)
{
	const struct volume_object *o =
		homes_get(t->v, OBJECT_VOLUME, x->of.volume_id);
	const struct backup_policy *own = &t->j->policy;

	return str_eq(x->run, t->j->run) && o != NULL && t->o != NULL &&
	       claims_overlap(o, t->o) &&
	       str_eq(x->policy.before, own->before) &&
	       str_eq(x->policy.after, own->after) &&
	       str_eq(x->policy.service, own->service);
}

static bool
is_captured(const struct backup_job *j)
{
	return j->phase >=
	       (j->policy.mode == BACKUP_PAUSE ? BACKUP_RESTIC : BACKUP_AFTER);
}

/* The first of those jobs runs them for all. Returns as jobs_outcome(). */
static const char *
share_hook(struct job_turn *t, const char *command)
{
	const struct backup_job *first = NULL;
	bool captured = true;

	state_each (struct backup_job, j, t->v->state, OBJECT_BACKUP_JOB) {
		if (!shares_hooks(t, j))
			continue;
		first = first != NULL ? first : j;
		/* A failed job does not wait for jobs that are still queued. No
		 * job waits for a repetition, which waits for its partners. */
		captured &=
			is_captured(j) || repeat_is_queued(j) ||
			(j->phase == BACKUP_QUEUED && !str_empty(t->j->err));
	}
	if (t->j->phase == BACKUP_AFTER && !captured) {
		jobs_wait(t, OTHERS, 0);
		return NULL;
	}
	if (first == NULL || str_eq(first->head.id, t->j->head.id))
		return begin_hook(t, command);
	if (t->j->phase == BACKUP_AFTER)
		return "";
	if (!str_empty(first->err))
		jobs_fail(t, "%s", first->err);
	return first->phase > BACKUP_BEFORE ? "" : NULL;
}

void
capture_hook(struct job_turn *t)
{
	bool before = t->j->phase == BACKUP_BEFORE;
	const char *label = before ? LABEL_BACKUP_BEFORE : LABEL_BACKUP_AFTER;
	const char *command = before ? t->j->policy.before : t->j->policy.after;
	const char *why = "";

	if (!str_empty(command))
		why = str_empty(t->j->task_id) ? share_hook(t, command)
					       : watch_hook(t, label);
	if (why == NULL)
		return;
	if (*why != '\0')
		jobs_fail(t, "%s: %s", label, why);
	jobs_advance(t);
}

/* ---- the capture --------------------------------------------------------- */

static void
await_stop(struct job_turn *t)
{
	struct task_span all = state_tasks_of_node(t->v->state, t->j->node_id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *x = all.v[i];

		if (!task_occupies_node(x) || !mounts(x, t->j->of.name) ||
		    (x->standalone != NULL && !has_process(x)))
			continue;
		if (x->slot == 0)
			jobs_fail(t,
				  "the backup mode \"stop\" cannot stop %s, "
				  "which is not part of a replicated service: "
				  "use the mode \"pause\"",
				  task_name(x, t->a));
		jobs_wait(t, "its tasks to stop", TASK_NS);
		return;
	}
	jobs_advance(t);
}

static struct snapshot_request
request_of(struct homes_view *v, const struct backup_job *j)
{
	return (struct snapshot_request){ repeat_attempt_id(v, j),
					  j->node_id,
					  j->of.volume_id,
					  j->of.name,
					  j->epoch,
					  .group = j->group };
}

static bool
needs_snapshot(const struct backup_job *j)
{
	return j->phase == BACKUP_CAPTURE && j->policy.mode == BACKUP_PAUSE;
}

/* The node would start over if the orders of a group changed half-way. */
static bool
has_all_copies(const struct job_turn *t)
{
	state_each (struct backup_job, j, t->v->state, OBJECT_BACKUP_JOB)
		if (needs_snapshot(j) && backup_jobs_share_group(j, t->j) &&
		    str_eq(j->node_id, t->j->node_id) &&
		    !snapshot_is_taken(t->v, request_of(t->v, j)))
			return false;
	return true;
}

static void
await_copy(struct job_turn *t)
{
	const char *why = snapshot_failure(t->v, request_of(t->v, t->j));

	if (has_all_copies(t)) {
		jobs_edit(t)->attempt_id =
			jobs_copy(t, repeat_attempt_id(t->v, t->j));
		jobs_advance(t);
		return;
	}
	if (why != NULL)
		jobs_fail(t,
			  "cannot make a consistent copy: %s; the modes "
			  "\"stop\" and \"live\" do not need one",
			  why);
	else
		jobs_wait(t, "a consistent copy", COPY_NS);
}

void
capture_step(struct job_turn *t)
{
	if (!capture_is_due(t->v->state, t->j))
		jobs_wait(t, OTHERS, 0);
	else if (t->j->policy.mode == BACKUP_PAUSE)
		await_copy(t);
	else if (t->j->policy.mode == BACKUP_STOP)
		await_stop(t);
	else
		jobs_advance(t);
}

/* A restore point, a restore test and a restore each need one more copy. In a
 * pool, the copy for backups shares its blocks with the volume. */
static bool
leaves_room(const struct homes_view *v, const char *node_id,
	    const struct backup_series *s)
{
	const struct disk_space d = demand_disk(v, node_id);

	return d.total_bytes == 0 ||
	       !demand_takes_room(v, node_id, s->of.name) ||
	       disk_headroom(&d) >=
		       (int64_t)demand_of_volume(v, s->of.volume_id);
}

/* A copy is kept for the next due time, which then copies only differences. But
 * services and other work need the room more. */
static bool
is_needed(struct homes_view *v, const char *node_id,
	  const struct volume_fact *f)
{
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, f->id);
	const struct backup_series *s =
		o != NULL ? series_of_volume(v->state, o) : NULL;
	const struct node_object *n = homes_node(v, node_id);
	const bool is_unmet = demand_is_unmet(v, node_id);

	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (j->phase != BACKUP_ENDED &&
		    str_eq(j->of.volume_id, f->id) &&
		    !(is_unmet && j->phase == BACKUP_QUEUED))
			return true;
	return !is_unmet && f->complete && s != NULL && s->scheduled_at != 0 &&
	       backups_target(v->state) != NULL &&
	       str_eq(o->node_id, node_id) && n != NULL &&
	       disk_level_of_volumes(&n->status) < DISK_NEARLY_FULL &&
	       leaves_room(v, node_id, s) &&
	       series_policy(v, &s->of).mode == BACKUP_PAUSE;
}

void
capture_orders(struct homes_view *v, struct addressed_orders *to)
{
	snapshot_drop_all_but(v, COPY_STILL, is_needed, to);
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (needs_snapshot(j) && capture_is_due(v->state, j))
			snapshot_order(v, request_of(v, j), to);
}
