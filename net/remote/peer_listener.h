/*
 * peer_listener.h - the daemon's part of giving images to other nodes: listens,
 * and starts the process that answers (peer_server.h) when another node
 * connects. The process ends when it has nothing to do.
 */
#ifndef NET_REMOTE_PEER_LISTENER_H
#define NET_REMOTE_PEER_LISTENER_H

#include "core/base/base.h"

struct ev_loop;
struct image_server;

struct image_server_config {
	struct ev_loop *loop;
	/*
	 * Starts the process. Its stdin is a socket. It gives the node's
	 * identity, one line, takes connections to the API, and is hung up when
	 * the process is to end. Its stdout is the
	 * listening socket. Returns its PID, or -errno.
	 */
	int (*start)(void *ctx, int in_fd, int listen_fd);
	/* A manager that reaches this host's API; owns fd. */
	void (*client)(void *ctx, int fd);
	/* The port is in use (why), or usable again (NULL). */
	void (*trouble)(void *ctx, const char *why);
	void *ctx;
};

struct image_server *image_server_open(const struct image_server_config *c);
void image_server_close(struct image_server *s); /* s may be NULL */

/* Listens on this port of all addresses; 0: stops. */
void image_server_listen(struct image_server *s, uint16_t port);
/* A struct share_identity as JSON; copied. Before the first, nobody is
 * answered. NULL: forgets it. */
void image_server_identity(struct image_server *s, const char *json);

#endif
