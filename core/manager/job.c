/*
 * job.c - jobs: their tasks run until they complete. A replicated job completes
 * a number of times, at most so many concurrently, and each completion has its
 * own slot; a global job completes once on each node.
 *
 * Tasks know by their job_iteration which run they belong to. A run begins when
 * the tasks of the earlier ones have stopped, so that no two runs overlap. The
 * tasks of the last runs stay as their record.
 */
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/source.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"

bool
job_has_completed(const struct task *t)
{
	return t->job_iteration != NULL && t->status.state == TASK_COMPLETE;
}

static bool
slot_is_done(const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    job_has_completed(draft_task(slot->v[i])))
			return true;
	return false;
}

bool
job_restarts(const struct slot *slot, const struct task *t)
{
	return t->job_iteration == NULL || !slot_is_done(slot);
}

/* Stops a task of an earlier run, and removes it when its run is too old. */
static void
retire(struct work *k, const struct task *t, uint64_t runs_kept)
{
	uint64_t now = k->s->job->iteration.index;

	if (t->job_iteration == NULL || t->desired_state == TASK_REMOVE ||
	    t->status.state < TASK_ASSIGNED ||
	    now - t->job_iteration->index >= runs_kept)
		orchestrator_remove_task(k, plan_track(k->p, t));
	else if (task_is_wanted(t))
		plan_desire(k->p, plan_track(k->p, t), TASK_SHUTDOWN);
}

static uint64_t
count_kept(const struct work *k)
{
	struct schedule schedule;

	return schedule_of(&k->s->spec, &schedule)
		       ? schedule.keep
		       : reaper_history_limit(k->m->state);
}

void
job_rest(struct work *k, struct task_span tasks)
{
	uint64_t runs_kept = count_kept(k);

	for (size_t i = 0; i < tasks.count && !plan_is_full(k->p); i++)
		if (!task_is_current(k->s, tasks.v[i]) ||
		    (task_is_wanted(tasks.v[i]) &&
		     !job_has_completed(tasks.v[i])))
			retire(k, tasks.v[i], runs_kept);
}

bool
job_begin(struct work *k, struct task_span tasks)
{
	uint64_t runs_kept = count_kept(k);
	bool free = true;

	for (size_t i = 0; i < tasks.count && !plan_is_full(k->p); i++) {
		if (task_is_current(k->s, tasks.v[i]))
			continue;
		free &= restart_has_stopped(k->m, tasks.v[i]);
		retire(k, tasks.v[i], runs_kept);
	}
	if (!free || plan_is_full(k->p))
		return false;
	if (k->s->job->last_execution == 0)
		plan_service_edit(k->p, k->s)->job->last_execution =
			k->p->now.wall_ns;
	return true;
}

/* Returns how many of the first tasks are in the slot, or 0 if it may need
 * work. It needs none if its only task of this run has completed. */
static size_t
count_done(const struct work *k, struct task_span tasks, uint64_t slot)
{
	size_t count = 0, current = 0;

	for (; count < tasks.count && tasks.v[count]->slot == slot; count++) {
		const struct task *t = tasks.v[count];

		if (!task_is_current(k->s, t))
			continue;
		if (!job_has_completed(t) || t->desired_state == TASK_REMOVE)
			return 0;
		if (t->holds.count == 0 && sources_any(k->s, &t->spec))
			return 0; /* homes_slots() may still adopt its data */
		current++;
	}
	return current == 1 ? count : 0;
}

struct task_span
job_skip_done(struct work *k, struct task_span tasks)
{
	size_t count;

	while ((count = count_done(k, tasks, k->done + 1)) > 0) {
		tasks.v += count;
		tasks.count -= count;
		k->done++;
	}
	return tasks;
}

/* Returns whether a task of the slot runs, or will. A task that has failed
 * stays wanted until its restart delay has passed. */
static bool
is_busy(const struct work *k, const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (slot->v[i]->deleted)
			continue;
		if (!restart_has_stopped(k->m, t) ||
		    (task_is_wanted(t) && !job_has_completed(t)))
			return true;
	}
	return false;
}

bool
job_has_ended(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++)
		if (is_busy(k, k->slots.v[i]))
			return false;
	return !plan_is_full(k->p);
}

/* A node that was down may report that its task completed before the task was
 * replaced. Stops the replacement, unless it runs already. */
static void
drop_needless(struct work *k, const struct slot *slot)
{
	if (!slot_is_done(slot))
		return;
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    draft_task(slot->v[i])->status.state < TASK_STARTING)
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

void
job_slots(struct work *k)
{
	uint64_t busy = 0, held = k->done;
	uint64_t total = job_completions(&k->s->spec);
	uint64_t most = job_concurrent(&k->s->spec);

	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++) {
		drop_needless(k, k->slots.v[i]);
		busy += is_busy(k, k->slots.v[i]);
		held += restart_slot_is_held(k->slots.v[i]);
	}
	if (busy < most && held < total)
		orchestrator_fill(k, min_u64(most - busy, total - held));
}
