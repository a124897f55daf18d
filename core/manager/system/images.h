/*
 * images.h - selects the image for a feature's system tasks. They all use the
 * last pin that worked. An update only records a candidate pin, which replaces
 * the current one once a task has succeeded with it.
 */
#ifndef CORE_MANAGER_SYSTEM_IMAGES_H
#define CORE_MANAGER_SYSTEM_IMAGES_H

#include "core/model/system_image.h"
#include "core/state/state.h"

struct plan;

/* Returns the pin to try, in a; NULL: the first task decides. */
struct image_pin *system_wanted_pin(const struct state *s, const char *feature,
				    struct arena *a);
/* Returns whether t has another image than the wanted one. */
bool system_is_outdated(const struct state *s, const char *feature,
			const struct task *t);
/* Records that t has succeeded, unless it is outdated. version may be NULL. */
void system_confirm(struct plan *p, const char *feature, const struct task *t,
		    const char *version);

/* Returns false during the pause after a failed trial, and schedules a step for
 * the end of the pause. */
bool system_may_try(struct plan *p, const char *feature);
/* Record the outcome of the trial task t. A failure discards the candidate pin.
 * If there is no candidate, there is no earlier pin to return to, so the trial
 * is retried. */
void system_pass(struct plan *p, const char *feature);
void system_fail(struct plan *p, const char *feature, const struct task *t);

#endif
