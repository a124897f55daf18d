/*
 * route_watch.h - the answers of one route while its stack is updated, and
 * whether they show that the update has broken it. Pure.
 *
 * Each proxy remembers its last counts. When the leader names the stack, the
 * proxy notes how the route did before, and counts every second. The leader
 * adds up the reports of all proxies, and judges the sum.
 */
#ifndef CORE_PROXY_ROUTE_WATCH_H
#define CORE_PROXY_ROUTE_WATCH_H

#include "core/manager/update/policy.h"
#include "core/model/proxy/proxy.h"

#define WATCH_COUNT_MS 1000 /* between two counts, while a stack is watched */
#define WATCH_COUNTS 16

/* Begins as zeros. */
struct route_counts {
	struct route_count {
		uint64_t at_ms; /* 0: unused */
		uint32_t good, errors;
	} counts[WATCH_COUNTS]; /* the newest first */
	uint64_t answer_ms;	/* of the last count that had an answer */
	uint64_t open, open_before;
	struct route_answers before;
	uint64_t expected;
	bool is_on;
	bool has_root;	 /* the route's own path has been requested */
	int root_status; /* 0: it got no answer */
};

/* Takes the answers since the last count, and how many requests have been sent
 * to tasks without an answer so far. */
void route_watch_count(struct route_counts *w, struct route_answers since,
		       uint64_t open, uint64_t now_ms);
void route_watch_set(struct route_counts *w,
		     bool is_on); /* call it after each count */
/* Returns whether the route's own path should be requested. That distinguishes
 * a broken site from a client that keeps requesting a broken URL. */
bool route_watch_is_suspect(const struct route_counts *w);
/* Takes that request's status, or 0 without an answer. */
void route_watch_note_root(struct route_counts *w, int status);
/* Returns whether the route has answered 503 since its stack was updated. */
bool route_watch_is_unavailable(const struct route_counts *w);
struct route_watch *route_watch_describe(const struct route_counts *w,
					 struct arena *a);

/* ---- the leader ---------------------------------------------------------- */

enum watch_verdict { WATCH_FINE, WATCH_PENDING, WATCH_BROKEN };
/* settled_ms: for how long all new tasks of the stack have been ready. If
 * is_starting, one of them has not passed its health check, and has been past
 * its start period for that long. */
enum watch_verdict route_watch_judge(const struct route_watch *sum,
				     uint64_t settled_ms, bool is_starting);
/* Returns how a broken route fails. HAProxy counts only the classes of
 * statuses, so the route's own path stands for the others. */
enum symptom route_watch_symptom(const struct route_watch *sum);

#endif
