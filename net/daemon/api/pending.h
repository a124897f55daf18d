/* pending.h - requests that the daemon is still answering, by their IDs. */
#ifndef NET_DAEMON_API_PENDING_H
#define NET_DAEMON_API_PENDING_H

#include "core/base/list.h"

struct daemon;
struct effect;
struct pending;

/* Each may be NULL. */
struct pending_ops {
	/* A piece of the request's body; see struct http_server_config. */
	bool (*body)(struct pending *p, const void *piece, size_t len);
	void (*drained)(struct pending *p); /* the client has caught up */
	/* The client has gone, or the daemon stops. p has been removed. */
	void (*gone)(struct pending *p);
	/* The node's answer to the question with this ID (REQUEST_SHARE). */
	void (*answer)(struct pending *p, const struct effect *f);
};

/* Part of the struct of whoever answers. */
struct pending {
	struct list link;
	struct daemon *d;
	uint64_t id;
	const struct pending_ops *ops;
};

void pending_add(struct daemon *d, struct pending *p, uint64_t id,
		 const struct pending_ops *ops);
void pending_remove(struct pending *p); /* may be called again */
struct pending *pending_find(struct daemon *d, uint64_t id);
void pending_gone(struct pending *p); /* p may be NULL */

#endif
