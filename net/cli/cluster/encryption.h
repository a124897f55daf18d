/* encryption.h - the tests around "swarm update --encryption". Both return enum
 * cli_exit, and do nothing unless the flag turns encryption on. */
#ifndef NET_CLI_CLUSTER_ENCRYPTION_H
#define NET_CLI_CLUSTER_ENCRYPTION_H

#include <jansson.h>

#include "net/cli/command.h"

/* Before the update: fails unless all pairs of hosts could encrypt. */
int encryption_check_hosts(struct cli *cli, const struct parsed *p);
/* Call this after changing the setting. Fails unless encrypted packets pass
 * between all pairs, and then restores the earlier setting. */
int encryption_confirm(struct cli *cli, const struct parsed *p,
		       const char *earlier);
/* Returns the setting in an answer to GET /swarm, in a; "" if it has none. */
const char *encryption_setting(const json_t *swarm, struct arena *a);

#endif
