/*
 * snapshot.h - how a job takes a snapshot of a live copy, for a backup or a
 * restore point: the job orders the snapshot, waits for it, and later has it
 * deleted. All snapshots of one job on one node are taken at the same instant.
 */
#ifndef CORE_MANAGER_HOMES_SNAPSHOT_H
#define CORE_MANAGER_HOMES_SNAPSHOT_H

#include "core/manager/homes/view.h"

/* Rebuilt from the stored job in each step. */
struct snapshot_request {
	const char *job_id, *node_id, *volume_id, *name;
	uint64_t epoch;
	/* The ID of a restore point's snapshot. A backup's snapshot uses its
	 * volume's ID instead, so that the next backup copies only
	 * differences. */
	const char *id;
	bool is_final;	     /* wait until no container uses the volume */
	const char *base_id; /* as in struct snapshot */
	/* A node takes the snapshots of one job and group in one pause. */
	const char *group;
};

/* Adds nothing if the volume is gone. */
void snapshot_order(struct homes_view *v, struct snapshot_request w,
		    struct addressed_orders *to);
/* Returns whether the node has the complete snapshot. */
bool snapshot_is_taken(const struct homes_view *v, struct snapshot_request w);
/* Returns why its node has failed to take it, or NULL. */
const char *snapshot_failure(const struct homes_view *v,
			     struct snapshot_request w);

typedef bool snapshot_test(struct homes_view *v, const char *node_id,
			   const struct volume_fact *f);
/* Orders the nodes to delete all other snapshots with this role. */
void snapshot_drop_all_but(struct homes_view *v, enum copy_role role,
			   snapshot_test *is_needed,
			   struct addressed_orders *to);

#endif
