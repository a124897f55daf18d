/*
 * renewal.h - replaces the anonymous volumes of a service with empty ones, as a
 * part of an update ("compose up -V").
 *
 * A volume keeps its name. Its slot gets an empty copy when the slot's new task
 * is prepared, so the restore point is complete by then, and the old task runs
 * for as long as in any other update. The old copy is kept for a day, like that
 * of a deleted volume. A rollback within that time makes it live again.
 */
#ifndef CORE_MANAGER_HOMES_RENEWAL_H
#define CORE_MANAGER_HOMES_RENEWAL_H

#include "core/manager/controllers_impl.h"

/* next is the changed copy of from, and has a higher force_update. */
void renewal_begin(const struct state *state, const struct service *from,
		   struct service *next);
/* Call it in each step of the service, before any task is replaced. */
void renewal_step(struct work *k);
/* Returns whether a rollback of s to this spec returns to its earlier volumes.
 */
bool renewal_is_undone_by(const struct service *s,
			  const struct service_spec *to);

#endif
