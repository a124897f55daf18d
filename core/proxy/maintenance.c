/* maintenance.c - the requests that begin and end the maintenance of routes. */
#include <errno.h>

#include "core/api/control_impl.h"
#include "core/base/str.h"
#include "core/proxy/proxy.h"

/* Returns the name as routes have it, or NULL after a reply. */
static const char *
name_of(struct control *c, const char *text)
{
	struct route_spec r = { 0 };
	struct err ignored;

	if (route_read(str_or(text, ""), c->a, &r, &ignored) == 0 &&
	    r.port == 0 && !str_empty(r.host))
		return route_name(&r, c->a);
	control_error(c->ret, 400,
		      "invalid route \"%.100s\": want HOST or HOST/PATH",
		      str_or(text, ""));
	return NULL;
}

/* Without a route for exactly this path, a part of it would stay open. */
static int
check_covers(struct control *c, const struct route_maintenance *m,
	     struct err *e)
{
	state_each (struct service, s, c->env->state, OBJECT_SERVICE) {
		struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++)
			if (route_maintenance_covers(m, &all.v[i]) &&
			    (str_eq(m->name, all.v[i].host) ||
			     str_eq(m->name, route_name(&all.v[i], c->a))))
				return 0;
	}
	return err_set(
		e, -ENOENT,
		"there is no route %.100s, or its TLS is passed through: "
		"see \"swarm route ls\"",
		m->name);
}

static int
complete(struct control *c, struct route_maintenance *m, struct err *e)
{
	struct route_spec r = { "a", .port = 1, .allow = m->allow };
	const char *page;

	route_normalize(&r, c->a);
	m->allow = r.allow;
	m->allows_cluster |= r.allows_cluster;
	m->since = c->env->now.wall_ns;
	if (m->retry_after_ns == 0)
		m->retry_after_ns = ROUTE_RETRY_AFTER_NS;
	if (m->retry_after_ns < NS_PER_S)
		return err_set(e, -EINVAL, "--retry-after must be 1s or more");
	if (route_check(&r, e) < 0 ||
	    (!str_empty(m->page) &&
	     proxy_page(c->env->state, m->page, c->a, &page, e) < 0))
		return -EINVAL;
	return check_covers(c, m, e);
}

/* Returns the cluster's list without the one of this name. */
static struct route_maintenances
others(struct control *c, const char *name)
{
	const struct route_maintenances all =
		state_cluster(c->env->state)->maintenances;
	struct route_maintenances ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (!str_eq(all.v[i].name, name))
			*array_push(&ret, c->a) = all.v[i];
	return ret;
}

static void
store(struct control *c, struct route_maintenances all)
{
	struct cluster next = *state_cluster(c->env->state);
	struct cluster *to = object_new(OBJECT_CLUSTER);

	next.maintenances = all;
	model_copy(object_table(OBJECT_CLUSTER), &next, object_arena(to), to);
	tx_put(&c->ret->tx, to, next.head.version.index);
	control_propose(c, 200, "{}\n");
}

void
proxy_maintenance_on(struct control *c)
{
	struct route_maintenances all;
	struct route_maintenance m;
	struct err e;
	int r;

	if (!control_body(c, &route_maintenance_type, &m) ||
	    (m.name = name_of(c, m.name)) == NULL)
		return;
	all = others(c, m.name);
	r = complete(c, &m, &e);
	if (r == 0 && all.count == ROUTE_MAINTENANCES_MAX)
		r = err_set(&e, -EINVAL,
			    "%d host names are already in maintenance mode: "
			    "turn it off for one first",
			    ROUTE_MAINTENANCES_MAX);
	if (r < 0) {
		control_spec_error(c->ret, r, e.msg);
		return;
	}
	*array_push(&all, c->a) = m;
	store(c, all);
}

/* It is no error if the route is open already, but a wrong name is. */
void
proxy_maintenance_off(struct control *c)
{
	const char *name = name_of(c, str_or(c->r->params.name, ""));
	const struct route_maintenances all =
		state_cluster(c->env->state)->maintenances;
	const struct route_maintenance *above;
	struct route_maintenances rest;
	struct route_spec r = { 0 };
	struct err e;

	if (name == NULL)
		return;
	rest = others(c, name);
	(void)route_read(name, c->a, &r, &e); /* it has been read before */
	above = route_maintenance_of(rest, &r);
	if (rest.count < all.count)
		store(c, rest);
	else if (above != NULL)
		control_error(c->ret, 409,
			      "%s is in maintenance mode as part of %s: turn "
			      "it off there",
			      name, above->name);
	else if (check_covers(c, &(struct route_maintenance){ .name = name },
			      &e) < 0)
		control_spec_error(c->ret, -ENOENT, e.msg);
	else
		control_reply_text(c, "{}\n");
}
