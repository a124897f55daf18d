/*
 * undo_notes.c - 0.3.0 stored one undo step for each stack
 * (core/model/stack/stack_undo.h). It becomes entry 0 of the stack's history.
 * The current state becomes entry 1, the number by which restore points already
 * refer to it.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/migration/migration_impl.h"

/* The rest of the transaction is small. As in any history, a larger state is
 * not stored. */
#define STATE_BYTES_MAX (TX_BYTES_MAX / 4 * 3)

static void
add_services(struct stack_state *to, const struct stack_state *from,
	     const char *stack, struct strings *left_out, struct arena *a)
{
	for (uint32_t i = 0; i < from->services.count; i++) {
		const struct service_spec *s = &from->services.v[i].spec;

		if (strings_has(left_out, s->name) ||
		    !str_eq(kvs_get(&s->labels, STACK_LABEL), stack))
			continue;
		strings_add(left_out, a, s->name);
		*array_push(&to->services, a) = from->services.v[i];
	}
}

static void
add_networks(struct stack_state *to, const struct stack_state *from,
	     struct strings *left_out, struct arena *a)
{
	for (uint32_t i = 0; i < from->networks.count; i++) {
		if (strings_has(left_out, from->networks.v[i].name))
			continue;
		strings_add(left_out, a, from->networks.v[i].name);
		*array_push(&to->networks, a) = from->networks.v[i];
	}
}

static struct content_owners
owners_before(const struct content_owners *was, const struct content_owners *is,
	      struct arena *a)
{
	struct content_owners ret = { 0 };
	struct strings names = { 0 };

	for (uint32_t i = 0; i < was->count; i++) {
		strings_add(&names, a, was->v[i].spec.name);
		*array_push(&ret, a) = was->v[i];
	}
	for (uint32_t i = 0; i < is->count; i++)
		if (!strings_has(&names, is->v[i].spec.name))
			*array_push(&ret, a) = is->v[i];
	return ret;
}

/* Returns the stack as it would be after a rollback by these notes. The result
 * is in a, and points into both. */
static struct stack_state
state_before(const struct stack_state *now, const struct stack_undo *u,
	     struct arena *a)
{
	struct strings services = { 0 }, networks = { 0 };
	struct stack_state ret = {
		.secrets = owners_before(&u->was.secrets, &now->secrets, a),
		.configs = owners_before(&u->was.configs, &now->configs, a),
	};

	for (uint32_t i = 0; i < u->new_services.count; i++)
		strings_add(&services, a, u->new_services.v[i]);
	for (uint32_t i = 0; i < u->new_networks.count; i++)
		strings_add(&networks, a, u->new_networks.v[i]);
	add_services(&ret, &u->was, u->name, &services, a);
	add_services(&ret, now, u->name, &services, a);
	add_networks(&ret, &u->was, &networks, a);
	add_networks(&ret, now, &networks, a);
	return ret;
}

static struct stack_entry *
add_entry(const char *stack, uint64_t number, struct tx *tx)
{
	struct stack_entry *e = object_new(OBJECT_ENTRY);
	char id[ID_LEN + 1];

	history_id(stack, number, 0, id);
	e->head.id = arena_strdup(object_arena(e), id);
	e->stack = arena_strdup(object_arena(e), stack);
	e->number = number;
	e->kind = ENTRY_FOUND;
	e->result = ENTRY_SUCCEEDED;
	tx_put(tx, e, TX_ABSENT);
	return e;
}

static void
begin_history(const struct state *s, const struct stack_undo *u, struct tx *tx)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf packed = { .secret = true };
	const struct stack_state now = capture_stack(s, u->name, &a);
	const struct stack_state before = state_before(&now, u, &a);
	struct stack_entry *e;

	model_pack(&stack_state_type, &before, &packed);
	if (packed.len > STATE_BYTES_MAX)
		return;
	e = add_entry(u->name, 0, tx);
	e->was_settled = true;
	e->state = model_dup(&stack_state_type, &before, object_arena(e));
	(void)add_entry(u->name, 1, tx);
}

/* Docker's client removes a stack piece by piece, which left its notes. */
void
migrate_undo_notes(const struct state *s, const void *object, struct tx *tx)
{
	const struct stack_undo *u = object;

	if (controllers_has_stack(s, u->name) &&
	    history_newest(s, u->name) == 0)
		begin_history(s, u, tx);
	tx_delete(tx, OBJECT_STACK, u->head.id, u->head.version.index);
}
