/*
 * cuts.h - counts the requests that fail because their task is stopped as
 * planned. HAProxy keeps a disabled server until its connections have ended, so
 * the errors that it counts for that server meanwhile are those requests. Pure.
 */
#ifndef CORE_PROXY_CUTS_H
#define CORE_PROXY_CUTS_H

#include "core/base/id.h"
#include "core/proxy/stats.h"
#include "core/proxy/table.h"

#define CUTS_MAX 32 /* a further server replaces the oldest */

/* Begins as zeros. */
struct cuts {
	struct cut {
		char *section, *server;
		char task_id[ID_LEN + 1];
		bool is_open; /* HAProxy still has the server */
		bool is_counted;
		struct stats_line first; /* if so: its counters at that time */
		uint64_t count;
	} v[CUTS_MAX];
	size_t next;
};
void cuts_fini(struct cuts *c);

/* Watches a server that was just disabled, "SECTION/SERVER", if its task is
 * draining. */
void cuts_watch(struct cuts *c, const struct proxy_table *t, const char *name);
/* Returns the sections that cuts_count() needs. */
struct strings cuts_sections(const struct cuts *c, struct arena *a);
/* Call it after cuts_watch(), and before a server is deleted. */
void cuts_count(struct cuts *c, struct stats all);
/* The IDs in ret point into c. */
void cuts_describe(const struct cuts *c, struct arena *a,
		   struct proxy_news *ret);

#endif
