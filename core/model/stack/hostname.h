/*
 * hostname.h - the host name of a replica that has none in its spec.
 *
 * In Compose mode and in a protected stack, the name belongs to the slot and
 * not to the container, because programs such as RabbitMQ store their data
 * under it. It has the form of a container's short ID, and is derived from the
 * service's name and the slot. A service stores the names that its data was
 * created under elsewhere: from containers of an earlier release or of Docker,
 * or from the stack that it is a copy of.
 *
 * Like a short ID, the name resolves in DNS and finds the container in the API.
 */
#ifndef CORE_MODEL_STACK_HOSTNAME_H
#define CORE_MODEL_STACK_HOSTNAME_H

#include "core/model/objects.h"

#define SHORT_ID_LEN 12

/* Returns whether the replicas of this spec get such names. */
bool hostname_is_stable(const struct service_spec *spec);
/* Returns whether name has the form of a container's short ID. */
bool hostname_is_short_id(const char *name);

/* Returns the key of a slot in service.hostnames. The slots of a global
 * service have the number 0, and differ by their node. */
const char *hostname_key(uint64_t slot, const char *node_id, struct arena *a);
/* Returns the stored name of the slot, or else the derived one. */
const char *hostname_of_slot(const struct service *s, const char *key,
			     struct arena *a);
/* Returns the name that the task's container got by default, or NULL if there
 * is no container yet. */
const char *hostname_of_container(const struct task_status *status,
				  struct arena *a);

#endif
