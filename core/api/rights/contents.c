/* contents.c - the secrets and configs that a deployer may change, and give to
 * a service. */
#include <errno.h>

#include "core/api/rights/rights_impl.h"
#include "core/api/secret.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/references.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"

struct readers {
	const char *stranger; /* a service or feature outside; or NULL */
	bool has_any;
	bool has_sibling; /* a service of the stack, which the holder may enter
			   */
};

static struct readers
readers_of(const struct holder *h, const struct content_owner *o,
	   const char *stack)
{
	struct reference_walk walk = { h->state,
				       .needs = NEED_SERVICE | NEED_FEATURE };
	struct readers ret = { 0 };
	const struct reference *r;
	struct err ignored;

	while ((r = references_next(&walk)) != NULL) {
		const struct service *s;

		if (!references_name(r, o))
			continue;
		ret.has_any = true;
		s = r->need == NEED_SERVICE
			    ? state_named(h->state, OBJECT_SERVICE, r->user)
			    : NULL;
		if (s == NULL || !holder_has(h, s))
			ret.stranger = arena_strdup(h->a, r->user);
		else if (r->id != NULL && str_eq(service_stack(s), stack))
			ret.has_sibling |=
				reach_check(h, stack, s->spec.name,
					    &s->spec.task, &ignored) == 0;
	}
	return ret;
}

/* A route or a setting reads the new data without a change of any service. */
int
contents_check_readers(const struct holder *h, const struct content_owner *o,
		       struct err *e)
{
	const char *stranger = readers_of(h, o, NULL).stranger;

	if (stranger == NULL)
		return 0;
	return err_set(e, -EACCES,
		       "the %s %s is also used outside of the stacks of %s, by "
		       "%s: ask an admin to change it",
		       object_type_name(o->head.type), o->spec.name,
		       h->user->name, stranger);
}

/* A secret that only a privileged service has is not for its neighbours. */
static bool
may_use(const struct holder *h, const struct content_owner *o,
	const char *stack)
{
	const struct readers all = readers_of(h, o, stack);

	return all.has_sibling ||
	       (!all.has_any &&
		str_eq(kvs_get(&o->spec.labels, STACK_LABEL), stack));
}

/* An object that is not in the tables is part of the transaction, and is
 * checked there. */
int
contents_check_uses(const struct holder *h, const struct service_spec *from,
		    const struct service_spec *to, struct err *e)
{
	for (int type = OBJECT_SECRET; type <= OBJECT_CONFIG; type++) {
		const struct ref_list all = control_secret_list_of(
			to->task.container, (enum object_type)type);

		for (uint32_t i = 0; i < all.count; i++) {
			const struct content_owner *o =
				state_get(h->state, (enum object_type)type,
					  str_or(all.v[i].id, ""));

			if (o == NULL ||
			    (from != NULL && control_secret_is_used(from, o)) ||
			    may_use(h, o, kvs_get(&to->labels, STACK_LABEL)))
				continue;
			return err_set(e, -EACCES,
				       "%s is a deployer, and may not give the "
				       "%s %s to the service %s: ask an admin "
				       "to deploy that",
				       h->user->name,
				       object_type_name(o->head.type),
				       o->spec.name, to->name);
		}
	}
	return 0;
}
