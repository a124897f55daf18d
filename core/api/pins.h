/*
 * pins.h - finds the images of a request that need a pin; see
 * core/model/image/pin.h.
 */
#ifndef CORE_API_PINS_H
#define CORE_API_PINS_H

#include "core/protocol/request.h"
#include "core/state/state.h"

struct pins_wanted {
	struct strings images;
	/* Of a single service, whose client may not have asked the registry. A
	 * stack's client has, unless its user forbade it. */
	bool asks_registry;
	const char *registry_auth; /* or NULL */
};

/* Finds none in a request that is invalid or replaces no task. ret points into
 * a, r and state, which may be somewhat behind the leader's. */
void pins_find(const struct state *state, const struct request *r,
	       struct arena *a, struct pins_wanted *ret);

/* Returns the digests in the specs of all services; they point into state. */
struct strings pins_in_use(const struct state *state, struct arena *a);

#endif
