/*
 * evict.h - stops deployers' containers from filling the disk. A node measures
 * what these containers have written outside of volumes whenever the free space
 * has changed significantly, and while the disk is nearly full. If a stack
 * exceeds its share (core/model/disk_space.h) and accounts for most of the lost
 * space, its fastest-growing container is stopped and removed, as in a
 * deployment.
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

/* The request of scratch_call. With the sizes filled in, it is also the
 * result. */
struct scratches {
	const char *root;
	LIST_OF(struct scratch) all;
	struct disk_space space; /* after these were measured */
};

extern const struct call_kind scratch_call;

/* Returns the container to evict, or NULL. */
const struct scratch *evict_choose(const struct scratches *before,
				   const struct scratches *now);

#endif
