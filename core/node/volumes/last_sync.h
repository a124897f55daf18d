/*
 * last_sync.h - a host that shuts down brings the standbys of the volumes that
 * it still has up to date.
 *
 *  1. The tasks that write to volumes with standbys are stopped.
 *  2. Each standby is asked for one more sync, over the gossip socket.
 *  3. A standby that fails or is silent is reported as unanswered, so that the
 *     leader disarms it. The service then waits for this host.
 *
 * Meanwhile the agent only forwards leases. It starts nothing and reports
 * nothing, so after the boot these tasks are like all others of the host.
 */
#ifndef CORE_NODE_VOLUMES_LAST_SYNC_H
#define CORE_NODE_VOLUMES_LAST_SYNC_H

#include "core/agent/agent.h"

struct gossip_packet;
struct last_sync_peer;
struct node;

/* These numbers are on the wire. */
enum last_sync_word {
	LAST_SYNC_ASK = 1,
	LAST_SYNC_RUNS,
	LAST_SYNC_DONE,
	LAST_SYNC_FAILED,
};

struct last_sync {
	struct arena arena;
	LIST_OF(struct last_sync_peer) peers;
	struct strings writers; /* tasks that have yet to end */
	bool has_begun;
	uint64_t step_ms;  /* 0: it does not run */
	uint64_t until_ms; /* for the writers, and then for the standbys */
};

/* Returns false if there is nothing to wait for. Otherwise a later step stops
 * the node. */
bool last_sync_begin(struct node *n);
void last_sync_step(struct node *n);
uint64_t last_sync_deadline(const struct node *n);
void last_sync_fini(struct node *n);

/* These return false if the caller should handle the packet or report as
 * usual. */
bool last_sync_take_packet(struct node *n, const struct gossip_packet *p);
bool last_sync_take_report(struct node *n, const struct runner_report *r);
bool last_sync_drops(const struct node *n, const struct agent_out *out);

/* Returns whether it stops the writers of this volume. */
bool last_sync_has(const struct node *n, const char *name);
bool last_sync_has_failed(const struct node *n, const char *id,
			  const char *peer);

#endif
