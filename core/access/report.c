/* report.c - tells the user who can reach the ports of a service. */
#include <string.h>

#include "core/access/access_impl.h"
#include "core/api/impact/exposure.h"
#include "core/api/rights/rights_impl.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/impact.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/status.h"

static const struct port_config proxy_ports[] = {
	{ .published_port = PROXY_HTTP_PORT },
	{ .published_port = PROXY_HTTPS_PORT },
};

static bool
is_closed_on(const struct controllers *m, const struct node_object *n,
	     const struct port_config *p)
{
	return m != NULL &&
	       checks_port_verdict(m, n->head.id, (uint16_t)p->published_port,
				   port_protocol(p)) == PORT_CLOSED;
}

static const char *
ranges_text(const struct port_ranges *all, struct arena *a)
{
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		name_list_add(&names, a, port_range_text(&all->v[i], a));
	return name_list_text(&names, a);
}

/* ---- after a deployment -------------------------------------------------- */

/* The services of a stack share the sentence about the proxies' ports. */
static void
warn_if_closed(const struct control_env *env, const struct port_config *v,
	       size_t count, const char *owner, struct arena *a,
	       struct strings *to)
{
	struct port_ranges closed = { 0 };
	struct name_list hosts = { 0 };

	state_each (struct node_object, n, env->state, OBJECT_NODE) {
		bool has_closed = false;

		for (size_t i = 0; i < count; i++) {
			if (!port_obeys_firewall(&v[i]) ||
			    !is_closed_on(env->controllers, n, &v[i]))
				continue;
			port_ranges_add(&closed, &v[i], a);
			has_closed = true;
		}
		if (has_closed)
			name_list_add(
				&hosts, a,
				str_or(n->description.hostname, n->head.id));
	}
	if (closed.count > 0)
		strings_add(to, a,
			    arena_printf(a,
					 "The firewall of %s closes port %s "
					 "(%s) to the Internet. To admit "
					 "visitors, open it in that firewall.",
					 name_list_text(&hosts, a),
					 ranges_text(&closed, a), owner));
}

void
access_warn_of_service(const struct control_env *env, const struct service *s,
		       struct arena *a, struct strings *to)
{
	warn_if_closed(env, s->endpoint.ports.v, s->endpoint.ports.count,
		       s->spec.name, a, to);
	if (routes_of(s->spec.endpoint).count > 0)
		warn_if_closed(
			env, proxy_ports, ARRAY_LEN(proxy_ports),
			arena_printf(a, "the routes of %s", s->spec.name), a,
			to);
}

/* ---- the summary of a stack ---------------------------------------------- */

struct listing {
	const struct state *state;
	const struct controllers *m;
	struct arena *a;
	struct strings bypassing;
	struct buf text;
};

static bool
is_unconfirmed(const struct service *s, const struct port_config *p)
{
	const int protocol = port_protocol(p);
	const bool is_random =
		port_is_random(s->spec.endpoint, p->published_port, protocol);

	return s->unconfirmed != NULL &&
	       access_has_port(&s->unconfirmed->entries, s->spec.name,
			       is_random ? 0 : p->published_port, protocol);
}

/* s is NULL for a port of the proxies. */
static bool
is_reachable(const struct listing *l, const struct service *s,
	     const struct port_config *p)
{
	const bool is_held = s != NULL && is_unconfirmed(s, p);

	state_each (struct node_object, n, l->state, OBJECT_NODE)
		if (exposure_is_public(n) && !is_closed_on(l->m, n, p) &&
		    !(is_held && n->has_public_addr &&
		      (access_joined_later(n, s) ||
		       kvs_get(&n->spec.labels, LABEL_PUBLIC_ADDRESS) == NULL)))
			return true;
	return false;
}

static void
list_ranges(struct listing *l, const struct port_ranges *all, const char *owner)
{
	for (uint32_t i = 0; i < all->count; i++)
		buf_printf(&l->text, "%s%s (%s)", l->text.len > 0 ? ", " : "",
			   all->v[i].last == 0
				   ? "a random port"
				   : port_range_text(&all->v[i], l->a),
			   owner);
}

static const char *
short_name(const char *name, const char *stack, struct arena *a)
{
	const char *prefix = arena_printf(a, "%s_", stack);

	return name + (str_starts(name, prefix) ? strlen(prefix) : 0);
}

