/* remembered.c - a stack keeps the routes that were converted from its labels.
 * See compose.h. */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/compose.h"
#include "core/compose/labels/labels.h"
#include "core/model/naming.h"

bool
compose_has_converted_routes(const struct service_list *deployed)
{
	for (uint32_t i = 0; i < deployed->count; i++)
		if (kvs_get(&deployed->v[i].spec.labels,
			    LABEL_ROUTES_FROM_LABELS) != NULL)
			return true;
	return false;
}

static const char *
full_name(const char *stack, const struct doc *service, struct arena *a)
{
	return arena_printf(a, "%s_%s", stack, service->key);
}

struct strings
compose_convertible_services(const struct doc *d, const char *stack,
			     struct arena *a)
{
	const struct doc *all = doc_get(d, "services");
	struct strings ret = { 0 };

	for (uint32_t i = 0; all != NULL && i < all->count; i++) {
		const struct doc *s = &all->v[i];

		if (doc_get(s, "x-routes") == NULL &&
		    (labels_of(s, a).count > 0 ||
		     doc_get(s, "x-ports") != NULL))
			strings_add(&ret, a, full_name(stack, s, a));
	}
	return ret;
}

void
compose_mark_converted_routes(struct stack *s, const struct strings *services,
			      struct arena *a)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct service_spec *spec = &s->services.v[i].spec;

		if (strings_has(services, spec->name) &&
		    routes_of(spec->endpoint).count > 0)
			spec->labels =
				kvs_with(&spec->labels, a,
					 LABEL_ROUTES_FROM_LABELS, "true");
	}
}

int
compose_check_keeps_routes(const struct stack *s,
			   const struct strings *services,
			   const struct service_list *deployed, struct err *e)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct service_spec *is = &s->services.v[i].spec;
		const struct service_spec *was =
			deployed_service(deployed, is->name);

		if (was == NULL || routes_of(was->endpoint).count == 0 ||
		    routes_of(is->endpoint).count > 0 ||
		    !strings_has(services, is->name) ||
		    kvs_get(&is->labels, LABEL_ROUTES) != NULL)
			continue;
		return err_set(
			e, -EINVAL,
			"%s would lose its route for %s, because the file only "
			"has labels for another proxy: to convert the labels "
			"from now on, run \"swarm compose up -d "
			"--routes-from-labels\" once; to remove the route, "
			"give "
			"the service \"x-routes: []\"",
			is->name, routes_of(was->endpoint).v[0].host);
	}
	return 0;
}
