/* container_changes.h - what a container has changed in its image's files, for
 * "docker diff". */
#ifndef EXEC_SESSION_CONTAINER_CHANGES_H
#define EXEC_SESSION_CONTAINER_CHANGES_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define CHANGES_BYTES_MAX (256U << 20) /* of the answer */

/* Writes [{"Path":"/etc","Kind":0}, ...], directories before their contents.
 * layer is a layer of overlayfs, and image has the files below it. */
int container_changes_put(int image, int layer, struct buf *out, struct err *e);

#endif
