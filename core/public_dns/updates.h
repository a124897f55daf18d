/*
 * updates.h - how the A records of one name should change. These guards hold:
 *
 * - A name is left alone if it is an alias, or has an address that is not a
 *   host's and that the user has not handed over.
 * - Only an answer from the zone's own servers counts.
 * - A record is removed only if the name keeps one of a host that is serving.
 * - A host that flaps changes nothing: see hosts.h.
 */
#ifndef CORE_PUBLIC_DNS_UPDATES_H
#define CORE_PUBLIC_DNS_UPDATES_H

#include "core/manager/system/lexicon.h"
#include "core/public_dns/lookups.h"

#define NAME_RECORDS_MAX 6 /* a lookup must be able to see them all */

struct update_basis {
	const struct controllers *m;
	const struct dns_provider *provider; /* its zones and handovers */
	const struct dns_hosts *hosts;
	int64_t now_ns;
	struct arena *a;
};

struct name_update {
	/* Why the name is left alone; NULL: the cluster keeps its records. */
	const char *obstacle;
	bool is_unknown; /* that is because its zone's servers do not answer */
	struct lexicon_change records;
};

struct name_update update_of_name(const struct update_basis *b,
				  const struct lookup *x);
bool update_is_needed(const struct name_update *c);

#endif
