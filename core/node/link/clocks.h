/*
 * clocks.h - diagnoses a wrong clock that keeps a node out of its cluster. Such
 * a node accepts no certificate, so it has no session in which to report.
 * Gossip keys do not depend on the time, so the node sends its time to the
 * managers over gossip. Only core/node uses it.
 */
#ifndef CORE_NODE_LINK_CLOCKS_H
#define CORE_NODE_LINK_CLOCKS_H

#include "core/base/err.h"
#include "core/node/link/peers_link.h"
#include "core/node/node.h"

#define CLOCKS_MAX 16 /* of other nodes; a further one replaces the oldest */

struct control_env;

struct other_clock {
	char node_id[ID_LEN + 1];
	int64_t lead_ms; /* how far it is ahead of this node's */
	uint64_t heard_ms;
};

struct node_clocks {
	uint64_t
		report_ms; /* the next packets; 0: this clock is not in doubt */
	bool is_logged;
	char why[ERR_MSG_MAX]; /* the last reason for the doubt */
	uint64_t why_ms;
	struct other_clock others[CLOCKS_MAX];
};

/* Takes the reason why a link has ended, which may be NULL. */
void clocks_link_down(struct node *n, const struct link_report *r);
/* Returns false if the packet is of another kind. */
bool clocks_take_packet(struct node *n, const struct gossip_packet *p);
/* Returns why this node's clock seems to keep it out of the cluster, or
 * NULL. */
const char *clocks_trouble(const struct node *n);
/* Adds the wrong clocks that other nodes have reported recently. */
void clocks_fill_env(struct node *n, struct control_env *env);

void clocks_step(struct node *n);
uint64_t clocks_deadline(const struct node *n);

#endif
