/*
 * manifest.h - tells whether the snapshot of a restore point still has its
 * files. A digest of their names, types, sizes and times is stored next to its
 * _data. A second one has their contents, except on btrfs, which has checksums,
 * and on XFS, where a snapshot reads no data either. The contents of a large
 * snapshot are compared with its catalog instead, so that refreshing it reads
 * only what has changed. A subvolume is made read-only, in a time that does not
 * depend on its files.
 */
#ifndef EXEC_MOUNT_MANIFEST_H
#define EXEC_MOUNT_MANIFEST_H

#include "core/base/err.h"

#define MANIFEST_FILE "manifest"

/* copy is the directory that contains _data. All these functions work in a
 * confined process. */
int manifest_write(int copy, struct err *e);
/* Undoes manifest_write(), so that the files may change again. */
int manifest_remove(int copy, struct err *e);
/* Fails with -EBADMSG if a file was lost, added or changed. A snapshot of
 * release 0.4.0 has no manifest, and passes. */
int manifest_check(int copy, struct err *e);

#endif
