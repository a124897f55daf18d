/* leaving.h - requests that take a host out of the cluster. */
#ifndef NET_CLI_CLUSTER_LEAVING_H
#define NET_CLI_CLUSTER_LEAVING_H

#include "net/cli/command.h"

/* Like cli_ask(), for a path with "announce=1". Repeats the request while the
 * host's proxy is waiting for its visitors to go elsewhere. */
int leaving_ask(struct cli *cli, const char *method, const char *path,
		struct buf *ret, struct err *e);

#endif
