/* traffic.h - how the overlay traffic between a cluster's nodes is protected.
 * Each node comes to the same result in core/overlay/view_facts.c. */
#ifndef CORE_MANAGER_TRAFFIC_H
#define CORE_MANAGER_TRAFFIC_H

#include "core/state/state.h"

enum traffic {
	TRAFFIC_PRIVATE,   /* one node, or only private addresses */
	TRAFFIC_ENCRYPTED, /* by the cluster's setting */
	TRAFFIC_EXPOSED,   /* plain text, from or to a public address */
};

enum traffic traffic_of(const struct state *s);

/* Traffic that is plain text although the cluster's is TRAFFIC_ENCRYPTED. */
struct traffic_gap {
	const char *text, *remedy;
};
struct traffic_gaps {
	struct traffic_gap *v;
	uint32_t count;
};
struct traffic_gaps traffic_gaps_of(const struct state *s, struct arena *a);

#endif
