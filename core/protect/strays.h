/*
 * strays.h - databases that a task of a protected stack keeps outside of its
 * volumes, where they end with it. Its node looks for them by the names of the
 * files that the task has written, and reports their folders in its status.
 */
#ifndef CORE_PROTECT_STRAYS_H
#define CORE_PROTECT_STRAYS_H

#include "core/protocol/call.h"

#define STRAYS_MAX 8 /* folders of one task */

struct stray_task {
	const char *id;
	struct strings folders;
};

/* The request of strays_call; and with the folders, its result. */
struct strays {
	const char *root;
	LIST_OF(struct stray_task) tasks;
};

extern const struct call_kind strays_call;
extern const struct feature_part strays_part;

/* These take an absolute path in the container. */
bool strays_may_be_in(const char *folder);
bool strays_is_database(const char *file);

#endif
