/* convert_network.c - the networks of a compose file. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/value.h"
#include "core/codec/strings.h"

/* Used by services that name no network; it need not be in the file. */
#define DEFAULT_NETWORK "default"

#define BRIDGE_OPTION "com.docker.network.bridge."
#define OPTION_HOST_IP BRIDGE_OPTION "host_binding_ipv4"
#define OPTION_MTU "com.docker.network.driver.mtu"
#define OVERLAY_MTU 1450 /* on Ethernet */

/* These exist on each node. They have no DNS, hence no aliases. */
static bool
is_predefined(const char *name)
{
	return str_eq(name, "host") || str_eq(name, "bridge") ||
	       str_eq(name, "none") || str_eq(name, "default");
}

static int
find_network(const struct convert *c, const char *key,
	     const struct cursor *user, struct shared *ret)
{
	static const struct doc absent = { .kind = DOC_NULL };

	if (!str_eq(key, DEFAULT_NETWORK) ||
	    doc_get(doc_get(c->top.d, "networks"), key) != NULL)
		return convert_find(c, "networks", key, user, ret);
	*ret = (struct shared){
		.place = { .up = &c->top, .d = &absent },
		.name = convert_name(c, key),
	};
	return 0;
}

static void
append(struct strings *list, struct arena *a, const char *s)
{
	const char **v = arena_array(a, list->count + 1, sizeof(*v));

	if (list->count > 0)
		memcpy(v, list->v, list->count * sizeof(*v));
	v[list->count] = s;
	*list = (struct strings){ v, list->count + 1 };
}

/* A bridge may set the default address for ports that have none. */
static int
bind_ports(const struct convert *c, const struct shared *s,
	   struct endpoint_spec *e)
{
	struct cursor at;
	struct value v;
	int r = s->external ? 0
			    : fill_value(&s->place, "driver_opts", c->a, &at,
					 &v, c->e);

	for (uint32_t i = 0; r > 0 && i < e->ports.count; i++)
		if (e->ports.v[i].host_ip == NULL)
			e->ports.v[i].host_ip = text_to_host_ip(
				kvs_get(&v.pairs, OPTION_HOST_IP), c->a);
	return r < 0 ? r : 0;
}

/* user is the place that names the network. */
static int
attach(struct convert *c, const struct cursor *user, const char *key,
       const char *service, struct service_spec *spec)
{
	struct network_attachment_config *ret =
		&spec->task.networks.v[spec->task.networks.count++];
	struct shared s;

	if (find_network(c, key, user, &s) < 0 ||
	    bind_ports(c, &s, spec->endpoint) < 0)
		return -EINVAL;
	strings_add(&c->networks, c->a, key);
	ret->target = s.name;
	if (!is_predefined(s.name))
		append(&ret->aliases, c->a, service);
	return 0;
}

static int
by_target(const void *x, const void *y)
{
	const struct network_attachment_config *a = x, *b = y;

	return strcmp(a->target, b->target);
}

int
convert_attachments(struct convert *c, const struct cursor *p,
		    struct service_spec *spec)
{
	struct task_spec *ret = &spec->task;
	const char *service = p->d->key;
	struct cursor all;

	if (!fill_get(p, "networks", &all) || cursor_count(&all) == 0) {
		ret->networks.v = arena_alloc(c->a, sizeof(*ret->networks.v));
		return attach(c, p, DEFAULT_NETWORK, service, spec);
	}
	ret->networks.v =
		arena_array(c->a, cursor_count(&all), sizeof(*ret->networks.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct network_attachment_config *n = &ret->networks.v[i];
		struct cursor one = cursor_at(&all, i);
		const char *key =
			one.d->key != NULL ? one.d->key : scalar_text(one.d);

		if (fill_part(&one, c->a, n, &task_spec_type, "Networks",
			      c->e) < 0 ||
		    attach(c, &one, str_or(key, ""), service, spec) < 0)
			return -EINVAL;
		if (!str_empty(scalar_text(doc_get(one.d, "ipv6_address"))))
			convert_notice(c, &one,
				       "ipv6_address has no effect: networks "
				       "are IPv4-only");
	}
	if (ret->networks.count > 1)
		qsort(ret->networks.v, ret->networks.count,
		      sizeof(*ret->networks.v), by_target);
	return 0;
}

/* ---- the stack's own ----------------------------------------------------- */

/* Sets *ret_ipv6 if a subnet was left out. */
static int
convert_subnets(const struct convert *c, const struct cursor *p,
		struct ipam_body *ret, bool *ret_ipv6)
{
	struct cursor ipam, all;

