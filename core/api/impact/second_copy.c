/*
 * second_copy.c - the first deployment of a running project under another name,
 * with the same env files. Only its user knows whether it is a further instance
 * or a staging copy, which must not get the credentials of production.
 */
#include <string.h>

#include "core/api/impact/impact_impl.h"
#include "core/api/rights/rights.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/state/tags.h"

static const char *
file_of(const struct variable *x)
{
	return str_or(x->file, str_or(x->source, ""));
}

/* A value from the shell, such as a host name or a port, may differ. */
static bool
has_same_files(const struct variables *was, const struct variables *now)
{
	for (uint32_t i = 0; i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *y =
			variables_find(was, x->file, x->name);

		if (*file_of(x) != '\0' && y != NULL && *file_of(y) != '\0' &&
		    !str_eq(str_or(x->value, ""), str_or(y->value, "")))
			return false;
	}
	return true;
}

/* An image's tag or a port gives no access to anything. */
static bool
reaches_program(const struct container_spec *c, const char *value)
{
	const struct strings *const lists[] = { &c->env, &c->command,
						&c->args };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		for (uint32_t k = 0; k < lists[i]->count; k++)
			if (strstr(str_or(lists[i]->v[k], ""), value) != NULL)
				return true;
	return false;
}

static bool
is_in_new_secret(const struct tx *tx, const char *value)
{
	for (size_t i = 0; i < tx->count; i++) {
		const struct content *c = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_CONTENT && c != NULL &&
		    c->data.len == strlen(value) &&
		    memcmp(c->data.p, value, c->data.len) == 0)
			return true;
	}
	return false;
}

static bool
is_passed_on(const struct tx *tx, const char *value)
{
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_SERVICE && s != NULL &&
		    reaches_program(s->spec.task.container, value))
			return true;
	}
	return is_in_new_secret(tx, value);
}

static struct name_list
shared_names(struct assessment *w, const struct variables *was)
{
	const struct variables *now = w->c->ret->variables;
	struct name_list ret = { 0 };

	for (uint32_t i = 0; i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *y =
			variables_find(was, x->file, x->name);

		if (*file_of(x) != '\0' && y != NULL && !str_empty(x->value) &&
		    str_eq(file_of(x), file_of(y)) &&
		    str_eq(x->value, y->value) &&
		    is_passed_on(&w->c->ret->tx, x->value))
			name_list_add(&ret, w->a, x->name);
	}
	return ret;
}

/* Returns whether the stack has a counterpart of each new service, and the user
 * may see them. */
static bool
is_same_project(const struct assessment *w, const char *stack)
{
	const struct tx *tx = &w->c->ret->tx;
	const char *own = w->c->r->target;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object, *twin;

		if (tx->ops[i].type != OBJECT_SERVICE || s == NULL ||
		    !str_starts(s->spec.name, own))
			continue;
		twin = state_named(w->v.state, OBJECT_SERVICE,
				   arena_printf(w->a, "%s%s", stack,
						s->spec.name + strlen(own)));
		if (twin == NULL || !str_eq(service_stack(twin), stack) ||
		    !rights_see(w->v.state, w->c->r, twin))
			return false;
	}
	return true;
}

static bool
is_first_deployment(const struct assessment *w)
{
	const struct request *r = w->c->r;

	return r->op == OP_STACK_DEPLOY && w->c->ret->variables != NULL &&
	       r->params.data_from == NULL &&
	       tags_find(w->v.state, SERVICES_OF_STACK, r->target).count == 0 &&
	       impact_continued_remains(w->c) == NULL;
}

void
impact_of_second_copy(struct assessment *w, const void *before,
		      const void *after)
{
	const struct service *to = after;
	const char *own = w->c->r->target;

	if (before != NULL || !is_first_deployment(w) ||
	    !str_starts(to->spec.name, own))
		return;
	state_each (struct service, s, w->v.state, OBJECT_SERVICE) {
		const char *stack = service_stack(s);
		const struct stack_entry *e;
		struct name_list names;

		if (!str_starts(s->spec.name, stack) ||
		    !str_eq(s->spec.name + strlen(stack),
			    to->spec.name + strlen(own)))
			continue;
		e = impact_last_entry(w->v.state, stack);
		if (e == NULL || !is_same_project(w, stack) ||
		    !has_same_files(e->variables, w->c->ret->variables))
			continue;
		names = shared_names(w, e->variables);
		if (names.count == 0)
			continue;
		impact_add(
			w, IMPACT_REFUSED, own,
			"stack %s would be a second copy of %s with the same "
			"value of %s, so it could act with the credentials "
			"of %s; to give it its own values, use another env "
			"file",
			own, stack, name_list_text(&names, w->a), stack);
		return;
	}
}
