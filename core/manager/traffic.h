/*
 * traffic.h - how the overlay traffic between a cluster's nodes is protected.
 * Each node comes to the same result in core/overlay/view_facts.c.
 *
 * The default setting is "auto", but a cluster stores it only once it has
 * traffic on a public address. So a private cluster needs neither keys nor
 * IPsec, and a public cluster without the setting has inherited plain text from
 * an earlier release. core/node/encryption.h switches those.
 */
#ifndef CORE_MANAGER_TRAFFIC_H
#define CORE_MANAGER_TRAFFIC_H

#include "core/state/state.h"

enum traffic {
	TRAFFIC_PRIVATE,   /* one node, or only private addresses */
	TRAFFIC_ENCRYPTED, /* by the cluster's setting */
	TRAFFIC_EXPOSED,   /* plain text, from or to a public address */
};

enum traffic traffic_of(const struct state *s);
/* Returns whether the traffic is exposed although no user has chosen that. */
bool traffic_is_inherited(const struct state *s);
/* Adds the default setting to tx if tx would expose the traffic. The nodes get
 * their settings before their peers, so no packet leaves unencrypted. */
void traffic_protect(const struct state *s, struct tx *tx);

/* What the join of a node with this data path address requires. */
struct traffic_join {
	bool of_newcomer; /* it must be able to encrypt */
	bool of_others;	  /* they begin to encrypt with this join */
	/* A service for which traffic_bypasses() would become true; or NULL. */
	const struct service *bypass;
};
struct traffic_join traffic_join_needs(const struct state *s, const char *addr,
				       bool is_witness);

/* The proxies reach a task in its host's network at the node's address. Returns
 * whether that sends plain requests to public addresses, although the cluster
 * encrypts its traffic. */
bool traffic_bypasses(const struct state *s, const struct service_spec *spec);
#define TRAFFIC_BYPASS_REMEDY                                                  \
	"remove its \"network_mode: host\", or let it serve TLS and give its " \
	"routes \"protocol: https\""
/* Fails with -EINVAL if spec begins such a bypass. current may be NULL. */
int traffic_check_service(const struct state *s,
			  const struct service_spec *current,
			  const struct service_spec *spec, struct err *e);

#endif
