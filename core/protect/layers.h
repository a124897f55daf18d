/*
 * layers.h - files that a task of a protected stack has written outside of its
 * volumes. There is no way to know whether they matter, so they never block a
 * change. The task's node measures them, and reports the largest directories in
 * the task's status. After the task is removed, the node keeps them for a while
 * (exec/runner/kept_layer.h).
 *
 * In any service, the node also reports which anonymous volumes contain data,
 * unless the next task gets them.
 */
#ifndef CORE_PROTECT_LAYERS_H
#define CORE_PROTECT_LAYERS_H

#include "core/agent/agent.h"
#include "core/model/stack/layer.h"
#include "core/protocol/call.h"

/* The request of layers_call. With the findings filled in, it is also the
 * result. */
struct layers {
	const char *root;
	struct layer_tasks tasks;
};

extern const struct call_kind layers_call;
extern const struct feature_part layers_part;

#endif
