/* compose_names.h - the names that "docker compose" would give the container of
 * a stack's task. DNS knows them, and so do requests about a container. */
#ifndef CORE_MODEL_COMPOSE_NAMES_H
#define CORE_MODEL_COMPOSE_NAMES_H

#include "core/model/objects.h"

#define STACK_LABEL "com.docker.stack.namespace"
/* Set to "compose" on the services of a stack in Compose mode
 * (core/model/stack/behavior.h). The services of a stack file do not have the
 * label. */
#define STACK_MEANING_LABEL "swarm.meaning"
/* A container label with its container_name. */
#define LABEL_CONTAINER_NAME "swarm.container-name"

/* Returns "" if s has none. */
const char *service_stack(const struct service *s);

/* Returns STACK-SERVICE-SLOT, or NULL if t has no stack or no slot. */
const char *compose_names_generated(const struct task *t, struct arena *a);
/* Returns whether name is t's generated name, t's container_name or its slot's
 * host name. */
bool compose_names_has(const struct task *t, const char *name);
/* Returns whether x takes precedence over y, if both tasks have the name. y may
 * be NULL. */
bool compose_names_prefer(const struct task *x, const struct task *y);

#endif
