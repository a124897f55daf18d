/* dns_lookup.c - see dns_lookup.h. */
#include "core/protocol/dns_lookup.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct dns_lookup
LOCAL_TYPE(dns_lookup, "DNSLookup",
	STRING(name, "Name", 1, 0));
#undef THIS

#define THIS struct dns_lookup_result
TYPE(dns_lookup_result, "DNSLookupResult",
	STRINGS(addresses, "Addresses", 1, 0),
	STRING(zone, "Zone", 2, 0),
	BOOL(is_alias, "IsAlias", 3, 0),
	U64(ttl_s, "TTL", 4, 0),
	BOOL(is_covered, "IsCovered", 5, 0));
#undef THIS
/* clang-format on */

const struct call_kind dns_lookup_call = { "dns-lookup", &dns_lookup_type,
					   &dns_lookup_result_type, 40 };
