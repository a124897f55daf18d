/*
 * network.h - the network between the hosts, for "swarm node add".
 *
 * Overlay traffic takes a private network if the first node and all new hosts
 * share one, although their default routes are public. The choice is stored in
 * the nodes' label LABEL_DATA_PATH_ADDR, and later hosts use it too. If one of
 * them cannot, all nodes return to their public addresses. There, the cluster's
 * setting decides on encryption.
 */
#ifndef NET_CLI_MACHINE_NETWORK_H
#define NET_CLI_MACHINE_NETWORK_H

#include <jansson.h>

#include "net/cli/machine/fleet.h"

struct network_plan {
	const struct parsed *p;
	const char *manager_id, *manager_ip, *manager_port;
	bool is_exposed; /* the manager's data path is public */
	bool is_new;	 /* the manager is the only node */
	/* The manager's addresses on networks that the new hosts may share. */
	struct strings candidates;
	const char *chosen; /* among them, under the fleet's lock; or NULL */
};

/* self is the manager that answers. */
int network_plan_read(struct cli *cli, const json_t *self,
		      struct network_plan *ret, struct err *e);
/* Before a host joins: sets m->private_addr if it is on the private network.
 * Fails if the host could not take part in the cluster's networks. */
int network_prepare(struct machine *m, struct network_plan *plan);
/* After all have joined: finalizes the data path, tests each pair of nodes, and
 * fails the hosts that have a fault. See struct fleet_work. */
void network_finish(struct cli *cli, struct machine *all, size_t count,
		    const struct network_plan *plan);

#endif
