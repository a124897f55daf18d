/* network.h - changes the networks of an existing service. */
#ifndef NET_CLI_SERVICE_NETWORK_H
#define NET_CLI_SERVICE_NETWORK_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/*
 * Applies --network-rm, then --network-add. Specs contain network IDs, so the
 * daemon is asked for the ID of each name. Fails with -ENOENT if a network does
 * not exist, and with -EINVAL if the service is attached to it already.
 */
int service_network_update(struct cli *cli, const struct parsed *p,
			   struct task_spec *t, struct err *e);

#endif
