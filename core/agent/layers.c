/* layers.c - the tasks and their statuses for core/protect/layers.h. */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/layer.h"
#include "core/model/stack/origin.h"

#define LAYER_CHANGES_MAX 32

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
		    behavior_has(&lt->task->service_labels,
				 BEHAVIOR_REPORTS_UNSAVED_FILES) &&
		    !str_empty(lt->task->service_id))
			*array_push(&ret, arena) = lt->task;
	}
	return ret;
}

/* A task that keeps writing and deleting must not keep the managers busy. So
 * after many changes, only growth is reported. */
void
agent_layer(struct agent *a, const char *task_id, const struct layer_dirs *dirs,
	    struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);
	struct layer_dirs *own;

	out_begin(a, now);
	if (lt == NULL || lt->r.phase != PHASE_RUNNING)
		return;
	own = &lt->r.status.layer;
	if (lt->layer_changes == LAYER_CHANGES_MAX
		    ? layer_total(dirs).bytes <= 2 * layer_total(own).bytes
		    : !layer_differs(own, dirs))
		return;
	if (lt->layer_changes < LAYER_CHANGES_MAX)
		lt->layer_changes++;
	own->count = dirs->count;
	own->v = arena_array(&lt->arena, dirs->count, sizeof(*own->v));
	for (uint32_t i = 0; i < dirs->count; i++)
		model_copy(&layer_dir_type, &dirs->v[i], &lt->arena,
			   &own->v[i]);
	lt->row_dirty = lt->status_dirty = true;
	out_flush(a, lt);
}

/* A restart replaces a container that keeps crashing, at any point of its loop.
 */
static bool
may_have_crashed(const struct local_task *lt)
{
	const int state = lt->r.status.state;

	return origin_applies(lt->task) && !str_empty(lt->task->origin) &&
	       (state == TASK_FAILED || state == TASK_COMPLETE ||
		lt->r.started_at == 0 ||
		lt->r.finished_at - lt->r.started_at < 2 * ORIGIN_RAN_LONG_NS);
}

/* An evicted task has to free the disk. */
bool
layer_is_worth_keeping(const struct local_task *lt)
{
	return !lt->is_evicted && (may_have_crashed(lt) ||
				   behavior_has(&lt->task->service_labels,
						BEHAVIOR_KEEPS_REMOVED_LAYERS));
}
