/*
 * rules.h - whether the rules of a service are in force. Each proxy reports a
 * digest of its settings, and one of each service's routes. The leader compares
 * them with those of the tables.
 */
#ifndef CORE_PROXY_RULES_H
#define CORE_PROXY_RULES_H

#include "core/api/control.h"
#include "core/manager/verdict/survey.h"
#include "core/model/net_item.h"
#include "core/model/proxy/proxy.h"

/* Returns the digests of a proxy's items, sorted. */
struct bytes rules_of_items(struct net_items items, struct arena *a);

/* Returns the users and pages that the routes name. The cluster gets a copy in
 * the leader's next step. */
struct proxy_shared rules_shared(const struct state *s, struct arena *a);

enum rules_state {
	RULES_IN_FORCE, /* or the node takes no connections */
	RULES_AWAITED,	/* its proxy has not confirmed them yet */
	RULES_OLD,	/* it is down, and its proxy still serves other rules */
};
struct rules_digests {
	uint64_t settings, service;
};
/* s may be NULL: only the settings count. */
struct rules_digests rules_wanted(const struct state *state,
				  const struct service *s, struct arena *a);
enum rules_state rules_on(const struct control_env *env,
			  const struct node_object *n,
			  struct rules_digests want);

#endif
