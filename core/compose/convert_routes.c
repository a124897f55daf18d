/* convert_routes.c - the routes of a service: x-routes. */
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/label_forms.h"

/* A guard that is empty, as by a variable without a value, must not open the
 * route to all. */
static const char *
empty_guard(const struct doc *d, const struct route_spec *r)
{
	const struct doc *auth = doc_get(d, "auth");

	if (doc_get(d, "allow") != NULL && r->allow.count == 0 &&
	    !r->allows_cluster)
		return "allow";
	if (doc_get(auth, "users") != NULL && str_empty(r->users))
		return "users";
	if (doc_get(auth, "forward") != NULL && str_empty(r->forward))
		return "forward";
	return auth != NULL && str_empty(r->users) && str_empty(r->forward)
		       ? "auth"
		       : NULL;
}

int
convert_route(const struct cursor *p, struct arena *a, struct route_spec *r,
	      struct err *e)
{
	struct err why;

	if (p->d->kind == DOC_MAP) {
		if (fill_record(p, a, &route_spec_type, r, e) < 0)
			return -EINVAL;
		route_normalize(r, a);
	} else if (route_read(str_or(scalar_text(p->d), ""), a, r, &why) < 0) {
		return cursor_fail(p, e, "%s", why.msg);
	}
	if (empty_guard(p->d, r) != NULL)
		return cursor_fail(p, e,
				   "\"%s\" is empty: give it a value, or "
				   "remove it to allow all",
				   empty_guard(p->d, r));
	return route_check(r, &why) < 0 ? cursor_fail(p, e, "%s", why.msg) : 0;
}

/* Replaces the key of a secret or config by its name. A label may also have the
 * name itself, because the managers do not know the file. */
static int
complete_name(const struct convert *c, const struct cursor *p, const char *kind,
	      const char **name)
{
	const char *key = str_or(*name, "");
	struct shared found;

	if (p->up->up == &c->top &&
	    doc_get(doc_get(c->top.d, kind), key) == NULL)
		return 0;
	if (convert_find(c, kind, key, p, &found) < 0)
		return -EINVAL;
	*name = found.name;
	return 0;
}

/* p is the route, or the service with the label. */
static int
complete_names(const struct convert *c, const struct cursor *p,
	       struct route_spec *r)
{
	for (uint32_t i = 0; i < r->error_pages.count; i++)
		if (complete_name(c, p, "configs", &r->error_pages.v[i].value) <
		    0)
			return -EINVAL;
	return str_empty(r->users) ? 0
				   : complete_name(c, p, "secrets", &r->users);
}

int
convert_routes(const struct convert *c, const struct cursor *p,
	       struct endpoint_spec *ret)
{
	struct cursor all;

	if (!fill_get(p, "x-routes", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		struct route_spec *r = array_push(&ret->routes, c->a);

		if (convert_route(&one, c->a, r, c->e) < 0 ||
		    complete_names(c, &one, r) < 0)
			return -EINVAL;
	}
	return 0;
}

int
convert_label_forms(const struct convert *c, const struct cursor *p,
		    struct service_spec *s)
{
	struct err why;
	const int r = label_forms_apply(NULL, s, c->a, &why);

	if (r < 0)
		return cursor_fail(p, c->e, "%s", why.msg);
	for (uint32_t i = 0; r > 0 && i < s->endpoint->routes.count; i++)
		if (complete_names(c, p, &s->endpoint->routes.v[i]) < 0)
			return -EINVAL;
	return 0;
}
