/* convert_routes.c - the routes of a service: x-routes. */
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"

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

static int
long_route(const struct convert *c, const struct cursor *p,
	   struct route_spec *r)
{
	struct shared found;

	if (fill_record(p, c->a, &route_spec_type, r, c->e) < 0)
		return -EINVAL;
	route_normalize(r, c->a);
	if (empty_guard(p->d, r) != NULL)
		return cursor_fail(p, c->e,
				   "\"%s\" is empty: give it a value, or leave "
				   "it out to allow all",
				   empty_guard(p->d, r));
	for (uint32_t i = 0; i < r->error_pages.count; i++) {
		struct kv *page = &r->error_pages.v[i];

		if (convert_find(c, "configs", str_or(page->value, ""), p,
				 &found) < 0)
			return -EINVAL;
		page->value = found.name;
	}
	if (str_empty(r->users))
		return 0;
	if (convert_find(c, "secrets", r->users, p, &found) < 0)
		return -EINVAL;
	r->users = found.name;
	return 0;
}

int
convert_routes(const struct convert *c, const struct cursor *p,
	       struct endpoint_spec *ret)
{
	struct cursor all;
	struct err why;

	if (!fill_get(p, "x-routes", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		struct route_spec *r = array_push(&ret->routes, c->a);
		bool is_long = one.d->kind == DOC_MAP;

		if (is_long && long_route(c, &one, r) < 0)
			return -EINVAL;
		if ((!is_long && route_read(str_or(scalar_text(one.d), ""),
					    c->a, r, &why) < 0) ||
		    route_check(r, &why) < 0)
			return cursor_fail(&one, c->e, "%s", why.msg);
	}
	return 0;
}
