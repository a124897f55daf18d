/*
 * history.h - modifies the run history of a scheduled job. The service must be
 * an uncommitted copy. All changes to it are in one transaction, so a scheduled
 * time is claimed atomically with the start of its run.
 */
#ifndef CORE_MANAGER_RUNS_HISTORY_H
#define CORE_MANAGER_RUNS_HISTORY_H

#include "core/model/run.h"
#include "core/model/schedule.h"

/* Returns the job's run history, and creates it if necessary. */
struct runs *history_of(struct service *s);

/* Begins a run, and ends the current run as replaced. due_s is 0 for a run that
 * a user requested. */
void history_start(struct service *s, int64_t due_s, int64_t now_ns);
/* Records that the job's current iteration is running. */
void history_adopt(struct service *s, int64_t now_ns);
/* Ends the run that is in progress, and returns it. why is copied. */
struct run *history_end(struct service *s, enum run_result result,
			const char *why, int64_t now_ns);
/* Records scheduled times that start no run: RUN_SKIPPED or RUN_MISSED. */
void history_pass(struct service *s, enum run_result result, int64_t first_s,
		  uint64_t times);
/* Forgets the oldest runs beyond keep, but neither the current one nor the last
 * that has ended. */
void history_trim(struct service *s, uint64_t keep);
/* Returns the last run that has an outcome: one that succeeded, failed, timed
 * out or was missed. NULL: there is none. r may be NULL. */
const struct run *history_outcome(const struct runs *r);

/*
 * Claimed times are stored as spans instead of a single high-water mark. A
 * clock that briefly jumps years ahead therefore does not suspend the schedule
 * for years.
 */
/* Returns the end of the last span that begins by now_s, or 0 without one. */
int64_t history_taken_until(const struct runs *r, int64_t now_s);
/* Takes the times from from_s to to_s. */
void history_take(struct service *s, int64_t from_s, int64_t to_s);

#endif
