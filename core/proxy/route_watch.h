/*
 * route_watch.h - counts the answers that the visitors of one route get while
 * its stack is updated. Pure.
 *
 * Each proxy remembers its last counts. When the leader names the stack, the
 * proxy notes how the route did before, and counts every second. The leader
 * adds up the reports of all proxies, and judges the sum: see
 * core/manager/verdict/regression.h.
 */
#ifndef CORE_PROXY_ROUTE_WATCH_H
#define CORE_PROXY_ROUTE_WATCH_H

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
/* Takes the status of the route's own path (samples.h), or 0 without an answer.
 * That distinguishes a broken site from a client that requests a broken URL. */
void route_watch_note_root(struct route_counts *w, int status);
struct route_watch *route_watch_describe(const struct route_counts *w,
					 struct arena *a);

#endif
