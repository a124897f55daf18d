/* site_log.h - picks the requests of one site from the logs of the proxies. */
#ifndef NET_CLI_SERVICE_SITE_LOG_H
#define NET_CLI_SERVICE_SITE_LOG_H

#include "core/base/time_text.h"
#include "core/model/proxy/route.h"
#include "net/cli/command.h"

struct site_log {
	struct cli *cli;
	struct route_spec site;
	/* With --tail: the last lines so far, in a ring. */
	char **held;
	uint64_t held_cap, held_count;
	/* Of the held lines of any site; later streams repeat up to it. */
	char newest[TIME_TEXT_MAX];
};

/* Reads the command's argument and --tail. Says what the proxies leave out. */
int site_log_init(struct site_log *s, struct cli *cli, const struct parsed *p,
		  struct err *e);
void site_log_fini(struct site_log *s);

/* Prints or holds a line of a proxy, if it is a request for the site. */
void site_log_put(struct site_log *s, const char *time, const char *node,
		  const char *line);
bool site_log_holds(const struct site_log *s); /* s may be NULL */
/* Prints the held lines, and holds no more. Returns false if it held none. */
bool site_log_release(struct site_log *s);

#endif
