/*
 * logs.h - reads the logs of tasks on other nodes. The leader, which has a
 * session with every node, asks the nodes with matching tasks (logs.c). Each of
 * them reads the logs through its driver and sends them (logs_feed.c). A node
 * may only send as many bytes as it was given credit for, and gets more as the
 * client reads. So a long log fills neither memory nor the link that also
 * carries the session. The leader merges the lines of all nodes by timestamp
 * (logs_merge.c). If a node loses its session, it resumes after its last line;
 * for a change of leader, see logs_resume.h.
 *
 * A cluster of one node needs this only for a stack: see watch.c.
 */
#ifndef CORE_NODE_REQUEST_LOGS_H
#define CORE_NODE_REQUEST_LOGS_H

#include "core/api/control.h"
#include "core/node/link/peers_rpc.h"

#define LOG_READS_MAX 256     /* on the leader */
#define LOG_CREDIT_MAX 262144 /* unconfirmed bytes from one node */
#define LOG_CREDIT_MIN 32768
#define LOG_CREDIT_SUM_MAX                                                     \
	4194304 /* from all nodes, unless LOG_CREDIT_MIN each is more */
#define LOG_FEEDS_MAX 256 /* on each node */
#define LOG_LOOK_MS 1000  /* interval of checks for nodes that came or left */

struct effect;
struct log_options;
struct log_piece;

/* ---- logs.c: the leader ------------------------------------------------- */

/* Starts reading. The request is answered as a stream. */
void logs_read(struct node *n, const struct request *q,
	       const struct log_selection *sel,
	       const struct log_options *options);
void logs_changes(struct node *n, const struct changes *changes);
/* A new session ends the reads of the earlier one, also on the same link. */
void logs_new_session(struct node *n, const char *node_id);
void logs_route_down(struct node *n, const struct route *r);
/* The client reads too slowly (room is false), or has caught up. */
void logs_room(struct node *n, uint64_t request_id, bool room);
void logs_gone(struct node *n, uint64_t request_id);
void logs_lost(struct node *n); /* this node is no longer the leader */
void logs_tick(struct node *n);
uint64_t logs_deadline(const struct node *n);
void logs_init(struct node *n);
void logs_fini(struct node *n);

/* The details of a task's lines, in the step's arena. service: see struct
 * log_origin. */
struct kvs logs_details(struct node *n, const struct task *t,
			const char *service);

void logs_on_piece(struct node *n, const struct sender *from,
		   const struct message *m);

/* ---- logs_feed.c: the node with the tasks ------------------------------- */

void feed_on_logs(struct node *n, const struct sender *from,
		  const struct message *m);
void feed_on_stop(struct node *n, const struct sender *from,
		  const struct message *m);
/* MESSAGE_MORE without a call. */
void feed_on_more(struct node *n, const struct message *m);
/* Adds the removed tasks of the services to an EFFECT_LOGS; if id is not empty,
 * only of the service with that ID. */
void feed_add_past(struct node *n, const struct strings *services,
		   const char *id, struct effect *e);
void feed_piece(struct node *n, const struct log_piece *p);
void feed_step(struct node *n); /* ends feeds whose session has ended */
void feed_fini(struct node *n);

#endif
