/*
 * health.h - when a proxy fails its health check because it is out of date.
 * A proxy that is leaving is the subject of balancers.h. Pure.
 *
 * A proxy without a leader must keep passing if the others have none either,
 * or a load balancer would drop all hosts. So it fails only on evidence:
 *
 * - The leader tells a node that it counts as down, over the gossip socket.
 * - The node's routed tasks are all fenced, so it has nothing left to serve.
 * - The daemon has not renewed its entry in HAProxy for 20 seconds, and a
 *   majority of the managers accept connections. haproxy.lua checks that.
 */
#ifndef CORE_PROXY_HEALTH_H
#define CORE_PROXY_HEALTH_H

#include "core/api/feature_node.h"
#include "core/proxy/table.h"

#define HEALTH_RENEW_MS 4000 /* or later: at the next pulse */

/* On each node. Begins as zeros. */
struct health {
	uint64_t down_until_ms; /* the leader's last notice counts until then */
	uint64_t notify_ms;	/* on the leader: when to send the next ones */
};

/* On the leader. Returns whether the node is to be told that it is down. */
bool health_needs_notice(const struct state *s, const struct node_object *n);
void health_notify(struct health *h, struct feature_node *leader);
/* Returns false if the packet belongs to another feature. */
bool health_take_packet(struct health *h, struct bytes packet, uint64_t now_ms);
bool health_is_outdated(const struct health *h, const struct feature_node *n);

/* Returns proxy_order.quorum: the size of a majority of the managers, and the
 * addresses of those other than this node, separated by "+". */
const char *health_quorum(const struct feature_node *n, struct arena *a);
/* Returns the commands for HAProxy's master that renew the daemon's entry. */
const char *health_command(const struct proxy_order *o, struct arena *a);

#endif
