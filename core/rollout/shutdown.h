/*
 * shutdown.h - a host that shuts down on its own, as by "sudo reboot", first
 * lets the leader move its work away, as for "swarm node reboot".
 *
 *  1. The daemon reports that its host shuts down, and keeps running.
 *  2. The leader marks the node (NODE_SHUTS_DOWN). It gets no new tasks, its
 *     proxy closes, its stateless replicas start elsewhere (drain.h), and its
 *     volumes with automatic failover switch to their standbys (switchover.h).
 *     All other tasks stay assigned, so the node restarts them after its boot.
 *  3. When that is done, the leader tells the node to proceed. The node also
 *     proceeds if it takes too long, or if no leader answers.
 *
 * The mark is removed when the node is down, or is back.
 */
#ifndef CORE_ROLLOUT_SHUTDOWN_H
#define CORE_ROLLOUT_SHUTDOWN_H

#include "core/api/feature_node.h"
#include "core/model/rollout.h"

/* ---- the leader ---- */

struct shutdowns {
	struct arena arena;
	struct strings waiting, released; /* IDs of nodes */
};

/* reports maps a node's ID to its struct upkeep_reports. */
void shutdown_step(struct shutdowns *all, struct controllers *m, struct plan *p,
		   const struct map *reports);
/* Returns 0 if the node has announced no shutdown. */
enum shutdown_answer shutdown_answer_for(const struct shutdowns *all,
					 const char *node_id);

/* ---- the host ---- */

#define SHUTDOWN_MS 40000 /* leaves time for a last sync within a minute */
#define SHUTDOWN_SILENCE_MS 3000 /* without a leader's answer */

struct own_shutdown {
	bool is_announced;
	uint64_t began_ms, answered_ms;
	uint64_t until_ms; /* when the host proceeds */
};

/* For each step of the node. */
void shutdown_follow(struct own_shutdown *s, struct feature_node *n,
		     enum shutdown_answer answer);

#endif
