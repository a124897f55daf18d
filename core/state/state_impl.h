/* state_impl.h - shared by the files of core/state, private to them. */
#ifndef CORE_STATE_STATE_IMPL_H
#define CORE_STATE_STATE_IMPL_H

#include "core/base/map.h"
#include "core/state/state.h"
#include "core/state/tags.h"

/*
 * Objects sorted by some key; borrowed from their table. There is free space at
 * both ends, so that adding the newest and removing the oldest object is cheap.
 */
struct index {
	const void **v; /* front elements after the start of the allocation */
	size_t front, count, cap;
	/* Compares objects. Never returns 0 for two different IDs. */
	int (*cmp)(const void *a, const void *b);
};

void index_fini(struct index *x);
/* Returns the first index whose object does not come before probe. */
size_t index_find(const struct index *x, const void *probe);
/* Replaces before with after. Either may be NULL: an object was added or
 * removed. */
void index_change(struct index *x, const void *before, const void *after);

/* Sort by: ID; age, ID; name ignoring case, ID; service ID, slot, ID; node ID,
 * ID. */
int index_by_id(const void *a, const void *b);
int index_by_age(const void *a, const void *b);
int index_by_name(const void *a, const void *b);
int index_by_service(const void *a, const void *b);
int index_by_node(const void *a, const void *b);

/* Pairs of a key and an object that has it, sorted by key and ID. */
struct tag_index {
	const char **keys;
	const void **objects;
	size_t count, cap;
};

/* Either object may be NULL. */
void tags_change(struct state *s, const void *before, const void *after);
void tags_unshare(struct state *branch);
void tags_fini(struct state *s);

struct state {
	struct index all[OBJECT_TYPE_COUNT]; /* sorted by ID or age */
	struct map ids[OBJECT_TYPE_COUNT];
	struct index names[OBJECT_TYPE_COUNT]; /* of types with unique names */
	struct index service_tasks, node_tasks;
	struct tag_index tags[TAG_COUNT];
	bool is_branch;
};

/* Returns false for a type whose tables a branch shares with its origin. */
bool state_owns(const struct state *s, enum object_type type);

#endif
