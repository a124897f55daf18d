/*
 * evict.h - keeps the end of a disk from the programs of a deployer. While a
 * shared host's disk is about to fill, its node measures what these containers
 * have written outside of volumes. If a stack has more than its share, its
 * largest container is ended and removed, as by its next deployment.
 * core/model/disk_space.h has the limits.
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
};

extern const struct call_kind scratch_call;

/* Returns the container that has to go, or NULL. */
const struct scratch *evict_choose(const struct scratches *found,
				   const struct disk_space *d);

#endif
