/*
 * claim.h - clone detection: how a daemon proves that it is the real node, and
 * how a clone behaves. Only core/node uses it.
 *
 * A clone of a host has the node's certificate and everything else on its disk.
 * Stored data therefore cannot distinguish it from a host that was restarted or
 * reverted to a snapshot. Instead, each daemon generates a token that it never
 * stores. If two tokens of one node respond at the same time, one daemon is a
 * clone. The managers check for that (core/node/link/rivals.h).
 *
 * The store records the node's place: its hostname and address. A daemon in a
 * different place counts as moved, and loses against one that has not moved. It
 * also stays quiet after it starts, until the leader admits it. A manager that
 * has moved contacts its previous address, because there may be no other
 * manager to notice a clone.
 *
 * The loser records that it is a clone. It behaves like a removed node, and
 * only tells the managers that it still exists.
 */
#ifndef CORE_NODE_MEMBER_CLAIM_H
#define CORE_NODE_MEMBER_CLAIM_H

#include "core/node/link/peers_rpc.h"

#define CLAIM_QUIET_MS 15000 /* at most, if no leader answers */
#define CLAIM_CALL_MS 5000   /* between two calls */
/* After this long in a new place, the node no longer counts as moved. */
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
	char trouble[2 * ERR_MSG_MAX]; /* "": this is not a clone */
};

bool claim_is_clone(const struct node *n);
/* Returns true while the node must not gossip or be a candidate for a floating
 * address. */
bool claim_is_quiet(const struct node *n);
/* Returns true while the node is quiet because it may be a clone. */
bool claim_is_in_doubt(const struct node *n);
bool claim_lets_lead(const struct node *n);

/* Returns this daemon's claim, which is valid for this step. */
struct claim_body *claim_own(struct node *n);
/* Returns whether a is the real node and b is its clone. Both must be alive. */
bool claim_beats(const struct claim_body *a, const struct claim_body *b);

/* Returns true if the link has no other use. theirs may be NULL. */
bool claim_takes_hello(struct node *n, struct peer_link *l,
		       const struct claim_body *theirs);
void claim_on_challenge(struct node *n, const struct sender *from,
			const struct message *m);
void claim_admitted(struct node *n);
void claim_describe(struct node *n); /* the hostname or an address changed */
/* accepts the current place as the node's own */
void claim_settle(struct node *n);
void claim_again(struct node *n); /* a clone asks to be checked again */

void claim_start(struct node *n, uint64_t seed);
/* Takes the rows ROW_PLACE and ROW_CLONE; each may be NULL. */
void claim_load(struct node *n, const char *place, const char *original);
void claim_forget(struct node *n); /* the node has left its cluster */
void claim_step(struct node *n);
uint64_t claim_deadline(const struct node *n);

#endif
