/*
 * consensus.h - raft among the managers, as core/node runs it: messages
 * (consensus.c), snapshots (consensus_snapshot.c) and membership
 * (roles.c). Only core/node uses it.
 */
#ifndef CORE_NODE_CONSENSUS_H
#define CORE_NODE_CONSENSUS_H

#include "core/protocol/request.h"
#include "core/node/link/peers_rpc.h"

/* ---- consensus.c -------------------------------------------------------- */

const char *consensus_leader(const struct node *n); /* node ID; NULL: unknown */
/* Returns the previous leader, and when it was last heard from. Returns NULL if
 * it is unknown. */
const char *consensus_followed(const struct node *n, uint64_t *ret_heard_ms);
uint32_t consensus_voters(const struct node *n);
/* Voters that this node has links to, itself included. */
uint32_t consensus_heard(struct node *n);
void consensus_send(struct node *n);
void consensus_on_raft(struct node *n, const struct sender *from,
		       const struct message *m);
void consensus_on_gone(struct node *n, const struct sender *from,
		       const struct message *m);

/*
 * Answers a request that was served from the current tables, once a quorum has
 * confirmed that this node was still the leader when the request arrived
 * (Ongaro 2014, section 6.4). With a single voter it answers immediately. If
 * leadership was lost, the request is retried. Takes over the content of body.
 */
void consensus_reply(struct node *n, const struct request *r, int status,
		     struct buf *body);
void consensus_reads(struct node *n);
void consensus_forget_read(struct node *n, uint64_t request_id);

/* Hands leadership over while this node's disk is full. Called in each step. */
void consensus_full_step(struct node *n);

/* EVENT_STOP: hands leadership over before the program exits, within 1.5 s. */
void consensus_stop(struct node *n);
void consensus_stop_step(struct node *n);
void consensus_init(struct node *n);
void consensus_tick(struct node *n);
uint64_t consensus_deadline(const struct node *n);
void consensus_fini(struct node *n);

/* ---- consensus_snapshot.c ----------------------------------------------- */

/* Adds the part that m (RAFT_SNAPSHOT) requests. Returns false if it is not
 * available now. */
bool snapshot_fill(struct node *n, struct raft_msg *m);
/* Receives parts of a snapshot. The last one replaces this node's state. */
void snapshot_take(struct node *n);
/* Replaces the objects on the disk by those of n->state. */
void snapshot_store(struct node *n, const struct raft_members *members);
/* Frees snapshots that no member fetches any more. */
void snapshot_tick(struct node *n);
void snapshot_fini(struct node *n);

/* ---- roles.c ----------------------------------------------------- */

/* On the leader: changes the raft members one at a time until they match the
 * roles in the node objects. */
void roles_init(struct node *n);
void roles_step(struct node *n);
uint64_t roles_deadline(const struct node *n);
void roles_on_join(struct node *n, const struct sender *from,
		   const struct message *m);
/*
 * Asks to be added as a raft member, repeatedly, until this node may vote; then
 * calls member_joined(). The node's identity must be on disk, and n->raft exist
 * without members.
 */
void consensus_join(struct node *n);
void consensus_join_step(struct node *n);
/* Returns true if this manager knows no leader, perhaps because it was left
 * behind. It then sends requests for the leader through any other manager. */
bool consensus_is_lost(const struct node *n);
/* Detects that this member was removed while it was down. */
void consensus_gone_step(struct node *n);
/* Removes a manager that leaves (MESSAGE_LEAVE). Returns 0, or -errno. */
int roles_leave(struct node *n, const char *node_id, struct err *e);

#endif
