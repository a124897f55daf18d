/* merge.h - overrides one compose file with another. */
#ifndef CORE_COMPOSE_LOAD_MERGE_H
#define CORE_COMPOSE_LOAD_MERGE_H

#include "core/compose/meaning.h"

/*
 * Changes base so that it says what both files say together; over wins. Both
 * have passed compose_check(). How the values of a key are merged is said with
 * the types of keys (keys.h). Parts of over become part of base. Everything new
 * is in a.
 */
int compose_merge(struct doc *base, const struct doc *over, struct reading *r,
		  struct arena *a, struct err *e);

/* Returns the target of a volume in either form; "" if it has none. */
const char *merge_volume_target(const struct doc *d, struct arena *a);

#endif
