/*
 * network.h - passes the node's wanted networks to the overlay, DNS and relay,
 * and their progress to the node.
 */
#ifndef NET_DAEMON_NETWORK_H
#define NET_DAEMON_NETWORK_H

#include "core/node/node.h"

struct daemon;
struct host_check_order;

int network_open(struct daemon *d, struct err *e);
void network_close(struct daemon *d);
/* Fills in the load balancer and the epoch of the keys. */
void network_describe(const struct daemon *d, struct node_config *config);
void network_want(struct daemon *d, const struct network_wanted *w);
void network_ports(struct daemon *d, const struct effect *f);
/* Closes or opens the public ports, as the order says. */
void network_visitors(struct daemon *d, const struct host_check_order *o);
void network_names(struct daemon *d, struct names *names);
void network_wipe(struct daemon *d); /* waits until all networks are removed */
/* Why ports of the routing mesh are missing. Lock the mailbox to read it on
 * another thread. */
const struct strings *network_refused_ports(const struct daemon *d);

/* Sets up the tasks' bridge, with the subnet that it had on this host if that
 * is free. Call it before ROOT/images is created. */
int network_open_bridge(struct daemon *d, const char **ret_subnet,
			struct err *e);

#endif
