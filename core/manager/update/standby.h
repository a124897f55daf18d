/*
 * standby.h - a stop-first update prepares the new task before it stops the old
 * one.
 *
 * The new task stands by: it gets a node, its image, its secrets and its
 * container, but has the desired state READY and no host ports yet. The
 * scheduler may give it what the old task holds. Only when it is ready does the
 * updater stop the old task. If the new task fails before that, the old one
 * keeps running.
 */
#ifndef CORE_MANAGER_UPDATE_STANDBY_H
#define CORE_MANAGER_UPDATE_STANDBY_H

#include "core/manager/controllers_impl.h"

/* Returns whether t stands by and was not ordered to run or to stop yet. */
bool standby_is(const struct task *t);
/* Returns whether t stands by for other, which must stop before t starts. */
bool standby_replaces(const struct task *t, const struct task *other);
/* Returns whether t stands by, and the slot has a task that it replaces. */
bool standby_waits(const struct slot *slot, const struct task *t);

/* Returns whether the tasks that t waits for may be stopped now. */
bool standby_is_ready(const struct work *k, const struct slot *slot,
		      const struct task *t);
/* Stops the tasks of the slot that wait for another one. */
void standby_cancel(struct work *k, const struct slot *slot);
/* Stops the prepared tasks in all slots whose update is paused, outdated or no
 * longer needed. */
void standby_sweep(struct work *k);

/* For the scheduler: takes the tasks that t replaces off their nodes (sign -1),
 * or puts them back (1). */
void standby_book(struct controllers *m, struct plan *p, const struct task *t,
		  int sign);

#endif
