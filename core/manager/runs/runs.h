/*
 * runs.h - starts the runs of jobs that have a schedule, and records their
 * outcome. Such a job is idle between its runs, and no update starts or ends
 * one.
 *
 * Each due time starts at most one run: see history.h. After a time without a
 * leader, only the latest one starts, unless it is too late.
 */
#ifndef CORE_MANAGER_RUNS_RUNS_H
#define CORE_MANAGER_RUNS_RUNS_H

#include "core/manager/runs/history.h"
#include "core/manager/runs/zones.h"

#define RUNS_NO_ZONE "the leader cannot read the time zone %s: %s"

struct controllers;
struct work;

enum runs_verdict {
	RUNS_CONTINUE = 1, /* a run is under way, or the job has no schedule */
	RUNS_REST,
	RUNS_CHANGED, /* a run started or ended; continue in the next step */
};
/* Call it before the slots of a job are handled. */
enum runs_verdict runs_step(struct work *k);
/* Call it when no task of the current iteration runs, or will. */
void runs_finish(struct work *k);

/* Returns the zone of a job's schedule, from the tables or from the leader's
 * host. For UTC, the answer is fresh and empty. m may be NULL. */
struct zone_answer runs_zone(const struct controllers *m,
			     const struct service *s, const char *name,
			     uint64_t now_ms);
/* Makes the next step handle all scheduled jobs. */
void runs_mark(struct controllers *m);
/* Returns whether the wall clock was changed since runs_step() set a timer. */
bool runs_clock_was_set(const struct controllers *m, struct now now);

#endif
