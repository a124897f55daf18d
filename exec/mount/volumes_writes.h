/*
 * volumes_writes.h - reports which volumes are being written, by inotify(7).
 *
 * The reports are only hints. inotify misses writes through a mapping, and the
 * containers share its quota, so only the upper directories of a large tree are
 * watched. The process sleeps while nothing is written, and keeps no volume's
 * directory open.
 */
#ifndef EXEC_MOUNT_VOLUMES_WRITES_H
#define EXEC_MOUNT_VOLUMES_WRITES_H

#include <stddef.h>

#include "core/base/err.h"

struct volumes_writes {
	size_t count;
	const char *const *paths; /* of the volumes' data */
	int owner;		  /* the watch ends when this is readable */
	/* Called a few times a second at most, with a flag for each path. */
	void (*report)(void *ctx, const bool *is_written);
	void *ctx;
};

int volumes_writes_watch(const struct volumes_writes *config, struct err *e);

#endif
