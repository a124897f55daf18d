/* heritage.c - see heritage.h. */
#include "core/manager/homes/heritage.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/homes.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/unnamed.h"

static bool
is_recalled(const struct service_spec *spec)
{
	return behavior_has(&spec->labels, BEHAVIOR_RECALLS_ANONYMOUS_VOLUMES);
}

/* A deleted volume has no claims, and a restored one has no labels. */
static bool
belongs_to(const struct volume_object *o, const struct service_spec *spec,
	   enum creation how)
{
	const char *stack = kvs_get(&o->labels, LABEL_PROTECT_STACK);

	if (str_empty(o->unnamed_of) ||
	    !unnamed_is_name_of(o->name, spec->name, o->unnamed_of,
				o->unnamed_at))
		return false;
	return stack != NULL
		       ? str_eq(stack, kvs_get(&spec->labels, STACK_LABEL))
		       : how == CREATED_BY_ROLLBACK || is_recalled(spec);
}

static bool
is_live(const struct volume_object *o)
{
	return !str_empty(o->node_id);
}

/* Returns the newest live volume, or else the newest deleted one, or NULL. */
static const struct volume_object *
last_volume(const struct state *state, const struct service_spec *spec,
	    enum creation how)
{
	const struct volume_object *last = NULL;

	state_each (struct volume_object, o, state, OBJECT_VOLUME) {
		if (!belongs_to(o, spec, how))
			continue;
		if (last == NULL || is_live(o) > is_live(last) ||
		    (is_live(o) == is_live(last) &&
		     o->head.made > last->head.made))
			last = o;
	}
	return last;
}

struct heritage
heritage_find(const struct state *state, const struct service_spec *spec,
	      enum creation how, struct arena *a)
{
	const struct volume_object *last;
	struct heritage h = { 0 };

	if (!homes_may_keep_unnamed(spec))
		return h;
	last = last_volume(state, spec, how);
	if (last == NULL) {
		if (is_recalled(spec))
			h.key = arena_printf(
				a, "%s/%s",
				str_or(kvs_get(&spec->labels, STACK_LABEL), ""),
				spec->name);
		return h;
	}
	h.key = last->unnamed_of;
	state_each (struct volume_object, o, state, OBJECT_VOLUME)
		if (belongs_to(o, spec, how) && is_live(o) &&
		    !o->unnamed_by_mount &&
		    str_eq(o->unnamed_of, last->unnamed_of))
			strings_add(&h.paths, a, o->unnamed_at);
	return h;
}

void
heritage_apply(const struct state *state, const struct heritage *h,
	       struct service *s)
{
	s->unnamed_key = arena_strdup(object_arena(s), h->key);
	s->unnamed = strings_copy(&h->paths, object_arena(s));
	homes_recall_unnamed(state, s);
}
