/*
 * outcome.h - predicts from a service's tasks whether it will reach the desired
 * state: whether ended tasks will be replaced, and whether waiting makes sense.
 * Pure.
 */
#ifndef CORE_PROGRESS_OUTCOME_H
#define CORE_PROGRESS_OUTCOME_H

#include "core/model/objects.h"

#define OUTCOME_ENDS_MAX 3 /* this many failures in a row end the waiting */

struct outcome {
	/* Slots whose task completed and will not be replaced. */
	uint64_t completed;
	/* Slots whose task failed and will not be replaced. */
	uint64_t given_up;
	/* Why the service will not reach the desired state; NULL: it may. */
	const char *failure;
	/* The same because of tasks from before the latest change of the
	 * service. If they are of an earlier try of the same update, they are
	 * replaced soon. */
	const char *old_failure;
	/* The time of creation of a task that is starting after these failures,
	 * or 0. */
	int64_t attempt_at;
	/* Why a task has no node yet, or none that is up; NULL: all have one.
	 */
	const char *waiting;
};

/*
 * tasks are those of the current specification, including ended ones. They are
 * sorted in place. The texts are in a.
 */
void outcome_of(const struct service *s, struct task *tasks, uint32_t count,
		struct arena *a, struct outcome *ret);

#endif
