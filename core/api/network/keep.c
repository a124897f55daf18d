/* keep.c - see keep.h. */
#include "core/api/network/keep.h"

#include "core/api/control_impl.h"
#include "core/base/str.h"
#include "core/compose/label_forms.h"
#include "core/model/compose_names.h"
#include "core/model/port.h"

static bool
is_counterpart(const struct port_config *x, const struct port_config *y)
{
	return x->published_port == y->published_port &&
	       port_protocol(x) == port_protocol(y) &&
	       (x->published_port != 0 || x->target_port == y->target_port);
}

/* A port that is open at several addresses is in the list several times. */
static void
keep_ports(const struct endpoint_spec *from, struct endpoint_spec *to,
	   struct arena *a)
{
	bool *taken = arena_array(a, from->ports.count, sizeof(*taken));

	for (uint32_t i = 0; i < to->ports.count; i++) {
		struct port_config *p = &to->ports.v[i];

		for (uint32_t k = 0;
		     k < from->ports.count && str_empty(p->host_ip) &&
		     p->allow.count == 0;
		     k++) {
			if (taken[k] || !is_counterpart(&from->ports.v[k], p))
				continue;
			p->host_ip = from->ports.v[k].host_ip;
			p->allow = from->ports.v[k].allow;
			taken[k] = true;
			break;
		}
	}
}

static void
keep_routes(const struct endpoint_spec *from, struct service_spec *to,
	    struct arena *a)
{
	if (routes_of(from).count == 0 || routes_of(to->endpoint).count > 0)
		return;
	if (to->endpoint == NULL) {
		to->endpoint = arena_alloc(a, sizeof(*to->endpoint));
		to->endpoint->mode = ENDPOINT_VIP;
	}
	to->endpoint->routes = from->routes;
}

static void
keep_attachment(const struct task_spec *from,
		struct network_attachment_config *to)
{
	if (!str_empty(to->virtual_ip) || to->links.count > 0 ||
	    !str_empty(to->service))
		return;
	for (uint32_t i = 0; i < from->networks.count; i++) {
		const struct network_attachment_config *n =
			&from->networks.v[i];

		if (!str_eq(n->target, to->target))
			continue;
		to->virtual_ip = n->virtual_ip;
		to->links = n->links;
		to->service = n->service;
	}
}

void
keep_network_fields(const struct service_spec *from, struct service_spec *to,
		    struct arena *a)
{
	if (from->endpoint != NULL && to->endpoint != NULL)
		keep_ports(from->endpoint, to->endpoint, a);
	keep_routes(from->endpoint, to, a);
	for (uint32_t i = 0; i < to->task.networks.count; i++)
		keep_attachment(&from->task, &to->task.networks.v[i]);
}

/* Docker's client puts the stack's name before those of secrets and configs. */
static void
complete_name(struct control *c, const struct service_spec *s,
	      enum object_type type, const char **name)
{
	const char *stack = kvs_get(&s->labels, STACK_LABEL), *whole;

	if (str_empty(stack) || str_empty(*name))
		return;
	whole = arena_printf(c->a, "%s_%s", stack, *name);
	if (state_named(c->env->state, type, whole) != NULL)
		*name = whole;
}

bool
keep_label_forms(struct control *c, const struct service_spec *from,
		 struct service_spec *to)
{
	struct err e;
	const int r = label_forms_apply(from, to, c->a, &e);

	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	for (uint32_t i = 0; r > 0 && i < to->endpoint->routes.count; i++) {
		struct route_spec *route = &to->endpoint->routes.v[i];

		complete_name(c, to, OBJECT_SECRET, &route->users);
		for (uint32_t k = 0; k < route->error_pages.count; k++)
			complete_name(c, to, OBJECT_CONFIG,
				      &route->error_pages.v[k].value);
	}
	return r >= 0;
}
