/* pairs.h - tests the network between each pair of nodes with the doctor, for
 * commands whose result depends on it. */
#ifndef NET_CLI_CLUSTER_PAIRS_H
#define NET_CLI_CLUSTER_PAIRS_H

#include <jansson.h>

#include "net/cli/command.h"

enum pairs_goal {
	PAIRS_AS_THEY_ARE,
	PAIRS_COULD_ENCRYPT, /* as "doctor --encryption" */
};

/* Sets *ret to an array of the doctor's lines (core/node/request/doctor.h) that
 * show a fault between nodes, or a node that was not tested. A test that finds
 * faults of the network is repeated once, since a change may still be
 * spreading. Tolerable faults are only printed as warnings. The caller releases
 * the array. */
int pairs_test(struct cli *cli, enum pairs_goal goal, json_t **ret,
	       struct err *e);
bool pairs_fault_involves(const json_t *fault, const char *node_id);
/* Returns whether a firewall could be the cause. */
bool pairs_fault_is_blocking(const json_t *fault);
/* These print to stderr. others are addresses of hosts that are no nodes. */
void pairs_print_fault(struct cli *cli, const json_t *fault);
void pairs_warn_of_fault(struct cli *cli, const json_t *fault);
void pairs_print_rules(struct cli *cli, const struct strings *others);

/* Returns "encrypted", "exposed" or "" for the traffic between the nodes. */
const char *pairs_traffic(struct cli *cli);

#endif
