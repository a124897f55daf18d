/*
 * convert_one_host.c - Compose has a single host, and some files rely on that.
 * Services that meet on the host are kept together, and notices name what a
 * cluster cannot provide.
 */
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/model/follower.h"
#include "core/model/naming.h"
#include "core/protocol/overview.h"

#define HOST_GATEWAY "host-gateway"
#define DOCKER_GATEWAY "172.17.0.1" /* of Docker's default bridge */
#define DOCKER_CONTAINERS "/var/lib/docker/containers"
#define DIGITS "0123456789"

/* The word may be an address, which must not be a part of a longer one. */
static bool
any_has(const struct strings *texts, const char *word)
{
	for (uint32_t i = 0; i < texts->count; i++)
		for (const char *s = str_or(texts->v[i], ""), *at = s;
		     (at = strstr(at, word)) != NULL; at++)
			if ((at == s || strspn(at - 1, DIGITS) == 0) &&
			    strspn(at + strlen(word), DIGITS) == 0)
				return true;
	return false;
}

static bool
mentions(const struct container_spec *c, const char *address)
{
	return !str_empty(address) &&
	       (any_has(&c->command, address) || any_has(&c->args, address) ||
		any_has(&c->env, address) || any_has(&c->hosts, address));
}

static bool
is_on_host(const struct service_spec *s)
{
	return s->task.networks.count == 1 &&
	       str_eq(s->task.networks.v[0].target, "host");
}

/* ---- services that meet -------------------------------------------------- */

/* The file asks for several nodes. Replicas on one host would share a port. */
static bool
is_spread(const struct service_spec *s)
{
	return mode_is_per_node(mode_of(s)) ||
	       s->task.placement->max_replicas > 0 ||
	       (is_on_host(s) && service_replicas(s) > 1);
}

/* Such a folder does not tie a service to a node, because it does not survive a
 * reboot. */
static bool
is_for_sockets(const struct mount *m)
{
	return m->type == MOUNT_BIND && !path_is_given(m->source) &&
	       (str_starts(m->source, "/run/") ||
		str_starts(m->source, "/var/run/"));
}

static bool
share_sockets(const struct container_spec *x, const struct container_spec *y)
{
	for (uint32_t i = 0; i < x->mounts.count; i++)
		for (uint32_t k = 0; k < y->mounts.count; k++)
			if (is_for_sockets(&x->mounts.v[i]) &&
			    !x->mounts.v[i].read_only &&
			    is_for_sockets(&y->mounts.v[k]) &&
			    (path_is_within(x->mounts.v[i].source,
					    y->mounts.v[k].source) ||
			     path_is_within(y->mounts.v[k].source,
					    x->mounts.v[i].source)))
				return true;
	return false;
}

static bool
is_reached_by(const struct service_spec *s, const struct service_spec *caller)
{
	const struct container_spec *c = caller->task.container;

	if (s == caller || is_spread(s) || is_spread(caller))
		return false;
	return (is_on_host(s) &&
		(is_on_host(caller) || any_has(&c->hosts, HOST_GATEWAY))) ||
	       share_sockets(s->task.container, c);
}

/* A follower runs where its owner does. */
static void
keep_together(const struct convert *c, const struct service_spec *member)
{
	const char *name = str_or(follower_owner(&member->task), member->name);

	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		struct service_spec *s = &c->stack->services.v[i].spec;

		if (str_eq(s->name, name) &&
		    kvs_get(&s->labels, LABEL_TOGETHER) == NULL)
			s->labels = kvs_with(&s->labels, c->a, LABEL_TOGETHER,
					     c->stack->name);
	}
}

/* A deployment does not tie services that have shared such a folder without the
 * label: they may have run apart for long. */
static bool
have_met_untied(const struct convert *c, const struct service_spec *s,
		const struct service_spec *caller)
{
	const struct service_list *all = c->in->project != NULL
						 ? &c->in->project->deployed
						 : &(struct service_list){ 0 };
	const struct service_spec *x = deployed_service(all, s->name);
	const struct service_spec *y = deployed_service(all, caller->name);

	return x != NULL && y != NULL && x->task.container != NULL &&
	       y->task.container != NULL &&
	       kvs_get(&x->labels, LABEL_TOGETHER) == NULL &&
	       kvs_get(&y->labels, LABEL_TOGETHER) == NULL &&
	       share_sockets(x->task.container, y->task.container);
}

