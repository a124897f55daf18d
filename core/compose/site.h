/*
 * site.h - where a deployment happens: the client's files, and what runs
 * already. convert_binds.c decides from this what a path of the project means.
 */
#ifndef CORE_COMPOSE_SITE_H
#define CORE_COMPOSE_SITE_H

#include "core/protocol/volume/parcel.h"

enum sight {
	SIGHT_MISSING = 1,
	SIGHT_EMPTY, /* a folder, perhaps with a placeholder for git */
	SIGHT_FILLED,
	SIGHT_SHARED, /* on a file server */
};

struct site {
	const char *node_id; /* of the client's host; empty: another computer */
	LIST_OF(struct service) deployed; /* the services of the stack */
	enum sight (*look)(const char *path);
	/* Reads a file or folder into a. Fails if it does not fit a parcel,
	 * with a reason that has no path. */
	int (*gather)(const char *path, struct arena *a, struct parcel *ret,
		      struct err *e);
};

#endif
