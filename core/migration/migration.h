/*
 * migration.h - converts objects that earlier releases stored to their current
 * form, so that no other code has to know the old form. Each new leader applies
 * the list before it starts its controllers or answers requests
 * (core/node/migrate.c). A restored cluster has a new leader, too.
 *
 * 1. A migration recognizes the old form from the object itself, and its result
 *    no longer has that form. No version number is stored, so a migration can
 *    be interrupted, and also finds what an older leader wrote in the meantime.
 * 2. The previous release must read the result, and behave as before. A
 *    migration that needs more must wait until the upgrade is finished.
 */
#ifndef CORE_MIGRATION_MIGRATION_H
#define CORE_MIGRATION_MIGRATION_H

#include "core/state/state.h"

/* The limits of a transaction. The changes for one object are never split, so
 * they alone may exceed these. */
#define MIGRATION_OPS_MAX 500
#define MIGRATION_BYTES_MAX (TX_BYTES_MAX / 4)

struct migration {
	const char *name; /* for the log */
	enum object_type type;
	/* Appends nothing if the object already has the current form. */
	void (*convert)(const struct state *s, const void *object,
			struct tx *tx);
};

/* Fills the empty tx with the next changes, beginning at the position *at in
 * the list. Returns their migration and leaves *at there, or returns NULL if
 * nothing is left to do. */
const struct migration *migration_next(const struct state *s, size_t *at,
				       struct tx *tx);

#endif
