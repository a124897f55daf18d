/*
 * rollouts.h - the leader's part in upgrades and reboots: it collects the
 * nodes' reports, and proposes what core/rollout/advance.h decides. This is not
 * a controller, because it needs Raft's state, and must keep working while
 * managers run earlier releases.
 */
#ifndef CORE_ROLLOUT_ROLLOUTS_H
#define CORE_ROLLOUT_ROLLOUTS_H

#include "core/api/feature_node.h"

extern const struct feature rollout_feature;
extern const struct control_handler rollout_handlers[];
extern const struct finder rollout_problems[];

/* Returns until when a host that shuts down waits for the leader (shutdown.h).
 * part is the state of this feature on that node. */
uint64_t rollout_shutdown_ms(const void *part);
/* Forgets the versions that managers had before an upgrade (changes.h), unless
 * a user has yet to accept its changes. In that case, returns false. */
bool rollout_drop_notes(struct plan *p, const struct state *s);

#endif
