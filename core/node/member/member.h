/* member.h - a node's membership: how it begins, changes and ends. */
#ifndef CORE_NODE_MEMBER_MEMBER_H
#define CORE_NODE_MEMBER_MEMBER_H

#include "core/node/node_impl.h"

/* take_over.c: after raft got m over l, which may be NULL. */
void take_over_on_append(struct node *n, const struct peer_link *l,
			 const struct raft_msg *m);

/* identity_trust.c: fn is called once with the report, in a later step, unless
 * trust_forget() is called first. */
typedef void (*trust_done)(struct node *n, void *ctx,
			   const struct trust_report *r);
/* Returns the order's ID for trust_forget(). */
uint64_t trust_ask(struct node *n, const struct trust_order *o, trust_done fn,
		   void *ctx);
/* For orders without a report. */
void trust_announce(struct node *n, const struct trust_order *o);
void trust_forget(struct node *n, uint64_t id);
void trust_take(struct node *n, const struct trust_report *r);
void trust_init(struct node *n);
void trust_fini(struct node *n);

/* member.c */
/* Restores the membership from the store, or exits if that is damaged. force:
 * continue as the only manager. */
void member_load(struct node *n, const struct stored *stored, bool force);
/* Creates the controllers when this node becomes the leader, and frees them
 * when it no longer is. */
void member_update_leadership(struct node *n);
void member_fini(struct node *n);
/* Turns a worker into a manager that is not a raft member yet: creates an empty
 * raft and tables and opens the port. consensus_join() does the rest. */
void member_become_manager(struct node *n);
/* Deletes the log, the tables and the cluster's keys from memory and disk. The
 * containers keep running. */
void member_become_worker(struct node *n);
/* Frees the raft, the tables and everything that needs them. */
void member_end_consensus(struct node *n);
/* Removes all traces of the cluster from this node. */
void member_forget(struct node *n);
void member_store_raft_id(struct node *n);
/* Completes config with this node's timing, and sets n->raft. */
void member_start_raft(struct node *n, struct raft_start *config);
/* Handles `swarm init --force-new-cluster` on a manager. Returns false if r
 * does not ask for that. */
bool member_force(struct node *n, const struct request *r);
void member_force_step(struct node *n);
/* The disk is full: answers the client. */
void member_force_waits(struct node *n);

/* init.c: swarm init */
void init_start(struct node *n, const struct request *r);
void init_listens(struct node *n, const struct link_report *r);
/* For restore.c. why is NULL if no manager of the old cluster answers. */
void init_probed(struct node *n, const char *why);
void init_gone(struct node *n, uint64_t request_id);
void init_fini(struct node *n);

/* join.c: swarm join, on the joining node */
void join_start(struct node *n, const struct request *r);
void join_link_up(struct node *n, struct peer_link *l);
void join_link_down(struct node *n, struct peer_link *l,
		    const struct link_report *r);
void join_listen_failed(struct node *n, const char *why);
void join_gone(struct node *n, uint64_t request_id);
void join_waits(struct node *n); /* the disk is full: answers the client */
/* The node leaves the cluster that it was joining. */
void join_left(struct node *n);
/* Receives the findings of a check that no client has asked for. */
void join_on_findings(struct node *n, const struct findings_body *f);
void join_tick(struct node *n);
uint64_t join_deadline(const struct node *n);
void join_fini(struct node *n);

/* rejoin.c. rejoin_start() returns false if r has no --rejoin. */
bool rejoin_start(struct node *n, const struct request *r);
void rejoin_link_up(struct node *n, struct peer_link *l);
void rejoin_link_down(struct node *n, const struct peer_link *l,
		      const struct link_report *r);
void rejoin_gone(struct node *n, uint64_t request_id);
void rejoin_tick(struct node *n);
uint64_t rejoin_deadline(const struct node *n);
void rejoin_fini(struct node *n);

/* first.c */
void first_init(struct node *n, const struct request *r);
void first_answered(struct node *n, int status);
void first_tick(struct node *n);
uint64_t first_deadline(const struct node *n);
void first_fini(struct node *n);

