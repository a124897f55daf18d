/* removal.c - writes the remains of a removed stack (core/manager/remains.h),
 * and hands them over to its next deployment. */
#include "core/api/impact/impact.h"
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/manager/remains.h"
#include "core/model/drill.h"
#include "core/model/point.h"
#include "core/model/stack/behavior.h"
#include "core/model/volumes.h"

/* ---- the removal --------------------------------------------------------- */

static void
add_name(struct stack_entry *e, enum object_type type, const char *name,
	 struct arena *a)
{
	if (!remains_name(e, type, name))
		*array_push(&e->changes, a) =
			(struct stack_change){ object_type_name(type), name,
					       .action = STACK_REMOVE };
}

static bool
writes_to(const struct stack_state *stack, const char *name)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct container_spec *c =
			stack->services.v[i].spec.task.container;

		for (uint32_t k = 0; c != NULL && k < c->mounts.count; k++)
			if (!c->mounts.v[k].read_only &&
			    str_eq(c->mounts.v[k].source, name))
				return true;
	}
	return false;
}

/* The directories that services only read have claims, too. */
static bool
is_claimed(const struct stack_entry *e, const struct volume_object *o)
{
	for (uint32_t i = 0; o->kind != VOLUME_FOLDER && i < o->claims.count;
	     i++)
		if (remains_name(e, OBJECT_SERVICE, o->claims.v[i].service))
			return true;
	return false;
}

static void
add_names(const struct control *c, const struct stack_state *stack,
	  struct stack_entry *e)
{
	for (uint32_t i = 0; i < stack->services.count; i++)
		add_name(e, OBJECT_SERVICE, stack->services.v[i].spec.name,
			 c->a);
	state_each (struct volume_object, o, c->env->state, OBJECT_VOLUME)
		if (is_claimed(e, o) || writes_to(stack, o->name))
			add_name(e, OBJECT_VOLUME, o->name, c->a);
}

/* The first version of each name counts. */
static void
add_owners(const struct stack_state *stack, enum object_type type,
	   struct stack_entry *e, struct arena *a)
{
	const struct content_owners *all = stack_owners(stack, type);
	struct content_owners *to =
		type == OBJECT_SECRET ? &e->state->secrets : &e->state->configs;

	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(kvs_get(&all->v[i].spec.labels, STACK_LABEL),
			   e->stack) &&
		    remains_owner(e, type, all->v[i].spec.name) == NULL)
			*array_push(to, a) = all->v[i];
}

static void
add_contents(const struct stack_state *stack, struct stack_entry *e,
	     struct arena *a)
{
	add_owners(stack, OBJECT_SECRET, e, a);
	add_owners(stack, OBJECT_CONFIG, e, a);
}

/* The data of a preview or restore test is not the only copy. */
static bool
is_copy(const struct stack_state *stack)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct kvs *labels = &stack->services.v[i].spec.labels;

		if (kvs_get(labels, LABEL_PREVIEW) != NULL ||
		    kvs_get(labels, LABEL_DRILL_OF) != NULL)
			return true;
	}
	return false;
}

static bool
gets_points(const struct stack_state *stack)
{
	for (uint32_t i = 0; i < stack->services.count; i++) {
		const struct kvs *labels = &stack->services.v[i].spec.labels;

		if (behavior_has(labels, BEHAVIOR_CREATES_RESTORE_POINTS) ||
		    kvs_get(labels, LABEL_POINT_ON_DEPLOY) != NULL)
			return true;
	}
	return false;
}

/* The next deployment's restore point gets it. A removal must not fail because
 * of its size. */
static void
add_version(const struct stack_state *last, struct stack_entry *e)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	if (!gets_points(last))
		return;
	model_pack(&stack_state_type, last, &packed);
	if (packed.len > TX_BYTES_MAX / 4)
		return;
	e->state->services = last->services;
	e->state->networks = last->networks;
}

static void
add_earlier(const struct stack_entry *earlier, struct stack_entry *e,
	    struct arena *a)
{
	for (uint32_t i = 0; i < earlier->changes.count; i++) {
		const struct stack_change *x = &earlier->changes.v[i];

		add_name(e, enum_from_name(&object_type_names, x->type),
			 x->name, a);
	}
	add_contents(earlier->state, e, a);
	e->variables =
		e->variables != NULL
			? variables_merge(earlier->variables, e->variables, a)
			: earlier->variables;
}

