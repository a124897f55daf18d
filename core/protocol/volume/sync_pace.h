/*
 * sync_pace.h - decides when a standby gets an early sync.
 *
 * With automatic failover and no interval set by the user, a standby follows
 * the writes: it is synced again soon after each change, ahead of its regular
 * interval. The first write after a rest may wait for the regular sync. The
 * data loss that the cluster announces therefore counts on early syncs only
 * while each of them finds changes.
 */
#ifndef CORE_PROTOCOL_VOLUME_SYNC_PACE_H
#define CORE_PROTOCOL_VOLUME_SYNC_PACE_H

#include "core/protocol/volume/volume_report.h"

#define SYNC_PACE_INTERVAL_MS 1000
/* Early syncs may freeze the tasks for at most 1/N of the time. */
#define SYNC_PACE_PAUSE_PART 25

/* Returns whether the standby of a VOLUME_STANDBY or VOLUME_OFFER gets early
 * syncs. */
bool sync_pace_follows_writes(const struct volume_order *o);

struct sync_pace {
	uint64_t next_ms; /* the earliest start of an early sync */
	/* The time at which the tasks will have run long enough for all pauses
	 * so far. */
	uint64_t paid_ms;
};
struct sync_times {
	uint64_t began_ms, ended_ms, pause_ms;
	uint64_t every_ms; /* the regular interval */
};
/* Call this after each successful sync. */
void sync_pace_count(struct sync_pace *p, struct sync_times sync);

#endif
