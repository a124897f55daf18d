/*
 * overview.h - how a container can show the cluster without any other access to
 * it. A bind mount of OVERVIEW_SOURCE gives it a socket on which the daemon
 * answers GET /swarm/overview, and nothing else. Only managers can answer, so
 * the managers add this mount, and a constraint, to services that run the
 * built-in image UI_IMAGE.
 */
#ifndef CORE_PROTOCOL_OVERVIEW_H
#define CORE_PROTOCOL_OVERVIEW_H

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/text.h"

#define UI_IMAGE "swarm/ui"
/* Where the program looks for its daemon. */
#define OVERVIEW_TARGET "/run/swarm/swarm.sock"

/* Portainer's agent mounts it. Without Docker, it gets ROOT/volumes. */
#define DOCKER_VOLUMES "/var/lib/docker/volumes"

/* Returns whether the daemon supplies the source for a bind mount of this path
 * if the host does not have it. */
static inline bool
path_is_given(const char *path)
{
	return path_is_docker_socket(path) || str_eq(path, OVERVIEW_SOURCE) ||
	       str_eq(path, DOCKER_VOLUMES);
}

#endif
