/* check.c - checks routes against the tables, and the settings of the proxies.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/manager/scheduler/constraint.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/port.h"
#include "core/proxy/proxy.h"

static bool
is_own_port(uint64_t port)
{
	return port == PROXY_HTTP_PORT || port == PROXY_HTTPS_PORT;
}

int
proxy_check_labels(const struct state *s, const struct kvs *labels,
		   struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings nodes =
		proxy_label_list(labels, LABEL_PROXY_CONSTRAINT, &a);

	(void)s;
	if (constraints_check(&nodes, e) < 0)
		return err_wrap(e, -EINVAL, "invalid --proxy-constraint");
	if (str_eq(kvs_get(labels, LABEL_PROXY_PROTOCOL), "on") &&
	    proxy_label_list(labels, LABEL_TRUSTED_PROXY, &a).count == 0)
		return err_set(e, -EINVAL,
			       "--proxy-protocol must be off, or on with a "
			       "--trusted-proxy");
	return 0;
}

/* ---- secrets and configs ------------------------------------------------- */

static int
find_data(const struct state *s, enum object_type type, const char *name,
	  struct bytes *ret, struct err *e)
{
	const struct content_owner *o = state_named(s, type, name);
	const struct content *c =
		o != NULL ? state_get(s, OBJECT_CONTENT, o->content) : NULL;

	if (c == NULL)
		return err_set(e, -EINVAL, "%s %.100s not found",
			       object_type_name(type), name);
	*ret = c->data;
	return 0;
}

int
proxy_users(const struct state *s, const char *secret, struct arena *a,
	    struct kvs *ret, struct err *e)
{
	struct bytes data = { 0 };

	if (find_data(s, OBJECT_SECRET, secret, &data, e) < 0)
		return -EINVAL;
	if (route_users_read(data, a, ret, e) < 0)
		return err_wrap(e, -EINVAL, "secret %s", secret);
	return 0;
}

int
proxy_page(const struct state *s, const char *config, struct arena *a,
	   const char **ret, struct err *e)
{
	struct bytes data = { 0 };

	if (find_data(s, OBJECT_CONFIG, config, &data, e) < 0)
		return -EINVAL;
	if (route_page_read(data, a, ret, e) < 0)
		return err_wrap(e, -EINVAL, "config %s", config);
	return 0;
}

static bool
reads(const struct route_spec *r, enum object_type type, const char *name)
{
	if (type == OBJECT_SECRET)
		return str_eq(r->users, name);
	for (uint32_t i = 0; i < r->error_pages.count; i++)
		if (str_eq(r->error_pages.v[i].value, name))
			return true;
	return false;
}

/* Returns the name of a route that reads the secret or config, or NULL. */
static const char *
reader_of(const struct state *s, enum object_type type, const char *name,
	  struct arena *a)
{
	const struct route_maintenances all = state_cluster(s)->maintenances;

	state_each (struct service, v, s, OBJECT_SERVICE) {
		struct route_specs routes = routes_of(v->spec.endpoint);

		for (uint32_t i = 0; i < routes.count; i++)
			if (reads(&routes.v[i], type, name))
				return route_name(&routes.v[i], a);
	}
	for (uint32_t i = 0; type == OBJECT_CONFIG && i < all.count; i++)
		if (str_eq(all.v[i].page, name))
			return all.v[i].name;
	return NULL;
}

int
proxy_check_content(const struct state *s, enum object_type type,
		    const struct content_spec *spec, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *route = reader_of(s, type, spec->name, &a), *page;
	struct kvs users;

	if (route == NULL ||
	    (type == OBJECT_SECRET
		     ? route_users_read(spec->data, &a, &users, e)
		     : route_page_read(spec->data, &a, &page, e)) == 0)
		return 0;
	return err_wrap(e, -EINVAL, "the route %s reads its %s from %s", route,
			type == OBJECT_SECRET ? "users" : "page", spec->name);
}

/* ---- routes -------------------------------------------------------------- */

bool
proxy_obeys_routes(const struct state *s, enum swarm_release release)
{
	if (release >= RELEASE_THIS)
		return true;
	state_each (struct service, v, s, OBJECT_SERVICE) {
		struct route_specs all = routes_of(v->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++)
			if (model_needs(&route_spec_type, &all.v[i]).release >
			    release)
				return false;
	}
	return true;
}

uint64_t
proxy_port_taken(const struct endpoint_spec *e)
{
	for (uint32_t i = 0; e != NULL && i < e->ports.count; i++)
		if (port_protocol(&e->ports.v[i]) == PROTO_TCP &&
		    is_own_port(e->ports.v[i].published_port))
			return e->ports.v[i].published_port;
	return 0;
}

