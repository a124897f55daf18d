/*
 * forward.h - forwards API requests from the manager that received them
 * to the leader.
 *
 * The receiving manager keeps a request until there is a leader (at most
 * WAITING_MS), sends it, and retries if the link breaks or the leader changes,
 * until ASKED_MS have passed. That is safe for requests that change something,
 * too: they carry a key, and the leader executes a key only once
 * (core/api/receipt.h).
 *
 * The leader gives a forwarded request an ID with REQUEST_FOREIGN, so that
 * handlers need not know where it came from. Long answers are sent in pieces,
 * with at most FOREIGN_WINDOW bytes unconfirmed.
 */
#ifndef CORE_NODE_REQUEST_FORWARD_H
#define CORE_NODE_REQUEST_FORWARD_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/protocol/request.h"
#include "core/node/node.h"
#include "core/node/link/peers_rpc.h"

#define REQUEST_FOREIGN (UINT64_C(1) << 61)

#define WAITING_MAX 1024	     /* requests waiting or forwarded */
#define WAITING_BYTES_MAX 67108864   /* total size of these requests */
#define WAITING_MS 10000	     /* for a leader */
#define ASKED_MS 20000		     /* for the leader's answer */
#define FOREIGN_MAX 4096	     /* requests received from other managers */
#define FOREIGN_PIECE_MAX 262144     /* bytes per message */
#define FOREIGN_WINDOW 1048576	     /* bytes sent but not confirmed */
#define FORWARD_BODY_MAX (256 << 20) /* of a complete answer */

/* A request of a local client that cannot be answered immediately. */
struct waiter {
	struct list link;
	uint64_t retry_ms;
	uint64_t call;	  /* the call that forwards it; 0: waiting */
	uint64_t link_id; /* the link of that call */
	char leader[ID_LEN + 1];
	bool asked; /* a leader received it and may have executed it */
	bool cut;   /* a link broke while the leader was asked */
	/* streaming: the answer is a stream. full: the client reads too
	 * slowly. */
	bool streaming, full;
	/* A stream of JSON lines, whose last one is missing if cut off. */
	bool json;
	uint64_t owed; /* bytes received while full, not confirmed yet */
	struct buf body;
	struct arena arena;
	struct request request; /* allocated in arena */
};

/* Copies r. Requests that change something get a key if they have none. */
struct waiter *waiter_new(struct node *n, const struct request *r);
void waiter_free(struct node *n, struct waiter *w); /* w may be NULL */
/* Takes ownership of w. forward_step() answers it, unless the client
 * disconnects. Refused if too many requests wait. */
void waiter_queue(struct node *n, struct waiter *w);
void forward_make_key(struct node *n, char ret[ID_LEN + 1]);
/* Retries a request that this node received as the leader but can no longer
 * answer. again is a copy of it, which is taken over, or NULL if there is none.
 * asked says that it may have been executed. */
void request_again(struct node *n, uint64_t id, struct waiter *again,
		   bool asked);

void forward_init(struct node *n);
void forward_step(struct node *n);
uint64_t forward_deadline(const struct node *n);
void forward_gone(struct node *n, uint64_t request_id);
void forward_room(struct node *n, uint64_t request_id, bool room);
void forward_link_down(struct node *n, uint64_t link);
void forward_fini(struct node *n);

void forward_on_request(struct node *n, const struct sender *from,
			const struct message *m);
/* MESSAGE_ATTACH, which any node may send for its own processes: see
 * attach.c. */
void forward_on_attach(struct node *n, const struct sender *from,
		       const struct message *m);
void forward_on_reply(struct node *n, const struct sender *from,
		      const struct message *m);
void forward_on_gone(struct node *n, const struct sender *from,
		     const struct message *m);
/* MESSAGE_MORE with a call. */
void forward_on_more(struct node *n, const struct sender *from,
		     const struct message *m);

/* Answers to requests with REQUEST_FOREIGN; see effect.c. */
void foreign_reply(struct node *n, uint64_t id, int status,
		   const struct buf *body);
void foreign_stream(struct node *n, uint64_t id, enum stream_kind kind,
		    const void *p, size_t len);
void foreign_stream_end(struct node *n, uint64_t id);
/* This node is no longer the leader: tells the sender to retry elsewhere. */
void foreign_again(struct node *n, uint64_t id);

#endif
