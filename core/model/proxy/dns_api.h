/* dns_api.h - the DNS providers that "swarm dns set" accepts, and how Lexicon
 * must be called for each. test_dns_apis.py runs the same cases against all of
 * them, so a new row needs an imitation of its API there. */
#ifndef CORE_MODEL_PROXY_DNS_API_H
#define CORE_MODEL_PROXY_DNS_API_H

#include "core/base/arena.h"

struct dns_api {
	const char *name;     /* in Lexicon */
	unsigned at_once;     /* the number of names that may change together */
	const char *apex;     /* for the zone's own name; NULL: that name */
	const char *asterisk; /* for the label of a wildcard; NULL: "*" */
	bool keeps_ttl; /* a new record must have the TTL of the name's others
			 */
};

/* Returns NULL if the provider is not accepted. */
const struct dns_api *dns_api_named(const char *name);
/* Returns the names of all providers, separated by commas. */
const char *dns_api_names(struct arena *a);

#endif
