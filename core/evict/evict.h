/*
 * evict.h - keeps the end of a disk from the programs of a deployer. A node
 * measures what these containers have written outside of volumes: whenever the
 * free space has changed much, and while the disk is about to fill. If a stack
 * has more than its share (core/model/disk_space.h), and has taken most of the
 * room that has gone, the container that has grown most is ended and removed,
 * as by its next deployment.
 */
#ifndef CORE_EVICT_EVICT_H
#define CORE_EVICT_EVICT_H

#include "core/manager/feature.h"
#include "core/model/disk_space.h"
#include "core/protocol/call.h"

extern const struct feature evict_feature;

struct scratch {
	const char *task_id, *stack;
	uint64_t bytes, inodes;
};

/* The request of scratch_call; and with the figures, its result. */
struct scratches {
	const char *root;
	LIST_OF(struct scratch) all;
	struct disk_space space; /* after these were measured */
};

extern const struct call_kind scratch_call;

/* Returns the container that has to go, or NULL. */
const struct scratch *evict_choose(const struct scratches *before,
				   const struct scratches *now);

#endif
