/*
 * route_maintenance.h - routes that show a page instead of their service. The
 * cluster keeps these by name, so they survive deployments, and even the
 * removal of the routes.
 */
#ifndef CORE_MODEL_PROXY_ROUTE_MAINTENANCE_H
#define CORE_MODEL_PROXY_ROUTE_MAINTENANCE_H

#include "core/model/proxy/route.h"

#define ROUTE_MAINTENANCES_MAX 256
#define ROUTE_RETRY_AFTER_NS (300 * NS_PER_S) /* the default */

struct route_maintenance {
	const char *name; /* HOST[/PATH]: that route, and those below it */
	struct strings
		allow; /* clients that reach the service, as in a route */
	bool allows_cluster;
	const char *page; /* the name of a config; empty: the proxy's own */
	int64_t retry_after_ns;
	int64_t since;
};
struct route_maintenances {
	struct route_maintenance *v;
	uint32_t count;
};
extern const struct type route_maintenance_type;

bool route_maintenance_covers(const struct route_maintenance *m,
			      const struct route_spec *r);
/* Returns the one with the longest name that covers r, or NULL. */
const struct route_maintenance *
route_maintenance_of(struct route_maintenances all, const struct route_spec *r);

#endif
