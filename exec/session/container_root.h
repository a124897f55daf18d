/*
 * container_root.h - the root directory of a container, for a process that
 * copies files from or to it. It has all mounts, as the container sees them.
 * The root of a stopped container is mounted again, as long as this host has
 * its files.
 */
#ifndef EXEC_SESSION_CONTAINER_ROOT_H
#define EXEC_SESSION_CONTAINER_ROOT_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/protocol/exec.h"

struct container_root {
	int fd;
	/* Keeps the mounts, even if the container ends meanwhile. */
	int space;
	int image;	  /* CONTAINER_LAYER: the files below those of fd */
	const char *user; /* of its processes; "" is root */
};

enum container_view {
	CONTAINER_WHOLE = 1,
	CONTAINER_ALONE, /* its own file system, without mounts */
	CONTAINER_LAYER, /* only what it has changed, as overlayfs stores it */
};

/*
 * Afterwards, this process sees only the container's files, and can neither
 * start programs nor open sockets, because what it reads is untrusted. ret is
 * in a. Needs root and a single thread.
 */
int container_root_open(const struct files_order *order,
			enum container_view view, struct arena *a,
			struct container_root *ret, struct err *e);

#endif
