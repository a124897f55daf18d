/*
 * follower.h - a follower (sidecar) is a service whose tasks run in the network
 * namespaces of another service's tasks, their owners: "network_mode:
 * service:NAME". It is attached to the network "none", so a task without its
 * owner has no network at all.
 *
 * core/manager/homes/follow.h places such tasks, core/agent/follow.c runs them.
 */
#ifndef CORE_MODEL_FOLLOWER_H
#define CORE_MODEL_FOLLOWER_H

#include "core/base/str.h"
#include "core/model/objects.h"

#define FOLLOWER_PREFIX "service:" /* in compose files and flags */
/* A driver option of the attachment. With "true", a task starts only when its
 * owner is healthy. */
#define FOLLOWER_AFTER_HEALTHY "swarm.after-healthy"

/* Returns the name of the owners' service, or NULL. */
static inline const char *
follower_owner(const struct task_spec *s)
{
	return s->networks.count == 1 && !str_empty(s->networks.v[0].service)
		       ? s->networks.v[0].service
		       : NULL;
}

#endif
