/*
 * layers.h - files that a task of a protected stack has written outside of its
 * volumes. There is no way to know whether they matter, so they never block a
 * change. The task's node measures them, and reports the largest directories in
 * the task's status. After the task is removed, the node keeps them for a while
 * (exec/runner/kept_layer.h).
 */
#ifndef CORE_PROTECT_LAYERS_H
#define CORE_PROTECT_LAYERS_H

#include "core/model/stack/layer.h"
#include "core/protocol/call.h"

struct layer_task {
	const char *id;
	struct layer_dirs dirs;
};

/* The request of layers_call. With the directories filled in, it is also the
 * result. */
struct layers {
	const char *root;
	LIST_OF(struct layer_task) tasks;
};

extern const struct call_kind layers_call;
extern const struct feature_part layers_part;

#endif
