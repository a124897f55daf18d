/*
 * allowed.h - restricts mounts to the folders of "swarm daemon --allow-bind". A
 * container can put a link into such a folder, and swap it at any moment. So a
 * path is opened first; the open file is checked, and then mounted.
 */
#ifndef EXEC_MOUNT_ALLOWED_H
#define EXEC_MOUNT_ALLOWED_H

#include "core/model/objects.h"

/* p may be NULL in all functions. They fail with -EPERM for a path that is
 * forbidden. */

bool allowed_is_limited(const struct host_policy *p);
/* Checks the place where a missing folder would be created. */
int allowed_to_create(const struct host_policy *p, const char *path,
		      struct err *e);
/* Mounts source on the new path at, in the task's own mount
 * namespace. */
int allowed_pin(const struct host_policy *p, const char *source, const char *at,
		struct err *e);
/* Checks what the options of a volume mount. The options may then refer to a
 * descriptor, which the caller closes after the mount: *ret_fd, unless that
 * stays -1. */
int allowed_volume(const struct host_policy *p, struct kvs *options,
		   struct arena *a, int *ret_fd, struct err *e);

#endif
