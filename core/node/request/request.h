/* request.h - the parts of the node that answer requests of the API. */
#ifndef CORE_NODE_REQUEST_REQUEST_H
#define CORE_NODE_REQUEST_REQUEST_H

#include "core/node/node_impl.h"

/* request.c */
/* Handles a request of a local client: answers or forwards it. */
void request_take(struct node *n, const struct request *r);
/* Answers a request on this node. It may do so in a later step. */
void request_answer(struct node *n, const struct request *r);
/* Answers with the stored receipt of key. Returns false if there is none. */
bool request_receipt(struct node *n, uint64_t request_id, const char *key);
/* Answers that this node is not a manager, and names its actual role. */
void request_refuse(struct node *n, uint64_t request_id);
/* The client of a request disconnected: tells all parts. */
void request_gone(struct node *n, uint64_t request_id);
/* Returns this node's data for core/api/control.h, valid for this step. */
struct control_env request_env(struct node *n);
/* Like request_env(), with the managers added for problems_find(). On a manager
 * that is not the leader, the result says that there is no leader. */
struct control_env request_env_for_problems(struct node *n);
/* For a manager without a leader: returns what to do if it has lost the address
 * that the cluster knows, or else NULL. Valid for this step. */
const char *request_rejoin_advice(struct node *n);
/* Answers on a manager that finds no leader. Returns false if only the leader
 * can answer. */
bool request_answer_leaderless(struct node *n, const struct request *r);
/* Calls control_request() with everything that this node knows. */
void request_control(struct node *n, const struct request *r,
		     const struct control_secrets *secrets,
		     struct control_page *page, struct control_reply *ret);
/* Answers from the tables, or proposes a change. secrets may be NULL. */
void request_decide(struct node *n, const struct request *r,
		    const struct control_secrets *secrets);

/* share.c */
void share_take(struct node *n, const struct request *r);
void share_on_ask(struct node *n, const struct sender *from,
		  const struct message *m);

/* container.c: the handlers, and their wait conditions. */
void container_change(struct node *n, const struct request *r);
void container_kill(struct node *n, const struct request *r);
void container_pause(struct node *n, const struct request *r);
void container_wait(struct node *n, const struct request *r);
void container_create(struct node *n, const struct request *r);
void container_remove(struct node *n, const struct request *r);
void container_edit(struct node *n, const struct request *r);
void container_prune(struct node *n, const struct request *r);
void container_step(struct node *n);
void container_gone(struct node *n, uint64_t request_id);
void container_init(struct node *n);
void container_fini(struct node *n);

/* attach.c */
void attach_take(struct node *n, const struct request *r);
/* Asks the leader to create or end a task for r, and answers when the agent is
 * done with it. Requests for the same subject are executed in order; NULL:
 * there is none yet. Returns false if the request is refused instead. */
bool attach_ask(struct node *n, const struct request *r, const char *subject);
/* Returns true while a request for this subject is not answered. */
bool attach_is_open(const struct node *n, const char *subject);
bool attach_take_piece(struct node *n, const struct message *m);
void attach_step(struct node *n);
uint64_t attach_deadline(const struct node *n);
void attach_gone(struct node *n, uint64_t request_id);
void attach_init(struct node *n);
void attach_fini(struct node *n);

/* lists.c: long lists, written in several steps */

#define LISTS_PIECE 256 /* objects per step: one or two milliseconds */

/* Continues a list whose first piece is in body. Takes over the contents of
 * page and body. */
void lists_add(struct node *n, const struct request *r,
	       struct control_page *page, struct buf *body);
void lists_step(struct node *n);
uint64_t lists_deadline(const struct node *n);
void lists_gone(struct node *n, uint64_t request_id);
void lists_init(struct node *n);
void lists_fini(struct node *n);

/* overview.c */

void overview_changes(struct node *n, const struct changes *changes);
/* Takes a request that is to be answered after the next change. Returns false
 * if it can be answered now. */
bool overview_waits(struct node *n, const struct request *r);
/* Processes r again after ms. Returns false if r should be answered now. */
bool overview_postpone(struct node *n, const struct request *r, uint64_t ms);
void overview_step(struct node *n);
uint64_t overview_deadline(const struct node *n);
void overview_gone(struct node *n, uint64_t request_id);
void overview_init(struct node *n);
void overview_fini(struct node *n);

/* swarm_update.c */
void swarm_update(struct node *n, const struct request *r);
void swarm_cert_add(struct node *n, const struct request *r);
void swarm_backup(struct node *n, const struct request *r);
void swarm_update_gone(struct node *n, uint64_t request_id);
void swarm_update_init(struct node *n);
void swarm_update_fini(struct node *n);

/* watch.c */
void watch_events(struct node *n, const struct request *r);
void watch_objects(struct node *n, const struct request *r);
void watch_logs(struct node *n, const struct request *r);
void watch_container_logs(struct node *n, const struct request *r);
void watch_changes(struct node *n, const struct changes *changes);
/* Tell clients what happened to a container or an image of this node.
 * watch_api_event() adds the usual attributes of a container's event. */
void watch_api_event(struct node *n, const struct api_event *e);
void watch_described(struct node *n, const struct api_event *e);
void watch_leave(struct node *n); /* all services are gone */
/* The tables were replaced: ends event streams. */
void watch_reset(struct node *n);
void watch_tick(struct node *n);
void watch_gone(struct node *n, uint64_t request_id);
uint64_t watch_deadline(const struct node *n);
void watch_init(struct node *n);
void watch_fini(struct node *n);

/* admit.c: checks a user's request again, by the leader's tables. Returns false
 * after a refusal. */
bool admit_on_leader(struct node *n, const struct request *r);
/* locate.c: returns the task of a container on any node, and sets the
 * container's ID, which may be empty. Returns NULL if there is none. */
const struct task *locate_container(const struct node *n, const char *ref,
				    const char **ret_id);

#endif
