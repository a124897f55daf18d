/* port.c - see port.h. */
#include "core/model/port.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/host/encryption.h"

#define ALL_BITS 128

NAMES(balance, "round-robin", "source-hash", "local");

int
port_balance(const struct service_spec *s)
{
	const char *word = kvs_get(&s->labels, LABEL_BALANCE);

	return word != NULL ? enum_from_name(&balance_names, word)
			    : BALANCE_ROUND_ROBIN;
}

bool
port_subnet(const char *text, struct ip_net *ret)
{
	if (ip_net_parse(text, ret))
		return true;
	ret->bits = ALL_BITS;
	return ip_parse(text, &ret->ip);
}

bool
port_address(const char *host_ip, struct ip_net *ret)
{
	return port_subnet(host_ip, ret) &&
	       !(ret->bits == ALL_BITS && ip_is_any(&ret->ip));
}

bool
port_addresses_overlap(const char *x, const char *y)
{
	struct ip_net a, b;

	return !port_address(x, &a) || !port_address(y, &b) ||
	       ip_net_contains(&a, &b.ip) || ip_net_contains(&b, &a.ip);
}

bool
port_is_limited(const struct port_config *p)
{
	struct ip_net at;

	return p->allow.count > 0 || port_address(p->host_ip, &at);
}

static bool
is_at_loopback(const struct port_config *p)
{
	struct ip_net at, v4, v6;

	return port_address(p->host_ip, &at) &&
	       port_subnet("127.0.0.0/8", &v4) && port_subnet("::1", &v6) &&
	       (ip_net_contains(&v4, &at.ip) || ip_net_contains(&v6, &at.ip));
}

bool
port_obeys_firewall(const struct port_config *p)
{
	return p->allow.count == 0 && !is_at_loopback(p);
}

bool
port_is_open_to_all(const struct port_config *p)
{
	struct ip_net net;

	if (port_address(p->host_ip, &net) && !ip_is_public(&net.ip))
		return false;
	for (uint32_t i = 0; i < p->allow.count; i++)
		if (port_subnet(str_or(p->allow.v[i], ""), &net) &&
		    net.bits == (ip_is_v4(&net.ip) ? ALL_BITS - 32 : 0))
			return true;
	return p->allow.count == 0;
}

bool
port_is_random(const struct endpoint_spec *ep, uint64_t published, int protocol)
{
	bool has_random = false;

	for (uint32_t i = 0; ep != NULL && i < ep->ports.count; i++) {
		const struct port_config *p = &ep->ports.v[i];

		if (port_protocol(p) != protocol)
			continue;
		if (p->published_port == published)
			return false;
		has_random |= p->published_port == 0;
	}
	return has_random;
}

bool
port_clashes(const struct port_config *x, const struct port_config *y)
{
	return x->published_port != 0 &&
	       x->published_port == y->published_port &&
	       port_protocol(x) == port_protocol(y) &&
	       port_addresses_overlap(x->host_ip, y->host_ip);
}

static int
check_address(const struct port_config *p, struct err *e)
{
	struct ip_net at;

	if (str_empty(p->host_ip))
		return 0;
	if (!port_subnet(p->host_ip, &at))
		return err_set(
			e, -EINVAL,
			"invalid host address \"%.60s\": want an address "
			"such as 127.0.0.1, or a subnet such as "
			"10.0.0.0/8",
			p->host_ip);
	if (ip_is_v4(&at.ip) || !port_address(p->host_ip, &at))
		return 0;
	if (at.bits < ALL_BITS)
		return err_set(e, -EINVAL,
			       "a port cannot be opened in the IPv6 subnet %s: "
			       "use a single address",
			       p->host_ip);
	if (p->protocol == PROTO_SCTP)
		return err_set(e, -EINVAL,
			       "an SCTP port cannot be opened at %s: use an "
			       "IPv4 address",
			       p->host_ip);
	return 0;
}

int
port_check_limits(const struct port_config *p, struct err *e)
{
	struct ip_net n;

	if (p->allow.count > PORT_ALLOW_MAX)
		return err_set(e, -EINVAL,
			       "too many allowed subnets (%u): a port can have "
			       "at most %d",
			       p->allow.count, PORT_ALLOW_MAX);
	for (uint32_t i = 0; i < p->allow.count; i++)
		if (!port_subnet(p->allow.v[i], &n))
			return err_set(
				e, -EINVAL,
				"cannot allow \"%.60s\": want an address, "
				"or a subnet such as 10.0.0.0/8",
				str_or(p->allow.v[i], ""));
	return check_address(p, e);
}

const char *
port_address_text(const char *host_ip, struct arena *a)
{
	struct ip_net at;

	if (!port_address(host_ip, &at))
		return "*";
	return strchr(host_ip, ':') != NULL ? arena_printf(a, "[%s]", host_ip)
					    : host_ip;
}