static bool
is_worth_keeping(const struct stack_entry *e)
{
	for (uint32_t i = 0;
	     e->variables != NULL && i < e->variables->all.count; i++)
		if (!str_empty(e->variables->all.v[i].value))
			return true;
	return e->state->secrets.count + e->state->configs.count > 0 ||
	       e->state->services.count > 0;
}

static void
put_remains(struct edits *edits, const struct stack_entry *earlier,
	    struct stack_entry from)
{
	char id[ID_LEN + 1];
	struct stack_entry *e;

	history_id(from.stack, 0, UINT64_MAX, id);
	e = earlier != NULL ? edits_change(edits, earlier)
			    : edits_new(edits, OBJECT_ENTRY, id);
	from.head = e->head;
	model_copy(&stack_entry_type, &from, object_arena(e), e);
}

/* Docker's client removes the services first, and then the other objects, so
 * the stack may be complete only in an earlier entry. */
void
removal_keep(const struct control *c, struct edits *edits, const char *stack)
{
	const struct state *s = c->env->state;
	const struct entries all = history_entries(s, stack, c->a);
	const struct stack_entry *earlier = remains_of(s, stack);
	const struct stack_state now = capture_stack(s, stack, c->a);
	struct stack_entry e = {
		.stack = stack,
		.kind = ENTRY_CHANGE,
		.result = ENTRY_SUCCEEDED,
		.ended_at = c->env->now.wall_ns,
		.request = &(struct entry_request){ .op = OP_STACK_REMOVE,
						    .user_id = c->r->user_id },
		.was_settled = all.count == 0 ||
			       all.v[all.count - 1]->result == ENTRY_SUCCEEDED,
		.variables = now.variables,
		.state = arena_alloc(c->a, sizeof(struct stack_state)),
	};
	const struct stack_state *last = &now;

	add_names(c, &now, &e);
	add_contents(&now, &e, c->a);
	for (uint32_t i = all.count; i > 0; i--) {
		const struct stack_state *was = all.v[i - 1]->state;

		if (was == NULL)
			continue;
		add_names(c, was, &e);
		if (last->services.count == 0) {
			add_contents(was, &e, c->a);
			last = was;
			e.was_settled = all.v[i - 1]->was_settled;
		}
	}
	if (is_copy(last) || remains_data(s, &e) == REMAINS_NO_DATA)
		return;
	add_version(last, &e);
	if (earlier != NULL)
		add_earlier(earlier, &e, c->a);
	if (is_worth_keeping(&e))
		put_remains(edits, earlier, e);
}

/* ---- the next deployment ------------------------------------------------- */

static bool
is_deployed(const struct control *c, enum object_type type, const char *name)
{
	const struct tx *tx = &c->ret->tx;

	for (size_t i = 0; i < tx->count; i++)
		if (tx->ops[i].type == type && tx->ops[i].object != NULL &&
		    str_eq(object_name(tx->ops[i].object, c->a), name))
			return true;
	return state_named(c->env->state, type, name) != NULL;
}

static void
drop_deployed(const struct control *c, enum object_type type,
	      struct content_owners *all)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (!is_deployed(c, type, all->v[i].spec.name))
			all->v[kept++] = all->v[i];
	all->count = kept;
}

/* A deployment of some services leaves the secrets of the others for later. */
void
removal_hand_over(const struct control *c, struct edits *edits)
{
	const struct stack_entry *e = impact_continued_remains(c);
	struct stack_entry rest;

	if (e == NULL)
		return;
	model_copy(&stack_entry_type, e, c->a, &rest);
	rest.variables = NULL;
	rest.state->services.count = rest.state->networks.count = 0;
	drop_deployed(c, OBJECT_SECRET, &rest.state->secrets);
	drop_deployed(c, OBJECT_CONFIG, &rest.state->configs);
	if (c->r->params.prune || !is_worth_keeping(&rest))
		edits_delete(edits, e);
	else if (!model_equal(&stack_entry_type, e, &rest))
		put_remains(edits, e, rest);
}

/* The last version holds on to its images, so it is kept only while a
 * deployment may start on its data. */
void
removal_expire(const struct state *s, struct edits *edits,
	       const struct stack_entry *e)
{
	const enum remains_data data = remains_data(s, e);
	struct stack_entry *to;

	if (data == REMAINS_NO_DATA) {
		edits_delete(edits, e);
		return;
	}
	if (e->state->services.count == 0 ||
	    (data == REMAINS_LIVE && !controllers_has_stack(s, e->stack)))
		return;
	to = edits_change(edits, e);
	to->state->services.count = to->state->networks.count = 0;
	if (!is_worth_keeping(to))
		edits_delete(edits, e);
}
