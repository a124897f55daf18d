/*
 * assignment.h - checksums of a worker's assignments. Each assigned task, and
 * each item of the worker's networks (net_item.h), has a hash; their sum shows
 * the leader and the worker whether they have the same set without sending it.
 *
 * The hash excludes a task's status, which comes from the worker, and the
 * object's version, which changes with each status.
 */
#ifndef CORE_MODEL_ASSIGNMENT_H
#define CORE_MODEL_ASSIGNMENT_H

#include "core/model/objects.h"

/* Independent of the order, so it can be updated as tasks come and go. */
struct assignment_sum {
	uint64_t count;
	uint64_t sum; /* of assignment_hash() and net_item_hash() */
};
/* A count that means that there is no set yet. */
#define ASSIGNMENT_NONE UINT64_MAX

uint64_t assignment_hash(const struct task *t); /* never 0 */
void assignment_add(struct assignment_sum *s, uint64_t hash);
void assignment_remove(struct assignment_sum *s, uint64_t hash);
/* Add or remove everything that is in other. */
void assignment_add_all(struct assignment_sum *s,
			const struct assignment_sum *other);
void assignment_remove_all(struct assignment_sum *s,
			   const struct assignment_sum *other);
bool assignment_same(const struct assignment_sum *a,
		     const struct assignment_sum *b);

/* Returns whether the task is assigned to that node. */
bool assignment_is_of(const struct task *t, const char *node_id);

struct peer_addr { /* last known address of a node */
	const char *node_id;
	const char *addr; /* managers: TCP; gossip peers: UDP */
};
struct status_item {
	const char *task_id;
	struct task_status status;
};
struct assigned_item {
	struct bytes item; /* net_item_unpack() */
};
struct assigned_items {
	struct assigned_item *v;
	uint32_t count;
};

#endif
