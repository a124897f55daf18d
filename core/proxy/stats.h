/* stats.h - reads the counters of HAProxy's backends and servers. Pure. */
#ifndef CORE_PROXY_STATS_H
#define CORE_PROXY_STATS_H

#include "core/base/arena.h"

#define STATS_COMMAND "show stat %s 6 -1" /* a section, or STATS_ALL */
#define STATS_ALL "-1"
/* HAProxy keeps the mean latency of about this many requests. */
#define STATS_WINDOW 1024

/* Since the worker began. */
struct stats_line {
	const char *section;
	const char *server; /* NULL: the line is of the whole backend */
	/* A server counts a request when it sends it, and an answer when it has
	 * its head. A backend counts when a request ends. */
	uint64_t begun, answered, errors, aborts, latency_ms;
	uint64_t open; /* requests right now */
	/* Responses that the server has not finished, of which HAProxy counts
	 * some twice; and those that the server has aborted midway. */
	uint64_t failures, server_aborts;
	uint64_t successes; /* answers of 2xx */
};
struct stats {
	struct stats_line *v;
	uint32_t count;
};

/* Returns false unless text is a whole answer to STATS_COMMAND. */
bool stats_read(const char *text, struct arena *a, struct stats *ret);

#endif
