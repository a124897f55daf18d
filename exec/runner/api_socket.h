/*
 * api_socket.h - gives a container the daemon's API where a service mounts
 * Docker's socket and the host has no Docker.
 *
 * A connection to a socket file reaches the socket that was bound there, so a
 * daemon's socket file is useless after that daemon exits. Therefore each such
 * container has a socket of its own. Its supervisor keeps it open, and each
 * daemon gets a descriptor of it and accepts its connections. While no daemon
 * runs, connections wait in the backlog.
 */
#ifndef EXEC_RUNNER_API_SOCKET_H
#define EXEC_RUNNER_API_SOCKET_H

#include <ev.h>

#include "core/base/err.h"
#include "core/model/objects.h"
#include "core/protocol/op.h"
#include "core/protocol/socket_scope.h"

#define API_SOCKET_NAME "docker.sock"
/* The same with LABEL_SOCKET_SCOPE (core/protocol/socket_scope.h). */
#define API_CLUSTER_NAME "cluster.sock"
/* Before one of those two, for SOCKET_READ. */
#define API_READ_PREFIX "read."
/* The directory of such a socket that also reads logs. Release 0.7.0 ignores
 * the directory, so the socket still reads after a rollback. */
#define API_LOGS_DIR "with-logs"
/* The same for mounts of OVERVIEW_SOURCE (core/protocol/overview.h), on which
 * the daemon answers one request only. */
#define API_OVERVIEW_NAME "overview.sock"
/* The same for system tasks. The number of the operation follows. */
#define API_ONLY_PREFIX "only."

/* Returns true for a bind mount of Docker's socket on a host without it, or
 * where that leads to RUN/swarm.sock. A service whose first task here got the
 * API keeps it when Docker is installed. LABEL_SOCKET overrides these rules. */
struct order;
bool api_socket_wanted(const struct mount *m, const struct order *o,
		       const char *run);

/* Returns the name of the container's socket with these rights, in a. */
const char *api_socket_name(const struct container_spec *c,
			    enum socket_rights rights, struct arena *a);
/* Listens on one of these names in dir. The file gets the group of
 * RUN/swarm.sock. Returns the descriptor. */
int api_socket_make(const char *dir, const char *name, const char *run,
		    struct err *e);
/* The rights of a connection, by the name of its socket. */
struct api_socket_kind {
	enum op only; /* 0: all operations */
	bool only_reads, reads_logs, has_cluster;
};
struct api_socket_kind api_socket_kind_of(int fd);

struct api_socket {
	struct ev_loop *loop;
	ev_io io;
	ev_timer retry; /* after accept() failed */
	/* Gets each connection, and owns it. */
	void (*accepted)(void *ctx, int fd);
	void *ctx;
};

/* Owns fd. loop, accepted and ctx of s are set. Does nothing but close fd if s
 * is open. */
void api_socket_open(struct api_socket *s, int fd);
void api_socket_close(struct api_socket *s);

#endif