static void
list_service(struct listing *l, const struct service *s, const char *stack)
{
	const char *name = s->spec.name;
	struct port_ranges plain = { 0 }, bypassing = { 0 };

	for (uint32_t i = 0; i < s->endpoint.ports.count; i++) {
		const struct port_config *p = &s->endpoint.ports.v[i];

		if (!port_is_open_to_all(p))
			continue;
		if (access_has_port(&l->bypassing, name, p->published_port,
				    port_protocol(p)))
			port_ranges_add(&bypassing, p, l->a);
		else if (is_reachable(l, s, p))
			port_ranges_add(&plain, p, l->a);
	}
	name = short_name(name, stack, l->a);
	list_ranges(l, &plain, name);
	list_ranges(l, &bypassing,
		    arena_printf(l->a, "%s, by --firewall-bypass", name));
}

/* Its ports are only open on its own host. */
static void
list_one_off(struct listing *l, const struct task *t, const char *stack)
{
	const struct node_object *n =
		state_get(l->state, OBJECT_NODE, str_or(t->node_id, ""));
	struct port_ranges open = { 0 };

	if (n == NULL || !exposure_is_public(n) ||
	    task_state_ended(t->status.state))
		return;
	for (uint32_t i = 0; i < t->status.ports.ports.count; i++) {
		const struct port_config *p = &t->status.ports.ports.v[i];

		if (port_is_open_to_all(p) && !is_closed_on(l->m, n, p))
			port_ranges_add(&open, p, l->a);
	}
	list_ranges(l, &open,
		    arena_printf(l->a, "a one-off task of %s",
				 short_name(t->service_name, stack, l->a)));
}

static void
list_one_offs(struct listing *l, const char *stack)
{
	const struct task_span all = state_tasks_of_service(l->state, "");

	for (size_t i = 0; i < all.count; i++)
		if (task_is_one_off(all.v[i]) &&
		    str_eq(task_stack(all.v[i]), stack))
			list_one_off(l, all.v[i], stack);
}

static void
list_proxies(struct listing *l)
{
	const char *separator = l->text.len > 0 ? ", " : "";
	const size_t len = l->text.len;

	for (size_t i = 0; i < ARRAY_LEN(proxy_ports); i++) {
		if (!is_reachable(l, NULL, &proxy_ports[i]))
			continue;
		buf_printf(&l->text, "%s%u/tcp", separator,
			   (unsigned)proxy_ports[i].published_port);
		separator = " and ";
	}
	if (l->text.len > len)
		buf_puts(&l->text, " (routes)");
}

const char *
access_describe_stack(const struct state *s, const struct controllers *m,
		      const char *stack, struct arena *a)
{
	struct listing l = { .state = s, .m = m, .a = a };
	bool has_routes = false;
	const char *ret;

	if (exposure_public_node(s) == NULL)
		return NULL;
	l.bypassing = access_bypassing_ports(state_cluster(s), a);
	state_each (struct service, x, s, OBJECT_SERVICE) {
		if (!str_eq(service_stack(x), stack))
			continue;
		list_service(&l, x, stack);
		has_routes |= routes_of(x->spec.endpoint).count > 0;
	}
	list_one_offs(&l, stack);
	if (has_routes)
		list_proxies(&l);
	ret = l.text.len > 0 ? arena_strdup(a, buf_cstr(&l.text)) : "no ports";
	buf_fini(&l.text);
	return ret;
}

/* ---- problems ------------------------------------------------------------ */

static bool
find_unconfirmed(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct service *x = object;
	const struct node_object *n =
		x->unconfirmed != NULL ? exposure_public_node(s->env->state)
				       : NULL;
	struct name_list ports = { 0 };
	const char *flags = "";

	if (n == NULL)
		return false;
	for (uint32_t i = 0; i < x->unconfirmed->entries.count; i++) {
		const char *entry = x->unconfirmed->entries.v[i];

		name_list_add(&ports, s->a, entry + strcspn(entry, ":") + 1);
		flags = arena_printf(s->a,
				     "%s--accept " IMPACT_TOPIC_PORT ":%s ",
				     flags, entry);
	}
	ret->cause = arena_printf(
		s->a,
		"its port %s was published while no host had a public address, "
		"but %s has one now; the port is closed to the Internet at the "
		"hosts' own public addresses, but NAT may forward visitors to "
		"it",
		name_list_text(&ports, s->a), problem_host_name(s, n->head.id));
	ret->remedy = arena_printf(
		s->a,
		"publish the port at 127.0.0.1 or give it x-allow, and deploy "
		"again; or open it to the Internet: swarm service update %s%s",
		flags, x->spec.name);
	return true;
}

const struct finder access_problems[] = {
	{ 217, "port-unconfirmed", OBJECT_SERVICE, find_unconfirmed },
	{ 0 },
};
