/* layers.c - see layers.h. */
#include "core/protect/layers.h"

#include "core/agent/agent.h"
#include "core/api/feature_node.h"
#include "core/base/rand.h"
#include "core/codec/fields.h"

/* The pause is short after the start of a task, and then doubles. */
#define PAUSE_MIN_MS 4000
#define PAUSE_MAX_MS 60000
#define PAUSE_FACTOR 100 /* of the time that the last search took */
#define SEARCH_MAX_MS 6000

/* clang-format off */
#define THIS struct layer_task
LOCAL_TYPE(layer_task, "LayerTask",
	STRING(id, "ID", 1, 0),
	LIST(dirs, "Dirs", 2, 0, layer_dir),
	BOOL(has_layer, "HasLayer", 3, 0),
	KVS(volumes, "Volumes", 4, 0));
#undef THIS

#define THIS struct layers
LOCAL_TYPE(layers, "Layers",
	STRING(root, "Root", 1, 0),
	LIST(tasks, "Tasks", 2, 0, layer_task));
#undef THIS
/* clang-format on */

const struct call_kind layers_call = { "measure-layers", &layers_type,
				       &layers_type, 120 };

struct searcher {
	uint64_t call;	 /* the ID of the open one, or 0 */
	uint64_t starts; /* see agent_measured_starts() */
	uint64_t due_ms; /* 0: there is no such task */
	uint64_t began_ms, rested_ms, pause_ms;
};

static uint64_t
searcher_deadline(const struct feature_node *n)
{
	const struct searcher *s = n->self;

	if (s->due_ms == 0 || s->call != 0 || !n->is_member ||
	    !n->has_containers || n->agent == NULL || n->stops)
		return UINT64_MAX;
	return max_u64(s->due_ms, s->rested_ms);
}

static void
search(struct feature_node *n, struct searcher *s)
{
	struct layers *ask = arena_alloc(n->arena, sizeof(*ask));

	s->due_ms = 0;
	ask->tasks = agent_measured(n->agent, n->arena);
	if (ask->tasks.count == 0)
		return;
	ask->root = n->root_dir;
	s->began_ms = n->now.mono_ms;
	s->pause_ms = min_u64(2 * s->pause_ms, PAUSE_MAX_MS);
	s->due_ms = n->now.mono_ms + s->pause_ms;
	s->call = rand_next(n->rand_state) | 1;
	n->call(n->node,
		&(struct call_order){ &layers_call, s->call, ask, "the disk" });
}

static void
searcher_step(struct feature_node *n)
{
	const uint64_t starts =
		n->agent != NULL ? agent_measured_starts(n->agent) : 0;
	struct searcher *s = n->self;

	if (s->starts != starts) {
		s->starts = starts;
		s->pause_ms = PAUSE_MIN_MS;
		s->due_ms = min_u64(s->due_ms ?: UINT64_MAX,
				    n->now.mono_ms + PAUSE_MIN_MS);
	}
	if (searcher_deadline(n) <= n->now.mono_ms)
		search(n, s);
}

static void
searcher_take_result(struct feature_node *n, const struct call_result *r)
{
	const struct layers *found = r->record;
	struct searcher *s = n->self;

	if (r->kind != &layers_call || r->id != s->call)
		return;
	s->call = 0;
	s->rested_ms = n->now.mono_ms +
		       PAUSE_FACTOR * min_u64(n->now.mono_ms - s->began_ms,
					      SEARCH_MAX_MS);
	for (uint32_t i = 0;
	     found != NULL && n->agent != NULL && i < found->tasks.count; i++)
		agent_layer(n->agent, &found->tasks.v[i], n->now);
}

const struct feature_part layers_part = {
	.size = sizeof(struct searcher),
	.step = searcher_step,
	.deadline = searcher_deadline,
	.take_result = searcher_take_result,
};
