/*
 * regression.h - whether a change has broken a route that worked. It compares
 * the facts of an application_verdict with those from before the change. Pure.
 *
 * Errors after a start may be a warm-up, so they count only after a while. That
 * time is short if earlier versions are known to need no warm-up.
 */
#ifndef CORE_MANAGER_VERDICT_REGRESSION_H
#define CORE_MANAGER_VERDICT_REGRESSION_H

#include "core/manager/update/policy.h"
#include "core/manager/verdict/verdict.h"

enum watch_verdict { WATCH_FINE, WATCH_PENDING, WATCH_BROKEN };

/* How far the new tasks of a stack are with their start. */
struct settling {
	uint64_t ms; /* for how long all of them have been ready */
	/* One has not passed its health check, and has been past its start
	 * period for that long. */
	bool is_starting;
	/* The change concerns only the application, and no service behind it,
	 * whose warm-up would be unknown. */
	bool is_application_only;
	uint64_t allowance_ms; /* an explicit monitor period; for samples */
};

struct regression {
	enum watch_verdict verdict;
	/* If it is broken: */
	enum symptom symptom;
	const char *evidence; /* continues "it worked before, but " */
};

struct regression regression_of(const struct application_verdict *x,
				struct settling since, struct arena *a);

/* The part of regression_of() that concerns the visitors' answers. */
enum watch_verdict route_watch_judge(const struct route_watch *sum,
				     uint64_t settled_ms, bool is_starting);
/* Returns how a broken route fails. HAProxy counts only the classes of
 * statuses, so the route's own path stands for the others. */
enum symptom route_watch_symptom(const struct route_watch *sum);

#endif
