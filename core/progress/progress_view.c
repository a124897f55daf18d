/* progress_view.c - judges how far a service is; see progress_view.h. */
#include "core/progress/progress_view.h"

#include <stdlib.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/status.h"

/* Time for a node to get room, in addition to the time old tasks have to
 * stop. */
#define PLACE_WAIT_NS (60 * NS_PER_S)

/* Time for the managers to begin an update. */
#define BEGIN_WAIT_NS (5 * NS_PER_S)

static int
by_place(const void *x, const void *y)
{
	return task_cmp_place(x, y);
}

static void
sort_tasks(struct task_list *tasks)
{
	if (tasks->count > 1)
		qsort(tasks->v, tasks->count, sizeof(*tasks->v), by_place);
}

/* The tasks must come sorted. */
static struct progress_bar *
bar_of(struct progress_view *v, const struct task *t)
{
	if (v->bar_count > 0) {
		struct progress_bar *last = &v->bars[v->bar_count - 1];

		if (last->slot == t->slot &&
		    (t->slot != 0 || str_eq(last->node_id, t->node_id)))
			return last;
	}
	v->bars[v->bar_count] =
		(struct progress_bar){ .slot = t->slot, .node_id = t->node_id };
	return &v->bars[v->bar_count++];
}

/*
 * During an update, the updater decides how to react to failures, unless its
 * settings tolerate them: then it may try forever.
 */
static bool
updater_decides(const struct service *s)
{
	int state = s->update_status != NULL ? s->update_status->state : 0;
	const struct update_config *u = state == UPDATE_ROLLBACK_STARTED
						? s->spec.rollback
						: s->spec.update;

	return (state == UPDATE_UPDATING || state == UPDATE_ROLLBACK_STARTED) &&
	       (u == NULL || (u->failure_action != FAILURE_CONTINUE &&
			      u->max_failure_ratio == 0));
}

static bool
is_updating(const struct progress_view *v)
{
	return v->update_state == UPDATE_UPDATING ||
	       v->update_state == UPDATE_ROLLBACK_STARTED;
}

static void
look_at_update(const struct service *s, struct progress_view *v)
{
	if (s->update_status == NULL)
		return;
	v->update_state = s->update_status->state;
	v->update_message = s->update_status->message;
	v->undone = update_was_undone(s);
}

/* Returns NULL if no update waits, or only for something that is on its way. */
static const char *
why_held(const struct service *s, const struct progress_view *v,
	 struct arena *a)
{
	const struct why why = update_why(s);
	const char *cannot = v->update_state == UPDATE_UPDATING
				     ? "cannot be updated:"
				     : "cannot be rolled back:";

	if (!update_is_stranded(s) && why.reason != REASON_SERVICE_FAILED)
		return NULL;
	return arena_printf(a, "%s %s %s; see: swarm problems", s->spec.name,
			    why.awaited != NULL ? "is still" : cannot,
			    why.text);
}

static uint64_t
wanted_of(const struct service *s, const struct progress_view *v)
{
	if (v->is_per_node)
		return v->bar_count + v->outcome.completed +
		       v->outcome.given_up;
	return v->is_job ? job_completions(&s->spec)
			 : service_replicas(&s->spec);
}

/*
 * A global service needs a task on each node that has one: the orchestrator
 * chooses the nodes and creates all tasks at once.
 */
static uint64_t
version_of(const struct service *s)
{
	owned(buf_fini) struct buf packed = { 0 };

	model_pack(&task_spec_type, &s->spec.task, &packed);
	return hash_add(HASH_BEGIN, packed.p, packed.len) +
	       (s->job != NULL ? s->job->iteration.index : 0);
}

void
progress_look(const struct service *s, struct task_list *tasks, struct arena *a,
	      struct progress_view *v)
{
	const struct update_config *u = s->spec.update;

	if (s->stopped_at != 0) {
		*v = (struct progress_view){ s->spec.name, .is_stopped = true };
		return;
	}
	if (schedule_of(&s->spec, NULL)) {
		*v = (struct progress_view){ s->spec.name, .is_job = true,
					     .has_schedule = true };
		return;
	}
	*v = (struct progress_view){ .name = s->spec.name,
				     .is_per_node = mode_is_per_node(
					     mode_of(&s->spec)),
				     .is_job = mode_is_job(mode_of(&s->spec)) };
	v->monitor_ns = v->is_job ? 0 : 5 * NS_PER_S;
	if (u != NULL && u->monitor_ns > 0)
		v->monitor_ns = u->monitor_ns;
	v->place_wait_ns = PLACE_WAIT_NS + stop_grace_ns(&s->spec.task);
	look_at_update(s, v);
	/* For Docker's clients, the slots of jobs are counted from 0 here. */
	for (uint32_t i = 0; i < tasks->count; i++)
		tasks->v[i].slot += v->is_job && !v->is_per_node;
	sort_tasks(tasks);
	v->bars = arena_array(a, tasks->count, sizeof(*v->bars));
	for (uint32_t i = 0; i < tasks->count; i++) {
		struct task *t = &tasks->v[i];
		struct progress_bar *b;

		if (!task_is_wanted(t) ||
		    (v->is_job && t->status.state == TASK_COMPLETE))
			continue;
		b = bar_of(v, t);
		if (t->head.version.index < b->version)
			continue;
		b->version = t->head.version.index;
		b->state = t->status.state;
		b->running = t->status.state == TASK_RUNNING &&
			     t->desired_state == TASK_RUNNING &&
			     !t->status.lost;
		b->err = t->status.err;
		b->awaited = task_status_why(&t->status).awaited;
	}
	for (uint32_t i = 0; i < v->bar_count; i++) {
		v->running += v->bars[i].running;
		v->awaited = v->awaited ?: v->bars[i].awaited;
	}
	v->awaited = v->awaited ?: update_why(s).awaited;
	outcome_of(s, tasks->v, tasks->count, a, &v->outcome);
	if (updater_decides(s))
		v->outcome.failure = NULL;
	if (v->outcome.waiting == NULL)
		v->outcome.waiting = why_held(s, v, a);
	if (is_updating(v))
		v->outcome.old_failure = NULL;
	if (v->is_job)
		v->running = 0;
	v->running += v->outcome.completed;
	v->wanted = wanted_of(s, v);
	if (v->wanted == 0 && !v->is_per_node)
		v->monitor_ns = 0;
	v->version = version_of(s);
}

