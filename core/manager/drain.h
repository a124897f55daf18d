/*
 * drain.h - takes the running tasks of a replicated service off a drained node,
 * in the order and with the parallelism of the service's updates; and returns
 * them to a node that wants them back. Tasks with data go with their volumes
 * instead (homes/move.c).
 */
#ifndef CORE_MANAGER_DRAIN_H
#define CORE_MANAGER_DRAIN_H

#include "core/manager/controllers_impl.h"

void drain_slots(struct work *k);
/* Returns whether a task on a drained node is replaced at once. */
bool drain_displaces(const struct controllers *m, const struct task *t);
/* Returns whether a newer task of the slot is to take the place of t. */
bool drain_is_relieved(const struct slot *slot, const struct task *t);
/* Returns whether a task of s is starting on another node than this one. */
bool drain_is_busy(const struct state *state, const struct service *s,
		   const char *node_id);
/* Returns whether a task with routes and without data is still leaving n. Its
 * last requests may need a database there. */
bool drain_has_requests(struct homes_view *v, const struct node_object *n);

/* Returns the node that wants the slot back, or NULL. */
const struct node_object *
drain_wants_back(struct plan *p, const struct service *s, uint64_t slot);
void drain_forget(struct plan *p, const struct node_object *n,
		  const struct service *s, uint64_t slot);
/* Ends the returns that are complete or impossible. Returns whether any
 * remain. */
bool drain_returns(struct controllers *m, struct plan *p);

#endif
