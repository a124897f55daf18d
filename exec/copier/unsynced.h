/*
 * unsynced.h - the files and directories that a round has changed. A few are
 * synced one by one, because syncing the file system also waits for whatever
 * other containers have written.
 */
#ifndef EXEC_COPIER_UNSYNCED_H
#define EXEC_COPIER_UNSYNCED_H

#include "core/base/base.h"

#define UNSYNCED_MAX 128

struct unsynced {
	bool all; /* sync the whole file system */
	size_t count;
	struct {
		int fd;
		uint64_t device, number;
	} files[UNSYNCED_MAX];
};

void unsynced_add(struct unsynced *u, int fd); /* fd is borrowed */
/* root is in the file system, and was opened before the first change. Returns 0
 * or -errno. */
int unsynced_sync(struct unsynced *u, int root);
void unsynced_fini(struct unsynced *u);

#endif
