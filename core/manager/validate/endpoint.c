/*
 * endpoint.c - checks what a service asks of its networks beyond an attachment:
 * fixed addresses, links, and another service's network namespaces.
 */
#include <errno.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/manager/allocator/pool.h"
#include "core/manager/validate/validate.h"
#include "core/model/follower.h"
#include "core/model/naming.h"

/* ---- fixed addresses ---------------------------------------------------- */

static bool
is_withheld(const struct network *n, uint32_t base, const char *text,
	    uint32_t v4)
{
	const char *gateway = str_or(n->gateway, n->ipam.gateway);

	for (uint32_t i = 0; i < n->ipam.auxiliary.count; i++)
		if (str_eq(n->ipam.auxiliary.v[i].value, text))
			return true;
	return str_empty(gateway) ? v4 == base + 1 : str_eq(gateway, text);
}

static int
check_address(const struct network *n, const char *text, struct err *e)
{
	const char *subnet = str_or(n->subnet, n->ipam.subnet);
	uint32_t base;
	unsigned bits;
	struct ip ip;

	if (!ip_parse(text, &ip) || !ip_is_v4(&ip))
		return err_set(e, -EINVAL,
			       "network %s: invalid address \"%.60s\": want an "
			       "IPv4 address",
			       n->name, text);
	if (!subnet_parse(str_or(subnet, ""), &base, &bits))
		return err_set(e, -EINVAL,
			       "network %s has no fixed subnet: configure one "
			       "that contains the address %s",
			       n->name, text);
	if (ip_v4(&ip) <= base || ip_v4(&ip) >= subnet_end(base, bits))
		return err_set(e, -EINVAL,
			       "network %s: %s is not a usable host address in "
			       "its subnet %s",
			       n->name, text, subnet);
	if (is_withheld(n, base, text, ip_v4(&ip)))
		return err_set(e, -EINVAL,
			       "network %s: %s is the gateway or an auxiliary "
			       "address: choose another one",
			       n->name, text);
	return 0;
}

static int
check_unique(const struct state *state, const char *name,
	     const struct network *n, const char *text, struct err *e)
{
	state_each (struct service, s, state, OBJECT_SERVICE) {
		const struct service_spec *o = &s->spec;

		for (uint32_t k = 0; k < o->task.networks.count; k++)
			if (str_eq(o->task.networks.v[k].virtual_ip, text) &&
			    str_eq(o->task.networks.v[k].target, n->head.id) &&
			    !str_eq(o->name, name))
				return err_set(e, -EINVAL,
					       "network %s: service %s already "
					       "has the address %s",
					       n->name, o->name, text);
	}
	return 0;
}

static int
check_fixed(const struct state *state, const struct service_spec *spec,
	    const struct network_attachment_config *c, struct err *e)
{
	const struct network *n =
		state_get(state, OBJECT_NETWORK, str_or(c->target, ""));
	int r;

	if (str_empty(c->virtual_ip) || n == NULL)
		return 0;
	if (spec->endpoint != NULL && spec->endpoint->mode == ENDPOINT_DNSRR)
		return err_set(e, -EINVAL,
			       "a service with the endpoint mode dnsrr has no "
			       "virtual IP, so it cannot have %.60s",
			       c->virtual_ip);
	r = check_address(n, c->virtual_ip, e);
	return r < 0 ? r : check_unique(state, spec->name, n, c->virtual_ip, e);
}

/* ---- followers ---------------------------------------------------------- */

static int
check_pair(const struct service_spec *follower,
	   const struct service_spec *owner, struct err *e)
{
	const char *why = NULL;

	if (follower_owner(&owner->task) != NULL)
		why = "has no network of its own";
	else if (mode_is_job(mode_of(owner)))
		why = "is a job";
	else if (mode_is_per_node(mode_of(owner)) &&
		 !mode_is_per_node(mode_of(follower)))
		why = "is global: make both global";
	else if (!mode_is_per_node(mode_of(owner)) &&
		 mode_is_per_node(mode_of(follower)))
		why = "is not global: make both global, or neither";
	if (why == NULL)
		return 0;
	return err_set(e, -EINVAL, "%s cannot use the network of %s, which %s",
		       follower->name, owner->name, why);
}

/* The owner may be created later, as in a stack. */
static int
check_follower(const struct state *state, const struct service_spec *spec,
	       struct err *e)
{
	const char *name = follower_owner(&spec->task);
	const struct service *owner = state_named(state, OBJECT_SERVICE, name);

	if (!str_eq(spec->task.networks.v[0].target, "none"))
		return err_set(
			e, -EINVAL,
			"a service that uses the network of %.100s must be "
			"attached to the network none",
			name);
	if (spec->endpoint != NULL && spec->endpoint->ports.count > 0)
		return err_set(
			e, -EINVAL,
			"a service that uses the network of %.100s cannot "
			"publish ports itself: publish them on that service",
			name);
	if (str_eq(name, spec->name))
		return err_set(
			e, -EINVAL,
			"a service cannot use its own network as a sidecar");
	return owner != NULL ? check_pair(spec, &owner->spec, e) : 0;
}

static int
check_as_owner(const struct state *state, const struct service_spec *spec,
	       struct err *e)
{
	struct object_span all = state_all(state, OBJECT_SERVICE);
	int r = 0;

	/* Any other service is a good owner for most followers. */
	if (mode_of(spec) == MODE_REPLICATED &&
	    follower_owner(&spec->task) == NULL)
		return 0;
	for (size_t i = 0; i < all.count && r == 0; i++) {
		const struct service_spec *o =
			&((const struct service *)all.v[i])->spec;

		if (follower_owner(&o->task) != NULL &&
		    str_eq(follower_owner(&o->task), spec->name) &&
		    !str_eq(o->name, spec->name))
			r = check_pair(o, spec, e);
	}
	return r;
}

int
validate_endpoints(const struct state *state, const struct service_spec *spec,
		   struct err *e)
{
	const struct task_spec *t = &spec->task;
	int r = follower_owner(t) != NULL ? check_follower(state, spec, e) : 0;

	for (uint32_t i = 0; r == 0 && i < t->networks.count; i++) {
		const struct network_attachment_config *c = &t->networks.v[i];

		if (!str_empty(c->service) && t->networks.count > 1)
			return err_set(
				e, -EINVAL,
				"a service that uses the network of %.100s "
				"cannot be in other networks",
				c->service);
		if (c->links.count > ALIASES_MAX)
			return err_set(e, -EINVAL,
				       "too many links (%u): a service can "
				       "have at most %d",
				       c->links.count, ALIASES_MAX);
		r = check_fixed(state, spec, c, e);
	}
	return r < 0 ? r : check_as_owner(state, spec, e);
}
