/*
 * balancers.h - the load balancers that check this node's proxy, and whether
 * they have noticed that it is leaving. Pure.
 *
 * A leaving proxy answers its health check with 503, and serves everything else
 * as before. A balancer is any client that has checked twice, and is still
 * doing so. It has noticed after several failed checks, whatever its interval.
 */
#ifndef CORE_PROXY_BALANCERS_H
#define CORE_PROXY_BALANCERS_H

#include "core/base/ip.h"

#define BALANCERS_COMMAND "show table balancers"
#define BALANCERS_MAX 16 /* further ones are not awaited */
#define BALANCER_SILENCE_MS 120000
/* Common balancers give up after two or three. */
#define BALANCER_FAILURES 5
/* One address may run several checks, and a new balancer may not have checked
 * yet. */
#define BALANCER_NOTICE_MS 10000

/* Zeroed before the first use. */
struct balancers {
	struct balancer {
		char address[IP_TEXT_MAX];
		uint64_t counted; /* by the running worker */
		uint64_t checks, failures, seen_ms;
	} v[BALANCERS_MAX];
	size_t count;
	uint64_t failing_ms; /* when the check began to fail; 0: it passes */
};

/* Takes the worker's answer to BALANCERS_COMMAND. */
void balancers_read(struct balancers *b, const char *table, uint64_t now_ms);
/* Records that a new worker runs, which counts from zero. */
void balancers_reloaded(struct balancers *b, bool fails, uint64_t now_ms);
bool balancers_exist(const struct balancers *b);
bool balancers_have_noticed(const struct balancers *b, uint64_t now_ms);

#endif
