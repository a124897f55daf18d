/* routes.h - routes in the flags of services, and in the output of commands. */
#ifndef NET_CLI_SERVICE_ROUTES_H
#define NET_CLI_SERVICE_ROUTES_H

#include "core/model/objects.h"

/* Applies the values of --route-rm, and then those of --route-add, which
 * replace a route with the same host and path. Fails if a replacement drops an
 * access rule. */
int routes_edit(struct service_spec *s, const struct strings *rm,
		const struct strings *add, struct arena *a, struct err *e);

struct cli;

/* Prints the addresses of the service's routes. */
void routes_print(struct cli *cli, const struct service_spec *s);

#endif
