/* job.h - how often the tasks of a service have completed. */
#ifndef CORE_MANAGER_JOB_H
#define CORE_MANAGER_JOB_H

#include "core/state/state.h"

/* Counts the tasks of the job's current run, or of the service's current spec.
 * A slot or node counts once, even if its task completed twice because its node
 * was down for a while. */
void job_count(const struct state *state, const struct service *s,
	       struct service_status *ret);
/* Returns whether all of these tasks have completed. */
bool job_is_complete(const struct state *state, const struct service *s);
/* Returns whether the job's current run has ended without completing. */
bool job_has_given_up(const struct state *state, const struct service *s);

#endif
