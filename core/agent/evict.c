/* evict.c - ends tasks for core/evict. */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"

/* The task may keep writing during this period. */
#define GRACE_NS NS_PER_S

struct agent_tasks
agent_evictable(const struct agent *a, struct arena *arena)
{
	struct agent_tasks ret = { arena_array(arena, a->count, sizeof(*ret.v)),
				   0 };

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task != NULL && lt->r.ordered &&
		    !str_empty(lt->task->service_name) &&
		    lt->r.phase != PHASE_REMOVING && !lt->is_evicted &&
		    (!standalone_is(lt) || lt->r.phase == PHASE_RUNNING))
			ret.v[ret.count++] = lt->task;
	}
	return ret;
}

void
agent_evict(struct agent *a, const char *task_id, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt == NULL || lt->task == NULL)
		return;
	lt->discarded |= !standalone_is(lt);
	if (lt->r.phase != PHASE_RUNNING) {
		life_step(a, lt);
		return;
	}
	lt->is_evicted = true;
	agent_command(a, task_id, AGENT_STOP, NULL, GRACE_NS, now);
}
