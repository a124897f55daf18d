/* mounts.h - the file systems that this process sees. */
#ifndef EXEC_OS_MOUNTS_H
#define EXEC_OS_MOUNTS_H

#include <sys/types.h>

#include "core/base/arena.h"
#include "core/codec/type.h"

#define MOUNTS_BYTES_MAX (64U << 20)

/* Returns /proc/self/mountinfo, or "" if it cannot be read. */
const char *mounts_read(struct arena *a);
/* Returns the type of the file system with this device number, or NULL. */
const char *mounts_type(const char *mounts, dev_t device, struct arena *a);
/* Returns a mount point below the directory, in a; or NULL. If the mounts
 * cannot be read, it returns dir. */
const char *mounts_below(const char *dir, struct arena *a);
/* Returns the string under which dir appears as a mount source in any process's
 * mountinfo, or NULL. mounts is this process's mountinfo. */
const char *mounts_source(const char *mounts, const char *dir, struct arena *a);
/* Returns whether such a part is mounted. source may be NULL. */
bool mounts_have_part(const char *mounts, const char *source);
/* Returns the IDs of the writable mounts of that directory or of its parts,
 * other than a process's root. */
struct strings mounts_writable(const char *mounts, const char *source,
			       struct arena *a);
/* Returns a text that is equal for processes with the same root directory. */
const char *mounts_root(const char *mounts, struct arena *a);

#endif
