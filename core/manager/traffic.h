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

/* The proxies reach a task in its host's network at the node's address, which
 * bypasses the overlay. Returns the names of the services whose requests
 * therefore cross public addresses as plain text, although the overlay traffic
 * is encrypted. */
struct strings traffic_exposed_services(const struct state *s, struct arena *a);

#define TRAFFIC_SERVICE_TEXT                                                   \
	"the proxies send the requests for %s between the hosts' public "      \
	"addresses unencrypted, because it uses the host's network"
#define TRAFFIC_SERVICE_REMEDY                                                 \
	"Remove its \"network_mode: host\", or let it serve TLS and give its " \
	"routes \"protocol: https\""

#endif
