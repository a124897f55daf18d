/*
 * fallback.h - the last working version of a service. The service keeps it from
 * a change of its tasks until the new version has been seen to work, through
 * any number of failed updates. Meanwhile:
 *
 *  - A task that exits in a slot that the update has not reached is replaced
 *    with that version. If the update is paused, this applies to every task
 *    that exits.
 *  - A rollback returns to that version (revision.h).
 *  - Its networks, secrets, configs and images are kept.
 *
 * There is one exception. A new version may convert its data, so once it has
 * started with a writable volume of a slot, only a rollback brings the old
 * version back there.
 */
#ifndef CORE_MANAGER_UPDATE_FALLBACK_H
#define CORE_MANAGER_UPDATE_FALLBACK_H

#include "core/manager/controllers_impl.h"

/* Sets the fallback of next, which is a changed copy of from. */
void fallback_choose(const struct state *state, const struct service *from,
		     struct service *next);
/* Drops the fallback if the current version has been seen to work. Call it when
 * no update is in progress. */
void fallback_settle(struct work *k);

/* Returns whether s has a fallback, and t runs that version or an older one. */
bool fallback_has(const struct service *s, const struct task *t);
/* Returns whether the next task of the slot uses the fallback version. old is
 * the task that it replaces, or NULL. */
bool fallback_is_due(struct work *k, const struct slot *slot,
		     const struct task *old);
/* Returns whether a version newer than the fallback has used the slot's
 * data. */
bool fallback_is_overtaken(const struct service *s, const struct slot *slot);

#endif
