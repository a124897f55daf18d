/*
 * health.h - turns the results of a container's health checks into its health.
 * Pure: takes results and times, gives the time of the next check.
 */
#ifndef CORE_AGENT_HEALTH_H
#define CORE_AGENT_HEALTH_H

#include "core/base/base.h"
#include "core/model/objects.h"

enum health_state {
	HEALTH_NONE, /* the container has no check */
	HEALTH_STARTING,
	HEALTH_HEALTHY,
	HEALTH_UNHEALTHY,
};

struct health {
	enum health_state state;
	/* merged; its strings are borrowed from both sources */
	struct healthcheck check;
	uint64_t streak;   /* consecutive failures */
	uint64_t probe_id; /* the running probe, or 0 */
	uint64_t probe_ms; /* when the probe started */
	uint64_t next_ms;  /* when to probe next; UINT64_MAX: no timer */
	uint64_t started_ms;
	/* See health_hurry(). Failures of probes before count_ms do not count.
	 */
	uint64_t quick_ms, count_ms;
	bool is_awaited; /* see health_await() */
};

/* Merges the spec's check with the image's, which fills in what the spec leaves
 * out. Both may be NULL. */
struct healthcheck health_merge(const struct healthcheck *spec,
				const struct healthcheck *image);

/* Makes the probe's arguments from ["CMD", ...] or ["CMD-SHELL", text]. Returns
 * false if there is no check. */
bool health_argv(const struct healthcheck *c, struct arena *a,
		 struct strings *ret);

/* age_ms: for how long the container has been running. */
void health_begin(struct health *h, const struct healthcheck *c,
		  uint64_t now_ms, uint64_t age_ms);
/*
 * Call it after health_begin(), with the arguments of health_merge(). Until the
 * first success, probes then run every second, or at the start interval if one
 * is given. Only one failure per interval counts, so the container has as much
 * time to become healthy as without this call.
 */
void health_hurry(struct health *h, const struct healthcheck *spec,
		  const struct healthcheck *image, uint64_t now_ms);
/* Call it after health_hurry() if new connections wait for the container. The
 * pauses between its first probes then grow from 100 ms to the usual second. */
void health_await(struct health *h, uint64_t now_ms);
/* If a probe is due, marks it as running with this ID, until health_result(),
 * and returns true. */
bool health_due(struct health *h, uint64_t now_ms, uint64_t id);
void health_result(struct health *h, uint64_t now_ms, bool healthy);

/* Suspends the checks until health_resume(), and discards a running check. */
void health_hold(struct health *h);
void health_resume(struct health *h, uint64_t now_ms);

const char *health_name(enum health_state s); /* "" for HEALTH_NONE */

#endif
