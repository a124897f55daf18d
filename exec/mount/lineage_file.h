/*
 * lineage_file.h - a lineage on a disk: an empty file "lineage.TEXT" in a
 * directory of swarm's. A change is one rename, so it works on a full disk, and
 * fails if another process renamed the file first.
 */
#ifndef EXEC_MOUNT_LINEAGE_FILE_H
#define EXEC_MOUNT_LINEAGE_FILE_H

#include "core/base/arena.h"
#include "core/base/err.h"

#define LINEAGE_FILE "lineage."

/* path is relative to dir, as for openat(). Returns NULL if it has none. */
const char *lineage_file_read(int dir, const char *path, struct arena *a);
/* Replaces *lineage by next, syncs, and sets *lineage. Each may be NULL. */
int lineage_file_change(int dir, const char *path, const char **lineage,
			const char *next, struct err *e);

#endif
