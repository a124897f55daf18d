/*
 * local_restart.c - restarts tasks by their restart policy while no manager is
 * reachable.
 */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/stack/origin.h"

/* keeps a policy without a delay from spinning */
#define RESTART_MIN_MS UINT64_C(100)

static bool
condition_holds(const struct local_task *lt)
{
	bool failed = lt->r.container.exit_code != 0 || lt->r.unhealthy ||
		      !str_empty(lt->r.status.err);

	switch (restart_condition_of(&lt->task->spec)) {
	case RESTART_NONE:
		return false;
	case RESTART_ON_FAILURE:
		return failed;
	case RESTART_ANY:
		return true;
	}
	return true;
}

/* Counts a restart. Returns false if max_attempts is reached. The window begins
 * with its first restart. */
static bool
count_one(const struct agent *a, struct local_task *lt)
{
	const struct restart_policy *p = lt->task->spec.restart;
	uint64_t max = p != NULL && p->max_attempts.set ? p->max_attempts.v : 0;
	int64_t window = p != NULL && p->window_ns.set ? p->window_ns.v : 0;
	int64_t passed = a->now.wall_ns - lt->r.restarts_since;

	if (lt->r.restarts == 0 || (window > 0 && passed >= window)) {
		lt->r.restarts = 0;
		lt->r.restarts_since = a->now.wall_ns;
	}
	if (max != 0 && lt->r.restarts >= max)
		return false;
	lt->r.restarts++;
	return true;
}

/* Called when lt has exited. Returns true if lt now waits to be restarted
 * here. */
bool
local_restart_is_due(struct agent *a, struct local_task *lt)
{
	int64_t delay = restart_delay_ns(&lt->task->spec);

	if (!a->alone || a->leaving || !lt->assigned ||
	    lt->task->desired_state != TASK_RUNNING ||
	    lt->r.status.state != TASK_RUNNING || !condition_holds(lt) ||
	    !count_one(a, lt))
		return false;
	if (origin_restarts_quickly(lt->task))
		delay = lt->restart_delay_ns = origin_restart_delay_ns(
			lt->restart_delay_ns,
			lt->r.finished_at - lt->r.started_at);
	lt->restart_ms = a->now.mono_ms +
			 max_u64(delay > 0 ? (uint64_t)(delay / NS_PER_MS) : 0,
				 RESTART_MIN_MS);
	lt->r.phase = PHASE_WAITING;
	lt->r.status.proxy = NULL;
	lt->row_dirty = true;
	return true;
}
