/*
 * volumes_import.h - fills an empty volume, atomically. The files are unpacked
 * into DIR/importing/_data, which then replaces DIR/_data. The volume is locked
 * meanwhile, so its tasks wait, and it cannot be sealed.
 */
#ifndef EXEC_MOUNT_VOLUMES_IMPORT_H
#define EXEC_MOUNT_VOLUMES_IMPORT_H

#include "core/base/err.h"

/* While this exists, the volume does not count as empty. So the leader places
 * a new service on its node. */
#define VOLUME_IMPORTING "importing"

struct volume_import {
	const char *dir; /* ROOT/volumes/NAME */
	int lock;	 /* owned: a descriptor of dir; -1: none */
	bool created;	 /* the volume was created for this import */
};

/* Sets lock. Does not wait: fails with -EBUSY if the volume is locked or
 * sealed. After a failure, do not call the other functions. */
int volume_import_begin(struct volume_import *v, struct err *e);
/* Returns a descriptor of an empty directory for the files. Fails with -EINVAL
 * if the volume is not empty. */
int volume_import_open(const struct volume_import *v, struct err *e);
/* Syncs the files, and makes them the volume's data. */
int volume_import_commit(struct volume_import *v, struct err *e);
/* Unlocks the volume. Without a commit, it deletes the files, and the volume if
 * that was created for them. Slow. */
void volume_import_end(struct volume_import *v);

#endif
