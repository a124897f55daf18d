/*
 * cluster.h - passes the node's orders for links, keys and gossip to the parts
 * that execute them, and their reports to the node.
 */
#ifndef NET_DAEMON_CLUSTER_H
#define NET_DAEMON_CLUSTER_H

#include "core/node/node.h"

struct daemon;
struct shim_extension;

int cluster_open(struct daemon *d, struct err *e);
void cluster_close(struct daemon *d);
void cluster_addrs(struct arena *a, struct host_addrs *ret);
void cluster_link(struct daemon *d, const struct link_order *o);
void cluster_trust(struct daemon *d, const struct trust_order *o);
void cluster_gossip(struct daemon *d, const struct gossip_order *o);
/* For struct runner_config. ctx is the daemon. */
bool cluster_seal_extension(void *ctx, const struct runner_order *o,
			    struct shim_extension *ret);
void cluster_read_gossip(struct daemon *d); /* the packets that wait */
/* Before init and join: checks the ports, and reads the addresses again. */
void cluster_prepare(struct daemon *d);

#endif
