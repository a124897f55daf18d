/* volumes_dir.h - the directory of a volume: the data, a description and a
 * lock. */
#ifndef EXEC_MOUNT_VOLUMES_DIR_H
#define EXEC_MOUNT_VOLUMES_DIR_H

#include "core/protocol/volume.h"

/*
 * Creates the directory unless it exists, and locks it. Returns a descriptor
 * that holds the lock. v describes a new volume; the description of an existing
 * one stays.
 */
int volume_dir_make(const char *dir, const struct volume *v, struct err *e);
/* Locks an existing directory. */
int volume_dir_lock(const char *dir, struct err *e);

/* Returns the description; only with the name if the file is missing or
 * invalid. */
struct volume volume_dir_read(const char *dir, const char *name,
			      struct arena *a);

/*
 * Mounts what the options name on DIR/_data, unless that was done. resolve
 * finds the address of a file server.
 */
int volume_mount(const char *dir, const struct kvs *options,
		 int (*resolve)(const char *host, struct arena *a,
				const char **ret, struct err *e),
		 struct err *e);
/* Unmounts it, if it is mounted. */
void volume_unmount(const char *dir);

#endif
