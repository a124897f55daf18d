/* merge.h - overrides one compose file with another. */
#ifndef CORE_COMPOSE_LOAD_MERGE_H
#define CORE_COMPOSE_LOAD_MERGE_H

#include "core/compose/meaning.h"

/*
 * Merges over into base; over takes precedence. Both must have passed
 * compose_check(). The type of each key (keys.h) defines how its values are
 * merged. Parts of over become part of base. New values are allocated in a.
 */
int compose_merge(struct doc *base, const struct doc *over, struct reading *r,
		  struct arena *a, struct err *e);

/* Returns the target of a volume in either form; "" if it has none. */
const char *merge_volume_target(const struct doc *d, struct arena *a);

#endif
