/* freeze.c - "docker pause": a container keeps its memory and its networks, and
 * its processes do not run. To the managers its task still runs. */
#include "core/agent/agent_impl.h"
#include "core/model/reason/reason.h"

void
agent_freeze(struct agent *a, const char *task_id, bool frozen, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt != NULL && lt->r.phase == PHASE_RUNNING)
		out_order(a, lt, RUNNER_FREEZE, NULL)->frozen = frozen;
}

/* Nothing answers a health check while the container is frozen. */
static void
set(struct agent *a, struct local_task *lt, bool frozen)
{
	lt->r.frozen = frozen;
	lt->row_dirty = true;
	if (lt->r.status.state == TASK_RUNNING) {
		lt->r.status.message = frozen ? "paused" : "started";
		lt->r.status.reason =
			frozen ? reason_name(REASON_PAUSED) : NULL;
		lt->status_dirty = true;
	}
	event_emit(a, lt, frozen ? "pause" : "unpause");
	if (frozen)
		health_hold(&lt->health);
	else
		health_resume(&lt->health, a->now.mono_ms);
}

void
freeze_report(struct agent *a, struct local_task *lt,
	      const struct runner_report *r)
{
	lt->freezes++;
	lt->freeze_err = arena_strdup(&lt->arena, r->err);
	if (local_task_is_live(lt) && r->err == NULL &&
	    r->frozen != lt->r.frozen)
		set(a, lt, r->frozen);
}
