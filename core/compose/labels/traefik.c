/* traefik.c - routes from the routers and services in the labels of Traefik 2
 * and 3. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/labels/labels.h"
#include "core/compose/labels/rule.h"
#include "core/compose/value.h"
#include "core/model/proxy/route.h"

struct router {
	const char *kind; /* "http" or "tcp" */
	struct labels options;
	const struct label *rule;
	bool is_plain;	/* it is only on port 80 */
	bool is_secure; /* it is known to have TLS */
};

/* A pattern that ends with "*" is a prefix. The list ends with NULL. */
static bool
is_among(const char *word, const char *const *patterns)
{
	for (const char *const *p = patterns; *p != NULL; p++)
		if (str_ends(*p, "*") ? strncmp(word, *p, strlen(*p) - 1) == 0
				      : str_eq(word, *p))
			return true;
	return false;
}

static int
check_known(struct translation *t, struct labels all, const char *const *known)
{
	for (uint32_t i = 0; i < all.count; i++)
		if (!is_among(all.v[i].option, known))
			return label_unknown(t, &all.v[i]);
	return 0;
}

/* Returns the names of the service's own routers or services. */
static struct strings
names_of(struct translation *t, const char *kind, const char *group)
{
	struct labels all =
		labels_below(t, t->own, "traefik.%s.%s.", kind, group);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		strings_add(&names, t->a,
			    arena_strndup(t->a, all.v[i].option,
					  strcspn(all.v[i].option, ".")));
	return names;
}

/* ---- Traefik's services -------------------------------------------------- */

static int
find_service(struct translation *t, const struct router *r, struct labels *ret)
{
	const struct label *named = labels_find(r->options, "service");
	struct strings names = names_of(t, r->kind, "services");
	const char *name = names.count > 0 ? names.v[0] : "";

	if (named != NULL)
		name = label_reference(t, named->value);
	if (named != NULL && !strings_has(&names, name))
		return label_refuse(
			t, named,
			"the labels of this service do not define %.80s: give "
			"it a port there, or remove the router",
			name);
	if (named == NULL && names.count > 1)
		return label_refuse(t, r->rule,
				    "the labels define several services: "
				    "specify which one the router uses");
	*ret = labels_below(t, t->own, "traefik.%s.services.%s.", r->kind,
			    name);
	return 0;
}

static int
set_port(struct translation *t, const struct label *port, struct doc *route)
{
	const struct doc *exposed = doc_get(t->from->service, "expose");
	const char *text = port != NULL ? port->value : NULL;

	if (text == NULL && exposed != NULL && exposed->count == 1)
		text = scalar_text(&exposed->v[0]);
	if (str_empty(text))
		return label_refuse(
			t, t->from,
			"the port is not known: add the label "
			"traefik.http.services.NAME.loadbalancer.server.port");
	labels_set(t, route, "port", text);
	return 0;
}

static int
set_service(struct translation *t, const struct router *r, struct doc *route)
{
	static const char *const ignored[] = {
		"loadbalancer.server.port",
		"loadbalancer.healthcheck.*",
		"loadbalancer.responseforwarding.*",
		"loadbalancer.sticky",
		"loadbalancer.sticky.cookie",
		NULL
	};
	struct labels all = { 0 };

	if (find_service(t, r, &all) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct label *l = &all.v[i];

		if (str_eq(l->option, "loadbalancer.server.scheme"))
			labels_set(t, route, "protocol", l->value);
		else if (str_starts(l->option,
				    label_is_true(l)
					    ? "loadbalancer.sticky"
					    : "loadbalancer.sticky.cookie."))
			labels_set(t, route, "sticky", "true");
		else if (!is_among(l->option, ignored) &&
			 !(str_eq(l->option, "loadbalancer.passhostheader") &&
			   label_is_true(l)))
			return label_unknown(t, l);
	}
	return set_port(t, labels_find(all, "loadbalancer.server.port"), route);
}

/* ---- routers ------------------------------------------------------------- */

/* Another entry point may be a port that only some clients reach. */
static int
read_entry_points(struct translation *t, struct router *r)
{
	static const char *const plain[] = { "web", "http", NULL };
	static const char *const secure[] = { "websecure", "web-secure",
					      "https", NULL };
	const struct label *l = labels_find(r->options, "entrypoints");
	struct strings names = label_words(t, l);

	r->is_secure = label_is_true(labels_find(r->options, "tls"));
	for (uint32_t i = 0; i < r->options.count; i++)
		r->is_secure |= str_starts(r->options.v[i].option, "tls.");
	for (uint32_t i = 0; i < names.count; i++) {
		const char *name = label_reference(t, names.v[i]);

		if (is_among(name, secure))
			r->is_secure = true;
		else if (!is_among(name, plain))
			return label_refuse(
				t, l,
				"the entry point %.80s may be private, but "
				"routes are public on ports 80 and 443: if "
				"that is intended, use web or websecure",
				name);
	}
	r->is_plain = names.count > 0 && !r->is_secure;
	return 0;
}

