/*
 * copies.h - finds out whose data a stack has, if it mounts a volume that was
 * cloned from another one, or restored from the backup of another one.
 */
#ifndef CORE_API_COPIES_H
#define CORE_API_COPIES_H

#include "core/state/state.h"

/* Returns the name of the service's stack, or else that of the service. */
const char *copies_owner(const struct service_spec *spec);
/*
 * specs are those of one owner. Returns the other owners that use the original
 * of a volume that specs mount, in a. An owner that also mounts the copy is
 * moving to it, and is left out. Returns none for a restore test, whose
 * networks are closed anyway.
 */
struct strings copies_users(const struct state *s, struct object_span specs,
			    struct arena *a);

#endif
