/*
 * network.c - checks the name, options and addresses of a requested
 * network, also against the subnets that are in use.
 */
#include <errno.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/validate/validate.h"
#include "core/manager/update/revision.h"

#define SUBNET_BITS_MIN 16
#define SUBNET_BITS_MAX 29
#define AUX_ADDRESSES_MAX 1000
#define MTU_MIN 576 /* the minimum of IPv4, RFC 791 */
#define MTU_MAX 65485
#define VNI_MAX 0xffffff
#define V4_BITS 96 /* offset of IPv4's prefix length in struct ip_net */

#define OPTION_ENCRYPTED "encrypted"

/* a range of IPv4 addresses, inclusive */
struct span {
	uint32_t first, last;
};

static struct span
span_of(const struct ip_net *n)
{
	unsigned bits = n->bits - V4_BITS;
	uint32_t mask = bits == 0 ? 0 : UINT32_MAX << (32 - bits);
	uint32_t ip = ip_v4(&n->ip);

	return (struct span){ ip & mask, ip | ~mask };
}

static bool
read_v4_net(const char *s, struct ip_net *ret)
{
	return ip_net_parse(s, ret) && ip_is_v4(&ret->ip) &&
	       ret->bits >= V4_BITS;
}

static bool
overlap(const struct span *a, const struct span *b)
{
	return a->first <= b->last && b->first <= a->last;
}

static bool
within(const struct span *outer, uint32_t v4)
{
	return v4 >= outer->first && v4 <= outer->last;
}

/* ---- the subnet --------------------------------------------------------- */

/* The argument what is "subnet" or "ip-range". */
static int
read_subnet(const char *text, const char *what, struct ip_net *ret,
	    struct err *e)
{
	char base[IP_TEXT_MAX];
	struct span s;

	if (ip_net_parse(text, ret) && !ip_is_v4(&ret->ip))
		return err_set(e, -EOPNOTSUPP,
			       "the %s %s: IPv6 networks are not supported "
			       "yet: use an IPv4 subnet",
			       what, text);
	if (!read_v4_net(text, ret))
		return err_set(e, -EINVAL,
			       "invalid %s %.60s: want an IPv4 subnet as "
			       "10.1.2.0/24",
			       what, text);
	s = span_of(ret);
	ip_v4_format(s.first, base);
	if (s.first != ip_v4(&ret->ip))
		return err_set(e, -EINVAL, "invalid %s %s: it should be %s/%u",
			       what, text, base, ret->bits - V4_BITS);
	return 0;
}