static int
read_router(struct translation *t, const char *name, struct router *r)
{
	static const char *const known[] = { "rule",
					     "rulesyntax",
					     "entrypoints",
					     "middlewares",
					     "service",
					     "priority",
					     "tls",
					     "tls.certresolver",
					     "tls.domains*",
					     "tls.passthrough",
					     "observability.*",
					     NULL };

	r->options = labels_below(t, t->own, "traefik.%s.routers.%s.", r->kind,
				  name);
	r->rule = labels_find(r->options, "rule");
	if (r->rule == NULL)
		return label_refuse(
			t, r->options.count > 0 ? r->options.v : t->own.v,
			"the router %.80s has no rule: add one with Host",
			name);
	if (str_eq(r->kind, "tcp") &&
	    !label_is_true(labels_find(r->options, "tls.passthrough")))
		return label_refuse(
			t, r->rule,
			"TCP routers are only supported with tls.passthrough: "
			"set that, or publish a port instead");
	return check_known(t, r->options, known) < 0 ? -EINVAL
						     : read_entry_points(t, r);
}

static bool
has_secure_route(const struct translation *t, const struct route_spec *name)
{
	for (uint32_t i = 0; i < t->secure_count; i++) {
		const struct doc *d = &t->routes.v[i];

		if (str_eq(scalar_text(doc_get(d, "host")), name->host) &&
		    str_eq(scalar_text(doc_get(d, "path")), name->path))
			return true;
	}
	return false;
}

static int
add_route(struct translation *t, const struct router *r, struct match m)
{
	struct route_spec name = { m.host, .path = m.path };
	struct doc *route;
	int code;

	route_normalize(&name, t->a);
	if (!r->is_secure && has_secure_route(t, &name))
		return 0; /* that one redirects from port 80 */
	if (t->routes.count == ROUTES_MAX)
		return label_refuse(t, r->rule,
				    "a service can have at most %d routes",
				    ROUTES_MAX);
	t->from = r->rule;
	route = labels_member(t, &t->routes, NULL, DOC_MAP);
	labels_set(t, route, "host", name.host);
	if (!str_empty(name.path))
		labels_set(t, route, "path", name.path);
	if (r->is_plain || str_eq(r->kind, "tcp"))
		labels_set(t, route, "tls",
			   r->is_plain ? "off" : "passthrough");
	code = traefik_middlewares(t, labels_find(r->options, "middlewares"),
				   route);
	if (code < 0)
		return code;
	if (code == TO_HTTPS && !r->is_secure) {
		t->routes.count--;
		return 0;
	}
	if (m.path != NULL && !str_ends(m.path, "/") &&
	    (doc_get(route, "auth") != NULL || doc_get(route, "allow") != NULL))
		return label_refuse(
			t, r->rule,
			"routes match whole path segments, so the access rule "
			"would no longer protect %s.php or %s2: if that is "
			"acceptable, write PathPrefix(`%s/`), which also "
			"covers %s",
			m.path, m.path, m.path, m.path);
	return doc_get(route, "redirect") != NULL ? 0
						  : set_service(t, r, route);
}

/* Adds the routes of those routers that are like the given one. */
static int
add_routers(struct translation *t, const struct router *like)
{
	struct strings names = names_of(t, like->kind, "routers");

	for (uint32_t i = 0; i < names.count; i++) {
		struct router r = *like;
		struct matches all;

		if (read_router(t, names.v[i], &r) < 0 || r.rule == NULL)
			return -EINVAL;
		if (r.is_secure != like->is_secure)
			continue;
		if (!rule_matches(r.rule->value, t->a, &all))
			return label_refuse(t, r.rule,
					    "want Host(`NAME`), perhaps with "
					    "&& PathPrefix(`/PATH`), or "
					    "several of these with ||");
		for (uint32_t k = 0; k < all.count; k++)
			if (add_route(t, &r, all.v[k]) < 0)
				return -EINVAL;
	}
	return 0;
}

int
traefik_routes(struct translation *t)
{
	static const char *const known[] = { "enable",
					     "docker.*",
					     "swarm.*",
					     "constraint-label*",
					     "http.routers.*",
					     "http.services.*",
					     "http.middlewares.*",
					     "tcp.routers.*",
					     "tcp.services.*",
					     "tcp.middlewares.*",
					     NULL };
	static const struct router passes[] = { { "tcp", .is_secure = true },
						{ "http", .is_secure = true },
						{ "http",
						  .is_secure = false } };
	struct labels all = labels_below(t, t->own, "traefik.");
	int r = check_known(t, all, known);

	for (size_t i = 0; i < ARRAY_LEN(passes) && r == 0; i++) {
		t->secure_count = t->routes.count;
		r = add_routers(t, &passes[i]);
	}
	if (r == 0 && all.count > 0 && t->routes.count == 0)
		label_notice(t, all.v,
			     "no router points to this service, so it gets no "
			     "route");
	return r;
}
