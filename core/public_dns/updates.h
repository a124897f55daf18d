/*
 * updates.h - how the A records of one name should change. These guards hold:
 *
 * - A name is left alone if it is an alias, or has an address that is not a
 *   host's and that the user has not handed over.
 * - A name that has just lost such an address stays empty for a while. Its
 *   owner may be changing it.
 * - Only an answer from the zone's own servers counts.
 * - A record is removed only if the name keeps one of a host that is serving.
 *   The exception is a name that goes with its route: see created.h.
 * - An address that other hosts cannot reach loses its record only if they
 *   have reached it before. NAT or a firewall may keep out only them.
 * - If they reach an address of the name, each new one must answer them too.
 * - A host that flaps changes nothing: see hosts.h.
 */
#ifndef CORE_PUBLIC_DNS_UPDATES_H
#define CORE_PUBLIC_DNS_UPDATES_H

#include "core/manager/system/lexicon.h"
#include "core/public_dns/lookups.h"

#define NAME_RECORDS_MAX 6 /* a lookup must be able to see them all */

#define NAME_FOREIGN_NS (15 * 60 * NS_PER_S)

struct update_basis {
	const struct controllers *m;
	const struct dns_provider *provider; /* its zones and handovers */
	const struct dns_hosts *hosts;
	struct now now;
	struct arena *a;
	bool is_preview; /* no host probes the addresses yet */
};

struct name_update {
	/* Why the name is left alone; NULL: the cluster keeps its records. */
	const char *obstacle;
	bool is_unknown; /* that is because its zone's servers do not answer */
	struct lexicon_change records;
};

struct name_update update_of_name(const struct update_basis *b,
				  const struct lookup *x);
/* Returns the IPv4 addresses of the answer, in a. */
struct strings update_a_records(const struct dns_lookup_result *r,
				struct arena *a);
bool update_is_needed(const struct name_update *c);

#endif
