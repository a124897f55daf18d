/*
 * edits.h - the draft of a transaction. Each object is tracked once, so all
 * writers of a draft see each other's changes, and the transaction has one
 * operation for each object. Each operation names the version that it is based
 * on.
 */
#ifndef CORE_STATE_EDITS_H
#define CORE_STATE_EDITS_H

#include "core/base/map.h"
#include "core/state/state.h"

struct edits {
	const struct state *state;
	struct arena arena;
	struct map index;
	LIST_OF(struct edit *) all; /* in the order in which they began */
	size_t writes; /* counts each change, also of a tracked object */
};

void edits_init(struct edits *e, const struct state *state, uint64_t hash_seed);
/* Appends the changes to tx, or drops them if it is NULL. Frees the draft. */
void edits_end(struct edits *e, struct tx *tx);

/* Returns the object with its changes so far, or NULL. id may be NULL. */
const void *edits_get(const struct edits *e, enum object_type type,
		      const char *id);
/* Returns the copy of the object that may be changed. */
void *edits_change(struct edits *e, const void *object);
void edits_delete(struct edits *e, const void *object);
void *edits_new(struct edits *e, enum object_type type, const char *id);
/* Returns the object of all.v[i] if it is new and of this type, or NULL. */
const void *edits_new_at(const struct edits *e, enum object_type type,
			 uint32_t i);
/* Like edits_new_at(), for an existing object that was changed. */
const void *edits_changed_at(const struct edits *e, enum object_type type,
			     uint32_t i);

#endif
