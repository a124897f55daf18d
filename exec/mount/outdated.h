/*
 * outdated.h - a volume gets an image's files only while it is empty, and then
 * hides the files of later images. This module finds such a hidden file, for a
 * warning.
 */
#ifndef EXEC_MOUNT_OUTDATED_H
#define EXEC_MOUNT_OUTDATED_H

#include "core/base/arena.h"

/* Returns the path, in the container, of a file of the image whose namesake in
 * the volume differs and is not newer; or NULL. The search is bounded, since a
 * task waits for it. The path is allocated in a. */
const char *outdated_find(int rootfs_fd, const char *target, const char *volume,
			  struct arena *a);

#endif
