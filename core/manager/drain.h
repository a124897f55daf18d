/*
 * drain.h - takes the running tasks of a replicated service off a drained node,
 * in the order and with the parallelism of the service's updates; and returns
 * them to a node that wants them back. Tasks with data go with their volumes
 * instead (homes/move.c). Stateless replicas also leave a node that shuts down.
 */
#ifndef CORE_MANAGER_DRAIN_H
#define CORE_MANAGER_DRAIN_H

#include "core/manager/controllers_impl.h"

void drain_slots(struct work *k);
/* Returns whether a task on a drained node is replaced immediately. */
bool drain_displaces(const struct controllers *m, const struct task *t);
/* Returns whether a newer task in the slot is going to replace t. */
bool drain_is_relieved(const struct slot *slot, const struct task *t);
/* Returns the task that will replace the replica t, or NULL. It is the older
 * one if t was restarted during a start-first update. */
const struct task *drain_successor(const struct state *state,
				   const struct service *s,
				   const struct task *t);
/* Returns whether a task of s is starting on another node than this one. */
bool drain_is_busy(const struct state *state, const struct service *s,
		   const char *node_id);
/* Returns whether t is a running task without data that is still to leave n,
 * which is drained or shuts down. */
bool drain_is_leaving(struct homes_view *v, const struct node_object *n,
		      const struct task *t);
/* Returns whether n has such a task with routes. */
bool drain_has_routed_leavers(struct homes_view *v,
			      const struct node_object *n);
/* Returns whether the tasks with data should keep running on n for now. A
 * departing task with routes may need them for its last requests, and a backup
 * that the drain waits for would prolong their outage. */
bool drain_needs_data(struct homes_view *v, const struct node_object *n);
/* Returns whether t may still start without intervention, although it has an
 * error. */
bool drain_may_still_start(const struct homes_view *v, const struct task *t);

/* Returns the node that wants the slot back, or NULL. */
const struct node_object *
drain_wants_back(struct plan *p, const struct service *s, uint64_t slot);
void drain_forget(struct plan *p, const struct node_object *n,
		  const struct service *s, uint64_t slot);
/* Ends the moves back to a drained node that are complete or impossible.
 * Returns whether any remain. */
bool drain_returns(struct controllers *m, struct plan *p);

#endif
