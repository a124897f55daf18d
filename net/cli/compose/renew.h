/* renew.h - with Compose, a container that starts sees the present contents of
 * the project's files. These are the copies that a cluster has instead. */
#ifndef NET_CLI_COMPOSE_RENEW_H
#define NET_CLI_COMPOSE_RENEW_H

#include "net/cli/compose/verb.h"

/* On a host of the cluster, this deploys the changed secrets and configs of
 * these services, and sets *ret_replaced to those that it has restarted.
 * Another computer may have an outdated checkout, so it only gets a warning.
 * Returns enum cli_exit. */
int renew_files(struct verb *v, const struct strings *services,
		struct strings *ret_replaced);
/* Brings the mounted project files of these services to their containers, and
 * changes nothing else. Returns enum cli_exit. */
int renew_in_place(struct verb *v, const struct strings *services);
/* Says which of the services do not see changes to the local files. */
void renew_warn_of_uploads(struct verb *v, const struct strings *services);

#endif
