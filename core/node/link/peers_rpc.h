/*
 * peers_rpc.h - messages over links: a table of who may send what (in
 * peers_rpc.c), calls and their answers, and the relay. A manager that is not
 * the leader relays messages for the leader, together with the authenticated
 * sender, and relays the answers back.
 */
#ifndef CORE_NODE_LINK_PEERS_RPC_H
#define CORE_NODE_LINK_PEERS_RPC_H

#include "core/dispatcher/dispatcher.h"
#include "core/node/link/peers.h"

/* The sender, authenticated by its certificate. */
struct sender {
	struct route route;
	enum link_trust trust;
	bool manager;
	char node_id[ID_LEN + 1];
	char ip[IP_TEXT_MAX]; /* "": this node */
};

typedef void (*rpc_handler)(struct node *n, const struct sender *from,
			    const struct message *m);

/* Bits: the senders that a kind of message may have, and the node that handles
 * it. */
enum rpc_from {
	FROM_ANONYMOUS = 1, /* peers without a certificate */
	/* Nodes of this cluster whose certificate has expired. */
	FROM_EXPIRED = 2,
	FROM_WORKER = 4,
	FROM_MANAGER = 8,
	FROM_NODE = FROM_WORKER | FROM_MANAGER,
};
enum rpc_at {
	AT_ANY = 1, /* every node */
	AT_MANAGER, /* only managers */
	AT_LEADER,  /* only the leader; other managers relay it */
};
struct rpc_rule {
	unsigned from;
	enum rpc_at at;
	rpc_handler handler;
};
/* Returns NULL if there is no such message. */
const struct rpc_rule *rpc_rule(int kind);

/* Returns why a peer may not send a message of that kind, or NULL if it may.
 * Depends on its arguments only, so that a test can check the whole table. */
struct rpc_self {
	const char *cluster_id; /* NULL: in no cluster, or still joining */
	bool manager;
	bool (*is_removed)(const struct node *n, const char *node_id);
	const struct node *node;
};
const char *rpc_refusal(const struct rpc_self *self,
			const struct link_peer *peer, int kind);

/* Handles a message received over l. If it is not allowed, the link is closed,
 * and a call is answered with DONE and -EACCES. */
void rpc_take(struct node *n, struct peer_link *l, const void *p, size_t len);

void rpc_send(struct node *n, const struct route *to, const struct message *m);
void rpc_done(struct node *n, const struct sender *to, uint64_t call, int code,
	      const char *err);
/*
 * Sends m to the leader: to this node (handled before this returns), over the
 * link to the leading manager, or, on a worker, over its session's link.
 * Returns false if there is no path to the leader; in that case, nothing was
 * sent.
 */
bool rpc_send_leader(struct node *n, const struct message *m);

/*
 * Sends m, whose call number is set here, and waits for the answer. done is
 * called exactly once: with the answer, or with m NULL and the reason. If to is
 * NULL, the leader is called. Returns the call's number, or 0 if done was
 * called already, which happens if this node is the leader.
 */
struct call;
typedef void (*call_done)(struct node *n, void *ctx, const struct message *m,
			  const char *why);
uint64_t rpc_call(struct node *n, const struct route *to, struct message *m,
		  uint64_t timeout_ms, call_done done, void *ctx);
void rpc_forget(struct node *n, uint64_t number); /* done will not be called */
void rpc_link_down(struct node *n, uint64_t link, const char *why);
void rpc_tick(struct node *n);
uint64_t rpc_deadline(const struct node *n);
void rpc_fini(struct node *n); /* without calling done */

#endif
