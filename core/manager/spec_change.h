/*
 * spec_change.h - replaces the spec of a service, on request or when a failed
 * update is rolled back.
 */
#ifndef CORE_MANAGER_SPEC_CHANGE_H
#define CORE_MANAGER_SPEC_CHANGE_H

#include "core/base/err.h"
#include "core/state/state.h"

/* Copies spec into s and updates what depends on it. version is the version of
 * the service that the change is based on. The allocator updates ports of the
 * routing mesh and virtual addresses later; they stay until then. */
void spec_change_put(struct service *s, const struct service_spec *spec,
		     uint64_t version);

/* Returns a changed copy of from for a transaction: it has the new spec, and
 * the old one as its previous spec, so its updater replaces the tasks. auth are
 * the credentials for the image; NULL: none. */
struct service *spec_change_next(const struct service *from,
				 const struct service_spec *spec,
				 const char *auth);

/* Checks whether an earlier spec can be restored: it was valid once, but its
 * networks may be gone, and another service may use its ports. Errors are those
 * of validate.h. */
int spec_change_may_return(const struct state *state,
			   const struct service_spec *spec, struct err *e);
/* Undoes that a change of from, which gave s, runs a job again. */
void spec_change_keep_run(struct service *s, const struct service *from);

#endif
