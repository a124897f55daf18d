/*
 * spec_change.h - replaces the spec of a service, on request or when a failed
 * update is rolled back.
 */
#ifndef CORE_MANAGER_SPEC_CHANGE_H
#define CORE_MANAGER_SPEC_CHANGE_H

#include "core/state/state.h"

/* Copies spec into s and updates what depends on it. version is the version of
 * the service that the change is based on. The allocator updates ports of the
 * routing mesh and virtual addresses later; they stay until then. */
void spec_change_put(struct service *s, const struct service_spec *spec,
		     uint64_t version);

/* Returns a changed copy of from for a transaction: it has the spec and the
 * credentials of to, and the old spec as its previous one, so its updater
 * replaces the tasks. The pin of to counts only if tasks are replaced. */
struct service *spec_change_next(const struct state *state,
				 const struct service *from,
				 const struct revision *to);
/* Like spec_change_next(), for a user's rollback to the version that
 * revision_earlier() found. */
struct service *spec_change_back(const struct state *state,
				 const struct service *from,
				 const struct revision *to, int64_t now_ns);
/* For the rollback of a failed update. s is a copy of from, and gets no
 * previous spec. */
void spec_change_undo(struct service *s, const struct service *from,
		      const struct revision *to);

/* Prevents the change that turned from into s from running the job again. */
void spec_change_keep_run(struct service *s, const struct service *from);
/* Begins the next run of a job without a schedule. */
void spec_change_run_again(struct service *s);

#endif
