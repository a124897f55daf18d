/*
 * compose_client.h - requests of "docker compose" for a project that is
 * deployed as a stack. Compose finds no container of its own, and would start
 * the services a second time, on the same data. Only its "run --no-deps" is
 * served.
 */
#ifndef CORE_API_COMPOSE_CLIENT_H
#define CORE_API_COMPOSE_CLIENT_H

#include "core/state/state.h"

/* labels are those of the container or volume that is to be created. */

/* Returns the stack that has the name of their project, or NULL. */
const char *compose_client_stack(const struct state *s,
				 const struct kvs *labels);
/* Returns whether a container on this node may use the non-attachable network
 * n. That is allowed for a container of "docker compose run" if n belongs to
 * its stack, and only on a manager, which can reach all networks anyway. */
bool compose_client_may_join(const struct state *s, const struct kvs *labels,
			     const char *node_id, const struct network *n);
/* Fails with -EEXIST for a container that would duplicate a stack's service. */
int compose_client_check(const struct state *s, const struct kvs *labels,
			 struct err *e);

#endif
