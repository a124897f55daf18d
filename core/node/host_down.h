/*
 * host_down.h - the steps of a daemon whose host shuts down: the leader moves
 * its tasks away (core/rollout/shutdown.h), the remaining volumes get their
 * last sync (volumes/last_sync.h), and a leader hands over (consensus.h).
 */
#ifndef CORE_NODE_HOST_DOWN_H
#define CORE_NODE_HOST_DOWN_H

#include <stdint.h>

struct node;

void host_down_step(struct node *n);
uint64_t host_down_deadline(const struct node *n);

#endif
