/* short_mount.h - mounts as "docker run" writes them. */
#ifndef CORE_MODEL_SHORT_MOUNT_H
#define CORE_MODEL_SHORT_MOUNT_H

#include "core/model/objects.h"

/* Reads "SOURCE:TARGET" or "SOURCE:TARGET:ro,nocopy". A source that is not a
 * path names a volume, and "TARGET" alone is an anonymous volume. A directory
 * is created if it is missing. Fails with -EINVAL. */
int short_mount_read(const char *s, struct arena *a, struct mount *m,
		     struct err *e);

/* Reads the options of a file system in memory: "size=64m,mode=1777,ro". */
int short_tmpfs_read(const char *target, const char *options, struct arena *a,
		     struct mount *m, struct err *e);
#define TMPFS_FLAGS_MAX 8
/* Checks the flags of a tmpfs. Fails with -EINVAL. */
int tmpfs_check_flags(const struct strings *flags, struct err *e);

#endif
