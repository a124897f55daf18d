/*
 * firewall.h - opens ufw, firewalld or iptables on a host for a cluster: the
 * ports between nodes, and the bridge of the tasks. Errors are in m->e.
 */
#ifndef NET_CLI_MACHINE_FIREWALL_H
#define NET_CLI_MACHINE_FIREWALL_H

#include "net/cli/machine/fleet.h"

/* Sets *ret to the commands for the firewall that is on there, or to NULL.
 * data_port is the cluster's port for VXLAN; 0: the default. */
int firewall_commands(struct machine *m, uint64_t data_port, const char **ret);
/* Opens it permanently; may be repeated. Warns if there is nothing to open. */
int firewall_open(struct machine *m, uint64_t data_port);

#endif
