/*
 * disk_probe.h - finds out whether the disk of the volumes works: it has failed
 * if a write or a listing fails twice in a row, or if a write hangs for a
 * minute. The leader then treats the node as lost for its volumes, and the node
 * lets its leases run out. A node without volumes writes nothing.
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
	/* The time of the job, counted in looks at it: the daemon itself may
	 * have been stopped. */
	uint64_t waited_ms, look_ms;
	struct disk_probe_failures read, write;
};

/* Returns why the disk is of no use, or NULL. */
const char *disk_probe_fault(const struct node *n);
void disk_probe_step(struct node *n);
uint64_t disk_probe_deadline(const struct node *n);
/* Looks at each result. Returns whether it is that of a probe. */
bool disk_probe_take_result(struct node *n, const struct volume_result *r);
void disk_probe_fini(struct node *n);

#endif
