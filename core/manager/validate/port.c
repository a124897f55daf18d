/*
 * port.c - checks the ports that a service publishes: each one, all
 * together, and against those of other services.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/manager/validate/validate.h"
#include "core/model/net_item.h"
#include "core/model/port.h"
#include "core/model/proxy/route.h"

#define PORT_MAX UINT16_MAX

static bool
is_mesh(const struct port_config *p)
{
	return p->publish_mode != PUBLISH_HOST;
}

/* ---- ports of one service ----------------------------------------------- */

static int
check_port(const struct port_config *p, const struct endpoint_spec *s,
	   struct err *e)
{
	if (p->target_port == 0 || p->target_port > PORT_MAX)
		return err_set(e, -EINVAL,
			       "EndpointSpec: invalid target port %llu: want 1 "
			       "to 65535",
			       (unsigned long long)p->target_port);
	if (p->published_port > PORT_MAX)
		return err_set(e, -EINVAL,
			       "EndpointSpec: invalid published port %llu: "
			       "want 1 to 65535",
			       (unsigned long long)p->published_port);
	if (is_mesh(p) && s->mode == ENDPOINT_DNSRR)
		return err_set(e, -EINVAL,
			       "EndpointSpec: port published with ingress mode "
			       "can't be used with dnsrr mode");
	return port_check_limits(p, e);
}

static bool
same_number(const struct port_config *a, const struct port_config *b)
{
	return a->published_port != 0 &&
	       a->published_port == b->published_port &&
	       port_protocol(a) == port_protocol(b);
}

/* A task knows a port of the routing mesh by its number alone. */
static int
check_twice(const struct port_config *a, const struct port_config *b,
	    struct err *e)
{
	if (port_clashes(a, b))
		return err_set(
			e, -EINVAL,
			"EndpointSpec: duplicate published ports provided");
	if (same_number(a, b) && (is_mesh(a) || is_mesh(b)) &&
	    (is_mesh(a) != is_mesh(b) || a->target_port != b->target_port))
		return err_set(e, -EINVAL,
			       "EndpointSpec: port %llu of the routing mesh "
			       "must have the same target on all of its "
			       "addresses: publish both in host mode",
			       (unsigned long long)a->published_port);
	return 0;
}

static int
check_ports(const struct endpoint_spec *s, struct err *e)
{
	int r = 0;

	if (s->ports.count > SERVICE_PORTS_MAX)
		return err_set(e, -EINVAL,
			       "EndpointSpec: too many ports (%u): a service "
			       "can have at most %d",
			       s->ports.count, SERVICE_PORTS_MAX);
	for (uint32_t i = 0; r == 0 && i < s->ports.count; i++)
		for (uint32_t k = 0; r == 0 && k < i; k++)
			r = check_twice(&s->ports.v[k], &s->ports.v[i], e);
	for (uint32_t i = 0; r == 0 && i < s->ports.count; i++)
		r = check_port(&s->ports.v[i], s, e);
	return r;
}

/* ---- conflicts with other services -------------------------------------- */

/* Two services may publish the same host port, on different nodes. */
static int
check_pair(const struct port_config *want, const struct service *s,
	   const struct port_config *taken, struct err *e)
{
	if (!same_number(want, taken) || (!is_mesh(want) && !is_mesh(taken)) ||
	    !port_clashes(want, taken))
		return 0;
	return err_set(e, -EINVAL,
		       "port '%llu' is already in use by service '%s' (%s) as "
		       "%s port",
		       (unsigned long long)taken->published_port, s->spec.name,
		       s->head.id,
		       is_mesh(taken) ? "an ingress" : "a host-published");
}

/* Compares with the ports in the other service's spec and those it was
 * allocated. */
static int
check_service(const struct port_config *want, const struct service *s,
	      struct err *e)
{
	const struct endpoint_spec *spec = s->spec.endpoint;
	int r = 0;

	for (uint32_t i = 0; r == 0 && spec != NULL && i < spec->ports.count;
	     i++)
		r = check_pair(want, s, &spec->ports.v[i], e);
	for (uint32_t i = 0; r == 0 && i < s->endpoint.ports.count; i++)
		r = check_pair(want, s, &s->endpoint.ports.v[i], e);
	return r;
}

static int
check_others(const struct state *state, const char *name,
	     const struct endpoint_spec *want, struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < state_count(state, OBJECT_SERVICE);
	     i++) {
		const struct service *s = state_at(state, OBJECT_SERVICE, i);

		if (str_eq(s->spec.name, name))
			continue;
		for (uint32_t k = 0; r == 0 && k < want->ports.count; k++)
			r = check_service(&want->ports.v[k], s, e);
	}
	return r;
}

/* ---- the routing mesh --------------------------------------------------- */

static bool
has_ingress(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, OBJECT_NETWORK); i++)
		if (((const struct network *)state_at(state, OBJECT_NETWORK, i))
			    ->ingress)
			return true;
	return false;
}

/* A task in the network host or none cannot be reached from the mesh. */
static int
check_reachable(const struct state *state, const struct service_spec *spec,
		struct err *e)
{
	static const char *const apart[] = { "host", "none" };
	const struct task_spec *t = &spec->task;

	if (!has_ingress(state))
		return err_set(e, -ENETDOWN,
			       "service needs ingress network, but no ingress "
			       "network is present");
	for (uint32_t i = 0; i < t->networks.count; i++)
		for (size_t k = 0; k < ARRAY_LEN(apart); k++)
			if (str_eq(t->networks.v[i].target, apart[k]))
				return err_set(
					e, -EINVAL,
					"EndpointSpec: a service in "
					"the network %s cannot publish "
					"a port through the routing "
					"mesh (mode=ingress)%s",
					apart[k],
					str_eq(apart[k], "none") &&
							spec->endpoint->routes
									.count >
								0
						? ", or have routes"
						: "");
	return 0;
}

static int
check_balance(const struct service_spec *spec, struct err *e)
{
	if (port_balance(spec) == BALANCE_SOURCE_HASH &&
	    spec->endpoint != NULL &&
	    spec->endpoint->ports.count > BALANCE_HASHED_MAX)
		return err_set(
			e, -EINVAL,
			"a service with --balance source-hash can have at most "
			"%d ports: publish fewer, or use --balance local",
			BALANCE_HASHED_MAX);
	return 0;
}

int
validate_ports(const struct state *state, const char *name,
	       const struct service_spec *spec, struct err *e)
{
	const struct endpoint_spec *s = spec->endpoint;
	int r = check_balance(spec, e);

	if (r == 0 && s != NULL)
		r = check_ports(s, e);
	feature_each (f, check_service)
		if (r == 0)
			r = (*f)->check_service(state, spec, e);
	if (r < 0 || s == NULL)
		return r;
	if (endpoint_uses_ingress(s, &spec->task))
		r = check_reachable(state, spec, e);
	if (r == 0 && s->ports.count > 0)
		r = check_others(state, name, s, e);
	return r;
}
