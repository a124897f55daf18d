/*
 * hook.h - runs a user's image once, as a system task on a manager.
 *
 * The caller is a feature's controller. It stores the task's ID in the same
 * step, so that a new leader finds the result, and removes the task with
 * system_sweep(). The image is not pinned: a user may correct it between runs.
 */
#ifndef CORE_MANAGER_SYSTEM_HOOK_H
#define CORE_MANAGER_SYSTEM_HOOK_H

#include "core/model/hook.h"
#include "core/state/state.h"

#define HOOK_SECRET_PATH "/run/secrets/hook"
#define HOOK_MINUTES_MAX 5 /* includes the pull of the image */

struct controllers;
struct plan;

struct hook_call {
	const char *feature; /* as in struct system_task */
	const struct hook *hook;
	struct strings args;	/* follow the image's entry point */
	struct strings env;	/* KEY=VALUE */
	struct strings command; /* replaces the entry point, unless empty */
	const char *node_id;	/* NULL: the leader */
};

/* Fails with -EINVAL for an invalid image, and -ENOENT for a missing secret. */
int hook_check(const struct state *s, const struct hook *h, struct err *e);
/* Fails like hook_check(). The ID is valid until the step ends. */
int hook_start(struct plan *p, const struct hook_call *call,
	       const char **ret_task_id, struct err *e);
/* For a later step. Returns NULL while the hook runs, "" after a success, and
 * otherwise the reason. Stops a hook that takes too long. */
const char *hook_outcome(struct controllers *m, struct plan *p,
			 const char *task_id);

#endif