/* Refuses ranges that no host can have, or that each host has for itself. */
static int
check_kind(const char *text, const struct span *s, struct err *e)
{
	static const struct {
		struct span span;
		const char *what;
	} rows[] = {
		{ { 0x00000000, 0x00ffffff }, "not usable by hosts" },
		{ { 0x7f000000, 0x7fffffff }, "loopback addresses" },
		{ { 0xa9fe0000, 0xa9feffff }, "link-local" },
		{ { 0xe0000000, 0xffffffff }, "multicast or reserved" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (overlap(&rows[i].span, s))
			return err_set(e, -EINVAL,
				       "invalid subnet %s: its addresses are "
				       "%s",
				       text, rows[i].what);
	return 0;
}

static int
check_size(const char *text, const struct ip_net *net, struct err *e)
{
	unsigned bits = net->bits - V4_BITS;

	if (bits >= SUBNET_BITS_MIN && bits <= SUBNET_BITS_MAX)
		return 0;
	return err_set(e, -EINVAL,
		       "invalid subnet %s: it is too %s: want /%d to /%d", text,
		       bits < SUBNET_BITS_MIN ? "large" : "small",
		       SUBNET_BITS_MIN, SUBNET_BITS_MAX);
}

/* ---- addresses within it ------------------------------------------------ */

/* The argument what is "gateway" or the name of an auxiliary address. */
static int
check_address(const char *text, const char *what, const char *subnet,
	      const struct span *s, struct err *e)
{
	struct ip ip;

	if (!ip_parse(text, &ip) || !ip_is_v4(&ip))
		return err_set(e, -EINVAL,
			       "ipam configuration: invalid %.60s %.60s: want "
			       "an IPv4 address",
			       what, str_or(text, "\"\""));
	if (!within(s, ip_v4(&ip)))
		return err_set(e, -EINVAL,
			       "ipam configuration: invalid %.60s %s: the "
			       "subnet %s does not contain this address",
			       what, text, subnet);
	if (ip_v4(&ip) == s->first || ip_v4(&ip) == s->last)
		return err_set(e, -EINVAL,
			       "ipam configuration: invalid %.60s %s: it is "
			       "the first or the last address of the subnet "
			       "%s, which is reserved",
			       what, text, subnet);
	return 0;
}

static int
check_range(const struct ipam_config *c, const struct span *s, struct err *e)
{
	struct ip_net net;
	struct span range;
	int r;

	if (str_empty(c->ip_range))
		return 0;
	r = read_subnet(c->ip_range, "ip-range", &net, e);
	if (r < 0)
		return r;
	range = span_of(&net);
	if (range.first >= s->first && range.last <= s->last)
		return 0;
	return err_set(e, -EINVAL,
		       "ipam configuration: invalid ip-range %s: it is not in "
		       "the subnet %s",
		       c->ip_range, c->subnet);
}

static int
check_auxiliary(const struct ipam_config *c, const struct span *s,
		struct err *e)
{
	int r = 0;

	if (c->auxiliary.count > AUX_ADDRESSES_MAX)
		return err_set(e, -EINVAL,
			       "ipam configuration: too many auxiliary "
			       "addresses (%u): a network can have at most %d",
			       c->auxiliary.count, AUX_ADDRESSES_MAX);
	for (uint32_t i = 0; r == 0 && i < c->auxiliary.count; i++) {
		const struct kv *x = &c->auxiliary.v[i];

		r = check_address(x->value,
				  str_eq(x->key, "") ? "aux-address" : x->key,
				  c->subnet, s, e);
		if (r == 0 && str_eq(x->value, c->gateway))
			r = err_set(e, -EINVAL,
				    "ipam configuration: the auxiliary address "
				    "%.60s is the gateway's, %s",
				    x->key, x->value);
	}
	return r;
}

static int
check_taken(const struct state *state, const struct network *n,
	    const struct ip_net *net, struct err *e)
{
	struct err why;

	if (allocator_clash(state, n->head.id, net, &why) == 0)
		return 0;
	return err_set(e, -EINVAL, "%.200s: choose another one", why.msg);
}

static int
check_ipam(const struct state *state, const struct network *n, struct err *e)
{
	const struct ipam_config *c = &n->ipam;
	struct ip_net net;
	struct span s;
	int r;

	if (str_empty(c->subnet)) {
		if (!str_empty(c->gateway) || !str_empty(c->ip_range) ||
		    c->auxiliary.count > 0)
			return err_set(e, -EINVAL,
				       "every ip-range, gateway or aux-address "
				       "must have a corresponding subnet");
		return 0;
	}
	r = read_subnet(c->subnet, "subnet", &net, e);
	if (r < 0)
		return r;
	s = span_of(&net);
	r = check_size(c->subnet, &net, e);
	if (r == 0)
		r = check_kind(c->subnet, &s, e);
	if (r == 0)
		r = check_range(c, &s, e);
	if (r == 0 && !str_empty(c->gateway))
		r = check_address(c->gateway, "gateway", c->subnet, &s, e);
	if (r == 0)
		r = check_auxiliary(c, &s, e);
	if (r == 0)
		r = check_taken(state, n, &net, e);
	return r;
}

/* ---- options ------------------------------------------------------------ */

static int
check_mtu(const char *text, struct err *e)
{
	uint64_t mtu;

	if (str_to_u64(text, &mtu) && mtu >= MTU_MIN && mtu <= MTU_MAX)
		return 0;
	return err_set(e, -EINVAL,
		       "invalid option %s=%.60s: want a number of %d to %d",
		       NETWORK_OPTION_MTU, text, MTU_MIN, MTU_MAX);
}

static int
check_vni(const struct state *state, const struct network *of, const char *text,
	  struct err *e)
{
	uint64_t vni;

	if (!str_to_u64(text, &vni) || vni == 0 || vni > VNI_MAX)
		return err_set(e, -EINVAL,
			       "invalid option %s=%.60s: want one number of 1 "
			       "to %d",
			       NETWORK_OPTION_VNI, text, VNI_MAX);
	state_each (struct network, n, state, OBJECT_NETWORK) {
		const char *option = kvs_get(&n->options, NETWORK_OPTION_VNI);

		if (str_eq(n->head.id, of->head.id))
			continue;
		if (n->vni == vni || (option && str_eq(option, text)))
			return err_set(e, -EINVAL,
				       "VXLAN ID %s is already used by network "
				       "%s: choose another one",
				       text, n->name);
	}
	return 0;
}

/* An option with a prefix belongs to another program and is kept, as in Docker.
 * An unknown option without a prefix may be a misspelled "encrypted" and would
 * leave the network's traffic unencrypted. */
static int
check_option(const struct state *state, const struct network *n,
	     const struct kv *x, struct err *e)
{
	if (str_eq(x->key, NETWORK_OPTION_MTU))
		return check_mtu(x->value, e);
	if (str_eq(x->key, NETWORK_OPTION_VNI))
		return check_vni(state, n, x->value, e);
	if (str_eq(x->key, OPTION_ENCRYPTED) || strchr(x->key, '.'))
		return 0;
	return err_set(e, -EINVAL,
		       "unknown option \"%.60s\" for an overlay network: want "
		       "%s, %s or %s",
		       x->key, OPTION_ENCRYPTED, NETWORK_OPTION_MTU,
		       NETWORK_OPTION_VNI);
}

int
validate_network(const struct state *state, const struct network *n,
		 struct err *e)
{
	int r = validate_object_name(n->name, &n->labels, e);

	for (uint32_t i = 0; r == 0 && i < n->options.count; i++)
		r = check_option(state, n, &n->options.v[i], e);
	if (r == 0)
		r = check_ipam(state, n, e);
	return r;
}

/* ---- networks of a service ---------------------------------------------- */

static const struct network *
find(const struct state *state, const char *target)
{
	const struct network *n;

	if (str_empty(target))
		return NULL;
	n = state_get(state, OBJECT_NETWORK, target);
	if (n == NULL)
		n = state_named(state, OBJECT_NETWORK, target);
	if (n != NULL && n->leaving &&
	    !revision_needs_network(state, n->head.id))
		return NULL;
	return n;
}

static bool
is_alias(const char *s)
{
	size_t len = strspn(s, "abcdefghijklmnopqrstuvwxyz"
			       "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			       "0123456789-_.");

	return len > 0 && s[len] == '\0' && len <= ALIAS_MAX;
}

static int
check_aliases(const struct network *n,
	      const struct network_attachment_config *a, struct err *e)
{
	if (a->aliases.count == 0)
		return 0;
	if (!network_is_overlay(n))
		return err_set(e, -EINVAL,
			       "network %s: network-scoped aliases are only "
			       "supported for user-defined networks",
			       n->name);
	if (a->aliases.count > ALIASES_MAX)
		return err_set(e, -EINVAL,
			       "network %s: too many aliases (%u): a service "
			       "can have at most %d",
			       n->name, a->aliases.count, ALIASES_MAX);
	for (uint32_t i = 0; i < a->aliases.count; i++)
		if (!is_alias(str_or(a->aliases.v[i], "")))
			return err_set(e, -EINVAL,
				       "network %s: invalid alias \"%.80s\": "
				       "want letters, digits, '-', '_' and "
				       "'.', %d characters or fewer",
				       n->name, str_or(a->aliases.v[i], ""),
				       ALIAS_MAX);
	return 0;
}

static int
check_attachment(const struct state *state, const struct task_spec *t,
		 uint32_t i, struct err *e)
{
	const struct network_attachment_config *a = &t->networks.v[i];
	const struct network *n = find(state, a->target);

	if (!n && !str_eq(a->target, "ingress"))
		return err_set(e, -ENOENT, "network %s not found",
			       str_or(a->target, "\"\""));
	if (!n || n->ingress)
		return err_set(e, -EINVAL,
			       "Service cannot be explicitly attached to the "
			       "ingress network \"%s\"",
			       n ? n->name : a->target);
	for (uint32_t k = 0; k < i; k++)
		if (find(state, t->networks.v[k].target) == n)
			return err_set(e, -EINVAL,
				       "service is already attached to network "
				       "%s",
				       n->name);
	if (t->networks.count > 1 && !network_is_overlay(n))
		return err_set(
			e, -EINVAL,
			"a task in the network %s cannot be in other networks",
			n->name);
	return check_aliases(n, a, e);
}

int
validate_attachments(const struct state *state, const struct task_spec *t,
		     struct err *e)
{
	int r = 0;

	if (t->networks.count > SERVICE_NETWORKS_MAX)
		return err_set(e, -EINVAL,
			       "TaskSpec: too many networks (%u): a service "
			       "can be in at most %d",
			       t->networks.count, SERVICE_NETWORKS_MAX);
	for (uint32_t i = 0; r == 0 && i < t->networks.count; i++)
		r = check_attachment(state, t, i, e);
	return r;
}
