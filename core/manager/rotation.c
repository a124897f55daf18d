/* rotation.c - see rotation.h. */
#include "core/manager/rotation.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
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

const char *
rotation_advice(const char *secret, struct arena *a)
{
	return arena_printf(a,
			    "secret %s keeps its current value; to restore the "
			    "value that it replaced, roll back with "
			    "--accept " ACCEPT_PREFIX "%s",
			    secret, secret);
}
