/* mounts.h - the file systems that this process sees. */
#ifndef EXEC_OS_MOUNTS_H
#define EXEC_OS_MOUNTS_H

#include <sys/types.h>

#include "core/base/arena.h"

/* Returns /proc/self/mountinfo, or "" if it cannot be read. */
const char *mounts_read(struct arena *a);
/* Returns the type of the file system with this device number, or NULL. */
const char *mounts_type(const char *mounts, dev_t device, struct arena *a);

#endif
