/*
 * refused.h - refuses peers whose release does not work with this one, and
 * remembers them for the log, "swarm info" and "swarm problems".
 */
#ifndef CORE_NODE_LINK_REFUSED_H
#define CORE_NODE_LINK_REFUSED_H

#include "core/api/control.h"
#include "core/node/link/peers.h"

/* Returns whether the link must be closed because of the peer's version. */
bool refused_on_hello(struct node *n, const struct peer_link *l,
		      const char *version);
/* Lists the peers that were refused recently. */
void refused_fill_env(struct node *n, struct control_env *env);
void refused_fini(struct node *n);

#endif
