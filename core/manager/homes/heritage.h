/*
 * heritage.h - the anonymous volumes that a new service gets.
 *
 * Their names are derived from a key (core/protocol/volume/unnamed.h), which
 * the leader chooses once, when it creates the service:
 *
 *  1. The key of the volumes that an earlier service with this name has left in
 *     this stack, including deleted ones. Releases before 0.7.0 used that
 *     service's ID.
 *  2. Otherwise the names of the stack and the service. A volume that is
 *     restored from a backup then fits, even in another cluster.
 *
 * In an unprotected stack, a deployment starts with new volumes, as in Compose.
 * Only a rollback returns to the earlier ones.
 */
#ifndef CORE_MANAGER_HOMES_HERITAGE_H
#define CORE_MANAGER_HOMES_HERITAGE_H

#include "core/state/state.h"

enum creation { CREATED_BY_DEPLOYMENT = 1, CREATED_BY_ROLLBACK };

struct heritage {
	const char *key;      /* NULL: the service's ID is the key */
	struct strings paths; /* of existing volumes that an image declared */
};

/* The result is allocated in a, or borrowed from state. */
struct heritage heritage_find(const struct state *state,
			      const struct service_spec *spec,
			      enum creation how, struct arena *a);
/* Applies h to a service that is not committed. */
void heritage_apply(const struct state *state, const struct heritage *h,
		    struct service *s);

#endif
