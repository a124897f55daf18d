/*
 * volumes.h - the volumes of tasks: ROOT/volumes/NAME/_data, or a directory of
 * the container for an anonymous volume. They are created on first use, except
 * those of the tables (volumes_copies.h).
 *
 * If a volume has options (core/protocol/volume.h), its file system is mounted
 * on _data as long as a task uses it. RUN/tasks/ID/mounted has a link to each
 * volume of that kind. With the last link, the file system is unmounted, even
 * if the daemon and the supervisor were killed, because the cleanup of a task
 * follows the same links.
 */
#ifndef EXEC_MOUNT_VOLUMES_H
#define EXEC_MOUNT_VOLUMES_H

#include "core/model/objects.h"
#include "exec/os/net_hooks.h"

struct volume_request {
	const char *root; /* directory ROOT */
	/* ROOT/containers/ID, for anonymous volumes */
	const char *container;
	const char *task; /* RUN/tasks/ID */
	uint32_t number;  /* of this volume among those of the task */
	/* the image's files, copied into an empty volume */
	int rootfs_fd;
	const struct mount *spec; /* its type is volume */
	const struct hold *hold;  /* the copy that must be there; or NULL */
	const struct net_hooks *net;
	const struct host_policy *policy; /* or NULL */
};

/* Creates the volume unless it exists, and mounts its file system. Call this
 * in the host's mount namespace. */
int volume_open(const struct volume_request *q, struct err *e);

/*
 * Returns the path to mount in *ret_path, allocated in a. Call this in the
 * task's own mount namespace. An empty volume gets the image's files at the
 * target, either all or none, unless the mount has the option nocopy.
 */
int volume_use(const struct volume_request *q, struct arena *a,
	       const char **ret_path, struct err *e);

/* Moves volumes from the directory of a container, which may run, to
 * ROOT/volumes. all has their numbers and new names. Logs failures. */
void volumes_keep(const char *root, const char *task_id, const struct kvs *all);

/* Call this when the container of a task has ended. task is RUN/tasks/ID. */
void volumes_release(const char *run, const char *task);

#endif