/* enrol.c: the leader's side of joining, renewing and leaving */
void enrol_on_enroll(struct node *n, const struct sender *from,
		     const struct message *m);
void enrol_on_renew(struct node *n, const struct sender *from,
		    const struct message *m);
void enrol_on_enrolled(struct node *n, const struct sender *from,
		       const struct message *m);
void enrol_on_leave(struct node *n, const struct sender *from,
		    const struct message *m);
void enrol_init(struct node *n);
void enrol_fini(struct node *n);

/* replace.c */
/* Adds the next change that removes the old entry of a reinstalled host. */
void replace_tx(struct node *n, struct tx *tx);
/* If o is down and its host has since rejoined as a new node, returns that
 * node. Otherwise returns NULL. */
const struct node_object *replace_successor(const struct node *n,
					    const struct node_object *o);
/* Returns true if a manager with that hostname and IP address is down. */
bool replace_is_manager(const struct node *n, const char *hostname,
			const char *ip);

/* wrong_tokens.c: an address may try WRONG_TOKENS_MAX wrong join tokens
 * in WRONG_TOKENS_S seconds. */
#define WRONG_TOKENS_MAX 5
#define WRONG_TOKENS_S 10
bool wrong_tokens_too_many(const struct node *n, const char *ip);
void wrong_tokens_note(struct node *n, const char *ip);
void wrong_tokens_fini(struct node *n);

/* leave.c */
void member_leave(struct node *n, const struct request *r);
void member_leave_step(struct node *n);
/* Returns false if the node is not leaving. */
bool leave_removed(struct node *n);
/* The cluster removed this node: stops its containers, since other nodes run
 * the tasks now. The node stays refused, and reports why, until `swarm
 * leave`. */
void member_removed(struct node *n);
/* Call when a leader has opened a session. If its cluster was recreated with
 * --force-new-cluster, a removal that it does not know about is cancelled. */
void member_accepted(struct node *n, uint64_t forces);
/* Leaves without a client's request: stops the containers and then forgets the
 * cluster. */
void leave_immediately(struct node *n);
uint64_t leave_deadline(const struct node *n);

/* locked.c: a node whose store is encrypted. Returns false if the request
 * should be handled as usual. */
bool locked_takes(struct node *n, const struct request *r);

/* Called with raft's view of this node: it may vote now; it is refused as a
 * member; or it was demoted or removed. In the last case it requests a worker's
 * certificate and then deletes tables and log. In join.c and
 * member/member.c. */
void member_joined(struct node *n);
void member_refused(struct node *n, const char *why);
void member_gone(struct node *n);

/* roles.c */
/* Returns whether the leader's tables list the node as a manager. A certificate
 * does not prove that: it stays valid after a demotion. Always true on other
 * nodes, which cannot tell. */
bool roles_is_manager(const struct node *n, const char *node_id);
/* Adds the role changes that the raft members allow. */
void roles_tx(struct node *n, struct tx *tx);
/* Updates the address of a manager that connects from another one. */
void roles_seen(struct node *n, const struct peer_link *l);
void roles_seen_all(struct node *n); /* when this node becomes leader */
/* Returns the address that a manager advertises, completed with seen_ip if it
 * has no host; perhaps allocated in a. */
const char *roles_addr(const char *named, const char *seen_ip, struct arena *a);

/* force_new_cluster.c */
/* Returns the highest count of forced clusters that this node knows. */
uint64_t force_new_cluster_known(const struct node *n);
void force_new_cluster_load(struct node *n, const char *text);
/* Stores a count received from another node if it is higher. */
void force_new_cluster_heard(struct node *n, uint64_t forces);
/* Tells a peer that it is no longer a raft member. */
void force_new_cluster_say_gone(struct node *n, const struct route *to);
void force_new_cluster_announce(
	struct node *n); /* this node's count has increased */
/* Another manager reported its count of forced clusters. Returns true if that
 * is newer, in which case this node has become a worker of that cluster. */
bool force_new_cluster_give_in(struct node *n, const struct peer_link *reporter,
			       struct gone_body news);
/* The same for the count in a HELLO. */
bool force_new_cluster_on_hello(struct node *n, const struct peer_link *l);

#endif
