/*
 * pins.h - finds the images of a request that need a pin; see
 * core/model/image/pin.h.
 */
#ifndef CORE_API_PINS_H
#define CORE_API_PINS_H

#include "core/protocol/request.h"
#include "core/state/state.h"
#include "core/api/control.h"

struct control;

struct pins_wanted {
	struct strings images;
	struct kvs pins; /* of the request, and those of recorded loads */
	/* The version that a host has will not do if the registry fails. */
	bool needs_current;
	/* True for a single service, whose client may not have queried the
	 * registry. A stack's client has done so, unless the user disabled
	 * it. */
	bool asks_registry;
	const char *registry_auth; /* or NULL */
	const char *new_image; /* of a service that is being created; or NULL */
};

/* Finds no images in a request that is invalid or replaces no task. ret points
 * into a, r and the state of env, which may lag behind the leader's. */
void pins_find(const struct control_env *env, const struct request *r,
	       struct arena *a, struct pins_wanted *ret);

/* Fails with -EAGAIN if the registry could not resolve the tag (why gives the
 * reason), and the service would get a version that the cluster already had.
 * from and why may be NULL. */
int pins_check_unknown(const struct control_env *env,
		       const struct service *from, const char *image,
		       const char *why, struct err *e);
/* Returns a warning if a worker has an uploaded image with this tag that the
 * service may not use, or NULL. A worker must not decide what other hosts run.
 * pin may be NULL. */
const char *pins_doubt_of_workers(const struct control *c, const char *image,
				  const struct image_pin *pin);

/* Returns the digests in the specs of all services; they point into state. */
struct strings pins_in_use(const struct state *state, struct arena *a);
/* Returns whether image is a tag that a service runs. state may be NULL. */
bool pins_follow_tag(const struct state *state, const char *image);

#endif
