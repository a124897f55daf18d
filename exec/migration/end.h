/*
 * end.h - carries out the orders of link.h for one place: a folder, a file or a
 * volume. On a node, this runs in a child of the daemon. On Docker's host, it
 * runs in a container, so the user only needs access to Docker there.
 *
 * A copy is built next to the place, and is then renamed atomically. If the
 * stream ends before that, the copy is deleted. The place itself is never
 * deleted.
 */
#ifndef EXEC_MIGRATION_END_H
#define EXEC_MIGRATION_END_H

#include "exec/mount/volumes_import.h"

#define MIGRATION_COMMAND "migration-end"

struct migration_end {
	int in, out;
	const char *path; /* may be empty */
	/* A new volume to fill instead of path, or NULL. */
	struct volume_import *import;
	const char *refusal; /* why nothing is copied here; or NULL */
	bool reads_processes;
};

/* Returns when the stream ends, or after a commit. */
void migration_serve(const struct migration_end *config);
/* "swarm migration-end PATH" serves on standard input and output. */
int migration_main(int argc, char **argv);

#endif
