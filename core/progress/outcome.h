/*
 * outcome.h - predicts from a service's tasks whether it will reach the desired
 * state: whether ended tasks will be replaced, and whether waiting makes sense.
 * Pure.
 */
#ifndef CORE_PROGRESS_OUTCOME_H
#define CORE_PROGRESS_OUTCOME_H

#include "core/model/objects.h"

/* stop waiting after this many consecutive failures */
#define OUTCOME_ENDS_MAX 3

struct outcome {
	/* Slots whose task completed and will not be replaced. */
	uint64_t completed;
	/* Slots whose task failed and will not be replaced. */
	uint64_t given_up;
	/* Why the service will not reach the desired state; NULL: it may. */
	const char *failure;
	/* Like failure, but caused by tasks from before the service's latest
	 * change. If they belong to an earlier attempt at the same update, they
	 * will be replaced soon. */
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

/* Returns how long new tasks must run to outlast those that have just crashed,
 * or 0 if none has. now is the wall time. */
int64_t outcome_crash_ns(const struct task *tasks, uint32_t count, int64_t now);

#endif
