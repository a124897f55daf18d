/*
 * kept_connections.h - idle sockets that are kept for reuse. A socket is closed
 * when its peer closes it, or when it has been idle too long.
 */
#ifndef NET_SOCKET_KEPT_CONNECTIONS_H
#define NET_SOCKET_KEPT_CONNECTIONS_H

#include <stdint.h>

#include "core/base/list.h"

#define KEPT_CONNECTIONS_MAX 8

struct ev_loop;

/* Owns fd, on which data have arrived. */
typedef void kept_connection_woken(void *ctx, int fd, const char *name);

struct kept_connections {
	struct ev_loop *loop;
	uint64_t wait_ms;
	kept_connection_woken *woken;
	void *ctx;
	struct list all;
	unsigned count;
};

/* If woken is NULL, no data are expected, and they close the socket. */
void kept_connections_init(struct kept_connections *k, struct ev_loop *loop,
			   uint64_t wait_ms, kept_connection_woken *woken,
			   void *ctx);
/* Owns fd, and closes it immediately if there is no room. Copies name. */
void kept_connections_add(struct kept_connections *k, int fd, const char *name);
/* Returns a socket that the caller owns, or -1. */
int kept_connections_take(struct kept_connections *k, const char *name);
void kept_connections_close_all(struct kept_connections *k);

#endif
