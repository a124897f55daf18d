/* problems.h - prints the response of GET /swarm/problems for "swarm status".
 */
#ifndef NET_CLI_CLUSTER_PROBLEMS_H
#define NET_CLI_CLUSTER_PROBLEMS_H

#include <jansson.h>

#include "net/cli/command.h"

/* Prints one paragraph for each failure that affects applications: what works,
 * what was lost, and the next step. */
void problems_print_incidents(struct cli *cli, const json_t *list);
/* Prints the remaining problems. Returns the exit status of "swarm problems".
 */
int problems_print_others(struct cli *cli, const json_t *list);

#endif
