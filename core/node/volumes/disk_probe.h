/*
 * disk_probe.h - checks whether the volumes' disk works. The disk counts as
 * failed if a write or a listing fails twice in a row, or if a write hangs for
 * a minute. The leader then treats the node as lost for its volumes, and the
 * node lets its leases expire. A node without volumes writes nothing.
 */
#ifndef CORE_NODE_VOLUMES_DISK_PROBE_H
#define CORE_NODE_VOLUMES_DISK_PROBE_H

#include "core/model/evidence.h"
#include "core/protocol/volume/volume_job.h"

struct node;

struct disk_probe_failures {
	struct evidence evidence;
	char *why;
};
struct disk_probe {
	uint64_t job; /* 0: none runs */
	/* The job's duration is counted in polls instead of elapsed time,
	 * because the daemon itself may have been suspended. */
	uint64_t waited_ms, look_ms;
	struct disk_probe_failures read, write;
};

/* Returns why the disk is of no use, or NULL. */
const char *disk_probe_fault(const struct node *n);
void disk_probe_step(struct node *n);
uint64_t disk_probe_deadline(const struct node *n);
/* Examines each result. Returns whether it belongs to a probe. */
bool disk_probe_take_result(struct node *n, const struct volume_result *r);
void disk_probe_fini(struct node *n);

#endif
