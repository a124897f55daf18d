/* run.h - what a job with a schedule has done so far. It is a part of the
 * service; core/manager/runs keeps it. */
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
	/* If it did not start, it stands for this many due times in a row. */
	uint64_t times;
	int64_t started_at, ended_at;
	int64_t exit_code; /* FAILED: of a task that failed; or 0 */
	const char *why;
};

/* Due times that never start a run again; both ends belong to it. */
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
