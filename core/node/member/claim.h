/*
 * claim.h - a daemon's claim to be its node, and the life of a clone. Only
 * core/node uses it.
 *
 * A clone of a host has the node's certificate and all else on its disk. So
 * nothing that is stored tells it from a host that was restarted or set back to
 * a snapshot. Each daemon therefore draws a token and never stores it. Two
 * tokens of one node that answer at the same time prove a clone; the managers
 * look for that (core/node/link/rivals.h).
 *
 * The store has the node's place: its hostname and address. A daemon in another
 * place has moved, and loses against one that has not. It also keeps quiet at
 * its start, until the leader admits it. A manager that has moved calls its
 * former address, because there may be no other manager to notice a clone.
 *
 * The loser stores that it is a clone. It behaves like a removed node, and only
 * tells the managers that it still exists.
 */
#ifndef CORE_NODE_MEMBER_CLAIM_H
#define CORE_NODE_MEMBER_CLAIM_H

#include "core/node/link/peers_rpc.h"

#define CLAIM_QUIET_MS 15000 /* at most, if no leader answers */
#define CLAIM_CALL_MS 5000   /* between two calls */
/* After so long in a new place, the node has not moved any more. */
#define CLAIM_SETTLE_MS 3600000
#define CLAIM_PLACE_MAX 160 /* bytes of "HOSTNAME at ADDRESS" */

struct node_claim {
	uint64_t token, started_ms;
	char place[CLAIM_PLACE_MAX];
	char settled[CLAIM_PLACE_MAX]; /* the stored place; "": none */
	uint64_t settle_ms, quiet_ms;
	bool is_admitted; /* this daemon has had a session */
	/* The call to the former address, or a clone's call to a manager. */
	uint64_t link, call_ms, hang_up_ms, calls;
	bool has_called;
	char trouble[2 * ERR_MSG_MAX]; /* "": this is no clone */
};

bool claim_is_clone(const struct node *n);
/* Returns true while the node must not gossip or stand for an address. */
bool claim_is_quiet(const struct node *n);
/* Returns true while the node is quiet because it may be a clone. */
bool claim_is_in_doubt(const struct node *n);
bool claim_lets_lead(const struct node *n);

/* Returns this daemon's claim, which is valid for this step. */
struct claim_body *claim_own(struct node *n);
/* Returns whether a is the node, and b its clone. Both are alive. */
bool claim_beats(const struct claim_body *a, const struct claim_body *b);

/* Returns true if the link has no other use. theirs may be NULL. */
bool claim_takes_hello(struct node *n, struct peer_link *l,
		       const struct claim_body *theirs);
void claim_on_challenge(struct node *n, const struct sender *from,
			const struct message *m);
void claim_admitted(struct node *n);
void claim_describe(struct node *n); /* the hostname or an address changed */
void claim_settle(struct node *n);   /* the node belongs in this place */
void claim_again(struct node *n);    /* a clone asks to be judged anew */

void claim_start(struct node *n, uint64_t seed);
/* Takes the rows ROW_PLACE and ROW_CLONE; each may be NULL. */
void claim_load(struct node *n, const char *place, const char *original);
void claim_forget(struct node *n); /* the node has left its cluster */
void claim_step(struct node *n);
uint64_t claim_deadline(const struct node *n);

#endif
