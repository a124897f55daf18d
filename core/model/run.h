/* run.h - the run history of a scheduled job. It is part of the service;
 * core/manager/runs maintains it. */
#ifndef CORE_MODEL_RUN_H
#define CORE_MODEL_RUN_H

#include "core/calendar/zone.h"

enum run_result {
	RUN_RUNNING = 1,
	RUN_SUCCEEDED,
	RUN_FAILED,
	RUN_TIMED_OUT,
	RUN_REPLACED,
	/* These two did not start. */
	RUN_SKIPPED, /* another run was under way */
	RUN_MISSED,  /* there was no leader in time */
	RUN_STOPPED, /* it ran until its service was stopped */
};
extern const struct enum_names run_result_names;

struct run {
	uint64_t number; /* the job's iteration; 0: it did not start */
	int result;	 /* enum run_result */
	int64_t due_s;	 /* 0: a user started it */
	/* If the run did not start, the number of consecutive scheduled times
	 * that it represents. */
	uint64_t times;
	int64_t started_at, ended_at;
	int64_t exit_code; /* FAILED: of a task that failed; or 0 */
	const char *why;
};

/* A range of scheduled times, inclusive at both ends, that will never start a
 * run again. */
struct due_span {
	int64_t from_s, to_s;
};

struct runs {
	LIST_OF(struct run) all; /* the oldest first */
	/* Names the schedule and zone that are in effect; empty: none is. */
	const char *plan;
	LIST_OF(struct due_span) taken; /* sorted, and apart */
	int64_t queued_s;  /* a due time that waits for the current run; or 0 */
	struct zone *zone; /* NULL: UTC, or not known yet */
};
extern const struct type job_status_type; /* which has the runs */

/* Returns the run that is under way, or NULL. r may be NULL. */
struct run *runs_current(const struct runs *r);

#endif
