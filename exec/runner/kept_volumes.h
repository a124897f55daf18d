/*
 * kept_volumes.h - the anonymous volumes in a container's directory. Those that
 * contain data become a part of the kept layer (kept_layer.h).
 *
 * container is ROOT/containers/TASK. A list of volumes has each one's number in
 * that directory as a key, and its clean path in the container as the value.
 */
#ifndef EXEC_RUNNER_KEPT_VOLUMES_H
#define EXEC_RUNNER_KEPT_VOLUMES_H

#include "core/base/err.h"
#include "core/codec/type.h"

/* Returns the directory with the volume's files, in a. */
const char *kept_volume_data(const char *container, const char *number,
			     struct arena *a);
/* Returns the volumes in which the task has written a file that is not empty.
 * Files that were copied from the image do not count. The result is in a. Walks
 * directories. */
struct kvs kept_volumes_with_data(const char *container, const struct kvs *all,
				  struct arena *a);
/* Moves those volumes to their paths below the directory to, which is created
 * if necessary. A volume whose path is taken becomes to/volume-NUMBER. Returns
 * whether this call or an interrupted one has moved any, and logs failures. */
bool kept_volumes_move(const char *container, const struct kvs *all,
		       const char *to);

#endif
