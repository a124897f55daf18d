/*
 * check_update.c - invariants of a running service update: it stops no more
 * running tasks than its parallelism allows, and pauses only if its policy
 * requires that.
 */
#include "core/base/str.h"
#include "core/model/naming.h"
#include "test/sim/sim.h"

/* with fewer tasks in a slot, none was removed from its history yet */
#define HISTORY_MIN 5

/* The tasks of one slot, in any order. */
struct slot_view {
	const struct task *now; /* the newest one with the current spec */
	bool has_run;
	bool displaces; /* it takes the place of a task that was to keep
			 * running */
	/* The update has continued after a failure here, and the container's
	 * spec has stayed the same since. */
	bool passed_over;
	size_t count;
};

/* An old task may begin to run after the new one was made. One that is like the
 * new one leaves its node because of a drain. */
static bool
ran_before(const struct task *t, const struct task *next)
{
	return t->slot == next->slot && t->spec_version != next->spec_version &&
	       t->status.state == TASK_RUNNING && task_is_wanted(t) &&
	       t->head.version.index <= next->head.made &&
	       !(t->relieved != 0 &&
		 model_equal(&container_spec_type, t->spec.container,
			     next->spec.container));
}

static struct slot_view
look_at(const struct service *s, const struct task_span *span, uint64_t slot)
{
	struct slot_view v = { 0 };

	for (size_t i = 0; i < span->count; i++) {
		const struct task *t = span->v[i];

		if (t->slot != slot)
			continue;
		v.count++;
		v.displaces |=
			t->spec_version == s->spec_version && t->stands_by;
		if (t->spec_version != s->spec_version) {
			v.passed_over |= t->update_failed &&
					 model_equal(&container_spec_type,
						     t->spec.container,
						     s->spec.task.container);
			continue;
		}
		v.has_run |= t->running_at != 0;
		if (v.now == NULL || t->head.made >= v.now->head.made)
			v.now = t;
	}
	for (size_t i = 0; v.now != NULL && i < span->count; i++)
		v.displaces |= ran_before(span->v[i], v.now);
	return v;
}

/* Returns true if a running task was stopped for a new one that does not run
 * yet. The slots that an earlier update has cost are all replaced at once. */
static bool
is_in_turn(const struct slot_view *v)
{
	return v->now != NULL && v->now->took_turn && v->displaces &&
	       !v->now->update_failed && !v->passed_over && !v->has_run &&
	       v->count < HISTORY_MIN &&
	       v->now->desired_state <= TASK_RUNNING &&
	       v->now->status.state >= TASK_ASSIGNED &&
	       v->now->status.state < TASK_RUNNING;
}

static void
check_turns(struct host *h, const struct service *s,
	    const struct update_config *u, const struct task_span *span)
{
	uint64_t most = u != NULL ? u->parallelism : 1, busy = 0, gained = 0;
	uint64_t last = 0; /* scaling down may leave gaps */

	for (size_t i = 0; i < span->count; i++)
		last = max_u64(last, span->v[i]->slot);
	for (uint64_t slot = 1; slot <= last; slot++) {
		struct slot_view v = look_at(s, span, slot);

		busy += is_in_turn(&v);
		gained += v.now != NULL && !v.now->took_turn && v.has_run;
	}
	if (most != 0 && busy > most + gained)
		world_fail(h->w,
			   "the update of %s has %d slots at work at a time, "
			   "not %d",
			   s->spec.name, (int)busy, (int)most);
}

void
check_update(struct host *h, const struct service *s, struct task_span span)
{
	int state = s->update_status != NULL ? s->update_status->state : 0;
	bool back = state == UPDATE_ROLLBACK_STARTED;

	if (state == UPDATE_PAUSED && s->spec.update != NULL &&
	    s->spec.update->failure_action == FAILURE_CONTINUE)
		world_fail(h->w,
			   "the update of %s is paused, but should go on: %s",
			   s->spec.name, s->update_status->message);
	if (mode_is_per_node(mode_of(&s->spec)) ||
	    (state != UPDATE_UPDATING && !back))
		return;
	check_turns(h, s, back ? s->spec.rollback : s->spec.update, &span);
}
