/* pending.h - requests that the daemon has not finished answering, indexed by
 * ID. */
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
	/* Called when the client has disconnected or the daemon is stopping. p
	 * has already been removed. */
	void (*gone)(struct pending *p);
	/* The node's answer to the question with this ID (REQUEST_SHARE). */
	void (*answer)(struct pending *p, const struct effect *f);
};

/* Embedded in the struct of the component that answers. */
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
