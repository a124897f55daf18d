/*
 * tags.h - finds the objects that refer to something, without scanning their
 * table. The tables keep these indexes up to date, also in a branch.
 */
#ifndef CORE_STATE_TAGS_H
#define CORE_STATE_TAGS_H

#include "core/state/state.h"

enum tag {
	SERVICES_OF_STACK,  /* "": those outside of all stacks */
	SERVICES_MOUNTING,  /* this source, as their spec or fallback has it */
	SERVICES_FOLLOWING, /* the service of this name: see follower.h */
	SERVICES_LABELED,   /* with this key, which begins with "swarm." */
	SERVICES_ROLLED_BACK, /* as their last update; the key is "" */
	VOLUMES_CLAIMED_BY,   /* the service of this name */
	SYSTEM_TASKS_ON,      /* the node with this ID */
	ENTRIES_OF_ROLLBACKS, /* in the history of any stack; the key is "" */
	POINTS_OF_STACK,
	SERIES_OF_VOLUME, /* with this ID */
	SERIES_NAMED, /* as this volume; "": those of lost volumes, and of none
		       */
	TAG_COUNT,
};

/* Returns each such object once, sorted by ID. A key of NULL is "". */
struct object_span tags_find(const struct state *s, enum tag tag,
			     const char *key);

/* Iterates o over the results of tags_find(). The tables must not change during
 * the loop. */
#define tags_each(c_type, o, s, tag, key)                                      \
	for (const c_type *o,                                                  \
		     *const *o##_end,                                          \
			     *const *o##_at = ({                               \
				     const struct object_span all_ =           \
					     tags_find(s, tag, key);           \
                                                                               \
				     o##_end = (const void *)(all_.v +         \
							      all_.count);     \
				     (const void *)all_.v;                     \
			     });                                               \
	     o##_at != o##_end && (o = *o##_at, true); o##_at++)

#endif
