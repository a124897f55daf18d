/*
 * public_dns.h - which hosts the public DNS records of the routes point to, as
 * the leader has last seen them (core/public_dns). The addresses of CDNs, load
 * balancers and floating addresses are not stored.
 */
#ifndef CORE_MODEL_PROXY_PUBLIC_DNS_H
#define CORE_MODEL_PROXY_PUBLIC_DNS_H

#include "core/model/objects.h"

/* A node's label: its addresses on the other side of NAT, with commas. */
#define LABEL_PUBLIC_ADDRESS "swarm.public-address"

/* An address in A or AAAA records. */
struct dns_target {
	const char *address;
	/* The node that has or last had the address, which may have been
	 * removed. Both are empty for an address that cannot be any node's, in
	 * a name that also points to nodes. */
	const char *node_id, *hostname;
	struct strings names; /* empty while their lookups fail */
};

struct public_dns {
	LIST_OF(struct dns_target) targets; /* sorted by address */
};
extern const struct type public_dns_type;

/* Returns an empty record if the cluster has none. */
const struct public_dns *public_dns_of(const struct cluster *c);
/* Returns NULL if no record is known to have the address. */
const struct dns_target *public_dns_target(const struct public_dns *d,
					   const char *address);
/* Returns "A" or "AAAA". */
const char *dns_record_type(const char *address);

#endif
