/*
 * peer_listener.h - the daemon's part of giving images to other nodes: listens,
 * and starts the process that answers (peer_server.h) when another node
 * connects. The process ends when it has nothing to do.
 */
#ifndef NET_REMOTE_PEER_LISTENER_H
#define NET_REMOTE_PEER_LISTENER_H

#include "core/protocol/sharing.h"

struct children;
struct peer_listener;

struct peer_listener_config {
	struct children *children;
	const char *images; /* the directory; borrowed */
	/* A manager that reaches this host's API; owns fd. */
	void (*client)(void *ctx, int fd);
	/* A node that asks for a volume; owns fd, which blocks. */
	void (*volume)(void *ctx, int fd, const char *node_id);
	/* The port is in use (why), or usable again (NULL). */
	void (*trouble)(void *ctx, const char *why);
	void *ctx;
};

struct peer_listener *peer_listener_open(const struct peer_listener_config *c);
void peer_listener_close(struct peer_listener *s); /* s may be NULL */

/* Listens on this port of all addresses; 0: stops. */
void peer_listener_listen(struct peer_listener *s, uint16_t port);
/* id is borrowed until the next call. Without an identity, no connection is
 * served. */
void peer_listener_identity(struct peer_listener *s,
			    const struct share_identity *id);

#endif
