/*
 * socket_scope.h - a proxy that Compose runs sees all containers of its project
 * through Docker's socket. In a cluster, those containers are on several hosts,
 * so a manager can add the running tasks of other hosts to its list of
 * containers and to its events.
 */
#ifndef CORE_PROTOCOL_SOCKET_SCOPE_H
#define CORE_PROTOCOL_SOCKET_SCOPE_H

#include "core/model/objects.h"

/* A boolean parameter of the two requests. */
#define SOCKET_SCOPE_CLUSTER "cluster"
/* A container's label. With the value SOCKET_SCOPE_CLUSTER, all requests
 * through its socket have that parameter. */
#define LABEL_SOCKET_SCOPE "swarm.socket-scope"
/* A container label that selects which daemon its mount of Docker's socket
 * reaches, on a host that runs both, and what it may do there. */
#define LABEL_SOCKET "swarm.socket"
#define SOCKET_OWN "swarm"
#define SOCKET_DOCKER "docker"
#define SOCKET_READ "read" /* swarm's, with the role USER_READER */
#define SOCKET_LOGS "logs" /* the same, and it reads logs */

enum socket_rights {
	SOCKET_READS,	   /* status and labels, with the role USER_READER */
	SOCKET_READS_LOGS, /* and logs */
	SOCKET_WRITES,	   /* the whole API */
};

/* Returns what c may do through m, a mount of the socket or of its directory. A
 * writer is in the list LABEL_SOCKET_WRITERS (core/model/proxy/access.h). */
enum socket_rights socket_rights_of(const struct container_spec *c,
				    const struct mount *m, bool is_writer);
/* Returns whether the container is clearly meant to have the whole API. Other
 * containers see only the read-only socket, even in a mount of /run or /. */
bool socket_is_meant(const struct container_spec *c, bool is_writer);
/* These are for a container without LABEL_SOCKET. The first returns whether it
 * has a writable mount of the socket, and the second whether it has only
 * read-only ones. */
bool socket_is_mounted_writable(const struct container_spec *c);
bool socket_is_mounted_read_only(const struct container_spec *c);

#endif
