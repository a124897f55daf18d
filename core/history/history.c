/* history.c - see history.h: the feature's row, and the list of entries. */
#include "core/history/history.h"

#include <stdlib.h>
#include <string.h>

#include "core/api/impact/impact.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/manager/controllers.h"
#include "core/manager/references.h"
#include "core/manager/remains.h"
#include "core/manager/update/commands.h"
#include "core/model/naming.h"

static int
by_number(const void *x, const void *y)
{
	const struct stack_entry *a = *(const struct stack_entry *const *)x;
	const struct stack_entry *b = *(const struct stack_entry *const *)y;

	return a->number < b->number ? -1 : a->number > b->number;
}

static int
by_age(const void *x, const void *y)
{
	const struct object *a = *(const struct object *const *)x;
	const struct object *b = *(const struct object *const *)y;

	return a->made < b->made ? -1 : a->made > b->made;
}

enum numbering { NUMBERED, UNNUMBERED };

/* The index ignores case, and the names of stacks do not. */
static struct entries
collect(const struct state *s, const char *stack, enum numbering which,
	struct arena *a)
{
	const struct object_span all = state_all_named(s, OBJECT_ENTRY, stack);
	struct entries ret = { .state = s };

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		if (str_eq(e->stack, stack) && !remains_is(e) &&
		    (e->request == NULL) == (which == NUMBERED))
			*array_push(&ret, a) = e;
	}
	if (ret.count > 1)
		qsort(ret.v, ret.count, sizeof(const void *),
		      which == NUMBERED ? by_number : by_age);
	return ret;
}

struct entries
history_entries(const struct state *s, const char *stack, struct arena *a)
{
	return collect(s, stack, NUMBERED, a);
}

struct entries
history_unnumbered(const struct state *s, const char *stack, struct arena *a)
{
	return collect(s, stack, UNNUMBERED, a);
}

uint64_t
history_newest(const struct state *s, const char *stack)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct entries all = history_entries(s, stack, &a);

	return all.count > 0 ? all.v[all.count - 1]->number : 0;
}

uint32_t
history_index(struct entries all, uint64_t number)
{
	uint32_t at = 0;

	while (at < all.count && all.v[at]->number != number)
		at++;
	return at;
}

uint32_t
history_last_request(struct entries all)
{
	uint32_t last = all.count - 1;

	while (last > 0 && all.v[last]->kind == ENTRY_SCALE)
		last--;
	return last;
}

bool
history_is_joined(const struct control *c, const struct stack_entry *e)
{
	for (size_t i = 0; i < c->ret->tx.count; i++) {
		const struct stack_entry *x = c->ret->tx.ops[i].object;

		if (x != NULL && c->ret->tx.ops[i].type == OBJECT_ENTRY &&
		    str_eq(x->stack, e->stack) && x->number > e->number)
			return false;
	}
	return true;
}

void
history_id(const char *stack, uint64_t x, uint64_t y, char ret[ID_LEN + 1])
{
	const uint64_t numbers[] = { x, y };
	uint64_t seed = hash_add(hash_add(HASH_BEGIN, stack, strlen(stack)),
				 numbers, sizeof(numbers));

	id_make(&seed, ret);
}

const char *
history_author(const struct control *c)
{
	const struct node_object *n =
		state_get(c->env->state, OBJECT_NODE, control_asker(c));
	const char *login = str_or(c->r->login, "unknown");

	return n != NULL ? arena_printf(c->a, "%s@%s", login, node_name(n))
			 : login;
}

static bool
matches(const struct filters *f, const struct stack_entry *e, struct arena *a)
{
	return control_filter_prefix(f, "author", e->author) &&
	       (filters_match(f, "kind",
			      enum_name(&entry_kind_names, e->kind)) ||
		(e->event != ENTRY_REVISES &&
		 filters_match(f, "kind",
			       enum_name(&entry_event_names, e->event)))) &&
	       filters_match(f, "result",
			     enum_name(&entry_result_names, e->result)) &&
	       filters_match(
		       f, "number",
		       e->request != NULL
			       ? ""
			       : arena_printf(a, "%llu",
					      (unsigned long long)e->number));
}

/* A pending request that has run without making an entry is not listed. */
static void
put_entry(struct control_list *l, const struct filters *f,
	  const struct stack_entry *e)
{
	struct stack_entry shown = *e;

	if (!matches(f, e, l->c->a) ||
	    (e->request != NULL && e->result == ENTRY_SUCCEEDED))
		return;
	shown.phase = (int)progress_phase(l->c, e);
	control_list_put(l, &stack_entry_type, &shown);
}

