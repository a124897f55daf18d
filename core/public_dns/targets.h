/*
 * targets.h - finds the hosts that the records point to.
 *
 * An address that is not known as a host's may belong to a CDN, a load balancer
 * or a NAT gateway, and is ignored. The exception is a name that already points
 * to every host with a proxy: a further address there cannot be a host's.
 */
#ifndef CORE_PUBLIC_DNS_TARGETS_H
#define CORE_PUBLIC_DNS_TARGETS_H

#include "core/model/proxy/public_dns.h"
#include "core/public_dns/lookups.h"

/* Returns all known addresses of a node, in a. */
struct strings targets_addresses_of(const struct controllers *m,
				    const struct node_object *n,
				    struct arena *a);

/* Returns whether the node is up, and has reported them to this leader. */
bool targets_are_reported(const struct controllers *m,
			  const struct node_object *n);
bool targets_is_floating(const struct state *s, const char *address);

/* Returns what the tables should have, in a; the texts are borrowed. A name
 * that this leader has not looked up yet keeps its targets. departed has the
 * addresses of nodes that were removed during this leader's term. */
struct public_dns targets_find(const struct controllers *m,
			       const struct lookups *l,
			       const struct public_dns *departed,
			       struct arena *a);

#endif
