/*
 * hosts.h - the address that each host should have in DNS, and since when it
 * has been serving or failing.
 *
 * The address is the one in the host's label, or else its first public IPv4
 * address. A host gets no AAAA record, because Chromium only moves on to
 * another address quickly if a name has none.
 */
#ifndef CORE_PUBLIC_DNS_HOSTS_H
#define CORE_PUBLIC_DNS_HOSTS_H

#include "core/model/proxy/public_dns.h"
#include "core/public_dns/lookups.h"

#define HOST_ADD_NS (60 * NS_PER_S)    /* of serving, before it gets records */
#define HOST_REMOVE_NS (30 * NS_PER_S) /* of failing, before it loses them */

#define NO_PUBLIC_HOST                                                         \
	"no host has a public IPv4 address: set the node "                     \
	"label " LABEL_PUBLIC_ADDRESS

/* Returns what the tables should have, in a; the texts are borrowed. An address
 * that no node has any more stays while a record may have it. */
struct dns_hosts hosts_find(const struct controllers *m,
			    const struct lookups *l, struct now now,
			    struct arena *a);

#endif
