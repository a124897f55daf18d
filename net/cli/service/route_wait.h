/* route_wait.h - the last part of a wait for services: until their routes
 * answer, and all proxies have their rules. */
#ifndef NET_CLI_SERVICE_ROUTE_WAIT_H
#define NET_CLI_SERVICE_ROUTE_WAIT_H

#include "net/cli/wait.h"

struct route_wait { /* begins as zeros */
	int64_t began_ns, failed_ns;
	const char *said;
	const char *users; /* if set, only routes with this secret count */
	const char *site;  /* if set, messages prefer its route */
};

/* A step of w->poll(), with its results. It prints the error itself. With
 * services NULL, it waits for the rules of all routes, but not for answers. */
int route_wait_poll(struct route_wait *r, struct wait *w,
		    const struct strings *services, struct err *e);
/* A whole wait for the rules of all routes, or of those with these users.
 * Both may be NULL. Returns an exit status. */
int route_wait_rules(struct cli *cli, const char *users, const char *site);

#endif
