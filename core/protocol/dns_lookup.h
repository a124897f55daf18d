/* dns_lookup.h - the call that looks up the addresses of a public name. It asks
 * the zone's own servers, and the host's resolver only if none of them answers.
 * It fails if the resolver does not answer either. */
#ifndef CORE_PROTOCOL_DNS_LOOKUP_H
#define CORE_PROTOCOL_DNS_LOOKUP_H

#include "core/protocol/call.h"

extern const struct call_kind dns_lookup_call;

struct dns_lookup {
	const char *name;
};

struct dns_lookup_result {
	struct strings addresses; /* sorted; at most 8 of each family */
	const char *zone;	  /* empty: its servers have not answered */
	bool is_alias;
	uint64_t ttl_s;	 /* of its own A records, at those servers; or 0 */
	bool is_covered; /* the name does not exist; a wildcard answers for it
			  */
};
extern const struct type dns_lookup_result_type;

#endif
