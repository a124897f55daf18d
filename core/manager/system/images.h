/*
 * images.h - which image the system tasks of a feature are to run. All get the
 * pin that has worked last. An update only names the next one, which takes its
 * place when a task has worked with it.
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
/* Notes that t has worked, unless it is outdated. version may be NULL. */
void system_confirm(struct plan *p, const char *feature, const struct task *t,
		    const char *version);

/* Returns false during the pause after a failed trial, and wakes at its end. */
bool system_may_try(struct plan *p, const char *feature);
/* Notes the end of the trial t. A failure gives up the next pin. Without one,
 * there is no way back, and the trial is to be repeated. */
void system_pass(struct plan *p, const char *feature);
void system_fail(struct plan *p, const char *feature, const struct task *t);

#endif
