/* layers.c - the tasks and their statuses for core/protect/layers.h. */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/layer.h"
#include "core/model/stack/origin.h"

#define LAYER_CHANGES_MAX 32

static struct layer_task
what_to_measure(const struct local_task *lt, struct arena *arena)
{
	struct layer_task ret = { .id = arena_strdup(arena, lt->id) };

	if (lt->task == NULL || str_empty(lt->task->service_id))
		return ret;
	ret.has_layer = behavior_has(&lt->task->service_labels,
				     BEHAVIOR_REPORTS_UNSAVED_FILES);
	if (!lt->r.status.keeps_unnamed && lt->task->job_iteration == NULL)
		ret.volumes = unnamed_worth_keeping(lt, arena);
	return ret;
}

bool
layers_are_measured(const struct local_task *lt)
{
	owned(arena_fini) struct arena arena = { 0 };
	const struct layer_task t = what_to_measure(lt, &arena);

	return t.has_layer || t.volumes.count > 0;
}

uint64_t
agent_measured_starts(const struct agent *a)
{
	return a->measured_starts;
}

struct layer_tasks
agent_measured(const struct agent *a, struct arena *arena)
{
	struct layer_tasks ret = { 0 };

	for (size_t i = 0; i < a->count; i++)
		if (local_task_is_live(a->tasks[i]) &&
		    layers_are_measured(a->tasks[i]))
			*array_push(&ret, arena) =
				what_to_measure(a->tasks[i], arena);
	return ret;
}

/* A task that keeps writing and deleting must not keep the managers busy. So
 * after many changes, these two report only growth. */
static bool
take_dirs(struct local_task *lt, const struct layer_dirs *dirs)
{
	struct layer_dirs *own = &lt->r.status.layer;

	if (lt->layer_changes == LAYER_CHANGES_MAX
		    ? layer_total(dirs).bytes <= 2 * layer_total(own).bytes
		    : !layer_differs(own, dirs))
		return false;
	own->count = dirs->count;
	own->v = arena_array(&lt->arena, dirs->count, sizeof(*own->v));
	for (uint32_t i = 0; i < dirs->count; i++)
		model_copy(&layer_dir_type, &dirs->v[i], &lt->arena,
			   &own->v[i]);
	return true;
}

static bool
take_volumes(struct local_task *lt, const struct kvs *volumes, struct arena *a)
{
	struct strings *own = &lt->r.status.unnamed_with_data, paths = { 0 };

	if (lt->layer_changes == LAYER_CHANGES_MAX)
		paths = strings_copy(own, a);
	for (uint32_t i = 0; i < volumes->count; i++)
		strings_add(&paths, a, volumes->v[i].value);
	if (strings_equal(own, &paths))
		return false;
	*own = strings_copy(&paths, &lt->arena);
	return true;
}

void
agent_layer(struct agent *a, const struct layer_task *found, struct now now)
{
	struct local_task *lt = local_task_find(a, found->id);
	bool is_changed;

	out_begin(a, now);
	if (lt == NULL || lt->r.phase != PHASE_RUNNING)
		return;
	is_changed = take_dirs(lt, &found->dirs);
	is_changed |= take_volumes(lt, &found->volumes, &a->out_arena);
	if (!is_changed)
		return;
	if (lt->layer_changes < LAYER_CHANGES_MAX)
		lt->layer_changes++;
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
