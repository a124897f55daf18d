/*
 * tags.h - which loaded image a tag means for a service: the last load of an
 * admin, or of a deployer that may change the service now. A deployer's load
 * also counts for as long as the stack runs it.
 *
 * So the result depends neither on the manager nor on the user that asks. These
 * functions need only the state and the time of env.
 */
#ifndef CORE_API_RIGHTS_TAGS_H
#define CORE_API_RIGHTS_TAGS_H

#include "core/api/control.h"
#include "core/model/image/load.h"

/* These return NULL if the tag means the image of a registry or of a host. */
const struct load_record *tags_meant(const struct control_env *env,
				     const char *image,
				     const struct service_spec *spec);
/* For GET /distribution, whose parameters may name a service and its stack. */
const struct load_record *tags_asked(const struct control_env *env,
				     const struct request *r);
/* Returns the service that those parameters name, if its user may know it. */
const struct service *tags_asked_service(const struct state *state,
					 const struct request *r);

/* Returns a later load than the meant one, by a deployer of the stack that may
 * not change this service, and says so in e; or NULL. */
const struct load_record *tags_ignored(const struct control_env *env,
				       const struct service_spec *spec,
				       struct err *e);
/* Fails with -EACCES if the tag was resolved to a deployer's load that does not
 * count for this service. A digest that a user has written is fine. */
int tags_check_digest(const struct control_env *env,
		      const struct service_spec *spec, const char *digest,
		      struct err *e);

/* Returns whether the load of a deployer may run as this service. */
bool tags_allow(const struct control_env *env, const struct load_record *l,
		const struct service_spec *spec);

#endif