/* A host has one certificate, or is passed through as a whole. */
static int
check_against(const struct route_spec *r, struct route_specs others,
	      const char *owner, struct err *e)
{
	for (uint32_t i = 0; i < others.count; i++) {
		const struct route_spec *o = &others.v[i];

		if (!str_eq(r->host, o->host))
			continue;
		if (route_has_name_of(r, o))
			return err_set(e, -EINVAL,
				       "service %s already has this route",
				       owner);
		if (r->tls == ROUTE_TLS_PASSTHROUGH ||
		    o->tls == ROUTE_TLS_PASSTHROUGH ||
		    (route_needs_cert(r) && route_needs_cert(o) &&
		     (r->tls == ROUTE_TLS_INTERNAL) !=
			     (o->tls == ROUTE_TLS_INTERNAL)))
			return err_set(e, -EINVAL,
				       "service %s has this host with a "
				       "different tls setting",
				       owner);
	}
	return 0;
}

static int
check_route(const struct state *s, const char *name, const struct route_spec *r,
	    struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct kvs users;
	const char *page;

	if (route_check(r, e) < 0 ||
	    (!str_empty(r->users) &&
	     proxy_users(s, r->users, &a, &users, e) < 0))
		return -EINVAL;
	for (uint32_t i = 0; i < r->error_pages.count; i++)
		if (proxy_page(s, r->error_pages.v[i].value, &a, &page, e) < 0)
			return -EINVAL;
	state_each (struct service, o, s, OBJECT_SERVICE)
		if (!str_eq(o->spec.name, name) &&
		    check_against(r, routes_of(o->spec.endpoint), o->spec.name,
				  e) < 0)
			return -EINVAL;
	return 0;
}

/* A redirect to below its own path needs a route that takes those requests. */
static int
check_loop(const struct route_spec *r, struct route_specs all, struct err *e)
{
	if (str_empty(r->redirect_path) ||
	    !str_eq(str_or(r->redirect, r->host), r->host) ||
	    !route_path_within(r->redirect_path, r->path))
		return 0;
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].host, r->host) &&
		    !route_path_within(r->path, all.v[i].path) &&
		    route_path_within(r->redirect_path, all.v[i].path))
			return 0;
	return err_set(
		e, -EINVAL,
		"it redirects to itself: give the service a route for %s",
		r->redirect_path);
}

static int
check_ports(const struct service_spec *routed, const struct service_spec *other,
	    struct err *e)
{
	uint64_t port = proxy_port_taken(other->endpoint);

	if (port == 0 || routes_of(routed->endpoint).count == 0)
		return 0;
	return err_set(
		e, -EINVAL,
		"the routes of service %s need port %d, which service %s "
		"publishes: replace that port with a route (x-routes, or "
		"--route), or publish another port",
		routed->name, (int)port, other->name);
}

static int
check_all_ports(const struct state *s, const struct service_spec *own,
		struct err *e)
{
	state_each (struct service, o, s, OBJECT_SERVICE)
		if (!str_eq(o->spec.name, own->name) &&
		    (check_ports(own, &o->spec, e) < 0 ||
		     check_ports(&o->spec, own, e) < 0))
			return -EINVAL;
	return check_ports(own, own, e);
}

int
proxy_check_service(const struct state *s, const struct service_spec *spec,
		    struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *name = str_or(spec->name, "");
	struct endpoint_spec *own = spec->endpoint;
	struct route_specs all = routes_of(own);

	if (all.count == 0 && proxy_port_taken(own) == 0)
		return 0;
	if (all.count > ROUTES_MAX ||
	    routes_ports(own, &a).count > ROUTE_PORTS_MAX)
		return err_set(
			e, -EINVAL,
			"a service can have at most %d routes, to %d ports",
			ROUTES_MAX, ROUTE_PORTS_MAX);
	if (endpoint_routes_to_host(own, &spec->task) &&
	    (routes_find_port(all, PROXY_HTTP_PORT) >= 0 ||
	     routes_find_port(all, PROXY_HTTPS_PORT) >= 0))
		return err_set(e, -EINVAL,
			       "on the host network, ports 80 and 443 belong "
			       "to the proxy: use another port for the program "
			       "and its route");
	for (uint32_t i = 0; i < all.count; i++)
		if (check_route(s, name, &all.v[i], e) < 0 ||
		    check_loop(&all.v[i], all, e) < 0 ||
		    check_against(&all.v[i], (struct route_specs){ all.v, i },
				  name, e) < 0)
			return err_wrap(e, -EINVAL, "route %.100s",
					route_name(&all.v[i], &a));
	return check_all_ports(
		s, &(struct service_spec){ name, .endpoint = own }, e);
}
