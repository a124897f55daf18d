/* evict.c - see evict.h. */
#include "core/evict/evict.h"

#include "core/agent/agent.h"
#include "core/api/feature_node.h"
#include "core/base/base.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/model/team/user.h"
#include "core/model/compose_names.h"
#include "core/model/point.h"

/* Between two measurements: while the disk fills, and otherwise. */
#define PAUSE_MS 1000
#define LONG_PAUSE_MS 60000
#define PAUSE_FACTOR 4 /* of the time that the last one took */

/* The leader's orders: the stacks of deployers, and the sources of their
 * previews. */
struct limited {
	struct strings stacks, sources;
};

/* clang-format off */
#define THIS struct limited
LOCAL_TYPE(limited, "LimitedStacks",
	STRINGS(stacks, "Stacks", 1, 0),
	STRINGS(sources, "Sources", 2, 0));
#undef THIS

#define THIS struct scratch
LOCAL_TYPE(scratch, "Scratch",
	STRING(task_id, "TaskID", 1, 0),
	STRING(stack, "Stack", 2, 0),
	U64(bytes, "Bytes", 3, 0),
	U64(inodes, "Inodes", 4, 0));
#undef THIS

#define THIS struct scratches
LOCAL_TYPE(scratches, "Scratches",
	STRING(root, "Root", 1, 0),
	LIST(all, "All", 2, 0, scratch));
#undef THIS
/* clang-format on */

const struct call_kind scratch_call = { "scratch-sizes", &scratches_type,
					&scratches_type, 120 };

const struct scratch *
evict_choose(const struct scratches *found, const struct disk_space *d)
{
	const struct disk_scratch most = disk_scratch_max(d);
	const struct scratch *ret = NULL;
	double largest = 0;

	for (uint32_t i = 0; i < found->all.count; i++) {
		const struct scratch *x = &found->all.v[i];
		const double part = (double)x->bytes / (double)most.bytes +
				    (double)x->inodes / (double)most.inodes;
		struct disk_scratch sum = { 0 };

		for (uint32_t k = 0; part > largest && k < found->all.count;
		     k++)
			if (str_eq(found->all.v[k].stack, x->stack)) {
				sum.bytes += found->all.v[k].bytes;
				sum.inodes += found->all.v[k].inodes;
			}
		if (sum.bytes > most.bytes || sum.inodes > most.inodes) {
			ret = x;
			largest = part;
		}
	}
	return ret;
}

/* ---- on each node -------------------------------------------------------- */

struct evictor {
	struct arena arena;
	struct limited orders;
	uint64_t call; /* the ID of the open one, or 0 */
	uint64_t began_ms, due_ms;
	/* The most room since the last measurement; no total if that ended a
	 * task. */
	struct disk_space seen;
};

static void
evictor_take_orders(struct feature_node *n, const void *orders)
{
	static const struct limited none;
	struct evictor *f = n->self;

	arena_fini(&f->arena);
	model_copy(&limited_type, orders ?: &none, &f->arena, &f->orders);
}

static uint64_t
evictor_deadline(const struct feature_node *n)
{
	const struct evictor *f = n->self;
	struct disk_scratch most;

	if (f->orders.stacks.count + f->orders.sources.count == 0 ||
	    f->call != 0 || !n->is_member || !n->has_containers ||
	    n->agent == NULL || n->stops)
		return UINT64_MAX;
	most = disk_scratch_max(n->space);
	if (most.bytes == UINT64_MAX && most.inodes == UINT64_MAX)
		return UINT64_MAX;
	/* An eighth of the room has gone since. */
	if (n->space->free_bytes < f->seen.free_bytes / 8 * 7 ||
	    n->space->free_inodes < f->seen.free_inodes / 8 * 7)
		return f->due_ms;
	return f->due_ms + (f->seen.total_bytes != 0 ? LONG_PAUSE_MS : 0);
}

static const char *
stack_of(const struct task *t)
{
	return str_or(kvs_get(&t->service_labels, STACK_LABEL), "");
}

