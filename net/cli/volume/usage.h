/* usage.h - the disk space that each application takes on each host. */
#ifndef NET_CLI_VOLUME_USAGE_H
#define NET_CLI_VOLUME_USAGE_H

#include "net/cli/command.h"

/* df is this host's answer to GET /system/df. Prints nothing if no leader
 * answers, as on a worker. Returns enum cli_exit. */
int usage_print_stacks(struct cli *cli, const struct json_t *df);

#endif