static void
join_callers(const struct convert *c, const struct cursor *p,
	     const struct service_spec *s)
{
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		const struct service_spec *caller =
			&c->stack->services.v[i].spec;

		if (!is_reached_by(s, caller) ||
		    have_met_untied(c, s, caller) ||
		    !convert_has_at(c, p, BEHAVIOR_GROUPS_BY_HOST))
			continue;
		keep_together(c, s);
		keep_together(c, caller);
	}
}

/* ---- notices ------------------------------------------------------------- */

static void
note_no_gateway(const struct convert *c, const struct cursor *p,
		const char *address)
{
	convert_notice(c, p,
		       "the gateway %s is not the host: to reach the host, add "
		       "\"host.docker.internal:" HOST_GATEWAY
		       "\" to extra_hosts, and connect to that name",
		       address);
}

/* Without a key "gateway", it is the first address of the subnet. */
static const char *
gateway_of(const struct ipam_config *n, struct arena *a)
{
	char text[IP_TEXT_MAX];
	struct ip_net net;

	if (!str_empty(n->gateway) ||
	    !ip_net_parse(str_or(n->subnet, ""), &net) || !ip_is_v4(&net.ip))
		return n->gateway;
	ip_v4_format(ip_v4(&net.ip) + 1, text);
	return arena_strdup(a, text);
}

/* A file that chooses a gateway and has a service in the host's network may
 * call the one by the other. */
static void
check_gateways(const struct convert *c, const struct cursor *p,
	       const struct service_spec *s)
{
	if (mentions(s->task.container, DOCKER_GATEWAY))
		note_no_gateway(c, p, DOCKER_GATEWAY);
	for (uint32_t i = 0; i < c->stack->networks.count; i++) {
		const struct ipam_body *ipam = &c->stack->networks.v[i].ipam;

		for (uint32_t k = 0; k < ipam->configs.count; k++) {
			const struct ipam_config *n = &ipam->configs.v[k];

			if ((is_on_host(s) && !str_empty(n->gateway)) ||
			    mentions(s->task.container, gateway_of(n, c->a)))
				note_no_gateway(c, p, gateway_of(n, c->a));
		}
	}
}

static void
check_addresses(const struct convert *c, const struct cursor *p,
		const struct service_spec *s)
{
	for (uint32_t i = 0; i < s->task.networks.count; i++) {
		const char *address = s->task.networks.v[i].virtual_ip;

		if (mentions(s->task.container, address))
			convert_notice(c, p,
				       "its ipv4_address %s is routed to the "
				       "task, but the program cannot listen on "
				       "it: make it listen on 0.0.0.0",
				       address);
		else if (!str_empty(address) && c->stack->services.count > 1)
			convert_notice(
				c, p,
				"its ipv4_address %s accepts connections, "
				"but its own come from another address: "
				"if a service only admits this address, "
				"admit the network's subnet instead",
				address);
	}
}

static void
check_mounts(const struct convert *c, const struct cursor *p,
	     const struct container_spec *in)
{
	for (uint32_t i = 0; i < in->mounts.count; i++)
		if (in->mounts.v[i].type == MOUNT_BIND &&
		    path_is_within(in->mounts.v[i].source, DOCKER_CONTAINERS))
			convert_notice(c, p,
				       DOCKER_CONTAINERS
				       " does not contain the logs of swarm's "
				       "containers: read them through the "
				       "Docker socket, or send them with a "
				       "\"logging\" driver");
}

void
convert_one_host(const struct convert *c)
{
	struct cursor all;

	if (!fill_get(&c->top, "services", &all))
		return;
	for (uint32_t i = 0; i < c->stack->services.count; i++) {
		const struct service_spec *s = &c->stack->services.v[i].spec;
		const struct cursor at = cursor_at(&all, i);

		if (is_on_host(s) || s->task.container->mounts.count > 0)
			join_callers(c, &at, s);
		check_gateways(c, &at, s);
		check_addresses(c, &at, s);
		check_mounts(c, &at, s->task.container);
	}
}
