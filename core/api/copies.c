/* copies.c - see copies.h. */
#include "core/api/copies.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/drill.h"
#include "core/model/volumes.h"
#include "core/protocol/stack.h"

const char *
copies_owner(const struct service_spec *spec)
{
	return str_or(kvs_get(&spec->labels, STACK_LABEL), spec->name);
}

static bool
mounts(const struct service_spec *spec, const char *name)
{
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, name))
			return true;
	return false;
}

static bool
owner_mounts(const struct state *s, const char *owner, const char *name)
{
	state_each (struct service, x, s, OBJECT_SERVICE)
		if (str_eq(copies_owner(&x->spec), owner) &&
		    mounts(&x->spec, name))
			return true;
	return false;
}

/* Only its claims name the users of an anonymous or templated volume. */
static bool
uses(const struct state *s, const struct service *x, const char *name)
{
	const struct object_span all = state_all_named(s, OBJECT_VOLUME, name);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		for (uint32_t k = 0; k < o->claims.count; k++)
			if (str_eq(o->claims.v[k].service, x->spec.name))
				return true;
	}
	return mounts(&x->spec, name);
}

static void
add_users(const struct state *s, const struct volume_object *copy,
	  const char *own, struct arena *a, struct strings *to)
{
	state_each (struct service, x, s, OBJECT_SERVICE) {
		const char *owner = copies_owner(&x->spec);

		if (!str_eq(owner, own) && !strings_has(to, owner) &&
		    uses(s, x, copy->copy_of) &&
		    !owner_mounts(s, owner, copy->name))
			strings_add(to, a, owner);
	}
}

/* The owner of the original may switch to the copy, as after a restore. */
static bool
uses_original(const struct state *s, const struct volume_object *copy,
	      const char *own)
{
	state_each (struct service, x, s, OBJECT_SERVICE)
		if (str_eq(copies_owner(&x->spec), own) &&
		    uses(s, x, copy->copy_of))
			return true;
	return false;
}

static void
add_for_mount(const struct state *s, const struct mount *m, const char *own,
	      struct arena *a, struct strings *to)
{
	const struct object_span all =
		state_all_named(s, OBJECT_VOLUME, str_or(m->source, ""));

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (!str_empty(o->copy_of) && !str_empty(o->node_id) &&
		    !uses_original(s, o, own))
			add_users(s, o, own, a, to);
	}
}

struct strings
copies_users(const struct state *s, struct object_span specs, struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < specs.count; i++) {
		const struct service_spec *spec = specs.v[i];
		const struct container_spec *c = spec->task.container;

		if (c == NULL || kvs_get(&spec->labels, LABEL_DRILL_OF) != NULL)
			continue;
		for (uint32_t k = 0; k < c->mounts.count; k++)
			add_for_mount(s, &c->mounts.v[k], copies_owner(spec), a,
				      &ret);
	}
	return ret;
}