bool
progress_is_partial(const struct progress_view *v)
{
	return v->is_per_node && v->update_state != 0 &&
	       v->update_state != UPDATE_COMPLETED &&
	       v->update_state != UPDATE_ROLLBACK_COMPLETED;
}

void
progress_add_outdated(struct task_list *tasks, struct arena *a,
		      struct progress_view *v)
{
	struct progress_view all = {
		.bars = arena_array(a, tasks->count, sizeof(*all.bars)),
	};

	sort_tasks(tasks);
	for (uint32_t i = 0; i < tasks->count; i++)
		if (task_is_wanted(&tasks->v[i]))
			(void)bar_of(&all, &tasks->v[i]);
	if (all.bar_count > v->wanted)
		v->wanted = all.bar_count;
}

static bool
converged(const struct progress_view *v)
{
	return v->running == v->wanted &&
	       v->bar_count + v->outcome.completed == v->wanted &&
	       (v->wanted > 0 || !v->is_per_node) && !is_updating(v);
}

static const char *
failed_update(const struct progress_view *v)
{
	if (v->update_state == UPDATE_PAUSED)
		return "service update paused";
	if (v->update_state == UPDATE_ROLLBACK_PAUSED)
		return "service rollback paused";
	return v->undone ? "service update failed" : NULL;
}

/* Returns whether a task has waited too long for a node. Starts counting again
 * whenever another task of the service starts to run. */
static bool
is_stuck(struct progress_clock *c, const struct progress_view *v, int64_t now)
{
	bool waits = v->outcome.waiting != NULL ||
		     (v->is_per_node && v->wanted == 0);

	if (!waits || c->stuck_since == 0 || v->running > c->running) {
		c->stuck_since = waits ? now : 0;
		c->running = v->running;
	}
	return waits && now - c->stuck_since >= v->place_wait_ns;
}

/* Returns whether the tasks that ended before the latest change stay as they
 * are. */
static bool
is_given_up(struct progress_clock *c, const struct progress_view *v,
	    int64_t now)
{
	if (v->outcome.old_failure == NULL)
		c->old_since = 0;
	else if (c->old_since == 0)
		c->old_since = now;
	return c->old_since != 0 && now - c->old_since >= BEGIN_WAIT_NS;
}

/* The tasks are read after their service, so the update may have been paused or
 * undone in between. The next look tells. */
static bool
has_failed(struct progress_clock *c, const struct progress_view *v)
{
	bool is_sure = c->saw_failure || !is_updating(v);

	c->saw_failure = v->outcome.failure != NULL;
	return c->saw_failure && is_sure;
}

/* Returns why waiting is pointless, or NULL if it is not. */
static const char *
hopeless(struct progress_clock *c, const struct progress_view *v, int64_t now,
	 struct arena *a)
{
	const char *failed = failed_update(v);
	/* A task that was starting at the first look may follow a repair. */
	const bool is_first_attempt =
		c->attempt_at != 0 && c->attempt_at == v->outcome.attempt_at;

	if (failed != NULL)
		return arena_printf(a, "%s: %s", failed,
				    str_or(v->update_message, ""));
	if (!is_first_attempt && has_failed(c, v))
		return v->outcome.failure;
	if (!is_first_attempt && is_given_up(c, v, now))
		return v->outcome.old_failure;
	if (is_stuck(c, v, now))
		return str_or(v->outcome.waiting,
			      "no node is suitable for the service");
	return NULL;
}

enum progress_state
progress_judge(struct progress_clock *c, const struct progress_view *v,
	       int64_t now, struct arena *a, const char **ret_text,
	       const char **ret_why)
{
	int64_t left;

	if (c->version == 0) {
		c->version = v->version;
		c->wanted = v->is_per_node ? 0 : v->wanted;
		c->attempt_at = v->outcome.attempt_at;
	}
	if (!converged(v))
		c->stable_since = 0;
	else if (c->stable_since == 0)
		c->stable_since = now;
	left = v->monitor_ns - (now - c->stable_since);
	*ret_text = v->is_per_node && v->wanted == 0
			    ? "waiting for a suitable node"
		    : v->is_job ? "waiting for tasks to complete"
				: "waiting for tasks to run";
	if (c->stable_since != 0)
		*ret_text = arena_printf(a,
					 "waiting %lld seconds to verify that "
					 "tasks are stable",
					 (long long)(left + NS_PER_S - 1) /
						 (long long)NS_PER_S);
	*ret_why = hopeless(c, v, now, a);
	if (*ret_why != NULL)
		return PROGRESS_FAILED;
	if (c->stable_since == 0 || left > 0)
		return PROGRESS_WAITS;
	if (v->version == c->version && v->wanted >= c->wanted)
		return PROGRESS_DONE;
	*ret_why = arena_printf(
		a,
		"%s was %s before this change completed; see: swarm service ps "
		"%s",
		v->name, v->is_stopped ? "stopped" : "changed again", v->name);
	return PROGRESS_FAILED;
}
