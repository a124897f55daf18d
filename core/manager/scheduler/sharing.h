/*
 * sharing.h - the leader tells nodes that need an image where to get it: from
 * nodes that have it, or else from the registry, where one node at a time
 * fetches it for all. Each node that gets the image serves it to others, so
 * that copies spread along a tree.
 *
 * All of this is in memory only. Nodes report to each new leader what they can
 * serve (sched_nodes_given()). A new leader learns about running fetches only
 * when those nodes report their progress.
 */
#ifndef CORE_MANAGER_SCHEDULER_SHARING_H
#define CORE_MANAGER_SCHEDULER_SHARING_H

#include "core/manager/scheduler/node.h"
#include "core/protocol/sharing.h"

#define SHARE_SERVES_MAX 2     /* concurrent downloads from one node */
#define SHARE_SILENCE_MS 45000 /* after this a pull counts as ended */
#define SHARE_FAILURE_MS 60000 /* how long a failure counts */
#define SHARE_LEASES_MAX 16384 /* in total */
#define SHARE_WAIT_MS 250      /* until a node asks again .. */
#define SHARE_WAIT_EACH_MS 2   /* .. and for each other one that waits */

struct share_lease;

struct sharing {
	struct share_lease *v;
	size_t count, cap;
};

void sharing_fini(struct sharing *s);

/* Answers a question of the node. ret->keys is allocated in a, and has one
 * element for each key, or none for SHARE_PROGRESS and SHARE_GAVE_UP. */
void sharing_ask(struct sharing *s, const struct sched_nodes *nodes,
		 const char *node_id, const struct share_ask *ask,
		 struct now now, struct arena *a, struct share_answer *ret);

/* Call when the node has reported what it can serve. Its fetches of those
 * images are complete. */
void sharing_given(struct sharing *s, const struct sched_node *n);

#endif
