/*
 * rotation.h - keeps rollbacks from restoring the replaced value of a secret,
 * which may have leaked. A value counts as replaced if "secret update" replaced
 * it, or if its secret does not belong to the stack that is rolled back.
 * The same holds for an external secret that was removed.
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
/* Returns whether r names a secret that was removed, and whose value current
 * does not have. current may be NULL. */
bool rotation_is_removed(const struct state *s, const struct content_ref *r,
			 const struct service_spec *current);
/* Returns the name of such a secret of to, unless the secret belonged to the
 * service's stack; or NULL. */
const char *rotation_removed_external(const struct state *s,
				      const struct service_spec *current,
				      const struct service_spec *to);
/* Returns a sentence, without its period, for a secret that was kept. */
const char *rotation_advice(const char *secret, struct arena *a);

#endif
