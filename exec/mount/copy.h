/* copy.h - copies the files that an image has at a path into a new volume. */
#ifndef EXEC_MOUNT_COPY_H
#define EXEC_MOUNT_COPY_H

#include <sys/types.h>

#include "core/base/err.h"

#define COPY_DEPTH_MAX 128

/*
 * Copies everything below the directory from to the directory to, with owners,
 * modes, times and extended attributes. to also gets the attributes of from.
 * Both descriptors stay open. The files must not change meanwhile. On success,
 * the copy is on the disk.
 */
int copy_tree(int from, int to, struct err *e);
/* The same with a filter, which may be NULL. The names in from have depth 1.
 * Returns 0 or -errno. */
typedef bool copy_filter_fn(size_t depth, const char *name, mode_t mode);
int copy_tree_but(int from, int to, copy_filter_fn *is_left_out);
/* Copies only the attributes of from itself. Returns 0 or -errno. */
int copy_attributes(int from, int to);

#endif