static void
put_numbered(struct control_list *l, const struct filters *f,
	     struct entries all, uint32_t at)
{
	const struct stack_entry *to =
		at == rollback_last_change(all) ? rollback_target(all) : NULL;
	struct stack_entry shown = *all.v[at];

	shown.event = (int)events_classify(all, at);
	if (to != NULL)
		shown.rollback_to =
			(struct opt_u64){ .v = to->number, .set = true };
	put_entry(l, f, &shown);
}

static void
add_names(const struct content_owners *all, struct strings *to, struct arena *a)
{
	for (uint32_t i = 0; i < all->count; i++)
		*array_push(to, a) = all->v[i].spec.name;
}

/* A viewer's answer has none of these fields. */
static void
list_variables(struct control *c)
{
	const struct stack_entry *last =
		impact_last_entry(c->env->state, c->r->target);
	const struct stack_entry *removed = impact_remains(c);
	struct variables shown = { 0 };

	if (last == NULL || last->variables == NULL)
		last = removed;
	if (last != NULL && last->variables != NULL)
		shown.all = last->variables->all;
	if (removed != NULL) {
		add_names(&removed->state->secrets, &shown.contents, c->a);
		add_names(&removed->state->configs, &shown.contents, c->a);
	}
	control_reply_object(c, &variables_type, &shown);
}

static void
list_entries(struct control *c)
{
	static const char *const allowed[] = { "author", "kind", "number",
					       "result", NULL };
	const struct entries all =
		history_entries(c->env->state, c->r->target, c->a);
	const struct entries others =
		history_unnumbered(c->env->state, c->r->target, c->a);
	struct control_list l;
	struct filters f;

	if (c->r->params.variables) {
		list_variables(c);
		return;
	}
	if (!control_filters(c, allowed, &f))
		return;
	if (all.count == 0 &&
	    !controllers_has_stack(c->env->state, c->r->target)) {
		control_error(c->ret, 404, "nothing found in stack: %s",
			      c->r->target);
		return;
	}
	control_list_begin(c, (struct object_span){ 0 }, &l);
	for (uint32_t i = 0, k = 0; i < all.count || k < others.count;)
		if (i == all.count ||
		    (k < others.count && others.v[k]->result != ENTRY_RUNNING &&
		     others.v[k]->head.made < all.v[i]->head.made))
			put_entry(&l, &f, others.v[k++]);
		else
			put_numbered(&l, &f, all, i++);
	control_list_end(&l);
}

static void
list_references(struct reference_list *l, const void *object)
{
	const struct stack_entry *e = object;

	if (e->state != NULL)
		references_add_stack(l, e->stack, e->state);
}

/* Keeps the current version, the one before it, and the target of a rollback.
 */
static struct object_span
list_old_entries(const struct state *s, struct arena *a)
{
	owned(map_fini) struct map stacks = { 0 };
	LIST_OF(const void *) ret = { 0 };

	state_each (struct stack_entry, e, s, OBJECT_ENTRY) {
		struct entries all = { 0 };
		const struct stack_entry *target;
		uint32_t current;

		if (map_put(&stacks, e->stack, &stacks) == NULL)
			all = history_entries(s, e->stack, a);
		if (all.count == 0)
			continue;
		target = rollback_target(all);
		current = rollback_last_change(all);
		for (uint32_t i = 0; i + 1 < current; i++)
			if (all.v[i] != target)
				*array_push(&ret, a) = all.v[i];
	}
	return (struct object_span){ ret.v, ret.count };
}

static const struct control_handler handlers[] = {
	{ OP_STACK_HISTORY, list_entries },
	{ OP_STACK_PROGRESS, progress_request },
	{ OP_STACK_DEPLOY, queue_deploy },
	{ OP_STACK_ROLLBACK, queue_rollback },
	{ OP_STACK_REMOVE, queue_remove },
	{ OP_STACK_CANCEL, queue_cancel },
	{ 0 },
};

const struct feature history_feature = {
	.name = "history",
	.size = sizeof(struct judge),
	.init = judge_init,
	.fini = judge_fini,
	.changed = judge_changed,
	.step = judge_step,
	.part = &judge_part,
	.report = &exec_report_type,
	.handlers = handlers,
	.problems = recovery_problems,
	.amend = record_changes,
	.references =
		&(const struct reference_source){ OBJECT_ENTRY, list_references,
						  NEED_ROLLBACK,
						  list_old_entries },
};
