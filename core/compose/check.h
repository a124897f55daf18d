/* check.h - checks a compose file against the table of keys (keys.h). */
#ifndef CORE_COMPOSE_CHECK_H
#define CORE_COMPOSE_CHECK_H

#include "core/compose/doc.h"
#include "core/codec/type.h"

/*
 * Checks the keys and the types of all values of one file, after its variables
 * were filled in. Fails with -EINVAL and a line for each mistake, as many as
 * the message holds: "stack.yml:14: services.web.replicas: no such key ...".
 * Appends a notice for each value that may not do what its author expects.
 */
int compose_check(const struct doc *d, struct arena *a, struct strings *notices,
		  struct err *e);

#endif
