/*
 * port_claims.h - whether a host has got the routing mesh's ports of each
 * service. Another program may be using one of them.
 */
#ifndef CORE_PROTOCOL_PORT_CLAIMS_H
#define CORE_PROTOCOL_PORT_CLAIMS_H

#include "core/model/objects.h"

#define PORT_CLAIMS_MAX 1024   /* further services are omitted */
#define PORT_CLAIM_WHY_MAX 256 /* bytes */

struct port_claim {
	uint64_t key;	 /* a hash of the service's name and its ports */
	const char *why; /* a sentence about a missing port; empty: none */
};
struct port_claims {
	LIST_OF(struct port_claim) all;
};
extern const struct type port_claims_type;

bool port_claims_are_valid(const struct port_claims *c);

#endif
