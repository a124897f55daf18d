/* asker.h - a part on the leader that makes requests of its own, one at a time.
 * The history, restore points and drills each have one. */
#ifndef CORE_HISTORY_ASKER_H
#define CORE_HISTORY_ASKER_H

#include "core/api/feature_node.h"

struct asker {
	bool is_waiting;
	uint64_t retry_ms;
	unsigned failures; /* of proposals, in a row */
};
bool asker_may_ask(struct feature_node *n);
/* Returns why the next request should give up, or NULL. */
const char *asker_trouble(const struct feature_node *n);
/* Proposes the transaction, and frees the reply. */
void asker_propose(struct feature_node *n, struct control_reply *reply);
/* Frees the reply to a refused request, and delays the next attempt. */
void asker_give_up(struct feature_node *n, struct control_reply *reply);
void asker_proposed(struct feature_node *n, bool is_applied);
uint64_t asker_deadline(const struct feature_node *n);

#endif
