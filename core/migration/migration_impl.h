/* migration_impl.h - the conversions that the list in migration.c names. */
#ifndef CORE_MIGRATION_MIGRATION_IMPL_H
#define CORE_MIGRATION_MIGRATION_IMPL_H

#include "core/migration/migration.h"

/* Adds a copy of the object to tx, and returns it for changes. */
void *migration_edit(const void *object, struct tx *tx);

/* access.c */
void migrate_access(const struct state *s, const void *object, struct tx *tx);

/* undo_notes.c */
void migrate_undo_notes(const struct state *s, const void *object,
			struct tx *tx);

/* reasons.c */
void migrate_task_reason(const struct state *s, const void *object,
			 struct tx *tx);
void migrate_update_reason(const struct state *s, const void *object,
			   struct tx *tx);
void migrate_record_reason(const struct state *s, const void *object,
			   struct tx *tx);

#endif
