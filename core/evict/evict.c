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

#define PAUSE_MS 1000  /* between two measurements */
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
	LIST(all, "All", 2, 0, scratch),
	U64(space.total_bytes, "TotalBytes", 3, 0),
	U64(space.free_bytes, "FreeBytes", 4, 0),
	U64(space.total_inodes, "TotalInodes", 5, 0),
	U64(space.free_inodes, "FreeInodes", 6, 0));
#undef THIS
/* clang-format on */

const struct call_kind scratch_call = { "scratch-sizes", &scratches_type,
					&scratches_type, 120 };

/* ---- the container that has filled the disk ------------------------------ */

enum unit { UNIT_BYTES, UNIT_INODES };

static uint64_t
held_by(const struct scratch *x, enum unit u)
{
	return u == UNIT_BYTES ? x->bytes : x->inodes;
}

static uint64_t
room_of(const struct disk_space *d, enum unit u)
{
	return u == UNIT_BYTES ? d->free_bytes : d->free_inodes;
}

static uint64_t
growth_of(const struct scratches *before, const struct scratch *x, enum unit u)
{
	const uint64_t has = held_by(x, u);

	for (uint32_t i = 0; i < before->all.count; i++)
		if (str_eq(before->all.v[i].task_id, x->task_id))
			return has -
			       min_u64(has, held_by(&before->all.v[i], u));
	return has;
}

static const struct scratch *
choose_by(const struct scratches *before, const struct scratches *now,
	  enum unit u, uint64_t share)
{
	const uint64_t had = room_of(&before->space, u),
		       left = room_of(&now->space, u);
	const struct scratch *ret = NULL;
	uint64_t most = 0;

	for (uint32_t i = 0; left < had / 2 && i < now->all.count; i++) {
		const struct scratch *x = &now->all.v[i];
		const uint64_t own = growth_of(before, x, u);
		uint64_t held = 0, grown = 0;

		for (uint32_t k = 0; own > most && k < now->all.count; k++)
			if (str_eq(now->all.v[k].stack, x->stack)) {
				held += held_by(&now->all.v[k], u);
				grown += growth_of(before, &now->all.v[k], u);
			}
		if (held > share && grown > (had - left) / 2) {
			ret = x;
			most = own;
		}
	}
	return ret;
}

const struct scratch *
evict_choose(const struct scratches *before, const struct scratches *now)
{
	const struct disk_scratch share = disk_scratch_max(&now->space);

	return choose_by(before, now, UNIT_BYTES, share.bytes)
		       ?: choose_by(before, now, UNIT_INODES, share.inodes);
}

/* ---- on each node -------------------------------------------------------- */

struct evictor {
	struct arena orders_arena, arena;
	struct limited orders;
	/* The last measurement with enough room, or else that with the most. */
	struct scratches before;
	struct disk_space seen; /* when the last one began */
	uint64_t call;		/* the ID of the open one, or 0 */
	uint64_t began_ms, due_ms;
};

static void
evictor_take_orders(struct feature_node *n, const void *orders)
{
	static const struct limited none;
	struct evictor *f = n->self;

	if (model_equal(&limited_type, orders ?: &none, &f->orders))
		return;
	arena_fini(&f->orders_arena);
	model_copy(&limited_type, orders ?: &none, &f->orders_arena,
		   &f->orders);
	f->before.space = f->seen = (struct disk_space){ 0 };
	f->call = 0;
}

/* Returns whether the room differs by an eighth, and by more than a few files.
 */
static bool
has_changed(const struct disk_space *x, const struct disk_space *y, enum unit u)
{
	const uint64_t more = max_u64(room_of(x, u), room_of(y, u));

	return more - min_u64(room_of(x, u), room_of(y, u)) >
	       more / 8 + (u == UNIT_BYTES ? 1U << 20 : 100);
}

static uint64_t
evictor_deadline(const struct feature_node *n)
{
	const struct evictor *f = n->self;

	if (f->orders.stacks.count + f->orders.sources.count == 0 ||
	    f->call != 0 || !n->is_member || !n->has_containers ||
	    n->agent == NULL || n->stops)
		return UINT64_MAX;
	return has_changed(&f->seen, n->space, UNIT_BYTES) ||
			       has_changed(&f->seen, n->space, UNIT_INODES)
		       ? f->due_ms
		       : UINT64_MAX;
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

	if (evictor_deadline(n) > n->now.mono_ms)
		return;
	f->seen = *n->space;
	f->began_ms = n->now.mono_ms;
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
	f->call = rand_next(n->rand_state) | 1;
	n->call(n->node, &(struct call_order){ &scratch_call, f->call, ask,
					       "the disk" });
}

static void
remember(struct evictor *f, const struct scratches *now)
{
	const enum unit u =
		disk_bytes_to_free(&now->space) > 0 ? UNIT_BYTES : UNIT_INODES;

	if (disk_is_short(&now->space) &&
	    room_of(&now->space, u) <= room_of(&f->before.space, u))
		return;
	arena_fini(&f->arena);
	model_copy(&scratches_type, now, &f->arena, &f->before);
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
	if (r->record == NULL || n->agent == NULL)
		return;
	remember(f, r->record);
	x = evict_choose(&f->before, r->record);
	if (x == NULL || !is_shared(n, agent_evictable(n->agent, n->arena)))
		return;
	f->seen = (struct disk_space){ .free_bytes =
					       UINT64_MAX }; /* look again */
	n->say(n->node, true,
	       "stack %s is filling the disk: evicting its task %s, which has "
	       "%llu MB in %llu files outside of volumes",
	       x->stack, x->task_id, (unsigned long long)(x->bytes / 1000000),
	       (unsigned long long)x->inodes);
	agent_evict(n->agent, x->task_id, n->now);
}

static void
evictor_fini(void *self)
{
	struct evictor *f = self;

	arena_fini(&f->orders_arena);
	arena_fini(&f->arena);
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
	.part = &evictor_part,
	.orders = &limited_type,
	.orders_follow = ON(USER),
};
