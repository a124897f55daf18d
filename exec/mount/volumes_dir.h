/* volumes_dir.h - the directory of a volume: the data, a description and a
 * lock. */
#ifndef EXEC_MOUNT_VOLUMES_DIR_H
#define EXEC_MOUNT_VOLUMES_DIR_H

#include "core/protocol/volume.h"

#define VOLUME_DESCRIPTION "volume.json"
#define VOLUME_DESCRIPTION_MAX 65536 /* bytes */
#define VOLUME_DIR_NEW "~new."	     /* while it is created */

/* Creates the directory, whole or not at all. v, and the name of its mark
 * (volumes_copies.h), may be NULL. Fails with -EEXIST. */
int volume_dir_create(const char *dir, const struct volume *v, const char *mark,
		      struct err *e);
/* Creates the volume's directory unless it exists. A named volume gets a new
 * ID. */
int volume_dir_make(const char *dir, const struct volume *v, struct err *e);
/* Makes dir and its _data, unless they exist. On btrfs, that is a subvolume. */
int volume_dir_make_data(const char *dir, struct err *e);
/* Returns a descriptor that holds the lock. */
int volume_dir_lock(const char *dir, struct err *e);

/* Writes the description, unless there is one. */
int volume_dir_describe(const char *dir, const struct volume *v, struct err *e);
/* Returns the description; an empty one if the file is missing or invalid. name
 * takes the place of the one in the file, unless it is NULL. */
struct volume volume_dir_read(const char *dir, const char *name,
			      struct arena *a);

/* Finds the address of a file server. */
typedef int resolve_fn(const char *host, struct arena *a, const char **ret,
		       struct err *e);
/* The arguments of mount(2). */
struct volume_mount_call {
	const char *device, *type;
	unsigned long flags;
	struct buf data;
};
/* Fills w, which is all zero. The caller frees its data, also after an error.
 */
int volume_mount_read(const struct kvs *options, resolve_fn *resolve,
		      struct volume_mount_call *w, struct err *e);
/* Mounts what the options name on DIR/_data, unless that was done. */
int volume_mount(const char *dir, const struct kvs *options,
		 resolve_fn *resolve, struct err *e);
/* Unmounts it, if it is mounted. */
void volume_unmount(const char *dir);
/* Returns whether volume_mount() would make a bind mount. */
bool volume_binds(const struct kvs *options);

#endif