/* All services need a manager's disk for their updates. */
static bool
is_shared(const struct feature_node *n, struct agent_tasks here)
{
	for (size_t i = 1; i < here.count; i++)
		if (!str_eq(stack_of(here.v[i]), stack_of(here.v[0])))
			return true;
	if (n->state == NULL || here.count == 0)
		return false;
	state_each (struct service, s, n->state, OBJECT_SERVICE)
		if (!str_eq(service_stack(s), stack_of(here.v[0])))
			return true;
	return false;
}

static bool
is_limited(const struct limited *o, const struct task *t)
{
	return strings_has(&o->stacks, stack_of(t)) ||
	       strings_has(
		       &o->sources,
		       str_or(kvs_get(&t->service_labels, LABEL_PREVIEW), ""));
}

static void
evictor_step(struct feature_node *n)
{
	struct evictor *f = n->self;
	struct agent_tasks here;
	struct scratches *ask;

	f->seen.free_bytes = max_u64(f->seen.free_bytes, n->space->free_bytes);
	f->seen.free_inodes =
		max_u64(f->seen.free_inodes, n->space->free_inodes);
	if (evictor_deadline(n) > n->now.mono_ms)
		return;
	f->seen = *n->space;
	f->began_ms = n->now.mono_ms;
	f->due_ms = f->began_ms + PAUSE_MS;
	here = agent_evictable(n->agent, n->arena);
	ask = arena_alloc(n->arena, sizeof(*ask));
	ask->root = n->root_dir;
	for (size_t i = 0; i < here.count; i++)
		if (is_limited(&f->orders, here.v[i]))
			*array_push(&ask->all, n->arena) = (struct scratch){
				.task_id = arena_strdup(n->arena,
							here.v[i]->head.id),
				.stack = arena_strdup(n->arena,
						      stack_of(here.v[i]))
			};
	if (ask->all.count == 0 || !is_shared(n, here))
		return;
	f->call = rand_next(n->rand_state) | 1;
	n->call(n->node, &(struct call_order){ &scratch_call, f->call, ask,
					       "the disk" });
}

static void
evictor_take_result(struct feature_node *n, const struct call_result *r)
{
	struct evictor *f = n->self;
	const struct scratch *x;

	if (r->kind != &scratch_call || r->id != f->call)
		return;
	f->call = 0;
	f->due_ms = n->now.mono_ms +
		    max_u64(PAUSE_MS,
			    PAUSE_FACTOR * (n->now.mono_ms - f->began_ms));
	x = r->record != NULL ? evict_choose(r->record, n->space) : NULL;
	if (x == NULL || n->agent == NULL)
		return;
	f->seen = (struct disk_space){ 0 };
	n->say(n->node, true,
	       "stack %s fills the disk: its task %s has to go, with %llu MB "
	       "in %llu files outside of volumes",
	       x->stack, x->task_id, (unsigned long long)(x->bytes / 1000000),
	       (unsigned long long)x->inodes);
	agent_evict(n->agent, x->task_id, n->now);
}

static void
evictor_fini(void *self)
{
	arena_fini(&((struct evictor *)self)->arena);
}

/* ---- on the leader ------------------------------------------------------- */

static void *
orders_for(struct feature_node *leader, const char *node_id)
{
	struct limited o = { 0 };

	(void)node_id;
	state_each (struct team_user, u, leader->state, OBJECT_USER) {
		if (u->spec.role != USER_DEPLOYER)
			continue;
		for (uint32_t i = 0; i < u->spec.stacks.count; i++)
			strings_add(&o.stacks, leader->arena,
				    u->spec.stacks.v[i]);
		for (uint32_t i = 0; i < u->spec.previews.count; i++)
			strings_add(&o.sources, leader->arena,
				    u->spec.previews.v[i].stack);
	}
	return o.stacks.count + o.sources.count > 0
		       ? model_dup(&limited_type, &o, leader->arena)
		       : NULL;
}

static const struct feature_part evictor_part = {
	.size = sizeof(struct evictor),
	.fini = evictor_fini,
	.step = evictor_step,
	.deadline = evictor_deadline,
	.take_result = evictor_take_result,
	.orders_for = orders_for,
	.take_orders = evictor_take_orders,
};

const struct feature evict_feature = {
	.name = "evict",
	.since = RELEASE_0_5,
	.part = &evictor_part,
	.orders = &limited_type,
	.orders_follow = ON(USER),
};
