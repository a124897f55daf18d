/*
 * paths.h - looks at the sources of bind mounts: whether they exist, and on
 * what kind of file system.
 */
#ifndef EXEC_MOUNT_PATHS_H
#define EXEC_MOUNT_PATHS_H

#include "core/protocol/volume/volume_report.h"

/*
 * Fills in ret->paths, in a. A path that does not answer within two seconds is
 * assumed to be on a file server. The thread that checks it keeps running, so
 * the process must exit without freeing a or paths. volumes is ROOT/volumes.
 */
void paths_look(const struct strings *paths, const char *volumes,
		struct arena *a, struct volume_report *ret);

#endif
