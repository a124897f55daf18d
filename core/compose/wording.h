/* wording.h - describes a changed field of a service using the key and the
 * units of a compose file. */
#ifndef CORE_COMPOSE_WORDING_H
#define CORE_COMPOSE_WORDING_H

#include "core/model/stack_entry.h"

/* "TaskTemplate.ContainerSpec.Env[A]" becomes "environment[A]". A field without
 * a key stays as it is; one that only repeats another gets no path. */
struct stack_field wording_of(const struct stack_field *f, struct arena *a);
/* Returns whether the values of the field may contain a password. */
bool wording_is_private(const struct stack_field *f);

#endif
