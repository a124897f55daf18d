/*
 * gather.h - keeps the replicated volumes of a stack on one node. They then
 * form one standby group (standbys.h), and fail over from one instant, so rows
 * in a database and the files that they refer to still agree afterwards.
 *
 * This is a preference for new volumes. Constraints, volumes of single replicas
 * and a lack of resources override it, and only a user moves existing volumes.
 */
#ifndef CORE_MANAGER_HOMES_GATHER_H
#define CORE_MANAGER_HOMES_GATHER_H

#include "core/manager/homes/stay.h"

struct group;
struct plan;

/* Returns whether t is the first task of a service whose image may declare a
 * volume that its stack would replicate. Only t's node can tell. s may be NULL.
 */
bool gather_may_get_volume(const struct state *state, const struct service *s,
			   const struct task *t);
/* For a task that no data holds yet. Returns NULL if any node will do. */
struct sched_node *gather_place(struct plan *p, const struct group *g,
				const struct task *t);

struct gathering {
	struct volumes
		parts;	/* one of each set of volumes that move together */
	bool is_spread; /* the parts are on several nodes */
	/* If they are: the node that can take all, or else why none can. */
	const struct node_object *node;
	const char *why;
	const struct service
		*sharded; /* its replicas have volumes of their own */
};
struct gathering gather_plan(struct homes_view *v, const char *stack);

#endif
