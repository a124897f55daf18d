/*
 * tags.h - resolves a tag to an uploaded image for a service. It picks the
 * latest upload by an admin, or by a deployer who may currently change the
 * service. A deployer's upload also stays valid as long as the stack runs it.
 *
 * The result therefore depends neither on the manager nor on the requesting
 * user. These functions need only the state and the time of env.
 */
#ifndef CORE_API_RIGHTS_TAGS_H
#define CORE_API_RIGHTS_TAGS_H

#include "core/api/control.h"
#include "core/model/image/load.h"

/* These return NULL if the tag refers to an image in a registry or on a
 * host. */
const struct load_record *tags_meant(const struct control_env *env,
				     const char *image,
				     const struct service_spec *spec);
/* For GET /distribution, whose parameters may name a service and its stack. */
const struct load_record *tags_asked(const struct control_env *env,
				     const struct request *r);
/* Returns the service that those parameters name, if the requesting user may
 * see it. */
const struct service *tags_asked_service(const struct state *state,
					 const struct request *r);

/* Returns a newer upload than the one from tags_meant(), made by a deployer of
 * the stack who may not change this service, and explains that in e. Returns
 * NULL if there is none. */
const struct load_record *tags_ignored(const struct control_env *env,
				       const struct service_spec *spec,
				       struct err *e);
/* Fails with -EACCES if the tag was resolved to a deployer's upload that is not
 * allowed for this service. A digest that the user specified is accepted. */
int tags_check_digest(const struct control_env *env,
		      const struct service_spec *spec, const char *digest,
		      struct err *e);

/* Returns whether a pinned image is an upload that "image rm" or "image pull"
 * has detached from its tag. */
bool tags_is_withdrawn(const struct state *state, const char *image);

/* Returns whether this service may run an image that a deployer uploaded. */
bool tags_allow(const struct control_env *env, const struct load_record *l,
		const struct service_spec *spec);

#endif
