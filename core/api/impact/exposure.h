/*
 * exposure.h - what a Compose project opens without saying so: ports to the
 * Internet, and the API of the whole cluster to a container. The leader asks
 * about each once, when a service first gets it.
 */
#ifndef CORE_API_IMPACT_EXPOSURE_H
#define CORE_API_IMPACT_EXPOSURE_H

#include "core/api/control_impl.h"

struct assessment;

/* Adds these impacts of a request; see struct feature. */
void exposure_assess(struct assessment *w);

/* Returns whether any known address of n is public. */
bool exposure_is_public(const struct node_object *n);
/* Returns the node with such an address that joined last, or NULL. */
const struct node_object *exposure_public_node(const struct state *s);

/* Returns the value of service.unconfirmed after the request has changed from,
 * which may be NULL, to to. The result is in a, or NULL. */
struct unconfirmed_ports *exposure_unconfirmed(const struct control *c,
					       const struct service *from,
					       const struct service *to,
					       struct arena *a);
/* Returns whether the request accepts one of the unconfirmed ports of s. */
bool exposure_is_confirmed_by(const struct control *c, const struct service *s);

#endif
