/*
 * rotation.h - keeps rollbacks from restoring the replaced value of a secret,
 * which may have leaked. A value counts as replaced if "secret update" replaced
 * it, or if its secret does not belong to the stack that is rolled back.
 *
 * Data may be encrypted with such a value, so it stays stored, and a user can
 * ask for it with --accept value:SECRET.
 */
#ifndef CORE_MANAGER_ROTATION_H
#define CORE_MANAGER_ROTATION_H

#include "core/state/state.h"

/* Returns whether "secret update" has replaced this content of o. */
bool rotation_has_replaced(const struct state *s, const struct content_owner *o,
			   const char *content);
/* Returns whether the parameter "accept" names the secret. Accepting all
 * impacts of a kind is not enough. accepted may be NULL. */
bool rotation_is_waived(const struct strings *accepted, const char *secret);
/* Replaces the replaced values in the target of a rollback with the current
 * ones. Returns the names of these secrets, in a. spec then points into s. */
struct strings rotation_keep(const struct state *s, struct service_spec *spec,
			     const struct strings *accepted, struct arena *a);
/* Returns a sentence, without its period, for a secret that was kept. */
const char *rotation_advice(const char *secret, struct arena *a);

#endif