	if (!fill_get(p, "ipam", &ipam) || !fill_get(&ipam, "config", &all))
		return 0;
	ret->configs.v =
		arena_array(c->a, cursor_count(&all), sizeof(*ret->configs.v));
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		struct ipam_config config = { 0 };

		if (fill_record(&one, c->a, &ipam_config_type, &config, c->e) <
		    0)
			return -EINVAL;
		if (strchr(str_or(config.subnet, ""), ':') != NULL)
			*ret_ipv6 = true;
		else
			ret->configs.v[ret->configs.count++] = config;
	}
	return 0;
}

static int
convert_families(const struct convert *c, const struct cursor *p,
		 struct network_body *n)
{
	struct cursor at;
	struct value v;
	int r = fill_value(p, "enable_ipv4", c->a, &at, &v, c->e);
	bool ipv6;

	if (r > 0 && v.number == 0)
		return cursor_fail(&at, c->e,
				   "networks are IPv4-only: remove the key");
	if (r >= 0)
		r = fill_value(p, "enable_ipv6", c->a, &at, &v, c->e);
	ipv6 = r > 0 && v.number != 0;
	if (r < 0 || convert_subnets(c, p, &n->ipam, &ipv6) < 0)
		return -EINVAL;
	if (ipv6)
		convert_notice(c, p,
			       "the network is IPv4-only; published ports "
			       "accept IPv6 clients");
	return 0;
}

/* Keeps an MTU only if it is lower than usual: the overlay's own headers need
 * room. */
static int
take_bridge_option(const struct convert *c, const struct cursor *p,
		   const struct kv *o, struct kvs *kept)
{
	bool is_off = str_eq(o->value, "false") || str_eq(o->value, "0");
	uint64_t mtu;

	if (is_off && (str_eq(o->key, BRIDGE_OPTION "enable_icc") ||
		       str_eq(o->key, BRIDGE_OPTION "enable_ip_masquerade")))
		return cursor_fail(
			p, c->e,
			"swarm cannot turn off %s: remove it, and isolate "
			"services with separate networks or \"internal: true\"",
			o->key);
	if (str_eq(o->key, BRIDGE_OPTION "name"))
		convert_notice(c, p,
			       "no interface named %.40s is created on the "
			       "hosts, because this is an overlay network",
			       o->value);
	if (str_eq(o->key, OPTION_MTU) && str_to_u64(o->value, &mtu) &&
	    mtu < OVERLAY_MTU)
		*kept = kvs_with(kept, c->a, o->key, o->value);
	return 0;
}

/* A bridge connects the containers of one host, and an overlay does the same
 * for all hosts. Any container can join a bridge. */
static int
convert_driver(const struct convert *c, const struct cursor *p,
	       struct network_body *n)
{
	struct kvs kept = { 0 };
	struct cursor at;

	if (str_empty(n->driver) || str_eq(n->driver, "overlay") ||
	    !fill_get(p, "driver", &at))
		return 0;
	if (!str_eq(n->driver, "bridge"))
		return cursor_fail(
			&at, c->e,
			"\"%.80s\" is not one of: overlay, bridge; to use the "
			"host's network, set \"network_mode: host\"",
			n->driver);
	for (uint32_t i = 0; i < n->options.count; i++)
		if (take_bridge_option(c, p, &n->options.v[i], &kept) < 0)
			return -EINVAL;
	n->driver = "overlay";
	n->options = kept;
	n->attachable |= doc_get(p->d, "attachable") == NULL;
	return 0;
}

int
convert_networks(struct convert *c)
{
	struct stack *s = c->stack;

	s->networks.v =
		arena_array(c->a, c->networks.count, sizeof(*s->networks.v));
	for (uint32_t i = 0; i < c->networks.count; i++) {
		struct network_body *n = &s->networks.v[s->networks.count];
		struct shared shared;

		if (find_network(c, c->networks.v[i], &c->top, &shared) < 0)
			return -EINVAL;
		if (shared.external) {
			if (!is_predefined(shared.name))
				strings_add(&s->external_networks, c->a,
					    shared.name);
			continue;
		}
		*n = (struct network_body){ .name = shared.name,
					    .driver = "overlay" };
		if (convert_shared(c, &shared, &network_body_type, n) < 0 ||
		    convert_families(c, &shared.place, n) < 0 ||
		    convert_driver(c, &shared.place, n) < 0)
			return -EINVAL;
		convert_label(c, &n->labels);
		s->networks.count++;
	}
	return 0;
}
