/* volumes_remove.h - removes volumes and measures them. */
#ifndef EXEC_MOUNT_VOLUMES_REMOVE_H
#define EXEC_MOUNT_VOLUMES_REMOVE_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"

/* Takes an entry of ROOT/volumes out of the list immediately. Returns where its
 * files are until volumes_sweep(), allocated in a. A power cut can undo the
 * removal until that directory is synced. */
int volume_set_aside(const char *path, struct arena *a, const char **ret,
		     struct err *e);
/* Syncs the removals to disk. Call it once for all removals, because the daemon
 * waits for it. */
int volumes_sync_removals(const char *root, struct err *e);
/* Returns whether such an entry was removed, or has never been completed. */
bool volumes_is_garbage(const char *name);
/* Returns whether a sweep has failed to delete such an entry. */
bool volumes_is_stuck(const char *name);
/* Starts a thread that deletes the files of removed volumes. */
void volumes_sweep(const char *root);
/* Creates a directory in ROOT/volumes for a temporary copy. Returns a
 * descriptor that holds its lock: volumes_sweep() deletes the directory once
 * all processes have closed that. *ret_path is in a. */
int volumes_make_scratch(const char *root, struct arena *a,
			 const char **ret_path, struct err *e);
bool volumes_have_scratch(const char *root);
/* Sets these volumes aside, and sweeps. Volumes that are missing are not an
 * error. */
void volumes_drop(const char *root, const struct strings *names);

/* Returns the size of all files below dir in bytes, 0 if it does not exist.
 * Slow. */
struct tree_measure {
	int64_t size_bytes;
	uint64_t activity;	     /* changes with any file */
	uint64_t disk_bytes, inodes; /* that the files take there */
};
struct tree_measure volumes_measure(const char *dir);

#endif
