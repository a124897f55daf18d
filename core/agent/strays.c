/* strays.c - the tasks and their statuses for core/protect/strays.h. */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/stack/protect.h"

uint64_t
agent_protected_starts(const struct agent *a)
{
	return a->protected_starts;
}

struct agent_tasks
agent_protected(const struct agent *a, struct arena *arena)
{
	struct agent_tasks ret = { 0 };

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task != NULL && local_task_is_live(lt) &&
		    protect_is_on(&lt->task->service_labels) &&
		    !str_empty(lt->task->service_id))
			*array_push(&ret, arena) = lt->task;
	}
	return ret;
}

void
agent_strays(struct agent *a, const char *task_id,
	     const struct strings *folders, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);
	bool differs;

	out_begin(a, now);
	if (lt == NULL || lt->r.phase != PHASE_RUNNING)
		return;
	differs = folders->count != lt->r.status.strays.count;
	for (uint32_t i = 0; i < folders->count; i++)
		differs |= !strings_has(&lt->r.status.strays, folders->v[i]);
	if (!differs || lt->stray_changes == UINT8_MAX)
		return;
	lt->stray_changes++;
	lt->r.status.strays = strings_copy(folders, &lt->arena);
	lt->row_dirty = lt->status_dirty = true;
	out_flush(a, lt);
}
