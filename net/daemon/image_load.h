/*
 * image_load.h - runs the process that loads, imports or pulls an image, and
 * forwards its queries about other nodes to the leader. The node and the
 * clients of GET /events are notified of the result.
 */
#ifndef NET_DAEMON_IMAGE_LOAD_H
#define NET_DAEMON_IMAGE_LOAD_H

#include "core/node/node.h"
#include "core/protocol/image_report.h"
#include "core/protocol/registry.h"

struct daemon;
struct image_load;

struct image_load_config {
	struct load_order order;
	struct pull_order pull; /* if order.pulls: image, auth and for_task */
	void (*report)(void *ctx, const struct image_report *r);
	void (*has_room)(void *ctx); /* see image_load_put() */
	/* Then the load is freed. */
	void (*ended)(void *ctx, bool loaded);
	void *ctx;
};

int image_load_start(struct daemon *d, const struct image_load_config *config,
		     struct image_load **ret, struct err *e);
/* Sends a piece of the archive, like child_put(). */
bool image_load_put(struct image_load *l, const void *p, size_t len);
/* Only ended() is called from now on. */
void image_load_cancel(struct image_load *l);

/* Queries to the leader about images. They need a pending request, whose
 * answer() receives the leader's response or a refusal. With the ID
 * REQUEST_SHARE, the response is discarded. */
struct pending;
struct pending_ops;
void image_question_add(struct daemon *d, struct pending *p,
			const struct pending_ops *ops);
void image_question_ask(struct daemon *d, uint64_t request_id,
			const struct share_ask *ask);
void image_question_answer(struct daemon *d, const struct effect *f);

#endif
