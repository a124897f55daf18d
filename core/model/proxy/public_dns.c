/* public_dns.c - see public_dns.h. */
#include "core/model/proxy/public_dns.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct dns_target
LOCAL_TYPE(dns_target, "DNSTarget",
	STRING(address, "Address", 1, 0),
	STRING(node_id, "NodeID", 2, 0),
	STRING(hostname, "Hostname", 3, 0),
	STRINGS(names, "Names", 4, 0));
#undef THIS

#define THIS struct public_dns
TYPE(public_dns, "PublicDNS",
	LIST(targets, "Targets", 1, 0, dns_target));
#undef THIS
/* clang-format on */

const struct public_dns *
public_dns_of(const struct cluster *c)
{
	static const struct public_dns none;

	return c != NULL && c->public_dns != NULL ? c->public_dns : &none;
}

const struct dns_target *
public_dns_target(const struct public_dns *d, const char *address)
{
	for (uint32_t i = 0; i < d->targets.count; i++)
		if (str_eq(d->targets.v[i].address, address))
			return &d->targets.v[i];
	return NULL;
}

const char *
dns_record_type(const char *address)
{
	return strchr(address, ':') != NULL ? "AAAA" : "A";
}
