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

enum job_run {
	JOB_AT_REST,  /* all its tasks have completed, or it has none */
	JOB_BUSY,     /* a task runs, or is still to be tried */
	JOB_GIVEN_UP, /* it ended without completing */
};

/* Returns the state of the job's current run. */
enum job_run job_run_of(const struct state *state, const struct service *s);
/* Returns the newest task of the current run that has an error, or NULL. */
const struct task *job_trouble(const struct state *state,
			       const struct service *s);

#endif
