/*
 * shadow.h - a clone of a large file that the sender keeps from pass to pass.
 * Both share their blocks until the file is written to. The disk locations of
 * their blocks therefore reveal the changed ranges without reading any data.
 */
#ifndef EXEC_COPIER_MIRROR_SHADOW_H
#define EXEC_COPIER_MIRROR_SHADOW_H

#include "exec/copier/mirror/catalog.h"

/* Whole blocks of pieces, but for the end of the file. */
struct shadow_range {
	uint64_t from, to;
};

struct shadow {
	int fd;
	/* Of the pieces that it had before; 0: unknown. */
	uint64_t digest;
	/* The changed ranges, ascending, in the caller's backlog. */
	uint64_t ranges_at, ranges_end;
};

bool shadow_exists(const struct catalog *l, const char *path);
/* Makes the shadow equal to the first size bytes of the file. Returns false,
 * and removes it, if that fails. Otherwise the caller closes ret->fd. */
bool shadow_update(const struct catalog *l, const char *path, int file,
		   uint64_t size, struct backlog *ranges, struct shadow *ret);
/* Records the digest of the shadow's pieces. */
void shadow_seal(const struct shadow *s, uint64_t digest);
/* Removes all shadows, or those without an update for an hour. */
void shadow_sweep(const struct catalog *l, bool all);
void shadow_remove(const struct catalog *l, const char *path);

#endif
