/* revision.h - compares and finds the versions of a service. */
#ifndef CORE_MANAGER_UPDATE_REVISION_H
#define CORE_MANAGER_UPDATE_REVISION_H

#include "core/base/err.h"
#include "core/state/state.h"

/* Returns the current version; it points into s. */
struct revision revision_of(const struct service *s);
/* Like revision_of(). If the service has no pin, reads its tasks and uses the
 * pin that they agree on. */
struct revision revision_pinned(const struct state *state,
				const struct service *s);
struct revision *revision_copy(const struct revision *r, struct arena *a);

/* Returns whether both would make the same tasks. */
bool revision_same_tasks(const struct revision *x, const struct revision *y);
/* The same, but a forced restart is no difference. */
bool revision_same_version(const struct revision *x, const struct revision *y);
/* Returns whether t matches the version r. */
bool revision_made(const struct revision *r, const struct task *t);

/* Returns whether s has a fallback (fallback.h) that differs from its current
 * version. During a rollback, the two are the same. */
bool revision_returns_to_fallback(const struct service *s);
/* Returns whether s has a version that a rollback can go to. */
bool revision_has_earlier(const struct service *s);
/*
 * Copies the version that a rollback goes to into a: the last one that worked,
 * or else the previous one. If the stack has replaced one of its networks, the
 * copy uses the new network if it would otherwise lose its peers. Fails as in
 * validate.h if a network is gone, or another service has taken a port.
 */
int revision_earlier(const struct state *state, const struct service *s,
		     struct arena *a, struct revision *ret, struct err *e);
/* Applies rotation_keep() to that version. Fails with -EINVAL if nothing is
 * left to roll back then. accepted may be NULL. */
int revision_keep_secrets(const struct state *state, const struct service *s,
			  struct revision *to, const struct strings *accepted,
			  struct err *e);

/* Returns whether the current or the last working version of any service names
 * the network, which therefore must stay although it was removed. */
bool revision_needs_network(const struct state *state, const char *network_id);

#endif
