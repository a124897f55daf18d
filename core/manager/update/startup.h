/*
 * startup.h - reads from the tables how far the services of a stack are with
 * their start. These are the facts for policy.h. Nothing is kept in memory, so
 * a new leader finds the same facts.
 */
#ifndef CORE_MANAGER_UPDATE_STARTUP_H
#define CORE_MANAGER_UPDATE_STARTUP_H

#include "core/state/state.h"

/* A service that the policy applies to. */
struct startup {
	const struct state *state;
	const struct service *s;
	int64_t since; /* older tasks have nothing to do with the deployment */
	struct arena *a;
};

/* Returns false unless the last deployment of s has left its failures to the
 * policy. An explicit failure_action keeps Docker's rules. The answer does not
 * change when the deployment ends, so a slow start stays undisturbed. */
bool startup_of(const struct state *state, const struct service *s,
		struct arena *a, struct startup *ret);

/* Returns whether the exit of t, which is restarted, proves nothing. */
bool startup_excuses_exit(const struct startup *u, const struct task *t);
/* Returns another service that was still starting when t began, or NULL. */
const struct service *startup_awaited(const struct startup *u,
				      const struct task *t);
/* Returns whether t's program has run, and has ended on its own. */
bool startup_has_exited(const struct task *t);

/* Returns whether t's program runs, and is expected to listen on a port, but
 * has neither done so nor been healthy. */
bool startup_is_silent(const struct state *state, const struct task *t);
/* Returns whether s has a writable volume, also on a file server. */
bool startup_writes_data(const struct service *s, struct arena *a);
/* Returns whether a service of the stack has a writable volume. */
bool startup_has_data(const struct state *state, const char *stack,
		      struct arena *a);
/* Returns whether s has other in its depends_on, directly or not. */
bool startup_depends_on(const struct state *state, const struct service *s,
			const struct service *other, struct arena *a);
/* Returns whether both have the same name of an image, or the same digest. */
bool startup_shares_image(const struct service *s, const struct service *other);

#endif
