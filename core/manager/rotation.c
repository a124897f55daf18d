/* rotation.c - see rotation.h. */
#include "core/manager/rotation.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "core/model/stack_entry.h"
#include "core/protocol/stack.h"

#define ACCEPT_PREFIX "value:"

bool
rotation_has_replaced(const struct state *s, const struct content_owner *o,
		      const char *content)
{
	const struct content *c =
		state_get(s, OBJECT_CONTENT, str_or(content, ""));

	return c != NULL && !str_eq(content, o->content) &&
	       o->rotated_after != 0 && c->head.made <= o->rotated_after;
}

bool
rotation_is_waived(const struct strings *accepted, const char *secret)
{
	for (uint32_t i = 0; accepted != NULL && i < accepted->count; i++)
		if (str_starts(accepted->v[i], ACCEPT_PREFIX) &&
		    str_eq(accepted->v[i] + strlen(ACCEPT_PREFIX), secret))
			return true;
	return false;
}

static bool
is_external(const struct content_owner *o, const struct service_spec *spec)
{
	const char *stack = kvs_get(&o->spec.labels, STACK_LABEL);

	return str_empty(stack) ||
	       !str_eq(stack, kvs_get(&spec->labels, STACK_LABEL));
}

/* With Docker, a secret is replaced by removing it, and creating another one.
 * A secret of another stack may have that name by chance. */
static const struct content_owner *
owner_of(const struct state *s, const struct content_ref *r,
	 const struct service_spec *spec)
{
	const struct content_owner *o =
		state_get(s, OBJECT_SECRET, str_or(r->id, ""));

	if (o != NULL)
		return o;
	o = state_named(s, OBJECT_SECRET, str_or(r->name, ""));
	return o != NULL && (kvs_get(&o->spec.labels, STACK_LABEL) == NULL ||
			     !is_external(o, spec))
		       ? o
		       : NULL;
}

struct strings
rotation_keep(const struct state *s, struct service_spec *spec,
	      const struct strings *accepted, struct arena *a)
{
	struct container_spec *c = spec->task.container;
	struct strings kept = { 0 };

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++) {
		struct content_ref *r = &c->secrets.v[i];
		const struct content_owner *o = owner_of(s, r, spec);

		if (o == NULL || str_eq(r->content, o->content) ||
		    rotation_is_waived(accepted, o->spec.name) ||
		    (!is_external(o, spec) &&
		     !rotation_has_replaced(s, o, r->content)))
			continue;
		r->id = o->head.id;
		r->content = o->content;
		strings_add(&kept, a, o->spec.name);
	}
	return kept;
}

bool
rotation_is_removed(const struct state *s, const struct content_ref *r,
		    const struct service_spec *current)
{
	return !r->is_parcel &&
	       state_get(s, OBJECT_SECRET, str_or(r->id, "")) == NULL &&
	       (current == NULL ||
		!secret_data_is_used(current->task.container, r->content));
}

static bool
belonged_to_stack(const struct state *s, const struct content_ref *r,
		  const struct service_spec *spec)
{
	const struct object_span all = state_all_named(
		s, OBJECT_ENTRY,
		str_or(kvs_get(&spec->labels, STACK_LABEL), ""));

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_state *was =
			((const struct stack_entry *)all.v[i])->state;

		for (uint32_t k = 0; was != NULL && k < was->secrets.count; k++)
			if (str_eq(was->secrets.v[k].head.id, r->id))
				return !is_external(&was->secrets.v[k], spec);
	}
	return false;
}

const char *
rotation_removed_external(const struct state *s,
			  const struct service_spec *current,
			  const struct service_spec *to)
{
	const struct container_spec *c = to->task.container;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
		if (rotation_is_removed(s, &c->secrets.v[i], current) &&
		    !belonged_to_stack(s, &c->secrets.v[i], to))
			return c->secrets.v[i].name;
	return NULL;
}

const char *
rotation_advice(const char *secret, struct arena *a)
{
	return arena_printf(a,
			    "secret %s keeps its current value; to restore the "
			    "value that it replaced, roll back with "
			    "--accept " ACCEPT_PREFIX "%s",
			    secret, secret);
}
