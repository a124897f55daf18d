/*
 * traffic.h - derives statistics from HAProxy's counters: each route's requests
 * in the last hour, and whether the route is failing. Pure.
 *
 * A route is failing if many requests get a 5xx status for some time. It is
 * stalled if clients give up while its tasks answer no requests. Later
 * responses clear both states, and so does a sample (samples.h) that shows a
 * recovery.
 */
#ifndef CORE_PROXY_TRAFFIC_H
#define CORE_PROXY_TRAFFIC_H

#include "core/proxy/stats.h"
#include "core/proxy/table.h"
#include "core/proxy/route_watch.h"

#define TRAFFIC_COUNT_MS 10000 /* between two counts */

struct site;

/* Begins as zeros. */
struct traffic {
	struct arena arena;
	LIST_OF(struct site) sites; /* sorted; only those that had requests */
};

/* Processes the counters of the worker that runs t, and updates t's gates with
 * them. */
void traffic_count(struct traffic *tr, struct proxy_table *t, struct stats all,
		   uint64_t now_ms);
/* A new worker counts from 0. */
void traffic_reloaded(struct traffic *tr);
/* The names in ret are valid until the next count. */
void traffic_describe(const struct traffic *tr, struct arena *a,
		      struct proxy_news *ret);
void traffic_fini(struct traffic *tr);

#endif
