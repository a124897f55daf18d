/*
 * cronjob.h - the labels of swarm-cronjob, a program that many clusters of
 * Docker run to start services on a schedule. A service with these labels and
 * no replicas becomes a job with that schedule.
 */
#ifndef CORE_API_CRONJOB_H
#define CORE_API_CRONJOB_H

#include "core/state/state.h"

/* Return whether the spec runs swarm-cronjob, and whether the cluster runs
 * it. */
bool cronjob_is_program(const struct task_spec *spec);
bool cronjob_is_there(const struct state *state);
/* Returns whether the spec's labels ask for runs that only swarm-cronjob would
 * start. */
bool cronjob_is_awaited(const struct service_spec *spec);

/* Returns whether the spec should be converted. from may be NULL. */
bool cronjob_applies(const struct state *state, const struct service *from,
		     const struct service_spec *spec);
/* Makes spec a job with a schedule; new parts are in a. Fails with -EINVAL. */
int cronjob_convert(struct service_spec *spec, struct arena *a, struct err *e);
/* Returns whether a change of the mode is such a conversion. */
bool cronjob_was_converted(const struct service_spec *from,
			   const struct service_spec *to);

#endif
