/* layer.c - passes the writable layer of a container on to the task that
 * continues it; see core/model/stack/origin.h. */
#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/model/stack/origin.h"

bool
layer_lasts(const struct agent *a, const struct local_task *lt)
{
	return lt->task != NULL && origin_applies(lt->task) && lt->assigned &&
	       !a->leaving && !lt->discarded;
}

/* The files of a task that is being removed may be incomplete. */
static bool
may_have_layer(const struct local_task *lt, const struct local_task *other)
{
	return origin_is_shared(lt->task, other->task) && other->r.ordered &&
	       (other->r.phase != PHASE_REMOVING || other->spares_layer);
}

/* The order to stop such a task may arrive after its successor. */
static bool
uses_layer(const struct local_task *lt)
{
	return local_task_is_live(lt) || lt->r.phase == PHASE_REMOVING;
}

const char *
layer_wait(const struct agent *a, const struct local_task *lt,
	   struct arena *arena)
{
	for (size_t i = 0; i < a->count && !str_empty(lt->task->origin); i++) {
		const struct local_task *other = a->tasks[i];

		if (may_have_layer(lt, other) && uses_layer(other))
			return arena_printf(arena, "waiting for %s to stop",
					    str_or(other->r.name, other->id));
	}
	return NULL;
}

void
layer_order(struct agent *a, const struct local_task *lt,
	    struct runner_order *o)
{
	struct arena *arena = &a->out_arena;

	for (size_t i = 0; i < a->count && !str_empty(lt->task->origin); i++) {
		const struct local_task *other = a->tasks[i];
		const char *image = other->r.image ? other->r.image->id : NULL;

		if (may_have_layer(lt, other) && !uses_layer(other))
			o->earlier = kvs_with(
				&o->earlier, arena,
				arena_strdup(arena, other->id),
				arena_strdup(arena, str_or(image, "")));
	}
}
